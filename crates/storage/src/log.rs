//! The log of transactions and the check of the chain.

use super::notes::Notes;
use crate::api;
use crate::api::lines::Lines;
use crate::api::{TokenEventKind, log_line};
use crate::error::{Error, Kind, Result};
use crate::name::BucketName;
use crate::node::access::{Action, Caller};
use crate::node::buckets::conf::bucket_id;
use crate::node::files::ledger_paths::{opened_transaction, tree_path};
use crate::node::health::check_times::{CheckTimes, Target};
use crate::node::past::Visibility;
use crate::node::past::documents::Documents;
use crate::node::{Node, errors};
use crate::wallets;
use crate::who::Records;
use serde::Deserialize;
use std::collections::HashMap;
use std::collections::hash_map::Entry;
use std::ops::ControlFlow;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use wizefs_fs::BucketPath;
use wizefs_fs::cipher::BucketKeys;
use wizefs_ledger::{
    AddressHash, Body, BucketId, History, LedgerError, Logged, Order, Past, PublicKey, Report, TokenId, TokenOp,
};

/// Whether to go on after a transaction, and then whether it counts as shown.
type Visited = ControlFlow<(), bool>;

/// How long a follower waits for a block before it checks whether its reader is still there.
const FOLLOW_PATIENCE: Duration = Duration::from_secs(1);

/// Which part of the log to return.
#[derive(Debug, Clone, Copy, Default, Deserialize, utoipa::IntoParams)]
#[serde(default)]
pub(crate) struct LogQuery {
    /// Return at most this many transactions, the newest ones.
    pub(crate) n: Option<usize>,
    /// Print the oldest first, and then new ones as they appear.
    pub(crate) follow: bool,
    /// Begin at this position in the log: only final transactions, the oldest first.
    pub(crate) from: Option<u64>,
    /// Newest first, only final ones, before this position in the log.
    pub(crate) before: Option<u64>,
}

impl Node {
    /// Write the transactions of the whole chain, a bucket, or a path (through renames) to `lines`. By default, the newest come
    /// first, and pending ones are included. With `from`, only final ones are written, from that position on and the oldest
    /// first. With `follow`, new ones follow as they appear, until the reader goes away. With `has_events`, the lines of a
    /// bucket say what they mean for its documents.
    ///
    /// # Errors
    /// [`crate::error::Kind::BucketUnknown`]; the ledger cannot be read.
    pub(crate) fn log(
        &self,
        caller: &Caller,
        scope: Option<(&BucketName, &BucketPath)>,
        (query, has_events): (LogQuery, bool),
        lines: &mut Lines,
    ) -> Result<()> {
        scope.map_or(Ok(()), |(name, path)| self.check_access(caller, name, path, Action::Look))?;
        let history = self.history_of(scope)?;
        let mut names = Names::new(caller);
        if has_events && let History::Bucket(id) | History::Path(id, _) = &history {
            names.past = self.ledger.past(id, &mut |_| lines.are_read())?;
        }
        if query.follow || query.from.is_some() {
            return self.follow(&history, query, &mut names, lines);
        }
        if let Some(before) = query.before {
            let Some(last) = before.min(self.ledger.size()).checked_sub(1) else { return Ok(()) };
            return self.visit_lines(&history, Order::NewestFirst, Some(last), query.n, lines, &mut |logged, lines| {
                names.write(self, &logged, lines)
            });
        }
        let from = if self.may_show_pending()? { None } else { self.ledger.size().checked_sub(1) };
        self.visit_lines(&history, Order::NewestFirst, from, query.n, lines, &mut |logged, lines| {
            names.write(self, &logged, lines)
        })
    }

