//! `wizefs wallet`.

use super::{Context, complete, standing};
use crate::client::Client;
use crate::passphrase::PassArgs;
use crate::terminal::{Table, stdin};
use axum::http::Method;
use clap_complete::engine::ArgValueCompleter;
use std::fs::File;
use std::io::Read;
use std::path::{Path, PathBuf};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::url::segment;
use wizefs_api::{self as api, Wallet as Line, Wallets};
use wizefs_datadir::passphrase::Secret;
use wizefs_datadir::root::Root;
use wizefs_datadir::{text_file, wallets};
use wizefs_ledger::{AddressHash, Wallet, WalletFile};
use zeroize::Zeroizing;

/// The most bytes to read of a key.
const MOST: usize = 4096;

/// Manage keys, addresses and coins.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
Examples:
  wizefs wallet list
  wizefs wallet new savings --passphrase  a key with a passphrase
  wizefs wallet export default -o key     a copy of the key file
  wizefs wallet import other key          import one
  wizefs wallet rotate                    a new key, if somebody may have seen the old one")]
pub struct Args {
    #[command(subcommand)]
    what: What,
}

#[derive(Debug, clap::Subcommand)]
enum What {
    /// Create a key
    New {
        /// Name of the wallet
        #[arg(value_name = "NAME")]
        name: String,
        /// Protect the key with a passphrase, asked for on the terminal
        #[arg(long)]
        passphrase: bool,
        #[command(flatten)]
        pass: PassArgs,
    },
    /// List the wallets and their coins
    List {
        /// On a shard, list the coins that they have on the main chain
        #[arg(long)]
        main: bool,
    },
    /// Show one wallet
    Show {
        /// Name or address
        #[arg(value_name = "WALLET", default_value = wallets::DEFAULT,
              add = ArgValueCompleter::new(complete::wallets))]
        wallet: String,
    },
    /// Give a wallet a new key. Its name, its address and all that it owns stay, and the old key can do nothing
    Rotate {
        /// Name or address
        #[arg(value_name = "WALLET", default_value = wallets::DEFAULT,
              add = ArgValueCompleter::new(complete::wallets))]
        wallet: String,
        #[command(flatten)]
        pass: PassArgs,
    },
    /// Import a key: a key file, or 64 hex digits, in a file or on standard input (-)
    Import {
        /// Name for the imported key
        #[arg(value_name = "NAME")]
        name: String,
        /// The file with the key, or - for standard input
        #[arg(value_name = "FILE", default_value = "-")]
        file: PathBuf,
        /// Protect the key with a new passphrase, asked for on the terminal. Without this, a protected key keeps its own
        #[arg(long)]
        passphrase: bool,
        #[command(flatten)]
        pass: PassArgs,
    },
    /// Write a key file, or print the private key with --reveal
    #[command(group = clap::ArgGroup::new("how").required(true).args(["output", "reveal"]))]
    Export {
        /// Name or address
        #[arg(value_name = "WALLET", add = ArgValueCompleter::new(complete::wallets))]
        wallet: String,
        /// Copy the key to FILE, with its current protection
        #[arg(short, long, value_name = "FILE")]
        output: Option<PathBuf>,
        /// Print the private key. Anybody who sees it owns the coins
        #[arg(long)]
        reveal: bool,
        #[command(flatten)]
        pass: PassArgs,
    },
}

impl Args {
    /// Whether the command creates or imports a key. It may then be the first command in a root folder.
    pub(crate) fn makes_key(&self) -> bool {
        matches!(self.what, What::New { .. } | What::Import { .. })
    }
}

