//! Imports that go on without the client that asked for them.

use crate::api::{self, Importing, Progress};
use crate::error::{Error, Result};
use crate::name::{BucketKind, BucketName};
use crate::node::Node;
use crate::registry::BucketConf;
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::sync::Arc;
use std::sync::mpsc::{SyncSender, sync_channel};

/// How far each import is, or why it has failed.
#[derive(Default)]
pub(in crate::node) struct Imports(Mutex<BTreeMap<BucketName, Result<Progress, String>>>);

impl Imports {
    /// Forget the import of a bucket that is removed.
    pub(super) fn forget(&self, name: &BucketName) {
        self.0.lock().remove(name);
    }
}

/// What an import has reached when its client is answered.
pub enum Started {
    /// It continues.
    Goes(Progress),
    /// It is done.
    Done(Box<api::Created>),
}

impl Node {
    /// As [`Node::create`], and return as soon as the first files are recorded. A separate thread records the rest,
    /// and then mounts the bucket if that is wanted.
    ///
    /// # Errors
    /// As [`Node::create`], if it fails before that.
    pub fn create_detached(self: &Arc<Node>, request: api::Create, mount: bool) -> Result<Started> {
        let (sender, receiver) = sync_channel(1);
        let node = Arc::clone(self);
        let begun = std::thread::Builder::new().name("import".to_owned()).spawn(move || {
            node.run_import(&request, &sender);
            if mount {
                node.mount_imported(&request);
            }
        });
        begun.map_err(|e| Error::io(crate::error::Kind::Internal, "cannot start the import", &e))?;
        let ended = || Error::new(crate::error::Kind::Internal, "the import ended without a result");
        receiver.recv().map_err(|_| ended())?
    }

    fn run_import(&self, request: &api::Create, sender: &SyncSender<Result<Started>>) {
        let name = &request.origin;
        let done = self.create(request, &mut |progress| {
            if self.imports.0.lock().insert(name.clone(), Ok(progress)).is_none() {
                self.events.imported(self.height(), name, false);
            }
            // Only the first word finds a listener.
            drop(sender.try_send(Ok(Started::Goes(progress))));
            if self.is_stopping() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        });
        let mut imports = self.imports.0.lock();
        match &done {
            Ok(_) => drop(imports.remove(name)),
            Err(error) => {
                tracing::warn!(bucket = %name, %error, "the import has stopped");
                // A bucket that does not exist has no import.
                if self.bucket_names().contains(name) {
                    imports.insert(name.clone(), Err(error.message.clone()));
                }
            }
        }
        drop(imports);
        self.events.imported(self.height(), name, true);
        drop(sender.try_send(done.map(|created| Started::Done(Box::new(created)))));
    }

    /// Mount a bucket after its import: an adopted folder over itself, so that programs keep using its path.
    fn mount_imported(&self, created: &api::Create) {
        let name = &created.origin;
        let Ok(conf) = self.conf(name) else { return };
        let in_place = conf.adopted && conf.kind().is_ok_and(|kind| kind == BucketKind::Loopback);
        let passphrase = created.passphrase.clone();
        let request = api::MountRequest { in_place, passphrase, ..api::MountRequest::default() };
        if !conf.importing
            && let Err(error) = self.mount(name, &request)
        {
            tracing::warn!(bucket = %name, %error, "it is not mounted after its import");
        }
    }

    /// The import of a bucket, until every file is recorded.
    pub(super) fn importing(&self, conf: &BucketConf) -> Option<Importing> {
        let known = self.imports.0.lock().get(&conf.origin).cloned();
        let progress = known.as_ref().and_then(|known| known.as_ref().ok().copied());
        let failure = known.and_then(Result::err);
        let from = conf.source.as_ref().unwrap_or(&conf.originpath);
        conf.importing.then(|| Importing { progress, failure, from: from.clone() })
    }
}
