//! The root folder: its layout, and the lock that allows one node at a time.

pub mod container;
pub mod format;
pub mod problems;
pub mod rows;
pub mod socket;
pub mod trial;

use rustix::fs::{FlockOperation, flock};
use std::fs::{DirBuilder, File, OpenOptions};
use std::io::{Read, Seek, Write};
use std::os::unix::fs::{DirBuilderExt, MetadataExt, OpenOptionsExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};

/// How long a command waits until another command releases the root folder.
pub const LOCK_PATIENCE: Duration = Duration::from_secs(10);
/// How often a waiting command tries again.
pub(crate) const LOCK_INTERVAL: Duration = Duration::from_millis(20);
/// What to do with a root folder on a read-only disk.
const READ_ONLY: &str =
    "copy the root folder (cp -a) to a writable disk, and use the copy with --root; wizefs integrity also works here";

/// The paths in a root folder.
#[derive(Debug, Clone)]
pub struct Root(PathBuf);

impl Root {
    /// The layout in `path`, which is absolute.
    pub fn new(path: &Path) -> Root {
        Root(path.to_owned())
    }

    /// The root folder itself.
    pub fn path(&self) -> &Path {
        &self.0
    }

    /// Whether it is on a read-only disk.
    pub fn is_read_only(&self) -> bool {
        let disk = rustix::fs::statvfs(&self.0);
        disk.is_ok_and(|disk| disk.f_flag.contains(rustix::fs::StatVfsMountFlags::RDONLY))
    }

    /// The owner, if root is working in the folder of another user.
    pub fn other_owner(&self) -> Option<u32> {
        let owner = std::fs::metadata(&self.0).ok()?.uid();
        (rustix::process::geteuid().is_root() && owner != 0).then_some(owner)
    }

    /// The chain, the log and the pending transactions.
    pub fn ledger(&self) -> PathBuf {
        self.0.join("ledger")
    }

    /// Why the last node could not finish its work when it stopped. It exists only then.
    pub fn stop_failure(&self) -> PathBuf {
        self.0.join("node.failure")
    }

    /// A file in which the node keeps what it knows about its health.
    pub fn health_file(&self, name: &str) -> PathBuf {
        self.path().join(format!("health.{name}"))
    }

    /// A join or a rescue has brought an older history here, and has verified it. Scheduled checks count from now.
    pub fn note_arrival(&self) -> Result<()> {
        crate::state_file::save(&self.health_file("arrived"), &api::now_us())
    }

    /// 0 if the history began in this root.
    pub fn arrival_us(&self) -> Result<u64> {
        crate::state_file::load(&self.health_file("arrived"))
    }

    /// Key files, with mode 0600 in a folder of mode 0700.
    pub fn wallets(&self) -> PathBuf {
        self.0.join("wallets")
    }

    /// The key that signs checkpoints.
    pub fn log_key(&self) -> PathBuf {
        self.wallets().join("log.key")
    }

    /// The stake key, for `verify` without a policy. It exists only while the chain votes by stake.
    pub fn stake_keys(&self) -> PathBuf {
        self.0.join("stake.keys")
    }

    /// The keys that open letters.
    pub fn sealing_key(&self) -> PathBuf {
        self.wallets().join("sealing.key")
    }

    /// One folder for each bucket.
    pub fn buckets(&self) -> PathBuf {
        self.0.join("buckets")
    }

    /// Mountpoints that wizefs creates.
    pub fn mnt(&self) -> PathBuf {
        self.0.join("mnt")
    }

    /// The log of a background node.
    pub fn log_file(&self) -> PathBuf {
        self.0.join("node.log")
    }

    /// Who may use the ports besides the node's own user and root. The file is optional.
    pub fn users(&self) -> PathBuf {
        self.0.join("users")
    }

    /// Whether no command has made a data directory here. The folder itself may exist, as the mountpoint of an absent disk does.
    pub fn is_missing(&self) -> bool {
        let parts = [self.ledger(), self.wallets(), self.buckets(), self.0.join(format::FILE)];
        // Whoever opens the directory reports other errors.
        parts.iter().all(|part| matches!(part.try_exists(), Ok(false)))
    }

    /// Create missing folders. Their modes do not depend on the umask of the caller.
    ///
    /// # Errors
    /// [`Kind::Root`] if a folder cannot be created; [`Kind::ConfigParse`] if the format of the directory is newer.
    pub fn create(&self) -> Result<()> {
        format::expect_known_directory(self)?;
        make_folder(&self.0, 0o755)?;
        make_folder(&self.buckets(), 0o755)?;
        make_folder(&self.mnt(), 0o755)?;
        make_folder(&self.wallets(), 0o700)?;
        make_folder(&self.ledger(), 0o700)
    }

    /// Whether every user can read the ledger, and so all file names.
    pub fn is_ledger_exposed(&self) -> bool {
        self.ledger().metadata().is_ok_and(|ledger| ledger.permissions().mode() & 0o007 != 0)
    }
}

impl AsRef<Path> for Root {
    fn as_ref(&self) -> &Path {
        self.path()
    }
}

/// Make a folder and those above it, unless it exists.
pub fn make_folder(path: &Path, mode: u32) -> Result<()> {
    DirBuilder::new()
        .recursive(true)
        .mode(mode)
        .create(path)
        .map_err(|e| Error::io(Kind::Root, format!("cannot make the folder {}", path.display()), &e))
}

/// The lock of a root folder, which its node holds as long as it lives. The kernel releases it however the process ends.
#[derive(Debug)]
pub struct RootLock {
    /// The open file is the lock.
    _held: File,
}

