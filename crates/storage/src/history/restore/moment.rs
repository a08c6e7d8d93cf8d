//! Finds the moment of a restore. Without one, a file gets what its path had before, and a deleted folder its last whole state.

use super::Restore;
use crate::history::file_versions::{Version, visit_versions};
use crate::history::former_name::Follow;
use crate::history::moment::Progress;
use crate::history::{Asked, PastTree, Scope};
use crate::repositories::unwatched;
use std::ops::ControlFlow;
use wizefs_api::Beginning;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::pasted;
use wizefs_api::when::When;
use wizefs_ledger::Content;

impl Restore<'_> {
    /// The bucket at the moment of the request.
    pub(super) fn tree(&self, progress: &mut Progress<'_>) -> Result<PastTree> {
        let Restore { history, caller, name, path, query, .. } = *self;
        let saves = (name, Scope::Saves(path));
        if let Some(mark) = query.undo {
            return PastTree::at(history, caller, saves, &Beginning::of(mark).when().to_string(), progress);
        }
        if query.deleted {
            return PastTree::stored_since(history, caller, saves, query.at.as_deref().unwrap_or("now"), progress)?
                .unlocked(&history.buckets);
        }

        let (when, asked) = match &query.at {
            Some(when) if query.exact => (when.clone(), Asked::Position),
            Some(when) => (when.clone(), Asked::of(when)?),
            None => (self.default_moment(progress)?, Asked::LastState),
        };
        if query.by.is_some() {
            return PastTree::at(history, caller, saves, &when, progress);
        }
        let follow = if query.follow { Follow::Always } else { Follow::IfMissing };
        PastTree::for_restore(history, caller, (name, path), (&when, asked), follow, progress)
    }

    fn tree_at(&self, when: &str) -> Result<PastTree> {
        PastTree::at(self.history, self.caller, (self.name, Scope::Saves(self.path)), when, &mut unwatched)
    }

    fn default_moment(&self, progress: &mut Progress<'_>) -> Result<String> {
        // The versions of a deleted bucket need no present tree.
        if let Ok(now) = PastTree::at(self.history, self.caller, (self.name, Scope::Saves(self.path)), "now", progress)
            && let Some((_, first)) = now.first_removal_in(&self.history.ledger, &now.stored_path(self.path)?)?
        {
            return Ok(When::Before(first.to_string()).to_string());
        }

        let Version { logged, left_at, .. } = self.last_other_version()?;
        let put = logged.txid.to_string();
        let Some(left_at) = left_at else { return Ok(put) };
        // It may have been saved in another folder, which then took the place of this one.
        let found = self.tree_at(&put)?.find(&self.history.ledger, self.path)?;
        let is_found = found.is_some_and(|found| found.entry.content_txid() == logged.txid);
        Ok(if is_found { put } else { When::Before(left_at.to_string()).to_string() })
    }

    fn last_other_version(&self) -> Result<Version> {
        let stored_path = || self.tree_at("now")?.stored_path(self.path);
        let (mut present, mut other) = (None, None);
        let listed = visit_versions(self.history, self.caller, (self.name, self.path), true, &mut |version| {
            if version.is_present && self.is_on_disk(&version.put.content)? {
                present = Some(version.put.content);
            } else if present.as_ref() != Some(&version.put.content) {
                let has_bytes = present.as_ref().and_then(Content::file).is_some_and(|(size, _)| size > 0);
                // Editors create an empty file under another name first.
                let is_empty = matches!(version.put.content.file(), Some((0, _)));
                let is_temporary = is_empty && (version.is_partial || version.put.path != stored_path()?);
                if is_temporary || version.is_damaged || (version.is_partial && (has_bytes || !version.is_kept)) {
                    // It counts only if the file has no save. A removed or emptied log comes back with its last lines.
                    other.get_or_insert(version);
                    return Ok(ControlFlow::Continue(()));
                }
                other = Some(version);
                return Ok(ControlFlow::Break(()));
            }
            Ok(ControlFlow::Continue(()))
        });
        let target = format!("{}/{}", self.name, self.path);
        listed.map_err(|error| match error.kind {
            Kind::NotAFile => Error::new(Kind::Usage, format!("{target} is a folder, so it needs a moment: --at WHEN"))
                .hint(format!("wizefs diff {} 1h shows what has changed in the last hour", pasted(&target))),
            _ => error,
        })?;
        let none = || Error::new(Kind::FileMissing, format!("{target} has had no other content than the present one"));
        other.ok_or_else(|| none().hint(format!("wizefs versions {}", pasted(&target))))
    }

    /// Whether the file has its recorded content. If not, that is the one to bring back.
    fn is_on_disk(&self, recorded: &Content) -> Result<bool> {
        let bucket = self.history.buckets.bucket(self.name)?;
        let fs = bucket.fs()?;
        Ok(match recorded {
            Content::File { hashes: None, .. } => true,
            Content::File { size, hashes: Some(hashes), .. } => {
                let read = fs.open_for_parts(self.path, *size, &hashes.blake3).and_then(|content| content.check());
                // The inner hashes may be what is damaged.
                let hash = || fs.stored().check_content(&bucket.stored_path(self.path).ok()?, &hashes.blake3).ok();
                read.is_ok() || hash().is_some_and(|found| found.hashes.blake3 == hashes.blake3)
            }
            Content::Symlink { target } => {
                let found = fs.stored().inspect(&bucket.stored_path(self.path)?)?;
                found.is_some_and(|found| found.target.as_ref() == Some(target))
            }
        })
    }
}
