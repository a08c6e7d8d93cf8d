//! Mounting and unmounting.
//!
//! wizefs does both itself, because fuser detaches a busy mount when it unmounts as root, and refuses requests in the name
//! of other users unless the mount has `allow_other`.

use super::acl::Plain;
use super::burst::Burst;
use super::contents::Contents;
use super::control::Control;
use super::drop_behind::DropBehind;
use super::fusermount;
use super::holders::{Holder, holders};
use super::inotify::{Replay, Replayer, Target};
use super::listings::Listings;
use super::mountinfo::{MountEntry, mount_holding, mount_table, top_at};
use super::passthrough::{self, Backings};
use super::replies::Adapter;
use super::running_programs::Running;
use super::watchdog::{Requests, Unanswered, Watch, Watched};
use crate::any_bucket::AnyBucket;
use crate::bucket::{LoopbackBucket, SHARED_TTL};
use crate::descriptors::fill_reserve;
use crate::error::{FsError, FsResult};
use crate::open_handles::{Mounts, OpenHandles};
use crate::read_only::ReadOnly;
use crate::vfs::{CachePolicy, Ino, Kernel, ReadFs, Vfs};
use fuser::{BackgroundSession, Config, INodeNo, Notifier, Session, SessionACL};
use rustix::fs::OFlags;
use rustix::io::Errno;
use rustix::mount::{FsPickFlags, MountFlags, UnmountFlags, fsconfig_reconfigure, fsconfig_set_flag, fspick};
use std::ffi::{CString, OsStr};
use std::os::fd::{AsRawFd, OwnedFd};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

/// How to mount.
#[derive(Debug, Clone)]
pub struct MountOptions {
    /// Name of the bucket. `df` and `mount` show `wizefs:NAME` as the source.
    pub name: String,
    /// Other users may use the mount, and the kernel checks permissions.
    pub allow_other: bool,
    /// The mount is read-only.
    pub read_only: bool,
    /// Programs on the mount cannot be run.
    pub noexec: bool,
    /// Number of threads that answer the kernel.
    pub threads: usize,
}

/// A mounted bucket, or another file system that [`mount_immutable`] has mounted.
pub struct Mount<B = AnyBucket> {
    bucket: B,
    /// Tells the bucket that the kernel has no more caches of it.
    notify_unmounted: fn(&B),
    mountpoint: PathBuf,
    /// Its line in the table of mounts when it began.
    entry: Option<MountEntry>,
    watch: Watch,
    replayer: Option<Arc<Replayer>>,
    session: Option<BackgroundSession>,
}

impl<B> Drop for Mount<B> {
    fn drop(&mut self) {
        if let Some(replayer) = &self.replayer {
            replayer.end();
        }
    }
}

impl<B> std::fmt::Debug for Mount<B> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Mount").field("mountpoint", &self.mountpoint).finish_non_exhaustive()
    }
}

