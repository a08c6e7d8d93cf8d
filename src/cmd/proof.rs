//! `wizefs proof`.

use super::{Context, complete, moment};
use crate::client::Client;
use crate::terminal::Terminal;
use clap_complete::engine::ArgValueCompleter;
use std::ffi::OsString;
use std::io::Read;
use std::path::{Path, PathBuf};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::Target;
use wizefs_api::url::{segment, segments};
use wizefs_api::when::When;
use wizefs_api::{Consistency, Proof, ProvenPast};
use wizefs_datadir::atomic_file::Replacement;
use wizefs_datadir::text_file;
use wizefs_evidence::proof_check::OPENING;
use wizefs_ledger::{ProofFile, StateProof, Transaction};

/// Write a proof of what a file contains, and since when.
#[derive(Debug, clap::Args)]
#[command(after_help = format!("\
A proof is a C2SP tlog-proof: the signed transaction, its place in the ledger, and a signed checkpoint. To check it, somebody needs \
the file, the proof and the verifier key of the ledger (wizefs status --json): wizefs verify FILE --proof PROOF --policy KEYS
Under stake, KEYS must have the stake key instead (wizefs nodes --policy). For a shard, the key of its main chain will do, too \
(wizefs shards --policy).

{}

Examples:
  wizefs proof docs/a.txt -o a.tlog-proof             this content was recorded
  wizefs proof docs/a.txt -o a.tlog-proof --state     and is the current version, or nothing is there
  wizefs proof docs/a.txt -o a.tlog-proof --first     the date since which it is unchanged
  wizefs proof docs/a.txt -o a.tlog-proof --at 3d     the content that it had three days ago
  wizefs proof docs/film -o f.tlog-proof --range 0-999   only the first 1000 bytes
  wizefs proof --since 120                            the ledger has only grown since it had 120 entries", moment::HELP))]
pub struct Args {
    /// A path in a bucket; for a removed file, the proof shows the removal
    #[arg(value_name = "BUCKET/PATH", required_unless_present = "since", add = ArgValueCompleter::new(complete::targets))]
    target: Option<OsString>,
    /// Write the proof to FILE instead of standard output
    #[arg(short, long, value_name = "FILE")]
    output: Option<PathBuf>,
    /// Also write FILE.state, which proves that this is the current version, or that nothing is there
    #[arg(long, requires = "output", conflicts_with = "since")]
    state: bool,
    /// Prove the oldest record since which the content is unchanged, instead of the newest
    #[arg(long, conflicts_with_all = ["since", "state"])]
    first: bool,
    /// Also write FILE.slice, which proves only the bytes FIRST to LAST
    #[arg(long, value_name = "FIRST-LAST", requires = "output", conflicts_with = "since", value_parser = range)]
    range: Option<(u64, u64)>,
    /// Also write FILE.open, with which others can compare the content of an encrypted file with the proof
    #[arg(long, requires = "output", conflicts_with_all = ["since", "range"])]
    open: bool,
    /// Prove the record of the content that was there at WHEN; only --state shows that it was still there
    #[arg(long, value_name = "WHEN", conflicts_with = "since")]
    at: Option<String>,
    /// Prove that the ledger has only grown since it had SIZE entries
    #[arg(long, value_name = "SIZE", conflicts_with = "target")]
    since: Option<u64>,
}

/// The first lines of the files.
const PROOF: &str = "c2sp.org/tlog-proof@v1\n";
pub(super) const STATE_PROOF: &str = "wizefs.invalid/state-proof@v1\n";
/// The bytes of a file that are read to find its first line, however it was saved.
const START_BYTES: u64 = 4096;

/// Reads `FIRST-LAST`.
pub(super) fn range(text: &str) -> std::result::Result<(u64, u64), String> {
    let parsed = text.split_once('-').and_then(|(first, last)| Some((first.parse().ok()?, last.parse().ok()?)));
    parsed.filter(|(first, last): &(u64, u64)| first <= last).ok_or_else(|| "expected FIRST-LAST, such as 0-999".into())
}

/// The file beside a proof with this ending.
pub(super) fn beside(proof: &Path, ending: &str) -> PathBuf {
    let mut name = proof.as_os_str().to_owned();
    name.push(ending);
    name.into()
}

