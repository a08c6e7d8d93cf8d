//! Which stores a root has. The folder of each [`Slot`] has its settings and its key, and `ROOT/offsite` the recovery file.

use crate::Slot;
use serde::{Deserialize, Serialize};
use std::fmt;
use std::fs::File;
use std::io::{ErrorKind, Read};
use std::path::{Path, PathBuf};
use std::time::Duration;
use url::Url;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_datadir::config::{self, unreadable};
use wizefs_datadir::root::{Root, make_folder};
use wizefs_web::{Certificates, check_encrypted, web_url};
use zeroize::Zeroizing;

pub(super) const FILE: &str = "settings";
/// Exists from the beginning of a rescue to its end.
pub const RESCUE_FILE: &str = "rescue";
/// Has the step whose answer is not known.
pub const PENDING_FILE: &str = "step";
/// The folder with the packs on their way to a store, or from it.
pub const OUTBOX: &str = "outbox";
/// Says why the last node has stopped before all was uploaded.
pub const UNSENT_FILE: &str = "unsent";
/// Exists from the making of a key until its recovery file is handed out.
pub const UNSAVED_FILE: &str = "recovery-unsaved";
/// The version of the file.
const FORMAT: u32 = 2;
/// The name of a store that was added without one.
pub(crate) const DEFAULT_NAME: &str = "main";
const MAX_NAME_BYTES: usize = 32;
/// A disk may be late at a boot, and a line may be down for a moment.
pub const DEFAULT_AWAY: Duration = Duration::from_secs(600);
const DEFAULT_REGION: &str = "us-east-1";
const DEFAULT_EVERY: u32 = 60;
/// The most bytes that are read of a file with a key.
const SECRET_BYTES: u64 = 256 << 10;

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Address {
    Folder(PathBuf),
    S3(Url),
}

impl Address {
    /// A web address, or an absolute path.
    pub fn parse(text: &str) -> Result<Address> {
        let text = text.trim();
        if text.starts_with('/') {
            return Ok(Address::Folder(Path::new(text).components().collect()));
        }
        let url = web_url(text.trim_end_matches('/')).filter(|url| url.query().is_none() && url.fragment().is_none());
        // The text may have a secret.
        url.map(Address::S3).ok_or_else(|| {
            Error::new(Kind::Usage, "this is neither the address of an S3 bucket, nor the full path of a folder").hint(
                "write it as https://HOST/BUCKET/PREFIX, such as https://s3.eu-west-1.amazonaws.com/archive/office",
            )
        })
    }

