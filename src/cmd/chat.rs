//! `wizefs chat`.

use super::sending::{self, conversation_uri, exchange};
use super::{Context, complete};
use crate::client::Client;
use crate::terminal::interrupt::unless_interrupted;
use crate::terminal::{Table, Terminal};
use axum::http::Method;
use clap_complete::engine::ArgValueCompleter;
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::io::{BufRead, IsTerminal};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::escape;
use wizefs_api::quantity::size;
use wizefs_api::{Contacts, Message, Messages, NewMessage, Staying};
use wizefs_datadir::config::ListenArgs;

/// How many messages are shown before the new ones.
const FOLLOWED: usize = 100;
/// How many characters of the last message the list of conversations shows.
const PREVIEW: usize = 50;

/// Read and write signed, encrypted messages.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
Your signature stands under what you write, and can be shown to others. For talk that should leave no trace, use Signal.

Examples:
  wizefs chat                                     all conversations
  wizefs chat bob                                 one of them; on a terminal, type lines to send them
  wizefs chat bob \"See you at ten\"                send one message
  wizefs chat bob,eve \"The plan\" --with docs/plan.pdf")]
pub struct Args {
    /// A contact; to send, also several with commas between them
    #[arg(value_name = "WHO", add = ArgValueCompleter::new(complete::contacts))]
    who: Option<String>,
    /// The text to send
    #[arg(value_name = "TEXT")]
    text: Option<String>,
    /// Send this file or folder with it; may be repeated
    #[arg(long, value_name = "BUCKET/PATH", requires = "who", add = ArgValueCompleter::new(complete::targets))]
    with: Vec<OsString>,
    /// Also print new messages as they come; starts the node if none is running
    #[arg(short, long, requires = "who", conflicts_with_all = ["text", "with"])]
    follow: bool,
}

/// List the conversations, show one, or send a message.
///
/// # Errors
/// As `Mail::messages` and `Mail::send_message`.
pub(crate) fn run(context: &Context, args: &Args) -> Result<()> {
    let out = &context.out;
    let Some(who) = &args.who else { return context.with_node(|client| list(out, client)) };
    let people: Vec<&str> = who.split(',').map(str::trim).collect();
    if people.contains(&"") {
        return Err(Error::new(Kind::Usage, "the name of a contact is empty").hint("wizefs chat --help"));
    }
    if args.text.is_some() || !args.with.is_empty() {
        let files = args.with.iter().map(|target| sending::file_at(context, target)).collect::<Result<_>>()?;
        let new = NewMessage { text: args.text.clone().unwrap_or_default(), files, ..NewMessage::default() };
        return context.with_node(|client| sending::send(out, client, &people, &new, None));
    }
    let is_typed = !out.json && std::io::stdin().is_terminal() && std::io::stdout().is_terminal();
    if args.follow || is_typed {
        // A mistyped name must not start a node.
        context.with_node(|client| client.get::<Messages>(&format!("{}?n=0", conversation_uri(who))))?;
        return context.with_lasting_node(&ListenArgs::default(), |client| {
            client.call::<Staying>(Method::POST, "/v1/stay", None::<&()>)?;
            if args.follow { follow(out, client, who) } else { talk(context, client, who) }
        });
    }
    let found: Messages =
        context.with_node(|client| exchange(client).and_then(|()| client.get(&conversation_uri(who))))?;
    if out.json {
        return out.document(&found).and(super::expect_complete(&found.problems));
    }
    if found.messages.is_empty() && found.problems.is_empty() {
        out.hint(&format!("there are no messages yet: wizefs chat {who} TEXT"));
    }
    found.messages.iter().try_for_each(|message| print(out, message))?;
    super::expect_complete(&found.problems)
}

