//! Settings that the interface shows and changes. They are in `node.conf`, beside those that only a start reads.

use super::Node;
use crate::api::{self, Settings, SettingsChange};
use crate::config;
use crate::config::autostart;
use crate::config::file::Setting;
use crate::error::{Error, Kind, Result};
use crate::name::{BucketKind, BucketName};
use parking_lot::Mutex;

/// What the node does by itself.
#[derive(Debug, Clone, Default)]
pub(super) struct Habits {
    mount: Vec<BucketName>,
    verify_every: u32,
    users: Option<Vec<u32>>,
}

#[derive(Default)]
pub(super) struct Chosen(Mutex<Habits>);

impl Node {
    /// Note what `node.conf` and the file of users say.
    pub fn set_habits(&self, mount: Vec<BucketName>, verify_every: u32, users: Option<Vec<u32>>) {
        *self.chosen.0.lock() = Habits { mount, verify_every, users };
    }

    /// What is in force.
    pub fn settings(&self) -> Settings {
        let Habits { mount, verify_every, users } = self.chosen.0.lock().clone();
        let listeners = self.listeners();
        Settings {
            v: api::V,
            root: self.root.path().to_owned(),
            rest: listeners.rest.map(|address| address.to_string()),
            grpc: listeners.grpc.map(|address| address.to_string()),
            token: listeners.token,
            users,
            mount,
            verify_every,
            login: autostart::is_on(),
        }
    }

    /// Change settings, and keep them.
    ///
    /// # Errors
    /// [`Kind::BucketUnknown`]; [`Kind::ConfigParse`] or [`Kind::ConfigSave`] for `node.conf`.
    pub fn change_settings(&self, change: &SettingsChange) -> Result<Settings> {
        if let Some(name) = change.mount.iter().flatten().find(|name| !self.bucket_state(name).0) {
            return Err(Error::new(Kind::BucketUnknown, format!("there is no bucket {name}")));
        }
        if let Some(on) = change.login {
            autostart::set(self.root.path(), on)?;
        }
        let mut new = Vec::new();
        new.extend(change.mount.as_deref().map(Setting::Mount));
        new.extend(change.verify_every.map(Setting::VerifyEvery));
        if !new.is_empty() {
            let mut chosen = self.chosen.0.lock();
            config::file::change(self.root.path(), &new)?;
            chosen.mount = change.mount.clone().unwrap_or(std::mem::take(&mut chosen.mount));
            chosen.verify_every = change.verify_every.unwrap_or(chosen.verify_every);
        }
        Ok(self.settings())
    }

    /// Days between two checks of a bucket; 0 for none.
    pub(crate) fn verify_every(&self) -> u32 {
        self.chosen.0.lock().verify_every
    }

    /// Mount the buckets that are wanted at each start: adopted folders over themselves. One that fails keeps no other from it.
    pub fn mount_wanted(&self) {
        for name in self.chosen.0.lock().mount.clone() {
            let conf = self.conf(&name);
            let in_place =
                conf.is_ok_and(|conf| conf.adopted && conf.kind().is_ok_and(|kind| kind == BucketKind::Loopback));
            let request = api::MountRequest { in_place, ..api::MountRequest::default() };
            match self.mount(&name, &request) {
                Err(error) if error.kind != Kind::AlreadyMounted => {
                    tracing::warn!(bucket = %name, %error, "it is not mounted at the start");
                }
                _ => {}
            }
        }
    }
}
