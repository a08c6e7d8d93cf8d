//! Adds to the history of a path what its documents have had under other names, such as the saves that replaced their files.

use std::collections::{BTreeSet, HashSet};
use std::ops::ControlFlow;

use super::{Step, Timeline, Width};
use crate::chain::{Ledger, LogScope, Logged, Order, Past, Result};
use crate::{BucketId, TreePath};

impl Ledger {
    /// As [`Ledger::visit_history`] of a path, newest first, and with the files that saves have replaced under its earlier names.
    ///
    /// # Errors
    /// See [`crate::LedgerError`].
    pub fn visit_saves(
        &self,
        bucket: &BucketId,
        path: &TreePath,
        from: Option<u64>,
        visit: &mut dyn FnMut(Option<Logged>) -> ControlFlow<()>,
    ) -> Result<()> {
        self.timeline().newest_of_path(bucket, path, Width::Versions, from, visit)
    }

    /// As [`Ledger::visit_history`], but the history of a file has all that [`Ledger::visit_saves`] finds.
    ///
    /// # Errors
    /// See [`crate::LedgerError`].
    pub fn visit_lineage(
        &self,
        which: &LogScope,
        order: Order,
        from: Option<u64>,
        visit: &mut dyn FnMut(Option<Logged>) -> ControlFlow<()>,
    ) -> Result<()> {
        self.visit_with(Width::Documents, which, order, from, visit)
    }
}

/// The events of the documents that a history has met, as far as they are not visited yet.
struct Lineage<'a, 'b> {
    ledger: &'a Ledger,
    past: Past,
    known: HashSet<u64>,
    /// For each of them, the log index of its next older event, and the document.
    next: BTreeSet<(u64, u64)>,
    step: &'a mut Step<'b>,
}

impl Lineage<'_, '_> {
    fn queue(&mut self, document: u64, end: u64) -> Result<()> {
        self.known.insert(document);
        self.next.extend(self.past.events(self.ledger, document, end, 1)?.iter().map(|event| (event.index, document)));
        Ok(())
    }

    /// Take the next events if they are of this transaction. Returns whether there was one.
    fn take(&mut self, index: u64) -> Result<bool> {
        let mut is_taken = false;
        while let Some((_, document)) = self.next.last().copied().filter(|(next, _)| *next == index) {
            self.next.pop_last();
            self.queue(document, index)?;
            is_taken = true;
        }
        Ok(is_taken)
    }

    /// Visit the events from the position `start` on.
    fn visit_from(&mut self, start: u64) -> Result<ControlFlow<()>> {
        while let Some((index, _)) = self.next.last().copied().filter(|(index, _)| *index >= start) {
            self.take(index)?;
            if (self.step)(index, self.ledger.transaction_at(index)?).is_break() {
                return Ok(ControlFlow::Break(()));
            }
        }
        Ok(ControlFlow::Continue(()))
    }

    /// Visit a position that the history of the path has examined, after the later events.
    fn visit(&mut self, at: u64, logged: Option<Logged>) -> Result<ControlFlow<()>> {
        if self.visit_from(at + 1)?.is_break() {
            return Ok(ControlFlow::Break(()));
        }

        let is_event = self.take(at)?;
        if logged.is_none() {
            let event = if is_event { self.ledger.transaction_at(at)? } else { None };
            return Ok((self.step)(at, event));
        }

        for event in self.past.events_at(self.ledger, at)? {
            // A document that a rename has replaced under another name does not belong to this history.
            let is_own = event.kind != crate::EventKind::Removed || !is_event;
            if is_own && !self.known.contains(&event.document) {
                self.queue(event.document, at)?;
            }
        }
        Ok((self.step)(at, logged))
    }
}

impl Timeline<'_> {
    /// The history of the present or former file at a path with that of its documents, newest first.
    pub(super) fn of_documents(&mut self, bucket: &BucketId, path: &TreePath, step: &mut Step<'_>) -> Result<()> {
        let ledger = self.ledger;
        let past = match ledger.past(bucket, &mut |_| step(u64::MAX, None)) {
            Ok(Some(past)) => past,
            Ok(None) => return Ok(()),
            Err(error) => {
                // Users need the versions of a file most when the disk is full.
                tracing::warn!(%error, "a history lacks the saves under earlier names");
                return self.of_file(bucket, path, Width::Documents, step);
            }
        };

        let mut present = past.document(ledger, self.size, path)?;
        // No transaction has this path if the file was deleted before its folder was renamed.
        if present.is_none()
            && let Some(last) = past.entries_of(ledger, path, 1)?.pop().filter(|last| last.path != *path)
        {
            present = past.document(ledger, last.until, &last.path)?;
        }
        let mut lineage = Lineage { ledger, past, known: HashSet::new(), next: BTreeSet::new(), step };
        if let Some(document) = present {
            lineage.queue(document, self.size)?;
        }

        let mut outcome = Ok(ControlFlow::Continue(()));
        self.of_file(bucket, path, Width::Documents, &mut |at, logged| {
            outcome = lineage.visit(at, logged);
            *outcome.as_ref().unwrap_or(&ControlFlow::Break(()))
        })?;
        if outcome?.is_continue() {
            let _is_stopped = lineage.visit_from(0)?;
        }
        Ok(())
    }
}
