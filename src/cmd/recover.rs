//! `wizefs recover`.

use super::Context;
use super::confirm::{Effect, confirm};
use axum::http::Method;
use wizefs_api::error::Result;
use wizefs_api::{NodeList, Recovered, StakeReply, Status};

/// Continue alone after most machines are permanently lost.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
Nothing becomes final while a majority of the machines is away. If they never come back, choose the remaining machine \
with the highest block, and run this there. The others are then no longer nodes of the cluster, and the ledger shows \
this step forever. Invite new ones afterwards.

Examples:
  wizefs recover
  wizefs recover --yes                    without a question")]
pub struct Args {
    /// Do not ask for confirmation (without a terminal, wizefs never asks)
    #[arg(short, long)]
    yes: bool,
    /// Go on although a reachable machine has later blocks
    #[arg(long, conflicts_with = "vote")]
    force: bool,
    /// Under stake: give up nobody, but let this machine vote although its data directory is a copy. If it has forgotten a vote,
    /// it may lose its stake
    #[arg(long)]
    vote: bool,
}

/// Ask for confirmation on a terminal, then continue alone.
///
/// # Errors
/// As `Cluster::recover`.
pub(crate) fn run(context: &Context, args: &Args) -> Result<()> {
    if args.vote {
        return vote_again(context, args);
    }
    say_age(context)?;
    confirm(&context.out, Effect::Change, args.yes, || {
        let list: NodeList = context.with_node(|client| client.get("/v1/nodes"))?;
        let others: Vec<_> = list.nodes.iter().filter(|node| !node.own).map(|node| node.name.as_str()).collect();
        Ok(Some(format!("give up {} for good?", others.join(", "))))
    })?;
    let uri = format!("/v1/nodes/recover?force={}", args.force);
    let done: Recovered = context.with_node(|client| client.call(Method::POST, &uri, None::<&()>))?;
    if context.out.json {
        return context.out.document(&done);
    }

    context.out.done(&format!(
        "this machine continues alone from block {} on, without {}",
        done.height,
        done.given_up.join(", ")
    ));
    context.out.hint("to continue with the buckets of a lost machine: wizefs hand ORIGIN NODE --force");
    Ok(())
}

/// A laptop may have slept for days.
fn say_age(context: &Context) -> Result<()> {
    let Status { ledger, .. } = context.with_node(|client| client.get("/v1/status"))?;
    if let Some(time) = ledger.head_time {
        let (height, time) = (ledger.height, context.out.time(&time));
        context.out.caption(&format!("the history on this machine ends with block {height} ({time})"));
    }
    Ok(())
}

fn vote_again(context: &Context, args: &Args) -> Result<()> {
    let question = "vote again? If the original of this root folder still runs, the stake of this machine burns";
    confirm(&context.out, Effect::Change, args.yes, || Ok(Some(question.to_owned())))?;
    let reply: StakeReply = context.with_node(|client| client.call(Method::POST, "/v1/stake/vote", None::<&()>))?;
    context.out.done("this machine votes again");
    if context.out.json { context.out.document(&reply) } else { Ok(()) }
}