    /// Write pending transactions to the disk, because nothing is shown that a power cut could undo. Returns false if the ledger
    /// accepts no writes: then only final transactions may be shown.
    pub(in crate::node) fn may_show_pending(&self) -> Result<bool> {
        match self.ledger.sync() {
            Ok(()) => Ok(true),
            Err(LedgerError::Poisoned(_) | LedgerError::Full) => Ok(false),
            Err(LedgerError::Store(_)) if self.ledger.failing().is_some() => Ok(false),
            Err(error) => Err(Error::from(error)),
        }
    }

    fn follow(&self, history: &History, query: LogQuery, names: &mut Names, lines: &mut Lines) -> Result<()> {
        let from = query.from.unwrap_or(0);
        let mut next = from;
        if query.n.is_some() {
            next = self.ledger.size();
            self.visit_lines(
                history,
                Order::NewestFirst,
                next.checked_sub(1),
                query.n,
                lines,
                &mut |logged, lines| {
                    next = logged.index.unwrap_or(next);
                    let is_shown = names.shows(self, &logged)?;
                    Ok(lines.are_read().map_continue(|()| is_shown))
                },
            )?;
            next = next.max(from);
        }
        let mut blocks = 0;
        loop {
            self.visit_lines(history, Order::OldestFirst, Some(next), None, lines, &mut |logged, lines| {
                // Pending transactions come after all final ones.
                let Some(index) = logged.index else { return Ok(ControlFlow::Break(())) };
                next = index + 1;
                names.write(self, &logged, lines)
            })?;
            if lines.flush().is_break() || self.is_stopping() || !query.follow {
                return Ok(());
            }
            blocks = self.sealer.wait_for_block(blocks, FOLLOW_PATIENCE);
        }
    }

