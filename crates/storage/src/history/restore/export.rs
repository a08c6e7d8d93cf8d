//! Sends a tree of the past to a client, which writes it into a folder with its own rights.

use super::plan::Stored;
use super::workers::stopped;
use super::{
    Restore, access, content_of, empty_result, is_key_file, is_long_name_folder, journals, parents, refuse, unavailable,
};
use crate::buckets::rights::{Rights, RightsAt};
use crate::buckets::snapshots;
use crate::buckets::waiting::record;
use crate::exclusions::Exclusions;
use crate::history::content::KEPT_WITH_DAMAGE;
use crate::history::{History, PastFound, PastTree, join};
use crate::repositories::fetching_ahead;
use std::collections::{HashMap, HashSet};
use std::io::Write;
use std::ops::ControlFlow;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::lines::Lines;
use wizefs_api::name::bucket_path;
use wizefs_api::{self as api, TreeEntry, TreeLine};
use wizefs_fs::{BucketPath, Metadata, Restoring};
use wizefs_ledger::Content;

/// The stream of a tree.
pub struct Export<'a> {
    request: &'a Restore<'a>,
    then: PastTree,
    top: PastFound,
    /// Of a file that is newer than all snapshots, if the disk still has it.
    present: Option<Metadata>,
    rights: RightsAt,
    now: PastTree,
    rights_now: RightsAt,
    exclusions: Exclusions,
    /// Whether the client knows hard links, pipes and devices.
    has_links: bool,
}

fn send(lines: &mut Lines, line: &TreeLine) -> Result<()> {
    if lines.line(line).is_break() { Err(stopped()) } else { Ok(()) }
}

fn present_metadata(history: &History, then: &PastTree, file: &PastFound) -> Result<Option<Metadata>> {
    let is_present = history.ledger.entry(&then.id, &file.stored_path)?.as_ref() == Some(&file.entry);
    let Some(bucket) = history.buckets.open_bucket(&then.id).filter(|_| is_present) else { return Ok(None) };
    // Without the file, the rights are found as for any other version.
    let on_disk = Restoring::metadata_in(&bucket.fs()?.stored(), &bucket_path(file.stored_path.as_bytes())?);
    let mtime_ns = file.entry.leaf().map(|leaf| leaf.mtime_ns);
    Ok(on_disk.unwrap_or_default().filter(|on_disk| Some(on_disk.mtime_ns) == mtime_ns))
}

impl<'a> Export<'a> {
    /// Send what `request` names. Each byte is compared with the ledger first.
    ///
    /// # Errors
    /// Before the first entry, unless it is forced: [`Kind::NotKept`].
    pub fn send(request: &'a Restore<'a>, has_links: bool, lines: &mut Lines) -> Result<()> {
        let then = request.tree(&mut |_| lines.are_read())?;
        let is_encrypted = request.history.catalog.is_encrypted(&then.id)?;
        let _protection = request.history.repositories.protect(&then.id);
        let top = then.with_last_attributes(
            &request.history.ledger,
            request.path,
            then.existing(&request.history.ledger, request.path)?,
        )?;
        let position = then.snapshots(&request.history.ledger).position(then.end)?;
        let is_newest = position.snapshot().is_none() && position.after.is_none();
        if is_newest && top.entry.is_directory() {
            // Only the next snapshot has the rights of the newest entries.
            snapshots::request(&request.history.buckets, Some(request.name));
            record(&request.history.buckets, request.name)?;
        }

        let rights = RightsAt::new(&request.history.buckets, &then.past, top.end)?;
        let now = PastTree { end: then.past.end(), ..then.clone() };
        let rights_now = RightsAt::new(&request.history.buckets, &now.past, now.end)?;
        let present =
            if is_newest && !top.entry.is_directory() { present_metadata(request.history, &then, &top)? } else { None };
        let exclusions = request.exclusions(&then)?;
        let export = Export { request, then, top, present, rights, now, rights_now, exclusions, has_links };
        let (bytes, mut contents) = export.check(lines)?;
        let mut room = 0;
        if request.query.dry_run {
            room = request.history.repositories.room_from_stores(&export.then.id, export.distinct_files()?)?;
            contents.clear();
        }
        send(
            lines,
            &TreeLine::Start {
                bytes,
                room,
                moment: export.then.moment.clone(),
                blocked: export.blocked_by_parents()?,
                decrypted: is_encrypted,
            },
        )?;
        let mut result = api::Restored { decrypted: is_encrypted, ..empty_result(&export.then, request.query) };
        request.describe_top(&export.then, None, &mut result)?;

        let spools = request.history.repositories.spools(&export.then.id, contents, bytes)?;
        result.excluded = fetching_ahead(&spools, || export.send_entries(lines, &mut result))?;
        send(lines, &TreeLine::Done(Box::new(result)))
    }

