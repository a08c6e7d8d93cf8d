//! Finds the bucket, and the position in its history, that a name and a WHEN mean.

use super::{History, PastTree};
use crate::access::Caller;
use crate::buckets::OpenBuckets;
use crate::buckets::encryption::is_here;
use crate::buckets::waiting::record;
use crate::chain::{has_pending, ledger_with_pending};
use crate::documents::put_in;
use crate::repositories::unwatched;
use crate::snapshots::Snapshots;
use std::ops::ControlFlow;
use std::sync::Arc;
use wizefs_api::clock::MINUTE;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_api::when::When;
use wizefs_api::{self as api, time_of};
use wizefs_fs::{BucketPath, Level};
use wizefs_ledger::{Block, BucketId, Ledger, Lifetime, Logged, Past, TxId};

pub(super) type Progress<'a> = dyn FnMut(api::Progress) -> ControlFlow<()> + 'a;

/// What must be final before a question is answered that may concern the present.
#[derive(Debug, Clone, Copy)]
pub enum Scope<'a> {
    /// The finished saves at or below a path. Open files elsewhere cost nothing.
    Saves(&'a BucketPath),
    /// The whole bucket, with its open files.
    Snapshot,
}

impl<'a> Scope<'a> {
    /// A question about one path starts no snapshot.
    pub fn of(path: &'a BucketPath) -> Scope<'a> {
        if path.is_root() { Scope::Snapshot } else { Scope::Saves(path) }
    }

    pub(crate) fn make_final(self, buckets: &OpenBuckets, name: &BucketName) -> Result<()> {
        match self {
            Scope::Saves(path) => buckets.make_final(name, path, Level::Saves),
            Scope::Snapshot => record(buckets, name),
        }
    }
}

/// What happens to the changes that cannot become final for now.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Pending {
    /// They are part of the past.
    Included,
    /// The history ends before them.
    LeftOut,
    /// A moment that has any is refused, because the tree is proved, or outlives the next block.
    Refused,
}

