//! `wizefs offsite`, and what other commands print about the store.

mod add;
mod rescue;

use super::Context;
use crate::api::{OffsiteChecked, OffsiteRemoved, OffsiteStatus, StatusReply};
use crate::client::Client;
use crate::error::{Error, Kind, Result, listed};
use crate::name::BucketName;
use crate::offsite::credentials::Credentials;
use crate::offsite::settings::Address;
use crate::terminal::{Measure, Progress, Terminal, count, size};
use axum::http::Method;
use std::path::{Path, PathBuf};

/// Keep everything in a second place, so that this machine can be lost.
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
  wizefs offsite rescue office.rescue --keyfile s3.key       on a new machine"
)]
pub struct Args {
    #[command(subcommand)]
    what: Option<What>,
}

#[derive(Debug, clap::Subcommand)]
enum What {
    /// Send everything to a store from now on, or change the key of the present one
    Add(add::Args),
    /// Compare the store with what was sent, and send lost objects again
    #[command(after_help = "Ends with 26 if it finds damage, also if it has repaired all of it.")]
    Check {
        /// Also make the ledger again in a temporary folder, and read every pack
        #[arg(long)]
        read: bool,
    },
    /// Get the buckets, versions, ledger and keys of a lost machine back
    Rescue(rescue::Args),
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
    /// The key of the bucket: its id and its secret in two lines, an AWS credentials file, or the CSV file from AWS [default:
    /// AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY]
    #[arg(long, value_name = "FILE")]
    keyfile: Option<PathBuf>,
    /// The region of the bucket [default: the saved one, AWS_REGION, or us-east-1]
    #[arg(long, value_name = "REGION")]
    region: Option<String>,
    /// Allow plain HTTP to another machine
    #[arg(long)]
    insecure: bool,
}

impl Access {
    /// The variable may be meant for other programs, so a `saved` region comes first.
    fn region(&self, saved: Option<String>) -> Option<String> {
        self.region.clone().or(saved).or_else(|| std::env::var("AWS_REGION").ok())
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
    out.line(&format!(
        "checked  {}",
        status.checked.as_deref().map_or_else(|| "never".to_owned(), |time| out.time(time))
    ))?;
    if status.same_disk {
        out.warn(SAME_DISK);
    }
    Ok(())
}

const SAME_DISK: &str = "the store is on the disk of the root folder, so both can be lost together";

fn has(out: &Terminal, status: &OffsiteStatus) -> String {
    let rest = if status.lacks.is_empty() { "" } else { " else" };
    match status.block.zip(status.time.as_deref()) {
        Some((block, time)) => format!("everything{rest} up to block {block} ({})", out.time(time)),
        None => "no ledger yet".to_owned(),
    }
}

/// The lines of `wizefs status`.
pub(super) fn show_status(out: &Terminal, status: &OffsiteStatus) -> Result<()> {
    out.line(&format!("offsite {}   has {}", status.store.as_deref().unwrap_or_default(), has(out, status)))
}

/// Send all that is final. Fails if the store lacks a content of this bucket, or of any.
pub(super) fn sync(out: &Terminal, client: &Client, bucket: Option<&BucketName>) -> Result<OffsiteStatus> {
    let progress = Progress::start(out, "sending to the store", Measure::Bytes, None);
    let status: OffsiteStatus = client.work(Method::POST, "/v1/offsite/sync", None::<&()>, &progress)?;
    let is_about = |line: &&String| bucket.is_none_or(|name| line.split([':', '/']).next() == Some(name.as_str()));
    let lacks: Vec<String> = status.lacks.iter().filter(is_about).cloned().collect();
    let error = Error::new(Kind::NOT_KEPT, format!("the rest is in the store, but it lacks {}", listed(&lacks)));
    if lacks.is_empty() { Ok(status) } else { Err(error.without_hint()) }
}

/// Send what a command has just done, if the root has a store. If that fails, print `warning` with the reason.
pub(super) fn flush(out: &Terminal, client: &Client, warning: &str) {
    // A node of an earlier version has no such route.
    if let Err(error) = client.call::<OffsiteStatus>(Method::POST, "/v1/offsite/flush", None::<&()>)
        && error.kind != Kind::NotFound
    {
        out.alert(&format!("{warning}: {error}"));
        out.hint("wizefs sync --offsite");
    }
}

/// The warning of [`flush`] after an erasure.
pub(super) const STILL_THERE: &str = "the offsite store still has what is erased here";

fn check(context: &Context, read: bool) -> Result<()> {
    let (out, uri) = (&context.out, format!("/v1/offsite/check?read={read}"));
    let progress = Progress::start(out, "checking the store", Measure::Bytes, None);
    let checked: OffsiteChecked =
        context.with_node(|client| client.work(Method::POST, &uri, None::<&()>, &progress))?;
    drop(progress);
    checked.returned.iter().for_each(|name| out.note(&format!("{name} is back, and so are its versions")));
    checked.unknown.iter().for_each(|name| out.alert(&format!("{name} is deleted, because no step names it")));
    let objects = count(checked.objects, "object");
    match () {
        () if out.json => out.document(&checked)?,
        () if !checked.damaged.is_empty() => checked.damaged.iter().try_for_each(|line| out.line(line))?,
        () if read => out.done(&format!("the ledger in the store is valid, and nothing is damaged in its {objects}")),
        () => out.done(&format!("the store lists its {objects}; --read also reads them")),
    }
    if checked.damaged.is_empty() {
        return Ok(());
    }
    let outcome = match &checked.problem {
        Some(problem) => format!("they are not sent again: {}", problem.message),
        None if checked.lost.is_empty() => "all are sent again".to_owned(),
        None => format!(
            "the rest is sent again, but this machine lacks {}. Old versions in those are gone until a check finds them again",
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
