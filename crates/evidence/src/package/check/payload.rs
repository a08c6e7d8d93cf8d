//! Compares `files.csv`, the manifest and the files of a package with the folder that its history gives.

use super::inventory::Flaw;
use super::{MAX_LINE, Package};
use crate::package::names::{Namer, composed, is_name_of};
use crate::package::summary::Summary;
use crate::package::table::{self, FILES_HEAD};
use crate::package::trail::{Payload, Trail};
use crate::package::tree::Entry;
use crate::package::{FILES, MANIFEST, TAG_MANIFEST, invalid, manifest_line};
use sha2::{Digest, Sha256};
use std::collections::{BTreeMap, HashMap};
use wizefs_api::error::Result;
use wizefs_api::{self as api, PackageFacts};
use wizefs_fs::cipher::commitment;
use wizefs_ledger::{Content, TreePath};
use wizefs_runner::parallel::{THREADS, try_map};

/// The files that must be in `data/`.
#[derive(Default)]
pub(super) struct Contents {
    /// The SHA-256 of each, and its size if the history gives it.
    files: HashMap<String, ([u8; 32], Option<u64>)>,
    /// What the history says of the files without a row, under their usual names.
    unlisted: Option<BTreeMap<String, [u8; 32]>>,
    /// Whether all of `files.csv` follows from the history.
    is_whole: bool,
}

/// What a row says that the history cannot: the name in the bag, and the content of an encrypted file. With its size.
fn payload_of(
    trail: &Trail<'_>,
    (path, entry): (&TreePath, &Entry),
    cells: &[String],
    is_encrypted: bool,
) -> Option<(Payload, u64)> {
    let [_, name, _, _, sha256, _, salt, ..] = cells else { return None };
    let content @ Content::File { hashes: Some(hashes), .. } = &entry.put()?.content else { return None };
    let (sha256, salt) =
        if is_encrypted { (api::unhex(sha256)?, Some(api::unhex(salt)?)) } else { (hashes.sha256, None) };
    let is_right = salt.is_none_or(|salt| commitment(&salt, &sha256) == hashes.sha256)
        && is_name_of(name, &trail.plain_path(path));
    is_right.then_some((Payload { name: name.clone(), sha256, salt }, trail.size_of(content)?))
}

impl Package<'_> {
    pub(super) fn check_files(
        &self,
        trail: &Trail<'_>,
        facts: &mut PackageFacts,
        summary: &mut Summary<'_>,
        contents: &mut Contents,
    ) -> Result<()> {
        let mut unlisted: HashMap<String, (TreePath, &Entry)> = HashMap::new();
        trail.tree.walk(&mut |path, entry| {
            let counts = trail.counts(path, entry.put().is_none());
            match counts && unlisted.insert(trail.path_cell(path), (path.clone(), entry)).is_some() {
                true => Err(invalid(format!("two entries have the path {}", trail.path_cell(path)))),
                false => Ok(()),
            }
        })?;

        let mut manifest = Sha256::new();
        // None before the names of the columns.
        let mut is_derived: Option<bool> = None;
        let read = self.files.lines(FILES, MAX_LINE, &mut |line| {
            let Some(is_derived) = &mut is_derived else {
                is_derived = Some(line == FILES_HEAD.as_bytes());
                return Ok(());
            };
            let cells = table::cells(&String::from_utf8_lossy(line));
            let Some((path, entry)) = unlisted.remove(&cells[0]) else {
                *is_derived = false;
                return Ok(());
            };

            let (payload, size) = payload_of(trail, (&path, entry), &cells, facts.encrypted).unzip();
            *is_derived &= trail.file_row(&path, entry, payload.as_ref()).as_bytes() == line;
            summary.add_file(trail, &path, entry, payload.is_some());
            if let Some(Payload { name, sha256, .. }) = payload {
                manifest.update(manifest_line(&sha256, &name));
                *is_derived &= contents.files.insert(composed(&name), (sha256, size)).is_none();
            }
            Ok(())
        });
        let is_derived = self.files.attempt(read)?.is_some() && is_derived == Some(true);

        let files = unlisted.values().filter(|(_, entry)| !facts.part && entry.put().is_some());
        facts.unlisted = files.map(|(path, _)| trail.shown_path(path)).collect();
        facts.unlisted.sort();

        contents.is_whole = is_derived && (unlisted.is_empty() || !facts.complete);
        if contents.is_whole {
            return self.files.compare_derived(MANIFEST, &manifest.finalize().into());
        }

        self.files.note(FILES, Flaw::UNTRUE);
        let mut recorded: BTreeMap<String, [u8; 32]> = BTreeMap::new();
        for (path, entry) in unlisted.values() {
            let Some(Content::File { hashes: Some(hashes), .. }) = entry.put().map(|put| &put.content) else {
                continue;
            };
            let name = Namer::default().name(&trail.plain_path(path));
            // Its row was taken out.
            if is_derived {
                self.files.require(&name, None)?;
            }
            recorded.insert(name, hashes.sha256);
        }
        contents.unlisted = (!facts.encrypted).then_some(recorded);
        Ok(())
    }

    /// The manifest stands in for the rows that could not be derived. If it was changed too, the history does.
    pub(super) fn check_contents(&self, mut contents: Contents) -> Result<()> {
        if !contents.is_whole {
            let others = match contents.unlisted {
                Some(recorded) if self.files.differs(MANIFEST) || self.files.differs(TAG_MANIFEST) => recorded,
                _ => self.files.manifest(MANIFEST)?.0,
            };
            for (name, sha256) in others {
                contents.files.entry(composed(&name)).or_insert((sha256, None));
            }
        }

        // This is about the order in which they were written.
        let mut all = Vec::from_iter(contents.files);
        all.sort_unstable();
        try_map(*THREADS, &all, |(name, (sha256, size))| self.files.compare(name, sha256, *size)).map(drop)
    }
}
