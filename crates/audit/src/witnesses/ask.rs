//! Asks one witness to confirm a checkpoint, and checks its answer.

use super::{Witnesses, checked_url, login_head};
use reqwest::{Method, StatusCode, header};
use ring::rand::SystemRandom;
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use std::time::{Duration, Instant};
use url::Url;
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_datadir::config::file::Witness;
use wizefs_evidence::time_stamp::{self, Fault, MAX_REPLY, Nonce, Roots, Stamp};
use wizefs_ledger::proof::Cosigner;
use wizefs_ledger::{Checkpoint, ConsistencyFile, Policy};
use wizefs_storage::chain::consensus::Consensus;
use wizefs_storage::chain::second_history;
use wizefs_web::{WebClient, cause};

/// What this node knows of its requests to a witness. It is a private row, so that `status` has it after a restart.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Contact {
    /// The size of the log that a cosigner has seen.
    seen: u64,
    /// The size of the log when the witness was added. Earlier statements under its name may be somebody else's.
    pub(super) added_at: u64,
    /// The same for the earlier witnesses of that name.
    #[serde(default)]
    pub(super) earlier: Vec<u64>,
    pub(super) failure: Option<Failure>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(super) struct Failure {
    pub(super) message: String,
    #[serde(default)]
    pub(super) hint: Option<String>,
    pub(super) time_us: u64,
    /// The number of failures in a row.
    pub(super) count: u32,
    /// Whether a cosigner knows another history. It is then asked only by hand.
    pub(super) is_fork: bool,
}

/// The result of asking a witness.
pub(super) struct Answer {
    pub(super) statement: Result<Vec<u8>>,
    /// The error if `status` does not know the outcome.
    pub(super) noted: Result<()>,
}

/// One request, which may need two exchanges.
pub(super) struct Request<'a> {
    witnesses: &'a Witnesses,
    witness: &'a Witness,
    url: Url,
    web: WebClient,
    deadline: Instant,
    /// Whether it ends when the node stops. The last round begins after that.
    is_stoppable: bool,
}

fn row(name: &str) -> Vec<u8> {
    format!("witness/{name}").into_bytes()
}

fn failed(text: impl Into<String>) -> Error {
    Error::new(Kind::Failed, text).without_hint()
}

impl Contact {
    /// The contact of the next witness with this name.
    pub(super) fn successor(mut self, added_at: u64) -> Contact {
        self.earlier.push(self.added_at);
        Contact { added_at, earlier: self.earlier, ..Contact::default() }
    }

    pub(super) fn knows_of_fork(&self) -> bool {
        self.failure.as_ref().is_some_and(|failure| failure.is_fork)
    }
}

impl Witnesses {
    pub(super) fn contact(&self, name: &str) -> Result<Contact> {
        let stored = self.ledger.local(&row(name))?;
        Ok(stored.and_then(|bytes| serde_json::from_slice(&bytes).ok()).unwrap_or_default())
    }

    pub(super) fn save_contact(&self, name: &str, contact: &Contact) -> Result<()> {
        if contact.knows_of_fork() {
            second_history::note(&self.chain)?;
        }
        Ok(self.ledger.write_local(&[(row(name), serde_json::to_vec(contact).ok())])?)
    }

    /// Get a statement about a signed checkpoint, and record it if `is_wanted`. A failure of either is noted for `status`.
    pub(super) fn ask(&self, witness: &Witness, note: &str, is_wanted: bool, timeout: Duration) -> Answer {
        let unasked = |error: Error| Answer { statement: Err(error.clone()), noted: Err(error) };
        let deadline = Instant::now() + timeout;
        let lock = Arc::clone(self.asking.lock().entry(witness.name.clone()).or_default());
        let Some(_one_at_a_time) = lock.try_lock_until(deadline) else {
            return unasked(Error::new(Kind::Busy, "it has not answered another request yet"));
        };
        let checkpoint = Checkpoint::unchecked(note).map_err(|e| Error::new(Kind::LedgerDamaged, e.to_string()));
        let (checkpoint, mut contact) = match checkpoint.and_then(|stated| Ok((stated, self.contact(&witness.name)?))) {
            Ok(found) => found,
            Err(error) => return unasked(error),
        };
        let statement = self.request(witness, deadline).and_then(|request| {
            match witness.key.as_deref().and_then(Cosigner::parse) {
                Some(cosigner) => {
                    self.offsite.expect_not_replaced()?;
                    request.cosignature(&cosigner, (&checkpoint, note), &mut contact.seen)
                }
                None => request.stamp(checkpoint.text().as_bytes()),
            }
        });
        let outcome = match &statement {
            Ok(statement) if is_wanted => self.record(&witness.name, checkpoint.size, statement),
            // This says nothing about the witness.
            Err(error) if error.kind == Kind::Stopping => return unasked(error.clone()),
            other => other.clone().map(drop),
        };
        Answer { statement, noted: self.note_outcome(&witness.name, contact, outcome) }
    }

