//! Tells the owner that the node cannot start. The book limits that to one message a week, and the next node announces the end.

use crate::BOOK_FILE;
use crate::book::Book;
use crate::notify::Hook;
use crate::settings::{Settings, is_own, spare_command};
use std::fs::File;
use std::path::PathBuf;
use wizefs_api::clock::DAY;
use wizefs_api::error::{Error, Result};
use wizefs_api::now_us;
use wizefs_api::problem::Problem;
use wizefs_datadir::root::{Root, format};
use wizefs_datadir::state_file;

pub fn announce(root: &Root, cause: &Error) {
    if let Err(error) = try_to_announce(root, cause) {
        // The caller fails with the cause, and the next start retries.
        tracing::warn!(%error, "nobody is notified that the node cannot start");
    }
}

fn try_to_announce(root: &Root, cause: &Error) -> Result<()> {
    // The start may have failed because this is the root folder of another account.
    if !is_own(&Settings::path(root)) {
        return Ok(());
    }
    let command = match Settings::load(root) {
        Ok(Settings { notify: Some(command), .. }) => command,
        Ok(_) => return Ok(()),
        Err(error) => spare_command(root).ok_or(error)?,
    };

    let path = root.health_file(BOOK_FILE);
    // A damaged book only repeats messages.
    let mut book: Book = state_file::load(&path).unwrap_or_default();
    let found = Problem::unreadable("node", "", "the node cannot start", cause);
    let Some((event, problem)) = book.add_urgent(&found, now_us()) else { return Ok(()) };
    let hook = Hook { command: &command, root: root.path(), is_stopping: &|| false };
    if let Err(error) = format::expect_known_directory(root).and_then(|()| state_file::save(&path, &book)) {
        let marker = claim_today(root).ok_or(error)?;
        // If the marker stays, the next attempt is tomorrow.
        return hook.deliver(event, &problem).inspect_err(|_| drop(std::fs::remove_file(marker)));
    }

    hook.deliver(event, &problem)?;
    book.note_delivery(event, &problem, now_us());
    state_file::save(&path, &book)
}

/// If the book must not or cannot be written, a marker elsewhere keeps a supervisor from causing a message with each retry. Returns it if it is new.
fn claim_today(root: &Root) -> Option<PathBuf> {
    let day = now_us() / DAY.as_micros() as u64;
    let root = blake3::hash(root.path().as_os_str().as_encoded_bytes());
    let name = format!("wizefs-failed-start-{root}-{day}");
    let markers = [std::env::temp_dir().join(&name), PathBuf::from("/dev/shm").join(&name)];

    if markers.iter().any(|marker| marker.exists()) {
        return None;
    }
    markers.into_iter().find(|marker| File::create_new(marker).is_ok())
}
