//! `wizefs stake`.

use super::Context;
use super::confirm::{Effect, confirm};
use crate::terminal::{Table, Terminal};
use axum::http::Method;
use wizefs_api::error::Result;
use wizefs_api::quantity::{count, size};
use wizefs_api::{NewStake, RequestList, StakeReply};
use wizefs_ledger::stake::MIN_VOTERS;

/// Lock coins for a vote, give that vote up, or show the stake of all machines.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
Machines that do not trust one another vote on each block by stake. To begin, at least four machines lock coins, and all of them \
agree. That cannot be undone. Later, locked coins count when more than two thirds of the stake agree.

Examples:
  wizefs stake
  wizefs send default lab 1000            on the machine that has the coins
  wizefs stake 1000                       on lab; then wizefs agree, on all machines
  wizefs stake --back                     the coins return after 21 days")]
pub struct Args {
    /// The coins to lock, besides those that are locked already
    #[arg(value_name = "AMOUNT", value_parser = clap::value_parser!(u64).range(1..))]
    amount: Option<u64>,
    /// Give up the vote of this machine at once
    #[arg(long, conflicts_with = "amount")]
    back: bool,
    /// Do not ask for confirmation (without a terminal, wizefs never asks)
    #[arg(short, long)]
    yes: bool,
    /// With --back: go on although the remaining voters have no quorum
    #[arg(long, requires = "back")]
    force: bool,
}

pub(super) fn run(context: &Context, args: &Args) -> Result<()> {
    let out = &context.out;
    let question = "give up the vote of this machine? Only the others can give it back";
    confirm(out, Effect::Change, args.yes, || Ok(args.back.then(|| question.to_owned())))?;
    let reply: StakeReply = context.with_node(|client| match args.amount {
        Some(amount) => client.call(Method::POST, "/v1/stake", Some(&NewStake { amount })),
        None if args.back => {
            let uri = format!("/v1/stake?force={}", args.force);
            client.call(Method::DELETE, &uri, None::<&()>)
        }
        None => client.get("/v1/stake?newest=true"),
    })?;
    match reply.nodes.iter().find(|node| node.own) {
        _ if out.json => out.document(&reply),
        Some(own) if args.back => {
            let when = own.returns.as_deref().map(|time| format!("its coins return on {}", &time[..10]));
            out.done(&format!("this machine has no vote, and {}", when.as_deref().unwrap_or("its coins are free")));
            Ok(())
        }
        Some(own) if args.amount.is_some() => {
            out.done(&format!("{} has locked {}", own.name, count(own.locked, "coin")));
            advise(context, &reply)
        }
        _ => show(context, &reply),
    }
}

fn show(context: &Context, reply: &StakeReply) -> Result<()> {
    let out = &context.out;
    if reply.nodes.is_empty() {
        out.hint("only this machine keeps the history; wizefs invite adds another one");
        return Ok(());
    }
    let mut table = Table::new(&["NODE", "STAKE", "LOCKED", "TODAY", "RETURNS"], &[false, true, true, true]);
    for node in &reply.nodes {
        let [stake, today] = cells(out, reply, &node.name);
        let returns = node.returns.as_deref().map_or(out.dash(), |time| &time[..10]).to_owned();
        table.row(out, vec![node.name.clone(), stake, node.locked.to_string(), today, returns])?;
    }
    table.flush(out)?;
    if let Some(key) = &reply.key {
        out.line("")?;
        out.line(&format!("allowance  {} a day for each machine", size(reply.allowance)))?;
        out.line(&format!("stake key  {key}"))?;
    }
    say_tolerance(out, reply);
    alert_about_cluster(context)?;
    advise(context, reply)
}

/// The weight of a node, and what it has used of its allowance today.
pub(super) fn cells(out: &Terminal, reply: &StakeReply, name: &str) -> [String; 2] {
    let node = reply.nodes.iter().find(|node| node.name == name && reply.is_staked);
    node.map_or_else(|| [out.dash(); 2].map(str::to_owned), |node| [node.weight.to_string(), size(node.today)])
}

/// The stake of the machines, if they vote by it.
pub(super) fn if_staked(context: &Context) -> Result<Option<StakeReply>> {
    let reply: StakeReply = context.with_node(|client| client.get("/v1/stake"))?;
    Ok(reply.is_staked.then_some(reply))
}

/// What the voters withstand.
pub(super) fn tolerance(reply: &StakeReply) -> String {
    let rule = "blocks need more than two thirds of the stake";
    match reply.may_fail {
        0 => format!("{rule}: every voter must sign, so any one of them can stop the chain"),
        1 => format!("{rule}: any one machine may fail or lie"),
        number => format!("{rule}: any {number} machines may fail or lie"),
    }
}

pub(super) fn say_tolerance(out: &Terminal, reply: &StakeReply) {
    match reply.may_fail {
        _ if !reply.is_staked => {}
        0 => out.alert(&tolerance(reply)),
        _ => out.caption(&tolerance(reply)),
    }
}

/// Print the problems of the machines.
pub(super) fn alert_about_cluster(context: &Context) -> Result<()> {
    let status = context.with_node(|client| client.get("/v1/status"))?;
    super::problems::alert_about(&context.out, &status, &["cluster", "ledger"]);
    Ok(())
}

/// Say what comes next.
fn advise(context: &Context, reply: &StakeReply) -> Result<()> {
    let candidates = reply.nodes.iter().filter(|node| node.may_vote);
    let lacking: Vec<&str> = candidates.clone().filter(|node| node.locked == 0).map(|it| it.name.as_str()).collect();
    let list: RequestList = context.with_node(|client| client.get("/v1/requests"))?;
    if !list.requests.is_empty() {
        context.out.hint("wizefs agree lists the open requests");
    } else if !reply.is_staked && candidates.count() < MIN_VOTERS {
        context.out.hint("voting by stake begins with at least four machines: wizefs invite");
    } else if !reply.is_staked && !lacking.is_empty() {
        context.out.hint(&format!("on {}: wizefs stake AMOUNT", lacking.join(", ")));
    }
    Ok(())
}
