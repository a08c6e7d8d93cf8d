//! Decides which names of a restore share a file.

use super::compare::Difference;
use std::collections::HashMap;
use wizefs_fs::BucketPath;

/// A wanted file: its inode in the manifest, and its content.
type Wanted = (u64, [u8; 32]);

/// What a name needs, as far as hard links are concerned.
pub(super) enum Sharing {
    /// It stays, or gets a file of its own.
    Own,
    /// It is another name of a file that is planned already.
    Done,
    /// It shares its file with a name that was another file.
    Split,
    LinkTo(BucketPath, [u8; 32]),
}

#[derive(Default)]
pub(super) struct Links {
    /// The name to which the others are linked, and its present inode if that stays.
    leaders: HashMap<Wanted, (BucketPath, Option<u64>)>,
    /// Which wanted file each present inode becomes.
    claims: HashMap<u64, Wanted>,
    /// How many names of a file are restored, unless that is the whole bucket.
    names: HashMap<Wanted, u32>,
}

fn wanted(it: &Difference) -> Option<Wanted> {
    let (_, blake3) = it.wanted.as_ref()?.entry.hashed()?;
    (it.rights.is_listed || it.rights.has_links()).then_some((it.rights.metadata.inode, blake3))
}

fn usable_inode(it: &Difference) -> Option<u64> {
    it.metadata.as_ref().filter(|_| it.has_right_content()).map(|present| present.inode)
}

impl Links {
    /// Files with the right content lead, so that their names outside the restore stay linked.
    pub(super) fn new(differences: &[Difference], is_whole: bool) -> Links {
        let mut links = Links::default();
        for it in differences {
            if let Some(wanted) = wanted(it).filter(|_| !is_whole) {
                *links.names.entry(wanted).or_default() += 1;
            }
            if let (Some(wanted), Some(inode)) = (wanted(it), usable_inode(it))
                && !links.leaders.contains_key(&wanted)
                && !links.claims.contains_key(&inode)
            {
                links.claims.insert(inode, wanted);
                links.leaders.insert(wanted, (it.path.clone(), Some(inode)));
            }
        }
        links
    }

    pub(super) fn sharing(&self, it: &Difference) -> Sharing {
        let Some(wanted) = wanted(it) else { return Sharing::Own };
        match (self.leaders.get(&wanted), usable_inode(it)) {
            (Some((leader, _)), _) if *leader == it.path => Sharing::Own,
            (Some((_, Some(inode))), Some(own)) if *inode == own => Sharing::Done,
            (Some((leader, _)), _) if it.rights.has_links() => Sharing::LinkTo(leader.clone(), wanted.1),
            (None, Some(_)) => Sharing::Split,
            _ => Sharing::Own,
        }
    }

    pub(super) fn has_names_outside(&self, it: &Difference) -> bool {
        wanted(it).and_then(|wanted| self.names.get(&wanted)).is_some_and(|names| *names <= it.rights.other_names)
    }

    /// The name gets a new file.
    pub(super) fn lead(&mut self, it: &Difference) {
        if let Some(wanted) = wanted(it).filter(|_| it.rights.has_links()) {
            self.leaders.insert(wanted, (it.path.clone(), None));
        }
    }
}