    /// Pass the transactions of a history to `each`, until it has counted `n` or breaks, the reader is gone or the node stops.
    fn visit_lines(
        &self,
        history: &History,
        order: Order,
        from: Option<u64>,
        n: Option<usize>,
        lines: &mut Lines,
        each: &mut dyn FnMut(Logged, &mut Lines) -> Result<Visited>,
    ) -> Result<()> {
        let (mut left, mut done) = (n.unwrap_or(usize::MAX), Ok(()));
        if left == 0 {
            return Ok(());
        }
        let visited = self.visit_with_notes(history, (order, from), left, &mut |logged| {
            self.unless_stopping()?;
            let Some(logged) = logged else { return lines.are_read() };
            match each(logged, lines) {
                Ok(ControlFlow::Continue(is_counted)) => {
                    left -= usize::from(is_counted);
                    if left > 0 { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
                }
                Ok(ControlFlow::Break(())) => ControlFlow::Break(()),
                Err(error) => {
                    done = Err(error);
                    ControlFlow::Break(())
                }
            }
        });
        visited.and(done)
    }

    /// As `Ledger::visit_history`, with at most `n` notes at their places. Oldest first, it ends with what is final now.
    fn visit_with_notes(
        &self,
        history: &History,
        (order, from): (Order, Option<u64>),
        n: usize,
        visit: &mut dyn FnMut(Option<Logged>) -> ControlFlow<()>,
    ) -> Result<()> {
        let is_forward = order == Order::OldestFirst;
        let size = self.ledger.size();
        let positions =
            if is_forward { from.unwrap_or(0)..size } else { 0..from.map_or(size, |from| from.saturating_add(1)) };
        // The next note is the last one.
        let mut notes = Notes::of(self).in_history(history, positions, n)?;
        if !is_forward {
            notes.reverse();
        }
        let mut flow = ControlFlow::Continue(());
        let visited = self.ledger.visit_lineage(history, order, from, &mut |logged| {
            let position = logged.as_ref().map(|logged| logged.index.unwrap_or(u64::MAX));
            if is_forward && position.is_some_and(|position| position >= size) {
                return ControlFlow::Break(());
            }
            let is_next = |note: &mut Logged| position.is_some() && (note.index < position) == is_forward;
            flow = std::iter::from_fn(|| notes.pop_if(is_next)).map(Some).chain([logged]).try_for_each(&mut *visit);
            flow
        });
        if visited.is_ok() && flow.is_continue() {
            let _ended = notes.into_iter().rev().map(Some).try_for_each(visit);
        }
        Ok(visited?)
    }

    /// Return a block by height or hash. Without either, return the newest one.
    ///
    /// # Errors
    /// [`Kind::NotFound`] when there is no such block; the ledger cannot be read.
    pub(crate) fn block(&self, caller: &Caller, which: Option<&str>) -> Result<api::Block> {
        let found = match which.map(|text| (text.parse::<u64>(), text.parse::<wizefs_ledger::Hash>())) {
            None => Ok(Some(self.ledger.tip())),
            Some((_, Ok(hash))) => self.ledger.block_by_hash(&hash),
            Some((Ok(height), _)) => self.ledger.block(height),
            Some(_) => return Err(Error::new(Kind::Usage, "name a block by its height or its hash")),
        };
        let missing = || {
            let text = format!("there is no block {}", which.unwrap_or_default());
            Error::new(Kind::NotFound, text).hint("wizefs status shows the height of the newest block")
        };
        let block = found?.ok_or_else(missing)?;
        let (header, mut names) = (&block.header, Names::new(caller));
        let mut transactions = Vec::with_capacity(header.count as usize);
        for index in header.first_index..header.log_size {
            if let Some(logged) = self.ledger.transaction_at(index)? {
                transactions.push(names.line(self, &logged)?);
            }
        }
        let sealer = self.address_of(&header.sealer.address())?.to_string();
        Ok(api::Block {
            v: api::V,
            height: header.height,
            hash: block.hash().to_string(),
            previous: header.previous.to_string(),
            time: api::time_of(header.time_us),
            node: names.node_of(self, &sealer),
            sealer,
            first_index: header.first_index,
            count: header.count,
            log_root: header.log_root.to_string(),
            state_root: header.state_root.to_string(),
            stamp_bits: header.stamp_bits,
            nonce: header.nonce,
            transactions,
        })
    }

    fn history_of(&self, scope: Option<(&BucketName, &BucketPath)>) -> Result<History> {
        let Some((name, path)) = scope else { return Ok(History::All) };
        // Opening the bucket records what a killed node left. If it cannot be opened, the ledger still has all the rest.
        let (id, path) = match self.bucket(name) {
            Ok(bucket) => (bucket.id, bucket.tree_path(path)?),
            Err(locked) if locked.kind == Kind::Passphrase => return Err(locked),
            Err(absent) if absent.kind == Kind::BucketUnknown => {
                match self.ledger.bucket_named(name.as_str())? {
                    // Without the keys, the name of a path in the ledger is unknown.
                    Some(known) if path.is_root() || !self.is_encrypted(&known.id)? => (known.id, tree_path(path)?),
                    _ => return Err(absent),
                }
            }
            Err(_) => (bucket_id(&self.conf(name)?)?, tree_path(path)?),
        };
        Ok(if path.is_root() { History::Bucket(id) } else { History::Path(id, path) })
    }

    /// Check the chain from genesis, and report the progress to `each`.
    ///
    /// # Errors
    /// The check itself failed. Problems that it finds are in the reply.
    pub(crate) fn integrity(&self, each: &mut dyn FnMut(api::Replayed) -> ControlFlow<()>) -> Result<api::Integrity> {
        let report = self.ledger.fsck(&mut |progress| {
            each(replayed(progress))?;
            self.unless_stopping()
        });
        let report = report?;
        if !report.cancelled {
            CheckTimes::of(self).note(&Target::Ledger);
        }
        Ok(integrity_of(report))
    }

    fn unless_stopping(&self) -> ControlFlow<()> {
        if self.is_stopping() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    }

    /// The event of a transaction that changed this token; none if it is erased.
    pub(crate) fn token_event(&self, id: &TokenId, logged: &Logged) -> Result<Option<api::TokenEvent>> {
        let stated = logged.transaction.as_ref().and_then(|transaction| transaction.author().zip(transaction.token()));
        let Some((author, op)) = stated else { return Ok(None) };
        let shown = |address: &AddressHash| self.address_of(address).map(|address| address.to_string());
        let (author, token_id) = (Some(shown(&author.address())?), format!("0x{id}"));
        let what = match op {
            TokenOp::Mint(_) | TokenOp::MintOpened { .. } => {
                TokenEventKind::Transfer { from: None, to: author, token_id }
            }
            TokenOp::Give { to, .. } => {
                TokenEventKind::Transfer { from: author, to: Some(shown(&to.address())?), token_id }
            }
            TokenOp::Burn { .. } => TokenEventKind::Transfer { from: author, to: None, token_id },
            TokenOp::Lend { to, until_us, .. } => {
                TokenEventKind::UpdateUser { user: shown(to)?, expires: until_us.div_ceil(1_000_000), token_id }
            }
        };
        let time = api::time_of(logged.time_us);
        Ok(Some(api::TokenEvent { what, txid: logged.txid.to_string(), block: logged.block, time }))
    }

    /// A transaction, and its signed bytes.
    ///
    /// # Errors
    /// [`Kind::NotFound`]; the ledger cannot be read.
    pub(crate) fn transaction(&self, caller: &Caller, txid: &str) -> Result<api::TransactionDetails> {
        let missing = || Error::new(Kind::NotFound, format!("there is no transaction {txid}"));
        let id: wizefs_ledger::Hash = txid.parse().map_err(|_| missing())?;
        let logged = self.ledger.transaction(&id)?.ok_or_else(missing)?;
        let mut names = Names::new(caller);
        let is_shown = !names.is_withheld(self, &logged)?;
        let shown = logged.transaction.as_ref().filter(|_| is_shown);
        let bytes = shown.map(|transaction| api::hex(&transaction.to_bytes()));
        Ok(api::TransactionDetails { v: api::V, line: names.line(self, &logged)?, bytes })
    }

    /// Heads of at most `n` blocks below the height `before`, newest first.
    ///
    /// # Errors
    /// The ledger cannot be read.
    pub(crate) fn heads(&self, before: Option<u64>, n: u64) -> Result<api::Heads> {
        let next = self.ledger.tip().header.height + 1;
        let end = before.unwrap_or(next).min(next);
        let heights = (end.saturating_sub(n)..end).rev();
        let blocks = heights.filter_map(|height| self.ledger.block(height).map_err(Error::from).transpose());
        Ok(api::Heads { v: api::V, blocks: blocks.map(|block| Ok(log_line::head(&block?))).collect::<Result<_>>()? })
    }
}

fn replayed(progress: wizefs_ledger::Progress) -> api::Replayed {
    api::Replayed { done: progress.done, total: progress.total }
}

/// Check the ledger in `folder`, which no process may have open. This also works if the ledger cannot be opened any more. Reports
/// the progress to `each`.
///
/// # Errors
/// The ledger is in use, or does not exist.
pub(crate) fn integrity_of_folder(folder: &Path, each: &mut dyn FnMut(api::Replayed)) -> Result<api::Integrity> {
    let report = wizefs_ledger::fsck_dir(folder, &mut |progress| {
        each(replayed(progress));
        ControlFlow::Continue(())
    });
    report.map(integrity_of).map_err(|e| errors::store(folder, e))
}

/// Rebuild the parts of the ledger in `folder` that follow from the chain, and check it. No process may have the ledger open.
/// Reports the progress to `each`.
///
/// # Errors
/// [`Kind::LedgerDamaged`] if the damaged part does not follow from the chain; the folder cannot be written.
pub(crate) fn rebuild_folder(folder: &Path, each: &mut dyn FnMut(api::Replayed)) -> Result<api::Integrity> {
    let report = wizefs_ledger::rebuild_dir(folder, &mut |progress| {
        each(replayed(progress));
        ControlFlow::Continue(())
    });
    report.map(integrity_of).map_err(|error| match error {
        wizefs_ledger::RebuildError::Store(error) => errors::store(folder, error),
        damaged => Error::new(Kind::LedgerDamaged, format!("nothing was rebuilt: {damaged}"))
            .hint("restore the folder `ledger` from a copy"),
    })
}

fn integrity_of(report: Report) -> api::Integrity {
    let ok = report.problems.is_empty() && !report.cancelled;
    let problems = report.problems.into_iter();
    api::Integrity {
        v: api::V,
        ok,
        height: report.height,
        transactions: report.transactions,
        erased: report.erased,
        problems: problems.map(problem_of).collect(),
        exit: if ok { 0 } else { crate::error::Kind::Damaged.exit() },
    }
}

fn problem_of(problem: wizefs_ledger::Problem) -> api::Problem {
    let wizefs_ledger::Problem { block, index, problem, derived } = problem;
    api::Problem { block, index, problem, derived }
}

/// Names of buckets and nodes, looked up once per reply, and what its caller may see.
pub(crate) struct Names {
    caller: Caller,
    visibility: Visibility,
    buckets: HashMap<BucketId, Known>,
    /// Addresses of wallets, by their keys.
    authors: HashMap<PublicKey, String>,
    /// Names of the chain's nodes, by the addresses of their wallets. `None` before they were looked up.
    nodes: Option<HashMap<String, String>>,
    actors: Records,
    /// The index of the bucket whose lines get events.
    past: Option<Past>,
    /// By bucket: whether it has mail that the caller may not see.
    withheld: HashMap<BucketId, bool>,
}

/// A bucket's name, and its keys if it is encrypted and unlocked.
type Known = (Option<String>, Option<Arc<BucketKeys>>);

impl Names {
    pub(crate) fn new(caller: &Caller) -> Names {
        Names {
            caller: caller.clone(),
            visibility: Visibility::of(caller),
            buckets: HashMap::new(),
            authors: HashMap::new(),
            nodes: None,
            actors: Records::default(),
            past: None,
            withheld: HashMap::new(),
        }
    }

