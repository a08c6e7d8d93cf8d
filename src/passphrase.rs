//! The options that give a passphrase, and the question for it on a terminal.

use crate::terminal::Terminal;

use std::path::PathBuf;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_datadir::passphrase::{Passphrase, Secret, of_file, of_program, of_terminal, strength, weakness};
use zeroize::Zeroizing;

/// Ways to give a passphrase.
#[derive(Debug, Clone, Default, clap::Args)]
pub struct PassArgs {
    /// Read the passphrase from the first line of FILE
    #[arg(long, value_name = "FILE", env = "WIZEFS_PASSFILE", hide_env = true, conflicts_with = "extpass")]
    pub passfile: Option<PathBuf>,
    /// Take the first line that COMMAND prints as the passphrase; it is run without a shell
    #[arg(long, value_name = "COMMAND", env = "WIZEFS_EXTPASS", hide_env = true)]
    pub extpass: Option<String>,
}

impl PassArgs {
    /// Whether a passphrase was given on the command line.
    pub(crate) fn is_given(&self) -> bool {
        self.passfile.is_some() || self.extpass.is_some()
    }

    /// The passphrase, from the terminal if it was not given otherwise.
    ///
    /// # Errors
    /// [`Kind::Passphrase`] if there is none, or no terminal to ask for it.
    pub fn read(&self, what: &str) -> Result<Passphrase> {
        match (&self.passfile, &self.extpass) {
            (Some(path), _) => of_file(path),
            (None, Some(command)) => of_program(command),
            (None, None) => of_terminal(&format!("Passphrase of {what}: ")),
        }
    }

    /// A new passphrase, which the user types twice. If it is weak, or may not be what the user means, a warning is printed.
    ///
    /// # Errors
    /// As [`PassArgs::read`]; [`Kind::Passphrase`] if the two differ, or if it is certainly not the secret that the user means.
    pub fn read_new(&self, what: &str) -> Result<Secret> {
        self.read_twice(what).map(|passphrase| passphrase.for_new())
    }

    /// As [`PassArgs::read_new`], for the program age. That tidies nothing, so neither does this.
    pub(crate) fn read_exact(&self, what: &str) -> Result<Secret> {
        let passphrase = self.read_twice(what)?;
        if passphrase.line != passphrase.composed() {
            let warning = "the passphrase ends with a blank or has a separate accent, and age needs it exactly so";
            Terminal::new(false, false).alert(warning);
        }
        Ok(if passphrase.is_unicode { Zeroizing::new(passphrase.line.as_bytes().to_vec()) } else { passphrase.given })
    }

    fn read_twice(&self, what: &str) -> Result<Passphrase> {
        let of_command = self.extpass.as_deref().filter(|_| self.passfile.is_none()).map(strength::check_command);
        let of_command = of_command.transpose()?.flatten();
        let first = self.read(what)?;
        if !self.is_given() && of_terminal("Again: ")?.given != first.given {
            return Err(Error::new(Kind::Passphrase, "the passphrases do not match"));
        }
        let secret = first.for_new();
        let from =
            self.passfile.as_ref().map_or("the output of --extpass".to_owned(), |path| path.display().to_string());
        let of_encoding = first.check_encoding(if self.is_given() { &from } else { "the terminal's input" })?;
        let of_rest = first.is_followed.then(|| strength::check_first_line(&secret, &from)).transpose()?;
        let out = Terminal::new(false, false);
        [of_command, of_encoding.as_deref(), of_rest.as_deref()]
            .into_iter()
            .flatten()
            .for_each(|warning| out.alert(warning));
        out.hear(weakness(&secret));
        Ok(first)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn passphrases_come_from_files_and_programs() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("p");
        let check = |text: &str, expect: Option<&[u8]>| {
            std::fs::write(&path, text).unwrap();
            let found = PassArgs { passfile: Some(path.clone()), extpass: None }.read("x");
            assert_eq!(found.ok().map(|found| found.given.to_vec()).as_deref(), expect, "{text:?}");
        };
        check("secret\nmore\n", Some(b"secret"));
        check("with space\r\n", Some(b"with space"));
        check("", None);
        check("\nsecond", None);
        check(&"x".repeat(1024), Some("x".repeat(1024).as_bytes()));
        check(&("x".repeat(1024) + "\r\nmore"), Some("x".repeat(1024).as_bytes()));
        check(&"x".repeat(1025), None);
        let program = |command: &str| PassArgs { passfile: None, extpass: Some(command.into()) }.read_new("x");
        assert_eq!(*program("echo secret").unwrap(), b"secret");
        let long = PassArgs { passfile: None, extpass: Some("seq 1 100000".into()) }.read("x").unwrap();
        assert_eq!(*long.for_new(), b"1", "the rest of its output is read, but not kept");
        let endless = PassArgs { passfile: Some("/dev/zero".into()), extpass: None };
        assert_eq!(endless.read("x").err().unwrap().kind, Kind::Passphrase);
        assert_eq!(program("false").unwrap_err().kind, Kind::Passphrase);
        assert_eq!(program("").unwrap_err().kind, Kind::Usage);
    }
    /// What was sealed with one form opens with every other one, and the exact bytes are tried first.
    #[test]
    fn a_passphrase_opens_what_was_sealed_with_another_form_of_it() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("p");
        let read = |bytes: &[u8]| {
            std::fs::write(&path, bytes).unwrap();
            PassArgs { passfile: Some(path.clone()), extpass: None }.read("x").unwrap()
        };
        let (composed, apart) = ("\u{fc}ber alles ", "u\u{308}ber alles");
        let wide: Vec<u8> = "\u{feff}\u{fc}ber alles\r\n".encode_utf16().flat_map(u16::to_le_bytes).collect();
        let marked = format!("\u{feff}{apart}\r\n");
        let ways: [&[u8]; 5] = [composed.as_bytes(), apart.as_bytes(), &wide, marked.as_bytes(), b"\xfcber alles\n"];
        for given in ways {
            let passphrase = read(given);
            assert_eq!(passphrase.forms()[0], passphrase.given);
            for sealed in [composed.trim_end(), apart] {
                let opened =
                    passphrase.open(|()| true, |form| if form == sealed.as_bytes() { Ok(()) } else { Err(()) });
                assert!(opened.is_ok_and(|(_, form)| *form == sealed.as_bytes()), "{given:?} {sealed:?}");
            }
            let new = passphrase.for_new();
            assert!(!passphrase.is_unicode || *new == composed.trim_end().as_bytes(), "{given:?}");
        }
        // An ordinary passphrase has only one form, because each attempt is slow.
        assert_eq!(read(b"correct horse\n").forms().len(), 1);
        assert_eq!(*read(b"\x80\xff\x01 \n").for_new(), b"\x80\xff\x01 ", "random bytes are no text");
    }

    #[test]
    fn utf16_without_a_mark_opens_what_it_has_encrypted_but_protects_nothing_new() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("p");
        let args = PassArgs { passfile: Some(path.clone()), extpass: None };
        for order in [u16::to_le_bytes, u16::to_be_bytes] {
            std::fs::write(&path, "\u{fc}ber alles\r\n".encode_utf16().flat_map(order).collect::<Vec<u8>>()).unwrap();
            let passphrase = args.read("x").unwrap();
            assert!(passphrase.forms().iter().any(|form| **form == "\u{fc}ber alles".as_bytes()));
            assert_eq!(*passphrase.for_new(), "\u{fc}ber alles".as_bytes(), "commands send this form to the node");
            assert_eq!(args.read_new("x").unwrap_err().kind, Kind::Passphrase);
        }
    }
}
