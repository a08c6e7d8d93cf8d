//! Decrypts the names in notifications for the kernel.

use crate::cipher::{BucketKeys, is_carrier};
use crate::loopback::LoopbackFs;
use crate::vfs::{Ino, Kernel};
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::sync::Arc;

/// Passes the notifications of the file system below to the kernel.
#[derive(Debug)]
pub(super) struct OpenedNames {
    pub(super) kernel: Arc<dyn Kernel>,
    pub(super) fs: Arc<LoopbackFs>,
    pub(super) keys: Arc<BucketKeys>,
}

impl Kernel for OpenedNames {
    fn name_changed(&self, dir: Ino, name: &OsStr) {
        let carrier = self.fs.name_of(dir).filter(|carrier| is_carrier(carrier.name.as_bytes()));
        let (dir, name) = match carrier {
            Some(carrier) => (carrier.parent.ino, self.keys.open_long_name(carrier.name.as_bytes(), name.as_bytes())),
            None => (dir, self.keys.open_name(name.as_bytes())),
        };
        if let Ok(name) = name {
            self.kernel.name_changed(dir, OsStr::from_bytes(&name));
        }
    }

    fn attributes_changed(&self, ino: Ino) {
        self.kernel.attributes_changed(ino);
    }

    fn content_changed(&self, ino: Ino) {
        self.kernel.content_changed(ino);
    }

    fn is_busy(&self) -> bool {
        self.kernel.is_busy()
    }
}