/// Create the proof and write it.
///
/// # Errors
/// As `Log::prove` and `Log::slice`; [`Kind::FileExists`] for a file that is not a proof.
pub(crate) fn run(context: &Context, args: &Args) -> Result<()> {
    if let Some(size) = args.since {
        let proof: Consistency =
            context.with_node(|client| client.get(&format!("/v1/log/since/{size}?anchor=true")))?;
        if let Some(path) = &args.output {
            replace(path, proof.proof.as_bytes(), "old ")?;
        }
        return match &args.output {
            _ if context.out.json => context.out.document(&proof),
            Some(path) => {
                context.out.done(&format!(
                    "proof that the log has only grown since it had {size} entries: {}",
                    path.display()
                ));
                Ok(())
            }
            None => context.out.raw(proof.proof.as_bytes()),
        };
    }
    let target = args.target.as_deref().ok_or_else(|| Error::new(Kind::Usage, "name a file in a bucket"))?;
    let target = super::real_path::target(context, target)?;
    let when = args.at.as_deref().map(When::parse).transpose()?;
    context.with_node(|client| prove(context, args, &target, when.as_ref(), client))
}

fn prove(context: &Context, args: &Args, target: &Target, when: Option<&When>, client: &Client) -> Result<()> {
    if target.path.is_root() {
        let error = Error::new(Kind::Usage, format!("{} is a bucket: name a path in it", target.bucket));
        return Err(error.hint(format!("wizefs list {} shows the files", target.bucket)));
    }
    let bucket = segment(target.bucket.as_str().as_bytes());
    let path = segments(target.path.as_bytes());
    let moment = when
        .map(|when| moment::find(&context.out, client, moment::Question::about(&target.bucket, &target.path), when))
        .transpose()?;
    let at = moment.map_or_else(String::new, |moment| format!("&at={}", moment::query(&moment)));
    let query = format!("state={}&open={}&first={}{at}", args.state, args.open, args.first);
    let mut dated: Proof = client.get(&format!("/v1/buckets/{bucket}/proof/{path}?{query}"))?;
    if let Some(output) = &args.output {
        let slice =
            args.range.map(|(first, last)| format!("/v1/buckets/{bucket}/slice/{path}?first={first}&last={last}{at}"));
        let slice = slice.map(|uri| download(client, &uri)).transpose()?;
        dated.files = write(output, &dated, slice)?;
    }
    match &args.output {
        _ if context.out.json => return context.out.document(&dated),
        Some(_) => context.out.done(&result(&dated)),
        None => context.out.raw(dated.proof.as_deref().unwrap_or_default().as_bytes())?,
    }
    advise(&context.out, &dated);
    Ok(())
}

/// Write the files of a proof, and return their names. Nothing is written unless all of them may be replaced.
fn write(output: &Path, proof: &Proof, slice: Option<Vec<u8>>) -> Result<Vec<String>> {
    let is_again = is_replaceable(output, PROOF)?;
    is_replaceable(&beside(output, ".state"), STATE_PROOF)?;
    if proof.open.is_some() {
        is_replaceable(&beside(output, ".open"), OPENING)?;
    }
    if slice.is_some() && !is_again {
        // Nothing in a slice identifies it, so it is only replaced together with its proof.
        refuse_existing(&beside(output, ".slice"))?;
    }
    let mut files = Vec::new();
    if let Some(text) = &proof.proof {
        replace(output, text.as_bytes(), PROOF)?;
        files.push(output.to_owned());
    } else {
        forget(output, PROOF)?;
    }
    if let Some(state) = &proof.state {
        files.push(beside(output, ".state"));
        replace(&beside(output, ".state"), state.as_bytes(), STATE_PROOF)?;
    } else {
        // An old file would belong to another checkpoint.
        forget(&beside(output, ".state"), STATE_PROOF)?;
    }
    if let Some(open) = &proof.open {
        files.push(beside(output, ".open"));
        replace(&beside(output, ".open"), open.as_bytes(), OPENING)?;
    }
    if let Some(slice) = slice {
        files.push(beside(output, ".slice"));
        replace(&beside(output, ".slice"), &slice, "")?;
    }
    Ok(files.iter().map(|file| file.display().to_string()).collect())
}

