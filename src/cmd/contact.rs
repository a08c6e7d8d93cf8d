//! `wizefs contact`.

use super::confirm::{Effect, confirm};
use super::{Context, complete, sending};
use crate::site::fetch::Fetcher;
use crate::terminal::{Table, Terminal, stdin};
use axum::http::Method;
use clap_complete::engine::ArgValueCompleter;
use std::io::Read;
use std::path::{Path, PathBuf};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::url::segment;
use wizefs_api::{CardRequest, ContactChanged, Contacts, NewContact, OwnCard};
use wizefs_datadir::text_file;
use wizefs_ledger::AddressHash;
use wizefs_mail::format::box_protocol::host_address;
use wizefs_mail::format::{card, sealing};

/// Manage the contacts for sharing and messages.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
Examples:
  wizefs contact card --as Ann -o ann.card     your card: give it to others
  wizefs contact add bob bob.card              add somebody by a card
  wizefs contact add bob https://example.org   or by the address of their node
  wizefs contact add eve age1...               somebody who has only age
  wizefs contact list                          with codes to compare by telephone")]
pub struct Args {
    #[command(subcommand)]
    what: What,
}

#[derive(Debug, clap::Subcommand)]
enum What {
    /// Print your card
    Card {
        /// Write it to FILE
        #[arg(short, long, value_name = "FILE")]
        output: Option<PathBuf>,
        /// Change the name on it [default: the name of this machine]
        #[arg(long = "as", value_name = "NAME")]
        name: Option<String>,
        /// Print only your recipient for the program age
        #[arg(long, conflicts_with = "output")]
        age: bool,
    },
    /// Add a person, or a newer card of a contact
    Add {
        /// What you call the person
        #[arg(value_name = "NAME")]
        name: String,
        /// A file with a card, - for standard input, a URL, an age recipient, a public key of SSH, or the address of a stranger who wrote
        #[arg(value_name = "CARD")]
        card: PathBuf,
    },
    /// List your contacts
    List,
    /// Remove a contact, but keep the conversation; or remove a stranger with all messages
    Remove {
        /// The contact, or the address of the stranger
        #[arg(value_name = "NAME", add = ArgValueCompleter::new(complete::contacts))]
        name: String,
        /// Do not ask before the messages of a stranger are erased; a script needs this
        #[arg(long, short)]
        yes: bool,
    },
}

impl Args {
    /// Whether the command may be the first one in a root folder.
    pub(crate) fn makes_root(&self) -> bool {
        matches!(self.what, What::Card { .. } | What::Add { .. })
    }
}

/// Do what the subcommand says.
///
/// # Errors
/// As `Mail::card`, `Mail::add_contact` and `Mail::remove_contact`.
pub(crate) fn run(context: &Context, args: &Args) -> Result<()> {
    let (out, uri) = (&context.out, |name: &str| format!("/v1/contacts/{}", segment(name.as_bytes())));
    let changed: ContactChanged = match &args.what {
        What::Card { output, name, age } => {
            let request = CardRequest { name: name.clone() };
            let own = context.with_node(|client| client.call(Method::POST, "/v1/card", Some(&request)))?;
            return print_card(out, &own, output.as_deref(), *age);
        }
        What::List => return list(out, &context.with_node(|client| client.get("/v1/contacts"))?),
        What::Add { name, card } => {
            let request = NewContact { card: read_card(card)? };
            let added: ContactChanged = context.with_node(|client| {
                let added = client.call(Method::PUT, &uri(name), Some(&request))?;
                sending::exchange(client).map(|()| added)
            })?;
            out.done(&format!("{name} is your contact"));
            if let Some(code) = &added.contact.code {
                out.hint(&format!("if the card is genuine, {name} sees the same code: {code}"));
            }
            added
        }
        What::Remove { name, yes } => {
            confirm(out, Effect::Loss, *yes, || {
                let Contacts { contacts, .. } = context.with_node(|client| client.get("/v1/contacts"))?;
                let is_stranger = contacts.iter().any(|contact| contact.request && contact.name == *name);
                Ok(is_stranger
                    .then(|| format!("erase all messages of {name} {}", super::offsite::erased_where(context))))
            })?;
            let removed: ContactChanged = context.with_node(|client| {
                let removed = client.call(Method::DELETE, &uri(name), None::<&()>)?;
                sending::exchange(client).map(|()| removed)
            })?;
            let rest =
                if removed.contact.request { "with all messages" } else { "but the conversation stays in its bucket" };
            out.done(&format!("{name} is removed, {rest}"));
            removed
        }
    };
    if out.json { out.document(&changed) } else { Ok(()) }
}

