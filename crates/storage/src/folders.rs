//! Builds the services that need other machines, on those of [`Storage`].

use crate::content_source::ContentSource;
use crate::content_source::CopyProgress;
use crate::files::Files;
use crate::history::History;
use crate::history_mounts::HistoryMounts;
use crate::log::Log;
use crate::mounts::Mounts;
use crate::notes::Notes;
use crate::past_mounts::PastMounts;
use crate::removal::Removal;
use crate::services::Storage;
use crate::versions::Versions;
use crate::wallets::Wallets;
use std::sync::Arc;

/// What users do with buckets: files, versions, history and mounts.
pub struct Folders {
    pub versions: Arc<Versions>,
    pub files: Arc<Files>,
    pub history: Arc<History>,
    pub notes: Arc<Notes>,
    pub log: Arc<Log>,
    pub past_mounts: Arc<PastMounts>,
    pub history_mounts: Arc<HistoryMounts>,
    pub mounts: Arc<Mounts>,
    pub removal: Arc<Removal>,
    pub wallets: Arc<Wallets>,
}

impl Folders {
    pub fn new(
        storage: &Storage,
        copy_progress: Arc<dyn CopyProgress>,
        content_source: Arc<dyn ContentSource>,
    ) -> Folders {
        let versions = Versions::new(storage, &copy_progress, &content_source);
        let files = Files::new(storage, &copy_progress, &versions);
        let history = History::new(storage, &copy_progress, &content_source, &versions, &files);
        let notes = Notes::new(storage);
        let log = Log::new(storage, &files, &history, &notes);
        let past_mounts = PastMounts::new(storage, &history);
        let history_mounts = HistoryMounts::new(storage, &past_mounts);
        let mounts = Mounts::new(storage, &copy_progress, &files, &history, &past_mounts, &history_mounts);
        let removal = Removal::new(storage, &versions, &mounts);
        let wallets = Wallets::new(storage, &log);
        storage.chain.subscribe(&history);
        storage.chain.subscribe(&wallets);

        Folders { versions, files, history, notes, log, past_mounts, history_mounts, mounts, removal, wallets }
    }
}
