//! Stored files of an encrypted bucket for other machines, which compare them with the ledger and cannot read them. This needs no key,
//! so a locked bucket has them too.

use crate::bucket::Metadata;
use crate::content::Outboards;
use crate::error::{FsError, FsResult};
use crate::owner_access::granted;
use crate::path::BucketPath;
use crate::recover::Session;
use crate::stat::{Id, Stat};
use crate::verified::Verified;
use rustix::fs::{CWD, Mode, OFlags, openat};
use std::os::fd::OwnedFd;
use std::path::Path;

/// Open the stored file at `path` in `backing`, which must have this size and BLAKE3 hash. It is checked while it is read. `state` is
/// the bucket's own folder, which has the inner hashes.
///
/// # Errors
/// `ENOENT`; `ELOOP` for a symbolic link; damage that is found at once; the error of reading.
pub fn open_stored(
    backing: &Path,
    state: &Path,
    path: &BucketPath,
    size: u64,
    expected: &[u8; 32],
) -> FsResult<Verified> {
    Verified::open(open_below(backing, path, OFlags::NONBLOCK)?.into(), size, *expected, |file| {
        let stat = Stat::of_fd(file)?;
        Outboards::new(state.join("outboards"))?.inner_hashes(Id::of(stat.ino, stat.btime_ns).0, file, size, expected)
    })
}

/// Get the metadata of what is stored at `path` in `backing`.
///
/// # Errors
/// As [`crate::LoopbackBucket::metadata`].
pub(crate) fn stored_metadata(backing: &Path, path: &BucketPath) -> FsResult<Metadata> {
    Metadata::of(open_below(backing, path, OFlags::PATH)?, |stat| Id::of(stat.ino, stat.btime_ns))
}

/// As `stored_metadata`, with the recorded owner and ACLs if this machine could not set them. `sink` has the bucket's table.
///
/// # Errors
/// As there; the sink cannot be read.
pub fn recorded_metadata(backing: &Path, path: &BucketPath, sink: &dyn crate::ChangeSink) -> FsResult<Metadata> {
    let found = stored_metadata(backing, path)?;
    let id = if path.is_root() { Id::ROOT } else { Id(found.inode) };
    crate::recorder::stand_ins::as_recorded(sink, id, found)
}

/// Open `path` in `backing` with `flags`, without following a symbolic link.
fn open_below(backing: &Path, path: &BucketPath, flags: OFlags) -> FsResult<OwnedFd> {
    let mut names = path.components().peekable();
    let mut at: OwnedFd = openat(CWD, backing, OFlags::PATH | OFlags::DIRECTORY | OFlags::CLOEXEC, Mode::empty())?;
    while let Some(name) = names.next() {
        let kind = if names.peek().is_some() { OFlags::PATH | OFlags::DIRECTORY } else { flags };
        let open = || Ok(openat(&at, name, kind | OFlags::NOFOLLOW | OFlags::CLOEXEC, Mode::empty())?);
        at = granted(&at, open).map_err(|error| FsError::os(path.to_string(), error.errno()))?;
    }
    Ok(at)
}

/// Whether everything in a bucket was recorded before it was closed. If the node was killed, the next one records the rest when the
/// bucket is unlocked. `state` is the bucket's own folder.
///
/// # Errors
/// Its notes cannot be read.
pub fn is_all_recorded(state: &Path) -> FsResult<bool> {
    Ok(!Session::begin(state, "")?.1.unclean())
}
