//! The task that delivers and fetches letters. Each contact and each box has a worker, so that a slow host delays no other.

use crate::Mail;
use crate::box_client::BoxClient;
use crate::format::box_protocol::{BoxAddress, Listed};
use crate::format::keys::Keys;
use crate::format::letter::Note;
use crate::format::now;
use crate::receive::Refusal;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::watch;
use tokio::task::JoinSet;
use wizefs_api::clock::DAY;
use wizefs_api::error::{Kind, Result};
use wizefs_api::problem::{Code, Problem};
use wizefs_api::{self as api, BucketRole};
use wizefs_runner::blocking::blocking;
use wizefs_storage::run_mode::RunMode;

/// The longest time between two looks for work, and between two attempts.
const LONGEST: Duration = Duration::from_secs(60);
/// The shortest time between two requests for the list of a box, because a host may answer at once without end.
const SHORTEST: Duration = Duration::from_millis(250);
/// The most workers at once.
const WORKERS: usize = 32;
/// After this many letters that cannot be fetched, the others wait for the next attempt.
const FAILURES: usize = 8;
/// A letter with a step of a call has at most this many bytes. Calls overtake letters that have more together.
const CALL_BYTES: u64 = 128 << 10;

/// The work of one worker.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Errand {
    /// Empty the box with this line.
    Fetch(String),
    /// Post the letters for this contact.
    Deliver(String),
    /// Post the steps of calls for this contact.
    Call(String),
}

impl Errand {
    pub(super) fn posting(who: String, is_call: bool) -> Errand {
        if is_call { Errand::Call(who) } else { Errand::Deliver(who) }
    }
}

/// How an errand went so far.
#[derive(Default)]
pub(super) struct Attempts {
    is_running: bool,
    not_before: Option<Instant>,
    /// Since when it fails, and why it did last.
    failing: Option<(Instant, String)>,
    seen: Option<Seen>,
}

/// The last list of a box that was worked off.
struct Seen {
    tag: String,
    /// Letters of strangers that stay in the box until the contacts change.
    postponed: BTreeSet<String>,
    contacts: watch::Receiver<()>,
}

/// Deliver and fetch until the node stops.
pub async fn carry_mail(mail: Arc<Mail>) {
    let (mut workers, mut stopping) = (JoinSet::new(), mail.runner.stopping());
    let mut keys = mail.chain.keys_changed();
    while !mail.runner.is_stopping() {
        let planner = Arc::clone(&mail);
        let (errands, pause) = blocking(move || Ok(planner.plan_mail())).await.unwrap_or((Vec::new(), LONGEST));
        for errand in errands {
            let mail = Arc::clone(&mail);
            workers.spawn_blocking(move || mail.attempt(&errand));
        }
        tokio::select! {
            () = mail.work.notified() => {}
            () = tokio::time::sleep(pause) => {}
            Some(_) = workers.join_next() => {}
            _ = keys.changed() => {}
            _ = stopping.changed() => {}
        }
    }
    while workers.join_next().await.is_some() {}
}

impl Mail {
    /// Deliver and fetch once, if this node runs only for one command. The reply has the problems.
    ///
    /// # Errors
    /// [`Kind::Passphrase`] while the bucket of messages is locked.
    pub fn exchange_mail(&self) -> Result<api::Messages> {
        let mut done = api::Messages::of(Vec::new());
        if self.run_mode != RunMode::Command {
            return Ok(done);
        }
        // Fetching comes first, because it brings new cards and leads to receipts.
        for fetches in [true, false] {
            let (mut errands, _) = self.errands()?;
            errands.retain(|errand| matches!(errand, Errand::Fetch(_)) == fetches);
            std::thread::scope(|scope| errands.iter().for_each(|errand| drop(scope.spawn(|| self.attempt(errand)))));
            done.problems.extend(errands.iter().filter_map(|errand| self.problem_of(errand)));
        }
        done.problems.dedup();
        Ok(done)
    }

    /// Renew the card and remove what has ended. Returns the errands, and when the next share ends.
    fn errands(&self) -> Result<(BTreeSet<Errand>, i64)> {
        if self.message_store()?.is_none() {
            return Ok((BTreeSet::new(), i64::MAX));
        }
        let me = self.me()?;
        let next = me.remove_due()?;
        let deliveries = me.store.queued()?.into_iter().map(|queued| queued.errand());
        Ok((me.keys.boxes.iter().cloned().map(Errand::Fetch).chain(deliveries).collect(), next))
    }

