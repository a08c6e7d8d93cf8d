//! `wizefs note`, and the option `-m` of the commands that make a change.

use super::{Context, complete, standing};
use crate::client::Client;
use axum::http::Method;
use clap_complete::engine::ArgValueCompleter;
use std::ffi::OsString;
use wizefs_api::error::Result;
use wizefs_api::name::Target;
use wizefs_api::url::route;
use wizefs_api::{Changed, NewNote};

/// Add a signed note to a change.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
A note is signed and dated, and appears in wizefs log and in exports. It cannot be edited. Encrypted buckets have no notes.

Examples:
  wizefs note docs/a.csv \"Unit corrected\"         about the last change of a file
  wizefs note docs \"Study closed\"                 about the whole bucket
  wizefs put a.csv docs -m \"Unit corrected\"       together with the change; also for remove and accept")]
pub struct Args {
    /// A bucket, or a path in it
    #[arg(value_name = "BUCKET[/PATH]", add = ArgValueCompleter::new(complete::targets))]
    target: OsString,
    /// One line of at most 1,024 bytes
    #[arg(value_name = "TEXT")]
    text: String,
    /// The change that the note is about, from wizefs log --json [default: the last one]
    #[arg(long, value_name = "TXID")]
    txid: Option<String>,
}

/// The option that adds a note to a change.
#[derive(Debug, clap::Args)]
pub(super) struct Message {
    /// Record this note about the change
    #[arg(short, long, value_name = "TEXT")]
    message: Option<String>,
}

impl Message {
    /// Let the next requests carry the note.
    pub(super) fn attach(&self, client: &Client) -> Result<()> {
        self.message.as_ref().map_or(Ok(()), |text| client.set_note(text))
    }
}

/// Record the note, and print its transaction id.
pub(super) fn run(context: &Context, args: &Args) -> Result<()> {
    let Target { bucket, path, .. } = super::real_path::target(context, &args.target)?;
    let note = NewNote { text: args.text.clone(), txid: args.txid.clone() };
    let uri = route(&bucket, "notes", &path);
    let noted: Changed = context.with_node(|client| client.call(Method::POST, &uri, Some(&note)))?;
    if context.out.json {
        return context.out.document(&noted);
    }
    context.out.done(&format!("the note is recorded, {}", standing(noted.block)));
    noted.txid.map_or(Ok(()), |txid| context.out.id(&txid))
}
