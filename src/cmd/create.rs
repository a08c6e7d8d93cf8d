//! `wizefs create`.

use super::bucket::versions::{explain_limits, promise};
use super::{Context, absolute, standing};
use crate::client::Client;
use crate::passphrase::PassArgs;
use crate::terminal::{self, Measure};
use axum::http::Method;
use clap::ValueEnum;
use rustix::fs::MemfdFlags;
use std::fs::File;
use std::io::Write;
use std::os::fd::AsRawFd;
use std::os::unix::fs::MetadataExt;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use wizefs_admin::lifecycle::rescue::Rescue;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{BucketKind, BucketName};
use wizefs_api::quantity::{count, size};
use wizefs_api::url::segment;
use wizefs_api::{self as api, Create, CreateLine, Created, Passphrase, Progress, VersionsMode, VersionsReply};
use wizefs_datadir::config::ListenArgs;

/// Create a bucket, or adopt a folder or archive as one.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
Examples:
  wizefs create docs                      an empty bucket
  wizefs create work --from ~/work --at-start
                                          adopt a folder, and record its files and all later work in it
  wizefs create photos --kind zip --from ~/photos.zip
                                          the same with an archive, read-only
  wizefs create safe --encrypt            encrypt names and contents; asks for a new passphrase
  wizefs create safe --encrypt --from ~/letters
                                          the same with a copy of a folder, which stays as it is
  wizefs create safe --encrypt --from OLD/buckets/safe/data
                                          restore the files of an encrypted bucket whose ledger is lost
A copy is compared with its folder. What is not copied or not recorded is listed, and the command exits with code 1.
Ctrl-C interrupts an adoption, and the same command continues it. SIGUSR1 makes it print a line of progress.")]
pub struct Args {
    /// Name of the bucket: A-Z a-z 0-9 . _ -
    #[arg(value_name = "BUCKET")]
    origin: String,
    /// loopback, zip or lz [default: by name: NAME.zip is lz, _NAME.zip is zip, else loopback]
    #[arg(long, value_name = "KIND")]
    kind: Option<BucketKind>,
    /// Adopt this folder or archive in place, and record every file in it
    #[arg(long, value_name = "PATH")]
    from: Option<PathBuf>,
    /// File whose first line is the new passphrase, or with the one for encrypted members of an archive, whose path wizefs remembers
    #[arg(long, value_name = "FILE")]
    passfile: Option<PathBuf>,
    /// Number of machines that must have the files, with this one [default: 3]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u8).range(1..))]
    copies: Option<u8>,
    /// Which versions to store, so that they can be restored [default: on; off for a read-only archive]
    #[arg(long, value_name = "MODE", value_enum, ignore_case = true)]
    versions: Option<VersionsMode>,
    /// Neither import nor keep the paths that match, as in gitignore; may be repeated
    #[arg(long, value_name = "PATTERN")]
    exclude: Vec<String>,
    /// Encrypt names and contents of all files with a passphrase
    #[arg(long)]
    encrypt: bool,
    /// Take the first line that COMMAND prints as the new passphrase; it is run without a shell
    #[arg(long, value_name = "COMMAND", requires = "encrypt", conflicts_with = "passfile")]
    extpass: Option<String>,
    /// Write the recovery key to a new FILE; for encrypted files in --from, read theirs from FILE
    #[arg(long, value_name = "FILE", requires = "encrypt")]
    recovery: Option<PathBuf>,
    /// Also mount it: an adopted folder over itself, and another bucket at ROOT/mnt/BUCKET
    #[arg(long)]
    mount: bool,
    /// Mount it now and whenever the node starts
    #[arg(long)]
    at_start: bool,
    #[command(flatten)]
    listen: ListenArgs,
}