/// Why unmounting failed.
#[derive(Debug, thiserror::Error)]
pub enum UnmountError {
    /// The mount is in use.
    #[error("in use")]
    Busy {
        /// Processes that use it.
        holders: Vec<Holder>,
        /// Mount points below it.
        mounts: Vec<String>,
    },
    /// Another error.
    #[error(transparent)]
    Failed(#[from] FsError),
}

impl LoopbackBucket {
    /// As [`AnyBucket::mount`].
    ///
    /// # Errors
    /// The same errors.
    pub fn mount(self: &Arc<Self>, mountpoint: &Path, options: MountOptions) -> FsResult<Mount> {
        AnyBucket::Loopback(Arc::clone(self)).mount(mountpoint, options)
    }
}

impl AnyBucket {
    /// Mount at `mountpoint`, which must be an empty directory. The mount is usable when this returns.
    ///
    /// # Errors
    /// The kernel or fusermount3 refused.
    pub fn mount(&self, mountpoint: &Path, mut options: MountOptions) -> FsResult<Mount> {
        options.read_only |= self.is_read_only();
        fill_reserve();
        let (watch, replay) = (Watch::default(), Arc::new(Replay::default()));
        let mounts = self.inner().map_or_else(Mounts::default, |bucket| bucket.mounts.clone());
        let adapter = adapter(self.vfs(), self.trust(), replay.clone(), &options, mounts);
        let own_notifier = Arc::clone(&adapter.notifier);
        let contents = Arc::clone(&adapter.contents);
        let plain = Arc::clone(&adapter.plain);
        let session = start(self, adapter, watch.clone(), mountpoint, &options)?;
        own_notifier.get_or_init(|| session.notifier());
        let entry = top_at(mountpoint);
        let device = entry.as_ref().map(|entry| entry.device);
        if let Some(device) = device {
            raise_readahead(device);
        }
        let control = device.and_then(Control::of);
        let target = device.zip(self.inner()).map(|(device, bucket)| Target {
            mountpoint: mountpoint.to_owned(),
            device,
            notifier: session.notifier(),
            recorder: Arc::downgrade(bucket.recorder()),
            replay,
        });
        let replayer = target.map(Replayer::start).transpose()?;
        let notifier = session.notifier();
        let kernel = Mounted { notifier, control, watch: watch.clone(), contents, plain, replayer: replayer.clone() };
        self.served_to(Some(Arc::new(kernel)));
        fusermount::announce_owner(mountpoint);
        let (bucket, mountpoint, session) = (self.clone(), mountpoint.to_owned(), Some(session));
        let notify_unmounted = |bucket: &AnyBucket| bucket.served_to(None);
        Ok(Mount { bucket, notify_unmounted, mountpoint, entry, watch, replayer, session })
    }
}

/// Mount a file system in which nothing ever changes, so that the kernel may cache all of it. Otherwise as [`AnyBucket::mount`].
///
/// # Errors
/// The kernel or fusermount3 refused.
pub fn mount_immutable<T: ReadFs + 'static>(
    fs: Arc<T>,
    mountpoint: &Path,
    options: MountOptions,
) -> FsResult<Mount<Arc<T>>> {
    mount_read_only(fs, mountpoint, options, CachePolicy::IMMUTABLE)
}

/// As [`mount_immutable`], but the kernel caches no names, so that [`ReadFs::admit`] sees each process.
///
/// # Errors
/// The same errors.
pub fn mount_uncached<T: ReadFs + 'static>(
    fs: Arc<T>,
    mountpoint: &Path,
    options: MountOptions,
) -> FsResult<Mount<Arc<T>>> {
    mount_read_only(fs, mountpoint, options, CachePolicy::NONE)
}

fn mount_read_only<T: ReadFs + 'static>(
    fs: Arc<T>,
    mountpoint: &Path,
    mut options: MountOptions,
    trust: CachePolicy,
) -> FsResult<Mount<Arc<T>>> {
    options.read_only = true;
    fill_reserve();
    let watch = Watch::default();
    let adapter = adapter(Arc::new(ReadOnly(Arc::clone(&fs))), trust, Arc::default(), &options, Mounts::default());
    let session = mounted(adapter, watch.clone(), mountpoint, &options)?.spawn();
    let session = session.map_err(|error| FsError::os(at(mountpoint), error)).inspect_err(|_| undo(mountpoint))?;
    let entry = top_at(mountpoint).inspect(|entry| raise_readahead(entry.device));
    let mountpoint = mountpoint.to_owned();
    Ok(Mount { bucket: fs, notify_unmounted: |_| (), mountpoint, entry, watch, replayer: None, session: Some(session) })
}

/// The kernel behind a mount.
#[derive(Debug)]
struct Mounted {
    notifier: Notifier,
    control: Option<Control>,
    watch: Watch,
    contents: Arc<Contents>,
    plain: Arc<Plain>,
    replayer: Option<Arc<Replayer>>,
}

