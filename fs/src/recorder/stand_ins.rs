//! An entry that cannot get its recorded owner, ACL or mode on this machine stands in for one that has them. Puts, snapshots and
//! other machines get the recorded ones, until a program changes them.

use super::Recorder;
use crate::change::{ChangeSink, Row};
use crate::error::FsResult;
use crate::inode::Inode;
use crate::intent::At;
use crate::metadata::{Applied, Closing, Metadata};
use crate::stat::{Id, Kind, Stat};
use crate::table;
use borsh::{BorshDeserialize, BorshSerialize};
use parking_lot::Mutex;
use std::collections::VecDeque;
use std::ops::ControlFlow;
use std::os::fd::BorrowedFd;

const PREFIX: &[u8] = b"Rights";
/// An editor gives the name to its new file at once.
const MOST_VACATED: usize = 1024;

/// What a recorder has in memory about its stand-ins.
#[derive(Debug, Default)]
pub(crate) struct StandIns {
    /// Whether the table may have any. `None` until that is looked up.
    are_there: Mutex<Option<bool>>,
    /// The names that stand-ins have left last, newest first.
    vacated: Mutex<VecDeque<(At, StandIn)>>,
}

/// A row of the table. Both sides have only an owner, a group, a mode and ACLs.
#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct StandIn {
    recorded: Metadata,
    /// What the disk has got instead.
    given: Metadata,
}

fn key(id: Id) -> Vec<u8> {
    [PREFIX, &id.0.to_be_bytes()].concat()
}

/// The recorded value of something that is still as it was given.
fn unless_changed<T: PartialEq>(now: T, given: T, recorded: T) -> T {
    if now == given { recorded } else { now }
}

impl StandIn {
    fn of(recorded: &Metadata, given: &Metadata) -> Option<StandIn> {
        let access = |metadata: &Metadata| Metadata::default().with_access_of(metadata);
        Some(StandIn { recorded: access(recorded), given: access(given) }).filter(|it| it.recorded != it.given)
    }

    fn stat(&self, now: Stat) -> Stat {
        let StandIn { recorded, given } = self;
        Stat {
            uid: unless_changed(now.uid, given.uid, recorded.uid),
            gid: unless_changed(now.gid, given.gid, recorded.gid),
            mode: unless_changed(now.mode, given.mode, recorded.mode),
            ..now
        }
    }

    fn metadata(&self, now: Metadata) -> Metadata {
        let StandIn { recorded, given } = self;
        // A wider mode is safe only together with the accounts that it is meant for.
        if recorded.has_accounts_of(given) {
            return now;
        }
        let access = Metadata {
            uid: unless_changed(now.uid, given.uid, recorded.uid),
            gid: unless_changed(now.gid, given.gid, recorded.gid),
            mode: unless_changed(now.mode, given.mode, recorded.mode),
            ..if now.acls().eq(given.acls()) { recorded.clone() } else { now.clone() }
        };
        now.with_access_of(&access)
    }
}

/// As [`Recorder::as_recorded`], for a bucket that is not open.
pub(crate) fn as_recorded(sink: &dyn ChangeSink, id: Id, found: Metadata) -> FsResult<Metadata> {
    let Some(row) = sink.row(&key(id))? else { return Ok(found) };
    Ok(table::decode::<StandIn>(&row)?.metadata(found))
}

impl Recorder {
    pub(crate) fn has_stand_ins(&self) -> FsResult<bool> {
        let mut are_there = self.stand_ins.are_there.lock();
        if are_there.is_none() {
            let mut has_row = false;
            self.stream.sink().rows(PREFIX, &mut |_, _| {
                has_row = true;
                ControlFlow::Break(())
            })?;
            *are_there = Some(has_row);
        }
        Ok(*are_there == Some(true))
    }

    fn stand_in(&self, id: Id) -> FsResult<Option<StandIn>> {
        if !self.has_stand_ins()? {
            return Ok(None);
        }
        Ok(self.stream.row(&key(id))?.map(|row| table::decode(&row)).transpose()?)
    }

    pub(crate) fn set_stand_in(&self, id: Id, new: Option<StandIn>) -> FsResult<()> {
        if self.stand_in(id)? != new {
            let row = new.map_or_else(|| Ok(table::delete(key(id))), |new| table::set(key(id), &new))?;
            *self.stand_ins.are_there.lock() = Some(true);
            self.stream.note(vec![row]);
            self.stream.touched.add([&table::inode_key(id)[..]]);
        }
        Ok(())
    }

    /// The metadata that snapshots and other machines get for an inode that has `found` on this disk.
    pub(crate) fn as_recorded(&self, id: Id, found: Metadata) -> FsResult<Metadata> {
        let Some(stand_in) = self.stand_in(id)? else { return Ok(found) };
        Ok(stand_in.metadata(found))
    }

    /// The attributes that the log gets for it.
    pub(crate) fn as_stated(&self, id: Id, found: &Stat) -> FsResult<Stat> {
        Ok(self.stand_in(id)?.map_or(*found, |stand_in| stand_in.stat(*found)))
    }

