//! Judges a package. The signed record covers the tag manifest, that covers the excerpt, and all else must follow from the excerpt.

mod log;
mod payload;

use super::table::{self, AUDIT_HEAD};
use super::times::{Judged, Times};
use super::trail::{Stored, Trail};
use super::{AUDIT, BAG_INFO, BAGIT, FILES, GROWTH, LOG, MANIFEST, NAMES, PROOF, REPORT, STAMP, TAG_MANIFEST};
use super::{Source, invalid, names};
use crate::api::{self, EXPORT_KEY, ExportRecord, PackageVerdict, PackageWitness};
use crate::error::{Error, Kind, Result};
use crate::proof_check;
use crate::time_stamp::{MAX_REPLY, Roots};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use sha2::{Digest, Sha256};
use std::collections::{BTreeMap, HashMap, HashSet};
use wizefs_ledger::{BucketId, Checkpoint, ConsistencyFile, Hash, Policy, Transaction};

/// The longest line of a manifest or a table, in bytes. Two paths that are all escaped fit.
const MAX_LINE: usize = 256 * 1024;

/// What macOS and Windows write into a folder when somebody looks at it.
const SYSTEM_FILES: [&str; 3] = [".DS_Store", "Thumbs.db", "desktop.ini"];

/// A package whose tag manifest is the signed one.
struct Package<'a> {
    source: &'a Source,
    /// The SHA-256 of each file in the tag manifest.
    tags: BTreeMap<String, [u8; 32]>,
    policy: &'a Policy,
    roots: &'a Roots,
    /// Gets the number of bytes that were just read.
    progress: &'a (dyn Fn(u64) + Sync),
}

/// Judge a package. An untrusted signer or a missing content is no error; the verdict says so.
///
/// # Errors
/// [`Kind::Damaged`] if it is invalid.
pub(crate) fn check(
    source: &Source,
    policy: &Policy,
    roots: &Roots,
    progress: &(dyn Fn(u64) + Sync),
) -> Result<PackageVerdict> {
    let proof = source.proof()?;
    let named = |error: Error| Error { message: format!("{PROOF}: {error}"), ..error };
    let (proven, signed) = proof_check::logged(&proof, policy).map_err(named)?;
    proof_check::confirmations(&proof, policy, roots).map_err(named)?;
    let (bucket, record) =
        record_of(&proven.transaction).ok_or_else(|| invalid(format!("{PROOF} is not about an export")))?;
    let package = Package { source, tags: tag_manifest(source, &record)?, policy, roots, progress };
    package.check_stamp(&record)?;
    for name in package.tags.keys() {
        package.expect_signed(name, &source.read(name, &mut |_| Ok(()))?)?;
    }
    let statements = package.check_log(&proven.checkpoint, &proven.transaction.chain)?;
    let (times, plain) = (Times::new(&statements.judged), package.plain_names()?);
    let opener = |(Stored::Path(stored) | Stored::Target(stored)): Stored<'_>| plain.get(stored).cloned();
    let mut trail = Trail::new(bucket, &times, &opener);
    package.check_audit(&mut trail)?;
    let mut facts = trail.facts(&record)?;
    let payloads = package.check_files(&trail, &mut facts)?;
    let has_names = facts.encrypted && package.tags.contains_key(NAMES);
    let tags = [BAGIT, BAG_INFO, MANIFEST, REPORT, AUDIT, FILES, LOG].into_iter().chain(has_names.then_some(NAMES));
    let tags: HashSet<&str> = tags.chain(statements.files.iter().map(String::as_str)).collect();
    expect_same(tags.iter().copied(), package.tags.keys())?;
    let others = [TAG_MANIFEST, PROOF, GROWTH].into_iter().chain(record.stamp.as_ref().map(|_| STAMP));
    expect_same(
        tags.into_iter().chain(others).chain(payloads.iter().map(|(payload, _)| &*payload.name)),
        source.names(),
    )?;
    package.check_contents(&payloads)?;
    let trusted = Times::new(statements.judged.iter().filter(|one| one.said.trusted));
    Ok(PackageVerdict {
        v: api::V,
        r#type: "package",
        ok: facts.missing.is_empty(),
        exit: if signed.exit == 0 && !facts.missing.is_empty() { Kind::Failed.exit() } else { signed.exit },
        signer: signed.signer,
        keys: signed.keys,
        log: signed.log,
        facts,
        exported: table::time(proven.transaction.time_us().unwrap_or_default()),
        confirmed: trusted.of(trail.last_index).map(|one| one.said.clone()),
        witnesses: witnesses(&statements.judged),
        certified: proof_check::certified(&proof, policy).map_err(named)?,
        anchor: proof_check::anchored(&proof, policy).map_err(named)?,
    })
}

fn record_of(transaction: &Transaction) -> Option<(BucketId, ExportRecord)> {
    let pair = transaction.pair()?;
    let bucket = Hash(pair.key.strip_prefix(EXPORT_KEY)?.try_into().ok()?);
    Some((bucket, serde_json::from_slice(api::whole_value(pair)?).ok()?))
}

