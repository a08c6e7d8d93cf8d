//! The connection of this node with the others of its chain: the port between them, and blocks that they seal together.

mod driver;
mod duties;
mod health;
pub mod membership;
mod recovery;
pub(crate) mod roaming;
pub mod rollback;
mod rules;
pub(crate) mod seat;
mod successors;
mod tending;

pub(crate) use duties::DUTIES;
pub(crate) use rules::RAISER;

use crate::agreement::Agreement;
use crate::copier::{self};
use crate::holders::Holders;
use crate::local_copies::LocalCopies;
use crate::peers::Peers;
use crate::readers::Readers;
use crate::requests::Requests;
use crate::roles::Roles;
use parking_lot::Mutex;
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock, Weak};
use std::time::Instant;
use tokio::runtime::Handle;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_datadir::config::file::Setting;
use wizefs_datadir::config::{self, Listen};
use wizefs_datadir::root::Root;
use wizefs_ledger::{Ledger, Standing};
use wizefs_peer::{Invitations, PeerKeys, Port};
use wizefs_runner::Runner;
use wizefs_storage::catalog::Catalog;
use wizefs_storage::chain::Chain;
use wizefs_storage::folders::Folders;
use wizefs_storage::members::Members;
use wizefs_storage::mounts::Mounts;
use wizefs_storage::repositories::Repositories;
use wizefs_storage::run_mode::RunMode;
use wizefs_storage::services::Storage;

/// Invites, adds and removes machines, and keeps this one connected to them.
pub struct Cluster {
    root: Root,
    ledger: Arc<Ledger>,
    runner: Arc<Runner>,
    run_mode: RunMode,
    members: Arc<Members>,
    agreement: Arc<Agreement>,
    chain: Arc<Chain>,
    catalog: Arc<Catalog>,
    repositories: Arc<Repositories>,
    readers: Arc<Readers>,
    local_copies: Arc<LocalCopies>,
    mounts: Arc<Mounts>,
    holders: Arc<Holders>,
    roles: Arc<Roles>,
    requests: Arc<Requests>,

    invitations: Invitations,
    /// The address of the port, or the one on which it will be opened.
    listen: Mutex<Listen>,
    /// Whether blocks may be missing here, because a machine called that is not on the chain as far as this node knows.
    is_behind: AtomicBool,
    /// Why this node no longer follows the others.
    trouble: Mutex<Option<String>>,
    /// Why the last attempt to take part has failed.
    start_error: Mutex<Option<String>>,
    /// Since when this node, which was set back, knows that it has the only vote.
    awaited_since: OnceLock<Instant>,
    /// Whether [`tending::tend`] runs. A node that is alone does not need it.
    is_tended: AtomicBool,
    decided: Mutex<duties::Decided>,
    /// When this node has last made a block only to learn the time of the voters.
    asked_for_time: Mutex<Option<Instant>>,
    /// Opens the port. Not set on a node that only serves one command.
    open: OnceLock<Open>,
    weak: Weak<Cluster>,
}

impl Cluster {
    pub(crate) fn new(
        storage: &Storage,
        peers: &Peers,
        folders: &Folders,
        holders: &Arc<Holders>,
        roles: &Arc<Roles>,
        requests: &Arc<Requests>,
        listen: Listen,
    ) -> Arc<Cluster> {
        Arc::new_cyclic(|weak| Cluster {
            root: storage.root.clone(),
            ledger: Arc::clone(&storage.ledger),
            runner: Arc::clone(&storage.runner),
            run_mode: storage.run_mode,
            members: Arc::clone(&storage.members),
            agreement: Arc::clone(&peers.agreement),
            chain: Arc::clone(&storage.chain),
            catalog: Arc::clone(&storage.catalog),
            repositories: Arc::clone(&storage.repositories),
            readers: Arc::clone(&peers.readers),
            local_copies: Arc::clone(&peers.local_copies),
            mounts: Arc::clone(&folders.mounts),
            holders: Arc::clone(holders),
            roles: Arc::clone(roles),
            requests: Arc::clone(requests),

            invitations: Invitations::default(),
            listen: Mutex::new(listen),
            is_behind: AtomicBool::default(),
            trouble: Mutex::default(),
            start_error: Mutex::default(),
            awaited_since: OnceLock::default(),
            is_tended: AtomicBool::default(),
            decided: Mutex::default(),
            asked_for_time: Mutex::default(),
            open: OnceLock::default(),
            weak: Weak::clone(weak),
        })
    }

    /// This service, for a task or thread that outlives the caller.
    fn to_arc(&self) -> Arc<Cluster> {
        self.weak.upgrade().expect("invariant: a service that is borrowed is in its Arc")
    }

