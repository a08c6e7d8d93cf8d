//! The permissions of the top folder. It is not a member of the archive, and the snapshots of an archive have no manifest.
//!
//! So they are reported as a change, which reaches copies and backups. Its row has them for the next stage.

use super::stage::Stage;
use crate::change::{Cause, ChangeSink, Op, Row};
use crate::error::FsResult;
use crate::path::BucketPath;
use crate::stat::Stat;

const KEY: &[u8] = b"zip-top-mode";
const DEFAULT: u32 = 0o755;
/// The node must be able to fill a stage or a copy, so its owner keeps all permissions.
const OF_OWNER: u32 = 0o700;

/// The mode for a new stage.
///
/// # Errors
/// The error of the sink.
pub(super) fn of(sink: &dyn ChangeSink) -> FsResult<u32> {
    Ok(mode_in(sink.row(KEY)?))
}

fn mode_in(row: Option<Vec<u8>>) -> u32 {
    row.and_then(|bytes| bytes.try_into().ok()).map_or(DEFAULT, u32::from_le_bytes)
}

impl Stage {
    /// Report the mode if it is new. Call this after a `chmod`, and before the stage is removed.
    ///
    /// # Errors
    /// The stage cannot be read; the error of the sink.
    pub(super) fn report_top_mode(&self) -> FsResult<()> {
        let (tree, recorder) = (self.open_tree()?, self.recorder()?);
        let names = recorder.lock_names();
        let mode = Stat::of_fd(&tree)?.mode | OF_OWNER;
        if mode != mode_in(recorder.stream.row(KEY)?) {
            let row = Row { key: KEY.to_vec(), value: Some(mode.to_le_bytes().to_vec()) };
            recorder.emit(&names, Cause::Mount, Op::Mkdir { path: BucketPath::ROOT, mode }, vec![row], Vec::new());
        }
        Ok(())
    }
}
