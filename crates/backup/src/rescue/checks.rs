//! What a rescue checks before it writes the files of a bucket.

use super::Rescue;
use std::collections::BTreeSet;
use std::path::Path;
use wizefs_api::error::{Error, Kind, Result, listed};
use wizefs_api::quantity::size;
use wizefs_fs::Account;
use wizefs_fs::packs::Packs;
use wizefs_stores::accounts::{self, Accounts, Differences};
use wizefs_stores::small_files::SmallFiles;

impl Rescue {
    /// Whether its files are a second copy in a private root.
    fn is_rehearsal(&self) -> bool {
        self.is_trial && !self.is_export
    }

    /// Refuse files that do not fit into a folder. A trial must leave the margin of the disk to the original.
    pub fn expect_room(&self, folder: &Path, bytes: u64) -> Result<()> {
        // Some file systems do not say what they have. Writing shows it.
        let disk = folder.ancestors().find_map(|existing| rustix::fs::statvfs(existing).ok());
        let Some(disk) = disk.filter(|disk| disk.f_blocks > 0) else { return Ok(()) };
        let margin =
            if self.is_rehearsal() { Packs::margin_of(disk.f_blocks.saturating_mul(disk.f_frsize)) } else { 0 };
        let room = disk.f_bavail.saturating_mul(disk.f_frsize).saturating_sub(margin);
        if bytes <= room || self.is_forced {
            return Ok(());
        }

        let beside = if self.is_rehearsal() {
            format!(" beside the {} that a trial leaves free", size(margin))
        } else {
            String::new()
        };
        let text =
            format!("its files need {}, and the disk has {}{beside} (--force tries anyway)", size(bytes), size(room));
        Err(Error::new(Kind::NoSpace, text))
    }

    /// Refuse to give files to other people. Returns the accounts that this machine lacks.
    pub fn expect_same_accounts(&self, files: &SmallFiles, used: &BTreeSet<Account>) -> Result<Vec<String>> {
        // Only root gives files away, and nobody else can enter the buckets of a trial. An older store has no names.
        let matters = rustix::process::geteuid().is_root() && !self.is_rehearsal();
        let Some(saved) = files.get(accounts::FILE).filter(|_| matters) else { return Ok(Vec::new()) };

        let Differences { taken, missing } = Accounts::of_file(saved).differences(&Accounts::of_machine(), used);
        if taken.is_empty() || self.keeps_ids {
            return Ok(missing);
        }
        let error = Error::new(Kind::Refused, format!("other accounts would get its files: {}", listed(&taken)));
        Err(error.hint(
            "give the accounts their old numbers (usermod -u, groupmod -g), and run the same command again. \
            If they have only been renamed, add --keep-ids",
        ))
    }
}
