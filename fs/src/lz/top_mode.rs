//! The permissions of the top folder. It is not a member of the archive, so the bucket's table has them between sessions.

use super::stage::Stage;
use crate::change::{ChangeSink, Row};
use crate::error::FsResult;
use crate::stat::Stat;

const KEY: &[u8] = b"zip-top-mode";
const DEFAULT: u32 = 0o755;

/// The mode for a new stage. The node must be able to fill it, so its owner keeps all permissions.
///
/// # Errors
/// The error of the sink.
pub(super) fn of(sink: &dyn ChangeSink) -> FsResult<u32> {
    Ok(mode_in(sink.row(KEY)?) | 0o700)
}

fn mode_in(row: Option<Vec<u8>>) -> u32 {
    row.and_then(|bytes| bytes.try_into().ok()).map_or(DEFAULT, u32::from_le_bytes)
}

impl Stage {
    /// Call this before the stage is removed.
    ///
    /// # Errors
    /// The stage cannot be read; the error of the sink.
    pub(super) fn keep_top_mode(&self) -> FsResult<()> {
        let mode = Stat::of_fd(&self.open_tree()?)?.mode;
        let stream = &self.recorder()?.stream;
        if mode != mode_in(stream.row(KEY)?) {
            stream.note(vec![Row { key: KEY.to_vec(), value: Some(mode.to_le_bytes().to_vec()) }]);
        }
        Ok(())
    }
}
