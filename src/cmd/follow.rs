//! `wizefs follow`.

mod listed;

use super::{Context, complete};
use crate::client::Client;
use crate::site::fetch::Fetcher;
use crate::site::fill::{Filling, Listing, change, known};
use crate::site::sums::{self, MOST_SUMS, Sums};
use crate::site::{KEY, MOST_BYTES, PROOF, STATE, SUMS, is_added, is_page};
use crate::terminal::{Measure, Progress};
use axum::http::Method;
use clap_complete::engine::ArgValueCompleter;
use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use std::io::Cursor;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{BucketName, escape};
use wizefs_api::quantity::{count, size};
use wizefs_api::url::segment;
use wizefs_api::{
    Buckets, Site, SiteChange, SiteNote, Sites, Standing, V, VersionsMode, VersionsReply, VersionsRequest, hex, unhex,
};
use wizefs_datadir::spool::{Spool, Spooled, expect_room};
use wizefs_datadir::text_file;
use wizefs_evidence::proof_check::{self, fingerprint};
use wizefs_ledger::stake::StakeKey;
use wizefs_ledger::{Checkpoint, Policy, StateProof};

/// The largest proof.
const MOST_PROOF: usize = 1 << 20;

/// Keep a checked copy of a site.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
Everything is fetched and checked before the copy changes. The first key of a site is kept, and later versions must be signed with \
it. Exits with code 26 if the site is damaged, or older than the copy, and with code 27 if another key has signed it, or if it \
comes from another bucket.

Examples:
  wizefs follow https://blog.example.org/          a copy in the bucket blog
  wizefs follow https://example.org/blog/ news     another name for it
  wizefs follow https://blog.example.org/          later: wizefs get index.html blog --at 7d
  wizefs follow vault:maps                         a bucket that the shard vault shows
  wizefs follow                                    bring all copies up to date")]
pub struct Args {
    /// The address of a site that was made with wizefs publish, or of any copy of it; or SHARD:BUCKET [default: every site that is followed]
    #[arg(value_name = "URL")]
    url: Option<String>,
    /// The name of the copy [default: the first part of the host name]
    #[arg(value_name = "NAME", add = ArgValueCompleter::new(complete::buckets))]
    name: Option<String>,
    /// The verifier key or stake key of the site's ledger, if its owner gave it to you
    #[arg(long, value_name = "VKEY", requires = "url")]
    key: Option<String>,
    /// Turn the versions of the copy on, if they are off
    #[arg(long, requires = "url")]
    keep: bool,
}

impl Args {
    /// Whether the sites are meant that are followed already.
    pub(crate) fn is_of_all(&self) -> bool {
        self.url.is_none()
    }
}

/// Fetch one site, or all that are followed.
///
/// # Errors
/// [`Kind::Damaged`], [`Kind::Untrusted`], [`Kind::Unreachable`]; as `Sites::change_site`. Of several, the first failure.
pub(crate) fn run(context: &Context, args: &Args) -> Result<()> {
    if let Some((shard, bucket)) = args.url.as_deref().and_then(listed::parse) {
        let name = args.name.as_deref().map_or_else(|| Ok(bucket.clone()), BucketName::new)?;
        let done = context.with_node(|client| {
            let (fetcher, pinned) =
                listed::find(client, shard, &bucket, args.key.as_deref().map(given_key).transpose()?)?;
            follow(context, client, fetcher, &name, pinned, args)
        })?;
        return print_result(context, &done);
    }
    if let Some(url) = &args.url {
        let fetcher = Fetcher::new(url)?;
        let name = name_of(args, &fetcher)?;
        let key = args.key.as_deref().map(given_key).transpose()?;
        let done = context
            .with_node(|client| follow(context, client, fetcher, &name, Pinned { key, ..Pinned::default() }, args))?;
        return print_result(context, &done);
    }
    context.with_node(|client| {
        let all: Sites = client.get("/v1/sites")?;
        let (mut done, mut failed) = (Vec::new(), None);
        for Site { name, note, .. } in all.sites {
            let Some(from) = &note.from else { continue };
            match Fetcher::new(from)
                .and_then(|fetcher| follow(context, client, fetcher, &name, Pinned::default(), args))
            {
                Ok(one) => done.push(one),
                Err(error) if error.kind.signal().is_some() => return Err(error),
                // The others are followed all the same.
                Err(error) => {
                    context.out.alert(&format!("{name}: {error}"));
                    failed = failed.or(Some(error));
                }
            }
        }
        if context.out.json {
            context.out.document(&json!({"v": V, "sites": done.iter().map(Done::json).collect::<Vec<_>>()}))?;
        } else {
            done.iter().try_for_each(|one| print_result(context, one))?;
        }
        if done.is_empty() && failed.is_none() {
            context.out.hint("wizefs follow URL begins to follow a site");
        }
        failed.map_or(Ok(()), Err)
    })
}

