//! `wizefs export`.

use super::{Context, complete, moment};
use crate::client::{Client, Part, ended_early};
use crate::passphrase::PassArgs;
use crate::terminal::{Measure, Progress, Terminal, talk};
use clap_complete::engine::ArgValueCompleter;
use std::cell::OnceCell;
use std::ffi::OsString;
use std::io;
use std::path::{Path, PathBuf};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::Target;
use wizefs_api::quantity::count;
use wizefs_api::url::route;
use wizefs_api::when::When;
use wizefs_api::{Exported, PackageLine};
use wizefs_datadir::atomic_file::Replacement;
use wizefs_datadir::passphrase::Secret;
use wizefs_evidence::package::sink::{Archive, Folder, Sink, Zip, check_passphrase};

/// Export a folder with its history and proofs, for an auditor.
#[derive(Debug, clap::Args)]
#[command(after_help = format!("\
The package has the files, a table of all changes with who and why, the proofs, and a report to print. The recipient needs the key of \
your ledger by another way: wizefs witness list --policy prints it.

{}

Examples:
  wizefs export docs case.zip                       the whole bucket
  wizefs export docs/2026 case                      a part of it, as a folder
  wizefs export docs case.zip --at 2026-03 --aes    as it was at the end of March, encrypted
  wizefs verify case.zip --export --policy KEYS     what the recipient runs", moment::HELP))]
pub struct Args {
    /// The bucket, or a folder or file in it
    #[arg(value_name = "BUCKET[/PATH]", add = ArgValueCompleter::new(complete::targets))]
    target: OsString,
    /// The package to write: an archive if its name ends with .zip, and else a folder
    #[arg(value_name = "FILE")]
    file: PathBuf,
    /// The folder as it was at that moment
    #[arg(long, value_name = "WHEN")]
    at: Option<String>,
    /// Leave out versions that are damaged, not stored or still being written, and list them
    #[arg(long)]
    partial: bool,
    /// Also export the contents of the files in the trash
    #[arg(long)]
    trash: bool,
    /// Encrypt the archive with AES-256, which 7-Zip opens. Names and sizes stay readable
    #[arg(long)]
    aes: bool,
    // The variables of the environment are not read, because they have the passphrase of a bucket.
    /// Read the passphrase of the archive from the first line of FILE
    #[arg(long, value_name = "FILE", requires = "aes")]
    passfile: Option<PathBuf>,
    /// Take the first line that COMMAND prints as the passphrase of the archive
    #[arg(long, value_name = "COMMAND", requires = "aes", conflicts_with = "passfile")]
    extpass: Option<String>,
}

fn cannot_write(path: &Path, error: &io::Error) -> Error {
    match error.kind() {
        io::ErrorKind::AlreadyExists => {
            Error::new(Kind::FileExists, format!("{} already exists", path.display())).hint("choose another name")
        }
        _ => Error::io(Kind::Failed, format!("cannot write {}", path.display()), error).without_hint(),
    }
}

/// Fail early, and without a trace in a folder that is mounted.
fn expect_writable(wanted: &Path) -> io::Result<()> {
    if wanted.symlink_metadata().is_ok() {
        return Err(io::ErrorKind::AlreadyExists.into());
    }
    Ok(rustix::fs::access(std::path::absolute(wanted)?.with_file_name(""), rustix::fs::Access::WRITE_OK)?)
}

