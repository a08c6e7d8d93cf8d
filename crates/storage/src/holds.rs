//! Legal holds. A hold is a value on the chain, so it is signed, dated, and known to all machines.

use super::Versions;
use crate::api;
use crate::error::{Error, Kind, Result};
use crate::name::BucketName;
use crate::node::Node;
use crate::node::chain::waiting::Behind;
use crate::node::cluster::Cluster;
use crate::warning;
use wizefs_fs::BucketPath;
use wizefs_ledger::stake::records::hold_key;
use wizefs_ledger::{Body, BucketId, Draft, Pair, Statement, TxId};

/// The longest reason, in bytes.
const MAX_REASON: usize = 1000;

pub(crate) struct Holds<'n> {
    node: &'n Node,
}

impl<'n> Holds<'n> {
    pub(crate) fn of(node: &'n Node) -> Holds<'n> {
        Holds { node }
    }

    pub(crate) fn get(&self, id: &BucketId) -> Result<Option<api::Hold>> {
        let stored = self.node.ledger.value(&hold_key(id))?;
        stored.map(|stored| self.described(&stored.value, &stored.txid)).transpose()
    }

    fn described(&self, reason: &[u8], txid: &TxId) -> Result<api::Hold> {
        let logged = self.node.logged(txid)?;
        Ok(api::Hold {
            reason: String::from_utf8_lossy(reason).into_owned(),
            txid: txid.to_string(),
            block: logged.as_ref().and_then(|logged| logged.block),
            time: api::time_of(logged.map_or(0, |logged| logged.time_us)),
        })
    }

    /// Refuse to erase anything of a bucket that is under a hold, or about to be.
    ///
    /// # Errors
    /// [`Kind::Refused`].
    pub(crate) fn refuse(&self, id: &BucketId) -> Result<()> {
        Cluster::of(self.node).try_for_newest();
        let key = hold_key(id);
        let pending = self.node.ledger.pending_from(0).into_iter().find_map(|(_, txid, transaction)| {
            let Body::KeyValue(Pair { key: own, value: Some(reason), .. }) = transaction.body()? else { return None };
            (*own == key).then(|| self.described(&reason.0, &txid))
        });
        let Some(hold) = self.get(id)?.or(pending.transpose()?) else { return Ok(()) };
        let bucket = self.node.ledger.bucket(id)?;
        Err(hold.refusal(&bucket.map_or_else(|| id.to_string(), |bucket| bucket.record.name.to_string())))
    }

    /// A hold needs no copy of the bucket on this machine. Only a backup may still have a deleted one.
    fn bucket(&self, name: &BucketName) -> Result<BucketId> {
        match self.node.ledger.bucket_named(name.as_str())? {
            Some(bucket) => Ok(bucket.id),
            None => Versions::of(self.node).named(name).or_else(|unknown| self.deleted(name)?.ok_or(unknown)),
        }
    }

    /// The last deleted bucket with this name, or else the one whose id begins with it.
    fn deleted(&self, wanted: &BucketName) -> Result<Option<BucketId>> {
        let (ledger, wanted) = (&self.node.ledger, wanted.as_str());
        if let Some(last) = ledger.buckets_ever_named(wanted)?.last() {
            return Ok(last.deleted.map(|_| last.id));
        }
        let is_meant = |id: &BucketId| wanted.len() >= api::ID_DIGITS && id.to_string().starts_with(wanted);
        let Some(id) = ledger.all_buckets()?.into_iter().find(is_meant) else {
            return Ok(None);
        };
        Ok(ledger.bucket(&id)?.filter(|bucket| bucket.record.closed).map(|bucket| bucket.id))
    }

    /// # Errors
    /// [`Kind::BucketUnknown`].
    pub(crate) fn show(&self, name: &BucketName) -> Result<api::Warned<api::HoldReply>> {
        Cluster::of(self.node).try_for_newest();
        let id = self.bucket(name)?;
        let hold = self.get(&id)?;

        let versions = Versions::of(self.node);
        let warning = match hold {
            None => None,
            Some(_) if versions.mode(&id) == api::VersionsMode::Off => Some(warning::hold_without_versions(name)),
            // This must begin no job, because `set` has the turn.
            Some(_) => match versions.repository(&id).and_then(|repository| versions.state_of(&repository)) {
                Ok(state) => state.hold_warning(name),
                // `status` reports packs that cannot be opened, and they must not hide the hold.
                Err(_) => None,
            },
        };
        Ok(api::Warned::new(api::HoldReply { v: api::V, bucket: name.clone(), hold }, warning))
    }

    /// Begin a hold, or end it without a `reason`. It is final when this returns.
    ///
    /// # Errors
    /// [`Kind::Refused`] if there is a hold with another reason already, or none to end; [`Kind::NotFinal`].
    pub(crate) fn set(&self, name: &BucketName, reason: Option<&str>) -> Result<api::Warned<api::HoldReply>> {
        if reason.is_some_and(|reason| reason.trim().is_empty() || reason.len() > MAX_REASON) {
            return Err(
                Error::new(Kind::Usage, format!("the reason of a hold has 1 to {MAX_REASON} bytes")).without_hint()
            );
        }
        let id = self.bucket(name)?;
        let bucket = self.node.ledger.bucket(&id)?;
        bucket.iter().try_for_each(|bucket| Cluster::of(self.node).expect_home(bucket))?;
        let Behind(behind) = self.node.wait_for_queued(Some((name, &BucketPath::ROOT)));

        let repository = Versions::of(self.node).repository(&id)?;
        // No sweep that has not seen the hold ends after this call.
        let _turn = repository.turn();
        match (self.show(name)?.reply.hold, reason) {
            (Some(hold), Some(reason)) if hold.reason == reason => return self.show(name),
            (Some(hold), Some(_)) => {
                let error = Error::new(Kind::Refused, format!("{name} is under a hold already: {}", hold.reason));
                return Err(error.hint("a bucket has one hold at a time"));
            }
            (None, None) => return Err(Error::new(Kind::Refused, format!("{name} is under no hold"))),
            _ => {}
        }
        if reason.is_none() {
            repository.restart_deleted_days()?;
        }
        let pairs =
            Pair::setting(&hold_key(&id), reason.map(str::as_bytes)).map_err(|why| Error::new(Kind::Usage, why))?;
        let draft = |pair| Draft { time_us: api::now_us(), statement: Statement::KeyValue(pair) };
        self.node.record_and_seal(pairs.into_iter().map(draft).collect())?;

        Ok(self.show(name)?.listing(behind))
    }
}