/// Run the subcommand.
///
/// # Errors
/// Configuration (20-22), [`Kind::Passphrase`], [`Kind::FileExists`].
pub(crate) fn run(context: &Context, args: &Args) -> Result<()> {
    match &args.what {
        What::New { name, passphrase, pass } => {
            let wallet = Wallet::generate().map_err(wallets::failed)?;
            keep(context, name, &wallet, new_passphrase(name, *passphrase, pass)?)
        }
        What::List { main } => list(context, if *main { "/v1/main/wallets" } else { "/v1/wallets" }),
        What::Show { wallet } => show(context, &context.with_node(|client| known(client, wallet))?),
        What::Rotate { wallet, pass } => rotate(context, wallet, pass),
        What::Import { name, file, passphrase, pass } => {
            let (wallet, opened) = import(file, pass)?;
            // A sealed key is not stored in plain form.
            let passphrase = match opened {
                Some(opened) if !passphrase => Some(opened),
                _ => new_passphrase(name, *passphrase, pass)?,
            };
            keep(context, name, &wallet, passphrase)
        }
        What::Export { wallet, output, reveal, pass } => export(context, wallet, output.as_ref(), *reveal, pass),
    }
}

/// A wallet here, by name or address, as the node knows it.
pub(super) fn known(client: &Client, name: &str) -> Result<Line> {
    client.get(&format!("/v1/wallets/{}", segment(name.as_bytes())))
}

/// Ask for the passphrase of a wallet, if it has one, so that the node can sign with it.
pub(super) fn passphrase_of(context: &Context, name: &str, pass: &PassArgs) -> Result<api::WalletPassphrase> {
    let kept = wallets::find(&root(context)?, name)?;
    let opened = kept.is_sealed().then(|| wallets::open(&kept.file, &pass.read(&format!("wallet {name}"))?));
    let passphrase_b64 = opened.transpose()?.map(|(_, secret)| api::Passphrase(secret));
    Ok(api::WalletPassphrase { passphrase: None, passphrase_b64 })
}

fn rotate(context: &Context, wallet: &str, pass: &PassArgs) -> Result<()> {
    let reply: api::Rotated = context.with_node(|client| {
        let name = known(client, wallet)?.name;
        client.call(Method::POST, &format!("/v1/wallets/{name}/rotate"), Some(&passphrase_of(context, &name, pass)?))
    })?;
    let (out, api::Rotated { sent, wallet: Line { name, .. } }) = (&context.out, &reply);
    if out.json {
        return out.document(&reply);
    }
    out.done(&format!("the wallet {name} has a new key and the same address: {}", standing(sent.block)));
    out.hint(&format!("your backups have only the old key: wizefs wallet export {name} -o FILE"));
    out.id(&sent.txid)
}

fn warn_if_retired(context: &Context, wallet: &Line) {
    if wallet.retired {
        context.out.warn(&format!("{} is a retired key: its wallet has a new one", wallet.name));
    }
}

fn root(context: &Context) -> Result<Root> {
    let root = Root::new(&context.config()?.root);
    root.create()?;
    Ok(root)
}

/// Ask for the passphrase of a new wallet, if it gets one.
fn new_passphrase(name: &str, ask: bool, pass: &PassArgs) -> Result<Option<Secret>> {
    let wanted = ask || pass.is_given();
    wanted.then(|| pass.read_new(&format!("the new wallet {name}"))).transpose()
}

fn keep(context: &Context, name: &str, wallet: &Wallet, passphrase: Option<Secret>) -> Result<()> {
    if name == wallets::DEFAULT {
        let error = Error::new(Kind::FileExists, format!("the wallet {name} is created with the chain"));
        return Err(error.hint("choose another name"));
    }
    let path = wallets::keep(&root(context)?, name, wallet, passphrase.as_ref().map(|p| p.as_slice()))?;
    let address = wallet.address().to_string();
    if context.out.json {
        return context.out.document(&serde_json::json!({
            "v": api::V, "name": name, "address": address, "public_key": wallet.public().to_string(),
            "sealed": passphrase.is_some(), "file": path.display().to_string(),
        }));
    }
    context.out.done(&format!("the wallet {name} is kept in {}", path.display()));
    context.out.id(&address)
}

fn list(context: &Context, route: &str) -> Result<()> {
    let wallets: Wallets = context.with_node(|client| client.get(route))?;
    let unread = wallets::unread(&root(context)?)?;
    let complete =
        super::expect_complete(&unread.iter().map(|problem| format!("not listed: {problem}")).collect::<Vec<_>>());
    if context.out.json {
        return context.out.document(&wallets).and(complete);
    }
    let mut table = Table::new(&["WALLET", "ADDRESS", "COINS", "PASSPHRASE"], &[false, false, true]);
    for wallet in wallets.wallets {
        warn_if_retired(context, &wallet);
        let sealed = if wallet.sealed { "yes" } else { "no" };
        table.row(&context.out, vec![wallet.name, wallet.address, wallet.balance.to_string(), sealed.to_owned()])?;
    }
    table.flush(&context.out).and(complete)
}

