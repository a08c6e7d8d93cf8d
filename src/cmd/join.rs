//! `wizefs join`.

use super::Context;
use crate::client::Client;
use crate::terminal::interrupt::{interrupted, runtime};
use crate::terminal::{self, Measure};
use axum::http::Method;
use std::net::SocketAddr;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::quantity::count;
use wizefs_api::{Buckets, JoinMain, JoinedNode, NodeList, ShardStatus, Stopping, V};
use wizefs_datadir::config::file::Setting;
use wizefs_datadir::config::{self, Config, Listen, ListenArgs};
use wizefs_datadir::root::{Root, RootLock, container};
use wizefs_datadir::wallets::DEFAULT;
use wizefs_ledger::Label;
use wizefs_ledger::stake::StakeKey;
use wizefs_peer::{Invitation, Joined, Joining};

/// Join the cluster of the machine that invited this one.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
INVITATION is what wizefs invite prints on the other machine; the whole line may be pasted. When this returns, the whole ledger \
is here, and the node of this machine continues to run. If this is interrupted, run the same line again.

With the line of wizefs invite --shard, this machine keeps its own ledger, buckets and mounts, and becomes a shard.

Examples:
  wizefs join 203.0.113.7:12000/3yZe7dQv...
  wizefs join 203.0.113.7:12000/3yZe7dQv... --as lab
  wizefs join 203.0.113.7:12000/3yZe7dQv... --again   after wizefs recover on another machine")]
pub struct Args {
    /// HOST:PORT/TOKEN
    #[arg(value_name = "INVITATION")]
    invitation: Invitation,
    /// Name of this machine in the cluster [default: the one given with --name, with --again its former one, or its host name]
    #[arg(long = "as", value_name = "NAME", value_parser = label)]
    name: Option<Label>,
    /// This machine was a node of the same cluster, and the others continued without it. Files that only it has are moved to
    /// ROOT/replaced. For a shard: this ledger takes the place of the anchored one
    #[arg(long)]
    again: bool,
    /// Join although this data directory is in another cluster. With --again: join as a new machine, with a new wallet
    #[arg(long)]
    force: bool,
    #[command(flatten)]
    listen: ListenArgs,
}

pub(super) fn label(text: &str) -> Result<Label, String> {
    Label::new(text).map_err(|_| "a name is 1 to 255 of A-Z a-z 0-9 . _ - and starts with none of . and -".to_owned())
}

/// Take the chain, become a node, and start it.
///
/// # Errors
/// As `peer::join`.
pub(crate) fn run(context: &Context, args: &Args) -> Result<()> {
    if args.invitation.is_for_shard {
        return join_as_shard(context, args);
    }
    let config = context.serving_config(&args.listen)?;
    let _pause = container::pause(&Root::new(&config.root))?;
    let had_node = end_running_node(&config, args)?;
    let joined = match join(context, args, &config) {
        Ok(joined) => joined,
        Err(error) => {
            // People who used the old node can continue with it.
            if had_node && let Err(e) = context.with_lasting_node(&args.listen, |_| Ok(())) {
                context.out.alert(&format!("the node of this machine does not run any more: {e}"));
            }
            return Err(error);
        }
    };
    // The address was just saved, so do not look for a free port again.
    let listen = ListenArgs { peer_listen: None, ..args.listen.clone() };
    context.with_lasting_node(&listen, |client| wait_until_there(client, &joined))?;
    print_result(context, &joined)
}

/// Have the inviting chain anchor this one. The node continues to run, because it sends the later anchors.
fn join_as_shard(context: &Context, args: &Args) -> Result<()> {
    let (invitation, name) = (args.invitation.to_string(), given_name(args).map(|name| name.to_string()));
    let request = JoinMain { invitation, name, again: args.again };
    let status: ShardStatus =
        context.with_lasting_node(&args.listen, |client| client.call(Method::PUT, "/v1/main", Some(&request)))?;
    if context.out.json {
        return context.out.document(&status);
    }
    let ShardStatus { name, main, transactions, restarts, .. } = &status;
    let transactions = count(*transactions, "transaction");
    context.out.done(&format!("{name} is a shard of {main}: its {transactions} are anchored, and stay here"));
    if args.name.as_ref().is_some_and(|wanted| wanted.as_str() != name) {
        context.out.warn(&format!("this history was admitted as {name} before, and keeps that name"));
    }
    if *restarts > 0 {
        context.out.warn(&format!("its proofs say that it has had {}", count((*restarts).into(), "restart")));
    }
    if StakeKey::parse(&status.key).is_some() {
        context.out.line(&status.key)?;
        context.out.warn("compare this stake key with what wizefs shards --policy prints at two other members");
    }
    super::login::advise_start_at_boot(context)
}

fn given_name(args: &Args) -> Option<Label> {
    let host = args.listen.names.first().and_then(|host| label(host.split('.').next()?).ok());
    args.name.clone().or(host)
}

