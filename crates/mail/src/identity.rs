//! The keys and the card of this root. Both follow the month, the key of the wallet, and the box.

use crate::Mail;
use crate::format::box_protocol::BoxAddress;
use crate::format::card::{Card, NAME_BYTES};
use crate::format::keys::Keys;
use crate::format::letter::{Note, NoteKind};
use crate::format::signed::Signed;
use crate::format::{json_line, now, random};
use crate::store::Store;
use jiff::{SignedDuration, Timestamp};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::{self as api, BucketRole};
use wizefs_datadir::config;
use wizefs_ledger::Wallet;
use wizefs_storage::members::own_name;
use zeroize::Zeroizing;

/// The name of a card: this root's at the top of the bucket, and that of each person in the folder of the conversation.
pub(super) const CARD: &str = "card";

/// This root as a writer and reader of letters, at one moment.
pub(super) struct Me<'a> {
    pub(super) store: Store<'a>,
    pub(super) keys: Keys,
    pub(super) card: Signed<Card>,
    pub(super) wallet: Wallet,
}

impl Me<'_> {
    /// An empty note with a new id.
    pub(super) fn note(&self, kind: NoteKind, to: &str) -> Result<Note> {
        Ok(Note {
            v: 1,
            kind,
            id: api::hex(&random()?[..16]),
            from: self.card.address.clone(),
            public_key: self.card.public_key.clone(),
            to: to.to_owned(),
            time: api::time(Timestamp::now().as_microsecond()),
            ..Note::default()
        })
    }

    /// If the card has changed, send it to the contacts, and then store it.
    fn announce(&self) -> Result<()> {
        match self.store.read(CARD) {
            Ok(Some(text)) if text == self.card.lines => return Ok(()),
            Err(error) if error.kind != Kind::Damaged => return Err(error),
            _ => {}
        }
        for person in self.store.people()? {
            self.queue_notice(&person, &Signed::sign(self.note(NoteKind::Card, person.address())?, &self.wallet)?)?;
        }
        self.store.write(CARD, &self.card.lines)
    }
}

impl Mail {
    /// The key that signs cards and letters.
    pub(super) fn mail_signer(&self) -> Result<Wallet> {
        Ok(self.ledger.final_signer()?)
    }

    /// This root with its present card. The bucket and the keys are created on first use.
    pub(super) fn me(&self) -> Result<Me<'_>> {
        self.changed_me(&|_| ())
    }

    /// The same, after a change of the name or the boxes.
    pub(super) fn changed_me(&self, change: &dyn Fn(&mut Keys)) -> Result<Me<'_>> {
        let _one_at_a_time = self.identity.lock();
        let (store, wallet) = (self.made_store(BucketRole::Messages)?, self.mail_signer()?);
        let (saved, path) = (Keys::load(&self.root)?, self.root.sealing_key());
        if saved.is_none() && store.has(CARD)? {
            let text = format!("{} is missing, and letters cannot be opened without it", path.display());
            let hint = format!("restore it from a copy; to begin with new keys: wizefs remove card {}", store.bucket);
            return Err(Error::new(Kind::ConfigOpen, text).hint(hint));
        }
        let mut keys = saved.clone().unwrap_or_default();
        change(&mut keys);
        let card = self.renew_card(&mut keys, &wallet)?;
        if saved.as_ref() != Some(&keys) {
            config::save(&path, Zeroizing::new(json_line(&keys)?).as_bytes(), 0o600)?;
            self.work.notify_one();
        }
        let me = Me { store, keys, card, wallet };
        me.announce()?;
        Ok(me)
    }

    fn renew_card(&self, keys: &mut Keys, wallet: &Wallet) -> Result<Signed<Card>> {
        let (age, age_x25519, monthly) = keys.renew(wallet.public(), now())?;
        let old = Signed::<Card>::parse(&keys.card).ok();
        if keys.name.is_empty() {
            keys.name = own_name().to_string();
        }
        let handovers = self.ledger.handovers(wallet.public())?;
        let used = keys.boxes.last().map(|line| BoxAddress::of_line(line)).transpose()?;
        let card = Card {
            v: 1,
            name: keys.name.clone(),
            address: self.chain.wallet().0,
            public_key: wallet.public().to_string(),
            handovers: handovers.iter().map(ToString::to_string).collect(),
            age,
            age_x25519,
            monthly,
            r#box: used.map(|(address, _)| address.to_string()),
            log: self.ledger.vkey(),
            stake: self.agreement.stake_key()?.map(|key| key.to_string()),
            time: old.as_ref().map(|old| old.time.clone()).unwrap_or_default(),
        };
        if let Some(old) = old.filter(|old| **old == card) {
            return Ok(old);
        }
        // Contacts take only a later card, even if the clock was set back.
        let later = card.made().checked_add(SignedDuration::from_micros(1)).unwrap_or_default();
        let time = api::time(Timestamp::now().max(later).as_microsecond());
        let card = Signed::sign(Card { time, ..card }, wallet)?;
        keys.card.clone_from(&card.lines);
        Ok(card)
    }

    /// The card of this root, with a new name if one is given.
    ///
    /// # Errors
    /// [`Kind::Usage`] for the name; [`Kind::Passphrase`] while the bucket of messages is locked.
    pub fn card(&self, name: Option<&str>) -> Result<api::OwnCard> {
        if name.is_some_and(|name| name.is_empty() || name.len() > NAME_BYTES) {
            return Err(Error::new(Kind::Usage, format!("the name on a card has 1 to {NAME_BYTES} bytes")));
        }
        let signed = self.changed_me(&|keys| keys.name = name.unwrap_or(&keys.name).to_owned())?.card;
        let Card { name, address, age_x25519, r#box, .. } = (*signed).clone();
        Ok(api::OwnCard { v: api::V, name, address, age: age_x25519, r#box, card: signed.lines })
    }

    /// The card for strangers, if this root has one.
    pub fn public_card(&self) -> Result<String> {
        Keys::load(&self.root)?.map(|keys| keys.card).ok_or_else(|| Error::new(Kind::NotFound, "there is no card here"))
    }
}
