//! How far the unfinished imports are.

use super::Catalog;
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::sync::{Arc, Weak};
use wizefs_api::error::Result;
use wizefs_api::name::{BucketName, pasted};
use wizefs_api::{self as api, Importing, Progress};
use wizefs_datadir::registry::BucketConf;

/// The command that continues an unfinished import.
pub fn continuing(conf: &BucketConf) -> String {
    match &conf.source {
        Some(source) => format!("wizefs create {} --encrypt --from {}", conf.origin, pasted(source)),
        None => format!("wizefs create {} --from {}", conf.origin, pasted(&conf.originpath)),
    }
}

/// How many paths are named of those that an import could not read.
const MOST_NAMED: usize = 20;

/// The imports of this node.
#[derive(Default)]
pub struct Imports {
    /// How far each one is, or why it has failed.
    pub unfinished: Mutex<BTreeMap<BucketName, Result<Progress, String>>>,
    /// Those at which somebody works, also for a command that waits.
    running: Mutex<BTreeMap<BucketName, Weak<()>>>,
    incomplete: Mutex<BTreeMap<BucketName, api::NotImported>>,
}

impl Imports {
    /// The import counts as running until the result is dropped.
    pub fn begin(&self, name: &BucketName) -> Arc<()> {
        let mut running = self.running.lock();
        running.retain(|_, guard| guard.strong_count() > 0);

        let guard = running.get(name).and_then(Weak::upgrade).unwrap_or_default();
        running.insert(name.clone(), Arc::downgrade(&guard));
        guard
    }

    pub fn is_running(&self, name: &BucketName) -> bool {
        self.running.lock().get(name).is_some_and(|guard| guard.strong_count() > 0)
    }

    /// Forget the import of a bucket that is removed.
    pub(crate) fn forget(&self, name: &BucketName) {
        self.unfinished.lock().remove(name);
        self.incomplete.lock().remove(name);
    }

    /// What finished imports have left out.
    pub(crate) fn not_imported(&self) -> Vec<api::NotImported> {
        self.incomplete.lock().values().cloned().collect()
    }

    pub fn finish(&self, created: &api::Created) {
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

impl Catalog {
    /// The import of a bucket, until every file is recorded.
    pub(crate) fn importing(&self, conf: &BucketConf) -> Option<Importing> {
        let known = self.imports.unfinished.lock().get(&conf.origin).cloned();
        let progress = known.as_ref().and_then(|known| known.as_ref().ok().copied());
        let failure = known.and_then(Result::err);
        let from = conf.source.as_ref().unwrap_or(&conf.originpath);
        conf.importing.then(|| Importing { progress, failure, from: from.clone() })
    }
}
