//! Keys and values on the chain, for programs that need a few words on all nodes.

use parking_lot::Mutex;
use std::sync::{Arc, Weak};
use tokio::sync::oneshot;
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_ledger::stake::Request;
use wizefs_ledger::{Draft, Ledger, Pair, Statement};
use wizefs_replication::agreement::Agreement;
use wizefs_replication::peers::Peers;
use wizefs_replication::requests::Requests;
use wizefs_replication::services::Replication;
use wizefs_runner::blocking::blocking;
use wizefs_storage::chain::Chain;
use wizefs_storage::chain::consensus::Consensus;
use wizefs_storage::services::Storage;

/// Reads and sets values on the chain.
pub struct Values {
    ledger: Arc<Ledger>,
    agreement: Arc<Agreement>,
    chain: Arc<Chain>,
    requests: Arc<Requests>,
    waiting: Mutex<Waiting>,
    /// Held until the changes that were taken are final.
    writing: Mutex<()>,
    weak: Weak<Values>,
}

impl Values {
    pub(crate) fn new(storage: &Storage, peers: &Peers, replication: &Replication) -> Arc<Values> {
        Arc::new_cyclic(|weak| Values {
            ledger: Arc::clone(&storage.ledger),
            agreement: Arc::clone(&peers.agreement),
            chain: Arc::clone(&storage.chain),
            requests: Arc::clone(&replication.requests),
            waiting: Mutex::default(),
            writing: Mutex::default(),
            weak: Weak::clone(weak),
        })
    }

    /// This service, for a task or thread that outlives the caller.
    fn to_arc(&self) -> Arc<Values> {
        self.weak.upgrade().expect("invariant: a service that is borrowed is in its Arc")
    }

    /// Get the value of a key. With `newest`, the result includes everything that was final on any node before this
    /// call.
    ///
    /// # Errors
    /// [`Kind::NotFinal`] with `newest`, if a majority of the nodes is not reachable.
    pub fn value(&self, key: &[u8], newest: bool) -> Result<Option<Vec<u8>>> {
        if newest {
            self.agreement.have_newest()?;
        }
        let stored = self.ledger.value(key)?;
        Ok(stored.map(|stored| stored.value))
    }

    /// Set or remove the values of keys. The change is final when this returns.
    ///
    /// # Errors
    /// [`Kind::Usage`] for a key or value that is too long; [`Kind::NotFinal`].
    pub async fn set_values(&self, pairs: &[(&[u8], Option<&[u8]>)]) -> Result<()> {
        let mut drafts = Vec::new();
        for (key, value) in pairs {
            let time_us = api::now_us();
            let parts = Pair::setting(key, *value).map_err(|what| Error::new(Kind::Usage, what))?;
            drafts.extend(parts.into_iter().map(|pair| Draft { time_us, statement: Statement::KeyValue(pair) }));
        }
        if let Some(prefix) = self.missed_prefix(pairs) {
            let values = self.to_arc();
            return blocking(move || values.request(drafts, &prefix)).await;
        }
        let (reply, written) = oneshot::channel();
        let is_first = {
            let mut waiting = self.waiting.lock();
            waiting.drafts.append(&mut drafts);
            waiting.replies.push(reply);
            waiting.replies.len() == 1
        };
        if is_first {
            let values = self.to_arc();
            tokio::task::spawn_blocking(move || values.write_values());
        }
        written.await.map_err(|_| Error::new(Kind::Internal, "writing the values ended early"))??;
        // A block may have refused them.
        self.missed_prefix(pairs).map_or(Ok(()), |prefix| {
            let text = format!(
                "the result is unknown, because this machine has just been limited to keys that begin with {prefix}"
            );
            Err(Error::new(Kind::Refused, text))
        })
    }

    /// Under stake, how the keys begin that this node writes alone, if one of these does not.
    fn missed_prefix(&self, pairs: &[(&[u8], Option<&[u8]>)]) -> Option<String> {
        let ledger = &self.ledger;
        let nodes = ledger.is_staked().then(|| ledger.nodes()).flatten()?;
        let prefix = format!("{}/", nodes.of(ledger.own().public())?.name);
        pairs.iter().any(|(key, _)| !key.starts_with(prefix.as_bytes())).then_some(prefix)
    }

    /// Ask the other machines for a change of a key that does not begin with `prefix`.
    fn request(&self, mut drafts: Vec<Draft>, prefix: &str) -> Result<()> {
        let (Some(Draft { statement: Statement::KeyValue(pair), .. }), None) = (drafts.pop(), drafts.pop()) else {
            let text =
                format!("a key that does not begin with {prefix} needs a request, which has one key and a short value");
            return Err(Error::new(Kind::Refused, text));
        };
        self.requests.make_instead(Request::Value(pair), &format!("; a key that begins with {prefix} needs no request"))
    }

    /// Write all changes that have arrived until the earlier ones are final.
    fn write_values(&self) {
        let _one_at_a_time = self.writing.lock();
        let Waiting { drafts, replies } = std::mem::take(&mut *self.waiting.lock());
        let written = self.chain.record_and_seal(drafts);
        // A client may have stopped waiting.
        replies.into_iter().for_each(|reply| drop(reply.send(written.clone())));
    }
}

#[derive(Default)]
struct Waiting {
    drafts: Vec<Draft>,
    replies: Vec<oneshot::Sender<Result<()>>>,
}
