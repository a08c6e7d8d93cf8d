//! Imports that go on without the client that asked for them.

use crate::api::{self, Importing, Progress};
use crate::error::{Error, Result};
use crate::name::BucketName;
use crate::node::mounts::other_accounts;
use crate::node::{Node, WantedMounts};
use crate::registry::BucketConf;
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::sync::mpsc::{SyncSender, sync_channel};
use std::sync::{Arc, Weak};

/// How many paths are named of those that an import could not read.
const MOST_NAMED: usize = 20;

/// The imports of this node.
#[derive(Default)]
pub(in crate::node) struct Imports {
    /// How far each one is, or why it has failed.
    unfinished: Mutex<BTreeMap<BucketName, Result<Progress, String>>>,
    /// Those at which somebody works, also for a command that waits.
    running: Mutex<BTreeMap<BucketName, Weak<()>>>,
    incomplete: Mutex<BTreeMap<BucketName, api::NotImported>>,
}

impl Imports {
    /// The import counts as running until the result is dropped.
    pub(super) fn begin(&self, name: &BucketName) -> Arc<()> {
        let mut running = self.running.lock();
        running.retain(|_, guard| guard.strong_count() > 0);

        let guard = running.get(name).and_then(Weak::upgrade).unwrap_or_default();
        running.insert(name.clone(), Arc::downgrade(&guard));
        guard
    }

    pub(in crate::node) fn is_running(&self, name: &BucketName) -> bool {
        self.running.lock().get(name).is_some_and(|guard| guard.strong_count() > 0)
    }

    /// Forget the import of a bucket that is removed.
    pub(super) fn forget(&self, name: &BucketName) {
        self.unfinished.lock().remove(name);
        self.incomplete.lock().remove(name);
    }

    /// What finished imports have left out.
    pub(in crate::node) fn not_imported(&self) -> Vec<api::NotImported> {
        self.incomplete.lock().values().cloned().collect()
    }

    fn finish(&self, created: &api::Created) {
        let bucket = created.bucket.clone();
        self.forget(&bucket);
        if !created.unread.is_empty() {
            let unread = created.unread.iter().take(MOST_NAMED).cloned().collect();
            self.incomplete
                .lock()
                .insert(bucket.clone(), api::NotImported { bucket, count: created.unread.len(), unread });
        }
    }
}

/// What an import has reached when its client is answered.
pub(crate) enum Started {
    /// It continues.
    Goes(Progress),
    /// It is done.
    Done(Box<api::Created>),
}

impl Node {
    /// As [`Node::create`], and return as soon as the first files are recorded. A separate thread records the rest,
    /// and then mounts the bucket, now and at each start, if that is wanted.
    ///
    /// # Errors
    /// As [`Node::create`], if it fails before that.
    pub(crate) fn create_detached(self: &Arc<Node>, request: api::Create, mount: bool) -> Result<Started> {
        let is_new_mount = mount && !WantedMounts::of(self).has(&request.origin);
        let adopted = request.from.as_deref().filter(|_| request.passphrase.is_none());
        if let Some(folder) = adopted.filter(|from| is_new_mount && from.is_dir()) {
            other_accounts::check(&request.origin, folder)?;
        }
        let (sender, receiver) = sync_channel(1);
        let node = Arc::clone(self);
        let begun = std::thread::Builder::new().name("import".to_owned()).spawn(move || {
            if node.run_import(&request, mount, &sender) && mount {
                node.want_at_start(&request.origin);
                WantedMounts::of(&node).mount_imported(&request.origin, request.passphrase.clone());
            }
        });
        begun.map_err(|e| Error::io(crate::error::Kind::Internal, "cannot start the import", &e))?;
        let ended = || Error::new(crate::error::Kind::Internal, "the import ended without a result");
        receiver.recv().map_err(|_| ended())?
    }

    /// Returns whether the import is finished.
    fn run_import(&self, request: &api::Create, mount: bool, sender: &SyncSender<Result<Started>>) -> bool {
        let name = &request.origin;
        let done = self.create(request, &mut |progress| {
            if self.imports.unfinished.lock().insert(name.clone(), Ok(progress)).is_none() {
                self.events.imported(self.height(), name, false);
                if mount {
                    self.want_at_start(name);
                }
            }
            // Only the first word finds a listener.
            drop(sender.try_send(Ok(Started::Goes(progress))));
            if self.is_stopping() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        });
        match &done {
            Ok(created) => self.imports.finish(created),
            Err(error) => {
                tracing::warn!(bucket = %name, %error, "the import has stopped");
                // A bucket that does not exist has no import.
                if self.bucket_names().contains(name) {
                    self.imports.unfinished.lock().insert(name.clone(), Err(error.message.clone()));
                }
            }
        }
        let is_finished = done.is_ok();
        self.events.imported(self.height(), name, true);
        drop(sender.try_send(done.map(|created| Started::Done(Box::new(created)))));
        is_finished
    }

    /// If the import or the mount after it does not succeed, the next start tries again.
    fn want_at_start(&self, name: &BucketName) {
        if let Err(error) = self.chosen.want_mount(&self.root, name, true) {
            tracing::warn!(bucket = %name, %error, "it is not mounted at the next start");
        }
    }

    /// Continue the adoption of a folder that the last node has not finished, and mount it then. Returns whether there is one.
    pub(in crate::node) fn resume_import(&self, name: &BucketName) -> bool {
        let Some(conf) = self.conf(name).ok().filter(|conf| conf.importing && conf.adopted) else { return false };
        let request = api::Create { from: Some(conf.originpath), ..api::Create::new(name.clone()) };
        self.to_arc().create_detached(request, true).is_ok()
    }

    /// The import of a bucket, until every file is recorded.
    pub(super) fn importing(&self, conf: &BucketConf) -> Option<Importing> {
        let known = self.imports.unfinished.lock().get(&conf.origin).cloned();
        let progress = known.as_ref().and_then(|known| known.as_ref().ok().copied());
        let failure = known.and_then(Result::err);
        let from = conf.source.as_ref().unwrap_or(&conf.originpath);
        conf.importing.then(|| Importing { progress, failure, from: from.clone() })
    }
}
