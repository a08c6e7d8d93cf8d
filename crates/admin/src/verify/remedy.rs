//! Decides what `repair` does about one path that differs from the ledger.

use super::Verifier;
use rustix::io::Errno;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::pasted;
use wizefs_api::{self as api, Difference};
use wizefs_fs::{BucketPath, FoundKind, Mark};
use wizefs_ledger::Entry;
use wizefs_storage::buckets::open_bucket::OpenBucket;
use wizefs_storage::chain::Chain;
use wizefs_storage::chain::marks::Marks;
use wizefs_storage::history::databases::journals_of;

/// What a repair puts at a path.
pub(super) enum Remedy {
    Recorded,
    /// The content from before it became foreign.
    LastGood(Box<Entry>),
    None,
    Refused(Error),
}

/// Going back to the last good content undoes later writes of programs. That is done only to a damaged file that the user has named.
pub(super) fn remedy(
    verifier: &Verifier,
    bucket: &OpenBucket,
    path: &BucketPath,
    difference: Difference,
    is_named: bool,
) -> Result<Remedy> {
    if bucket.fs()?.is_unreadable(&bucket.stored_path(path)?) {
        return for_unreadable(verifier, bucket, path, is_named);
    }

    let marks = Marks::of(&verifier.ledger, &bucket.id);
    let at = bucket.tree_path(path)?;
    let mut is_marked = false;

    if let Some(entry) = verifier.ledger.entry(&bucket.id, &at)? {
        is_marked = marks.mark(&entry)? == Mark::Damaged;
        // If a kept edit is lost or damaged, that edit comes back.
        let is_lost =
            !is_marked && difference != Difference::Foreign && !bucket.fs()?.is_edit(&bucket.stored_path(path)?);
        if ((marks.is_found(&entry)? && !is_lost) || (is_marked && is_named))
            && let Some(good) = marks.last_good(&entry, &at)?
        {
            if !marks.is_found(&entry)? {
                return undoing_writes(&verifier.chain, bucket, path, good);
            }
            return Ok(Remedy::LastGood(Box::new(good)));
        }
    }

    Ok(match difference {
        Difference::Foreign => Remedy::None,
        Difference::Damaged if is_marked => Remedy::None,
        Difference::Damaged | Difference::Missing => Remedy::Recorded,
    })
}

/// The disk cannot read a file that programs have written since its last version.
fn for_unreadable(verifier: &Verifier, bucket: &OpenBucket, path: &BucketPath, is_named: bool) -> Result<Remedy> {
    let at = bucket.tree_path(path)?;
    let good = match verifier.ledger.entry(&bucket.id, &at)? {
        Some(entry) => Marks::of(&verifier.ledger, &bucket.id).last_hashed(&entry, &at)?,
        None => None,
    };

    let target = format!("{}/{path}", bucket.name);
    let mut hint = "to keep the readable part, copy the file with ddrescue, and move the copy over it".to_owned();
    match good {
        Some(good) if is_named => return undoing_writes(&verifier.chain, bucket, path, good),
        Some(_) => hint += &format!(". To return to its last version: wizefs repair {}", pasted(&target)),
        None => {}
    }
    let text = format!("the disk cannot read {target}, so its last changes are in no version");
    Ok(Remedy::Refused(Error::new(Kind::Damaged, text).hint(hint)))
}

/// Go back to `good`, unless the file is a database with a journal. That belongs to the later content.
fn undoing_writes(chain: &Chain, bucket: &OpenBucket, path: &BucketPath, good: Entry) -> Result<Remedy> {
    let name = &bucket.name;
    for journal in journals_of(path) {
        match bucket.fs()?.inspect(&journal) {
            Ok(Some(found)) if found.size > 0 || found.kind == FoundKind::Unreadable => {}
            Ok(_) => continue,
            Err(error) if error.errno() == Errno::NAMETOOLONG => continue,
            Err(error) => return Ok(Remedy::Refused(Error::cannot("inspect", name, &journal, error))),
        }

        let folder = path.split_last().map_or(BucketPath::ROOT, |(folder, _)| folder);
        let time = chain.logged(&good.txid)?.map_or("WHEN".to_owned(), |put| api::time_of(put.time_us));
        let text = format!(
            "{name}/{path} stays as it is, because the newer journal {journal} would corrupt an earlier version"
        );
        let hint = format!(
            "stop the program, and replace the database and its journal with those from: wizefs restore {} --at {time} --to DIR",
            pasted(format!("{name}/{folder}"))
        );
        return Ok(Remedy::Refused(Error::new(Kind::Damaged, text).hint(hint)));
    }
    Ok(Remedy::LastGood(Box::new(good)))
}