fn show(context: &Context, wallet: &Line) -> Result<()> {
    if context.out.json {
        return context.out.document(wallet);
    }
    warn_if_retired(context, wallet);
    context.out.line(&format!("wallet      {}", wallet.name))?;
    context.out.line(&format!("address     {}", wallet.address))?;
    context.out.line(&format!("public key  {}", wallet.public_key))?;
    context.out.line(&format!("coins       {}", wallet.balance))?;
    context.out.line(&format!("passphrase  {}", if wallet.sealed { "yes" } else { "no" }))
}

/// Read a key from a key file, or from hex digits. For a sealed file, also return the passphrase that opened it.
fn import(file: &Path, pass: &PassArgs) -> Result<(Wallet, Option<Secret>)> {
    let cannot =
        |e: std::io::Error| Error::io(Kind::FileMissing, format!("cannot read {}", file.display()), &e).without_hint();
    let mut bytes = Zeroizing::new(Vec::with_capacity(MOST));
    // Read it only once, because it may be a pipe.
    let mut from: Box<dyn Read> = match file.as_os_str() == "-" {
        true => Box::new(stdin::open()?),
        false => Box::new(File::open(file).map_err(cannot)?),
    };
    from.by_ref().take(MOST as u64).read_to_end(&mut bytes).map_err(cannot)?;
    match WalletFile::parse(&bytes, file) {
        Ok(WalletFile::Plain(wallet)) => return Ok((wallet, None)),
        Ok(key) => {
            let (wallet, passphrase) = wallets::open(&key, &pass.read(&file.display().to_string())?)?;
            return Ok((wallet, Some(passphrase)));
        }
        Err(_) => {}
    }
    let not_text = |why| Error::new(Kind::Usage, format!("{} is not a private key, because {why}", file.display()));
    let text = Zeroizing::new(text_file::decode(&bytes).map_err(not_text)?);
    let wallet = api::unhex(text.trim()).and_then(|secret| Wallet::from_secret(&secret));
    let none =
        || Error::new(Kind::Usage, format!("{} does not contain a private key of 64 hex digits", file.display()));
    Ok((wallet.ok_or_else(none)?, None))
}

fn export(context: &Context, name: &str, output: Option<&PathBuf>, reveal: bool, pass: &PassArgs) -> Result<()> {
    let root = root(context)?;
    let mut kept = wallets::find(&root, name);
    if kept.is_err() && name.parse::<AddressHash>().is_ok() {
        // Only the ledger knows the address of a wallet that was rotated.
        kept = wallets::find(&root, &context.with_node(|client| known(client, name))?.name);
    }
    let kept = kept?;
    if let Some(output) = output {
        let wallet = match &kept.file {
            WalletFile::Plain(wallet) => {
                wallets::save(wallet, output, None)?;
                wallet.address()
            }
            WalletFile::Sealed(_) => {
                let (wallet, passphrase) = wallets::open(&kept.file, &pass.read(&format!("wallet {}", kept.name))?)?;
                wallets::save(&wallet, output, Some(&passphrase))?;
                wallet.address()
            }
        };
        context.out.done(&format!("the key of {} is in {}", kept.name, output.display()));
        if context.out.json {
            let file = output.display().to_string();
            context.out.document(&serde_json::json!({"v": api::V, "address": wallet.to_string(), "file": file}))?;
        }
    }
    if reveal {
        let wallet = kept.open(|what| pass.read(what))?;
        let secret = Zeroizing::new(api::hex(&wallet.secret()));
        if context.out.json {
            let address = wallet.address().to_string();
            return context.out.document(&serde_json::json!({"v": api::V, "address": address, "privkey": *secret}));
        }
        context.out.line(&secret)?;
    }
    Ok(())
}