impl Kernel for Mounted {
    fn name_changed(&self, dir: Ino, name: &OsStr) {
        // An error means that the kernel has not cached the name.
        if let Err(error) = self.notifier.inval_entry(INodeNo(dir.0), name) {
            tracing::trace!(%error, "no cached name");
        }
        // Drop the cached listing too. The kernel would keep it while the modification time of the directory is the same, and on
        // many file systems that is so for changes within 10 ms.
        if let Err(error) = self.notifier.inval_inode(INodeNo(dir.0), 0, 0) {
            tracing::trace!(%error, "no cached listing");
        }
        if let Some(replayer) = &self.replayer {
            replayer.changed(dir, name);
        }
    }

    fn attributes_changed(&self, ino: Ino) {
        // A negative offset: the attributes only, not the content.
        if let Err(error) = self.notifier.inval_inode(INodeNo(ino.0), -1, 0) {
            tracing::trace!(%error, "no cached attributes");
        }
    }

    fn content_changed(&self, ino: Ino) {
        // A restore may have given a folder a default ACL.
        self.plain.forget();
        self.contents.forgotten(ino);
        self.attributes_changed(ino);
    }

    fn is_busy(&self) -> bool {
        self.control.as_ref().and_then(Control::waiting).map_or_else(|| self.watch.has_requests(), |count| count > 0)
    }
}

/// Mount, find out whether the kernel can read backing files itself, and start to answer requests.
fn start(
    bucket: &AnyBucket,
    mut adapter: Adapter,
    watch: Watch,
    mountpoint: &Path,
    options: &MountOptions,
) -> FsResult<BackgroundSession> {
    adapter.recorder = bucket.inner().map(|bucket| Arc::clone(bucket.recorder()));
    let session = mounted(adapter, watch, mountpoint, options)?;
    // The kernel would read what is stored.
    let is_sealed = matches!(bucket, AnyBucket::Sealed(_));
    let serve = || {
        // This must be decided before the first file is opened.
        if let Some(bucket) = bucket.inner() {
            let possible = passthrough::is_possible(&session, &*bucket.recorder().inodes.root().fd()?)?;
            bucket.vfs().pass_through(possible && !is_sealed && !passthrough::is_switched_off());
            bucket.vfs().mounted(mountpoint);
        }
        session.spawn().map_err(|error| FsError::os(at(mountpoint), error))
    };
    serve().inspect_err(|_| undo(mountpoint))
}

fn adapter(
    vfs: Arc<dyn Vfs>,
    mut trust: CachePolicy,
    replay: Arc<Replay>,
    options: &MountOptions,
    mounts: Mounts,
) -> Adapter {
    let handles = OpenHandles::new(mounts);
    if handles.has_other_mounts() {
        // Programs in the detached mount change the files too.
        trust.ttl = trust.ttl.min(SHARED_TTL);
    }

    Adapter {
        vfs,
        trust,
        checked: is_checked(options),
        backings: Backings::new(trust.exclusive),
        recorder: None,
        contents: Arc::default(),
        listings: Listings::default(),
        handles,
        notifier: Arc::default(),
        drop_behind: DropBehind::default(),
        running: Running::default(),
        plain: Arc::default(),
        replay,
    }
}

/// Remove a mount that nothing serves.
fn undo(mountpoint: &Path) {
    if let Err(error) = unmount(mountpoint, true) {
        tracing::warn!(%error, "cannot remove the half-made mount");
    }
}

/// Whether the kernel checks permissions. If it does, it asks for the attributes of a directory again after each name that is
/// created or removed in it. Root passes all checks, so there are none if only root can use the mount.
fn is_checked(options: &MountOptions) -> bool {
    options.allow_other || !rustix::process::geteuid().is_root()
}

