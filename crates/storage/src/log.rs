//! The log of transactions and the check of the chain.

mod events;
pub mod past_proofs;
pub mod proofs;
pub mod search;

use crate::access::{Access, Action, Caller};
use crate::buckets::OpenBuckets;
use crate::buckets::check_times::CheckTimes;
use crate::catalog::Catalog;
use crate::catalog::check_files::Target;
use crate::catalog::conf::bucket_id;
use crate::chain::attribution::Records;
use crate::chain::consensus::Consensus;
use crate::chain::{Chain, open_errors};
use crate::documents::Documents;
use crate::files::Files;
use crate::history::History;
use crate::history::Visibility;
use crate::ledger_paths::{opened_transaction, tree_path};
use crate::notes::Notes;
use crate::services::Storage;
use serde::Deserialize;
use std::collections::HashMap;
use std::collections::hash_map::Entry;
use std::ops::ControlFlow;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::lines::Lines;
use wizefs_api::name::BucketName;
use wizefs_api::{self as api, TokenEventKind, log_line};
use wizefs_datadir::wallets;
use wizefs_fs::BucketPath;
use wizefs_fs::cipher::BucketKeys;
use wizefs_ledger::{
    AddressHash, Body, BucketId, Ledger, LogScope, Logged, Order, Past, PublicKey, Report, TokenId, TokenOp,
};
use wizefs_runner::Runner;

/// Whether to go on after a transaction, and then whether it counts as shown.
type Visited = ControlFlow<(), bool>;

/// How long a follower waits for a block before it checks whether its reader is still there.
const FOLLOW_PATIENCE: Duration = Duration::from_secs(1);

/// Shows the transactions of the ledger, searches them, and proves them.
pub struct Log {
    ledger: Arc<Ledger>,
    runner: Arc<Runner>,
    consensus: Arc<dyn Consensus>,
    chain: Arc<Chain>,
    catalog: Arc<Catalog>,
    buckets: Arc<OpenBuckets>,
    check_times: Arc<CheckTimes>,
    access: Arc<Access>,
    files: Arc<Files>,
    history: Arc<History>,
    notes: Arc<Notes>,
}

impl Log {
    pub(crate) fn new(storage: &Storage, files: &Arc<Files>, history: &Arc<History>, notes: &Arc<Notes>) -> Arc<Log> {
        Arc::new(Log {
            ledger: Arc::clone(&storage.ledger),
            runner: Arc::clone(&storage.runner),
            consensus: Arc::clone(&storage.consensus),
            chain: Arc::clone(&storage.chain),
            catalog: Arc::clone(&storage.catalog),
            buckets: Arc::clone(&storage.buckets),
            check_times: Arc::clone(&storage.check_times),
            access: Arc::clone(&storage.access),
            files: Arc::clone(files),
            history: Arc::clone(history),
            notes: Arc::clone(notes),
        })
    }

    /// Write the transactions of the whole chain, a bucket, or a path (through renames) to `lines`. By default, the newest come
    /// first, and pending ones are included. With `from`, only final ones are written, from that position on and the oldest
    /// first. With `follow`, new ones follow as they appear, until the reader goes away. With `has_events`, the lines of a
    /// bucket say what they mean for its documents.
    ///
    /// # Errors
    /// [`wizefs_api::error::Kind::BucketUnknown`]; the ledger cannot be read.
    pub fn log(
        &self,
        caller: &Caller,
        scope: Option<(&BucketName, &BucketPath)>,
        (query, has_events): (LogQuery, bool),
        lines: &mut Lines,
    ) -> Result<()> {
        scope.map_or(Ok(()), |(name, path)| self.access.check_access(caller, name, path, Action::Look))?;
        let history = self.history_of(scope)?;
        let mut names = Names::new(caller);
        if has_events && let LogScope::Bucket(id) | LogScope::Path(id, _) = &history {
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
        let from = if self.chain.may_show_pending()? { None } else { self.ledger.size().checked_sub(1) };
        self.visit_lines(&history, Order::NewestFirst, from, query.n, lines, &mut |logged, lines| {
            names.write(self, &logged, lines)
        })
    }

    fn follow(&self, history: &LogScope, query: LogQuery, names: &mut Names, lines: &mut Lines) -> Result<()> {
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
                    let is_shown = names.shows(&self.history, &logged)?;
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
            if lines.flush().is_break() || self.runner.is_stopping() || !query.follow {
                return Ok(());
            }
            blocks = self.chain.sealer.wait_for_block(blocks, FOLLOW_PATIENCE);
        }
    }

