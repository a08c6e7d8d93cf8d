//! `wizefs offsite`, and what other commands print about the store.

mod add;
mod prune;
mod rescue;
mod restore;

pub(super) use rescue::for_page::resume as resume_rescue;

use super::Context;
use crate::client::Client;
use crate::terminal::{Measure, Progress, Terminal};
use axum::http::Method;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use wizefs_api::error::{Error, Kind, Result, listed};
use wizefs_api::name::BucketName;
use wizefs_api::quantity::{count, size};
use wizefs_api::{OffsiteChecked, OffsiteRemoved, OffsiteStatus, OffsiteStore, OffsiteWaiting, Status, is_about};
use wizefs_datadir::root::{Root, trial};
use wizefs_stores::credentials::Credentials;
use wizefs_stores::settings::{self, Address};
use wizefs_web::Certificates;

/// Back up everything to a disk or S3, and restore from there.
#[derive(Debug, clap::Args)]
#[command(
    args_conflicts_with_subcommands = true,
    after_help = "\
A backup is in an S3 bucket or a folder. It gets the ledger, the keys, all files and their versions, encrypted, a minute after each \
change. Each backup is complete. Without a command, this shows what the backups have.

Examples:
  wizefs offsite add https://s3.example/archive/office --keyfile s3.key --recovery office.rescue
  wizefs offsite add /mnt/usb/office --recovery office.rescue
  wizefs offsite add /mnt/usb/office --as disk-b --away 14d   a second disk, which takes turns with the first
  wizefs sync --offsite                   wait until the backup has everything
  wizefs offsite check --read             read all of it, as a restore would
  wizefs --root /tmp/trial offsite rescue office.rescue --trial    rehearse a restore
  wizefs offsite rescue office.rescue --keyfile s3.key       on a new machine"
)]
pub struct Args {
    #[command(subcommand)]
    what: Option<What>,
}

#[derive(Debug, clap::Subcommand)]
enum What {
    /// Back up everything from now on, or change the address, the key or the rules of a backup
    Add(add::Args),
    /// Rebuild the ledger from the backup, read a share of the packs, and repair damage
    #[command(after_help = "Exits with code 26 if it finds damage, also if it has repaired all of it.")]
    Check {
        /// Read every pack
        #[arg(long)]
        read: bool,
    },
    /// Restore the buckets, versions, ledger and keys of a lost machine from the backup
    Rescue(rescue::Args),
    /// Delete the backup of deleted or erased data now, instead of after its waiting time
    Prune(prune::Args),
    /// Fetch what only the backup has, and send no more. Nothing is deleted there
    Remove {
        /// Which backup, if there are several
        #[arg(value_name = "NAME")]
        name: Option<String>,
        /// Fetch nothing, and give up the versions that only the backup has
        #[arg(long)]
        force: bool,
    },
}

/// How an S3 bucket is reached.
#[derive(Debug, clap::Args)]
struct Access {
    /// The key of the S3 bucket: its id and its secret in two lines, an AWS credentials file, an .s3cfg, or a CSV or JSON file
    /// [default: AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY]
    #[arg(long, value_name = "FILE")]
    keyfile: Option<PathBuf>,
    /// The region of the S3 bucket [default: the saved one, AWS_REGION, or us-east-1]
    #[arg(long, value_name = "REGION")]
    region: Option<String>,
    /// Trust this certificate of the server or of its CA [default: the saved one]
    #[arg(long, value_name = "FILE")]
    ca: Option<PathBuf>,
    /// Allow plain HTTP to another machine
    #[arg(long)]
    insecure: bool,
}

impl Access {
    /// The variable may be meant for other programs, so a `saved` region comes first.
    fn region(&self, saved: Option<String>) -> Option<String> {
        self.region.clone().or(saved).or_else(|| std::env::var("AWS_REGION").ok())
    }

    fn ca(&self) -> Result<Option<Certificates>> {
        let Some(path) = &self.ca else { return Ok(None) };
        Certificates::parse(&settings::read_secret(path)?, &path.display().to_string()).map(Some)
    }

