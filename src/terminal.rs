//! How results look: one line for each result, then `hint:`. Results go to stdout, messages to stderr.
//!
//! On a terminal, times are relative and sizes have units; elsewhere, times are RFC 3339. Marks are ASCII if the locale is not
//! UTF-8. Colours follow `--color`, NO_COLOR, CLICOLOR_FORCE and TERM=dumb (crate anstream removes them).

pub(crate) mod commands;
pub mod interrupt;
mod progress;
pub mod stdin;
mod table;
pub(crate) mod warnings;

pub use progress::{Measure, Progress};
pub use table::Table;

use interrupt::unless_interrupted;
use serde::Serialize;
use std::io::{IsTerminal, Write};
use std::path::Path;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{escape, pasted};
use wizefs_api::{ErrorBody, Warned};

/// How a command prints.
#[derive(Debug, Clone, Copy)]
pub struct Terminal {
    /// `--json`: one document, or one object per line, on stdout.
    pub json: bool,
    /// `--quiet`: errors only.
    pub quiet: bool,
    marks: bool,
    relative: bool,
    /// The option that names the root folder on this command line, if there is one: `--root DIR`.
    root: Option<&'static str>,
}

/// The answer to a question about something that cannot be undone.
const YES: [&str; 4] = ["y", "Y", "yes", "Yes"];

impl Terminal {
    /// Find out the locale, and whether stdout is a terminal.
    pub fn new(json: bool, quiet: bool) -> Terminal {
        let locale = ["LC_ALL", "LC_CTYPE", "LANG"]
            .into_iter()
            .filter_map(|name| std::env::var(name).ok())
            .find(|value| !value.is_empty())
            .unwrap_or_default()
            .to_ascii_uppercase();
        let marks = locale.contains("UTF-8") || locale.contains("UTF8");
        Terminal { json, quiet, marks, relative: std::io::stdout().is_terminal(), root: None }
    }

    /// The same for a command line that names its root folder. Commands in hints then name it too.
    #[must_use]
    pub fn in_root(self, root: &Path) -> Terminal {
        let flag = format!("--root {}", pasted(root));
        Terminal { root: Some(Box::leak(flag.into_boxed_str())), ..self }
    }

    /// A hint with the root folder in its commands.
    pub(crate) fn pasted(&self, hint: &str) -> String {
        self.root.map_or_else(|| hint.to_owned(), |flag| commands::with_flag(hint, flag))
    }

    /// Whether a person is there to answer.
    pub(crate) fn is_interactive(&self) -> bool {
        std::io::stdin().is_terminal() && std::io::stderr().is_terminal() && !self.json
    }

    /// Whether stdout is a terminal, where a long list may be shortened.
    pub(crate) fn is_read_by_person(&self) -> bool {
        self.relative
    }

    /// Print that something was done.
    pub fn done(&self, text: &str) {
        if !self.quiet && !self.json {
            let mark = if self.marks { "✓" } else { "+" };
            talk(&format!("\x1b[32m{mark}\x1b[0m {}", escape(text)));
        }
    }

    /// Print what the data on stdout is about.
    pub(crate) fn caption(&self, text: &str) {
        if !self.quiet && !self.json {
            talk(&escape(text));
        }
    }

    /// Print that something takes long, unless a program reads the output.
    pub fn note(&self, text: &str) {
        if !self.json {
            self.warn(text);
        }
    }

    /// Print a problem that did not stop the command.
    pub fn warn(&self, text: &str) {
        if !self.quiet {
            talk(&format!("\x1b[33m!\x1b[0m {}", escape(text)));
        }
    }

    /// Print what the command has left out or could not do. `--quiet` does not hide it.
    pub(crate) fn alert(&self, text: &str) {
        Terminal { quiet: false, ..*self }.warn(text);
    }

    /// Print a command that the user may want next.
    pub(crate) fn hint(&self, text: &str) {
        if !self.quiet && !self.json {
            talk(&format!("\x1b[2mhint: {}\x1b[0m", escape(&self.pasted(text))));
        }
    }

    /// Ask a person for yes or no. Only yes means yes. Whether to ask before a command acts is decided in `cmd/confirm.rs`.
    ///
    /// # Errors
    /// The terminal cannot be read; [`Kind::Signal`].
    pub(crate) fn confirm(&self, question: &str) -> Result<bool> {
        Ok(YES.contains(&self.ask(&format!("{question} [y/N]"))?.trim()))
    }

    /// Ask for one line, with its line end. It is empty at the end of the input.
    pub(crate) fn ask(&self, question: &str) -> Result<String> {
        let question = format!("{} ", escape(question));
        let read = unless_interrupted(move || {
            let mut answer = String::new();
            let mut asked = anstream::stderr();
            asked.write_all(question.as_bytes()).and_then(|()| asked.flush())?;
            std::io::stdin().read_line(&mut answer).map(|_| answer)
        });
        // The next message starts on a new line.
        let answer = read.inspect_err(|_| talk(""))?;
        answer.map_err(|e| Error::io(Kind::Failed, "cannot read the answer", &e))
    }