/// Write the package, and print its transaction id. After a failure, nothing is left.
///
/// # Errors
/// [`Kind::FileExists`]; [`Kind::NotKept`], [`Kind::Damaged`] or [`Kind::Busy`] for a content that cannot be had.
pub(crate) fn run(context: &Context, args: &Args) -> Result<()> {
    let Target { bucket, path, .. } = super::real_path::target(context, &args.target)?;
    let (out, failed) = (&context.out, |error| cannot_write(&args.file, &error));
    let is_archive = args.file.extension().is_some_and(|extension| extension.eq_ignore_ascii_case("zip"));
    if args.aes && !is_archive {
        return Err(Error::new(Kind::Usage, "only an archive can be encrypted").hint("end its name with .zip"));
    }
    expect_writable(&args.file).map_err(failed)?;
    let passphrase = args.aes.then(|| passphrase(out, args)).transpose()?;
    let top = wizefs_evidence::package::names::top_folder(args.file.file_stem().unwrap_or_default().as_encoded_bytes());
    let exported = context.with_node(|client| {
        // The present gets the warnings about changes that are not recorded.
        let at = args.at.as_deref().filter(|when| !matches!(When::parse(when), Ok(When::Now)));
        let at = match at {
            Some(typed) => {
                moment::choose(out, client, moment::Question::ahead_of(&bucket, &path), typed)?;
                format!("&at={}", moment::query_of(&When::parse(typed)?))
            }
            None => String::new(),
        };
        let trash = if args.trash { "&trash=true" } else { "" };
        let uri = format!("{}?lines=true&partial={}{trash}{at}", route(&bucket, "export", &path), args.partial);
        let progress = Progress::start(out, format!("exporting {bucket}"), Measure::Bytes, None);
        let created = OnceCell::new();
        let archive = OnceCell::new();
        let open = || -> io::Result<Box<dyn Sink + '_>> {
            if !is_archive {
                let folder = Replacement::folder_beside(&args.file, "export")?;
                return Ok(Box::new(Folder::new(created.get_or_init(|| folder).path())));
            }

            let (unfinished, file) = Replacement::file_beside(&args.file, "export")?;
            created.get_or_init(|| unfinished);
            let file = archive.get_or_init(|| file);
            Ok(match &passphrase {
                Some(passphrase) => Box::new(Archive::new(file, &top, Some(passphrase))),
                None => Box::new(Zip::in_file(file, &top)),
            })
        };
        let exported = fetch(client, &uri, &open, &progress, &failed)?;
        created.into_inner().ok_or_else(ended_early)?.commit_new(&args.file).map_err(failed)?;
        Ok(exported)
    })?;
    show(out, &args.file, &exported)
}

fn passphrase(out: &Terminal, args: &Args) -> Result<Secret> {
    let given = PassArgs { passfile: args.passfile.clone(), extpass: args.extpass.clone() };
    if !given.is_given()
        && out.is_interactive()
        && out.confirm("This format makes guessing cheap. Use a random passphrase?")?
    {
        let random =
            wizefs_api::random::text().map_err(|e| Error::io(Kind::Internal, "cannot make a passphrase", &e))?;
        talk(&format!("The passphrase is {random}. Pass it on by another way than the archive."));
        return Ok(Secret::new(random.into_bytes()));
    }
    let secret = given.read_new("the archive")?;
    if !secret.is_ascii() {
        out.alert("the passphrase has letters outside ASCII, so 7-Zip on Windows may not open the archive");
    }
    check_passphrase(&secret).map(|()| secret)
}

/// The sink is opened only when the node has fixed the moment, because it may be in the exported folder.
fn fetch<'a>(
    client: &Client,
    uri: &str,
    open: &dyn Fn() -> io::Result<Box<dyn Sink + 'a>>,
    progress: &Progress,
    failed: &dyn Fn(io::Error) -> Error,
) -> Result<Exported> {
    let (mut exported, mut is_content) = (None, false);
    let mut sink: Option<Box<dyn Sink + 'a>> = None;
    let announces = |line: &PackageLine| if let PackageLine::Data { size } = line { *size } else { 0 };
    client.mixed(uri, announces, |part| {
        let sink = match &mut sink {
            Some(sink) => sink,
            None => sink.insert(open().map_err(failed)?),
        };
        match part {
            Part::Line(PackageLine::Start { bytes }) => progress.set_total(bytes),
            Part::Line(PackageLine::File(file)) => {
                is_content = file.mtime_ns.is_some();
                sink.begin(&file).map_err(failed)?;
            }
            Part::Line(PackageLine::Data { .. }) => {}
            Part::Line(PackageLine::Done(done)) => exported = Some(done.reply),
            Part::Bytes(bytes) => {
                sink.write(bytes).map_err(failed)?;
                progress.add(if is_content { bytes.len() as u64 } else { 0 });
            }
        }
        Ok(())
    })?;
    let (exported, mut sink) = exported.zip(sink).ok_or_else(ended_early)?;
    sink.finish().map_err(failed).map(|()| exported)
}

fn show(out: &Terminal, file: &Path, exported: &Exported) -> Result<()> {
    let Exported { facts, changes, confirmed_by, txid, .. } = exported;
    if out.json {
        return out.document(exported);
    }
    let all = if facts.complete && *changes > 1 { "all " } else { "" };
    let confirmed =
        if confirmed_by.is_empty() { String::new() } else { format!(", confirmed by {}", confirmed_by.join(", ")) };
    out.done(&format!(
        "{}: {}, {all}{}{confirmed}",
        file.display(),
        count(facts.files, "file"),
        count(*changes, "change")
    ));
    out.caption(&format!("package hash: {}", exported.sha256));
    if confirmed_by.is_empty() {
        out.hint("no witness confirms the last change; see wizefs witness --help");
    }
    out.hint("the recipient needs the key of your log: wizefs witness list --policy >keys");
    out.id(txid)
}
