//! `wizefs mount`: asks the running node, or becomes the node.

mod foreground;
mod system;

use super::meant::{self, ForPart};
use super::{Context, complete, moment};
use crate::client::Client;
use crate::passphrase::PassArgs;
use axum::http::Method;
use clap::ArgAction;
use clap::builder::FalseyValueParser;
use clap_complete::engine::ArgValueCompleter;
use rustix::process::{Pid, Signal, kill_process};
use std::path::PathBuf;
use std::time::Instant;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_api::quantity::count;
use wizefs_api::url::segment;
use wizefs_api::when::When;
use wizefs_api::{
    self as api, BucketStatus, Buckets, Checked, Durability, MountRequest, MountState, Mounted, Passphrase, WantedBy,
};
use wizefs_datadir::config::{Config, ListenArgs, autostart};
use wizefs_datadir::root::{LOCK_PATIENCE, Root, container};
use wizefs_datadir::service::Unit;
use wizefs_fs::BucketPath;
use wizefs_server::FirstMount;
use wizefs_server::background::{self, exit_code};
use wizefs_storage::buckets::encryption::key_file;
use wizefs_storage::catalog::mountpoint::our_mounts;

/// Mount a bucket as an ordinary folder.
#[derive(Debug, clap::Args)]
#[command(after_help = format!("\
{}

Examples:
  wizefs mount docs                       at ROOT/mnt/docs; returns when the folder is usable
  wizefs mount docs ~/docs --read-only    at another place, for reading only
  wizefs mount work                       an adopted folder over itself: programs keep using its path
  wizefs mount work ~/new --in-place      the same after it was renamed or moved to ~/new
  wizefs mount work --at-start            now, and again whenever the node starts
  wizefs mount docs --fg                  stay in the foreground; Ctrl-C unmounts
  wizefs mount docs --at 2026-03-31       as it was then, read-only, at ROOT/mnt/docs@BLOCK
  wizefs mount docs --history ~/old       its snapshots, as read-only folders by date", moment::HELP))]
pub struct Args {
    /// The bucket
    #[arg(value_name = "BUCKET", add = ArgValueCompleter::new(complete::buckets))]
    origin: String,
    /// An empty folder, or with --in-place the adopted one [default: the adopted folder, or else ROOT/mnt/BUCKET]
    #[arg(value_name = "MOUNTPOINT")]
    mountpoint: Option<PathBuf>,
    /// Mount an adopted folder over itself even if it is read-only, has another place, or other accounts lose their access
    #[arg(long)]
    in_place: bool,
    /// Also mount it like this whenever the node starts
    #[arg(long, conflicts_with = "fg")]
    at_start: bool,
    /// Mount the bucket as it was at WHEN, read-only and beside the present
    #[arg(long, value_name = "WHEN", conflicts_with_all = ["in_place", "at_start", "fg"])]
    at: Option<String>,
    /// Mount its snapshots in this empty folder, as read-only folders by date
    #[arg(long, value_name = "DIR", conflicts_with_all = ["mountpoint", "at", "in_place", "fg", "new_backing", "wanted_by"])]
    history: Option<PathBuf>,
    /// Use the folder that is now at the path of the adopted one, or with --in-place at MOUNTPOINT, whatever it has
    #[arg(long, conflicts_with = "at")]
    new_backing: bool,
    /// Set by mount.wizefs and wizefs@.service
    #[arg(long, hide = true, value_enum)]
    wanted_by: Option<WantedBy>,
    /// Stay in the foreground
    #[arg(short, long)]
    fg: bool,
    /// Send SIGUSR1 to this process when the folder is usable
    #[arg(long, value_name = "PID", value_parser = clap::value_parser!(i32).range(1..))]
    notifypid: Option<i32>,
    /// Refuse all writes
    #[arg(long, env = "WIZEFS_READ_ONLY", hide_env = true, action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
    read_only: bool,
    /// What close and fsync wait for
    #[arg(long, value_name = "WHAT", value_enum, default_value_t, env = "WIZEFS_DURABILITY", hide_env = true)]
    durability: Durability,
    /// Assume that nothing else changes the backing folder, and cache for longer
    #[arg(long, env = "WIZEFS_EXCLUSIVE", hide_env = true, action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
    exclusive: bool,
    /// Allow other users to enter
    #[arg(long, env = "WIZEFS_ALLOW_OTHER", hide_env = true, action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
    allow_other: bool,
    /// Do not allow programs to run from the mount
    #[arg(long)]
    noexec: bool,
    /// File with the passphrase of the bucket, or for encrypted members of an archive, whose path wizefs remembers
    #[arg(long, value_name = "FILE")]
    passfile: Option<PathBuf>,
    /// Take the first line that COMMAND prints as the passphrase of the bucket
    #[arg(long, value_name = "COMMAND", conflicts_with = "passfile")]
    extpass: Option<String>,
    #[command(flatten)]
    listen: ListenArgs,
}