    /// Note that blocks may be missing here, so that this node asks the others for them.
    pub fn look_for_blocks(&self) {
        self.is_behind.store(true, Ordering::Release);
    }

    /// Open the port for other nodes on the configured address. Without one, choose an address that fits `reached_at`,
    /// where others reach this node. The port is opened again when the node restarts.
    pub(super) async fn open_port(&self, reached_at: Option<&str>) -> Result<SocketAddr> {
        if let Some(address) = self.agreement.address() {
            return Ok(address);
        }
        wizefs_datadir::root::trial::expect_original(self.root.path())?;
        let listen = *self.listen.lock();
        let at = match listen {
            Listen::On(at) => at,
            Listen::Off => wizefs_peer::listen_for(reached_at),
        };
        let keys = self.agreement.links.keys()?;
        let nobody = || Error::new(Kind::Refused, "this process serves only one command, and no other nodes");
        let open = self.open.get().ok_or_else(nobody)?;
        let port = open(keys, at).await?;
        let address = port.address;
        self.agreement.links.set_listen(address);
        // A machine that has no IPv6 now may have it at the next start.
        let wanted = SocketAddr::new(at.ip(), address.port());
        config::file::change(self.root.path(), &[Setting::PeerListen(Some(wanted))])?;
        *self.listen.lock() = Listen::On(wanted);
        *self.agreement.port.lock() = Some(port);
        self.begin_tending()?;
        Ok(address)
    }

    /// Start to follow changes in the list of nodes, and to update copies, on the caller's runtime.
    fn begin_tending(&self) -> Result<()> {
        if !self.is_tended.swap(true, Ordering::AcqRel) {
            self.agreement.runtime.get_or_init(Handle::current);
            tokio::spawn(tending::tend(Weak::clone(&self.weak)));
            workers().into_iter().try_for_each(|worker| self.runner.start(worker))?;
        }
        Ok(())
    }

    /// Close the port, and keep it closed when the node restarts.
    fn close_port(&self) -> Result<()> {
        *self.listen.lock() = Listen::Off;
        drop(self.agreement.port.lock().take());
        config::file::change(self.root.path(), &[Setting::PeerListen(None)])
    }

    /// Connect with the other nodes, on the caller's runtime, until the node stops. The port of a node that is alone
    /// stays closed until the first invitation, unless an address is configured.
    ///
    /// # Errors
    /// [`Kind::PortTaken`]; the node's keys cannot be used.
    pub async fn begin_peering(&self, open: Open) -> Result<()> {
        self.open.get_or_init(|| open);
        if self.members.has_others() {
            self.notice_set_back()?;
        }
        let listen = *self.listen.lock();
        if listen != Listen::Off && self.ledger.standing() != Standing::Gone {
            self.open_port(None).await?;
        }
        if self.ledger.nodes().is_some() {
            self.begin_tending()?;
        }
        Ok(())
    }

    /// Disconnect from the other nodes. Pending transactions stay pending until the next start.
    pub async fn end_peering(&self) {
        self.end_sealing_together().await;
        drop(self.agreement.port.lock().take());
    }

    /// Stop sealing with the others. [`tending::tend`] starts it again if the chain requires it.
    pub(super) async fn end_sealing_together(&self) {
        let cluster = self.agreement.consensus.write().take();
        if let Some(cluster) = cluster {
            cluster.stop().await;
        }
        self.end_voting().await;
        self.agreement.links.set_returning(None);
    }
}

/// The workers of a node that is not alone.
fn workers() -> [&'static str; 5] {
    [RAISER.name, DUTIES.name, copier::COPIER.name, crate::holders::health::SURVEY.name, copier::FETCHER.name]
}

/// The port for the other nodes while it is being opened.
pub type Opening = Pin<Box<dyn Future<Output = Result<Port>> + Send>>;
/// Opens the port. The node receives this function from the server, because the routes depend on the node and not the
/// other way round.
pub type Open = Box<dyn Fn(Arc<PeerKeys>, SocketAddr) -> Opening + Send + Sync>;

/// Run work that may wait for the disk or for other nodes, without blocking the runtime.
pub(super) async fn beside<T: Send + 'static>(work: impl FnOnce() -> Result<T> + Send + 'static) -> Result<T> {
    // Without the box, tokio's code for a task is compiled again for each caller.
    let work: Box<dyn FnOnce() -> Result<T> + Send> = Box::new(work);
    let done = tokio::task::spawn_blocking(work).await;
    done.map_err(|e| Error::new(Kind::Internal, format!("it ended early: {e}")))?
}
