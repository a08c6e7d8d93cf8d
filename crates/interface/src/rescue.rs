//! Restoring from a backup on request of the interface, or rehearsing that.
//!
//! `wizefs offsite rescue` does both in a process of its own, so that they are what the command does. A real one ends this node.

use crate::Ui;
use std::io::{BufRead, BufReader, Write};
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::lines::Lines;
use wizefs_api::quantity::size;
use wizefs_api::{self as api, ErrorBody, NewRescue, RescueBegun};
use wizefs_datadir::root::problems::free_bytes;
use wizefs_fs::packs::Packs;
use wizefs_fs::remove_tree;
use wizefs_stores::recovery::{Place, Recovery};
use wizefs_stores::settings;

/// The root of a rehearsal, in the folder that was chosen for it.
const REHEARSAL: &str = "wizefs-rehearsal";

impl Ui {
    /// Begin to replace this empty node by the one in a backup.
    ///
    /// # Errors
    /// As `Ui::expect_replaceable`; those of the command, until it has opened the store.
    pub fn rescue(&self, request: &NewRescue) -> Result<RescueBegun> {
        self.expect_replaceable().map_err(|error| error.hint("wizefs offsite rescue RECOVERY-FILE"))?;
        let api::Settings { rest, grpc, .. } = self.live_config.settings();
        let address = rest.ok_or_else(|| Error::new(Kind::Unsupported, "this node serves no page"))?;

        let mut command = command(self.root.path(), request);
        command.args(["--page-address", &address]).env("WIZEFS_GRPC_LISTEN", grpc.as_deref().unwrap_or("off"));
        let mut child = start(command, request)?;
        let first = lines_of(&mut child).next().and_then(|line| serde_json::from_str(&line).ok());
        first.ok_or_else(|| failure_of(child))
    }

    /// Rescue into a new folder, send the progress and the result to `lines`, and remove that folder.
    ///
    /// # Errors
    /// [`Kind::Busy`] during another rehearsal; [`Kind::NoSpace`]; those of the command.
    pub fn rehearse(&self, request: &NewRescue, lines: &mut Lines) -> Result<()> {
        let Some(_only_one) = self.rehearsing.try_lock() else {
            return Err(Error::new(Kind::Busy, "another rehearsal is running"));
        };
        self.expect_own_recovery(request)?;
        let place = request.place.as_ref().map_or_else(|| self.root.path().to_owned(), PathBuf::from);
        let root = place.join(REHEARSAL);
        let failed = |e: std::io::Error| Error::io(Kind::Failed, format!("cannot use {}", root.display()), &e);

        // A node that was killed may have left one. Nothing else is ever removed.
        if wizefs_datadir::root::trial::is_trial(&root) {
            remove_tree(&root).map_err(failed)?;
        }
        self.expect_room(&place)?;
        std::fs::DirBuilder::new().mode(0o700).create(&root).map_err(failed)?;

        let rehearsed = relay(&root, request, lines);
        let removed = remove_tree(&root).map_err(failed);
        let result = rehearsed?;
        removed?;
        // The client may be gone.
        let _unread = lines.write_all(result.as_bytes());
        Ok(())
    }

    /// The file of a former store would pass the rehearsal, and restore an old state.
    fn expect_own_recovery(&self, request: &NewRescue) -> Result<()> {
        let (root, given) = (&self.root, Recovery::parse(request.recovery.as_bytes(), "this file")?);
        if !settings::is_set(root) {
            return Ok(());
        }
        let (own, named) = (Recovery::load(root)?, given.places());
        let is_named = |place: &Place| named.iter().any(|other| other.store == place.store);
        let is_current = request.from.is_some() || own.places().iter().all(is_named);
        if own.has_key_of(&given) && is_current {
            return Ok(());
        }
        let error = Error::new(Kind::Usage, "this recovery file is older than the present backup of this computer");
        Err(error.hint("save the recovery file again, and keep it instead of this one"))
    }

    /// Versions are dropped when a disk has less than its margin, and a rehearsal must not cause that.
    fn expect_room(&self, place: &Path) -> Result<()> {
        let disk = rustix::fs::statvfs(place)
            .map_err(|e| Error::io(Kind::Failed, format!("cannot use {}", place.display()), &e.into()))?;
        let files: u64 = self.buckets.buckets()?.iter().map(|bucket| bucket.bytes).sum();
        // The new root has the files, their packs, and a ledger.
        let needed = files.saturating_mul(2).saturating_add(Packs::margin_of(disk.f_blocks * disk.f_frsize));
        if free_bytes(&disk) >= needed {
            return Ok(());
        }
        let text = format!("a rehearsal needs {} free at {}", size(needed), place.display());
        Err(Error::new(Kind::NoSpace, text).hint("choose a folder on another disk"))
    }
}

/// Run a rehearsal, pass its progress on, and return the line with its result.
fn relay(root: &Path, request: &NewRescue, lines: &mut Lines) -> Result<String> {
    let mut command = command(root, request);
    command.arg("--trial");
    let mut child = start(command, request)?;

    let mut result: Option<String> = None;
    for line in lines_of(&mut child) {
        let line = format!("{line}\n");
        if !line.starts_with(r#"{"progress""#) {
            result = Some(line);
        } else if lines.write_all(line.as_bytes()).is_err() || lines.flush().is_break() {
            // Without a reader, the command ends at its next line.
            break;
        }
    }
    let failure = failure_of(child);
    result.ok_or(failure)
}

/// Secrets go through standard input and the environment, which other users cannot read.
fn command(root: &Path, request: &NewRescue) -> Command {
    let mut command = Command::new("/proc/self/exe");
    command.arg("--root").arg(root).args(["--json", "offsite", "rescue", "/dev/stdin", "--for-page"]);
    command.args(request.from.iter().map(|from| format!("--from={from}")));
    if let (Some(id), Some(secret)) = (&request.key_id, &request.key_secret) {
        command.env("AWS_ACCESS_KEY_ID", id).env("AWS_SECRET_ACCESS_KEY", secret);
    }
    command.env_remove("NOTIFY_SOCKET").stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    command
}

fn start(mut command: Command, request: &NewRescue) -> Result<Child> {
    let mut child =
        command.spawn().map_err(|e| Error::io(Kind::Background, "cannot start wizefs offsite rescue", &e))?;
    // If it does not read the whole file, it says why.
    let _unread = child.stdin.take().map(|mut input| input.write_all(request.recovery.as_bytes()));
    Ok(child)
}

fn lines_of(child: &mut Child) -> impl Iterator<Item = String> + use<> {
    child.stdout.take().into_iter().flat_map(|output| BufReader::new(output).lines().map_while(std::io::Result::ok))
}

/// Wait for the end of the command, and return the error that it has printed.
pub fn failure_of(child: Child) -> Error {
    let printed = child.wait_with_output().map(|output| output.stderr).unwrap_or_default();
    let error =
        printed.split(|byte| *byte == b'\n').rev().find_map(|line| serde_json::from_slice::<ErrorBody>(line).ok());
    match error.map(Error::from) {
        Some(error) => Error { message: error.message.replace("/dev/stdin", "this file"), ..error },
        None => Error::new(Kind::Background, "wizefs offsite rescue has ended without a result"),
    }
}
