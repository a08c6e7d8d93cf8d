//! The entries that a package has, and their contents. Each byte is compared with the ledger.

use super::Export;
use std::ops::ControlFlow;
use wizefs_api::VersionsMode;
use wizefs_api::error::{Error, Kind, Result, listed};
use wizefs_evidence::package::exceptions::Code;
use wizefs_fs::Verified;
use wizefs_fs::sealed::KEY_FILE;
use wizefs_ledger::{Entry, TreePath};
use wizefs_storage::files::foreign::Foreign;
use wizefs_storage::history::PastFound;

const PARTIAL: &str = "--partial exports the rest, and names what is left out";

impl Export {
    /// Visit what the bucket had at that moment, a folder before what is in it.
    pub(super) fn walk(&self, visit: &mut dyn FnMut(&TreePath, &Entry) -> Result<()>) -> Result<()> {
        let (ledger, top) = (&self.exporter.ledger, &self.top.stored_path);
        // `self.top` has the last known content of a file that was open, and not its entry.
        if let Some(entry) = self.then.past.entry(ledger, self.then.end, top)?.filter(|_| self.is_part()) {
            visit(top, &entry)?;
        }
        let mut visited = Ok(());
        let walked = self.then.past.walk(ledger, self.then.end, top, &mut |path, entry| {
            visited = visit(path, entry);
            if visited.is_ok() { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        });
        walked.map_err(Error::from).and(visited)
    }

    /// Returns the bytes of all contents. Unless the export may be partial, it is refused if one is not there.
    pub(super) fn check_contents(&self) -> Result<u64> {
        let (mut open, mut gone, mut bytes) = (Vec::new(), Vec::new(), 0_u64);
        self.walk(&mut |path, entry| {
            let Some((size, blake3)) = entry.leaf().and_then(|leaf| leaf.content.file()) else { return Ok(()) };
            bytes = bytes.saturating_add(if self.reason_to_omit(path).is_some() { 0 } else { size });
            if !self.has_to_be_there(path, entry) {
                return Ok(());
            }
            let shown = || self.then.opened_path(path).to_string();
            match blake3 {
                None => open.push(shown()),
                Some(_) if !self.then.has_content(&self.exporter.history, &found(path, entry))? => gone.push(shown()),
                Some(_) => {}
            }
            Ok(())
        })?;
        let moment = &self.then.moment;
        match (&gone[..], &open[..]) {
            ([], []) => Ok(bytes),
            ([], _) => Err(Error::new(
                Kind::Busy,
                format!("nothing is exported, because these were still being written, or have too many holes for a hash: {}", listed(&open)),
            )
            .hint(PARTIAL)),
            _ => {
                let text = format!(
                    "nothing is exported, because the contents that these had {moment} are not kept: {}",
                    listed(&gone)
                );
                let hint = self.home().map_or_else(|| PARTIAL.to_owned(), |home| format!("try it on {home}; or {PARTIAL}"));
                Err(Error::new(Kind::NotKept, text).hint(hint))
            }
        }
    }

    /// Read all contents. Unless the export may be partial, it is refused if one is damaged.
    pub fn read_contents(&self) -> Result<()> {
        self.walk(&mut |path, entry| match self.has_to_be_there(path, entry).then(|| self.open_whole(path, entry)) {
            Some(Err(error)) => self.leave_out(error).map(drop),
            _ => Ok(()),
        })
    }

    /// Whether a content is left out, because its owner believes it to be deleted.
    fn is_trashed(&self, path: &TreePath) -> bool {
        !self.has_trash && self.then.documents(&self.exporter.ledger).is_in_trash(path)
    }

    /// Why the content of a file is left out even of a complete package.
    pub(super) fn reason_to_omit(&self, path: &TreePath) -> Option<Code> {
        let is_excluded =
            |path: &TreePath, is_folder| self.exclusions.covered_then_or_now(self.then.end, path.as_bytes(), is_folder);
        if is_excluded(path, false) && !is_excluded(&self.top.stored_path, self.top.entry.is_directory()) {
            return Some(Code::Excluded);
        }
        self.is_trashed(path).then_some(Code::Trashed)
    }

    pub fn leaves_out_trash(&self) -> Result<bool> {
        let mut has_one = false;
        self.walk(&mut |path, entry| {
            has_one = has_one || entry.hashed().is_some() && self.is_trashed(path);
            Ok(())
        })?;
        Ok(has_one)
    }

    fn has_to_be_there(&self, path: &TreePath, entry: &Entry) -> bool {
        let is_key = self.then.keys.is_some() && path.as_bytes() == KEY_FILE.as_bytes();
        !self.is_partial
            && !is_key
            && self.reason_to_omit(path).is_none()
            && entry.leaf().is_some_and(|leaf| leaf.content.file().is_some())
    }

    /// The content of a file. One that may be left out is compared first, because it cannot be taken out of an archive again.
    pub(super) fn open(&self, path: &TreePath, entry: &Entry) -> Result<Verified> {
        if self.is_partial {
            self.open_whole(path, entry)
        } else {
            self.then
                .open(&self.exporter.history, &found(path, entry))
                .map_err(|error| self.explain(error, path, entry))
        }
    }

    /// The content of a file, from a source that has all of it.
    fn open_whole(&self, path: &TreePath, entry: &Entry) -> Result<Verified> {
        self.then
            .open_checked(&self.exporter.history, &found(path, entry), &mut Verified::check)
            .map_err(|error| self.explain(error, path, entry))
    }

    /// Without versions, a content is gone when a program writes to its file. That is no damage.
    fn explain(&self, error: Error, path: &TreePath, entry: &Entry) -> Error {
        let path = self.then.opened_path(path);
        let has_changed = || Foreign::of(&self.exporter.files, &self.then.name)?.has_changed_since(&path, entry);
        let has_versions = self.exporter.repositories.mode(&self.then.id) != VersionsMode::Off;
        if error.kind == Kind::Damaged && !has_versions && matches!(has_changed(), Ok(true)) {
            return Error::new(Kind::NotKept, format!("{path} changed during the export, and no versions are kept"));
        }
        error
    }

    /// Pass a content to `each`. If its source fails on the way, the rest comes from another one.
    pub(super) fn read(
        &self,
        path: &TreePath,
        entry: &Entry,
        content: &Verified,
        each: &mut dyn FnMut(&[u8]) -> Result<()>,
    ) -> Result<()> {
        let (mut pieces, mut sent, mut has_changed_source) = (content.all(), 0, false);
        loop {
            match pieces.next_piece() {
                Ok(None) => return Ok(()),
                Ok(Some(piece)) => {
                    each(&piece)?;
                    sent += piece.len() as u64;
                }
                Err(_) if !has_changed_source => {
                    let other = self.open_whole(path, entry).map_err(refusal)?;
                    (pieces, has_changed_source) = (other.pieces(sent, other.size().saturating_sub(1)), true);
                }
                Err(error) => {
                    let message = format!("{} changed during the export", self.then.opened_path(path));
                    return Err(Error { message, ..Error::from(error) }.hint("export it again"));
                }
            }
        }
    }

    /// Leave out a content that cannot be had, if the export may be partial. Returns the reason.
    pub(super) fn leave_out(&self, error: Error) -> Result<Code> {
        match error.kind {
            Kind::NotKept if self.is_partial => Ok(Code::NotKept),
            Kind::Damaged if self.is_partial => Ok(Code::Damaged),
            _ => Err(refusal(error)),
        }
    }
}

/// The failure of the whole export because of one content.
fn refusal(error: Error) -> Error {
    match error.kind {
        Kind::NotKept | Kind::Damaged => {
            Error { message: format!("nothing is exported: {error}"), ..error }.hint(PARTIAL)
        }
        _ => error,
    }
}

pub(super) fn found(path: &TreePath, entry: &Entry) -> PastFound {
    let was_open = entry.leaf().is_some_and(|leaf| matches!(leaf.content.file(), Some((_, None))));
    PastFound { stored_path: path.clone(), entry: entry.clone(), was_open, end: u64::MAX }
}
