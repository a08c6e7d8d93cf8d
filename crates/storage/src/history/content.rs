//! The bytes of a version. They come from the packs, or from a present file that still has them, and are compared with the ledger.

use super::{History, PastFound, PastTree};
use crate::buckets::rights::RightsAt;
use crate::content_source::ContentSource;
use crate::files::acls::NOT_OWNER;
use crate::files::reading::Recorded;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{bucket_path, pasted};
use wizefs_api::{self as api, TxStatus, VersionsMode};
use wizefs_fs::error::FsResult;
use wizefs_fs::{BucketPath, Verified};
use wizefs_ledger::{Entry, Ledger, TreePath};
use wizefs_peer::copying::Item;

/// This many of the last puts of a content are searched for a present file.
const MOST_PUTS: usize = 64;
pub(super) const KEPT_WITH_DAMAGE: &str =
    "this version was kept with its damage: restore it in the bucket, and wizefs accept then recovers what it can";

impl PastTree {
    /// Whether `PastTree::open_stored` would find the bytes of a file. Links and folders need none.
    ///
    /// # Errors
    /// The ledger cannot be read.
    pub fn has_content(&self, history: &History, found: &PastFound) -> Result<bool> {
        let Some((size, blake3)) = found.entry.hashed() else { return Ok(!found.was_open) };
        Ok(history.repositories.is_kept(&self.id, size, &blake3)? || self.present_path(history, found)?.is_some())
    }

    /// Get a content that this machine lacks from another one. Returns whether it is kept afterwards.
    pub(super) fn fetch(&self, content_source: &dyn ContentSource, found: &PastFound) -> Result<bool> {
        match Item::of(&found.stored_path, &found.entry) {
            Some(item) => content_source.fetch_version(&self.id, item),
            None => Ok(false),
        }
    }

    /// The bytes of a file as they were stored.
    ///
    /// # Errors
    /// [`Kind::NotKept`], [`Kind::Damaged`], [`Kind::NotAFile`].
    pub(crate) fn open_stored(&self, history: &History, found: &PastFound) -> Result<Verified> {
        self.first_usable(history, found, &mut Ok)
    }

    /// The content of a file, decrypted.
    ///
    /// # Errors
    /// As `PastTree::open_stored`.
    pub fn open(&self, history: &History, found: &PastFound) -> Result<Verified> {
        self.open_checked(history, found, &mut |_| Ok(()))
    }

    /// As [`PastTree::open`], from the first source whose content passes `check`.
    ///
    /// # Errors
    /// As there.
    pub fn open_checked(
        &self,
        history: &History,
        found: &PastFound,
        check: &mut dyn FnMut(&Verified) -> FsResult<()>,
    ) -> Result<Verified> {
        self.first_usable(history, found, &mut |stored| {
            let content = match &self.keys {
                Some(keys) => stored.opened(keys)?,
                None => stored,
            };
            check(&content).map(|()| content)
        })
    }

    /// The ledger's record of a file that was found for `path`, and what else a reader should know.
    ///
    /// # Errors
    /// [`Kind::NotAFile`]; [`Kind::NotKept`] if it had no hashes.
    pub fn recorded(
        &self,
        history: &History,
        path: &BucketPath,
        found: &PastFound,
    ) -> Result<(Recorded, api::PastFile)> {
        let (size, blake3) = self.expect_content(found)?;
        let leaf = found.entry.leaf().expect("invariant: an entry with a content is a leaf");
        let txid = found.entry.content_txid();
        let block = history.chain.logged(&txid)?.and_then(|logged| logged.block);
        let is_pending = self.moment.is_pending && block.is_none();
        let stored = api::Stored {
            v: api::V,
            txid: Some(txid.to_string()),
            status: if is_pending { TxStatus::Pending } else { TxStatus::Final },
            block,
            bucket: self.name.clone(),
            path: path.into(),
            size: self.size_of(&found.entry),
            blake3: api::hex(&blake3),
            sha256: leaf.sha256().map(|sha256| api::hex(&sha256)).unwrap_or_default(),
            verified: Some(true),
        };
        let about = api::PastFile {
            moment: self.moment.clone(),
            was_open: found.was_open,
            is_partial: self.is_partial(&history.ledger, found)?,
            is_foreign: found.is_foreign(),
        };
        Ok((Recorded::of(stored, leaf, (size, blake3), history.ledger.revision()), about))
    }

    /// Try the packs, then the present file, and then the other machines.
    fn first_usable(
        &self,
        history: &History,
        found: &PastFound,
        prepare: &mut dyn FnMut(Verified) -> FsResult<Verified>,
    ) -> Result<Verified> {
        let (size, blake3) = self.expect_content(found)?;
        let open_kept = || history.repositories.open(&self.id, size, &blake3);
        let mut packs_error = match open_kept().and_then(|content| prepare(content).map_err(Error::from)) {
            Ok(content) => return Ok(content),
            Err(error) => error,
        };
        let present = self.present_path(history, found)?.map(|path| {
            let path = bucket_path(path.as_bytes())?;
            let content =
                history.buckets.stored_bucket(&self.name)?.fs()?.stored().open_for_parts(&path, size, &blake3);
            content.and_then(&mut *prepare).map_err(Error::from)
        });
        let present_error = match present {
            Some(Ok(content)) => return Ok(content),
            Some(Err(error)) => Some(error),
            None => None,
        };

        if self.fetch(&*history.content_source, found)? {
            match open_kept().and_then(|content| prepare(content).map_err(Error::from)) {
                Ok(content) => return Ok(content),
                Err(error) => packs_error = error,
            }
        }

        let error = match present_error {
            Some(error) if packs_error.kind == Kind::NotKept && error.kind != Kind::FileMissing => error,
            _ if packs_error.kind == Kind::NotKept => return Err(self.not_kept(history, found)),
            _ => packs_error,
        };
        let message = format!("cannot read {} as it was {}: {error}", self.shown(found), self.moment);
        let hint = match self.keys.is_some() && found.is_foreign() {
            true => KEPT_WITH_DAMAGE.to_owned(),
            false => format!("wizefs verify {} --versions", self.name),
        };
        Err(Error { message, hint: if error.kind == Kind::Damaged { Some(hint) } else { error.hint }, ..error })
    }