    /// Print the id of what a command did, for scripts.
    ///
    /// # Errors
    /// As [`Terminal::raw`].
    pub fn id(&self, text: &str) -> Result<()> {
        if self.quiet { Ok(()) } else { self.line(text) }
    }

    /// Print a line of data. It may contain anybody's text, so control characters become escapes.
    ///
    /// # Errors
    /// As [`Terminal::raw`].
    pub fn line(&self, text: &str) -> Result<()> {
        self.raw(format!("{}\n", escape(text)).as_bytes())
    }

    /// Print bytes unchanged.
    ///
    /// # Errors
    /// [`Kind::Failed`] if stdout cannot be written. If the reader is gone, the process ends as with SIGPIPE.
    pub fn raw(&self, bytes: &[u8]) -> Result<()> {
        // anstream would remove everything that looks like a colour, even from the content of a file.
        let mut stdout = std::io::stdout().lock();
        let written = stdout.write_all(bytes).and_then(|()| stdout.flush());
        written.map_err(|e| match e.kind() {
            std::io::ErrorKind::BrokenPipe => Error::new(Kind::Signal(13), "the reader of the output went away"),
            _ => Error::io(Kind::Failed, "cannot write the output", &e),
        })
    }

    /// Print one JSON document, or one JSON line. It gets the warnings that have come since the last one.
    ///
    /// # Errors
    /// As [`Terminal::raw`].
    pub fn document(&self, value: &impl Serialize) -> Result<()> {
        let warned = Warned::plain(value).listing(warnings::take_undocumented());
        // Only an object has a place for them.
        let with_warnings = (!warned.warning_list.is_empty()).then(|| serde_json::to_string(&warned).ok()).flatten();
        let text = with_warnings
            .map_or_else(|| serde_json::to_string(value), Ok)
            .map_err(|e| Error::new(Kind::Internal, format!("cannot write the result as JSON: {e}")))?;
        self.raw(format!("{text}\n").as_bytes())
    }

    /// Print a failure on stderr.
    pub fn error(&self, error: &Error) {
        let hint = error.hint.as_deref().map(|hint| self.pasted(hint));
        if self.json {
            let printed = Error { hint, ..error.clone() };
            if let Ok(text) = serde_json::to_string(&ErrorBody::from(&printed)) {
                talk(&text);
            }
            return;
        }
        talk(&format!("\x1b[31merror:\x1b[0m {}", escape(&error.message)));
        if let Some(hint) = hint {
            talk(&format!("\x1b[2mhint:\x1b[0m  {}", escape(&hint)));
        }
    }

    /// The mark of a good or bad result in data.
    pub(crate) fn mark(&self, good: bool) -> &'static str {
        match (good, self.marks) {
            (true, true) => "✓",
            (true, false) => "+",
            (false, true) => "✗",
            (false, false) => "x",
        }
    }

    /// The sign for an empty cell of a table.
    pub(crate) fn dash(&self) -> &'static str {
        if self.marks { "–" } else { "-" }
    }

    /// A time in RFC 3339; relative on a terminal.
    pub fn time(&self, rfc3339: &str) -> String {
        let Ok(time) = rfc3339.parse::<jiff::Timestamp>() else { return rfc3339.to_owned() };
        if self.relative {
            ago(jiff::Timestamp::now().as_second() - time.as_second(), time)
        } else {
            rfc3339.to_owned()
        }
    }
}

/// Print a message. If that fails, for example because stderr is a file on a full disk, the work continues.
pub fn talk(line: &str) {
    // In one write, so that lines of several processes do not mix.
    drop(anstream::stderr().lock().write_all(format!("{line}\n").as_bytes()));
}

/// `4 s ago`, up to a month; then the date.
fn ago(seconds: i64, time: jiff::Timestamp) -> String {
    match seconds {
        i64::MIN..0 => "in the future".to_owned(),
        0..60 => format!("{seconds} s ago"),
        60..3600 => format!("{} min ago", seconds / 60),
        3600..86_400 => format!("{} h ago", seconds / 3600),
        86_400..2_592_000 => format!("{} d ago", seconds / 86_400),
        _ => time.strftime("%Y-%m-%d").to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_are_relative_up_to_a_month() {
        fn check(seconds: i64, expect: &str) {
            assert_eq!(ago(seconds, jiff::Timestamp::UNIX_EPOCH), expect);
        }
        check(0, "0 s ago");
        check(59, "59 s ago");
        check(60, "1 min ago");
        check(7200, "2 h ago");
        check(172_800, "2 d ago");
        check(3_000_000, "1970-01-01");
        check(-5, "in the future");
    }
}