fn mounted(
    inner: Adapter,
    watch: Watch,
    mountpoint: &Path,
    options: &MountOptions,
) -> FsResult<Session<Watched<Adapter>>> {
    let mut config = Config::default();
    config.n_threads = Some(options.threads.max(1));
    config.clone_fd = true;
    let device = if rustix::process::geteuid().is_root() {
        mount_as_root(mountpoint, options).map_err(|error| FsError::os(at(mountpoint), error))?
    } else {
        fusermount::mount(mountpoint, &helper_options(options))?
    };
    let served = device.try_clone().map(Arc::new).map(|device| {
        watch.device.get_or_init(|| Arc::downgrade(&device));
        Watched { inner, watch, burst: Burst::new(device, options.threads) }
    });
    // The kernel itself keeps other users out. It still sends requests in their name, such as the `close` of a file that they
    // inherited open.
    served.and_then(|served| Session::from_fd(served, device, SessionACL::All, config)).map_err(|error| {
        undo(mountpoint);
        FsError::os(at(mountpoint), error)
    })
}

fn at(mountpoint: &Path) -> String {
    format!("mount at {}", mountpoint.display())
}

/// Source of the mount. Commas are replaced, because each would start another option.
fn source(options: &MountOptions) -> String {
    format!("wizefs:{}", options.name.replace(',', "_"))
}

/// Mount options for fusermount3, which adds `nosuid` and `nodev`.
fn helper_options(options: &MountOptions) -> String {
    let mut wanted = format!("fsname={},subtype=wizefs,default_permissions,noatime", source(options));
    let more = [(options.allow_other, ",allow_other"), (options.read_only, ",ro"), (options.noexec, ",noexec")];
    more.into_iter().filter(|(is_wanted, _)| *is_wanted).for_each(|(_, option)| wanted.push_str(option));
    wanted
}

fn mount_as_root(mountpoint: &Path, options: &MountOptions) -> std::io::Result<OwnedFd> {
    let device = rustix::fs::open("/dev/fuse", OFlags::RDWR | OFlags::CLOEXEC, 0.into())?;
    let mut data = format!(
        "fd={},rootmode=40000,user_id={},group_id={}",
        device.as_raw_fd(),
        rustix::process::getuid().as_raw(),
        rustix::process::getgid().as_raw(),
    );
    if options.allow_other {
        data.push_str(",allow_other");
    }
    if is_checked(options) {
        data.push_str(",default_permissions");
    }
    let data = CString::new(data)?;
    let mut flags = MountFlags::NOSUID | MountFlags::NODEV | MountFlags::NOATIME;
    if options.read_only {
        flags |= MountFlags::RDONLY;
    }
    if options.noexec {
        flags |= MountFlags::NOEXEC;
    }
    rustix::mount::mount(source(options), mountpoint, "fuse.wizefs", flags, &*data)?;
    Ok(device)
}

/// After an unmount, the threads of the mount end within this time, unless it is still mounted elsewhere.
const GONE: Duration = Duration::from_secs(2);

/// Readahead of the kernel on a mount, in KiB. The default is 128.
const READAHEAD_KIB: &str = "1024";

fn raise_readahead(device: u64) {
    let (major, minor) = (rustix::fs::major(device), rustix::fs::minor(device));
    let path = format!("/sys/class/bdi/{major}:{minor}/read_ahead_kb");
    // Only root may write this. Without it, large reads are slower.
    if let Err(error) = std::fs::write(&path, READAHEAD_KIB) {
        tracing::debug!(path, %error, "the kernel's readahead is unchanged");
    }
}

impl<B> Mount<B> {
    /// The folder at which it was mounted.
    pub fn mountpoint(&self) -> &Path {
        &self.mountpoint
    }

    /// The bucket that is mounted.
    pub fn bucket(&self) -> &B {
        &self.bucket
    }

    /// Make the kernel drop the attributes, content and listing that it has cached of an inode. This waits for running reads of it.
    pub fn drop_cached(&self, ino: Ino) {
        if let Some(session) = &self.session
            && let Err(error) = session.notifier().inval_inode(INodeNo(ino.0), 0, 0)
        {
            tracing::trace!(%error, "nothing is cached");
        }
    }

