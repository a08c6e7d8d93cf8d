//! The recovery file: an identity of age, with the addresses of the stores and the key of the log in comments.

use crate::Slot;
use crate::settings::{self, Settings};
use age::secrecy::ExposeSecret;
use age::x25519::Identity;
use bech32::{Bech32, Hrp};
use std::path::{Path, PathBuf};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::pasted;
use wizefs_datadir::root::Root;
use wizefs_datadir::text_file;
use wizefs_web::Certificates;
use zeroize::Zeroizing;

const FILE: &str = "recovery";
const PREFIX: &str = "AGE-SECRET-KEY-";
/// The characters of a key, with its prefix.
const KEY_CHARS: usize = 74;

#[derive(Clone)]
pub struct Recovery {
    pub identity: Identity,
    pub store: Option<String>,
    pub region: Option<String>,
    /// The verifier key of the log.
    pub log: Option<String>,
    pub ca: Certificates,
    /// The other stores that it opens.
    pub also: Vec<Place>,
}

/// How a store is reached, without its key.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Place {
    pub store: String,
    pub region: Option<String>,
    pub ca: Certificates,
}

impl Place {
    pub fn of(settings: &Settings) -> Place {
        Place { store: settings.store.clone(), region: Some(settings.region.clone()), ca: settings.ca.clone() }
    }
}

fn certificates(value: &str) -> Certificates {
    Certificates(value.split_whitespace().map(str::to_owned).collect())
}

/// Each line `also` begins a place.
fn further_places<'t>(comments: impl Iterator<Item = (&'t str, &'t str)>) -> Vec<Place> {
    let mut places: Vec<Place> = Vec::new();
    for (name, value) in comments {
        match (name.to_ascii_lowercase().as_str(), places.last_mut()) {
            ("also", _) => places.push(Place { store: value.to_owned(), ..Place::default() }),
            ("also-region", Some(place)) => place.region = Some(value.to_owned()),
            ("also-ca", Some(place)) => place.ca = certificates(value),
            _ => {}
        }
    }
    places
}

impl Recovery {
    /// The identity is one of X25519, because the age of most systems reads no other. Its public half stays secret too.
    pub fn generate(log: String) -> Result<Recovery> {
        let secret =
            wizefs_api::random::bytes::<32>().map_err(|e| Error::io(Kind::Internal, "cannot make a key", &e))?;
        let text = bech32::encode_upper::<Bech32>(Hrp::parse_unchecked(PREFIX), &*Zeroizing::new(secret));
        let text = Zeroizing::new(text.expect("invariant: 32 bytes fit into Bech32"));
        Ok(Recovery { log: Some(log), ..Recovery::parse(text.as_bytes(), "a new key")? })
    }

    /// The same key, for the stores with these settings. Disks that take turns have one place.
    pub fn at(self, stores: &[Settings]) -> Recovery {
        let mut places: Vec<Place> = Vec::new();
        for settings in stores {
            if places.iter().all(|place| place.store != settings.store) {
                places.push(Place::of(settings));
            }
        }
        let Some((first, also)) = places.split_first() else { return self };
        let Place { store, region, ca } = first.clone();
        Recovery { store: Some(store), region, ca, also: also.to_vec(), ..self }
    }

    /// The stores that it names.
    pub fn places(&self) -> Vec<Place> {
        let first = self.store.clone().map(|store| Place { store, region: self.region.clone(), ca: self.ca.clone() });
        first.into_iter().chain(self.also.iter().cloned()).collect()
    }

    pub fn has_key_of(&self, other: &Recovery) -> bool {
        self.identity.to_public() == other.identity.to_public()
    }

    pub fn to_text(&self) -> Zeroizing<String> {
        let mut text = Zeroizing::new(String::with_capacity(4096));
        text.push_str(
            "# This file opens the files and keys of a wizefs root. Keep it secret, and away from that machine.\n",
        );
        text.push_str("# To get everything back: wizefs offsite rescue FILE\n");
        for (name, value) in [("store", &self.store), ("region", &self.region), ("log", &self.log)] {
            text.extend(value.as_ref().map(|value| format!("# {name}: {value}\n")));
        }
        if !self.ca.is_empty() {
            text.push_str(&format!("# ca: {}\n", self.ca.0.join(" ")));
        }
        for Place { store, region, ca } in &self.also {
            text.push_str(&format!("# also: {store}\n"));
            text.extend(region.as_ref().map(|region| format!("# also-region: {region}\n")));
            text.extend((!ca.is_empty()).then(|| format!("# also-ca: {}\n", ca.0.join(" "))));
        }
        text.extend([self.identity.to_string().expose_secret(), "\n"]);
        text
    }