fn tag_manifest(source: &Source, record: &ExportRecord) -> Result<BTreeMap<String, [u8; 32]>> {
    let (mut tags, most) = (BTreeMap::new(), source.names().count());
    let parse = |line: &[u8]| {
        let (digits, name) = str::from_utf8(line).ok()?.strip_suffix('\n')?.split_once("  ")?;
        Some((name.to_owned(), api::unhex(digits).filter(|sha256| api::hex(sha256) == digits)?))
    };
    let sha256 = source.lines(TAG_MANIFEST, MAX_LINE, &mut |line| {
        let is_new = parse(line).is_some_and(|(name, sha256)| tags.insert(name, sha256).is_none());
        if is_new && tags.len() <= most {
            Ok(())
        } else {
            Err(invalid(format!("{TAG_MANIFEST} was changed, or files are missing")))
        }
    })?;
    if api::hex(&sha256) == record.sha256 { Ok(tags) } else { Err(changed(TAG_MANIFEST)) }
}

fn changed(name: &str) -> Error {
    invalid(format!("{name} was changed after the export"))
}

/// Refuse names that are not exactly the expected ones.
fn expect_same<'a>(expected: impl Iterator<Item = &'a str>, found: impl Iterator<Item = &'a String>) -> Result<()> {
    let mut left = HashSet::new();
    for name in expected {
        if !left.insert(names::composed(name)) {
            return Err(invalid(format!("{name} is listed twice")));
        }
    }
    let added = found.filter(|name| !left.remove(*name)).min();
    match (left.iter().min(), added) {
        (Some(name), _) => Err(invalid(format!("{name} is missing"))),
        (None, Some(name)) => {
            let error = invalid(format!("{name} was added, and is not part of the evidence"));
            let is_of_system = SYSTEM_FILES.iter().any(|known| name.rsplit('/').next() == Some(known));
            Err(if is_of_system {
                error.hint("a file manager makes such files: delete it, and check again")
            } else {
                error
            })
        }
        (None, None) => Ok(()),
    }
}

fn witnesses(statements: &[Judged]) -> Vec<PackageWitness> {
    let mut all: BTreeMap<_, PackageWitness> = BTreeMap::new();
    for Judged { name, said, .. } in statements {
        let new = || PackageWitness { name: name.clone(), statements: 0, last: said.clone() };
        let witness = all.entry((name, &said.by, &said.key, &said.problem)).or_insert_with(new);
        (witness.statements, witness.last) = (witness.statements + 1, said.clone());
    }
    all.into_values().collect()
}

impl Package<'_> {
    fn expect_signed(&self, name: &str, sha256: &[u8; 32]) -> Result<()> {
        if self.tags.get(name) == Some(sha256) { Ok(()) } else { Err(changed(name)) }
    }

    /// Refuse a signed file that is not the one that the excerpt gives.
    fn expect_derived(&self, name: &str, sha256: &[u8; 32]) -> Result<()> {
        self.expect_signed(name, sha256).map_err(|_| invalid(format!("{name} does not follow from the signed history")))
    }

    /// Read the lines of a signed file. It is compared each time, because it may change while the check runs.
    fn lines(&self, name: &str, max: usize, each: &mut dyn FnMut(&[u8]) -> Result<()>) -> Result<()> {
        self.expect_signed(name, &self.source.lines(name, max, each)?)
    }

    fn check_stamp(&self, record: &ExportRecord) -> Result<()> {
        let Some(signed) = &record.stamp else { return Ok(()) };
        let stamp = self.source.whole(STAMP, MAX_REPLY)?;
        if api::hex(&Sha256::digest(&stamp)) != *signed {
            return Err(changed(STAMP));
        }
        let manifest = self.source.whole(TAG_MANIFEST, self.tags.len().saturating_mul(MAX_LINE))?;
        proof_check::stamped(&manifest, &stamp, self.roots).map(drop)
    }

    /// Refuse an excerpt of another log than the signed one.
    fn check_growth(&self, end: &Checkpoint, signed: &Checkpoint) -> Result<()> {
        let growth = ConsistencyFile::parse(&self.source.text(GROWTH)?);
        match growth.and_then(|growth| growth.check(end)) {
            Ok(grown) if grown == *signed => Ok(()),
            _ => Err(invalid(format!("{GROWTH} does not lead from {LOG} to the signed log"))),
        }
    }

    fn plain_names(&self) -> Result<HashMap<Vec<u8>, Vec<u8>>> {
        let mut plain = HashMap::new();
        let parse = |line: &[u8]| {
            let (stored, plain) = str::from_utf8(line).ok()?.strip_suffix('\n')?.split_once(' ')?;
            STANDARD.decode(stored).ok().zip(STANDARD.decode(plain).ok())
        };
        if self.tags.contains_key(NAMES) {
            self.lines(NAMES, MAX_LINE, &mut |line| {
                let is_new = parse(line).is_some_and(|(stored, name)| plain.insert(stored, name).is_none());
                if is_new { Ok(()) } else { Err(invalid(format!("{NAMES} is malformed"))) }
            })?;
        }
        Ok(plain)
    }

    fn check_audit(&self, trail: &mut Trail<'_>) -> Result<()> {
        let mut table = Sha256::new_with_prefix(AUDIT_HEAD);
        self.entries(&mut |index, bytes, transaction| {
            table.update(trail.add(index, Transaction::id(bytes), transaction)?.unwrap_or_default());
            Ok(())
        })?;
        self.expect_derived(AUDIT, &table.finalize().into())
    }
}
