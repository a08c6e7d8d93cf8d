//! Imports that go on without the client that asked for them.

use super::Lifecycle;
use std::ops::ControlFlow;
use std::sync::mpsc::{SyncSender, sync_channel};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_api::{self as api, Progress};
use wizefs_storage::mounts::other_accounts;

/// What an import has reached when its client is answered.
pub enum Started {
    /// It continues.
    Goes(Progress),
    /// It is done.
    Done(Box<api::Created>),
}

impl Lifecycle {
    /// As [`Lifecycle::create`], and return as soon as the first files are recorded. A separate thread records the rest,
    /// and then mounts the bucket, now and at each start, if that is wanted.
    ///
    /// # Errors
    /// As [`Lifecycle::create`], if it fails before that.
    pub fn create_detached(&self, request: api::Create, mount: bool) -> Result<Started> {
        let is_new_mount = mount && !self.mounts.is_wanted(&request.origin);
        let adopted = request.from.as_deref().filter(|_| request.passphrase.is_none());
        if let Some(folder) = adopted.filter(|from| is_new_mount && from.is_dir()) {
            other_accounts::check(&request.origin, folder)?;
        }
        let (sender, receiver) = sync_channel(1);
        let lifecycle = self.to_arc();
        let begun = std::thread::Builder::new().name("import".to_owned()).spawn(move || {
            if lifecycle.run_import(&request, mount, &sender) && mount {
                lifecycle.want_at_start(&request.origin);
                lifecycle.mounts.mount_imported(&request.origin, request.passphrase.clone());
            }
        });
        begun.map_err(|e| Error::io(Kind::Internal, "cannot start the import", &e))?;
        let ended = || Error::new(Kind::Internal, "the import ended without a result");
        receiver.recv().map_err(|_| ended())?
    }

    /// Returns whether the import is finished.
    fn run_import(&self, request: &api::Create, mount: bool, sender: &SyncSender<Result<Started>>) -> bool {
        let name = &request.origin;
        let done = self.create(request, &mut |progress| {
            if self.catalog.imports.unfinished.lock().insert(name.clone(), Ok(progress)).is_none() {
                self.chain.events.imported(self.chain.height(), name, false);
                if mount {
                    self.want_at_start(name);
                }
            }
            // Only the first word finds a listener.
            drop(sender.try_send(Ok(Started::Goes(progress))));
            if self.runner.is_stopping() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        });
        match &done {
            Ok(created) => self.catalog.imports.finish(created),
            Err(error) => {
                tracing::warn!(bucket = %name, %error, "the import has stopped");
                // A bucket that does not exist has no import.
                if self.catalog.bucket_names().contains(name) {
                    self.catalog.imports.unfinished.lock().insert(name.clone(), Err(error.message.clone()));
                }
            }
        }
        let is_finished = done.is_ok();
        self.chain.events.imported(self.chain.height(), name, true);
        drop(sender.try_send(done.map(|created| Started::Done(Box::new(created)))));
        is_finished
    }

    /// If the import or the mount after it does not succeed, the next start tries again.
    fn want_at_start(&self, name: &BucketName) {
        if let Err(error) = self.live_config.chosen.want_mount(&self.root, name, true) {
            tracing::warn!(bucket = %name, %error, "it is not mounted at the next start");
        }
    }

    /// Continue the adoption of a folder that the last node has not finished, and mount it then. Returns whether there is one.
    pub(super) fn resume_import(&self, name: &BucketName) -> bool {
        let Some(conf) = self.catalog.conf(name).ok().filter(|conf| conf.importing && conf.adopted) else {
            return false;
        };
        let request = api::Create { from: Some(conf.originpath), ..api::Create::new(name.clone()) };
        self.create_detached(request, true).is_ok()
    }
}
