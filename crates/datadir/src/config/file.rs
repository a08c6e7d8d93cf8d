//! Reads and changes `<root>/node.conf`. No other code opens it.

use super::{check_values, save, unreadable};
use crate::text_file;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};
use std::net::SocketAddr;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;

/// The name of the file in the root.
pub const NAME: &str = "node.conf";
/// The mode of a new file. A file that is changed gets no wider one.
const MODE: u32 = 0o644;
/// The default for `witness-every`, in minutes.
const WITNESS_EVERY: u32 = 60;
/// The default for `verify-every`, in days.
pub const VERIFY_EVERY: u32 = 30;

/// One change at a time. The lock of the root folder keeps other processes away.
static CHANGING: Mutex<()> = Mutex::new(());

/// The settings in the file.
#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(super) struct File {
    pub(super) listen: Option<String>,
    pub(super) grpc_listen: Option<String>,
    pub(super) chain_listen: Option<String>,
    pub(super) key_listen: Option<String>,
    pub(super) peer_listen: Option<String>,
    pub(super) site_listen: Option<String>,
    pub(super) stamp_bits: Option<u8>,
    pub(super) token_file: Option<PathBuf>,
    #[serde(default)]
    pub(super) tls: bool,
    #[serde(default)]
    pub(super) names: Vec<String>,
    #[serde(default)]
    pub(super) insecure: bool,
    #[serde(default)]
    pub(super) mount: Vec<BucketName>,
    pub(super) verify_every: Option<u32>,
    #[serde(default)]
    witnesses: Vec<Witness>,
    witness_every: Option<u32>,
    record_who: Option<bool>,
    relay: Option<Relay>,
}

/// The TURN server for calls.
#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub struct Relay {
    pub url: String,
    /// A relative path is below the root.
    #[serde(alias = "secret_file")]
    pub secret_file: PathBuf,
    #[serde(default)]
    pub always: bool,
}

/// Somebody who is asked to confirm the time of the log.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Witness {
    pub name: String,
    pub url: String,
    /// The roots of an authority, as PEM.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ca: Option<String>,
    /// The verifier key of a cosigner.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub key: Option<String>,
}

/// The settings about witnesses.
pub struct Witnesses {
    pub all: Vec<Witness>,
    /// The fewest minutes between two rounds.
    pub every: u32,
}

