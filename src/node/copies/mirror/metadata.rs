//! Owners, times, extended attributes and hard links of a copy. They are not on the chain, so a copy asks for those of each path
//! that it updates.

use super::Mirror;
use super::batch::{Item, Recorded};
use crate::error::{Error, Kind, Result};
use crate::node::cluster::Cluster;
use crate::node::copies::distrust::{keep_rights, keep_user_xattrs, own_user};
use crate::node::copies::sink::HasMetadata;
use crate::node::errors;
use crate::peer::copying::{Answer, Source};
use wizefs_fs::{Attributes, Metadata};
use wizefs_ledger::{Leaf, NodeRecord, TreePath};

/// The metadata of a path on another node.
pub(super) struct Given {
    metadata: Metadata,
    /// The identity of its inode, among those of all nodes.
    pub(super) origin: u64,
    /// The user and the group as which that node runs.
    user: (u32, u32),
    is_of_home: bool,
}

/// The result of asking for the metadata of a batch.
pub(super) enum Asked {
    /// Everything is known that can be now.
    Done,
    /// The home cannot be reached, or this node is the home.
    Away,
    /// The home can answer, but has not this time. So the paths stay marked.
    Failed(Error),
}

impl Mirror<'_> {
    /// Ask the home for the metadata of these paths, and the other copies for what it does not say.
    pub(super) fn ask_for_metadata(&self, items: &mut [Item]) -> Result<Asked> {
        let mut open: Vec<&mut Item> =
            items.iter_mut().filter(|it| !matches!(it.recorded, Recorded::Nothing)).collect();
        let mut nodes = self.copies.sources(self.bucket)?;
        nodes.sort_by_key(|node| node.wallet != self.bucket.record.owner);
        let mut asked = Asked::Away;
        for node in nodes {
            match self.ask_node(&node, &mut open) {
                _ if node.wallet != self.bucket.record.owner => {}
                Err(error) if self.copies.answers_for_metadata(self.bucket, node.number) => {
                    return Ok(Asked::Failed(error));
                }
                Err(error) if error.kind == Kind::Unreachable => {}
                Ok(()) | Err(_) => asked = Asked::Done,
            }
        }
        if !open.is_empty() {
            HasMetadata::of(self.ledger, &self.bucket.id)?.min(HasMetadata::Most).set(self.ledger, &self.bucket.id)?;
            open.iter().for_each(|item| self.note_loss(item, "attributes", "no machine has sent them"));
        }
        Ok(asked)
    }

    /// Ask one node. The paths for which it has an answer leave `open`.
    fn ask_node(&self, node: &NodeRecord, open: &mut Vec<&mut Item>) -> Result<()> {
        let source = Source { links: self.copies.links(), node: node.number, bucket: &self.bucket.id };
        let is_of_home = node.wallet == self.bucket.record.owner;
        let mut unknown = 0;
        while unknown < open.len() {
            let paths: Vec<&TreePath> = open[unknown..].iter().map(|item| &item.path).collect();
            let answers = Cluster::of(self.copies.node).runtime()?.block_on(source.metadata(&paths))?;
            if answers.paths.is_empty() || answers.paths.len() > paths.len() {
                return Err(Error::new(Kind::Failed, format!("{} has answered for other paths", node.name)));
            }
            for answer in answers.paths {
                match answer {
                    Answer::Unknown => unknown += 1,
                    Answer::Nothing => open.remove(unknown).given = None,
                    Answer::Outdated => open.remove(unknown).is_outdated = true,
                    Answer::Unreadable => self.note_loss(open.remove(unknown), "attributes", "they cannot be read"),
                    Answer::Known(mut metadata) => {
                        if self.is_staked && !keep_user_xattrs(&mut metadata) {
                            self.note_loss(open[unknown], "extended attributes", "they are too large");
                        }
                        let origin = metadata.inode ^ node.number.reverse_bits();
                        open.remove(unknown).given = Some(Given { metadata, origin, user: answers.user, is_of_home });
                    }
                }
            }
        }
        Ok(())
    }

    /// Give a path the metadata of its home, or else what the chain has. The permission bits are always the chain's.
    pub(super) fn apply_metadata(&self, item: &Item, asked: &Asked) -> Result<()> {
        let (mode, leaf) = match &item.recorded {
            Recorded::Nothing => return Ok(()),
            Recorded::Folder(mode) => (*mode, None),
            Recorded::Leaf(leaf) => (Some(leaf.mode), Some(&**leaf)),
        };
        let given = match (&item.given, leaf, mode) {
            (Some(given), ..) => given,
            (None, Some(leaf), _) if leaf.content.file().is_some() => return self.apply_recorded(item, leaf, asked),
            (None, None, Some(mode)) => return self.copy.set_mode(&item.at, mode).map_err(errors::fs),
            (None, ..) => return Ok(()),
        };
        let mut wanted = if given.is_of_home { given.metadata.clone() } else { self.merged(item, given, leaf) };
        if self.is_staked {
            keep_rights(&mut wanted, self.copy.metadata(&item.at).ok());
            if let Some(own) = leaf.filter(|_| item.is_trusted) {
                (wanted.uid, wanted.gid) = (own.uid, own.gid);
            }
        }
        wanted.mode = mode.unwrap_or(wanted.mode);
        let has = self.copy.set_metadata(&item.at, &wanted).map_err(errors::fs)?;
        // What belongs to the user of one node may belong to the user of the other.
        if (has.uid != wanted.uid && wanted.uid != given.user.0)
            || (has.gid != wanted.gid && wanted.gid != given.user.1)
        {
            self.note_loss(item, "owner", "only a node of root can set it");
        }
        if !wanted.xattrs.keys().all(|name| has.xattrs.contains_key(name)) {
            self.note_loss(item, "extended attributes", "its disk or its user cannot set them");
        }
        Ok(())
    }

    /// Give a file the attributes that the chain has. New rights of the group alone may stand for an access control list, and would
    /// then be too wide without it. So they wait for the home.
    fn apply_recorded(&self, item: &Item, leaf: &Leaf, asked: &Asked) -> Result<()> {
        let of_group_alone = leaf.mode & 0o070 & !(leaf.mode << 3);
        let withheld = item.old_mode.filter(|_| !matches!(asked, Asked::Done)).map_or(0, |old| of_group_alone & !old);
        let (uid, gid) = match item.is_trusted {
            true => (leaf.uid, leaf.gid),
            false => self.copy.metadata(&item.at).map_or_else(|_| own_user(), |present| (present.uid, present.gid)),
        };
        let attributes = Attributes { mode: leaf.mode & !withheld, uid, gid, mtime_ns: leaf.mtime_ns };
        self.copy.set_attributes(&item.at, attributes).map_err(errors::fs)?;
        let unknown = || Error::new(Kind::Unreachable, "no machine has sent its access control list").without_hint();
        if withheld == 0 { Ok(()) } else { Err(unknown()) }
    }

    /// The metadata for a path about which only another copy has answered. That one is up to date only in who has access, and has
    /// the right owners only if its node runs as root.
    fn merged(&self, item: &Item, given: &Given, leaf: Option<&Leaf>) -> Metadata {
        let mut wanted = given.metadata.clone();
        let own = self.copy.metadata(&item.at).unwrap_or_else(|_| wanted.clone());
        if given.user.0 != 0 {
            (wanted.uid, wanted.gid) = leaf.map_or((own.uid, own.gid), |leaf| (leaf.uid, leaf.gid));
        }
        wanted.xattrs.extend(own.xattrs.into_iter().filter(|(name, _)| !name.starts_with(b"system.")));
        wanted
    }

    fn note_loss(&self, item: &Item, what: &str, why: &str) {
        let loss = format!("the {what} of {}/{}, because {why}", self.bucket.record.name, item.path);
        self.copies.state.metadata.note_loss(&self.bucket.id, loss);
    }
}
