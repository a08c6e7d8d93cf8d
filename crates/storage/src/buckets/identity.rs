//! Recognises the backing of a bucket. While its disk is absent, its path may lead to something else, which must not be used.

use super::OpenBuckets;
use super::rights::{RightsAt, top_folder};
use crate::catalog::backing;
use crate::catalog::conf::bucket_id;
use crate::catalog::mountpoint::{self, MountedThere};
use crate::snapshots::Snapshots;
use serde::{Deserialize, Serialize};
use std::ffi::OsStr;
use std::fs::{File, Permissions};
use std::io::ErrorKind;
use std::ops::ControlFlow;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::time::SystemTime;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{BucketKind, BucketName, pasted};
use wizefs_api::warning::{self, Warning};
use wizefs_datadir::registry::BucketConf;
use wizefs_datadir::state_file;
use wizefs_fs::AnyBucket;
use wizefs_fs::vfs::Ino;
use wizefs_fs::vfs::ReadFs;
use wizefs_ledger::{BucketId, TreePath};

/// How many recorded files are looked for in a folder that may be a restored copy. Half of them must be there.
const SAMPLE: usize = 64;

/// The content of `buckets/ORIGIN/backing.json`. It has no device number, because that changes at a reboot.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Identity {
    pub(crate) path: PathBuf,
    pub(crate) inode: u64,
    pub(crate) created: Option<SystemTime>,
    pub(crate) fsid: u64,
    /// Where its file system is mounted.
    pub(crate) disk: PathBuf,
}

impl Identity {
    fn of(folder: &Path) -> Result<Identity> {
        let cannot = |e: std::io::Error| Error::io(Kind::FileMissing, format!("cannot read {}", folder.display()), &e);
        let metadata = std::fs::metadata(folder).map_err(cannot)?;
        let file_system = rustix::fs::statvfs(folder).map_err(|errno| cannot(errno.into()))?;

        Ok(Identity {
            path: folder.to_owned(),
            inode: metadata.ino(),
            // Not every file system has this time.
            created: metadata.created().ok().filter(|time| *time > SystemTime::UNIX_EPOCH),
            fsid: file_system.f_fsid,
            disk: mountpoint::of_disk(&mountpoint::real(folder))?,
        })
    }

    fn is_on_disk_of(&self, other: &Identity) -> bool {
        self.fsid == other.fsid && self.disk == other.disk
    }
}

/// What the path of a backing leads to.
#[derive(Debug, PartialEq, Eq)]
enum Found {
    /// The backing, or a restored copy of it.
    Backing,
    /// A new folder on the same disk, without the files.
    Recreated,
    /// A folder without the files, where no identity was saved.
    Unknown,
    OtherDisk,
    /// Nothing is mounted where the disk of the backing was.
    NoDisk(PathBuf),
}

/// For an adopted folder, a sentence that continues a hint.
pub fn if_moved(conf: &BucketConf) -> String {
    match backing::is_possible(conf) {
        true => format!(". If it was renamed or moved: wizefs mount {} NEW_PATH --in-place", conf.origin),
        false => String::new(),
    }
}

/// The backing of one bucket.
pub struct Backing<'a> {
    buckets: &'a OpenBuckets,
    conf: &'a BucketConf,
}

