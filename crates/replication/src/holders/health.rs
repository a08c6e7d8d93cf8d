//! The problems of the copies on this machine, and of the copies that the others keep for it.

use super::Copies;
use crate::api::{CopyState, Status};
use crate::clock::MINUTE;
use crate::error::{Kind, Result};
use crate::node::Node;
use crate::node::cluster::Cluster;
use crate::node::cluster::roaming::{Presence, if_it_sleeps};
use crate::offsite;
use crate::problem::Action;
use crate::problem::{Code, Problem};
use crate::runner::{Pace, Worker, only_if};
use std::time::Duration;
use wizefs_ledger::{Bucket, BucketId, Nodes};

const INTERVAL: Duration = Duration::from_secs(15);
/// A copy may be behind for this long, as while a large file arrives.
const COPYING: Duration = Duration::from_secs(600);

/// Asks the other machines for their copies, so that no display waits for the network.
pub(in crate::node) static SURVEY: Worker<Node> = Worker {
    name: "copy-survey",
    pace: Pace::every(INTERVAL),
    backoff: |_| INTERVAL..=MINUTE,
    due: |node, _| Ok(only_if(Cluster::of(node).has_others())),
    run: |node, _| {
        Copies::of(node).copy_list()?;
        Copies::of(node).state_settings()
    },
    problem: |_, error| Problem::task_failed("copy-survey", "the state of the copies is unknown", error),
    finish: None,
};

impl Copies<'_> {
    pub(in crate::node) fn inspect(&self, status: &Status) -> Result<Vec<Problem>> {
        let Some(nodes) = self.node.ledger.nodes() else { return Ok(Vec::new()) };
        let mut found = self.abandoned(&nodes)?;
        if !Cluster::of(self.node).has_others() {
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

        for name in self.frozen(&nodes)? {
            let why = "its home has deleted it, or has not named this machine as a reader";
            let mut remedy = format!("ask its home; if you do not need this copy: wizefs delete {name} --copy");
            if self.was_home(&super::bucket_id(&self.node.conf(&name)?)?)? {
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

        for bucket in self.node.ledger.buckets()? {
            let name = bucket.record.name.as_str();
            if let Some(why) = self.failure_of(&bucket.id) {
                let problem = incomplete(name, format!("the copy of {name} on this machine is out of date: {why}"));
                found.push(self.presence_of_home(&bucket).excuse(problem.after(MINUTE)));
            }
        }

        let is_reachable = |name: &str| status.nodes.iter().any(|node| node.name == name && node.reachable);
        let presence_of = |name: &str| {
            let node = nodes.list.iter().find(|node| node.name.as_str() == name);
            node.map_or(Presence::AlwaysOn, |node| Cluster::of(self.node).presence_of(&node.wallet))
        };
        let time_for_first_start = Cluster::of(self.node).time_for_first_start();
        let survey = self.state.survey.lock();
        for surveyed in survey.buckets.iter().filter(|surveyed| !surveyed.copies.is_empty()) {
            let reachable: Vec<CopyState> =
                surveyed.copies.iter().filter(|copy| is_reachable(&copy.node)).map(|copy| copy.state).collect();
            let keeps_up = !reachable.is_empty() && survey.is_advancing(&surveyed.bucket, self.node.runner.now_us());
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
    pub(crate) fn presence_of_home(&self, bucket: &Bucket) -> Presence {
        Cluster::of(self.node).presence_of(&bucket.record.owner)
    }

    /// The problems of the buckets here whose first home has left the cluster, and has taken its backup with it.
    fn abandoned(&self, nodes: &Nodes) -> Result<Vec<Problem>> {
        let ledger = &self.node.ledger;
        let Some(own) = nodes.of(self.node.wallet.public()) else { return Ok(Vec::new()) };
        let is_only_place = !Cluster::of(self.node).has_others() && !offsite::settings::is_set(&self.node.root);
        let mut found = Vec::new();

        for bucket in ledger.buckets()? {
            let name = bucket.record.name.as_str();
            if nodes.of(&bucket.record.owner).is_none() && self.is_copy(&bucket.id)? {
                let message = format!("nobody can change {name}, because its home has left the cluster");
                let action =
                    Action::TakeOver { bucket: crate::name::BucketName::new(name)?, machine: own.name.to_string() };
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
        let creation = self.node.logged(id)?.and_then(|logged| logged.transaction);
        let Some(author) = creation.as_ref().and_then(|creation| creation.author()) else { return Ok(false) };
        Ok(self.node.ledger.first_key(author)? != *self.node.wallet.public())
    }

    /// Why the last update of a copy here has failed. A file that has changed again does not count.
    fn failure_of(&self, id: &BucketId) -> Option<String> {
        if let Some(why) = self.state.failures.lock().get(id) {
            return Some(why.clone());
        }

        let problems = self.state.problems.lock();
        let first = problems.get(id)?.values().find(|error| !matches!(error.kind, Kind::Busy | Kind::Stopping))?;
        Some(first.message.clone())
    }
}
