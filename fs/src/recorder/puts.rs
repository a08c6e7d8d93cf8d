//! Emits the puts of a file, with the mark of its content.

use super::{Namespace, Recorder, at_of};
use crate::actor::Actors;
use crate::change::{Cause, Content, Evidence, Mark, Op, Row};
use crate::error::FsResult;
use crate::inode::{Dirty, Inode, Name};
use crate::mark::{Notice, Provenance};
use crate::path::BucketPath;
use crate::stat::{Kind, Stat};
use crate::stream::Pending;
use crate::table::{self, InodeRow, NameRow, Settled};

/// What the puts of a file say beside its row.
pub(crate) struct Puts {
    /// The cause, unless the mark has its own.
    pub(crate) cause: Cause,
    pub(crate) by: Actors,
    pub(crate) evidence: Evidence,
    /// As in [`Provenance`].
    pub(crate) has_writes: bool,
    /// Whether a foreign content gets a [`Notice`].
    pub(crate) is_news: bool,
    /// Further rows that go with them.
    pub(crate) rows: Vec<Row>,
    pub(crate) pending: Option<Pending>,
}

impl InodeRow {
    pub(crate) fn of_file(stat: &Stat, content: Settled, links: &[(Name, BucketPath)], intent: u64) -> InodeRow {
        let links = links.iter().map(|(name, _)| at_of(name)).collect();
        InodeRow { ctime_ns: stat.ctime_ns, size: stat.size, mode: stat.mode, content, links, intent }
    }
}

impl Recorder {
    /// The mark of the next put of an unreported file, which replaces the row `old`.
    pub(crate) fn next_mark(inode: &Inode, dirty: &Dirty, old: Option<&InodeRow>, content: &Settled) -> Mark {
        let tracking = inode.edits().tracking.lock();
        let is_same = old.and_then(|old| Some(old.content.hashes()?.blake3 == content.hashes()?.blake3));
        let old_mark = old.map_or(Mark::None, InodeRow::mark);

        match dirty.cause {
            _ if dirty.accepted => Mark::Accepted,
            // Whatever has happened in between, this is the content that somebody vouches for.
            _ if is_same == Some(true) && !old_mark.is_foreign() => match dirty.cause {
                Cause::Recovered if old_mark == Mark::None => Mark::Recovered,
                _ => old_mark,
            },
            Cause::Foreign if old.is_some_and(InodeRow::differs) => Mark::Damaged,
            Cause::Foreign => tracking.mark.max(old_mark).max(Mark::Foreign),
            Cause::Recovered => tracking.mark.max(Mark::Recovered),
            // A write without a request has not cleared the mark.
            _ if is_same == Some(false) && !tracking.mark.is_foreign() => Mark::None,
            _ => tracking.mark,
        }
    }

    /// Emit a put for each of `links`, and give the file this row. Returns the last number.
    pub(crate) fn emit_puts(
        &self,
        names: &Namespace<'_>,
        (inode, stat): (&Inode, &Stat),
        links: &[(Name, BucketPath)],
        row: &InodeRow,
        puts: Puts,
    ) -> FsResult<u64> {
        let mark = row.mark();
        let hashes = row.content.hashes().copied();
        let mut rows = puts.rows;
        rows.push(table::set(table::inode_key(inode.id), row)?);
        if let Some(hashes) = hashes.filter(|_| mark.is_foreign()) {
            rows.push(self.next_provenance((row.size, &hashes.blake3), mark, puts.has_writes)?.row(&hashes.blake3));
        } else if let Some(hashes) = hashes.filter(|_| mark == Mark::Accepted) {
            // The owner has said that these bytes are not damage.
            let known = self.provenance(&hashes.blake3)?;
            rows.extend(known.is_damaged.then(|| Provenance { is_damaged: false, ..known }.row(&hashes.blake3)));
        }

        let stat = &self.as_stated(inode.id, stat)?;
        let mut ops: Vec<Op> = Vec::with_capacity(links.len());
        for (name, path) in links {
            self.imply_dirs(&name.parent, &mut rows)?;
            if mark == Mark::Damaged && self.name_row(name.parent.id, &name.name)?.is_none() {
                rows.extend(self.origin_row(inode.id, row, path)?);
            }
            let name_row = NameRow { id: inode.id.0, kind: Kind::File };
            rows.push(table::set(table::name_key(name.parent.id, &name.name), &name_row)?);
            if mark.is_foreign() && puts.is_news {
                rows.push(Notice::of(mark).row(path));
            }

            let content = Content::File { size: row.size, hashes };
            ops.push(mark.op(table::put(path.clone(), content, stat, puts.evidence)));
        }
        Ok(self.emit_pending(names, puts.by, mark.cause(puts.cause), ops, rows, puts.pending))
    }
}