impl Args {
    /// Whether the node stays in the foreground.
    pub(crate) fn is_foreground(&self) -> bool {
        self.fg
    }
}

/// Mount, and print where.
///
/// # Errors
/// As `Mounts::mount` and `server::run`; [`Kind::Background`] if the node dies without a message.
pub(crate) fn run(context: &Context, args: &Args) -> Result<u8> {
    let bucket = match args.at.is_some() || args.history.is_some() {
        true => super::real_path::bucket(context, &args.origin)?,
        false => meant::bucket(context, &args.origin, ForPart::WholeBucket)?,
    };
    let when = args.at.as_deref().map(When::parse).transpose()?;
    let passphrase = passphrase(context, args, &bucket)?;
    // The mounts of a container are for the accounts of its host, and nobody logs in to make them again.
    let is_in_container = container::has(&Root::new(&context.config()?.root));
    let request = MountRequest {
        mountpoint: args.mountpoint.as_deref().or(args.history.as_deref()).map(super::absolute).transpose()?,
        in_place: args.in_place,
        read_only: args.read_only,
        durability: args.durability,
        exclusive: args.exclusive,
        allow_other: args.allow_other || is_in_container,
        noexec: args.noexec,
        // That of an encrypted bucket is read here, and not remembered.
        passfile: args.passfile.as_deref().filter(|_| passphrase.is_none()).map(super::absolute).transpose()?,
        passphrase,
    };
    let first = FirstMount { bucket, request, when: None, is_for_system: args.wanted_by.is_some() };

    if args.new_backing {
        let mut uri = format!("/v1/buckets/{}/backing", first.bucket);
        if let Some(folder) = first.request.mountpoint.as_ref().filter(|_| args.in_place) {
            uri += &format!("?path={}", segment(folder.as_os_str().as_encoded_bytes()));
        }
        context.with_lasting_node(&args.listen, |client| client.call::<Checked>(Method::POST, &uri, None::<&()>))?;
        context.out.warn(
            "check the permissions of its top folder: an empty one gets those of the last snapshot, or is closed",
        );
    }
    match (when, args.wanted_by) {
        (Some(when), _) => mount_past(context, args, first, when)?,
        _ if args.history.is_some() => mount_history(context, args, &first)?,
        _ if args.at_start => mount_at_start(context, args, &first)?,
        _ if args.fg => return foreground::run(context, args, first),
        (None, Some(by)) => system::run(context, args, by, first)?,
        (None, None) if is_in_container => mount_at_start(context, args, &first)?,
        (None, None) => print_result(context, &retry_if_node_ends(|| mount(context, args, &first))?, args.notifypid)?,
    }
    Ok(0)
}

/// Mount the past through the running node, or become the node in the background.
fn mount_past(context: &Context, args: &Args, first: FirstMount, when: When) -> Result<()> {
    let config = context.serving_config(&args.listen)?;
    let reply = match context.running_node(&config)? {
        Some(client) => {
            args.listen.agree(|| client.get("/v1/status"))?;
            moment::find(&context.out, &client, moment::Question::ahead_of(&first.bucket, &BucketPath::ROOT), &when)?;
            let uri = format!("/v1/buckets/{}/mounts?at={}", first.bucket, moment::query_of(&when));
            client.call(Method::POST, &uri, Some(&first.request))?
        }
        None => become_node(context, &config, FirstMount { when: Some(when), ..first })?,
    };
    print_result(context, &reply, args.notifypid)
}

