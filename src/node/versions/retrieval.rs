//! Brings versions to this machine that only one store has: all of them before that store is removed, and those within their days
//! as far as there is room. The latter are missing after a rescue, or after damage.

use super::job::Job;
use super::replica::{Content, Replica};
use super::spooling::fetching_ahead;
use crate::api::VersionsMode;
use crate::error::Result;
use crate::node::errors;
use std::cell::RefCell;
use std::collections::HashSet;
use std::ops::ControlFlow;
use wizefs_fs::manifest::Part;

impl Job<'_> {
    fn is_only_in(&self, replica: &Replica, content: Content) -> Result<bool> {
        if self.is_here(content.0, &content.1)? || !replica.has(content)? {
            return Ok(false);
        }
        for other in self.versions.replicas(&replica.id)?.iter().filter(|other| other.slot != replica.slot) {
            if other.has(content)? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// The versions from a position on that only this store has, oldest first.
    pub(super) fn versions_only_in(&self, replica: &Replica, first: u64) -> Result<Vec<Content>> {
        let mut found: Vec<Content> = Vec::new();
        let mut hashes: HashSet<[u8; 32]> = HashSet::new();
        if self.repository.settings().mode != VersionsMode::On {
            return Ok(found);
        }

        let past = self.past()?;
        self.each_replaced(&past, first..past.end(), &mut |row| {
            let content = (row.size, row.blake3);
            if self.is_only_in(replica, content)? && !self.is_forgotten(&row)? && hashes.insert(row.blake3) {
                found.push(content);
            }
            Ok(())
        })?;
        self.remove_present(&mut hashes)?;
        found.retain(|(_, blake3)| hashes.contains(blake3));
        Ok(found)
    }

    fn copy_here(&self, replica: &Replica, (size, blake3): Content) -> Result<()> {
        let pace = &mut |_| self.advance(0, 0).map_or(ControlFlow::Break(()), ControlFlow::Continue);
        let copied = self.repository.packs.copy_from(&replica.packs, size, &blake3, pace);
        self.advance(0, 0).and(copied.map_err(errors::fs))
    }

    pub(super) fn retrieve(&self, replica: &Replica, contents: &[Content]) -> Result<()> {
        if contents.is_empty() {
            return Ok(());
        }
        let mut wanted = replica.packs.wanted();
        let mut bytes = 0;
        for (size, blake3) in contents {
            bytes += wanted.add(*size, blake3).map_err(errors::fs)?;
        }

        let spools = [wanted.spool(bytes).map_err(errors::fs)?];
        let copied = fetching_ahead(&spools, || contents.iter().try_for_each(|it| self.copy_here(replica, *it)));
        // A person may have erased one of them meanwhile.
        self.versions.erase_soon(&self.bucket.id, Vec::new())?;
        copied.and_then(|()| self.repository.packs.sync().map_err(errors::fs))
    }

    pub(super) fn retrieve_manifests(&self, replica: &Replica) -> Result<()> {
        let seen: RefCell<HashSet<Part>> = RefCell::default();
        let is_new = |part: Part| Ok(seen.borrow_mut().insert(part));
        let mut next = 0;

        while let Some(snapshot) = self.snapshots().from(next)? {
            next = snapshot.index + 1;
            let parts = snapshot.record.head().map_or(Ok(Vec::new()), |head| self.parts_to_copy(head, &is_new))?;
            for content in parts.into_iter().map(|part| (part.size, part.blake3)) {
                if self.is_only_in(replica, content)? {
                    self.copy_here(replica, content)?;
                }
            }
        }
        self.repository.packs.sync().map_err(errors::fs)
    }

    /// Bring the versions here that are within their days, the newest first, as far as no sweep would drop them again.
    pub(super) fn retrieve_recent(&self, replica: &Replica) -> Result<()> {
        let mut contents = self.versions_only_in(replica, self.recent_from(&self.past()?)?)?;
        let budget = self.repository.budget();
        let usage = self.repository.usage();
        let mut room = budget.target(usage.exempt()).saturating_sub(usage.versions);

        contents.reverse();
        contents.retain(|(size, _)| room.checked_sub(*size).map(|left| room = left).is_some());
        self.retrieve(replica, &contents)
    }
}
