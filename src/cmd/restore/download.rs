//! `restore --to`: fetches the stream of a tree, and refuses beforehand what is in its way.

use super::Request;
use super::unpack::{Destination, Obstacle, metadata_of};
use crate::client::{Client, Part, ended_early};
use crate::cmd::overwrite;
use crate::terminal::{Measure, Progress, Terminal};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use wizefs_api::error::{Error, Kind, Result, listed};
use wizefs_api::{Restored, TreeLine};
use wizefs_fs::Account;

/// What a tree needs of the machine that gets it.
#[derive(Default)]
pub(crate) struct Needs {
    /// The least bytes that its files take.
    pub(crate) room: u64,
    pub(crate) accounts: BTreeSet<Account>,
}

/// May refuse a tree before anything is written.
pub(crate) type Check<'a> = &'a dyn Fn(&Needs) -> Result<()>;

#[derive(Clone, Copy)]
pub(crate) struct CheckedFolder<'a> {
    pub(crate) path: &'a Path,
    pub(crate) check: Check<'a>,
}

/// Write what `request` names into `folder`.
pub(super) fn into_folder(
    out: &Terminal,
    client: &Client,
    request: &Request<'_>,
    folder: &Path,
    check: Option<Check<'_>>,
) -> Result<Restored> {
    let mut destination = Destination::new(folder, request.args.force && !request.args.replaces_nothing)?;
    let progress = Progress::start(out, format!("restoring {}", request.shown()), Measure::Bytes, None);
    let must_look = destination.is_used() || check.is_some();
    let (replaced, needs) = if must_look { look_ahead(client, request, &destination)? } else { Default::default() };
    check.map_or(Ok(()), |check| check(&needs))?;
    let lost = replaced.len() as u64;
    if request.args.dry_run {
        return Ok(Restored { lost, ..fetch(client, &request.uri("tree", true), |_| Ok(()))? });
    }

    overwrite::keep_first(client, &replaced)?;
    let mut result = fetch(client, &request.uri("tree", false), |part| {
        match part {
            Part::Line(TreeLine::Start { bytes, blocked, decrypted, .. }) => {
                progress.set_total(bytes);
                destination.blocked = if decrypted { 0o077 } else { blocked };
                destination.is_decrypted = decrypted;
            }
            Part::Line(TreeLine::Entry(entry)) => destination.add(&entry)?,
            Part::Line(TreeLine::Abandoned) => destination.abandon(),
            Part::Line(TreeLine::Data { .. } | TreeLine::Done(_)) => {}
            Part::Bytes(bytes) => {
                destination.write(bytes);
                progress.add(bytes.len() as u64);
            }
        }
        Ok(())
    })?;
    destination.finish()?;
    destination.correct(&request.target.path, &mut result)?;
    drop(progress);

    if result.decrypted && destination.is_exposed {
        out.alert(&format!("these files are decrypted, and {} cannot keep other accounts out", folder.display()));
    } else if result.decrypted {
        out.warn("these files are decrypted, so only their owner can read them");
    } else if destination.is_narrowed {
        out.warn("the copy has fewer permissions, because the original was below a private folder");
    }
    Ok(Restored { lost, ..result })
}

/// Fetch the entries without their bytes, and refuse the tree if something is in its way. Returns the files that would be replaced.
fn look_ahead(client: &Client, request: &Request<'_>, destination: &Destination<'_>) -> Result<(Vec<PathBuf>, Needs)> {
    let mut obstacles = Vec::new();
    let mut replaced: Vec<PathBuf> = Vec::new();
    let mut needs = Needs::default();
    // Otherwise a content that is not kept would hide the obstacles, and its hint would lead to `--force`.
    fetch(client, &request.uri_with("tree", true, true), |part| {
        if let Part::Line(TreeLine::Start { room, .. }) = part {
            needs.room = room;
        } else if let Part::Line(TreeLine::Entry(entry)) = part {
            needs.accounts.extend(metadata_of(&entry).accounts());
            match destination.obstacle(&entry)? {
                Some(Obstacle::Stays(why)) => obstacles.push(why),
                Some(Obstacle::IsReplaced(file)) => replaced.push(file),
                None => {}
            }
        }
        Ok(())
    })?;
    if obstacles.is_empty() {
        return Ok((replaced, needs));
    }
    let error = Error::new(Kind::FileExists, format!("nothing was restored: {}", listed(&obstacles)));
    if request.args.replaces_nothing {
        return Err(error.hint("choose an empty folder"));
    }
    Err(error.hint("choose an empty folder; --force replaces files and links, but no folders"))
}

/// Pass each part of the stream to `each`, and return its result.
fn fetch(client: &Client, uri: &str, mut each: impl FnMut(Part<'_, TreeLine>) -> Result<()>) -> Result<Restored> {
    let mut result = None;
    client.mixed(
        uri,
        |line| if let TreeLine::Data { size } = line { *size } else { 0 },
        |part| match part {
            Part::Line(TreeLine::Done(done)) => {
                result = Some(*done);
                Ok(())
            }
            part => each(part),
        },
    )?;
    result.ok_or_else(ended_early)
}
