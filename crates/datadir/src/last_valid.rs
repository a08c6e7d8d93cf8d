//! `FILE.last-valid`: a copy of a small file of the root, which is used while that file is damaged.

use crate::atomic_file::replace_file;
use parking_lot::Mutex;
use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

/// Keeps an older content from replacing a newer one.
static WRITING: Mutex<()> = Mutex::new(());

pub fn copy_of(file: &Path) -> PathBuf {
    file.with_added_extension("last-valid")
}

/// Remember the valid content of a file, or that it has none.
pub fn keep(file: &Path, content: Option<&[u8]>) {
    let _writing = WRITING.lock();
    update(&copy_of(file), content);
}

/// Read a file. If it is valid, update its copy. If it is damaged, return the copy instead, unless that is missing or damaged too.
pub fn read(file: &Path, is_valid: fn(&[u8]) -> bool) -> io::Result<Option<Vec<u8>>> {
    let _writing = WRITING.lock();
    let copy = copy_of(file);

    match read_if_present(file)? {
        Some(damaged) if !is_valid(&damaged) => match read_if_present(&copy)? {
            Some(last) if is_valid(&last) => Ok(Some(last)),
            _ => Ok(Some(damaged)),
        },
        content => {
            update(&copy, content.as_deref());
            Ok(content)
        }
    }
}

fn read_if_present(path: &Path) -> io::Result<Option<Vec<u8>>> {
    match fs::read(path) {
        Ok(bytes) => Ok(Some(bytes)),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error),
    }
}

/// Failures are only logged, because alerts and uploads must work on a full or failing disk.
fn update(copy: &Path, content: Option<&[u8]>) {
    if read_if_present(copy).is_ok_and(|kept| kept.as_deref() == content) {
        return;
    }

    if let Some(bytes) = content {
        match replace_file(copy, bytes, 0o600) {
            Ok(()) => return,
            Err(error) => tracing::debug!(%error, "cannot write {}", copy.display()),
        }
    }

    // An outdated copy could bring back a removed token or command.
    if copy.exists()
        && let Err(error) = fs::remove_file(copy)
    {
        tracing::warn!(%error, "{} is out of date, and cannot be removed", copy.display());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read_after(file: &Path, content: &str) -> String {
        fs::write(file, content).unwrap();
        String::from_utf8(read(file, |bytes| bytes.starts_with(b"valid")).unwrap().unwrap()).unwrap()
    }

    #[test]
    fn the_last_valid_content_replaces_a_damaged_one() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("a.conf");
        assert_eq!(read_after(&file, "damaged"), "damaged");
        assert_eq!(read_after(&file, "valid 1"), "valid 1");
        assert_eq!(read_after(&file, "valid 2"), "valid 2");
        assert_eq!(read_after(&file, "damaged"), "valid 2");

        fs::write(copy_of(&file), "damaged too").unwrap();
        assert_eq!(read_after(&file, "damaged"), "damaged");
    }

    #[test]
    fn a_removed_file_takes_its_copy_along() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("a.conf");
        read_after(&file, "valid");

        fs::remove_file(&file).unwrap();
        assert_eq!(read(&file, |_| true).unwrap(), None);
        assert!(!copy_of(&file).exists());
    }

    #[test]
    fn a_copy_that_cannot_be_updated_is_not_used() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("a.conf");
        read_after(&file, "valid 1");

        fs::create_dir(copy_of(&file).with_added_extension("tmp")).unwrap();
        keep(&file, Some(b"valid 2"));
        assert_eq!(read_after(&file, "damaged"), "damaged");
    }
}
