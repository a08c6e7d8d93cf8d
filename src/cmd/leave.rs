//! `wizefs leave`.

use super::Context;
use super::confirm::{Effect, confirm};
use axum::http::Method;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::url::segment;
use wizefs_api::{Buckets, LeftNode, LeftShard, NodeList, Status};

/// Remove this machine, or another one, from the cluster.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
The others continue without it. On a machine that left, buckets and history can be read, but not changed.

Examples:
  wizefs leave                            this machine
  wizefs leave lab --yes                  a machine that is gone, without a question
  wizefs leave --shard                    this ledger is anchored no more
  wizefs leave --shard lab                the same for a shard of this main chain")]
pub struct Args {
    /// Name of a node, as wizefs nodes shows it [default: this one]
    #[arg(value_name = "NODE")]
    node: Option<String>,
    /// End the anchoring of this shard, or of the shard NODE. Its ledger and its proofs stay valid
    #[arg(long)]
    shard: bool,
    /// Do not ask for confirmation (without a terminal, wizefs never asks)
    #[arg(short, long)]
    yes: bool,
    /// Go on although the others lose their majority, or files or versions that only this node has
    #[arg(long, conflicts_with = "shard")]
    force: bool,
}

/// Ask for confirmation on a terminal, then leave.
///
/// # Errors
/// As `Cluster::remove_node`.
pub(crate) fn run(context: &Context, args: &Args) -> Result<()> {
    if args.shard {
        return end_shard(context, args);
    }
    let (list, buckets) = context
        .with_node(|client| Ok((client.get::<NodeList>("/v1/nodes")?, client.get::<Buckets>("/v1/buckets")?)))?;
    let own = list.nodes.iter().find(|node| node.own).map(|node| node.name.clone());
    let name = args
        .node
        .clone()
        .or_else(|| own.clone())
        .ok_or_else(|| Error::new(Kind::Refused, "only this machine keeps its history, so it cannot leave"))?;
    let names: Vec<String> = buckets.buckets.iter().map(|bucket| bucket.origin.to_string()).collect();
    let question = match own.as_ref() == Some(&name) && !names.is_empty() {
        true => format!("leave? {} can then be read here, but no longer changed", names.join(", ")),
        false => format!("remove {name} from the chain?"),
    };
    confirm(&context.out, Effect::Change, args.yes, || Ok(Some(question)))?;
    let uri = format!("/v1/nodes/{}?force={}", segment(name.as_bytes()), args.force);
    let left: LeftNode = context.with_node(|client| client.call(Method::DELETE, &uri, None::<&()>))?;
    if context.out.json {
        return context.out.document(&left);
    }

    match left.own {
        true => context.out.done("this machine is no longer a node of the chain"),
        false => context.out.done(&format!("{} is no longer a node of the chain", left.name)),
    }
    if left.own && !names.is_empty() {
        context.out.hint(
            "to continue with its files in a root without the others: wizefs --root DIR create NAME --from FOLDER",
        );
    }
    Ok(())
}

fn end_shard(context: &Context, args: &Args) -> Result<()> {
    let own = context.with_node(|client| client.get::<Status>("/v1/status"))?.shard.map(|shard| shard.name);
    let other = args.node.as_ref().filter(|name| own.as_ref() != Some(name));
    let question = format!("end the anchoring of {}?", other.map_or("this history", String::as_str));
    confirm(&context.out, Effect::Change, args.yes, || Ok(Some(question)))?;
    let uri = other.map_or_else(|| "/v1/main".to_owned(), |name| format!("/v1/shards/{}", segment(name.as_bytes())));
    let left: LeftShard = context.with_node(|client| client.call(Method::DELETE, &uri, None::<&()>))?;
    if context.out.json {
        return context.out.document(&left);
    }
    context.out.done(&format!("{} gets no more anchors; the proofs that it has made stay valid", left.name));
    if left.own {
        context.out.warn("new proofs have no anchor, so the policy of the main chain refuses them");
    }
    Ok(())
}
