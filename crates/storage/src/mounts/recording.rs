//! Says which buckets are not recording, and why.

use super::{Mounts, in_place};
use crate::catalog::backing;
use crate::files::foreign::Foreign;
use crate::history_mounts::options;
use crate::run_mode::RunMode;
use std::time::Duration;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{BucketKind, BucketName};
use wizefs_api::problem::{Action, Code, Problem};
use wizefs_api::{self as api, BucketStatus, MountState, NotRecording, NotRecordingReason};

impl Mounts {
    /// Of these buckets, those whose files programs can change or have changed past a mount, and those that should be mounted.
    pub(crate) fn not_recording(&self, buckets: &[BucketStatus]) -> Vec<NotRecording> {
        let wanted = self.wanted_names();
        let matters = |bucket: &&BucketStatus| {
            let adopted = self.catalog.with_confs(|confs| confs.get(&bucket.origin).is_some_and(|conf| conf.adopted));
            let is_exposed = adopted && bucket.kind != BucketKind::Zip && bucket.home.is_none();
            let is_imported = bucket.importing.as_ref().is_some_and(|import| import.progress.is_some());
            bucket.state != MountState::Mounted && !is_imported && (is_exposed || wanted.contains(&bucket.origin))
        };
        let stopped = buckets
            .iter()
            .filter(matters)
            .map(|bucket| self.why_not_recording(bucket, wanted.contains(&bucket.origin)));
        let mounted = buckets.iter().filter(|bucket| bucket.state == MountState::Mounted);
        stopped.chain(mounted.filter_map(|bucket| self.bypassed(&bucket.origin))).collect()
    }

    /// As `Mounts::not_recording` for all buckets, and the wanted names that are none of them.
    pub fn all_not_recording(&self, buckets: &[BucketStatus]) -> Vec<NotRecording> {
        let unknown =
            self.wanted_names().into_iter().filter(|name| buckets.iter().all(|bucket| bucket.origin != *name));
        let unknown = unknown.map(|name| NotRecording {
            reason: NotRecordingReason::Failed,
            message: "it should be mounted at each start, but no bucket has this name".to_owned(),
            hint: Some(format!("correct the name in node.conf or fstab, or run: wizefs unmount {name} --not-at-start")),
            bucket: name,
        });
        self.not_recording(buckets).into_iter().chain(unknown).collect()
    }

    /// Fail if programs have worked in the own path of an adopted folder, past its mount: of one bucket, or of any.
    pub fn expect_no_bypass(&self, name: Option<&BucketName>) -> Result<()> {
        for name in name.map_or_else(|| self.catalog.bucket_names(), |name| vec![name.clone()]) {
            self.look_at_own_path(&name)?;
            if let Some(bypassed) = self.bypassed(&name) {
                return Err(Error { hint: bypassed.hint.clone(), ..Error::new(Kind::NotKept, bypassed.to_string()) });
            }

            let was_bypassed = self.buckets.with_mount(&name, |mounted| !mounted.bypassing.borrow().is_empty());
            if was_bypassed == Some(true) && Foreign::of(&self.files, &name)?.keep_edits()? {
                let text = format!("programs that were in {name} before its mount have changed it past the mount");
                return Err(
                    Error::new(Kind::NotKept, text).hint(format!("wizefs problems; wizefs accept {name} --all"))
                );
            }
        }
        Ok(())
    }

    pub fn with_bypasses(&self, mounted: api::Mounted) -> api::Mounted {
        let own_path = self.mounted_elsewhere(&mounted.bucket).map(|elsewhere| elsewhere.folder);
        api::Mounted { own_path, ..mounted }
    }

    fn why_not_recording(&self, bucket: &BucketStatus, is_wanted: bool) -> NotRecording {
        let name = &bucket.origin;
        let mount = format!("wizefs mount {name}");
        let attempt = self.buckets.cover_of(name).map(Some).or_else(|| self.attempts.error(name));
        let unlocks_itself = attempt.is_some() && self.wanted_passfile(name).is_some();
        let (reason, why, hint) = match attempt {
            _ if bucket.locked == Some(true) && !unlocks_itself => {
                (NotRecordingReason::Passphrase, "it waits for its passphrase".to_owned(), Some(mount))
            }
            Some(None) => (NotRecordingReason::Mounting, "it is being mounted".to_owned(), None),
            Some(Some(error)) if error.kind != Kind::NotMounted => {
                (NotRecordingReason::Failed, error.message, error.hint.or(Some(mount)))
            }
            None if is_wanted && self.run_mode == RunMode::Command => {
                (NotRecordingReason::Unmounted, "no node is running".to_owned(), Some("wizefs node".to_owned()))
            }
            _ => {
                let hint = if is_wanted { mount } else { format!("{mount} --at-start") };
                (NotRecordingReason::Unmounted, "it is not mounted".to_owned(), Some(hint))
            }
        };
        NotRecording { bucket: name.clone(), reason, message: why, hint }
    }

