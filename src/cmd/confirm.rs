//! Decides whether a command asks before it acts, and what it does if nobody can answer.

use crate::terminal::Terminal;
use wizefs_api::error::{Error, Kind, Result};

/// What a command does that a person should agree to.
#[derive(Debug, Clone, Copy)]
pub(super) enum Effect {
    /// It erases something, or shortens how long something is kept. A script needs `--yes`.
    Loss,
    /// It loses no data. A script goes on.
    Change,
}

/// Succeeds if the command may go on. `yes` is its `--yes`.
///
/// `describe` runs only if its text is needed, and returns `None` if the command would have no such effect. A change is described by
/// a question. A loss is described by a phrase that names all that goes, such as `erase the 3 messages in the mailbox bob`.
///
/// # Errors
/// [`Kind::Usage`] for a loss without a terminal; [`Kind::Failed`] if the person does not agree.
pub(super) fn confirm(
    out: &Terminal,
    effect: Effect,
    yes: bool,
    describe: impl FnOnce() -> Result<Option<String>>,
) -> Result<()> {
    let is_script = !out.is_interactive();
    if yes || (is_script && matches!(effect, Effect::Change)) {
        return Ok(());
    }
    let Some(text) = describe()? else { return Ok(()) };

    let question = match effect {
        Effect::Loss if is_script => {
            let error = Error::new(Kind::Usage, format!("nothing was changed, because this would {text}"));
            return Err(error.hint("what is erased does not come back; to go on, add --yes"));
        }
        Effect::Loss => format!("This will {text}. What is erased does not come back. Continue?"),
        Effect::Change => text,
    };
    if out.confirm(&question)? { Ok(()) } else { Err(Error::new(Kind::Failed, "nothing was changed")) }
}
