//! `wizefs bucket`: settings of one bucket.

pub(super) mod deleted;
mod exclude;
pub(super) mod versions;

use super::{Context, complete};
use crate::passphrase::PassArgs;
use axum::http::Method;
use clap_complete::engine::ArgValueCompleter;
use std::fs::File;
use std::path::{Path, PathBuf};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_api::quantity::count;
use wizefs_api::url::segment;
use wizefs_api::{
    Copies, CopiesRequest, NewPassphrase, NewReaders, Passphrase, PassphraseChanged, Readers, Recovery, RecoveryRequest,
};
use wizefs_datadir::passphrase::{beginning, read_secret};
use wizefs_datadir::recovery_key;
use wizefs_ledger::BucketKey;

/// Choose the copies, versions and exclusions of a bucket, hold it, change its passphrase, undelete it, or erase it.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
Examples:
  wizefs bucket copies docs               the machines that have the files
  wizefs bucket copies docs 2             from now on, two machines must have them
  wizefs bucket readers docs lab vault    only these two get the files
  wizefs bucket versions docs             the versions that this machine stores
  wizefs bucket exclude docs '*.iso'      these files get no versions and no backup
  wizefs bucket hold docs \"Case 17\"       nothing may be dropped or erased
  wizefs bucket undelete docs --as old    bring the deleted docs back under another name
  wizefs bucket passwd safe               change the passphrase of the bucket safe
  wizefs bucket recovery safe             print the key that opens it if the passphrase is lost
  wizefs bucket passwd safe --recovery -  type that key, and choose a new passphrase
No file is encrypted again. Somebody who has copied the old key file, and knows the old passphrase, still has the key.")]
pub struct Args {
    #[command(subcommand)]
    what: What,
}

#[derive(Debug, clap::Subcommand)]
enum What {
    /// Show which machines have the files, or choose how many must have them
    Copies {
        /// The bucket
        #[arg(value_name = "BUCKET", add = ArgValueCompleter::new(complete::buckets))]
        origin: String,
        /// Number of machines, with the one where the bucket is changed
        #[arg(value_name = "N", value_parser = clap::value_parser!(u8).range(1..))]
        copies: Option<u8>,
    },
    /// Show or name the other machines that may have the files
    Readers {
        /// The bucket
        #[arg(value_name = "BUCKET", add = ArgValueCompleter::new(complete::buckets))]
        origin: String,
        /// Names of nodes. They replace the current readers
        #[arg(value_name = "NODE")]
        readers: Vec<String>,
        /// No other machine gets further files
        #[arg(long, conflicts_with = "readers")]
        none: bool,
    },
    /// Show or choose which versions this machine stores
    Versions(versions::VersionsArgs),
    /// Show or choose the paths that get no versions, copies or backup
    Exclude(exclude::ExcludeArgs),
    /// Show, begin or end a legal hold
    Hold(versions::HoldArgs),
    /// Bring a deleted bucket back, with its history
    Undelete(deleted::UndeleteArgs),
    /// Erase a deleted bucket before its days are over
    Erase(deleted::EraseArgs),
    /// Change the passphrase
    Passwd {
        /// The bucket
        #[arg(value_name = "BUCKET", add = ArgValueCompleter::new(complete::buckets))]
        origin: String,
        #[command(flatten)]
        old: PassArgs,
        /// Read the new passphrase from the first line of FILE
        #[arg(long, value_name = "FILE")]
        new_passfile: Option<PathBuf>,
        /// Open the bucket with the recovery key in FILE instead of the old passphrase; with -, type it
        #[arg(long, value_name = "FILE")]
        recovery: Option<PathBuf>,
    },
    /// Print the recovery key, which opens the bucket without the passphrase
    Recovery {
        /// The bucket
        #[arg(value_name = "BUCKET", add = ArgValueCompleter::new(complete::buckets))]
        origin: String,
        #[command(flatten)]
        pass: PassArgs,
    },
}

/// Do what the subcommand says.
///
/// # Errors
/// As `Holders::set_copies` and `Lifecycle::change_passphrase`.
pub(crate) fn run(context: &Context, args: &Args) -> Result<()> {
    match &args.what {
        What::Copies { origin, copies } => show_copies(context, &BucketName::new(origin)?, *copies),
        What::Readers { origin, readers, none } => {
            show_readers(context, &BucketName::new(origin)?, (*none || !readers.is_empty()).then_some(readers))
        }
        What::Versions(args) => versions::versions(context, args),
        What::Exclude(args) => exclude::run(context, args),
        What::Hold(args) => versions::hold(context, args),
        What::Undelete(args) => deleted::undelete(context, args),
        What::Erase(args) => deleted::erase(context, args),
        What::Passwd { origin, old, new_passfile, recovery } => {
            let new = PassArgs { passfile: new_passfile.clone(), extpass: None };
            change_passphrase(context, &BucketName::new(origin)?, old, &new, recovery.as_deref())
        }
        What::Recovery { origin, pass } => print_recovery_key(context, &BucketName::new(origin)?, pass),
    }
}

