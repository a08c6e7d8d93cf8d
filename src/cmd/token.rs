//! `wizefs token`.

mod find;

use super::confirm::{Effect, confirm};
use super::{Context, complete, standing};
use crate::client::Client;
use crate::passphrase::PassArgs;
use crate::terminal::{Table, Terminal};
use axum::http::Method;
use clap_complete::engine::ArgValueCompleter;
use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{escape, pasted};
use wizefs_api::quantity::{short, size};
use wizefs_api::url::segment;
use wizefs_api::{self as api, MintRequest, Token, TokenChanged, TokenRequest, TokenUser, Tokens};
use wizefs_ledger::{MAX_SEATS, MAX_TITLE};

/// Manage ownership tokens: who owns a file, and who may use it.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
The id of an ownership token is the SHA-256 of its content, so every copy of the file finds it, and no changed file does.

Examples:
  wizefs token mint photo.jpg --title Harbour           the content is yours
  wizefs token show photo.jpg                           its owner and its users
  wizefs token lend photo.jpg bob --until 2030-02-01    bob may use it
  wizefs token proof photo.jpg -o photo.token           for wizefs verify --proof")]
pub struct Args {
    #[command(subcommand)]
    what: What,
}

#[derive(Debug, clap::Args)]
struct Which {
    /// A file with the content, BUCKET/PATH, or the token's id (at least 8 digits)
    #[arg(value_name = "TOKEN", value_hint = clap::ValueHint::FilePath)]
    token: OsString,
}

#[derive(Debug, clap::Args)]
struct Receiver {
    /// A contact, a wallet here, a machine of the cluster, a public key or an address
    #[arg(value_name = "TO", add = ArgValueCompleter::new(complete::wallets))]
    to: String,
}

#[derive(Debug, clap::Args)]
struct MintArgs {
    /// A file, or BUCKET/PATH. If no bucket has the content, it is stored in the bucket tokens
    #[arg(value_name = "FILE", value_hint = clap::ValueHint::FilePath)]
    file: OsString,
    /// The name of the work, which everybody with the file can see [default: the name of the file]
    #[arg(long, value_name = "TEXT")]
    title: Option<String>,
    /// How many people may use it at a time, up to 64. This cannot be changed later [default: 1]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u8).range(..=i64::from(MAX_SEATS)))]
    seats: Option<u8>,
    /// Agree that the SHA-256 of a file in an encrypted bucket becomes public
    #[arg(long)]
    open: bool,
}

#[derive(Debug, clap::Subcommand)]
enum What {
    /// Register the content of a file as yours
    Mint(MintArgs),
    /// Show who owns a file, and who may use it
    Show(Which),
    /// List the ownership tokens
    List {
        /// Only the tokens of this contact, wallet, machine or address
        #[arg(value_name = "OWNER", add = ArgValueCompleter::new(complete::wallets))]
        owner: Option<String>,
    },
    /// Give an ownership token to another owner
    Give {
        #[command(flatten)]
        which: Which,
        #[command(flatten)]
        receiver: Receiver,
        /// Do not ask on the terminal if the receiver cannot use it
        #[arg(long, short)]
        yes: bool,
        #[command(flatten)]
        pass: PassArgs,
    },
    /// Let somebody use a file for a time
    Lend {
        #[command(flatten)]
        which: Which,
        #[command(flatten)]
        receiver: Receiver,
        /// When the loan expires: a date, a time, or a span such as 30d
        #[arg(long, value_name = "TIME", required_unless_present = "end", value_parser = until)]
        until: Option<jiff::Timestamp>,
        /// End the loan now, and free its seat
        #[arg(long, conflicts_with = "until")]
        end: bool,
        #[command(flatten)]
        pass: PassArgs,
    },
    /// End an ownership token and its loans. The file stays, and can be minted again
    Burn {
        #[command(flatten)]
        which: Which,
        /// Do not ask on the terminal
        #[arg(long, short)]
        yes: bool,
        #[command(flatten)]
        pass: PassArgs,
    },
    /// Write a proof of who owns a file
    Proof {
        #[command(flatten)]
        which: Which,
        /// Write the proof to FILE instead of standard output
        #[arg(short, long, value_name = "FILE")]
        output: Option<PathBuf>,
    },
}

