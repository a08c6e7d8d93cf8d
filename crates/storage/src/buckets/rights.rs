//! Decides which owner, permissions and other metadata a recorded entry gets when it is written.
//!
//! At a snapshot, its manifest has them. Between two, a manifest has those of the entries that have not changed in between. If none
//! knows an entry, no account gets a permission by guess.

pub mod distrust;
pub(crate) mod source;

use super::OpenBuckets;
use crate::ledger_paths::FOLDER_MODE;
use crate::repositories::manifests::if_kept;
use crate::snapshots::{Snapshot, Snapshots};
use distrust::{keep_user_xattrs, own_user};
use source::{Instead, Source, Sources};
use std::ops::ControlFlow;
use wizefs_api as api;
use wizefs_api::error::{Error, Result};
use wizefs_fs::manifest::{self, Manifest, Special};
use wizefs_fs::{Attributes, Metadata};
use wizefs_ledger::state::EntryVersion;
use wizefs_ledger::{BucketId, Entry, EntryNode, Past, TreePath};

/// They belong to a content, so another version does not get them.
const CAPABILITIES: &[u8] = b"security.capability";
const CLOSED: &str = "fewer permissions, because no snapshot has the owner and the ACL";
const OWNER_GUESSED: &str = "perhaps another owner, because no snapshot has it";
const PRESENT_KEPT: &str = "the present group and ACL, because no snapshot has those of that moment";
const IN_BETWEEN: &str = "perhaps other times or extended attributes, because they changed between two snapshots";
const UNTRUSTED: &str =
    "another owner or fewer permissions, because owners and ACLs of other machines do not apply under stake";
const MODE_OF_LOG: &str = "more permissions for the group than in the snapshot, so check whether an ACL is missing";
const MODE_OF_SNAPSHOT: &str = "fewer permissions than recorded, because they were revoked outside wizefs";
const OF_LAST_SAVE: &str = "the ACL of their last save, because no later snapshot has them";
const XATTRS_LOST: &str = "missing extended attributes, because they are not kept";

/// What an entry gets.
#[derive(Debug, Clone, Default)]
pub struct Rights {
    pub metadata: Metadata,
    /// Whether a manifest has this very entry.
    pub is_listed: bool,
    /// The number of its other names. They have the same inode in their metadata.
    pub other_names: u32,
    /// A new folder of unknown owner gets the owner of its parent.
    pub inherits_owner: bool,
    /// Permissions of other accounts that the log has, but the snapshot does not.
    pub revoked: u32,
    /// In which way it is not as it was.
    pub doubt: Option<&'static str>,
}

/// The rights of all entries at one position in the log.
pub struct RightsAt {
    bucket: BucketId,
    /// The snapshot with this very tree, or else the nearest earlier and the nearest later one.
    sources: Vec<Source>,
    /// Whether the first source has this very tree.
    is_exact: bool,
    is_archive: bool,
    may_have_acls: bool,
    /// Whether an entry is known to have had an ACL.
    uses_acls: bool,
    /// Whether commands have made all changes since the earlier source. They pass ACLs on.
    has_only_commands: bool,
}

fn has_same_access(a: &manifest::Entry, b: &manifest::Entry) -> bool {
    a.metadata.mode == b.metadata.mode && a.metadata.has_accounts_of(&b.metadata)
}

/// A file may have got a hard link between two snapshots. Then only the later one counts it.
fn other_names(file: &manifest::Entry, in_others: &[(&Source, manifest::Entry)]) -> u32 {
    let mut count = file.other_names;
    for (_, other) in in_others {
        if other.metadata.inode == file.metadata.inode {
            count = count.max(other.other_names);
        }
    }
    count
}

