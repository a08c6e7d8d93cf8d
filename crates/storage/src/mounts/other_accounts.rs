//! Whether other accounts keep their access to a folder when it is mounted over itself.
//!
//! A node of root keeps all of it. The mount of another node admits other accounts only if `/etc/fuse.conf` allows that, and they
//! cannot create files in it, because the node cannot make them the owner. Without that permission it keeps root out too.
//! That is only a warning, because a refusal would hit every folder of an ordinary user.

use crate::catalog::mountpoint::{may_allow_other, real};
use std::collections::VecDeque;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{BucketName, pasted};

const WRITE: u32 = 0o2;
const SEARCH: u32 = 0o1;
/// How many entries are read in the search for a subfolder that others may write to, so that a large tree does not delay its mount.
const MOST_ENTRIES: usize = 10_000;
const NEEDS_ROOT: &str = "they can create files there only if the node runs as root";
/// The tags of the entries of an ACL, as the kernel encodes it.
const NAMED_USER: u16 = 0x02;
const OWNING_GROUP: u16 = 0x04;
const NAMED_GROUP: u16 = 0x08;

/// Who may use a folder.
struct Rights {
    uid: u32,
    gid: u32,
    mode: u32,
    /// The tag, the permissions and the id of each entry.
    acl: Vec<(u16, u32, u32)>,
}

impl Rights {
    fn of(folder: &Path) -> Option<Rights> {
        let metadata = folder.metadata().ok()?;
        let mut bytes = vec![0; 64 << 10];
        // Most folders have none.
        let length = rustix::fs::getxattr(folder, "system.posix_acl_access", &mut bytes[..]).unwrap_or(0);
        let decode = |&[tag @ .., low, high, a, b, c, d]: &[u8; 8]| {
            (u16::from_le_bytes(tag), u32::from(u16::from_le_bytes([low, high])), u32::from_le_bytes([a, b, c, d]))
        };
        // The entries follow a version number.
        let entries = bytes.get(size_of::<u32>()..length).unwrap_or_default().as_chunks().0;
        let acl = entries.iter().map(decode).collect();
        Some(Rights { uid: metadata.uid(), gid: metadata.gid(), mode: metadata.mode(), acl })
    }
}

/// The node's account, and the texts of `/etc/passwd` and `/etc/group`.
struct Accounts {
    own: u32,
    passwd: String,
    groups: String,
}

fn rows(table: &str) -> impl Iterator<Item = Vec<&str>> {
    table.lines().map(|line| line.split(':').collect::<Vec<_>>()).filter(|row| row.len() >= 4)
}

impl Accounts {
    fn is_other(&self, uid: u32) -> bool {
        uid != self.own && uid != 0
    }

    /// A group that is not listed may come from a directory service, and have any members.
    fn has_others_in(&self, gid: u32) -> bool {
        let gid = gid.to_string();
        let Some(group) = rows(&self.groups).find(|group| group[2] == gid) else { return true };
        let is_other = |account: &Vec<&str>| account[2].parse().is_ok_and(|uid| self.is_other(uid));
        let is_other_name = |name: &str| rows(&self.passwd).find(|row| row[0] == name).is_none_or(|row| is_other(&row));

        group[3].split(',').any(|name| !name.is_empty() && is_other_name(name))
            || rows(&self.passwd).any(|account| account[3] == gid && is_other(&account))
    }

    /// The permissions that any other account has for one folder.
    fn granted(&self, rights: &Rights) -> u32 {
        let Rights { uid, gid, mode, acl } = rights;
        let of_owner = if self.is_other(*uid) { mode >> 6 } else { 0 };
        let only_group = [(OWNING_GROUP, 0o7, *gid)];
        let entries = if acl.is_empty() { &only_group[..] } else { &acl[..] };
        let of_entries = entries.iter().filter(|(tag, _, id)| match *tag {
            NAMED_USER => self.is_other(*id),
            OWNING_GROUP => self.has_others_in(*gid),
            NAMED_GROUP => self.has_others_in(*id),
            _ => false,
        });
        // With an ACL, the bits of the group are its mask.
        let of_entries = of_entries.fold(0, |all, (_, granted, _)| all | granted) & (mode >> 3);
        (of_owner | of_entries | mode) & 0o7
    }

    /// Whether a mount can take anything from others in the first of these folders. The rest are its parents.
    fn are_affected(&self, folders: &[Rights]) -> bool {
        self.own != 0 && folders.iter().all(|folder| self.granted(folder) & SEARCH != 0)
    }

    /// Why others would lose their access to the first of these folders itself.
    fn obstacle(&self, folders: &[Rights], may_allow_other: bool) -> Option<&'static str> {
        if !self.are_affected(folders) {
            None
        } else if self.granted(folders.first()?) & WRITE != 0 {
            Some(NEEDS_ROOT)
        } else {
            (!may_allow_other).then_some("/etc/fuse.conf lacks the line user_allow_other")
        }
    }

    /// A folder below `top` that others can reach and write to. The search begins with the upper levels.
    fn open_subfolder(&self, top: &Path) -> Option<PathBuf> {
        let (mut folders, mut entries_left) = (VecDeque::from([top.to_owned()]), MOST_ENTRIES);
        while let Some(folder) = folders.pop_front() {
            for entry in std::fs::read_dir(folder).into_iter().flatten().flatten() {
                entries_left = entries_left.checked_sub(1)?;
                if !entry.file_type().is_ok_and(|kind| kind.is_dir()) {
                    continue;
                }
                match Rights::of(&entry.path()).map_or(0, |rights| self.granted(&rights)) {
                    granted if granted & SEARCH == 0 => {}
                    granted if granted & WRITE == 0 => folders.push_back(entry.path()),
                    _ => return Some(entry.path()),
                }
            }
        }
        None
    }
}