fn name_of(args: &Args, fetcher: &Fetcher) -> Result<BucketName> {
    if let Some(name) = &args.name {
        return BucketName::new(name);
    }
    let first = fetcher.host().split('.').next().unwrap_or_default().to_lowercase();
    let is_number = first.bytes().all(|byte| byte.is_ascii_digit());
    let name = BucketName::new(&first).ok().filter(|name| name.is_host_name() && !is_number);
    name.ok_or_else(|| {
        let error = Error::new(Kind::Usage, "choose a name for the copy");
        error.hint(format!("wizefs follow {} NAME", fetcher.address()))
    })
}

/// The text, if it is the verifier key of a log or a stake key.
fn key_in(text: &str) -> Option<String> {
    Policy::of_key(text.trim()).map(|_| text.trim().to_owned())
}

fn given_key(text: &str) -> Result<String> {
    key_in(text).ok_or_else(|| {
        let error = Error::new(Kind::Usage, "that is not the verifier key of a log");
        error.hint("its owner prints it with wizefs key, and the site has it in SHA256SUMS.key")
    })
}

/// What is known of a site from elsewhere.
#[derive(Default)]
struct Pinned {
    /// From the user.
    key: Option<String>,
    /// From the list of shards.
    listed_key: Option<String>,
    bucket_id: Option<String>,
}

impl Pinned {
    /// The list does not give a copy to another log, and does not take its stake key away.
    fn key_after(&self, kept: Option<&String>) -> Option<String> {
        let gives_way = |listed: &&String| {
            kept.is_none_or(|kept| {
                StakeKey::parse(kept).is_none() && kept.split('+').next() == listed.split('+').next()
            })
        };
        self.key.as_ref().or(self.listed_key.as_ref().filter(gives_way)).or(kept).cloned()
    }
}

/// A copy after this command.
struct Done {
    name: BucketName,
    from: String,
    version: String,
    files: usize,
    stored: u64,
    removed: u64,
    /// When the version was recorded.
    time: Option<String>,
    new_key: Option<String>,
}

impl Done {
    fn json(&self) -> Value {
        json!({
            "v": V, "name": self.name, "from": self.from, "txid": self.version, "time": self.time, "files": self.files,
            "stored": self.stored, "removed": self.removed,
        })
    }
}

fn print_result(context: &Context, done: &Done) -> Result<()> {
    if context.out.json {
        return context.out.document(&done.json());
    }
    let Done { name, from, files, stored, removed, .. } = done;
    let changed = match stored + removed {
        0 => "up to date".to_owned(),
        _ => format!("{stored} stored, {removed} removed"),
    };
    let time = done
        .time
        .as_ref()
        .map_or(String::new(), |time| format!(", recorded {} by the owner's clock", context.out.time(time)));
    context.out.done(&format!("{name}: {} of {from}{time}; {changed}", count(*files as u64, "file")));
    if let Some(key) = &done.new_key {
        context.out.note(&format!("from now on, {name} must be signed with {key}"));
        let digits = fingerprint::of(key).unwrap_or_default();
        context.out.hint(&format!("on the machine of its owner, wizefs key must print the fingerprint {digits}"));
    }
    context.out.id(&done.version)
}

