//! `wizefs publish`.

use super::{Context, complete};
use crate::client::Client;
use crate::site::base::Base;
use crate::site::fill::{Filling, Listing, change, known};
use crate::site::source::{self, Content, LOOKS, SourceFile};
use crate::site::sums::{self, Sums};
use crate::site::surprises::Surprises;
use crate::site::{KEY, PROOF, STATE, SUMS, is_added};
use crate::terminal::{Measure, Progress};
use axum::http::Method;
use clap_complete::engine::ArgValueCompleter;
use serde_json::json;
use std::collections::BTreeSet;
use std::ffi::OsString;
use std::io::Cursor;
use std::os::unix::ffi::OsStrExt;
use std::path::{Component, Path, PathBuf};
use wizefs_api::error::{Error, Kind, Result, listed};
use wizefs_api::name::{BucketName, Target, escape, is_left_out, pasted};
use wizefs_api::quantity::count;
use wizefs_api::url::segment;
use wizefs_api::warning::{self, Warning};
use wizefs_api::{Proof, Published, Site, SiteChange, SiteChanged, Staying, Stored, V, unhex};
use wizefs_datadir::config::ListenArgs;
use wizefs_datadir::spool::Spool;
use wizefs_evidence::proof_check;
use wizefs_ledger::Policy;

/// Serve a folder as a web site, and prove all its pages.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
A folder of this machine begins with ./ or /, and everything else is a bucket or a folder in one. Its files are copied into the \
bucket NAME, which publish creates and which it alone fills. A bucket without a folder is served as it is, without a copy.

Examples:
  wizefs publish ./public blog            the output of a generator, at http://blog.localhost:13000/
  wizefs publish docs/site                a folder of the bucket docs, as the site named site
  wizefs publish ./public blog --base https://example.org/   links to that address stay in the site
  wizefs publish blog --stop              serve it no more; its bucket stays")]
pub struct Args {
    /// A folder of this machine with ./ or / before it, a bucket, or a folder in one
    #[arg(value_name = "SOURCE", add = ArgValueCompleter::new(complete::targets))]
    source: OsString,
    /// The name of the site, which becomes its host name [default: that of SOURCE]
    #[arg(value_name = "NAME")]
    name: Option<String>,
    /// The public address of the site: links to it lead to the copy instead
    #[arg(long, value_name = "URL")]
    base: Option<String>,
    /// Stop serving the site SOURCE or NAME
    #[arg(long, conflicts_with_all = ["base", "dry_run"])]
    stop: bool,
    /// Print what would be stored and removed, and change nothing
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    listen: ListenArgs,
}

/// Where the files come from.
enum Source {
    Folder(PathBuf),
    Bucket(Target),
}

impl Source {
    fn of(args: &Args) -> Result<Source> {
        let bytes = args.source.as_bytes();
        let is_folder = [&b"/"[..], b"./", b"../"].iter().any(|start| bytes.starts_with(start))
            || [&b"."[..], b".."].contains(&bytes);
        if is_folder {
            let folder = super::absolute(Path::new(&args.source))?;
            return match folder.is_dir() {
                true => Ok(Source::Folder(folder)),
                false => {
                    Err(Error::new(Kind::FileMissing, format!("there is no folder {}", folder.display()))
                        .without_hint())
                }
            };
        }
        Target::parse(&args.source).map(Source::Bucket).map_err(|error| mistaken(args, error))
    }

    /// The files of the site. The others are named.
    fn files(&self, context: &Context, client: &Client) -> Result<Vec<SourceFile>> {
        let mut left_out = Vec::new();
        let files = match self {
            Source::Folder(folder) => source::of_folder(folder, &mut left_out)?,
            Source::Bucket(target) => source::of_bucket(client, &target.bucket, target.path.as_bytes(), &mut left_out)?,
        };
        if !left_out.is_empty() {
            let mut names: Vec<String> =
                left_out.iter().map(|path| String::from_utf8_lossy(path).into_owned()).collect();
            names.sort();
            context.out.alert(&format!(
                "a site has no hidden files and makes its own sums, so these are left out: {}",
                listed(&names)
            ));
        }
        source::check_public(&files)?;
        // The generator may have failed, and the site should not vanish with its output.
        if files.is_empty() {
            return Err(Error::new(Kind::FileMissing, "there is no file to publish").hint("build the site first"));
        }
        Ok(files)
    }
}

