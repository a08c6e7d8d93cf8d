//! Checks the excerpt of a package: that it is part of the signed log, its signatures, and the statements of its witnesses.

use super::Package;
use super::statements::{DatedNote, Statements};
use crate::package::excerpt::{Date, DateKind, FIRST_LINE, FIRST_LINE_OF_FORMAT_1, Line, Log, MAX_LINE};
use crate::package::times::{Dated, Judged, Statement};
use crate::package::{Format, GROWTH, LOG, invalid};
use crate::proof_check::{self, Dates};
use sha2::{Digest, Sha256};
use std::collections::{HashMap, HashSet};
use wizefs_api::error::Result;
use wizefs_ledger::{Checkpoint, ConsistencyFile, Hash, Transaction};
use wizefs_runner::parallel::{THREADS, try_map};

/// Gets the index of an entry, its bytes, and what they say.
type EntryVisitor<'a> = dyn FnMut(u64, &[u8], &Transaction) -> Result<()> + 'a;

pub(super) fn decode(index: u64, bytes: &[u8]) -> Result<Transaction> {
    Transaction::from_bytes(bytes).map_err(|why| invalid(format!("entry {index} in {LOG} is {why}")))
}

impl Package<'_> {
    /// Pass each line to `each`, with the index at which it begins.
    pub(super) fn excerpt(&self, each: &mut dyn FnMut(u64, Line) -> Result<()>) -> Result<Format> {
        let malformed = || invalid(format!("{LOG} is malformed, or needs a newer wizefs"));
        let mut format: Option<Format> = None;
        let mut next: u64 = 0;
        self.files.lines(LOG, MAX_LINE, &mut |text| {
            if format.is_none() {
                format = match str::from_utf8(text) {
                    Ok(FIRST_LINE) => Some(Format::Second),
                    Ok(FIRST_LINE_OF_FORMAT_1) => Some(Format::First),
                    _ => return Err(malformed()),
                };
                return Ok(());
            }

            let line = Line::parse(text).ok_or_else(malformed)?;
            let index = next;
            let count = match line {
                Line::Entry(_) => 1,
                Line::Skip(count, _) => count,
                Line::Date(_) | Line::Moved(_) => 0,
            };
            next = index.checked_add(count).ok_or_else(malformed)?;
            each(index, line)
        })?;
        format.ok_or_else(malformed)
    }

    fn entries(&self, each: &mut EntryVisitor<'_>) -> Result<()> {
        let read = self.excerpt(&mut |index, line| match line {
            Line::Entry(bytes) => each(index, &bytes, &decode(index, &bytes)?),
            Line::Skip(..) | Line::Date(_) | Line::Moved(_) => Ok(()),
        });
        read.map(drop)
    }

    /// Check that the excerpt is part of the log `signed`, and judge its statements.
    pub(super) fn check_log(&self, signed: &Checkpoint, chain: &Hash) -> Result<(Format, Statements)> {
        // A statement comes after the log that it is about.
        let mut roots: HashMap<u64, Option<Hash>> = HashMap::new();
        self.entries(&mut |index, _, transaction| {
            roots.extend(Statement::of(index, transaction)?.map(|statement| (statement.size, None)));
            Ok(())
        })?;
        let at = |size: u64, root: Option<Hash>| root.map(|root| Checkpoint { size, root, ..signed.clone() });
        let (mut log, mut statements, mut seen) = (Log::default(), Statements::default(), HashSet::new());
        let format = self.excerpt(&mut |index, line| {
            match line {
                Line::Date(date) => statements.dates.push(self.judge_date(&date, at(log.size, log.root()))?),
                Line::Skip(count, hash) => log.append(count, hash)?,
                Line::Moved(_) => {}
                Line::Entry(bytes) => {
                    if let Some(statement) = Statement::of(index, &decode(index, &bytes)?)? {
                        let is_new = seen.insert((statement.name.to_owned(), statement.size));
                        let confirmed =
                            at(statement.size, roots.get(&statement.size).copied().flatten()).filter(|_| is_new);
                        let misplaced = || invalid(format!("the statement in entry {index} does not fit {LOG}"));
                        self.judge_statement(&statement, &confirmed.ok_or_else(misplaced)?, &mut statements)?;
                    }
                    log.append(1, Transaction::id(&bytes))?;
                }
            }
            roots.entry(log.size).and_modify(|root| *root = log.root());
            Ok(())
        })?;
        let end = at(log.size, log.root()).ok_or_else(|| invalid(format!("{LOG} is empty")))?;
        self.files.attempt(self.check_growth(&end, signed))?;
        self.check_signatures(chain).map(|()| (format, statements))
    }

    /// Refuse an excerpt of another log than the signed one.
    fn check_growth(&self, end: &Checkpoint, signed: &Checkpoint) -> Result<()> {
        let growth = ConsistencyFile::parse(&self.files.source.text(GROWTH)?);
        match growth.and_then(|growth| growth.check(end)) {
            Ok(grown) if grown == *signed => Ok(()),
            _ => Err(invalid(format!("{GROWTH} does not lead from {LOG} to the signed log"))),
        }
    }

    fn judge_date(&self, date: &Date, checkpoint: Option<Checkpoint>) -> Result<DatedNote> {
        let wrong = || invalid(format!("a date of {} in {LOG} is wrong", date.kind.label()));
        let checkpoint = checkpoint.ok_or_else(wrong)?;
        let note = checkpoint.with_line(date.line.as_bytes()).map_err(|_| wrong())?;
        let signed = Dates::of_note(&note, None, &self.trusted.policy).map_err(|_| wrong())?;

        let is_of_kind = signed.certified.is_some() == (date.kind == DateKind::Voters);
        let is_trusted = is_of_kind && signed.time().is_some_and(|time| time.as_second().unsigned_abs() <= date.second);
        Ok(DatedNote { dated: Dated::of(checkpoint.size, date), note, is_trusted })
    }

    fn judge_statement(
        &self,
        statement: &Statement<'_>,
        confirmed: &Checkpoint,
        statements: &mut Statements,
    ) -> Result<()> {
        let said = proof_check::judge(confirmed, statement.bytes, self.trusted)?;
        for (name, bytes) in statement.files(confirmed) {
            self.files.compare_derived(&name, &Sha256::digest(bytes).into())?;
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
                (self.files.progress)(bytes.len() as u64);
                let holds =
                    transaction.chain == *chain && transaction.author().is_some() && transaction.signature_holds(bytes);
                if holds { Ok(()) } else { Err(invalid(format!("entry {index} in {LOG} is not signed for this log"))) }
            })
        })?;
        Ok(())
    }
}
