//! What a refill is going to write, so that a rescue can check that first, and fetch each pack once.

use super::Copier;
use std::collections::{BTreeSet, HashMap, HashSet};
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use wizefs_api::error::Result;
use wizefs_datadir::registry::BucketConf;
use wizefs_fs::Account;
use wizefs_fs::packs::Wanted;
use wizefs_storage::catalog::conf::bucket_id;
use wizefs_stores::Slot;

pub struct Needs {
    /// The contents, about in the order in which they are written.
    pub wanted: Wanted,
    /// The least room that the files take. Holes and further names of a file do not count.
    pub bytes: u64,
    /// The owners of the files.
    pub accounts: BTreeSet<Account>,
}

impl Copier {
    /// A file that is there with its size counts as done.
    pub fn needs_of_refill(&self, conf: &BucketConf) -> Result<Needs> {
        let id = bucket_id(conf)?;
        let mut accounts: BTreeSet<Account> = BTreeSet::new();
        let mut missing: Vec<((u64, [u8; 32]), i64)> = Vec::new();
        self.migrations.each_entry(&id, &mut |path, entry| {
            let Some(leaf) = entry.leaf() else { return Ok(()) };
            accounts.extend([Account::user(leaf.uid), Account::group(leaf.gid)]);
            let present = conf.originpath.join(OsStr::from_bytes(path.as_bytes())).symlink_metadata();
            let is_missing = |(size, _): &(u64, [u8; 32])| !present.as_ref().is_ok_and(|file| file.len() == *size);
            missing.extend(entry.hashed().filter(is_missing).map(|content| (content, leaf.mtime_ns)));
            Ok(())
        })?;
        missing.sort_by_key(|((size, _), _)| *size >= super::refill::LARGE_BYTES);

        let mut wanted = self.versions.remote(Slot::FIRST).packs(&id)?.wanted();
        let mut room_of: HashMap<[u8; 32], u64> = HashMap::new();
        // The names of one file have the same content and time.
        let mut files: HashSet<([u8; 32], i64)> = HashSet::new();
        let mut bytes = 0;
        for ((size, blake3), mtime_ns) in missing {
            // A second file with a content is copied from the first.
            let room = match room_of.get(&blake3) {
                Some(room) => *room,
                None if self.repositories.is_in_store(&id, (size, blake3)) => wanted.add(size, &blake3)?,
                // Only writing shows its holes.
                None => 0,
            };
            room_of.insert(blake3, room);
            bytes += if files.insert((blake3, mtime_ns)) { room } else { 0 };
        }
        Ok(Needs { wanted, bytes, accounts })
    }
}
