//! Sites that arrive in a request. The files wait in a folder until all are there, so a broken upload changes no page. Then
//! `wizefs publish` takes that folder, so the interface and the command make the same site.

use crate::Sites;
use rustix::process::{Signal, set_parent_process_death_signal};
use std::ffi::OsStr;
use std::fs::{self, DirBuilder, File};
use std::io::{self, ErrorKind, Read};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::DirBuilderExt;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{BucketName, escape};
use wizefs_api::{self as api, ErrorBody};
use wizefs_datadir::root::Root;
use wizefs_fs::BucketPath;

/// The files of a site that have arrived. They are removed when this is dropped.
pub struct SiteUpload {
    root: PathBuf,
    name: BucketName,
    folder: PathBuf,
}

impl Sites {
    /// Begin to receive the files of a site.
    pub fn upload_site(&self, name: BucketName) -> Result<SiteUpload> {
        let all = uploads(&self.root);
        let folder = all.join(name.as_str());
        match DirBuilder::new().recursive(true).mode(0o700).create(&all).and_then(|()| fs::create_dir(&folder)) {
            Ok(()) => Ok(SiteUpload { root: self.root.path().to_owned(), name, folder }),
            Err(e) if e.kind() == ErrorKind::AlreadyExists => {
                Err(Error::new(Kind::Busy, format!("the site {name} is being uploaded")).hint("try again later"))
            }
            Err(e) => Err(Error::io(Kind::Root, format!("cannot create {}", folder.display()), &e)),
        }
    }
}

impl SiteUpload {
    /// Receive one file.
    pub fn add(&self, path: &BucketPath, content: &mut dyn Read) -> Result<()> {
        let place = self.folder.join(OsStr::from_bytes(path.as_bytes()));
        let file = fs::create_dir_all(place.parent().unwrap_or(&self.folder)).and_then(|()| File::create_new(&place));
        let failed =
            |kind, e| Error::io(kind, format!("cannot store {}", escape(&path.to_string())), &e).without_hint();
        let mut file = file.map_err(|e| failed(Kind::BadPath, e))?;
        io::copy(content, &mut file).map(drop).map_err(|e| failed(Kind::Failed, e))
    }

    /// Replace the site by the files that have arrived.
    pub fn publish(&self, base: Option<&str>) -> Result<api::Published> {
        let mut command = Command::new("/proc/self/exe");
        command.arg("--root").arg(&self.root).args(["--json", "publish"]);
        command.args(base.map(|base| format!("--base={base}"))).arg("--").arg(&self.folder).arg(self.name.as_str());
        // The command ends with this node. Otherwise it would start another node, without the options of this one.
        // SAFETY: between fork and exec, this makes one system call and allocates nothing.
        unsafe { command.pre_exec(|| Ok(set_parent_process_death_signal(Some(Signal::KILL))?)) };
        let ran = command.stdin(Stdio::null()).output().map_err(|e| {
            let kind = if e.kind() == ErrorKind::InvalidInput { Kind::Usage } else { Kind::Failed };
            Error::io(kind, "cannot run wizefs publish", &e)
        })?;
        serde_json::from_slice(&ran.stdout).map_err(|_| {
            let printed = String::from_utf8_lossy(&ran.stderr);
            let failure = serde_json::from_str::<ErrorBody>(printed.lines().last().unwrap_or_default());
            failure.map_or_else(
                |_| Error::new(Kind::Failed, format!("wizefs publish ended with {}", ran.status)),
                Error::from,
            )
        })
    }
}

impl Drop for SiteUpload {
    fn drop(&mut self) {
        remove(&self.folder);
    }
}

fn uploads(root: &Root) -> PathBuf {
    root.path().join(".site-uploads")
}

/// Remove the uploads that a crash interrupted.
pub fn sweep(root: &Root) {
    remove(&uploads(root));
}

fn remove(folder: &Path) {
    if let Err(error) = fs::remove_dir_all(folder)
        && error.kind() != ErrorKind::NotFound
    {
        tracing::warn!(%error, "cannot remove {}", folder.display());
    }
}
