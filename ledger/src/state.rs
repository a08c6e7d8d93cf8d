//! The state: what is true now, according to the chain. Entries, buckets, unspent outputs, tokens, keys, author sequences.

use std::cell::RefCell;
use std::collections::{BTreeMap, HashMap};
use std::ops::ControlFlow;

use borsh::{BorshDeserialize, BorshSerialize};

use crate::address::AddressHash;
use crate::codec::{Label, TreePath, decode};
use crate::hash::{BucketId, Hash, TxId};
use crate::store::{Column, Read, StoreError, Visitor};
use crate::transaction::{BucketKind, FileOp, Nodes, OutputRef, TokenId};
use crate::wallet::PublicKey;

pub(crate) mod apply;
mod keys;
mod leaf;
pub(crate) mod map;
mod node;
mod node_cache;
mod proof;
pub(crate) mod shard;
pub(crate) mod stake;
mod token;

pub(crate) use keys::KeyRecord;
pub use leaf::Leaf;
pub(crate) use node_cache::NodeCache;
pub(crate) use proof::MapProof;
pub(crate) use token::TokenChange;
pub use token::{Loan, Token};

/// Identifies a directory for as long as it exists, even if it is renamed. The root directory of a bucket has the bucket's id.
/// Any other directory has SHA-256("wizefs dir v1\0" || txid || depth as u32 little-endian) of the transaction that created or
/// implied it.
pub type DirectoryId = Hash;

/// What is recorded at a path.
#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Entry {
    /// Format version.
    pub version: EntryVersion,
    /// The transaction that last set or moved this entry. The next one names it as its `prior`.
    pub txid: TxId,
    /// What it is.
    pub node: EntryNode,
}

/// Format version of an entry.
#[derive(Debug, Clone, Copy, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
#[borsh(use_discriminant = true)]
pub enum EntryVersion {
    /// The only version so far.
    V1 = 1,
}

/// The kinds of entries.
#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
#[borsh(use_discriminant = true)]
#[repr(u8)]
pub enum EntryNode {
    /// A file or symlink.
    Leaf(Leaf) = 0,
    /// A directory.
    Directory {
        /// Its id, which renames do not change.
        id: DirectoryId,
        /// Permission bits; none if the directory is only implied by its contents.
        mode: Option<u32>,
    } = 1,
}

impl Entry {
    /// The transaction that recorded the content. For a directory, the one that last set or moved it.
    pub fn content_txid(&self) -> TxId {
        match &self.node {
            EntryNode::Leaf(Leaf { put: Some(put), .. }) => *put,
            _ => self.txid,
        }
    }

    /// Whether `op` is about this entry, which is at `path`. `op` belongs to the transaction that [`Entry::content_txid`] names.
    /// For an implied directory, that is a transaction about something below it.
    pub fn is_stated_by(&self, op: &FileOp, path: &TreePath) -> bool {
        match (&self.node, op) {
            (EntryNode::Leaf(_), FileOp::Put(_) | FileOp::Accept(_)) => true,
            (EntryNode::Directory { mode, .. }, FileOp::Mkdir { .. }) => mode.is_some(),
            (EntryNode::Directory { .. }, op) => op.moves().into_iter().any(|(to, _)| to == path),
            (EntryNode::Leaf(_), _) => false,
        }
    }

    /// The file or symlink, unless this is a directory.
    pub fn leaf(&self) -> Option<&Leaf> {
        match &self.node {
            EntryNode::Leaf(leaf) => Some(leaf),
            EntryNode::Directory { .. } => None,
        }
    }

    /// The size and the BLAKE3 of a file as it is stored, unless only its size is recorded.
    pub fn hashed(&self) -> Option<(u64, [u8; 32])> {
        let (size, blake3) = self.leaf()?.content.file()?;
        Some((size, blake3?))
    }

    /// The id, if this is a directory.
    pub fn directory_id(&self) -> Option<DirectoryId> {
        match self.node {
            EntryNode::Directory { id, .. } => Some(id),
            EntryNode::Leaf(_) => None,
        }
    }