/// Replace the chain of this root, which no node uses now.
fn join(context: &Context, args: &Args, config: &Config) -> Result<Joined> {
    let root = Root::new(&config.root);
    root.create()?;
    context.warn_of_owner(config);
    let lock = RootLock::wait(&root, || true)?;
    wizefs_storage::migrations::migrate_files(&root, &lock)?;
    let listen = free_address(config.peer_listen, &args.invitation)?;
    let name = given_name(args).or_else(|| args.again.then(|| wizefs_peer::former_name(&root))?);
    let joining = Joining {
        name: name.unwrap_or_else(wizefs_storage::members::own_name),
        listen,
        again: args.again,
        force: args.force,
    };
    let bar = terminal::Progress::start(&context.out, "fetching the chain", Measure::Bytes, None);
    let heard = |bytes| bar.set(bytes, 0);
    let work = wizefs_peer::join(config, &args.invitation, &joining, &heard);
    let runtime = runtime().map_err(|e| Error::io(Kind::Internal, "cannot start", &e))?;
    let joined = runtime.block_on(async {
        tokio::select! {
            joined = work => joined,
            signal = interrupted() => Err(signal.hint("run the same command again to continue")),
        }
    })?;
    if joined.lost_blocks > 0 {
        context.out.alert(&format!(
            "the recovery has given up {} that this machine had. It records its own file changes, its readers and all holds again. \
             Its saves in a bucket that another machine has taken over become versions when that bucket is handed back. Repeat \
             what the lost machines did in them, such as deletions and changes of readers or passphrases",
            count(joined.lost_blocks, "block")
        ));
    }
    config::file::change(root.path(), &[Setting::PeerListen(Some(listen))])?;
    Ok(joined)
}

/// Stop a running node before its chain is replaced. A root with buckets can only join again. Returns whether one was stopped.
fn end_running_node(config: &Config, args: &Args) -> Result<bool> {
    let Some(client) = Client::running(config)? else { return Ok(false) };
    let buckets: Buckets = client.get("/v1/buckets")?;
    if args.again && !args.force {
        expect_admission(&client, config, args)?;
    }
    if !args.again {
        wizefs_peer::expect_no_store(&Root::new(&config.root))?;
        let names: Vec<String> = buckets.buckets.iter().map(|bucket| bucket.origin.to_string()).collect();
        wizefs_peer::expect_no_buckets(&Root::new(&config.root), &names)?;
    }
    let _stopping: Stopping = client.call(Method::POST, "/v1/stop", None::<&()>)?;
    client.wait_for_end().map(|()| true)
}

/// Ask the inviting machine while the node still runs, so that a refusal ends no mount.
fn expect_admission(client: &Client, config: &Config, args: &Args) -> Result<()> {
    let root = Root::new(&config.root);
    // The attempt itself reports a damaged ledger or wallet.
    let Ok(list) = client.get::<NodeList>("/v1/nodes") else { return Ok(()) };
    let Ok(wallet) = wizefs_ledger::Wallet::load(&root.wallets().join(DEFAULT)) else { return Ok(()) };

    // After a rotation, only the ledger has the key by which the chain knows this wallet.
    let address = wallet.public().address().to_string();
    let is_first_key = list.nodes.iter().any(|node| node.own && node.wallet == address);
    let (Listen::On(listen), true) = (config.peer_listen, is_first_key) else { return Ok(()) };

    let name = given_name(args).or_else(|| label(&list.nodes.iter().find(|node| node.own)?.name).ok());
    let joining = Joining {
        name: name.unwrap_or_else(wizefs_storage::members::own_name),
        listen,
        again: true,
        force: args.force,
    };
    let runtime = runtime().map_err(|e| Error::io(Kind::Internal, "cannot start", &e))?;
    runtime.block_on(wizefs_peer::greet(&root, &args.invitation, &joining)).map(drop)
}

/// Choose where this machine listens for the others. Two nodes on one machine need different ports.
fn free_address(configured: Listen, invitation: &Invitation) -> Result<SocketAddr> {
    let mut wanted = match configured {
        Listen::On(address) => address,
        Listen::Off => wizefs_peer::listen_for(Some(&invitation.address)),
    };
    if configured == Listen::Off && wanted.ip().is_loopback() {
        wanted.set_port(0);
    } else if configured == Listen::Off {
        wanted.set_port(wizefs_peer::DEFAULT_PORT);
    }
    let free = wizefs_peer::bind(wanted).and_then(|listener| listener.local_addr());
    free.map(|free| SocketAddr::new(wanted.ip(), free.port())).map_err(|e| {
        let error = Error::io(Kind::PortTaken, format!("cannot listen for other nodes on {wanted}"), &e);
        error.hint("choose another address with --peer-listen ADDR:PORT")
    })
}

/// Wait until the node finds itself on the chain, and has all blocks.
fn wait_until_there(client: &Client, joined: &Joined) -> Result<()> {
    client.watch("/v1/nodes", "block", |list: NodeList| {
        list.nodes.iter().any(|node| node.own && node.height.is_some_and(|height| height >= joined.height))
    })
}

fn print_result(context: &Context, joined: &Joined) -> Result<()> {
    if context.out.json {
        let (name, host) = (joined.name.clone(), joined.host.clone());
        return context.out.document(&JoinedNode { v: V, name, host, height: joined.height });
    }
    let blocks = count(joined.height + 1, "block");
    context.out.done(&format!("{} is a node of the chain of {}: {blocks} are here", joined.name, joined.host));
    if let Some(key) = super::stake::if_staked(context)?.and_then(|reply| reply.key) {
        context.out.line(&key)?;
        context.out.warn("compare this stake key with what wizefs nodes --policy prints at two other members");
    }
    super::login::advise_start_at_boot(context)
}
