//! `wizefs offsite rescue --to`: restores one bucket or path from the store into a plain folder, through a temporary trial root.

use crate::client::Client;
use crate::cmd::restore::{self, CheckedFolder, Needs};
use crate::cmd::{Context, bucket};
use crate::passphrase::PassArgs;
use crate::terminal::{Measure, Progress};
use std::ffi::OsString;
use std::ops::ControlFlow;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::Target;
use wizefs_api::when::When;
use wizefs_backup::Rescue;
use wizefs_datadir::config::{Config, ListenArgs};
use wizefs_datadir::root::{Root, RootLock, make_folder, trial};
use wizefs_node::Node;
use wizefs_node::rescue::{Opened, open_for_restore};
use wizefs_storage::access::Caller;
use wizefs_storage::history::{PastTree, Scope};
use wizefs_storage::repositories::unwatched;

const PREFIX: &str = "wizefs-restore-";

#[derive(Debug, clap::Args)]
#[group(skip)]
pub(super) struct Args {
    /// Restore only this bucket, folder or file; the bucket may be deleted
    #[arg(value_name = "BUCKET[/PATH]", requires = "to")]
    target: Option<OsString>,
    /// Write it into this folder, and make no data directory. This implies --trial
    #[arg(long, value_name = "DIR", requires = "target")]
    pub(super) to: Option<PathBuf>,
    /// With --to: a time, a span such as 2h, a block or a version [default: the last snapshot]
    #[arg(long, value_name = "WHEN", requires = "to")]
    at: Option<String>,
    /// Skip files that cannot be read from the backup, and begin even if the disk seems too small
    #[arg(long)]
    pub(super) force: bool,
    /// With --to: open an encrypted bucket with the recovery key in FILE instead of its passphrase; with -, type it
    #[arg(long, value_name = "FILE", requires = "to")]
    recovery_key: Option<PathBuf>,
    #[command(flatten)]
    pass: PassArgs,
}

/// A root that is removed when it is dropped, because it has all keys.
struct TemporaryRoot(PathBuf);

impl TemporaryRoot {
    fn new() -> Result<TemporaryRoot> {
        // /tmp is often too small for a ledger.
        let folder = PathBuf::from(std::env::var_os("TMPDIR").unwrap_or_else(|| "/var/tmp".into()));
        TemporaryRoot::remove_abandoned(&folder);

        let random = wizefs_api::random::text().map_err(|e| Error::io(Kind::Internal, "cannot make a name", &e))?;
        let path = folder.join(format!("{PREFIX}{random}"));
        make_folder(&path, 0o700).map_err(|error| error.hint("choose another folder with TMPDIR"))?;
        Ok(TemporaryRoot(path))
    }

    /// Remove those of killed commands. What cannot be read is not ours.
    fn remove_abandoned(folder: &Path) {
        for entry in std::fs::read_dir(folder).into_iter().flatten().flatten() {
            let is_own = entry.file_name().to_string_lossy().starts_with(PREFIX)
                && entry.metadata().is_ok_and(|it| it.is_dir() && it.uid() == rustix::process::geteuid().as_raw())
                && trial::is_trial(&entry.path());
            if is_own && let Ok(Some(_lock)) = RootLock::take(&Root::new(&entry.path())) {
                drop(TemporaryRoot(entry.path()));
            }
        }
    }
}

impl Drop for TemporaryRoot {
    fn drop(&mut self) {
        // The next restore tries again.
        drop(wizefs_fs::remove_tree(&self.0));
    }
}