    /// Refuse plain HTTP to another machine, because anybody on the way could use the signed requests again.
    pub fn expect_secure(&self) -> Result<()> {
        match self {
            Address::S3(url) => check_encrypted(url),
            Address::Folder(_) => Ok(()),
        }
    }
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Address::Folder(path) => path.display().fmt(f),
            Address::S3(url) => f.write_str(url.as_str().trim_end_matches('/')),
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Settings {
    version: u32,
    #[serde(skip)]
    pub slot: Slot,
    pub name: String,
    pub store: String,
    pub region: String,
    /// The seconds between two rounds.
    pub every: u32,
    /// Whether the store refuses to write a name that is taken.
    #[serde(rename = "conditional")]
    pub is_conditional: bool,
    #[serde(default, skip_serializing_if = "Certificates::is_empty")]
    pub ca: Certificates,
    /// The seconds for which it may be unreachable.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub away: Option<u64>,
    /// The days for which it keeps a replaced content. `None` is for ever.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub keep: Option<u32>,
}

/// The name of a store as a person has typed it.
pub fn checked_name(text: &str) -> Result<String> {
    let name = text.trim().to_lowercase();
    let is_plain = name.chars().all(|it| it.is_alphanumeric() || "-_.".contains(it));
    if is_plain && name.starts_with(char::is_alphanumeric) && name.len() <= MAX_NAME_BYTES {
        return Ok(name);
    }
    let error = Error::new(Kind::Usage, format!("{text:?} is no name for a store"));
    Err(error.hint(format!("use up to {MAX_NAME_BYTES} letters, digits and hyphens, such as disk-b")))
}

pub fn folder(root: &Root) -> PathBuf {
    root.path().join("offsite")
}

/// Whether a root has a store, even if its settings cannot be used.
pub fn is_set(root: &Root) -> bool {
    Slot::all().any(|slot| slot.is_used(root))
}

/// Refuse a root whose files are not all back.
pub fn expect_no_rescue(root: &Root) -> Result<()> {
    let error = Error::new(Kind::Root, format!("the rescue of {} is not finished", root.path().display()));
    let hint = "run the same wizefs offsite rescue again";
    if folder(root).join(RESCUE_FILE).exists() { Err(error.hint(hint)) } else { Ok(()) }
}

pub fn read_secret(path: &Path) -> Result<Zeroizing<Vec<u8>>> {
    let mut bytes = Zeroizing::new(Vec::with_capacity(SECRET_BYTES as usize + 1));
    let read = File::open(path).and_then(|file| file.take(SECRET_BYTES).read_to_end(&mut bytes));
    read.map(|_| bytes).map_err(|e| Error::io(Kind::Failed, format!("cannot read {}", path.display()), &e))
}

/// Save a file in the folder of a slot, which only its owner can enter.
pub fn save_secret(root: &Root, slot: Slot, name: &str, bytes: &[u8]) -> Result<()> {
    for folder in [folder(root), slot.folder(root)].iter().filter(|folder| !folder.is_dir()) {
        make_folder(folder, 0o700)?;
        let synced = File::open(folder.parent().unwrap_or(folder)).and_then(|above| above.sync_all());
        synced.map_err(|e| Error::io(Kind::ConfigSave, format!("cannot make {}", folder.display()), &e))?;
    }
    config::save(&slot.folder(root).join(name), bytes, 0o600)
}

fn expect_removed(path: &Path, removed: std::io::Result<()>) -> Result<()> {
    match removed {
        Err(e) if e.kind() != ErrorKind::NotFound => {
            Err(Error::io(Kind::ConfigSave, format!("cannot remove {}", path.display()), &e))
        }
        _ => Ok(()),
    }
}

/// Remove a file in the folder of a slot, if it is there.
pub fn remove_file(root: &Root, slot: Slot, name: &str) -> Result<()> {
    let path = slot.folder(root).join(name);
    expect_removed(&path, std::fs::remove_file(&path))
}

/// Remove the files of a store, the settings first. The recovery file goes with the last one.
pub fn remove(root: &Root, slot: Slot) -> Result<()> {
    [FILE, crate::credentials::FILE, PENDING_FILE].iter().try_for_each(|name| remove_file(root, slot, name))?;
    let rest = match slot {
        _ if !is_set(root) => folder(root),
        Slot::FIRST => slot.folder(root).join(OUTBOX),
        _ => slot.folder(root),
    };
    expect_removed(&rest, std::fs::remove_dir_all(&rest))
}

pub fn no_store() -> Error {
    Error::new(Kind::Refused, "this root has no offsite store").hint("wizefs offsite add --help")
}

impl Settings {
    pub fn new(address: &Address, region: Option<&str>, every: Option<u32>) -> Result<Settings> {
        let region = region.map(str::trim).filter(|region| !region.is_empty()).unwrap_or(DEFAULT_REGION);
        if !region.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte)) {
            return Err(Error::new(Kind::Usage, format!("{region:?} is no region")).hint("one looks like eu-west-1"));
        }
        let (region, every) = (region.to_owned(), every.unwrap_or(DEFAULT_EVERY).max(1));
        Ok(Settings {
            version: FORMAT,
            slot: Slot::FIRST,
            name: DEFAULT_NAME.to_owned(),
            store: address.to_string(),
            region,
            every,
            is_conditional: true,
            ca: Certificates::default(),
            away: None,
            keep: None,
        })
    }

    /// `None` if the slot has no store.
    pub fn load(root: &Root, slot: Slot) -> Result<Option<Settings>> {
        let path = slot.folder(root).join(FILE);
        match std::fs::read(&path).map(|bytes| serde_json::from_slice::<Settings>(&bytes)) {
            Ok(Ok(settings)) if settings.version == FORMAT => Ok(Some(Settings { slot, ..settings })),
            Ok(Ok(settings)) => {
                Err(unreadable(&path, &format!("this program does not know version {}", settings.version)))
            }
            Ok(Err(problem)) => Err(unreadable(&path, &problem)),
            Err(e) if e.kind() == ErrorKind::NotFound => Ok(None),
            Err(e) => Err(Error::io(Kind::ConfigOpen, format!("cannot read {}", path.display()), &e)),
        }
    }

    /// As [`Settings::load`], for work that needs a store.
    pub fn expect(root: &Root, slot: Slot) -> Result<Settings> {
        Settings::load(root, slot)?.ok_or_else(no_store)
    }

    /// Those that can be read. The others are in the list of problems.
    pub fn readable(root: &Root) -> Vec<Settings> {
        Slot::all().filter_map(|slot| Settings::load(root, slot).ok().flatten()).collect()
    }

    pub fn save(&self, root: &Root) -> Result<()> {
        let text = serde_json::to_string_pretty(self);
        let text = text.map_err(|e| Error::new(Kind::Internal, e.to_string()))?;
        save_secret(root, self.slot, FILE, format!("{text}\n").as_bytes())
    }

    /// These settings for reaching a store, with what another says about its use.
    pub fn with_rules_of(self, other: &Settings) -> Settings {
        Settings { slot: other.slot, name: other.name.clone(), away: other.away, keep: other.keep, ..self }
    }

    pub fn is_folder(&self) -> bool {
        matches!(self.address(), Ok(Address::Folder(_)))
    }

    pub fn address(&self) -> Result<Address> {
        Address::parse(&self.store)
    }
}