    /// `None` for a folder.
    fn key(&self, address: &Address) -> Result<Option<Credentials>> {
        matches!(address, Address::S3(_)).then(|| Credentials::find(self.keyfile.as_deref())).transpose()
    }
}

/// The store that a person has typed.
fn address(text: &str) -> Result<Address> {
    let first = text.split('/').next().unwrap_or_default();
    // `s3.example/archive` and `remote:archive` would become folders on this disk.
    let is_remote = first.contains(':')
        || first.trim_start_matches('.').contains('.') && text.contains('/') && !Path::new(first).is_dir();
    if is_remote { Address::parse(text) } else { Address::parse(&super::absolute(Path::new(text))?.to_string_lossy()) }
}

impl Args {
    /// Whether the root folder may be missing.
    pub(crate) fn makes_root(&self) -> bool {
        matches!(self.what, Some(What::Rescue(_)))
    }
}

pub(super) fn run(context: &Context, args: &Args) -> Result<()> {
    match &args.what {
        None => context.with_node(|client| {
            show(&context.out, &client.get("/v1/offsite")?)?;
            let status: Status = client.get("/v1/status")?;
            if !context.out.json {
                super::problems::alert_about(&context.out, &status, &["offsite"]);
            }
            status
                .not_recording
                .iter()
                .for_each(|bucket| context.out.warn(&format!("{bucket}, so its changes are not sent")));
            Ok(())
        }),
        Some(What::Add(args)) => add::run(context, args),
        Some(What::Check { read }) => check(context, *read),
        Some(What::Rescue(args)) => rescue::run(context, args),
        Some(What::Prune(args)) => prune::run(context, args),
        Some(What::Remove { name, force }) => remove(context, name.as_deref(), *force),
    }
}

fn show(out: &Terminal, status: &OffsiteStatus) -> Result<()> {
    if out.json {
        return out.document(status);
    }
    let Some(store) = &status.store else {
        out.line("store    none")?;
        out.hint("wizefs offsite add keeps everything in a second place");
        return Ok(());
    };
    if status.stores.len() > 1 {
        return show_several(out, status);
    }
    out.line(&format!("store    {store}"))?;
    let only =
        if status.only_there > 0 { format!("; {} are only there", size(status.only_there)) } else { String::new() };
    out.line(&format!("has      {}, {}{only}", has(out, status.into()), size(status.bytes)))?;
    status.lacks.iter().try_for_each(|line| out.line(&format!("lacks    {line}")))?;
    super::status::show_snapshots(out, status.snapshots.iter())?;
    status.stores.iter().try_for_each(|store| show_rules(out, store))?;
    if status.checked != status.tested {
        out.line(&format!("checked  {}", or_never(out, &status.checked)))?;
    }
    let (tested, all_read) = (or_never(out, &status.tested), or_never(out, &status.all_read));
    out.line(&format!("tested   {tested}; all packs were read: {all_read}"))?;
    if status.same_disk {
        out.warn(SAME_DISK);
    }
    Ok(())
}

fn show_several(out: &Terminal, status: &OffsiteStatus) -> Result<()> {
    for store in &status.stores {
        out.line(&format!("store    {}   {}{}", store.name, store.store, presence(store)))?;
        out.line(&format!("has      {}, {}", has(out, store.into()), size(store.bytes)))?;
        store.lacks.iter().try_for_each(|line| out.line(&format!("lacks    {line}")))?;
        if store.elsewhere > 0 {
            out.line(&format!(
                "lacks    {} of versions, until they have come from another store",
                size(store.elsewhere)
            ))?;
        }
        show_rules(out, store)?;
        out.line(&format!("tested   {}", or_never(out, &store.tested)))?;
        out.line("")?;
    }
    super::status::show_snapshots(out, status.snapshots.iter())?;
    for store in status.stores.iter().filter(|store| store.same_disk) {
        out.warn(&format!("{}: {SAME_DISK}", store.name));
    }
    Ok(())
}