/// What an entry gets of the metadata that a stranger has signed. It keeps the owner and the ACLs that it has here.
fn distrusted(buckets: &OpenBuckets, mut signed: Metadata, entry: &Entry, present: Option<&Metadata>) -> Metadata {
    let mut access = present.cloned().unwrap_or_else(|| {
        let (uid, gid) = own_user();
        Metadata::default().with(Attributes { mode: 0, uid, gid, mtime_ns: 0 })
    });
    if let Some(own) = entry.leaf().filter(|_| buckets.has_stated_leaf(entry)) {
        (access.uid, access.gid) = (own.uid, own.gid);
    }

    access.mode = if entry.mode().is_some() { signed.mode } else { signed.mode & 0o1777 };
    if signed.has_acl() && !access.has_acl() {
        access.mode &= !0o077;
    }
    keep_user_xattrs(&mut signed);
    signed.with_access_of(&access)
}

/// Only the recorder knows that for the changes since the last snapshot.
fn is_free_of_acls(buckets: &OpenBuckets, id: &BucketId) -> Result<bool> {
    let Some(bucket) = buckets.open_bucket(id) else { return Ok(false) };
    bucket.fs_at_once().map_or(Ok(false), |fs| fs.is_free_of_acls().map_err(Error::from))
}

/// The recorder knows of the first ACL of a bucket before a snapshot does.
fn has_had_acls(buckets: &OpenBuckets, id: &BucketId) -> Result<bool> {
    let Some(bucket) = buckets.open_bucket(id) else { return Ok(false) };
    bucket.fs_at_once().map_or(Ok(false), |fs| fs.has_had_acls().map_err(Error::from))
}

/// The permissions of the group and of other accounts that a folder with this mode makes useless for everything below it.
pub fn blocked_by(mode: u32) -> u32 {
    let group = if mode & 0o010 == 0 { 0o070 } else { 0 };
    let others = if mode & 0o001 == 0 { 0o007 } else { 0 };
    group | others
}

impl Rights {
    /// Those of an entry that keeps what it has on the disk.
    pub(crate) fn as_present(metadata: Metadata) -> Rights {
        Rights { metadata, is_listed: true, ..Rights::default() }
    }

    /// Leave permissions only to the owner.
    pub fn close(&mut self) {
        self.metadata.mode &= !0o077;
        self.doubt = Some(CLOSED);
    }

    /// Remove the set-id bits and the capabilities of a file.
    pub(crate) fn remove_privileges(&mut self) {
        self.metadata.mode &= 0o1777;
        self.metadata.xattrs.remove(CAPABILITIES);
    }

    /// Keep a `chmod` from outside wizefs that locked other accounts out. Only a repair or a restore in place undoes it.
    pub fn without_revoked(mut self) -> Rights {
        if self.metadata.mode & self.revoked != 0 {
            self.metadata.mode &= !self.revoked;
            self.doubt = Some(MODE_OF_SNAPSHOT);
        }
        self
    }

    pub fn has_links(&self) -> bool {
        self.other_names > 0
    }

    /// Whether an entry with this metadata can stay as it is.
    pub fn are_met_by(&self, present: &Metadata) -> bool {
        let wanted = &self.metadata;
        if self.is_listed {
            present.has_rights_of(wanted) && present.mtime_ns == wanted.mtime_ns
        } else {
            let has_owner = (present.uid, present.gid) == (wanted.uid, wanted.gid);
            present.mode == wanted.mode && (has_owner || own_user().0 != 0)
        }
    }

    /// In which way an entry that was written is not as it was.
    pub fn problem(&self, applied: wizefs_fs::Applied) -> Option<&'static str> {
        self.doubt.or(api::Inexact::problem_of(applied))
    }
}

impl RightsAt {
    pub fn new(buckets: &OpenBuckets, past: &Past, end: u64) -> Result<RightsAt> {
        RightsAt::sharing(buckets, &Sources::default(), past, end)
    }