/// Create the bucket, print the result, and mount it if requested.
///
/// # Errors
/// As `Lifecycle::create` and `Mounts::mount`.
pub(crate) fn run(context: &Context, args: &Args) -> Result<()> {
    if args.passfile.is_some() && args.from.is_none() && !args.encrypt {
        let text = "--passfile needs --encrypt, or --from with an archive that has encrypted members";
        return Err(Error::new(Kind::Usage, text));
    }
    let mut request = Create {
        kind: args.kind,
        from: args.from.as_deref().map(absolute).transpose()?,
        copies: args.copies,
        exclude: args.exclude.clone(),
        recovery: args.recovery.as_deref().map(absolute).transpose()?,
        ..Create::new(super::meant::new_bucket(&args.origin)?)
    };
    context.serving_config(&args.listen)?;
    let rescue = Rescue::of_request(&request);
    // Encrypted files stay encrypted.
    let encrypts = args.encrypt || rescue.is_some() && args.passfile.is_some();
    if encrypts {
        request.passphrase = Some(read_passphrase(args, rescue.as_ref())?);
    } else {
        request.passfile = args.passfile.as_deref().map(absolute).transpose()?;
    }
    let (created, versions, is_staked) = context.with_node(|client| {
        let created = create(context, client, &request, args)?;
        print_exclusions(context, client, &created.bucket, &args.exclude);
        let uri = format!("/v1/buckets/{}/versions", segment(created.bucket.as_str().as_bytes()));
        let is_staked = client.get::<api::StakeReply>("/v1/stake").is_ok_and(|reply| reply.is_staked);
        Ok((created, client.get::<VersionsReply>(&uri), is_staked))
    })?;
    let copied = request.from.as_deref().filter(|_| encrypts);
    let wants_mount = args.mount || args.at_start;
    if !created.unread.is_empty() {
        let error = incomplete(context, &created, copied);
        // The rest of an adopted folder must not stay unrecorded.
        let is_mounted = wants_mount && copied.is_none() && mount_in_a_child(context, args);
        return Err(if is_mounted { error.hint("the rest is recorded, and mounted") } else { error });
    }
    print_result(context, &created, copied);
    print_versions(context, &created.backing, versions);
    if is_staked && !encrypts {
        context.out.warn(
            "all members see the names, sizes and hashes of its files for ever; --encrypt hides the names and contents",
        );
    }
    if rescue.is_some() && !encrypts {
        context.out.alert("these are the files of an encrypted bucket: --encrypt makes a bucket that can read them");
    }
    if wants_mount {
        return Err(mount_in_a_fresh_process(context, args, request.passphrase.as_ref()));
    }
    if context.out.json {
        return context.out.document(&created);
    }
    context.out.hint(&format!("wizefs mount {}", created.bucket));
    Ok(())
}

/// The passphrase of a new encrypted bucket. Stored files that are rescued keep theirs.
fn read_passphrase(args: &Args, rescue: Option<&Rescue>) -> Result<Passphrase> {
    let given = PassArgs { passfile: args.passfile.clone(), extpass: args.extpass.clone() };
    Ok(Passphrase(match rescue.filter(|rescue| rescue.needs_old_passphrase()) {
        Some(rescue) => given.read(&format!("the encrypted files in {}", rescue.stored.display()))?.for_new(),
        None => given.read_new(&format!("the new bucket {}", args.origin))?,
    }))
}

fn create(context: &Context, client: &Client, request: &Create, args: &Args) -> Result<Created> {
    let what = match &request.from {
        None => "creating".to_owned(),
        Some(from) if request.passphrase.is_some() => format!("encrypting a copy of {}", from.display()),
        Some(from) => format!("adopting {}", from.display()),
    };
    let bar = terminal::Progress::start(&context.out, what, Measure::Bytes, None);
    let mut created = None;
    let mode = args.versions.and_then(|mode| mode.to_possible_value());
    let uri = format!("/v1/buckets{}", mode.map_or_else(String::new, |mode| format!("?versions={}", mode.get_name())));
    let result = client.lines(Method::POST, &uri, Some(request), |line: CreateLine, _| {
        match line {
            CreateLine::Progress { progress } => bar.set(progress.bytes, progress.files),
            CreateLine::Created(bucket) => created = Some(bucket),
            CreateLine::Failed(body) => return Err(body.into()),
        }
        Ok(())
    });
    drop(bar);
    match result {
        Err(e) if e.kind.signal().is_some() && request.from.is_some() => {
            Err(e.hint("the same command continues where this one stopped"))
        }
        Err(e) => Err(e),
        Ok(()) => created.ok_or_else(|| Error::new(Kind::Internal, "the node did not say what it created")),
    }
}

fn mount_command(context: &Context, args: &Args) -> Command {
    let mut command = Command::new("/proc/self/exe");
    command.args(["mount", &args.origin]).args(context.global.to_args()).args(args.listen.to_args());
    command.args(args.at_start.then_some("--at-start"));
    command
}

/// Returns whether that has worked. The child prints its own error.
fn mount_in_a_child(context: &Context, args: &Args) -> bool {
    mount_command(context, args).stdout(Stdio::null()).status().is_ok_and(|status| status.success())
}

