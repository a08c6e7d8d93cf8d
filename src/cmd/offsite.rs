//! `wizefs offsite`, and what other commands print about the store.

mod add;
mod prune;
mod rescue;
mod restore;

use super::Context;
use crate::api::{OffsiteChecked, OffsiteRemoved, OffsiteStatus, OffsiteWaiting, StatusReply, Warned};
use crate::client::Client;
use crate::error::{Error, Kind, Result, listed};
use crate::name::BucketName;
use crate::offsite::credentials::Credentials;
use crate::offsite::settings::{self, Address};
use crate::offsite::waiting::DAYS;
use crate::root::{Root, trial};
use crate::terminal::{Measure, Progress, Terminal, count, size};
use crate::web::Certificates;
use axum::http::Method;
use std::path::{Path, PathBuf};

/// Back up everything to a disk or S3, and restore from there.
#[derive(Debug, clap::Args)]
#[command(
    args_conflicts_with_subcommands = true,
    after_help = "\
The store is an S3 bucket or a folder. It gets the ledger, the keys and all kept contents, encrypted, a minute after each change. \
Old versions then need no room on this machine. Without a command, this shows what the store has.

Examples:
  wizefs offsite add https://s3.example/archive/office --keyfile s3.key --recovery office.rescue
  wizefs offsite add /mnt/usb/office --recovery office.rescue
  wizefs sync --offsite                   wait until the store has everything
  wizefs offsite check --read             read all of it, as a rescue would
  wizefs --root /tmp/trial offsite rescue office.rescue --trial    rehearse a rescue
  wizefs offsite rescue office.rescue --keyfile s3.key       on a new machine"
)]
pub struct Args {
    #[command(subcommand)]
    what: Option<What>,
}

#[derive(Debug, clap::Subcommand)]
enum What {
    /// Send everything to a store from now on, or change the address or the key of the present one
    Add(add::Args),
    /// Rebuild the ledger from the store, read a share of the packs, and repair damage
    #[command(after_help = "Ends with 26 if it finds damage, also if it has repaired all of it.")]
    Check {
        /// Read every pack
        #[arg(long)]
        read: bool,
    },
    /// Get the buckets, versions, ledger and keys of a lost machine back
    Rescue(rescue::Args),
    /// Delete the backup of deleted data now, instead of after 30 days
    Prune(prune::Args),
    /// Fetch what only the store has, and send no more. Nothing is deleted there
    Remove {
        /// Fetch nothing, and give up the versions that only the store has
        #[arg(long)]
        force: bool,
    },
}

/// How an S3 bucket is reached.
#[derive(Debug, clap::Args)]
struct Access {
    /// The key of the bucket: its id and its secret in two lines, an AWS credentials file, an .s3cfg, or a CSV or JSON file [default:
    /// AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY]
    #[arg(long, value_name = "FILE")]
    keyfile: Option<PathBuf>,
    /// The region of the bucket [default: the saved one, AWS_REGION, or us-east-1]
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
    pub(super) fn makes_root(&self) -> bool {
        matches!(self.what, Some(What::Rescue(_)))
    }
}