    /// As [`RightsAt::new`], for a caller that needs many positions.
    pub(crate) fn sharing(buckets: &OpenBuckets, shared: &Sources, past: &Past, end: u64) -> Result<RightsAt> {
        let snapshots = Snapshots::in_past(&buckets.ledger, past);
        let position = snapshots.position(end)?;
        let is_archive = snapshots.is_archive()?;
        // The later snapshots may be newer than the caller's index.
        let newest = past.ledger(&buckets.ledger).past(&past.bucket(), &mut |_| ControlFlow::Continue(()))?;
        let past = newest.as_ref().unwrap_or(past);

        let open = |first: Option<&Snapshot>, instead| shared.open(buckets, (past, end), first, instead);
        let mut sources = Vec::from_iter(open(position.snapshot(), Instead::None)?);
        let is_exact = !sources.is_empty();
        if !is_exact && !is_archive {
            sources.extend(open(position.before.as_ref(), Instead::Earlier)?);
            match open(position.after.as_ref(), Instead::Later)? {
                None => sources.extend(open(snapshots.latest()?.filter(|it| it.index >= end).as_ref(), Instead::None)?),
                later => sources.extend(later),
            }
        }

        let has_only_commands = sources.first().map_or(Ok(false), |first| first.has_only_commands(&buckets.ledger))?;
        let may_have_acls = match sources.last() {
            Some(last) if has_only_commands || (last.is_later() && position.witness().is_some()) => {
                last.manifest().has_had_acls()
            }
            _ if position.after.is_none() && !is_archive => !is_free_of_acls(buckets, &past.bucket())?,
            _ => !is_archive,
        };
        let is_after_snapshots = !is_exact && !is_archive && position.after.is_none();
        let uses_acls = sources.iter().any(|source| source.manifest().has_had_acls())
            || (is_after_snapshots && has_had_acls(buckets, &past.bucket())?);
        Ok(RightsAt {
            bucket: past.bucket(),
            sources,
            is_exact,
            is_archive,
            may_have_acls,
            uses_acls,
            has_only_commands,
        })
    }

    /// The snapshot that has this very tree, if its manifest is kept.
    pub fn exact(&self) -> Option<&Snapshot> {
        self.sources.first().filter(|_| self.is_exact).map(Source::snapshot)
    }

    /// The rights of a file after its last save, if it had extended attributes then. Later snapshots omit a file that a rescue lacked.
    pub fn of_last_save(&self, buckets: &OpenBuckets, path: &TreePath, entry: &Entry) -> Result<Option<Rights>> {
        let index = buckets.chain.logged(&entry.content_txid())?.and_then(|logged| logged.index);
        let past = buckets.ledger.past(&self.bucket, &mut |_| ControlFlow::Continue(()))?;
        let Some((index, past)) = index.zip(past).filter(|_| entry.leaf().is_some()) else { return Ok(None) };

        let rights = RightsAt::new(buckets, &past, index + 1)?.of(buckets, path, entry, None)?;
        let is_known = rights.is_listed && !rights.metadata.xattrs.is_empty();
        Ok(is_known.then_some(Rights { doubt: Some(OF_LAST_SAVE), ..rights }))
    }

    /// What the entry at a stored path gets. `present` is the metadata of an entry of its kind that is there now.
    pub fn of(
        &self,
        buckets: &OpenBuckets,
        path: &TreePath,
        entry: &Entry,
        present: Option<&Metadata>,
    ) -> Result<Rights> {
        Ok(match &self.find(buckets, path, entry)?[..] {
            [(_, earlier), (_, later)] if path.is_root() && !has_same_access(earlier, later) => {
                self.guess_folder(buckets, path, entry, present)
            }
            [(source, listed), others @ ..] => {
                let mut rights = self.listed(buckets, source, listed, entry, present)?;
                rights.other_names = other_names(listed, others);

                let unlogged = |it: &manifest::Entry| (it.xattrs, entry.leaf().map(|_| it.metadata.mtime_ns));
                if others.iter().any(|(_, later)| unlogged(later) != unlogged(listed)) {
                    rights.doubt.get_or_insert(IN_BETWEEN);
                }
                rights
            }
            [] if entry.is_directory() => self.guess_folder(buckets, path, entry, present),
            [] => self.guess_leaf(buckets, path, entry, present)?,
        })
    }

