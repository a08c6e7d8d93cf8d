//! Checks the excerpt of a package: that it is part of the signed log, its signatures, and the statements of its witnesses.

use super::Package;
use crate::error::Result;
use crate::package::excerpt::{FIRST_LINE, Line, Log, MAX_LINE};
use crate::package::times::{Judged, Statement};
use crate::package::{LOG, invalid};
use crate::parallel::{THREADS, try_map};
use crate::proof_check;
use sha2::{Digest, Sha256};
use std::collections::{HashMap, HashSet};
use wizefs_ledger::{Checkpoint, Hash, Transaction};

/// Gets the index of an entry, its bytes, and what they say.
type EntryVisitor<'a> = dyn FnMut(u64, &[u8], &Transaction) -> Result<()> + 'a;

/// The statements in an excerpt.
#[derive(Default)]
pub(super) struct Statements {
    pub(super) judged: Vec<Judged>,
    /// The files that repeat them for openssl.
    pub(super) files: Vec<String>,
}

fn decode(index: u64, bytes: &[u8]) -> Result<Transaction> {
    Transaction::from_bytes(bytes).map_err(|why| invalid(format!("entry {index} in {LOG} is {why}")))
}

impl Package<'_> {
    /// Pass each line to `each`, with the index at which it begins.
    fn excerpt(&self, each: &mut dyn FnMut(u64, Line) -> Result<()>) -> Result<()> {
        let malformed = || invalid(format!("{LOG} is malformed"));
        let mut next = None;
        self.lines(LOG, MAX_LINE, &mut |text| {
            let Some(index) = next else {
                next = Some(0_u64);
                return if text == FIRST_LINE.as_bytes() { Ok(()) } else { Err(malformed()) };
            };
            let line = Line::parse(text).ok_or_else(malformed)?;
            next =
                Some(index.checked_add(if let Line::Skip(count, _) = line { count } else { 1 }).ok_or_else(malformed)?);
            each(index, line)
        })
    }

    pub(super) fn entries(&self, each: &mut EntryVisitor<'_>) -> Result<()> {
        self.excerpt(&mut |index, line| match line {
            Line::Entry(bytes) => each(index, &bytes, &decode(index, &bytes)?),
            Line::Skip(..) => Ok(()),
        })
    }

    /// Check that the excerpt is part of the log `signed`, and judge its statements.
    pub(super) fn check_log(&self, signed: &Checkpoint, chain: &Hash) -> Result<Statements> {
        // A statement comes after the log that it is about.
        let mut roots: HashMap<u64, Option<Hash>> = HashMap::new();
        self.entries(&mut |index, _, transaction| {
            roots.extend(Statement::of(index, transaction)?.map(|statement| (statement.size, None)));
            Ok(())
        })?;
        let at = |size: u64, root: Option<Hash>| root.map(|root| Checkpoint { size, root, ..signed.clone() });
        let (mut log, mut statements, mut seen) = (Log::default(), Statements::default(), HashSet::new());
        self.excerpt(&mut |index, line| {
            match line {
                Line::Skip(count, hash) => log.append(count, hash)?,
                Line::Entry(bytes) => {
                    if let Some(statement) = Statement::of(index, &decode(index, &bytes)?)? {
                        let is_new = seen.insert((statement.name.to_owned(), statement.size));
                        let confirmed =
                            at(statement.size, roots.get(&statement.size).copied().flatten()).filter(|_| is_new);
                        let misplaced = || invalid(format!("the statement in entry {index} does not fit {LOG}"));
                        self.judge(&statement, &confirmed.ok_or_else(misplaced)?, &mut statements)?;
                    }
                    log.append(1, Transaction::id(&bytes))?;
                }
            }
            roots.entry(log.size).and_modify(|root| *root = log.root());
            Ok(())
        })?;
        self.check_growth(&at(log.size, log.root()).ok_or_else(|| invalid(format!("{LOG} is empty")))?, signed)?;
        self.check_signatures(chain).map(|()| statements)
    }

    fn judge(&self, statement: &Statement<'_>, confirmed: &Checkpoint, statements: &mut Statements) -> Result<()> {
        let said = proof_check::judge(confirmed, statement.bytes, self.policy, self.roots)?;
        for (name, bytes) in statement.files(confirmed) {
            self.expect_derived(&name, &Sha256::digest(bytes).into())?;
            statements.files.push(name);
        }
        statements.judged.push(Judged { name: statement.name.to_owned(), size: statement.size, said });
        Ok(())
    }

    /// Each processor reads all entries, and checks its share, because a signature takes far longer than reading.
    fn check_signatures(&self, chain: &Hash) -> Result<()> {
        let shares = *THREADS;
        try_map(*THREADS, 0..shares, |share| -> Result<()> {
            let mut turns = (0..shares).cycle();
            self.entries(&mut |index, bytes, transaction| {
                if turns.next() != Some(share) {
                    return Ok(());
                }
                (self.progress)(bytes.len() as u64);
                let holds =
                    transaction.chain == *chain && transaction.author().is_some() && transaction.signature_holds(bytes);
                if holds { Ok(()) } else { Err(invalid(format!("entry {index} in {LOG} is not signed for this log"))) }
            })
        })?;
        Ok(())
    }
}
