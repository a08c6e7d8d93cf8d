//! Asks the disk of a bucket, without waiting for one that hangs.

use super::{Catalog, backing};
use parking_lot::Mutex;
use rustix::fs::{StatVfs, getxattr, statvfs};
use rustix::io::Errno;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::mpsc::channel;
use std::thread::JoinHandle;
use std::time::Duration;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_datadir::registry::BucketConf;
use wizefs_fs::loopback::LoopbackFs;
use wizefs_fs::vfs::Ino;
use wizefs_fs::vfs::ReadFs;

/// Whether the disk of a bucket is known not to answer. Work on all buckets leaves that one out.
pub fn is_hanging(catalog: &Catalog, name: &BucketName) -> bool {
    catalog.probes.is_hanging(name)
}

/// Ask the disk of a bucket something that it answers at once, unless it hangs. `None` then, and it is known to hang.
pub fn ask_disk<T: Send + 'static>(
    catalog: &Catalog,
    name: &BucketName,
    question: impl FnOnce() -> T + Send + 'static,
) -> Result<Option<T>> {
    catalog.probes.ask(name, question)
}

const TIMEOUT: Duration = Duration::from_secs(3);
/// A file system whose disk is gone still reports its size, but fails to read an attribute. That does not wake a sleeping disk.
const ATTRIBUTE: &str = "user.wizefs.probe";

/// The probes that have timed out. A bucket gets no new one until its last has ended.
#[derive(Default)]
pub struct Probes(Mutex<BTreeMap<BucketName, JoinHandle<()>>>);

pub enum Backing {
    On(StatVfs),
    Missing,
    Hangs,
    Fails(Errno),
}

/// `covered` is the backing of a bucket that is mounted over it. The node must not wait for its own mount.
pub fn look(conf: &BucketConf, covered: Option<Arc<LoopbackFs>>) -> Result<Backing> {
    let refusal = match &covered {
        Some(covered) => covered.getxattr(Ino::ROOT, ATTRIBUTE.as_ref()).err().map(|error| error.errno()),
        None => getxattr(&conf.originpath, ATTRIBUTE, &mut [0_u8; 1]).err(),
    };
    // A healthy disk returns ENODATA.
    if let Some(errno @ (Errno::IO | Errno::NOTCONN | Errno::STALE)) = refusal {
        return Ok(Backing::Fails(errno));
    }

    if let Some(covered) = covered {
        return Ok(covered.statfs(Ino::ROOT).map(Backing::On)?);
    }
    if !backing::is_there(conf)? {
        if refusal == Some(Errno::ACCESS) {
            let error = Error::io(Kind::Failed, conf.originpath.display(), &Errno::ACCESS.into());
            return Err(error.hint("give the node's user permission to enter the folders on that path"));
        }
        return Ok(Backing::Missing);
    }
    statvfs(&conf.originpath)
        .map(Backing::On)
        .map_err(|e| Error::io(Kind::Failed, conf.originpath.display(), &e.into()))
}

impl Probes {
    fn is_hanging(&self, name: &BucketName) -> bool {
        self.0.lock().get(name).is_some_and(|probe| !probe.is_finished())
    }

    pub fn ask<T: Send + 'static>(
        &self,
        name: &BucketName,
        question: impl FnOnce() -> T + Send + 'static,
    ) -> Result<Option<T>> {
        if self.is_hanging(name) {
            return Ok(None);
        }

        let (sender, answer) = channel();
        // After the timeout, nobody receives the answer.
        let probe = std::thread::Builder::new().name("probe".to_owned()).spawn(move || drop(sender.send(question())));
        let probe = probe.map_err(|e| Error::io(Kind::Failed, "cannot start a thread", &e))?;

        let answer = answer.recv_timeout(TIMEOUT).ok();
        if answer.is_none() {
            self.0.lock().insert(name.clone(), probe);
        }
        Ok(answer)
    }

    pub fn look(&self, conf: &BucketConf, covered: Option<Arc<LoopbackFs>>) -> Result<Backing> {
        let own = conf.clone();
        self.ask(&conf.origin, move || look(&own, covered))?.unwrap_or(Ok(Backing::Hangs))
    }
}
