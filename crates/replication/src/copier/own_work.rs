//! Finds what only a returning machine has, by comparing three trees: its disk, the last one that it shared with the others, and the
//! newest. That work is set aside on this machine. What the others have changed, moved or erased meanwhile is not.

use super::Copies;
use super::rollback::is_key_file;
use crate::error::{Error, Result, listed};
use crate::name::BucketName;
use crate::node::cluster::Cluster;
use crate::node::exclusions::Exclusions;
use crate::node::files::ledger_paths::tree_path;
use crate::node::files::replaced::Replaced;
use crate::node::health::incidents;
use crate::node::versions::{Holds, Versions};
use crate::notary::Notary;
use crate::peer::copying::Item;
use crate::problem::{Code, Problem};
use crate::root::rows::Base;
use crate::terminal::count;
use std::collections::{HashMap, HashSet};
use std::ops::ControlFlow;
use wizefs_fs::sealed::KEY_FILE;
use wizefs_fs::{AnyBucket, BucketPath, Found, FoundKind};
use wizefs_ledger::{
    Body, Bucket, BucketId, BucketKind, Cause, Content, Entry, FileOp, Past, Transaction, TreePath, TxId,
};

/// A file or link on the disk that the newest tree does not have at its path.
struct Difference {
    found: Found,
    path: TreePath,
    /// Of its content or target.
    blake3: [u8; 32],
}

/// What the log says about some contents.
#[derive(Default)]
struct Trail {
    /// The last put of each, with its index.
    puts: HashMap<[u8; 32], (TxId, u64)>,
    /// The index of the statement with which this machine last lost the bucket.
    lost_at: Option<u64>,
}

fn hash_of(content: &Content) -> Option<[u8; 32]> {
    match content {
        Content::File { hashes, .. } => hashes.map(|hashes| hashes.blake3),
        Content::Symlink { target } => Some(blake3::hash(target).into()),
    }
}

fn has_hash(entry: &Entry, blake3: [u8; 32]) -> bool {
    entry.leaf().and_then(|leaf| hash_of(&leaf.content)) == Some(blake3)
}

/// The hash of a file or link. A file is read only if the bucket's table does not have it.
fn hash_on_disk(fs: &AnyBucket, found: &Found) -> Result<[u8; 32]> {
    if let Some(target) = &found.target {
        return Ok(blake3::hash(target).into());
    }
    if let AnyBucket::Loopback(files) = fs
        && let Some(known) = files.known_content(&found.path)?
    {
        return Ok(known.blake3);
    }
    Ok(fs.check_content(&found.path, &[0; 32])?.hashes.blake3)
}

