//! An encrypted bucket as a whole.

use super::fs::SealedFs;
use super::kernel::OpenedNames;
use super::set_aside::SetAside;
use crate::bucket::{BucketOptions, LoopbackBucket};
use crate::change::ChangeSink;
use crate::cipher::{BucketKeys, is_carrier, looks_stored};
use crate::error::FsResult;
use crate::recover::Recovery;
use crate::vfs::{CachePolicy, Kernel};
use parking_lot::Mutex;
use std::ffi::OsString;
use std::os::unix::ffi::OsStrExt;
use std::path::Path;
use std::sync::Arc;

pub use crate::cipher::KEY_FILE;

/// A bucket whose files are stored encrypted.
#[derive(Debug)]
pub struct SealedBucket {
    inner: Arc<LoopbackBucket>,
    pub(super) fs: Arc<SealedFs>,
    pub(super) keys: Arc<BucketKeys>,
    /// Held while an existing folder is copied into the bucket.
    pub(super) copying: Mutex<()>,
}

impl SealedBucket {
    /// As [`LoopbackBucket::open`], with the bucket's secret.
    ///
    /// # Errors
    /// As there.
    pub fn open(
        options: BucketOptions,
        secret: &[u8; 32],
        sink: Arc<dyn ChangeSink>,
    ) -> FsResult<(Arc<Self>, Recovery)> {
        let boot_id = std::fs::read_to_string("/proc/sys/kernel/random/boot_id")?;
        Self::open_in_boot(options, secret, sink, boot_id.trim())
    }

    /// Whether a program has met another damaged file since the last call.
    pub fn take_damage_notice(&self) -> bool {
        self.fs.damage.lock().as_mut().is_some_and(|(_, is_new)| std::mem::take(is_new))
    }

    /// As [`LoopbackBucket::open_in_boot`].
    ///
    /// # Errors
    /// As there.
    pub fn open_in_boot(
        options: BucketOptions,
        secret: &[u8; 32],
        sink: Arc<dyn ChangeSink>,
        boot_id: &str,
    ) -> FsResult<(Arc<Self>, Recovery)> {
        let keys = Arc::new(BucketKeys::new(secret));
        let set_aside = SetAside::of(&options);
        let (inner, recovery) = LoopbackBucket::open_prepared(options, sink, boot_id, &mut |recorder| {
            recorder.outboards.open_with(Arc::clone(&keys));
            Ok(())
        })?;
        let fs = Arc::new(SealedFs::new(inner.vfs(), Arc::clone(inner.recorder()), Arc::clone(&keys), set_aside));
        Ok((Arc::new(Self { inner, fs, keys, copying: Mutex::default() }), recovery))
    }

    /// The bucket of stored files.
    pub fn inner(&self) -> &Arc<LoopbackBucket> {
        &self.inner
    }

    /// The file system, for the FUSE adapter.
    pub fn vfs(&self) -> Arc<SealedFs> {
        Arc::clone(&self.fs)
    }

    pub(crate) fn trust(&self) -> CachePolicy {
        self.inner.trust()
    }

    /// The bucket is mounted now, or no more.
    pub(crate) fn served_to(&self, kernel: Option<Arc<dyn Kernel>>) {
        let (fs, keys) = (self.inner.vfs(), Arc::clone(&self.keys));
        self.inner.served_to(kernel.map(|kernel| Arc::new(OpenedNames { kernel, fs, keys }) as Arc<dyn Kernel>));
    }
}

/// Whether the stored names in `backing` are of the bucket with this secret. Any secret can be that of an empty folder.
///
/// # Errors
/// The folder cannot be read.
pub fn is_key_of(backing: &Path, secret: &[u8; 32]) -> FsResult<bool> {
    Ok(!has_stored_names(backing)? || has_names_of(backing, &BucketKeys::new(secret))?)
}

/// Whether a name in `folder` looks like one that an encrypted bucket has stored.
///
/// # Errors
/// The folder cannot be read.
pub fn has_stored_names(folder: &Path) -> FsResult<bool> {
    Ok(!stored_names(folder)?.is_empty())
}

/// Whether a name in `folder` was stored with these keys.
pub(super) fn has_names_of(folder: &Path, keys: &BucketKeys) -> FsResult<bool> {
    let is_own = |name: &OsString| {
        if !is_carrier(name.as_bytes()) {
            return keys.open_name(name.as_bytes()).is_ok();
        }
        let mut rest = std::fs::read_dir(folder.join(name)).into_iter().flatten().flatten();
        rest.any(|entry| keys.open_long_name(name.as_bytes(), entry.file_name().as_bytes()).is_ok())
    };
    Ok(stored_names(folder)?.iter().any(is_own))
}

fn stored_names(folder: &Path) -> FsResult<Vec<OsString>> {
    let mut names = super::source::names_in(folder)?;
    names.retain(|name| looks_stored(name.as_bytes()));
    Ok(names)
}
