//! Builds the index in one pass over the central directory, which decides what an archive contains.

use super::convention::Convention;
use super::directory::{Directory, broken};
use super::entry::{self, Facts};
use super::extent::{Extent, claims_too_much};
use super::index::{Index, IndexRow, Marks, ROOT, RowKind};
use super::names;
use crate::error::ZipResult;
use std::collections::{HashMap, HashSet};
use std::fs::File;

/// Largest number of implied directories, in addition to four for each member. Long runs of `a/a/a/` are hostile.
const IMPLIED_MAX: u64 = 1 << 20;
/// Length of a local header without its name.
const LOCAL_HEADER_BYTES: u64 = 30;

/// Read the index of the archive `file`.
///
/// # Errors
/// [`ZipError::Archive`](crate::ZipError::Archive) with the problem.
pub(crate) fn index(file: &File, convention: Convention) -> ZipResult<Index> {
    let mut directory = Directory::read(file, convention)?;
    let mut build = Build::new(&directory)?;
    directory.each(&mut |record, extent| build.member(record, extent))?;
    Ok(build.finish())
}

struct Build {
    index: Index,
    /// Numbers of directories, by parent and name.
    dirs: HashMap<(u32, Box<[u8]>), u32>,
    /// The directory of the last member, because most members are in the same one as the member before.
    last: (Vec<u8>, u32),
    implied_left: u64,
}

impl Build {
    fn new(directory: &Directory) -> ZipResult<Self> {
        let expected = usize::try_from(directory.members).map_err(broken)?;
        let end_of_content = directory.archive.directory_offset();
        let mut index = Index { end_of_content, charset: directory.charset, ..Index::default() };
        index.rows.reserve_exact(expected.saturating_add(1));
        let root = IndexRow {
            place: 0,
            packed: 0,
            size: 0,
            mtime_ns: 0,
            crc: 0,
            parent: ROOT,
            name_at: 0,
            name_len: 0,
            marks: Marks::default(),
            method: 0,
            mode: 0o755,
            kind: RowKind::Directory,
        };
        index.rows.push(root);
        let implied_left = IMPLIED_MAX.saturating_add(directory.members.saturating_mul(4));
        Ok(Self { index, dirs: HashMap::new(), last: (Vec::new(), ROOT), implied_left })
    }

    fn member(&mut self, record: &rawzip::ZipFileHeaderRecord<'_>, extent: Extent) -> ZipResult<()> {
        let mut facts = entry::facts(record, self.index.charset);
        let Some(path) = facts.path.take() else {
            // Some programs write a member for the root itself.
            self.index.hidden += u64::from(facts.kind != RowKind::Directory);
            return Ok(());
        };
        let cut = path.iter().rposition(|&b| b == b'/');
        let (dir, base) = cut.map_or((&[][..], &path[..]), |at| (&path[..at], &path[at + 1..]));
        let parent = self.directory(dir)?;
        if facts.kind == RowKind::Directory {
            let number = self.child_directory(parent, base)?;
            let row = &mut self.index.rows[number as usize];
            row.marks.add(Marks::EXPLICIT);
            (row.mode, row.mtime_ns) = (facts.mode, facts.mtime_ns);
            return Ok(());
        }
        self.file(parent, base, record, extent, &facts)
    }

    fn file(
        &mut self,
        parent: u32,
        base: &[u8],
        record: &rawzip::ZipFileHeaderRecord<'_>,
        extent: Extent,
        facts: &Facts<'_>,
    ) -> ZipResult<()> {
        let Extent { place, packed, size } = extent;
        let method = record.compression_method().as_u16();
        let mut marks = Marks::default();
        if record.flags().is_encrypted() {
            marks.add(Marks::ENCRYPTED);
        }
        if claims_too_much(method, record.flags().is_encrypted(), packed, size) {
            marks.add(Marks::BOMB);
        }
        if facts.has_other_name {
            marks.add(Marks::RENAMED);
        }
        self.index.bytes = self.index.bytes.saturating_add(size);
        let named = self.named(base)?;
        self.push(IndexRow {
            place,
            packed,
            size,
            mtime_ns: facts.mtime_ns,
            crc: record.crc32(),
            parent,
            marks,
            method,
            mode: if facts.kind == RowKind::Symlink { 0o777 } else { facts.mode },
            kind: facts.kind,
            ..named
        })?;
        Ok(())
    }

    /// A row with this name and default values.
    fn named(&mut self, name: &[u8]) -> ZipResult<IndexRow> {
        let name_at = u32::try_from(self.index.names.len()).map_err(|_| broken("more than 4 GiB of names"))?;
        let name_len = u8::try_from(name.len()).map_err(broken)?;
        self.index.names.extend_from_slice(name);
        Ok(IndexRow { name_at, name_len, marks: Marks::default(), place: 0, packed: 0, size: 0, ..self.index.rows[0] })
    }

    fn push(&mut self, row: IndexRow) -> ZipResult<u32> {
        let number = u32::try_from(self.index.rows.len()).map_err(|_| broken("more than 4 G members"))?;
        self.index.rows.push(row);
        Ok(number)
    }

    /// The directory at `path`. Creates it and its parents if no member has done so yet.
    fn directory(&mut self, path: &[u8]) -> ZipResult<u32> {
        if path.is_empty() {
            return Ok(ROOT);
        }
        if self.last.0 == path {
            return Ok(self.last.1);
        }
        let mut at = ROOT;
        for part in path.split(|&b| b == b'/') {
            at = self.child_directory(at, part)?;
        }
        self.last.0.clear();
        self.last.0.extend_from_slice(path);
        self.last.1 = at;
        Ok(at)
    }

