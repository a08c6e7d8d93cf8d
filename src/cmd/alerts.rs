//! `wizefs notify` and `wizefs heartbeat`.

use super::Context;
use axum::http::Method;
use clap::builder::NonEmptyStringValueParser;
use wizefs_api::error::Result;
use wizefs_api::quantity::count;
use wizefs_api::{Alerts, AlertsChange, ProblemList};
use wizefs_datadir::config::ListenArgs;

/// Run a command when a problem begins or ends.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
The node runs COMMAND with /bin/sh when a problem begins or ends, and weekly in between. The message is on standard input. \
The variables WIZEFS_PROBLEM_SUMMARY and WIZEFS_PROBLEM_JSON have it as one line and as JSON. Use single quotes around COMMAND, \
and full paths in it.

Examples:
  wizefs notify 'mail -s \"$WIZEFS_PROBLEM_SUMMARY\" admin@example.org'
  wizefs notify 'curl -fsS --data-binary @- https://ntfy.example.org/office'
  wizefs notify --test")]
pub struct NotifyArgs {
    /// The shell command [default: show the current one]
    #[arg(value_name = "COMMAND", value_parser = NonEmptyStringValueParser::new())]
    command: Option<String>,
    /// Run the command now, with a test message
    #[arg(long)]
    test: bool,
    /// Remove the command
    #[arg(long, conflicts_with_all = ["command", "test"])]
    off: bool,
}

/// Ping a monitoring URL while there is no problem.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
The node fetches URL while its list of problems is empty. A monitoring service alerts you when the requests stop, \
so this also reveals a dead server.

Examples:
  wizefs heartbeat https://monitor.example.org/ping/office
  wizefs heartbeat --every 5m")]
pub struct HeartbeatArgs {
    /// The address [default: show the current one]
    #[arg(value_name = "URL", value_parser = NonEmptyStringValueParser::new())]
    url: Option<String>,
    /// The time between two requests, such as 30s, 5m or 1h [default: 1h]
    #[arg(long, value_name = "TIME", value_parser = super::seconds)]
    every: Option<u32>,
    /// Fetch the address now, even if there are problems
    #[arg(long)]
    test: bool,
    /// Remove the address
    #[arg(long, conflicts_with_all = ["url", "every", "test"])]
    off: bool,
}

/// Apply a change, and then test the hook with this name.
fn apply(context: &Context, change: &AlertsChange, test: Option<&str>) -> Result<Alerts> {
    let is_empty = change.notify.is_none() && change.heartbeat.is_none() && change.heartbeat_every.is_none();
    let alerts = context.with_node(|client| match is_empty {
        true => client.get("/v1/alerts"),
        false => client.call(Method::PATCH, "/v1/alerts", Some(change)),
    })?;

    // Only a node that runs can use a hook.
    if [&change.notify, &change.heartbeat].into_iter().flatten().any(|hook| !hook.is_empty()) {
        context.with_lasting_node(&ListenArgs::default(), |_| Ok(()))?;
    }

    let Some(hook) = test else { return Ok(alerts) };
    let tested = context.with_node(|client| client.call(Method::POST, &format!("/v1/alerts/{hook}"), None::<&()>))?;
    context.out.done("the test has succeeded");
    Ok(tested)
}

pub(super) fn notify(context: &Context, args: &NotifyArgs) -> Result<()> {
    let out = &context.out;
    let notify = if args.off { Some(String::new()) } else { args.command.clone() };
    let alerts = apply(context, &AlertsChange { notify, ..AlertsChange::default() }, args.test.then_some("notify"))?;
    if out.json {
        return out.document(&alerts);
    }

    out.id(&format!("notify  {}", alerts.notify.as_deref().unwrap_or("off")))?;
    if args.command.is_some() && !args.test {
        out.hint("try it: wizefs notify --test");
    }
    Ok(())
}

pub(super) fn heartbeat(context: &Context, args: &HeartbeatArgs) -> Result<()> {
    let out = &context.out;
    let heartbeat = if args.off { Some(String::new()) } else { args.url.clone() };
    let change = AlertsChange { heartbeat, heartbeat_every: args.every, notify: None };
    let alerts = apply(context, &change, args.test.then_some("heartbeat"))?;
    if out.json {
        return out.document(&alerts);
    }

    let Some(url) = &alerts.heartbeat else { return out.id("heartbeat  off") };
    out.id(&format!("heartbeat  {url}   every {:#}", jiff::SignedDuration::from_secs(alerts.heartbeat_every.into())))?;
    if let Some(time) = &alerts.last_heartbeat {
        out.id(&format!("last       {}", out.time(time)))?;
    }

    let list: ProblemList = context.with_node(|client| client.get("/v1/problems"))?;
    if !list.problems.is_empty() {
        out.warn(&format!(
            "no heartbeat arrives now, because the node has {}",
            count(list.problems.len() as u64, "problem")
        ));
        out.hint("wizefs problems");
    }
    Ok(())
}