impl Copies<'_> {
    pub(super) fn base(&self, id: &BucketId) -> Result<Option<Base>> {
        let row = self.node.ledger.local(&Base::key(id))?;
        Ok(row.and_then(|row| borsh::from_slice(&row).ok()))
    }

    /// Move the work that only this machine has to `ROOT/replaced`. Returns all paths that differ from the newest tree.
    pub(super) fn set_own_work_aside(
        &self,
        name: &BucketName,
        bucket: &Bucket,
        fs: &AnyBucket,
    ) -> Result<Vec<TreePath>> {
        self.report_given_up_rights(name, bucket)?;
        let differences = self.differences_on_disk(name, bucket, fs)?;
        let mut own = if differences.is_empty() { Vec::new() } else { self.own_work(bucket, &differences)? };
        if !matches!(fs, AnyBucket::Loopback(_)) {
            // The archive is removed, so the copy cannot reuse the members that the others have moved.
            let needed = self.still_needed(bucket, &Vec::from_iter(&differences))?;
            own.retain(|difference| !needed.contains(&difference.blake3));
            own.extend(differences.iter().filter(|difference| needed.contains(&difference.blake3)));
        }

        if !own.is_empty() {
            let replaced = Replaced::new(self.node, name)?;
            // This comes first, because a retry would not find the files that are moved already.
            self.report_aside(
                name,
                &replaced,
                &format!("{} of {name} that only this machine had", count(own.len() as u64, "file")),
            )?;
            fs.persist()?;
            if bucket.record.closed && bucket.record.kind == BucketKind::Sealed {
                // No other key file is left to read them with.
                replaced.save(fs, &crate::name::bucket_path(KEY_FILE.as_bytes())?)?;
            }
            let needed = self.still_needed(bucket, &own)?;
            let (staying, leaving): (Vec<&Difference>, Vec<&Difference>) =
                own.iter().partition(|it| needed.contains(&it.blake3) || it.found.target.is_some());
            for difference in leaving {
                replaced.move_out(fs, &difference.found)?;
            }
            for difference in staying {
                replaced.save(fs, &difference.found.path)?;
            }
        }

        // The changes that came too late are dealt with, so the next `sync` need not report them.
        Notary::take_refusal(&self.node.ledger, Some(name.as_str()))?;
        Ok(differences.into_iter().map(|difference| difference.path).collect())
    }

    /// Remove the erased files that a backup has brought back to a bucket without copies.
    pub(super) fn remove_erased_files(&self, name: &BucketName, bucket: &Bucket) -> Result<()> {
        let tombstones = Versions::of(self.node).tombstones(&bucket.id)?;
        if tombstones.puts.is_empty() || Holds::of(self.node).get(&bucket.id)?.is_some() {
            return Ok(());
        }
        let fs = self.node.stored_bucket(name)?.fs()?.stored();
        let AnyBucket::Loopback(files) = &fs else { return Ok(()) };

        let differences = self.differences_on_disk(name, bucket, &fs)?;
        let mut hashes: HashSet<[u8; 32]> = differences.iter().map(|difference| difference.blake3).collect();
        for item in self.present_items(&bucket.id)? {
            hashes.remove(&item.blake3);
        }

        let trail = self.trail(bucket, &self.past_of(&bucket.id)?, &hashes)?;
        for Difference { found, blake3, .. } in differences {
            if trail.puts.get(&blake3).is_some_and(|(put, _)| tombstones.puts.contains(put)) {
                files.remove(&found.path)?;
            }
        }
        Ok(fs.sync().map(drop)?)
    }

    /// Those contents of `own` that the newest tree has under another name, and that no other machine can send.
    fn still_needed(&self, bucket: &Bucket, own: &[&Difference]) -> Result<HashSet<[u8; 32]>> {
        let hashes: HashSet<[u8; 32]> = own.iter().map(|difference| difference.blake3).collect();
        let mut present = self.present_items(&bucket.id)?;
        present.retain(|item| hashes.contains(&item.blake3) && !bucket.record.closed);

        if present.is_empty() {
            return Ok(HashSet::new());
        }

        let answers = self.elsewhere(bucket, &Cluster::of(self.node).reachable_others(), &present)?;
        Ok(present.iter().zip(answers).filter(|(_, answer)| !answer.is_kept).map(|(item, _)| item.blake3).collect())
    }

    /// Raise the problem that stays until a person has looked at what was set aside.
    pub(super) fn report_aside(&self, name: &BucketName, replaced: &Replaced, what: &str) -> Result<()> {
        let message = format!("{what}, now in {}", replaced.parent().display());
        tracing::warn!("set aside: {message}");
        let problem = Problem::new(
            Code::FILES_SET_ASIDE,
            name,
            message,
            "put what you need into a bucket, and delete that folder",
        );
        incidents::note(self.node, &problem, self.node.runner.now_us())
    }

    /// The files in a copy that differ from the chain although it has updated them.
    pub(in crate::node) fn edits_in_copy(&self, name: &BucketName, bucket: &Bucket) -> Result<Vec<BucketPath>> {
        let fs = self.node.stored_bucket(name)?.fs()?.stored();
        let mut edits: Vec<BucketPath> = Vec::new();
        for Difference { found, .. } in self.differences_on_disk(name, bucket, &fs)? {
            if !self.is_awaited(&bucket.id, &found.path)? {
                edits.push(found.path);
            }
        }
        Ok(edits)
    }

    fn differences_on_disk(&self, name: &BucketName, bucket: &Bucket, fs: &AnyBucket) -> Result<Vec<Difference>> {
        // The copy in an adopted folder replaces nothing that it cannot read. In the root, an error may pass, and is retried.
        let may_skip = self.node.conf(name)?.adopted && matches!(fs, AnyBucket::Loopback(_));
        let mut skipped: Vec<String> = Vec::new();
        let mut skip = |path: &BucketPath, error: crate::error::Error| {
            let message = format!("cannot read {name}/{path}: {error}");
            skipped.push(message.clone());
            if may_skip { Ok(()) } else { Err(crate::error::Error { message, ..error }) }
        };

        let mut differences: Vec<Difference> = Vec::new();
        let mut left: Vec<Found> = fs.list(&BucketPath::default())?;
        let exclusions = Exclusions::of(self.node, &bucket.id)?;
        while let Some(found) = left.pop() {
            if exclusions.covers(found.path.as_bytes(), found.kind == FoundKind::Directory) {
                continue;
            }
            if found.kind == FoundKind::Directory {
                match fs.list(&found.path) {
                    Ok(below) => left.extend(below),
                    Err(error) => skip(&found.path, Error::from(error))?,
                }
            } else if found.kind == FoundKind::File || found.target.is_some() {
                let path = tree_path(&found.path)?;
                let newest = self.node.ledger.entry(&bucket.id, &path)?.filter(|_| !bucket.record.closed);
                match hash_on_disk(fs, &found) {
                    Ok(blake3) if newest.is_some_and(|entry| has_hash(&entry, blake3)) => {}
                    Ok(blake3) => differences.push(Difference { found, path, blake3 }),
                    Err(error) => skip(&found.path, error)?,
                }
            }
        }

        if !skipped.is_empty() {
            tracing::warn!("left as it is: {}", listed(&skipped));
        }
        Ok(differences)
    }

    /// Those that differ from the common tree too, and those that no other machine has received.
    fn own_work<'d>(&self, bucket: &Bucket, differences: &'d [Difference]) -> Result<Vec<&'d Difference>> {
        let past = self.past_of(&bucket.id)?;
        let hashes: HashSet<[u8; 32]> = differences.iter().map(|difference| difference.blake3).collect();
        let trail = self.trail(bucket, &past, &hashes)?;
        // The files of a copy or of an old root may be from any earlier time, and came from another machine or went to one.
        let common = match self.base(&bucket.id)? {
            Some(Base::Home(size)) => Some(size.min(past.end())),
            Some(_) => None,
            None => trail.lost_at,
        };
        let copied = if common.is_some() { self.known_copied(&bucket.id)? } else { u64::MAX };
        let given_up = self.given_up(&past, &hashes)?;
        let present = if bucket.record.closed { Vec::new() } else { self.present_items(&bucket.id)? };
        let moved: HashSet<[u8; 32]> = present.into_iter().map(|item| item.blake3).collect();

        let mut own: Vec<&Difference> = Vec::new();
        let mut doubtful: Vec<(&Difference, Item)> = Vec::new();
        for difference @ Difference { found, path, blake3 } in differences {
            let is_common = match common {
                Some(end) => past.entry(&self.node.ledger, end, path)?.is_some_and(|entry| has_hash(&entry, *blake3)),
                None => true,
            };
            let Some((put, index)) = trail.puts.get(blake3).copied().filter(|_| is_common) else {
                own.push(difference);
                continue;
            };

            let has_arrived = index < copied && !given_up.contains(blake3);
            if !has_arrived && !moved.contains(blake3) && found.target.is_none() && !is_key_file(bucket, path) {
                doubtful.push((difference, Item { put, path: path.clone(), size: found.size, blake3: *blake3 }));
            }
        }

        if !doubtful.is_empty() {
            let (doubtful, items): (Vec<&Difference>, Vec<Item>) = doubtful.into_iter().unzip();
            let answers = self.elsewhere(bucket, &Cluster::of(self.node).reachable_others(), &items)?;
            own.extend(
                doubtful
                    .into_iter()
                    .zip(answers)
                    .filter(|(_, answer)| !answer.is_dispensable())
                    .map(|(difference, _)| difference),
            );
        }
        Ok(own)
    }

    fn trail(&self, bucket: &Bucket, past: &Past, hashes: &HashSet<[u8; 32]>) -> Result<Trail> {
        let ledger = &self.node.ledger;
        let mut trail = Trail::default();
        let mut is_home = false;
        let mut take = |index: u64, txid: TxId, transaction: &Transaction| -> Result<(), wizefs_ledger::LedgerError> {
            match (transaction.body(), transaction.author()) {
                (Some(Body::CreateBucket { .. }), Some(author)) => {
                    is_home = ledger.first_key(author)? == *self.node.wallet.public()
                }
                (Some(Body::Hand { owner, .. }), _) => {
                    if is_home {
                        trail.lost_at = Some(index);
                    }
                    is_home = owner == self.node.wallet.public();
                }
                (Some(Body::File(file)), _) => {
                    if let FileOp::Put(put) | FileOp::Accept(put) = &file.op
                        && let Some(blake3) = hash_of(&put.content).filter(|blake3| hashes.contains(blake3))
                        && !past.is_too_late(ledger, index)?
                    {
                        trail.puts.insert(blake3, (txid, index));
                    }
                }
                _ => {}
            }
            Ok(())
        };

        let mut taken = Ok(());
        self.visit_final(&bucket.id, None, &mut |logged| {
            if let (Some(index), Some(transaction)) =
                (logged.index.filter(|index| *index < past.end()), &logged.transaction)
            {
                taken = take(index, logged.txid, transaction);
            }
            if taken.is_ok() { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        })?;
        taken.map_err(Error::from).map(|()| trail)
    }

    /// Those of these contents that no user has replaced. A takeover may have given them up because nobody had them any more.
    fn given_up(&self, past: &Past, hashes: &HashSet<[u8; 32]>) -> Result<HashSet<[u8; 32]>> {
        let mut ends: HashMap<[u8; 32], u64> = HashMap::new();
        let scanned = past.replaced(&self.node.ledger, 0, &mut |row| {
            if hashes.contains(&row.blake3) {
                ends.insert(row.blake3, row.index);
            }
            ControlFlow::Continue(())
        });
        scanned?;

        let mut given_up: HashSet<[u8; 32]> = HashSet::new();
        for (blake3, index) in ends {
            let end = self.node.ledger.transaction_at(index)?.and_then(|logged| logged.transaction);
            if end.as_ref().and_then(Transaction::file).is_some_and(|file| {
                !matches!(file.cause, Cause::Mount | Cause::Put) || matches!(file.op, FileOp::Accept(_))
            }) {
                given_up.insert(blake3);
            }
        }
        Ok(given_up)
    }
}