fn mount_history(context: &Context, args: &Args, first: &FirstMount) -> Result<()> {
    let (out, bucket) = (&context.out, &first.bucket);
    // A mistyped name must not start a node.
    context.with_node(|client| client.get::<Checked>(&format!("/v1/buckets/{bucket}/check")))?;
    let reply: Mounted = context.with_lasting_node(&args.listen, |client| {
        args.listen.agree(|| client.get("/v1/status"))?;
        moment::find(out, client, moment::Question::ahead_of(bucket, &BucketPath::ROOT), &When::Now)?;
        let uri = format!("/v1/buckets/{bucket}/history?at_start={}", args.at_start);
        client.call(Method::POST, &uri, Some(&first.request))
    })?;

    let Mounted { mountpoint, pid, .. } = &reply;
    out.done(&format!("the history of {bucket} is mounted at {} (read-only, pid {pid})", mountpoint.display()));
    if args.at_start {
        out.done("it is mounted again whenever the node starts");
    }
    out.hint(&format!("wizefs unmount {bucket}@history"));
    if out.json { out.document(&reply) } else { Ok(()) }
}

/// Mount through a node that stays, and let it remember the mount.
fn mount_at_start(context: &Context, args: &Args, first: &FirstMount) -> Result<()> {
    let bucket = &first.bucket;
    let uri = format!("/v1/buckets/{}", segment(bucket.as_str().as_bytes()));
    // A mistyped name must not start a node.
    context.with_node(|client| client.get::<Checked>(&format!("{uri}/check")))?;
    let mounted = context.with_lasting_node(&args.listen, |client| {
        args.listen.agree(|| client.get("/v1/status"))?;
        ask(client, first, "at_start=true")
    })?;
    print_result(context, &mounted, args.notifypid)?;
    context.out.done(&format!("{bucket} is mounted again whenever the node starts"));
    let root = context.config()?.root;
    if Unit::of(&root).is_none() && autostart::is_on(&root) == Some(false) {
        context.out.hint("wizefs login on starts the node when you log in");
    }
    Ok(())
}

/// The passphrase of an encrypted bucket, unless a node has it unlocked.
fn passphrase(context: &Context, args: &Args, bucket: &BucketName) -> Result<Option<Passphrase>> {
    let config = context.serving_config(&args.listen)?;
    let given = PassArgs { passfile: args.passfile.clone(), extpass: args.extpass.clone() };
    // The key file may be missing, or still on another machine. Then the node decides.
    let is_for_past = args.at.is_some() && args.passfile.is_some();
    if key_file(&config.root, bucket).is_none() && args.extpass.is_none() && !is_for_past {
        return Ok(None);
    }
    // The node waits for the disk of that file.
    if args.wanted_by.is_some() && args.passfile.as_ref().is_some_and(|file| !file.exists()) {
        return Ok(None);
    }
    if !given.is_given()
        && let Some(client) = Client::running(&config)?
    {
        let found: Buckets = client.get("/v1/buckets")?;
        if found.buckets.iter().any(|one| one.origin == *bucket && one.locked == Some(false)) {
            return Ok(None);
        }
    }
    Ok(Some(Passphrase(given.read(&format!("the bucket {bucket}"))?.for_new())))
}

/// A node ends with its last mount, so one that answers right after `umount` may be gone before the next request.
fn retry_if_node_ends(attempt: impl Fn() -> Result<Mounted>) -> Result<Mounted> {
    match attempt() {
        Err(error) if error.kind == Kind::Unreachable => attempt(),
        result => result,
    }
}

/// Mount through the running node. If there is none, start it.
fn mount(context: &Context, args: &Args, first: &FirstMount) -> Result<Mounted> {
    let config = context.serving_config(&args.listen)?;
    let Some(client) = context.running_node(&config)? else {
        return become_node(context, &config, first.clone());
    };

    args.listen.agree(|| client.get("/v1/status"))?;
    ask(&client, first, "")
}

