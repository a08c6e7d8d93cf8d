//! The rights of adopted paths and their parents. A disk that is away or hangs does not change them in the backup.

use crate::error::Result;
use crate::last_valid;
use crate::node::Node;
use crate::node::health::{ask_disk, has_backing};
use crate::offsite::small_files::{self, SmallFiles, TOP};
use crate::registry::BucketConf;

/// The small files with the rights that were last seen, for all adopted buckets.
pub(super) fn files(node: &Node) -> Result<SmallFiles> {
    let adopted: Vec<BucketConf> =
        node.with_confs(|confs| confs.values().filter(|conf| conf.adopted).cloned().collect());

    let mut files = SmallFiles::new();
    for conf in adopted {
        let file = node.root().path().join(format!("buckets/{}/{TOP}", conf.origin));
        match present(node, conf)? {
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
fn present(node: &Node, conf: BucketConf) -> Result<Option<SmallFiles>> {
    if !has_backing(node, &conf) {
        return Ok(None);
    }
    let name = conf.origin.clone();
    ask_disk(node, &name, move || small_files::read_tops(&conf.origin, &conf.originpath))
}