    /// The entry in each manifest that has it in this state.
    fn find(&self, buckets: &OpenBuckets, path: &TreePath, entry: &Entry) -> Result<Vec<(&Source, manifest::Entry)>> {
        let mut all = Vec::new();
        for source in &self.sources {
            let is_at_path = self.is_exact || path.is_root();
            let found = if is_at_path {
                source.look_up(&buckets.repositories, path)?
            } else {
                source.find(buckets, path, entry)?
            };
            all.extend(found.map(|listed| (source, listed)));
        }
        Ok(all)
    }

    fn listed(
        &self,
        buckets: &OpenBuckets,
        source: &Source,
        listed: &manifest::Entry,
        entry: &Entry,
        present: Option<&Metadata>,
    ) -> Result<Rights> {
        let complete = if_kept(Manifest::metadata(listed, &|part| source.load(&buckets.repositories, part)))?;
        let mut doubt = complete.is_none().then_some(XATTRS_LOST);
        let mut metadata = complete.unwrap_or_else(|| {
            // The present attributes are better than none.
            let mut metadata = listed.metadata.clone();
            metadata.xattrs = present.map(|present| present.xattrs.clone()).unwrap_or_default();
            metadata.xattrs.remove(CAPABILITIES);
            metadata.with_access_of(&listed.metadata)
        });

        // The log lacks the modes of the top folder and of implied ones.
        if let Some(mode) = entry.mode().filter(|_| entry.directory_id() != Some(self.bucket)) {
            if mode & !metadata.mode & 0o070 != 0 {
                doubt = Some(MODE_OF_LOG);
            }
            if mode != metadata.mode || !source.is_trusted(&buckets.ledger) {
                metadata.mode = buckets.mode_to_give(entry, mode);
            }
        }

        let mut revoked = metadata.mode & !listed.metadata.mode & 0o077;
        // What an entry has already needs no trust.
        if !source.is_trusted(&buckets.ledger) && !present.is_some_and(|present| present.has_rights_of(&metadata)) {
            let own = present.filter(|present| present.has_acl() || (present.uid, present.gid) != own_user());
            metadata = distrusted(buckets, metadata, entry, present);
            if own.is_some_and(|own| own.has_accounts_of(&metadata) && own.mode == metadata.mode) {
                // The other machine has never had the accounts that this one has given to the entry.
                (doubt, revoked) = (doubt.filter(|doubt| *doubt != MODE_OF_LOG), 0);
            } else if !metadata.has_accounts_of(&listed.metadata) {
                doubt = Some(UNTRUSTED);
            }
        }

        Ok(Rights { metadata, is_listed: true, other_names: listed.other_names, inherits_owner: false, revoked, doubt })
    }

    /// A version that no snapshot has. Its put has the owner and the mode, but the bits of the group may be the mask of an ACL.
    fn guess_leaf(
        &self,
        buckets: &OpenBuckets,
        path: &TreePath,
        entry: &Entry,
        present: Option<&Metadata>,
    ) -> Result<Rights> {
        let Some(stated) = buckets.attributes_to_give(entry) else { return Ok(Rights::default()) };
        let is_alike = |other: &Metadata| (other.uid, other.gid, other.mode) == (stated.uid, stated.gid, stated.mode);

        let mut alike: Vec<(&Source, manifest::Entry)> = Vec::new();
        for source in &self.sources {
            let other = match source.look_up(&buckets.repositories, path)? {
                None => source.look_up(&buckets.repositories, &source.follow(&buckets.ledger, path)?)?,
                other => other,
            };
            alike.extend(other.filter(|other| is_alike(&other.metadata)).map(|other| (source, other)));
        }

        // The ACL may have changed between that version and this one.
        let is_confirmed = match &alike[..] {
            [] => false,
            [(source, _), ..] if !self.may_have_acls || (self.has_only_commands && !source.is_later()) => true,
            [(_, earlier), (_, later), ..] => has_same_access(earlier, later),
            [(_, only)] => present.is_some_and(|present| present.has_accounts_of(&only.metadata)),
        };
        if is_confirmed {
            let (source, other) = &alike[0];
            let mut rights = self.listed(buckets, source, other, entry, present)?;
            rights.metadata.mtime_ns = stated.mtime_ns;
            rights.metadata.xattrs.remove(CAPABILITIES);
            return Ok(Rights { is_listed: false, other_names: other_names(other, &alike), ..rights });
        }

        let mut metadata = present.cloned().unwrap_or_default().with(stated);
        metadata.xattrs.remove(CAPABILITIES);

        let is_file = entry.leaf().is_some_and(|leaf| leaf.content.file().is_some());
        let doubt = if !is_file || !self.may_have_acls {
            None
        } else if present.is_some_and(is_alike) {
            self.uses_acls.then_some(PRESENT_KEPT)
        } else {
            metadata.mode = self.closed_mode(&metadata);
            (metadata.mode != stated.mode).then_some(CLOSED)
        };
        Ok(Rights { metadata, doubt, ..Rights::default() })
    }

