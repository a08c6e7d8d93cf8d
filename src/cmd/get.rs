//! `wizefs get`.

use super::{Context, complete, moment, overwrite, real_path, standing};
use crate::client::Client;
use crate::terminal::{Measure, Progress, Terminal};
use clap_complete::engine::ArgValueCompleter;
use std::ffi::{OsStr, OsString};
use std::fs::File;
use std::io::{ErrorKind, IsTerminal, Write};
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{BucketName, Target, bucket_path};
use wizefs_api::quantity::size;
use wizefs_api::url::{segment, segments};
use wizefs_api::when::When;
use wizefs_api::{PastFile, Stored};
use wizefs_datadir::atomic_file::Replacement;
use wizefs_fs::BucketPath;

/// Fetch a file, and compare it with the ledger.
#[derive(Debug, clap::Args)]
#[command(after_help = format!("\
{}

Examples:
  wizefs get docs/report.pdf                   into the current folder
  wizefs get report.pdf docs                   the same
  wizefs get docs/2026/report.pdf /tmp/        into a folder
  wizefs get docs/notes.txt - | less           to standard output
  wizefs get docs/report.pdf old.pdf --at 3d   as it was three days ago", moment::HELP))]
pub struct Args {
    /// BUCKET/PATH, a real path in a mount, or the file's path in BUCKET
    #[arg(value_name = "FILE", add = ArgValueCompleter::new(complete::files))]
    file: OsString,
    /// The bucket, if FILE does not name it; a second word that is a bucket's name is never DEST
    #[arg(value_name = "BUCKET", add = ArgValueCompleter::new(complete::buckets))]
    origin: Option<OsString>,
    /// A file, a folder, or - for standard output [default: the current folder]
    #[arg(value_name = "DEST")]
    dest: Option<PathBuf>,
    /// Overwrite an existing file
    #[arg(long)]
    force: bool,
    /// Fetch the file as it was at WHEN; exits with code 14 if that version is not stored
    #[arg(long, value_name = "WHEN")]
    at: Option<String>,
}

/// A file that has arrived.
#[derive(serde::Serialize)]
struct Fetched {
    #[serde(flatten)]
    stored: Stored,
    #[serde(flatten)]
    past: Option<PastFile>,
    #[serde(skip)]
    mode: u32,
}

/// Download the file, compare it with the ledger, and only then give it its name.
///
/// # Errors
/// [`Kind::FileExists`] without `--force`, [`Kind::Damaged`] if content and ledger differ; as `Files::get`.
pub(crate) fn run(context: &Context, args: &Args) -> Result<()> {
    let (bucket, path, dest) = operands(context, args)?;
    let Some((_, name)) = path.split_last() else {
        return Err(Error::new(Kind::Usage, "name the file to get, with its bucket").hint("wizefs get ORIGIN/PATH"));
    };
    let (origin, file) = (segment(bucket.as_str().as_bytes()), segments(path.as_bytes()));
    let when = args.at.as_deref().map(When::parse).transpose()?;
    let to_stdout = dest.is_some_and(|dest| dest.as_os_str() == "-");
    let mut talk = context.out;
    // A progress bar would be drawn between the lines of the file.
    talk.quiet |= to_stdout && std::io::stdout().is_terminal();
    let download = |client: &Client, write: &mut dyn FnMut(&[u8]) -> Result<()>| {
        let moment = when
            .as_ref()
            .map(|when| moment::find(&talk, client, moment::Question::about(&bucket, &path), when))
            .transpose()?;
        let at = moment.as_ref().map_or_else(String::new, |moment| format!("&at={}", moment::query(moment)));
        let progress = Progress::start(&talk, format!("fetching {bucket}/{path}"), Measure::Bytes, None);
        fetch(client, &format!("/v1/buckets/{origin}/files/{file}?check_first=true{at}"), &progress, write)
    };
    if to_stdout {
        let fetched = context.with_node(|client| download(client, &mut |chunk| context.out.raw(chunk)))?;
        return print_result(context, &fetched, "standard output", true);
    }
    let dest = place(dest, name);
    match dest.symlink_metadata() {
        // A device or pipe is not replaced by a file.
        Ok(there) if !there.is_file() && !there.is_symlink() => {
            let text = format!("{} is not a regular file", dest.display());
            return Err(Error::new(Kind::NotAFile, text).hint("use - as the destination to write to standard output"));
        }
        Ok(_) if !args.force => return Err(exists(&dest)),
        _ => {}
    }
    let fetched = context.with_node(|client| {
        let mut part = Part::new(&dest)?;
        let fetched = download(client, &mut |chunk| part.write(chunk))?;
        if args.force {
            overwrite::keep_first(client, std::slice::from_ref(&dest))?;
        }
        part.keep(&dest, fetched.mode, args.force).map(|()| fetched)
    })?;
    print_result(context, &fetched, &dest.display().to_string(), false)
}