/// What a store keeps, and for how long it may be away.
fn show_rules(out: &Terminal, store: &OffsiteStore) -> Result<()> {
    if let Some(days) = store.keep {
        out.line(&format!("keeps    {}", kept(days)))?;
    }
    for waiting in &store.waiting {
        out.line(&format!("keeps    {}, until {}", described(waiting), waiting.until.get(..10).unwrap_or_default()))?;
    }
    store.away.map_or(Ok(()), |seconds| out.line(&format!("away     for up to {}", lasting(seconds))))
}

fn kept(days: u32) -> String {
    format!("versions for {}, or for the days of their bucket if those are more", count(days.into(), "day"))
}

/// In the largest unit that fits.
fn lasting(seconds: u64) -> String {
    let units = [(86_400, "day"), (3600, "hour"), (60, "minute")];
    let (length, unit) = units.into_iter().find(|(length, _)| seconds.is_multiple_of(*length)).unwrap_or((1, "second"));
    count(seconds / length, unit)
}

fn presence(store: &OffsiteStore) -> &'static str {
    if store.connected { "" } else { " (away)" }
}

fn or_never(out: &Terminal, time: &Option<String>) -> String {
    time.as_deref().map_or_else(|| "never".to_owned(), |time| out.time(time))
}

fn described(waiting: &OffsiteWaiting) -> String {
    match &waiting.bucket {
        Some(name) => format!("{} of former contents of {name}", size(waiting.bytes)),
        None => format!("{} that no step names", size(waiting.bytes)),
    }
}

pub(super) const SAME_DISK: &str =
    "the store is on the same disk as your files, in memory, or inside a container, so it is no independent backup";
pub(super) const NO_BACKUP: &str = "there is no backup, so the files and their versions are lost with this disk";
pub(super) const HOW_TO_BACK_UP: &str = "wizefs offsite add --help";

/// How far a store has come.
struct Reach<'a> {
    block: Option<u64>,
    time: Option<&'a str>,
    is_whole: bool,
    /// Whether this root has been in touch with it.
    is_known: bool,
}

impl<'a> From<&'a OffsiteStatus> for Reach<'a> {
    fn from(status: &'a OffsiteStatus) -> Self {
        Reach { block: status.block, time: status.time.as_deref(), is_whole: status.lacks.is_empty(), is_known: true }
    }
}

impl<'a> From<&'a OffsiteStore> for Reach<'a> {
    fn from(store: &'a OffsiteStore) -> Self {
        Reach {
            block: store.block,
            time: store.time.as_deref(),
            is_whole: store.lacks.is_empty() && store.elsewhere == 0,
            is_known: store.connected && store.problem.is_none(),
        }
    }
}

fn has(out: &Terminal, reach: Reach<'_>) -> String {
    let rest = if reach.is_whole { "" } else { " else" };
    match reach.block.zip(reach.time) {
        Some((block, time)) => format!("everything{rest} up to block {block} ({})", out.time(time)),
        None if reach.is_known => "no ledger yet".to_owned(),
        None => "nothing that this root has seen yet".to_owned(),
    }
}

/// The lines of `wizefs status`.
pub(super) fn show_status(out: &Terminal, status: &Status) -> Result<()> {
    let Some(store) = &status.offsite else {
        if !status.buckets.is_empty() {
            out.warn(&format!("{NO_BACKUP}: {HOW_TO_BACK_UP}"));
        }
        return Ok(());
    };
    if store.stores.len() > 1 {
        for one in &store.stores {
            out.line(&format!("offsite {}{}   has {}", one.name, presence(one), has(out, one.into())))?;
        }
    } else {
        out.line(&format!("offsite {}   has {}", store.store.as_deref().unwrap_or_default(), has(out, store.into())))?;
    }
    if store.same_disk {
        out.warn(SAME_DISK);
    }
    Ok(())
}