    /// Its permission bits. None for a directory that is only implied.
    pub fn mode(&self) -> Option<u32> {
        match &self.node {
            EntryNode::Leaf(leaf) => Some(leaf.mode),
            EntryNode::Directory { mode, .. } => *mode,
        }
    }

    /// Whether this is a directory.
    pub fn is_directory(&self) -> bool {
        self.leaf().is_none()
    }
}

/// What is recorded about a bucket.
#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct BucketRecord {
    /// Format version, as an entry's.
    pub version: EntryVersion,
    /// Name, unique among the open buckets.
    pub name: Label,
    /// Kind of file system.
    pub kind: BucketKind,
    /// Who created it. Only this author may state changes in it.
    pub owner: PublicKey,
    /// Permission bits of the root directory, once stated.
    pub mode: Option<u32>,
    /// Whether it is deleted.
    pub closed: bool,
}

/// A bucket as a query returns it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Bucket {
    /// The bucket.
    pub id: BucketId,
    /// What is recorded about it.
    pub record: BucketRecord,
    /// What is in it.
    pub counts: Counts,
}

/// The value of a key.
#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct StoredValue {
    /// Format version, as an entry's.
    pub version: EntryVersion,
    /// The transaction that set the value, or the last one for a long value.
    pub txid: TxId,
    /// Number of parts so far.
    pub parts: u8,
    /// The value.
    pub value: Vec<u8>,
}

/// How much is recorded in a bucket.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, BorshSerialize, BorshDeserialize)]
pub struct Counts {
    /// Files and symlinks.
    pub files: u64,
    /// Directories, without the root.
    pub directories: u64,
    /// Bytes in files.
    pub bytes: u64,
}

impl Counts {
    /// Count an entry that was added (1) or removed (-1).
    pub(crate) fn count(&mut self, entry: &Entry, by: i64) {
        match &entry.node {
            EntryNode::Directory { .. } => self.directories = self.directories.wrapping_add_signed(by),
            EntryNode::Leaf(leaf) => {
                self.files = self.files.wrapping_add_signed(by);
                if let Some((size, _)) = leaf.content.file() {
                    self.bytes = self.bytes.wrapping_add_signed((size as i64).wrapping_mul(by));
                }
            }
        }
    }
}

/// Prefix of a row's key in the state map.
pub(crate) const STATE_DOMAIN: &[u8] = b"wizefs state v1\0";
/// Prefix of a directory's id.
pub(crate) const DIRECTORY_DOMAIN: &[u8] = b"wizefs dir v1\0";

/// A row of [`Column::State`], which `None` removes. The effects of a transaction are a set of these.
pub(crate) type Effect = (Vec<u8>, Option<Vec<u8>>);

/// Keys of rows: a tag, then fixed-size fields, then at most one of variable size.
pub(crate) mod row {
    use super::*;

    pub(crate) const AUTHOR: u8 = b'a';
    pub(crate) const BUCKET: u8 = b'b';
    pub(crate) const NODES: u8 = b'm';
    pub(crate) const KEY: u8 = b'w';
    pub(crate) const STAKE: u8 = b's';
    pub(crate) const SHARD: u8 = b'z';

    /// Prefix of the keys of all entries of a bucket.
    pub(crate) fn entry_prefix(bucket: &BucketId) -> Vec<u8> {
        [b"e", &bucket.0[..]].concat()
    }

    pub(crate) fn entry(bucket: &BucketId, directory: &DirectoryId, name: &[u8]) -> Vec<u8> {
        [b"e", &bucket.0[..], &directory.0, name].concat()
    }

    /// Directory and name in the key of an entry; none for another row.
    pub(crate) fn entry_fields(row: &[u8]) -> Option<(DirectoryId, &[u8])> {
        let (_bucket, rest) = row.strip_prefix(b"e")?.split_first_chunk::<32>()?;
        rest.split_first_chunk().map(|(directory, name)| (Hash(*directory), name))
    }

    pub(crate) fn bucket(id: &BucketId) -> Vec<u8> {
        [&[BUCKET], &id.0[..]].concat()
    }

    pub(crate) fn author(key: &PublicKey) -> Vec<u8> {
        [&[AUTHOR], &key.0[..]].concat()
    }

