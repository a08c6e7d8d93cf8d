//! Owners, times, extended attributes and hard links of a copy. They are not on the chain, so a copy asks for those of each path
//! that it updates.

use super::Mirror;
use super::batch::{Item, Recorded};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_fs::Metadata;
use wizefs_fs::Source::Present;
use wizefs_ledger::{Leaf, NodeRecord, TreePath};
use wizefs_peer::copying::{Answer, Source};
use wizefs_storage::buckets::follower::HasMetadata;
use wizefs_storage::buckets::rights::distrust::{keep_rights, keep_user_xattrs, own_user};
use wizefs_storage::buckets::rights::{Rights, RightsAt, top_folder};
use wizefs_storage::snapshots::Snapshots;

/// The metadata of a path on another node.
pub(super) struct Given {
    pub(super) metadata: Metadata,
    /// Whether it comes from the manifest of a snapshot.
    pub(super) is_listed: bool,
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
    /// Ask the home for the metadata of these paths, then its snapshots, and the other copies for the rest.
    pub(super) fn ask_for_metadata(&self, items: &mut [Item]) -> Result<Asked> {
        let mut open: Vec<&mut Item> =
            items.iter_mut().filter(|it| !matches!(it.recorded, Recorded::Nothing)).collect();
        let mut nodes = self.copier.downloads.sources(self.bucket)?;
        nodes.sort_by_key(|node| node.wallet != self.bucket.record.owner);
        let mut asked = Asked::Away;
        let is_alone = nodes.is_empty();
        let mut has_read_manifest = false;
        for node in nodes {
            if node.wallet != self.bucket.record.owner && !std::mem::replace(&mut has_read_manifest, true) {
                self.read_manifest(&mut open, false)?;
            }
            match self.ask_node(&node, &mut open) {
                _ if node.wallet != self.bucket.record.owner => {}
                Err(error) if self.copier.answers_for_metadata(self.bucket, node.number) => {
                    return Ok(Asked::Failed(error));
                }
                Err(error) if error.kind == Kind::Unreachable => {}
                Ok(()) | Err(_) => asked = Asked::Done,
            }
        }
        if !has_read_manifest {
            self.read_manifest(&mut open, is_alone)?;
        }
        if !open.is_empty() {
            HasMetadata::of(self.ledger, &self.bucket.id)?.min(HasMetadata::Most).set(self.ledger, &self.bucket.id)?;
            open.iter().for_each(|item| self.note_loss(item, "attributes", "no machine has sent them"));
        }
        Ok(asked)
    }

    /// Take what the last snapshot has, if nothing has changed since or no machine can know better. Those paths leave `open`.
    fn read_manifest(&self, open: &mut Vec<&mut Item>, is_alone: bool) -> Result<()> {
        let snapshots = Snapshots::of(&self.copier.ledger, &self.bucket.id);
        let Some(latest) = snapshots.latest()?.filter(|_| !open.is_empty()) else { return Ok(()) };
        let past = self.copier.readers.past_of(&self.bucket.id)?;
        let all = RightsAt::new(&self.copier.buckets, &past, past.end())?;
        if all.exact().is_none() && !is_alone {
            return Ok(());
        }

        let home = snapshots.origin_of(&latest);
        for item in open.iter_mut() {
            let entry =
                if item.path.is_root() { Some(top_folder(&self.bucket.id, None)) } else { self.entry(&item.path)? };
            let Some(entry) = entry else { continue };
            let Rights { metadata, is_listed, .. } = all.of(&self.copier.buckets, &item.path, &entry, None)?;
            if is_listed {
                let origin = metadata.inode ^ home.reverse_bits();
                item.given = Some(Given { metadata, is_listed, origin, user: own_user(), is_of_home: true });
            }
        }
        open.retain(|item| item.given.is_none());
        Ok(())
    }

    /// Ask one node. The paths for which it has an answer leave `open`.
    fn ask_node(&self, node: &NodeRecord, open: &mut Vec<&mut Item>) -> Result<()> {
        let source = Source { links: self.copier.agreement.links(), node: node.number, bucket: &self.bucket.id };
        let is_of_home = node.wallet == self.bucket.record.owner;
        let mut unknown = 0;
        while unknown < open.len() {
            let paths: Vec<&TreePath> = open[unknown..].iter().map(|item| &item.path).collect();
            let answers = self.copier.agreement.runtime()?.block_on(source.metadata(&paths))?;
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
                        if self.has_strangers && !keep_user_xattrs(&mut metadata) {
                            self.note_loss(open[unknown], "extended attributes", "they are too large");
                        }
                        let origin = metadata.inode ^ node.number.reverse_bits();
                        open.remove(unknown).given =
                            Some(Given { metadata, is_listed: false, origin, user: answers.user, is_of_home });
                    }
                }
            }
        }
        Ok(())
    }

    /// Give a path the metadata of its home, or else what the chain has. The permission bits below the top are the chain's.
    pub(super) fn apply_metadata(&self, item: &Item, asked: &Asked) -> Result<()> {
        let (mode, leaf) = match &item.recorded {
            Recorded::Nothing => return Ok(()),
            Recorded::Folder(mode) => (*mode, None),
            Recorded::Leaf(leaf) => (Some(leaf.mode), Some(&**leaf)),
        };
        let given = match (&item.given, leaf, mode) {
            (Some(given), ..) => given,
            (None, _, Some(mode)) if leaf.is_none_or(|leaf| leaf.content.file().is_some()) => {
                return self.apply_recorded(item, mode, leaf, asked);
            }
            (None, ..) => return Ok(()),
        };
        let mut wanted = if given.is_of_home { given.metadata.clone() } else { self.merged(item, given, leaf) };
        if self.has_strangers {
            keep_rights(&mut wanted, self.copy.metadata(&item.at).ok());
            if let Some(own) = leaf.filter(|_| item.is_trusted) {
                (wanted.uid, wanted.gid) = (own.uid, own.gid);
            }
        }
        // The ledger has the mode of the top folder only from the time when the bucket was an archive.
        let is_newer = item.path.is_root() && (given.is_of_home || given.is_listed);
        wanted.mode = mode.filter(|_| !is_newer).unwrap_or(wanted.mode);
        let applied = self.write(&item.at, Present, &wanted)?;
        if applied.lacks_xattrs {
            self.note_loss(item, "extended attributes", "its disk or its user cannot set them");
        }
        Ok(())
    }

    /// Give an entry the attributes that the chain has. New rights of the group alone may stand for an access control list, and would
    /// then be too wide without it. So they wait for the home.
    fn apply_recorded(&self, item: &Item, mode: u32, leaf: Option<&Leaf>, asked: &Asked) -> Result<()> {
        let of_group_alone = mode & 0o070 & !(mode << 3);
        // The recorded mode of the top folder is that of an archive, which has no such list.
        let may_lack_list = !matches!(asked, Asked::Done) && !item.path.is_root();
        let old_mode = item.old_mode.or(item.old_folder_mode).filter(|_| may_lack_list);
        let withheld = old_mode.map_or(0, |old| of_group_alone & !old);

        let mut wanted = self.files.recorded_metadata(&item.at)?;
        wanted.mode = mode & !withheld;
        if let Some(leaf) = leaf {
            wanted.mtime_ns = leaf.mtime_ns;
            if item.is_trusted {
                (wanted.uid, wanted.gid) = (leaf.uid, leaf.gid);
            }
        }
        self.write(&item.at, Present, &wanted)?;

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
        self.copier.metadata.note_loss(&self.bucket.id, loss);
    }
}