/// Serve a bucket as it is. The node decides at each request whether a file is private.
fn serve_whole(context: &Context, client: &Client, name: &BucketName) -> Result<()> {
    let site = change(client, name, &SiteChange { serve: true, ..SiteChange::default() })?;
    if !site.note.filled {
        let Listing { files, private, .. } = Listing::read(client, name, b"")?;
        let is_hidden = |path: &[u8]| path.split(|byte| *byte == b'/').any(is_left_out);
        let paths = files.into_keys().filter(|path| private.contains(path) && !is_hidden(path));
        let names: Vec<String> = paths.map(|path| String::from_utf8_lossy(&path).into_owned()).collect();
        context.out.hear((!names.is_empty()).then(|| warning::site_lacks_private(&names)));
    }
    Ok(())
}

/// `public` may have been meant as `./public`.
fn mistaken(args: &Args, error: Error) -> Error {
    let source = Path::new(&args.source);
    let is_bare = matches!(source.components().next(), Some(Component::Normal(_)));
    let is_meant = matches!(error.kind, Kind::BucketUnknown | Kind::BucketName) && is_bare && source.is_dir();
    if is_meant { error.hint(format!("for the folder here: wizefs publish ./{}", pasted(&args.source))) } else { error }
}

/// The name of the site: as given, or that of the last folder.
fn name_of(args: &Args, source: &Source) -> Result<BucketName> {
    if let Some(name) = &args.name {
        return BucketName::new(name);
    }
    let last = match source {
        Source::Folder(folder) => {
            std::fs::canonicalize(folder).ok().and_then(|real| real.file_name().map(OsString::from))
        }
        Source::Bucket(target) if target.path.is_root() => return Ok(target.bucket.clone()),
        Source::Bucket(target) => target.path.split_last().map(|(_, name)| name.to_owned()),
    };
    let name = last.and_then(|name| BucketName::new(&name.to_string_lossy().to_lowercase()).ok());
    name.filter(BucketName::is_host_name).ok_or_else(|| {
        let error = Error::new(Kind::Usage, "choose a name for the site");
        error.hint(format!("wizefs publish {} NAME", pasted(&args.source)))
    })
}

/// Publish, and start the node if none is running.
///
/// # Errors
/// As `Sites::change_site` and `Files::put`; [`Kind::FileMissing`] or [`Kind::NotAFile`] for SOURCE.
pub(crate) fn run(context: &Context, args: &Args) -> Result<()> {
    if args.stop {
        return stop(context, args);
    }
    let source = Source::of(args)?;
    let name = name_of(args, &source)?;
    let base = args.base.as_deref().map(Base::parse).transpose()?;
    let is_whole = matches!(&source, Source::Bucket(target) if target.path.is_root() && target.bucket == name);
    if is_whole && base.is_some() {
        let error = Error::new(Kind::Usage, format!("--base changes a copy, and {name} is served as it is"));
        return Err(error.hint(format!("choose another name for a copy: wizefs publish {name} NAME")));
    }
    if args.dry_run && is_whole {
        let nothing = json!({"v": V, "dry_run": true, "name": name, "files": null, "stored": [], "removed": []});
        return match context.out.json {
            true => context.out.document(&nothing),
            false => context.out.line(&format!("would serve the bucket {name} as it is")),
        };
    }
    if args.dry_run {
        let done = context.with_node(|client| rehearse(context, client, &source, &name, base.as_ref()));
        return done.map_err(|error| mistaken(args, error));
    }
    // A temporary node does the work, so that a failure leaves none behind.
    let done = context.with_node(|client| {
        if is_whole {
            return serve_whole(context, client, &name).map(|()| None);
        }
        publish(context, client, &source, &name, base.as_ref()).map(Some)
    });
    let done = done.map_err(|error| mistaken(args, error))?;
    let site = context.with_lasting_node(&args.listen, |client| {
        args.listen.agree(|| client.get("/v1/status"))?;
        let _staying: Staying = client.call(Method::POST, "/v1/stay", None::<&()>)?;
        known(client, &name)?.ok_or_else(|| Error::new(Kind::BucketUnknown, format!("the site {name} is gone again")))
    })?;
    print_result(context, &site, done)
}