    pub(crate) fn output(output: &OutputRef) -> Vec<u8> {
        [b"o", &output.txid.0[..], &output.index.to_be_bytes()].concat()
    }

    /// The chain's nodes. The row exists once the chain has stated them.
    pub(crate) fn nodes() -> Vec<u8> {
        vec![NODES]
    }

    /// Number of nodes that must have the files of a bucket. The row exists once it was stated.
    pub(crate) fn copies(bucket: &BucketId) -> Vec<u8> {
        [b"r", &bucket.0[..]].concat()
    }

    /// Row with the value of a key.
    pub(crate) fn value(key: &[u8]) -> Vec<u8> {
        [b"k\0", key].concat()
    }

    /// Row with the beginning of a long value, until its author has stated all parts.
    pub(crate) fn begun(author: &PublicKey, key: &[u8]) -> Vec<u8> {
        [b"k\x01", &author.0[..], key].concat()
    }

    pub(crate) fn token(id: &TokenId) -> Vec<u8> {
        [b"t", &id.0[..]].concat()
    }

    /// Row with the last transaction that changed a token. It stays after a burn.
    pub(crate) fn last_token_change(id: &TokenId) -> Vec<u8> {
        [b"h\0", &id.0[..]].concat()
    }

    pub(crate) fn token_change(txid: &TxId) -> Vec<u8> {
        [b"h\x01", &txid.0[..]].concat()
    }

    /// Row of a key, by its address. It exists once the key took part in a rotation.
    pub(crate) fn key(address: &AddressHash) -> Vec<u8> {
        [&[KEY], &address.0[..]].concat()
    }

    pub(crate) fn stake(wallet: &PublicKey) -> Vec<u8> {
        [&[STAKE], &wallet.0[..]].concat()
    }

    pub(crate) fn agreements(wallet: &PublicKey) -> Vec<u8> {
        [b"g", &wallet.0[..]].concat()
    }

    pub(crate) fn readers(bucket: &BucketId) -> Vec<u8> {
        [b"d", &bucket.0[..]].concat()
    }

    pub(crate) fn allowance() -> Vec<u8> {
        b"l".to_vec()
    }

    /// Row with what a node has used of its allowance.
    pub(crate) fn used(number: u64) -> Vec<u8> {
        [b"q", &number.to_be_bytes()[..]].concat()
    }

    pub(crate) fn shard(name: &Label) -> Vec<u8> {
        [&[SHARD], name.as_str().as_bytes()].concat()
    }

    /// Row with the name of the shard that has this log.
    pub(crate) fn shard_name(origin: &str) -> Vec<u8> {
        [b"y", origin.as_bytes()].concat()
    }

    pub(crate) fn counts(bucket: &BucketId) -> Vec<u8> {
        [b"c", &bucket.0[..]].concat()
    }

    pub(crate) fn name(name: &Label) -> Vec<u8> {
        [b"n", name.as_str().as_bytes()].concat()
    }

    /// Key of the hash that replaces a row of an erased transaction in a deleted bucket. Nobody reads that row any more, and the
    /// root of the map needs only its hashes.
    pub(crate) fn hidden(map_key: &Hash) -> Vec<u8> {
        [b"x", &map_key.0[..]].concat()
    }

    /// Key of a stored row in the state map, and hash of its value. None for a row that only repeats others.
    pub(crate) fn in_map(row: &[u8], value: &[u8]) -> Option<(Hash, Hash)> {
        match row.split_first() {
            Some((b'x', key)) => Some((Hash(key.try_into().ok()?), Hash(value.try_into().ok()?))),
            _ => map_key(row).map(|key| (key, Hash::of(&[value]))),
        }
    }

    /// The row's key in the state map; none for counts and names, which only repeat other rows.
    pub(crate) fn map_key(row: &[u8]) -> Option<Hash> {
        let hashed = row.first().is_some_and(|tag| b"eabomkrthwsgdlqz".contains(tag));
        hashed.then(|| Hash::of(&[STATE_DOMAIN, row]))
    }
}

