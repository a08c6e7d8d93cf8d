//! `wizefs unmount`.

use super::{Context, complete};
use crate::api::{Settings, Unmounted};
use crate::client::{Client, segment};
use crate::error::{Error, Kind, Result};
use crate::name::BucketName;
use axum::http::Method;
use clap_complete::engine::ArgValueCompleter;

/// Unmount a bucket, and wait until everything is recorded.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
If programs use the folder, the command fails with exit code 13 and names them.

Examples:
  wizefs unmount docs
  wizefs unmount docs --lazy              detach it now; it ends when its last program ends
  wizefs unmount docs --not-at-start      and do not mount it when the node starts")]
pub struct Args {
    /// The bucket
    #[arg(value_name = "ORIGIN", add = ArgValueCompleter::new(complete::buckets))]
    origin: String,
    /// Detach it even if programs use it; it ends when the last of them ends
    #[arg(long)]
    lazy: bool,
    /// Do not mount it when the node starts
    #[arg(long)]
    not_at_start: bool,
}

/// Unmount. If that was the last mount of the node, wait until the node has stopped.
///
/// # Errors
/// As `Node::unmount`.
pub fn run(context: &Context, args: &Args) -> Result<()> {
    let name = BucketName::new(&args.origin)?;
    let (settings, unmounted) = context.with_node(|client| {
        let settings: Settings = client.get("/v1/settings")?;
        Ok((settings, unmount(client, &name, &format!("lazy={}&not_at_start={}", args.lazy, args.not_at_start))?))
    })?;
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

/// Send the request. If that was the last mount of the node, wait until the node has stopped.
pub(super) fn unmount(client: &Client, name: &BucketName, query: &str) -> Result<Unmounted> {
    let uri = format!("/v1/buckets/{}/unmount?{query}", segment(name.as_str().as_bytes()));
    let unmounted: Unmounted = client.call(Method::POST, &uri, None::<&()>)?;
    if unmounted.node_ends && !unmounted.detached {
        client.wait_for_end().map_err(|e| match e.kind {
            Kind::Busy => Error::new(Kind::Busy, format!("{name} is unmounted, but {e}")),
            _ => e,
        })?;
    }
    Ok(unmounted)
}
