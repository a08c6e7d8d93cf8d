//! Shows the node's list of problems as findings. An area without a problem gets a line that describes it.

use super::{Finding, Outcome};
use crate::client::Client;
use crate::cmd::offsite::{HOW_TO_BACK_UP, NO_BACKUP, SAME_DISK};
use wizefs_api::error::Result;
use wizefs_api::problem::{Problem, Severity};
use wizefs_api::quantity::{count, short, size};
use wizefs_api::{Alerts, ProblemList, Settings, Status, VersionsMode};
use wizefs_datadir::root::{self, Root};

impl From<Problem> for Finding {
    fn from(problem: Problem) -> Finding {
        let status = match problem.severity {
            Severity::Warning => Outcome::Warning,
            Severity::Error => Outcome::Error,
        };
        Finding {
            check: problem.area,
            status,
            message: problem.message,
            hint: Some(problem.remedy),
            listed: Some(Box::new(super::ProblemId { code: problem.code, subject: problem.subject })),
        }
    }
}

/// The facts of the areas without a problem, and then the problems.
fn merge(mut facts: Vec<Finding>, list: ProblemList) -> Vec<Finding> {
    // These say that nothing is wrong. The line about the node only says that it runs.
    let has_problem = |area: &str| list.problems.iter().chain(&list.acknowledged).any(|problem| problem.area == area);
    facts.retain(|fact| fact.check == "node" || !has_problem(&fact.check));

    for problem in list.acknowledged {
        facts.push(Finding::ok(&problem.area, format!("acknowledged: {}", problem.message)));
    }
    facts.extend(list.problems.into_iter().map(Finding::from));
    facts
}

/// What can be said if no node answers.
pub(super) fn without_node(root: &Root) -> Vec<Finding> {
    merge(root_facts(root), ProblemList { problems: root::problems::inspect(root), ..ProblemList::default() })
}

pub(super) fn of_node(client: &Client, root: &Root) -> Result<Vec<Finding>> {
    let status: Status = client.get("/v1/status")?;
    let mut facts = Vec::from_iter(process(&status));
    facts.extend(root_facts(root));
    facts.extend(node_facts(&status));

    let days = client.get::<Settings>("/v1/settings")?.verify_every;
    facts.push(Finding::ok(
        "checks",
        format!("a running node checks files, versions and ledger every {}", count(days.into(), "day")),
    ));
    // Settings that cannot be read are in the list of problems.
    if let Ok(alerts) = client.get::<Alerts>("/v1/alerts") {
        facts.push(hooks(&alerts));
    }

    Ok(merge(facts, client.get("/v1/problems")?))
}

fn process(status: &Status) -> Option<Finding> {
    let node = &status.node;
    let pid = node.pid?;
    Some(Finding::ok("node", format!("running, pid {pid}, REST {}", node.rest.as_deref().unwrap_or("off"))))
}

fn root_facts(root: &Root) -> Vec<Finding> {
    let mut facts = Vec::new();
    // An error is in the list of problems.
    if let Ok(disk) = root::problems::disk_of(root) {
        facts.push(Finding::ok("disk", format!("{} free", size(root::problems::free_bytes(&disk)))));
    }
    if root.wallets().exists() {
        facts.push(Finding::ok("keys", "only you can read them"));
    }
    facts
}

fn node_facts(status: &Status) -> Vec<Finding> {
    let mut facts = vec![
        Finding::ok("ledger", format!("block {}, head {}", status.ledger.height, short(&status.ledger.head))),
        Finding::ok("buckets", format!("{}, all in order", count(status.buckets.len() as u64, "bucket"))),
    ];

    let versions = status.buckets.iter().filter_map(|bucket| bucket.versions.as_ref());
    let keeping = versions.clone().filter(|state| state.mode != VersionsMode::Off).count() as u64;
    if keeping > 0 {
        let bytes = size(versions.map(|state| state.bytes).sum());
        let text =
            format!("{bytes} for {}; wizefs forget --content erases replaced contents", count(keeping, "bucket"));
        facts.push(Finding::ok("versions", text));
    }

    for witness in &status.witnesses {
        facts.push(Finding::ok(
            "witness",
            format!("{} has {} to confirm", witness.name, count(witness.unconfirmed, "change")),
        ));
    }
    if let Some(shard) = &status.shard {
        facts.push(Finding::ok("shard", format!("{} has {} to anchor", shard.main, count(shard.unanchored, "change"))));
    }
    facts.extend(backup(status));
    facts
}

/// A store that has no ledger yet is in the list of problems.
fn backup(status: &Status) -> Option<Finding> {
    let Some(store) = &status.offsite else {
        let finding = Finding { status: Outcome::Advice, ..Finding::warning("offsite", NO_BACKUP, HOW_TO_BACK_UP) };
        return (!status.buckets.is_empty()).then_some(finding);
    };
    let block = store.block?;
    Some(match store.same_disk {
        true => Finding::warning("offsite", SAME_DISK, "check that the backup disk is mounted"),
        false => Finding::ok("offsite", format!("the store has everything up to block {block}")),
    })
}

fn hooks(alerts: &Alerts) -> Finding {
    let state = |hook: &Option<String>| if hook.is_some() { "on" } else { "off" };
    let mut finding = Finding::ok(
        "alerts",
        format!("notify is {}, heartbeat is {}", state(&alerts.notify), state(&alerts.heartbeat)),
    );
    if alerts.notify.is_none() && alerts.heartbeat.is_none() {
        finding.hint = Some("to hear of problems on a machine that nobody watches: wizefs notify --help".to_owned());
    }
    finding
}
