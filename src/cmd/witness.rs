//! `wizefs witness`.

mod others;

use super::Context;
use super::proof::replace;
use crate::client::Client;
use axum::http::Method;
use std::path::{Path, PathBuf};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::{self as api, Consistency};
use wizefs_datadir::text_file;
use wizefs_ledger::{Checkpoint, ConsistencyFile, Policy, Trust, Vkey};

/// Get trusted timestamps for the ledger, or save a checkpoint.
#[derive(Debug, clap::Args)]
#[command(
    args_conflicts_with_subcommands = true,
    after_help = "\
A witness confirms that the ledger existed at some time. It is a time-stamp authority (RFC 3161) or a cosigner (C2SP), which also \
refuses a second history. Nobody is contacted until you add one. A witness gets no names and no contents, but learns your address \
and when you work.

A node can rewrite its own history if nobody else has a checkpoint of it. Keep FILE on another machine. Each time you run this \
command with it, it checks that the ledger continues that checkpoint, and updates FILE. If not, it exits with code 26.

Examples:
  wizefs witness add digicert             a public authority; from then on, proofs carry its time
  wizefs witness add office https://tsa.example/ --ca root.pem
  wizefs witness for ann --at https://example.org       be the witness of a contact
  wizefs witness                          print the checkpoint
  wizefs witness -o /media/stick/log      save it elsewhere, and check the last one each time"
)]
pub struct Args {
    /// The file with the checkpoint, created if it is missing [default: print the checkpoint]
    #[arg(short, long, value_name = "FILE")]
    output: Option<PathBuf>,
    #[command(subcommand)]
    what: Option<others::What>,
}

impl Args {
    /// Whether the command may be the first one in a root folder.
    pub(crate) fn makes_root(&self) -> bool {
        self.what.as_ref().is_some_and(others::What::makes_root)
    }
}

/// Compare the log with the saved checkpoint, and save the new one.
///
/// # Errors
/// [`Kind::LedgerDamaged`] if the log does not continue it; [`Kind::FileExists`] for a file that is not a checkpoint.
pub(crate) fn run(context: &Context, args: &Args) -> Result<()> {
    match &args.what {
        Some(what) => others::run(context, what),
        None => context.with_node(|client| witness(context, args, client)),
    }
}

fn witness(context: &Context, args: &Args, client: &Client) -> Result<()> {
    let kept = args.output.as_deref().map(kept).transpose()?.flatten();
    let old = kept.as_deref().map(Checkpoint::unchecked).transpose();
    let old = old.map_err(|e| {
        Error::new(Kind::FileExists, format!("the file for the checkpoint: {e}")).hint("choose another name")
    })?;
    let note = match old.as_ref().zip(kept.as_deref()) {
        None => String::from_utf8_lossy(&client.text("/log/checkpoint")?).into_owned(),
        Some((old, kept)) => extended(client, old).map_err(|error| match error.kind {
            Kind::LedgerDamaged if is_altered(client, old, kept) => altered(),
            _ => error,
        })?,
    };
    let new = Checkpoint::unchecked(&note).map_err(|e| Error::new(Kind::Internal, e.to_string()))?;
    if let Some(path) = &args.output {
        replace(path, note.as_bytes(), old.as_ref().map_or("", |old| old.origin.as_str()))?;
    }
    let _reported: serde_json::Value = client.post_text("/v1/log/witnessed", &note)?;
    let since = old.as_ref().map(|old| old.size);
    match (&args.output, context.out.json) {
        (_, true) => context.out.document(&serde_json::json!({
            "v": api::V, "log": new.origin, "size": new.size, "root": new.root.to_string(), "since": since,
            "checkpoint": note,
        })),
        (None, false) => context.out.raw(note.as_bytes()),
        (Some(path), false) => {
            let since = since.map_or_else(String::new, |since| format!("; it continues the last one, of {since}"));
            context.out.done(&format!("saved a checkpoint of {} entries in {}{since}", new.size, path.display()));
            Ok(())
        }
    }
}

/// The content of the file; none if it does not exist. Do not read a pipe or a terminal, because that might block forever.
fn kept(path: &Path) -> Result<Option<String>> {
    let read = std::fs::metadata(path).and_then(|found| match found.is_file() {
        true => std::fs::read(path).map(Some),
        false => Ok(None),
    });
    match read {
        Ok(None) => {
            let error =
                Error::new(Kind::FileExists, format!("{} already exists and is not a checkpoint", path.display()));
            Err(error.hint("choose another name"))
        }
        Err(e) if e.kind() == std::io::ErrorKind::NotFound => Ok(None),
        Err(e) => Err(Error::io(Kind::FileMissing, format!("cannot read {}", path.display()), &e)),
        Ok(Some(bytes)) => match text_file::flaw(&bytes) {
            None => Ok(Some(text_file::tidy(&bytes))),
            Some(flaw) => {
                let text = format!("{} already exists and is not a checkpoint, because {flaw}", path.display());
                Err(Error::new(Kind::FileExists, text).hint("if it is another file, choose another name"))
            }
        },
    }
}

/// Whether a checkpoint names this log, but has no valid signature of its key. Then it says nothing about the history.
fn is_altered(client: &Client, old: &Checkpoint, kept: &str) -> bool {
    let key = client.get::<api::Status>("/v1/status").ok().and_then(|status| Vkey::parse(&status.ledger.vkey));
    key.is_some_and(|key| {
        key.name == old.origin && !matches!(Policy::of_logs(vec![key]).judge(kept), Ok(Trust::Trusted(_)))
    })
}

fn altered() -> Error {
    let text = "the saved checkpoint was changed after it was signed, or this log has not signed it, so it says nothing about the history";
    Error::new(Kind::Damaged, text).hint("use another copy of it, or choose another name")
}

/// The present checkpoint, with a proof that it continues the saved one.
fn extended(client: &Client, old: &Checkpoint) -> Result<String> {
    let rewritten = |why: &str| {
        let text = format!(
            "the history was rewritten: it does not continue the saved checkpoint of {} entries: {why}",
            old.size
        );
        Error::new(Kind::LedgerDamaged, text)
            .hint("keep that checkpoint, because it proves that this ledger has been replaced")
    };
    let reply: Consistency = match client.call(Method::GET, &format!("/v1/log/since/{}", old.size), None::<&()>) {
        Err(e) if e.kind == Kind::Usage => return Err(rewritten(&e.message)),
        other => other?,
    };
    let proof = ConsistencyFile::parse(&reply.proof).map_err(|e| rewritten(&e.to_string()))?;
    proof.check(old).map_err(|e| rewritten(&e.to_string()))?;
    Ok(proof.checkpoint)
}
