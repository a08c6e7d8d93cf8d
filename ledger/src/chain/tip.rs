//! The tip file: it names the last sealed block, so that a store which lost its end is noticed before it is continued.
//!
//! It is overwritten in place whenever a block is known to be synced in the store, without a sync of its own. That is enough for a
//! power cut: the block in the file exists, and an older line only claims less. The file is shorter than the 512 bytes that a disk
//! writes at once, so it has an old line or a new one, never a mix, and its checksum shows damage. The file protects against damage
//! of the store itself: in its write-ahead log, or by files that are missing or too old.

use std::fs::{File, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::Path;

use super::TIP;
use crate::block::Block;
use crate::fsck::Problem;
use crate::hash::{BlockHash, Hash};
use crate::store::rocks::RocksStore;
use crate::store::{Column, Read, StoreError};

/// Its name in the ledger's directory.
const FILE: &str = "tip";

/// The only line of the file: height and hash of the block, and the SHA-256 of both as written. Its length is always the same.
fn line(height: u64, hash: &BlockHash) -> String {
    let named = format!("{height:020} {hash}");
    let sum = Hash::of(&[named.as_bytes()]);
    format!("{named} {sum}\n")
}

/// The block that a complete file names.
fn parse(text: &str) -> Option<(u64, BlockHash)> {
    let mut words = text.split_whitespace();
    let (height, hash) = (words.next()?.parse().ok()?, words.next()?.parse().ok()?);
    (text == line(height, &hash)).then_some((height, hash))
}

/// Whether there is a tip file in `dir`.
pub(super) fn is_there(dir: &Path) -> bool {
    dir.join(FILE).exists()
}

/// Write a block that is on the disk into the file.
pub(super) fn note(dir: &Path, block: &Block) -> io::Result<()> {
    let line = line(block.header.height, &block.hash());
    let file = OpenOptions::new().write(true).open(dir.join(FILE))?;
    file.write_all_at(line.as_bytes(), 0)?;
    // Even a truncation to the same length makes ext4 write the file with the next sync of the store.
    if file.metadata()?.len() == line.len() as u64 { Ok(()) } else { file.set_len(line.len() as u64) }
}

/// Create or replace the file, unless it already names `block`. It is durable when this returns.
pub(crate) fn make(dir: &Path, block: &Block) -> io::Result<()> {
    let (path, line) = (dir.join(FILE), line(block.header.height, &block.hash()));
    if std::fs::read(&path).is_ok_and(|found| found == line.as_bytes()) {
        return Ok(());
    }
    let temporary = path.with_extension("tmp");
    let mut options = OpenOptions::new();
    let mut file = options.write(true).create(true).truncate(true).mode(0o600).open(&temporary)?;
    file.write_all(line.as_bytes())?;
    file.sync_all()?;
    std::fs::rename(&temporary, &path)?;
    File::open(dir)?.sync_all()
}

/// Compare the file in `dir` with the store there. The store is opened read-only, because opening it for writing would delete
/// what follows a loss.
///
/// # Errors
/// The store does not open.
pub(crate) fn check_dir(dir: &Path) -> Result<Option<Problem>, StoreError> {
    check_columns(dir, &Column::ALL)
}

/// As [`check_dir`], for a caller that opens the whole store next. It is faster, because the rows of other columns in the
/// write-ahead log are skipped.
///
/// # Errors
/// The columns with the blocks do not open.
pub(super) fn check_blocks(dir: &Path) -> Result<Option<Problem>, StoreError> {
    check_columns(dir, &[Column::Meta, Column::Blocks])
}

fn check_columns(dir: &Path, columns: &[Column]) -> Result<Option<Problem>, StoreError> {
    let problem = check(dir, &RocksStore::open_existing_read_only(dir, columns)?)?;
    let Some(mut problem) = problem else { return Ok(None) };
    // Both files that can show a lost end are damaged.
    if problem.derived && !RocksStore::is_log_whole(dir)? {
        problem.problem += ", and the write-ahead log has a torn end";
        problem.derived = false;
    }
    Ok(Some(problem))
}

/// Compare the file in `dir` with an open store. The caller prevents sealing.
///
/// # Errors
/// The store cannot be read.
pub(crate) fn check(dir: &Path, read: &dyn Read) -> Result<Option<Problem>, StoreError> {
    let stored = read.get(Column::Meta, TIP)?.and_then(|bytes| Some(u64::from_be_bytes(bytes.try_into().ok()?)));
    let text = match std::fs::read(dir.join(FILE)) {
        Ok(text) => Some(text),
        Err(error) if error.kind() == io::ErrorKind::NotFound => None,
        // For example, a directory has this name.
        Err(error) if error.kind() == io::ErrorKind::IsADirectory => Some(Vec::new()),
        Err(error) => return Err(error.into()),
    };
    let lost = |problem: String| Ok(Some(Problem { block: None, index: None, problem, derived: false }));
    let Some((height, hash)) = text.as_ref().and_then(|text| parse(std::str::from_utf8(text).ok()?)) else {
        let is_new = text.is_none() && stored.unwrap_or_default() == 0;
        let problem = "the tip file, which names the last sealed block, is missing or damaged".to_owned();
        return Ok((!is_new).then_some(Problem { block: None, index: None, problem, derived: true }));
    };
    match stored {
        None => return lost(format!("block {height} was sealed, but the store has none")),
        Some(stored) if stored < height => return lost(ends_early(height, stored)),
        Some(_) => {}
    }
    let block = read.get(Column::Blocks, &height.to_be_bytes())?.and_then(|bytes| Block::from_bytes(&bytes).ok());
    // Other checks report a missing or malformed block.
    match block {
        Some(block) if block.hash() != hash => lost(is_another(height)),
        _ => Ok(None),
    }
}

/// What is wrong with a store that was opened again and ends with `found`, if `sealed` was the last block before. Opening takes
/// damage in the write-ahead log for the torn end that a failed write leaves. The store may also contain a block whose write
/// failed.
pub(super) fn lost(sealed: &Block, found: &Block) -> Option<String> {
    let (height, ends) = (sealed.header.height, found.header.height);
    let continues = match ends.checked_sub(height) {
        None => return Some(ends_early(height, ends)),
        Some(0) => found.hash() == sealed.hash(),
        Some(_) => found.header.previous == sealed.hash(),
    };
    (!continues).then(|| is_another(height))
}

fn ends_early(height: u64, stored: u64) -> String {
    format!("block {height} was sealed, but the store ends with block {stored}")
}

fn is_another(height: u64) -> String {
    format!("the store has a different block {height} than the one that was sealed")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_is_whole_or_says_nothing() {
        let hash = Hash::of(&[b"block"]);
        let good = line(15, &hash);
        assert!(good.len() < 512 && line(u64::MAX, &hash).len() == good.len());
        assert_eq!(parse(&good), Some((15, hash)));
        assert_eq!(parse(""), None);
        assert_eq!(parse(&format!("15 {hash}\n")), None);
        for at in 0..good.len() {
            let mut bad = good.clone().into_bytes();
            bad[at] ^= 1;
            assert_eq!(parse(&String::from_utf8(bad).unwrap()), None, "{at}");
            assert_eq!(parse(&good[..at]), None, "{at}");
        }
    }
}
