//! Lets the mounts outlive their programs. At a logout or a shutdown, these get their signal together with the node, and then save.

use super::Mounts;
use crate::buckets::mounted::Mounted;
use std::time::{Duration, Instant};
use wizefs_api::name::BucketName;
use wizefs_fs::Mount;

/// A shell may stay in a mount for ever. The rest of the stop must fit into the 90 s of systemd.
const LONGEST: Duration = Duration::from_secs(15);
/// An editor holds no file open, and needs a moment to react to its signal.
const QUIET: Duration = Duration::from_secs(3);
const POLL: Duration = Duration::from_millis(100);

/// What programs do in a mount.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Use {
    requests: u64,
    has_holders: bool,
}

impl Use {
    fn of(mount: &Mount) -> Use {
        Use { requests: mount.requests().values().sum(), has_holders: !mount.holders().is_empty() }
    }
}

impl Mounts {
    /// Return when no program has used the writable mounts of one bucket or of all for a moment, when the node is told to stop, or
    /// after `LONGEST`.
    pub fn wait_for_programs(&self, name: Option<&BucketName>) {
        let start = Instant::now();
        let (mut last, mut used_at) = (self.uses(name), start);
        while !last.is_empty() && used_at.elapsed() < QUIET && start.elapsed() < LONGEST && !self.runner.is_stopping() {
            std::thread::sleep(POLL);
            let now = self.uses(name);
            if now != last || now.iter().any(|it| it.has_holders) {
                used_at = Instant::now();
            }
            last = now;
        }
    }

    fn uses(&self, name: Option<&BucketName>) -> Vec<Use> {
        let is_meant = |other: &BucketName| name.is_none_or(|name| name == other);
        let of_writable = |mounted: &Mounted| (!mounted.is_read_only()).then(|| Use::of(&mounted.mount));
        let buckets = self.buckets.open_buckets().into_iter().filter(|bucket| is_meant(&bucket.name));

        let mut uses: Vec<Use> =
            buckets.filter_map(|bucket| self.buckets.with_mount(&bucket.name, of_writable)?).collect();
        uses.extend(
            self.buckets.detached.lock().iter().filter(|(other, _)| is_meant(other)).map(|(_, mount)| Use::of(mount)),
        );
        uses
    }
}
