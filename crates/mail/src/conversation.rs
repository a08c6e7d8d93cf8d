//! Reads conversations. A message is the note `TIME-ID.json`, and files with other endings say what became of it.

use crate::Mail;
use crate::calls::Outcome;
use crate::contacts::{OTHERS, PASSPHRASE, Person};
use crate::courier::Errand;
use crate::format::content::{FileNote, Source};
use crate::format::is_hex;
use crate::format::letter::{Note, NoteKind};
use crate::format::signed::Signed;
use crate::store::{Store, time_name};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::{self as api, Delivery};
use wizefs_storage::access::Caller;
use wizefs_storage::log::Names;

/// The ending of the postmark.
pub(super) const POSTED: &str = "posted";
/// The ending of the reason why a message will not be delivered.
pub(super) const FAILED: &str = "failed";
/// The ending of a sealed file that goes by hand.
pub(super) const SEALED: &str = "age";

/// A message in the folder of a person.
pub(super) struct Filed<'a> {
    pub(super) person: &'a Person,
    /// `TIME-ID`, with the time at which it came into this bucket.
    stem: String,
    pub(super) note: Signed<Note>,
}

impl<'a> Filed<'a> {
    /// The place for a new message.
    pub(super) fn new(person: &'a Person, note: Signed<Note>) -> Filed<'a> {
        Filed { person, stem: format!("{}-{}", time_name(jiff::Timestamp::now()), note.id), note }
    }

    pub(super) fn path(&self, ending: &str) -> String {
        format!("{}/{}.{ending}", self.person.folder, self.stem)
    }

    pub(super) fn path_of(&self, kind: NoteKind) -> String {
        self.path(kind.ending())
    }

    /// The SHA-256 of the note in the letter, which other notes refer to.
    pub(super) fn sent_sha256(&self) -> String {
        self.note.sent.clone().unwrap_or_else(|| self.note.sha256())
    }

    /// Whether it came into this bucket at or after the time with this name.
    pub(super) fn came_since(&self, time_name: &str) -> bool {
        self.stem.as_str() >= time_name
    }

    /// Whether the person wrote it. A name may have belonged to somebody else before.
    pub(super) fn is_theirs(&self) -> bool {
        self.note.from == self.person.address()
    }
}

/// The folder with the files of a received message.
pub(super) fn files_of(person: &Person, id: &str) -> String {
    format!("{}/{id}", person.folder)
}

fn stem_of(name: &str) -> Option<String> {
    let stem = name.strip_suffix(".json")?;
    is_hex(stem.split_once('-')?.1, 32).then(|| stem.to_owned())
}

pub(super) fn no_message(id: &str) -> Error {
    Error::new(Kind::NotFound, format!("there is no message {id} in this conversation"))
}

impl Store<'_> {
    /// `TIME-ID` of each message, oldest first.
    pub(super) fn stems(&self, person: &Person) -> Result<Vec<String>> {
        self.stems_since(&person.folder, "")
    }

    /// The same for the messages in a folder that came at or after the time with this name.
    pub(super) fn stems_since(&self, folder: &str, time_name: &str) -> Result<Vec<String>> {
        let found = self.list_if(folder, &|name| name >= time_name && name.ends_with(".json"))?;
        Ok(found.iter().filter_map(|item| stem_of(&item.name)).collect())
    }

    fn note_at(&self, path: &str) -> Result<Option<Signed<Note>>> {
        let note = self.read(path)?.map(|text| Signed::parse(&text)).transpose();
        note.map_err(|error| Error::new(Kind::Damaged, format!("{}/{path}: {error}", self.bucket)))
    }

