//! The problems of witnesses, and of the logs that this node cosigns.

use super::Witnesses;
use wizefs_api::Status;
use wizefs_api::clock::{HOUR, MINUTE, age};
use wizefs_api::error::Result;
use wizefs_api::problem::{Action, Code, Problem};

pub(super) fn failed(name: &str, why: &str, hint: Option<&str>) -> Problem {
    let message = match name {
        "" => format!("no witness is asked: {why}"),
        _ => format!("the witness {name} does not confirm the log: {why}"),
    };
    Problem::solved_by(Action::AskWitnesses, Code::WITNESS_FAILED, name, message).advising(hint)
}

impl Witnesses {
    /// Add the witnesses to a status, and return their problems.
    pub fn inspect(&self, status: &mut Status) -> Result<Vec<Problem>> {
        status.witnesses = self.standings()?;
        let mut found = Vec::new();

        for witness in &status.witnesses {
            if let Some(why) = &witness.problem {
                found.push(failed(&witness.name, why, witness.hint.as_deref()));
            }
        }

        let now_us = self.runner.now_us();
        let overdue = self.chosen(|every, _, changes, failure| {
            failure.is_none() && changes.count > 0 && age(now_us, changes.since_us) > every * MINUTE + HOUR
        })?;
        for witness in overdue {
            found.push(failed(&witness.name, "it was not asked in time", None));
        }

        match self.logs() {
            Err(error) => {
                found.push(Problem::unreadable("witness", "cosigned logs", "other logs are not cosigned", &error))
            }
            Ok(logs) => {
                for log in logs {
                    let Some(message) = log.trouble() else { continue };
                    let remedy = "ask the owner of that log whether it was restored";
                    found.push(Problem::new(Code::WITNESS_CONFLICT, log.name, message, remedy));
                }
            }
        }
        Ok(found)
    }
}
