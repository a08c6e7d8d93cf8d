//! The kernel's table of mounts. Reading it sends no request to any file system.

use rustix::fs::makedev;
use std::ffi::OsString;
use std::os::unix::ffi::OsStringExt;
use std::path::{Path, PathBuf};

/// A line of `/proc/self/mountinfo`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MountEntry {
    /// Where it is mounted now. This changes when a folder above it is renamed.
    pub mountpoint: PathBuf,
    /// The bucket, if it is a mount of wizefs, alive or dead.
    pub bucket: Option<String>,
    /// Its type, such as `ext4`.
    pub file_system: String,
    /// What is mounted, such as `/dev/sda1`.
    pub source: PathBuf,
    /// Mounts of one file system, as `mount --bind` makes them, differ in this number.
    pub(super) id: u64,
    parent: u64,
    /// The number of its device. Some file systems make one up.
    pub device: u64,
    is_fuse: bool,
}

/// All mounts that this process sees. Of several at one place, the topmost is the last.
///
/// # Errors
/// `/proc/self/mountinfo` cannot be read.
pub fn mount_table() -> std::io::Result<Vec<MountEntry>> {
    Ok(parse_mount_table(&std::fs::read("/proc/self/mountinfo")?))
}

/// The mounts in a text with the format of `/proc/self/mountinfo`.
pub fn parse_mount_table(text: &[u8]) -> Vec<MountEntry> {
    text.split(|byte| *byte == b'\n').filter_map(parse).collect()
}

/// The mount to which a path without symbolic links leads. Mounts that others cover do not count.
pub fn mount_holding<'t>(table: &'t [MountEntry], path: &Path) -> Option<&'t MountEntry> {
    let on_path: Vec<&MountEntry> = table.iter().filter(|entry| path.starts_with(&entry.mountpoint)).collect();
    let parent_of = |entry: &MountEntry| {
        let is_listed = entry.parent != entry.id && on_path.iter().any(|other| other.id == entry.parent);
        is_listed.then_some(entry.parent)
    };

    let mut reached: Option<&MountEntry> = None;
    // The table is not read at one moment and the kernel reuses ids, so the parents can form a cycle.
    for _ in &on_path {
        let parent = reached.map(|entry| entry.id);
        let children = on_path.iter().rev().filter(|entry| parent_of(entry) == parent);
        // A lookup enters the first mount on its way.
        match children.min_by_key(|entry| entry.mountpoint.as_os_str().len()) {
            Some(child) => reached = Some(child),
            None => break,
        }
    }
    reached
}

/// The FUSE mounts below a folder without symbolic links. Those in a mount of wizefs that covers the folder do not count.
pub fn fuse_mounts_in<'t>(table: &'t [MountEntry], folder: &Path) -> Vec<&'t MountEntry> {
    let cover = table.iter().rfind(|entry| entry.mountpoint == folder && entry.bucket.is_some()).map(|entry| entry.id);
    let is_below = |entry: &MountEntry| entry.mountpoint.starts_with(folder) && entry.mountpoint != folder;
    table.iter().filter(|entry| entry.is_fuse && is_below(entry) && Some(entry.parent) != cover).collect()
}

/// The mount that programs see at `path` itself.
pub(super) fn top_at(path: &Path) -> Option<MountEntry> {
    mount_holding(&mount_table().ok()?, path).filter(|entry| entry.mountpoint == path).cloned()
}

fn parse(line: &[u8]) -> Option<MountEntry> {
    let text = |field| std::str::from_utf8(field).ok();
    let mut fields = line.split(|byte| *byte == b' ');
    let id = text(fields.next()?)?.parse().ok()?;
    let parent = text(fields.next()?)?.parse().ok()?;
    let (major, minor) = text(fields.next()?)?.split_once(':')?;
    let device = makedev(major.parse().ok()?, minor.parse().ok()?);
    let mountpoint = unescape(fields.nth(1)?);
    let mut last = fields.skip_while(|field| *field != b"-").skip(1);
    let kind = last.next()?;
    let is_ours = kind == b"fuse.wizefs";
    let source = last.next()?;
    let bucket = is_ours.then(|| String::from_utf8_lossy(source).trim_start_matches("wizefs:").to_owned());
    let (file_system, source) = (String::from_utf8_lossy(kind).into_owned(), unescape(source));
    Some(MountEntry { mountpoint, bucket, file_system, source, id, parent, device, is_fuse: kind.starts_with(b"fuse") })
}

/// mountinfo writes space, tab, newline and backslash as three octal digits.
fn unescape(field: &[u8]) -> PathBuf {
    let mut bytes = Vec::with_capacity(field.len());
    let mut rest = field;
    while let Some((first, tail)) = rest.split_first() {
        let octal = (*first == b'\\')
            .then(|| std::str::from_utf8(tail.get(..3)?).ok())
            .flatten()
            .and_then(|digits| u8::from_str_radix(digits, 8).ok());
        bytes.push(octal.unwrap_or(*first));
        rest = if octal.is_some() { &tail[3..] } else { tail };
    }
    PathBuf::from(OsString::from_vec(bytes))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_covered_mount_holds_no_path() {
        let mounts =
            [(5, 1, "/"), (6, 5, "/srv/docs"), (7, 5, "/srv"), (9, 8, "/data"), (8, 5, "/data"), (2, 8, "/data/a")];
        let table = mounts.map(|(id, parent, at)| MountEntry {
            mountpoint: at.into(),
            bucket: None,
            file_system: String::new(),
            source: PathBuf::new(),
            is_fuse: false,
            id,
            parent,
            device: 0,
        });

        for (path, id) in [("/srv/docs", 7), ("/data", 9), ("/data/a/b", 9), ("/database", 5)] {
            assert_eq!(mount_holding(&table, Path::new(path)).unwrap().id, id, "{path}");
        }
        assert_eq!(mount_holding(&table[..2], Path::new("/srv/docs/a")).unwrap().id, 6);
    }

    #[test]
    fn a_reused_id_does_not_cause_an_endless_search() {
        let table = parse_mount_table(b"5 1 0:1 / / - ext4 a\n6 5 0:2 / /a - ext4 b\n5 6 0:3 / /a/b - ext4 c\n");
        assert_eq!(mount_holding(&table, Path::new("/a/b")), Some(&table[2]));
    }

    #[test]
    fn mountinfo_is_understood() {
        let disk = parse(b"36 35 98:0 / /mnt\\040two rw,noatime master:1 - ext3 /dev/root rw").unwrap();
        assert_eq!(
            disk,
            MountEntry {
                mountpoint: "/mnt two".into(),
                bucket: None,
                file_system: "ext3".into(),
                source: "/dev/root".into(),
                is_fuse: false,
                id: 36,
                parent: 35,
                device: makedev(98, 0)
            }
        );
        let ours = parse(b"40 35 0:50 / /home/me/docs rw - fuse.wizefs wizefs:docs rw,user_id=0").unwrap();
        assert_eq!((ours.mountpoint.to_str(), ours.bucket.as_deref()), (Some("/home/me/docs"), Some("docs")));
        assert_eq!((parse(b""), parse(b"odd line")), (None, None));
        assert_eq!(unescape(b"a\\134b\\01"), PathBuf::from("a\\b\\01"));
    }
}