    /// Whether the account of the caller, if it has one, may see a transaction.
    pub(in crate::node) fn shows(&mut self, node: &Node, logged: &Logged) -> Result<bool> {
        self.visibility.shows(node, logged)
    }

    /// Write the line of a transaction, unless it is hidden. Continues with whether it was written.
    fn write(&mut self, node: &Node, logged: &Logged, lines: &mut Lines) -> Result<ControlFlow<(), bool>> {
        let is_shown = self.shows(node, logged)?;
        let flow = if is_shown { lines.line(&self.entry(node, logged)?) } else { lines.are_read() };
        Ok(flow.map_continue(|()| is_shown))
    }

    /// The line with its actors.
    fn entry(&mut self, node: &Node, logged: &Logged) -> Result<api::LogLine> {
        let transaction = logged.transaction.as_ref();
        let pair = transaction.and_then(|transaction| transaction.pair());
        let of_note = || pair.and_then(api::NoteRecord::parse).map(|note| note.change).filter(|change| *change > 0);
        let change = transaction.and_then(|transaction| transaction.file()).map(|file| file.change).or_else(of_note);
        let record = self.actors.of(&node.attribution, logged)?;
        let by = record.map(|record| record.by.clone()).or_else(|| Some(api::WhoRecord::parse(pair?)?.1));
        let line = self.line(node, logged)?;
        Ok(api::LogLine {
            change,
            by: by.unwrap_or_default(),
            event: self.event(node, logged)?,
            block_time: node.deviating_block_time(logged)?,
            ..line
        })
    }