/// Send all that is final. Fails if a store has lost an object, or lacks a content of this bucket, or of any.
pub(super) fn sync(out: &Terminal, client: &Client, bucket: Option<&BucketName>) -> Result<OffsiteStatus> {
    let progress = Progress::start(out, "sending to the store", Measure::Bytes, None);
    let status: OffsiteStatus = client.work(Method::POST, "/v1/offsite/sync?list=true", None::<&()>, &progress)?;
    let of_all = status.stores.iter().filter(|store| store.connected).flat_map(|store| &store.lacks);
    let lacks: BTreeSet<&String> = status.lacks.iter().chain(of_all).collect();
    let lacks: Vec<String> =
        lacks.into_iter().filter(|line| bucket.is_none_or(|name| is_about(line, name))).cloned().collect();
    let error = Error::new(Kind::NotKept, format!("the rest is in the store, but it lacks {}", listed(&lacks)));
    if lacks.is_empty() { Ok(status) } else { Err(error.without_hint()) }
}

/// Whether the root writes to a store. A command reports a root that cannot be used by itself.
pub(super) fn is_used(context: &Context) -> bool {
    context.config().is_ok_and(|config| settings::is_set(&Root::new(&config.root)) && !trial::is_trial(&config.root))
}

/// For the question before an erasure.
pub(super) fn erased_where(context: &Context) -> &'static str {
    if is_used(context) { "on this machine and in each backup" } else { "on this machine" }
}

/// After the end of a node: say if its last upload has failed.
pub(super) fn warn_if_unsent(context: &Context) {
    // Without the file, all was sent.
    if let Ok(config) = context.config()
        && let Ok(why) = std::fs::read_to_string(settings::folder(&Root::new(&config.root)).join(settings::UNSENT_FILE))
    {
        context.out.alert(&format!("the node has stopped, and the offsite store does not have everything: {why}"));
        context.out.hint("wizefs sync --offsite");
    }
}

fn check(context: &Context, read: bool) -> Result<()> {
    let (out, uri) = (&context.out, format!("/v1/offsite/check?read={read}"));
    let progress = Progress::start(out, "checking the store", Measure::Bytes, None);
    let checked: OffsiteChecked =
        context.with_node(|client| client.work(Method::POST, &uri, None::<&()>, &progress))?;
    drop(progress);
    checked.returned.iter().for_each(|name| out.note(&format!("{name} is back in the store")));
    let objects = count(checked.objects, "object");
    let store = if checked.stores.len() > 1 { listed(&checked.stores) } else { "the store".to_owned() };
    match () {
        () if out.json => out.document(&checked)?,
        () if !checked.damaged.is_empty() => checked.damaged.iter().try_for_each(|line| out.line(line))?,
        () if read => out.done(&format!("the ledger in {store} is valid, and nothing is damaged in its {objects}")),
        () => out.done(&format!("the ledger in {store} is valid, it lists its {objects}, and the {} that were read are intact; --read reads all", size(checked.bytes))),
    }
    if checked.damaged.is_empty() {
        return Ok(());
    }
    let outcome = match &checked.problem {
        Some(problem) => format!("they are not sent again: {}", problem.message),
        None if checked.lost.is_empty() => "all are sent again".to_owned(),
        None => format!(
            "the rest is sent again, but this machine lacks {}. Versions in their damaged parts are gone until a check can read them",
            count(checked.lost.len() as u64, "pack")
        ),
    };
    let error = Error::new(Kind::Damaged, format!("{} of {objects} were damaged; {outcome}", checked.damaged.len()));
    Err(error.hint("find out what has changed the store"))
}

fn remove(context: &Context, name: Option<&str>, force: bool) -> Result<()> {
    let name = name.map(|name| format!("&name={}", wizefs_api::url::segment(name.as_bytes()))).unwrap_or_default();
    let (out, uri) = (&context.out, format!("/v1/offsite?force={force}{name}"));
    let progress = Progress::start(out, "fetching what only the store has", Measure::Bytes, None);
    let removed: OffsiteRemoved =
        context.with_node(|client| client.work(Method::DELETE, &uri, None::<&()>, &progress))?;
    drop(progress);
    if out.json {
        return out.document(&removed);
    }
    out.done("nothing more is sent; the store stays as it is, and its recovery file still opens it");
    Ok(())
}
