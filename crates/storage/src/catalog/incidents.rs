//! Damage that a check has repaired or given up. No inspection can find it again, so it is saved until it is acknowledged.

use super::Catalog;
use serde::{Deserialize, Serialize};
use wizefs_api::clock::timestamp;
use wizefs_api::error::Result;
use wizefs_api::problem::{Code, Problem};
use wizefs_datadir::root::Root;
use wizefs_datadir::state_file;

const FILE: &str = "incidents";

#[derive(Serialize, Deserialize)]
struct Incident {
    problem: Problem,
    /// When its check began. A later check makes it news again.
    time_us: u64,
}

/// Replace or remove the incident with the code and the subject of `problem`.
fn replace(catalog: &Catalog, problem: &Problem, new: Option<Incident>) -> Result<()> {
    let _one_at_a_time = catalog.incidents.lock();
    replace_in(&catalog.root, problem, new)
}

fn replace_in(root: &Root, problem: &Problem, new: Option<Incident>) -> Result<()> {
    let path = root.health_file(FILE);
    let mut all: Vec<Incident> = state_file::load(&path)?;

    all.retain(|known| !known.problem.is_same(problem));
    all.extend(new);
    state_file::save(&path, &all)
}

/// As [`note`], for the next node of a root that has none now.
pub fn leave(root: &Root, problem: &Problem, time_us: u64) -> Result<()> {
    replace_in(root, problem, Some(Incident { problem: problem.clone(), time_us }))
}

pub fn note(catalog: &Catalog, problem: &Problem, time_us: u64) -> Result<()> {
    replace(catalog, problem, Some(Incident { problem: problem.clone(), time_us }))
}

/// As [`note`], but keep what an incident that is not acknowledged has said, for example before a crash.
pub(crate) fn add(catalog: &Catalog, problem: Problem, time_us: u64) -> Result<()> {
    let all: Vec<Incident> = state_file::load(&catalog.root.health_file(FILE))?;
    let mut message = problem.message.clone();
    for known in all.iter().filter(|known| known.problem.is_same(&problem)) {
        for part in known.problem.message.split("; ").filter(|part| !problem.message.contains(part)) {
            message = format!("{message}; {part}");
        }
    }
    note(catalog, &Problem { message, ..problem }, time_us)
}

pub fn acknowledge(catalog: &Catalog, problem: &Problem) -> Result<()> {
    replace(catalog, problem, None)
}

/// Whether an incident with this code is not acknowledged yet.
pub fn has(root: &Root, code: Code) -> bool {
    inspect(root).iter().any(|problem| problem.is(code))
}

/// As [`has`], for one subject.
pub(crate) fn has_about(root: &Root, code: Code, subject: &str) -> bool {
    inspect(root).iter().any(|problem| problem.is(code) && problem.subject == subject)
}

pub fn inspect(root: &Root) -> Vec<Problem> {
    let describe = |Incident { problem, time_us }: Incident| {
        let message = format!("at {}, wizefs found {}", timestamp(time_us), problem.message);
        Problem { message, level: time_us, ..problem }
    };

    match state_file::load::<Vec<Incident>>(&root.health_file(FILE)) {
        Ok(all) => all.into_iter().map(describe).collect(),
        Err(error) => vec![Problem::unreadable("checks", FILE, "the results of some checks are unknown", &error)],
    }
}
