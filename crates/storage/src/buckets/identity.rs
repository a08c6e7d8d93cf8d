//! Recognises the backing of a bucket. While its disk is absent, its path may lead to something else, which must not be used.

use super::backing;
use super::conf::bucket_id;
use crate::error::{Error, Kind, Result};
use crate::name::{BucketKind, BucketName, pasted};
use crate::node::Node;
use crate::node::copies::Copies;
use crate::node::mounts::guard::Guard;
use crate::node::mounts::in_place;
use crate::node::mounts::mountpoint::{self, MountedThere};
use crate::node::past::top_folder;
use crate::node::snapshots::RightsAt;
use crate::registry::BucketConf;
use crate::state_file;
use serde::{Deserialize, Serialize};
use std::ffi::OsStr;
use std::fs::{File, Permissions};
use std::io::ErrorKind;
use std::ops::ControlFlow;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::time::SystemTime;
use wizefs_fs::AnyBucket;
use wizefs_fs::vfs::{Ino, ReadFs};
use wizefs_ledger::TreePath;

/// How many recorded files are looked for in a folder that may be a restored copy. Half of them must be there.
const SAMPLE: usize = 64;

/// The content of `buckets/ORIGIN/backing.json`. It has no device number, because that changes at a reboot.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Identity {
    path: PathBuf,
    inode: u64,
    created: Option<SystemTime>,
    fsid: u64,
    /// Where its file system is mounted.
    disk: PathBuf,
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
pub(in crate::node) fn if_moved(conf: &BucketConf) -> String {
    match in_place::is_possible(conf) {
        true => format!(". If it was renamed or moved: wizefs mount {} NEW_PATH --in-place", conf.origin),
        false => String::new(),
    }
}

/// The backing of one bucket.
pub(in crate::node) struct Backing<'a> {
    node: &'a Node,
    conf: &'a BucketConf,
}

