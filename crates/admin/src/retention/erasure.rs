//! `forget`: erases a transaction and its content.

use super::Retention;
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_api::quantity::short;
use wizefs_api::when::When;
use wizefs_ledger::{BucketId, Standing, Transaction, TxId};
use wizefs_storage::access::Caller;
use wizefs_storage::buckets::snapshots;
use wizefs_storage::chain::notary::Notary;
use wizefs_storage::log::Names;
use wizefs_storage::snapshots::Snapshots;

impl Retention {
    /// The name of the bucket of a transaction about a file, if that is open.
    fn open_bucket_of(&self, txid: &TxId) -> Result<Option<BucketName>> {
        let transaction = self.chain.logged(txid)?.and_then(|logged| logged.transaction);
        let bucket =
            transaction.as_ref().and_then(Transaction::file).and_then(|file| self.buckets.open_bucket(&file.bucket));
        Ok(bucket.map(|bucket| bucket.name.clone()))
    }

    /// Erase the content of a transaction. With `dry_run`, only check whether that is possible.
    ///
    /// # Errors
    /// [`Kind::Refused`] for a transaction that is unknown, pending, current or not about a file.
    pub fn forget(&self, txid: &str, dry_run: bool) -> Result<api::Warned<api::Forgotten>> {
        let txid = self.whole_id(txid)?;
        if self.ledger.standing() != Standing::Alone {
            let text = "nothing can be erased while several machines keep the history: the others would still have it";
            return Err(Error::new(Kind::Refused, text));
        }

        if !dry_run {
            self.ledger.prepare_erasure()?;
        }

        let wait = |name: BucketName| self.buckets.wait_before_erasure(&name, &wizefs_fs::BucketPath::ROOT).0;
        let warning = self.open_bucket_of(&txid)?.and_then(wait);
        if !self.ledger.pending_changes(u64::MAX).is_empty()
            && let Err(error) = self.chain.seal()
        {
            // An erasure must work on a full disk.
            tracing::debug!(%error, "changes stay pending before an erasure");
        }

        self.versions.finish_erasures();
        let logged = self.chain.logged(&txid)?.filter(|_| dry_run);
        let transaction = logged.map(|logged| Names::new(Caller::node()).line(&self.log, &logged)).transpose()?;
        let reply = |(index, block), content_stays| {
            let forgotten =
                api::Forgotten { v: api::V, txid: txid.to_string(), index, block, dry_run, content_stays, transaction };
            Ok(api::Warned::new(forgotten, warning))
        };
        if let Some(place) = self.notes.forget(&txid, dry_run)? {
            return reply(place, None);
        }
        let wizefs_ledger::Forgotten { index, block, bucket } = self.ledger.may_forget(&txid)?;
        self.holds.refuse(&bucket)?;
        self.refuse_while_undeletable(&bucket)?;
        // The bytes of a note or of names are still on the disk.
        if bucket == BucketId::ZERO {
            if !dry_run {
                self.ledger.forget_value(&txid)?;
            }
            return reply((index, block), None);
        }
        if dry_run {
            return reply((index, block), self.forget_put((&bucket, &txid), None)?);
        }
        if let Err(error) = self.preserve_last_number(&bucket, &txid) {
            // An erasure must work on a full disk, and this machine still knows the number.
            tracing::warn!(%error, "no snapshot has the number of the erased change");
        }
        self.notes.forget_about(bucket, &txid)?;
        let content_stays = self.forget_put(
            (&bucket, &txid),
            Some(&|| {
                let known = self.ledger.bucket(&bucket)?;
                if known.is_some_and(|known| known.record.closed) {
                    // The deleted bucket may have left notes in the ledger. Remove them before `forget` rewrites the ledger's files.
                    Notary::clear(&self.ledger, &bucket)?;
                }
                self.ledger.forget(&txid).map(drop).map_err(Error::from)
            }),
        )?;
        if let Err(error) = self.erase_ended_intents(&bucket) {
            let message =
                format!("the transaction is erased, but the intents of its bucket may still name the file: {error}");
            return Err(Error { message, ..error });
        }
        reply((index, block), content_stays)
    }

    /// Take a snapshot before the last change of a bucket is erased. Otherwise its next home would reuse the number, and so hide the gap.
    fn preserve_last_number(&self, id: &BucketId, txid: &wizefs_ledger::TxId) -> Result<()> {
        let Some(bucket) = self.ledger.bucket(id)? else { return Ok(()) };
        let erased = self.chain.logged(txid)?.and_then(|logged| Some(logged.transaction?.file()?.change));
        let last = self.chain.last_change_in(id)?.map(|last| last.number);
        if bucket.record.closed || erased != last || erased <= Some(Snapshots::of(&self.ledger, id).last_number()?) {
            return Ok(());
        }

        let name = BucketName::new(bucket.record.name.as_str())?;
        snapshots::request(&self.buckets, Some(&name));
        wizefs_storage::buckets::waiting::record(&self.buckets, &name)
    }

    /// The id of a transaction, of which `versions` prints only the beginning.
    fn whole_id(&self, digits: &str) -> Result<wizefs_ledger::Hash> {
        if let Ok(txid) = digits.parse() {
            return Ok(txid);
        }
        let Ok(When::Transaction(digits)) = When::parse(digits) else {
            let error = Error::new(Kind::Usage, "a transaction id has 12 to 64 hexadecimal digits");
            return Err(error.hint("wizefs versions and wizefs log --json print them"));
        };

        match &self.ledger.transactions_beginning(&digits)?[..] {
            [logged] => Ok(logged.txid),
            [] => Err(Error::new(Kind::Refused, format!("there is no transaction {digits}"))),
            _ => Err(Error::new(Kind::Usage, format!("{digits} is ambiguous: several transactions begin with it"))),
        }
    }

    /// Remove ended intents of a bucket, because they contain names. If the bucket is not open, opening it removes them.
    fn erase_ended_intents(&self, id: &BucketId) -> Result<()> {
        let Some(known) = self.ledger.bucket(id)?.filter(|known| !known.record.closed) else {
            return Ok(());
        };
        let bucket = self.buckets.bucket(&BucketName::new(known.record.name.as_str())?)?;
        let fs = bucket.fs()?;
        Ok(fs.erase_ended_intents()?)
    }

    /// Refuse to erase a transaction of a bucket that can still be undeleted. Its folder may have that file.
    fn refuse_while_undeletable(&self, id: &BucketId) -> Result<()> {
        let Some(bucket) = self.versions.undeletable_bucket(id)? else { return Ok(()) };
        let error = Error::new(Kind::Refused, format!("the deleted {} is still kept whole", bucket.record.name));
        Err(error.hint(format!("undelete it first, or erase it: wizefs bucket erase {}", short(&id.to_string()))))
    }
}