fn print_card(out: &Terminal, own: &OwnCard, output: Option<&Path>, only_age: bool) -> Result<()> {
    if let Some(path) = output {
        super::proof::replace(path, own.card.as_bytes(), "{\"v\":1,\"name\":").map_err(|error| match error.kind {
            Kind::FileExists => {
                Error { message: format!("{} already exists and is not a card", path.display()), ..error }
            }
            _ => error,
        })?;
        out.done(&format!("the card of {} is in {}", own.name, path.display()));
        if own.r#box.is_none() {
            out.hint("it names no box, so others give you sealed files by hand; for messages see wizefs box --help");
        }
    }
    match output {
        _ if out.json => out.document(own),
        Some(_) => Ok(()),
        None if only_age => out.line(&own.age),
        None => out.raw(own.card.as_bytes()),
    }
}

/// The text that CARD stands for. The command fetches a URL, and never the node.
fn read_card(given: &Path) -> Result<String> {
    let word = given.to_str().unwrap_or_default();
    if !given.exists() && (sealing::is_recipient(word) || word.starts_with('{') || word.parse::<AddressHash>().is_ok())
    {
        return Ok(word.to_owned());
    }
    if !word.starts_with("http://") && !word.starts_with("https://") {
        return small_text(given);
    }
    let url = host_address(word).map_or_else(|| word.to_owned(), |host| host + card::PATH);
    let odd = || Error::new(Kind::Usage, format!("{url:?} is not a web address")).without_hint();
    let fetched = Fetcher::new(&url)?.small_at(wizefs_web::web_url(&url).ok_or_else(odd)?, card::MOST_BYTES)?;
    let missing = || Error::new(Kind::NotFound, format!("there is no card at {url}"));
    text_file::decode(&fetched.ok_or_else(missing)?).map_err(|_| missing())
}

/// The text of a file with a card or with keys, or of standard input for `-`.
pub(super) fn small_text(path: &Path) -> Result<String> {
    let cannot = |e| Error::io(Kind::FileMissing, format!("cannot read {}", path.display()), &e).without_hint();
    let input: Box<dyn Read> =
        if path == "-" { Box::new(stdin::open()?) } else { Box::new(std::fs::File::open(path).map_err(cannot)?) };
    let mut bytes = Vec::new();
    input.take(card::MOST_BYTES as u64).read_to_end(&mut bytes).map_err(cannot)?;
    text_file::decode(&bytes)
        .map_err(|why| Error::new(Kind::Usage, format!("{}: {why}", path.display())).without_hint())
}

fn list(out: &Terminal, reply: &Contacts) -> Result<()> {
    if out.json { out.document(reply) } else { table(out, reply) }?;
    super::expect_complete(&reply.problems)
}

fn table(out: &Terminal, found: &Contacts) -> Result<()> {
    sending::hint_at_people(out, found);
    let mut known = found.contacts.iter().filter(|contact| !contact.request).peekable();
    if known.peek().is_none() {
        return Ok(());
    }
    let mut table = Table::new(&["NAME", "GETS", "CODE"], &[]);
    for contact in known {
        let way = match (&contact.r#box, &contact.address) {
            (Some(_), _) => "letters in a box",
            (None, Some(_)) => "letters by hand",
            (None, None) => "age files",
        };
        table
            .row(out, [&contact.name, way, contact.code.as_deref().unwrap_or(out.dash())].map(str::to_owned).into())?;
    }
    table.flush(out)
}
