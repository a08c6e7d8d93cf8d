//! Buckets that the node mounts whenever it starts, and why the changes in a bucket are not recorded.
//!
//! `node.conf` lists the names. `buckets/ORIGIN/mount.json` has the place and the options of one that was mounted with `--at-start`.

use super::in_place;
use super::mountpoint::real;
use crate::api::{self, BucketStatus, MountRequest, MountState, NotRecording, NotRecordingReason};
use crate::config::{self, unreadable};
use crate::error::{Error, Kind, Result};
use crate::name::{BucketKind, BucketName};
use crate::node::versions::Versions;
use crate::node::{Node, Role};
use crate::text_file;
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::path::PathBuf;

/// The buckets that the node has not mounted since its start, although it should. `None` until it has tried.
pub(in crate::node) struct Attempts(Mutex<BTreeMap<BucketName, Option<Error>>>);

impl Attempts {
    pub(in crate::node) fn new(role: Role, wanted: &[BucketName]) -> Attempts {
        let due = wanted.iter().filter(|_| role != Role::Command);
        Attempts(Mutex::new(due.map(|name| (name.clone(), None)).collect()))
    }

    /// The bucket is mounted, or no longer wanted.
    pub(in crate::node) fn end(&self, name: &BucketName) {
        self.0.lock().remove(name);
    }
}

/// The mounts of a node that outlast it.
pub(crate) struct AtStart<'n> {
    node: &'n Node,
}