/// The bucket that had this name at WHEN, without keys.
pub(super) fn locate(
    history: &History,
    caller: &Caller,
    (name, scope): (&BucketName, Scope<'_>),
    (when, pending): (&str, Pending),
    progress: &mut Progress<'_>,
) -> Result<PastTree> {
    let when = When::parse(when)?;
    let mut find = |pending: Pending| {
        let ledger = if pending == Pending::LeftOut {
            Arc::clone(&history.ledger)
        } else {
            ledger_with_pending(&history.chain)?
        };
        Search { history, caller, ledger: &ledger, name, progress }.find(&when)
    };

    let tree = match &when {
        When::Now => scope.make_final(&history.buckets, name).and_then(|()| find(pending))?,
        When::Block(_) => find(pending)?,
        When::Transaction(digits) | When::Before(digits) => {
            if is_pending(&history.ledger, digits)? {
                history.chain.seal_unless_stalled()?;
            }
            find(pending)?
        }
        When::Time(time) => match find(pending)? {
            tree if may_lack_changes(history, &tree, microseconds(*time))? => {
                scope.make_final(&history.buckets, name).and_then(|()| find(pending))?
            }
            tree => tree,
        },
    };

    match pending {
        Pending::Refused if tree.moment.is_pending => Err(not_final(&history.ledger)),
        Pending::Refused if tree.past.end() > history.ledger.size() => find(Pending::LeftOut),
        _ => Ok(tree),
    }
}

fn is_pending(ledger: &Ledger, digits: &str) -> Result<bool> {
    let found = ledger.transactions_beginning(digits)?;
    Ok(found.iter().any(|logged| logged.index.is_none()))
}

fn not_final(ledger: &Ledger) -> Error {
    let block = ledger.tip().header.height;
    let hint = format!("--at {block} is the last final moment; wizefs problems names the cause");
    Error::new(Kind::NotFinal, "that moment has changes that are not final yet").hint(hint)
}

fn microseconds(time: jiff::Timestamp) -> u64 {
    u64::try_from(time.as_microsecond()).unwrap_or(0)
}

/// Whether the tree of a time may still get changes that were not recorded when it was found.
fn may_lack_changes(history: &History, tree: &PastTree, time_us: u64) -> Result<bool> {
    // Those can only follow the last one.
    let last = tree.past.last_before(&history.ledger, tree.past.end())?;
    let is_newest = last < Some(tree.end);
    // Only the next snapshot knows which files were being written then.
    let is_unknown = match tree.snapshots(&history.ledger).latest()? {
        Some(latest) => latest.index < tree.end || latest.time_us <= time_us,
        None => history.repositories.mode(&tree.id) != api::VersionsMode::Off,
    };
    let may_have_changes = history.buckets.open_bucket(&tree.id).is_some() || has_pending(&history.ledger, &tree.id);
    Ok((is_newest || is_unknown) && may_have_changes)
}

/// The same bucket after the transaction with this index.
pub(super) fn after_index(history: &History, tree: &PastTree, index: u64) -> Result<PastTree> {
    let mut search = Search {
        history,
        caller: &tree.caller,
        ledger: tree.ledger(&history.ledger),
        name: &tree.name,
        progress: &mut unwatched,
    };
    let past = search.index(&tree.id)?;
    search.tree_after(past, &search.logged(index)?)
}

/// The same bucket after one of its transactions.
pub(super) fn after_transaction(history: &History, tree: &PastTree, txid: &TxId) -> Result<PastTree> {
    Search {
        history,
        caller: &tree.caller,
        ledger: tree.ledger(&history.ledger),
        name: &tree.name,
        progress: &mut unwatched,
    }
    .after_transaction(&txid.to_string())
}

/// Every bucket that had this name and that the caller may see, and the one that had it last at the end. There is at least one.
pub(super) fn lifetimes(ledger: &Ledger, caller: &Caller, name: &BucketName) -> Result<Vec<Lifetime>> {
    let mut all = ledger.buckets_ever_named(name.as_str())?;
    let may_be_mail = caller.is_kept_from_mail() && crate::catalog::conf::has_mail_name(name);
    let sees_deleted = caller.sees_deleted_buckets() && !may_be_mail;
    all.retain(|lifetime| lifetime.deleted.is_none() || sees_deleted);
    if all.is_empty() {
        return Err(Error::new(Kind::BucketUnknown, format!("no bucket is called {name}")));
    }
    Ok(all)
}

struct Search<'a, 'p> {
    history: &'a History,
    caller: &'a Caller,
    /// That of the node, or its preview.
    ledger: &'a Ledger,
    name: &'a BucketName,
    progress: &'a mut Progress<'p>,
}

impl Search<'_, '_> {
    fn find(&mut self, when: &When) -> Result<PastTree> {
        match when {
            When::Now => self.now(),
            When::Block(height) => self.after_block(*height),
            When::Transaction(digits) => self.after_transaction(digits),
            When::Before(digits) => self.before_transaction(digits),
            When::Time(time) => self.at_time(microseconds(*time)),
        }
    }

    fn now(&mut self) -> Result<PastTree> {
        let past = self.bucket(|_| Ok(true))?;
        self.refuse_namesake(&past)?;
        let last = self.last_before(&past, past.end())?;
        self.tree_until(past, last, u64::MAX)
    }

    /// The moment after the transaction with this index, and after the changes of metadata that followed it until a time.
    fn tree_until(&self, past: Past, index: u64, time_us: u64) -> Result<PastTree> {
        let snapshots = Snapshots::in_past(&self.history.ledger, &past);
        let mut last = index;
        // The first snapshot with this tree stands for the transaction itself.
        let mut next = snapshots.position(index + 1)?.snapshot().map(|first| first.index.max(index) + 1);

        while let Some(start) = next.take()
            && let Some(later) = snapshots.from(start)?
            && later.time_us <= time_us
            && later.index < past.end()
            && self.last_before(&past, later.index)? == index
        {
            last = later.index;
            next = Some(last + 1);
        }
        self.tree_after(past, &self.logged(last)?)
    }

    /// Under stake, a copy outlasts its bucket, and any member may take the name. Its files must not pass for those of the copy.
    fn refuse_namesake(&mut self, present: &Past) -> Result<()> {
        let name = self.name;
        if !self.history.ledger.has_strangers() || is_here(&self.history.catalog, name, &present.bucket()) {
            return Ok(());
        }
        let copied = lifetimes(self.ledger, self.caller, name)?
            .into_iter()
            .find(|lifetime| is_here(&self.history.catalog, name, &lifetime.id));
        let Some(Lifetime { id, deleted: Some(deletion), .. }) = copied else { return Ok(()) };
        let past = self.index(&id)?;
        let text = format!("{name} is another bucket now, and this machine has a copy of the deleted one");
        let hint = format!("add --at {} for the copy, or delete it first", self.last_moment(&past, deletion)?);
        Err(Error::new(Kind::Refused, text).hint(hint))
    }

    fn after_block(&mut self, height: u64) -> Result<PastTree> {
        let Some(Block { header, .. }) = self.history.ledger.block(height)? else {
            let newest = self.history.ledger.tip().header.height;
            let error = Error::new(Kind::Usage, format!("block {height} is in the future: the newest is {newest}"));
            return Err(error.hint("a number is a block; write a date as 2026-03-31, and a span as 2h or 3d"));
        };
        let past = self.bucket(|index| Ok(index < header.log_size))?;
        // After a wrong date, a block is dated later than its changes, and after all that follow.
        let last = self.logged(self.last_before(&past, header.log_size)?)?;
        let is_right = header.time_us <= api::now_us() && self.reads_back(&past, header.time_us, header.log_size)?;
        let moment = api::Moment {
            block: height,
            is_within_block: false,
            time: time_of(if is_right { header.time_us } else { last.time_us }),
            at: height.to_string(),
            may_hide_files: past.may_hide_files(header.log_size),
            ..api::Moment::default()
        };
        self.tree(past, header.log_size, moment)
    }

    fn after_transaction(&mut self, digits: &str) -> Result<PastTree> {
        let (index, logged) = self.final_transaction(digits)?;
        if logged.transaction.is_none() {
            return Err(Error::new(Kind::NotKept, format!("the transaction {digits} is erased")));
        }
        let past = self.bucket(|other| Ok(other <= index))?;
        let mut tree = self.tree_after(past, &logged)?;
        tree.moment.at = logged.txid.to_string();
        tree.put_path = put_in(&tree.id, &logged).map(|put| put.path.clone());
        Ok(tree)
    }

    fn before_transaction(&mut self, digits: &str) -> Result<PastTree> {
        let (index, logged) = self.final_transaction(digits)?;
        let past = self.bucket(|other| Ok(other < index))?;
        let last = self.last_before(&past, index)?;
        self.tree_until(past, last, logged.time_us.saturating_sub(1))
    }

    fn at_time(&mut self, time_us: u64) -> Result<PastTree> {
        let ledger = self.ledger;
        let latest_us = api::now_us().saturating_add(MINUTE.as_secs() * 1_000_000);
        // The clock may have been ahead when the bucket was created. Its changes decide then.
        let past = self.bucket(|index| {
            let Some(logged) = ledger.transaction_at(index)? else { return Ok(false) };
            Ok(logged.time_us <= time_us || logged.time_us > latest_us)
        })?;
        let Some(end) = past.end_at_time(ledger, time_us)? else {
            return Err(self.before(&ledger.transaction(&past.bucket())?.ok_or_else(|| lacking(0))?));
        };

        let jump = past.clock_jump_near(ledger, time_us)?;
        let mut tree = self.tree_until(past, end - 1, time_us)?;
        tree.moment.clock_jump =
            jump.map(|jump| api::ClockJump { from: time_of(jump.from_us), to: time_of(jump.to_us) });
        Ok(tree)
    }

    /// Whether a time means the tree at a position.
    fn reads_back(&self, past: &Past, time_us: u64, end: u64) -> Result<bool> {
        match past.end_at_time(&self.history.ledger, time_us)? {
            Some(meant) => Ok(self.last_before(past, meant)? == self.last_before(past, end)?),
            None => Ok(false),
        }
    }

    /// The transaction that begins with these digits, and its index.
    fn final_transaction(&self, digits: &str) -> Result<(u64, Logged)> {
        let mut found = self.ledger.transactions_beginning(digits)?;
        if found.len() > 1 {
            let error = Error::new(Kind::Usage, format!("{digits} is ambiguous: several transactions begin with it"));
            return Err(error.hint("give more digits; --json prints all of them"));
        }
        if found.first().is_some_and(|logged| logged.index.is_none()) {
            return Err(not_final(&self.history.ledger));
        }
        let Some((index, logged)) = found.pop().and_then(|logged| Some((logged.index?, logged))) else {
            let error = Error::new(Kind::NotFound, format!("there is no transaction {digits}"));
            return Err(error.hint(format!("wizefs versions {}/PATH shows those of a file", self.name)));
        };
        Ok((index, logged))
    }

    /// The past of the bucket that had the name. `is_done` says whether the transaction with an index is before the moment.
    fn bucket(&mut self, is_done: impl Fn(u64) -> Result<bool>) -> Result<Past> {
        let all = lifetimes(self.ledger, self.caller, self.name)?;
        let mut last_deleted: Option<(u64, BucketId)> = None;
        for lifetime in all.iter().rev() {
            if is_done(lifetime.created)? {
                let Some(deletion) = self.deletion_in_force(lifetime, &is_done)? else {
                    return self.index(&lifetime.id);
                };
                last_deleted = last_deleted.max(Some((deletion, lifetime.id)));
            }
        }
        let Some((deletion, id)) = last_deleted else {
            return Err(self.before(&self.logged(all.iter().map(|lifetime| lifetime.created).min().unwrap_or(0))?));
        };
        let past = self.index(&id)?;
        Err(self.deleted(&past, deletion)?)
    }

    /// The index of the deletion because of which a bucket is gone at the moment.
    fn deletion_in_force(&self, lifetime: &Lifetime, is_done: &impl Fn(u64) -> Result<bool>) -> Result<Option<u64>> {
        for absence in self.ledger.absences(&lifetime.id)? {
            if is_done(absence.start)? && !is_done(absence.end)? {
                return Ok(Some(absence.start));
            }
        }
        match lifetime.deleted {
            Some(deletion) if is_done(deletion)? => Ok(Some(deletion)),
            _ => Ok(None),
        }
    }

    /// Bring the index of a bucket's past up to date.
    fn index(&mut self, id: &BucketId) -> Result<Past> {
        let Search { history, ledger, progress, .. } = self;
        let mut report = |done| match history.runner.is_stopping() {
            true => ControlFlow::Break(()),
            false => progress(api::Progress { files: done, bytes: 0 }),
        };
        let past = ledger.past(id, &mut report)?;
        past.ok_or_else(|| Error::new(Kind::Stopping, "reading the history was interrupted"))
    }

    fn before(&self, creation: &Logged) -> Error {
        let (name, block, time) = (self.name, creation.block.unwrap_or_default(), time_of(creation.time_us));
        let error = Error::new(Kind::Usage, format!("that is before {name} was created, in block {block} at {time}"));
        error.hint(format!("wizefs log {name} shows its history"))
    }

    fn deleted(&self, past: &Past, deletion: u64) -> Result<Error> {
        let (name, time) = (self.name, time_of(self.logged(deletion)?.time_us));
        let last = self.last_moment(past, deletion)?;
        let error =
            Error::new(Kind::BucketUnknown, format!("no bucket was called {name} then: it was deleted at {time}"));
        Ok(error.hint(format!("its last state: wizefs list {name} --at {last}")))
    }

    /// The WHEN of the last state of a deleted bucket.
    fn last_moment(&self, past: &Past, deletion: u64) -> Result<String> {
        Ok(self.tree_after(past.clone(), &self.logged(self.last_before(past, deletion)?)?)?.moment.at)
    }

    /// The moment after a final transaction.
    fn tree_after(&self, past: Past, logged: &Logged) -> Result<PastTree> {
        let index = logged.index.unwrap_or_default();
        let header = self.block_of(index)?.header;
        let is_within_block = self.last_before(&past, header.log_size)? > index;
        let last_block = self.history.ledger.tip().header.height;
        let is_pending = header.height > last_block;
        let time = time_of(logged.time_us);
        // The id of a put would mean more than this moment: it also names a version of its file under any later name.
        let at = match is_within_block {
            false if !is_pending => header.height.to_string(),
            _ if self.reads_back(&past, logged.time_us, index + 1)? => time.clone(),
            false => logged.txid.to_string(),
            true => When::Before(self.logged(index + 1)?.txid.to_string()).to_string(),
        };
        let (block, may_hide_files) = (header.height.min(last_block), past.may_hide_files(index + 1));
        let moment = api::Moment { block, is_within_block, is_pending, time, at, may_hide_files, ..Default::default() };
        self.tree(past, index + 1, moment)
    }

    fn tree(&self, past: Past, end: u64, mut moment: api::Moment) -> Result<PastTree> {
        let snapshots = Snapshots::in_past(&self.history.ledger, &past);
        let position = snapshots.position(end)?;
        moment.has_existed = snapshots.has_existed(&position)?;
        if let Some(nearest) = position.snapshot().or(position.before.as_ref()) {
            let mut snapshot = snapshots.describe(&self.history.buckets, self.name, nearest)?;
            snapshot.unsure.retain(|_| !self.caller.has_account());
            moment.snapshot = Some(snapshot);
        }

        if let Some(last) = past.last_before(&self.history.ledger, end)? {
            moment.block_time = self.history.chain.deviating_block_time(&self.logged(last)?)?;
        }

        let second = moment.time.parse().map_or(0, |time: jiff::Timestamp| time.as_second().unsigned_abs());
        let last_us = second * 1_000_000 + 999_999;
        moment.needs_fraction = last_us >= api::now_us() || !self.reads_back(&past, last_us, end)?;

        Ok(PastTree {
            caller: self.caller.clone(),
            name: self.name.clone(),
            id: past.bucket(),
            past,
            end,
            moment,
            keys: None,
            put_path: None,
            follow: super::former_name::Follow::Never,
            former: None,
        })
    }

    /// The index of the bucket's last transaction before a position that is after its creation.
    fn last_before(&self, past: &Past, end: u64) -> Result<u64> {
        past.last_before(&self.history.ledger, end)?.ok_or_else(|| lacking(end))
    }

    fn logged(&self, index: u64) -> Result<Logged> {
        self.ledger.transaction_at(index)?.ok_or_else(|| lacking(index))
    }

    fn block_of(&self, index: u64) -> Result<Block> {
        self.ledger.block_of(index)?.ok_or_else(|| lacking(index))
    }
}

fn lacking(index: u64) -> Error {
    Error::new(Kind::LedgerDamaged, format!("the ledger lacks a transaction near index {index}"))
}