    /// Pass the transactions of a history to `each`, until it has counted `n` or breaks, the reader is gone or the node stops.
    fn visit_lines(
        &self,
        history: &LogScope,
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
        history: &LogScope,
        (order, from): (Order, Option<u64>),
        n: usize,
        visit: &mut dyn FnMut(Option<Logged>) -> ControlFlow<()>,
    ) -> Result<()> {
        let is_forward = order == Order::OldestFirst;
        let size = self.ledger.size();
        let positions =
            if is_forward { from.unwrap_or(0)..size } else { 0..from.map_or(size, |from| from.saturating_add(1)) };
        // The next note is the last one.
        let mut notes = self.notes.in_history(history, positions, n)?;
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
    pub fn block(&self, caller: &Caller, which: Option<&str>) -> Result<api::Block> {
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
        let sealer = self.chain.address_of(&header.sealer.address())?.to_string();
        Ok(api::Block {
            v: api::V,
            height: header.height,
            hash: block.hash().to_string(),
            previous: header.previous.to_string(),
            time: api::time_of(header.time_us),
            node: names.node_of(&self.ledger, &sealer),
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

    fn history_of(&self, scope: Option<(&BucketName, &BucketPath)>) -> Result<LogScope> {
        let Some((name, path)) = scope else { return Ok(LogScope::All) };
        // Opening the bucket records what a killed node left. If it cannot be opened, the ledger still has all the rest.
        let (id, path) = match self.buckets.bucket(name) {
            Ok(bucket) => (bucket.id, bucket.tree_path(path)?),
            Err(locked) if locked.kind == Kind::Passphrase => return Err(locked),
            Err(absent) if absent.kind == Kind::BucketUnknown => {
                match self.ledger.bucket_named(name.as_str())? {
                    // Without the keys, the name of a path in the ledger is unknown.
                    Some(known) if path.is_root() || !self.catalog.is_encrypted(&known.id)? => {
                        (known.id, tree_path(path)?)
                    }
                    _ => return Err(absent),
                }
            }
            Err(_) => (bucket_id(&self.catalog.conf(name)?)?, tree_path(path)?),
        };
        Ok(if path.is_root() { LogScope::Bucket(id) } else { LogScope::Path(id, path) })
    }

    /// Check the chain from genesis, and report the progress to `each`.
    ///
    /// # Errors
    /// The check itself failed. Problems that it finds are in the reply.
    pub fn integrity(&self, each: &mut dyn FnMut(api::Replayed) -> ControlFlow<()>) -> Result<api::Integrity> {
        let report = self.ledger.fsck(&mut |progress| {
            each(replayed(progress))?;
            self.unless_stopping()
        });
        let report = report?;
        if !report.cancelled {
            self.check_times.note(&Target::Ledger);
        }
        Ok(integrity_of(report))
    }

    fn unless_stopping(&self) -> ControlFlow<()> {
        if self.runner.is_stopping() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    }

    /// The event of a transaction that changed this token; none if it is erased.
    pub fn token_event(&self, id: &TokenId, logged: &Logged) -> Result<Option<api::TokenEvent>> {
        let stated = logged.transaction.as_ref().and_then(|transaction| transaction.author().zip(transaction.token()));
        let Some((author, op)) = stated else { return Ok(None) };
        let shown = |address: &AddressHash| self.chain.address_of(address).map(|address| address.to_string());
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
    pub fn transaction(&self, caller: &Caller, txid: &str) -> Result<api::TransactionDetails> {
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
    pub fn heads(&self, before: Option<u64>, n: u64) -> Result<api::Heads> {
        let next = self.ledger.tip().header.height + 1;
        let end = before.unwrap_or(next).min(next);
        let heights = (end.saturating_sub(n)..end).rev();
        let blocks = heights.filter_map(|height| self.ledger.block(height).map_err(Error::from).transpose());
        Ok(api::Heads { v: api::V, blocks: blocks.map(|block| Ok(log_line::head(&block?))).collect::<Result<_>>()? })
    }
}

/// Which part of the log to return.
#[derive(Debug, Clone, Copy, Default, Deserialize, utoipa::IntoParams)]
#[serde(default)]
pub struct LogQuery {
    /// Return at most this many transactions, the newest ones.
    pub n: Option<usize>,
    /// Print the oldest first, and then new ones as they appear.
    pub follow: bool,
    /// Begin at this position in the log: only final transactions, the oldest first.
    pub from: Option<u64>,
    /// Newest first, only final ones, before this position in the log.
    pub before: Option<u64>,
}

fn replayed(progress: wizefs_ledger::Progress) -> api::Replayed {
    api::Replayed { done: progress.done, total: progress.total }
}

/// Check the ledger in `folder`, which no process may have open. This also works if the ledger cannot be opened any more. Reports
/// the progress to `each`.
///
/// # Errors
/// The ledger is in use, or does not exist.
pub fn integrity_of_folder(folder: &Path, each: &mut dyn FnMut(api::Replayed)) -> Result<api::Integrity> {
    let report = wizefs_ledger::fsck_dir(folder, &mut |progress| {
        each(replayed(progress));
        ControlFlow::Continue(())
    });
    report.map(integrity_of).map_err(|e| open_errors::store(folder, e))
}

/// Rebuild the parts of the ledger in `folder` that follow from the chain, and check it. No process may have the ledger open.
/// Reports the progress to `each`.
///
/// # Errors
/// [`Kind::LedgerDamaged`] if the damaged part does not follow from the chain; the folder cannot be written.
pub fn rebuild_folder(folder: &Path, each: &mut dyn FnMut(api::Replayed)) -> Result<api::Integrity> {
    let report = wizefs_ledger::rebuild_dir(folder, &mut |progress| {
        each(replayed(progress));
        ControlFlow::Continue(())
    });
    report.map(integrity_of).map_err(|error| match error {
        wizefs_ledger::RebuildError::Store(error) => open_errors::store(folder, error),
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
        exit: if ok { 0 } else { wizefs_api::error::Kind::Damaged.exit() },
    }
}

fn problem_of(problem: wizefs_ledger::Problem) -> api::Problem {
    let wizefs_ledger::Problem { block, index, problem, derived } = problem;
    api::Problem { block, index, problem, derived }
}

/// Names of buckets and nodes, looked up once per reply, and what its caller may see.
pub struct Names {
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
    pub fn new(caller: &Caller) -> Names {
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
    fn shows(&mut self, history: &History, logged: &Logged) -> Result<bool> {
        self.visibility.shows(history, logged)
    }

    /// Write the line of a transaction, unless it is hidden. Continues with whether it was written.
    fn write(&mut self, log: &Log, logged: &Logged, lines: &mut Lines) -> Result<ControlFlow<(), bool>> {
        let is_shown = self.shows(&log.history, logged)?;
        let flow = if is_shown { lines.line(&self.entry(log, logged)?) } else { lines.are_read() };
        Ok(flow.map_continue(|()| is_shown))
    }

    /// The line with its actors.
    fn entry(&mut self, log: &Log, logged: &Logged) -> Result<api::LogLine> {
        let transaction = logged.transaction.as_ref();
        let pair = transaction.and_then(|transaction| transaction.pair());
        let of_note = || pair.and_then(api::NoteRecord::parse).map(|note| note.change).filter(|change| *change > 0);
        let change = transaction.and_then(|transaction| transaction.file()).map(|file| file.change).or_else(of_note);
        let record = self.actors.of(&log.ledger, logged)?;
        let by = record.map(|record| record.by.clone()).or_else(|| Some(api::WhoRecord::parse(pair?)?.1));
        let line = self.line(log, logged)?;
        Ok(api::LogLine {
            change,
            by: by.unwrap_or_default(),
            event: self.event(log, logged)?,
            block_time: log.chain.deviating_block_time(logged)?,
            ..line
        })
    }

    fn event(&self, log: &Log, logged: &Logged) -> Result<Option<api::DocumentEvent>> {
        let change = logged.transaction.as_ref().and_then(|transaction| transaction.file());
        let (Some(past), Some(change)) = (&self.past, change) else { return Ok(None) };
        let Some(index) = logged.index.filter(|index| *index < past.end()) else { return Ok(None) };
        Documents::new(&log.ledger, past, log.buckets.unlocked_keys(&past.bucket()).as_deref()).event(index, change)
    }

    pub fn line(&mut self, log: &Log, logged: &Logged) -> Result<api::LogLine> {
        let (bucket, keys) = match log_line::bucket_id(logged) {
            Some(id) => self.known(log, id)?,
            None => (None, None),
        };
        let mut line = match keys {
            _ if self.is_withheld(log, logged)? => log_line::without_names(log_line::line(logged, bucket)),
            Some(keys) => log_line::line(&opened_transaction(&keys, logged), bucket),
            None => log_line::line(logged, bucket),
        };
        self.add_from_state(log, logged, &mut line)?;
        let own = log.ledger.own().address().to_string();
        line.wallet = (line.author.as_deref() == Some(own.as_str())).then(|| wallets::DEFAULT.to_owned());
        line.node = line.author.as_ref().and_then(|author| self.node_of(&log.ledger, author));
        Ok(line)
    }

    /// Whether the paths of a transaction are the names of contacts, and the caller may not know those.
    pub fn is_withheld(&mut self, log: &Log, logged: &Logged) -> Result<bool> {
        let Some(id) = log_line::bucket_id(logged) else { return Ok(false) };
        if let Some(is_withheld) = self.withheld.get(&id) {
            return Ok(*is_withheld);
        }
        let is_withheld = self.caller.is_kept_from_mail()
            && log.ledger.bucket(&id)?.is_some_and(|bucket| log.catalog.was_mail(&bucket));
        self.withheld.insert(id, is_withheld);
        Ok(is_withheld)
    }

    /// Add what the transaction alone does not say: the wallet of its key, and whether a change of a token or a key took effect.
    fn add_from_state(&mut self, log: &Log, logged: &Logged, line: &mut api::LogLine) -> Result<()> {
        let Some(transaction) = &logged.transaction else { return Ok(()) };
        if let Some(key) = transaction.author() {
            line.author = Some(match self.authors.entry(*key) {
                Entry::Occupied(known) => known.get().clone(),
                Entry::Vacant(new) => new.insert(log.chain.address_of(&key.address())?.to_string()).clone(),
            });
        }
        match transaction.body() {
            Some(Body::Token(_)) => {
                if let Some(id) = log.ledger.token_changed_by(&logged.txid)? {
                    (line.sha256, line.token) = (Some(id.to_string()), log.token_event(&id, logged)?);
                }
            }
            Some(Body::Rotate(handover)) if log.chain.has_handover(handover)? => {
                line.rotated = Some(log.chain.address_of(&handover.old.address())?.to_string());
            }
            _ => {}
        }
        Ok(())
    }

    /// Get the name of the machine whose wallet has this address, if the chain has several machines.
    fn node_of(&mut self, ledger: &Ledger, address: &str) -> Option<String> {
        let names = self.nodes.get_or_insert_with(|| {
            let nodes = ledger.nodes().map(|nodes| nodes.list).filter(|list| list.len() > 1).unwrap_or_default();
            nodes.iter().map(|known| (known.wallet.address().to_string(), known.name.to_string())).collect()
        });
        names.get(address).cloned()
    }

    fn known(&mut self, log: &Log, id: BucketId) -> Result<Known> {
        if let Some(known) = self.buckets.get(&id) {
            return Ok(known.clone());
        }
        let bucket = log.ledger.bucket(&id)?;
        let name = bucket.map(|bucket| bucket.record.name.to_string());
        let known = (name, log.buckets.unlocked_keys(&id));
        self.buckets.insert(id, known.clone());
        Ok(known)
    }
}
