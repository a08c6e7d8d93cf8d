//! The problems of the copies on this machine, and of the copies that the others keep for it.

use super::Holders;
use crate::agreement::stall::if_it_sleeps;
use std::time::Duration;
use wizefs_api::clock::MINUTE;
use wizefs_api::error::{Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_api::problem::{Action, Code, Problem};
use wizefs_api::{CopyState, Status};
use wizefs_ledger::{Bucket, BucketId, Nodes};
use wizefs_runner::{Pace, Worker, only_if};
use wizefs_storage::members::Presence;

const INTERVAL: Duration = Duration::from_secs(15);
/// A copy may be behind for this long, as while a large file arrives.
const COPYING: Duration = Duration::from_secs(600);

/// Asks the other machines for their copies, so that no display waits for the network.
pub(crate) static SURVEY: Worker<Holders> = Worker {
    name: "copy-survey",
    pace: Pace::every(INTERVAL),
    backoff: |_| INTERVAL..=MINUTE,
    due: |holders, _| Ok(only_if(holders.members.has_others())),
    run: |holders, _| {
        holders.copy_list()?;
        holders.state_settings()
    },
    problem: |_, error| Problem::task_failed("copy-survey", "the state of the copies is unknown", error),
    finish: None,
};

impl Holders {
    pub fn inspect(&self, status: &Status) -> Result<Vec<Problem>> {
        let Some(nodes) = self.ledger.nodes() else { return Ok(Vec::new()) };
        let mut found = self.abandoned(&nodes)?;
        if !self.members.has_others() {
            return Ok(found);
        }

        let incomplete = |name: &str, message: String| {
            Problem::new(
                Code::COPY_INCOMPLETE,
                name,
                message,
                format!("see what is missing, and why: wizefs bucket copies {name}"),
            )
        };

        for name in self.readers.frozen(&nodes)? {
            let why = "its home has deleted it, or has not named this machine as a reader";
            let mut remedy = format!("ask its home; if you do not need this copy: wizefs delete {name} --copy");
            if self.catalog.was_home(&wizefs_storage::catalog::conf::bucket_id(&self.catalog.conf(&name)?)?)? {
                remedy = format!(
                    "this former home may have work that no other machine has, which wizefs verify {name} lists. Save that, and {remedy}"
                );
            }
            found.push(Problem::new(
                Code::COPY_INCOMPLETE,
                &name,
                format!("the copy of {name} stays as it was, because {why}"),
                remedy,
            ));
        }

        for bucket in self.ledger.buckets()? {
            let name = bucket.record.name.as_str();
            if let Some(why) = self.failure_of(&bucket.id) {
                let problem = incomplete(name, format!("the copy of {name} on this machine is out of date: {why}"));
                found.push(self.presence_of_home(&bucket).excuse(problem.after(MINUTE)));
            }
        }

        let is_reachable = |name: &str| status.nodes.iter().any(|node| node.name == name && node.reachable);
        let presence_of = |name: &str| {
            let node = nodes.list.iter().find(|node| node.name.as_str() == name);
            node.map_or(Presence::AlwaysOn, |node| self.members.presence_of(&node.wallet))
        };
        let time_for_first_start = self.agreement.time_for_first_start();
        let survey = self.survey.lock();
        for surveyed in survey.buckets.iter().filter(|surveyed| !surveyed.copies.is_empty()) {
            let reachable: Vec<CopyState> =
                surveyed.copies.iter().filter(|copy| is_reachable(&copy.node)).map(|copy| copy.state).collect();
            let keeps_up = !reachable.is_empty() && survey.is_advancing(&surveyed.bucket, self.runner.now_us());
            if keeps_up || reachable.contains(&CopyState::Complete) {
                continue;
            }

            let name = surveyed.bucket.as_str();
            let home = surveyed.home.as_deref().unwrap_or("its home");
            let mut problem = incomplete(name, format!("no reachable machine besides {home} has all files of {name}"));
            let always_on = surveyed.copies.iter().find(|copy| presence_of(&copy.node) == Presence::AlwaysOn);
            if let Some(copy) = always_on.filter(|_| reachable.is_empty()) {
                problem.remedy += &format!(". {} does not answer. {}", copy.node, if_it_sleeps(&copy.node));
            }
            let presence = always_on.map_or(Presence::Roaming, |_| presence_of(home));
            found.push(presence.excuse(problem.after(if reachable.is_empty() {
                time_for_first_start
            } else {
                COPYING
            })));
        }
        Ok(found)
    }

    /// Whether the home of a bucket may be away.
    pub fn presence_of_home(&self, bucket: &Bucket) -> Presence {
        self.members.presence_of(&bucket.record.owner)
    }

    /// The problems of the buckets here whose first home has left the cluster, and has taken its backup with it.
    fn abandoned(&self, nodes: &Nodes) -> Result<Vec<Problem>> {
        let ledger = &self.ledger;
        let Some(own) = nodes.of(self.ledger.own().public()) else { return Ok(Vec::new()) };
        let is_only_place = !self.members.has_others() && !wizefs_stores::settings::is_set(&self.root);
        let mut found = Vec::new();

        for bucket in ledger.buckets()? {
            let name = bucket.record.name.as_str();
            if nodes.of(&bucket.record.owner).is_none() && self.catalog.is_copy(&bucket.id)? {
                let message = format!("nobody can change {name}, because its home has left the cluster");
                let action = Action::TakeOver { bucket: BucketName::new(name)?, machine: own.name.to_string() };
                let remedy = format!("take it over: {action}");
                found.push(Problem::new(Code::COPY_INCOMPLETE, name, message, remedy).offering([action]));
            } else if is_only_place && bucket.record.owner == own.wallet && self.is_inherited(&bucket.id)? {
                let message = format!("{name} has come from a machine that is gone, and now has no copy and no backup");
                let remedy = format!("set up a backup on this machine: {}", Action::AddBackup);
                found.push(Problem::new(Code::BACKUP_INCOMPLETE, name, message, remedy).offering([Action::AddBackup]));
            }
        }
        Ok(found)
    }

    /// Whether another machine has created a bucket.
    fn is_inherited(&self, id: &BucketId) -> Result<bool> {
        let creation = self.chain.logged(id)?.and_then(|logged| logged.transaction);
        let Some(author) = creation.as_ref().and_then(|creation| creation.author()) else { return Ok(false) };
        Ok(self.ledger.first_key(author)? != *self.ledger.own().public())
    }

    /// Why the last update of a copy here has failed. A file that has changed again does not count.
    fn failure_of(&self, id: &BucketId) -> Option<String> {
        if let Some(why) = self.local_copies.failures.lock().get(id) {
            return Some(why.clone());
        }

        let problems = self.local_copies.problems.lock();
        let first = problems.get(id)?.values().find(|error| !matches!(error.kind, Kind::Busy | Kind::Stopping))?;
        Some(first.message.clone())
    }
}
