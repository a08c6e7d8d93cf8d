//! Raft's log and vote, in private rows of the ledger.

#![expect(clippy::result_large_err, reason = "openraft prescribes this error")]

use std::collections::VecDeque;
use std::fmt::Debug;
use std::ops::{Bound, ControlFlow, RangeBounds};
use std::sync::Arc;

use openraft::storage::{LogFlushed, LogState, RaftLogStorage};
use openraft::{EntryPayload, OptionalSend, RaftLogReader, StorageIOError, Vote};
use parking_lot::Mutex;
use serde::Serialize;
use serde::de::DeserializeOwned;
use wizefs_ledger::{Ledger, LedgerError, Row};

use crate::disk::Disk;
use crate::runtime::{Entry, LogId, Ordered, StorageError, Types};
use crate::unsynced::Unsynced;

/// Prefix of all rows of raft.
pub(crate) const ROWS: &[u8] = b"raft/";
const ENTRIES: &[u8] = b"raft/log/";
pub(crate) const VOTE: &[u8] = b"raft/vote";
pub(crate) const PURGED: &[u8] = b"raft/purged";
/// The number of the node for which the other rows were written.
const NUMBER: &[u8] = b"raft/number";
/// This many of the last entries are also kept in memory, because openraft reads each one again for every follower, and to apply it.
const RECENT: usize = 16;

/// Encode a value as bytes. `postcard::to_vec` needs a feature of serde, for which half of all packages would be compiled a second time.
pub(crate) fn pack<T: Serialize>(value: &T) -> Vec<u8> {
    let mut bytes = Vec::new();
    postcard::to_extend(value, &mut bytes).expect("invariant: these types have no part that cannot be written");
    bytes
}

pub(crate) fn unpack<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, LedgerError> {
    postcard::from_bytes(bytes).map_err(|error| LedgerError::Refused(format!("cannot decode data of raft: {error}")))
}

fn key(index: u64) -> Vec<u8> {
    [ENTRIES, &index.to_be_bytes()].concat()
}

/// Read and decode a row.
pub(crate) fn stored<T: DeserializeOwned>(ledger: &Ledger, key: &[u8]) -> Result<Option<T>, LedgerError> {
    ledger.local(key)?.map(|bytes| unpack(&bytes)).transpose()
}

/// Get the stored indexes within a range.
fn indexes(ledger: &Ledger, range: &impl RangeBounds<u64>) -> Result<Vec<u64>, LedgerError> {
    let mut found = Vec::new();
    ledger.local_scan(ENTRIES, &mut |key, _| {
        let index = key.last_chunk().map(|index| u64::from_be_bytes(*index));
        found.extend(index.filter(|index| range.contains(index)));
        ControlFlow::Continue(())
    })?;
    Ok(found)
}

/// Get the entries from the index `first` to the end of a range, or to the first one that is missing.
fn entries_from(ledger: &Ledger, first: u64, range: &impl RangeBounds<u64>) -> Result<Vec<Entry>, LedgerError> {
    let wanted = (first..).take_while(|index| range.contains(index));
    wanted.map_while(|index| stored(ledger, &key(index)).transpose()).collect()
}

pub(crate) fn log_state(ledger: &Ledger) -> Result<LogState<Types>, LedgerError> {
    let last_purged_log_id: Option<LogId> = stored(ledger, PURGED)?;
    let last = match indexes(ledger, &(..))?.last() {
        Some(index) => stored::<Entry>(ledger, &key(*index))?.map(|entry| entry.log_id),
        None => None,
    };
    Ok(LogState { last_purged_log_id, last_log_id: last.or(last_purged_log_id) })
}

/// Get the term of the stored vote, and the last index of the log.
pub(crate) fn term_and_index(ledger: &Ledger) -> Result<(u64, Option<u64>), LedgerError> {
    let vote: Vote<u64> = stored(ledger, VOTE)?.unwrap_or_default();
    Ok((vote.leader_id().get_term(), log_state(ledger)?.last_log_id.map(|last| last.index)))
}

/// Get the blocks that the log orders, oldest first.
pub(crate) fn ordered(ledger: &Ledger) -> Result<Vec<Ordered>, LedgerError> {
    let mut found = Vec::new();
    ledger.local_scan(ENTRIES, &mut |_, bytes| {
        if let Ok(Entry { payload: EntryPayload::Normal(ordered), .. }) = unpack(bytes) {
            found.push(ordered);
        }
        ControlFlow::Continue(())
    })?;
    Ok(found)
}

#[derive(Clone)]
pub(crate) struct Log {
    me: u64,
    disk: Arc<Disk>,
    unsynced: Arc<Unsynced>,
    /// The last entries, oldest first.
    recent: Arc<Mutex<VecDeque<Entry>>>,
    /// The term that this node, as its master, would not continue after a restart.
    given_up: Option<u64>,
}

impl Log {
    pub(crate) fn new(me: u64, disk: &Arc<Disk>, unsynced: &Arc<Unsynced>) -> Log {
        Log { me, disk: Arc::clone(disk), unsynced: Arc::clone(unsynced), recent: Arc::default(), given_up: None }
    }