    /// Give an entry its metadata, and let it stand in for the rest.
    pub(crate) fn give(&self, fd: BorrowedFd<'_>, wanted: &Metadata, closing: Closing) -> FsResult<Applied> {
        let applied = wanted.give(fd, closing)?;
        let stat = Stat::of_fd(fd)?;
        let id = self.inodes.id_of(&stat);
        let lacks_accounts = applied.lacks_owner || applied.lacks_group || applied.lacks_xattrs;
        if lacks_accounts {
            self.stand_in_for(id, wanted, &Metadata::readable(fd, &stat, id)?)?;
        } else if closing.is_of_copy() {
            self.set_stand_in(id, None)?;
        }
        Ok(applied)
    }

    /// Let an inode that has `found` on this disk stand in for one with `recorded`.
    pub(crate) fn stand_in_for(&self, id: Id, recorded: &Metadata, found: &Metadata) -> FsResult<()> {
        self.set_stand_in(id, StandIn::of(recorded, found))
    }

    /// Call this before a file leaves its name.
    pub(crate) fn note_vacated(&self, at: At, file: &Inode) -> FsResult<()> {
        if let Some(stand_in) = self.stand_in(file.id)?.filter(|_| file.kind == Kind::File) {
            let mut vacated = self.stand_ins.vacated.lock();
            vacated.push_front((at, stand_in));
            vacated.truncate(MOST_VACATED);
        }
        Ok(())
    }

    /// The rights of the file that had this name before. An entry with a recorded owner does not inherit them.
    pub(crate) fn of_predecessor(&self, at: &At, entry: &Inode) -> FsResult<Option<StandIn>> {
        let has_own = self.stand_in(entry.id)?.is_some_and(|own| own.recorded.uid != own.given.uid);
        let mut vacated = self.stand_ins.vacated.lock();
        let last = vacated.iter().find(|(other, _)| other == at).map(|(_, stand_in)| stand_in.clone());
        vacated.retain(|(other, _)| other != at);
        drop(vacated);
        let Some(StandIn { recorded, given }) = last.filter(|_| entry.kind == Kind::File && !has_own) else {
            return Ok(None);
        };

        // The recorded mode needs the recorded ACL, which many programs do not copy.
        let found = Metadata::readable(entry.fd()?, &entry.stat()?, entry.id)?;
        Ok(StandIn::of(&recorded, &Metadata { uid: given.uid, gid: given.gid, mode: given.mode, ..found }))
    }

    /// Call this when a program has set or removed an ACL. Without one, the recorded mask must not go to the group.
    pub(crate) fn follow_acl(&self, entry: &Inode) -> FsResult<()> {
        let Some(StandIn { recorded, .. }) = self.stand_in(entry.id)? else { return Ok(()) };
        let found = Metadata::readable(entry.fd()?, &entry.stat()?, entry.id)?;
        if recorded.access_acl().is_none() || found.access_acl().is_some() {
            return Ok(());
        }
        let Stat { uid, gid, .. } = self.as_stated(entry.id, &entry.stat()?)?;
        self.stand_in_for(entry.id, &Metadata { uid, gid, ..found.clone() }, &found)
    }

    /// What a new entry inherits from its folder: the recorded group, if that passes its group on.
    pub(crate) fn of_folder(&self, folder: &Inode, entry: &Inode) -> FsResult<Option<StandIn>> {
        let stated = self.as_stated(folder.id, &folder.stat()?)?;
        if stated.mode & libc::S_ISGID == 0 {
            return Ok(None);
        }
        let given = Metadata::readable(entry.fd()?, &entry.stat()?, entry.id)?;
        Ok(StandIn::of(&Metadata { gid: stated.gid, ..given.clone() }, &given))
    }

    /// The row for an inode that is gone.
    pub(crate) fn forget_stand_in(&self, id: Id) -> FsResult<Option<Row>> {
        Ok(self.stand_in(id)?.map(|_| table::delete(key(id))))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::metadata::ACCESS_LIST;

    fn rights((uid, gid): (u32, u32), mode: u32, acl: Option<&str>) -> Metadata {
        let xattrs = acl.map(|acl| (ACCESS_LIST.into(), acl.into())).into_iter().collect();
        Metadata { uid, gid, mode, xattrs, ..Metadata::default() }
    }

    #[test]
    fn each_right_stays_as_recorded_until_it_is_changed() {
        let (recorded, given) = (rights((1502, 1601), 0o660, Some("hr")), rights((1000, 1000), 0o600, None));
        let stand_in = StandIn::of(&recorded, &given).unwrap();

        assert_eq!(stand_in.metadata(given), recorded);
        assert_eq!(stand_in.metadata(rights((1000, 27), 0o600, None)), rights((1502, 27), 0o660, Some("hr")));
        assert_eq!(stand_in.metadata(rights((1000, 1000), 0o700, None)), rights((1502, 1601), 0o700, Some("hr")));
        assert_eq!(stand_in.metadata(rights((1000, 1000), 0o600, Some("me"))), rights((1502, 1601), 0o660, Some("me")));
        assert_eq!(StandIn::of(&recorded, &recorded), None);
    }

    #[test]
    fn a_snapshot_gets_no_wider_mode_without_its_accounts() {
        let given = rights((0, 0), 0o600, None);
        assert_eq!(StandIn::of(&rights((0, 0), 0o660, None), &given).unwrap().metadata(given.clone()), given);
    }
}
