//! Moves or deletes the entries that a user has seen in a list, and makes all changes final together.

use super::Files;
use super::conditions::Conditions;
use super::guard::Fate;
use super::in_use::{InUse, IsLocked};
use crate::access::{Action, Caller};
use wizefs_api::error::{Error, Kind, MOST_NAMED, Result};
use wizefs_api::name::{BucketName, bucket_path};
use wizefs_api::warning::{self, Warning};
use wizefs_api::{self as api, BatchAction, BatchRequest, EntryState, SeenEntry};
use wizefs_fs::{BucketPath, FoundKind, FsError};

struct Batch<'a> {
    files: &'a Files,
    caller: &'a Caller,
    name: &'a BucketName,
    action: BatchAction,
    creates_folders: bool,
    in_use: InUse<'a>,
    warnings: Vec<Warning>,
}

/// `report (2).txt`. A folder has no extension.
fn numbered(path: &[u8], number: u64, is_folder: bool) -> Vec<u8> {
    let name_start = path.iter().rposition(|byte| *byte == b'/').map_or(0, |slash| slash + 1);
    let dot = path.iter().rposition(|byte| *byte == b'.').filter(|dot| *dot > name_start && !is_folder);
    let (stem, extension) = path.split_at(dot.unwrap_or(path.len()));
    [stem, format!(" ({number})").as_bytes(), extension].concat()
}

impl Files {
    /// One entry that fails does not stop the others.
    pub fn batch(
        &self,
        caller: &Caller,
        name: &BucketName,
        request: BatchRequest,
        is_locked: IsLocked<'_>,
    ) -> Result<api::Warned<api::BatchReply>> {
        let in_use = self.in_use(name, request.seen_ms.unwrap_or(api::now_us() / 1000), is_locked)?;
        let mut batch = Batch {
            files: self,
            caller,
            name,
            action: request.action,
            creates_folders: request.create_folders,
            in_use,
            warnings: Vec::new(),
        };

        let mut left: Vec<api::LeftEntry> = Vec::new();
        for seen in request.entries {
            if let Err(error) = batch.apply(&seen) {
                left.push(api::LeftEntry { path: seen.path, error: api::ErrorBody::from(&error).error });
            }
        }

        self.chain.seal_or_keep()?;
        let mut warnings = batch.warnings;
        let unnamed = warnings.drain(warnings.len().min(MOST_NAMED)..).count() as u64;
        warnings.extend((unnamed > 0).then(|| warning::more(unnamed)));
        Ok(api::Warned::new(api::BatchReply { v: api::V, left }, warnings))
    }
}

