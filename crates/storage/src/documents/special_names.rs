//! The names that programs give to lock files, temporary files and the trash. Lists fold those; the ledger has them all.

/// The beginnings and ends of temporary names.
const TEMPORARY: [(&str, &str); 23] = [
    // Microsoft Office
    ("~$", ""),
    ("~", ".tmp"),
    ("ppt", ".tmp"),
    (".~WR", ""),
    // LibreOffice
    (".~lock.", "#"),
    ("lu", ".tmp"),
    // vim and Emacs
    (".", ".swp"),
    (".", ".swpx"),
    (".", ".swx"),
    (".", ".swo"),
    (".#", ""),
    ("#", "#"),
    ("", "~"),
    // GNOME and KDE
    (".goutputstream-", ""),
    (".", ".kate-swp"),
    // Browsers
    ("", ".crdownload"),
    // File servers and their clients
    (".smbdelete", ""),
    (".fuse_hidden", ""),
    (".nfs0", ""),
    ("._", ""),
    (".syncthing.", ".tmp"),
    (".wizefs-", ""),
    (".~", ".tmp"),
];
const TEMPORARY_NAMES: [&str; 2] = [".DS_Store", "Thumbs.db"];
/// With an empty file of this name, vim tests whether it can write into a folder.
pub(super) const VIM_PROBE: &[u8] = b"4913";
/// SQLite adds these to the name of a database. A journal of another moment corrupts that.
const JOURNAL_SUFFIXES: [&[u8]; 3] = [b"-journal", b"-wal", b"-shm"];
/// The trashes of the freedesktop.org specification, macOS, Samba and Windows.
const TRASHES: [&str; 4] = [".Trash", ".Trashes", ".recycle", "$RECYCLE.BIN"];

pub(super) fn last_name(path: &[u8]) -> &[u8] {
    path.rsplit(|byte| *byte == b'/').next().unwrap_or_default()
}

/// The path of the database, if a decrypted path may be that of its journal.
pub(super) fn database_of(path: &[u8]) -> Option<&[u8]> {
    JOURNAL_SUFFIXES.iter().find_map(|suffix| path.strip_suffix(*suffix))
}

/// Whether the last name of a decrypted path is enough to know a lock file or a temporary file.
pub(crate) fn is_temporary(path: &[u8]) -> bool {
    let name = last_name(path);
    let has_form = |(start, end): &(&str, &str)| {
        name.len() > start.len() + end.len() && name.starts_with(start.as_bytes()) && name.ends_with(end.as_bytes())
    };

    // Excel saves through eight hexadecimal digits, which old versions write without an extension.
    let stem = name.strip_suffix(b".tmp").unwrap_or_default();
    let is_of_excel = stem.len() == 8 && stem.iter().all(|byte| matches!(byte, b'0'..=b'9' | b'A'..=b'F'));
    is_of_excel || TEMPORARY.iter().any(has_form) || TEMPORARY_NAMES.iter().any(|known| known.as_bytes() == name)
}

/// Whether a decrypted path is a folder that only its program may change.
pub(crate) fn is_of_program(path: &[u8]) -> bool {
    matches!(last_name(path), b".git" | b".hg" | b".svn" | b".jj")
}

/// The names under which editors keep the text of a file beside it.
pub(crate) fn companions(name: &[u8]) -> Vec<Vec<u8>> {
    let forms = [(".", ".swp"), (".", ".swo"), (".", ".un~"), (".", ".kate-swp"), ("#", "#"), ("", "~")];
    forms.iter().map(|(start, end)| [start.as_bytes(), name, end.as_bytes()].concat()).collect()
}

/// Whether a decrypted path is a trash at the top of its bucket, or is in one.
pub(crate) fn is_in_trash(path: &[u8]) -> bool {
    let top = path.split(|byte| *byte == b'/').next().unwrap_or_default();
    let is_of_user =
        top.strip_prefix(b".Trash-").is_some_and(|uid| !uid.is_empty() && uid.iter().all(u8::is_ascii_digit));
    is_of_user || TRASHES.iter().any(|trash| trash.as_bytes() == top)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_litter_of_programs_is_known_and_documents_are_not() {
        for name in ["a/~$port.docx", "~WRD0001.tmp", ".~lock.a.odt#", "lu41x2.tmp", ".a.swp", "a~", "0A1B2C3D.tmp"] {
            assert!(is_temporary(name.as_bytes()), "{name}");
        }
        for name in ["report.docx", "~", "~$a/b", "notes.tmp", "lunch.odt", "lab-journal", "#1", ".profile"] {
            assert!(!is_temporary(name.as_bytes()), "{name}");
        }
    }

    #[test]
    fn a_trash_is_at_the_top() {
        let paths = [".Trash-1000/files/a", ".Trash/0/files/a", ".recycle", ".Trash-", ".Trash-old/a", "a/.Trash-0/b"];
        assert_eq!(paths.map(|path| is_in_trash(path.as_bytes())), [true, true, true, false, false, false]);
    }
}
