//! `wizefs stop`.

use super::Context;
use crate::client::Client;
use axum::http::Method;
use serde_json::{Value, json};
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_datadir::config::Config;
use wizefs_datadir::root::{Root, RootLock, container};

/// Stop the running node, and unmount its buckets.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
Changes are recorded first. Folders in use are detached.

Examples:
  wizefs stop")]
pub struct Args {}

/// Ask the node to stop, and wait until it has.
///
/// # Errors
/// [`Kind::Unreachable`] if none is running, [`Kind::Busy`] if it does not stop within 10 s, [`Kind::Failed`] if it has
/// left a mount or changes that are not recorded.
pub(crate) fn run(context: &Context, _args: &Args) -> Result<()> {
    let config = context.config()?;
    if !end_node(&config)? {
        return Err(Error::new(Kind::Unreachable, "no node is running"));
    }
    super::offsite::warn_if_unsent(context);
    if let Ok(why) = std::fs::read(Root::new(&config.root).stop_failure()) {
        let why = if why.is_empty() { "see node.log".into() } else { String::from_utf8_lossy(&why) };
        let error = Error::new(Kind::Failed, format!("the node has stopped, but could not finish its work: {why}"));
        return Err(error.hint("remove the cause, and then run wizefs sync"));
    }
    if context.out.json {
        return context.out.document(&json!({"v": api::V, "stopped": true}));
    }
    context.out.done("the node has stopped");
    if container::has(&Root::new(&config.root)) {
        context.out.hint("the container starts it again; to end both: docker stop");
    }
    Ok(())
}

/// End the node, whatever its version is. Returns whether there was one.
pub(super) fn end_node(config: &Config) -> Result<bool> {
    let Some(client) = running(config)?.map(Client::for_any_version) else { return Ok(false) };
    match client.call::<Value>(Method::POST, "/v1/stop", None::<&()>) {
        Ok(_) => {}
        Err(e) if e.kind == Kind::Stopping => {}
        Err(e) => return Err(e),
    }
    client.wait_for_end().map(|()| true)
}

/// The running node. If one is just starting or stopping, it holds the lock but does not listen, so wait for it.
fn running(config: &Config) -> Result<Option<Client>> {
    if let Some(client) = Client::running(config)? {
        return Ok(Some(client));
    }
    let mut found = None;
    let lock = RootLock::wait(&Root::new(&config.root), || {
        found = Client::running(config).transpose();
        found.is_none()
    });
    match lock {
        Err(e) if found.is_none() && e.kind == Kind::RootLocked => Err(e),
        _ => found.transpose(),
    }
}