    /// Returns the number of excluded entries.
    fn send_entries(&self, lines: &mut Lines, result: &mut api::Restored) -> Result<u64> {
        let Export { request, has_links, .. } = *self;
        let mut first_names: HashMap<_, api::WirePath> = HashMap::new();
        self.walk(&mut |path, found| {
            if is_long_name_folder(&self.then, &bucket_path(found.stored_path.as_bytes())?) {
                return self.send_specials(found, lines);
            }

            let rights = self.rights_of(found)?;
            result.inexact.extend(rights.doubt.map(|doubt| api::Inexact { path: path.into(), problem: doubt.into() }));
            result.other_access.extend(self.is_stricter_now(found, &rights.metadata)?.then(|| path.into()));
            let file = (has_links && rights.has_links()).then(|| (rights.metadata.inode, found.entry.hashed()));
            let mut entry = self.describe(path, found, rights);
            if let Some(first) = file.and_then(|file| first_names.get(&file)) {
                entry.kind = api::TreeKind::Link;
                entry.target = Some(first.clone());
            }

            let name = entry.path.clone();
            match self.send_entry(entry, found, lines)? {
                Ok(()) if found.entry.is_directory() => {
                    result.folders += u64::from(path != request.path);
                    self.send_specials(found, lines)?;
                }
                Ok(()) => {
                    first_names.extend(file.map(|file| (file, name)));
                    result.restored += 1;
                    result.foreign.extend(found.is_foreign().then(|| path.into()));
                    result.were_open.extend(found.was_open.then(|| path.into()));
                    if found.was_open && result.is_folder {
                        result.journals.extend(journals::of_uncaptured(&request.history.ledger, &self.then, path)?);
                    }
                }
                Err(problem) => result.skipped.push(api::Skipped::new(path, &problem)),
            }
            Ok(())
        })
    }

    fn rights_of(&self, found: &PastFound) -> Result<Rights> {
        match &self.present {
            Some(present) => Ok(Rights::as_present(present.clone())),
            None => Ok(self
                .rights
                .of(&self.request.history.buckets, &found.stored_path, &found.entry, None)?
                .without_revoked()),
        }
    }

    /// The permission bits of the top entry that would let more accounts in without the folders above it, then or now.
    fn blocked_by_parents(&self) -> Result<u32> {
        let top = self.rights_of(&self.top)?.metadata;
        let path_now =
            self.now.documents(&self.request.history.ledger).path_now(self.top.end, &self.top.stored_path)?;

        let then =
            parents::blocked_above(self.request.history, &self.then, &self.rights, self.top.stored_path.clone(), &top)?;
        Ok(then | parents::blocked_above(self.request.history, &self.now, &self.rights_now, path_now, &top)?)
    }

    /// Whether the original of a copy has another group or ACL now, or fewer permissions. A new owner comes with many ordinary saves.
    fn is_stricter_now(&self, found: &PastFound, copy: &Metadata) -> Result<bool> {
        if found.end == self.now.end {
            return Ok(false);
        }

        let path = self.now.documents(&self.request.history.ledger).path_now(found.end, &found.stored_path)?;
        let Some(entry) = self.now.entry(&self.request.history.ledger, &path)? else { return Ok(false) };
        if entry == found.entry && !path.is_root() {
            return Ok(false);
        }

        let mut present = self.rights_now.of(&self.request.history.buckets, &path, &entry, Some(copy))?.metadata;
        present.uid = copy.uid;
        Ok(access::differs(&present, copy))
    }

