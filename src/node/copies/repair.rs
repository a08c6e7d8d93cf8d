//! Repairs damaged files with the recorded content, which the packs or other nodes of the chain have.

use super::Copies;
use super::download::{Download, unless_full};
use super::mirror::FOLDER_MODE;
use crate::error::{Error, Kind, Result};
use crate::name::{BucketName, pasted};
use crate::node::cluster::Cluster;
use crate::node::copies::sink::{self, Marks, ToDo};
use crate::node::files::conditions::Conditional;
use crate::node::versions::Versions;
use crate::node::{OpenBucket, Replaced, errors};
use crate::peer::Wanted;
use std::io::Read;
use std::time::Duration;
use wizefs_fs::{AnyBucket, BucketPath, FoundKind};
use wizefs_ledger::{BucketId, Content, EntryNode, TreePath};

/// How long a repair of a copy waits without progress.
const STUCK: Duration = Duration::from_secs(30);

fn tree_path(path: &BucketPath) -> Result<TreePath> {
    TreePath::new(path.as_bytes()).map_err(|e| Error::new(Kind::BadPath, e.to_string()))
}

/// The error of a node that is alone, and whose packs cannot give a content.
fn nowhere(name: &BucketName, path: &BucketPath, why: &Error) -> Error {
    let error = Error::new(Kind::Unsupported, format!("no other machine has {name}/{path}, and {why}"));
    error.hint(format!("if you have a copy: wizefs repair {} --from COPY", pasted(format!("{name}/{path}"))))
}

