//! Items that have their place in the stream before they are complete. Delivery stops at each until it is.

use super::{Item, Stream};
use crate::actor::Actors;
use crate::change::{Cause, Change, ChangeSink, Content, Op, Row, SinkError, Snapshot};
use crate::mark::{Completion, Notice};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

/// A batch ends when its hashes have taken this long, because programs may wait for it.
const BATCH_TIME: Duration = Duration::from_millis(50);

pub(crate) enum Pending {
    /// The hashes of the item's puts. Without them, the puts have only a size.
    Hashes { bytes: u64, is_slow: bool, is_save: bool, compute: Box<dyn Fn() -> Outcome + Send + Sync> },
    /// The record of a snapshot, unless that is given up.
    Snapshot(Arc<OnceLock<Option<Snapshot>>>),
}

/// The result of hashing a frozen file.
pub(crate) enum Outcome {
    Hashed(Completion),
    GivenUp,
    /// A save could not be read, and was overwritten or removed.
    Lost,
}

fn notices(item: &Item, notice: Notice) -> impl Iterator<Item = Row> {
    item.changes.iter().flat_map(|change| change.op.paths()).map(move |path| notice.row(path))
}

impl Stream {
    /// Reserve the next place for the record of a snapshot. The caller holds the namespace lock, and must fill the result.
    pub(crate) fn reserve_snapshot(&self) -> Arc<OnceLock<Option<Snapshot>>> {
        let slot = Arc::new(OnceLock::new());
        let item = Item { pending: Some(Pending::Snapshot(Arc::clone(&slot))), ..Item::default() };
        self.push(&mut self.state.lock(), item, None);
        slot
    }

    /// Complete the first of `items`, and send them to the sink. Returns their number.
    pub(super) fn submit_first(&self, items: &[Arc<Item>]) -> Result<usize, SinkError> {
        let mut changes: Vec<Change> = Vec::new();
        let mut actors: Vec<Actors> = Vec::new();
        let mut rows: Vec<Row> = Vec::new();
        let mut count = 0;
        let began = Instant::now();

        for item in items {
            let hashed = match &item.pending {
                None => None,
                Some(Pending::Snapshot(_) | Pending::Hashes { is_slow: true, .. }) if count > 0 => break,
                Some(Pending::Hashes { .. }) if count > 0 && began.elapsed() > BATCH_TIME => break,
                Some(Pending::Hashes { compute, .. }) => match compute() {
                    Outcome::Hashed(completion) => Some(completion),
                    Outcome::GivenUp => None,
                    Outcome::Lost => {
                        rows.extend(notices(item, Notice::Lost));
                        None
                    }
                },
                Some(Pending::Snapshot(slot)) => {
                    if let Some(snapshot) = slot.wait() {
                        self.sink.submit_snapshot(snapshot)?;
                    }
                    return Ok(1);
                }
            };

            changes.extend(item.changes.iter().map(|change| completed(change, hashed)));
            rows.extend(item.rows.iter().cloned());
            let mut by = item.by.clone();
            if let Some(Completion { hashes, foreign: Some(provenance), .. }) = hashed {
                let notice = if provenance.is_damaged { Notice::Damaged } else { Notice::Foreign };
                rows.extend(notices(item, notice));
                rows.push(provenance.row(&hashes.blake3));
                by = Actors::default();
            }
            actors.extend(std::iter::repeat_n(by, item.changes.len()));
            count += 1;
        }

        self.sink.submit(&changes, &actors, &rows)?;
        Ok(count)
    }
}

fn completed(change: &Change, completion: Option<Completion>) -> Change {
    let mut change = change.clone();
    if let (Some(completion), Op::Put(put) | Op::Accept(put)) = (completion, &mut change.op)
        && let Content::File { hashes, .. } = &mut put.content
    {
        *hashes = Some(completion.hashes);
        put.evidence = completion.evidence;
        if completion.foreign.is_some() {
            change.cause = Cause::Foreign;
            change.op = Op::Put(put.clone());
        }
    }
    change
}