fn show_copies(context: &Context, name: &BucketName, wanted: Option<u8>) -> Result<()> {
    let uri = format!("/v1/buckets/{}/copies", segment(name.as_str().as_bytes()));
    let reply: Copies = context.with_node(|client| match wanted {
        Some(copies) => client.call(Method::PUT, &uri, Some(&CopiesRequest { copies })),
        None => client.get(&uri),
    })?;
    if context.out.json {
        return context.out.document(&reply);
    }
    for line in &reply.nodes {
        let lacks: Vec<_> = reply.lacking.iter().filter(|lack| lack.node == line.node).collect();
        let state = match (line.home, line.complete) {
            (true, _) if lacks.is_empty() => "changes it",
            (true, _) => "changes it, but lacks:",
            (false, Some(false)) if !lacks.is_empty() => "is copying, and lacks:",
            (false, Some(true)) => "has all files",
            (false, Some(false)) => "is copying",
            (false, None) => "not reachable",
        };
        context.out.line(&format!("{:<16} {state}", line.node))?;
        for lack in lacks {
            context.out.line(&format!("  {}: {}", lack.path, lack.reason))?;
        }
    }
    let missing = u64::from(reply.copies).saturating_sub(reply.nodes.len().max(1) as u64);
    if missing > 0 {
        let missing = count(missing, "more machine");
        context.out.hint(&format!("{name} will also be copied to {missing}, once the chain has them: wizefs invite"));
    }
    Ok(())
}

fn show_readers(context: &Context, name: &BucketName, wanted: Option<&[String]>) -> Result<()> {
    let uri = format!("/v1/buckets/{}/readers", segment(name.as_str().as_bytes()));
    let reply: Readers = context.with_node(|client| match wanted {
        Some(readers) => client.call(Method::PUT, &uri, Some(&NewReaders { readers: readers.to_vec() })),
        None => client.get(&format!("{uri}?newest=true")),
    })?;
    if context.out.json {
        return context.out.document(&reply);
    }
    reply.readers.iter().try_for_each(|reader| context.out.line(reader))?;
    if reply.readers.is_empty() {
        context.out.hint(&format!("no other machine gets the files of {name}"));
    } else if wanted.is_some() {
        context.out.hint(&format!("a reader keeps a copy from its first mount on: wizefs mount {name}"));
    }
    Ok(())
}

fn print_recovery_key(context: &Context, name: &BucketName, pass: &PassArgs) -> Result<()> {
    let request = RecoveryRequest { passphrase: Passphrase(pass.read(&format!("the bucket {name}"))?.for_new()) };
    let uri = format!("/v1/buckets/{}/recovery", segment(name.as_str().as_bytes()));
    let recovery: Recovery = context.with_node(|client| client.call(Method::POST, &uri, Some(&request)))?;
    let key = String::from_utf8_lossy(recovery.content.bytes());
    if context.out.json {
        return context.out.document(&serde_json::json!({ "v": recovery.v, "bucket": name, "key": key.trim_end() }));
    }
    context.out.line(key.trim_end())?;
    context.out.hint(&format!("anybody who has this key can read {name}: keep it away from this computer"));
    Ok(())
}

pub(super) fn read_recovery_key(path: &Path) -> Result<BucketKey> {
    if path == Path::new("-") {
        return recovery_key::parse(&read_secret("Recovery key: ")?, "the input");
    }
    // It may be a pipe.
    let file = File::open(path).and_then(beginning);
    let bytes = file.map_err(|e| Error::io(Kind::Failed, format!("cannot read {}", path.display()), &e))?;
    recovery_key::parse(&bytes, &path.display().to_string())
}

/// Ask for the old and the new passphrase, and change it.
fn change_passphrase(
    context: &Context,
    name: &BucketName,
    old: &PassArgs,
    new: &PassArgs,
    recovery: Option<&Path>,
) -> Result<()> {
    let old = match recovery {
        Some(_) => None,
        None => Some(Passphrase(old.read(&format!("the bucket {name}"))?.for_new())),
    };
    // A typing error is reported before the new passphrase is typed.
    let key = recovery.map(read_recovery_key).transpose()?;
    let recovery_content = key.map(|key| Passphrase(recovery_key::text(&key).as_bytes().to_vec().into()));
    let new = Passphrase(new.read_new(&format!("the bucket {name} from now on"))?);
    let request = NewPassphrase { old, recovery: None, recovery_content, new };
    let uri = format!("/v1/buckets/{}/passphrase", segment(name.as_str().as_bytes()));
    let changed: PassphraseChanged = context.with_node(|client| client.call(Method::PUT, &uri, Some(&request)))?;
    context.out.done(&format!("the passphrase of {name} is changed"));
    if context.out.json { context.out.document(&changed) } else { Ok(()) }
}
