//! Judges a package. The signed record covers the tag manifest, that covers the excerpt, and all else must follow from the excerpt.
//!
//! A difference does not end the check. If the history cannot be read, the files are still compared with the manifests.

mod inventory;
mod log;
mod payload;
mod record;
mod signers;
mod statements;

use super::exceptions::Exceptions;
use super::excerpt::Line;
use super::moved::UNLOGGED;
use super::summary::Summary;
use super::table::{self, AUDIT_HEAD};
use super::times::Dated;
use super::trail::{Stored, Trail};
use super::{
    AUDIT, BAG_INFO, BAGIT, FILES, Format, GROWTH, LOG, MANIFEST, NAMES, PROOF, REPORT, SIGNATURE, STAMP, STATED,
    Source, TAG_MANIFEST, invalid,
};
use crate::proof_check::{self, Dates, Trusted};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use inventory::{Flaw, Inventory};
use payload::Contents;
use record::Signed;
use sha2::{Digest, Sha256};
use signers::Signers;
use statements::Statements;
use std::collections::{BTreeMap, HashMap, HashSet};
use wizefs_api::error::{Kind, Result};
use wizefs_api::{self as api, InvalidPackage, PackageFacts, PackageVerdict};
use wizefs_ledger::Transaction;

/// The longest line of a manifest or a table, in bytes. Two paths that are all escaped fit.
const MAX_LINE: usize = 256 * 1024;

pub enum Outcome {
    /// The signer may be untrusted, and contents may be left out.
    Valid(Box<PackageVerdict>),
    Invalid(InvalidPackage),
}

struct Package<'a> {
    files: Inventory<'a>,
    /// The SHA-256 of each file in the tag manifest.
    tags: BTreeMap<String, [u8; 32]>,
    trusted: &'a Trusted,
}

/// What the excerpt says.
struct History {
    facts: PackageFacts,
    /// As [`Trail::last_index`].
    last_index: u64,
    statements: Statements,
    signers: Signers,
}

/// Judge a package. `progress` gets the number of bytes that were just read.
///
/// # Errors
/// A file cannot be read.
pub fn check(source: &Source, trusted: &Trusted, progress: &(dyn Fn(u64) + Sync)) -> Result<Outcome> {
    let files = Inventory::new(source, progress);
    let (tags, is_well_formed) = files.manifest(TAG_MANIFEST)?;
    for (name, sha256) in &tags {
        files.compare(name, sha256, None)?;
    }
    for name in [STAMP, SIGNATURE].into_iter().filter(|name| source.has(name)).chain([PROOF, GROWTH]) {
        files.require(name, None)?;
    }

    let package = Package { files, tags, trusted };
    let mut contents = Contents::default();
    let verdict = package.files.attempt(package.judge(&mut contents))?;
    if !is_well_formed {
        package.files.note(TAG_MANIFEST, Flaw::UNTRUE);
    }
    package.check_contents(contents)?;

    let (differences, not_covered) = package.files.finish()?;
    Ok(match verdict {
        Some(verdict) if differences.is_empty() => Outcome::Valid(Box::new(PackageVerdict { not_covered, ..verdict })),
        _ => Outcome::Invalid(InvalidPackage {
            v: api::V,
            r#type: "package",
            ok: false,
            differences,
            not_covered,
            exit: Kind::Damaged.exit(),
        }),
    })
}