    fn child_directory(&mut self, parent: u32, name: &[u8]) -> ZipResult<u32> {
        let key = (parent, Box::from(name));
        if let Some(&known) = self.dirs.get(&key) {
            return Ok(known);
        }
        self.implied_left =
            self.implied_left.checked_sub(1).ok_or_else(|| broken("more directories than members explain"))?;
        let row = IndexRow { parent, mode: 0o755, mtime_ns: 0, kind: RowKind::Directory, ..self.named(name)? };
        let number = self.push(row)?;
        self.dirs.insert(key, number);
        Ok(number)
    }

    fn finish(mut self) -> Index {
        drop(std::mem::take(&mut self.dirs));
        self.group();
        let shared: Vec<u32> = overlapping(&self.index);
        for number in shared {
            self.index.rows[number as usize].marks.add(Marks::BOMB);
        }
        self.index.rows.shrink_to_fit();
        self.index.names.shrink_to_fit();
        self.index
    }

    /// Store the children of each directory next to each other, sorted by name.
    fn group(&mut self) {
        let Index { rows, order, names, .. } = &mut self.index;
        for number in 1..rows.len() {
            let parent = rows[number].parent as usize;
            rows[parent].packed += 1;
        }
        let mut at = 0;
        for row in rows.iter_mut().filter(|row| row.kind == RowKind::Directory) {
            row.place = at;
            at += row.packed;
            row.packed = 0;
        }
        order.resize(rows.len() - 1, 0);
        for number in 1..rows.len() {
            let parent = rows[number].parent as usize;
            let parent = &mut rows[parent];
            order[(parent.place + parent.packed) as usize] = number as u32;
            parent.packed += 1;
        }
        let mut renamed = Vec::new();
        for dir in 0..rows.len() {
            if rows[dir].kind != RowKind::Directory {
                continue;
            }
            let range = rows[dir].place as usize..(rows[dir].place + rows[dir].packed) as usize;
            let children = &mut order[range];
            let text = |row: &IndexRow| &names[row.name_at as usize..row.name_at as usize + usize::from(row.name_len)];
            let by_name = |a: &u32, b: &u32| text(&rows[*a as usize]).cmp(text(&rows[*b as usize]));
            // The sort is stable: of equal names, the member that was added last comes last.
            children.sort_by(by_name);
            if children.windows(2).any(|pair| by_name(&pair[0], &pair[1]).is_eq()) {
                renamed.push(dir);
            }
        }
        for dir in renamed {
            self.rename_duplicates(dir);
        }
    }

    /// Give different names to members with the same name. A directory keeps its name. Otherwise the last member keeps it,
    /// because programs replace a member by adding another one. The others get numbers, like copies.
    fn rename_duplicates(&mut self, dir: usize) {
        let range = self.index.positions(&self.index.rows[dir]);
        let children = self.index.order[range.clone()].to_vec();
        let name_of = |index: &Index, child: u32| index.name(&index.rows[child as usize]).to_vec();
        let mut taken: HashSet<Vec<u8>> = children.iter().map(|&child| name_of(&self.index, child)).collect();
        let same_name = |a: &u32, b: &u32| name_of(&self.index, *a) == name_of(&self.index, *b);
        // Long names that differ only at their ends are equal when they are cut, so they share one counter.
        let mut last: HashMap<Vec<u8>, u32> = HashMap::new();
        let groups: Vec<Vec<u32>> = children.chunk_by(same_name).map(<[u32]>::to_vec).collect();
        for group in groups.iter().filter(|group| group.len() > 1) {
            let is_dir = |&child: &u32| self.index.rows[child as usize].kind == RowKind::Directory;
            let newest = if self.index.charset.first().is_some() { 0 } else { group.len() - 1 };
            let keeps = group.iter().position(is_dir).unwrap_or(newest);
            let name = name_of(&self.index, group[0]);
            let others = group.iter().enumerate().filter(|(at, _)| *at != keeps).map(|(_, child)| *child);
            let number = last.entry(names::stem_of_copies(&name)).or_default();
            for child in others {
                let new = loop {
                    *number += 1;
                    let new = names::numbered(&name, *number);
                    if taken.insert(new.clone()) {
                        break new;
                    }
                };
                // If there is no room for another name, the member keeps the old one and cannot be found.
                let Ok(IndexRow { name_at, name_len, .. }) = self.named(&new) else { continue };
                let row = &mut self.index.rows[child as usize];
                (row.name_at, row.name_len) = (name_at, name_len);
                row.marks.add(Marks::RENAMED);
            }
        }
        let mut sorted = children;
        sorted.sort_by(|&a, &b| {
            self.index.name(&self.index.rows[a as usize]).cmp(self.index.name(&self.index.rows[b as usize]))
        });
        self.index.order[range].copy_from_slice(&sorted);
    }
}

/// Files whose bytes overlap with another file, or go beyond the content.
fn overlapping(index: &Index) -> Vec<u32> {
    let mut files: Vec<u32> = (1..index.rows.len() as u32).collect();
    files.retain(|&number| index.rows[number as usize].kind != RowKind::Directory);
    let place = |number: u32| index.rows[number as usize].place;
    // They are usually sorted already.
    files.sort_by_key(|&number| place(number));
    let mut found = Vec::new();
    let mut reach = (0, None);
    for number in files {
        let row = &index.rows[number as usize];
        let end = row.place.saturating_add(LOCAL_HEADER_BYTES).saturating_add(row.packed);
        if let (until, Some(other)) = reach
            && row.place < until
        {
            found.extend([other, number]);
        }
        if end > index.end_of_content {
            found.push(number);
        }
        if end > reach.0 {
            reach = (end, Some(number));
        }
    }
    found
}