impl Args {
    /// Whether the command mints a token. It may then be the first command in a root folder.
    pub(crate) fn is_mint(&self) -> bool {
        matches!(self.what, What::Mint(_))
    }
}

/// Reads `--until`.
pub(super) fn until(text: &str) -> std::result::Result<jiff::Timestamp, String> {
    let now = jiff::ZonedDateTime::now();
    let local = || text.parse::<jiff::civil::DateTime>()?.to_zoned_datetime(now.time_zone().clone());
    let later = || now.checked_add(text.parse::<jiff::Span>()?);
    let time = text.parse().or_else(|_| local().or_else(|_| later()).map(|time| time.timestamp()));
    time.map_err(|_| "expected a date such as 2030-02-01, a time, or a span such as 30d".into())
}

/// Run the subcommand.
///
/// # Errors
/// [`Kind::NotFound`] if the content has no token; [`Kind::Refused`] if the rules do not allow a change; [`Kind::Passphrase`].
pub(crate) fn run(context: &Context, args: &Args) -> Result<()> {
    let out = &context.out;
    let done = context.with_node(|client| {
        let change = |token: &Token, action: &str, request: TokenRequest, pass: &PassArgs, done: &str| {
            let pass =
                token.wallet.as_ref().map(|name| super::wallet::passphrase_of(context, name, pass)).transpose()?;
            let request = TokenRequest { pass: pass.unwrap_or_default(), ..request };
            let changed =
                client.call(Method::POST, &format!("/v1/tokens/{}/{action}", token.sha256), Some(&request))?;
            report(out, &changed, &format!("{} {done}", label(token)), &changed.sent.txid)
        };
        let token = |which: &Which| find::token(client, &which.token);
        match &args.what {
            What::Mint(args) => mint(out, client, args),
            What::Show(which) => show(out, &token(which)?),
            What::List { owner } => list(out, client, owner.as_deref()),
            What::Give { which, receiver: Receiver { to }, yes, pass } => {
                let (token, request) =
                    (token(which)?, TokenRequest { to: Some(to.clone()), ..TokenRequest::default() });
                check_receiver(out, client, to, *yes)?;
                change(&token, "give", request, pass, &format!("belongs to {to} now"))
            }
            What::Lend { which, receiver: Receiver { to }, until, end, pass } => {
                let (token, until) = (token(which)?, until.map(|until| format!("{until:.0}")));
                let done = match &until {
                    Some(until) => format!("is lent to {to} until {until}"),
                    None => format!("is no longer lent to {to}"),
                };
                let request = TokenRequest { to: Some(to.clone()), until, end: *end, ..TokenRequest::default() };
                change(&token, "lend", request, pass, &done)
                    .map_err(|error| with_seat_hint(error, &token, &which.token))
            }
            What::Burn { which, yes, pass } => {
                let token = token(which)?;
                let question = format!("burn {}? Others can mint its content then.", escape(&label(&token)));
                confirm(out, Effect::Change, *yes, || Ok(Some(question)))?;
                change(&token, "burn", TokenRequest::default(), pass, "is burnt")
            }
            What::Proof { which, output } => prove(out, client, &token(which)?, output.as_deref()),
        }
    });
    // A mistyped path of this machine looks like ORIGIN/PATH.
    done.map_err(|error| match error.kind {
        Kind::BucketUnknown => Error::new(error.kind, format!("there is no such file here, and {}", error.message)),
        _ => error,
    })
}

/// Warn of a receiver who can do nothing with a token, and ask on a terminal.
fn check_receiver(out: &Terminal, client: &Client, to: &str, yes: bool) -> Result<()> {
    // `give` itself says what is wrong with a name.
    let known = client.get::<api::TokenReceiver>(&format!("/v1/token-receivers/{}", segment(to.as_bytes())));
    let is_useless = known.is_ok_and(|known| !known.can_use);
    confirm(out, Effect::Change, yes, || Ok(is_useless.then(|| "give it all the same?".to_owned())))
}

fn mint(out: &Terminal, client: &Client, args: &MintArgs) -> Result<()> {
    if args.title.as_ref().is_some_and(|title| title.len() > MAX_TITLE) {
        return Err(Error::new(Kind::Usage, format!("a title has at most {MAX_TITLE} bytes")).without_hint());
    }
    let (bucket, path) = find::recorded(out, client, &args.file)?;
    let request = MintRequest { bucket, path, title: args.title.clone(), seats: args.seats, open: args.open };
    let changed: TokenChanged = client.call(Method::POST, "/v1/tokens", Some(&request))?;
    let done = format!("you own the token of {}/{}", request.bucket, request.path.text());
    report(out, &changed, &done, &changed.sha256)
}