fn list(out: &Terminal, client: &Client) -> Result<()> {
    exchange(client)?;
    let found: Contacts = client.get("/v1/contacts")?;
    if out.json {
        return out.document(&found).and(super::expect_complete(&found.problems));
    }
    let mut table = Table::new(&["WHO", "WHEN", "LAST MESSAGE"], &[]);
    for contact in &found.contacts {
        let cells = contact.last.as_ref().map_or([out.dash(), out.dash()].map(str::to_owned), |last| {
            let line = last.text.trim().lines().next().map(|line| line.chars().take(PREVIEW).collect());
            let author = if last.mine { "you: " } else { "" };
            [out.time(&last.time), author.to_owned() + &line.unwrap_or_else(|| sending::subject(last))]
        });
        table.row(out, [contact.name.clone()].into_iter().chain(cells).collect())?;
    }
    if !found.contacts.is_empty() {
        table.flush(out)?;
    }
    sending::hint_at_people(out, &found);
    super::expect_complete(&found.problems)
}

/// Print a message. Its text is indented, so that it cannot look like the head of another message.
pub(super) fn print(out: &Terminal, message: &Message) -> Result<()> {
    let author = if message.mine { format!("you ({})", sending::state(message)) } else { message.who.clone() };
    let mut lines = vec![format!("{}  {author}", out.time(&message.time))];
    lines.extend(message.text.lines().map(|line| format!("    {}", line.replace('\t', "    "))));
    let end = match (&message.ended, &message.until) {
        (Some(_), _) => ", ended".to_owned(),
        (None, until) => until.as_ref().map(|until| format!(", until {until}")).unwrap_or_default(),
    };
    for file in &message.files {
        let place = file.at.as_ref().map_or(file.name.clone(), |at| format!("{}/{}", at.bucket, at.path));
        let part = file.range.map(|[first, last]| format!(", bytes {first}-{last}")).unwrap_or_default();
        lines.push(format!("  + {place} ({}{part}{end})", size(file.size)));
    }
    lines.iter().try_for_each(|line| out.line(&escape(line)))
}

/// Print the newest messages, and then each new one and what becomes of your own.
fn follow(out: &Terminal, client: &Client, who: &str) -> Result<()> {
    let (mut seen, mut printed) = (BTreeMap::new(), Ok(()));
    client.watch(&format!("{}?n={FOLLOWED}", conversation_uri(who)), "message", |found: Messages| {
        printed = found.messages.iter().try_for_each(|message| {
            let state = sending::state(message);
            match seen.insert(message.id.clone(), state.clone()) {
                None if out.json => out.document(message),
                None => print(out, message),
                Some(before) if before != state && message.mine && !out.json => {
                    let start: String = message.text.chars().take(PREVIEW / 2).collect();
                    let what = if start.is_empty() { sending::subject(message) } else { start };
                    out.line(&escape(&format!("  ({state}: {what})")))
                }
                Some(_) => Ok(()),
            }
        });
        printed.is_err()
    })?;
    printed
}

/// Follow the conversation on another thread, and send each line that is typed.
fn talk(context: &Context, client: &Client, who: &str) -> Result<()> {
    let (out, name) = (context.out, who.to_owned());
    let watcher =
        Client::running(&context.config()?)?.ok_or_else(|| Error::new(Kind::Stopping, "the node has stopped"))?;
    let watching = std::thread::Builder::new().spawn(move || match follow(&out, &watcher, &name) {
        Err(error) if error.kind.signal().is_none() => out.error(&error),
        _ => {}
    });
    drop(watching.map_err(|e| Error::io(Kind::Internal, "cannot start", &e))?);
    out.hint("type a line to send it; Ctrl-D ends");
    let contacts = client.get::<Contacts>("/v1/contacts")?.contacts;
    // The conversation shows what was sent. Only the name of a sealed file must be said.
    let mut sender = out;
    sender.quiet |= contacts.iter().any(|contact| contact.name == who && contact.r#box.is_some());
    while let Some(line) = unless_interrupted(|| std::io::stdin().lock().split(b'\n').next())? {
        let line = line.map_err(|e| Error::io(Kind::Failed, "cannot read the terminal", &e))?;
        let new = NewMessage { text: String::from_utf8_lossy(&line).trim().to_owned(), ..NewMessage::default() };
        if !new.text.is_empty() {
            sending::send(&sender, client, &[who], &new, None)?;
        }
    }
    Ok(())
}
