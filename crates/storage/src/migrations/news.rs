//! What a migration has changed for the user. It waits in a file until it has been said, so that a kill does not lose it.

use std::collections::BTreeSet;
use std::path::PathBuf;
use wizefs_api::error::Result;
use wizefs_datadir::root::Root;
use wizefs_datadir::state_file;

fn path(root: &Root) -> PathBuf {
    root.path().join("migration.news")
}

/// A step that is repeated adds its sentence only once.
pub(super) fn add(root: &Root, text: String) -> Result<()> {
    // A damaged file must not stop the migration.
    let mut news: BTreeSet<String> = state_file::load(&path(root)).unwrap_or_default();
    news.insert(text);
    state_file::save(&path(root), &news)
}

/// Say each sentence, and forget it. For the process that holds the lock of the data directory.
pub fn tell(root: &Root, say: impl Fn(&str)) {
    let news: BTreeSet<String> = state_file::load(&path(root)).unwrap_or_default();
    news.iter().for_each(|text| say(text));
    if !news.is_empty()
        && let Err(error) = std::fs::remove_file(path(root))
    {
        tracing::debug!(%error, "the news of the migration will be repeated");
    }
}
