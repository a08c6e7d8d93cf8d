//! The entries of a folder at a moment, with the names that their owner knows.

use super::PastTree;
use wizefs_api::error::{Error, Result};
use wizefs_fs::cipher::{BucketKeys, SealedName, is_carrier};
use wizefs_ledger::chain::Named;
use wizefs_ledger::state::DirectoryId;
use wizefs_ledger::{Entry, Ledger};

/// How many entries are read at once.
const PAGE: usize = 1024;

/// An entry of a folder.
pub(super) struct Child {
    pub(super) name: Vec<u8>,
    /// Its path below the folder in the ledger. A long encrypted name has two parts.
    pub(super) stored_name: Vec<u8>,
    pub(super) entry: Entry,
}

/// Reads the entries of a folder, sorted by name. Those of an encrypted folder are read all at once, because the ledger has them in
/// another order. Names that the key does not open are left out, as in the mount.
pub(super) struct Children<'a> {
    ledger: &'a Ledger,
    tree: &'a PastTree,
    /// The folder, and the name at which the next page begins. `None` after the last page.
    rest: Option<(DirectoryId, Vec<u8>)>,
    /// Entries that were read, the next one last.
    page: Vec<Child>,
}

impl<'a> Children<'a> {
    /// Without a folder, there are no entries.
    pub(super) fn of(ledger: &'a Ledger, tree: &'a PastTree, folder: Option<DirectoryId>) -> Children<'a> {
        Children { ledger, tree, rest: folder.map(|folder| (folder, Vec::new())), page: Vec::new() }
    }

    pub(super) fn next(&mut self) -> Result<Option<Child>> {
        self.fill()?;
        Ok(self.page.pop())
    }

    /// The name of the next entry.
    pub(super) fn next_name(&mut self) -> Result<Option<&[u8]>> {
        self.fill()?;
        Ok(self.page.last().map(|child| child.name.as_slice()))
    }

    fn fill(&mut self) -> Result<()> {
        if !self.page.is_empty() {
            return Ok(());
        }
        let Some(keys) = &self.tree.keys else {
            let page = self.stored_page()?.into_iter().rev();
            self.page = page.map(|(name, entry)| Child { stored_name: name.clone(), name, entry }).collect();
            return Ok(());
        };
        while self.rest.is_some() {
            for (stored_name, entry) in self.stored_page()? {
                let child = self.tree.opened_child(self.ledger, keys, self.tree.end, (stored_name, entry))?;
                self.page.extend(child);
            }
        }
        self.page.sort_unstable_by(|one, other| other.name.cmp(&one.name));
        Ok(())
    }

    fn stored_page(&mut self) -> Result<Vec<Named>> {
        let Some((folder, from)) = self.rest.take() else { return Ok(Vec::new()) };
        let page = self.tree.past.children(self.ledger, self.tree.end, &folder, &from, PAGE);
        let page = page?;
        // No name has the byte 0, so this is the first possible name after the last one.
        self.rest = page.get(PAGE - 1).map(|(last, _)| (folder, [last.as_slice(), &[1]].concat()));
        Ok(page)
    }
}

impl PastTree {
    /// The entry of a folder that has this name.
    pub(super) fn child(&self, ledger: &Ledger, folder: &DirectoryId, name: &[u8]) -> Result<Option<Child>> {
        let stored = |folder, name: &[u8]| self.past.child(ledger, self.end, &folder, name).map_err(Error::from);
        let (entry, stored_name) = match self.keys.as_ref().map(|keys| keys.seal_name(name)) {
            None => (stored(*folder, name)?, name.to_vec()),
            Some(SealedName::Short(short)) => (stored(*folder, short.as_bytes())?, short.into_bytes()),
            Some(SealedName::Long { carrier, rest }) => {
                let Some(inner) = stored(*folder, carrier.as_bytes())?.as_ref().and_then(Entry::directory_id) else {
                    return Ok(None);
                };
                (stored(inner, rest.as_bytes())?, format!("{carrier}/{rest}").into_bytes())
            }
        };
        Ok(entry.map(|entry| Child { name: name.to_vec(), stored_name, entry }))
    }

    /// What a stored entry is for its owner at the position `end`. The first part of a long name is a folder with the rest in it.
    pub(super) fn opened_child(
        &self,
        ledger: &Ledger,
        keys: &BucketKeys,
        end: u64,
        stored: Named,
    ) -> Result<Option<Child>> {
        let (stored_name, entry) = stored;
        let Some(carrier) = entry.directory_id().filter(|_| is_carrier(&stored_name)) else {
            return Ok(keys.open_name(&stored_name).ok().map(|name| Child { name, stored_name, entry }));
        };
        let inside = self.past.children(ledger, end, &carrier, b"", PAGE)?;
        Ok(inside.into_iter().find_map(|(rest, entry)| {
            let name = keys.open_long_name(&stored_name, &rest).ok()?;
            Some(Child { name, stored_name: [&stored_name[..], b"/", &rest].concat(), entry })
        }))
    }
}
