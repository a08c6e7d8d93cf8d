//! `wizefs share`.

use super::sending::{self, conversation_uri, exchange, state, subject, who};
use super::{Context, complete, get, proof};
use crate::client::Client;
use crate::passphrase::PassArgs;
use crate::terminal::{Table, Terminal};
use axum::http::Method;
use clap_complete::engine::ArgValueCompleter;
use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::quantity::short;
use wizefs_api::{Contacts, Delivery, FileAt, Messages, NewMessage, Passphrase};
use wizefs_mail::PASSPHRASE;
use wizefs_mail::format::sealing;

/// Share files with contacts, end-to-end encrypted.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
Nobody else can open it. But what was read cannot be unread: an end removes only the copies that wizefs keeps.

Examples:
  wizefs share docs/plan.pdf bob eve --until 30d    through their mailboxes; without one, as encrypted files
  wizefs share docs/plan.pdf age1... -o plan.age    for somebody who has only age
  wizefs share docs/plan.pdf eve.pub                for somebody who has age and a key of SSH
  wizefs share docs/plans --passphrase              one archive, for everybody who knows a passphrase
  wizefs share                                      who has what
  wizefs share --end ID                             take it back")]
pub struct Args {
    /// A file or folder in a bucket
    #[arg(value_name = "BUCKET/PATH", add = ArgValueCompleter::new(complete::targets))]
    target: Option<OsString>,
    /// Contacts, age recipients, or public keys of SSH and their .pub files
    #[arg(value_name = "TO", add = ArgValueCompleter::new(complete::contacts))]
    to: Vec<String>,
    /// End the share at the start of a date, at a time, or after a span such as 30d
    #[arg(long, value_name = "TIME", requires = "target", value_parser = super::token::until)]
    until: Option<jiff::Timestamp>,
    /// Give only the bytes FIRST to LAST
    #[arg(long, value_name = "FIRST-LAST", requires = "target", value_parser = proof::range)]
    range: Option<(u64, u64)>,
    /// Send this text with it
    #[arg(short, long, value_name = "TEXT", requires = "target")]
    message: Option<String>,
    /// Write the encrypted file to FILE instead of a mailbox; several go into a folder of this name
    #[arg(short, long, value_name = "FILE", requires = "target")]
    output: Option<PathBuf>,
    /// Encrypt it with a passphrase
    #[arg(long, requires = "target", conflicts_with = "to")]
    passphrase: bool,
    #[command(flatten)]
    pass: PassArgs,
    /// End the share with this id
    #[arg(long, value_name = "ID", conflicts_with = "target")]
    end: Option<String>,
}

/// Share, end a share, or list the shares.
///
/// # Errors
/// As `Mail::send_message` and `Mail::end_share`; [`Kind::FileExists`] for the output.
pub(crate) fn run(context: &Context, args: &Args) -> Result<()> {
    match (&args.target, &args.end) {
        (Some(target), _) => share(context, args, target),
        (None, Some(id)) => context.with_node(|client| end(&context.out, client, id)),
        (None, None) => context.with_node(|client| list(&context.out, client)),
    }
}

/// The recipient that TO stands for.
fn recipient(to: &str) -> Result<String> {
    if !to.ends_with(".pub") || !Path::new(to).exists() {
        return Ok(sealing::without_comment(to));
    }
    let text = super::contact::small_text(Path::new(to))?;
    if !sealing::is_recipient(text.trim()) || text.trim().lines().count() > 1 {
        return Err(Error::new(Kind::Usage, format!("{to} does not have exactly one public key")).without_hint());
    }
    Ok(sealing::without_comment(text.trim()))
}

fn share(context: &Context, args: &Args, target: &OsStr) -> Result<()> {
    let named = args.to.iter().map(|to| recipient(to)).collect::<Result<Vec<_>>>()?;
    let people: Vec<&str> = if args.passphrase { vec![PASSPHRASE] } else { named.iter().map(String::as_str).collect() };
    if people.is_empty() || people.contains(&"") {
        return Err(Error::new(Kind::Usage, "name a contact or an age recipient, or use --passphrase")
            .hint("wizefs share --help"));
    }
    args.output.iter().filter(|path| !get::is_folder(path)).try_for_each(|path| get::expect_free(path))?;
    if let Some(folder) = args.output.as_ref().and_then(|path| path.parent()) {
        // This comes first, because a share cannot be taken out of the record.
        let made = std::fs::create_dir_all(folder);
        made.map_err(|e| Error::io(Kind::Failed, format!("cannot make the folder {}", folder.display()), &e))?;
    }
    let new = NewMessage {
        text: args.message.clone().unwrap_or_default(),
        files: vec![FileAt { range: args.range.map(Into::into), ..sending::file_at(context, target)? }],
        until: args.until.map(|until| until.strftime("%FT%TZ").to_string()),
        by_hand: args.output.is_some(),
        passphrase: args.passphrase.then(|| args.pass.read_exact("the sealed file")).transpose()?.map(Passphrase),
        ..NewMessage::default()
    };
    context.with_node(|client| {
        sending::send(&context.out, client, &people, &new, args.output.as_deref())?;
        if new.until.is_none() && new.text.is_empty() {
            return Ok(());
        }
        let known = client.get::<Contacts>("/v1/contacts")?.contacts;
        if !people.iter().all(|who| known.iter().any(|known| known.name == *who && known.address.is_some())) {
            context.out.alert("people without wizefs get only the file: a text and an end are just recorded here");
        } else if let Some(until) = &new.until {
            context.out.hint(&format!("their wizefs removes its copy at {until}; nothing can remove other copies"));
        }
        Ok(())
    })
}

fn end(out: &Terminal, client: &Client, id: &str) -> Result<()> {
    let mut found = client.get::<Messages>("/v1/shares")?.messages;
    found.retain(|message| !id.is_empty() && message.id.starts_with(id));
    let [message] = &found[..] else {
        let how_many = if found.is_empty() { "no" } else { "more than one" };
        return Err(
            Error::new(Kind::NotFound, format!("{how_many} share has the id {id}")).hint("wizefs share lists them")
        );
    };
    let uri = format!("{}/{}", conversation_uri(&message.who), message.id);
    let ended: Messages = client.call(Method::DELETE, &uri, None::<&()>)?;
    exchange(client)?;
    out.done(&format!("the share of {} with {} has ended", subject(message), who(message)));
    out.hint(match message.state {
        Delivery::ByHand => "the end is recorded, but the sealed file can still be opened",
        Delivery::Received => "their wizefs is asked to remove its copy; nothing can remove other copies",
        _ => "it is taken out of the box, unless it was fetched already; wizefs share shows what became of it",
    });
    if out.json { out.document(&ended) } else { Ok(()) }
}

fn list(out: &Terminal, client: &Client) -> Result<()> {
    exchange(client)?;
    let found: Messages = client.get("/v1/shares")?;
    let complete = super::expect_complete(&found.problems);
    if out.json {
        return out.document(&found).and(complete);
    }
    if found.messages.is_empty() {
        out.hint("nothing is shared yet: wizefs share --help");
        return complete;
    }
    let mut table = Table::new(&["ID", "SINCE", "TO", "WHAT", "UNTIL", "STATE"], &[]);
    for one in &found.messages {
        let until = one.until.as_deref().unwrap_or(out.dash());
        let cells =
            [short(&one.id), &out.time(&one.time), who(one), &subject(one), until, &state(one)].map(str::to_owned);
        table.row(out, cells.into())?;
    }
    table.flush(out).and(complete)
}