fn result(proof: &Proof) -> String {
    let subject = format!("{}/{}", proof.bucket, proof.path.text());
    let written = proof.files.join(", ");
    let is_there = || {
        let state = proof.state.as_deref().and_then(|text| StateProof::parse(text).ok()?.check().ok());
        state.is_some_and(|state| state.entry.is_some())
    };
    let block = proof.state_block.unwrap_or_default();
    let then =
        proof.past.as_ref().map_or_else(String::new, |past| format!(" as it was {}", moment::describe(&past.moment)));
    match proof.index {
        Some(index) => format!("{subject}{then} is entry {index} of {}: {written}", proof.log_size),
        None if is_there() => format!("{subject} is there at block {block}: {written}"),
        None => format!("nothing is at {subject} at block {block}: {written}"),
    }
}

/// Say what the person who checks the proof will miss, and how to get a better one.
fn advise(out: &Terminal, made: &Proof) {
    let Proof { unchanged_since, past, .. } = made;
    if let Some(ProvenPast { moment, .. }) = past {
        let then = moment::describe(moment);
        match made.state_block {
            None => {
                out.hint(&format!("this proves the record that applied {then}; only --state shows that it still did"))
            }
            Some(block) if moment.is_within_block => {
                out.hint(&format!("only blocks have a state, so this proves the one after block {block}"));
            }
            Some(_) => {}
        }
    }
    if let Some(since) = unchanged_since {
        let is = if past.is_some() { "was" } else { "is" };
        out.hint(&format!("the content {is} unchanged since {since}; --first proves that earlier date"));
    }
    let proof = made.proof.as_deref().and_then(|text| ProofFile::parse(text).ok());
    let transaction = proof.and_then(|proof| Transaction::from_bytes(&proof.bytes).ok());
    let Some(change) = transaction.as_ref().and_then(Transaction::file) else { return };
    if change.op.is_sealed() && made.open.is_none() {
        out.hint("the file is encrypted; with --open, others can compare its content with the proof");
    }
    if !change.op.moves().is_empty() && made.state.is_none() {
        out.hint("this proves only a move; with --state, the proof also shows what is at the path");
    }
}

fn download(client: &Client, uri: &str) -> Result<Vec<u8>> {
    let mut slice = Vec::new();
    let each = |chunk: &[u8]| {
        slice.extend_from_slice(chunk);
        Ok(())
    };
    client.download(uri, |_| (), each)?;
    Ok(slice)
}

/// Write a proof completely or not at all. Replace only a file of the same kind, which starts with `kind`.
pub(super) fn replace(path: &Path, bytes: &[u8], kind: &str) -> Result<()> {
    is_replaceable(path, kind)?;
    let cannot = |e: std::io::Error| Error::io(Kind::Failed, format!("cannot write {}", path.display()), &e);
    Replacement::write_beside(path, bytes, 0o666).and_then(|new| new.commit(path)).map_err(cannot)
}

fn exists_already(path: &Path) -> Error {
    let text = format!("{} already exists and is not a proof of this kind", path.display());
    Error::new(Kind::FileExists, text).hint("choose another name")
}

fn refuse_existing(path: &Path) -> Result<()> {
    if path.symlink_metadata().is_ok() { Err(exists_already(path)) } else { Ok(()) }
}

fn is_replaceable(path: &Path, kind: &str) -> Result<bool> {
    let mut start = Vec::new();
    // Do not read a pipe or a terminal, because that might block forever.
    let read = std::fs::metadata(path).and_then(|found| match found.is_file() {
        true => std::fs::File::open(path)?.take(START_BYTES).read_to_end(&mut start).map(|_| true),
        false => Ok(false),
    });
    match read {
        Err(e) if e.kind() == std::io::ErrorKind::NotFound => Ok(false),
        Ok(true) if text_file::tidy(&start).starts_with(kind) => Ok(true),
        _ => Err(exists_already(path)),
    }
}

fn forget(path: &Path, kind: &str) -> Result<()> {
    if is_replaceable(path, kind)? {
        std::fs::remove_file(path)
            .map_err(|e| Error::io(Kind::Failed, format!("cannot remove {}", path.display()), &e))?;
    }
    Ok(())
}