/// A setting that wizefs itself changes.
pub enum Setting<'a> {
    /// `None` removes it.
    PeerListen(Option<SocketAddr>),
    Mount(&'a [BucketName]),
    VerifyEvery(u32),
    Witnesses(&'a [Witness]),
    RecordWho(bool),
    Relay(Option<&'a Relay>),
}

impl Setting<'_> {
    fn entry(&self) -> (&'static str, Option<Value>) {
        match self {
            Setting::PeerListen(address) => ("peer-listen", address.map(|address| address.to_string().into())),
            Setting::Mount(names) => ("mount", Some(names.iter().map(BucketName::as_str).collect())),
            Setting::VerifyEvery(days) => ("verify-every", Some(Value::from(*days))),
            Setting::Witnesses(all) => ("witnesses", Some(json!(all))),
            Setting::RecordWho(is_on) => ("record-who", Some(Value::Bool(*is_on))),
            Setting::Relay(relay) => ("relay", relay.map(|relay| json!(relay))),
        }
    }
}

pub(super) fn path(root: &Path) -> PathBuf {
    root.join(NAME)
}

pub(super) fn read(root: &Path) -> Result<File> {
    let path = path(root);
    parse(&path, &content(&path)?)
}

fn parse(path: &Path, text: &[u8]) -> Result<File> {
    // The first error is reported, because it has the line.
    text_file::json(text).or_else(|problem| {
        let settings = settings(text).map_err(|_| unreadable(path, &problem))?;
        serde_json::from_value(settings.clone().into()).map_err(|_| {
            let alone = |(name, value): &(String, Value)| serde_json::from_value::<File>(json!({ name: value }));
            let named = settings.into_iter().find_map(|setting| Some((alone(&setting).err()?, setting.0)));
            let named = named.map(|(why, name)| match problem.starts_with(&why.to_string()) {
                true => format!("the setting {name}: {problem}"),
                false => format!("the setting {name}: {why}"),
            });
            unreadable(path, &named.unwrap_or(problem))
        })
    })
}

/// Check the syntax and the values.
pub fn check(root: &Path) -> Result<()> {
    check_values(root, &read(root)?)
}

/// Whether this content would pass [`check`].
pub fn is_valid(text: &[u8]) -> bool {
    parse(Path::new(NAME), text).is_ok_and(|file| check_values(Path::new(""), &file).is_ok())
}

/// The files with secrets that this content names. A relative path is below the root.
pub fn secret_files(text: &[u8]) -> Vec<PathBuf> {
    // An invalid content names none.
    let File { token_file, relay, .. } = parse(Path::new(NAME), text).unwrap_or_default();
    token_file.into_iter().chain(relay.map(|relay| relay.secret_file)).collect()
}

/// Replace all settings, so that the node takes no port, mountpoint or witness of the root that they were for.
pub fn reset_without_ports(root: &Path) -> Result<()> {
    super::save(&path(root), b"{\"listen\": \"off\", \"grpc-listen\": \"off\"}\n", 0o644)
}

/// Where [`set_aside_if_invalid`] leaves the file.
pub fn invalid_path(root: &Path) -> PathBuf {
    root.join("node.conf.invalid")
}

/// Replace a file that cannot be understood by the defaults.
pub fn set_aside_if_invalid(root: &Path) -> Result<()> {
    match check(root) {
        Err(error) if error.kind == Kind::ConfigParse => {}
        other => return other,
    }

    let moved = std::fs::rename(path(root), invalid_path(root));
    moved.map_err(|e| Error::io(Kind::ConfigSave, "cannot move node.conf away", &e))?;
    // Otherwise the migration of an older backup would take the missing setting for its owner's choice.
    change(root, &[Setting::RecordWho(true)])
}

pub fn relay(root: &Path) -> Result<Option<Relay>> {
    read(root).map(|file| file.relay)
}

/// The buckets that are mounted at each start.
pub fn mounts(root: &Path) -> Result<Vec<BucketName>> {
    read(root).map(|file| file.mount)
}

pub fn witnesses(root: &Path) -> Result<Witnesses> {
    read(root).map(|file| Witnesses { all: file.witnesses, every: file.witness_every.unwrap_or(WITNESS_EVERY) })
}

/// Whether the node records who makes a change.
pub fn records_who(root: &Path) -> Result<bool> {
    read(root).map(|file| file.record_who.unwrap_or(true))
}

/// Whether the file gives this setting a value.
pub fn has(root: &Path, name: &str) -> Result<bool> {
    let path = path(root);
    let settings = settings(&content(&path)?).map_err(|problem| unreadable(&path, &problem))?;
    Ok(settings.get(name).is_some_and(|value| !value.is_null()))
}

/// Change these settings, and keep all others. If nothing changes, the file stays as its owner saved it.
pub fn change(root: &Path, changes: &[Setting<'_>]) -> Result<()> {
    let _one_at_a_time = CHANGING.lock();
    let path = path(root);
    let old = settings(&content(&path)?).map_err(|problem| unreadable(&path, &problem))?;
    let mut new = old.clone();
    for (name, value) in changes.iter().map(Setting::entry) {
        new.remove(name);
        new.extend(value.map(|value| (name.to_owned(), value)));
    }
    if new == old {
        return Ok(());
    }
    let mode = std::fs::metadata(&path).map_or(MODE, |found| found.mode() & MODE);
    save(&path, format!("{:#}\n", Value::from(new)).as_bytes(), mode)
}

/// The bytes of the file. A missing file has no settings.
fn content(path: &Path) -> Result<Vec<u8>> {
    match std::fs::read(path) {
        Err(e) if matches!(e.raw_os_error(), Some(libc::ENOENT | libc::ENOTDIR)) => Ok(b"{}".to_vec()),
        read => read.map_err(|e| Error::io(Kind::ConfigOpen, format!("cannot read {}", path.display()), &e)),
    }
}

/// Settings with their names as the program writes them. People may type capitals and underscores.
fn settings(text: &[u8]) -> Result<Map<String, Value>, String> {
    let mut settings = Map::new();
    for (name, value) in text_file::json::<Map<String, Value>>(text)? {
        if settings.insert(name.to_lowercase().replace('_', "-"), value).is_some() {
            return Err(format!("it has the setting {name} twice"));
        }
    }
    Ok(settings)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;
    use std::os::unix::fs::PermissionsExt;

    #[test]
    fn a_file_as_people_save_it_can_be_changed() {
        let text = "\u{feff}{\r\n\"Peer_Listen\": \"127.0.0.1:1\", \"TLS\": true}\r\n";
        let utf16: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
        for saved in [text.as_bytes(), &utf16] {
            let dir = tempfile::tempdir().unwrap();
            let root = dir.path();
            fs::write(path(root), saved).unwrap();
            change(root, &[Setting::PeerListen("127.0.0.1:1".parse().ok())]).unwrap();
            assert_eq!(fs::read(path(root)).unwrap(), saved);
            change(root, &[Setting::PeerListen("127.0.0.1:2".parse().ok())]).unwrap();
            assert_eq!(read(root).unwrap().peer_listen.as_deref(), Some("127.0.0.1:2"));
            change(root, &[Setting::PeerListen(None), Setting::VerifyEvery(3)]).unwrap();
            let file = read(root).unwrap();
            assert_eq!((file.peer_listen, file.verify_every, file.tls), (None, Some(3), true));
        }
    }

    #[test]
    fn a_file_that_is_not_understood_is_not_overwritten() {
        let root = tempfile::tempdir().unwrap();
        for saved in ["{", "[]", r#"{"tls": true, "TLS": false}"#] {
            fs::write(path(root.path()), saved).unwrap();
            assert_eq!(change(root.path(), &[Setting::VerifyEvery(3)]).unwrap_err().kind, Kind::ConfigParse);
            assert_eq!(fs::read_to_string(path(root.path())).unwrap(), saved);
        }
    }

    #[test]
    fn a_file_that_is_not_utf8_is_named_and_kept() {
        let root = tempfile::tempdir().unwrap();
        for saved in [&b"{\"names\": [\"b\xfcro\"]}"[..], b"{\0}\0"] {
            fs::write(path(root.path()), saved).unwrap();
            let message = read(root.path()).unwrap_err().message;
            assert!(message.contains(NAME) && message.contains("save it as UTF-8"), "{message}");
            assert_eq!(change(root.path(), &[Setting::VerifyEvery(3)]).unwrap_err().kind, Kind::ConfigParse);
            assert_eq!(fs::read(path(root.path())).unwrap(), saved);
        }
    }

    #[test]
    fn a_wrong_value_is_reported_with_the_name_of_its_setting() {
        let root = tempfile::tempdir().unwrap();
        for saved in [r#"{"tls": true, "verify-every": "7"}"#, r#"{"TLS": true, "Verify_Every": "7"}"#] {
            fs::write(path(root.path()), saved).unwrap();
            let message = read(root.path()).unwrap_err().message;
            assert!(message.contains("the setting verify-every: invalid type"), "{message}");
        }
    }

    #[test]
    fn a_private_file_stays_private() {
        let root = tempfile::tempdir().unwrap();
        let path = path(root.path());
        fs::write(&path, "{}").unwrap();
        fs::set_permissions(&path, fs::Permissions::from_mode(0o600)).unwrap();
        change(root.path(), &[Setting::VerifyEvery(3)]).unwrap();
        assert_eq!(fs::metadata(&path).unwrap().mode() & 0o777, 0o600);
    }
}
