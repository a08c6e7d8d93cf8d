//! The manifest of a snapshot: owners, times, ACLs, extended attributes, hard links, pipes and devices.
//!
//! It is a trie of small pages in the packs, keyed by folder identity and name. So a change rewrites only a few pages, whatever the
//! size of the bucket or of the folder. The log has only the salted hash of its head.

pub use crate::change::{Part, Written};

use crate::error::{FsError, FsResult};
use crate::metadata::Metadata;
use crate::stat::Id;
use borsh::{BorshDeserialize, BorshSerialize};
use parking_lot::Mutex;
use std::collections::{BTreeMap, HashMap, HashSet};
use std::sync::Arc;

pub(crate) const VERSION: u8 = 1;
/// The first bytes of a key depend only on the folder, so that its entries share pages.
const FOLDER_BYTES: usize = 3;
/// The most pages that a reader keeps in memory.
const CACHED_PAGES: usize = 8192;
/// No valid part is larger.
pub const MAX_PART_BYTES: u64 = 16 << 20;

pub(crate) type Key = [u8; 16];

/// What a manifest has about one name.
#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Entry {
    /// In a page, it has the ACLs but no other extended attributes.
    pub metadata: Metadata,
    /// The number of other names of a file.
    pub other_names: u32,
    /// The other extended attributes. They are apart so that they can be erased with their file.
    pub xattrs: Option<Part>,
    /// Of a pipe or device, which the log does not have.
    pub special: Option<Special>,
}

/// A pipe or a device.
#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Special {
    /// Its stored name.
    pub name: Vec<u8>,
    /// The `S_IFMT` bits of its mode.
    pub file_type: u32,
    /// Its device number.
    pub device: u64,
}

#[derive(BorshSerialize, BorshDeserialize)]
pub(crate) struct Head {
    pub(crate) version: u8,
    pub(crate) salt: [u8; 16],
    pub(crate) has_had_acls: bool,
    pub(crate) top: Part,
}

#[derive(BorshSerialize, BorshDeserialize)]
pub(crate) enum Page {
    /// By the next four bits of the key.
    Branch(Box<[Option<Part>; 16]>),
    Leaf(Vec<(Key, Entry)>),
}

/// What a part is.
#[derive(Clone, Copy)]
enum Role {
    Head,
    Page,
    Xattrs,
}

/// The content of [`Entry::xattrs`]. With the inode, no two files share it.
pub(crate) type Xattrs = (u64, BTreeMap<Vec<u8>, Vec<u8>>);

/// The top folder has the empty name in itself.
pub(crate) fn key_of(folder: u64, name: &[u8]) -> Key {
    let mut hasher = blake3::Hasher::new();
    let mut key = Key::default();
    key[..FOLDER_BYTES].copy_from_slice(&hasher.update(&folder.to_le_bytes()).finalize().as_bytes()[..FOLDER_BYTES]);
    hasher.update(name).finalize_xof().fill(&mut key[FOLDER_BYTES..]);
    key
}

pub(crate) fn nibbles(key: &Key) -> impl Iterator<Item = u8> {
    key.iter().flat_map(|byte| [byte >> 4, byte & 15])
}

/// Returns the verified bytes of a part.
pub type Load<'a> = &'a dyn Fn(Part) -> FsResult<Vec<u8>>;

fn read<T: BorshDeserialize>(part: Part, load: Load<'_>) -> FsResult<T> {
    let invalid = || FsError::Damaged("the manifest of a snapshot is invalid".into());
    if part.size > MAX_PART_BYTES {
        return Err(invalid());
    }
    T::try_from_slice(&load(part)?).map_err(|_| invalid())
}

/// A manifest, open for reading.
pub struct Manifest {
    head: Head,
    pages: Mutex<HashMap<Part, Arc<Page>>>,
}

impl Manifest {
    /// Open the manifest with this head.
    ///
    /// # Errors
    /// Here and below: the error of `load`, or [`FsError::Damaged`].
    pub fn open(head: Part, load: Load<'_>) -> FsResult<Manifest> {
        let head: Head = read(head, load)?;
        if head.version != VERSION {
            return Err(FsError::Damaged("the manifest of a snapshot needs a newer wizefs".into()));
        }
        Ok(Manifest { head, pages: Mutex::default() })
    }

    /// Whether any entry has had an ACL since the bucket has had snapshots. If not, a put has all permissions of its file.
    pub fn has_had_acls(&self) -> bool {
        self.head.has_had_acls
    }

    fn page(&self, part: Part, load: Load<'_>) -> FsResult<Arc<Page>> {
        if let Some(page) = self.pages.lock().get(&part) {
            return Ok(Arc::clone(page));
        }
        let page = Arc::new(read(part, load)?);

        let mut pages = self.pages.lock();
        if pages.len() == CACHED_PAGES {
            pages.clear();
        }
        pages.insert(part, Arc::clone(&page));
        Ok(page)
    }

    /// The deepest page that has all keys with this beginning.
    fn descend(&self, prefix: impl Iterator<Item = u8>, load: Load<'_>) -> FsResult<Option<Part>> {
        let mut part = self.head.top;
        for nibble in prefix {
            let Page::Branch(children) = &*self.page(part, load)? else { break };
            let Some(child) = children[usize::from(nibble)] else { return Ok(None) };
            part = child;
        }
        Ok(Some(part))
    }

