//! Writes messages, and ends shares.

use crate::Mail;
use crate::attachments::Attachment;
use crate::contacts::{PASSPHRASE, Person, Reach};
use crate::conversation::{Filed, SEALED, no_message};
use crate::courier::Errand;
use crate::format::content::Source;
use crate::format::letter::{self, Joined, NOTE_BYTES, Note, NoteKind};
use crate::format::signed::Document;
use crate::format::signed::Signed;
use crate::format::zipped::Zipped;
use crate::format::{now, sealing};
use crate::identity::Me;
use std::io::Read;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::{self as api, NewMessage, PackageFile};

fn usage(text: impl Into<String>) -> Error {
    Error::new(Kind::Usage, text).without_hint()
}

/// Refuse a message that this person cannot get.
fn check(person: &Person, new: &NewMessage) -> Result<()> {
    let name = &person.name;
    if person.is_stranger() {
        let error = Error::new(Kind::Refused, format!("{name} is not a contact yet"));
        return Err(error.hint(format!("wizefs contact add NAME {name}")));
    }
    if new.text.trim().is_empty() && new.files.is_empty() {
        return Err(usage("the message is empty"));
    }
    if new.text.len() > letter::TEXT_BYTES {
        return Err(Error::new(Kind::TooLarge, "a text has at most 64 KiB").hint("send it as a file"));
    }
    if person.card().is_none() && new.files.is_empty() {
        return Err(usage(format!("{name} has no card, and can get only files")).hint("wizefs share ORIGIN/PATH TO"));
    }
    if (name == PASSPHRASE) != new.passphrase.is_some() {
        return Err(usage(format!("a passphrase and the recipient {PASSPHRASE} go together")));
    }
    match new.until.as_deref().map(str::parse::<jiff::Timestamp>) {
        Some(Err(_)) => Err(usage("the end of the share is not a time in RFC 3339")),
        Some(Ok(until)) if until.as_second() <= now() => Err(usage(format!("the end {until} is in the past"))),
        _ => Ok(()),
    }
}

impl Me<'_> {
    /// Seal a message, and then store its note. It counts as written when the note is there.
    fn write(&self, person: &Person, new: &NewMessage, attachments: Vec<Attachment<'_>>) -> Result<api::Message> {
        let member = |Attachment { note, mtime_ns, .. }: &Attachment<'_>| PackageFile {
            name: note.name.clone(),
            max_size: note.size,
            mtime_ns: Some(*mtime_ns),
        };
        let members: Vec<_> = attachments.iter().map(member).collect();
        let sources: Vec<Option<Source>> = attachments.iter().map(|it| it.source.clone()).collect();
        let (files, contents): (Vec<_>, Vec<_>) = attachments.into_iter().map(|it| (it.note, it.content)).unzip();
        let (text, until) = (new.text.clone(), new.until.clone());
        let by_hand = new.by_hand || person.box_address().is_none();
        let note = Note { text, until, by_hand, files, ..self.note(NoteKind::Message, person.address())? };
        let filed = Filed::new(person, Signed::sign(note, &self.wallet)?);
        let too_long = (filed.note.lines.len() > NOTE_BYTES).then_some("the proofs of its files are too long");
        if let Some(fault) = filed.note.fault().or(too_long) {
            return Err(usage(format!("the message cannot be sent: {fault}")));
        }
        let by_hand_to = |recipient, content: &mut dyn Read| {
            self.store.put_pending(&filed.path(SEALED), &mut sealing::seal(&recipient, content)?)?;
            self.store.commit()
        };
        match (&person.reach, &new.passphrase) {
            (Reach::Card(card), _) if !by_hand => self.queue(&person.name, card, &filed.note, contents)?,
            // It is sealed with the lasting key, because a file on a stick may be opened after a year.
            (Reach::Card(card), _) => {
                by_hand_to(sealing::recipient(&card.age)?, &mut letter::compose(&filed.note, &self.card, contents))?;
            }
            (Reach::Age(_), Some(secret)) if members.len() > 1 => {
                let mut archive = Zipped::new(members.into_iter().zip(contents).collect());
                by_hand_to(sealing::passphrase_recipient(&secret.0)?, &mut archive)?;
            }
            (Reach::Age(_), Some(secret)) => {
                by_hand_to(sealing::passphrase_recipient(&secret.0)?, &mut Joined(contents.into()))?
            }
            (Reach::Age(recipient), None) => by_hand_to(sealing::recipient(recipient)?, &mut Joined(contents.into()))?,
        }
        self.store.write(&filed.path_of(NoteKind::Message), &self.to_keep(&filed.note, sources)?.lines)?;
        self.store.mail.mail_changed(&person.name, Some(&filed.note.id));
        self.store.message(&filed)
    }

    /// The note as it is stored here. Messages that are not encrypted get no name or hash from a bucket that is.
    fn to_keep(&self, sent: &Signed<Note>, sources: Vec<Option<Source>>) -> Result<Signed<Note>> {
        if sources.iter().all(Option::is_none) || self.store.mail.buckets.bucket(&self.store.bucket)?.keys().is_some() {
            return Ok(sent.clone());
        }
        let files = sent.files.iter().zip(sources).zip(1..);
        let files = files.map(|((file, source), number)| source.map_or(file.clone(), |it| file.concealed(number, it)));
        Signed::sign(Note { files: files.collect(), sent: Some(sent.sha256()), ..Note::clone(sent) }, &self.wallet)
    }

    /// Sign a note about a message, send it, and keep it beside the message, unless it is there already.
    pub(super) fn remark(&self, filed: &Filed<'_>, kind: NoteKind) -> Result<()> {
        if self.store.has(&filed.path_of(kind))? {
            return Ok(());
        }
        let (id, re) = (filed.note.id.clone(), Some(filed.sent_sha256()));
        let note = Signed::sign(Note { id, re, ..self.note(kind, filed.person.address())? }, &self.wallet)?;
        self.queue_notice(filed.person, &note)?;
        self.store.write(&filed.path_of(kind), &note.lines)
    }
}

