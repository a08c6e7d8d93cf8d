//! A disk in a file, with a file system of any kind. Only root can mount it.

use crate::wait::wait_until;
use std::path::PathBuf;
use std::process::Command;

/// A disk in a file, which is removed when this is dropped.
pub(crate) struct Disk {
    folder: tempfile::TempDir,
    is_mounted: bool,
}

pub(crate) fn succeeds(command: &mut Command) -> Result<(), String> {
    let output = command.output().map_err(|e| format!("{:?}: {e}", command.get_program()))?;
    if output.status.success() { Ok(()) } else { Err(String::from_utf8_lossy(&output.stderr).into_owned()) }
}

impl Disk {
    pub(crate) fn new(kind: &str, options: &str) -> Result<Self, String> {
        let mut disk = Self::without_content()?;
        let file = std::fs::File::create(disk.image()).map_err(|e| e.to_string())?;
        file.set_len(512 << 20).map_err(|e| e.to_string())?;
        succeeds(Command::new(format!("mkfs.{kind}")).arg("-q").arg(disk.image()))?;
        disk.mounted(options)?;
        Ok(disk)
    }

    pub(crate) fn without_content() -> Result<Self, String> {
        let disk = Self { folder: tempfile::tempdir().map_err(|e| e.to_string())?, is_mounted: false };
        std::fs::create_dir(disk.at()).map_err(|e| e.to_string())?;
        Ok(disk)
    }

    pub(crate) fn mounted(&mut self, options: &str) -> Result<(), String> {
        succeeds(Command::new("mount").args(["-o", options]).arg(self.image()).arg(self.at()))?;
        self.is_mounted = true;
        Ok(())
    }

    pub(crate) fn image(&self) -> PathBuf {
        self.folder.path().join("image")
    }

    pub(crate) fn at(&self) -> PathBuf {
        self.folder.path().join("disk")
    }
}

impl Drop for Disk {
    fn drop(&mut self) {
        if !self.is_mounted {
            return;
        }
        let unmount = |flags: &[&str]| succeeds(Command::new("umount").args(flags).arg(self.at()));
        if std::thread::panicking() {
            return drop(unmount(&["--lazy"]));
        }
        // A program that another test starts holds a copy of our descriptors for a moment.
        wait_until("the disk to be unmounted", || unmount(&[]).is_ok());
    }
}
