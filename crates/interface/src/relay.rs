//! The relay for calls. Only the browser talks to it, with a login that the node derives from the relay's secret.

use crate::Ui;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use ring::hmac;
use std::io::Read;
use std::path::Path;
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_datadir::config::file::{self, Relay, Setting};
use wizefs_datadir::config::{self};
use wizefs_datadir::text_file;
use zeroize::Zeroizing;

/// How long a login is valid, in seconds.
const LOGIN_SECONDS: i64 = 12 * 3600;
/// The file in the root with a secret that came through the interface.
const SECRET_FILE: &str = "relay.secret";
/// The most bytes that are read of a file with a secret. coturn's own settings, with their comments, have half of that.
const FILE_BYTES: u64 = 64 << 10;

/// The address in the form of RFC 7065. People also leave out the scheme, or add slashes.
fn turn_url(typed: &str) -> Result<String> {
    let lower = typed.trim().to_lowercase();
    let scheme = if lower.starts_with("turns:") { "turns:" } else { "turn:" };
    let rest = lower.strip_prefix(scheme).unwrap_or(&lower).trim_matches('/');
    let (place, query) = rest.split_at(rest.find('?').unwrap_or(rest.len()));
    let url = url::Url::parse(&format!("turn://{place}")).ok();
    let is_plain = |c: char| c.is_ascii_alphanumeric() || ".-_:[]".contains(c);
    let is_place = url.is_some_and(|url| url.has_host() && url.port() != Some(0)) && place.chars().all(is_plain);
    if is_place && !place.ends_with(':') && ["", "?transport=udp", "?transport=tcp"].contains(&query) {
        return Ok(format!("{scheme}{rest}"));
    }
    Err(Error::new(Kind::Usage, format!("{typed:?} is not the address of a relay")).hint("turn:example.org:3478"))
}

/// The secret in a text that has it alone, or in its line of coturn's settings.
fn secret_in(text: &str) -> Result<Zeroizing<String>> {
    let lines: Vec<&str> = text.lines().map(str::trim).filter(|line| !line.is_empty()).collect();
    let named = lines.iter().find_map(|line| line.strip_prefix("static-auth-secret"));
    let secret = match (named, &lines[..]) {
        (Some(value), _) => value.trim_start_matches([' ', '\t', '=']).trim_matches('"'),
        (None, [alone]) => alone,
        (None, _) => "",
    };
    if secret.is_empty() {
        return Err(Error::new(Kind::Usage, "the secret of the relay is missing, or is not one line").without_hint());
    }
    Ok(Zeroizing::new(secret.to_owned()))
}

fn read_secret(path: &Path) -> Result<Zeroizing<String>> {
    let mut bytes = Zeroizing::new(Vec::new());
    let read = std::fs::File::open(path).and_then(|file| file.take(FILE_BYTES).read_to_end(&mut bytes));
    read.map_err(|e| Error::io(Kind::ConfigOpen, format!("cannot read {}", path.display()), &e))?;
    if let Some(flaw) = text_file::flaw(&bytes) {
        return Err(config::unreadable(path, &flaw));
    }
    secret_in(&Zeroizing::new(text_file::trimmed(&bytes))).map_err(|error| config::unreadable(path, &error))
}

/// The name and the password of a login that coturn accepts with `use-auth-secret`.
fn login(secret: &str, end: i64) -> (String, String) {
    let key = hmac::Key::new(hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY, secret.as_bytes());
    (end.to_string(), STANDARD.encode(hmac::sign(&key, end.to_string().as_bytes())))
}

impl Ui {
    /// The settings, with a new login for the relay.
    pub fn settings(&self) -> api::Settings {
        let root = self.root.path();
        let without_login = |url, always, error: Error| api::Relay {
            url,
            always,
            username: None,
            credential: None,
            problem: Some(error.message),
        };
        let with_login = |Relay { url, secret_file, always }| {
            let end = jiff::Timestamp::now().as_second() + LOGIN_SECONDS;
            match turn_url(&url).and_then(|url| Ok((url, login(&read_secret(&root.join(secret_file))?, end)))) {
                Ok((url, (name, password))) => {
                    api::Relay { url, always, username: Some(name), credential: Some(password), problem: None }
                }
                Err(error) => without_login(url, always, error),
            }
        };
        let relay = match file::relay(root) {
            Ok(relay) => relay.map(with_login),
            // The file may say `always`, so no call may go without the relay.
            Err(error) => Some(without_login(String::new(), true, error)),
        };
        api::Settings { relay, ..self.live_config.settings() }
    }

    /// Name the relay, or use none.
    ///
    /// # Errors
    /// [`Kind::Usage`]; [`Kind::ConfigParse`] or [`Kind::ConfigSave`] for `node.conf`.
    pub fn set_relay(&self, new: Option<&api::NewRelay>) -> Result<api::Settings> {
        let root = self.root.path();
        let old = file::relay(root)?;
        let relay = |new: &api::NewRelay| {
            let url = turn_url(&new.url)?;
            let secret_file = match old.filter(|_| new.secret.trim().is_empty()) {
                Some(old) => old.secret_file,
                None => {
                    config::save(&root.join(SECRET_FILE), secret_in(&new.secret)?.as_bytes(), 0o600)?;
                    SECRET_FILE.into()
                }
            };
            Ok::<_, Error>(Relay { url, secret_file, always: new.always })
        };
        file::change(root, &[Setting::Relay(new.map(relay).transpose()?.as_ref())])?;
        if new.is_none() {
            // The owner may have named another file, which stays.
            std::fs::remove_file(root.join(SECRET_FILE)).ok();
        }
        Ok(self.settings())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_may_be_typed_in_several_ways() {
        for typed in ["turn:example.org:3478", " Example.org:3478\n", "TURN://example.org:3478/"] {
            assert_eq!(turn_url(typed).unwrap(), "turn:example.org:3478");
        }
        for same in ["turns:example.org:443?transport=tcp", "turn:[::1]:3478", "turn:10.0.0.1"] {
            assert_eq!(turn_url(same).unwrap(), same);
        }
        for odd in ["", "turn:", "stun:example.org", "https://example.org", "a b", "a:70000", "a:", "u@a", "a?x=1"] {
            assert_eq!(turn_url(odd).unwrap_err().kind, Kind::Usage, "{odd}");
        }
    }

    #[test]
    fn a_secret_stands_alone_or_in_the_settings_of_coturn() {
        for text in ["a=b", "\n a=b \r\n", "realm=x\n#static-auth-secret=no\nstatic-auth-secret = \"a=b\"\n"] {
            assert_eq!(*secret_in(text).unwrap(), "a=b");
        }
        assert!(secret_in(" \n").is_err() && secret_in("one\ntwo").is_err());
    }

    #[test]
    fn a_password_is_the_hmac_of_the_name() {
        assert_eq!(login("north", 1_800_000_000), ("1800000000".to_owned(), "4T8K1gDWaxdgRxU6Bb5OYX1vip8=".to_owned()));
    }
}
