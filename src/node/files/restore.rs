//! Puts a copy of a file back, but only if it has the content that was recorded.

use super::conditions::Conditional;
use super::replaced::Replaced;
use crate::api;
use crate::error::{Error, Kind, Result};
use crate::name::{BucketName, pasted};
use crate::node::copies::Copies;
use crate::node::{Node, OpenBucket, errors};
use sha2::{Digest, Sha256};
use std::cell::RefCell;
use std::io::{self, Read};
use std::ops::ControlFlow;
use std::sync::Arc;
use wizefs_fs::{BucketPath, ignoring_write_protection};
use wizefs_ledger::{Cause, Content, FileOp, Hashes, History, Logged, Order};

/// Restores files of one bucket.
pub(crate) struct Restore<'n> {
    node: &'n Node,
    bucket: Arc<OpenBucket>,
}

/// Content that is hashed while it is read.
struct Hashing<'a> {
    content: &'a mut dyn Read,
    sha256: &'a RefCell<Sha256>,
}

impl Read for Hashing<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.content.read(buffer)?;
        self.sha256.borrow_mut().update(&buffer[..count]);
        Ok(count)
    }
}

impl<'n> Restore<'n> {
    /// # Errors
    /// As [`Node::bucket`].
    pub(crate) fn of(node: &'n Node, name: &BucketName) -> Result<Restore<'n>> {
        Copies::of(node).wait_until_writable(name)?;
        Ok(Restore { node, bucket: node.bucket(name)? })
    }

    /// Store `copy` at `path`. It is compared with the ledger, and the present bytes are saved, before it gets its name.
    ///
    /// # Errors
    /// [`Kind::Precondition`] if it has another content; [`Kind::FileMissing`] if there is nothing to compare it with. Then nothing
    /// has changed.
    pub(crate) fn with_copy(&self, path: &BucketPath, copy: &mut dyn Read) -> Result<api::RepairReply> {
        let name = &self.bucket.name;
        let (hashes, mode) = self.recorded(path)?;
        let replaced = Replaced::new(self.node, name)?;
        let fs = self.bucket.fs()?;
        let sha256 = RefCell::new(Sha256::new());
        let mut wanted = || {
            if !self.is_content(&hashes, sha256.borrow().clone().finalize().into()) {
                let text = format!("this copy is not what was recorded of {name}/{path}, so nothing was changed");
                let hint =
                    format!("to store it as a new version: wizefs put COPY {}", pasted(format!("{name}/{path}")));
                return Err(Error::new(Kind::Precondition, text).hint(hint));
            }
            replaced.save(&fs.stored(), &self.bucket.stored_path(path)?)
        };
        let mut hashing = Hashing { content: copy, sha256: &sha256 };
        let mut content = Conditional { content: &mut hashing, wanted: &mut wanted, refused: None };
        let stored = ignoring_write_protection(|| fs.put(path, Some(mode), &mut content));
        stored.map_err(|e| content.refused.unwrap_or_else(|| errors::cannot("restore", name, path, e)))?;
        drop(fs);
        self.node.seal_or_keep()?;
        let done = api::Repaired { v: api::V, bucket: name.clone(), repaired: vec![path.into()] };
        self.node.forget_findings(name, &done.repaired);
        Ok(api::RepairReply { done, saved: replaced.folder(), foreign: Vec::new() })
    }

    /// Of an encrypted file, the ledger has a commitment in place of the SHA-256.
    fn is_content(&self, recorded: &Hashes, sha256: [u8; 32]) -> bool {
        recorded.sha256 == self.bucket.keys().map_or(sha256, |keys| keys.commitment(&recorded.blake3, &sha256))
    }

    /// The hashes and the mode of the newest content at a path that is not foreign.
    fn recorded(&self, path: &BucketPath) -> Result<(Hashes, u32)> {
        let name = &self.bucket.name;
        let recorded = match self.node.leaf(&self.bucket, path)? {
            Some((_, leaf)) if leaf.cause == Cause::Foreign => self.before_foreign(path)?,
            found => found.map(|(_, leaf)| (leaf.content, leaf.mode)),
        };
        let Some((Content::File { hashes: Some(hashes), .. }, mode)) = recorded else {
            let text = format!("no content of {name}/{path} was recorded, so a copy cannot be compared with it");
            return Err(
                Error::new(Kind::FileMissing, text).hint(format!("wizefs log {}", pasted(format!("{name}/{path}"))))
            );
        };
        Ok((hashes, mode))
    }

    /// What a file had before its foreign changes. A removal or an erased transaction ends the search.
    fn before_foreign(&self, path: &BucketPath) -> Result<Option<(Content, u32)>> {
        let history = History::Path(self.bucket.id, self.bucket.tree_path(path)?);
        let mut found = None;
        let mut look = |logged: Option<Logged>| {
            let Some(logged) = logged else { return ControlFlow::Continue(()) };
            let Some(file) = logged.transaction.as_ref().and_then(|transaction| transaction.file()) else {
                return ControlFlow::Break(());
            };
            match &file.op {
                FileOp::Put(put) | FileOp::Accept(put) if file.cause != Cause::Foreign => {
                    found = Some((put.content.clone(), put.mode));
                    ControlFlow::Break(())
                }
                FileOp::Remove { .. } | FileOp::Rmdir { .. } => ControlFlow::Break(()),
                _ => ControlFlow::Continue(()),
            }
        };
        self.node.ledger.visit_history(&history, Order::NewestFirst, None, &mut look).map_err(errors::ledger)?;
        Ok(found)
    }
}
