//! Who is asking, and what they may do.
//!
//! Each operation whose result depends on that gets a [`Caller`]. Its role and its buckets decide which requests it may make at all. If
//! it has an account, `rules` decides for each path as the kernel would, with the permissions that `present` reads from the disk.
//! `past/history/access.rs` adds those that an old version had. Unless its token names the bucket, it must also `reach` that.

pub mod caller;
mod present;
mod reach;
mod rules;
pub mod sessions;

pub use caller::{Caller, Presence};
pub use present::Disk;
pub(crate) use present::denied;
pub(crate) use rules::Permission;
pub use rules::{Action, Way};

use crate::buckets::OpenBuckets;
use crate::catalog::Catalog;
use sessions::Sessions;
use std::sync::Arc;
use wizefs_datadir::root::Root;
use wizefs_datadir::users::Users;
use wizefs_ledger::Ledger;

/// Knows the access tokens and sessions, and decides what a caller may do.
pub struct Access {
    root: Root,
    ledger: Arc<Ledger>,
    catalog: Arc<Catalog>,
    buckets: Arc<OpenBuckets>,
    /// Who uses the services with a browser.
    pub(crate) sessions: Arc<Sessions>,
    pub users: Arc<Users>,
}

impl Access {
    pub(crate) fn new(
        root: &Root,
        ledger: &Arc<Ledger>,
        catalog: &Arc<Catalog>,
        buckets: &Arc<OpenBuckets>,
    ) -> Arc<Access> {
        Arc::new(Access {
            root: root.clone(),
            ledger: Arc::clone(ledger),
            catalog: Arc::clone(catalog),
            buckets: Arc::clone(buckets),
            sessions: Arc::default(),
            users: Arc::new(Users::open(root)),
        })
    }

    /// Sessions of browsers.
    pub fn sessions(&self) -> &Arc<Sessions> {
        &self.sessions
    }

    /// The tokens with names.
    pub fn users(&self) -> &Arc<Users> {
        &self.users
    }
}
