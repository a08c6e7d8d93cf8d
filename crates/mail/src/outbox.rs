//! `.outbox`: sealed letters that wait until the box of their recipient takes them. Those for one person leave in order, but
//! the steps of calls do not wait for the others.

use crate::Mail;
use crate::box_client::BoxClient;
use crate::contacts::Person;
use crate::conversation::{FAILED, Filed, POSTED};
use crate::courier::Errand;
use crate::format::box_protocol::id_of;
use crate::format::card::Card;
use crate::format::letter::{self, Note, NoteKind};
use crate::format::signed::Signed;
use crate::format::{json_line, now, sealing};
use crate::identity::Me;
use crate::store::{Store, time_name};
use std::io::Read;
use wizefs_api::error::{Error, Kind, Result};

const OUTBOX: &str = ".outbox";
/// The kind in the name of a message that is a step of a call.
const CALL: &str = "call";

/// A waiting letter. Its file is called `TIME_KIND_ID_DEADLINE_WHO`.
pub(super) struct Queued {
    path: String,
    kind: NoteKind,
    id: String,
    /// When the share ends or the recipient's key is destroyed, in seconds since 1970.
    deadline: i64,
    who: String,
    is_call: bool,
}

impl Queued {
    fn parse(name: &str) -> Option<Queued> {
        let [_, kind, id, deadline, who] = name.splitn(5, '_').collect::<Vec<_>>()[..] else { return None };
        let is_call = kind == CALL;
        let known = NoteKind::ALL.into_iter().find(|known| known.ending() == kind);
        let kind = if is_call { NoteKind::Message } else { known? };
        let path = format!("{OUTBOX}/{name}");
        Some(Queued { path, kind, id: id.to_owned(), deadline: deadline.parse().ok()?, who: who.to_owned(), is_call })
    }

    /// The errand that posts it.
    pub(super) fn errand(&self) -> Errand {
        Errand::posting(self.who.clone(), self.is_call)
    }
}

impl Store<'_> {
    /// All waiting letters, oldest first.
    pub(super) fn queued(&self) -> Result<Vec<Queued>> {
        Ok(self.list(OUTBOX, "")?.iter().filter_map(|item| Queued::parse(&item.name)).collect())
    }

    /// Take a letter out of the outbox. If it is a message, first keep what became of it in a file with this ending.
    fn dequeue(&self, queued: &Queued, filed: Option<&Filed<'_>>, ending: &str, text: &str) -> Result<()> {
        if let Some(filed) = filed {
            self.write(&filed.path(ending), &format!("{text}\n"))?;
            self.mail.mail_changed(&queued.who, Some(&queued.id));
        }
        self.remove(&queued.path)
    }

    /// The message that a waiting letter carries.
    fn carried<'a>(&self, person: &'a Person, queued: &Queued) -> Result<Option<Filed<'a>>> {
        if queued.kind == NoteKind::Message { self.find(person, &queued.id) } else { Ok(None) }
    }

    /// Give up the letters for a contact that is removed.
    pub(super) fn cancel_queued(&self, person: &Person) -> Result<()> {
        for queued in self.queued()?.iter().filter(|queued| queued.who == person.name) {
            self.dequeue(queued, self.carried(person, queued)?.as_ref(), FAILED, "the contact was removed")?;
        }
        Ok(())
    }
}

impl Me<'_> {
    /// Seal a letter into the outbox.
    pub(super) fn queue(
        &self,
        who: &str,
        card: &Card,
        note: &Signed<Note>,
        files: Vec<Box<dyn Read + '_>>,
    ) -> Result<()> {
        let (recipient, destroyed) = card.recipient_at(now());
        let deadline = note.end().map_or(destroyed, |end| end.min(destroyed));
        let time = time_name(jiff::Timestamp::now());
        let kind = if note.call().is_some() { CALL } else { note.kind.ending() };
        let path = format!("{OUTBOX}/{time}_{kind}_{}_{deadline}_{who}", note.id);
        let mut content = letter::compose(note, &self.card, files);
        self.store.put_pending(&path, &mut sealing::seal(&sealing::recipient(recipient)?, &mut content)?)?;
        self.store.commit()?;
        self.store.mail.work.notify_one();
        Ok(())
    }

    /// Send a note without files, if the person has a box.
    pub(super) fn queue_notice(&self, person: &Person, note: &Signed<Note>) -> Result<()> {
        let card = person.card().filter(|_| person.box_address().is_some());
        card.map_or(Ok(()), |card| self.queue(&person.name, card, note, Vec::new()))
    }

    fn claim(&self, kind: NoteKind, queued: &Queued) -> String {
        self.keys.claim(&format!("{} {}", kind.ending(), queued.id))
    }

    fn post(&self, client: &BoxClient, person: &Person, queued: &Queued) -> Result<()> {
        let store = &self.store;
        let mut filed = store.carried(person, queued);
        if queued.kind == NoteKind::Message && matches!(filed, Ok(None)) {
            // Its note is being written, or the node was killed before that.
            drop(if queued.is_call { &store.mail.calling } else { &store.mail.sealing }.lock());
            filed = store.carried(person, queued);
        }
        let filed = match filed {
            Ok(None) if queued.kind == NoteKind::Message => return store.remove(&queued.path),
            // The letter has its own copy of the note.
            Err(error) if error.kind == Kind::Damaged => None,
            filed => filed?,
        };
        let has = |ending| filed.as_ref().map_or(Ok(false), |filed| store.has(&filed.path(ending)));
        let give_up = |why: &str| store.dequeue(queued, filed.as_ref(), FAILED, why);
        if has(POSTED)? || has(FAILED)? {
            return store.remove(&queued.path);
        }
        if has(NoteKind::Ended.ending())? || queued.deadline <= now() {
            return give_up("it ended before the box took it");
        }
        let posted = store.open(&queued.path).and_then(|content| {
            let content = content.ok_or_else(|| Error::new(Kind::Busy, "the letter was just cancelled"))?;
            let until = (queued.deadline != i64::MAX).then_some(queued.deadline);
            match client.post(&self.claim(queued.kind, queued), &content, until) {
                // Damage on this disk looks like a broken connection.
                Err(error) if error.kind == Kind::Failed => content.check().map_err(Error::from).and(Err(error)),
                posted => posted,
            }
        });
        match posted {
            Err(error) if matches!(error.kind, Kind::TooLarge | Kind::Damaged) => give_up(&error.message),
            posted => store.dequeue(queued, filed.as_ref(), POSTED, &json_line(&posted?)?),
        }
    }
}

impl Mail {
    /// Post everything that waits for one contact and belongs to this errand.
    pub(super) fn deliver(&self, who: &str, errand: &Errand) -> Result<()> {
        let (me, (_, person)) = (self.me()?, self.known_person(who)?);
        let address =
            person.box_address().ok_or_else(|| Error::new(Kind::NotFound, format!("{who} has no box now")))?;
        let client = BoxClient::new(address, self.runner.stopping())?;
        let waiting: Vec<Queued> = me.store.queued()?.into_iter().filter(|queued| queued.errand() == *errand).collect();
        // Taking back comes first, because it must not wait behind a letter for which the box has no room.
        for ended in waiting.iter().filter(|queued| queued.kind == NoteKind::Ended) {
            let claim = me.claim(NoteKind::Message, ended);
            client.delete(&claim, &id_of(&claim))?;
        }
        waiting.iter().try_for_each(|queued| me.post(&client, &person, queued))
    }
}
