//! The side of C2SP `tlog-witness` that answers, at the address for everybody.

use super::Witnesses;
use super::logs::{PATH, id_of};
use axum::http::StatusCode;
use tokio::sync::Semaphore;
use wizefs_api as api;
use wizefs_api::error::Result;
use wizefs_datadir::config;
use wizefs_ledger::{Checkpoint, ConsistencyFile, Hash, Vkey};

/// The largest request, in bytes. C2SP `signed-note` demands room for 16 signatures of 5 kB, in base64.
pub const MAX_REQUEST: usize = 128 << 10;
/// The threads that strangers may keep busy.
pub static WORKERS: Semaphore = Semaphore::const_new(4);

pub type Answer = (StatusCode, String);

pub fn refusal(status: StatusCode, why: &str) -> Answer {
    (status, format!("{why}\n"))
}

fn unknown_log() -> Answer {
    refusal(StatusCode::NOT_FOUND, "this log is not known here")
}

/// Whether a request is for this node as a witness.
pub fn is_public(path: &str) -> bool {
    path.strip_prefix(PATH).is_some_and(|rest| rest.starts_with('/'))
}

impl Witnesses {
    pub fn last_cosigned(&self, id: &str) -> Result<Answer> {
        let note = self.log(id)?.filter(|log| !log.is_ended).and_then(|log| log.checkpoint);
        Ok(note.map_or_else(unknown_log, |note| (StatusCode::OK, note)))
    }

    /// Cosign a checkpoint if it continues the last one of its log.
    pub fn add_checkpoint(&self, text: &str) -> Result<Answer> {
        let parsed = ConsistencyFile::parse(text).ok();
        let Some((new, request)) =
            parsed.and_then(|request| Some((Checkpoint::unchecked(&request.checkpoint).ok()?, request)))
        else {
            return Ok(refusal(StatusCode::BAD_REQUEST, "the request is malformed"));
        };
        let id = id_of(&new.origin);
        let _cosigning = self.cosigning.lock();
        let Some(mut log) = self.log(&id)?.filter(|log| !log.is_ended) else { return Ok(unknown_log()) };
        let key = Vkey::parse(&log.log).filter(|key| Checkpoint::verify(&request.checkpoint, key).is_ok());
        let Some(key) = key else {
            return Ok(refusal(StatusCode::FORBIDDEN, "the key of this log has not signed the checkpoint"));
        };
        // The extension lines are cosigned too.
        let body = format!("{}\n", request.checkpoint.rsplit_once("\n\n").unwrap_or_default().0);
        if request.old > new.size || body.contains("\n\n") {
            return Ok(refusal(
                StatusCode::BAD_REQUEST,
                "the old size is too large, or the checkpoint has an empty line",
            ));
        }
        let seen = log.seen()?;
        let old = seen.clone().unwrap_or_else(|| Checkpoint { size: 0, ..new.clone() });
        if request.old != old.size {
            return Ok((StatusCode::CONFLICT, format!("{}\n", old.size)));
        }
        if new.size == 0 && new.root != Hash::of(&[]) {
            return Ok(refusal(StatusCode::UNPROCESSABLE_ENTITY, "an empty log has another root"));
        }
        if request.check(&old).is_err() {
            // Anybody can send wrong hashes. So such a request must not take the place of two roots for one size.
            let is_evidence = if new.size == old.size { new != old } else { !self.conflict_path(&id).exists() };
            if let Some(cosigned) = log.checkpoint.as_ref().filter(|_| is_evidence) {
                config::save(&self.conflict_path(&id), format!("{cosigned}\n{text}").as_bytes(), 0o600)?;
            }
            return Ok(refusal(StatusCode::UNPROCESSABLE_ENTITY, "the checkpoint does not continue the last one"));
        }
        // The time is rounded up, because the checkpoint existed by then.
        let line = self.key_for(&log)?.cosign(&log.cosigner, &body, api::now_us().div_ceil(1_000_000));
        if seen.as_ref() != Some(&new) {
            let own = format!("\u{2014} {} ", key.name);
            let signatures: String =
                request.checkpoint[body.len()..].split_inclusive('\n').filter(|line| line.starts_with(&own)).collect();
            log.checkpoint = Some(format!("{body}\n{signatures}{line}"));
            self.save_log(&id, &log)?;
        }
        Ok((StatusCode::OK, line))
    }
}
