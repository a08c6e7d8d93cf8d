//! Compares `files.csv`, the manifest and the files of a package with the folder that its history gives.

use super::{MAX_LINE, Package};
use crate::api::{self, PackageFacts};
use crate::error::Result;
use crate::package::names::is_name_of;
use crate::package::table::{self, FILES_HEAD};
use crate::package::trail::{Payload, Trail};
use crate::package::tree::Entry;
use crate::package::{FILES, MANIFEST, invalid, manifest_line};
use crate::parallel::{THREADS, try_map};
use sha2::{Digest, Sha256};
use std::collections::HashMap;
use wizefs_fs::cipher::commitment;
use wizefs_ledger::{Content, TreePath};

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
    Some((Payload { name: name.clone(), sha256, salt }, trail.size_of(content)?)).filter(|_| is_right)
}

impl Package<'_> {
    /// Returns the files that must be in `data/`, with their sizes.
    pub(super) fn check_files(&self, trail: &Trail<'_>, facts: &mut PackageFacts) -> Result<Vec<(Payload, u64)>> {
        let mut unlisted: HashMap<String, (TreePath, &Entry)> = HashMap::new();
        trail.tree.walk(&mut |path, entry| {
            let counts = trail.counts(path, entry.put().is_none());
            match counts && unlisted.insert(trail.path_cell(path), (path.clone(), entry)).is_some() {
                true => Err(invalid(format!("two entries have the path {}", trail.path_cell(path)))),
                false => Ok(()),
            }
        })?;
        let (mut payloads, mut manifest, mut rows) = (Vec::new(), Sha256::new(), 0_u64);
        self.lines(FILES, MAX_LINE, &mut |line| {
            rows += 1;
            let cells = table::cells(&String::from_utf8_lossy(line));
            let derived = match unlisted.remove(&cells[0]) {
                _ if rows == 1 => FILES_HEAD.to_owned(),
                None => String::new(),
                Some((path, entry)) => {
                    let payload = payload_of(trail, (&path, entry), &cells, facts.encrypted);
                    let row = trail.file_row(&path, entry, payload.as_ref().map(|(payload, _)| payload), facts);
                    payload
                        .iter()
                        .for_each(|(payload, _)| manifest.update(manifest_line(&payload.sha256, &payload.name)));
                    payloads.extend(payload);
                    row
                }
            };
            let wrong = || invalid(format!("row {rows} of {FILES} does not follow from the signed history"));
            if derived.as_bytes() == line { Ok(()) } else { Err(wrong()) }
        })?;
        let files = unlisted.values().filter(|(_, entry)| !facts.part && entry.put().is_some());
        facts.unlisted = files.map(|(path, _)| table::shown(&trail.plain_path(path))).collect();
        facts.unlisted.sort();
        match unlisted.keys().min() {
            _ if rows == 0 => Err(invalid(format!("{FILES} is empty"))),
            Some(path) if facts.complete => Err(invalid(format!("the history has {path}, but {FILES} leaves it out"))),
            _ => self.expect_derived(MANIFEST, &manifest.finalize().into()).map(|()| payloads),
        }
    }

    pub(super) fn check_contents(&self, payloads: &[(Payload, u64)]) -> Result<()> {
        try_map(*THREADS, 0..payloads.len(), |at| -> Result<()> {
            let (Payload { name, sha256, .. }, size) = &payloads[at];
            let differs = || invalid(format!("{name} differs from the recorded content"));
            let mut left = *size;
            let found = self.source.read(name, &mut |bytes| {
                (self.progress)(bytes.len() as u64);
                left = left.checked_sub(bytes.len() as u64).ok_or_else(differs)?;
                Ok(())
            })?;
            if left == 0 && found == *sha256 { Ok(()) } else { Err(differs()) }
        })?;
        Ok(())
    }
}
