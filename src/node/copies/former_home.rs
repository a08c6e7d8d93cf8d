//! Handles a bucket whose home changed while this node was away. Files that were changed only here are stored in a
//! separate bucket.

use super::Copies;
use crate::api;
use crate::error::{Error, Kind, Result};
use crate::name::{BucketKind, BucketName};
use crate::node::copies::sink::{self, ToDo};
use crate::node::errors;
use crate::notary::bucket_key;
use crate::registry::BucketConf;
use std::ffi::OsStr;
use std::fs::{DirBuilder, File};
use std::ops::ControlFlow;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::DirBuilderExt;
use std::path::Path;
use wizefs_fs::{AnyBucket, BucketPath, Found, FoundKind};
use wizefs_ledger::{Bucket, BucketId, Content, FileOp, History, Order, TreePath};

/// Folder for the files of an archive until all of them are unpacked.
const UNPACKING: &str = "unpacking";

impl Copies<'_> {
    /// Turn a bucket of this node into a copy. Nothing is lost, because files that are not on the chain are first
    /// stored in the new bucket `NAME.NODE`.
    pub(super) fn leave_home(&self, name: &BucketName, bucket: &Bucket) -> Result<()> {
        self.reopen(name, &|| Ok(()))?;
        // Seal what is pending. Otherwise it would look as if it were on the chain. It comes too late to change
        // anything there.
        self.node.seal()?;
        let open = self.node.stored_bucket(name)?;
        let used = open.fs()?;
        let fs = used.stored();
        let mut differing = Vec::new();
        self.find_own(&fs, bucket, &BucketPath::default(), &mut differing)?;
        let own: Vec<_> = differing.iter().filter(|(_, is_recorded)| !is_recorded).map(|(found, _)| found).collect();
        if !own.is_empty() {
            let aside = self.bucket_for_own(name, self.node.ledger.copies(&bucket.id).map_err(errors::ledger)?)?;
            own.iter().try_for_each(|found| self.store_aside(&fs, found, &aside))?;
            self.node.seal_or_keep()?;
            tracing::warn!(bucket = %name, files = own.len(), %aside, "changed only here: stored in a separate bucket");
        }
        if !matches!(fs, AnyBucket::Loopback(_)) {
            let folder = self.node.registry.lock().state_dir(name).join(UNPACKING);
            self.unpack(&fs, &bucket.id, &folder)?;
            drop(fs);
            drop(used);
            drop(open);
            return self.reopen(name, &|| self.become_folder(name, &bucket.id, &folder));
        }
        self.node.leave_key(name)?;
        let to_do = differing.iter().map(|(found, _)| sink::to_do(&bucket.id, found.path.as_bytes(), ToDo::Read));
        // Delete the last change number, because the new home numbers the changes.
        let rows: Vec<_> = to_do.chain([(bucket_key(&bucket.id, b'#', &[]), None)]).collect();
        self.node.ledger.write_local(&rows).map_err(errors::ledger)
    }

    /// Store a file or link in the bucket `aside`.
    fn store_aside(&self, fs: &AnyBucket, found: &Found, aside: &BucketName) -> Result<()> {
        let (aside, path) = (self.node.bucket(aside)?, &found.path);
        let aside = aside.fs()?;
        if let (Some(target), AnyBucket::Loopback(aside)) = (&found.target, &*aside) {
            self.make_way(aside, path)?;
            return aside.make_symlink(path, target).map_err(errors::fs);
        }
        let checked = fs.check_content(path, &[0; 32]).map_err(errors::fs)?;
        let content = fs.open_for_parts(path, checked.size, &checked.hashes.blake3).map_err(errors::fs)?;
        aside.put(path, Some(found.mode), &mut content.reader()).map(drop).map_err(errors::fs)
    }

    /// Collect what differs from the chain below a folder, and whether it may be dropped: a folder, or an older recorded content.
    fn find_own(
        &self,
        fs: &AnyBucket,
        bucket: &Bucket,
        folder: &BucketPath,
        own: &mut Vec<(Found, bool)>,
    ) -> Result<()> {
        for found in fs.list(folder).map_err(errors::fs)? {
            let path = TreePath::new(found.path.as_bytes()).map_err(|e| Error::new(Kind::BadPath, e.to_string()))?;
            let entry = self.node.ledger.entry(&bucket.id, &path).map_err(errors::ledger)?;
            let blake3 = match found.kind {
                FoundKind::Directory => {
                    self.find_own(fs, bucket, &found.path, own)?;
                    own.extend(entry.is_none().then_some((found, true)));
                    continue;
                }
                FoundKind::File => Some(blake3_of(fs, &found.path)?),
                _ if found.target.is_some() => None,
                _ => continue,
            };
            let is_same = |content: &Content| match content {
                Content::File { hashes, .. } => hashes.is_some_and(|hashes| Some(hashes.blake3) == blake3),
                Content::Symlink { target } => found.target.as_ref() == Some(target),
            };
            if !entry.as_ref().and_then(|entry| entry.leaf()).is_some_and(|leaf| is_same(&leaf.content)) {
                // If another node became the home, the chain also has changes that came too late.
                let is_recorded =
                    bucket.record.owner == *self.node.wallet.public() && self.was_recorded(&bucket.id, path, &is_same);
                own.push((found, is_recorded));
            }
        }
        Ok(())
    }

    /// Whether the chain says that a path had a certain content at some time.
    fn was_recorded(&self, bucket: &BucketId, path: TreePath, is_same: &dyn Fn(&Content) -> bool) -> bool {
        let mut is_recorded = false;
        let history = History::Path(*bucket, path);
        let visited = self.node.ledger.visit_history(&history, Order::NewestFirst, None, &mut |logged| {
            let file = logged.as_ref().and_then(|logged| logged.transaction.as_ref()).and_then(|tx| tx.file());
            is_recorded |= file.is_some_and(|file| matches!(&file.op, FileOp::Put(put) if is_same(&put.content)));
            if is_recorded { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        });
        visited.is_ok() && is_recorded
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
        let visited = self.node.ledger.entries(id, &mut |path, entry| {
            let content = match entry.leaf().map(|leaf| &leaf.content) {
                Some(Content::File { size, hashes: Some(hashes) }) => Some((*size, hashes.blake3)),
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
        visited.map_err(errors::ledger).and(unpacked)
    }

    /// Continue a bucket that was an archive as a folder. An adopted archive stays where it is.
    fn become_folder(&self, name: &BucketName, id: &BucketId, unpacked: &Path) -> Result<()> {
        let old = self.node.conf(name)?;
        let mut registry = self.node.registry.lock();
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
        self.node.ledger.clear_local(&bucket_key(id, b'r', &[])).map_err(errors::ledger)?;
        self.node.ledger.write_local(&[(bucket_key(id, b'#', &[]), None)]).map_err(errors::ledger)?;
        if !old.adopted
            && let Err(error) = std::fs::remove_file(&old.originpath)
        {
            tracing::warn!(bucket = %name, %error, "its former archive stays");
        }
        tracing::info!(bucket = %name, "was an archive, and continues as a folder");
        Ok(())
    }

    /// Create a bucket for the files that were changed only here.
    fn bucket_for_own(&self, name: &BucketName, copies: Option<u8>) -> Result<BucketName> {
        let nodes = self.node.ledger.nodes();
        let node =
            nodes.as_ref().and_then(|nodes| nodes.of(self.node.wallet.public())).map(|node| node.name.to_string());
        let first = format!("{name}.{}", node.unwrap_or_default());
        for number in 1..100 {
            let wanted = if number == 1 { first.clone() } else { format!("{first}-{number}") };
            let origin = BucketName::new(&wanted)?;
            let request = api::Create { kind: Some(BucketKind::Loopback), copies, ..api::Create::new(origin.clone()) };
            match self.node.create(&request, &mut |_| ControlFlow::Continue(())) {
                Ok(_) => return Ok(origin),
                Err(error) if error.kind == Kind::BucketExists => {}
                Err(error) => return Err(error),
            }
        }
        Err(Error::new(Kind::BucketExists, format!("too many buckets are called {first}")))
    }
}

/// Get the hash of a file. It is read only if the bucket's table does not have it.
fn blake3_of(fs: &AnyBucket, path: &BucketPath) -> Result<[u8; 32]> {
    if let AnyBucket::Loopback(files) = fs
        && let Some(known) = files.known_content(path).map_err(errors::fs)?
    {
        return Ok(known.blake3);
    }
    Ok(fs.check_content(path, &[0; 32]).map_err(errors::fs)?.hashes.blake3)
}
