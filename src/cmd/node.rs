//! `wizefs node`.

use super::Context;
use crate::client::Client;
use axum::http::Method;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::{NotRecordingReason, Status, Trace, TraceRequest};
use wizefs_datadir::config::{Config, ListenArgs};
use wizefs_datadir::root::{Root, RootLock};
use wizefs_datadir::service::Unit;
use wizefs_monitoring::failed_start;
use wizefs_server::background::{self, Reporter, exit_code};
use wizefs_server::trace;

/// Run the node without a mount, until it is stopped.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
Examples:
  wizefs node                             in the background, until wizefs stop
  wizefs node --fg --listen 127.0.0.1:0   in the foreground, on any free port; Ctrl-C stops it")]
pub struct Args {
    /// Stay in the foreground
    #[arg(short, long)]
    fg: bool,
    /// Log level: info, debug, or info,wizefs_fs=trace; also changes that of a running node
    #[arg(long, value_name = "FILTER")]
    trace: Option<String>,
    #[command(flatten)]
    listen: ListenArgs,
}

impl Args {
    /// Whether the node stays in the foreground.
    pub(crate) fn is_foreground(&self) -> bool {
        self.fg
    }
}

/// Start the node, and print its addresses.
///
/// # Errors
/// [`Kind::RootLocked`] if a node is already running; as `server::run`.
pub(crate) fn run(context: &Context, args: &Args) -> Result<u8> {
    let config = context.serving_config(&args.listen).inspect_err(|error| announce_bad_settings(context, error))?;
    if let Some(client) = Client::running(&config)? {
        args.listen.agree(|| client.get("/v1/status"))?;
        return match &args.trace {
            Some(filter) => set_trace(context, &client, filter).map(|()| 0),
            None => Err(wizefs_server::already_running(&config)),
        };
    }
    if args.fg {
        Unit::require_inside(&config.root)?;
    } else if Unit::of(&config.root).is_some()
        && let Some(client) = context.running_node(&config)?
    {
        return after_start_of_unit(context, args, &client).map(|()| 0);
    }
    if let Some(filter) = &args.trace {
        trace::set_filter(filter)?;
    }
    context.warn_of_owner(&config);
    if !args.fg {
        let (root, slow) = (Root::new(&config.root), |text: &str| context.out.note(text));
        let ready =
            background::start(&root, &slow, |reporter| exit_code(wizefs_server::run(&config, None, &reporter)))?;
        return print_result(context, ready).map(|()| 0);
    }
    let (out, for_printing) = (context.out, context.clone());
    let reporter = Reporter::foreground(move |ready| {
        if let Err(e) = print_result(&for_printing, ready) {
            out.error(&e);
        }
    });
    super::ended(context, wizefs_server::run(&config, None, &reporter)?)
}

/// A running node reports its settings itself.
fn announce_bad_settings(context: &Context, error: &Error) {
    // Without a root folder, there is nobody to notify.
    let Ok(path) = Config::root_for(context.global.root.as_deref()) else { return };
    let root = Root::new(&path);
    if error.kind != Kind::Usage
        && let Ok(Some(_lock)) = RootLock::take(&root)
    {
        failed_start::announce(&root, error);
    }
}

/// The unit does not get the options of this command.
fn after_start_of_unit(context: &Context, args: &Args, client: &Client) -> Result<()> {
    args.listen.agree(|| client.get("/v1/status")).map_err(|error| {
        let error = Error::new(Kind::Usage, format!("this node runs as a systemd unit: {error}"));
        error.hint("put the option into node.conf, and restart the unit")
    })?;

    match &args.trace {
        Some(filter) => set_trace(context, client, filter),
        None => print_result(context, client.get("/v1/status")?),
    }
}

fn set_trace(context: &Context, client: &Client, filter: &str) -> Result<()> {
    let set: Trace = client.call(Method::PUT, "/v1/trace", Some(&TraceRequest { filter: filter.to_owned() }))?;
    context.out.done(&format!("log level of the node: {}", set.filter));
    if context.out.json { context.out.document(&set) } else { Ok(()) }
}

fn print_result(context: &Context, ready: serde_json::Value) -> Result<()> {
    let reply: Status = serde_json::from_value(ready)
        .map_err(|e| Error::new(Kind::Internal, format!("the node's answer cannot be understood: {e}")))?;
    if context.out.json {
        return context.out.document(&reply);
    }
    let Status { node, not_recording, .. } = reply;
    let pid = node.pid.unwrap_or_default();
    let rest = node.rest.as_deref().unwrap_or("off");
    let grpc = node.grpc.as_deref().unwrap_or("off");
    context.out.done(&format!("the node runs (pid {pid}, REST {rest}, gRPC {grpc})"));
    if let Some(fingerprint) = &node.tls {
        context.out.done(&format!("its certificate has the SHA-256 fingerprint {fingerprint}"));
    }
    for stopped in not_recording.iter().filter(|one| one.reason != NotRecordingReason::Unmounted) {
        context.out.alert(&stopped.to_string());
        stopped.hint.iter().for_each(|hint| context.out.hint(hint));
    }
    context.out.hint("wizefs stop");
    Ok(())
}