    fn event(&self, node: &Node, logged: &Logged) -> Result<Option<api::DocumentEvent>> {
        let change = logged.transaction.as_ref().and_then(|transaction| transaction.file());
        let (Some(past), Some(change)) = (&self.past, change) else { return Ok(None) };
        let Some(index) = logged.index.filter(|index| *index < past.end()) else { return Ok(None) };
        Documents::new(&node.ledger, past, node.unlocked_keys(&past.bucket()).as_deref()).event(index, change)
    }

    pub(crate) fn line(&mut self, node: &Node, logged: &Logged) -> Result<api::LogLine> {
        let (bucket, keys) = match log_line::bucket_id(logged) {
            Some(id) => self.known(node, id)?,
            None => (None, None),
        };
        let mut line = match keys {
            _ if self.is_withheld(node, logged)? => log_line::without_names(log_line::line(logged, bucket)),
            Some(keys) => log_line::line(&opened_transaction(&keys, logged), bucket),
            None => log_line::line(logged, bucket),
        };
        self.add_from_state(node, logged, &mut line)?;
        let own = node.wallet.address().to_string();
        line.wallet = (line.author.as_deref() == Some(own.as_str())).then(|| wallets::DEFAULT.to_owned());
        line.node = line.author.as_ref().and_then(|author| self.node_of(node, author));
        Ok(line)
    }

