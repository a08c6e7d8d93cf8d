//! Looks at the disk of a bucket, without waiting for one that hangs.

use super::CHECK_DISK;
use crate::error::{Error, Kind, Result, plain};
use crate::name::{BucketKind, BucketName};
use crate::node::Node;
use crate::node::buckets::{backing, identity};
use crate::problem::{Code, Problem};
use crate::registry::BucketConf;
use crate::root::problems::{disk_of, space};
use parking_lot::Mutex;
use rustix::fs::{StatVfs, StatVfsMountFlags, getxattr, statvfs};
use rustix::io::Errno;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::mpsc::channel;
use std::thread::JoinHandle;
use std::time::Duration;
use wizefs_fs::AnyBucket;
use wizefs_fs::loopback::LoopbackFs;
use wizefs_fs::vfs::{Ino, ReadFs};

const TIMEOUT: Duration = Duration::from_secs(3);
/// A file system whose disk is gone still reports its size, but fails to read an attribute. That does not wake a sleeping disk.
const ATTRIBUTE: &str = "user.wizefs.probe";
/// With fewer free bytes, hardly any document can be saved.
const FULL: u64 = 256 << 10;

/// The probes that have timed out. A bucket gets no new one until its last has ended.
#[derive(Default)]
pub(super) struct Probes(Mutex<BTreeMap<BucketName, JoinHandle<()>>>);

enum Backing {
    On(StatVfs),
    Missing,
    Hangs,
    Fails(Errno),
}

/// `covered` is the backing of a bucket that is mounted over it. The node must not wait for its own mount.
fn look(conf: &BucketConf, covered: Option<Arc<LoopbackFs>>) -> Result<Backing> {
    let refusal = match &covered {
        Some(covered) => covered.getxattr(Ino::ROOT, ATTRIBUTE.as_ref()).err().map(|error| error.errno()),
        None => getxattr(&conf.originpath, ATTRIBUTE, &mut [0_u8; 1]).err(),
    };
    // A healthy disk returns ENODATA.
    if let Some(errno @ (Errno::IO | Errno::NOTCONN | Errno::STALE)) = refusal {
        return Ok(Backing::Fails(errno));
    }

    if let Some(covered) = covered {
        return Ok(covered.statfs(Ino::ROOT).map(Backing::On)?);
    }
    if !backing::is_there(conf)? {
        if refusal == Some(Errno::ACCESS) {
            let error = Error::io(Kind::Failed, conf.originpath.display(), &Errno::ACCESS.into());
            return Err(error.hint("give the node's user permission to enter the folders on that path"));
        }
        return Ok(Backing::Missing);
    }
    statvfs(&conf.originpath)
        .map(Backing::On)
        .map_err(|e| Error::io(Kind::Failed, conf.originpath.display(), &e.into()))
}

impl Probes {
    pub(super) fn is_hanging(&self, name: &BucketName) -> bool {
        self.0.lock().get(name).is_some_and(|probe| !probe.is_finished())
    }

    pub(super) fn ask<T: Send + 'static>(
        &self,
        name: &BucketName,
        question: impl FnOnce() -> T + Send + 'static,
    ) -> Result<Option<T>> {
        if self.is_hanging(name) {
            return Ok(None);
        }

        let (sender, answer) = channel();
        // After the timeout, nobody receives the answer.
        let probe = std::thread::Builder::new().name("probe".to_owned()).spawn(move || drop(sender.send(question())));
        let probe = probe.map_err(|e| Error::io(Kind::Failed, "cannot start a thread", &e))?;

        let answer = answer.recv_timeout(TIMEOUT).ok();
        if answer.is_none() {
            self.0.lock().insert(name.clone(), probe);
        }
        Ok(answer)
    }

    fn look(&self, conf: &BucketConf, covered: Option<Arc<LoopbackFs>>) -> Result<Backing> {
        let own = conf.clone();
        self.ask(&conf.origin, move || look(&own, covered))?.unwrap_or(Ok(Backing::Hangs))
    }
}

fn open_backing(node: &Node, name: &BucketName) -> Option<Arc<LoopbackFs>> {
    let bucket = node.open.lock().get(name).cloned()?;
    match bucket.fs_at_once()?.stored() {
        AnyBucket::Loopback(open) => Some(open.vfs()),
        _ => None,
    }
}

