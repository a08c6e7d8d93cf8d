//! Makes the keys and the ledger of a root from the last base of a store and the steps behind it.

use crate::format::{Base, Changes, PackName, StoredPack, decode, encode, step_name};
use crate::small_files::{self, SmallFiles};
use crate::spool::Spool;
use crate::{Store, damaged};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_datadir::root::{Root, format};
use wizefs_datadir::wallets::DEFAULT;
use wizefs_ledger::stake::FinalBlock;
use wizefs_ledger::store::StoreError;
use wizefs_ledger::{Arrival, Ledger, LedgerError, LogKey, OpenOptions, Wallet};

/// The steps that are read at once. Most are tiny, so their requests take the time.
const STEPS_AT_ONCE: usize = 8;
/// The blocks of several steps enter the ledger together, up to about this many bytes, because each write is synced.
const BLOCK_BYTES_AT_ONCE: usize = 4 << 20;

/// What a store has at one step.
pub struct Contents {
    pub base: Base,
    pub packs: BTreeMap<PackName, StoredPack>,
    pub files: SmallFiles,
    /// The numbers of the step with the base, and of the last one that was read.
    pub first: u64,
    pub last: u64,
    pub last_hash: [u8; 32],
    /// The steps that say only who has the store.
    pub claims: Vec<u64>,
    /// Why later steps cannot be used.
    pub gap: Option<String>,
    /// All changes, without the pieces of the chain.
    spool: Spool,
}

/// Gets the bytes that were read since its last call, and may stop the work.
pub type Advance<'a> = &'a dyn Fn(u64) -> Result<()>;

fn failed(error: StoreError) -> Error {
    let kind = match error {
        StoreError::Full => Kind::NoSpace,
        StoreError::Corrupt(_) => Kind::Damaged,
        _ => Kind::Failed,
    };
    Error::new(kind, format!("cannot make the ledger: {error}"))
}

fn invalid(why: impl std::fmt::Display) -> Error {
    damaged(format!("the ledger in the store is not valid: {why}"))
}

fn of_ledger(error: LedgerError) -> Error {
    match error {
        LedgerError::Store(error) => failed(error),
        LedgerError::Full => failed(StoreError::Full),
        error => invalid(error),
    }
}

fn adopt(ledger: &Ledger, blocks: &[Vec<u8>]) -> Result<()> {
    let blocks: Result<Vec<FinalBlock>, _> = blocks.iter().map(|it| borsh::from_slice(it)).collect();
    let blocks = blocks.map_err(invalid)?;
    let last = blocks.last().map_or(0, |block| block.merged.block.header.height);

    // After some valid blocks, only a second call says why the next one is not.
    while ledger.tip().header.height < last {
        let before = ledger.tip().header.height;
        ledger.adopt_saved(&blocks).map_err(of_ledger)?;
        if ledger.tip().header.height == before {
            return Err(invalid(format!("no block follows block {before}")));
        }
    }
    Ok(())
}

impl Contents {
    /// Read the newest base that is intact, and the steps behind it. Its chain goes into the `ledger` folder of `root`.
    ///
    /// # Errors
    /// [`Kind::Damaged`] if there is no such base.
    pub fn newest(store: &Store, steps: &BTreeSet<u64>, root: &Root, advance: Advance<'_>) -> Result<Contents> {
        let last = steps.last().copied().unwrap_or_default();
        let mut damage: Option<Error> = None;
        let mut end = u64::MAX;

        while let Some(step) = store.last_readable(steps.range(..end).copied())? {
            match Contents::read(store, (step.first, last), root, advance) {
                Err(error) if error.kind == Kind::Damaged => damage = damage.or(Some(error)),
                read => return read,
            }
            end = step.first.min(step.number);
        }
        Err(damage.unwrap_or_else(|| damaged("no step in the store can be read".to_owned())))
    }

