//! Finds new passphrases that are weak, or are not the secret that their owner has meant. Existing ones are never judged.

use std::collections::BTreeSet;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::warning::{self, Warning};

/// A passphrase with fewer characters is weak. `ui/src/screens/passphrase.tsx` has the same limits.
const LENGTH_MIN: usize = 12;
/// So is one with fewer different characters.
const DIFFERENT_MIN: usize = 5;
pub(super) const NO_SHELL: &str =
    "--extpass uses no shell, so quotes, variables and pipes are plain characters: put the command into a script";

/// The warning for a new passphrase that is easy to guess.
pub fn weakness(passphrase: &[u8]) -> Option<Warning> {
    let text = zeroize::Zeroizing::new(String::from_utf8_lossy(passphrase).into_owned());
    let text = text.trim();
    if text.chars().count() < LENGTH_MIN {
        return Some(warning::short_passphrase());
    }
    let is_repetitive = text.chars().collect::<BTreeSet<_>>().len() < DIFFERENT_MIN;
    is_repetitive.then(warning::repetitive_passphrase)
}

pub(super) fn has_shell_syntax(command: &str) -> bool {
    command.contains(['$', '`', '\'', '"', '\\', '|', ';', '&', '<', '>', '~', '*'])
}

/// Judge the command that prints a new passphrase. Returns a warning if a shell would read it differently.
///
/// # Errors
/// [`Kind::Passphrase`] if a shell would insert a secret there, because its name would become the passphrase.
pub fn check_command(command: &str) -> Result<Option<&'static str>> {
    if command.contains(['$', '`']) {
        let text = "--extpass uses no shell, so nothing would replace the words with $ or ` in it";
        return Err(Error::new(Kind::Passphrase, text).hint("use --extpass 'printenv NAME', or a script"));
    }
    Ok(has_shell_syntax(command).then_some(NO_SHELL))
}

/// Judge a new passphrase that is only the first line of `from`. Returns the warning for that.
///
/// # Errors
/// [`Kind::Passphrase`] if the secret is probably in the rest: the line is weak, or is the heading or comment of a key file.
pub fn check_first_line(line: &[u8], from: &str) -> Result<String> {
    let text = format!("only the first line of {from} is the passphrase");
    let is_heading =
        [&b"----"[..], b"# ", b"PuTTY-User-Key-File", b"untrusted comment:"].iter().any(|it| line.starts_with(it));
    let problem = match weakness(line) {
        _ if is_heading => "is a heading and no secret",
        Some(_) => "is too weak",
        None => return Ok(format!("{text}: the rest is ignored")),
    };
    let hint = "use a file with one line, such as the output of: head -c 32 /dev/urandom | base64";
    Err(Error::new(Kind::Passphrase, format!("{text}, and that line {problem}")).hint(hint))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn short_and_repetitive_passphrases_are_weak() {
        for weak in ["a", "password123", "пароль-сім", "abababababababab", "a               "] {
            assert!(weakness(weak.as_bytes()).is_some(), "{weak}");
        }
        for good in ["correct horse", "правильний кінь"] {
            assert_eq!(weakness(good.as_bytes()), None, "{good}");
        }
    }
}