/// Id of the directory that transaction `txid` creates or implies at `depth` components below the bucket's root.
pub(crate) fn directory_id(txid: &TxId, depth: u32) -> DirectoryId {
    Hash::of(&[DIRECTORY_DOMAIN, &txid.0, &depth.to_le_bytes()])
}

/// The state at some moment.
pub(crate) trait View {
    fn get(&self, row: &[u8]) -> Result<Option<Vec<u8>>, StoreError>;

    /// Visit the rows that start with `prefix` in order, starting at `from`, which also starts with `prefix`.
    fn scan(&self, prefix: &[u8], from: &[u8], visit: &mut Visitor<'_>) -> Result<(), StoreError>;
}

/// The sealed state.
pub(crate) struct Sealed<'a>(pub(crate) &'a dyn Read);

impl View for Sealed<'_> {
    fn get(&self, row: &[u8]) -> Result<Option<Vec<u8>>, StoreError> {
        self.0.get(Column::State, row)
    }

    fn scan(&self, prefix: &[u8], from: &[u8], visit: &mut Visitor<'_>) -> Result<(), StoreError> {
        self.0.scan_within(Column::State, prefix, from, visit)
    }
}

/// Rows that are changed but not sealed, each with the number of the last pending transaction that changed it.
pub(crate) type Overlay = BTreeMap<Vec<u8>, (Option<Vec<u8>>, u64)>;

/// Add effects to an overlay in which the numbers do not matter.
pub(crate) fn cover(over: &mut Overlay, effects: &[Effect]) {
    over.extend(effects.iter().map(|(row, value)| (row.clone(), (value.clone(), 0))));
}

/// A state with changes on top of it.
pub(crate) struct Layered<'a> {
    pub(crate) over: &'a Overlay,
    pub(crate) base: &'a dyn View,
}

impl View for Layered<'_> {
    fn get(&self, row: &[u8]) -> Result<Option<Vec<u8>>, StoreError> {
        match self.over.get(row) {
            Some((value, _)) => Ok(value.clone()),
            None => self.base.get(row),
        }
    }

    fn scan(&self, prefix: &[u8], from: &[u8], visit: &mut Visitor<'_>) -> Result<(), StoreError> {
        let changed = self.over.range(from.to_vec()..).take_while(|(row, _)| row.starts_with(prefix));
        let mut changed = changed.map(|(row, (value, _))| (row, value)).peekable();
        let mut stopped = false;
        self.base.scan(prefix, from, &mut |row, value| {
            // Changed rows up to this one come first. One with the same key replaces it.
            while let Some((above, new)) = changed.next_if(|(above, _)| above.as_slice() <= row) {
                if let Some(new) = new
                    && visit(above, new).is_break()
                {
                    stopped = true;
                    return ControlFlow::Break(());
                }
                if above.as_slice() == row {
                    return ControlFlow::Continue(());
                }
            }
            let flow = visit(row, value);
            stopped = flow.is_break();
            flow
        })?;
        if !stopped {
            for (above, new) in changed {
                if let Some(new) = new
                    && visit(above, new).is_break()
                {
                    break;
                }
            }
        }
        Ok(())
    }
}

/// A state that does not change for a while, so that each row is read only once.
pub(crate) struct Memo<'a> {
    base: &'a dyn View,
    read: RefCell<HashMap<Vec<u8>, Option<Vec<u8>>>>,
}

impl<'a> Memo<'a> {
    pub(crate) fn new(base: &'a dyn View) -> Memo<'a> {
        Memo { base, read: RefCell::default() }
    }
}

impl View for Memo<'_> {
    fn get(&self, row: &[u8]) -> Result<Option<Vec<u8>>, StoreError> {
        if let Some(value) = self.read.borrow().get(row) {
            return Ok(value.clone());
        }
        let value = self.base.get(row)?;
        self.read.borrow_mut().insert(row.to_vec(), value.clone());
        Ok(value)
    }

    fn scan(&self, prefix: &[u8], from: &[u8], visit: &mut Visitor<'_>) -> Result<(), StoreError> {
        self.base.scan(prefix, from, visit)
    }
}