    /// Wait until it is unmounted.
    pub fn wait(&mut self) {
        if let Some(session) = self.session.take()
            && let Err(error) = session.join()
        {
            tracing::debug!(%error, "end of the session");
        }
    }

    /// The oldest unanswered request of the kernel, if it has waited for at least `patience`.
    pub fn unanswered(&self, patience: Duration) -> Option<Unanswered> {
        self.watch.oldest(patience)
    }

    /// Number of requests since the mount began. Reads and writes that the kernel does itself are not counted.
    pub fn requests(&self) -> Requests {
        self.watch.requests()
    }

    /// Whether the mount has ended, for example because another program has unmounted it.
    pub fn is_gone(&self) -> bool {
        self.session.is_none() || self.watch.has_ended()
    }

    /// Where it is mounted now, also after a folder above it was renamed. `None` if it was unmounted or detached.
    pub fn present_mountpoint(&self) -> Option<PathBuf> {
        mount_table().map_or_else(|_| Some(self.mountpoint.clone()), |table| self.mountpoint_in(&table))
    }

    /// As [`Mount::present_mountpoint`], by a table of mounts that was just read.
    pub fn mountpoint_in(&self, table: &[MountEntry]) -> Option<PathBuf> {
        let Some(first) = &self.entry else { return Some(self.mountpoint.clone()) };
        // The kernel gives the numbers of a mount that has ended to the next one.
        let is_it = |entry: &&MountEntry| entry.id == first.id && entry.device == first.device && !self.is_gone();
        table.iter().find(is_it).map(|entry| entry.mountpoint.clone())
    }

    /// The mountpoint of another file system that hides this mount.
    pub fn cover(&self) -> Option<PathBuf> {
        let table = mount_table().ok()?;
        let visible = mount_holding(&table, &self.mountpoint_in(&table)?)?;
        (visible.device != self.entry.as_ref()?.device).then(|| visible.mountpoint.clone())
    }

    /// The processes that use it.
    pub fn holders(&self) -> Vec<Holder> {
        // The paths in a detached mount begin at its top.
        let top = self.present_mountpoint().unwrap_or_else(|| "/".into());
        self.entry.as_ref().map_or_else(Vec::new, |entry| holders(&top, entry.device))
    }

    /// Call `notify` when the mount has ended. Only the first function is kept.
    pub fn on_end(&self, notify: impl Fn() + Send + Sync + 'static) {
        self.watch.on_end.get_or_init(|| Box::new(notify));
    }

    /// Set the kernel's flag `ro` or `rw` of a mount that was made for writing.
    ///
    /// # Errors
    /// `EPERM` for an ordinary user; `EBUSY` while a file is open for writing, or the mount is not visible.
    pub fn set_read_only(&self, read_only: bool) -> FsResult<()> {
        let mountpoint = self.present_mountpoint().filter(|_| self.cover().is_none()).ok_or(Errno::BUSY)?;
        let context = fspick(rustix::fs::CWD, &mountpoint, FsPickFlags::FSPICK_CLOEXEC)?;
        fsconfig_set_flag(&context, if read_only { "ro" } else { "rw" })?;
        Ok(fsconfig_reconfigure(&context)?)
    }

    /// Take it out of the table of mounts, unless another program has done that.
    fn remove_from(&self, mountpoint: &Path, lazy: bool) -> FsResult<()> {
        // The kernel would unmount the cover.
        if self.cover().is_some() {
            return Err(FsError::os(unmounting(mountpoint, lazy), Errno::BUSY));
        }
        let is_removed = || self.entry.is_none() || self.present_mountpoint().is_none();
        match unmount(mountpoint, lazy) {
            Err(error) if matches!(error.errno(), Errno::INVAL | Errno::NOENT) && is_removed() => Ok(()),
            unmounted => unmounted,
        }
    }

