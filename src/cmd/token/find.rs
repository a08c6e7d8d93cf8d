//! Finds the token or the recorded file that an argument of `wizefs token` means. A file of this machine comes first.

use crate::client::Client;
use crate::site::fill;
use crate::terminal::{Measure, Progress, Terminal};
use axum::http::Method;
use sha2::{Digest, Sha256};
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{BucketKind, BucketName, Target};
use wizefs_api::quantity::short;
use wizefs_api::url::segments;
use wizefs_api::{
    self as api, BucketStatus, Buckets, Create, CreateLine, Match, MountState, Stored, Token, Tokens, WirePath,
};
use wizefs_evidence::proof_check::{hashed, missing};

/// The bucket for minted files that no other bucket has.
const BUCKET: &str = "tokens";
/// How many digits of an id name a token.
const DIGITS: std::ops::RangeInclusive<usize> = 8..=64;

/// The token of a file, of `ORIGIN/PATH`, or with an id.
pub(super) fn token(client: &Client, named: &OsStr) -> Result<Token> {
    let text = named.to_string_lossy();
    let digits = text.strip_prefix("0x").unwrap_or(&text);
    let id = if Path::new(named).exists() {
        sha256_of(Path::new(named))?
    } else if DIGITS.contains(&digits.len()) && digits.bytes().all(|digit| digit.is_ascii_hexdigit()) {
        whole_id(client, &digits.to_ascii_lowercase())?
    } else {
        // The ledger does not have the SHA-256 of an encrypted file, so read the content.
        let (target, mut sha256) = (target(named)?, Sha256::new());
        let each = |chunk: &[u8]| {
            sha256.update(chunk);
            Ok(())
        };
        client.download(&uri(&target.bucket, target.path.as_bytes()), |_| (), each)?;
        api::hex(&sha256.finalize())
    };
    with_id(client, &id)?.ok_or_else(|| {
        let error = Error::new(Kind::NotFound, format!("there is no token for {text}"));
        error.hint("a file that differs in one byte is another content; wizefs token list shows all tokens")
    })
}

fn with_id(client: &Client, id: &str) -> Result<Option<Token>> {
    match client.get(&format!("/v1/tokens/{id}")) {
        Err(error) if error.kind == Kind::NotFound => Ok(None),
        found => found.map(Some),
    }
}

/// The id of the token that begins with these digits. If there is none, the lowest such id.
fn whole_id(client: &Client, digits: &str) -> Result<String> {
    let lowest = format!("{digits:0<64}");
    let next: Tokens = client.get(&format!("/v1/tokens?after={lowest}&n=2"))?;
    let mut ids = next.tokens.into_iter().map(|token| token.sha256).filter(|id| id.starts_with(digits));
    match (ids.next(), ids.next()) {
        (id, None) => Ok(id.unwrap_or(lowest)),
        _ => Err(Error::new(Kind::Usage, format!("several tokens begin with {digits}")).hint("give more digits")),
    }
}

/// Where a bucket of this machine has the content to mint. A file that none has is stored first.
pub(super) fn recorded(out: &Terminal, client: &Client, named: &OsStr) -> Result<(BucketName, WirePath)> {
    let file = Path::new(named);
    if !file.exists() {
        return target(named).map(|target| (target.bucket, (&target.path).into()));
    }
    if !file.is_file() {
        return Err(Error::new(Kind::NotAFile, format!("{} is not a regular file", file.display())));
    }
    let Buckets { buckets, .. } = client.get("/v1/buckets")?;
    let real = file.canonicalize().map_err(|e| missing(file, &e))?;
    for bucket in buckets.iter().filter(|bucket| bucket.state == MountState::Mounted) {
        if let Some(path) = bucket.mountpoint.as_ref().and_then(|at| real.strip_prefix(at.canonicalize().ok()?).ok()) {
            return Ok((bucket.origin.clone(), api::path_of(path.as_os_str().as_bytes())));
        }
    }
    let id = sha256_of(file)?;
    if let Some(token) = with_id(client, &id)? {
        let owner = token.owner_name.unwrap_or(token.owner);
        return Err(Error::new(Kind::Refused, format!("this content already has a token, which {owner} owns")));
    }
    search(client, &buckets, &id)?.map_or_else(|| store(out, client, &own_bucket(client, &buckets)?, file, &id), Ok)
}