    /// An ACL may have kept single accounts out of an entry that is open to all.
    fn closed_mode(&self, metadata: &Metadata) -> u32 {
        if self.uses_acls { metadata.mode & !0o077 } else { metadata.closed_mode() }
    }

    /// A folder that no snapshot has. The log has only its mode.
    fn guess_folder(
        &self,
        buckets: &OpenBuckets,
        path: &TreePath,
        entry: &Entry,
        present: Option<&Metadata>,
    ) -> Rights {
        let (uid, gid) = own_user();
        let new = Attributes { mode: FOLDER_MODE, uid, gid, mtime_ns: api::now_us() as i64 * 1000 };
        let mut metadata = present.cloned().unwrap_or_else(|| Metadata::default().with(new));
        if let Some(mode) = entry.mode() {
            metadata.mode = buckets.mode_to_give(entry, mode);
        }

        let stated = metadata.mode;
        if !self.is_archive {
            // The log has nothing about the top folder, or about one that stands in for an unknown folder.
            let is_unknown = entry.directory_id() == Some(self.bucket) && (!path.is_root() || !self.sources.is_empty());
            let closed = if is_unknown { 0o700 } else { self.closed_mode(&metadata) };
            metadata.mode &= closed | present.map_or(0, |present| present.mode);
        }
        let doubt = if metadata.mode != stated {
            Some(CLOSED)
        } else if present.is_some() {
            (!self.sources.is_empty()).then_some(PRESENT_KEPT)
        } else {
            (uid == 0 && !self.is_archive && !path.is_root()).then_some(OWNER_GUESSED)
        };

        let inherits_owner = present.is_none() && (self.is_archive || metadata.mode & 0o5 == 0o5);
        Rights { metadata, inherits_owner, doubt, ..Rights::default() }
    }

    /// The pipes and devices that a folder had.
    pub fn specials_in(
        &self,
        buckets: &OpenBuckets,
        path: &TreePath,
        folder: &Entry,
    ) -> Result<Vec<(Special, Rights)>> {
        let Some((source, listed)) = self.find(buckets, path, folder)?.into_iter().next() else {
            return Ok(Vec::new());
        };
        if !source.is_trusted(&buckets.ledger) {
            return Ok(Vec::new());
        }

        let found = if_kept(
            source.manifest().specials_in(listed.metadata.inode, &|part| source.load(&buckets.repositories, part)),
        )?;
        let mut specials = Vec::new();
        for entry in found.unwrap_or_default() {
            if let Some(special) = entry.special {
                specials.push((special, Rights { metadata: entry.metadata, is_listed: true, ..Rights::default() }));
            }
        }
        Ok(specials)
    }
}

/// An entry for the top folder of a bucket.
pub fn top_folder(id: &BucketId, mode: Option<u32>) -> Entry {
    Entry { version: EntryVersion::V1, txid: *id, node: EntryNode::Directory { id: *id, mode } }
}
