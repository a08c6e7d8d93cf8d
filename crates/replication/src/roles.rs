//! The check before a machine changes its role or gives up data. It refuses with the safe next step, and with `force` it says what is
//! lost.
//!
//! `check` runs before each step that could lose a quorum or a last copy. It asks the others through `copies::holdings` which
//! versions they have. `join` has no node, and checks in `crates/peer/src/join.rs`.

mod aftermath;
pub(crate) mod edits;
mod quorum;
mod stranded;

use crate::agreement::Agreement;
use crate::downloads::Downloads;
use crate::holders::Holders;
use crate::local_copies::LocalCopies;
use crate::peers::Peers;
use crate::readers::Readers;
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use wizefs_api::error::{Error, Kind, Result, listed};
use wizefs_api::warning::{self, Warning};
use wizefs_datadir::root::Root;
use wizefs_ledger::{Bucket, BucketId, Ledger, NodeRecord};
use wizefs_storage::buckets::OpenBuckets;
use wizefs_storage::catalog::Catalog;
use wizefs_storage::chain::consensus::Consensus;
use wizefs_storage::files::Files;
use wizefs_storage::folders::Folders;
use wizefs_storage::holds::Holds;
use wizefs_storage::members::Members;
use wizefs_storage::repositories::Repositories;
use wizefs_storage::services::Storage;

/// Checks what would be lost before a machine changes its role or gives up data.
pub struct Roles {
    root: Root,
    ledger: Arc<Ledger>,
    members: Arc<Members>,
    agreement: Arc<Agreement>,
    catalog: Arc<Catalog>,
    holds: Arc<Holds>,
    repositories: Arc<Repositories>,
    buckets: Arc<OpenBuckets>,
    readers: Arc<Readers>,
    local_copies: Arc<LocalCopies>,
    downloads: Arc<Downloads>,
    files: Arc<Files>,
    holders: Arc<Holders>,
}

impl Roles {
    pub(crate) fn new(storage: &Storage, peers: &Peers, folders: &Folders, holders: &Arc<Holders>) -> Arc<Roles> {
        Arc::new(Roles {
            root: storage.root.clone(),
            ledger: Arc::clone(&storage.ledger),
            members: Arc::clone(&storage.members),
            agreement: Arc::clone(&peers.agreement),
            catalog: Arc::clone(&storage.catalog),
            holds: Arc::clone(&storage.holds),
            repositories: Arc::clone(&storage.repositories),
            buckets: Arc::clone(&storage.buckets),
            readers: Arc::clone(&peers.readers),
            local_copies: Arc::clone(&peers.local_copies),
            downloads: Arc::clone(&peers.downloads),
            files: Arc::clone(&folders.files),
            holders: Arc::clone(holders),
        })
    }

    /// Check a step. Other machines get the time to fetch what they lack. Returns what the user must know afterwards.
    ///
    /// # Errors
    /// [`Kind::Refused`] for a risk without `force`, and under a hold; [`Kind::NotFinal`] without a quorum.
    pub fn check(&self, step: Step<'_>, force: bool) -> Result<Vec<Warning>> {
        let mut found = Findings::default();
        self.check_quorum_now(step, force, &mut found)?;

        match step {
            Step::Hand(bucket, new) => self.find_left_behind(bucket, new, &mut found)?,
            Step::Leave(node) => {
                found.risks.extend(self.quorum_without(node));
                self.find_stranded(node, &mut found)?;
                self.warn_of_leaving(node, &mut found)?;
            }
            Step::GiveUpVote => found.risks.extend(self.quorum_without_own_vote()),
            Step::Recover => {
                self.find_later_blocks(&mut found);
                self.find_incomplete(&mut found)?;
            }
            Step::Erase(id) => self.holds.refuse(id)?,
            Step::DropCopy(bucket) => self.find_lost_with_copy(bucket, &mut found)?,
        }

        let lines: Vec<String> = found.risks.iter().map(|risk| risk.what.clone()).collect();
        if let Some(first) = found.risks.first().filter(|_| !force) {
            let error = Error::new(Kind::Refused, format!("nothing was changed: {}", listed(&lines)));
            return Err(error.hint(format!("{}. To accept that: --force", first.remedy)));
        }
        Ok(lines.iter().map(|risk| warning::risk_accepted(risk)).chain(found.warnings).collect())
    }

    /// Get the newest blocks. Without them, a statement would take effect at any later time, and a hold might be unknown here.
    fn check_quorum_now(&self, step: Step<'_>, force: bool, found: &mut Findings) -> Result<()> {
        if matches!(step, Step::Recover) {
            return Ok(());
        }
        let Err(error) = self.agreement.have_newest() else { return Ok(()) };
        if !matches!(step, Step::Erase(_) | Step::DropCopy(_)) {
            return Err(error);
        }

        let what = warning::hold_unknown(&error);
        if !force {
            let error = Error::new(Kind::NotFinal, format!("nothing was changed: {what}"));
            return Err(error.hint("start the other machines. If this one needs the space now, wizefs delete, wizefs bucket erase and wizefs forget --content take --force"));
        }
        found.warnings.push(what);
        Ok(())
    }
}

#[derive(Clone, Copy)]
pub enum Step<'a> {
    /// This machine gives a bucket to another home.
    Hand(&'a Bucket, &'a NodeRecord),
    /// This machine or another one leaves the chain.
    Leave(&'a NodeRecord),
    GiveUpVote,
    Recover,
    /// A bucket is deleted, or versions of it are erased.
    Erase(&'a BucketId),
    DropCopy(&'a Bucket),
}

/// Something that a step would lose.
#[derive(Debug, Serialize, Deserialize)]
pub struct Risk {
    what: String,
    /// What to do first.
    remedy: String,
}

#[derive(Default)]
struct Findings {
    risks: Vec<Risk>,
    /// What the user must know, but cannot avoid.
    warnings: Vec<Warning>,
}
