//! People: a folder for each, with the card and the conversation. Strangers who have written are below `.requests`.

use crate::Mail;
use crate::format::box_protocol::BoxAddress;
use crate::format::card::{self, Card, NAME_BYTES, check_code};
use crate::format::sealing;
use crate::format::signed::Signed;
use crate::identity::{CARD, Me};
use crate::store::Store;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::{self as api, BucketRole};
use wizefs_ledger::{AddressHash, PublicKey};

/// The folder of strangers.
pub(super) const REQUESTS: &str = ".requests";
/// The folder for what was sealed with a passphrase, or for an age recipient without a name.
pub(super) const OTHERS: &str = ".others";
/// The recipient that stands for everybody who knows a passphrase.
pub const PASSPHRASE: &str = "passphrase";

/// How files are sealed for a person.
#[derive(Clone)]
pub(super) enum Reach {
    Card(Box<Signed<Card>>),
    /// An age recipient, or [`PASSPHRASE`].
    Age(String),
}

impl Reach {
    fn parse(text: &str) -> Result<Reach> {
        let text = text.trim();
        if sealing::is_recipient(text) {
            return sealing::recipient(text).map(|_| Reach::Age(sealing::without_comment(text)));
        }
        let card =
            Some(text).filter(|text| text.len() <= card::MOST_BYTES).and_then(Signed::find).ok_or_else(|| {
                let error = Error::new(Kind::Usage, "this is neither a card nor an age recipient");
                error.hint("the other side gets a card with: wizefs contact card -o FILE")
            })?;
        card.map(|card| Reach::Card(Box::new(card)))
    }
}

/// The other side of a conversation.
#[derive(Clone)]
pub(super) struct Person {
    pub(super) name: String,
    pub(super) folder: String,
    pub(super) reach: Reach,
}

impl Person {
    pub(super) fn stranger(card: &Signed<Card>) -> Person {
        let (name, reach) = (card.address.clone(), Reach::Card(Box::new(card.clone())));
        Person { folder: format!("{REQUESTS}/{name}"), name, reach }
    }

    /// An age recipient without a name, or [`PASSPHRASE`].
    pub(super) fn other(who: &str) -> Person {
        Person { name: who.to_owned(), folder: OTHERS.to_owned(), reach: Reach::Age(who.to_owned()) }
    }

    pub(super) fn is_stranger(&self) -> bool {
        self.folder.starts_with(REQUESTS)
    }

    pub(super) fn card(&self) -> Option<&Signed<Card>> {
        match &self.reach {
            Reach::Card(card) => Some(card),
            Reach::Age(_) => None,
        }
    }

    /// What a note for this person has as `to`.
    pub(super) fn address(&self) -> &str {
        match &self.reach {
            Reach::Card(card) => &card.address,
            Reach::Age(recipient) => recipient,
        }
    }

    /// The box to which this node posts. A stranger cannot make it connect anywhere.
    pub(super) fn box_address(&self) -> Option<BoxAddress> {
        self.card().filter(|_| !self.is_stranger())?.box_address()
    }
}

/// Whether a text can be the name of a contact or a box.
fn is_name(name: &str) -> bool {
    let is_allowed = |c: char| c.is_alphanumeric() || "._-@".contains(c);
    let is_reserved = [CARD, PASSPHRASE].contains(&name) || sealing::is_recipient(name) || is_address(name);
    name.starts_with(char::is_alphanumeric) && name.len() <= NAME_BYTES && name.chars().all(is_allowed) && !is_reserved
}

fn is_address(text: &str) -> bool {
    text.parse::<AddressHash>().is_ok()
}

pub(super) fn expect_name(name: &str) -> Result<()> {
    let hint = "a name has up to 64 letters, digits and . _ - @, and is not card, passphrase, a key or an address";
    if is_name(name) { Ok(()) } else { Err(Error::new(Kind::Usage, format!("{name:?} cannot be a name")).hint(hint)) }
}

fn unknown(name: &str) -> Error {
    let error = Error::new(Kind::NotFound, format!("there is no contact {name}"));
    error.hint("wizefs contact list shows your contacts, and wizefs contact add NAME CARD adds one")
}