    pub(super) fn filed<'a>(&self, person: &'a Person, stem: String) -> Result<Filed<'a>> {
        let note = self.note_at(&format!("{}/{stem}.json", person.folder))?.ok_or_else(|| no_message(&stem))?;
        Ok(Filed { person, stem, note })
    }

    /// The message with this id.
    pub(super) fn find<'a>(&self, person: &'a Person, id: &str) -> Result<Option<Filed<'a>>> {
        let found = self.list(&person.folder, &format!("-{id}.json"))?;
        found.iter().find_map(|item| stem_of(&item.name)).map(|stem| self.filed(person, stem)).transpose()
    }

    fn delivery(&self, filed: &Filed<'_>) -> Result<(Delivery, Option<String>)> {
        if let Some(why) = self.read(&filed.path(FAILED))? {
            return Ok((Delivery::Failed, Some(why.trim_end().to_owned())));
        }
        let who = filed.person.name.clone();
        Ok(match filed.note.by_hand {
            true => (Delivery::ByHand, None),
            false if self.has(&filed.path(POSTED))? => (Delivery::Posted, None),
            false => (Delivery::Waiting, self.mail.problem_of(&Errand::posting(who, filed.note.call().is_some()))),
        })
    }

    /// The name under which a file was sent, while its bucket is unlocked. Otherwise the message is shown without it.
    fn name_at(&self, source: &Source) -> Option<String> {
        let logged = self.mail.chain.logged(&source.txid.parse().ok()?).ok()??;
        self.mail.buckets.unlocked_keys(&api::log_line::bucket_id(&logged)?)?;
        let line = Names::new(Caller::node()).line(&self.mail.log, &logged).ok()?;

        let whole = format!("{}/{}", line.bucket?, line.path.text());
        let parts: Vec<&str> = whole.split('/').collect();
        Some(parts[parts.len().saturating_sub(source.parts)..].join("/"))
    }

    /// A message as clients get it.
    pub(super) fn message(&self, filed: &Filed<'_>) -> Result<api::Message> {
        let Filed { person, note, .. } = filed;
        let time_of = |kind| self.note_at(&filed.path_of(kind)).map(|note| note.map(|note| note.time.clone()));
        let (mine, received) = (note.from == self.mail.chain.wallet().0, time_of(NoteKind::Received)?);
        let ended = time_of(NoteKind::Ended)?.or_else(|| note.until.clone().filter(|_| note.is_over()));
        let (state, problem) =
            if mine && received.is_none() { self.delivery(filed)? } else { (Delivery::Received, None) };
        let concealed = |file: &FileNote| file.source.clone().filter(|_| mine);
        let files = note.files.iter().map(|file| api::MessageFile {
            name: concealed(file).and_then(|source| self.name_at(&source)).unwrap_or_else(|| file.name.clone()),
            size: file.size,
            sha256: if concealed(file).is_some() { String::new() } else { file.sha256.clone() },
            range: file.range,
            proven: file.is_vouched_for(),
            foreign: file.proof.is_some() && !file.is_vouched_for(),
            at: (!mine && ended.is_none()).then(|| self.at(format!("{}/{}", files_of(person, &note.id), file.name))),
        });
        Ok(api::Message {
            id: note.id.clone(),
            who: if person.folder == OTHERS { note.to.clone() } else { person.name.clone() },
            mine,
            from: note.from.clone(),
            time: note.time.clone(),
            text: note.text.clone(),
            files: files.collect(),
            until: note.until.clone(),
            state,
            problem,
            received,
            ended,
            removed: time_of(NoteKind::Removed)?,
            note: self.at(filed.path_of(NoteKind::Message)),
            sealed: (note.by_hand && self.has(&filed.path(SEALED))?).then(|| self.at(filed.path(SEALED))),
            call: None,
            call_state: None,
        })
    }

    /// The newest `most` messages after the one with the id `after`. A damaged message does not hide the others.
    pub(super) fn conversation(&self, person: &Person, after: Option<&str>, most: usize) -> Result<api::Messages> {
        let stems = self.stems(person)?;
        let behind = |id| stems.iter().position(|stem| stem.ends_with(&format!("-{id}"))).ok_or_else(|| no_message(id));
        let first = after.map(behind).transpose()?.map_or(0, |at| at + 1).max(stems.len().saturating_sub(most));
        let (mut messages, mut problems, mut steps) = (Vec::new(), Vec::new(), Vec::new());
        for stem in stems.into_iter().skip(first) {
            match self.filed(person, stem).and_then(|filed| Ok((self.message(&filed)?, filed))) {
                Ok((message, filed)) => {
                    let call = filed.note.call().cloned();
                    steps.extend(call.is_some().then_some(filed));
                    messages.push(api::Message { call, ..message });
                }
                Err(error) => problems.push(error.message),
            }
        }
        let now = jiff::Timestamp::now();
        for (shown, step) in messages.iter_mut().filter(|shown| shown.call.is_some()).zip(&steps) {
            shown.call_state = Outcome::of(step, &steps, now).map(|outcome| outcome.state);
        }
        Ok(api::Messages { v: api::V, messages, problems, folder: Some(self.at(person.folder.clone())) })
    }
}

impl Mail {
    /// The newest `most` messages of a conversation, after the one with the id `after`.
    ///
    /// # Errors
    /// [`Kind::NotFound`] for the person or the id; [`Kind::Passphrase`] while the bucket of messages is locked.
    pub fn messages(&self, who: &str, after: Option<&str>, most: usize) -> Result<api::Messages> {
        let (store, person) = self.known_person(who)?;
        let mut found = store.conversation(&person, after, most)?;
        found.messages.retain(|shown| shown.who == who);
        Ok(found)
    }

    /// All messages with files that this root has sent.
    ///
    /// # Errors
    /// [`Kind::Passphrase`] while the bucket of messages is locked.
    pub fn shares(&self) -> Result<api::Messages> {
        let mut all = api::Messages::of(Vec::new());
        let Some(store) = self.message_store()? else { return Ok(all) };
        for person in store.people()?.into_iter().chain([Person::other(PASSPHRASE)]) {
            let found = store.conversation(&person, None, usize::MAX)?;
            all.messages.extend(found.messages.into_iter().filter(|message| message.mine && !message.files.is_empty()));
            all.problems.extend(found.problems);
        }
        all.messages.sort_by(|one, other| one.time.cmp(&other.time));
        Ok(all)
    }
}
