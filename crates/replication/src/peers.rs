//! Builds the services through which the storage reaches other machines.

use crate::agreement::Agreement;
use crate::downloads::Downloads;
use crate::local_copies::LocalCopies;
use crate::readers::Readers;
use std::sync::Arc;
use wizefs_storage::services::Storage;

/// The other machines, as a source of blocks and contents.
pub struct Peers {
    pub agreement: Arc<Agreement>,
    pub readers: Arc<Readers>,
    pub local_copies: Arc<LocalCopies>,
    pub downloads: Arc<Downloads>,
}

impl Peers {
    pub fn new(storage: &Storage, agreement: Arc<Agreement>) -> Peers {
        let readers = Readers::new(storage, &agreement);
        let local_copies = LocalCopies::new(storage, &agreement, &readers);
        let downloads = Downloads::new(storage, &agreement, &readers, &local_copies);
        Peers { agreement, readers, local_copies, downloads }
    }
}
