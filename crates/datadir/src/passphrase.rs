//! Reads a passphrase from a file, another program, or the terminal, and knows the forms in which it may have been used.

mod stored;
pub mod strength;

pub use strength::weakness;

use crate::text_file;
use icu_normalizer::{ComposingNormalizerBorrowed, DecomposingNormalizerBorrowed};
use rustix::process::{Signal, getpid, kill_process};
use rustix::termios::{LocalModes, OptionalActions, SpecialCodeIndex, tcgetattr, tcsetattr};
use std::fs::File;
use std::io::{IsTerminal, Read, Write};
use std::path::Path;
use std::process::{Command, Stdio};
use wizefs_api::error::{Error, Kind, Result};
use zeroize::Zeroizing;

/// The longest passphrase, in bytes.
const MOST: usize = 1024;
/// How many bytes of the input to read, because it may be endless. This is enough to see that a line is too long, even in UTF-16:
/// one letter too many, a byte-order mark and a line end. The buffer has this size from the start, because growing it would leave
/// a copy in memory.
const ENOUGH: usize = 2 * (MOST + 4);
/// The longest line that a terminal returns, in bytes.
const LINE: usize = 4096;

/// Bytes that are wiped from memory when they are dropped.
pub type Secret = Zeroizing<Vec<u8>>;

/// A passphrase as it was given.
pub struct Passphrase {
    pub given: Secret,
    /// The same as text, without the byte-order mark and the blanks at the end.
    text: Zeroizing<String>,
    /// The text with those blanks.
    pub line: Zeroizing<String>,
    pub is_unicode: bool,
    /// Its line is text without any guess about the encoding.
    is_text: bool,
    /// Its file or program has more than the passphrase.
    pub is_followed: bool,
}

impl Passphrase {
    /// Create a passphrase from the bytes `given`. Its text is the first line of `content`.
    pub fn new(given: Secret, content: &[u8]) -> Passphrase {
        let (line, is_unicode) = stored::first_line(content);
        let text = Zeroizing::new(line.trim_end().to_owned());
        let is_flawless = |line: &str| !line.contains(['\0', char::REPLACEMENT_CHARACTER]);
        let is_text = Zeroizing::new(text_file::trimmed(content)).lines().next().is_none_or(is_flawless);
        let mut passphrase = Passphrase { given, text, line, is_unicode, is_text, is_followed: false };
        passphrase.is_followed = match text_file::decode(content).map(Zeroizing::new) {
            Ok(all) => all.lines().skip(1).any(|line| !line.trim().is_empty()),
            Err(_) => passphrase.for_new().len() < content.trim_ascii_end().len(),
        };
        passphrase
    }

    /// What to do about a wrong passphrase, if its encoding may be the reason.
    pub(crate) fn hint(&self) -> Option<&'static str> {
        (!self.is_unicode).then_some("the passphrase is not in UTF-8: save its file as UTF-8, and try again")
    }

    /// The forms in which it may have been used before, each once: as it was given, as text, with accents joined to their letters
    /// (as most systems type them), and with separate accents (as macOS stores them).
    pub fn forms(&self) -> Vec<Secret> {
        let text = self.text.as_bytes().to_vec();
        let composed = self.composed().as_bytes().to_vec();
        let apart = DecomposingNormalizerBorrowed::new_nfd().normalize(&self.text).into_owned().into_bytes();
        let mut forms = vec![self.given.clone()];
        for form in [text, composed, apart, self.line.as_bytes().to_vec()].map(Zeroizing::new) {
            if !form.is_empty() && !forms.contains(&form) {
                forms.push(form);
            }
        }
        forms
    }

    /// The form that protects something new. All ways to save or type the passphrase lead to this form.
    pub fn for_new(&self) -> Secret {
        match self.is_unicode && !self.text.is_empty() {
            true => Zeroizing::new(self.composed().as_bytes().to_vec()),
            false => self.given.clone(),
        }
    }

    /// Call `open` with each form until one is not refused as wrong. Returns the result and that form.
    ///
    /// # Errors
    /// Those of `open`. If all forms are wrong, the error for the first one.
    pub fn open<T, E>(
        &self,
        is_wrong: impl Fn(&E) -> bool,
        mut open: impl FnMut(&[u8]) -> std::result::Result<T, E>,
    ) -> std::result::Result<(T, Secret), E> {
        let mut first = None;
        for form in self.forms() {
            match open(&form) {
                Ok(opened) => return Ok((opened, form)),
                Err(error) if is_wrong(&error) => first = first.or(Some(error)),
                Err(error) => return Err(error),
            }
        }
        Err(first.expect("invariant: there is a form, and all were refused"))
    }

    /// Refuse a new passphrase whose encoding would be a guess. Returns a warning if it is not text at all, such as a random key.
    pub fn check_encoding(&self, from: &str) -> Result<Option<String>> {
        if !self.is_unicode {
            return Ok(Some(format!(
                "{from} is not UTF-8, so only these very bytes are the passphrase. To be able to type it, save it as UTF-8"
            )));
        }
        if !self.is_text {
            let error = Error::new(Kind::Passphrase, format!("the first line of {from} is not UTF-8 text"));
            return Err(error.hint("save it as UTF-8"));
        }
        Ok(None)
    }

    pub fn composed(&self) -> Zeroizing<String> {
        Zeroizing::new(ComposingNormalizerBorrowed::new_nfc().normalize(&self.text).into_owned())
    }
}