fn print_result(context: &Context, site: &Site, done: Option<Done>) -> Result<()> {
    let (txid, files) = done.as_ref().map(|done| (done.txid.as_str(), done.files)).unzip();
    if context.out.json {
        let (stored, removed) = done.as_ref().map(|done| (done.stored, done.removed)).unzip();
        let (name, url, txid) = (site.name.clone(), site.url.clone(), txid.map(str::to_owned));
        let (links_to, warnings) = done.map(|done| (done.links_to, done.warnings)).unwrap_or_default();
        let published = Published { v: V, name, url, txid, files, stored, removed, links_to, warnings };
        return context.out.document(&published);
    }
    let what = match &done {
        None => site.name.to_string(),
        Some(done) => {
            let changed = format!("{} stored, {} removed", done.stored, done.removed);
            format!("{}: {}, {changed}", site.name, count(done.files, "file"))
        }
    };
    match &site.url {
        Some(url) => context.out.done(&format!("{what}; published at {url}")),
        None => {
            context.out.done(&what);
            context.out.alert("the node has no port for browsers");
            context.out.hint("wizefs stop, then wizefs node --listen 127.0.0.1:13000");
        }
    }
    if done.is_none() && !site.note.filled {
        context
            .out
            .hint(&format!("only a copy has the sums that others can follow: wizefs publish {} NAME", site.name));
    }
    txid.map_or(Ok(()), |txid| context.out.id(txid))
}

fn stop(context: &Context, args: &Args) -> Result<()> {
    let name = match &args.name {
        Some(name) => BucketName::new(name)?,
        None => BucketName::new(&args.source.to_string_lossy())?,
    };
    let uri = format!("/v1/buckets/{}/site", segment(name.as_str().as_bytes()));
    let ended: SiteChanged = context.with_node(|client| client.call(Method::DELETE, &uri, None::<&()>))?;
    if context.out.json {
        return context.out.document(&ended);
    }
    context.out.done(&format!("{name} is no longer served; its files are still in the bucket"));
    Ok(())
}

/// What was published.
struct Done {
    txid: String,
    files: u64,
    stored: u64,
    removed: u64,
    links_to: Option<String>,
    warnings: Vec<Warning>,
}

fn publish(
    context: &Context,
    client: &Client,
    source: &Source,
    name: &BucketName,
    base: Option<&Base>,
) -> Result<Done> {
    let files = source.files(context, client)?;
    let root = context.config()?.root;
    let mut spool = Spool::new(&root)?;
    let mut filling = Filling::begin(client, &root, name, None)?;
    let mut surprises = Surprises::new(&files, &mut |file| file.read(client, &mut spool, base).ok());
    let progress = Progress::start(&context.out, format!("publishing {name}"), Measure::Bytes, None);
    let (mut sums, mut bytes) = (Sums::new(), 0);
    for (number, file) in (1..).zip(&files) {
        let content = read(client, file, &mut spool, base, &mut filling).map_err(|error| by_half(error, name))?;
        surprises.look(&file.path, &content);
        bytes += content.size;
        let hash = unhex(&content.sha256).ok_or_else(|| Error::new(Kind::Internal, "the node sent no SHA-256"))?;
        sums.insert(file.path.clone(), hash);
        progress.set(bytes, number);
    }
    filling.keep_only(&|path| is_added(path) || sums.contains_key(path))?;
    drop(progress);
    let txid = prove(client, &mut filling, &sums)?;
    change(client, name, &SiteChange { serve: true, ..SiteChange::default() })?;
    print_warnings(context, &surprises, source, name);
    let (stored, removed) = (filling.stored, filling.removed);
    Ok(Done {
        txid,
        files: files.len() as u64,
        stored,
        removed,
        links_to: surprises.links_to(),
        warnings: surprises.warnings(),
    })
}

/// Read a file, and store it if the site does not have it.
fn read(
    client: &Client,
    file: &SourceFile,
    spool: &mut Spool,
    base: Option<&Base>,
    filling: &mut Filling<'_>,
) -> Result<Content> {
    for _ in 0..LOOKS {
        let mut content = file.read(client, spool, base)?;
        let is_stored = filling.has(&file.path, &content.sha256)
            || filling.store(&file.path, content.take_reader())?.sha256 == content.sha256;
        // A large file may have changed since it was hashed.
        if is_stored {
            return Ok(content);
        }
    }
    Err(file.changing())
}

fn by_half(error: Error, name: &BucketName) -> Error {
    match error.kind {
        Kind::NoSpace => {
            error.hint(format!("free some space and publish {name} again: it has old and new pages until then"))
        }
        _ => error,
    }
}

