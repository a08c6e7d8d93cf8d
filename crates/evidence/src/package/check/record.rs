//! Reads the signed record of an export, and the checkpoint of its log.

use super::inventory::Flaw;
use super::{MAX_LINE, Package};
use crate::package::{PROOF, SIGNATURE, STAMP, TAG_MANIFEST, invalid};
use crate::proof_check;
use crate::time_stamp::MAX_REPLY;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use sha2::{Digest, Sha256};
use wizefs_api::error::{Error, Result};
use wizefs_api::{self as api, Confirmation, EXPORT_KEY, ExportRecord};
use wizefs_ledger::{BucketId, Checkpoint, Hash, PublicKey, Transaction};

pub(super) struct Signed {
    pub(super) bucket: BucketId,
    pub(super) record: ExportRecord,
    pub(super) exporter: PublicKey,
    pub(super) time_us: u64,
    /// Whether the record is in the log, and not in `export.sig`.
    pub(super) is_logged: bool,
    pub(super) chain: Hash,
    pub(super) checkpoint: Checkpoint,
    /// That checkpoint with its signatures.
    pub(super) note: String,
}

fn record_of(transaction: &Transaction) -> Option<(BucketId, ExportRecord, PublicKey)> {
    let pair = transaction.pair()?;
    let bucket = Hash(pair.key.strip_prefix(EXPORT_KEY)?.try_into().ok()?);
    Some((bucket, serde_json::from_slice(api::whole_value(pair)?).ok()?, *transaction.author()?))
}

/// The transaction in `export.sig`, if its author has signed it for this chain.
fn unlogged(text: &str, chain: &Hash) -> Option<Transaction> {
    let bytes = STANDARD.decode(text.strip_prefix("extra ")?.strip_suffix('\n')?).ok()?;
    Transaction::from_bytes(&bytes).ok().filter(|found| found.chain == *chain && found.signature_holds(&bytes))
}

impl Package<'_> {
    pub(super) fn read_record(&self) -> Result<Signed> {
        let source = self.files.source;
        let proof = source.proof()?;
        let named = |error: Error| Error { message: format!("{PROOF}: {error}"), ..error };
        let (proven, _) = proof_check::logged(&proof, &self.trusted.policy, false).map_err(named)?;
        proof_check::confirmations(&proof, self.trusted).map_err(named)?;

        let chain = proven.transaction.chain;
        let is_logged = !source.has(SIGNATURE);
        let transaction = if is_logged {
            proven.transaction
        } else {
            unlogged(&source.text(SIGNATURE)?, &chain).ok_or_else(|| invalid(format!("{SIGNATURE} is not valid")))?
        };
        let Some((bucket, record, exporter)) = record_of(&transaction) else {
            return Err(invalid(format!("{PROOF} is not about an export, and no {SIGNATURE} signs the package")));
        };

        self.compare_with_record(TAG_MANIFEST, &record.sha256)?;
        let time_us = transaction.time_us().unwrap_or_default();
        let note = proof_check::dated_part(&proof).map(|dated| dated.checkpoint).unwrap_or_default();
        Ok(Signed { bucket, record, exporter, time_us, is_logged, chain, checkpoint: proven.checkpoint, note })
    }

    fn compare_with_record(&self, name: &str, digits: &str) -> Result<()> {
        // No file has the hash of zeros.
        let sha256: Option<[u8; 32]> = api::unhex(digits).filter(|sha256| api::hex(sha256) == digits);
        self.files.compare(name, &sha256.unwrap_or_default(), None)
    }

    /// Judge the time stamp of the tag manifest.
    pub(super) fn check_stamp(&self, record: &ExportRecord) -> Result<Option<Confirmation>> {
        let source = self.files.source;
        let Some(signed) = &record.stamp else {
            if source.has(STAMP) {
                self.files.note(STAMP, Flaw::ADDED);
            }
            return Ok(None);
        };
        self.compare_with_record(STAMP, signed)?;

        let manifest = source.whole(TAG_MANIFEST, self.tags.len().saturating_mul(MAX_LINE))?;
        if api::hex(&Sha256::digest(&manifest)) != record.sha256 {
            return Err(invalid(format!("{TAG_MANIFEST} changed during the check")));
        }
        let said = proof_check::stamped(&manifest, &source.whole(STAMP, MAX_REPLY)?, &self.trusted.roots);
        said.map(Some).map_err(|error| Error { message: format!("{STAMP}: {error}"), ..error })
    }
}
