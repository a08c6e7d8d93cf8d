//! Changes the settings that the interface shows.

use super::Lifecycle;
use wizefs_api::SettingsChange;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_datadir::config::autostart;

impl Lifecycle {
    /// Change settings, and keep them.
    ///
    /// # Errors
    /// [`Kind::BucketUnknown`]; [`Kind::ConfigParse`] or [`Kind::ConfigSave`] for `node.conf`.
    pub fn change_settings(&self, change: &SettingsChange) -> Result<()> {
        let known = self.live_config.chosen.mounts();
        if let Some(name) =
            change.mount.iter().flatten().find(|name| !known.contains(name) && !self.buckets.bucket_state(name).0)
        {
            return Err(Error::new(Kind::BucketUnknown, format!("there is no bucket {name}")));
        }
        change.mount.iter().flatten().try_for_each(|name| self.mounts.check_own_folder(name))?;
        if let Some(on) = change.login {
            autostart::set(self.root.path(), on)?;
        }
        self.live_config.change(change)?;
        for name in known.iter().chain(change.mount.iter().flatten()) {
            self.mounts.follow_list(name);
        }
        Ok(())
    }
}
