//! The check before a machine changes its role or gives up data. It refuses with the safe next step, and with `force` it says what is
//! lost.
//!
//! `check` runs before each step that could lose a quorum or a last copy. It asks the others through `copies::holdings` which
//! versions they have. `join` has no node, and checks in `src/peer/join.rs`.

mod aftermath;
mod quorum;
mod stranded;

use crate::error::{Error, Kind, Result, listed};
use crate::node::Node;
use crate::node::cluster::Cluster;
use crate::node::versions::Holds;
use crate::warning::{self, Warning};
use serde::{Deserialize, Serialize};
use wizefs_ledger::{Bucket, BucketId, NodeRecord};

#[derive(Clone, Copy)]
pub(crate) enum Step<'a> {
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
pub(crate) struct Risk {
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

pub(crate) struct Roles<'a> {
    node: &'a Node,
}

impl<'a> Roles<'a> {
    pub(crate) fn of(node: &'a Node) -> Roles<'a> {
        Roles { node }
    }

    /// Check a step. Other machines get the time to fetch what they lack. Returns what the user must know afterwards.
    ///
    /// # Errors
    /// [`Kind::Refused`] for a risk without `force`, and under a hold; [`Kind::NotFinal`] without a quorum.
    pub(crate) fn check(&self, step: Step<'_>, force: bool) -> Result<Vec<Warning>> {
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
            Step::Erase(id) => Holds::of(self.node).refuse(id)?,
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
        let Err(error) = Cluster::of(self.node).have_newest() else { return Ok(()) };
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
