//! `wizefs send`.

use super::wallet::known;
use super::{Context, complete, shards, standing};
use crate::client::Client;
use crate::passphrase::PassArgs;
use axum::http::Method;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use clap_complete::engine::ArgValueCompleter;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::quantity::count;
use wizefs_api::{NodeList, Sent, Status, TransferBytes, TransferRequest};
use wizefs_datadir::root::Root;
use wizefs_datadir::wallets;
use wizefs_ledger::{AddressHash, Envelope, Transaction, Wallet};

/// Send coins.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
Examples:
  wizefs send default savings 5           between wallets here
  wizefs send default lab 1000            to another machine, which can then lock them
  wizefs send default ADDRESS 5 --minenow committed in a block when this returns
  wizefs send default vault 5 --main      coins on the main chain, to another shard
The transaction id is printed on standard output.")]
pub struct Args {
    /// The wallet that pays: its name or address
    #[arg(value_name = "FROM", add = ArgValueCompleter::new(complete::wallets))]
    from: String,
    /// The receiver: an address, or the name of a wallet here or of a machine; with --main, of a wallet here or of a shard
    #[arg(value_name = "TO", add = ArgValueCompleter::new(complete::wallets))]
    to: String,
    /// Coins
    #[arg(value_name = "AMOUNT", value_parser = clap::value_parser!(u64).range(1..))]
    amount: u64,
    /// Commit a block immediately, instead of within a second
    #[arg(long)]
    minenow: bool,
    /// On a shard, send the coins that the wallet has on the main chain. The transfer is final when this returns
    #[arg(long)]
    main: bool,
    #[command(flatten)]
    pass: PassArgs,
}

/// The node prepares the transfer, and this process checks, signs and submits it, so that the key does not leave it.
///
/// # Errors
/// [`Kind::Refused`] if there are not enough coins; [`Kind::Passphrase`].
pub(crate) fn run(context: &Context, args: &Args) -> Result<()> {
    let mut minenow = args.minenow;
    let sent: Sent = context.with_node(|client| {
        let root = Root::new(&context.config()?.root);
        let from = known(client, &args.from)?;
        let to = match args.to.parse::<AddressHash>() {
            Ok(address) => address,
            Err(_) => {
                let (address, is_machine) = receiver(client, &args.to, args.main)?;
                minenow |= is_machine;
                address.parse().map_err(|_| Error::new(Kind::Internal, "the node gave an address that is not valid"))?
            }
        };
        if from.address == to.to_string() {
            return Err(Error::new(Kind::Usage, "sender and receiver are the same address"));
        }
        let wallet = wallets::find(&root, &from.name)?.open(|what| args.pass.read(what))?;
        let request = TransferRequest { from: wallet.public().to_string(), to: to.to_string(), amount: args.amount };
        let route = if args.main { "/v1/main/transfers" } else { "/v1/transfers" };
        let pay = || {
            let draft: TransferBytes = client.call(Method::POST, &format!("{route}/draft"), Some(&request))?;
            let transaction = STANDARD.decode(&draft.bytes).ok().and_then(|bytes| Transaction::from_bytes(&bytes).ok());
            let transaction = transaction.filter(|transaction| is_as_asked(transaction, &wallet, to, args.amount));
            let transaction = transaction.ok_or_else(|| {
                Error::new(
                    Kind::Internal,
                    "the node prepared a different transfer than requested, so it was not signed",
                )
            })?;
            let bytes = STANDARD.encode(transaction.signed_by(&wallet));
            client.call(Method::POST, route, Some(&TransferBytes { bytes, minenow }))
        };
        // A node of the main chain could call the coins spent, and keep the transfer.
        if args.main { pay() } else { wallets::until_unspent(pay) }
    })?;
    if minenow && sent.block.is_none() {
        context.out.alert("the transfer is accepted, but no block can be sealed for now: wizefs sync says why");
    }
    if context.out.json {
        return context.out.document(&sent);
    }
    let coins = count(args.amount, "coin");
    let chain = if args.main { " of the main chain" } else { "" };
    context.out.done(&format!("{coins} sent to {}: {}{chain}", args.to, standing(sent.block)));
    context.out.id(&sent.txid)
}

/// The address of a wallet here, of a machine or of a shard, and whether it is elsewhere. A transfer is then sealed at once, because the
/// next command may be typed there. A shard gets only coins of the main chain.
fn receiver(client: &Client, name: &str, is_on_main: bool) -> Result<(String, bool)> {
    known(client, name).map(|wallet| (wallet.address, false)).or_else(|error| {
        if let Some(machine) = client.get::<NodeList>("/v1/nodes")?.nodes.into_iter().find(|node| node.name == name) {
            return Ok((machine.wallet, true));
        }
        if !is_on_main && client.get::<Status>("/v1/status")?.shard.is_some() {
            return Err(error.hint("to pay another shard, add --main"));
        }
        match shards::named(client, name) {
            Ok(shard) => Ok((shard.wallet, true)),
            Err(other) => Err(if other.kind == Kind::NotFinal { other } else { error }),
        }
    })
}

/// Whether a prepared transfer pays exactly the amount to the receiver, and returns everything else to the sender.
fn is_as_asked(transaction: &Transaction, wallet: &Wallet, to: AddressHash, amount: u64) -> bool {
    let Envelope::Transfer(transfer) = &transaction.envelope else { return false };
    let (pay, change) = transfer.outputs.split_at(1.min(transfer.outputs.len()));
    transfer.author == *wallet.public()
        && pay.iter().all(|output| output.address == to && output.amount == amount)
        && pay.len() == 1
        && change.iter().all(|output| output.address == wallet.address())
}
