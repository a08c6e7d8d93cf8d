//! Turns a bucket into a copy after it has got another home.

use super::Copier;
use std::ffi::OsStr;
use std::fs::{DirBuilder, File};
use std::ops::ControlFlow;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::DirBuilderExt;
use std::path::Path;
use wizefs_api::error::{Error, Kind, Result, listed};
use wizefs_api::name::{BucketKind, BucketName};
use wizefs_datadir::registry::BucketConf;
use wizefs_datadir::root::rows::{self, Base, bucket_key};
use wizefs_fs::{AnyBucket, BucketPath};
use wizefs_ledger::{Bucket, BucketId, Content, Row};
use wizefs_storage::buckets::follower::{self, ToDo};

/// Folder for the files of an archive until all of them are unpacked.
const UNPACKING: &str = "unpacking";

impl Copier {
    /// Turn a bucket of this node into a copy. The work that only this machine has is set aside first.
    pub(super) fn leave_home(&self, name: &BucketName, bucket: &Bucket) -> Result<()> {
        self.end_changes(name, bucket)?;
        if bucket.record.owner != *self.ledger.own().public() {
            self.ledger.write_local(&[(rows::behind(&bucket.id), None)])?;
        }
        let open = self.buckets.stored_bucket(name)?;
        let used = open.fs()?;
        let fs = used.stored();
        let differing = self.set_own_work_aside(name, bucket, &fs)?;
        if !matches!(fs, AnyBucket::Loopback(_)) {
            let folder = self.catalog.registry.lock().state_dir(name).join(UNPACKING);
            self.unpack(&fs, &bucket.id, &folder)?;
            drop(fs);
            drop(used);
            drop(open);
            return self.mounts.switch_kind(name, &|| self.become_folder(name, &bucket.id, &folder));
        }
        self.buckets.leave_key(name)?;
        let mut rows = self.rows_after_leaving(&bucket.id);
        rows.extend(differing.iter().map(|path| follower::to_do(&bucket.id, path.as_bytes(), ToDo::Read)));
        Ok(self.ledger.write_local(&rows)?)
    }

    /// The rows that make a former home a copy. The last change number goes, because the new home numbers the changes.
    fn rows_after_leaving(&self, id: &BucketId) -> Vec<Row> {
        let mut rows = vec![(bucket_key(id, b'#', &[]), None), (Base::key(id), None)];
        rows.extend(follower::rows_of_new_copy(id, self.ledger.size()));
        rows
    }

    /// Let no program begin a change in a bucket that this node has lost. A file that is open for writing can still change, without
    /// this node if the kernel writes it itself. So the files stay as they are until it is closed.
    ///
    /// # Errors
    /// [`Kind::Busy`] names such files.
    pub(super) fn end_changes(&self, name: &BucketName, bucket: &Bucket) -> Result<()> {
        // With this row, the bucket also catches up if it is handed back meanwhile.
        let (ledger, row) = (&self.ledger, rows::behind(&bucket.id));
        if ledger.local(&row)?.is_none() {
            self.mounts
                .switch_role(name, &|| ledger.write_local(&[(row.clone(), Some(Vec::new()))]).map_err(Error::from))?;
        }
        self.mounts.wait_for_requests(name)?;
        let mut written = self.buckets.stored_bucket(name)?.fs()?.written()?;
        if written.is_empty() {
            // A program may have outlived a killed node.
            written = self.buckets.stored_bucket(name)?.fs()?.stored().record()?.open_writers;
        }
        if !written.is_empty() {
            written.sort();
            let files: Vec<_> = written.iter().map(|path| format!("{name}/{path}")).collect();
            let text = format!("a program on this former home still writes {}, and must close that", listed(&files));
            return Err(Error::new(Kind::Busy, text));
        }
        self.mounts.show_read_only(name, true);
        // Seal what is pending. Otherwise it would look as if it were on the chain. It comes too late to change
        // anything there.
        self.chain.seal().map(drop)
    }

    /// Write the files of an archive that are as the chain says to a folder. The others are fetched later.
    fn unpack(&self, archive: &AnyBucket, id: &BucketId, folder: &Path) -> Result<()> {
        let cannot = |e: std::io::Error| Error::io(Kind::Failed, format!("cannot unpack to {}", folder.display()), &e);
        let make_folder = |path: &Path| DirBuilder::new().recursive(true).mode(0o755).create(path);
        match wizefs_fs::remove_tree(folder) {
            // An earlier attempt was interrupted.
            Err(e) if e.kind() != std::io::ErrorKind::NotFound => return Err(cannot(e)),
            _ => make_folder(folder).map_err(cannot)?,
        }
        let mut unpacked = Ok(());
        let visited = self.ledger.entries(id, &mut |path, entry| {
            let content = match entry.leaf().map(|leaf| &leaf.content) {
                Some(Content::File { size, hashes: Some(hashes), .. }) => Some((*size, hashes.blake3)),
                _ => None,
            };
            let Some(((size, blake3), path)) = content.zip(BucketPath::new(path.as_bytes()).ok()) else {
                return ControlFlow::Continue(());
            };
            let Ok(content) = archive.open_for_parts(&path, size, &blake3) else { return ControlFlow::Continue(()) };
            let place = folder.join(OsStr::from_bytes(path.as_bytes()));
            let above = place.parent().map_or(Ok(()), make_folder);
            let written = above.and_then(|()| std::io::copy(&mut content.reader(), &mut File::create(&place)?));
            match written {
                Ok(_) => ControlFlow::Continue(()),
                Err(error) => {
                    unpacked = Err(cannot(error));
                    ControlFlow::Break(())
                }
            }
        });
        visited.map_err(Error::from).and(unpacked)
    }

    /// Continue a bucket that was an archive as a folder. An adopted archive stays where it is.
    fn become_folder(&self, name: &BucketName, id: &BucketId, unpacked: &Path) -> Result<()> {
        let old = self.catalog.conf(name)?;
        let mut registry = self.catalog.registry.lock();
        let backing = registry.own_backing(name, BucketKind::Loopback);
        let moved = match wizefs_fs::remove_tree(&backing) {
            // An earlier attempt was interrupted.
            Err(e) if e.kind() != std::io::ErrorKind::NotFound => Err(e),
            _ => std::fs::rename(unpacked, &backing),
        };
        moved.map_err(|e| Error::io(Kind::Failed, format!("cannot use {}", backing.display()), &e))?;
        let conf = BucketConf::new(name.clone(), BucketKind::Loopback, backing, false);
        registry.put_bucket(&BucketConf { id: id.to_string(), site: old.site, role: old.role, ..conf })?;
        drop(registry);
        // The notes are about the files of the archive.
        self.ledger.clear_local(&bucket_key(id, b'r', &[]))?;
        self.ledger.write_local(&self.rows_after_leaving(id))?;
        if !old.adopted
            && let Err(error) = std::fs::remove_file(&old.originpath)
        {
            tracing::warn!(bucket = %name, %error, "its former archive stays");
        }
        tracing::info!(bucket = %name, "was an archive, and continues as a folder");
        Ok(())
    }
}