/// Store the sums and their proofs, unless they are there. Returns the transaction of the sums.
fn prove(client: &Client, filling: &mut Filling<'_>, sums: &Sums) -> Result<String> {
    let (text, name) = (sums::to_text(sums), segment(filling.name().as_str().as_bytes()));
    let key = super::key::own(client)?;
    let files = format!("/v1/buckets/{name}/files");
    if let Some(txid) = proven(client, &files, &text, &key) {
        filling.sync()?;
        return Ok(txid);
    }
    let stored: Stored = client.upload(&format!("{files}/{SUMS}?mode=420"), Cursor::new(text), |_| ())?;
    filling.sync()?;
    let proof: Proof = client.get(&format!("/v1/buckets/{name}/proof/{SUMS}?state=true&anchor=false"))?;
    let missing = || Error::new(Kind::Internal, "the node did not prove the sums");
    let texts = [(PROOF, proof.proof), (STATE, proof.state), (KEY, Some(key + "\n"))];
    for (path, text) in texts {
        let content = Cursor::new(text.ok_or_else(missing)?);
        let _stored: Stored = client.upload(&format!("{files}/{path}?mode=420&pending=true"), content, |_| ())?;
    }
    filling.sync()?;
    stored.txid.ok_or_else(missing)
}

/// The transaction of these sums, if the bucket has them with valid proofs.
fn proven(client: &Client, files: &str, text: &[u8], key: &str) -> Option<String> {
    let read = |path: &str| client.text(&format!("{files}/{path}")).ok().and_then(|text| String::from_utf8(text).ok());
    let policy = Policy::of_key(key)?;
    let verified =
        proof_check::check_current(text, &read(PROOF)?, &read(STATE)?, &policy).ok().filter(|it| it.exit == 0)?;
    let is_there = client.text(&format!("{files}/{SUMS}")).is_ok_and(|there| there == text);
    verified.txid.filter(|_| is_there && read(KEY).is_some_and(|there| there.trim_end() == key))
}

/// Say what does not work as the author of the site may expect.
fn print_warnings(context: &Context, surprises: &Surprises<'_>, source: &Source, name: &BucketName) {
    context.out.hear(surprises.warnings());
    let Some(public) = surprises.links_to() else { return };
    let links = count(surprises.links as u64, "link");
    context.out.warn(&format!("{links} of this site lead to {public}, and not to the copy"));
    let source = match source {
        Source::Folder(folder) => pasted(folder),
        Source::Bucket(target) => pasted(format!("{}/{}", target.bucket, target.path)),
    };
    let command = format!("wizefs publish {source} {name} --base {public}");
    context.out.hint(&format!("build it for any address (hugo --baseURL /), or: {command}"));
}

/// Print what would change.
fn rehearse(context: &Context, client: &Client, source: &Source, name: &BucketName, base: Option<&Base>) -> Result<()> {
    let there = match known(client, name)? {
        Some(_) => Listing::read(client, name, b"")?,
        None => Listing::default(),
    };
    let (files, mut spool, mut stored) =
        (source.files(context, client)?, Spool::new(&context.config()?.root)?, Vec::new());
    let mut surprises = Surprises::new(&files, &mut |file| file.read(client, &mut spool, base).ok());
    for file in &files {
        let content = file.read(client, &mut spool, base)?;
        surprises.look(&file.path, &content);
        if there.files.get(&file.path).is_none_or(|known| known.as_deref() != Some(content.sha256.as_str())) {
            stored.push(shown(&file.path));
        }
    }
    print_warnings(context, &surprises, source, name);
    let wanted: BTreeSet<&[u8]> = files.iter().map(|file| file.path.as_slice()).collect();
    let gone = there.files.keys().filter(|path| !is_added(path) && !wanted.contains(path.as_slice()));
    let removed: Vec<String> = gone.map(|path| shown(path)).collect();
    if context.out.json {
        return context.out.document(&json!({
            "v": V, "dry_run": true, "name": name, "files": files.len(), "stored": stored, "removed": removed,
        }));
    }
    stored.iter().try_for_each(|path| context.out.line(&format!("would store {path}")))?;
    removed.iter().try_for_each(|path| context.out.line(&format!("would remove {path}")))
}

fn shown(path: &[u8]) -> String {
    escape(&String::from_utf8_lossy(path))
}