impl<'n> AtStart<'n> {
    pub(crate) fn of(node: &'n Node) -> AtStart<'n> {
        AtStart { node }
    }

    /// Whether the node mounts this bucket when it starts.
    pub(crate) fn has(&self, name: &BucketName) -> bool {
        self.node.chosen.mounts().contains(name)
    }

    /// Mount the buckets that are wanted, and call `mounted` for each that is. One that fails keeps no other from it.
    pub(crate) fn mount_all(&self, mounted: &dyn Fn(&BucketName)) {
        for name in self.node.chosen.mounts() {
            // Somebody may have mounted it, and even unmounted it again, while the others were mounted.
            let is_due = self.node.attempts.0.lock().contains_key(&name);
            if is_due && !self.node.resume_import(&name) && self.attempt(&name, None) {
                mounted(&name);
            }
        }
    }

    /// Try again to mount the buckets whose folder or mountpoint was missing, because a disk may come later than the node.
    pub(crate) fn mount_late(&self, mounted: &dyn Fn(&BucketName)) {
        let is_late = |error: &Error| matches!(error.kind, Kind::FileMissing | Kind::Mountpoint);
        for name in self.node.chosen.mounts() {
            let is_due = self.node.attempts.0.lock().get(&name).and_then(Option::as_ref).is_some_and(is_late);
            if is_due && self.attempt(&name, None) {
                mounted(&name);
            }
        }
    }

    /// Mount a bucket for nobody who waits for the result, and keep the reason of a failure. Returns whether it is mounted.
    pub(in crate::node) fn attempt(&self, name: &BucketName, passphrase: Option<api::Passphrase>) -> bool {
        let Err(error) = self.add(name, &MountRequest { passphrase, ..MountRequest::default() }) else { return true };
        let before = self.node.attempts.0.lock().insert(name.clone(), Some(error.clone())).flatten();
        if before.is_none_or(|before| before.message != error.message) {
            tracing::info!(bucket = %name, %error, "not mounted");
            // Open pages load the buckets again after each event.
            self.node.events.imported(self.node.height(), name, true);
        }
        false
    }

    /// Mount a bucket. If it is mounted at each start, a request without a place means the one that it has there.
    ///
    /// # Errors
    /// As [`Node::mount`].
    pub(crate) fn mount(&self, name: &BucketName, request: &MountRequest) -> Result<api::Mounted> {
        if self.has(name) {
            self.node.mount(name, &self.completed(name, request)?)
        } else {
            self.node.mount(name, request)
        }
    }

    /// Mount a bucket now and at each start. One that is mounted already stays as it is, unless the request asks for something else.
    ///
    /// # Errors
    /// As [`Node::mount`]; [`Kind::ConfigSave`].
    pub(crate) fn add(&self, name: &BucketName, request: &MountRequest) -> Result<api::Mounted> {
        let completed = self.completed(name, request)?;
        let (mounted, used) = match self.node.mount(name, &completed) {
            Ok(mounted) => (mounted, completed),
            Err(error) if error.kind == Kind::AlreadyMounted => self.present(name, request).ok_or(error)?,
            Err(error) => return Err(error),
        };
        let saved = self.save(name, &used).and_then(|()| self.node.chosen.want_mount(&self.node.root, name, true));
        let unsaved =
            |error: Error| Error { message: format!("{name} is mounted only until the node stops: {error}"), ..error };
        saved.map(|()| mounted).map_err(unsaved)
    }

    /// Unmount a bucket, and mount it at the start no more. If it was not mounted, the reply has an empty mountpoint.
    ///
    /// # Errors
    /// As [`Node::unmount`]; [`Kind::ConfigSave`].
    pub(crate) fn unmount(&self, name: &BucketName, lazy: bool) -> Result<api::Unmounted> {
        let unmounted = match self.node.unmount(name, lazy) {
            Err(error) if matches!(error.kind, Kind::NotMounted | Kind::BucketUnknown) && self.has(name) => {
                api::Unmounted {
                    v: api::V,
                    bucket: name.clone(),
                    mountpoint: PathBuf::new(),
                    detached: false,
                    node_ends: false,
                }
            }
            unmounted => unmounted?,
        };
        self.remove(name).map(|()| unmounted)
    }

    /// Mount a bucket at the start no more, and forget its place and options.
    ///
    /// # Errors
    /// [`Kind::ConfigSave`].
    pub(in crate::node) fn remove(&self, name: &BucketName) -> Result<()> {
        self.node.attempts.end(name);
        self.node.chosen.want_mount(&self.node.root, name, false)?;
        let path = self.file(name);
        match std::fs::remove_file(&path) {
            Err(e) if e.kind() != std::io::ErrorKind::NotFound => {
                Err(Error::io(Kind::ConfigSave, format!("cannot remove {}", path.display()), &e))
            }
            _ => Ok(()),
        }
    }

    /// The mount that a bucket has, if it fulfils the request.
    fn present(&self, name: &BucketName, request: &MountRequest) -> Option<(api::Mounted, MountRequest)> {
        let used = self.node.mount_request(name)?;
        if !is_plain(request) && options(request) != options(&used) {
            return None;
        }
        let bucket = self.node.open.lock().get(name).cloned()?;
        let mounted = api::Mounted {
            v: api::V,
            bucket: name.clone(),
            mountpoint: self.node.mount_state(name).1?,
            read_only: used.read_only || bucket.fs().ok()?.is_read_only(),
            pid: std::process::id(),
            cleared_stale: false,
            recovered: 0,
            rest: self.node.listeners().rest.map(|address| address.to_string()),
            bypassing: Vec::new(),
        };
        Some((mounted, used))
    }

    /// A request without a place gets the saved one, and without options the saved ones. If no place is saved, an adopted folder is
    /// mounted over itself, so that programs keep using its path.
    fn completed(&self, name: &BucketName, request: &MountRequest) -> Result<MountRequest> {
        let conf = self.node.conf(name)?;
        if request.mountpoint.is_some() || request.in_place {
            return Ok(request.clone());
        }
        let saved = self.saved(name)?.unwrap_or_default();
        let in_place = saved.mountpoint.is_none() && in_place::is_possible(&conf);
        let MountRequest { passfile, passphrase, .. } = request.clone();
        let options = if is_plain(request) { &saved } else { request };
        Ok(MountRequest { mountpoint: saved.mountpoint.clone(), in_place, passfile, passphrase, ..*options })
    }

    fn file(&self, name: &BucketName) -> PathBuf {
        self.node.registry.lock().state_dir(name).join("mount.json")
    }

    fn saved(&self, name: &BucketName) -> Result<Option<MountRequest>> {
        let path = self.file(name);
        match std::fs::read(&path) {
            Ok(text) => text_file::json(&text).map_err(|problem| unreadable(&path, &problem)),
            Err(e) if e.kind() == std::io::ErrorKind::NotFound => Ok(None),
            Err(e) => Err(Error::io(Kind::ConfigOpen, format!("cannot read {}", path.display()), &e)),
        }
    }

    fn save(&self, name: &BucketName, request: &MountRequest) -> Result<()> {
        let new = options(request);
        // A start must not need to write, because the disk may be full.
        if self.saved(name).is_ok_and(|old| old.is_some_and(|old| options(&old) == new)) {
            return Ok(());
        }
        config::save(&self.file(name), format!("{new:#}\n").as_bytes(), 0o600)
    }

    /// Of these buckets, those that are not mounted although programs can change their files, or although they should be.
    pub(crate) fn not_recording(&self, buckets: &[BucketStatus]) -> Vec<NotRecording> {
        let wanted = self.node.chosen.mounts();
        let matters = |bucket: &&BucketStatus| {
            let adopted = self.node.with_confs(|confs| confs.get(&bucket.origin).is_some_and(|conf| conf.adopted));
            let is_exposed = adopted && bucket.kind != BucketKind::Zip && bucket.home.is_none();
            let is_imported = bucket.importing.as_ref().is_some_and(|import| import.progress.is_some());
            bucket.state != MountState::Mounted && !is_imported && (is_exposed || wanted.contains(&bucket.origin))
        };
        buckets.iter().filter(matters).map(|bucket| self.why(bucket, wanted.contains(&bucket.origin))).collect()
    }

    fn why(&self, bucket: &BucketStatus, is_wanted: bool) -> NotRecording {
        let name = &bucket.origin;
        let mount = format!("wizefs mount {name}");
        let attempt = self.node.attempts.0.lock().get(name).cloned();
        let (reason, why, hint) = match attempt {
            _ if bucket.locked == Some(true) => {
                (NotRecordingReason::Passphrase, "it waits for its passphrase".to_owned(), Some(mount))
            }
            Some(None) => (NotRecordingReason::Mounting, "it is being mounted".to_owned(), None),
            Some(Some(error)) => (NotRecordingReason::Failed, error.message, error.hint.or(Some(mount))),
            None if is_wanted && self.node.role == Role::Command => {
                (NotRecordingReason::Unmounted, "no node is running".to_owned(), Some("wizefs node".to_owned()))
            }
            None => {
                let hint = if is_wanted { mount } else { format!("{mount} --at-start") };
                (NotRecordingReason::Unmounted, "it is not mounted".to_owned(), Some(hint))
            }
        };
        NotRecording { bucket: name.clone(), reason, message: why, hint }
    }

    /// As [`AtStart::not_recording`], of one bucket or of all.
    ///
    /// # Errors
    /// As [`Node::bucket_status`].
    pub(crate) fn not_recording_of(&self, name: Option<&BucketName>) -> Result<Vec<NotRecording>> {
        let buckets = match name {
            Some(name) => vec![self.node.bucket_status(name)?],
            None => self.node.buckets()?,
        };
        Ok(self.not_recording(&buckets))
    }

    /// A bucket that is wanted at each start and does not record. One that is being mounted or waits for a passphrase does not count,
    /// because the node must stay in reach for that.
    pub(crate) fn problem(&self) -> Option<String> {
        let wanted = self.node.chosen.mounts();
        let unmounted = wanted.iter().filter(|name| self.node.visible_mount_state(name).0 != MountState::Mounted);
        let stopped = unmounted.filter_map(|name| self.not_recording_of(Some(name)).ok()?.pop());
        let mut faults =
            stopped.filter(|one| matches!(one.reason, NotRecordingReason::Failed | NotRecordingReason::Unmounted));
        faults.next().map(|one| one.to_string())
    }

    /// The status of the node, with what it does not record.
    ///
    /// # Errors
    /// As [`Node::status`].
    pub(crate) fn status(&self) -> Result<api::StatusReply> {
        let api::Status { v, node, ledger, buckets, nodes, requests } = self.node.status()?;
        let not_recording = self.not_recording(&buckets);
        let with_versions = |status: BucketStatus| api::BucketReply {
            versions: Versions::of(self.node).state(&status.origin).ok(),
            status,
        };
        let buckets = buckets.into_iter().map(with_versions).collect();
        Ok(api::StatusReply {
            v,
            node,
            ledger,
            buckets,
            nodes,
            requests,
            not_recording,
            witnesses: Vec::new(),
            shard: None,
            offsite: None,
            problems: None,
        })
    }

    /// The buckets of the node, with what it does not record.
    ///
    /// # Errors
    /// As [`Node::buckets`].
    pub(crate) fn buckets(&self) -> Result<api::BucketsReply> {
        let list = api::Buckets { v: api::V, buckets: self.node.buckets()? };
        let not_imported = self.node.imports.not_imported();
        let mounted_elsewhere = list.buckets.iter().filter_map(|bucket| self.elsewhere(bucket)).collect();
        Ok(api::BucketsReply {
            not_recording: self.not_recording(&list.buckets),
            not_imported,
            mounted_elsewhere,
            labels: std::collections::BTreeMap::new(),
            list,
        })
    }

    fn elsewhere(&self, bucket: &BucketStatus) -> Option<api::MountedElsewhere> {
        let conf = self.node.conf(&bucket.origin).ok().filter(in_place::is_possible)?;
        let is_elsewhere = bucket.state == MountState::Mounted && !self.node.is_in_place(&conf);
        is_elsewhere
            .then(|| api::MountedElsewhere { bucket: conf.origin, folder: conf.originpath.display().to_string() })
    }
}

/// The place and the options of a request, without its secrets. A folder that is mounted over itself knows its place.
fn options(request: &MountRequest) -> serde_json::Value {
    let mountpoint = request.mountpoint.as_deref().filter(|_| !request.in_place).map(real);
    let kept = MountRequest { mountpoint, passfile: None, passphrase: None, ..request.clone() };
    serde_json::to_value(kept).unwrap_or_default()
}

/// Whether a request names neither a place nor an option.
fn is_plain(request: &MountRequest) -> bool {
    options(request) == options(&MountRequest::default())
}