/// What a site says about itself, checked.
struct Version {
    sums: Sums,
    /// The files that prove it, by their names.
    added: [(&'static str, Vec<u8>); 4],
    key: String,
    /// The name of its log.
    log: String,
    /// The id of the bucket from which it was published.
    bucket_id: Option<String>,
    /// Whether it comes from a chain under stake, but `key` is only that of the log.
    lacks_stake_key: bool,
    size: u64,
    txid: String,
    time: Option<String>,
    standing: Option<Standing>,
    is_foreign: bool,
}

impl Version {
    /// Refuse what does not follow the copy. Under stake, each member can prove a bucket of its own, and an earlier version with the
    /// newest checkpoint. So the key and the size of the log are not enough.
    fn expect_after(&self, note: &SiteNote, copied: Option<&StateProof>, from: &str, name: &BucketName) -> Result<()> {
        let is_of_log = |old: &&StateProof| {
            Checkpoint::unchecked(&old.coinbase.checkpoint).is_ok_and(|checkpoint| checkpoint.origin == self.log)
        };
        let copied = copied.filter(is_of_log);
        if copied.is_some_and(|old| Some(old.bucket.to_string()) != self.bucket_id) {
            let text = format!("{from} comes from another bucket than the copy {name}");
            return Err(Error::new(Kind::Untrusted, text)
                .hint("ask the owner of the site; if it has a new bucket, follow it under a new name"));
        }
        let is_older = note.size.is_some_and(|size| self.size < size)
            || copied.zip(self.standing.as_ref()).is_some_and(|(old, new)| new.block < old.block);
        if is_older && note.key.as_ref() == Some(&self.key) {
            let text = format!("{from} shows an older version than the copy {name} has");
            return Err(Error::new(Kind::Damaged, text)
                .hint("the copy stays as it is; ask the owner of the site what happened"));
        }
        Ok(())
    }

    fn warn(&self, context: &Context, from: &str, name: &BucketName) {
        if self.is_foreign {
            context.out.alert(&format!("{from}{SUMS} came from outside wizefs, and nobody vouches for it"));
        }
        // The key that the site shows does not replace the kept one, because any mirror can make up voters.
        if self.lacks_stake_key {
            context.out.alert(&format!("the log of {from} votes by stake, so one member can fool its old key"));
            context.out.hint(&format!("get the stake key from the owner, then: wizefs follow {from} {name} --key KEY"));
        }
    }
}

/// The state proof of the version that a copy has. It names the bucket and the block of that version.
fn copied_state(client: &Client, name: &BucketName) -> Result<Option<StateProof>> {
    match client.text(&format!("/v1/buckets/{}/files/{STATE}", segment(name.as_str().as_bytes()))) {
        Err(error) if matches!(error.kind, Kind::FileMissing | Kind::Damaged) => Ok(None),
        text => Ok(StateProof::parse(&text_file::tidy(&text?)).ok()),
    }
}

/// If its address is given, a site without a new version is compared with its sums completely.
fn follow(
    context: &Context,
    client: &Client,
    mut fetcher: Fetcher,
    name: &BucketName,
    pinned: Pinned,
    args: &Args,
) -> Result<Done> {
    let before = known(client, name)?;
    refuse_other(client, name, before.as_ref())?;
    let note = before.map(|site| site.note).unwrap_or_default();
    let kept = note.key.as_deref().and_then(key_in);
    let version = version(&mut fetcher, pinned.key_after(kept.as_ref()))?;
    if pinned.bucket_id.is_some_and(|id| version.bucket_id != Some(id)) {
        let text = format!("{} comes from another bucket than the one that its shard shows", fetcher.address());
        return Err(Error::new(Kind::Untrusted, text).hint("its owner runs wizefs shards --show again"));
    }
    let copied = if note.filled { copied_state(client, name)? } else { None };
    version.expect_after(&note, copied.as_ref(), &fetcher.address(), name)?;
    version.warn(context, &fetcher.address(), name);
    let there = if note.filled { Listing::read(client, name, b"")? } else { Listing::default() };
    let root = context.config()?.root;
    let mut spool = Spool::new(&root)?;
    let fetched = fetch(context, &mut fetcher, &mut spool, &version.sums, &there)?;
    if !args.is_of_all() && fetched.is_empty() && note.size == Some(version.size) {
        fetch(context, &mut fetcher, &mut spool, &version.sums, &Listing::default())?;
        spool.clear()?;
    }
    expect_room(&root, spool.length())?;
    // Nothing has changed until here.
    let from = fetcher.address();
    let mut filling = Filling::begin(client, &root, name, Some(&from))?;
    if args.keep {
        keep_versions(context, client, name)?;
    }
    for (path, content) in fetched {
        filling.store(&path, content)?;
    }
    filling.keep_only(&|path| is_added(path) || version.sums.contains_key(path))?;
    let (stored, removed) = (filling.stored, filling.removed);
    for (path, content) in version.added {
        if !filling.has(path.as_bytes(), &hex(&Sha256::digest(&content))) {
            filling.store(path.as_bytes(), Cursor::new(content))?;
        }
    }
    filling.sync()?;
    let around = version.standing.and_then(|standing| around(&fetcher, &standing.bucket));
    let (new_key, size) = (version.key.clone(), Some(version.size));
    let noted =
        SiteChange { serve: true, from: Some(from.clone()), key: Some(new_key.clone()), size, around, fill: false };
    change(client, name, &noted)?;
    let new_key = (kept != Some(version.key)).then_some(new_key);
    let files = version.sums.len();
    Ok(Done { name: name.clone(), from, version: version.txid, files, stored, removed, time: version.time, new_key })
}

/// Turn the versions of a copy on. What it has now is kept before anything replaces it.
fn keep_versions(context: &Context, client: &Client, name: &BucketName) -> Result<()> {
    let request = VersionsRequest { mode: Some(VersionsMode::On), ..VersionsRequest::default() };
    let progress = Progress::start(&context.out, format!("keeping the contents of {name}"), Measure::Bytes, None);
    let reply: VersionsReply =
        client.work(Method::PUT, &format!("/v1/buckets/{name}/versions"), Some(&request), &progress)?;
    reply.state.problem.map_or(Ok(()), |problem| {
        let error = Error::new(Kind::NotKept, format!("{name} cannot keep what it has: {problem}"));
        Err(error.hint("the copy stays as it is"))
    })
}

/// Refuse a bucket of the user before anything is fetched.
fn refuse_other(client: &Client, name: &BucketName, site: Option<&Site>) -> Result<()> {
    let is_copy = site.is_some_and(|site| site.note.filled && site.note.from.is_some());
    if !is_copy && client.get::<Buckets>("/v1/buckets")?.buckets.iter().any(|bucket| bucket.origin == *name) {
        let error =
            Error::new(Kind::BucketExists, format!("there is already a bucket {name}, which is not a copy of a site"));
        return Err(error.hint("choose another name for the copy: wizefs follow URL NAME"));
    }
    Ok(())
}

/// Fetch and check what the site says about itself. Without a key, the first one is taken.
fn version(fetcher: &mut Fetcher, key: Option<String>) -> Result<Version> {
    let address = fetcher.address();
    let mut text = |path: &str, most: usize| -> Result<Vec<u8>> {
        fetcher.small(path, most)?.ok_or_else(|| {
            let error = Error::new(Kind::FileMissing, format!("{address} has no {path}"));
            error.hint(
                "only sites that were made with wizefs publish can be followed; a new one may not be complete yet",
            )
        })
    };
    let (sums, proof, state) = (text(SUMS, MOST_SUMS)?, text(PROOF, MOST_PROOF)?, text(STATE, MOST_PROOF)?);
    let shown = text(KEY, MOST_PROOF)?;
    let key = key.unwrap_or_else(|| text_file::tidy(&shown).trim().to_owned());
    let policy = Policy::of_key(&key)
        .ok_or_else(|| Error::new(Kind::Damaged, format!("{address}{KEY} is not a verifier key")).without_hint())?;
    let proof_text = text_file::tidy(&proof);
    let verified = proof_check::check_current(&sums, &proof_text, &text_file::tidy(&state), &policy)
        .map_err(|error| Error::new(error.kind, format!("{address}{SUMS}: {}", error.message)).hint(AGAIN))?;
    if verified.exit != 0 {
        let text = format!("{address} is signed with another key than {key}");
        return Err(Error::new(Kind::Untrusted, text)
            .hint("ask the owner of the site; if it has a new log, follow it under a new name"));
    }
    Ok(Version {
        sums: sums::parse(&sums)?,
        added: [(PROOF, proof), (STATE, state), (KEY, format!("{key}\n").into_bytes()), (SUMS, sums)],
        key,
        lacks_stake_key: proof_check::claims_stake(&proof_text) && !policy.has_stake_for(&verified.log),
        log: verified.log,
        bucket_id: verified.bucket_id,
        size: verified.log_size,
        txid: verified.txid.unwrap_or_default(),
        time: verified.time,
        standing: verified.state,
        is_foreign: verified.cause == Some("foreign"),
    })
}

const AGAIN: &str = "if the site is just being published, try again; the copy stays as it is";

/// Fetch the files that the copy does not have, assets first, and compare them with the sums.
fn fetch(
    context: &Context,
    fetcher: &mut Fetcher,
    spool: &mut Spool,
    sums: &Sums,
    there: &Listing,
) -> Result<Vec<(Vec<u8>, Spooled)>> {
    let has = |path: &[u8], hash: &[u8; 32]| {
        there.files.get(path).and_then(|known| unhex(known.as_deref()?)).is_some_and(|known| known == *hash)
    };
    let mut wanted: Vec<_> = sums.iter().filter(|(path, hash)| !has(path, hash)).collect();
    wanted.sort_by_key(|(path, _)| is_page(path));
    let progress = Progress::start(&context.out, format!("fetching {}", fetcher.address()), Measure::Bytes, None);
    let mut fetched = Vec::with_capacity(wanted.len());
    for (number, (path, hash)) in (1..).zip(wanted) {
        let (start, mut found) = (spool.length(), Sha256::new());
        let is_there = fetcher.fetch(path, &mut |chunk| {
            if spool.length() + chunk.len() as u64 > MOST_BYTES {
                let text = format!("the site has more than {}", size(MOST_BYTES));
                return Err(Error::new(Kind::TooLarge, text).without_hint());
            }
            found.update(chunk);
            spool.write(chunk)
        })?;
        if !is_there || found.finalize().as_slice() != hash {
            let name = escape(&String::from_utf8_lossy(path));
            let what = if is_there { "differs from SHA256SUMS" } else { "is missing" };
            return Err(Error::new(Kind::Damaged, format!("{}{name} {what}", fetcher.address())).hint(AGAIN));
        }
        fetched.push((path.clone(), spool.since(start)));
        progress.set(spool.length(), number);
    }
    Ok(fetched)
}

/// Where the neighbours of the site are, if its host name begins with its own name.
fn around(fetcher: &Fetcher, name: &str) -> Option<String> {
    let address = fetcher.address();
    let (scheme, host) = address.split_once("://")?;
    let above = host.strip_prefix(name)?.strip_prefix('.')?;
    // A site in a folder of its host has no neighbours there.
    (above.find('/')? + 1 == above.len()).then(|| format!("{scheme}://{above}"))
}
