//! The versions of a file: its puts, through renames and after its removal.

use super::{History, Visibility, moment};
use crate::access::{Action, Caller};
use crate::buckets::encryption::keys_of;
use crate::chain;
use crate::chain::marks::Marks;
use crate::documents::{Documents, put_in};
use crate::files::foreign::Foreign;
use crate::ledger_paths::stored_path;
use crate::snapshots::Snapshots;
use std::ops::ControlFlow;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{BucketName, pasted};
use wizefs_fs::BucketPath;
use wizefs_ledger::{BucketId, Cause, Content, Entry, Ledger, Logged, Past, Put, TreePath, TxId};

/// One put of a file or link.
pub struct Version {
    pub logged: Logged,
    /// What it says, with the stored path and content.
    pub put: Put,
    /// Whether the packs have the content. A link needs none.
    pub is_kept: bool,
    /// Whether the path has this version now.
    pub is_present: bool,
    /// Whether a snapshot has taken it in the middle of a save.
    pub is_partial: bool,
    pub is_damaged: bool,
    /// If it was found by its path: the transaction with which that has lost it.
    pub left_at: Option<TxId>,
}

/// Pass the versions of the file at `path` to `visit`, newest first, until it breaks. A put with only a size is a version only
/// while it is present. The name means the last bucket that had it.
///
/// # Errors
/// [`Kind::BucketUnknown`], [`Kind::Passphrase`], [`Kind::NotAFile`] for a folder, [`Kind::FileMissing`] if there is no version;
/// those of `visit`.
pub fn versions_of(
    history: &History,
    caller: &Caller,
    name: &BucketName,
    path: &BucketPath,
    visit: &mut dyn FnMut(Version) -> Result<ControlFlow<()>>,
) -> Result<()> {
    visit_versions(history, caller, (name, path), false, visit)
}

/// As [`versions_of`]. With `is_by_name`, those that the path itself has had come first, from the last one back.
pub(super) fn visit_versions(
    history: &History,
    caller: &Caller,
    (name, path): (&BucketName, &BucketPath),
    is_by_name: bool,
    visit: &mut dyn FnMut(Version) -> Result<ControlFlow<()>>,
) -> Result<()> {
    history.access.check_access(caller, name, path, Action::Read)?;
    // The past needs neither the backing nor the file.
    let has_unkept_edit =
        Foreign::of(&history.files, name).and_then(|foreign| foreign.keep_edit(path)).is_ok_and(|is_kept| !is_kept);
    history.buckets.make_final(name, path, wizefs_fs::Level::Saves)?;
    let id =
        moment::lifetimes(&history.ledger, caller, name)?.pop().expect("invariant: a name has at least one bucket").id;
    let stored = stored_path(keys_of(&history.buckets, name, &id)?.as_deref(), path)?;
    let present = if path.is_root() { None } else { history.ledger.entry(&id, &stored)? };
    if path.is_root() || present.as_ref().is_some_and(Entry::is_directory) {
        let folder = format!("{name}/{path}");
        let error = Error::new(Kind::NotAFile, format!("{folder} is a folder, and only files have versions"));
        return Err(error.hint(format!("wizefs diff {} 1d shows what has changed in the last day", pasted(&folder))));
    }
    let is_deleted = history.ledger.bucket(&id)?.is_none_or(|bucket| bucket.record.closed);
    let present = present.filter(|_| !is_deleted && !has_unkept_edit).map(|entry| entry.content_txid());
    let from = if history.chain.may_show_pending()? { None } else { history.ledger.size().checked_sub(1) };
    let text = format!("no version of {name}/{path} is recorded");
    let mut outcome =
        Err(Error::new(Kind::FileMissing, text).hint(format!("wizefs list {name} --deleted shows the deleted files")));
    let ledger = chain::ledger_with_pending(&history.chain)?;
    let mut visibility = Visibility::of(caller);
    let mut step = |logged: Option<Logged>, left_at: Option<TxId>| {
        let visible = |logged: Logged| match visibility.shows(history, &logged)? {
            true => version_in(history, (&ledger, &id), logged, present),
            false => Ok(None),
        };
        let Some(version) = logged.map(visible).and_then(Result::transpose) else {
            return ControlFlow::Continue(());
        };
        outcome = version.and_then(|version| visit(Version { left_at, ..version }));
        outcome.as_ref().map_or(ControlFlow::Break(()), |flow| *flow)
    };

    // Without room for the index, the versions come in the order of the log.
    if is_by_name && let Ok(Some(past)) = ledger.past(&id, &mut |_| ControlFlow::Continue(())) {
        for (put, left_at) in puts_by_name(&history.ledger, &past, &stored)? {
            if step(history.chain.logged(&put)?, left_at).is_break() {
                return outcome.map(drop);
            }
        }
    }
    history.ledger.visit_saves(&id, &stored, from, &mut |logged| step(logged, None))?;
    outcome.map(drop)
}

/// The puts that a path has had, from the last one back, each with the transaction that has ended it. Then those that its name has
/// had in the present folder, which may have been renamed.
fn puts_by_name(ledger: &Ledger, past: &Past, stored: &TreePath) -> Result<Vec<(TxId, Option<TxId>)>> {
    /// A file may have been touched very often since its last save.
    const MOST: usize = 1000;

    let ledger = past.ledger(ledger);
    let mut entries: Vec<(Entry, Option<TxId>)> = Vec::new();
    let (mut end, mut left_at) = (past.end(), None);
    for _ in 0..MOST {
        entries.extend(past.entry(ledger, end, stored)?.map(|entry| (entry, left_at)));
        let change = ledger.last_change_before(&past.bucket(), stored, end)?;
        let Some(Logged { index: Some(index), txid, .. }) = change else { break };
        (end, left_at) = (index, Some(txid));
    }

    let documents = Documents::new(ledger, past, None);
    for held in past.entries_of(ledger, stored, MOST)? {
        if held.path != *stored && documents.path_now(held.until, &held.path)? == *stored {
            entries.push((held.entry, None));
        }
    }

    let files = entries.into_iter().filter(|(entry, _)| !entry.is_directory());
    Ok(files.map(|(entry, left_at)| (entry.content_txid(), left_at)).collect())
}

fn version_in(
    history: &History,
    (ledger, id): (&Ledger, &BucketId),
    logged: Logged,
    present: Option<TxId>,
) -> Result<Option<Version>> {
    let Some(put) = put_in(id, &logged).cloned() else { return Ok(None) };
    let is_present = present == Some(logged.txid);
    let is_kept = match &put.content {
        Content::File { size, hashes: Some(hashes), .. } => history.repositories.is_kept(id, *size, &hashes.blake3)?,
        Content::File { .. } if is_present => false,
        Content::File { .. } => return Ok(None),
        Content::Symlink { .. } => true,
    };
    let is_foreign =
        logged.transaction.as_ref().and_then(|it| it.file()).is_some_and(|file| file.cause == Cause::Foreign);
    let is_damaged =
        is_foreign && Marks::of(&history.ledger, id).provenance(put.content.file().and_then(|file| file.1))?.is_damaged;
    let positioned = if logged.index.is_none() { ledger.transaction(&logged.txid)? } else { None };
    Ok(Some(Version {
        is_damaged,
        is_partial: Snapshots::in_ledger(&history.ledger, ledger, id)
            .is_partial(positioned.as_ref().unwrap_or(&logged))?,
        logged,
        put,
        is_kept,
        is_present,
        left_at: None,
    }))
}