/// Start the node in the background with its first mount.
fn become_node(context: &Context, config: &Config, first: FirstMount) -> Result<Mounted> {
    let since = Instant::now();
    context.warn_of_owner(config);
    let slow = |text: &str| context.out.note(text);
    let ready = background::start(&Root::new(&config.root), &slow, |reporter| {
        exit_code(wizefs_server::run(config, Some(first), &reporter))
    });
    first_reply(context, ready.map_err(|e| quicker(e, since))?)
}

/// The reply of a node that has started with this mount. It comes through no client.
fn first_reply(context: &Context, ready: serde_json::Value) -> Result<Mounted> {
    context.out.hear(api::warnings_in(ready.to_string().as_bytes()));
    serde_json::from_value(ready)
        .map_err(|e| Error::new(Kind::Internal, format!("the node's answer cannot be understood: {e}")))
}

/// Another command became the node first, and may have stopped since. So this one starts again, and asks that node or becomes
/// the next one. If a process holds the root folder without listening, the command has already waited for it.
fn quicker(error: Error, since: Instant) -> Error {
    match error.kind {
        Kind::RootLocked if since.elapsed() < LOCK_PATIENCE => Error::new(Kind::Stopping, error.message),
        _ => error,
    }
}

fn ask(client: &Client, first: &FirstMount, query: &str) -> Result<Mounted> {
    let uri = format!("/v1/buckets/{}/mount?{query}", segment(first.bucket.as_str().as_bytes()));
    client.call(Method::POST, &uri, Some(&first.request))
}

/// Whether the bucket is already mounted there: mount(8) calls us again for lines of fstab that are mounted. After umount(8),
/// the node learns of it a moment later than the kernel, so both are asked.
pub(crate) fn is_there(context: &Context, args: &Args) -> bool {
    let Some(wanted) = args.mountpoint.as_deref().and_then(|place| super::absolute(place).ok()) else { return false };
    if !our_mounts().is_ok_and(|mounts| mounts.contains(&wanted)) {
        return false;
    }
    let Ok(Some(client)) = context.config().and_then(|config| Client::running(&config)) else { return false };
    let is_it = |one: &BucketStatus| {
        let is_mounted = one.state == MountState::Mounted && one.mountpoint.as_ref() == Some(&wanted);
        one.origin.as_str() == args.origin && is_mounted
    };
    client.get::<Buckets>("/v1/buckets").is_ok_and(|found| found.buckets.iter().any(is_it))
}

fn print_result(context: &Context, reply: &Mounted, notify: Option<i32>) -> Result<()> {
    let Mounted { bucket, mountpoint, pid, recovered, moment, own_path, .. } = reply;
    let (name, what) = match moment {
        Some(moment) => {
            (format!("{bucket}@{}", moment.block), format!("{bucket} as it was {}", moment::describe(moment)))
        }
        None => (bucket.to_string(), bucket.to_string()),
    };
    if reply.cleared_stale {
        context.out.warn(&format!("cleared a dead mount of {name}, left by a node that was killed"));
    }
    if *recovered > 0 {
        let names = count(*recovered, "name");
        context.out.warn(&format!(
            "checked {names} left unrecorded at the last stop; wizefs log {bucket} shows what had changed"
        ));
    }

    let how = if reply.read_only { "read-only" } else { "read-write" };
    context.out.done(&format!("{what} is mounted at {} ({how}, pid {pid})", mountpoint.display()));
    if own_path.is_none() {
        context.out.hint(&format!("wizefs unmount {name}"));
    }
    if context.out.json {
        context.out.document(reply)?;
    }
    match notify.and_then(Pid::from_raw) {
        None => Ok(()),
        Some(pid) => kill_process(pid, Signal::USR1)
            .map_err(|e| Error::io(Kind::Failed, format!("cannot notify process {}", pid.as_raw_nonzero()), &e.into())),
    }
}