impl Store<'_> {
    /// The contact with this name, or the stranger with this address.
    pub(super) fn person(&self, name: &str) -> Result<Option<Person>> {
        let folder = match name {
            _ if is_address(name) => format!("{REQUESTS}/{name}"),
            _ if is_name(name) => name.to_owned(),
            _ => return Ok(None),
        };
        let Some(text) = self.read(&format!("{folder}/{CARD}"))? else { return Ok(None) };
        let damaged = |_| Error::new(Kind::Damaged, format!("{}/{folder}/{CARD} is not a valid card", self.bucket));
        Ok(Some(Person { name: name.to_owned(), reach: Reach::parse(&text).map_err(damaged)?, folder }))
    }

    /// All contacts, and then the strangers. A damaged card does not affect the others.
    pub(super) fn people(&self) -> Result<Vec<Person>> {
        let (people, problems) = self.people_and_problems()?;
        problems.iter().for_each(|problem| tracing::warn!("{problem}"));
        Ok(people)
    }

    fn people_and_problems(&self) -> Result<(Vec<Person>, Vec<String>)> {
        let (mut people, mut problems) = (Vec::new(), Vec::new());
        for item in self.list("", "")?.into_iter().chain(self.list(REQUESTS, "")?).filter(|item| item.is_folder) {
            match self.person(&item.name) {
                Err(error) if error.kind == Kind::Damaged => problems.push(format!("a contact is left out: {error}")),
                found => people.extend(found?),
            }
        }
        Ok((people, problems))
    }

    /// Store a card. The new keys of a contact go on the ledger, so that its tokens here follow them.
    pub(super) fn save_person(&self, person: &Person) -> Result<()> {
        for handover in person.card().filter(|_| !person.is_stranger()).iter().flat_map(|card| card.handovers()) {
            if !self.mail.chain.has_handover(&handover)?
                && let Err(error) = self.mail.wallets.record_handover(&handover)
            {
                tracing::warn!("the new key of a contact is not recorded: {error}");
                break;
            }
        }
        let text = person.card().map_or_else(|| format!("{}\n", person.address()), |card| card.lines.clone());
        self.write(&format!("{}/{CARD}", person.folder), &text)
    }

    fn contact(&self, person: &Person) -> Result<api::Contact> {
        let (card, own) = (person.card(), self.mail.mail_signer()?);
        Ok(api::Contact {
            name: person.name.clone(),
            request: person.is_stranger(),
            card_name: card.map(|card| card.name.clone()),
            address: card.map(|card| card.address.clone()),
            r#box: card.and_then(|card| card.r#box.clone()),
            code: card.map(|card| check_code(&card.key, own.public())),
            last: self.conversation(person, None, 1)?.messages.pop().map(|last| api::Message {
                call: None,
                call_state: None,
                ..last
            }),
        })
    }
}

impl Me<'_> {
    /// Compare a new contact with the known people, and keep the newest card of that person.
    fn merged(&self, mut new: Person) -> Result<Person> {
        let refused = |text: String| Error::new(Kind::Refused, text);
        if new.address() == self.card.address {
            return Err(refused("this is your own card".to_owned()));
        }
        for known in self.store.people()? {
            let is_same = known.address() == new.address();
            let cards = known.card().zip(new.card());
            let is_related = is_same && cards.is_none_or(|(old, new)| new.continues(old) || old.continues(new));
            if known.name == new.name && !is_related {
                let error = refused(format!("the contact {} has another key", known.name));
                return Err(error.hint(format!("choose another name, or first: wizefs contact remove {}", known.name)));
            }
            if is_same && known.name != new.name && !known.is_stranger() {
                return Err(refused(format!("this is already your contact {}", known.name)));
            }
            if cards.is_some_and(|(old, new)| old.replaces(new)) {
                new.reach = known.reach;
            }
        }
        Ok(new)
    }

    /// Move what a new contact wrote as a stranger into the conversation, and send the receipts.
    fn accept_requests(&self, person: &Person) -> Result<()> {
        let is_it = |stranger: &Person| person.card().zip(stranger.card()).is_some_and(|(new, old)| new.continues(old));
        let Some(stranger) = self.store.person(person.address())?.filter(is_it) else { return Ok(()) };
        for item in self.store.list(&stranger.folder, "")? {
            // Each name ends with the id of its message, or with that and an ending.
            let id_and_ending = item.name.rsplit('-').next().unwrap_or_default();
            let known = self.store.list(&person.folder, id_and_ending)?;
            if !known.iter().any(|known| known.name.ends_with(id_and_ending)) {
                let path = |person: &Person| format!("{}/{}", person.folder, item.name);
                self.store.rename(&path(&stranger), &path(person))?;
            }
        }
        for filed in self.store.stems(person)?.into_iter().filter_map(|stem| self.store.filed(person, stem).ok()) {
            self.acknowledge(&filed)?;
        }
        self.store.remove(&stranger.folder)
    }
}

