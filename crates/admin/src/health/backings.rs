//! Looks at the disk of a bucket, without waiting for one that hangs.

use super::{CHECK_DISK, Inspector};
use rustix::fs::{StatVfs, StatVfsMountFlags};
use std::sync::Arc;
use wizefs_api::error::{Result, plain};
use wizefs_api::name::{BucketKind, BucketName};
use wizefs_api::problem::{Code, Problem};
use wizefs_datadir::registry::BucketConf;
use wizefs_datadir::root::problems::{disk_of, space};
use wizefs_fs::AnyBucket;
use wizefs_fs::loopback::LoopbackFs;

use wizefs_storage::buckets::{OpenBuckets, identity};
use wizefs_storage::catalog::disks::{Backing, look};

/// With fewer free bytes, hardly any document can be saved.
const FULL: u64 = 256 << 10;

fn open_backing(buckets: &OpenBuckets, name: &BucketName) -> Option<Arc<LoopbackFs>> {
    let bucket = buckets.open.lock().get(name).cloned()?;
    match bucket.fs_at_once()?.stored() {
        AnyBucket::Loopback(open) => Some(open.vfs()),
        _ => None,
    }
}

/// `None` if the bucket has just been unmounted.
fn find(inspector: &Inspector, conf: &BucketConf) -> Result<Option<Backing>> {
    let probes = &inspector.catalog.probes;
    let name = &conf.origin;

    if inspector.buckets.is_in_place(conf) {
        return open_backing(&inspector.buckets, name).map(|covered| probes.look(conf, Some(covered))).transpose();
    }
    if !conf.adopted {
        return look(conf, None).map(Some);
    }
    match (probes.look(conf, None)?, open_backing(&inspector.buckets, name)) {
        // A disk that was mounted again is not the one that the bucket has open.
        (Backing::On(_), Some(open)) => probes.look(conf, Some(open)).map(Some),
        (at_path, _) => Ok(Some(at_path)),
    }
}

/// Whether the path of a bucket leads to its backing, on a disk that answers. If not, the list of problems says why.
pub fn has_backing(inspector: &Inspector, conf: &BucketConf) -> bool {
    matches!(find(inspector, conf), Ok(Some(Backing::On(_)))) && inspect_identity(&inspector.buckets, conf).is_none()
}

pub(super) fn inspect(inspector: &Inspector, conf: &BucketConf) -> Result<Option<Problem>> {
    let name = &conf.origin;
    let place = conf.originpath.display();
    let Some(backing) = find(inspector, conf)? else { return Ok(None) };

    match backing {
        Backing::On(disk) => match inspect_identity(&inspector.buckets, conf) {
            None => inspect_disk(inspector, conf, &disk),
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

pub(super) fn inspect_identity(buckets: &OpenBuckets, conf: &BucketConf) -> Option<Problem> {
    let name = &conf.origin;
    if buckets.is_in_place(conf) {
        return None;
    }

    let backing = identity::Backing::of(buckets, conf);
    if let Err(error) = backing.require() {
        return Some(Problem::new(Code::BUCKET_MISSING, name, error.message, error.hint.unwrap_or_default()));
    }
    if buckets.mount_request(name).is_some_and(|request| !request.in_place) && backing.is_replaced() {
        let message =
            format!("{} was replaced, but the mount of {name} still uses the old folder", conf.originpath.display());
        let remedy = format!("wizefs unmount {name}, mount it again, and run wizefs verify {name}");
        return Some(Problem::new(Code::BUCKET_MISSING, name, message, remedy));
    }
    None
}

fn inspect_disk(inspector: &Inspector, conf: &BucketConf, disk: &StatVfs) -> Result<Option<Problem>> {
    let name = &conf.origin;
    if conf.kind()? == BucketKind::Zip {
        return Ok(None);
    }

    if disk.f_flag.contains(StatVfsMountFlags::RDONLY) {
        if inspector.buckets.mount_request(name).is_none_or(|request| request.read_only) {
            return Ok(None);
        }
        let message = format!("{name} is mounted for writing, but its disk is read-only");
        let remedy =
            "dmesg shows whether the disk has failed; if it should be read-only, mount the bucket with --read-only";
        return Ok(Some(Problem::new(Code::NOT_RECORDING, name, message, remedy)));
    }

    let root = disk_of(&inspector.root)?;
    let is_disk_of_root = disk.f_fsid == root.f_fsid && disk.f_blocks == root.f_blocks;
    // Some network file systems report no size.
    if is_disk_of_root || disk.f_blocks == 0 {
        return Ok(None);
    }
    Ok(space(disk, name.as_str(), FULL, 0))
}
