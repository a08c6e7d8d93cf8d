//! Handles a bucket whose home changed while this node was away. Files that were changed only here are stored in a
//! separate bucket.

use super::Copies;
use crate::api;
use crate::error::{Error, Kind, Result, listed};
use crate::name::{BucketKind, BucketName};
use crate::node::copies::sink::{self, ToDo};
use crate::node::errors;
use crate::node::health::incidents;
use crate::notary::{Notary, bucket_key};
use crate::problem::{Code, Problem};
use crate::registry::BucketConf;
use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::fs::{DirBuilder, File};
use std::iter::successors;
use std::ops::ControlFlow;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::DirBuilderExt;
use std::path::Path;
use wizefs_fs::{AnyBucket, BucketPath, Found, FoundKind};
use wizefs_ledger::{Bucket, BucketId, Content, FileOp, History, Order, TreePath};

/// Folder for the files of an archive until all of them are unpacked.
const UNPACKING: &str = "unpacking";
/// Row with the name of the separate bucket while files are stored in it, so that another try continues there.
const ASIDE: u8 = b'a';

impl Copies<'_> {
    /// Turn a bucket of this node into a copy. Nothing is lost, because files that are not on the chain are first
    /// stored in the new bucket `NAME.NODE`.
    pub(super) fn leave_home(&self, name: &BucketName, bucket: &Bucket) -> Result<()> {
        self.end_changes(name, bucket)?;
        if bucket.record.owner != *self.node.wallet.public() {
            self.node.ledger.write_local(&[(sink::behind_row(&bucket.id), None)]).map_err(errors::ledger)?;
        }
        let open = self.node.stored_bucket(name)?;
        let used = open.fs()?;
        let fs = used.stored();
        let differing = self.find_own(&fs, bucket)?;
        let own: Vec<_> = differing.iter().filter(|(_, is_recorded)| !is_recorded).map(|(found, _)| found).collect();
        self.store_own(name, bucket, &fs, &own)?;
        if !matches!(fs, AnyBucket::Loopback(_)) {
            let folder = self.node.registry.lock().state_dir(name).join(UNPACKING);
            self.unpack(&fs, &bucket.id, &folder)?;
            drop(fs);
            drop(used);
            drop(open);
            return self.node.switch_kind(name, &|| self.become_folder(name, &bucket.id, &folder));
        }
        self.node.leave_key(name)?;
        let to_do = differing.iter().map(|(found, _)| sink::to_do(&bucket.id, found.path.as_bytes(), ToDo::Read));
        // Delete the last change number, because the new home numbers the changes.
        let rows: Vec<_> = to_do.chain([(bucket_key(&bucket.id, b'#', &[]), None)]).collect();
        self.node.ledger.write_local(&rows).map_err(errors::ledger)
    }

    /// Let no program begin a change in a bucket that this node has lost. A file that is open for writing can still change, without
    /// this node if the kernel writes it itself. So the files stay as they are until it is closed.
    ///
    /// # Errors
    /// [`Kind::Busy`] names such files.
    pub(super) fn end_changes(&self, name: &BucketName, bucket: &Bucket) -> Result<()> {
        // With this row, the bucket also catches up if it is handed back meanwhile.
        let (ledger, row) = (&self.node.ledger, sink::behind_row(&bucket.id));
        if ledger.local(&row).map_err(errors::ledger)?.is_none() {
            self.node.switch_role(name, &|| {
                ledger.write_local(&[(row.clone(), Some(Vec::new()))]).map_err(errors::ledger)
            })?;
        }
        self.node.wait_for_requests(name)?;
        let mut written = self.node.stored_bucket(name)?.fs()?.written().map_err(errors::fs)?;
        if written.is_empty() {
            // A program may have outlived a killed node.
            written = self.node.stored_bucket(name)?.fs()?.stored().record().map_err(errors::fs)?.open_writers;
        }
        if !written.is_empty() {
            written.sort();
            let files: Vec<_> = written.iter().map(|path| format!("{name}/{path}")).collect();
            let text = format!("a program on this former home still writes {}, and must close that", listed(&files));
            return Err(Error::new(Kind::Busy, text));
        }
        self.node.show_read_only(name, true);
        // Seal what is pending. Otherwise it would look as if it were on the chain. It comes too late to change
        // anything there.
        self.node.seal().map(drop)
    }

    /// Store files and links in a new bucket, if there are any.
    pub(super) fn store_own(&self, name: &BucketName, bucket: &Bucket, fs: &AnyBucket, own: &[&Found]) -> Result<()> {
        if !own.is_empty() {
            let (ledger, row) = (&self.node.ledger, bucket_key(&bucket.id, ASIDE, &[]));
            let begun = ledger.local(&row).map_err(errors::ledger)?.and_then(|name| String::from_utf8(name).ok());
            let begun = begun.and_then(|name| BucketName::new(&name).ok());
            let aside = match begun.filter(|name| self.node.registry.lock().contains(name)) {
                Some(aside) => aside,
                None => self.bucket_for_own(name, ledger.copies(&bucket.id).map_err(errors::ledger)?)?,
            };
            ledger.write_local(&[(row.clone(), Some(aside.as_str().into()))]).map_err(errors::ledger)?;
            own.iter().try_for_each(|found| self.store_aside(fs, found, &aside))?;
            self.copy_metadata(fs, own, &aside)?;
            // The originals go next, so a failing disk must stop this.
            self.node.bucket(&aside)?.fs()?.persist().map_err(errors::fs)?;
            self.node.seal_or_keep()?;
            let message = format!("files of {name} that only this machine had, and moved them to the bucket {aside}");
            let remedy = format!("wizefs mount {aside}, and copy what you need into {name} at its home");
            incidents::note(
                self.node,
                &Problem::new(Code::FILES_SET_ASIDE, &aside, message, remedy),
                self.node.runner.now_us(),
            )?;
            // That problem replaces the error which the next `sync` would give for these changes.
            Notary::take_refusal(ledger, Some(name.as_str())).map_err(errors::ledger)?;
            ledger.write_local(&[(row, None)]).map_err(errors::ledger)?;
            tracing::warn!(bucket = %name, files = own.len(), %aside, "changed only here: stored in a separate bucket");
        }
        Ok(())
    }

    /// Give the files in the bucket `aside`, and the folders above them, the owners and rights of their originals.
    fn copy_metadata(&self, fs: &AnyBucket, own: &[&Found], aside: &BucketName) -> Result<()> {
        let aside = self.node.bucket(aside)?;
        let AnyBucket::Loopback(to) = aside.fs()?.stored() else { return Ok(()) };
        let folder_of = |path: &BucketPath| path.split_last().map(|(folder, _)| folder);
        let paths: BTreeSet<_> = own.iter().flat_map(|found| successors(Some(found.path.clone()), folder_of)).collect();
        for path in paths.iter().rev() {
            let copied = match fs {
                AnyBucket::Loopback(from) => from.metadata(path).and_then(|it| to.set_metadata(path, &it)).map(drop),
                _ => match fs.inspect(path).map_err(errors::fs)? {
                    Some(found) if found.kind == FoundKind::Directory => to.set_mode(path, found.mode),
                    _ => Ok(()),
                },
            };
            if let Err(error) = copied {
                tracing::warn!(bucket = %aside.name, %path, %error, "stored without its owner and attributes");
            }
        }
        Ok(())
    }

    /// Store a file or link in the bucket `aside`.
    fn store_aside(&self, fs: &AnyBucket, found: &Found, aside: &BucketName) -> Result<()> {
        let (aside, path) = (self.node.bucket(aside)?, &found.path);
        let aside = aside.fs()?;
        if let (Some(target), AnyBucket::Loopback(aside)) = (&found.target, &*aside) {
            self.make_way(aside, path)?;
            if aside.inspect(path).map_err(errors::fs)?.is_some() {
                aside.remove(path).map_err(errors::fs)?;
            }
            return aside.make_symlink(path, target).map_err(errors::fs);
        }
        let mut content = fs.open_file(path).map_err(errors::fs)?;
        aside.put_with_time(path, Some(found.mode), Some(found.mtime_ns), &mut content).map(drop).map_err(errors::fs)
    }

    /// Collect what differs from the chain, and whether it may be dropped: a folder, or an older recorded content.
    fn find_own(&self, fs: &AnyBucket, bucket: &Bucket) -> Result<Vec<(Found, bool)>> {
        let mut own = Vec::new();
        walk(fs, &BucketPath::default(), &mut |found| {
            let path = TreePath::new(found.path.as_bytes()).map_err(|e| Error::new(Kind::BadPath, e.to_string()))?;
            let entry = self.node.ledger.entry(&bucket.id, &path).map_err(errors::ledger)?;
            let blake3 = match found.kind {
                FoundKind::Directory => {
                    own.extend(entry.is_none().then_some((found, true)));
                    return Ok(());
                }
                FoundKind::File => Some(blake3_of(fs, &found.path)?),
                _ if found.target.is_some() => None,
                _ => return Ok(()),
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
            Ok(())
        })?;
        Ok(own)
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

/// Visit everything below a folder, each folder after what is in it.
pub(super) fn walk(fs: &AnyBucket, folder: &BucketPath, visit: &mut dyn FnMut(Found) -> Result<()>) -> Result<()> {
    for found in fs.list(folder).map_err(errors::fs)? {
        if found.kind == FoundKind::Directory {
            walk(fs, &found.path, visit)?;
        }
        visit(found)?;
    }
    Ok(())
}

/// Get the hash of a file. It is read only if the bucket's table does not have it.
pub(super) fn blake3_of(fs: &AnyBucket, path: &BucketPath) -> Result<[u8; 32]> {
    if let AnyBucket::Loopback(files) = fs
        && let Some(known) = files.known_content(path).map_err(errors::fs)?
    {
        return Ok(known.blake3);
    }
    Ok(fs.check_content(path, &[0; 32]).map_err(errors::fs)?.hashes.blake3)
}