impl Batch<'_> {
    fn apply(&mut self, seen: &SeenEntry) -> Result<()> {
        let path = self.changeable(&seen.path.bytes())?;
        let is_as_seen = match self.files.entry_at(self.caller, self.name, &path) {
            Err(error) if error.kind == Kind::FileMissing => false,
            present => self.is_as_seen(seen, &present?),
        };
        if !is_as_seen {
            return Err(Error::new(
                Kind::Precondition,
                format!("{}/{path} has changed since it was listed", self.name),
            ));
        }

        let is_folder = seen.kind == "directory";
        match (self.action, &seen.to) {
            (BatchAction::Delete, _) => self.delete(path, is_folder),
            (_, Some(to)) => self.rename(&path, &to.bytes(), is_folder),
            (_, None) => Err(Error::new(Kind::Usage, "a move needs the field to")),
        }
    }

    fn changeable(&self, path: &[u8]) -> Result<BucketPath> {
        let path = bucket_path(path)?;
        if path.is_root() {
            return Err(Error::new(Kind::BadPath, "the top folder cannot be moved, replaced or deleted"));
        }
        self.files.access.check_access(self.caller, self.name, &path, Action::Remove)?;
        self.in_use.expect_unlocked(&path)?;
        Ok(path)
    }

    /// The listing may be from a copy, whose times can differ from those of the home.
    fn is_as_seen(&self, seen: &SeenEntry, present: &api::Entry) -> bool {
        if seen.kind != present.kind {
            return false;
        }
        if seen.kind == "directory" {
            let time = |text: &str| text.parse::<jiff::Timestamp>().ok();
            return self.action != BatchAction::Delete || time(&present.modified) <= time(&seen.modified);
        }

        let is_recorded = matches!(present.state, None | Some(EntryState::Ok));
        let has_hashes = is_recorded && seen.blake3.is_some() && present.blake3.is_some();
        seen.size == present.size
            && if has_hashes { seen.blake3 == present.blake3 } else { seen.modified == present.modified }
    }

    /// The tree is listed first, so a file that is saved into it meanwhile stays.
    fn delete(&mut self, top: BucketPath, is_folder: bool) -> Result<()> {
        let bucket = self.files.buckets.bucket(self.name)?;
        let mut folders = Vec::from_iter(is_folder.then(|| top.clone()));
        let mut paths = vec![top.clone()];
        while let Some(folder) = folders.pop() {
            let fs = bucket.fs()?;
            bucket.check_access(self.caller, &fs, &folder, Action::Read)?;
            let listed = fs.list(&folder).map_err(|e| Error::cannot("list", self.name, &folder, e))?;
            listed.iter().try_for_each(|found| bucket.check_access(self.caller, &fs, &found.path, Action::Remove))?;
            drop(fs);
            for found in listed {
                self.in_use.expect_untouched(&found)?;
                folders.extend((found.kind == FoundKind::Directory).then(|| found.path.clone()));
                paths.push(found.path);
            }
        }
        self.in_use.expect_free(&top)?;

        for (done, path) in paths.iter().rev().enumerate() {
            match self.files.remove_entry(self.caller, &Conditions::default(), self.name, path) {
                Ok(fate) => self.note(path, &fate),
                Err(error) if done == 0 => return Err(error),
                Err(error) => {
                    let text = format!("only {done} of its {} entries were deleted: {error}", paths.len());
                    return Err(Error::new(Kind::Failed, text).without_hint());
                }
            }
        }
        Ok(())
    }

    fn rename(&mut self, from: &BucketPath, wanted: &[u8], is_folder: bool) -> Result<()> {
        let name = self.name;
        let to = self.target(wanted, is_folder)?;
        if to.as_bytes().starts_with(&[from.as_bytes(), b"/"].concat()) {
            return Err(Error::new(Kind::BadPath, format!("{name}/{from} cannot be moved into itself")));
        }

        let mut folder = BucketPath::ROOT;
        for part in to.components() {
            if self.creates_folders && self.files.kind_at(name, &folder)?.is_none() {
                self.files.make_dir(self.caller, name, &folder)?;
            }
            folder = folder.join(part).map_err(FsError::from)?;
        }

        self.in_use.expect_free(&to)?;
        let fate = self.files.rename_pending(self.caller, name, from, &to)?;
        self.note(&to, &fate);
        Ok(())
    }

    fn target(&self, wanted: &[u8], is_folder: bool) -> Result<BucketPath> {
        let name = self.name;
        let mut to = bucket_path(wanted)?;
        self.files.access.check_access(self.caller, name, &to, Action::Look)?;
        let mut number: u64 = 1;
        while let Some(kind) = self.files.kind_at(name, &to)?.filter(|_| !to.is_root()) {
            match self.action {
                BatchAction::KeepBoth => number += 1,
                BatchAction::Replace if !is_folder && kind != FoundKind::Directory => break,
                BatchAction::Replace => {
                    return Err(Error::new(
                        Kind::NotAFile,
                        format!("only a file can replace a file, so {name}/{to} stays"),
                    ));
                }
                _ => return Err(Error::new(Kind::FileExists, format!("{name}/{to} exists already")).without_hint()),
            }
            to = bucket_path(&numbered(wanted, number, is_folder))?;
        }
        self.changeable(to.as_bytes())
    }

    /// A client knows beforehand whether the bucket keeps versions.
    fn note(&mut self, path: &BucketPath, fate: &Fate) {
        if *fate != Fate::Unversioned {
            self.warnings.extend(fate.warning(self.name, path));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::numbered;

    #[test]
    fn the_number_stands_before_the_extension_of_a_file() {
        for (path, is_folder, expected) in [
            ("a.b/c.txt", false, "a.b/c (2).txt"),
            ("a.b/c", false, "a.b/c (2)"),
            ("a/.rc", false, "a/.rc (2)"),
            ("v1.2", true, "v1.2 (2)"),
        ] {
            assert_eq!(numbered(path.as_bytes(), 2, is_folder), expected.as_bytes());
        }
    }
}