impl Package<'_> {
    /// The verdict, which holds only if no difference is noted.
    fn judge(&self, contents: &mut Contents) -> Result<PackageVerdict> {
        let policy = &self.trusted.policy;
        let signed = self.read_record()?;
        let stamp = self.files.attempt(self.check_stamp(&signed.record))?.flatten();
        let History { facts, last_index, statements, signers } = self.check_history(&signed, contents)?;

        // Outside a trusted log, only the exporter's key vouches for the record.
        let is_exporter_known = signers.knows(&signed.exporter);
        if !signed.is_logged && !is_exporter_known {
            return Err(invalid(format!("{SIGNATURE} is signed by a key that the history does not know")));
        }
        let earlier = statements.notes_with(signers.last_needed);
        let substitute = proof_check::substitute(&signed.note, &earlier, policy)?.filter(|_| is_exporter_known);
        let signer = proof_check::judged("package", policy, substitute.unwrap_or(&signed.note))?;

        let mut dates = Dates::default();
        if signer.exit == 0 {
            for note in std::iter::once(&signed.note).chain(&statements.notes_with(last_index)) {
                dates.add(Dates::of_note(note, Some(last_index), policy)?);
            }
        }

        let exit = if signer.exit == 0 && !facts.missing.is_empty() { Kind::Failed.exit() } else { signer.exit };
        let confirming = statements.confirming(last_index);
        Ok(PackageVerdict {
            v: api::V,
            r#type: "package",
            ok: exit == 0,
            exit,
            signer: signer.signer,
            keys: signer.keys,
            log: signer.log,
            facts,
            exported: table::time(signed.time_us),
            confirmed: confirming.first().cloned(),
            confirmed_independently: confirming.into_iter().find(|one| !one.from_owner),
            witnesses: statements.witnesses(),
            stamp,
            unchecked_dates: statements.unchecked_dates(),
            sha256: signed.record.sha256,
            recorded_by: signers.authors(dates.certified.is_some()),
            exported_by: signers.describe(&signed.exporter, dates.certified.is_some()),
            export_logged: signed.is_logged && substitute.is_none(),
            not_covered: Vec::new(),
            certified: dates.certified,
            anchor: dates.anchor,
        })
    }

    /// Check the excerpt, and compare the tables with it.
    fn check_history(&self, signed: &Signed, contents: &mut Contents) -> Result<History> {
        let (format, statements) = self.check_log(&signed.checkpoint, &signed.chain)?;
        let of_proof = Dates::of_note(&signed.note, None, &self.trusted.policy)?.time();
        let of_proof = of_proof.map(|time| Dated {
            second: time.as_second().unsigned_abs(),
            name: String::new(),
            size: signed.checkpoint.size,
        });
        let claimed = statements.claimed_times();
        let trusted = statements.trusted_times(of_proof);
        let plain = self.plain_names()?;
        let opener = |(Stored::Path(stored) | Stored::Target(stored)): Stored<'_>| plain.get(stored).cloned();

        let mut trail = Trail::new(signed.bucket, format, &claimed, &opener);
        let mut summary = Summary::new(&trusted);
        let mut signers = Signers::default();
        let mut audit = Sha256::new_with_prefix(AUDIT_HEAD);
        self.excerpt(&mut |index, line| {
            let row = match line {
                Line::Entry(bytes) => {
                    let transaction = log::decode(index, &bytes)?;
                    let row = trail.add(index, Transaction::id(&bytes), &transaction)?;
                    signers.add(index, &transaction, row.is_some());
                    row
                }
                Line::Moved(_) if !signed.record.part || !signed.is_logged => {
                    return Err(invalid(format!("{LOG} states a move, which only the logged export of a part may do")));
                }
                Line::Moved(moved) => Some(trail.add_moved(&moved)?),
                Line::Skip(..) | Line::Date(_) => None,
            };
            if let Some(row) = row {
                audit.update(trail.audit_line(&row));
                summary.add_row(&row);
            }
            Ok(())
        })?;
        if trail.has_moves {
            signers.last_needed = UNLOGGED;
        }
        self.files.compare_derived(AUDIT, &audit.finalize().into())?;

        let mut facts = trail.facts(&signed.record)?;
        self.check_tags(format, facts.encrypted, &statements)?;
        self.check_files(&trail, &mut facts, &mut summary, contents)?;
        let facts = summary.finish(facts, format, &self.stated(format)?);
        Ok(History { facts, last_index: trail.last_index, statements, signers })
    }

    /// The tag manifest must have the files that the format names, and no other.
    fn check_tags(&self, format: Format, is_encrypted: bool, statements: &Statements) -> Result<()> {
        let mut wanted: HashSet<&str> = HashSet::from([BAGIT, BAG_INFO, MANIFEST, REPORT, AUDIT, FILES, LOG]);
        wanted.extend(statements.files.iter().map(String::as_str));
        wanted.extend((format != Format::First).then_some(STATED));
        let names = self.files.source.has(NAMES).then_some(NAMES);
        wanted.extend(names.filter(|_| is_encrypted));

        for name in self.tags.keys().map(String::as_str).chain(names).filter(|name| !wanted.contains(name)) {
            self.files.note(name, Flaw::ADDED);
        }
        for name in wanted {
            if self.files.require(name, None)?.is_some() && !self.tags.contains_key(name) {
                self.files.note(TAG_MANIFEST, Flaw::UNTRUE);
            }
        }
        Ok(())
    }

    fn plain_names(&self) -> Result<HashMap<Vec<u8>, Vec<u8>>> {
        let mut plain = HashMap::new();
        let parse = |line: &[u8]| {
            let (stored, plain) = str::from_utf8(line).ok()?.strip_suffix('\n')?.split_once(' ')?;
            STANDARD.decode(stored).ok().zip(STANDARD.decode(plain).ok())
        };
        if self.files.source.has(NAMES) {
            self.files.lines(NAMES, MAX_LINE, &mut |line| {
                let is_new = parse(line).is_some_and(|(stored, name)| plain.insert(stored, name).is_none());
                if is_new { Ok(()) } else { Err(invalid(format!("{NAMES} is malformed"))) }
            })?;
        }
        Ok(plain)
    }

    fn stated(&self, format: Format) -> Result<Exceptions> {
        let mut stated = Exceptions::default();
        if format != Format::First {
            let malformed = || invalid(format!("{STATED} is malformed, or needs a newer wizefs"));
            self.files.lines(STATED, MAX_LINE, &mut |line| stated.read(line).ok_or_else(malformed))?;
        }
        Ok(stated)
    }
}
