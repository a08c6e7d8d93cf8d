//! Makes the keys and the ledger of a root from the last base of a store and the steps behind it.

use super::format::{Base, Changes, PackName, Step, StoredPack, decode, encode, step_name};
use super::small_files::{self, SmallFiles};
use super::spool::Spool;
use super::{Store, damaged};
use crate::error::{Error, Kind, Result};
use crate::root::Root;
use std::collections::BTreeMap;
use std::ops::ControlFlow;
use wizefs_ledger::stake::FinalBlock;
use wizefs_ledger::store::StoreError;
use wizefs_ledger::{Arrival, Ledger, LedgerError, LogKey, OpenOptions, Wallet};

/// What a store has at one step.
pub(crate) struct Contents {
    pub(crate) base: Base,
    pub(crate) packs: BTreeMap<PackName, StoredPack>,
    pub(crate) files: SmallFiles,
    /// The hash of the last step that was read.
    pub(crate) last_hash: [u8; 32],
    /// The steps that say only who has the store.
    pub(crate) claims: Vec<u64>,
    /// Why later steps cannot be used.
    pub(crate) gap: Option<String>,
    /// All changes, without the pieces of the chain.
    spool: Spool,
}

/// Gets the bytes that were read since its last call, and may stop the work.
pub(crate) type Advance<'a> = &'a dyn Fn(u64) -> Result<()>;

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

impl Contents {
    /// Read the steps from `first` to `last`. The chain of the base goes into the empty `ledger` folder of `root`.
    ///
    /// # Errors
    /// [`Kind::Damaged`] if the base cannot be read.
    pub(crate) fn read(
        store: &Store,
        (first, last): (u64, u64),
        root: &Root,
        advance: Advance<'_>,
    ) -> Result<Contents> {
        let (step, last_hash) = store.step(first)?;
        let base = step.base.ok_or_else(|| damaged(format!("{} in the store has no base", step_name(first))))?;
        let (packs, files, spool) = (BTreeMap::new(), SmallFiles::new(), Spool::new(root.path())?);
        let mut contents =
            Contents { base: base.clone(), packs, files, last_hash, claims: Vec::new(), gap: None, spool };
        let arrival = Arrival::begin(&root.ledger()).map_err(failed)?;
        for (name, part) in base.objects() {
            let mut changes: Changes = decode(&store.get_exact(&name, &part.hash)?)?;
            std::mem::take(&mut changes.chain).iter().try_for_each(|piece| arrival.take(piece)).map_err(failed)?;
            contents.apply(&changes)?;
            advance(part.size)?;
        }
        arrival.finish(&[]).map_err(failed)?;
        for number in first + 1..=last {
            match contents.next_step(store, number) {
                Ok(step) => advance(step.changes.size() as u64).and_then(|()| contents.apply(&step.changes))?,
                Err(error) if error.kind == Kind::Damaged => {
                    return Ok(Contents { gap: Some(error.message), ..contents });
                }
                Err(error) => return Err(error),
            }
        }
        Ok(contents)
    }

    fn next_step(&mut self, store: &Store, number: u64) -> Result<Step> {
        let (step, hash) = store.step(number)?;
        if step.previous != self.last_hash || step.base.is_some() {
            return Err(damaged(format!("{} in the store does not follow the step before it", step_name(number))));
        }
        self.last_hash = hash;
        self.claims.extend(step.is_claim().then_some(number));
        Ok(step)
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
    pub(crate) fn changes(&self) -> impl Iterator<Item = Result<Changes>> {
        self.spool.objects().map(|object| decode(&object?))
    }

    /// Write the keys into `root`, add the blocks to its ledger, and check all of that.
    ///
    /// # Errors
    /// [`Kind::Damaged`] if the ledger is not valid.
    pub(crate) fn open_ledger(&self, root: &Root, advance: Advance<'_>) -> Result<Ledger> {
        for (path, file) in self.files.iter().filter(|(path, _)| path.starts_with("wallets/")) {
            small_files::write(root, path, file)?;
        }
        let wallet = Wallet::load(&root.wallets().join(crate::wallets::DEFAULT)).map_err(invalid)?;
        let options = OpenOptions::new(wallet, LogKey::load(&root.log_key()).map_err(invalid)?);
        let ledger = Ledger::open(&root.ledger(), options).map_err(invalid)?;
        let of_ledger = |error: LedgerError| match error {
            LedgerError::Store(error) => failed(error),
            LedgerError::Full => failed(StoreError::Full),
            error => invalid(error),
        };
        for changes in self.changes() {
            let blocks: Result<Vec<FinalBlock>, _> = changes?.blocks.iter().map(|it| borsh::from_slice(it)).collect();
            let blocks = blocks.map_err(invalid)?;
            let Some(last) = blocks.last().map(|block| block.merged.block.header.height) else { continue };
            // After some valid blocks, only a second call says why the next one is not.
            while ledger.tip().header.height < last {
                let before = ledger.tip().header.height;
                ledger.adopt_saved(&blocks).map_err(of_ledger)?;
                if ledger.tip().header.height == before {
                    return Err(invalid(format!("no block follows block {before}")));
                }
            }
            advance(0)?;
        }
        let report = ledger.fsck(&mut |_| advance(0).map_or(ControlFlow::Break(()), ControlFlow::Continue));
        let report = advance(0).and(report.map_err(of_ledger))?;
        report.problems.first().map_or(Ok(ledger), |found| Err(invalid(&found.problem)))
    }
}
