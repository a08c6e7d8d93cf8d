//! `ROOT/alerts.conf`: the command and the address that hear of problems.
//!
//! Both may contain secrets, and others can read `node.conf`. The file is not in the offsite store, because a rescued copy that sends
//! heartbeats would hide the death of the original.

use crate::{HEARTBEAT, Health, NOTIFIER};
use serde::{Deserialize, Serialize};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use wizefs_api::clock::timestamp;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::pasted;
use wizefs_api::{self as api, Alerts, AlertsChange};
use wizefs_datadir::root::Root;
use wizefs_datadir::{last_valid, state_file};
use wizefs_runner::ONLY;
use wizefs_web::web_url;

const MAX_COMMAND: usize = 4096;

#[derive(Serialize, Deserialize)]
#[serde(default, deny_unknown_fields, rename_all = "kebab-case")]
pub(super) struct Settings {
    pub(super) notify: Option<String>,
    pub(super) heartbeat: Option<String>,
    /// In seconds.
    pub(super) heartbeat_every: u32,
}

impl Default for Settings {
    fn default() -> Settings {
        Settings { notify: None, heartbeat: None, heartbeat_every: 3600 }
    }
}

impl Settings {
    pub(super) fn path(root: &Root) -> PathBuf {
        root.path().join("alerts.conf")
    }

    pub(super) fn load(root: &Root) -> Result<Settings> {
        Settings::load_from(&Settings::path(root))
    }

    fn load_from(path: &Path) -> Result<Settings> {
        // `load` reports a file that cannot be opened.
        if path.metadata().is_ok_and(|found| found.mode() & 0o022 != 0) {
            let error = Error::new(Kind::ConfigOpen, format!("others can change the command in {}", path.display()));
            return Err(error.hint(format!("read the file, and then run: chmod 600 {}", pasted(path))));
        }

        let settings: Settings = state_file::load_with(path, wizefs_datadir::text_file::json).map_err(|error| {
            error.hint("repair the file; or remove it, and run wizefs notify and wizefs heartbeat again")
        })?;
        match settings.flaw() {
            Some(flaw) => Err(wizefs_datadir::config::unreadable(path, &flaw)),
            None => Ok(settings),
        }
    }

    pub(super) fn has_hook(&self) -> bool {
        self.notify.is_some() || self.heartbeat.is_some()
    }

    /// Why they cannot be used.
    fn flaw(&self) -> Option<&'static str> {
        if self
            .notify
            .as_ref()
            .is_some_and(|command| command.trim().is_empty() || command.len() > MAX_COMMAND || command.contains('\0'))
        {
            Some("a command has 1 to 4,096 bytes, and no zero byte")
        } else if self.heartbeat.as_deref().is_some_and(|address| web_url(address).is_none()) {
            Some("an address begins with http:// or https://, and has no user or password")
        } else if !(1..=86_400).contains(&self.heartbeat_every) {
            Some("the time between two heartbeats is from 1 second to 24 hours")
        } else {
            None
        }
    }
}

/// Whether this account owns the file. Nobody runs the command of another account.
pub(super) fn is_own(path: &Path) -> bool {
    path.metadata().is_ok_and(|file| file.uid() == rustix::process::geteuid().as_raw())
}

/// The last valid notify command. It reports settings that are damaged at a start.
pub(super) fn spare_command(root: &Root) -> Option<String> {
    let path = last_valid::copy_of(&Settings::path(root));
    if !is_own(&path) {
        return None;
    }

    // A damaged copy is written again from the settings, or their own error is reported.
    Settings::load_from(&path).ok()?.notify
}

impl Health {
    pub(super) fn settings(&self) -> Result<Settings> {
        let mut last_command = self.last_command.lock();
        let settings = Settings::load(&self.root)?;

        last_command.clone_from(&settings.notify);
        let spare = settings.notify.as_ref().map(|command| serde_json::json!({ "notify": command }).to_string());
        last_valid::keep(&Settings::path(&self.root), spare.as_deref().map(str::as_bytes));
        Ok(settings)
    }

    /// The notify command; the last good one if the settings cannot be read.
    pub(super) fn command(&self) -> Result<Option<String>> {
        match self.settings() {
            Ok(settings) => Ok(settings.notify),
            Err(error) => {
                let last = self.last_command.lock().clone();
                last.or_else(|| spare_command(&self.root)).map(Some).ok_or(error)
            }
        }
    }

    /// A node with a hook does not end with its last mount.
    pub(super) fn stay_for_hooks(&self) {
        let has_hook = match self.settings() {
            Ok(settings) => settings.has_hook(),
            // The error is in the list of problems, which the last valid command must hear.
            Err(_) => self.command().is_ok(),
        };
        if has_hook {
            self.mounts.stay();
        }
    }

    pub fn alerts(&self) -> Result<Alerts> {
        let Settings { notify, heartbeat, heartbeat_every } = self.settings()?;
        let last_heartbeat = self.runner.last_success(HEARTBEAT.name, ONLY).map(timestamp);
        Ok(Alerts { v: api::V, notify, heartbeat, heartbeat_every, last_heartbeat })
    }

    pub fn configure(&self, change: &AlertsChange) -> Result<Alerts> {
        let _one_at_a_time = self.configuring.lock();
        let old = self.settings()?;
        let choose = |new: &Option<String>, old: &Option<String>| match new.as_deref().map(str::trim) {
            None => old.clone(),
            Some("") => None,
            Some(text) => Some(text.to_owned()),
        };

        let new = Settings {
            notify: choose(&change.notify, &old.notify),
            heartbeat: choose(&change.heartbeat, &old.heartbeat),
            heartbeat_every: change.heartbeat_every.unwrap_or(old.heartbeat_every),
        };
        if let Some(flaw) = new.flaw() {
            return Err(Error::new(Kind::Usage, flaw).without_hint());
        }
        state_file::save(&Settings::path(&self.root), &new)?;
        self.stay_for_hooks();

        if new.notify != old.notify {
            self.change_book(|kept| kept.book.forget_announcements());
            self.runner.forget(NOTIFIER.name, ONLY);
        }
        if change.heartbeat.is_some() {
            self.runner.forget(HEARTBEAT.name, ONLY);
        }
        self.alerts()
    }
}
