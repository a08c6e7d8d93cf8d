//! Calls. Each step is a message, so the card binds the keys of the browsers. What rings follows from the stored notes.
//!
//! So all tabs and the window agree, and one answer counts. While a large letter is fetched, the courier takes the steps of calls
//! from the box. Other small letters wait, because the end of a share must not overtake its message. Hanging up needs no letter,
//! because the browsers see their data channel close.

use crate::Mail;
use crate::contacts::Person;
use crate::conversation::Filed;
use crate::courier::Errand;
use crate::format::letter::{Note, NoteKind, SDP_BYTES, text_of};
use crate::format::signed::Signed;
use crate::store::{Store, time_name};
use jiff::{SignedDuration, Timestamp};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::{self as api, Call, CallState, CallStep};

/// An offer rings for this long, by the clocks of both sides.
const RINGING: SignedDuration = SignedDuration::from_mins(2);
/// A call counts as recent for this long, so that an answer at the last moment still arrives.
const RECENT: SignedDuration = SignedDuration::from_mins(4);

/// An offer, and what became of it.
pub(super) struct Outcome<'a> {
    pub(super) state: CallState,
    answer: Option<&'a Call>,
}

impl<'a> Outcome<'a> {
    /// `None` if the note is no offer. Only the first reply of the called side counts, and only if it names this offer.
    pub(super) fn of(offer: &Filed<'_>, all: &'a [Filed<'_>], now: Timestamp) -> Option<Outcome<'a>> {
        offer.note.call().filter(|call| call.step == CallStep::Offer)?;
        let (hash, written) = (Some(offer.note.sha256()), offer.note.time.parse::<Timestamp>().ok()?);
        let is_fresh = now.duration_since(written).abs() < RINGING && offer.came_since(&ago(now, RINGING));
        let is_of_contact = offer.note.to == offer.person.address() || offer.is_theirs();
        let mut outcome = Outcome { state: CallState::Ringing, answer: None };
        for reply in all.iter().filter(|reply| reply.note.re == hash) {
            let Some(call) = reply.note.call() else { continue };
            let (is_called, is_caller) = (reply.note.from == offer.note.to, reply.note.from == offer.note.from);
            match (outcome.state, call.step) {
                (CallState::Ringing, CallStep::Answer) if is_called => {
                    outcome = Outcome { state: CallState::Answered, answer: Some(call) };
                }
                (CallState::Ringing, CallStep::End) if is_called => outcome.state = CallState::Declined,
                (CallState::Ringing, CallStep::End) if is_caller => outcome.state = CallState::Missed,
                (CallState::Answered, CallStep::End) if is_called || is_caller => outcome.state = CallState::Ended,
                _ => {}
            }
        }
        if outcome.state == CallState::Ringing && !(is_fresh && is_of_contact && !offer.person.is_stranger()) {
            outcome.state = CallState::Missed;
        }
        Some(outcome)
    }
}

/// The beginning of the names of notes that came this long ago.
fn ago(now: Timestamp, age: SignedDuration) -> String {
    time_name(now.checked_sub(age).unwrap_or(now))
}

fn refused(text: impl Into<String>) -> Error {
    Error::new(Kind::Refused, text).without_hint()
}

impl Store<'_> {
    /// The recent notes of a conversation. Damaged ones are left out, because the conversation reports them.
    fn recent<'a>(&self, person: &'a Person, now: Timestamp) -> Result<Vec<Filed<'a>>> {
        let stems = self.stems_since(&person.folder, &ago(now, RECENT))?;
        Ok(stems.into_iter().filter_map(|stem| self.filed(person, stem).ok()).collect())
    }

    /// The hash of the offer with this id, if this root may reply to it with that step.
    fn open_offer(&self, person: &Person, id: &str, step: CallStep) -> Result<String> {
        let now = Timestamp::now();
        let recent = self.recent(person, now)?;
        let offer = recent.iter().find(|filed| filed.note.id == id);
        let found = offer.and_then(|offer| Some((offer, Outcome::of(offer, &recent, now)?.state)));
        match (found, step) {
            (Some((offer, _)), CallStep::Answer) if !offer.is_theirs() => Err(refused("this is your own call")),
            (Some((offer, CallState::Ringing)), _) | (Some((offer, CallState::Answered)), CallStep::End) => {
                Ok(offer.note.sha256())
            }
            (Some((_, CallState::Answered)), _) => Err(refused("this call is already answered")),
            _ => Err(refused("this call is over")),
        }
    }
}