/// `None` if the bucket has just been unmounted.
fn find(node: &Node, conf: &BucketConf) -> Result<Option<Backing>> {
    let probes = &node.health.probes;
    let name = &conf.origin;

    if node.is_in_place(conf) {
        return open_backing(node, name).map(|covered| probes.look(conf, Some(covered))).transpose();
    }
    if !conf.adopted {
        return look(conf, None).map(Some);
    }
    match (probes.look(conf, None)?, open_backing(node, name)) {
        // A disk that was mounted again is not the one that the bucket has open.
        (Backing::On(_), Some(open)) => probes.look(conf, Some(open)).map(Some),
        (at_path, _) => Ok(Some(at_path)),
    }
}

/// Whether the path of a bucket leads to its backing, on a disk that answers. If not, the list of problems says why.
pub(crate) fn has_backing(node: &Node, conf: &BucketConf) -> bool {
    matches!(find(node, conf), Ok(Some(Backing::On(_)))) && inspect_identity(node, conf).is_none()
}

pub(super) fn inspect(node: &Node, conf: &BucketConf) -> Result<Option<Problem>> {
    let name = &conf.origin;
    let place = conf.originpath.display();
    let Some(backing) = find(node, conf)? else { return Ok(None) };

    match backing {
        Backing::On(disk) => match inspect_identity(node, conf) {
            None => inspect_disk(node, conf, &disk),
            problem => Ok(problem),
        },
        Backing::Missing => {
            let message = format!("{name}: the backing {place} is missing");
            let remedy = format!("connect and mount its disk, or restore it{}", identity::if_moved(conf));
            Ok(Some(Problem::new(Code::BUCKET_MISSING, name, message, remedy)))
        }
        Backing::Fails(errno) => {
            let message = format!("{name}: the disk of {place} fails: {}", plain(&errno.into()));
            let remedy = "see dmesg. Stop the node, repair and mount its disk, and start the node again";
            Ok(Some(Problem { area: "buckets".to_owned(), ..Problem::new(Code::DISK_FAILING, name, message, remedy) }))
        }
        Backing::Hangs => {
            let message = format!("{name}: the disk of {place} does not answer");
            Ok(Some(Problem::new(Code::BUCKET_HANGS, name, message, CHECK_DISK)))
        }
    }
}

pub(in crate::node) fn inspect_identity(node: &Node, conf: &BucketConf) -> Option<Problem> {
    let name = &conf.origin;
    if node.is_in_place(conf) {
        return None;
    }

    let backing = identity::Backing::of(node, conf);
    if let Err(error) = backing.require() {
        return Some(Problem::new(Code::BUCKET_MISSING, name, error.message, error.hint.unwrap_or_default()));
    }
    if node.mount_request(name).is_some_and(|request| !request.in_place) && backing.is_replaced() {
        let message =
            format!("{} was replaced, but the mount of {name} still uses the old folder", conf.originpath.display());
        let remedy = format!("wizefs unmount {name}, mount it again, and run wizefs verify {name}");
        return Some(Problem::new(Code::BUCKET_MISSING, name, message, remedy));
    }
    None
}

fn inspect_disk(node: &Node, conf: &BucketConf, disk: &StatVfs) -> Result<Option<Problem>> {
    let name = &conf.origin;
    if conf.kind()? == BucketKind::Zip {
        return Ok(None);
    }

    if disk.f_flag.contains(StatVfsMountFlags::RDONLY) {
        if node.mount_request(name).is_none_or(|request| request.read_only) {
            return Ok(None);
        }
        let message = format!("{name} is mounted for writing, but its disk is read-only");
        let remedy =
            "dmesg shows whether the disk has failed; if it should be read-only, mount the bucket with --read-only";
        return Ok(Some(Problem::new(Code::NOT_RECORDING, name, message, remedy)));
    }

    let root = disk_of(&node.root)?;
    let is_disk_of_root = disk.f_fsid == root.f_fsid && disk.f_blocks == root.f_blocks;
    // Some network file systems report no size.
    if is_disk_of_root || disk.f_blocks == 0 {
        return Ok(None);
    }
    Ok(space(disk, name.as_str(), FULL, 0))
}