    /// `from` says where the text came from.
    pub fn parse(bytes: &[u8], from: &str) -> Result<Recovery> {
        if let Some(flaw) = text_file::flaw(bytes) {
            return Err(
                Error::new(Kind::Usage, format!("{from} is not a recovery file, because {flaw}")).without_hint()
            );
        }
        let text = Zeroizing::new(text_file::trimmed(bytes));
        let comments = text.lines().filter_map(|line| line.strip_prefix('#')?.split_once(':'));
        let comments = comments.map(|(name, value)| (name.trim(), value.trim()));
        let comment = |wanted: &str| {
            comments.clone().find(|(name, _)| name.eq_ignore_ascii_case(wanted)).map(|(_, value)| value.to_owned())
        };
        // A mail program may have broken the line.
        let rest = text.lines().filter(|line| !line.starts_with('#')).flat_map(str::split_whitespace);
        let key = Zeroizing::new(rest.map(str::to_ascii_uppercase).collect::<String>());
        let key = key.find(PREFIX).map(|at| &key[at..]).ok_or_else(|| {
            let error = Error::new(Kind::Usage, format!("{from} is no recovery file of an offsite store"));
            error.hint(format!("wizefs offsite add has written one, whose last line begins with {PREFIX}"))
        })?;
        // The signature of a mail may follow.
        let identity = key.get(..KEY_CHARS).unwrap_or(key).parse().map_err(|_| {
            Error::new(Kind::Passphrase, format!("the key in {from} has a typing error"))
                .hint("compare it with the original")
        })?;
        let (ca, also) = (certificates(&comment("ca").unwrap_or_default()), further_places(comments.clone()));
        Ok(Recovery { identity, ca, also, store: comment("store"), region: comment("region"), log: comment("log") })
    }

    pub fn read(path: &Path) -> Result<Recovery> {
        Recovery::parse(&settings::read_secret(path)?, &path.display().to_string())
    }

    /// Where a root keeps its own copy.
    pub fn path(root: &Root) -> PathBuf {
        settings::folder(root).join(FILE)
    }

    pub fn load(root: &Root) -> Result<Recovery> {
        Recovery::read(&Recovery::path(root)).map_err(|error| {
            error.hint(format!(
                "replace it with your recovery file: install -m 600 FILE {}",
                pasted(Recovery::path(root))
            ))
        })
    }

    pub fn save(&self, root: &Root) -> Result<()> {
        settings::save_secret(root, Slot::FIRST, FILE, self.to_text().as_bytes())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::settings::Address;

    #[test]
    fn a_recovery_file_is_read_however_it_was_saved() {
        let settings = Settings::new(&Address::parse("https://s3.example/a/b/").unwrap(), None, None).unwrap();
        let disk = Settings::new(&Address::parse("/mnt/usb disk/office").unwrap(), None, None).unwrap();
        let recovery = Recovery::generate("log+1+A".into()).unwrap().at(&[settings, disk.clone(), disk]);
        assert_eq!(recovery.places().len(), 2);
        let text = recovery.to_text().to_string();
        let (start, end) = text.split_at(text.len() - 20);
        for form in [
            text.clone().into_bytes(),
            format!("{text}\n-- \nSent from my phone").into(),
            format!("\u{feff}{}", text.replace('\n', " \r\n\r\n ")).into(),
            format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect(),
            format!("{start}\n{}", end.to_lowercase()).into(),
        ] {
            assert_eq!(*Recovery::parse(&form, "it").unwrap().to_text(), text);
        }
        let kind = |text: &str| Recovery::parse(text.as_bytes(), "it").err().unwrap().kind;
        assert_eq!((kind(start), kind("WIZE1-ABC")), (Kind::Passphrase, Kind::Usage));
    }
}