impl<'a> Backing<'a> {
    pub fn of(buckets: &'a OpenBuckets, conf: &'a BucketConf) -> Backing<'a> {
        Backing { buckets, conf }
    }

    /// Fail with [`Kind::FileMissing`] unless the path leads to the backing.
    pub fn require(&self) -> Result<()> {
        self.judge(self.find()?)
    }

    /// Whether the path leads to a folder of the file system on which the backing's disk is usually mounted.
    pub fn lacks_disk(&self) -> bool {
        matches!(self.find(), Ok(Found::NoDisk(_)))
    }

    /// Whether the path leads to the very folder that a saved identity describes.
    pub fn has_identity(&self, saved: &[u8]) -> bool {
        match (serde_json::from_slice::<Identity>(saved), Identity::of(&self.conf.originpath)) {
            (Ok(known), Ok(present)) => {
                known.created.is_some() && (known.inode, known.created) == (present.inode, present.created)
            }
            _ => false,
        }
    }

    /// Where the disk of a saved identity was mounted, if nothing is mounted there now.
    pub fn absent_disk(saved: &[u8]) -> Result<Option<PathBuf>> {
        // Older versions have saved none.
        let Ok(known) = serde_json::from_slice::<Identity>(saved) else { return Ok(None) };
        Ok((mountpoint::mounted_at(&known.disk)? == MountedThere::Nothing).then_some(known.disk))
    }

    /// Whether entries were added to the folder at its path since the backing was first seen.
    pub(crate) fn has_newer_entries(&self) -> bool {
        let modified = |path: &Path| path.metadata().and_then(|found| found.modified()).ok();
        modified(&self.conf.originpath) > modified(&self.file())
    }

    /// Check the backing before it is opened, and remember it.
    pub(super) fn before_opening(&self) -> Result<()> {
        self.require()?;
        if let Err(error) = self.prepare_replacement() {
            // The disk may be read-only.
            tracing::warn!(bucket = %self.conf.origin, %error, "its top folder may have other permissions than before");
        }
        if let Err(error) = self.remember() {
            // A full disk must not keep the bucket closed. The next opening retries.
            tracing::warn!(bucket = %self.conf.origin, %error, "the identity of its backing is not saved");
        }
        Ok(())
    }

    /// Give a folder that replaces the backing the owner, mode and ACLs of the old one, before a snapshot has the new ones. If those
    /// are unknown, an empty one is closed, because they may have been all that kept other users out.
    pub fn prepare_replacement(&self) -> Result<()> {
        let Backing { buckets, conf } = *self;
        if conf.kind()? != BucketKind::Loopback || conf.importing || buckets.catalog.follows(conf)? {
            return Ok(());
        }
        let (id, folder) = (bucket_id(conf)?, &conf.originpath);
        let created = Identity::of(folder)?.created;
        // A closed folder hides its files too.
        let is_gone = |file: &PathBuf| file.symlink_metadata().is_err_and(|e| e.kind() == ErrorKind::NotFound);
        let files = self.some_files()?;
        let is_empty = !files.is_empty() && files.iter().all(is_gone);
        if !is_empty && self.known().is_none_or(|known| known.created == created) {
            return Ok(());
        }

        let failed = |e: std::io::Error| {
            Error::io(Kind::Failed, format!("cannot set the permissions of {}", folder.display()), &e)
        };
        let top = File::open(folder).map_err(failed)?;
        let past = buckets.ledger.past(&id, &mut |_| ControlFlow::Continue(()))?;
        let rights = past.map(|past| {
            RightsAt::new(buckets, &past, past.end())?.of(buckets, &TreePath::root(), &top_folder(&id, None), None)
        });
        match rights.transpose()?.filter(|rights| rights.is_listed) {
            // An ordinary user cannot set the owner or the group. The entry then gets fewer permissions.
            Some(rights) => rights.metadata.give_to(&top).map(drop).map_err(Error::from),
            None if is_empty && conf.adopted => {
                let mode = top.metadata().map_err(failed)?.mode();
                top.set_permissions(Permissions::from_mode(mode & 0o7770)).map_err(failed)
            }
            None => Ok(()),
        }
    }

    /// Whether the bucket is open, and its path now leads to another folder.
    pub fn is_replaced(&self) -> bool {
        let Some(bucket) = self.buckets.open.lock().get(&self.conf.origin).cloned() else { return false };
        let Some(AnyBucket::Loopback(open)) = bucket.fs_at_once().map(|fs| fs.stored()) else { return false };

        match (open.vfs().getattr(Ino::ROOT), std::fs::metadata(&self.conf.originpath)) {
            (Ok(old), Ok(new)) => (old.stat.dev, old.stat.ino) != (new.dev(), new.ino()),
            _ => true,
        }
    }

    pub fn is_adopted_folder(&self) -> Result<bool> {
        Ok(self.conf.adopted && self.conf.kind()? == BucketKind::Loopback)
    }

    pub(crate) fn file(&self) -> PathBuf {
        self.buckets.catalog.registry.lock().state_dir(&self.conf.origin).join("backing.json")
    }

    pub(crate) fn known(&self) -> Option<Identity> {
        // Without it, the folder is recognised by its files.
        let known: Option<Identity> = state_file::load(&self.file()).unwrap_or_default();
        known.filter(|known| known.path == self.conf.originpath)
    }

    /// Save the identity of what is at its path now.
    pub fn remember(&self) -> Result<()> {
        let present = Identity::of(&self.conf.originpath)?;
        // The disk of the root folder cannot be late.
        let matters = self.is_adopted_folder()?
            || present.disk != mountpoint::of_disk(&mountpoint::real(self.buckets.root.path()))?;
        let known = self.known();
        if let Some(known) = &known
            && known.created.is_some()
            && known.created != present.created
        {
            self.abandon_recovery()?;
        }

        let present = matters.then_some(present);
        if present == known { Ok(()) } else { state_file::save(&self.file(), &present) }
    }

    /// The intents of a crash are about the former backing.
    fn abandon_recovery(&self) -> Result<()> {
        let name = &self.conf.origin;
        if self.conf.kind()? != BucketKind::Loopback || self.buckets.open.lock().contains_key(name) {
            return Ok(());
        }

        let state = self.buckets.catalog.registry.lock().state_dir(name);
        if wizefs_fs::recover::Session::abandon(&state)? {
            self.buckets.note_warnings(
                name,
                self.buckets.advise_rollback(name, &bucket_id(self.conf)?, "after wizefs repair")?,
            )?;
        }
        Ok(())
    }

    fn find(&self) -> Result<Found> {
        let BucketConf { origin, originpath, .. } = self.conf;
        if !backing::is_there(self.conf)? {
            let text = format!("the backing of {origin} is missing: {}", originpath.display());
            let if_gone = match self.is_adopted_folder()? {
                true => format!(". If it is gone for good: mkdir {}; {}", pasted(originpath), refilling(origin)),
                false => format!(". To get its stored files: wizefs restore {origin} --at now --to DIR"),
            };
            let hint = format!("mount or restore it and try again{}{if_gone}", if_moved(self.conf));
            return Err(Error::new(Kind::FileMissing, text).hint(hint));
        }
        let known = self.known();
        if known.is_none() && !self.is_adopted_folder()? {
            return Ok(Found::Backing);
        }

        // The bucket is just being mounted in place, or unmounted.
        if mountpoint::mounted_at(&mountpoint::real(originpath))? == MountedThere::Wizefs {
            return Ok(Found::Backing);
        }

        let present = Identity::of(originpath)?;
        let Some(known) = known else {
            let (found, recorded) = self.sample()?;
            return Ok(if 2 * found >= recorded { Found::Backing } else { Found::Unknown });
        };

        // The top folders of two disks have the same inode, and may have been made in the same second.
        let is_unique = known.created.is_some() && known.disk != mountpoint::real(originpath);
        let is_same_inode = present.inode == known.inode && present.created == known.created;
        if is_same_inode && (is_unique || present.is_on_disk_of(&known)) {
            return Ok(Found::Backing);
        }
        // The files prove nothing here, because people leave an old copy below a mountpoint.
        if present.disk != known.disk && mountpoint::mounted_at(&known.disk)? == MountedThere::Nothing {
            return Ok(Found::NoDisk(known.disk));
        }

        // An archive gets a new inode when it changes.
        if self.conf.kind()? != BucketKind::Loopback {
            return Ok(Found::Backing);
        }

        // Another disk may have an old backup. Only a disk without creation times is recognised by its files.
        if known.created.is_some() && !is_same_inode && !present.is_on_disk_of(&known) {
            return Ok(Found::OtherDisk);
        }

        let (found, recorded) = self.sample()?;
        if 2 * found >= recorded {
            return Ok(Found::Backing);
        }
        Ok(if present.is_on_disk_of(&known) { Found::Recreated } else { Found::OtherDisk })
    }

    /// How many of some recorded files are in the folder, and how many were looked for.
    pub(crate) fn sample(&self) -> Result<(usize, usize)> {
        let files = self.some_files()?;
        Ok((files.iter().filter(|file| file.symlink_metadata().is_ok()).count(), files.len()))
    }

    fn some_files(&self) -> Result<Vec<PathBuf>> {
        let mut files: Vec<PathBuf> = Vec::new();
        let visited = self.buckets.ledger.entries(&bucket_id(self.conf)?, &mut |path, entry| {
            if entry.leaf().is_some() {
                files.push(self.conf.originpath.join(OsStr::from_bytes(path.as_bytes())));
            }
            if files.len() < SAMPLE { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        });
        visited.map_err(Error::from).map(|()| files)
    }

    fn judge(&self, found: Found) -> Result<()> {
        let name = &self.conf.origin;
        let folder = self.conf.originpath.display();
        let why = match found {
            Found::Backing => return Ok(()),
            Found::Recreated => format!("{folder} is another folder, which lacks its files"),
            Found::Unknown => format!("{folder} lacks most of its files"),
            Found::OtherDisk => format!("{folder} is on another disk"),
            Found::NoDisk(disk) => format!("no disk is mounted at {}", disk.display()),
        };

        let hint = format!(
            "mount its disk, or put the folder back{}. If it is gone for good: {}",
            if_moved(self.conf),
            refilling(name)
        );
        Err(Error::new(Kind::FileMissing, format!("the backing of {name} is missing: {why}")).hint(hint))
    }
}

/// The commands that fill a new folder from the versions.
fn refilling(name: &BucketName) -> String {
    format!("wizefs mount {name} --new-backing; wizefs repair {name}")
}

impl OpenBuckets {
    /// Accept a folder that was deleted and made again on the same disk, so that a repair can fill it.
    pub fn accept_recreated_backing(&self, name: &BucketName) -> Result<()> {
        let conf = self.catalog.conf(name)?;
        let backing = Backing::of(self, &conf);
        // Opening the bucket reports an error.
        if self.is_served(name) || !matches!(backing.find(), Ok(Found::Recreated)) {
            return Ok(());
        }
        self.close_bucket(name)?;
        backing.prepare_replacement()?;
        backing.remember()
    }

    /// Where the node cannot return to a snapshot itself: the command that does, if that is needed.
    pub fn advise_rollback(&self, name: &BucketName, id: &BucketId, when: &str) -> Result<Option<Warning>> {
        let snapshots = Snapshots::of(&self.ledger, id);
        let Some(snapshot) = snapshots.last_resort()? else { return Ok(None) };
        Ok(Some(warning::rollback_advised(name, &when, &snapshots.describe(self, name, &snapshot)?.short())))
    }
}
