//! Begins, ends and shows a legal hold.

use super::Retention;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_api::{self as api, warning};
use wizefs_fs::BucketPath;
use wizefs_ledger::stake::records::hold_key;
use wizefs_ledger::{BucketId, Draft, Pair, Statement};
use wizefs_storage::buckets::waiting::Behind;
use wizefs_storage::chain::consensus::Consensus;
use wizefs_storage::holds::MAX_REASON;

impl Retention {
    /// A hold needs no copy of the bucket on this machine. Only a backup may still have a deleted one.
    fn bucket_to_hold(&self, name: &BucketName) -> Result<BucketId> {
        match self.ledger.bucket_named(name.as_str())? {
            Some(bucket) => Ok(bucket.id),
            None => self.repositories.named(name).or_else(|unknown| self.holds.deleted(name)?.ok_or(unknown)),
        }
    }

    /// # Errors
    /// [`Kind::BucketUnknown`].
    pub fn show_hold(&self, name: &BucketName) -> Result<api::Warned<api::HoldReply>> {
        self.agreement.try_for_newest();
        let id = self.bucket_to_hold(name)?;
        let hold = self.holds.get(&id)?;

        let warning = match hold {
            None => None,
            Some(_) if self.repositories.mode(&id) == api::VersionsMode::Off => {
                Some(warning::hold_without_versions(name))
            }
            // This must begin no job, because `set` has the turn.
            Some(_) => {
                match self.repositories.repository(&id).and_then(|repository| self.versions.state_of(&repository)) {
                    Ok(state) => state.hold_warning(name),
                    // `status` reports packs that cannot be opened, and they must not hide the hold.
                    Err(_) => None,
                }
            }
        };
        Ok(api::Warned::new(api::HoldReply { v: api::V, bucket: name.clone(), hold }, warning))
    }

    /// Begin a hold, or end it without a `reason`. It is final when this returns.
    ///
    /// # Errors
    /// [`Kind::Refused`] if there is a hold with another reason already, or none to end; [`Kind::NotFinal`].
    pub fn set_hold(&self, name: &BucketName, reason: Option<&str>) -> Result<api::Warned<api::HoldReply>> {
        if reason.is_some_and(|reason| reason.trim().is_empty() || reason.len() > MAX_REASON) {
            return Err(
                Error::new(Kind::Usage, format!("the reason of a hold has 1 to {MAX_REASON} bytes")).without_hint()
            );
        }
        let id = self.bucket_to_hold(name)?;
        let bucket = self.ledger.bucket(&id)?;
        bucket.iter().try_for_each(|bucket| self.cluster.expect_home(bucket))?;
        let Behind(behind) = self.buckets.wait_for_queued(Some((name, &BucketPath::ROOT)));

        let repository = self.repositories.repository(&id)?;
        // No sweep that has not seen the hold ends after this call.
        let _turn = repository.turn();
        match (self.show_hold(name)?.reply.hold, reason) {
            (Some(hold), Some(reason)) if hold.reason == reason => return self.show_hold(name),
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
        self.chain.record_and_seal(pairs.into_iter().map(draft).collect())?;

        Ok(self.show_hold(name)?.listing(behind))
    }
}