impl Mail {
    /// The bucket of messages and a person in it.
    pub(super) fn known_person(&self, name: &str) -> Result<(Store<'_>, Person)> {
        if name == PASSPHRASE || sealing::is_recipient(name).then(|| sealing::recipient(name)).transpose()?.is_some() {
            return Ok((self.made_store(BucketRole::Messages)?, Person::other(&sealing::without_comment(name))));
        }
        let store = self.message_store()?.ok_or_else(|| unknown(name))?;
        let person = store.person(name)?.ok_or_else(|| unknown(name))?;
        Ok((store, person))
    }

    /// All contacts, and the strangers who have written.
    ///
    /// # Errors
    /// [`Kind::Passphrase`] while the bucket of messages is locked.
    pub fn contacts(&self) -> Result<api::Contacts> {
        let (mut contacts, mut problems) = (Vec::new(), Vec::new());
        if let Some(store) = self.message_store()? {
            let people;
            (people, problems) = store.people_and_problems()?;
            contacts = people.iter().map(|person| store.contact(person)).collect::<Result<_>>()?;
        }
        Ok(api::Contacts { v: api::V, contacts, problems })
    }

    /// The verifier key of the log on a contact's card.
    pub(crate) fn log_of_contact(&self, name: &str) -> Result<String> {
        let store = self.message_store()?.ok_or_else(|| unknown(name))?;
        let person = store.person(name)?.ok_or_else(|| unknown(name))?;
        let no_card = || Error::new(Kind::Usage, format!("{name} has no card, so the key of the log is not known"));
        person.card().map(|card| card.log.clone()).ok_or_else(no_card)
    }

    /// The names and present keys of the contacts. There are none while the bucket of messages is locked.
    pub fn contact_keys(&self) -> Vec<(String, PublicKey)> {
        let people = self.store_of(BucketRole::Messages).and_then(|store| store.people().ok()).unwrap_or_default();
        let contacts = people.iter().filter(|person| !person.is_stranger());
        contacts.filter_map(|person| Some((person.name.clone(), person.card()?.key))).collect()
    }

    /// The names and keys of the contacts whose cards name another log than this one.
    pub fn contacts_elsewhere(&self) -> Vec<(String, PublicKey)> {
        let is_elsewhere = |name: &str| self.log_of_contact(name).is_ok_and(|log| log != self.ledger.vkey());
        self.contact_keys().into_iter().filter(|(name, _)| is_elsewhere(name)).collect()
    }

    /// The same contacts with their addresses: that of the current key, and the lasting one on the card.
    pub fn addresses_elsewhere(&self) -> Vec<(String, AddressHash)> {
        let on_card =
            |name: &str| self.store_of(BucketRole::Messages)?.person(name).ok()??.card()?.address.parse().ok();
        let mut addresses = Vec::new();
        for (name, key) in self.contacts_elsewhere() {
            addresses.extend(on_card(&name).map(|address| (name.clone(), address)));
            addresses.push((name, key.address()));
        }
        addresses
    }

    /// Add a contact, or take a newer card of one. `given` is a card, an age recipient, or the address of a stranger.
    ///
    /// # Errors
    /// [`Kind::Usage`]; [`Kind::Damaged`] for a forged card; [`Kind::Refused`] if the name or the card belongs to another contact.
    pub fn add_contact(&self, name: &str, given: &str) -> Result<api::ContactChanged> {
        expect_name(name)?;
        let _turn = self.turn.lock();
        let given = given.trim_start_matches('\u{feff}').trim();
        let reach = if is_address(given) { self.known_person(given)?.1.reach } else { Reach::parse(given)? };
        let me = self.me()?;
        let person = me.merged(Person { name: name.to_owned(), folder: name.to_owned(), reach })?;
        me.store.save_person(&person)?;
        me.accept_requests(&person)?;
        self.retry_postponed();
        self.mail_changed(name, None);
        Ok(api::ContactChanged { v: api::V, contact: me.store.contact(&person)? })
    }

    /// Remove a contact, whose conversation stays in the bucket, or a stranger with all messages.
    ///
    /// # Errors
    /// [`Kind::NotFound`].
    pub fn remove_contact(&self, name: &str) -> Result<api::ContactChanged> {
        let _turn = self.turn.lock();
        let store = self.message_store()?.ok_or_else(|| unknown(name))?;
        let person = store.person(name)?.ok_or_else(|| unknown(name))?;
        let contact = store.contact(&person)?;
        store.cancel_queued(&person)?;
        if person.is_stranger() {
            self.dismissed.lock().insert(person.name.clone(), jiff::Timestamp::now());
        }
        store.remove(&if person.is_stranger() { person.folder } else { format!("{name}/{CARD}") })?;
        store.commit()?;
        self.retry_postponed();
        self.mail_changed(name, None);
        Ok(api::ContactChanged { v: api::V, contact })
    }
}