/// The bucket, the file in it, and DEST.
fn operands<'a>(context: &Context, args: &'a Args) -> Result<(BucketName, BucketPath, Option<&'a Path>)> {
    match &args.origin {
        Some(origin) if args.dest.is_some() || !names_its_bucket(context, &args.file, origin)? => {
            Ok((BucketName::new(&origin.to_string_lossy())?, bucket_path(args.file.as_bytes())?, args.dest.as_deref()))
        }
        dest => {
            let Target { bucket, path, .. } = real_path::target(context, &args.file)?;
            Ok((bucket, path, dest.as_deref().map(Path::new)))
        }
    }
}

/// Whether the first of two words says where the file is, so that the second is DEST.
fn names_its_bucket(context: &Context, first: &OsStr, second: &OsStr) -> Result<bool> {
    if real_path::is_real(first) {
        return Ok(true);
    }
    if let Ok(second) = BucketName::new(&second.to_string_lossy())
        && context.with_node(|client| real_path::is_bucket(client, &second))?
    {
        return Ok(false);
    }
    if real_path::is_in_mount() {
        return Ok(true);
    }
    let Some(target) = Target::parse(first).ok().filter(|target| !target.path.is_root()) else { return Ok(false) };
    let is_no_name = BucketName::new(&second.to_string_lossy()).is_err();
    Ok(is_no_name || context.with_node(|client| real_path::is_bucket(client, &target.bucket))?)
}

fn fetch(
    client: &Client,
    uri: &str,
    progress: &Progress,
    mut write: impl FnMut(&[u8]) -> Result<()>,
) -> Result<Fetched> {
    let (mut hash, mut size) = (blake3::Hasher::new(), 0);
    let expect = |size: Option<u64>| progress.set_total(size.unwrap_or(0));
    let head = client.download(uri, expect, |chunk| {
        progress.add(chunk.len() as u64);
        hash.update(chunk);
        size += chunk.len() as u64;
        write(chunk)
    })?;
    let stored = head.get("wizefs-stored").and_then(|value| serde_json::from_slice::<Stored>(value.as_bytes()).ok());
    let stored = stored.ok_or_else(|| Error::new(Kind::Internal, "the node did not send the ledger's entry"))?;
    // The hash of an encrypted file is that of what is stored, which the node has compared.
    let is_encrypted = stored.sha256.is_empty();
    let is_same = if is_encrypted { size == stored.size } else { hash.finalize().to_hex().as_str() == stored.blake3 };
    if !is_same {
        let text = format!("{}/{} changed while it was read", stored.bucket, stored.path.text());
        return Err(Error::new(Kind::Damaged, text).hint("try again"));
    }
    let number = |field: &str| -> Option<u32> { head.get(field)?.to_str().ok()?.parse().ok() };
    let mode = number("wizefs-mode").unwrap_or(0o644) & !number("wizefs-umask").unwrap_or(0);
    let past = head.get("wizefs-past").and_then(|value| serde_json::from_slice(value.as_bytes()).ok());
    Ok(Fetched { stored, past, mode })
}

/// Fetch a file into a new one, or to standard output for `-`.
pub(super) fn save(out: &Terminal, client: &Client, uri: &str, dest: &Path) -> Result<()> {
    let progress = Progress::start(out, format!("writing {}", dest.display()), Measure::Bytes, None);
    if dest == "-" {
        return fetch(client, uri, &progress, |chunk| out.raw(chunk)).map(drop);
    }
    let mut part = Part::for_new(dest)?;
    let fetched = fetch(client, uri, &progress, |chunk| part.write(chunk))?;
    part.keep(dest, fetched.mode, false)
}

