//! Brings versions from a store to this machine. Before its removal, these are all that only it has. Otherwise they are those within
//! their days, which are missing after a rescue, or after damage.

use super::job::Job;
use crate::catalog::kept::KeptFolder;
use crate::repositories::replica::{Content, Replica};
use crate::repositories::spooling::fetching_ahead;
use std::cell::RefCell;
use std::collections::HashSet;
use std::ops::ControlFlow;
use wizefs_api::error::{Error, Result};
use wizefs_fs::manifest::Part;
use wizefs_ledger::Replaced;

impl Job<'_> {
    /// Whether this store has a content, and this machine does not.
    fn is_missed(&self, replica: &Replica, content: Content) -> Result<bool> {
        Ok(!self.is_here(content.0, &content.1)? && replica.has(content)?)
    }

    fn is_only_in(&self, replica: &Replica, content: Content) -> Result<bool> {
        if !self.is_missed(replica, content)? {
            return Ok(false);
        }
        for other in self.versions.repositories.replicas(&replica.id)?.iter().filter(|other| other.slot != replica.slot)
        {
            if other.has(content)? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// The versions that only this store has, oldest first. The last files of a deleted bucket without a folder are versions too.
    pub(super) fn versions_only_in(&self, replica: &Replica) -> Result<Vec<Content>> {
        let mut found = self.versions_from(0, |row| self.is_only_in(replica, (row.size, row.blake3)))?;
        if self.versions.catalog.is_deleted_here(&self.bucket)
            && !KeptFolder::of(&self.versions.root, &self.bucket.id).exists()
        {
            let (past, mut seen) = (self.past()?, found.iter().copied().collect::<HashSet<Content>>());
            self.each_present(&past, past.end(), &mut |file| {
                let content = (file.size, file.blake3);
                if self.is_only_in(replica, content)? && seen.insert(content) {
                    found.push(content);
                }
                Ok(())
            })?;
        }
        Ok(found)
    }

    /// The wanted versions from a position on, oldest first.
    fn versions_from(&self, first: u64, is_wanted: impl Fn(&Replaced) -> Result<bool>) -> Result<Vec<Content>> {
        let mut found: Vec<Content> = Vec::new();
        let mut hashes: HashSet<[u8; 32]> = HashSet::new();

        let past = self.past()?;
        self.each_replaced(&past, first..past.end(), &mut |row| {
            if is_wanted(&row)? && !self.is_forgotten(&row)? && hashes.insert(row.blake3) {
                found.push((row.size, row.blake3));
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
        self.advance(0, 0).and(copied.map_err(Error::from))
    }

    pub(super) fn retrieve(&self, replica: &Replica, contents: &[Content]) -> Result<()> {
        if contents.is_empty() {
            return Ok(());
        }
        let mut wanted = replica.packs.wanted();
        let mut bytes = 0;
        for (size, blake3) in contents {
            bytes += wanted.add(*size, blake3)?;
        }

        let spools = [wanted.spool(bytes)?];
        let copied = fetching_ahead(&spools, || contents.iter().try_for_each(|it| self.copy_here(replica, *it)));
        // A person may have erased one of them meanwhile.
        self.versions.repositories.erase_soon(&self.bucket.id, Vec::new())?;
        copied.and_then(|()| self.repository.packs.sync().map_err(Error::from))
    }

    /// Copy the parts that only this store has, of all manifests.
    pub(super) fn retrieve_only_manifests(&self, replica: &Replica) -> Result<()> {
        self.retrieve_manifests(replica, 0, |content| self.is_only_in(replica, content))
    }

    /// Copy the manifest of the last snapshot, because the next one builds on it.
    pub(super) fn retrieve_last_manifest(&self, replica: &Replica) -> Result<()> {
        let Some(last) = self.snapshots().latest()? else { return Ok(()) };
        self.retrieve_manifests(replica, last.index, |content| self.is_missed(replica, content))
    }

    /// Copy the wanted parts of the manifests from a position on.
    fn retrieve_manifests(
        &self,
        replica: &Replica,
        mut next: u64,
        is_wanted: impl Fn(Content) -> Result<bool>,
    ) -> Result<()> {
        let seen: RefCell<HashSet<Part>> = RefCell::default();
        let is_new =
            |part: Part| Ok(seen.borrow_mut().insert(part) && !self.repository.packs.is_kept(part.size, &part.blake3)?);

        while let Some(snapshot) = self.snapshots().from(next)? {
            next = snapshot.index + 1;
            let parts = snapshot.record.head().map_or(Ok(Vec::new()), |head| self.parts_to_copy(head, &is_new))?;
            for content in parts.into_iter().map(|part| (part.size, part.blake3)) {
                if is_wanted(content)? {
                    self.copy_here(replica, content)?;
                }
            }
        }
        Ok(self.repository.packs.sync()?)
    }

    /// Bring the versions here that are within their days, the newest first, as far as no sweep would drop them again.
    pub(super) fn retrieve_recent(&self, replica: &Replica) -> Result<()> {
        let recent_from = self.recent_from(&self.past()?)?;
        let mut contents = self.versions_from(recent_from, |row| self.is_missed(replica, (row.size, row.blake3)))?;
        let budget = self.repository.budget();
        let usage = self.repository.usage();
        let mut room = budget.target(usage.exempt()).saturating_sub(usage.versions);

        contents.reverse();
        contents.retain(|(size, _)| room.checked_sub(*size).map(|left| room = left).is_some());
        self.retrieve(replica, &contents)?;

        let first = self.snapshots().before(recent_from)?.map_or(0, |snapshot| snapshot.index);
        self.retrieve_manifests(replica, first, |part| self.is_missed(replica, part))
    }
}