/// A secret that is no passphrase: what the user types, or all that is piped in.
///
/// # Errors
/// [`Kind::Passphrase`] if it cannot be read.
pub fn read_secret(prompt: &str) -> Result<Secret> {
    let cannot = |e: std::io::Error| Error::io(Kind::Passphrase, "cannot read standard input", &e);
    if std::io::stdin().is_terminal() {
        ask(prompt).map_err(cannot)?
    } else {
        beginning(std::io::stdin()).map_err(cannot)
    }
}

pub fn of_file(path: &Path) -> Result<Passphrase> {
    let cannot = |e: std::io::Error| Error::io(Kind::Passphrase, format!("cannot read {}", path.display()), &e);
    let bytes = File::open(path).and_then(beginning).map_err(cannot)?;
    first_line(bytes, &path.display().to_string())
}

pub fn of_program(command: &str) -> Result<Passphrase> {
    let mut words = command.split_whitespace();
    let program = words.next().ok_or_else(|| Error::new(Kind::Usage, "--extpass needs a command"))?;
    let explained =
        |error: Error| if strength::has_shell_syntax(command) { error.hint(strength::NO_SHELL) } else { error };
    let cannot = |e: std::io::Error| explained(Error::io(Kind::Passphrase, format!("cannot run {program}"), &e));
    let started = Command::new(program).args(words).stdin(Stdio::null()).stdout(Stdio::piped()).spawn();
    let mut running = started.map_err(cannot)?;
    let printed = running.stdout.take().ok_or_else(|| std::io::ErrorKind::BrokenPipe.into()).and_then(|mut stdout| {
        let printed = beginning(&mut stdout)?;
        // Read the rest too, so that the program can finish.
        std::io::copy(&mut stdout, &mut std::io::sink())?;
        Ok(printed)
    });
    let status = running.wait().map_err(cannot)?;
    if !status.success() {
        return Err(explained(Error::new(Kind::Passphrase, format!("{program} failed: {status}"))));
    }
    first_line(printed.map_err(cannot)?, program)
}

/// Read as much as a passphrase can have.
pub fn beginning(from: impl Read) -> std::io::Result<Secret> {
    let mut bytes = Zeroizing::new(vec![0; ENOUGH]);
    let mut from = from.take(ENOUGH as u64);
    let mut length = 0;
    loop {
        match from.read(&mut bytes[length..]) {
            Ok(0) => break,
            Ok(read) => length += read,
            Err(e) if e.kind() == std::io::ErrorKind::Interrupted => {}
            Err(e) => return Err(e),
        }
    }
    bytes.truncate(length);
    Ok(bytes)
}

pub fn of_terminal(prompt: &str) -> Result<Passphrase> {
    if !std::io::stdin().is_terminal() {
        let error = Error::new(Kind::Passphrase, "a passphrase is needed, but there is no terminal to ask for it");
        return Err(error.hint("use --passfile FILE or --extpass COMMAND"));
    }
    let typed = ask(prompt).map_err(|e| Error::io(Kind::Passphrase, "cannot ask for the passphrase", &e))??;
    first_line(typed, "the terminal")
}

/// Read a line from the terminal without showing it. Ctrl-C and Ctrl-\ only end the line at first. The signal is sent when the
/// terminal shows typed text again, so that it does not stay silent after the process has ended. If the process has a handler for
/// the signal, this returns before the handler has run.
fn ask(prompt: &str) -> std::io::Result<Result<Secret>> {
    let mut terminal = File::options().read(true).write(true).open("/dev/tty")?;
    let usual = tcgetattr(&terminal)?;
    let ends = [SpecialCodeIndex::VINTR, SpecialCodeIndex::VQUIT].map(|code| usual.special_codes[code]);
    let mut quiet = usual.clone();
    quiet.local_modes.remove(LocalModes::ECHO | LocalModes::ISIG);
    (quiet.special_codes[SpecialCodeIndex::VEOL], quiet.special_codes[SpecialCodeIndex::VEOL2]) = (ends[0], ends[1]);
    terminal.write_all(prompt.as_bytes())?;
    tcsetattr(&terminal, OptionalActions::Flush, &quiet)?;
    let mut line = Zeroizing::new(vec![0; LINE]);
    let read = terminal.read(&mut line);
    tcsetattr(&terminal, OptionalActions::Now, &usual)?;
    terminal.write_all(b"\n")?;
    line.truncate(read?);
    let signal = match line.last() {
        Some(last) if *last == ends[0] => Signal::INT,
        Some(last) if *last == ends[1] => Signal::QUIT,
        _ => return Ok(Ok(line)),
    };
    kill_process(getpid(), signal)?;
    Ok(Err(Error::new(Kind::Signal(signal.as_raw() as u8), "interrupted").without_hint()))
}

fn first_line(bytes: Secret, from: &str) -> Result<Passphrase> {
    let line = bytes.split(|byte| *byte == b'\n').next().unwrap_or_default();
    let line = line.strip_suffix(b"\r").unwrap_or(line);
    let (text, _) = stored::first_line(&bytes);
    let none = |why: String| Err(Error::new(Kind::Passphrase, why));
    match text.len().min(line.len()) {
        0 if bytes.is_empty() => none(format!("{from} is empty: it has no passphrase")),
        0 => none(format!("the first line of {from} is empty: it must hold the passphrase")),
        1..=MOST => Ok(Passphrase::new(Zeroizing::new(line.to_vec()), &bytes)),
        _ => none(format!("the first line of {from} is longer than a passphrase may be: {MOST} bytes")),
    }
}