pub(super) fn run(context: &Context, args: &Args) -> Result<()> {
    match &args.what {
        None => context.with_node(|client| {
            show(&context.out, &client.get("/v1/offsite")?)?;
            let status: StatusReply = client.get("/v1/status")?;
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
        Some(What::Remove { force }) => remove(context, *force),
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
    out.line(&format!("store    {store}"))?;
    let only =
        if status.only_there > 0 { format!("; {} are only there", size(status.only_there)) } else { String::new() };
    out.line(&format!("has      {}, {}{only}", has(out, status), size(status.bytes)))?;
    status.lacks.iter().try_for_each(|line| out.line(&format!("lacks    {line}")))?;
    super::status::show_snapshots(out, status.snapshots.iter())?;
    for waiting in &status.waiting {
        out.line(&format!("keeps    {}, until {}", described(waiting), waiting.until.get(..10).unwrap_or_default()))?;
    }
    let time = |time: &Option<String>| time.as_deref().map_or_else(|| "never".to_owned(), |time| out.time(time));
    if status.checked != status.tested {
        out.line(&format!("checked  {}", time(&status.checked)))?;
    }
    out.line(&format!("tested   {}; all packs were read: {}", time(&status.tested), time(&status.all_read)))?;
    if status.same_disk {
        out.warn(SAME_DISK);
    }
    Ok(())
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

fn has(out: &Terminal, status: &OffsiteStatus) -> String {
    let rest = if status.lacks.is_empty() { "" } else { " else" };
    match status.block.zip(status.time.as_deref()) {
        Some((block, time)) => format!("everything{rest} up to block {block} ({})", out.time(time)),
        None => "no ledger yet".to_owned(),
    }
}

/// The lines of `wizefs status`.
pub(super) fn show_status(out: &Terminal, status: &StatusReply) -> Result<()> {
    let Some(store) = &status.offsite else {
        if !status.buckets.is_empty() {
            out.warn(&format!("{NO_BACKUP}: {HOW_TO_BACK_UP}"));
        }
        return Ok(());
    };
    out.line(&format!("offsite {}   has {}", store.store.as_deref().unwrap_or_default(), has(out, store)))?;
    if store.same_disk {
        out.warn(SAME_DISK);
    }
    Ok(())
}

/// Send all that is final. Fails if the store has lost an object, or lacks a content of this bucket, or of any.
pub(super) fn sync(out: &Terminal, client: &Client, bucket: Option<&BucketName>) -> Result<OffsiteStatus> {
    let progress = Progress::start(out, "sending to the store", Measure::Bytes, None);
    let status: OffsiteStatus = client.work(Method::POST, "/v1/offsite/sync?list=true", None::<&()>, &progress)?;
    let lacks: Vec<String> =
        status.lacks.iter().filter(|line| bucket.is_none_or(|name| is_about(line, name))).cloned().collect();
    let error = Error::new(Kind::NOT_KEPT, format!("the rest is in the store, but it lacks {}", listed(&lacks)));
    if lacks.is_empty() { Ok(status) } else { Err(error.without_hint()) }
}

/// Whether a line of what the store lacks is about this bucket.
pub(super) fn is_about(line: &str, bucket: &BucketName) -> bool {
    line.split([':', '/']).next() == Some(bucket.as_str())
}

/// Whether the root writes to a store. A command reports a root that cannot be used by itself.
pub(super) fn is_used(context: &Context) -> bool {
    context.config().is_ok_and(|config| settings::is_set(&Root::new(&config.root)) && !trial::is_trial(&config.root))
}

/// For the question before an erasure.
pub(super) fn erased_where(context: &Context) -> &'static str {
    if is_used(context) { "on this machine and in the offsite store" } else { "on this machine" }
}

/// Print the warning of a reply.
pub(super) fn alerted<T>(out: &Terminal, warned: Warned<T>) -> T {
    warned.warning.iter().for_each(|warning| out.alert(warning));
    warned.reply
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
    if !checked.unknown.is_empty() {
        out.alert(&format!("deleted in {DAYS} days, because no step names it: {}", listed(&checked.unknown)));
    }
    let objects = count(checked.objects, "object");
    match () {
        () if out.json => out.document(&checked)?,
        () if !checked.damaged.is_empty() => checked.damaged.iter().try_for_each(|line| out.line(line))?,
        () if read => out.done(&format!("the ledger in the store is valid, and nothing is damaged in its {objects}")),
        () => out.done(&format!("the ledger in the store is valid, it lists its {objects}, and the {} that were read are intact; --read reads all", size(checked.bytes))),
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

fn remove(context: &Context, force: bool) -> Result<()> {
    let (out, uri) = (&context.out, format!("/v1/offsite?force={force}"));
    let progress = Progress::start(out, "fetching what only the store has", Measure::Bytes, None);
    let removed: OffsiteRemoved =
        context.with_node(|client| client.work(Method::DELETE, &uri, None::<&()>, &progress))?;
    drop(progress);
    if removed.left > 0 {
        out.alert(&format!("{} of versions are now only in the store", size(removed.left)));
    }
    for name in &removed.overfull {
        out.alert(&format!(
            "{name} has more versions than its space, so the oldest are dropped when their days are over"
        ));
        out.hint(&format!("wizefs bucket versions {name} --space SIZE"));
    }
    if out.json {
        return out.document(&removed);
    }
    out.done("nothing more is sent; the store stays as it is, and its recovery file still opens it");
    Ok(())
}
