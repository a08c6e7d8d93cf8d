//! A commit in the file itself, which overwrites nothing that the current directory refers to.

use super::assemble::{self, Directory};
use super::commit::{Job, SLACK};
use super::commit_note::{self, Record, Side};
use super::disk::Aligned;
use super::filler;
use super::finish::Rest;
use super::plan::Plan;
use super::side_folder;
use super::table::{Table, gaps};
use super::writer::{MEMORY_MAX, Writer, aligned};
use super::{Committed, Strategy};
use crate::error::ZipResult;
use std::os::unix::fs::FileExt;
use std::sync::Arc;

/// The written members, and the directory that lists them.
struct Laid<'w, 'a> {
    writer: Writer<'w>,
    directory: Directory,
    plan: &'a Plan<'a>,
    /// The holes before the commit.
    free: Vec<(u64, u64)>,
}

impl Job<'_> {
    /// # Errors
    /// The sources cannot be read, or the archive cannot be written.
    pub(super) fn in_place(mut self, plan: &Plan<'_>) -> ZipResult<Committed> {
        let done = self.try_in_place(plan);
        if done.is_err() {
            // Everything written so far is unused, and the file gets its old end back.
            let archive = self.archive;
            let kept: Vec<(u64, u64)> = archive.state.read().kept.values().map(|kept| kept.extent).collect();
            let was_begun =
                commit_note::recover(&archive.disk, &self.output, &side_folder::beside(&archive.path), &kept)?;
            archive.reload()?;
            if was_begun {
                archive.at_rest()?;
            }
        }
        done
    }

    fn try_in_place(&mut self, plan: &Plan<'_>) -> ZipResult<Committed> {
        let bound = self.bound(plan)?;
        let mut free = self.free()?;
        if bound > MEMORY_MAX && !free.iter().any(|(from, to)| to - from >= bound) {
            self.make_room(bound)?;
            free = self.free()?;
        }
        let (archive, table) = (self.archive, Arc::clone(&self.table));
        let folder = side_folder::beside(&archive.path);
        let old = self.old_side(&free)?;
        let begin = || Record { old: old.clone(), new: None }.write(&archive.disk, &folder);
        let mut writer = Writer::new(archive, self.output.clone(), free.clone(), Some(&begin))?;
        let base = aligned(table.length + SLACK + (table.length - table.dir.0) / 8);
        writer.tail = Some((base, Vec::new()));
        self.put(&mut writer, plan)?;
        let placed = std::mem::take(&mut writer.placed);
        let ids = assemble::ids(plan, &placed);
        let directory = assemble::in_place(&table, &self.output.file, plan, placed)?;
        let filled = writer.filled.iter().map(|(_, to)| *to);
        let top = filled.fold(self.live_end()?, u64::max);
        let is_above = writer.tail.as_ref().is_some_and(|(_, tail)| !tail.is_empty());
        let laid = Laid { writer, directory, plan, free };
        let strategy = if !is_above && top + laid.directory.bound() <= table.dir.0 {
            self.shrink(laid, top)?;
            Strategy::Shrink
        } else {
            self.extend(laid)?;
            Strategy::Extend
        };
        Ok(self.committed(strategy, ids))
    }

    /// The holes before the directory.
    fn free(&self) -> ZipResult<Vec<(u64, u64)>> {
        Ok(gaps(&self.table.live(&self.output.file, &self.pinned)?, self.table.dir.0))
    }

    /// The end of the last member.
    fn live_end(&self) -> ZipResult<u64> {
        let live = self.table.live(&self.output.file, &self.pinned)?;
        Ok(live.last().map_or(0, |(_, to)| *to))
    }

    fn old_side(&self, free: &[(u64, u64)]) -> ZipResult<Side> {
        let end = (self.table.dir.0, self.table.length);
        let mut bytes = vec![0; usize::try_from(end.1 - end.0).unwrap_or(usize::MAX)];
        self.output.file.read_exact_at(&mut bytes, end.0)?;
        Ok(Side { end, hash: blake3::hash(&bytes).into(), dead: [free, &self.pinned].concat() })
    }

    /// Write the note about the next state: the file will end with `bytes`, and `dead` will be unused.
    fn announce(&self, laid: &mut Laid<'_, '_>, end: (u64, u64), bytes: &[u8], dead: &[(u64, u64)]) -> ZipResult<()> {
        let old = self.old_side(&laid.free)?;
        let new = Side { end, hash: blake3::hash(bytes).into(), dead: [dead, &self.pinned].concat() };
        let archive = self.archive;
        Record { old, new: Some(new) }.write(&archive.disk, &side_folder::beside(&archive.path))?;
        laid.writer.begun();
        Ok(())
    }

    /// Write the new directory before the current one, which is then cut off.
    fn shrink(&mut self, mut laid: Laid<'_, '_>, at: u64) -> ZipResult<()> {
        let disk = &self.archive.disk;
        let (bytes, len) = laid.directory.take_bytes(at);
        let length = at + bytes.len() as u64;
        let leaving = self.leaving_extents(laid.plan)?;
        self.announce(&mut laid, (at, length), &bytes, &leaving)?;
        laid.writer.flush()?;
        disk.write(&self.output, at, &bytes)?;
        disk.sync(&self.output)?;
        disk.truncate(&self.output, length)?;
        let table = laid.directory.lay(at, len, length);
        self.conclude(table, laid.plan, Rest { is_cut: true, dead: leaving, ..Rest::default() });
        Ok(())
    }

    /// Write the new directory after the end of the file, together with members that fit into no hole.
    fn extend(&mut self, mut laid: Laid<'_, '_>) -> ZipResult<()> {
        let disk = &self.archive.disk;
        let (base, tail) = laid.writer.tail.take().unwrap_or_default();
        let len = laid.directory.bytes.len();
        let mut end = laid.directory.end_of(base, len);
        let (at, length) = loop {
            let parts = (tail.len() + len + end.len()) as u64;
            let total = aligned(parts);
            let is_narrow = total > parts && total - parts < filler::LEAST;
            let total = if is_narrow { aligned(total + 1) } else { total };
            let at = base + total - (len + end.len()) as u64;
            let new_end = laid.directory.end_of(at, len);
            let fits = new_end.len() == end.len();
            end = new_end;
            if fits {
                break (at, base + total);
            }
        };
        let mut bytes = Aligned::new((length - base) as usize);
        let buffer = bytes.as_mut_slice();
        buffer[..tail.len()].copy_from_slice(&tail);
        let gap = if tail.is_empty() { Vec::new() } else { filler::before_directory(base + tail.len() as u64, at) };
        for (place, header) in gap {
            let from = (place - base) as usize;
            buffer[from..from + header.len()].copy_from_slice(&header);
        }
        let from = (at - base) as usize;
        buffer[from..from + len].copy_from_slice(&laid.directory.bytes);
        buffer[from + len..].copy_from_slice(&end);
        laid.directory.bytes = Vec::new();
        let before = (self.table.dir.0, self.table.length);
        let mut dead = self.leaving_extents(laid.plan)?;
        dead.push(before);
        // The note covers the whole write, because a torn write can miss any part of it.
        self.announce(&mut laid, (base, length), bytes.as_slice(), &dead)?;
        if laid.writer.has_pending() {
            laid.writer.flush()?;
        }
        // Members in holes must be on the disk before a directory refers to them.
        if !laid.writer.filled.is_empty() {
            disk.sync(&self.output)?;
        }
        disk.append(&self.output, base, &bytes)?;
        // If the new end may not be on the disk, the commit has failed, and the file gets its old end back.
        if let Err(error) = disk.sync(&self.output) {
            disk.truncate(&self.output, self.table.length)?;
            return Err(error);
        }
        let table = laid.directory.lay(at, len, length);
        self.conclude(table, laid.plan, Rest { dead, ..Rest::default() });
        Ok(())
    }

    /// Show the new archive to readers, and overwrite unused bytes with zeros.
    fn conclude(&mut self, table: Table, plan: &Plan<'_>, mut rest: Rest) {
        let archive = self.archive;
        self.publish(self.output.clone(), table, plan);
        let state = archive.state.read();
        let kept: Vec<(u64, u64)> = state.kept.values().map(|kept| kept.extent).collect();
        self.table = Arc::clone(&state.table);
        drop(state);
        rest.dead.retain(|extent| !kept.contains(extent));
        archive.leave(Rest { is_in_place: true, ..rest });
    }

    /// Move the directory further back, so that there is room for `room` bytes and another directory before it.
    fn make_room(&mut self, room: u64) -> ZipResult<()> {
        let plan = Plan::default();
        let directory = assemble::in_place(&self.table, &self.output.file, &plan, Vec::new())?;
        let free = self.free()?;
        let mut writer = Writer::new(self.archive, self.output.clone(), Vec::new(), None)?;
        let above = self.live_end()? + room + 2 * directory.bound() + SLACK;
        writer.tail = Some((aligned(self.table.length.max(above)), Vec::new()));
        self.extend(Laid { writer, directory, plan: &plan, free })?;
        // Members will be put into the bytes that are unused now.
        self.archive.settle()
    }
}