    /// As [`Contents::newest`], with the steps from `first` to `last`.
    pub fn read(store: &Store, (first, last): (u64, u64), root: &Root, advance: Advance<'_>) -> Result<Contents> {
        let (step, last_hash) = store.step(first)?;
        let base = step.base.ok_or_else(|| damaged(format!("{} in the store has no base", step_name(first))))?;
        // An earlier try may have left a part of it. If that stays, the arrival below fails.
        drop(std::fs::remove_dir_all(root.ledger()));
        root.create()?;
        let mut contents = Contents {
            base: base.clone(),
            packs: BTreeMap::new(),
            files: SmallFiles::new(),
            first,
            last: first,
            last_hash,
            claims: Vec::new(),
            gap: None,
            spool: Spool::new(root.path())?,
        };

        let arrival = Arrival::begin(&root.ledger()).map_err(failed)?;
        for (name, part) in base.objects() {
            let mut changes: Changes = decode(&store.get_either(&name, &part.hash)?)?;
            std::mem::take(&mut changes.chain).iter().try_for_each(|piece| arrival.take(piece)).map_err(failed)?;
            contents.apply(&changes)?;
            advance(part.size)?;
        }
        arrival.finish(&[]).map_err(failed)?;

        match contents.read_steps(store, last, advance) {
            Err(error) if error.kind == Kind::Damaged => contents.gap = Some(error.message),
            read => read?,
        }
        Ok(contents)
    }

    fn read_steps(&mut self, store: &Store, last: u64, advance: Advance<'_>) -> Result<()> {
        while self.last < last {
            let numbers: Vec<u64> = (self.last + 1..=last).take(STEPS_AT_ONCE).collect();
            for read in wizefs_runner::parallel::map(STEPS_AT_ONCE, numbers, |number| store.step(number)) {
                let (step, hash) = read?;
                if step.previous != self.last_hash || step.first != self.first {
                    let name = step_name(step.number);
                    return Err(damaged(format!("{name} in the store does not follow the step before it")));
                }

                advance(step.changes.size() as u64)?;
                self.apply(&step.changes)?;
                self.last = step.number;
                self.last_hash = hash;
                self.claims.extend(step.is_claim().then_some(step.number));
            }
        }
        Ok(())
    }

    fn apply(&mut self, changes: &Changes) -> Result<()> {
        self.packs.extend(changes.packs.iter().cloned());
        for name in &changes.dropped {
            self.packs.remove(name);
        }
        for (path, file) in &changes.files {
            self.files.remove(path);
            self.files.extend(file.clone().map(|file| (path.clone(), file)));
        }
        self.spool.push(&encode(changes)?)
    }

    /// All changes, in their order.
    pub fn changes(&self) -> impl Iterator<Item = Result<Changes>> {
        self.spool.objects().map(|object| decode(&object?))
    }

    /// Write the keys into `root`, add the blocks to its ledger, and check all of that.
    ///
    /// # Errors
    /// [`Kind::Damaged`] if the ledger is not valid; [`Kind::ConfigParse`] if its format is newer.
    pub fn open_ledger(&self, root: &Root, advance: Advance<'_>) -> Result<Ledger> {
        if let Some(file) = self.files.get(format::FILE) {
            format::expect_known_backup(&file.bytes)?;
        }
        for (path, file) in self.files.iter().filter(|(path, _)| path.starts_with("wallets/")) {
            small_files::write(root, path, file)?;
        }
        let wallet = Wallet::load(&root.wallets().join(DEFAULT)).map_err(invalid)?;
        let options = OpenOptions::new(wallet, LogKey::load(&root.log_key()).map_err(invalid)?);
        let ledger = Ledger::open(&root.ledger(), options).map_err(invalid)?;

        let mut blocks: Vec<Vec<u8>> = Vec::new();
        for changes in self.changes() {
            let changes = changes?;
            if !changes.private.is_empty() {
                ledger.write_local(&changes.private).map_err(of_ledger)?;
            }
            blocks.extend(changes.blocks);
            if blocks.iter().map(Vec::len).sum::<usize>() > BLOCK_BYTES_AT_ONCE {
                adopt(&ledger, &std::mem::take(&mut blocks))?;
            }
            advance(0)?;
        }
        adopt(&ledger, &blocks)?;

        let report = ledger.fsck(&mut |_| advance(0).map_or(ControlFlow::Break(()), ControlFlow::Continue));
        let report = advance(0).and(report.map_err(of_ledger))?;
        report.problems.first().map_or(Ok(ledger), |found| Err(invalid(&found.problem)))
    }
}