impl<'a> Backing<'a> {
    pub(in crate::node) fn of(node: &'a Node, conf: &'a BucketConf) -> Backing<'a> {
        Backing { node, conf }
    }

    /// Fail with [`Kind::FileMissing`] unless the path leads to the backing.
    pub(in crate::node) fn require(&self) -> Result<()> {
        self.judge(self.find()?)
    }

    /// Whether the path leads to a folder of the file system on which the backing's disk is usually mounted.
    pub(in crate::node) fn lacks_disk(&self) -> bool {
        matches!(self.find(), Ok(Found::NoDisk(_)))
    }

    /// Whether the path leads to the very folder that a saved identity describes.
    pub(in crate::node) fn has_identity(&self, saved: &[u8]) -> bool {
        match (serde_json::from_slice::<Identity>(saved), Identity::of(&self.conf.originpath)) {
            (Ok(known), Ok(present)) => {
                known.created.is_some() && (known.inode, known.created) == (present.inode, present.created)
            }
            _ => false,
        }
    }

    /// Where the disk of a saved identity was mounted, if nothing is mounted there now.
    pub(in crate::node) fn absent_disk(saved: &[u8]) -> Result<Option<PathBuf>> {
        // Older versions have saved none.
        let Ok(known) = serde_json::from_slice::<Identity>(saved) else { return Ok(None) };
        Ok((mountpoint::mounted_at(&known.disk)? == MountedThere::Nothing).then_some(known.disk))
    }

    /// Whether entries were added to the folder at its path since the backing was first seen.
    pub(in crate::node) fn has_newer_entries(&self) -> bool {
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
    fn prepare_replacement(&self) -> Result<()> {
        let Backing { node, conf } = *self;
        if conf.kind()? != BucketKind::Loopback || conf.importing || Copies::of(node).follows(conf)? {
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
        let past = node.ledger.past(&id, &mut |_| ControlFlow::Continue(()))?;
        let rights = past.map(|past| {
            RightsAt::new(node, &past, past.end())?.of(node, &TreePath::root(), &top_folder(&id, None), None)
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
    pub(in crate::node) fn is_replaced(&self) -> bool {
        let Some(bucket) = self.node.open.lock().get(&self.conf.origin).cloned() else { return false };
        let Some(AnyBucket::Loopback(open)) = bucket.fs_at_once().map(|fs| fs.stored()) else { return false };

        match (open.vfs().getattr(Ino::ROOT), std::fs::metadata(&self.conf.originpath)) {
            (Ok(old), Ok(new)) => (old.stat.dev, old.stat.ino) != (new.dev(), new.ino()),
            _ => true,
        }
    }

    fn is_adopted_folder(&self) -> Result<bool> {
        Ok(self.conf.adopted && self.conf.kind()? == BucketKind::Loopback)
    }

    fn file(&self) -> PathBuf {
        self.node.registry.lock().state_dir(&self.conf.origin).join("backing.json")
    }

    fn known(&self) -> Option<Identity> {
        // Without it, the folder is recognised by its files.
        let known: Option<Identity> = state_file::load(&self.file()).unwrap_or_default();
        known.filter(|known| known.path == self.conf.originpath)
    }

    /// Save the identity of what is at its path now.
    pub(in crate::node) fn remember(&self) -> Result<()> {
        let present = Identity::of(&self.conf.originpath)?;
        // The disk of the root folder cannot be late.
        let matters =
            self.is_adopted_folder()? || present.disk != mountpoint::of_disk(&mountpoint::real(self.node.root.path()))?;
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
        if self.conf.kind()? != BucketKind::Loopback || self.node.open.lock().contains_key(name) {
            return Ok(());
        }

        let state = self.node.registry.lock().state_dir(name);
        if wizefs_fs::recover::Session::abandon(&state)? {
            let copies = Copies::of(self.node);
            copies.note_warnings(name, copies.advise_rollback(name, &bucket_id(self.conf)?, "after wizefs repair")?)?;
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
    fn sample(&self) -> Result<(usize, usize)> {
        let files = self.some_files()?;
        Ok((files.iter().filter(|file| file.symlink_metadata().is_ok()).count(), files.len()))
    }

    fn some_files(&self) -> Result<Vec<PathBuf>> {
        let mut files: Vec<PathBuf> = Vec::new();
        let visited = self.node.ledger.entries(&bucket_id(self.conf)?, &mut |path, entry| {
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

impl Node {
    /// Accept a folder that was deleted and made again on the same disk, so that a repair can fill it.
    pub(crate) fn accept_recreated_backing(&self, name: &BucketName) -> Result<()> {
        let conf = self.conf(name)?;
        let backing = Backing::of(self, &conf);
        // Opening the bucket reports an error.
        if self.is_served(name) || !matches!(backing.find(), Ok(Found::Recreated)) {
            return Ok(());
        }
        self.close_bucket(name)?;
        backing.prepare_replacement()?;
        backing.remember()
    }

    /// Follow an adopted folder that has left its path for this one. It is recognised by its inode, or on another disk by its files.
    /// For a caller that holds the lifecycle lock.
    pub(in crate::node) fn follow_backing(&self, conf: BucketConf, folder: &Path) -> Result<BucketConf> {
        let old = Backing::of(self, &conf);
        let moved = BucketConf { originpath: mountpoint::real(folder), ..conf.clone() };
        let is_elsewhere = moved.originpath != mountpoint::real(&conf.originpath) && folder.is_dir();
        if !is_elsewhere || !old.is_adopted_folder()? || old.require().is_ok() {
            return Ok(conf);
        }

        let new = Backing::of(self, &moved);
        // Without it, the folder is recognised by its files.
        let saved = std::fs::read(old.file()).unwrap_or_default();
        let (found, recorded) = new.sample()?;
        if new.has_identity(&saved) || (recorded > 0 && 2 * found >= recorded) {
            self.note_path(&conf, folder)
        } else {
            Ok(conf)
        }
    }

    /// Give an adopted folder another path, whatever is there.
    pub(crate) fn move_backing(&self, name: &BucketName, folder: &Path) -> Result<()> {
        let _one_at_a_time = self.lifecycle.lock();
        let conf = self.conf(name)?;
        self.refuse_mounted(name)?;
        if !Backing::of(self, &conf).is_adopted_folder()? || !folder.is_absolute() {
            return Err(Error::new(Kind::Usage, "only an adopted folder can get another path, which must be absolute"));
        }
        self.note_path(&conf, folder).map(drop)
    }

    fn note_path(&self, conf: &BucketConf, folder: &Path) -> Result<BucketConf> {
        let name = &conf.origin;
        let mut others = self.backings();
        others.retain(|(other, _)| other != name);
        let moved = BucketConf { originpath: backing::folder(folder, &self.root, &others)?, ..conf.clone() };
        crate::registry::text_of(&moved.originpath)?;

        self.close_bucket(name)?;
        Guard::release_at(self, &moved.originpath);
        let (known, new) = (Backing::of(self, conf).known(), Backing::of(self, &moved));
        self.registry.lock().put_bucket(&moved)?;
        tracing::info!(bucket = %name, folder = %moved.originpath.display(), "its folder has moved");

        // The old identity tells whether this is a replacement.
        state_file::save(&new.file(), &known.map(|known| Identity { path: moved.originpath.clone(), ..known }))?;
        new.prepare_replacement()?;
        new.remember().map(|()| moved)
    }

    /// Accept what is now at the path of a backing.
    pub(crate) fn accept_backing(&self, name: &BucketName) -> Result<()> {
        let _one_at_a_time = self.lifecycle.lock();
        let conf = self.conf(name)?;
        let backing = Backing::of(self, &conf);
        self.refuse_mounted(name)?;
        let folder = &conf.originpath;
        if !backing::is_there(&conf)? {
            let error = Error::new(Kind::FileMissing, format!("{} does not exist", folder.display()));
            return Err(error.hint("create or restore it, and run this command again"));
        }

        Guard::release_at(self, folder);
        backing.prepare_replacement()?;
        backing.remember()?;
        // The caller mounts it next, perhaps with other options.
        self.attempts.end(name);
        Ok(())
    }
}