    /// Detach a mount that is in use. It works until its last user is gone. Then [`Mount::is_gone`] returns true.
    ///
    /// # Errors
    /// The kernel or fusermount3 refused.
    pub fn detach(&self) -> FsResult<()> {
        let Some(mountpoint) = self.present_mountpoint() else { return Ok(()) };
        self.remove_from(&mountpoint, true)
    }

    /// Call this after an unmount. Waits briefly, and returns whether the mount has ended. It does not end while it is mounted
    /// elsewhere too, by `mount --bind` or in another namespace.
    fn ends_soon(&self) -> bool {
        let start = Instant::now();
        while !self.is_gone() && start.elapsed() < GONE {
            // A thread cannot be joined with a timeout.
            std::thread::sleep(Duration::from_millis(1));
        }
        self.is_gone()
    }

    /// Unmount. If it is mounted elsewhere too, it is returned and continues to work there, as after [`Mount::detach`].
    ///
    /// # Errors
    /// [`UnmountError::Busy`] if it is in use. The unchanged mount is returned with the error.
    pub fn unmount(mut self) -> Result<Option<Self>, Box<(Self, UnmountError)>> {
        // If the mount is gone, its mount point may now show the disk that it covered. That one must stay mounted.
        if let Some(mountpoint) = self.present_mountpoint().filter(|_| !self.is_gone()) {
            let kept_out = self.replayer.as_ref().map(|replayer| replayer.keep_out());
            let unmounted = self.remove_from(&mountpoint, false);
            drop(kept_out);
            match unmounted {
                Ok(()) => {}
                Err(error) if error.errno() == Errno::BUSY => {
                    let holders = self.holders();
                    let mounts = mounts_below(&mountpoint);
                    return Err(Box::new((self, UnmountError::Busy { holders, mounts })));
                }
                Err(error) => return Err(Box::new((self, error.into()))),
            }
        }
        if !self.ends_soon() {
            return Ok(Some(self));
        }
        (self.notify_unmounted)(&self.bucket);
        self.wait();
        Ok(None)
    }
}

/// Mount points below a folder. Empty if mountinfo cannot be read.
fn mounts_below(folder: &Path) -> Vec<String> {
    let places = mount_table().unwrap_or_default().into_iter().map(|entry| entry.mountpoint);
    places
        .filter(|place| place.starts_with(folder) && place != folder)
        .map(|place| place.display().to_string())
        .collect()
}

/// What has failed, for a message.
fn unmounting(mountpoint: &Path, lazy: bool) -> String {
    format!("{} {}", if lazy { "detach" } else { "unmount" }, mountpoint.display())
}

fn unmount(mountpoint: &Path, lazy: bool) -> FsResult<()> {
    let what = unmounting(mountpoint, lazy);
    if !rustix::process::geteuid().is_root() {
        return fusermount::unmount(mountpoint, lazy, what);
    }
    let flags = if lazy { UnmountFlags::DETACH } else { UnmountFlags::empty() };
    rustix::mount::unmount(mountpoint, flags | UnmountFlags::NOFOLLOW).map_err(|errno| FsError::os(what, errno))
}

/// Detach a wizefs mount whose daemon has died. Returns whether there was one at `mountpoint`.
///
/// # Errors
/// The mount table cannot be read, or the mount cannot be detached.
pub fn clear_stale_mount(mountpoint: &Path) -> FsResult<bool> {
    let table = mount_table()?;
    let ours =
        mount_holding(&table, mountpoint).is_some_and(|entry| entry.mountpoint == mountpoint && entry.bucket.is_some());
    // `statfs` always asks the daemon, but attributes may come from the kernel's cache. If the daemon dies during the request,
    // the kernel aborts the connection.
    let dead = || matches!(rustix::fs::statfs(mountpoint), Err(Errno::NOTCONN | Errno::CONNABORTED));
    if !ours || !dead() {
        return Ok(false);
    }
    unmount(mountpoint, true)?;
    Ok(true)
}
