//! Settings that the interface shows and changes. They are in `node.conf`, beside those that only a start reads.

mod listeners;

use parking_lot::Mutex;
use std::sync::Arc;
use wizefs_api::error::Result;
use wizefs_api::name::BucketName;
use wizefs_api::{self as api, Settings};
use wizefs_datadir::config::file::Setting;
use wizefs_datadir::config::{self, Config, autostart};
use wizefs_datadir::root::Root;

/// The settings that are in force, and the addresses on which the node listens.
pub struct LiveConfig {
    root: Root,
    pub chosen: Chosen,
    listeners: Mutex<listeners::Listeners>,
}

impl LiveConfig {
    pub(crate) fn new(root: &Root, config: &Config) -> Arc<LiveConfig> {
        Arc::new(LiveConfig { root: root.clone(), chosen: Chosen::of(config), listeners: Mutex::default() })
    }

    /// Note what `node.conf` and the file of users say.
    pub fn set_habits(&self, mount: Vec<BucketName>, verify_every: u32, users: Option<Vec<u32>>) {
        *self.chosen.0.lock() = Habits { mount, verify_every, users };
    }

    /// Save the wanted mounts and the days between checks, as far as `change` has them, and put them in force.
    pub fn change(&self, change: &api::SettingsChange) -> Result<()> {
        let mut new = Vec::new();
        new.extend(change.mount.as_deref().map(Setting::Mount));
        new.extend(change.verify_every.map(Setting::VerifyEvery));
        if !new.is_empty() {
            let mut chosen = self.chosen.0.lock();
            config::file::change(self.root.path(), &new)?;
            chosen.mount = change.mount.clone().unwrap_or(std::mem::take(&mut chosen.mount));
            chosen.verify_every = change.verify_every.unwrap_or(chosen.verify_every);
        }
        Ok(())
    }

    /// What is in force, without the relay, which belongs to the interface.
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
            login: autostart::is_on(self.root.path()),
            relay: None,
        }
    }

    /// Days between two checks of a bucket; 0 for none.
    pub fn verify_every(&self) -> u32 {
        self.chosen.0.lock().verify_every
    }
}

/// What the node does by itself.
#[derive(Debug, Clone)]
pub struct Habits {
    pub mount: Vec<BucketName>,
    pub verify_every: u32,
    users: Option<Vec<u32>>,
}

pub struct Chosen(Mutex<Habits>);

impl Chosen {
    pub fn of(config: &Config) -> Chosen {
        Chosen(Mutex::new(Habits { mount: config.mount.clone(), verify_every: config.verify_every, users: None }))
    }

    /// The buckets that are mounted at each start.
    pub fn mounts(&self) -> Vec<BucketName> {
        self.0.lock().mount.clone()
    }

    /// Add a bucket to those, or take it out. The file is read again, because its owner may have edited it.
    pub fn want_mount(&self, root: &Root, name: &BucketName, is_wanted: bool) -> Result<()> {
        let mut habits = self.0.lock();
        let mut names = config::file::mounts(root.path())?;
        if names.contains(name) != is_wanted {
            names.retain(|other| other != name);
            names.extend(is_wanted.then(|| name.clone()));
            config::file::change(root.path(), &[Setting::Mount(&names)])?;
        }
        habits.mount = names;
        Ok(())
    }
}
