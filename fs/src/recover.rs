//! Recovery: replays the intents of the previous session and, after a power cut, compares the whole tree with the table.
//!
//! Only changes that wizefs can account for are recorded: those with an intent and, because a power cut may destroy intents,
//! after a power cut also those whose change time lies within the session. Everything else is foreign: it is not signed, and
//! `verify` reports it.

mod attribution;
mod differences;
mod order;
mod replay;
mod report;
mod session;

pub(crate) use session::Left;
pub use session::Session;

use crate::error::{FsError, FsResult};
use crate::intent::{Intent, UnfinishedIntent};
use crate::owner_access::granted;
use crate::recorder::Recorder;
use attribution::Claims;
use differences::Differences;
use replay::Replay;
use rustix::fs::AtFlags;
use rustix::io::Errno;
use std::sync::Arc;

/// What recovery found and did at the start of a session.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Recovery {
    /// The last session did not end cleanly.
    pub unclean: bool,
    /// Number of names and contents that were recorded now, or checked because they may have changed.
    pub recovered: u64,
    /// Differences that did not come through wizefs.
    pub foreign: u64,
}

/// Replay the intents of the last session. Files whose content has changed are queued for the workers.
///
/// # Errors
/// The backing or the sink cannot be read.
pub(crate) fn recover(recorder: &Arc<Recorder>, found: &[UnfinishedIntent], left: &Left) -> FsResult<Recovery> {
    let mut recovery = Recovery { unclean: left.unclean(), ..Recovery::default() };
    if found.is_empty() && !left.machine_went_down() {
        return Ok(recovery);
    }
    let names = recorder.lock_names();
    let claims = Claims::new(recorder, found, left)?;
    let mut differences = Differences::find(recorder, &claims)?;
    remove_stages(found, &mut differences)?;
    let mut replay = Replay::new(recorder, &names, &claims, &mut recovery);
    replay.run(differences)?;
    let mut ids = replay.answered;
    ids.extend(found.iter().map(|f| f.id));
    recorder.intents.sync()?;
    recorder.intents.end_after(recorder.stream.last(), ids);
    Ok(recovery)
}

/// Remove the temporary files of uploads that did not finish.
fn remove_stages(found: &[UnfinishedIntent], differences: &mut Differences) -> FsResult<()> {
    for UnfinishedIntent { intent, .. } in found {
        let Intent::Stage { at } = intent else {
            continue;
        };
        for left in differences.appeared.extract_if(.., |new| new.at() == *at) {
            let dir = left.dir.fd()?;
            let removed = granted(&dir, || Ok(rustix::fs::unlinkat(&*dir, &left.name, AtFlags::empty())?));
            match removed.map_err(|error| error.errno()) {
                Ok(()) | Err(Errno::NOENT) => {}
                Err(errno) => return Err(FsError::os("remove a temporary file", errno)),
            }
        }
    }
    Ok(())
}