    /// As `Mounts::not_recording`, of one bucket or of all.
    ///
    /// # Errors
    /// As `OpenBuckets::bucket_status`.
    pub fn not_recording_of(&self, name: Option<&BucketName>) -> Result<Vec<NotRecording>> {
        Ok(match name {
            Some(name) => self.not_recording(&[self.buckets.bucket_status(name)?]),
            None => self.all_not_recording(&self.buckets.buckets()?),
        })
    }

    /// A bucket that is wanted and does not record. One that is being mounted or waits for a passphrase does not count,
    /// because the node must stay in reach for that.
    pub fn problem(&self) -> Option<String> {
        let wanted = self.wanted_names();
        let unmounted = wanted.iter().filter(|name| self.buckets.visible_mount_state(name).0 != MountState::Mounted);
        let stopped = unmounted.filter_map(|name| self.not_recording_of(Some(name)).ok()?.pop());
        let mut faults =
            stopped.filter(|one| matches!(one.reason, NotRecordingReason::Failed | NotRecordingReason::Unmounted));
        faults.next().map(|one| one.to_string())
    }

    /// Report a mount that programs bypass, or a wanted one that has the wrong place or options.
    pub fn inspect(&self, name: &BucketName) -> Option<Problem> {
        let (place, used) = self.buckets.with_mount(name, |mounted| (mounted.place(), mounted.request.clone()))?;

        let before = self.buckets.with_mount(name, |mounted| mounted.bypassing.borrow().len())?;
        let bypassing = self.buckets.with_mount(name, in_place::still_bypassing)?;
        if bypassing.len() < before {
            // The attempt finds the mount, and looks for their changes.
            self.attempts.plan(name, Some(Error::new(Kind::NotMounted, "it is not mounted")), Some(Duration::ZERO));
        }
        if !bypassing.is_empty() {
            let message = format!(
                "these programs were in {} before the mount, so their changes are not recorded: {}",
                place.display(),
                bypassing.join(", ")
            );
            let accept = Action::Accept { bucket: name.clone() };
            let remedy = format!("stop them, or in a shell run cd \"$PWD\". Then: {accept}, and start them again");
            return Some(Problem::new(Code::NOT_RECORDING, name, message, remedy).offering([accept]));
        }

        let wanted = self.wanted_place(name)?;
        // The mount reports a damaged description.
        let at_start = self.completed_request(name, &api::MountRequest::default()).ok()?;
        let is_restricted = self.mount_notes.get(name).system.is_none()
            && ((used.read_only && !at_start.read_only) || (at_start.allow_other && !used.allow_other));

        // A folder that is mounted over itself may move, unless another one takes its place.
        let message = if place != wanted && (!used.in_place || wanted.exists()) {
            format!("{name} is wanted at {}, but mounted at {}", wanted.display(), place.display())
        } else if is_restricted {
            format!("{name} is not mounted with the options that it has at the start, so some accounts cannot save")
        } else if options(&self.mount_notes.get(name).system?.request) != options(&used) {
            format!("{name} is not mounted with the options of its unit or line of fstab")
        } else {
            return None;
        };
        let remedy =
            format!("wizefs unmount {name}; wizefs mount {name}. Use only one of --at-start, a unit and fstab");
        Some(Problem::new(Code::MOUNT_DIFFERS, name, message, remedy))
    }

    /// The buckets of the node, with what it does not record.
    ///
    /// # Errors
    /// As `OpenBuckets::buckets`.
    pub fn bucket_list(&self) -> Result<api::Buckets> {
        let buckets = self.buckets.buckets()?;
        let not_imported = self.catalog.imports.not_imported();
        let mounted = buckets.iter().filter(|bucket| bucket.state == MountState::Mounted);
        let mounted_elsewhere = mounted.filter_map(|bucket| self.mounted_elsewhere(&bucket.origin)).collect();
        Ok(api::Buckets {
            v: api::V,
            not_recording: self.all_not_recording(&buckets),
            not_imported,
            mounted_elsewhere,
            labels: std::collections::BTreeMap::new(),
            buckets,
        })
    }

    /// For a bucket that is mounted.
    fn mounted_elsewhere(&self, name: &BucketName) -> Option<api::MountedElsewhere> {
        let conf = self
            .catalog
            .conf(name)
            .ok()
            .filter(|conf| backing::is_possible(conf) && !self.buckets.is_in_place(conf))?;
        Some(api::MountedElsewhere { bucket: conf.origin, folder: conf.originpath.display().to_string() })
    }
}