    /// Whether the paths of a transaction are the names of contacts, and the caller may not know those.
    pub(crate) fn is_withheld(&mut self, node: &Node, logged: &Logged) -> Result<bool> {
        let Some(id) = log_line::bucket_id(logged) else { return Ok(false) };
        if let Some(is_withheld) = self.withheld.get(&id) {
            return Ok(*is_withheld);
        }
        let is_withheld =
            self.caller.is_kept_from_mail() && node.ledger.bucket(&id)?.is_some_and(|bucket| node.was_mail(&bucket));
        self.withheld.insert(id, is_withheld);
        Ok(is_withheld)
    }

    /// Add what the transaction alone does not say: the wallet of its key, and whether a change of a token or a key took effect.
    fn add_from_state(&mut self, node: &Node, logged: &Logged, line: &mut api::LogLine) -> Result<()> {
        let Some(transaction) = &logged.transaction else { return Ok(()) };
        if let Some(key) = transaction.author() {
            line.author = Some(match self.authors.entry(*key) {
                Entry::Occupied(known) => known.get().clone(),
                Entry::Vacant(new) => new.insert(node.address_of(&key.address())?.to_string()).clone(),
            });
        }
        match transaction.body() {
            Some(Body::Token(_)) => {
                if let Some(id) = node.ledger.token_changed_by(&logged.txid)? {
                    (line.sha256, line.token) = (Some(id.to_string()), node.token_event(&id, logged)?);
                }
            }
            Some(Body::Rotate(handover)) if node.has_handover(handover)? => {
                line.rotated = Some(node.address_of(&handover.old.address())?.to_string());
            }
            _ => {}
        }
        Ok(())
    }

    /// Get the name of the machine whose wallet has this address, if the chain has several machines.
    fn node_of(&mut self, node: &Node, address: &str) -> Option<String> {
        let names = self.nodes.get_or_insert_with(|| {
            let nodes = node.ledger.nodes().map(|nodes| nodes.list).filter(|list| list.len() > 1).unwrap_or_default();
            nodes.iter().map(|known| (known.wallet.address().to_string(), known.name.to_string())).collect()
        });
        names.get(address).cloned()
    }

    fn known(&mut self, node: &Node, id: BucketId) -> Result<Known> {
        if let Some(known) = self.buckets.get(&id) {
            return Ok(known.clone());
        }
        let bucket = node.ledger.bucket(&id)?;
        let name = bucket.map(|bucket| bucket.record.name.to_string());
        let known = (name, node.unlocked_keys(&id));
        self.buckets.insert(id, known.clone());
        Ok(known)
    }
}
