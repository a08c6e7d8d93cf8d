//! Keeps recovery files out of the folders of backups, where whoever finds the disk would have the key too.

use crate::recovery::Recovery;
use crate::settings::{Address, Settings};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_datadir::root::Root;

/// A larger file is not read in the search for a recovery file, in bytes.
const MOST_BYTES: u64 = 16 << 10;

/// A path without links, even if its end does not exist yet.
pub fn resolved(path: &Path) -> PathBuf {
    let resolve = |above: &Path| Some(above.canonicalize().ok()?.join(path.strip_prefix(above).ok()?));
    path.ancestors().find_map(resolve).unwrap_or_else(|| path.to_owned())
}

fn inside(file: &Path, backup: &Path) -> Error {
    let text = format!("the recovery file {} would be inside the backup {}", file.display(), backup.display());
    Error::new(Kind::Usage, text).hint("keep it in another place, because whoever finds the backup could use it")
}

/// Refuse a place for a recovery file of either kind inside a backup of this root, or inside the one that is being added.
pub fn check_recovery_place(root: &Root, file: &Path, added: Option<&Address>) -> Result<()> {
    // If the file is a link, writing may replace it or follow it.
    let own_place = file.parent().map(|folder| resolved(folder).join(file.file_name().unwrap_or_default()));
    let places = [own_place.unwrap_or_default(), resolved(file)];

    let known = Settings::readable(root).into_iter().filter_map(|settings| settings.address().ok());
    for address in known.chain(added.cloned()) {
        if let Address::Folder(backup) = address
            && places.iter().any(|place| place.starts_with(resolved(&backup)))
        {
            return Err(inside(file, &backup));
        }
    }
    Ok(())
}

/// The folder of a backup whose disk also has this recovery file.
pub fn backup_beside(root: &Root, file: &Path) -> Option<PathBuf> {
    Settings::readable(root).into_iter().find_map(|settings| match settings.address() {
        Ok(Address::Folder(backup)) if are_together_elsewhere(file, &backup, root.path()) => Some(backup),
        _ => None,
    })
}

/// Whether a file and a backup are on one file system. That of the data directory does not count, because it has the keys anyway.
fn are_together_elsewhere(file: &Path, backup: &Path, data_directory: &Path) -> bool {
    let device = |path: &Path| path.metadata().ok().map(|found| found.dev());
    device(file).is_some_and(|own| device(backup) == Some(own) && device(data_directory) != Some(own))
}

fn entries_of(folder: &Path) -> impl Iterator<Item = std::fs::DirEntry> + use<> {
    std::fs::read_dir(folder).into_iter().flatten().flatten()
}

/// Refuse a folder for a backup that has the recovery file `own`, or that of an encrypted bucket. The folder may be a whole disk, so the
/// search ends with its direct subfolders.
pub fn check_backup_place(address: &Address, own: &Recovery) -> Result<()> {
    let Address::Folder(backup) = address else { return Ok(()) };
    let subfolders = entries_of(backup).filter(|entry| entry.file_type().is_ok_and(|kind| kind.is_dir()));
    let entries = entries_of(backup).chain(subfolders.flat_map(|folder| entries_of(&folder.path())));

    let small = entries.filter(|entry| entry.metadata().is_ok_and(|it| it.is_file() && it.len() <= MOST_BYTES));
    let is_recovery_file = |file: &PathBuf| {
        Recovery::read(file).is_ok_and(|found| found.has_key_of(own))
            || wizefs_datadir::recovery_key::load(file).is_ok()
    };
    small.map(|entry| entry.path()).find(is_recovery_file).map_or(Ok(()), |file| Err(inside(&file, backup)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_shared_disk_other_than_the_data_directorys_counts() {
        let folder = tempfile::tempdir().unwrap();
        // Every machine has this second file system.
        let (here, there) = (folder.path(), Path::new("/proc"));
        assert!(are_together_elsewhere(here, here, there));
        assert!(!are_together_elsewhere(here, here, here));
        assert!(!are_together_elsewhere(here, there, there));
        assert!(!are_together_elsewhere(&here.join("missing"), &here.join("away"), there));
    }
}
