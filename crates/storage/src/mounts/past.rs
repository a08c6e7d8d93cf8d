//! Unmounts the past. A node that a mount has started stops with its last one.

use super::Mounts;
use crate::past_mounts::Shown;
use std::path::PathBuf;
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;

impl Mounts {
    /// Unmount it until the next start, or for good. If it was only wanted, the reply has an empty mountpoint.
    ///
    /// # Errors
    /// As [`Mounts::unmount_past`]; [`Kind::ConfigSave`].
    pub fn unmount_history(&self, name: &BucketName, lazy: bool, not_at_start: bool) -> Result<api::Unmounted> {
        let (was_wanted, file) = (self.history_mounts.wanted.lock().remove(name), self.history_mounts.file(name));
        let unmounted = match self.unmount_past(name, Shown::History, lazy) {
            Err(error) if error.kind == Kind::NotMounted && file.exists() => api::Unmounted {
                v: api::V,
                bucket: name.clone(),
                mountpoint: PathBuf::new(),
                detached: false,
                node_ends: false,
            },
            unmounted => {
                unmounted.inspect_err(|_| self.history_mounts.wanted.lock().extend(was_wanted.then(|| name.clone())))?
            }
        };

        if not_at_start && file.exists() {
            std::fs::remove_file(&file)
                .map_err(|e| Error::io(Kind::ConfigSave, format!("cannot remove {}", file.display()), &e))?;
        }
        Ok(unmounted)
    }

    /// Unmount `ORIGIN@BLOCK` or `ORIGIN@history`.
    ///
    /// # Errors
    /// [`Kind::NotMounted`]; unless `lazy`, [`Kind::Busy`] names the processes that use it.
    pub fn unmount_past(&self, name: &BucketName, shown: Shown, lazy: bool) -> Result<api::Unmounted> {
        let _one_at_a_time = self.catalog.lifecycle.lock();
        let (mountpoint, detached) =
            match (self.past_mounts.find(name, shown), self.past_mounts.take_cleared(name, shown)) {
                (Some((mounted, place)), _) => (place, mounted.unmount(lazy)?),
                (None, Some(dead)) => (dead.mountpoint, false),
                (None, None) => {
                    let error = Error::new(Kind::NotMounted, format!("{name}@{shown} is not mounted"));
                    return Err(error.hint(match shown {
                        Shown::Block(block) => format!("wizefs mount {name} --at {block}"),
                        Shown::History => format!("wizefs mount {name} --history DIR"),
                    }));
                }
            };
        self.past_mounts.remove_ended();
        let node_ends = self.end_without_mounts();
        Ok(api::Unmounted { v: api::V, bucket: name.clone(), mountpoint, detached, node_ends })
    }
}
