//! Fetches a content from the nodes that have it. Of a large one, only the parts are sent that are neither holes nor here already.

pub(crate) mod fetching;
pub(crate) mod holdings;
mod versions;

use crate::agreement::Agreement;
use crate::local_copies::LocalCopies;
use crate::readers::Readers;
use blake3::hazmat::HasherExt;
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Read};
use std::ops::Range;
use std::os::unix::fs::{MetadataExt, OpenOptionsExt};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::quantity::size;
use wizefs_datadir::root::Root;
use wizefs_fs::packs::Packs;
use wizefs_fs::{FsError, sparse};
use wizefs_ledger::{Bucket, BucketId, Ledger, NodeRecord, TreePath};
use wizefs_peer::copying::{GROUP_BYTES, Outline, Source};
use wizefs_peer::{Arriving, Holder, Wanted};
use wizefs_runner::Runner;
use wizefs_storage::buckets::OpenBuckets;
use wizefs_storage::catalog::Catalog;
use wizefs_storage::holds::Holds;
use wizefs_storage::members::Members;
use wizefs_storage::repositories::Repositories;
use wizefs_storage::services::Storage;

/// A content below this size is fetched whole, into memory.
pub(super) const SMALL_BYTES: u64 = 256 << 10;
/// Even a home that gets its files back leaves this much of its disk free. With half of it, the ledger would accept only removals.
const LEAST_MARGIN_BYTES: u64 = 32 << 20;

/// Fetches contents and versions from other machines.
pub struct Downloads {
    root: Root,
    ledger: Arc<Ledger>,
    runner: Arc<Runner>,
    members: Arc<Members>,
    agreement: Arc<Agreement>,
    catalog: Arc<Catalog>,
    holds: Arc<Holds>,
    repositories: Arc<Repositories>,
    buckets: Arc<OpenBuckets>,
    readers: Arc<Readers>,
    local_copies: Arc<LocalCopies>,
    /// The buckets whose missing versions are to be fetched, and whether their packs are checked first.
    pub(crate) fetching: Mutex<BTreeMap<BucketId, bool>>,
}

impl Downloads {
    pub(crate) fn new(
        storage: &Storage,
        agreement: &Arc<Agreement>,
        readers: &Arc<Readers>,
        local_copies: &Arc<LocalCopies>,
    ) -> Arc<Downloads> {
        Arc::new(Downloads {
            root: storage.root.clone(),
            ledger: Arc::clone(&storage.ledger),
            runner: Arc::clone(&storage.runner),
            members: Arc::clone(&storage.members),
            agreement: Arc::clone(agreement),
            catalog: Arc::clone(&storage.catalog),
            holds: Arc::clone(&storage.holds),
            repositories: Arc::clone(&storage.repositories),
            buckets: Arc::clone(&storage.buckets),
            readers: Arc::clone(readers),
            local_copies: Arc::clone(local_copies),
            fetching: Mutex::default(),
        })
    }

    /// The nodes to ask for files: first those that are reachable and sent what they were asked for, and of these the home.
    pub(super) fn sources(&self, bucket: &Bucket) -> Result<Vec<NodeRecord>> {
        let (links, mut others) = (self.agreement.links(), self.members.others());
        if self.catalog.is_copy(&bucket.id)? {
            // A machine that is gone would cost seconds for each file, and a copy tries again anyway.
            others.retain(|node| links.heard(node.number).0);
        }
        others.sort_by_key(|node| {
            let is_bad = !links.heard(node.number).0 || links.is_doubted(node.number);
            (is_bad, node.wallet != bucket.record.owner, node.number)
        });
        Ok(others)
    }
}

/// The free space of the disk of a copy.
pub(super) struct Room<'a> {
    folder: &'a Path,
    /// Whether the files are those of another machine. Then they leave the usual margin.
    is_guest: bool,
    /// What the files that are on their way need.
    taken: AtomicU64,
}

/// Space that is set aside until this is dropped.
pub(super) struct Taken<'a>(&'a AtomicU64, u64);

impl Drop for Taken<'_> {
    fn drop(&mut self) {
        self.0.fetch_sub(self.1, Ordering::Relaxed);
    }
}

impl<'a> Room<'a> {
    pub(super) fn new(ledger: &Ledger, bucket: &Bucket, folder: &'a Path) -> Room<'a> {
        Room { folder, is_guest: bucket.record.owner != *ledger.own().public(), taken: AtomicU64::new(0) }
    }

    /// # Errors
    /// [`Kind::NoSpace`] if these bytes do not fit beside the others that are on their way.
    pub(super) fn take(&self, bytes: u64) -> Result<Taken<'_>> {
        let others = self.taken.fetch_add(bytes, Ordering::Relaxed);
        let taken = Taken(&self.taken, bytes);
        self.check(others.saturating_add(bytes), bytes).map(|()| taken)
    }

