//! `wizefs follow`.

use super::{Context, complete};
use crate::api::{Buckets, Site, SiteChange, Sites, Standing, V, hex, unhex};
use crate::client::Client;
use crate::error::{Error, Kind, Result};
use crate::name::{BucketName, escape};
use crate::proof_check;
use crate::site::fetch::Fetcher;
use crate::site::fill::{Filling, Listing, change, expect_room, known};
use crate::site::spool::{Spool, Spooled};
use crate::site::sums::{self, MOST_FILES, Sums};
use crate::site::{KEY, PROOF, STATE, SUMS, is_added, is_page};
use crate::terminal::{Measure, Progress, count, size};
use crate::text_file;
use clap_complete::engine::ArgValueCompleter;
use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use std::io::Cursor;
use wizefs_ledger::{Policy, Vkey};

/// The largest site, in bytes.
const MOST_BYTES: u64 = 1 << 30;
/// The largest proof.
const MOST_PROOF: usize = 1 << 20;
/// The longest list of files.
const MOST_SUMS: usize = MOST_FILES * 256;

/// Keep a checked copy of a site.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
Everything is fetched and checked before the copy changes. The first key of a site is kept, and later versions must be signed with \
it. Exit code 26 means that the site is damaged, or older than the copy; 27 that another key has signed it.

Examples:
  wizefs follow https://blog.example.org/          a copy in the bucket blog
  wizefs follow https://example.org/blog/ news     another name for it
  wizefs follow                                    bring all copies up to date")]
pub struct Args {
    /// The address of a site that was made with wizefs publish, or of any copy of it [default: every site that is followed]
    #[arg(value_name = "URL")]
    url: Option<String>,
    /// The name of the copy [default: the first part of the host name]
    #[arg(value_name = "NAME", add = ArgValueCompleter::new(complete::buckets))]
    name: Option<String>,
    /// The verifier key of the site's log, if its owner gave it to you
    #[arg(long, value_name = "VKEY", requires = "url")]
    key: Option<String>,
}

impl Args {
    /// Whether the sites are meant that are followed already.
    pub fn is_of_all(&self) -> bool {
        self.url.is_none()
    }
}

/// Fetch one site, or all that are followed.
///
/// # Errors
/// [`Kind::Damaged`], [`Kind::Untrusted`], [`Kind::Unreachable`]; as `Node::change_site`. Of several, the first failure.
pub fn run(context: &Context, args: &Args) -> Result<()> {
    if let Some(url) = &args.url {
        let fetcher = Fetcher::new(url)?;
        let name = name_of(args, &fetcher)?;
        let key = args.key.as_deref().map(vkey).transpose()?;
        let done = context.with_node(|client| follow(context, client, fetcher, &name, key, true))?;
        return print_result(context, &done);
    }
    context.with_node(|client| {
        let all: Sites = client.get("/v1/sites")?;
        let (mut done, mut failed) = (Vec::new(), None);
        for Site { name, note, .. } in all.sites {
            let Some(from) = &note.from else { continue };
            match Fetcher::new(from).and_then(|fetcher| follow(context, client, fetcher, &name, None, false)) {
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

fn vkey(text: &str) -> Result<Vkey> {
    Vkey::parse(text.trim()).ok_or_else(|| {
        let error = Error::new(Kind::Usage, "that is not the verifier key of a log");
        error.hint("its owner finds it in wizefs status --json, and at the top of the site in SHA256SUMS.key")
    })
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
        context.out.hint("compare this key with what the site's owner says");
    }
    context.out.id(&done.version)
}

/// What a site says about itself, checked.
struct Version {
    sums: Sums,
    /// The files that prove it, by their names.
    added: [(&'static str, Vec<u8>); 4],
    key: Vkey,
    size: u64,
    txid: String,
    time: Option<String>,
    standing: Option<Standing>,
    is_foreign: bool,
}

/// With `check_all`, a site without a new version is compared with its sums completely.
fn follow(
    context: &Context,
    client: &Client,
    mut fetcher: Fetcher,
    name: &BucketName,
    key: Option<Vkey>,
    check_all: bool,
) -> Result<Done> {
    let before = known(client, name)?;
    refuse_other(client, name, before.as_ref())?;
    let note = before.map(|site| site.note).unwrap_or_default();
    let kept = note.key.as_deref().and_then(Vkey::parse);
    let version = version(&mut fetcher, key.or(kept.clone()))?;
    if note.size.is_some_and(|size| version.size < size) && kept.as_ref().is_some_and(|kept| *kept == version.key) {
        let text = format!("{} shows an older version than the copy {name} has", fetcher.address());
        return Err(
            Error::new(Kind::Damaged, text).hint("the copy stays as it is; ask the owner of the site what happened")
        );
    }
    if version.is_foreign {
        context.out.alert(&format!("{}{SUMS} came from outside wizefs, and nobody vouches for it", fetcher.address()));
    }
    let there = if note.filled { Listing::read(client, name, b"")? } else { Listing::default() };
    let root = context.config()?.root;
    let mut spool = Spool::new(&root)?;
    let fetched = fetch(context, &mut fetcher, &mut spool, &version.sums, &there)?;
    if check_all && fetched.is_empty() && note.size == Some(version.size) {
        fetch(context, &mut fetcher, &mut spool, &version.sums, &Listing::default())?;
        spool.clear()?;
    }
    expect_room(&root, spool.length())?;
    // Nothing has changed until here.
    let from = fetcher.address();
    let mut filling = Filling::begin(client, &root, name, Some(&from))?;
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
    let (new_key, size) = (version.key.to_string(), Some(version.size));
    let noted =
        SiteChange { serve: true, from: Some(from.clone()), key: Some(new_key.clone()), size, around, fill: false };
    change(client, name, &noted)?;
    let new_key = (kept != Some(version.key)).then_some(new_key);
    let files = version.sums.len();
    Ok(Done { name: name.clone(), from, version: version.txid, files, stored, removed, time: version.time, new_key })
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
fn version(fetcher: &mut Fetcher, key: Option<Vkey>) -> Result<Version> {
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
    let key = match key {
        Some(key) => key,
        None => Vkey::parse(text_file::tidy(&shown).trim())
            .ok_or_else(|| Error::new(Kind::Damaged, format!("{address}{KEY} is not a verifier key")).without_hint())?,
    };
    let policy = Policy::of_logs(vec![key.clone()]);
    let verdict = proof_check::current_verdict(&sums, &text_file::tidy(&proof), &text_file::tidy(&state), &policy)
        .map_err(|error| Error::new(error.kind, format!("{address}{SUMS}: {}", error.message)).hint(AGAIN))?;
    let verified = verdict.verified;
    if verified.exit != 0 {
        let text = format!("{address} is signed with another key than {key}");
        return Err(Error::new(Kind::Untrusted, text)
            .hint("ask the owner of the site; if it has a new log, follow it under a new name"));
    }
    Ok(Version {
        sums: sums::parse(&sums)?,
        added: [(PROOF, proof), (STATE, state), (KEY, format!("{key}\n").into_bytes()), (SUMS, sums)],
        key,
        size: verified.log_size,
        txid: verified.txid.unwrap_or_default(),
        time: verified.time,
        standing: verified.state,
        is_foreign: verdict.cause == Some("foreign"),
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