    /// The stored size and hash of a file.
    pub(crate) fn expect_content(&self, found: &PastFound) -> Result<(u64, [u8; 32])> {
        found.entry.hashed().ok_or_else(|| {
            let (path, moment) = (self.shown(found), &self.moment);
            if !found.was_open {
                return Error::new(Kind::NotAFile, format!("{path} was not a regular file {moment}"));
            }
            let error =
                Error::new(Kind::NotKept, format!("{path} was being written {moment}, and had no content before"));
            error.hint(format!("wizefs versions {} shows its versions", pasted(&path)))
        })
    }

    /// The error for a content that this machine does not have. It has a hint only if it may still arrive, or a snapshot is near.
    pub(super) fn lacking(&self, history: &History, content: &str) -> Error {
        if !history.versions.is_fetching(&self.id) {
            let error = Error::new(Kind::NotKept, format!("{content} is not kept"));
            // The error stands without this hint.
            let near = history.repositories.snapshots_near(&self.id, self.end).unwrap_or_default();
            if near.is_empty() {
                return error.without_hint();
            }
            return error.hint(format!("this part of the history is thinned; try --at {}", near.join(" or --at ")));
        }
        let hint = format!("this copy still fetches versions from its home; see wizefs bucket versions {}", self.name);
        Error::new(Kind::NotKept, format!("{content} is not kept on this copy so far")).hint(hint)
    }

    fn not_kept(&self, history: &History, found: &PastFound) -> Error {
        let (name, path) = (&self.name, self.shown(found));
        let error = self.lacking(history, &format!("the content that {path} had {}", self.moment));
        if error.hint.is_some() {
            return error;
        }
        error.hint(match history.repositories.mode(&self.id) {
            VersionsMode::On => format!("wizefs versions {} shows which versions are kept", pasted(&path)),
            _ => format!("to keep versions from now on: wizefs bucket versions {name} on"),
        })
    }

    fn shown(&self, found: &PastFound) -> String {
        format!("{}/{}", self.name, self.opened_path(&found.stored_path))
    }

    /// A stored path at which the ledger has this content now.
    pub(super) fn present_path(&self, history: &History, found: &PastFound) -> Result<Option<TreePath>> {
        let ledger = &history.ledger;
        let Some((_, blake3)) = found.entry.hashed().filter(|_| self.is_here(&history.catalog)) else {
            return Ok(None);
        };
        let has_it = |path: &TreePath| -> Result<bool> {
            let present = ledger.entry(&self.id, path)?;
            Ok(present.as_ref().and_then(Entry::hashed) == found.entry.hashed())
        };
        if has_it(&found.stored_path)? {
            return Ok(Some(found.stored_path.clone()));
        }

        let now = self.newest_past(&history.ledger)?;
        let own = self.logged(&history.ledger, &found.entry.content_txid())?.and_then(|put| put.index);
        let puts = now.puts_with_hash(ledger, &api::hex(&blake3))?;

        for index in own.into_iter().chain(puts.into_iter().rev().take(MOST_PUTS)) {
            let Some(event) = now.events_at(ledger, index)?.pop() else { continue };
            let Some(path) = now.document_path(ledger, now.end(), event.document)? else {
                continue;
            };
            let path = self.after_pending_moves(&history.ledger, path);
            if has_it(&path)? {
                return Ok(Some(path));
            }
        }
        Ok(None)
    }

    /// Follow the moves that the index lacks.
    pub(super) fn after_pending_moves(&self, ledger: &Ledger, mut path: TreePath) -> TreePath {
        for (_, _, transaction) in self.ledger(ledger).pending_from(0) {
            let Some(change) = transaction.file().filter(|change| change.bucket == self.id) else { continue };
            if let Some(moved) = change.op.moves().into_iter().find_map(|(to, from)| path.rebased(from, to)) {
                path = moved;
            }
        }
        path
    }
}

impl History {
    /// As `Files::umask_for_copy`, for a version.
    pub fn umask_for_version(&self, tree: &PastTree, found: &PastFound) -> u32 {
        let rights = RightsAt::new(&self.buckets, &tree.past, found.end);
        match rights.and_then(|rights| rights.of(&self.buckets, &found.stored_path, &found.entry, None)) {
            Ok(rights) if !rights.metadata.has_acl() => NOT_OWNER & !rights.metadata.mode,
            // That is also safe if the snapshot cannot be read.
            _ => NOT_OWNER,
        }
    }
}
