//! Signs a package: by a record in the log, or without the other members by the wallet alone.
//!
//! The second way makes no checkpoint, because one with an additional entry would be a signed fork of the log.

use super::{Export, is_agreed};
use crate::evidence::{self, Anchor};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::warning::{self, Warning};
use wizefs_api::{self as api, EXPORT_KEY, ExportRecord};
use wizefs_evidence::package::{GROWTH, PROOF, SIGNATURE};
use wizefs_evidence::proof_check::dated_part;
use wizefs_ledger::transaction::Version;
use wizefs_ledger::{
    Authored, Body, Checkpoint, ConsistencyFile, Draft, Envelope, Pair, Policy, Signature, Statement, Transaction,
    Trust, TxId,
};
use wizefs_storage::chain::consensus::Consensus;

/// The files that end a package.
pub(super) struct Signed {
    pub(super) txid: TxId,
    pub(super) files: Vec<(&'static str, String)>,
    pub(super) warnings: Vec<Warning>,
}

fn not_final() -> Error {
    Error::new(Kind::NotFinal, "the export is not signed, because its record has not become final")
}

impl Export {
    /// Sign the record, and prove a log that continues the one of `size` entries.
    pub(super) fn sign(&self, record: &ExportRecord, size: u64) -> Result<Signed> {
        let value = serde_json::to_vec(record).unwrap_or_default();
        let pairs = Pair::setting(&[EXPORT_KEY, &self.then.id.0].concat(), Some(&value));
        let pair = pairs.map_err(|why| Error::new(Kind::Internal, why))?.pop().ok_or_else(not_final)?;

        if !self.is_alone {
            let draft = Draft { time_us: api::now_us(), statement: Statement::KeyValue(pair.clone()) };
            let txid = self.exporter.chain.state_all(vec![draft])?.pop().unwrap_or_default();
            if is_agreed(&self.exporter.ledger, self.exporter.chain.seal())? {
                return self.prove(txid, size);
            }
        }

        let bytes = self.unlogged(pair)?;
        let mut signed = self.prove(self.then.id, size)?;
        signed.txid = Transaction::id(&bytes);
        signed.files.push((SIGNATURE, format!("extra {}\n", STANDARD.encode(bytes))));
        signed.warnings.push(warning::package_not_logged());
        Ok(signed)
    }

    /// The record as a transaction. No wallet reaches its sequence number, so nobody can add it to the log.
    fn unlogged(&self, pair: Pair) -> Result<Vec<u8>> {
        let ledger = &self.exporter.ledger;
        let wallet = ledger.final_signer()?;
        let envelope = Envelope::Authored(Authored {
            author: *wallet.public(),
            sequence: u64::MAX,
            time_us: api::now_us(),
            salt: [0; 16],
            body: Body::KeyValue(pair),
            signature: Signature([0; 64]),
        });
        Ok(Transaction { version: Version::V1, chain: ledger.chain_id(), envelope }.signed_by(&wallet))
    }

    fn prove(&self, txid: TxId, size: u64) -> Result<Signed> {
        let ledger = &self.exporter.ledger;
        let mut proof = ledger.prove(&txid)?.ok_or_else(not_final)?;
        proof.checkpoint = self.exporter.agreement.cosigned(&proof.checkpoint);
        let mut proof = proof.to_text();
        let mut warnings = evidence::finish(&self.exporter.evidence, &mut [&mut proof], Anchor::Newest)?.warnings;

        let note = dated_part(&proof).ok_or_else(not_final)?.checkpoint;
        // The witnesses have warned of settings that cannot be read.
        if let Ok(Ok(policy)) = self.exporter.witnesses.policy().map(|text| Policy::parse(&text))
            && matches!(policy.judge(&note), Ok(Trust::TooFewWitnesses(_)))
        {
            warnings.push(warning::package_undersigned());
        }

        let signed = Checkpoint::unchecked(&note).map_err(|_| not_final())?;
        let path = ledger.consistency_proof(size, signed.size)?.path;
        let checkpoint = ledger.note_at(signed.size)?.ok_or_else(not_final)?;
        let growth = ConsistencyFile { old: size, path, checkpoint }.to_text();
        Ok(Signed { txid, files: vec![(GROWTH, growth), (PROOF, proof)], warnings })
    }
}