/// Replace this process by `wizefs mount`, because only a process without threads can become the background node. Returns only
/// on failure.
fn mount_in_a_fresh_process(context: &Context, args: &Args, passphrase: Option<&Passphrase>) -> Error {
    let mut command = mount_command(context, args);
    // In memory, so that it is not asked for a third time.
    let handed_over = match passphrase.map(in_memory).transpose() {
        Ok(handed_over) => handed_over,
        Err(e) => return Error::io(Kind::Background, "cannot hand the passphrase over to wizefs mount", &e),
    };
    if let Some(file) = &handed_over {
        command.arg(format!("--passfile=/proc/self/fd/{}", file.as_raw_fd()));
    }
    Error::io(Kind::Background, "cannot start wizefs mount", &command.exec())
}

/// A file in memory with the passphrase, for the program that replaces this one.
fn in_memory(passphrase: &Passphrase) -> std::io::Result<File> {
    let mut file = File::from(rustix::fs::memfd_create("passphrase", MemfdFlags::empty())?);
    file.write_all(&passphrase.0)?;
    Ok(file)
}

/// Say what was created. `copied` is the folder of which an encrypted bucket has a copy.
fn print_result(context: &Context, created: &Created, copied: Option<&Path>) {
    let (name, place) = (&created.bucket, standing(created.block));
    context.out.done(&match created.imported {
        None => format!("bucket {name} created ({}), {place}", created.kind.as_str()),
        Some(Progress { files, bytes }) => {
            let (does, folder) = copied.map_or(("adopted", &*created.backing), |copied| ("has a copy of", copied));
            let done = if copied.is_some() { "compared and recorded" } else { "recorded" };
            format!("bucket {name} {does} {}: {}, {} {done}", folder.display(), count(files, "file"), size(bytes))
        }
    });
}

/// Name what the node has excluded by itself.
fn print_exclusions(context: &Context, client: &Client, name: &BucketName, asked: &[String]) {
    let uri = format!("/v1/buckets/{}/exclusions", segment(name.as_str().as_bytes()));
    // A locked bucket does not answer, and has only the patterns that were asked for.
    let mut patterns = client.get::<api::ExclusionsReply>(&uri).map(|reply| reply.patterns).unwrap_or_default();
    patterns.retain(|pattern| !asked.contains(pattern));
    if !patterns.is_empty() {
        let paths = wizefs_api::error::listed(&patterns);
        context
            .out
            .alert(&format!("these are excluded, because they cannot be read or are other FUSE mounts: {paths}"));
    }
}

/// Say what the new bucket keeps, because that takes space.
fn print_versions(context: &Context, backing: &Path, versions: Result<VersionsReply>) {
    match versions {
        Ok(VersionsReply { state, .. }) if state.mode == VersionsMode::Off => {}
        Ok(VersionsReply { bucket, state, .. }) => {
            let root = context.config().map(|config| config.root).unwrap_or_default();
            let disk = |folder: &Path| folder.metadata().ok().map(|folder| folder.dev());
            let room = match state.mode {
                VersionsMode::On if disk(backing) != disk(&root) => {
                    format!(", as far as the disk of {} holds them", root.display())
                }
                VersionsMode::On if !state.is_capped => "; deleting frees no space until then".to_owned(),
                _ => format!(", in up to {}", size(state.space)),
            };
            context.out.done(&format!("versions are {}{room}", promise(&state)));
            explain_limits(&context.out, &bucket, &state);
            state.problem.iter().for_each(|problem| context.out.alert(&format!("{bucket}: {problem}")));
        }
        Err(error) => context.out.alert(&format!("it may keep no versions: {error}")),
    }
}

/// Name everything that the bucket lacks. Returns the failure of the command.
fn incomplete(context: &Context, created: &Created, copied: Option<&Path>) -> Error {
    let lack = if copied.is_some() { "not copied completely" } else { "not recorded" };
    if !context.out.json {
        for api::Unread { path, problem } in &created.unread {
            context
                .out
                .alert(&format!("{} is {lack}: {problem}", if path.text().is_empty() { "." } else { path.text() }));
        }
    } else if let Err(error) = context.out.document(created) {
        return error;
    }
    let name = &created.bucket;
    let paths = count(created.unread.len() as u64, "path");
    let error = Error::new(Kind::Failed, format!("the bucket {name} was created, but with {paths} {lack}"));
    error.hint(match copied {
        Some(folder) => format!("do not delete {}; the rest is in the bucket: wizefs mount {name}", folder.display()),
        None => format!("the rest is recorded: wizefs mount {name}"),
    })
}