pub(super) fn run(context: &Context, from: &Rescue, args: &Args, folder: &Path) -> Result<()> {
    let target = Target::parse(args.target.as_deref().unwrap_or_default())?;
    let when = args.at.as_deref().map(When::parse).transpose()?;
    let root = TemporaryRoot::new()?;

    let progress = Progress::start(&context.out, "reading the ledger", Measure::Bytes, None);
    let config = Config::load(Some(&root.0), &ListenArgs::default())?;
    let Opened { node, gap, files } = open_for_restore(&config, from, (&target.bucket, when.is_some()), &|so_far| {
        progress.set(so_far.bytes, so_far.files);
        ControlFlow::Continue(())
    })?;
    drop(progress);

    let client = Client::own(Arc::clone(&node))?;
    let check = |needs: &Needs| {
        from.expect_room(&crate::cmd::absolute(folder)?, needs.room)?;
        from.expect_same_accounts(&files, &needs.accounts).map(drop)
    };
    let folder = CheckedFolder { path: folder, check: &check };
    let when = when.map_or_else(|| last_moment(&node, &target), Ok);
    let restored = when.and_then(|when| write(context, (&node, &client), args, (target, &when), folder));
    // Nothing of this root is kept.
    drop(client.close());
    restored.and_then(|()| super::rescue::expect_no_gap(gap.as_deref()))
}

fn last_moment(node: &Node, target: &Target) -> Result<When> {
    PastTree::last_sound_moment(&node.history, &target.bucket)?.map_or(Ok(When::Now), |at| When::parse(&at))
}

fn unlock(node: &Node, tree: &PastTree, args: &Args) -> Result<()> {
    if let Some(path) = &args.recovery_key {
        return node.past_mounts.unlock_with_key(tree, &bucket::read_recovery_key(path)?);
    }

    let is_wrong = |error: &Error| error.kind == Kind::Passphrase;
    let attempt = |form: &[u8]| node.past_mounts.unlock(tree, &api::Passphrase(form.to_vec().into()));
    args.pass.read(tree.name.as_str())?.open(is_wrong, attempt).map(drop)
}

fn write(
    context: &Context,
    (node, client): (&Node, &Client),
    args: &Args,
    (target, when): (Target, &When),
    folder: CheckedFolder<'_>,
) -> Result<()> {
    let out = &context.out;
    let name = &target.bucket;
    let tree =
        PastTree::stored_at(&node.history, Caller::node(), (name, Scope::Snapshot), &when.to_string(), &mut unwatched)?;

    if node.versions.was_archive_stored(&tree.id)? {
        let path = folder.path.join(format!("{}.zip", name.as_str().trim_end_matches(".zip")));
        if !node.versions.write_archive(&tree.id, &path)? {
            let error = Error::new(
                Kind::Damaged,
                format!("parts of {} are zeros, because the store has lost them", path.display()),
            );
            return Err(error.hint("a zip program can still read the other members"));
        }
        out.done(&format!("{name} has a passphrase, so its whole archive is restored: {}", path.display()));
        let reply = serde_json::json!({"v": api::V, "bucket": name, "archive": path.to_string_lossy()});
        return if out.json { out.document(&reply) } else { Ok(()) };
    }

    if node.catalog.is_encrypted(&tree.id)? {
        unlock(node, &tree, args)?;
    }

    write_files(context, client, args, (&target, when), folder)
}

fn write_files(
    context: &Context,
    client: &Client,
    args: &Args,
    (target, when): (&Target, &When),
    folder: CheckedFolder<'_>,
) -> Result<()> {
    let out = &context.out;
    let restore = |when| restore::to_folder(out, client, (target.clone(), when), folder, args.force);
    if args.at.is_some() {
        return restore(Some(when));
    }
    if matches!(when, When::Transaction(_)) {
        out.alert("this is the last snapshot. The store also has later changes, which may not fit together: --at now");
    }

    // The path may be newer than the snapshot.
    let later = matches!(when, When::Transaction(_)).then_some(&When::Now);
    for moment in [when].into_iter().chain(later) {
        match restore(Some(moment)) {
            Err(error) if error.kind == Kind::FileMissing => {}
            restored => return restored,
        }
    }
    // A deleted path comes back as it was last.
    restore(None)
}
