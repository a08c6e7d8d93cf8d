//! `wizefs unmount`.

use super::meant::{self, ForPart};
use super::{Context, complete};
use crate::client::Client;
use axum::http::Method;
use clap_complete::engine::ArgValueCompleter;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_api::url::segment;
use wizefs_api::when::BLOCK_PREFIX;
use wizefs_api::{PastMount, PastMountList, Settings, Unmounted};
use wizefs_datadir::root::{Root, RootLock};
use wizefs_storage::mounts::notes::MountNotes;

/// Unmount a bucket, and wait until everything is recorded.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
If programs use the folder, the command lists them and exits with code 13.

Examples:
  wizefs unmount docs
  wizefs unmount docs@815                 a mount of the past
  wizefs unmount docs@history             the folders of its snapshots
  wizefs unmount docs --lazy              detach it now; it ends when its last program ends
  wizefs unmount docs --not-at-start      and do not mount it when the node starts")]
pub struct Args {
    /// The bucket, or BUCKET@BLOCK or BUCKET@history for a mount of its past
    #[arg(value_name = "BUCKET", add = ArgValueCompleter::new(complete::buckets))]
    origin: String,
    /// Detach it even if programs use it; it ends when the last of them ends
    #[arg(long)]
    lazy: bool,
    /// Do not mount it when the node starts
    #[arg(long)]
    not_at_start: bool,
    /// Set by wizefs@.service
    #[arg(long, hide = true)]
    for_unit: bool,
}

/// Unmount. If that was the last mount of the node, wait until the node has stopped.
///
/// # Errors
/// As `Mounts::unmount`.
pub(crate) fn run(context: &Context, args: &Args) -> Result<()> {
    if let Some((name, block)) = args.origin.split_once('@') {
        return unmount_past(context, args, &BucketName::new(name)?, block);
    }
    let name = meant::bucket(context, &args.origin, ForPart::WholeBucket)?;
    if args.for_unit {
        return unmount_for_unit(context, args, &name);
    }
    let (settings, unmounted, past) = context.with_node(|client| {
        let settings: Settings = client.get("/v1/settings")?;
        // This is only for hints. `--not-at-start` must also work for a bucket that is gone.
        let list: Option<PastMountList> = client.get(&format!("/v1/buckets/{name}/mounts")).ok();
        let (past, history) = list.map(|list| (list.mounts, list.history)).unwrap_or_default();
        let unmounted = unmount(client, &name, &format!("lazy={}&not_at_start={}", args.lazy, args.not_at_start));
        let other = past.first().map(|mount| mount.block.to_string()).or(history.map(|_| "history".to_owned()));
        let unmounted = unmounted.map_err(|error| match other {
            Some(other) if error.kind == Kind::NotMounted => {
                error.hint(format!("only its past is mounted: wizefs unmount {name}@{other}"))
            }
            _ => error,
        })?;
        Ok((settings, unmounted, past))
    })?;
    if unmounted.node_ends && !unmounted.detached {
        super::offsite::warn_if_unsent(context);
    }
    for PastMount { block, mountpoint } in past {
        context.out.warn(&format!("{name}@{block} is still mounted at {mountpoint}"));
    }
    if context.out.json {
        return context.out.document(&unmounted);
    }
    let place = unmounted.mountpoint.display();
    context.out.done(&match unmounted.detached {
        _ if unmounted.mountpoint.as_os_str().is_empty() => format!("{name} is not mounted"),
        false => format!("{name} is unmounted from {place}"),
        true => format!("{name} is detached from {place}"),
    });
    if args.not_at_start {
        context.out.done(&format!("{name} is not mounted when the node starts"));
    } else if settings.mount.contains(&name) {
        context
            .out
            .hint(&format!("the next start mounts it again, unless you run: wizefs unmount {name} --not-at-start"));
    }
    if unmounted.detached && !args.lazy {
        context.out.hint(
            "it is mounted elsewhere too, by mount --bind or in another namespace, and works there until that is unmounted",
        );
    }
    Ok(())
}

/// After a crash, the dead mount keeps programs out of the bare folder until the next node replaces it.
fn unmount_for_unit(context: &Context, args: &Args, name: &BucketName) -> Result<()> {
    let config = context.config()?;
    // systemd runs this before it restarts the node, also after an upgrade.
    let Some(client) = Client::running(&config)?.map(Client::for_any_version) else {
        let root = Root::new(&config.root);
        if let Some(lock) = RootLock::take(&root)? {
            wizefs_storage::migrations::migrate_files(&root, &lock)?;
            MountNotes::open(&root).forget(name);
        }
        return Ok(());
    };

    match unmount(&client, name, &format!("lazy={}&for_unit=true", args.lazy)) {
        Err(error) if matches!(error.kind, Kind::NotMounted | Kind::BucketUnknown | Kind::Stopping) => Ok(()),
        unmounted => unmounted.map(drop),
    }
}

/// Unmount `ORIGIN@BLOCK` or `ORIGIN@history`.
fn unmount_past(context: &Context, args: &Args, bucket: &BucketName, block: &str) -> Result<()> {
    let uri = match block.trim_start_matches(BLOCK_PREFIX).parse::<u64>() {
        Ok(block) => format!("/v1/buckets/{bucket}/mounts/{block}?lazy={}", args.lazy),
        Err(_) if block == "history" => {
            format!("/v1/buckets/{bucket}/history?lazy={}&not_at_start={}", args.lazy, args.not_at_start)
        }
        Err(_) => {
            let error =
                Error::new(Kind::Usage, "a mount of the past is named ORIGIN@BLOCK, with the number of its block");
            return Err(error.hint(format!("wizefs bucket versions {bucket} shows the mounts")));
        }
    };
    let unmounted = context.with_node(|client| request(client, Method::DELETE, &uri))?;
    let how = if unmounted.detached { "detached" } else { "unmounted" };
    context.out.done(&match unmounted.mountpoint.as_os_str().is_empty() {
        true => format!("{bucket}@{block} is not mounted"),
        false => format!("{bucket}@{block} is {how} from {}", unmounted.mountpoint.display()),
    });
    if context.out.json { context.out.document(&unmounted) } else { Ok(()) }
}

/// Send the request. If that was the last mount of the node, wait until the node has stopped.
pub(super) fn unmount(client: &Client, name: &BucketName, query: &str) -> Result<Unmounted> {
    let uri = format!("/v1/buckets/{}/unmount?{query}", segment(name.as_str().as_bytes()));
    request(client, Method::POST, &uri)
}

fn request(client: &Client, method: Method, uri: &str) -> Result<Unmounted> {
    let unmounted: Unmounted = client.call(method, uri, None::<&()>)?;
    if unmounted.node_ends && !unmounted.detached {
        client.wait_for_end().map_err(|e| match e.kind {
            Kind::Busy => Error::new(Kind::Busy, format!("{} is unmounted, but {e}", unmounted.bucket)),
            _ => e,
        })?;
    }
    Ok(unmounted)
}
