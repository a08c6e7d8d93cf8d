//! Makes the wanted mounts that are due. A bucket whose import is unfinished finishes that first.

use super::Lifecycle;
use std::time::Duration;
use wizefs_api::name::BucketName;

impl Lifecycle {
    /// Return when each wanted mount has been tried once. `mounted` is called after each success.
    pub fn mount_all(&self, mounted: &dyn Fn(&BucketName)) {
        for name in self.mounts.wanted_names() {
            self.mount_if_due(&name, mounted);
        }
        // A worker takes the others while one is slow.
        while self.mounts.attempts.has_untried() && !self.runner.is_stopping() {
            std::thread::sleep(Duration::from_millis(20));
        }
        self.history_mounts.mount_all();
    }

    pub(crate) fn mount_if_due(&self, name: &BucketName, mounted: &dyn Fn(&BucketName)) {
        if !self.mounts.attempts.claim(name) {
            return;
        }

        if self.catalog.conf(name).is_ok_and(|conf| conf.importing && conf.adopted) {
            self.mounts.attempts.plan(name, None, None);
            if self.resume_import(name) {
                return;
            }
        }
        if self.mounts.attempt(name, None) {
            mounted(name);
        }
    }
}
