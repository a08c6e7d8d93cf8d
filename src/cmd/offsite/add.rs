//! `wizefs offsite add`.

use super::Access;
use crate::client::Client;
use crate::cmd::confirm::{Effect, confirm};
use crate::cmd::{Context, absolute};
use axum::http::Method;
use jiff::SpanRelativeTo;
use std::path::{Path, PathBuf};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::quantity::{count, size};
use wizefs_api::{AddOffsite, OffsiteAdded, OffsiteRecovery, warning};
use wizefs_datadir::atomic_file::Replacement;
use wizefs_datadir::config::ListenArgs;
use wizefs_datadir::root::{Root, container};
use wizefs_stores::apart;
use wizefs_stores::recovery::Recovery;
use wizefs_stores::settings::{self, Settings};

#[derive(Debug, clap::Args)]
#[command(after_help = "\
This writes, reads and deletes a test object, and starts the node, which sends everything. Buckets that keep no versions keep their \
current files from now on. For a backup that this data directory has, at its address or a new one, it only changes the settings. \
--as with a new name adds a further backup, which the same recovery file opens.

Examples:
  wizefs offsite add https://s3.example/archive/office --keyfile s3.key --recovery office.rescue
  wizefs offsite add https://archive.s3.eu-west-1.amazonaws.com/office --region eu-west-1 --recovery office.rescue
  wizefs offsite add /mnt/usb/office --recovery office.rescue
  wizefs offsite add /mnt/usb/office --as disk-b --away 14d --keep 365")]