/// Find a content in the buckets of this machine. A copy that is not encrypted comes first, because it needs no `--open`.
fn search(client: &Client, buckets: &[BucketStatus], id: &str) -> Result<Option<(BucketName, WirePath)>> {
    let (mut plain, mut encrypted) = (None, None);
    let searched = client.lines(Method::GET, &format!("/v1/search?pattern={id}"), None::<&()>, |found: Match, _| {
        let bucket = buckets.iter().find(|bucket| found.bucket.as_deref() == Some(bucket.origin.as_str()));
        let Some(bucket) = bucket.filter(|bucket| found.current && bucket.home.is_none()) else { return Ok(()) };
        // The search also finds names. It has no SHA-256 for an encrypted file.
        let place = match found.sha256 {
            Some(sha256) if sha256 == id => &mut plain,
            None if !found.path.text().contains(id) => &mut encrypted,
            _ => return Ok(()),
        };
        place.get_or_insert((bucket.origin.clone(), found.path));
        Ok(())
    });
    // A file in a locked bucket cannot be used anyway.
    searched.or_else(|error| if error.kind == Kind::Passphrase { Ok(()) } else { Err(error) })?;
    Ok(plain.or(encrypted))
}

/// The bucket `tokens`, which is created if need be. It gets a number if that name is taken by another kind of bucket, by a
/// site, or by another machine.
fn own_bucket(client: &Client, buckets: &[BucketStatus]) -> Result<BucketName> {
    let mut number = 1;
    loop {
        let name = BucketName::new(&if number == 1 { BUCKET.to_owned() } else { format!("{BUCKET}-{number}") })?;
        let is_fit = match buckets.iter().find(|bucket| bucket.origin == name) {
            Some(known) => {
                known.home.is_none()
                    && known.locked.is_none()
                    && known.kind == BucketKind::Loopback
                    && fill::known(client, &name)?.is_none()
            }
            None => create(client, &name)?,
        };
        if is_fit {
            return Ok(name);
        }
        number += 1;
    }
}

/// Create a bucket; false if the name was just taken.
fn create(client: &Client, name: &BucketName) -> Result<bool> {
    let created = client.lines(Method::POST, "/v1/buckets", Some(&Create::new(name.clone())), |line, _| match line {
        CreateLine::Failed(body) => Err(body.into()),
        _ => Ok(()),
    });
    match created {
        Err(error) if error.kind == Kind::BucketExists => Ok(false),
        created => created.map(|()| true),
    }
}

/// Store a file in a folder that is named after its content, so that it replaces no other file of that name.
fn store(
    out: &Terminal,
    client: &Client,
    bucket: &BucketName,
    file: &Path,
    id: &str,
) -> Result<(BucketName, WirePath)> {
    let path = [short(id).as_bytes(), b"/", file.file_name().unwrap_or_default().as_bytes()].concat();
    let content = std::fs::File::open(file).map_err(|e| missing(file, &e))?;
    let data = content.metadata().map_err(|e| missing(file, &e))?;
    let progress = Progress::start(out, format!("storing in {bucket}"), Measure::Bytes, Some(data.len()));
    let uri = format!("{}?mode={}", uri(bucket, &path), data.permissions().mode() & 0o777);
    let stored: Stored = client.upload(&uri, content, progress.counter())?;
    if stored.sha256 != id {
        return Err(Error::new(Kind::Busy, format!("{} is still being written", file.display())));
    }
    Ok((stored.bucket, stored.path))
}

fn uri(bucket: &BucketName, path: &[u8]) -> String {
    format!("/v1/buckets/{bucket}/files/{}", segments(path))
}

fn sha256_of(file: &Path) -> Result<String> {
    Ok(api::hex(&hashed(file)?.hashes.sha256))
}

/// `ORIGIN/PATH`, for a name that is not a file of this machine.
fn target(named: &OsStr) -> Result<Target> {
    Target::parse(named).ok().filter(|target| !target.path.is_root()).ok_or_else(|| {
        let error = Error::new(Kind::FileMissing, format!("there is no file {}", named.display()));
        error.hint("name a file of this machine, or one in a bucket as ORIGIN/PATH")
    })
}
