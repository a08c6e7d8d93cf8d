//! Finds what is wrong with an archive: first its form, then its contents.

use super::filler;
use super::format::{self, CENTRAL_BYTES, Central, DEFLATE, DESCRIPTOR, LOCAL_BYTES, Ours, STORED};
use super::table::{Entry, Fit, Named, Table};
use super::{Archive, Problem};
use crate::error::ZipResult;
use crate::kind::Kind;
use crate::path::BucketPath;
use crate::reader::convention::Convention;
use rawzip::extra_fields::{ExtraFieldId, ExtraFields};
use std::fs::File;
use std::io::{Seek, SeekFrom};
use std::os::unix::fs::FileExt;

/// Number of bytes that are checked at once.
const CHUNK_BYTES: usize = 1024 * 1024;

impl Archive {
    /// Check that the archive in `file` can be changed without loss.
    ///
    /// # Errors
    /// [`ZipError::Archive`](crate::ZipError::Archive) with the reason why it cannot, or if it is not an archive.
    pub fn expect_writable(file: &File) -> ZipResult<()> {
        Table::load(file, Convention::Second)?.writable().map(drop)
    }

    pub(super) fn find_problems(&self) -> ZipResult<Vec<Problem>> {
        // Prevent commits during the check.
        let _writing = self.writing.lock();
        let state = self.state.read();
        let file = std::sync::Arc::clone(&state.output.file);
        let here = state.kept.values().filter(|kept| std::sync::Arc::ptr_eq(&kept.output.file, &file));
        let pinned: Vec<(u64, u64)> = here.map(|kept| kept.extent).collect();
        drop(state);
        // Read the directory from the disk, and do not use the one in memory.
        let table = Table::load(&file, self.convention)?;
        let mut problems = Vec::new();
        // An archive that another program wrote in a different form is also valid.
        if let Fit::Never(why) = table.fit {
            problems.push(Problem { path: None, what: why.into() });
        }
        let ours = table.entries.iter().all(|entry| entry.header > 0);
        if ours && table.fit == Fit::InPlace {
            holes(&table, &pinned, &file, &mut problems)?;
        }
        for number in 0..table.entries.len() as u32 {
            let path = BucketPath::new(table.path(number)).ok();
            let mut say = |what: String| problems.push(Problem { path: path.clone(), what });
            headers(&table.entries[number as usize], &file, &mut say)?;
        }
        for number in 0..table.entries.len() as u32 {
            let entry = &table.entries[number as usize];
            let path = BucketPath::new(table.path(number)).ok();
            if entry.kind.is_some_and(|kind| kind != Kind::Directory)
                && let Some(what) = self.content(entry)
            {
                problems.push(Problem { path, what });
            }
        }
        Ok(problems)
    }

    fn content(&self, entry: &Entry) -> Option<String> {
        let mut hasher = blake3::Hasher::new();
        let read = self.read_whole(entry.id, &mut |bytes| {
            hasher.update(bytes);
            Ok(())
        });
        match read {
            Err(error) => Some(error.to_string()),
            Ok(()) if entry.blake3.is_some_and(|hash| hash != *hasher.finalize().as_bytes()) => {
                Some("its content does not match the hash in the archive".into())
            }
            Ok(()) => None,
        }
    }
}

/// Check that unused bytes are zeros, except for the headers that skip them.
fn holes(table: &Table, pinned: &[(u64, u64)], file: &File, problems: &mut Vec<Problem>) -> ZipResult<()> {
    let mut buffer = vec![0; CHUNK_BYTES];
    let mut seeker = file.try_clone()?;
    for (from, to) in filler::zeros(table, file, pinned)? {
        let mut at = from;
        while at < to {
            // Holes of the file system need not be read.
            let data = rustix::fs::seek(&seeker, rustix::fs::SeekFrom::Data(at)).unwrap_or(to);
            at = data.max(at);
            if at >= to {
                break;
            }
            let count = usize::try_from(to - at).unwrap_or(usize::MAX).min(buffer.len());
            file.read_exact_at(&mut buffer[..count], at)?;
            if buffer[..count].iter().any(|&byte| byte != 0) {
                problems.push(Problem {
                    path: None,
                    what: format!("there are remains of removed members between {from} and {to}"),
                });
                break;
            }
            at += count as u64;
        }
    }
    seeker.seek(SeekFrom::Start(0))?;
    Ok(())
}

/// Check that both headers of a member agree, and have the form that this package writes.
fn headers(entry: &Entry, file: &File, say: &mut dyn FnMut(String)) -> ZipResult<()> {
    let mut bytes = vec![0; entry.record_len as usize];
    file.read_exact_at(&mut bytes, entry.record)?;
    let Some(central) = Central::read(&bytes) else {
        say("its record in the directory is damaged".into());
        return Ok(());
    };
    let mut local = vec![0; LOCAL_BYTES + central.name.len()];
    if file.read_exact_at(&mut local, entry.place).is_err() || local[..4] != *b"PK\x03\x04" {
        say("it has no local header".into());
        return Ok(());
    }
    let descriptor = central.flags & DESCRIPTOR != 0;
    // These are version, flags, method and time, and then checksum and sizes.
    if local[6..14] != bytes[8..16]
        || (!descriptor && local[14..26] != bytes[16..28])
        || local[LOCAL_BYTES..] != *central.name
    {
        say("its local header and the directory disagree".into());
    }
    // Only members that this program wrote must meet the other conditions.
    if entry.header == 0 {
        return Ok(());
    }
    let (extra, len) = format::local_extra(file, entry.place)?;
    // For a member of another program, we may have written the record in the directory but not the local header.
    let is_ours = Ours::read(&extra).id.is_some();
    if len as u32 != entry.header {
        say("its local header does not have the length in the directory".into());
    }
    if descriptor && is_ours {
        say("its sizes are after its content".into());
    }
    let wide = entry.size >= u64::from(u32::MAX) || entry.packed >= u64::from(u32::MAX);
    if ExtraFields::new(&extra).any(|(id, _)| id == ExtraFieldId::ZIP64) != wide {
        say("its local header has unnecessary 64-bit sizes, or lacks necessary ones".into());
    }
    if entry.named == Named::Guessed && entry.kind.is_some() {
        say("the encoding of its name is not known".into());
    }
    if !matches!(central.method, STORED | DEFLATE) && entry.blake3.is_some() {
        say(format!("it is compressed with method {}", central.method));
    }
    debug_assert!(bytes.len() >= CENTRAL_BYTES);
    Ok(())
}
