//! Finds what only a returning machine has, by comparing three trees: its disk, the last one that it shared with the others, and the
//! newest. That work is set aside on this machine. What the others have changed, moved or erased meanwhile is not.

use super::Copier;
use crate::downloads::holdings::is_key_file;
use crate::roles::edits::{Difference, has_hash, hash_of};
use std::collections::{HashMap, HashSet};
use std::ops::ControlFlow;
use wizefs_api::error::{Error, Result};
use wizefs_api::name::BucketName;
use wizefs_api::problem::{Code, Problem};
use wizefs_api::quantity::count;
use wizefs_datadir::root::rows::Base;
use wizefs_fs::AnyBucket;
use wizefs_fs::sealed::KEY_FILE;
use wizefs_ledger::{Body, Bucket, BucketKind, Cause, FileOp, Past, Transaction, TreePath, TxId};
use wizefs_peer::copying::Item;
use wizefs_storage::buckets::replaced::Replaced;
use wizefs_storage::catalog::incidents;
use wizefs_storage::chain::notary::Notary;

/// What the log says about some contents.
#[derive(Default)]
struct Trail {
    /// The last put of each, with its index.
    puts: HashMap<[u8; 32], (TxId, u64)>,
    /// The index of the statement with which this machine last lost the bucket.
    lost_at: Option<u64>,
}

impl Copier {
    /// Move the work that only this machine has to `ROOT/replaced`. Returns all paths that differ from the newest tree.
    pub(super) fn set_own_work_aside(
        &self,
        name: &BucketName,
        bucket: &Bucket,
        fs: &AnyBucket,
    ) -> Result<Vec<TreePath>> {
        self.report_given_up_rights(name, bucket)?;
        let differences = self.roles.differences_on_disk(name, bucket, fs)?;
        let mut own = if differences.is_empty() { Vec::new() } else { self.own_work(bucket, &differences)? };
        if !matches!(fs, AnyBucket::Loopback(_)) {
            // The archive is removed, so the copy cannot reuse the members that the others have moved.
            let needed = self.still_needed(bucket, &Vec::from_iter(&differences))?;
            own.retain(|difference| !needed.contains(&difference.blake3));
            own.extend(differences.iter().filter(|difference| needed.contains(&difference.blake3)));
        }

        if !own.is_empty() {
            let replaced = Replaced::new(&self.buckets, name)?;
            // This comes first, because a retry would not find the files that are moved already.
            self.report_aside(
                name,
                &replaced,
                &format!("{} of {name} that only this machine had", count(own.len() as u64, "file")),
            )?;
            fs.persist()?;
            if bucket.record.closed && bucket.record.kind == BucketKind::Sealed {
                // No other key file is left to read them with.
                replaced.save(fs, &wizefs_api::name::bucket_path(KEY_FILE.as_bytes())?)?;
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
        Notary::take_refusal(&self.ledger, Some(name.as_str()))?;
        Ok(differences.into_iter().map(|difference| difference.path).collect())
    }

    /// Remove the erased files that a backup has brought back to a bucket without copies.
    pub(super) fn remove_erased_files(&self, name: &BucketName, bucket: &Bucket) -> Result<()> {
        let tombstones = self.repositories.tombstones(&bucket.id)?;
        if tombstones.puts.is_empty() || self.holds.get(&bucket.id)?.is_some() {
            return Ok(());
        }
        let fs = self.buckets.stored_bucket(name)?.fs()?.stored();
        let AnyBucket::Loopback(files) = &fs else { return Ok(()) };

        let differences = self.roles.differences_on_disk(name, bucket, &fs)?;
        let mut hashes: HashSet<[u8; 32]> = differences.iter().map(|difference| difference.blake3).collect();
        for item in self.holders.present_items(&bucket.id)? {
            hashes.remove(&item.blake3);
        }

        let trail = self.trail(bucket, &self.readers.past_of(&bucket.id)?, &hashes)?;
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
        let mut present = self.holders.present_items(&bucket.id)?;
        present.retain(|item| hashes.contains(&item.blake3) && !bucket.record.closed);

        if present.is_empty() {
            return Ok(HashSet::new());
        }

        let answers = self.downloads.elsewhere(bucket, &self.agreement.reachable_others(), &present)?;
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
        incidents::note(&self.catalog, &problem, self.runner.now_us())
    }

    /// Those that differ from the common tree too, and those that no other machine has received.
    fn own_work<'d>(&self, bucket: &Bucket, differences: &'d [Difference]) -> Result<Vec<&'d Difference>> {
        let past = self.readers.past_of(&bucket.id)?;
        let hashes: HashSet<[u8; 32]> = differences.iter().map(|difference| difference.blake3).collect();
        let trail = self.trail(bucket, &past, &hashes)?;
        // The files of a copy or of an old root may be from any earlier time, and came from another machine or went to one.
        let common = match self.catalog.base(&bucket.id)? {
            Some(Base::Home(size)) => Some(size.min(past.end())),
            Some(_) => None,
            None => trail.lost_at,
        };
        let copied = if common.is_some() { self.holders.known_copied(&bucket.id)? } else { u64::MAX };
        let given_up = self.given_up(&past, &hashes)?;
        let present = if bucket.record.closed { Vec::new() } else { self.holders.present_items(&bucket.id)? };
        let moved: HashSet<[u8; 32]> = present.into_iter().map(|item| item.blake3).collect();

        let mut own: Vec<&Difference> = Vec::new();
        let mut doubtful: Vec<(&Difference, Item)> = Vec::new();
        for difference @ Difference { found, path, blake3 } in differences {
            let is_common = match common {
                Some(end) => past.entry(&self.ledger, end, path)?.is_some_and(|entry| has_hash(&entry, *blake3)),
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
            let answers = self.downloads.elsewhere(bucket, &self.agreement.reachable_others(), &items)?;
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
        let ledger = &self.ledger;
        let mut trail = Trail::default();
        let mut is_home = false;
        let mut take = |index: u64, txid: TxId, transaction: &Transaction| -> Result<(), wizefs_ledger::LedgerError> {
            match (transaction.body(), transaction.author()) {
                (Some(Body::CreateBucket { .. }), Some(author)) => {
                    is_home = ledger.first_key(author)? == *self.ledger.own().public()
                }
                (Some(Body::Hand { owner, .. }), _) => {
                    if is_home {
                        trail.lost_at = Some(index);
                    }
                    is_home = owner == self.ledger.own().public();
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
        self.readers.visit_final(&bucket.id, None, &mut |logged| {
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
        let scanned = past.replaced(&self.ledger, 0, &mut |row| {
            if hashes.contains(&row.blake3) {
                ends.insert(row.blake3, row.index);
            }
            ControlFlow::Continue(())
        });
        scanned?;

        let mut given_up: HashSet<[u8; 32]> = HashSet::new();
        for (blake3, index) in ends {
            let end = self.ledger.transaction_at(index)?.and_then(|logged| logged.transaction);
            if end.as_ref().and_then(Transaction::file).is_some_and(|file| {
                !matches!(file.cause, Cause::Mount | Cause::Put) || matches!(file.op, FileOp::Accept(_))
            }) {
                given_up.insert(blake3);
            }
        }
        Ok(given_up)
    }
}