    /// Write entries. The master's own blocks are synced while they are sent, as [`Unsynced`] explains.
    async fn write_entries(&mut self, entries: &[Entry]) -> Result<(), StorageError> {
        let mut rows: Vec<Row> = entries.iter().map(|entry| (key(entry.log_id.index), Some(pack(entry)))).collect();
        let Some(id) = self.own_block(entries).filter(|_| self.unsynced.is_useful()) else {
            // A master that gives up its vote could never be elected again to deliver this entry. The sync covers all earlier ones.
            let changes_members = entries.iter().any(|entry| matches!(entry.payload, EntryPayload::Membership(_)));
            let regained = self.given_up.take_if(|_| changes_members);
            rows.extend(regained.map(|term| (VOTE.to_vec(), Some(pack(&Vote::new_committed(term, self.me))))));
            return self.write(rows).await;
        };
        let term = id.leader_id.term;
        if self.given_up == Some(term) {
            let failed = |error| StorageError::from(StorageIOError::write_logs(&error));
            self.disk.retry(|ledger| ledger.write_local(&rows)).await.map_err(failed)?;
            return self.unsynced.begin_sync(id.index).await.map_err(failed);
        }
        // A former master may get its own entries back from the next one.
        let is_master = self.read_vote().await? == Some(Vote::new_committed(term, self.me));
        rows.extend(is_master.then(|| (VOTE.to_vec(), Some(pack(&Vote::new(term, self.me))))));
        self.write(rows).await?;
        self.given_up = is_master.then_some(term);
        Ok(())
    }

    /// Get the id of the only entry, if this node has ordered a block with it.
    fn own_block(&self, entries: &[Entry]) -> Option<LogId> {
        let [Entry { log_id, payload: EntryPayload::Normal(_) }] = entries else { return None };
        (log_id.leader_id.node_id == self.me).then_some(*log_id)
    }

    /// Get the entries from the index `first` to the end of a range, if all of them are in memory.
    fn recent_from(&self, first: u64, range: &impl RangeBounds<u64>) -> Option<Vec<Entry>> {
        let recent = self.recent.lock();
        let wanted = (first..).take_while(|index| range.contains(index));
        wanted.map(|index| recent.iter().find(|entry| entry.log_id.index == index).cloned()).collect()
    }

    async fn write(&self, rows: Vec<Row>) -> Result<(), StorageError> {
        let written = self.disk.retry(|ledger| ledger.write_local(&rows).and_then(|()| ledger.sync())).await;
        written.map_err(|error| StorageIOError::write_logs(&error).into())
    }

    async fn read<T>(&self, work: impl FnMut(&Ledger) -> Result<T, LedgerError>) -> Result<T, StorageError> {
        self.disk.retry(work).await.map_err(|error| StorageIOError::read_logs(&error).into())
    }

    async fn remove(&self, range: impl RangeBounds<u64>, mut rows: Vec<Row>) -> Result<(), StorageError> {
        self.recent.lock().retain(|entry| !range.contains(&entry.log_id.index));
        let removed = self.read(move |ledger| indexes(ledger, &range)).await?;
        rows.extend(removed.into_iter().map(|index| (key(index), None)));
        self.write(rows).await
    }
}

impl RaftLogReader<Types> for Log {
    async fn try_get_log_entries<R: RangeBounds<u64> + Clone + Debug + OptionalSend>(
        &mut self,
        range: R,
    ) -> Result<Vec<Entry>, StorageError> {
        let first = match range.start_bound() {
            Bound::Included(first) => *first,
            Bound::Excluded(before) => before + 1,
            Bound::Unbounded => 0,
        };
        if let Some(entries) = self.recent_from(first, &range) {
            return Ok(entries);
        }
        // openraft usually asks for a few entries at the end, so look up the first one instead of scanning all entries.
        self.read(move |ledger| match entries_from(ledger, first, &range)? {
            found if found.is_empty() => match indexes(ledger, &range)?.first() {
                Some(first) => entries_from(ledger, *first, &range),
                None => Ok(found),
            },
            found => Ok(found),
        })
        .await
    }
}

impl RaftLogStorage<Types> for Log {
    type LogReader = Log;

    async fn get_log_state(&mut self) -> Result<LogState<Types>, StorageError> {
        self.read(log_state).await
    }

    async fn get_log_reader(&mut self) -> Log {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote<u64>) -> Result<(), StorageError> {
        self.given_up = None;
        self.write(vec![(VOTE.to_vec(), Some(pack(vote)))]).await
    }

    async fn read_vote(&mut self) -> Result<Option<Vote<u64>>, StorageError> {
        self.read(|ledger| stored(ledger, VOTE)).await
    }

    async fn append<I>(&mut self, entries: I, callback: LogFlushed<Types>) -> Result<(), StorageError>
    where
        I: IntoIterator<Item = Entry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let entries: Vec<Entry> = entries.into_iter().collect();
        self.write_entries(&entries).await?;
        let mut recent = self.recent.lock();
        for entry in entries {
            recent.retain(|other| other.log_id.index != entry.log_id.index);
            if recent.len() == RECENT {
                recent.pop_front();
            }
            recent.push_back(entry);
        }
        callback.log_io_completed(Ok(()));
        Ok(())
    }

    async fn truncate(&mut self, log_id: LogId) -> Result<(), StorageError> {
        self.remove(log_id.index.., Vec::new()).await
    }

    async fn purge(&mut self, log_id: LogId) -> Result<(), StorageError> {
        self.remove(..=log_id.index, vec![(PURGED.to_vec(), Some(pack(&log_id)))]).await
    }
}

/// Prepare raft's rows for a node with this number. A machine gets a new number when it has forgotten what it confirmed under the
/// old one. Then its old rows are deleted.
pub(crate) fn begin_as(me: u64, ledger: &Ledger) -> Result<(), LedgerError> {
    let known = ledger.local(NUMBER)?;
    if known.as_deref() == Some(&me.to_be_bytes()) {
        return Ok(());
    }
    if known.is_some() {
        ledger.clear_local(ROWS)?;
    }
    ledger.write_local(&[(NUMBER.to_vec(), Some(me.to_be_bytes().to_vec()))])?;
    ledger.sync()
}
