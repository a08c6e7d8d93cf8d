//! Follows the entries of an excerpt, and derives the rows of both tables from them.

use super::moved::{Moved, UNLOGGED};
use super::table::{self, text};
use super::times::Times;
use super::tree::{Entry, Tree};
use super::{Format, invalid};
use std::collections::{BTreeSet, HashMap};
use wizefs_api::error::Result;
use wizefs_api::log_line::{self, cause_name};
use wizefs_api::{self as api, Actor, ExportRecord, NoteRecord, PackageFacts, WhoRecord};
use wizefs_fs::cipher::opened_size;
use wizefs_fs::sealed::KEY_FILE;
use wizefs_ledger::{Body, BucketId, BucketKind, Content, FileBody, FileOp, PublicKey, Transaction, TreePath, TxId};

/// A name as the ledger has it.
#[derive(Debug, Clone, Copy)]
pub enum Stored<'a> {
    Path(&'a [u8]),
    Target(&'a [u8]),
}

/// Gives the plain form of a name in an encrypted bucket, if that is known.
pub type Opener<'a> = &'a dyn Fn(Stored<'_>) -> Option<Vec<u8>>;

/// A file in `data/`.
#[derive(Debug, Clone)]
pub struct Payload {
    pub name: String,
    pub sha256: [u8; 32],
    /// What opens the commitment of an encrypted file.
    pub salt: Option<[u8; 32]>,
}

/// The creation of the bucket, a change or a note. Its texts are cells of `audit.csv`.
#[derive(Default)]
pub struct Row {
    pub index: u64,
    txid: TxId,
    pub time_us: u64,
    pub change: u64,
    /// `user`, `uid`, `program` and `via`.
    pub actors: [String; 4],
    pub operation: &'static str,
    pub path: String,
    pub from: String,
    size: String,
    pub sha256: String,
    previous: String,
    pub cause: &'static str,
    pub note: String,
    /// Of a put: the index of the first put of this content.
    pub(super) origin: Option<u64>,
    /// The paths whose previous change is not shown.
    pub(super) gaps: Vec<String>,
}

/// The history of one bucket so far.
pub struct Trail<'a> {
    bucket: BucketId,
    format: Format,
    times: &'a Times,
    opener: Opener<'a>,
    pub tree: Tree,
    /// Its name is empty until the bucket is created.
    facts: PackageFacts,
    /// The index of the last change, or of the creation. It is `UNLOGGED` once something has been moved in.
    pub last_index: u64,
    pub(super) has_moves: bool,
    /// Whether a change has named another entry than the tree had, or has used a number again.
    has_misfit: bool,
    notes: BTreeSet<u64>,
    /// The cells `user`, `uid`, `program` and `via`, by the key that has stated them and their id.
    actors: HashMap<(PublicKey, [u8; 8]), [String; 4]>,
}

fn actor_cells(by: &[Actor]) -> [String; 4] {
    let joined = |part: &dyn Fn(&Actor) -> Option<String>| {
        let parts: Vec<String> = by.iter().map(|actor| part(actor).unwrap_or_default()).collect();
        if parts.iter().all(String::is_empty) { String::new() } else { parts.join("; ") }
    };
    let user = |Actor { user, node, login_user, .. }: &Actor| {
        let (node, login) =
            (node.iter().map(|node| format!("@{node}")), login_user.iter().map(|user| format!(" (login {user})")));
        Some(user.iter().cloned().chain(node).chain(login).collect())
    };
    [
        text(joined(&user).as_bytes()),
        joined(&|actor| actor.uid.map(|uid| uid.to_string())),
        text(joined(&|actor| actor.program.clone()).as_bytes()),
        text(joined(&|actor| Some(actor.via.clone())).as_bytes()),
    ]
}

impl<'a> Trail<'a> {
    pub fn new(bucket: BucketId, format: Format, times: &'a Times, opener: Opener<'a>) -> Trail<'a> {
        Trail {
            bucket,
            format,
            times,
            opener,
            tree: Tree::default(),
            facts: PackageFacts { bucket_id: bucket.to_string(), ..PackageFacts::default() },
            last_index: 0,
            has_moves: false,
            has_misfit: false,
            notes: BTreeSet::new(),
            actors: HashMap::new(),
        }
    }

    /// Take the next entry. Returns its row, if it is about the bucket.
    pub fn add(&mut self, index: u64, txid: TxId, transaction: &Transaction) -> Result<Option<Row>> {
        let time_us = transaction.time_us().unwrap_or_default();
        let row = match transaction.body() {
            Some(Body::CreateBucket { name, kind }) if txid == self.bucket => {
                (self.facts.bucket, self.facts.encrypted) = (name.to_string(), *kind == BucketKind::Sealed);
                (self.facts.time, self.last_index) = (table::time(time_us), index);
                self.facts.created = self.facts.time.clone();
                Some(Row { operation: "create", path: text(name.as_str().as_bytes()), ..Row::default() })
            }
            Some(Body::File(change)) if change.bucket == self.bucket => {
                let operation = log_line::operation_name(&change.op);
                self.last_index = self.last_index.max(index);
                Some(Row { operation, ..self.change((index, txid, time_us), change) })
            }
            Some(Body::KeyValue(pair)) => {
                if let Some(((id, by), author)) = WhoRecord::parse(pair).zip(transaction.author()) {
                    self.actors.insert((*author, id), actor_cells(&by));
                }
                let number = NoteRecord::key_parts(&pair.key).filter(|(bucket, _)| *bucket == self.bucket);
                number.zip(NoteRecord::parse(pair)).map(|((_, number), note)| self.note(number, &note))
            }
            _ => None,
        };
        let Some(row) = row else { return Ok(None) };
        if self.facts.bucket.is_empty() {
            return Err(invalid("the excerpt of the log lacks the creation of the bucket"));
        }
        let named = transaction.author().copied().zip(transaction.mark());
        let actors = named.and_then(|named| self.actors.get(&named)).cloned().unwrap_or_default();
        Ok(Some(Row { index, txid, time_us, actors, ..row }))
    }

    /// Take what the exporter states about a move.
    pub fn add_moved(&mut self, moved: &Moved) -> Result<Row> {
        let Moved { txid, author, mark, time_us, ref change } = *moved;
        if change.bucket != self.bucket || self.facts.bucket.is_empty() {
            return Err(invalid("the excerpt of the log states a move that is not in its bucket"));
        }
        self.has_moves = true;
        if !moved.is_departure() {
            self.last_index = UNLOGGED;
        }

        let operation = if moved.is_departure() { "move-out" } else { "move-in" };
        let actors = self.actors.get(&(author, mark)).cloned().unwrap_or_default();
        Ok(Row { index: UNLOGGED, time_us, actors, operation, ..self.change((UNLOGGED, txid, time_us), change) })
    }

    /// The line of `audit.csv`. That of the creation is empty.
    pub fn audit_line(&self, row: &Row) -> String {
        if row.operation == "create" {
            return String::new();
        }

        let Row {
            actors: [user, uid, program, via], operation, path, from, size, sha256, previous, cause, note, ..
        } = row;
        let change = if row.change == 0 { String::new() } else { row.change.to_string() };
        let [time, confirmed, witness] = self.time_cells(row.index, row.time_us);
        let txid = if row.index == UNLOGGED { String::new() } else { row.txid.to_string() };
        let cells: [&str; _] = [
            &change, &time, &confirmed, &witness, user, uid, program, via, operation, path, from, size, sha256,
            previous, cause, note, &txid,
        ];
        table::row(self.format, &cells)
    }

    fn change(&mut self, (index, txid, time_us): (u64, TxId, u64), change: &FileBody) -> Row {
        self.has_misfit |= !self.tree.fits(change) || change.change <= self.facts.change;
        self.facts.withheld += change.change.saturating_sub(self.facts.change).saturating_sub(1);
        self.facts.change = self.facts.change.max(change.change);
        self.facts.time = table::time(time_us);
        let (path, other) = change.op.paths();
        let gaps = self.tree.gaps(change).into_iter().map(|path| self.shown_path(path)).collect();
        let replaced =
            self.tree.get(path).filter(|entry| self.format == Format::First || Some(entry.txid) == change.prior);
        let [_, previous] = self.file_cells(replaced);
        self.tree.apply((index, txid, time_us), change);
        let [size, sha256] = self.file_cells(self.tree.get(path));
        let origin = self.tree.get(path).and_then(Entry::put).filter(|_| other.is_none()).map(|put| put.index);
        let from = match &change.op {
            FileOp::Put(put) | FileOp::Accept(put) => self.target_cell(&put.content),
            _ => other.map(|other| self.path_cell(other)).unwrap_or_default(),
        };
        let (path, cause) = (self.path_cell(path), cause_name(change.cause));
        Row { change: change.change, path, from, size, sha256, previous, cause, origin, gaps, ..Row::default() }
    }

    fn note(&mut self, number: u64, note: &NoteRecord) -> Row {
        self.notes.insert(number);
        let (path, operation) = (text(&note.path.bytes()), "note");
        Row { change: note.change, operation, path, note: text(note.text.as_bytes()), ..Row::default() }
    }

    /// `time`, `confirmed_by_time` and `witness`.
    fn time_cells(&self, index: u64, time_us: u64) -> [String; 3] {
        let confirmed = self.times.of(index).map(|dated| (dated.time(), text(dated.name.as_bytes())));
        let (time, witness) = confirmed.unwrap_or_default();
        [table::time(time_us), time, witness]
    }

    /// `size` and `sha256`, as far as the ledger has them.
    fn file_cells(&self, entry: Option<&Entry>) -> [String; 2] {
        let Some(content @ Content::File { hashes, .. }) = entry.and_then(Entry::put).map(|put| &put.content) else {
            return Default::default();
        };
        let sha256 = hashes.filter(|_| !self.facts.encrypted).map(|hashes| api::hex(&hashes.sha256));
        [self.size_of(content).map(|size| size.to_string()), sha256].map(Option::unwrap_or_default)
    }

    /// The size of a file as its owner knows it.
    pub fn size_of(&self, content: &Content) -> Option<u64> {
        content.file().and_then(|(size, _)| if self.facts.encrypted { opened_size(size) } else { Some(size) })
    }

    fn plain(&self, stored: Stored<'_>) -> Vec<u8> {
        let (Stored::Path(bytes) | Stored::Target(bytes)) = stored;
        self.facts.encrypted.then(|| (self.opener)(stored)).flatten().unwrap_or_else(|| bytes.to_vec())
    }

    /// A path as its owner knows it.
    pub fn plain_path(&self, path: &TreePath) -> Vec<u8> {
        self.plain(Stored::Path(path.as_bytes()))
    }

    /// A path as an exception names it.
    pub fn shown_path(&self, path: &TreePath) -> String {
        table::shown(&self.plain_path(path))
    }

    pub(super) fn path_cell(&self, path: &TreePath) -> String {
        text(&self.plain_path(path))
    }

    fn target_cell(&self, content: &Content) -> String {
        if let Content::Symlink { target } = content {
            text(&self.plain(Stored::Target(target)))
        } else {
            String::new()
        }
    }

    /// Whether an entry belongs to the folder, and not only to the way in which it is encrypted.
    pub fn counts(&self, path: &TreePath, is_folder: bool) -> bool {
        let is_own = if is_folder { path.as_bytes().ends_with(b"~") } else { path.as_bytes() == KEY_FILE.as_bytes() };
        !(self.facts.encrypted && is_own)
    }

    /// The row of `files.csv` for an entry.
    pub fn file_row(&self, path: &TreePath, entry: &Entry, payload: Option<&Payload>) -> String {
        let Some(put) = entry.put() else {
            return table::row(self.format, &[&self.path_cell(path), "", "folder", "", "", "", "", "", "", "", "", ""]);
        };
        let is_file = put.content.file().is_some();
        let [size, recorded] = self.file_cells(Some(entry));
        let sha256 = payload.map_or(recorded, |payload| api::hex(&payload.sha256));
        let salt = payload.and_then(|payload| payload.salt).map(|salt| api::hex(&salt)).unwrap_or_default();
        let (name, kind) = (payload.map_or("", |payload| &payload.name), if is_file { "file" } else { "link" });
        let (target, change) = (self.target_cell(&put.content), put.change.to_string());
        let [time, confirmed, witness] = self.time_cells(put.index, put.time_us);
        let path = self.path_cell(path);
        table::row(
            self.format,
            &[&path, name, kind, &size, &sha256, &target, &salt, &change, &time, &confirmed, &witness, put.cause],
        )
    }

    /// What the history says, if it ends as the record of the export says. The files are not counted yet.
    pub fn facts(&self, record: &ExportRecord) -> Result<PackageFacts> {
        if self.facts.bucket.is_empty() {
            return Err(invalid("the excerpt of the log lacks the creation of the bucket"));
        }
        let after = record.change.checked_sub(self.facts.change);
        let after =
            after.ok_or_else(|| invalid("the excerpt of the log has later changes than the export has signed"))?;
        if self.notes.last().is_some_and(|last| *last > record.note) {
            return Err(invalid("the excerpt of the log has later notes than the export has signed"));
        }
        let notes = self.notes.range(1..).count() as u64;
        let (withheld, withheld_notes) = match record.part {
            true => (0, 0),
            false => ((self.facts.withheld + after).max(self.has_misfit.into()), record.note - notes),
        };
        let (part, complete) = (record.part, !record.part && withheld == 0);
        Ok(PackageFacts { part, complete, change: record.change, withheld, withheld_notes, ..self.facts.clone() })
    }
}