impl Mail {
    /// Write a message to a contact, an age recipient, or `passphrase`. An age recipient gets one message for each file, because
    /// age opens one file at a time. A passphrase takes a second for each, so it gets them in one archive.
    ///
    /// # Errors
    /// [`Kind::NotFound`] for the contact; [`Kind::Usage`]; [`Kind::TooLarge`]; as `Files::get` for the files.
    pub fn send_message(&self, who: &str, new: &NewMessage) -> Result<api::Messages> {
        let (_, person) = self.known_person(who)?;
        check(&person, new)?;
        let mut problems = Vec::new();
        let attachments = self.attachments(&new.files, person.card().is_some(), &mut problems)?;
        let letters = match person.card().is_some() || new.passphrase.is_some() {
            true => vec![attachments],
            false => attachments.into_iter().map(|one| vec![one]).collect(),
        };
        let _one_at_a_time = self.sealing.lock();
        let me = self.me()?;
        let messages = letters.into_iter().map(|files| me.write(&person, new, files)).collect::<Result<_>>()?;
        self.hurry(&Errand::Deliver(person.name));
        Ok(api::Messages { problems, ..api::Messages::of(messages) })
    }

    /// End a share: record the end, take the letter back from the box, and ask the recipient's wizefs to remove the files.
    ///
    /// # Errors
    /// [`Kind::NotFound`]; [`Kind::Refused`] for a message of somebody else.
    pub fn end_share(&self, who: &str, id: &str) -> Result<api::Messages> {
        let _turn = self.turn.lock();
        let (store, person) = self.known_person(who)?;
        let filed = store.find(&person, id)?.ok_or_else(|| no_message(id))?;
        if filed.note.to != person.address() {
            return Err(Error::new(Kind::Refused, format!("you did not send this message to {who}")));
        }
        store.remove(&filed.path(SEALED))?;
        self.me()?.remark(&filed, NoteKind::Ended)?;
        self.hurry(&Errand::Deliver(person.name.clone()));
        self.mail_changed(who, Some(id));
        Ok(api::Messages::of(vec![store.message(&filed)?]))
    }
}