    /// The errands to begin now, and the time until the next look.
    fn plan_mail(&self) -> (Vec<Errand>, Duration) {
        let swept = self.sweep_boxes();
        let errands = self.errands();

        // A locked bucket of messages is not an error.
        let mut errors = swept.as_ref().err().into_iter().chain(errands.as_ref().err());
        *self.planning_error.lock() = errors.find(|error| error.kind != Kind::Passphrase).cloned();

        let (mut wanted, due) = errands.unwrap_or((BTreeSet::new(), i64::MAX));
        let seconds = due.min(swept.unwrap_or(i64::MAX)).saturating_sub(now()).max(1);
        let mut pause = Duration::from_secs(seconds.unsigned_abs()).min(LONGEST);
        let mut errands = self.errands.lock();
        errands.retain(|errand, attempts| attempts.is_running || wanted.contains(errand));
        let mut free = WORKERS.saturating_sub(errands.values().filter(|attempts| attempts.is_running).count());
        wanted.retain(|errand| {
            let attempts = errands.entry(errand.clone()).or_default();
            let wait = attempts.not_before.and_then(|time| time.checked_duration_since(Instant::now()));
            pause = pause.min(wait.unwrap_or(LONGEST));
            let begins = !attempts.is_running && wait.is_none() && free > 0;
            attempts.is_running |= begins;
            free -= usize::from(begins);
            begins
        });
        (wanted.into_iter().collect(), pause)
    }

    fn attempt(&self, errand: &Errand) {
        let start = Instant::now();
        let seen = self.errands.lock().get_mut(errand).and_then(|attempts| attempts.seen.take());
        let result = match errand {
            Errand::Fetch(line) => self.empty_box(line, seen),
            Errand::Deliver(who) | Errand::Call(who) => self.deliver(who, errand).map(|()| None),
        };
        let mut errands = self.errands.lock();
        let attempts = errands.entry(errand.clone()).or_default();
        let before = std::mem::take(attempts).failing;
        match result {
            Ok(seen) => (attempts.seen, attempts.not_before) = (seen, Some(start + SHORTEST)),
            Err(error) => {
                if before.is_none() && self.run_mode != RunMode::Command && !self.runner.is_stopping() {
                    tracing::warn!("messages wait: {error}");
                    if let Errand::Deliver(who) | Errand::Call(who) = errand {
                        self.mail_changed(who, None);
                    }
                }
                // The pause grows with the time for which it has failed.
                let since = before.map_or(start, |(since, _)| since);
                attempts.not_before = Some(Instant::now() + (since.elapsed() / 4).clamp(SHORTEST * 2, LONGEST));
                attempts.failing = Some((since, error.message));
            }
        }
    }

    /// The boxes and contacts that cannot be reached. Their hosts may be switched off overnight.
    pub fn problems(&self) -> Vec<Problem> {
        let mut found = Vec::new();
        for (errand, attempts) in self.errands.lock().iter() {
            let Some((_, why)) = &attempts.failing else { continue };
            let (subject, what) = match errand {
                Errand::Fetch(_) => ("", "messages are not fetched".to_owned()),
                Errand::Deliver(who) | Errand::Call(who) => {
                    (who.as_str(), format!("messages for {who} are not delivered"))
                }
            };
            let remedy = "check the network, and ask the host of that box to start it; the node retries by itself";
            found.push(Problem::new(Code::MAIL_FAILED, subject, format!("{what}: {why}"), remedy).after(DAY));
        }

        if let Some(error) = &*self.planning_error.lock() {
            found.push(Problem::task_failed("mail", "messages wait", error));
        }
        found
    }

    /// Why the last attempt has failed.
    pub(super) fn problem_of(&self, errand: &Errand) -> Option<String> {
        self.errands.lock().get(errand)?.failing.as_ref().map(|(_, why)| why.clone())
    }

    /// End the pause after a failure, because the user has done something.
    pub(super) fn hurry(&self, errand: &Errand) {
        self.errands.lock().entry(errand.clone()).or_default().not_before = None;
        self.work.notify_one();
    }

    /// Look at the postponed letters again, because the contacts have changed.
    pub(super) fn retry_postponed(&self) {
        self.contacts_changed.send_replace(());
    }

