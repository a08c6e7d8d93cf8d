//! The hook before bytes are destroyed. A change of a content and the removal of a name both need its [`Secured`].
//!
//! Outside bytes become a foreign version, the recorded content is kept, and a finished save is frozen.
//!
//! The hook also claims the recorded content, so that a running sweep leaves it.

use super::keeping::Refusal;
use super::{Namespace, Purpose, Recorder};
use crate::error::FsResult;
use crate::inode::{Inode, LARGE_BYTES, Writing};
use crate::packs::{Claim, Need};
use crate::stat::{Kind, Stat};
use std::ffi::OsStr;
use std::sync::Arc;

/// What a file is about to lose.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Loss {
    /// Some bytes, by a write through a handle.
    Bytes,
    /// Its end.
    End,
    /// All bytes.
    Everything,
    /// Any bytes from now on, because it gets a handle with these flags that writes without requests.
    UnseenWriter(i32),
    /// A name, because of a program.
    Name,
    /// A name, because of a command. That has handled the outside bytes itself.
    NameByCommand,
    /// All protection, because it gets an excluded name.
    Protection,
}

impl Loss {
    /// A removal must always work, and so must the pages of a mapping, which no program waits for.
    fn refusal(self) -> Refusal {
        match self {
            Loss::Bytes if super::edits::is_writing_back() => Refusal::Never,
            Loss::Bytes | Loss::End | Loss::Everything => Refusal::IfEstablished,
            Loss::UnseenWriter(_) | Loss::Name | Loss::NameByCommand | Loss::Protection => Refusal::Never,
        }
    }
}

/// A file that has passed the hook.
#[must_use]
pub(crate) struct Secured {
    pub(crate) inode: Arc<Inode>,
    loss: Loss,
    /// The round of edits whose recorded content has been dealt with. `None` if that is left to [`Recorder::unlinking`].
    round: Option<u64>,
    claim: Option<Claim>,
}

impl Recorder {
    /// Call this before an operation that destroys bytes of a file, without a lock of the recorder.
    ///
    /// # Errors
    /// `ENOSPC` if an established content would be lost.
    pub(crate) fn before_loss(&self, inode: &Arc<Inode>, loss: Loss) -> FsResult<Secured> {
        match loss {
            Loss::Bytes => self.examine_open(inode),
            Loss::End => self.examine(inode, Purpose::Write),
            Loss::Everything | Loss::Name | Loss::Protection => self.examine(inode, Purpose::Removal),
            Loss::UnseenWriter(flags) => self.prepare_unseen(inode, flags)?,
            Loss::NameByCommand => {}
        }

        if matches!(loss, Loss::Name | Loss::NameByCommand) && !self.has_excluded_link(inode)? {
            return self.secure_leaving(inode, loss);
        }
        self.secure(inode, loss)
    }

    /// As [`Recorder::before_loss`] for a name, under the namespace lock. `None` if the file needs more than that lock allows.
    pub(crate) fn before_loss_at_once(&self, inode: &Arc<Inode>, stat: &Stat, loss: Loss) -> FsResult<Option<Secured>> {
        let is_quick = match self.packs_for_replaced().filter(|_| inode.kind == Kind::File) {
            Some(packs) => {
                stat.size <= LARGE_BYTES && self.can_link(&packs, stat) && packs.has_room_for_loose(stat.size)
            }
            None => true,
        };
        let is_ready = is_quick && self.is_untouched(inode, stat)? && !self.has_excluded_link(inode)?;
        Ok(is_ready.then(|| Secured { inode: Arc::clone(inode), loss, round: None, claim: None }))
    }

    /// Keep the recorded content of a file whose bytes are about to change.
    fn secure(&self, inode: &Arc<Inode>, loss: Loss) -> FsResult<Secured> {
        let state = inode.edits().state.lock();
        let round = Some(state.round);
        let is_done = state.is_secured;
        drop(state);

        let mut claim = None;
        if !is_done && !inode.edits().tracking.lock().is_new() {
            self.doom_views(inode);
            claim = self.keep_recorded(inode, loss.refusal())?;
        }
        Ok(Secured { inode: Arc::clone(inode), loss, round, claim })
    }

    /// Do for a file that is about to lose a name what must not be done under the namespace lock.
    fn secure_leaving(&self, inode: &Arc<Inode>, loss: Loss) -> FsResult<Secured> {
        let unsecured = Secured { inode: Arc::clone(inode), loss, round: None, claim: None };
        let packs = self.packs_for_replaced().filter(|_| inode.kind == Kind::File);
        let (Some(packs), Some(stat)) = (packs, inode.stat_named()?) else { return Ok(unsecured) };

        self.doom_views(inode);
        let can_link = self.can_link(&packs, &stat);
        // If the pass of its last save would find no room, the file needs its hash now, so that it can be linked.
        if can_link && inode.edits.get().is_some() && !packs.has_room(Need::Version, stat.size).unwrap_or(false) {
            self.freeze_finished_save(inode);
            self.hash_views(inode);
        }

        let round = Some(inode.edits().state.lock().round);
        let Some(recorded) = self.leaving_content(inode, &stat)? else { return Ok(unsecured) };
        let may_link = can_link && self.may_be_loose(&packs, inode, recorded.content);
        if !may_link || !self.is_at_rest_with((inode, &stat, &inode.writing.lock()), &recorded)? {
            return self.secure(inode, loss);
        }

        // The claim of a large content takes long too.
        let claim = packs.claim(recorded.content, &stat).ok().filter(|claim| claim.is_kept);
        Ok(Secured { round: round.filter(|_| claim.is_some()), claim, ..unsecured })
    }

    /// The file counts as a writer now, so it gets no further hash at rest. Keep the content that it may have got since the hook.
    pub(super) fn renew(&self, secured: Secured) -> FsResult<Secured> {
        let round = secured.inode.edits().state.lock().round;
        if secured.round == Some(round) { Ok(secured) } else { self.secure(&secured.inode, secured.loss) }
    }

    /// A handle that writes without requests has been counted as a writer.
    pub(crate) fn expect_unseen_writes(&self, secured: Secured) {
        // Such a loss is never refused.
        if let Ok(Secured { inode, claim, .. }) = self.renew(secured) {
            inode.edits().state.lock().claim = claim;
        }
    }

    /// Call `act`, which removes or replaces the name `at` of a file. It has these attributes, and its `writing` is locked.
    pub(crate) fn unlinking<T>(
        &self,
        names: &Namespace<'_>,
        (secured, before, writing): (&Secured, &Stat, &mut Writing),
        at: (&Arc<Inode>, &OsStr),
        act: impl FnOnce() -> FsResult<T>,
    ) -> FsResult<T> {
        let inode = &secured.inode;
        let is_done = self.is_excluded(inode) || secured.round.is_some_and(|it| it == inode.edits().state.lock().round);
        let leaving = if is_done { None } else { self.keep_leaving((inode, before, writing), at) };
        self.keep_saves(names, inode, writing, before);

        let done = act();
        if let Some(leaving) = leaving {
            leaving.finish(inode, before, done.is_ok());
        }
        done
    }
}

impl Secured {
    pub(super) fn into_claim(self) -> Option<Claim> {
        self.claim
    }
}
