//! `wizefs nodes`.

use super::{Context, stake};
use crate::terminal::Table;
use axum::http::Method;
use wizefs_api::error::Result;
use wizefs_api::url::segment;
use wizefs_api::{
    AddressReply, AddressRequest, CopyList, CopyState, NodeLine, NodeList, NodePolicy, NodeRole, RoamingRequest,
};

/// List the machines of the cluster.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
The master merges what all nodes record into blocks. A block is final when a majority of the nodes with a vote has it. \
COPIES says how many copies of other machines' buckets are complete. Under stake there is no master: STAKE is the weight of \
a vote, and TODAY what the machine has used of its daily allowance.

Examples:
  wizefs nodes
  wizefs nodes --json                     for programs
  wizefs nodes lab --at lab.example       lab has a new address, or a name that outlasts its address
  wizefs nodes laptop --roaming           it sleeps or travels, so nothing waits for it
  wizefs nodes --policy > keys            for verify --policy: proofs need a majority of these machines")]
#[command(group = clap::ArgGroup::new("change").multiple(true).requires("node").conflicts_with("policy"))]
pub struct Args {
    /// The machine that --at, --roaming or --always-on is about
    #[arg(value_name = "NODE", requires = "change")]
    node: Option<String>,
    /// Tell all machines where they reach NODE: HOST or HOST:PORT
    #[arg(long, value_name = "HOST", group = "change")]
    at: Option<String>,
    /// NODE comes and goes. It has no vote while another machine is always on, and may be away for 14 days
    #[arg(long, group = "change")]
    roaming: bool,
    /// NODE is expected to answer at all times, which is the default
    #[arg(long, group = "change", conflicts_with = "roaming")]
    always_on: bool,
    /// Print the keys of the machines, for wizefs verify --policy
    #[arg(long)]
    policy: bool,
    /// Under stake, print a policy for other C2SP tools in place of the stake key
    #[arg(long, requires = "policy")]
    c2sp: bool,
}

/// Get the nodes, and print a table.
///
/// # Errors
/// No node answers.
pub(crate) fn run(context: &Context, args: &Args) -> Result<()> {
    if args.policy {
        let uri = if args.c2sp { "/v1/nodes/policy?c2sp=true" } else { "/v1/nodes/policy" };
        let found: NodePolicy = context.with_node(|client| client.get(uri))?;
        return if context.out.json { context.out.document(&found) } else { context.out.raw(found.policy.as_bytes()) };
    }
    if let Some((name, at)) = args.node.as_ref().zip(args.at.as_ref()) {
        add_address(context, name, at)?;
    }
    let list: NodeList = context.with_node(|client| match &args.node {
        Some(name) if args.roaming || args.always_on => {
            let uri = format!("/v1/nodes/{}/roaming", segment(name.as_bytes()));
            client.call(Method::PUT, &uri, Some(&RoamingRequest { roaming: args.roaming }))
        }
        _ => client.get("/v1/nodes"),
    })?;
    let out = &context.out;
    if out.json {
        return out.document(&list);
    }
    if list.nodes.is_empty() {
        out.hint("only this machine keeps the history; wizefs invite adds another one");
        return Ok(());
    }
    let copies: CopyList = context.with_node(|client| client.get("/v1/nodes/copies"))?;
    let staked = stake::if_staked(context)?;
    let numbers = &["BLOCK", "BEHIND", "COPIES", "STAKE", "TODAY"][..if staked.is_some() { 5 } else { 3 }];
    let heads = [&["NODE", "ROLE", "STATE"], numbers, &["ADDRESS"]].concat();
    let mut table = Table::new(&heads, &[false, false, false, true, true, true, true, true][..heads.len() - 1]);
    for node in &list.nodes {
        let number = |number: Option<u64>| number.map_or_else(|| out.dash().to_owned(), |number| number.to_string());
        let mut cells = vec![
            node.name.clone(),
            if node.roaming && node.role == NodeRole::Follower { "roaming" } else { node.role.as_str() }.to_owned(),
            state(node).to_owned(),
            number(node.height),
            number(node.behind),
            copies_on(node, &copies).unwrap_or_else(|| out.dash().to_owned()),
        ];
        if let Some(reply) = &staked {
            cells.extend(stake::cells(out, reply, &node.name));
        }
        cells.push(node.address.clone().unwrap_or_else(|| out.dash().to_owned()));
        table.row(out, cells)?;
    }
    table.flush(out)?;
    staked.inspect(|reply| stake::say_tolerance(out, reply));
    stake::alert_about_cluster(context)
}

fn add_address(context: &Context, name: &str, at: &str) -> Result<()> {
    let uri = format!("/v1/nodes/{}/addresses", segment(name.as_bytes()));
    let request = AddressRequest { at: at.to_owned() };
    let reply: AddressReply = context.with_node(|client| client.call(Method::POST, &uri, Some(&request)))?;
    if let Some(problem) = reply.problem {
        context.out.alert(&format!("{name} does not answer at {at} now, but the address is saved: {problem}"));
    }
    Ok(())
}

/// Say how many of the copies that a node keeps for the others are complete. `None` if it keeps none, or is away.
fn copies_on(node: &NodeLine, list: &CopyList) -> Option<String> {
    let kept = list.buckets.iter().flat_map(|bucket| &bucket.copies).filter(|copy| copy.node == node.name);
    let (all, complete) = (kept.clone().count(), kept.filter(|copy| copy.state == CopyState::Complete).count());
    (node.reachable && all > 0).then(|| format!("{complete}/{all}"))
}

fn state(node: &NodeLine) -> &'static str {
    match (node.own, node.reachable) {
        (true, _) => "this one",
        (false, true) => "reachable",
        (false, false) => "away",
    }
}