    fn check(&self, all_bytes: u64, own_bytes: u64) -> Result<()> {
        let disk = rustix::fs::statvfs(self.folder).map_err(FsError::from)?;
        let free = disk.f_bavail.saturating_mul(disk.f_frsize);
        let disk_bytes = disk.f_blocks.saturating_mul(disk.f_frsize);
        // The usual margin would be all of a very small disk.
        let usual = if self.is_guest { Packs::margin_of(disk_bytes).min(disk_bytes / 2) } else { 0 };
        let margin = usual.max(LEAST_MARGIN_BYTES);
        // The inner hashes need space, too. Some file systems do not count their blocks.
        if disk.f_blocks == 0 || free >= all_bytes.saturating_add(all_bytes / 128 + margin) {
            return Ok(());
        }
        let text = format!(
            "there is no room for its {}, because {} of the disk must stay free",
            size(own_bytes),
            size(margin)
        );
        Err(Error::new(Kind::NoSpace, text).without_hint())
    }
}

/// A content that a path of a copy needs.
pub(super) struct Download<'a> {
    pub(super) downloads: &'a Downloads,
    pub(super) bucket: &'a Bucket,
    pub(super) path: &'a TreePath,
    pub(super) wanted: Wanted,
}

fn failed(error: io::Error) -> Error {
    Error::from(FsError::from(error))
}

impl<'a> Download<'a> {
    /// Request the whole content.
    pub(super) fn whole(&self) -> Result<Arriving<'a>> {
        self.arriving(std::iter::once(0..self.wanted.size).filter(|all| !all.is_empty()).collect())
    }

    fn arriving(&self, ranges: Vec<Range<u64>>) -> Result<Arriving<'a>> {
        let nodes = self.downloads.sources(self.bucket)?.into_iter();
        let holders = nodes.map(|node| Holder { number: node.number, name: node.name.to_string() }).collect();
        let runtime = self.downloads.agreement.runtime()?;
        Ok(Arriving::new(
            self.downloads.agreement.links(),
            runtime,
            (&self.bucket.id, self.path),
            (self.wanted, ranges),
            holders,
        ))
    }

    /// Fetch the content into memory.
    pub(super) fn small(&self, room: &Room<'_>) -> Result<Vec<u8>> {
        let _taken = room.take(self.wanted.size)?;
        let (mut arriving, mut bytes) = (self.whole()?, Vec::new());
        arriving.read_to_end(&mut bytes).map_err(|_| arriving.why())?;
        Ok(bytes)
    }

    /// Fetch the content into the file `part`, which may have some of it from an earlier try. `old` is what the path has now.
    /// Returns the node whose outline was followed. The caller compares the whole file with the chain.
    pub(super) fn large(&self, part: &Path, old: Option<&File>, room: &Room<'_>) -> Result<u64> {
        let options = File::options().read(true).write(true).create(true).truncate(false).mode(0o600).to_owned();
        let fetched = self.assemble(&options.open(part).map_err(failed)?, old, room);
        if fetched.as_ref().is_err_and(|error| error.kind == Kind::NoSpace) {
            std::fs::remove_file(part).map_err(failed)?;
        }
        fetched
    }

    /// As [`Download::large`], into an open file.
    pub(super) fn assemble(&self, part: &File, old: Option<&File>, room: &Room<'_>) -> Result<u64> {
        let kept_bytes = part.metadata().map_err(failed)?.blocks() * 512;
        if self.downloads.ledger.has_strangers() {
            // Holes cost their sender nothing, but they are hashed here.
            room.check(self.wanted.size.saturating_sub(kept_bytes), self.wanted.size)?;
        }
        let (node, outline) = self.outline(kept_bytes > 0 || old.is_some())?;
        let data = whole_groups(&outline.data, self.wanted.size);
        let data_bytes: u64 = data.iter().map(|range| range.end - range.start).sum();
        let _taken = room.take(data_bytes.saturating_sub(kept_bytes))?;
        if kept_bytes > 0 {
            tracing::info!(bucket = %self.bucket.record.name, path = %self.path, "continuing to fetch it");
        }
        let assembly = Assembly { part, is_continued: kept_bytes > 0, old, size: self.wanted.size };
        let missing = assembly.reuse(&outline.hashes).map_err(failed)?;
        let mut arriving = self.arriving(intersection(&missing, &data))?;
        while let Some((at, piece)) = arriving.next_piece().map_err(|_| arriving.why())? {
            if self.downloads.runner.is_stopping() {
                return Err(Error::new(Kind::Stopping, "the node is stopping"));
            }
            // Other programs may fill the disk in the meantime.
            room.check(0, data_bytes)?;
            sparse::write_at(part, &piece, at).map_err(failed)?;
        }
        Ok(node)
    }

    /// Get the outline from the first node that has the content.
    fn outline(&self, with_hashes: bool) -> Result<(u64, Outline)> {
        let runtime = self.downloads.agreement.runtime()?;
        for node in self.downloads.sources(self.bucket)? {
            let source = Source { links: self.downloads.agreement.links(), node: node.number, bucket: &self.bucket.id };
            if let Ok(outline) = runtime.block_on(source.outline(self.path, self.wanted, with_hashes)) {
                return Ok((node.number, outline));
            }
        }
        Err(Error::new(Kind::Unreachable, "no node that has the file is reachable").without_hint())
    }
}