    /// Call `visit` with each entry and the path that a user knows. A folder comes before what is in it. Returns the number of
    /// excluded entries.
    fn walk(&self, visit: &mut dyn FnMut(&BucketPath, &PastFound) -> Result<()>) -> Result<u64> {
        let then = &self.then;
        visit(self.request.path, &self.top)?;
        if !self.top.entry.is_directory() {
            return Ok(0);
        }
        let mut visited = Ok(());
        let mut excluded = 0;
        let walked =
            then.past.walk(&self.request.history.ledger, then.end, &self.top.stored_path, &mut |path, entry| {
                visited = bucket_path(path.as_bytes()).and_then(|stored| {
                    let is_excluded =
                        self.exclusions.covered_then_or_now(then.end, path.as_bytes(), entry.is_directory());
                    excluded += u64::from(is_excluded);
                    if is_excluded || is_key_file(then, &stored) {
                        return Ok(());
                    }
                    visit(
                        &then.asked_path(path),
                        &then.found(&self.request.history.ledger, path.clone(), entry.clone())?,
                    )
                });
                if visited.is_ok() { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
            });
        walked.map_err(Error::from).and(visited).map(|()| excluded)
    }

    /// Refuse the tree if a content is not kept. Returns the number of its bytes, and its contents.
    fn check(&self, lines: &Lines) -> Result<(u64, Vec<Stored>)> {
        let (mut problems, mut bytes) = (Vec::new(), 0_u64);
        let mut contents: Vec<Stored> = Vec::new();
        self.walk(&mut |path, found| {
            if !self.request.query.force {
                let problem = unavailable(self.request.history, &self.then, found)?;
                problems.extend(problem.map(|problem| (format!("{}/{path}", self.then.name), problem)));
            }
            bytes = bytes.saturating_add(self.then.size_of(&found.entry));
            contents.extend(found.entry.hashed());
            if lines.are_read().is_break() { Err(stopped()) } else { Ok(()) }
        })?;
        refuse(problems).map(|()| (bytes, contents))
    }

    /// The content of each file. The names of one file have the same content and time.
    fn distinct_files(&self) -> Result<Vec<Stored>> {
        let mut files: HashSet<(Stored, i64)> = HashSet::new();
        self.walk(&mut |_, found| {
            files.extend(found.entry.hashed().zip(found.entry.leaf().map(|leaf| leaf.mtime_ns)));
            Ok(())
        })?;
        Ok(files.into_iter().map(|(content, _)| content).collect())
    }

    /// The inner error says why this entry is left out.
    fn send_entry(&self, entry: TreeEntry, found: &PastFound, lines: &mut Lines) -> Result<Result<(), Error>> {
        let query = self.request.query;
        if query.force
            && let Some(problem) = unavailable(self.request.history, &self.then, found)?
        {
            return Ok(Err(problem));
        }
        let has_bytes = entry.kind == api::TreeKind::File && !query.dry_run;
        send(lines, &TreeLine::Entry(entry))?;
        if !has_bytes {
            return Ok(Ok(()));
        }
        let content = self.then.open(self.request.history, found);
        let mut pieces = content.map(|content| content.correcting().all());
        loop {
            match pieces.as_mut().map_err(|error| error.clone()).and_then(|it| it.next_piece().map_err(Error::from)) {
                Ok(Some(piece)) => {
                    send(lines, &TreeLine::Data { size: piece.len() as u64 })?;
                    lines.write_all(&piece).map_err(|_| stopped())?;
                }
                Ok(None) => return Ok(Ok(())),
                Err(mut problem) => {
                    if problem.kind == Kind::Damaged && self.then.keys.is_some() && found.is_foreign() {
                        problem.message = KEPT_WITH_DAMAGE.to_owned();
                    }
                    return send(lines, &TreeLine::Abandoned).map(|()| Err(problem));
                }
            }
        }
    }

    fn send_specials(&self, folder: &PastFound, lines: &mut Lines) -> Result<()> {
        if !self.has_links {
            return Ok(());
        }
        for (special, rights) in
            self.rights.specials_in(&self.request.history.buckets, &folder.stored_path, &folder.entry)?
        {
            let path = self.then.asked_path(&join(&folder.stored_path, &special.name)?);
            let special = Some((special.file_type, special.device));
            let entry = TreeEntry { kind: api::TreeKind::Special, special, ..self.describe(&path, folder, rights) };
            send(lines, &TreeLine::Entry(entry))?;
        }
        Ok(())
    }

    fn describe(&self, path: &BucketPath, found: &PastFound, rights: Rights) -> TreeEntry {
        let top = self.request.path;
        let depth = top.components().count() - usize::from(!self.top.entry.is_directory());
        let below: Vec<_> = path.components().skip(depth).map(|name| name.as_encoded_bytes()).collect();
        let kind = match content_of(&found.entry) {
            None => api::TreeKind::Directory,
            Some(Content::File { .. }) => api::TreeKind::File,
            Some(Content::Symlink { .. }) => api::TreeKind::Symlink,
        };
        let is_known = rights.is_listed || !found.entry.is_directory();
        let mut metadata = rights.metadata;
        if let Some(keys) = &self.then.keys {
            keys.open_xattrs(&mut metadata);
        }

        TreeEntry {
            path: api::path_of(&below.join(&b'/')),
            kind,
            size: self.then.size_of(&found.entry),
            target: self.then.target_of(&found.entry).map(|target| api::path_of(&target)),
            mode: metadata.mode,
            owner: is_known.then_some((metadata.uid, metadata.gid)),
            mtime_ns: is_known.then_some(metadata.mtime_ns),
            xattrs: metadata.xattrs.into_iter().collect(),
            special: None,
            is_foreign: found.is_foreign(),
        }
    }
}