/// Decode a stored row; a failure means damage, not bad input.
pub(crate) fn stored<T: BorshDeserialize>(bytes: &[u8]) -> Result<T, StoreError> {
    decode(bytes).map_err(|error| StoreError::Corrupt(format!("a stored row: {error}")))
}

/// The nodes in the value of their row.
pub(crate) fn stored_nodes(value: &[u8]) -> Result<Nodes, StoreError> {
    let (EntryVersion::V1, nodes) = stored(value)?;
    Ok(nodes)
}

/// Typed access to rows, and lookup of paths.
pub(crate) struct Look<'a>(pub(crate) &'a dyn View);

/// Where a path leads.
pub(crate) struct Place {
    /// The directory that contains it, if all directories above it are recorded.
    pub(crate) directory: Option<DirectoryId>,
    /// What is recorded there.
    pub(crate) entry: Option<Entry>,
}

impl Look<'_> {
    pub(crate) fn row<T: BorshDeserialize>(&self, row: &[u8]) -> Result<Option<T>, StoreError> {
        self.0.get(row)?.map(|bytes| stored(&bytes)).transpose()
    }

    pub(crate) fn bucket(&self, id: &BucketId) -> Result<Option<BucketRecord>, StoreError> {
        self.row(&row::bucket(id))
    }

    pub(crate) fn counts(&self, id: &BucketId) -> Result<Counts, StoreError> {
        Ok(self.row(&row::counts(id))?.unwrap_or_default())
    }

    pub(crate) fn sequence(&self, author: &PublicKey) -> Result<u64, StoreError> {
        Ok(self.row(&row::author(author))?.unwrap_or_default())
    }

    pub(crate) fn named(&self, name: &Label) -> Result<Option<BucketId>, StoreError> {
        self.row(&row::name(name))
    }

    /// The chain's nodes; none until the chain states them.
    pub(crate) fn nodes(&self) -> Result<Option<Nodes>, StoreError> {
        self.0.get(&row::nodes())?.as_deref().map(stored_nodes).transpose()
    }

    pub(crate) fn child(
        &self,
        bucket: &BucketId,
        directory: &DirectoryId,
        name: &[u8],
    ) -> Result<Option<Entry>, StoreError> {
        self.row(&row::entry(bucket, directory, name))
    }

    /// Look up a path that is not the root.
    pub(crate) fn place(&self, bucket: &BucketId, path: &TreePath) -> Result<Place, StoreError> {
        let mut directory = *bucket;
        let mut names = path.components().peekable();
        while let Some(name) = names.next() {
            let entry = self.child(bucket, &directory, name)?;
            if names.peek().is_none() {
                return Ok(Place { directory: Some(directory), entry });
            }
            match entry.map(|entry| entry.node) {
                Some(EntryNode::Directory { id, .. }) => directory = id,
                _ => break,
            }
        }
        Ok(Place { directory: None, entry: None })
    }

    /// The transactions that last set the entries `op` touches, in the order of [`crate::FileBody`]: prior, source.
    pub(crate) fn priors(&self, bucket: &BucketId, op: &FileOp) -> Result<(Option<TxId>, Option<TxId>), StoreError> {
        let txid = |path: &TreePath| -> Result<Option<TxId>, StoreError> {
            let place = if path.is_root() { None } else { self.place(bucket, path)?.entry };
            Ok(place.map(|entry| entry.txid))
        };
        let (path, other) = op.paths();
        Ok((txid(path)?, other.map(txid).transpose()?.flatten()))
    }

    /// Visit the entries in one directory, sorted by name, starting at the name `from`.
    pub(crate) fn children(
        &self,
        bucket: &BucketId,
        directory: &DirectoryId,
        from: &[u8],
        visit: &mut dyn FnMut(&[u8], Entry) -> ControlFlow<()>,
    ) -> Result<(), StoreError> {
        let prefix = row::entry(bucket, directory, b"");
        let mut damage = None;
        self.0.scan(&prefix, &[&prefix, from].concat(), &mut |row, value| match stored(value) {
            Ok(entry) => visit(&row[prefix.len()..], entry),
            Err(error) => {
                damage = Some(error);
                ControlFlow::Break(())
            }
        })?;
        damage.map_or(Ok(()), Err)
    }
}
