//! Decides as the kernel does what an account may do at a path. Routes and the history mount use the same rules.

use wizefs_fs::{Credentials, Metadata};

const READ: u32 = 4;
const WRITE: u32 = 2;
const SEARCH: u32 = 1;
/// In such a folder, only the owner of an entry or of the folder may remove it.
const STICKY: u32 = 0o1000;

/// What a caller wants to do at a path.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Action {
    /// Learn whether something is there, and its size and times.
    Look,
    /// Read a file, or list a folder.
    Read,
    /// Read it without knowing its path, as in a search or in the log. So each folder above it must be readable too.
    Find,
    /// Change the content or the time of an entry, or create it with the folders that it needs.
    Write,
    /// Remove an entry or move it away, or put another one under its name.
    Remove,
    /// Change the mode, the group or the ACL of an entry.
    Own,
}

/// The permission bits that are needed on the way to an entry, and on the entry itself.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Permission {
    pub(crate) of_folders: u32,
    pub(crate) of_entry: u32,
}

impl Permission {
    pub(crate) fn on_entry(of_entry: u32) -> Permission {
        Permission { of_folders: SEARCH, of_entry }
    }

    /// What an action needs of the entry itself, which may be a folder, and of the folders on its way.
    pub(crate) fn of(action: Action, is_folder: bool) -> Permission {
        let search = if is_folder { SEARCH } else { 0 };
        match action {
            Action::Look | Action::Remove | Action::Own => Permission::on_entry(0),
            Action::Read => Permission::on_entry(READ | search),
            Action::Find => Permission { of_folders: READ | SEARCH, of_entry: READ | search },
            Action::Write => Permission::on_entry(WRITE | search),
        }
    }

    /// What an entry that is gone needs of its nearest surviving folder.
    pub(crate) fn on_folder_above(self) -> Permission {
        Permission { of_entry: self.of_entry & READ | self.of_folders, ..self }
    }
}

/// The permissions along a path.
#[derive(Debug, Clone, Default)]
pub struct Way {
    /// The folders above it that exist, from the top folder on.
    pub folders: Vec<Metadata>,
    /// What is at the path.
    pub entry: Option<Metadata>,
    pub is_folder: bool,
}

impl Way {
    /// Whether `who` has these permissions on the folders, and on the entry if there is one.
    pub(crate) fn permits(&self, who: &Credentials, wanted: Permission) -> bool {
        self.folders.iter().all(|folder| folder.permits(who, wanted.of_folders))
            && self.entry.iter().all(|entry| entry.permits(who, wanted.of_entry))
    }

    /// The way to the nearest folder above the path.
    pub(crate) fn above(mut self) -> Way {
        Way { entry: self.folders.pop(), folders: self.folders, is_folder: true }
    }

    /// Whether `who` may do this. If nothing is at the path, reading is allowed where it would learn that.
    pub fn allows(&self, who: &Credentials, action: Action) -> bool {
        let owns = |entry: &Metadata| who.uid == 0 || who.uid == entry.uid;
        let folder = self.folders.last();
        let may_change_folder = folder.is_some_and(|folder| folder.permits(who, WRITE | SEARCH));

        let has_more = match (action, &self.entry) {
            (Action::Look | Action::Read | Action::Find, _) | (Action::Write, Some(_)) => true,
            (Action::Write | Action::Remove | Action::Own, None) => may_change_folder,
            (Action::Own, Some(entry)) => owns(entry),
            (Action::Remove, Some(entry)) => {
                let is_protected = folder.is_some_and(|folder| folder.mode & STICKY != 0 && !owns(folder));
                may_change_folder && (owns(entry) || !is_protected)
            }
        };
        has_more && self.permits(who, Permission::of(action, self.is_folder))
    }
}

#[cfg(test)]
mod tests {
    use super::Action::Find;
    use super::Action::Look;
    use super::Action::Own;
    use super::Action::Read;
    use super::Action::Remove;
    use super::Action::Write;
    use super::*;

    const ANN: u32 = 1;
    const BOB: u32 = 2;
    const STAFF: u32 = 20;

    /// What Ann of the staff may do at a path. Each folder and the file have an owner and a mode, and belong to the staff.
    fn allowed(folders: &[(u32, u32)], file: Option<(u32, u32)>) -> Vec<Action> {
        let metadata = |&(uid, mode): &(u32, u32)| Metadata { uid, mode, gid: STAFF, ..Metadata::default() };
        let way = Way {
            folders: folders.iter().map(metadata).collect(),
            entry: file.as_ref().map(metadata),
            is_folder: false,
        };
        let ann = Credentials { uid: ANN, groups: vec![STAFF] };
        [Look, Read, Find, Write, Remove, Own].into_iter().filter(|action| way.allows(&ann, *action)).collect()
    }

    #[test]
    fn the_file_decides_about_its_content_and_the_folder_about_its_name() {
        assert_eq!(allowed(&[(BOB, 0o770)], Some((BOB, 0o600))), [Look, Remove]);
        assert_eq!(allowed(&[(BOB, 0o750)], Some((BOB, 0o660))), [Look, Read, Find, Write]);
        assert_eq!(allowed(&[(BOB, 0o750)], Some((ANN, 0o400))), [Look, Read, Find, Own]);
        assert_eq!(allowed(&[(BOB, 0o750)], None), [Look, Read, Find]);
        assert_eq!(allowed(&[(BOB, 0o730)], None), [Look, Read, Write, Remove, Own]);
    }

    #[test]
    fn each_folder_on_the_way_counts() {
        assert_eq!(allowed(&[(BOB, 0o700), (ANN, 0o777)], Some((ANN, 0o666))), []);
        assert_eq!(allowed(&[(BOB, 0o707), (ANN, 0o777)], None), []);
        assert_eq!(allowed(&[(BOB, 0o710), (BOB, 0o750)], Some((BOB, 0o640))), [Look, Read]);
    }

    #[test]
    fn a_sticky_folder_protects_the_files_of_others() {
        assert_eq!(allowed(&[(BOB, 0o1770)], Some((BOB, 0o600))), [Look]);
        assert_eq!(allowed(&[(BOB, 0o1770)], Some((ANN, 0))), [Look, Remove, Own]);
        assert_eq!(allowed(&[(ANN, 0o1770)], Some((BOB, 0o600))), [Look, Remove]);
    }
}
