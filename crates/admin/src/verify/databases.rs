//! Lets `repair` bring a database and its journals back from one moment.

use super::Verifier;
use std::collections::BTreeSet;
use wizefs_api::Inexact;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{BucketName, pasted};
use wizefs_fs::BucketPath;
use wizefs_ledger::Entry;
use wizefs_storage::access::Caller;
use wizefs_storage::history::databases::{FROM_SNAPSHOT, Fit, database_of, journals_of};
use wizefs_storage::history::{PastTree, Scope};
use wizefs_storage::repositories::unwatched;
use wizefs_storage::snapshots::{Snapshot, Snapshots};

/// The paths to repair. One without an entry gets its recorded one.
pub(super) type Damaged = Vec<(BucketPath, Option<Entry>)>;

/// If a database is lost together with a journal that does not fit, choose the entries of a snapshot for both. Returns what the user must know.
pub(super) fn align(
    verifier: &Verifier,
    name: &BucketName,
    damaged: &mut Damaged,
    failures: &mut Vec<Error>,
) -> Result<Vec<Inexact>> {
    let lost: BTreeSet<BucketPath> =
        damaged.iter().filter(|(_, good)| good.is_none()).map(|(path, _)| path.clone()).collect();
    let databases: BTreeSet<BucketPath> = lost.iter().filter_map(database_of).filter(|it| lost.contains(it)).collect();
    if databases.is_empty() {
        return Ok(Vec::new());
    }

    let now = PastTree::at(&verifier.history, Caller::node(), (name, Scope::Snapshot), "now", &mut unwatched)?;
    let mut aligned: Vec<Inexact> = Vec::new();
    for database in databases {
        let Fit::Earlier(snapshot) = now.fit_of(&verifier.ledger, &database, now.end)? else { continue };

        let mut files = Damaged::new();
        for path in journals_of(&database).chain([database.clone()]).filter(|path| lost.contains(path)) {
            let earlier = now.file_at(&verifier.ledger, &path, snapshot.index)?;
            files.push((path, earlier.map(|found| found.entry)));
        }

        damaged.retain(|(path, _)| files.iter().all(|(own, _)| own != path));
        if files.iter().all(|(_, entry)| entry.is_some()) {
            aligned.extend(files.iter().map(|(path, _)| Inexact { path: path.into(), problem: FROM_SNAPSHOT.into() }));
            damaged.extend(files);
        } else {
            failures.push(newer_journal(verifier, &now, &database, &snapshot)?);
        }
    }
    Ok(aligned)
}

/// A repair removes nothing, so it cannot return to a snapshot that lacks the journal.
fn newer_journal(verifier: &Verifier, now: &PastTree, database: &BucketPath, snapshot: &Snapshot) -> Result<Error> {
    let ledger = &verifier.ledger;
    let name = &now.name;
    let folder = database.split_last().map_or(BucketPath::ROOT, |(folder, _)| folder);
    let described = Snapshots::of(ledger, &now.id).describe(&verifier.buckets, name, snapshot)?;

    let text = format!("{name}/{database} is not repaired, because it was being written, and its journal may not fit");
    let hint = format!("wizefs restore {} --at {} --delete", pasted(format!("{name}/{folder}")), described.short());
    Ok(Error::new(Kind::Damaged, text).hint(hint))
}
