//! The wallets that this node knows by name: its own, those of its contacts, and those of the chain's machines.

use crate::Tokens;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::warning::{self, Warning};
use wizefs_datadir::wallets;
use wizefs_ledger::{AddressHash, Envelope, PublicKey, Transaction};

/// A wallet with a name.
pub(super) struct Person {
    pub(super) name: String,
    /// The wallet's address on this chain.
    pub(super) address: AddressHash,
    pub(super) key: PublicKey,
    /// Whether this root has the key that signs for it.
    pub(super) is_here: bool,
}

impl Tokens {
    /// Everybody with a name; the wallets here come first.
    pub(super) fn people(&self) -> Result<Vec<Person>> {
        let kept = wallets::list(&self.root)?.into_iter().map(|kept| (kept.name, kept.file.public(), true));
        let nodes = self.ledger.nodes().unwrap_or_default().list;
        let nodes = nodes.into_iter().map(|node| (node.name.to_string(), node.wallet, false));
        let contacts = self.mail.contact_keys().into_iter().map(|(name, key)| (name, key, false));
        let person = |(name, key, is_kept): (String, PublicKey, bool)| {
            let address = self.ledger.first_address(&key.address())?;
            Ok(Person { name, address, key, is_here: is_kept && self.ledger.final_key(&key)? == key })
        };
        let mut people: Vec<Person> = kept.chain(contacts).chain(nodes).map(person).collect::<Result<_>>()?;
        people.sort_by_key(|person| (!person.is_here, person.name != wallets::DEFAULT));
        Ok(people)
    }

    /// Why a receiver could do nothing with a token, if that is known.
    pub fn receiver_warning(&self, text: &str) -> Result<Option<Warning>> {
        let (address, key) = self.whom(text)?;
        if self.people()?.iter().any(|person| person.is_here && person.address == address) {
            return Ok(None);
        }
        let found = self.mail.contacts_elsewhere().into_iter().find(|(_, known)| Some(*known) == key);
        Ok(found.map(|(name, _)| warning::receiver_on_other_chain(&name)))
    }

    /// Refuse coins for a contact on another ledger, where they would never arrive. A shard can spend the coins that it has here.
    pub fn check_payee(&self, to: &AddressHash) -> Result<()> {
        let ledger = &self.ledger;
        let payee = self.chain.address_of(to)?;
        let is_payee = |address: &AddressHash| self.chain.address_of(address).is_ok_and(|address| address == payee);
        let mut contacts = self.mail.addresses_elsewhere().into_iter();
        let Some((name, _)) = contacts.find(|(_, address)| is_payee(address)) else { return Ok(()) };

        let own = self.wallets.wallet_addresses()?;
        let machines = ledger.nodes().unwrap_or_default().list.into_iter().map(|machine| machine.wallet.address());
        let shards = ledger.shards()?.into_iter().map(|shard| shard.admission.wallet);
        if own.into_iter().chain(machines).chain(shards).any(|address| is_payee(&address)) {
            return Ok(());
        }
        let text = format!(
            "nothing was sent: that is the address of {name}, who is on another ledger and would not get the coins"
        );
        Err(Error::new(Kind::Refused, text).without_hint())
    }

    /// As [`Tokens::check_payee`], for a transfer that was prepared elsewhere. Its change may return to anybody who has signed it.
    pub fn check_payees(&self, signed: &[u8]) -> Result<()> {
        // The ledger refuses everything else.
        let Ok(Transaction { envelope: Envelope::Transfer(transfer), .. }) = Transaction::from_bytes(signed) else {
            return Ok(());
        };
        let sender = self.chain.address_of(&transfer.author.address())?;
        for output in &transfer.outputs {
            if self.chain.address_of(&output.address)? != sender {
                self.check_payee(&output.address)?;
            }
        }
        Ok(())
    }

    /// The address that a name, a public key or an address means, and its key if that is known.
    pub(super) fn whom(&self, text: &str) -> Result<(AddressHash, Option<PublicKey>)> {
        if let Ok(key) = text.parse::<PublicKey>() {
            if !key.is_valid() {
                return Err(Error::new(Kind::Usage, "the public key is not valid").hint("check it for a typing error"));
            }
            return Ok((self.chain.address_of(&key.address())?, Some(key)));
        }
        let people = self.people()?;
        if let Ok(address) = text.parse() {
            let address = self.chain.address_of(&address)?;
            return Ok((address, people.iter().find(|person| person.address == address).map(|person| person.key)));
        }
        let mut named = people.iter().filter(|person| person.name == text);
        let Some(person) = named.next() else {
            let error = Error::new(Kind::NotFound, format!("there is no contact, wallet or machine {text:.255}"));
            return Err(error.hint("you can also use the public key that wizefs wallet show prints for the receiver"));
        };
        if let Some(other) = named.find(|other| other.address != person.address) {
            let text = format!("{text} is the name of both {} and {}", person.address, other.address);
            return Err(Error::new(Kind::Usage, text).hint("use the address"));
        }
        Ok((person.address, Some(person.key)))
    }
}