fn report(out: &Terminal, changed: &TokenChanged, done: &str, id: &str) -> Result<()> {
    if out.json {
        return out.document(changed);
    }
    out.done(&format!("{done}: {}", standing(changed.sent.block)));
    out.id(id)
}

/// Say how to free a seat, if all are taken.
fn with_seat_hint(error: Error, token: &Token, named: &OsStr) -> Error {
    let is_full =
        error.kind == Kind::Refused && token.wallet.is_some() && token.users.len() == usize::from(token.seats);
    let Some(user) = token.users.iter().min_by_key(|user| &user.until).filter(|_| is_full) else { return error };
    error.hint(format!(
        "wizefs token lend {} {} --end",
        pasted(named),
        pasted(user.name.as_ref().unwrap_or(&user.address))
    ))
}

fn label(token: &Token) -> String {
    format!("the token {}", if token.name.is_empty() { short(&token.sha256) } else { &token.name })
}

fn named(address: &str, name: Option<&str>) -> String {
    name.map_or_else(|| address.to_owned(), |name| format!("{address} ({name})"))
}

/// A user, and until when.
pub(super) fn loan(user: &TokenUser) -> String {
    let expired = if user.expired { ", expired" } else { "" };
    format!("{} until {}{expired}", named(&user.address, user.name.as_deref()), user.until)
}

fn show(out: &Terminal, token: &Token) -> Result<()> {
    if out.json {
        return out.document(token);
    }
    if token.status == api::TxStatus::Pending {
        out.warn("the last change of this token is not final yet");
    }
    let line = |name: &str, value: &str| out.line(&format!("{name:<8} {}", escape(value)));
    let minted = out.time(token.minted.as_deref().unwrap_or_default());
    line("token", &token.sha256)?;
    line("title", if token.name.is_empty() { out.dash() } else { &token.name })?;
    line("size", &size(token.size))?;
    line("minted", &format!("{minted} from {}/{}", token.bucket.as_deref().unwrap_or_default(), token.path.text()))?;
    line("owner", &named(&token.owner, token.owner_name.as_deref()))?;
    line("seats", &format!("{} of {} taken", token.users.len(), token.seats))?;
    token.users.iter().try_for_each(|user| line("lent to", &loan(user)))
}

fn list(out: &Terminal, client: &Client, owner: Option<&str>) -> Result<()> {
    let owner = owner.map_or_else(String::new, |owner| format!("owner={}", segment(owner.as_bytes())));
    let mut all: Tokens = client.get(&format!("/v1/tokens?{owner}"))?;
    while let Some(after) = all.next {
        let page: Tokens = client.get(&format!("/v1/tokens?after={after}&{owner}"))?;
        all.tokens.extend(page.tokens);
        all.next = page.next;
    }
    if out.json {
        return out.document(&all);
    }
    if all.tokens.is_empty() {
        out.hint("there are no tokens: wizefs token mint FILE makes one");
        return Ok(());
    }
    let mut table = Table::new(&["TOKEN", "OWNER", "LENT", "SIZE", "TITLE"], &[false, false, true, true]);
    for token in all.tokens {
        let (id, lent) = (short(&token.sha256).to_owned(), format!("{}/{}", token.users.len(), token.seats));
        table.row(out, vec![id, token.owner_name.unwrap_or(token.owner), lent, size(token.size), token.name])?;
    }
    table.flush(out)
}

fn prove(out: &Terminal, client: &Client, token: &Token, output: Option<&Path>) -> Result<()> {
    let proof = client.text(&format!("/v1/tokens/{}/proof", token.sha256))?;
    if let Some(path) = output {
        super::proof::replace(path, &proof, super::proof::STATE_PROOF)?;
        out.done(&format!("proof of who owns {}: {}", label(token), path.display()));
    }
    if out.json {
        let proof = String::from_utf8_lossy(&proof);
        return out.document(&serde_json::json!({"v": api::V, "sha256": token.sha256, "proof": proof}));
    }
    if output.is_none() { out.raw(&proof) } else { Ok(()) }
}
