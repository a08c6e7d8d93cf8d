//! The places where the same work is done: the directory itself, other FUSE file systems, and a bucket.

use crate::Result;
use crate::machine::said;
use crate::node::Node;
use rustix::fs::IFlags;
use rustix::io::Errno;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

/// The environment variable with the path of a built `passthrough_hp`.
const PASSTHROUGH_HP: &str = "WIZEFS_BENCH_PASSTHROUGH_HP";

/// How the tables call a mounted encrypted bucket.
pub(crate) const ENCRYPTED: &str = "wizefs, encrypted";
/// How they call a bucket whose data passes through the node.
pub(crate) const INDIRECT: &str = "wizefs, no passthrough";

/// A directory to work in.
pub(crate) enum Place<'a> {
    /// No file system in between.
    Native(PathBuf),
    /// A mount of another file system over FUSE.
    Other(Other),
    /// A mounted bucket that records, and its name in the tables.
    Wizefs(&'static str, &'a Node),
}

/// Mounts a backing at a mountpoint.
type Mounter = fn(&Path, &Path) -> Result<()>;

/// A mount that is unmounted when it is dropped.
pub(crate) struct Other {
    name: &'static str,
    backing: PathBuf,
    mountpoint: PathBuf,
}

/// All available places. Those that are not installed are missing in the tables.
pub(crate) fn all<'a>(base: &Path, nodes: &[(&'static str, &'a Node)]) -> Result<Vec<Place<'a>>> {
    let native = base.join("native");
    fs::create_dir(&native)?;
    let mut places = vec![Place::Native(native)];
    let others: [(&'static str, Mounter); 3] =
        [("bindfs", bindfs), ("gocryptfs", gocryptfs), ("passthrough_hp", passthrough_hp)];
    for (name, mount) in others {
        let (backing, mountpoint) = (base.join(format!("{name}-backing")), base.join(name));
        fs::create_dir(&backing)?;
        fs::create_dir(&mountpoint)?;
        match mount(&backing, &mountpoint) {
            Ok(()) => places.push(Place::Other(Other { name, backing, mountpoint })),
            Err(e) => eprintln!("SKIPPED: no {name} to compare with: {e}"),
        }
    }
    places.extend(nodes.iter().map(|(name, node)| Place::Wizefs(name, node)));
    for place in &places {
        spread(&place.backing())?;
    }
    Ok(places)
}

/// Make ext4 put each new directory in `dir`, with its contents, into a different part of the disk. For minutes, ext4 is slow to
/// allocate inodes where others were freed, so removing files in one place would slow down the next.
pub(crate) fn spread(dir: &Path) -> Result<()> {
    let dir = fs::File::open(dir)?;
    match rustix::fs::ioctl_getflags(&dir).and_then(|flags| rustix::fs::ioctl_setflags(&dir, flags | IFlags::TOPDIR)) {
        // Other file systems do not have this flag.
        Ok(()) | Err(Errno::NOTTY | Errno::OPNOTSUPP | Errno::INVAL) => Ok(()),
        Err(errno) => Err(errno.into()),
    }
}

/// The simplest file system over FUSE.
fn bindfs(backing: &Path, mountpoint: &Path) -> Result<()> {
    // An ordinary user may not open a mount to others.
    let private = (!rustix::process::geteuid().is_root()).then_some("--no-allow-other");
    said(Command::new("bindfs").args(private).arg(backing).arg(mountpoint)).map(drop)
}

/// Mount an encrypted directory, with a passphrase that costs no time.
fn gocryptfs(backing: &Path, mountpoint: &Path) -> Result<()> {
    let gocryptfs = || {
        let mut command = Command::new("gocryptfs");
        command.args(["-quiet", "-extpass", "echo bench"]);
        command
    };
    said(gocryptfs().args(["-init", "-scryptn", "10"]).arg(backing))?;
    said(gocryptfs().arg(backing).arg(mountpoint)).map(drop)
}

/// libfuse's own example of passthrough by the kernel, in its fastest mode.
fn passthrough_hp(backing: &Path, mountpoint: &Path) -> Result<()> {
    let program = std::env::var_os(PASSTHROUGH_HP).ok_or(format!("{PASSTHROUGH_HP} names no program"))?;
    said(Command::new(program).arg("--clone-fd").arg(backing).arg(mountpoint)).map(drop)
}

impl Place<'_> {
    pub(crate) fn name(&self) -> &'static str {
        match self {
            Place::Native(_) => "native",
            Place::Other(other) => other.name,
            Place::Wizefs(name, _) => name,
        }
    }

    pub(crate) fn dir(&self) -> PathBuf {
        match self {
            Place::Native(dir) | Place::Other(Other { mountpoint: dir, .. }) => dir.clone(),
            Place::Wizefs(_, node) => node.mounted(),
        }
    }

    /// Where its files are stored.
    fn backing(&self) -> PathBuf {
        match self {
            Place::Native(dir) | Place::Other(Other { backing: dir, .. }) => dir.clone(),
            Place::Wizefs(_, node) => node.backing(),
        }
    }

    pub(crate) fn recording_seconds(&self) -> Result<f64> {
        match self {
            Place::Native(_) | Place::Other(_) => Ok(0.0),
            Place::Wizefs(_, node) => node.recording_seconds(),
        }
    }

    /// After `sync`, a node still indexes its history, from its next poll on. That must not slow down the next place.
    pub(crate) fn wait_until_idle(&self) -> Result<()> {
        let Place::Wizefs(_, node) = self else { return Ok(()) };
        std::thread::sleep(Duration::from_millis(500));
        loop {
            let before = node.recording_seconds()?;
            std::thread::sleep(Duration::from_millis(100));
            if node.recording_seconds()? - before < 0.015 {
                return Ok(());
            }
        }
    }

    /// Wait until background work is finished and everything is on the disk. Returns how long the recording took.
    pub(crate) fn settle(&self) -> Result<Duration> {
        match self {
            Place::Native(_) | Place::Other(_) => {
                rustix::fs::syncfs(fs::File::open(self.backing())?)?;
                Ok(Duration::ZERO)
            }
            Place::Wizefs(_, node) => node.sync(),
        }
    }
}

impl Drop for Other {
    fn drop(&mut self) {
        if let Err(e) = said(Command::new("fusermount3").arg("-u").arg(&self.mountpoint)) {
            eprintln!("{} stays mounted: {e}", self.mountpoint.display());
        }
    }
}