    pub(super) fn request<'r>(&'r self, witness: &'r Witness, deadline: Instant) -> Result<Request<'r>> {
        let url = checked_url(witness)?;
        let web = WebClient::proxied(&url, deadline.saturating_duration_since(Instant::now()))?;
        Ok(Request { witnesses: self, witness, url, web, deadline, is_stoppable: !self.runner.is_stopping() })
    }

    fn note_outcome(&self, name: &str, contact: Contact, outcome: Result<()>) -> Result<()> {
        self.runner.report(super::ASKER.name, name, outcome.clone());
        let failure = outcome.err().map(|error| {
            let count = contact.failure.as_ref().map_or(1, |failure| failure.count.saturating_add(1));
            Failure {
                is_fork: error.kind == Kind::Precondition,
                message: error.message,
                hint: error.hint,
                time_us: api::now_us(),
                count,
            }
        });
        self.save_contact(name, &Contact { failure, ..contact })
    }
}

impl Request<'_> {
    /// Send a body, and read a reply of a limited size.
    fn post(&self, url: Url, media: &str, body: Vec<u8>) -> Result<(StatusCode, Vec<u8>)> {
        let mut request = self.web.request(Method::POST, url).header(header::CONTENT_TYPE, media).body(body);
        if let Some(login) = self.login()? {
            let (user, password) = login.split_once(':').unwrap_or((&login, ""));
            request = request.basic_auth(user, Some(password));
        }
        let exchange = async {
            let mut reply = request.send().await.map_err(|error| self.web.unreachable(&self.url, &error))?;
            let mut body = Vec::new();
            while let Some(piece) =
                reply.chunk().await.map_err(|e| failed(format!("its answer broke off: {}", cause(&e))))?
            {
                body.extend_from_slice(&piece);
                if body.len() > MAX_REPLY {
                    return Err(failed(format!(
                        "its answer has the status {}, and more than 16 KiB",
                        reply.status().as_u16()
                    )));
                }
            }
            Ok((reply.status(), body))
        };
        let mut stopping = self.witnesses.runner.stopping();
        self.web.block_on(async {
            tokio::select! {
                reply = exchange => reply,
                () = tokio::time::sleep_until(self.deadline.into()) => Err(failed("it does not answer in time")),
                _ = stopping.wait_for(|is_stopping| *is_stopping), if self.is_stoppable => {
                    Err(Error::new(Kind::Stopping, "the node is stopping"))
                }
            }
        })
    }

    /// The login, if it was given for the server that is asked.
    fn login(&self) -> Result<Option<String>> {
        let path = self.witnesses.login_path(&self.witness.name);
        match std::fs::read_to_string(&path) {
            Err(e) if e.kind() == std::io::ErrorKind::NotFound => Ok(None),
            Err(e) => Err(Error::io(Kind::ConfigOpen, format!("cannot read {}", path.display()), &e)),
            Ok(text) => Ok(text.strip_prefix(&login_head(&self.url)).map(str::to_owned)),
        }
    }

    pub(super) fn stamp(&self, text: &[u8]) -> Result<Vec<u8>> {
        let random = ring::rand::generate(&SystemRandom::new()).map_err(|_| failed("there are no random numbers"))?;
        let nonce = Nonce::new(random.expose());
        let query = time_stamp::request(text, nonce);
        let (status, reply) = self.post(self.url.clone(), "application/timestamp-query", query)?;
        if let Some(reasons) = time_stamp::refusal(&reply) {
            return Err(failed(format!("its time stamp was refused by the authority: {reasons}")));
        }
        if !status.is_success() {
            return Err(failed(format!("it answers with the status {status}")));
        }
        if !reply.starts_with(&[0x30]) {
            return Err(failed("its answer is not a time stamp"));
        }
        let mut roots = Roots::built_in();
        let added = self.witness.ca.iter().try_for_each(|ca| roots.add(ca.as_bytes()));
        added.map_err(|why| failed(format!("its root certificate cannot be used: {why}")))?;
        let checked = Stamp::parse(&reply).and_then(|stamp| match stamp.has_nonce(nonce) {
            true => stamp.check(text, &roots),
            false => Err(Fault::Wrong("answers another request")),
        });
        checked.map_err(|fault| match fault {
            Fault::Unchecked(why) if fault == time_stamp::NO_ROOT => failed(format!("its time stamp {why}"))
                .hint("if it has a private root certificate, name that with --ca"),
            Fault::Wrong(why) | Fault::Unchecked(why) => failed(format!("its time stamp {why}")),
        })?;
        Ok(reply)
    }

    /// Use C2SP `tlog-witness`. `seen` is the size that the cosigner is believed to have; it names the right one if it differs.
    fn cosignature(
        &self,
        cosigner: &Cosigner,
        (checkpoint, note): (&Checkpoint, &str),
        seen: &mut u64,
    ) -> Result<Vec<u8>> {
        let mut reply = self.add_checkpoint(note, checkpoint.size, checkpoint.size.min(*seen))?;
        if reply.0 == StatusCode::CONFLICT {
            let size = String::from_utf8_lossy(&reply.1).trim().parse();
            *seen = size.map_err(|_| failed("it answers with the status 409, but names no size"))?;
            if *seen <= checkpoint.size {
                reply = self.add_checkpoint(note, checkpoint.size, *seen)?;
            }
        }
        let ledger = &self.witnesses.ledger;
        let fork = || {
            let text = format!("it has seen {seen} entries that this history does not continue. Was it restored?");
            Error::new(Kind::Precondition, text)
                .hint("if its owner accepts this history, they run witness for --again, and you add the new key")
        };
        let lines = match reply.0 {
            StatusCode::OK => String::from_utf8_lossy(&reply.1),
            StatusCode::UNPROCESSABLE_ENTITY => return Err(fork()),
            StatusCode::CONFLICT if self.is_beyond_log(*seen) => return Err(fork()),
            StatusCode::CONFLICT => {
                return Err(failed(format!("it has cosigned a log of {seen} entries, and refuses this one")));
            }
            StatusCode::FORBIDDEN | StatusCode::NOT_FOUND => {
                let (log, status) = (ledger.vkey(), reply.0.as_u16());
                let text = format!(
                    "it does not know this log ({status}). Send its owner the origin {} and the key {log}",
                    self.witnesses.origin()
                );
                return Err(failed(text));
            }
            status => return Err(failed(format!("it answers with the status {status}"))),
        };
        let line = lines.lines().map(|line| format!("{line}\n")).find(|line| cosigner.has_cosigned(checkpoint, line));
        let line = line.ok_or_else(|| failed("its answer has no valid cosignature of its key"))?;
        *seen = checkpoint.size;
        if Policy::default().cosignature(checkpoint, &line).is_ok_and(|cosignature| cosignature.time == 0) {
            return Err(failed("its cosignature names no time"));
        }
        Ok(line.into_bytes())
    }

    /// Another node of this chain may have shown a longer log to the same cosigner.
    fn is_beyond_log(&self, size: u64) -> bool {
        size > self.witnesses.ledger.size()
            && self.witnesses.agreement.have_newest().is_ok()
            && size > self.witnesses.ledger.size()
    }

    fn add_checkpoint(&self, note: &str, size: u64, old: u64) -> Result<(StatusCode, Vec<u8>)> {
        let proof = self.witnesses.ledger.consistency_proof(old, size)?;
        // The signature of the log comes first. Some cosigners refuse a request with many more.
        let checkpoint = note.split_inclusive('\n').take(5).collect();
        let mut url = self.url.clone();
        url.set_path(&format!("{}/add-checkpoint", self.url.path().trim_end_matches('/')));
        self.post(
            url,
            "text/plain; charset=utf-8",
            ConsistencyFile { old, path: proof.path, checkpoint }.to_text().into_bytes(),
        )
    }
}

/// Call `work` for all items at the same time, so that a silent witness delays no other.
pub(super) fn at_once<I: Sync, T: Send>(items: &[I], work: impl Fn(&I) -> T + Sync) -> Vec<T> {
    wizefs_runner::parallel::map(items.len(), items, |item| {
        // A record of the client would be a change that the witness has not confirmed.
        let _nobody = wizefs_fs::Actors::default().act();
        work(item)
    })
}
