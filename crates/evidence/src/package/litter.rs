//! The files that systems and programs add when somebody looks at a folder. Their case does not count.

use super::names::MAX_NAME;
use std::collections::HashSet;

const FILES: [&str; 8] =
    [".dropbox", ".ds_store", ".localized", "icon\r", "thumbs.db", "ehthumbs.db", "desktop.ini", ".directory"];
/// Beginnings and ends of names: attributes from macOS and Windows, and the locks of LibreOffice, Microsoft Office and Vim.
const PATTERNS: [(&str, &str); 7] = [
    ("._", ""),
    ("", ":zone.identifier"),
    ("", "\u{f03a}zone.identifier"),
    (".~lock.", "#"),
    ("~$", ""),
    (".", ".swp"),
    (".", ".swo"),
];
/// What a stick or a NAS gets.
const FOLDERS: [&str; 8] = [
    ".appledouble",
    ".fseventsd",
    ".spotlight-v100",
    ".temporaryitems",
    ".trashes",
    "$recycle.bin",
    "@eadir",
    "system volume information",
];
/// The Finder's folder in an archive.
const ATTRIBUTES: &str = "__macosx";

fn is_system_file(name: &str) -> bool {
    FILES.contains(&name) || PATTERNS.iter().any(|(start, end)| name.starts_with(start) && name.ends_with(end))
}

/// Whether a system may overwrite or drop a file or folder with this name.
pub(super) fn is_system_name(name: &str) -> bool {
    let name = name.to_ascii_lowercase();
    is_system_file(&name) || FOLDERS.contains(&name.as_str()) || name == ATTRIBUTES
}

/// Whether a path that is not signed is litter. Like a folder's path, each of the package's `folders` ends with a slash.
pub(super) fn is_litter(path: &str, folders: &HashSet<&str>) -> bool {
    // Programs cut a long name and drop control characters, which may leave a signed name.
    let is_long = path.split('/').any(|name| name.chars().count() > MAX_NAME);
    if is_long || path.strip_suffix('\r').unwrap_or(path).contains(|letter: char| letter.is_ascii_control()) {
        return false;
    }

    let known = path.rmatch_indices('/').map(|(at, _)| at + 1).find(|end| folders.contains(&path[..*end]));
    let rest = path[known.unwrap_or(0)..].to_ascii_lowercase();

    match rest.split_once('/') {
        None => is_system_file(&rest),
        Some((ATTRIBUTES, below)) => {
            below.rsplit('/').next().is_some_and(|name| name.is_empty() || is_system_file(name))
        }
        Some((folder, _)) => FOLDERS.contains(&folder),
    }
}