impl Copies<'_> {
    /// Whether this node has only a copy of the bucket.
    pub(crate) fn is_copy(&self, id: &BucketId) -> Result<bool> {
        Ok(self.node.ledger.local(&sink::seen_row(id)).map_err(errors::ledger)?.is_some())
    }

    /// Whether a copy has not been updated at a path since the last change there.
    pub(crate) fn is_awaited(&self, id: &BucketId, path: &BucketPath) -> Result<bool> {
        if !self.is_copy(id)? {
            return Ok(false);
        }
        let path = tree_path(path)?;
        let marks = Marks::of(&self.node.ledger, id);
        if matches!(marks.get(&path)?, Some(ToDo::Look | ToDo::Deep)) || marks.above(&path)?.contains(&Some(ToDo::Deep))
        {
            return Ok(true);
        }
        let last = self.node.ledger.last_change(id, &path).map_err(errors::ledger)?;
        let seen = self.marked_until(id)?;
        Ok(last.and_then(|last| last.index).is_some_and(|index| seen.is_none_or(|seen| index >= seen)))
    }

    /// Fetch paths of a copy again, because a check found that they differ from the chain. Other buckets stay as they are.
    pub(crate) fn fetch_again(&self, id: &BucketId, paths: &[Vec<u8>]) -> Result<()> {
        if paths.is_empty() || !self.is_copy(id)? {
            return Ok(());
        }
        let rows: Vec<_> = paths.iter().map(|path| sink::to_do(id, path, ToDo::Read)).collect();
        self.node.ledger.write_local(&rows).map_err(errors::ledger)?;
        self.wake_copying();
        Ok(())
    }

    /// Wait until nothing that [`Self::fetch_again`] marked is left.
    ///
    /// # Errors
    /// [`Kind::Unreachable`] if no node sends it.
    pub(crate) fn wait_for_copy(&self, name: &BucketName, id: &BucketId) -> Result<()> {
        if self.wait_for_copying(STUCK, &|| Ok(self.copied(id)?.is_some()))? {
            return Ok(());
        }
        if self.node.is_stopping() {
            return Err(Error::new(Kind::Stopping, "the node is stopping"));
        }
        let text = format!("no reachable node has the recorded content of {name}");
        Err(Error::new(Kind::Unreachable, text).hint("wizefs nodes shows which ones are away"))
    }

    /// Make a path of a bucket of this node what the ledger says. The content of a file comes from the packs, or else from another node. What was there is
    /// saved in `replaced` first.
    ///
    /// # Errors
    /// [`Kind::Unsupported`] if a node that is alone does not keep the content; [`Kind::Unreachable`]; as [`Replaced::save`].
    pub(crate) fn fetch_recorded(&self, bucket: &OpenBucket, path: &BucketPath, replaced: &Replaced) -> Result<()> {
        let (name, at, stored) = (&bucket.name, bucket.tree_path(path)?, bucket.stored_path(path)?);
        let known = self.node.ledger.bucket(&bucket.id).map_err(errors::ledger)?;
        let entry = self.node.ledger.entry(&bucket.id, &at).map_err(errors::ledger)?;
        let (Some(known), Some(entry)) = (known, entry) else {
            let text = format!("{name}/{path} is not a file: only files can be fetched");
            return Err(Error::new(Kind::Unsupported, text));
        };
        let used = bucket.fs()?;
        let fs = used.stored();
        let failed = |error| errors::cannot("repair", name, path, error);
        let there = fs.inspect(&stored).map_err(failed)?.map(|found| found.kind);
        let leaf = match (&entry.node, &fs) {
            (EntryNode::Leaf(leaf), _) => leaf,
            (EntryNode::Directory { mode: Some(mode), .. }, AnyBucket::Loopback(files))
                if there == Some(FoundKind::Directory) =>
            {
                return files.set_mode(&stored, self.mode_to_give(&entry, *mode)).map_err(failed);
            }
            (EntryNode::Directory { mode, .. }, _) => {
                return fs.make_dir(&stored, self.mode_to_give(&entry, mode.unwrap_or(FOLDER_MODE))).map_err(failed);
            }
        };
        match (&leaf.content, &fs) {
            (Content::File { size, hashes: Some(hashes) }, _) => {
                let wanted = Wanted { size: *size, blake3: hashes.blake3 };
                let put = |content: &mut dyn Read| {
                    // This comes when all has arrived, so that it includes what a program has written in the meantime.
                    let mut save = || replaced.save(&fs, &stored);
                    let mut content = Conditional { content, wanted: &mut save, refused: None };
                    let put = fs.put(&stored, Some(self.mode_to_give(&entry, leaf.mode)), &mut content);
                    content.refused.map_or(Ok(put), Err)
                };
                let kept = Versions::of(self.node).open(&bucket.id, wanted.size, &wanted.blake3);
                match kept.and_then(|kept| kept.check().map(|()| kept).map_err(errors::fs)) {
                    Ok(kept) => drop(put(&mut kept.reader())?.map_err(failed)?),
                    Err(why) if !Cluster::of(self.node).has_others() => return Err(nowhere(name, path, &why)),
                    Err(_) => {
                        let mut arriving = Download { copies: self, bucket: &known, path: &at, wanted }.whole()?;
                        put(&mut arriving)?.map_err(|error| unless_full(error, &arriving))?;
                    }
                }
                if let (AnyBucket::Loopback(files), Some(attributes)) = (&fs, self.attributes_to_give(&entry)) {
                    files.set_attributes(&stored, attributes).map_err(failed)?;
                }
            }
            (Content::File { hashes: None, .. }, _) => {
                return Err(Error::new(Kind::Busy, format!("{name}/{path} is still being written")));
            }
            (Content::Symlink { target }, AnyBucket::Loopback(files)) => {
                replaced.save(&fs, &stored)?;
                there.map_or(Ok(0), |_| files.remove(&stored)).map_err(failed)?;
                files.make_symlink(&stored, target).map_err(failed)?;
            }
            (Content::Symlink { .. }, _) => {
                let text = format!("{name}/{path} is a symbolic link in an archive: only files can be fetched");
                return Err(Error::new(Kind::Unsupported, text));
            }
        }
        tracing::info!(bucket = %name, %path, "replaced with the recorded content");
        Ok(())
    }
}