impl RootLock {
    /// Take the lock if it is free, else `None`.
    ///
    /// # Errors
    /// [`Kind::Root`] if the lock file cannot be opened or written.
    pub fn take(root: &Root) -> Result<Option<RootLock>> {
        let path = lock_path(root);
        let failed = |e: std::io::Error| {
            let error = Error::io(Kind::Root, format!("cannot lock {}", path.display()), &e);
            match e.kind() {
                std::io::ErrorKind::ReadOnlyFilesystem => error.hint(READ_ONLY),
                _ => error,
            }
        };
        let mut options = OpenOptions::new();
        options.read(true).write(true).create(true).truncate(false).mode(0o600);
        let mut file = options.open(&path).map_err(failed)?;
        match flock(&file, FlockOperation::NonBlockingLockExclusive) {
            Ok(()) => {}
            Err(rustix::io::Errno::WOULDBLOCK) => return Ok(None),
            Err(e) => return Err(failed(e.into())),
        }
        // The process id is for people, and for processes that wait for a change of node. A full disk must not prevent a node
        // from starting.
        let noted =
            file.set_len(0).and_then(|()| file.rewind()).and_then(|()| writeln!(file, "{}", std::process::id()));
        if let Err(e) = noted {
            tracing::warn!(error = %e, "cannot note the process id in node.lock");
        }
        Ok(Some(RootLock { _held: file }))
    }

    /// Wait for the lock, at most `LOCK_PATIENCE`, as long as `keep_waiting` agrees.
    ///
    /// # Errors
    /// [`Kind::RootLocked`] names the process that holds it.
    pub fn wait(root: &Root, mut keep_waiting: impl FnMut() -> bool) -> Result<RootLock> {
        let start = Instant::now();
        loop {
            if let Some(lock) = RootLock::take(root)? {
                return Ok(lock);
            }
            if start.elapsed() >= LOCK_PATIENCE || !keep_waiting() {
                return Err(locked(root));
            }
            // flock has no timeout, and interrupting it with a signal handler would be worse than trying again.
            std::thread::sleep(LOCK_INTERVAL);
        }
    }

    /// Wait until the lock is free, or until `is_next`: a process holds it that we need not wait for. At most [`LOCK_PATIENCE`];
    /// true if one of the two happened.
    ///
    /// # Errors
    /// As [`RootLock::take`].
    pub fn wait_until_free(root: &Root, mut is_next: impl FnMut() -> bool) -> Result<bool> {
        let mut next = false;
        let waited = RootLock::wait(root, || {
            next = is_next();
            !next
        });
        match waited {
            Ok(_free) => Ok(true),
            Err(e) if e.kind == Kind::RootLocked => Ok(next),
            Err(e) => Err(e),
        }
    }
}

/// The failure of a second node, which names the first one. If that one does not listen, because it is a command or has lost its
/// socket, only a signal can stop it.
pub fn locked(root: &Root) -> Error {
    let holder = lock_holder(root);
    let name = holder.map_or("another process".to_owned(), |pid| format!("process {pid}"));
    let error = Error::new(Kind::RootLocked, format!("{} is in use by {name}", root.path().display()));
    match (holder, socket::connect(root.path())) {
        (Some(pid), Ok(None)) => {
            error.hint(format!("it does not listen on node.sock; stop it cleanly with: kill {pid}"))
        }
        _ => error,
    }
}

/// The process that took the lock last.
pub fn lock_holder(root: &Root) -> Option<u32> {
    let mut text = String::new();
    File::open(lock_path(root)).ok()?.read_to_string(&mut text).ok()?;
    text.trim().parse().ok()
}

/// Wait until another process has taken the lock after this one released it.
pub fn wait_for_user(root: &Root) {
    loop {
        std::thread::sleep(LOCK_INTERVAL);
        // The process that takes the lock writes its id there.
        if lock_holder(root) != Some(std::process::id()) {
            return;
        }
    }
}

fn lock_path(root: &Root) -> PathBuf {
    root.path().join("node.lock")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_holder_at_a_time_and_it_is_named() {
        let dir = tempfile::tempdir().unwrap();
        let root = Root::new(dir.path());
        let lock = RootLock::take(&root).unwrap();
        assert!(lock.is_some());
        assert!(RootLock::take(&root).unwrap().is_none());
        let error = RootLock::wait(&root, || false).unwrap_err();
        assert_eq!(error.kind, Kind::RootLocked);
        assert!(error.message.contains(&std::process::id().to_string()), "{error}");
        let mut asked = 0;
        let is_next = || {
            asked += 1;
            true
        };
        assert!(RootLock::wait_until_free(&root, is_next).unwrap());
        assert_eq!(asked, 1, "the next node is not waited for");
        drop(lock);
        assert!(RootLock::wait_until_free(&root, || false).unwrap());
        assert!(RootLock::take(&root).unwrap().is_some());
    }

    #[test]
    fn folders_have_their_modes() {
        let dir = tempfile::tempdir().unwrap();
        let root = Root::new(&dir.path().join("deep/root"));
        root.create().unwrap();
        root.create().unwrap();
        let mode = std::fs::metadata(root.wallets()).unwrap().permissions().mode();
        assert_eq!(mode & 0o777, 0o700);

        std::fs::set_permissions(root.ledger(), std::fs::Permissions::from_mode(0o755)).unwrap();
        assert_eq!(problems::exposed_keys(&root).unwrap(), [(root.ledger(), 0o700)]);
    }
}
