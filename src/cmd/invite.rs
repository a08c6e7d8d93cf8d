//! `wizefs invite`.

use super::Context;
use axum::http::Method;
use wizefs_api::error::Result;
use wizefs_api::{InviteRequest, Invited};
use wizefs_datadir::config::ListenArgs;
use wizefs_ledger::Label;

/// Invite another machine into the cluster.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
Prints one line. Run it on the other machine within an hour. It is valid for one machine. From now on, this node \
listens for other nodes, by default on port 12000, and continues to run without mounts.

Examples:
  wizefs invite
  wizefs invite --roaming                 for a laptop
  wizefs invite --shard                   the other machine keeps its own ledger, and this one vouches for it
  wizefs invite --at office.example       how the other machine reaches this one, when wizefs cannot know")]
pub struct Args {
    /// How the other machine reaches this one: HOST or HOST:PORT
    #[arg(long, value_name = "HOST")]
    at: Option<String>,
    /// Name of this machine in the cluster [default: its host name]
    #[arg(long = "as", value_name = "NAME", value_parser = super::join::label)]
    name: Option<Label>,
    /// The other machine sleeps or travels: it keeps copies, but nothing waits for it
    #[arg(long, conflicts_with = "shard")]
    roaming: bool,
    /// The other machine never gets a vote, and keeps no copies
    #[arg(long)]
    wallet: bool,
    /// The other machine keeps its buckets and its own ledger, and this one records only how far that has grown
    #[arg(long, conflicts_with = "wallet")]
    shard: bool,
    #[command(flatten)]
    listen: ListenArgs,
}

/// Print the line.
///
/// # Errors
/// As `Cluster::invite`.
pub(crate) fn run(context: &Context, args: &Args) -> Result<()> {
    let request = InviteRequest {
        at: args.at.clone(),
        name: args.name.as_ref().map(Label::to_string),
        wallet: args.wallet,
        roaming: args.roaming,
    };
    let uri = if args.shard { "/v1/shards" } else { "/v1/nodes/invite" };
    let invited: Invited =
        context.with_lasting_node(&args.listen, |client| client.call(Method::POST, uri, Some(&request)))?;
    if context.out.json {
        return context.out.document(&invited);
    }
    context.out.line(&format!("wizefs join {}", invited.invitation))?;
    context.out.hint("run this line on the other machine within an hour");
    super::login::advise_start_at_boot(context)
}
