//! Keys and values on the chain, for programs that need a few words on all nodes.

use super::{Node, errors};
use crate::error::{Error, Kind, Result};
use parking_lot::Mutex;
use std::sync::Arc;
use tokio::sync::oneshot;
use wizefs_ledger::{Draft, Pair, Statement};

/// Changes of values that wait for the next block. One thread writes all of them, so that they share its syncs.
#[derive(Default)]
pub(super) struct Queue {
    waiting: Mutex<Waiting>,
    /// Held until the changes that were taken are final.
    writing: Mutex<()>,
}

#[derive(Default)]
struct Waiting {
    drafts: Vec<Draft>,
    replies: Vec<oneshot::Sender<Result<()>>>,
}

impl Node {
    /// Get the value of a key. With `newest`, the result includes everything that was final on any node before this
    /// call.
    ///
    /// # Errors
    /// [`Kind::NotFinal`] with `newest`, if a majority of the nodes is not reachable.
    pub fn value(&self, key: &[u8], newest: bool) -> Result<Option<Vec<u8>>> {
        if newest {
            self.have_newest()?;
        }
        let stored = self.ledger.value(key).map_err(errors::ledger)?;
        Ok(stored.map(|stored| stored.value))
    }

    /// Set or remove the values of keys. The change is final when this returns.
    ///
    /// # Errors
    /// [`Kind::Usage`] for a key or value that is too long; [`Kind::NotFinal`].
    pub async fn set_values(self: &Arc<Node>, pairs: &[(&[u8], Option<&[u8]>)]) -> Result<()> {
        let mut drafts = Vec::new();
        for (key, value) in pairs {
            let time_us = jiff::Timestamp::now().as_microsecond().unsigned_abs();
            let parts = Pair::setting(key, *value).map_err(|what| Error::new(Kind::Usage, what))?;
            drafts.extend(parts.into_iter().map(|pair| Draft { time_us, statement: Statement::KeyValue(pair) }));
        }
        let (reply, written) = oneshot::channel();
        let is_first = {
            let mut waiting = self.values.waiting.lock();
            waiting.drafts.append(&mut drafts);
            waiting.replies.push(reply);
            waiting.replies.len() == 1
        };
        if is_first {
            let node = Arc::clone(self);
            tokio::task::spawn_blocking(move || node.write_values());
        }
        written.await.map_err(|_| Error::new(Kind::Internal, "writing the values ended early"))?
    }

    /// Write all changes that have arrived until the earlier ones are final.
    fn write_values(&self) {
        let _one_at_a_time = self.values.writing.lock();
        let Waiting { drafts, replies } = std::mem::take(&mut *self.values.waiting.lock());
        let written = self.ledger.submit_own(drafts, &[]).map_err(errors::ledger).and_then(|_| self.seal());
        if written.is_err() {
            self.sealer.notice();
        }
        // A client may have stopped waiting.
        replies.into_iter().for_each(|reply| drop(reply.send(written.clone())));
    }
}