    fn get(&self, key: &Key, load: Load<'_>) -> FsResult<Option<Entry>> {
        let Some(part) = self.descend(nibbles(key), load)? else { return Ok(None) };
        let Page::Leaf(entries) = &*self.page(part, load)? else { return Ok(None) };
        Ok(entries.iter().find(|(own, _)| own == key).map(|(_, entry)| entry.clone()))
    }

    /// The entry at a stored path.
    ///
    /// # Errors
    /// As [`Manifest::open`].
    pub fn find(&self, path: &[u8], load: Load<'_>) -> FsResult<Option<Entry>> {
        let mut folder = Id::ROOT.0;
        let mut found = None;
        for name in path.split(|byte| *byte == b'/') {
            found = self.get(&key_of(folder, name), load)?;
            let Some(entry) = &found else { break };
            folder = entry.metadata.inode;
        }
        Ok(found)
    }

    /// The metadata of an entry with all its extended attributes.
    ///
    /// # Errors
    /// As [`Manifest::open`].
    pub fn metadata(entry: &Entry, load: Load<'_>) -> FsResult<Metadata> {
        let mut metadata = entry.metadata.clone();
        if let Some(part) = entry.xattrs {
            metadata.xattrs.extend(read::<Xattrs>(part, load)?.1);
        }
        Ok(metadata)
    }

    /// The pipes and devices in the folder with this identity.
    ///
    /// # Errors
    /// As [`Manifest::open`].
    pub fn specials_in(&self, folder: u64, load: Load<'_>) -> FsResult<Vec<Entry>> {
        let mut left = Vec::from_iter(self.descend(nibbles(&key_of(folder, b"")).take(2 * FOLDER_BYTES), load)?);
        let mut seen: HashSet<Part> = HashSet::new();
        let mut found = Vec::new();

        while let Some(part) = left.pop() {
            match &*self.page(part, load)? {
                Page::Branch(children) => left.extend(children.iter().flatten().filter(|child| seen.insert(**child))),
                Page::Leaf(entries) => {
                    for (key, entry) in entries {
                        if entry.special.as_ref().is_some_and(|special| key_of(folder, &special.name) == *key) {
                            found.push(entry.clone());
                        }
                    }
                }
            }
        }
        Ok(found)
    }

    /// Read all parts of a manifest, and visit its entries. Of the parts that are known at a time, that with the highest `rank` is
    /// read first. A part for which `load` has `None` is skipped, with all below it.
    ///
    /// # Errors
    /// The error of `rank`, or as [`Manifest::open`].
    pub fn read_all(
        head: Part,
        rank: &dyn Fn(Part) -> FsResult<u64>,
        load: &dyn Fn(Part) -> FsResult<Option<Vec<u8>>>,
        visit: &mut dyn FnMut(&Entry),
    ) -> FsResult<()> {
        let mut left: BTreeMap<u64, Vec<(Part, Role)>> = BTreeMap::from([(rank(head)?, vec![(head, Role::Head)])]);
        while let Some((_, parts)) = left.pop_last() {
            for (part, role) in parts {
                let Some(bytes) = load(part)? else { continue };
                let loaded = |_| Ok(bytes.clone());
                let below: Vec<(Part, Role)> = match role {
                    Role::Head => vec![(Manifest::open(part, &loaded)?.head.top, Role::Page)],
                    Role::Xattrs => Vec::new(),
                    Role::Page => match read(part, &loaded)? {
                        Page::Branch(children) => children.iter().flatten().map(|it| (*it, Role::Page)).collect(),
                        Page::Leaf(entries) => {
                            entries.iter().for_each(|(_, entry)| visit(entry));
                            entries.iter().filter_map(|(_, entry)| Some((entry.xattrs?, Role::Xattrs))).collect()
                        }
                    },
                };
                for (part, role) in below {
                    left.entry(rank(part)?).or_default().push((part, role));
                }
            }
        }
        Ok(())
    }

    /// Visit the parts of a manifest from its head down. `visit` also gets the inode whose extended attributes a part has, and
    /// returns whether to look into the part.
    ///
    /// # Errors
    /// The error of `visit`, or as [`Manifest::open`].
    pub fn walk(
        head: Part,
        load: Load<'_>,
        visit: &mut dyn FnMut(Part, Option<u64>) -> FsResult<bool>,
    ) -> FsResult<()> {
        if !visit(head, None)? {
            return Ok(());
        }
        let mut left = vec![Manifest::open(head, load)?.head.top];

        while let Some(part) = left.pop() {
            if !visit(part, None)? {
                continue;
            }
            match read(part, load)? {
                Page::Branch(children) => left.extend(children.iter().flatten()),
                Page::Leaf(entries) => {
                    for (_, entry) in entries {
                        if let Some(xattrs) = entry.xattrs {
                            visit(xattrs, Some(entry.metadata.inode))?;
                        }
                    }
                }
            }
        }
        Ok(())
    }
}