pub(super) struct Args {
    /// An S3 bucket with a new prefix, as https://HOST/BUCKET/PREFIX or https://BUCKET.HOST/PREFIX; or a folder
    #[arg(value_name = "URL|DIR")]
    store: String,
    /// Write the recovery file here, outside all backups. Nothing comes back without it
    #[arg(long, value_name = "FILE")]
    recovery: Option<PathBuf>,
    /// The name of the backup. A new name adds a further one [default: main]
    #[arg(long = "as", value_name = "NAME")]
    name: Option<String>,
    /// How long it may be away without an alarm, such as 14d for disks that take turns [default: 10m]
    #[arg(long, value_name = "TIME", value_parser = absence)]
    away: Option<u64>,
    /// Let it drop versions after this many days, but never within the days of their bucket [default: all]
    #[arg(long, value_name = "DAYS|all", value_parser = keep)]
    keep: Option<Keep>,
    /// The time between two uploads, such as 10s, 5m or 1h [default: 60s]
    #[arg(long, value_name = "TIME", value_parser = crate::cmd::seconds)]
    every: Option<u32>,
    /// Continue a backup that another machine has written to, or a copy that lacks versions
    #[arg(long)]
    take_over: bool,
    /// With --take-over: discard the newer history that the backup has of this data directory
    #[arg(long, requires = "take_over")]
    force: bool,
    /// Do not ask before a lower --keep, or before --force; a script needs this
    #[arg(long, short)]
    yes: bool,
    #[command(flatten)]
    access: Access,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Keep {
    Days(u32),
    All,
}

fn keep(text: &str) -> Result<Keep, String> {
    let text = text.trim().to_ascii_lowercase();
    let days = text.trim_end_matches("days").trim_end_matches('d').trim_end().parse().map(Keep::Days);
    days.or_else(|_| if text == "all" { Ok(Keep::All) } else { Err("expected a number of days, or all".to_owned()) })
}

/// In seconds.
fn absence(text: &str) -> Result<u64, String> {
    let duration =
        text.trim().parse().and_then(|span: jiff::Span| span.to_duration(SpanRelativeTo::days_are_24_hours()));
    let seconds = duration.ok().and_then(|duration| u64::try_from(duration.as_secs()).ok());
    seconds.filter(|seconds| *seconds > 0).ok_or_else(|| "expected a time such as 10m, 12h, 14d or 4w".to_owned())
}

fn write(path: &Path, text: &str) -> Result<Replacement> {
    let written = Replacement::write_beside(path, text.as_bytes(), 0o600);
    written.map_err(|e| Error::io(Kind::Failed, format!("cannot write {}", path.display()), &e))
}

/// Refuse a place for the recovery file before the store is used. A file with the key of this root may be written again.
fn expect_free(root: &Root, path: &Path) -> Result<()> {
    if path.starts_with(root.path()) {
        let error = Error::new(Kind::Usage, "the recovery file would be lost with the root folder");
        return Err(error.hint("choose a place outside it"));
    }
    container::expect_volume(root, path, "the recovery file")?;
    let folder = path.parent().and_then(|folder| folder.canonicalize().ok()).unwrap_or_default();
    if wizefs_storage::catalog::mountpoint::our_mounts()?.iter().any(|mount| folder.starts_with(mount)) {
        let error =
            Error::new(Kind::Usage, "the recovery file would be lost with its bucket, whose users could read it");
        return Err(error.hint("choose a place outside all buckets"));
    }
    let is_own =
        || Recovery::read(path).ok().zip(Recovery::load(root).ok()).is_some_and(|(one, own)| one.has_key_of(&own));
    if path.symlink_metadata().is_ok() && !is_own() {
        let error = Error::new(Kind::FileExists, format!("{} exists", path.display()));
        return Err(error.hint("name a new file; this one may open another store"));
    }
    write(path, "").map(drop)
}

/// What these backups lose by the command.
fn loss(args: &Args, meant: &[&Settings]) -> Option<String> {
    let mut losses = Vec::new();
    if let Some(Keep::Days(days)) = args.keep {
        for backup in meant.iter().filter(|backup| backup.keep.is_none_or(|before| days < before)) {
            losses.push(format!(
                "let the backup {} keep only {}, and erase older ones",
                backup.name,
                super::kept(days)
            ));
        }
    }
    if args.force {
        losses.push(format!("erase from {} all history that is newer than this data directory", args.store));
    }
    (!losses.is_empty()).then(|| losses.join("; and "))
}

/// Add the backup, and write its recovery file.
fn add(client: &Client, request: &AddOffsite, recovery: Option<&Path>) -> Result<OffsiteAdded> {
    let mut added: OffsiteAdded = client.call(Method::PUT, "/v1/offsite", Some(request))?;
    let text = zeroize::Zeroizing::new(std::mem::take(&mut added.recovery));
    let Some(path) = recovery else { return Ok(added) };

    let failed = |e| Error::io(Kind::Failed, format!("cannot write {}", path.display()), &e);
    let saved = write(path, &text).and_then(|file| file.commit(path).map_err(failed));
    saved.map_err(|error| error.hint("the store is added; run this again with another --recovery FILE"))?;
    // The node learns only now that the file is saved.
    client.call::<OffsiteRecovery>(Method::POST, "/v1/offsite/recovery", None::<&()>)?;
    Ok(added)
}

pub(super) fn run(context: &Context, args: &Args) -> Result<()> {
    let root = Root::new(&context.config()?.root);
    let address = super::address(&args.store)?;
    let is_new = !settings::is_set(&root);
    let stores = Settings::readable(&root);
    let is_meant = |old: &&Settings| match &args.name {
        Some(name) => old.name.eq_ignore_ascii_case(name.trim()),
        None => stores.len() == 1 || old.store == address.to_string(),
    };
    let meant: Vec<&Settings> = stores.iter().filter(is_meant).collect();
    confirm(&context.out, Effect::Loss, args.yes, || Ok(loss(args, &meant)))?;
    let saved_region = meant.first().map(|settings| settings.region.clone());
    let recovery = args.recovery.as_deref().map(absolute).transpose()?;
    recovery.iter().try_for_each(|path| apart::check_recovery_place(&root, path, Some(&address)))?;
    // Any other existing file is refused below.
    let earlier =
        recovery.as_deref().filter(|path| is_new && path.is_file()).and_then(|path| Recovery::read(path).ok());
    match &recovery {
        Some(_) if earlier.is_some() => {}
        Some(path) => expect_free(&root, path)?,
        None if is_new => {
            let error =
                Error::new(Kind::Usage, "a new store needs a recovery file, because nothing comes back without one");
            return Err(error.hint("add --recovery FILE"));
        }
        None => {}
    }
    // The present store keeps its key unless a new one is given.
    let key = args
        .access
        .key(&address)
        .or_else(|error| if saved_region.is_none() || args.access.keyfile.is_some() { Err(error) } else { Ok(None) })?;
    let request = AddOffsite {
        store: address.to_string(),
        key: key.map(|key| key.to_text().to_string()),
        region: args.access.region(saved_region.or_else(|| earlier.as_ref()?.region.clone())),
        every: args.every,
        insecure: args.access.insecure,
        ca: args.access.ca()?.or_else(|| Some(earlier.as_ref()?.ca.clone())).map(|ca| ca.0),
        take_over: args.take_over,
        force: args.force,
        name: args.name.clone(),
        away: args.away,
        keep: if let Some(Keep::Days(days)) = args.keep { Some(days) } else { None },
        keep_all: args.keep == Some(Keep::All),
        recovery: earlier.map(|earlier| earlier.to_text().to_string()),
    };
    let added =
        context.with_lasting_node(&ListenArgs::default(), |client| add(client, &request, recovery.as_deref()))?;
    let has_new_place = !is_new && stores.iter().all(|old| old.store != added.store);
    if added.new && has_new_place && recovery.is_none() {
        context
            .out
            .alert("your recovery file opens this store too, but does not name it; --recovery FILE writes it again");
    }
    if let Some(file) = &recovery
        && let Some(backup) = apart::backup_beside(&root, file)
    {
        context.out.hear([warning::recovery_beside_backup(&file.display(), &backup.display())]);
    }
    show(context, args, &added)
}

fn show(context: &Context, args: &Args, added: &OffsiteAdded) -> Result<()> {
    let out = &context.out;
    if out.json {
        return out.document(added);
    }
    match added.new {
        true => {
            out.done(&format!("the store works; sending {} ({})", count(added.buckets, "bucket"), size(added.bytes)))
        }
        false => out.done("the store works, and its settings are saved"),
    }
    if let Some(days) = added.keep {
        out.note(&format!("it keeps {}", super::kept(days)));
    }
    added.present.iter().for_each(|name| out.note(&format!("{name} keeps its present contents from now on")));
    if let Some(path) = &args.recovery {
        out.warn(&format!(
            "keep {} away from this machine: nothing comes back without it, and it opens your keys",
            path.display()
        ));
    }
    crate::cmd::login::advise_start_at_boot(context)
}
