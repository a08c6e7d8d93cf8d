//! `wizefs shards`, and what other commands print about a shard.

use super::{Context, complete};
use crate::client::Client;
use crate::terminal::{Table, Terminal};
use axum::http::Method;
use clap_complete::engine::ArgValueCompleter;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_api::quantity::count;
use wizefs_api::{NodePolicy, ShardLine, ShardList, ShardStatus, ShowBuckets};

/// List the histories that one main chain vouches for.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
A shard keeps its own ledger, and its main chain records from time to time how far that has grown. Such a record is an anchor. \
wizefs invite --shard adds a shard. No name of a bucket leaves a shard unless --show names it.

Examples:
  wizefs shards
  wizefs shards maps                      those that show a bucket of this name
  wizefs shards --policy > keys           for verify --policy: checks the proofs of all shards, also of later ones
  wizefs shards --show maps --at https://maps.example/     others can then run: wizefs follow SHARD:maps
  wizefs shards --show                    show nothing any more")]
pub struct Args {
    /// List only the shards that show this bucket
    #[arg(value_name = "BUCKET", conflicts_with_all = ["policy", "show"])]
    bucket: Option<String>,
    /// Print the key of the main chain, for wizefs verify --policy
    #[arg(long, conflicts_with = "show")]
    policy: bool,
    /// Put the names of these buckets into the list, in place of those before. The main chain keeps them for ever
    #[arg(long, value_name = "BUCKET", num_args = 0.., add = ArgValueCompleter::new(complete::buckets))]
    show: Option<Vec<String>>,
    /// Where these buckets are published
    #[arg(long, value_name = "URL", requires = "show")]
    at: Option<String>,
}

pub(super) fn run(context: &Context, args: &Args) -> Result<()> {
    let out = &context.out;
    if args.policy {
        let found: NodePolicy = context.with_node(|client| client.get("/v1/main/policy"))?;
        return if out.json { out.document(&found) } else { out.raw(found.policy.as_bytes()) };
    }
    let mut list: ShardList = match &args.show {
        Some(names) => {
            let buckets = names.iter().map(|name| BucketName::new(name)).collect::<Result<_>>()?;
            let request = ShowBuckets { buckets, url: args.at.clone() };
            context.with_node(|client| client.call(Method::PUT, "/v1/main/buckets", Some(&request)))?
        }
        None => context.with_node(|client| client.get("/v1/shards"))?,
    };
    if let Some(wanted) = &args.bucket {
        list.shards.retain(|shard| shard.buckets.iter().any(|bucket| bucket.name.eq_ignore_ascii_case(wanted)));
    }
    match &args.bucket {
        _ if out.json => return out.document(&list),
        _ if !list.shards.is_empty() => return table(out, &list.shards),
        Some(wanted) => out.hint(&format!("no shard shows a bucket {wanted}")),
        None => out.hint("there are no shards; wizefs invite --shard adds one"),
    }
    Ok(())
}

fn table(out: &Terminal, shards: &[ShardLine]) -> Result<()> {
    let mut table = Table::new(&["SHARD", "TRANSACTIONS", "ANCHORED", "BUCKETS"], &[false, true]);
    for shard in shards {
        let mut anchored = shard.anchored.as_deref().map_or_else(|| "never".to_owned(), |time| out.time(time));
        anchored.extend((shard.restarts > 0).then(|| format!(", {}", count(shard.restarts.into(), "restart"))));
        anchored.extend(shard.ended.then_some(", ended"));
        let names: Vec<&str> = shard.buckets.iter().map(|bucket| bucket.name.as_str()).collect();
        let buckets = if names.is_empty() { out.dash().to_owned() } else { names.join(", ") };
        table.row(out, vec![shard.name.clone(), shard.transactions.to_string(), anchored, buckets])?;
    }
    table.flush(out)
}

/// The shard with this name, of the main chain or else of this one.
pub(super) fn named(client: &Client, name: &str) -> Result<ShardLine> {
    let found = client.get::<ShardList>("/v1/shards")?.shards.into_iter().find(|shard| shard.name == name);
    found
        .ok_or_else(|| Error::new(Kind::NotFound, format!("there is no shard {name}")).hint("wizefs shards lists them"))
}

/// Say how far this history is anchored.
pub(super) fn show_status(out: &Terminal, status: &ShardStatus) -> Result<()> {
    let ShardStatus { name, main, transactions, unanchored, .. } = status;
    let time = |time: &Option<String>| time.as_deref().map(|time| out.time(time));
    let last = time(&status.anchored).map(|time| format!("{} anchored   {time}", count(*transactions, "transaction")));
    let since = time(&status.unanchored_since).map(|time| format!(", the first {time}")).unwrap_or_default();
    let last = last.unwrap_or_else(|| "nothing anchored".to_owned());
    out.line(&format!("shard   {name} of {main}   {last}   not anchored {unanchored}{since}"))
}