/// Refuse a destination at which something is.
pub(super) fn expect_free(dest: &Path) -> Result<()> {
    dest.symlink_metadata().map_or(Ok(()), |_| Err(exists(dest).hint("choose another name or folder")))
}

/// Whether a destination is meant as a folder.
pub(super) fn is_folder(dest: &Path) -> bool {
    dest.is_dir() || dest.as_os_str().as_bytes().ends_with(b"/")
}

/// DEST itself, or if it is a folder, the file in it.
pub(super) fn place(dest: Option<&Path>, name: &OsStr) -> PathBuf {
    match dest {
        None => PathBuf::from(name),
        Some(dest) if is_folder(dest) => dest.join(name),
        Some(dest) => dest.to_owned(),
    }
}

fn exists(dest: &Path) -> Error {
    Error::new(Kind::FileExists, format!("{} already exists", dest.display()))
}

fn print_result(context: &Context, fetched: &Fetched, dest: &str, stdout_used: bool) -> Result<()> {
    let Fetched { stored, past, .. } = fetched;
    let mut what = format!("{}/{}", stored.bucket, stored.path.text());
    if let Some(past) = past {
        what = format!("{what} as it was {}", moment::describe(&past.moment));
    }
    if context.out.json && !stdout_used {
        return context.out.document(fetched);
    }
    let place = standing(stored.block);
    context.out.done(&format!("{what} fetched to {dest}: {}, matches the ledger ({place})", size(stored.size)));
    Ok(())
}

/// A file beside the destination. It gets its name when it is complete, and is removed otherwise.
pub(super) struct Part {
    unfinished: Replacement,
    file: File,
}

impl Part {
    /// For a destination that must not exist. Its folders are created.
    pub(super) fn for_new(dest: &Path) -> Result<Part> {
        expect_free(dest)?;
        dest.parent().map_or(Ok(()), std::fs::create_dir_all).map_err(|e| cannot_write(dest, &e))?;
        Part::new(dest)
    }

    fn new(dest: &Path) -> Result<Part> {
        let (unfinished, file) = Replacement::file_beside(dest, "get").map_err(|e| cannot_write(dest, &e))?;
        Ok(Part { unfinished, file })
    }

    pub(super) fn write(&mut self, chunk: &[u8]) -> Result<()> {
        self.file.write_all(chunk).map_err(|e| cannot_write(self.unfinished.path(), &e))
    }

    pub(super) fn keep(self, dest: &Path, mode: u32, force: bool) -> Result<()> {
        let mode = rustix::fs::Mode::from_raw_mode(mode & 0o777);
        rustix::fs::fchmod(&self.file, mode).map_err(|e| cannot_write(dest, &e.into()))?;

        // A power cut must not leave an empty file in the place of the old one.
        let named = if force { self.unfinished.commit(dest) } else { self.unfinished.rename_new(dest) };
        named.map_err(|e| match e.kind() {
            ErrorKind::AlreadyExists => exists(dest),
            _ => cannot_write(dest, &e),
        })
    }
}

fn cannot_write(path: &Path, error: &std::io::Error) -> Error {
    let mut failed = Error::io(Kind::Failed, format!("cannot write {}", path.display()), error);
    failed.hint = None;
    failed
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_a_killed_command_left_is_in_nobodys_way() {
        let dir = tempfile::tempdir().unwrap();
        let dest = dir.path().join("a");
        std::fs::write(dir.path().join(format!(".wizefs-get-{}", std::process::id())), "left").unwrap();
        let (mut one, mut two) = (Part::new(&dest).unwrap(), Part::new(&dest).unwrap());
        one.write(b"one").unwrap();
        two.write(b"two").unwrap();
        one.keep(&dest, 0o644, false).unwrap();
        assert!(two.keep(&dest, 0o644, false).is_err());
        assert_eq!(std::fs::read_to_string(&dest).unwrap(), "one");
        assert_eq!(std::fs::read_dir(dir.path()).unwrap().count(), 2);
    }
}
