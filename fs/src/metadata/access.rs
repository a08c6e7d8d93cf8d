//! Decides as the kernel does whether the mode and the ACL of an entry admit an account.

use super::Metadata;
use crate::privilege::groups_of;
use crate::vfs::Caller;

/// The tags of the entries of an ACL, as the kernel encodes it.
const NAMED_USER: u16 = 0x02;
const OWNING_GROUP: u16 = 0x04;
const NAMED_GROUP: u16 = 0x08;
/// Its entries follow a version number.
const HEAD_BYTES: usize = 4;

/// The user and the groups of a process or an account.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Credentials {
    /// The user id.
    pub uid: u32,
    /// All groups, including the primary one.
    pub groups: Vec<u32>,
}

impl Credentials {
    /// Those that a process has now.
    pub fn of_process(process: Caller) -> Self {
        let mut groups = groups_of(process.pid);
        groups.push(process.gid);
        Self { uid: process.uid, groups }
    }
}

impl Metadata {
    /// Whether `who` has these permissions: 4 to read, 2 to write, and 1 to search.
    pub fn permits(&self, who: &Credentials, wanted: u32) -> bool {
        who.uid == 0 || self.permissions_of(who.uid, &|gid| who.groups.contains(&gid), wanted) & wanted == wanted
    }

    fn permissions_of(&self, uid: u32, is_member: &dyn Fn(u32) -> bool, wanted: u32) -> u32 {
        // With an ACL, the bits of the group are its mask.
        let (group, others) = (self.mode >> 3 & 7, self.mode & 7);
        if uid == self.uid {
            return self.mode >> 6 & 7;
        }
        let Some(acl) = self.access_acl().filter(|_| group != 0) else {
            return if is_member(self.gid) { group } else { others };
        };

        let mut of_groups: Option<u32> = None;
        for [tag @ .., low, high, a, b, c, d] in acl.get(HEAD_BYTES..).unwrap_or_default().as_chunks::<8>().0 {
            let (granted, id) = (u32::from(u16::from_le_bytes([*low, *high])), u32::from_le_bytes([*a, *b, *c, *d]));
            let is_of_group = match u16::from_le_bytes(*tag) {
                NAMED_USER if id == uid => return granted & group,
                OWNING_GROUP => is_member(self.gid),
                NAMED_GROUP => is_member(id),
                _ => false,
            };
            // One entry must have all that is wanted.
            if is_of_group && of_groups.is_none_or(|best| best & wanted != wanted) {
                of_groups = Some(granted & group);
            }
        }
        of_groups.unwrap_or(others)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::metadata::ACCESS_LIST;

    /// The permissions of the user 2, who is in the groups 20 and 21, for an entry of the user 1.
    fn may_list(mode: u32, gid: u32, acl: &[(u16, u16, u32)]) -> bool {
        let mut metadata = Metadata { mode, uid: 1, gid, ..Metadata::default() };
        let encode = |(tag, bits, id): &(u16, u16, u32)| {
            [&tag.to_le_bytes()[..], &bits.to_le_bytes(), &id.to_le_bytes()].concat()
        };
        if !acl.is_empty() {
            let entries = acl.iter().flat_map(encode);
            metadata.xattrs.insert(ACCESS_LIST.into(), [2, 0, 0, 0].into_iter().chain(entries).collect());
        }
        metadata.permissions_of(2, &|gid| [20, 21].contains(&gid), 5) & 5 == 5
    }

    #[test]
    fn the_first_class_that_fits_decides() {
        assert_eq!(
            [may_list(0o750, 20, &[]), may_list(0o750, 10, &[]), may_list(0o705, 20, &[])],
            [true, false, false]
        );

        assert!(may_list(0o750, 10, &[(NAMED_USER, 5, 2), (OWNING_GROUP, 0, 0)]));
        assert!(!may_list(0o740, 10, &[(NAMED_USER, 5, 2), (OWNING_GROUP, 0, 0)]));
        assert!(!may_list(0o755, 20, &[(NAMED_USER, 0, 2), (OWNING_GROUP, 5, 0)]));
        assert!(may_list(0o750, 20, &[(OWNING_GROUP, 0, 0), (NAMED_GROUP, 5, 21)]));
        assert!(!may_list(0o755, 20, &[(OWNING_GROUP, 4, 0), (NAMED_GROUP, 1, 21)]));
        assert!(may_list(0o755, 10, &[(NAMED_USER, 0, 3), (OWNING_GROUP, 0, 0)]));
    }
}
