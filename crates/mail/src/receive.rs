//! Opens letters, stores them in conversations, and removes shared files when their time is over.

use crate::Mail;
use crate::contacts::{Person, REQUESTS, Reach};
use crate::conversation::{Filed, files_of};
use crate::format::card::Card;
use crate::format::letter::{Letter, Note, NoteKind};
use crate::format::signed::Signed;
use crate::format::{invalid, is_hex, now};
use crate::identity::Me;
use std::io::Read;
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};

/// The folder with an empty file `END_ID` for each received share that will end.
const DUE: &str = ".due";
/// How many strangers are kept, how many messages of each, and the largest such message in bytes. More wait in the box.
const STRANGERS: usize = 50;
const STRANGER_MESSAGES: usize = 10;
const STRANGER_BYTES: u64 = 1 << 20;

/// Why a letter was not stored.
pub(super) enum Refusal {
    /// It never will be.
    Invalid(Error),
    /// It is more than a stranger may send, or it is not wanted yet.
    Postponed,
    /// This node cannot store it now.
    Failed(Error),
}

impl From<Error> for Refusal {
    fn from(error: Error) -> Refusal {
        Refusal::Failed(error)
    }
}

impl Me<'_> {
    /// Store a letter, unless it is there already. Returns the message that it is, or that it is about.
    pub(super) fn receive(
        &self,
        sealed: &mut dyn Read,
        by_hand: bool,
        is_wanted: &dyn Fn(&Note) -> bool,
    ) -> Result<Option<api::Message>, Refusal> {
        let store = &self.store;
        let mut letter =
            Letter::open(sealed, &self.keys.identities(now()), &self.card.address).map_err(Refusal::Invalid)?;
        let note = letter.note.clone();
        if !is_wanted(&note) {
            return Err(Refusal::Postponed);
        }
        let mut turn = self.store.mail.turn.lock();
        let person = match self.sender(&letter.card)? {
            Some(person) => person,
            None if !by_hand && self.is_dismissed(&note) => return Ok(None),
            None if note.kind == NoteKind::Message => self.new_stranger(&letter.card, by_hand)?,
            None => return Ok(None),
        };
        if note.kind == NoteKind::Message {
            let is_new = store.find(&person, &note.id)?.is_none();
            if is_new && !by_hand && person.is_stranger() && !self.has_room(&person, &note)? {
                return Err(Refusal::Postponed);
            }
            let keeps_files = is_new && !note.is_over();
            parking_lot::MutexGuard::unlocked(&mut turn, || self.read_files(&person, &mut letter, keeps_files))
                .or_else(|refusal| self.discard_files(&person, &note.id).map_err(Refusal::Failed).and(Err(refusal)))?;
            self.file(&person, &note)?;
            // A call does not wait for its receipt.
            if is_new && note.call().is_some() {
                self.store.mail.chain.report_message(&person.name, Some(&note.id));
            }
        }
        let Some(filed) = store.find(&person, &note.id)? else { return Ok(None) };
        self.apply(&filed, &note)?;
        self.store.mail.mail_changed(&person.name, Some(&note.id));
        Ok(Some(store.message(&filed)?))
    }

    /// The known person with this card. A newer card replaces the stored one.
    fn sender(&self, card: &Signed<Card>) -> Result<Option<Person>, Refusal> {
        let untrusted = |text: String| Refusal::Invalid(Error::new(Kind::Untrusted, text).hint("ask for it again"));
        if card.address == self.card.address {
            return Err(untrusted("it is signed with a key of your own".to_owned()));
        }
        let found = self.store.people()?.into_iter().find(|person| person.address() == card.address);
        let Some(mut person) = found else { return Ok(None) };
        if !person.card().is_some_and(|known| card.continues(known)) {
            return Err(untrusted(format!("it is signed with a key that {} has replaced", person.name)));
        }
        if person.card().is_some_and(|known| card.replaces(known)) {
            person.reach = Reach::Card(Box::new(card.clone()));
            self.store.save_person(&person)?;
            self.store.mail.mail_changed(&person.name, None);
        }
        Ok(Some(person))
    }

    fn is_dismissed(&self, note: &Note) -> bool {
        let dismissed = self.store.mail.dismissed.lock().get(&note.from).copied();
        dismissed.is_some_and(|time| note.time.parse::<jiff::Timestamp>().is_ok_and(|written| written <= time))
    }

    fn new_stranger(&self, card: &Signed<Card>, by_hand: bool) -> Result<Person, Refusal> {
        if !by_hand && self.store.list(REQUESTS, "")?.len() >= STRANGERS {
            return Err(Refusal::Postponed);
        }
        let person = Person::stranger(card);
        self.store.save_person(&person)?;
        self.store.mail.mail_changed(&person.name, None);
        Ok(person)
    }

    fn has_room(&self, stranger: &Person, note: &Signed<Note>) -> Result<bool> {
        // Each file and folder takes room on the disk and in the ledger, even if it is empty.
        let names: usize = note.files.iter().map(|file| file.name.split('/').count()).sum();
        let bytes = note.carried().saturating_add((note.lines.len() + names * 4096) as u64);
        Ok(bytes <= STRANGER_BYTES && self.store.stems(stranger)?.len() < STRANGER_MESSAGES)
    }

    /// Check the files of a letter, and store them if they are wanted.
    fn read_files(&self, person: &Person, letter: &mut Letter<'_>, keeps: bool) -> Result<(), Refusal> {
        let (store, note) = (&self.store, &letter.note);
        let keeps = keeps && !note.files.is_empty();
        if let Some(end) = note.end().filter(|_| keeps) {
            store.write(&format!("{DUE}/{end}_{}", note.id), "")?;
        }
        for file in &note.files {
            let mut content = file.read(&mut letter.files, letter.card.proof_key()).map_err(Refusal::Invalid)?;
            let stored = match keeps {
                true => store.put_pending(&format!("{}/{}", files_of(person, &note.id), file.name), &mut content),
                false => {
                    std::io::copy(&mut content, &mut std::io::sink()).map(drop).map_err(|e| invalid(e.to_string()))
                }
            };
            stored.map_err(|error| match (content.fault, error.kind) {
                (Some(fault), _) => Refusal::Invalid(fault),
                (None, Kind::BadPath | Kind::NotAFile) => Refusal::Invalid(error),
                (None, _) => Refusal::Failed(error),
            })?;
        }
        letter.finish().map_err(Refusal::Invalid)?;
        Ok(store.commit()?)
    }

    /// Remove the files of a letter that did not arrive completely.
    fn discard_files(&self, person: &Person, id: &str) -> Result<()> {
        if self.store.find(person, id)?.is_none() { self.store.remove(&files_of(person, id)) } else { Ok(()) }
    }

    /// Store the note of a message whose files are there.
    fn file(&self, person: &Person, note: &Signed<Note>) -> Result<()> {
        if self.store.person(&person.name)?.is_none_or(|now| now.address() != person.address()) {
            self.discard_files(person, &note.id)?;
            return Err(Error::new(Kind::Busy, format!("{} was just changed", person.name)).hint("try again"));
        }
        if self.store.find(person, &note.id)?.is_some() {
            return Ok(());
        }
        self.store.write(&Filed::new(person, note.clone()).path_of(NoteKind::Message), &note.lines)
    }

    /// Do what a note says about a stored message.
    fn apply(&self, filed: &Filed<'_>, note: &Signed<Note>) -> Result<(), Refusal> {
        let is_about = note.re == Some(filed.sent_sha256());
        let fits = match note.kind {
            NoteKind::Message => note.sha256() == filed.sent_sha256(),
            NoteKind::Ended => is_about && filed.is_theirs(),
            NoteKind::Received | NoteKind::Removed => is_about && filed.note.to == note.from,
            NoteKind::Card => false,
        };
        if !fits {
            return Err(Refusal::Invalid(invalid("it does not fit the message with the same id")));
        }
        if !self.store.has(&filed.path_of(note.kind))? {
            self.store.write(&filed.path_of(note.kind), &note.lines)?;
        }
        Ok(self.acknowledge(filed)?)
    }

    /// Sign that a message of the other side is here. If its share has ended, remove its files, and sign that instead.
    pub(super) fn acknowledge(&self, filed: &Filed<'_>) -> Result<()> {
        if !filed.is_theirs() {
            return Ok(());
        }
        let has_ended = filed.note.is_over() || self.store.has(&filed.path_of(NoteKind::Ended))?;
        let loses_files = has_ended && !filed.note.files.is_empty();
        if loses_files {
            self.store.remove(&files_of(filed.person, &filed.note.id))?;
            self.store.commit()?;
        }
        if filed.person.is_stranger() {
            return Ok(());
        }
        self.remark(filed, if loses_files { NoteKind::Removed } else { NoteKind::Received })
    }

    /// Remove the files of the shares whose time is over. Returns when the next one ends.
    pub(super) fn remove_due(&self) -> Result<i64> {
        let mut next = i64::MAX;
        for item in self.store.list(DUE, "")? {
            let parts = item.name.split_once('_').filter(|(_, id)| is_hex(id, 32));
            match parts.and_then(|(end, id)| Some((end.parse::<i64>().ok()?, id))) {
                Some((end, _)) if end > now() => next = next.min(end),
                Some((_, id)) => self.expire(id).and_then(|()| self.store.remove(&format!("{DUE}/{}", item.name)))?,
                None => {}
            }
        }
        Ok(next)
    }

    /// End the share with this id in whichever folder it is, because its sender may have been accepted or removed since.
    fn expire(&self, id: &str) -> Result<()> {
        let store = &self.store;
        let _turn = self.store.mail.turn.lock();
        let people = store.people()?;
        for person in &people {
            match store.find(person, id) {
                Ok(Some(filed)) if !filed.note.is_over() => {}
                Ok(Some(filed)) if filed.is_theirs() => {
                    self.acknowledge(&filed)?;
                    self.store.mail.mail_changed(&person.name, Some(id));
                }
                _ => store.remove(&files_of(person, id))?,
            }
        }
        let is_former = |name: &str| people.iter().all(|person| person.name != name);
        let mut former = store.list("", "")?.into_iter().filter(|item| item.is_folder && is_former(&item.name));
        former.try_for_each(|item| store.remove(&format!("{}/{id}", item.name)))
    }
}

impl Mail {
    /// Store a letter that came by hand.
    ///
    /// # Errors
    /// [`Kind::Unauthorised`] if it is sealed for somebody else; [`Kind::Damaged`] if it is forged or changed.
    pub fn open_letter(&self, sealed: &mut dyn Read) -> Result<api::Messages> {
        match self.me()?.receive(sealed, true, &|_| true) {
            Ok(message) => Ok(api::Messages::of(message.into_iter().collect())),
            Err(Refusal::Invalid(error) | Refusal::Failed(error)) => Err(error),
            Err(Refusal::Postponed) => Err(Error::new(Kind::Internal, "a letter that came by hand was postponed")),
        }
    }
}