    /// Fetch the letters of a box, as soon as its list differs from the one that was seen.
    fn empty_box(&self, line: &str, seen: Option<Seen>) -> Result<Option<Seen>> {
        let (address, secret) = BoxAddress::of_line(line)?;
        let client = BoxClient::new(address.clone(), self.runner.stopping())?;
        let (listing, before, contacts) = match seen {
            None => (client.list(secret, "")?, BTreeSet::new(), self.contacts_changed.subscribe()),
            Some(Seen { tag, postponed, contacts }) => {
                match BoxClient::new(address.clone(), self.runner.stopping())?
                    .until(contacts.clone())
                    .list(secret, &tag)
                {
                    Err(error) if error.kind == Kind::Stopping => return Ok(None),
                    listing => (listing?, postponed, contacts),
                }
            }
        };
        let is_used = Keys::load(&self.root)?.is_some_and(|keys| keys.boxes.iter().any(|used| used == line));
        if !is_used || self.store_of(BucketRole::Messages).is_none() {
            return Ok(None);
        }
        let (old, new): (Vec<_>, Vec<_>) = listing.letters.into_iter().partition(|it| before.contains(&it.letter));
        let mut postponed = std::thread::scope(|scope| {
            // Its end stops the other thread.
            let (_fetching, has_ended) = watch::channel(());
            if new.iter().map(|listed| listed.size).fold(0, u64::saturating_add) > CALL_BYTES {
                scope.spawn(|| self.take_calls(address, secret, has_ended));
            }
            self.take_letters(&client, secret, new)
        })?;
        postponed.extend(old.into_iter().map(|listed| listed.letter));
        Ok(Some(Seen { tag: listing.tag, postponed, contacts }))
    }

    /// Fetch letters in their order. Returns those that are postponed.
    fn take_letters(&self, client: &BoxClient, secret: &str, letters: Vec<Listed>) -> Result<BTreeSet<String>> {
        let (mut postponed, mut failures) = (BTreeSet::new(), Vec::new());
        for listed in letters {
            match self.take_letter(client, secret, &listed, &|_| true) {
                Ok(true) => {}
                Ok(false) => drop(postponed.insert(listed.letter)),
                // Its sender has taken it back.
                Err(error) if error.kind == Kind::NotFound => {}
                // A letter that is too large for this disk, or damaged on that of the host, must not block the others.
                Err(error) if failures.len() < FAILURES => failures.push(error),
                Err(error) => return Err(error),
            }
        }
        failures.pop().map_or(Ok(postponed), Err)
    }

    /// Fetch the steps of calls while another thread is busy with the box. Other letters stay, because their order matters.
    fn take_calls(&self, address: BoxAddress, secret: &str, has_ended: watch::Receiver<()>) {
        let Ok(client) = BoxClient::new(address, self.runner.stopping()) else { return };
        let (client, mut tag, mut opened) = (client.until(has_ended), String::new(), BTreeSet::new());
        while let Ok(listing) = client.list(secret, &tag) {
            let small = listing.letters.iter().filter(|listed| listed.size <= CALL_BYTES);
            for listed in small.filter(|listed| opened.insert(listed.letter.clone())) {
                // The other thread comes to this letter too, and reports a failure.
                let taken = self.take_letter(&client, secret, listed, &|note| note.call().is_some());
                if taken.is_err_and(|error| error.kind != Kind::NotFound) {
                    return;
                }
            }
            tag = listing.tag;
            std::thread::sleep(SHORTEST);
        }
    }

    /// Store a letter, and only then delete it from the box. Returns false if it is postponed, or not wanted.
    fn take_letter(
        &self,
        client: &BoxClient,
        secret: &str,
        listed: &Listed,
        is_wanted: &dyn Fn(&Note) -> bool,
    ) -> Result<bool> {
        let me = self.me()?;
        let mut download = client.fetch(secret, listed)?;
        match (me.receive(&mut download, false, is_wanted), download.failure) {
            (Ok(_), _) => {}
            (Err(_), Some(error)) | (Err(Refusal::Failed(error)), None) => return Err(error),
            (Err(Refusal::Invalid(error)), None) => tracing::warn!(why = ?error.message, "a letter is refused"),
            (Err(Refusal::Postponed), None) => return Ok(false),
        }
        client.delete(secret, &listed.letter).map(|()| true)
    }
}