/// Refuse to mount a bucket over `folder` if other accounts would lose their access to it.
pub fn check(name: &BucketName, folder: &Path) -> Result<()> {
    // The mount reports a folder that is missing.
    let Some(folders) = real(folder).ancestors().map(Rights::of).collect::<Option<Vec<_>>>() else { return Ok(()) };
    let table = |path: &str| std::fs::read_to_string(path).unwrap_or_default();
    let own = rustix::process::geteuid().as_raw();
    let accounts = Accounts { own, passwd: table("/etc/passwd"), groups: table("/etc/group") };
    let why = match accounts.obstacle(&folders, may_allow_other()) {
        Some(why) => why.to_owned(),
        None if accounts.are_affected(&folders) => {
            let Some(open) = accounts.open_subfolder(folder) else { return Ok(()) };
            format!("they may write to {}, but {NEEDS_ROOT}", open.display())
        }
        None => return Ok(()),
    };

    let text = format!("a mount over {} would take away the access of other accounts: {why}", folder.display());
    let hint = format!(
        "if they do not need it: chmod go= {}. To mount it anyway: wizefs mount {name} --in-place",
        pasted(folder)
    );
    Err(Error::new(Kind::Mountpoint, text).hint(hint))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::fs::PermissionsExt;

    const ANN: u32 = 1000;
    const BOB: u32 = 1001;
    const STAFF: u32 = 50;
    const UNLISTED: u32 = 7777;

    fn accounts(own: u32) -> Accounts {
        let passwd = "root:x:0:0:::\nann:x:1000:1000:::\nbob:x:1001:1001:::\n".to_owned();
        let groups = "root:x:0:\nstaff:x:50:ann,bob\nann:x:1000:ann\nbob:x:1001:\n".to_owned();
        Accounts { own, passwd, groups }
    }

    fn folder(uid: u32, gid: u32, mode: u32) -> Rights {
        Rights { uid, gid, mode, acl: Vec::new() }
    }

    #[test]
    fn only_the_permissions_of_other_accounts_count() {
        let with_acl =
            |uid| Rights { acl: vec![(NAMED_USER, 7, uid), (OWNING_GROUP, 0, 0)], ..folder(0, STAFF, 0o750) };
        for (case, rights, granted) in [
            ("a group of her own", folder(ANN, ANN, 0o770), 0),
            ("a group with members", folder(ANN, STAFF, 0o750), 5),
            ("the first group of another", folder(ANN, BOB, 0o770), 7),
            ("an unknown group", folder(ANN, UNLISTED, 0o750), 5),
            ("everybody", folder(ANN, ANN, 0o701), 1),
            ("another owner", folder(BOB, ANN, 0o770), 7),
            ("an ACL for her", with_acl(ANN), 0),
            ("an ACL for another, within its mask", with_acl(BOB), 5),
        ] {
            assert_eq!(accounts(ANN).granted(&rights), granted, "{case}");
        }
    }

    #[test]
    fn an_open_subfolder_counts_if_others_can_reach_it() {
        let top = tempfile::tempdir().unwrap();
        let (above, open) = (top.path().join("above"), top.path().join("above/open"));
        std::fs::create_dir_all(&open).unwrap();
        let accounts = accounts(rustix::process::geteuid().as_raw());

        for (mode_above, mode, is_found) in [(0o755, 0o777, true), (0o700, 0o777, false), (0o755, 0o755, false)] {
            std::fs::set_permissions(&above, std::fs::Permissions::from_mode(mode_above)).unwrap();
            std::fs::set_permissions(&open, std::fs::Permissions::from_mode(mode)).unwrap();
            let expected = is_found.then(|| open.clone());
            assert_eq!(accounts.open_subfolder(top.path()), expected, "{mode_above:o} {mode:o}");
        }
    }

    #[test]
    fn a_mount_is_refused_only_if_somebody_would_lose_access() {
        let is_refused = |own, mode, parent_mode, may_allow_other| {
            let folders = [folder(ANN, ANN, mode), folder(ANN, ANN, parent_mode), folder(0, 0, 0o755)];
            accounts(own).obstacle(&folders, may_allow_other).is_some()
        };
        assert!(is_refused(ANN, 0o755, 0o755, false));
        assert!(!is_refused(ANN, 0o755, 0o755, true));
        assert!(!is_refused(ANN, 0o700, 0o755, false));
        assert!(!is_refused(ANN, 0o777, 0o750, false));
        assert!(is_refused(ANN, 0o777, 0o755, true));
        assert!(!is_refused(0, 0o777, 0o755, true));
    }
}