impl Mail {
    /// Send a step of a call. `re` is the id of the offer.
    ///
    /// # Errors
    /// [`Kind::Usage`]; [`Kind::TooLarge`]; [`Kind::Refused`] without boxes, and if the call is over or answered.
    pub fn send_call(&self, who: &str, call: Call, re: Option<&str>) -> Result<api::Messages> {
        let usage = |text: &str| Err(Error::new(Kind::Usage, text).without_hint());
        if call.bytes() > SDP_BYTES {
            return Err(Error::new(Kind::TooLarge, "a session description has at most 32 KiB").without_hint());
        }
        if call.sdp.is_empty() != (call.step == CallStep::End) {
            return usage("an offer and an answer have an sdp, and an end has none");
        }
        if re.is_none() != (call.step == CallStep::Offer) {
            return usage("an answer and an end name the id of their offer in re, and an offer names none");
        }
        let (store, person) = self.known_person(who)?;
        let card = person.card().filter(|_| person.box_address().is_some());
        let card = card.ok_or_else(|| refused(format!("{who} is not a contact with a box")))?;
        let _one_at_a_time = self.calling.lock();
        let me = self.me()?;
        if me.card.r#box.is_none() {
            return Err(refused("you have no box, so no answer can reach you").hint("wizefs box use LINE"));
        }
        let re = re.map(|id| store.open_offer(&person, id, call.step)).transpose()?;
        let text = text_of(call.step).to_owned();
        let note = Note { text, re, call: Some(call), ..me.note(NoteKind::Message, person.address())? };
        let filed = Filed::new(&person, Signed::sign(note, &me.wallet)?);
        me.queue(&person.name, card, &filed.note, Vec::new())?;
        store.write(&filed.path_of(NoteKind::Message), &filed.note.lines)?;
        self.hurry(&Errand::Call(person.name.clone()));
        self.mail_changed(&person.name, Some(&filed.note.id));
        Ok(api::Messages::of(vec![store.message(&filed)?]))
    }

    /// The calls of the last minutes with contacts. There are none while the bucket of messages is locked.
    pub fn recent_calls(&self) -> Result<api::RecentCalls> {
        match self.message_store().and_then(|store| store.map(|store| recent_calls(&store)).transpose()) {
            Err(error) if error.kind != Kind::Passphrase => Err(error),
            calls => Ok(api::RecentCalls { v: api::V, calls: calls.unwrap_or_default().unwrap_or_default() }),
        }
    }
}

fn recent_calls(store: &Store<'_>) -> Result<Vec<api::RecentCall>> {
    let (now, mut calls) = (Timestamp::now(), Vec::new());
    for folder in store.list("", "")?.iter().filter(|item| item.is_folder) {
        // Reading a card takes longer than this.
        if store.stems_since(&folder.name, &ago(now, RECENT))?.is_empty() {
            continue;
        }
        let Ok(Some(person)) = store.person(&folder.name) else { continue };
        let recent = store.recent(&person, now)?;
        for offer in &recent {
            let Some(Outcome { state, answer }) = Outcome::of(offer, &recent, now) else { continue };
            let api::Message { id, who, mine, state: delivery, problem, .. } = store.message(offer)?;
            let theirs = if mine { answer } else { offer.note.call() }.cloned();
            calls.push(api::RecentCall { id, who, mine, state, theirs, delivery, problem });
        }
    }
    Ok(calls)
}
