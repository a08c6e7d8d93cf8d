//! Settings that the interface shows and changes. They are in `node.conf`, beside those that only a start reads.

use super::{Node, WantedMounts};
use crate::api::{self, Settings, SettingsChange};
use crate::config::autostart;
use crate::config::file::Setting;
use crate::config::{self, Config};
use crate::error::{Error, Kind, Result};
use crate::name::BucketName;
use crate::root::Root;
use parking_lot::Mutex;

/// What the node does by itself.
#[derive(Debug, Clone)]
pub(super) struct Habits {
    mount: Vec<BucketName>,
    verify_every: u32,
    users: Option<Vec<u32>>,
}

pub(super) struct Chosen(Mutex<Habits>);

impl Chosen {
    pub(super) fn of(config: &Config) -> Chosen {
        Chosen(Mutex::new(Habits { mount: config.mount.clone(), verify_every: config.verify_every, users: None }))
    }

    /// The buckets that are mounted at each start.
    pub(super) fn mounts(&self) -> Vec<BucketName> {
        self.0.lock().mount.clone()
    }

    /// Add a bucket to those, or take it out. The file is read again, because its owner may have edited it.
    pub(super) fn want_mount(&self, root: &Root, name: &BucketName, is_wanted: bool) -> Result<()> {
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

impl Node {
    /// Note what `node.conf` and the file of users say.
    pub(crate) fn set_habits(&self, mount: Vec<BucketName>, verify_every: u32, users: Option<Vec<u32>>) {
        *self.chosen.0.lock() = Habits { mount, verify_every, users };
    }

    /// What is in force, without the relay, which belongs to the interface.
    pub(crate) fn settings(&self) -> Settings {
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

    /// Change settings, and keep them.
    ///
    /// # Errors
    /// [`Kind::BucketUnknown`]; [`Kind::ConfigParse`] or [`Kind::ConfigSave`] for `node.conf`.
    pub(crate) fn change_settings(&self, change: &SettingsChange) -> Result<()> {
        let known = self.chosen.mounts();
        if let Some(name) =
            change.mount.iter().flatten().find(|name| !known.contains(name) && !self.bucket_state(name).0)
        {
            return Err(Error::new(Kind::BucketUnknown, format!("there is no bucket {name}")));
        }
        let wanted = WantedMounts::of(self);
        change.mount.iter().flatten().try_for_each(|name| wanted.check_own_folder(name))?;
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
        for name in known.iter().chain(change.mount.iter().flatten()) {
            wanted.follow_list(name);
        }
        Ok(())
    }

    /// Days between two checks of a bucket; 0 for none.
    pub(crate) fn verify_every(&self) -> u32 {
        self.chosen.0.lock().verify_every
    }
}
