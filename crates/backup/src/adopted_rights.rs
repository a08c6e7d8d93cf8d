//! The rights of adopted paths and their parents. A disk that is away or hangs does not change them in the backup.

use crate::Offsite;
use wizefs_admin::health::has_backing;
use wizefs_api::error::Result;
use wizefs_datadir::last_valid;
use wizefs_datadir::registry::BucketConf;
use wizefs_storage::catalog::disks::ask_disk;
use wizefs_stores::small_files::{self, SmallFiles, TOP};

/// The small files with the rights that were last seen, for all adopted buckets.
pub(super) fn files(offsite: &Offsite) -> Result<SmallFiles> {
    let adopted: Vec<BucketConf> =
        offsite.catalog.with_confs(|confs| confs.values().filter(|conf| conf.adopted).cloned().collect());

    let mut files = SmallFiles::new();
    for conf in adopted {
        let file = offsite.root.path().join(format!("buckets/{}/{TOP}", conf.origin));
        match present(offsite, conf)? {
            Some(rights) => {
                last_valid::keep(&file, borsh::to_vec(&rights).ok().as_deref());
                files.extend(rights);
            }
            None => {
                // Without any, a rescue makes the folder private.
                let kept = std::fs::read(last_valid::copy_of(&file)).unwrap_or_default();
                files.extend(borsh::from_slice::<SmallFiles>(&kept).unwrap_or_default());
            }
        }
    }
    Ok(files)
}

/// `None` unless the path leads to the backing. An empty mountpoint has other rights than the disk.
fn present(offsite: &Offsite, conf: BucketConf) -> Result<Option<SmallFiles>> {
    if !has_backing(&offsite.inspector, &conf) {
        return Ok(None);
    }
    let name = conf.origin.clone();
    ask_disk(&offsite.catalog, &name, move || small_files::read_tops(&conf.origin, &conf.originpath))
}