/// A large file that is put together.
struct Assembly<'a> {
    part: &'a File,
    /// Whether `part` has bytes of an earlier try.
    is_continued: bool,
    old: Option<&'a File>,
    size: u64,
}

impl Assembly<'_> {
    /// Keep or copy the units that have these hashes. Returns the others, which are zeros then.
    fn reuse(&self, hashes: &[[u8; 32]]) -> io::Result<Vec<Range<u64>>> {
        self.part.set_len(self.size)?;
        let unit_bytes = Outline::unit_bytes(self.size);
        let mut missing = Vec::new();
        for (number, start) in (0..self.size.div_ceil(unit_bytes)).map(|number| number * unit_bytes).enumerate() {
            let unit = start..self.size.min(start + unit_bytes);
            let has_it = |file: &&File| hashes.get(number).is_some_and(|hash| has_unit(file, unit.clone(), hash));
            if self.is_continued {
                if has_it(&self.part) {
                    continue;
                }
                sparse::clear(self.part, unit.clone())?;
            }
            match self.old.filter(has_it) {
                Some(old) => sparse::read_range(old, unit, |bytes, at| sparse::write_at(self.part, bytes, at))?,
                None => add(&mut missing, unit),
            }
        }
        Ok(missing)
    }
}

/// Whether a range of a file can be read, and has this subtree hash.
fn has_unit(file: &File, unit: Range<u64>, hash: &[u8; 32]) -> bool {
    let mut hasher = blake3::Hasher::new();
    hasher.set_input_offset(unit.start);
    let read = sparse::read_range(file, unit, |bytes, _| io::Write::write_all(&mut hasher, bytes));
    read.is_ok() && hasher.finalize_non_root() == *hash
}

/// Add a range behind the others, and join it with the last one if they touch.
fn add(ranges: &mut Vec<Range<u64>>, range: Range<u64>) {
    match ranges.last_mut() {
        _ if range.is_empty() => {}
        Some(last) if last.end >= range.start => last.end = last.end.max(range.end),
        _ => ranges.push(range),
    }
}

/// Widen ranges to the groups that they touch. The result is in order and inside the file, whatever another node has sent.
fn whole_groups(ranges: &[Range<u64>], size: u64) -> Vec<Range<u64>> {
    let mut groups = Vec::new();
    for range in ranges {
        let end = range.end.checked_next_multiple_of(GROUP_BYTES).map_or(size, |end| end.min(size));
        add(&mut groups, range.start / GROUP_BYTES * GROUP_BYTES..end);
    }
    groups
}

/// What two ordered lists of ranges have in common.
fn intersection(ones: &[Range<u64>], others: &[Range<u64>]) -> Vec<Range<u64>> {
    let mut common = Vec::new();
    for one in ones {
        let from = others.partition_point(|other| other.end <= one.start);
        for other in others[from..].iter().take_while(|other| other.start < one.end) {
            add(&mut common, one.start.max(other.start)..one.end.min(other.end));
        }
    }
    common
}

/// Explains why a file was not stored: the disk is full, or the other nodes did not send it.
pub(super) fn unless_full(error: FsError, arriving: &Arriving<'_>) -> Error {
    let error = Error::from(error);
    if error.kind == Kind::NoSpace { error } else { arriving.why() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_missing_groups_with_data_are_requested() {
        const G: u64 = GROUP_BYTES;
        let data = whole_groups(&[5..9, G + 1..G + 2, 4 * G..5 * G + 1, 9 * G..u64::MAX, 3..4], 9 * G + 7);
        assert_eq!(data, [0..2 * G, 4 * G..6 * G, 9 * G..9 * G + 7]);
        assert_eq!(whole_groups(&[0..1, 2 * G..u64::MAX], u64::MAX), [0..G, 2 * G..u64::MAX]);
        let missing = [G..5 * G, 7 * G..9 * G + 7];
        assert_eq!(intersection(&missing, &data), [G..2 * G, 4 * G..5 * G, 9 * G..9 * G + 7]);
    }
}
