//! Reports the content of a file under each name that it has now.

use crate::change::{Cause, Evidence, Mark};
use crate::content;
use crate::error::FsResult;
use crate::inode::{Dirty, Inode, Name};
use crate::path::BucketPath;
use crate::recorder::{Namespace, Puts, Recorder};
use crate::stat::{Id, Stat};
use crate::stream::Pending;
use crate::table::{self, InodeRow, Settled};
use rustix::io::Errno;
use std::os::unix::ffi::OsStrExt;
use std::sync::Arc;

impl Recorder {
    /// Emit a put for each name of the inode, unless the same content was reported before and nothing has been written since.
    pub(crate) fn report_content(
        &self,
        names: &Namespace<'_>,
        inode: &Arc<Inode>,
        dirty: &Dirty,
        stat: &Stat,
        content: Settled,
        evidence: Evidence,
    ) -> FsResult<Option<u64>> {
        self.report_pending(names, (inode, self.inode_row(inode.id)?), dirty, stat, (content, evidence), None)
    }

    /// As [`Recorder::report_content`], for puts that may still wait for their hashes.
    pub(crate) fn report_pending(
        &self,
        names: &Namespace<'_>,
        (inode, row): (&Arc<Inode>, Option<InodeRow>),
        dirty: &Dirty,
        stat: &Stat,
        (content, evidence): (Settled, Evidence),
        pending: Option<Pending>,
    ) -> FsResult<Option<u64>> {
        let links = self.current_links(inode, row.as_ref())?;
        let intents = dirty.intents.clone();
        if links.is_empty() {
            self.outboards.forget(inode.id.0, stat.size);
            self.note(Vec::new(), intents);
            return Ok(None);
        }
        let mark = Recorder::next_mark(inode, dirty, row.as_ref(), &content);
        let new = InodeRow::of_file(stat, content, &links, intents.iter().copied().max().unwrap_or(0));
        if let Some(old) = row.as_ref().filter(|old| !content::has_inner_hashes(new.size) && old.size != new.size) {
            self.outboards.forget(inode.id.0, old.size);
        }
        let old_mark = row.as_ref().map_or(Mark::None, InodeRow::mark);
        let needs_put = dirty.mtime_before_ns == i64::MIN;
        let written = needs_put || (!dirty.times_set && stat.mtime_ns != dirty.mtime_before_ns);
        let same = !written && row.as_ref().is_some_and(|old| old.says_the_same(&new));
        if same && mark.is_foreign() == old_mark.is_foreign() && self.are_reported(inode, &links)? {
            self.note(vec![table::set(table::inode_key(inode.id), &new.marked(old_mark))?], intents);
            return Ok(None);
        }

        let mut tracking = inode.edits().tracking.lock();
        tracking.logged_size = tracking.logged_size.map(|size| size.max(stat.size));
        let has_writes = tracking.has_writes || self.has_foreign_writes(row.as_ref())?;
        drop(tracking);

        let cause = if dirty.cause == Cause::Foreign { Cause::Mount } else { dirty.cause };
        let by = self.actors_of(inode, mark.cause(cause));
        let puts = Puts { cause, by, evidence, has_writes, is_news: true, rows: Vec::new(), pending };
        let number = self.emit_puts(names, (inode, stat), &links, &new.marked(mark), puts)?;
        self.intents.end_after(number, intents);
        Ok(Some(number))
    }

    /// Whether the table has all these names for `inode`. The inode's row alone is not enough, because one of its names may now
    /// belong to another file.
    fn are_reported(&self, inode: &Inode, links: &[(Name, BucketPath)]) -> FsResult<bool> {
        for (name, _) in links {
            let row = self.name_row(name.parent.id, &name.name)?;
            if row.is_none_or(|row| row.id != inode.id.0) {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// The current names of `inode` in the backing, with their paths. Checks the names known here and those in the table.
    ///
    /// # Errors
    /// The error of the sink or the backing.
    pub(crate) fn current_links(
        &self,
        inode: &Arc<Inode>,
        row: Option<&InodeRow>,
    ) -> FsResult<Vec<(Name, BucketPath)>> {
        let mut links = Vec::new();
        for name in inode.names() {
            if name.holds(inode)?
                && let Some(path) = self.path_of(&name)?
            {
                links.push((name, path));
            }
        }
        for (dir, name) in row.map_or(&[][..], |row| &row.links) {
            let known = links.iter().any(|(link, _)| link.parent.id.0 == *dir && link.name.as_bytes() == name);
            if known {
                continue;
            }
            if let Some(parent) = self.dir_by_rows(Id(*dir))? {
                let name = Name { parent, name: std::ffi::OsStr::from_bytes(name).to_owned() };
                if name.holds(inode)?
                    && let Some(path) = self.path_of(&name)?
                {
                    links.push((name, path));
                }
            }
        }
        Ok(links)
    }

    /// The path of a name. `None` if its directory was moved behind the mount, or if it is too deep to be recorded. Such a file
    /// is foreign, and must not prevent the report of others.
    fn path_of(&self, name: &Name) -> FsResult<Option<BucketPath>> {
        let found = match self.recorded_path(&name.parent, &name.name) {
            Err(error) if error.errno() == Errno::STALE => None,
            found => found?,
        };
        if found.is_none() {
            tracing::warn!(name = %name.name.display(), "not recorded: moved behind the mount, or too deep");
        }
        Ok(found)
    }

    /// The directory with this id, found through the table if it is not in use. `None` if it does not exist.
    ///
    /// # Errors
    /// The error of the sink or the backing.
    pub(crate) fn dir_by_rows(&self, id: Id) -> FsResult<Option<Arc<Inode>>> {
        // Go up to the root through the reported names, and then open them from the top. There is no recursion, because the
        // directory may be thousands of levels deep.
        let (mut at, mut names) = (id, Vec::new());
        while at != Id::ROOT {
            let row = self.inode_row(at)?;
            let Some((parent, name)) = row.and_then(|row| row.links.into_iter().next()) else { return Ok(None) };
            names.push((at, name));
            at = Id(parent);
        }
        let mut dir = self.inodes.root().clone();
        for (id, name) in names.into_iter().rev() {
            match self.inodes.open_name(&dir, std::ffi::OsStr::from_bytes(&name)) {
                Ok((inode, _)) if inode.id == id => dir = inode,
                Ok(_) => return Ok(None),
                Err(error) if error.errno() == Errno::NOENT => return Ok(None),
                Err(error) => return Err(error),
            }
        }
        Ok(Some(dir))
    }

    /// Report the size of a file that stays open for writing. Its hash follows later.
    ///
    /// # Errors
    /// As [`Recorder::settle`].
    pub(crate) fn report_open(&self, inode: &Arc<Inode>) -> FsResult<()> {
        let names = self.lock_names();
        let mut writing = inode.writing.lock();
        let Some(dirty) = &mut writing.dirty else {
            return Ok(());
        };
        let first = !std::mem::replace(&mut dirty.reported_open, true);
        // A removed file has nothing to report.
        let Some(stat) = inode.stat_named()? else { return Ok(()) };
        let row = self.inode_row(inode.id)?;
        // If the file was overwritten in place, only its change time differs.
        let same = row.is_some_and(|row| row.content == Settled::Open && row.matches(&stat));
        if same && !first {
            return Ok(());
        }
        let as_reported = Dirty {
            intents: Vec::new(),
            cause: dirty.cause,
            mtime_before_ns: i64::MIN,
            times_set: false,
            since: dirty.since,
            reported_open: true,
            accepted: false,
            received: None,
        };
        self.mark_unlogged(inode, &mut inode.edits().state.lock());
        self.report_content(&names, inode, &as_reported, &stat, Settled::Open, Evidence::OpenWriters).map(drop)
    }
}

impl InodeRow {
    fn says_the_same(&self, new: &Self) -> bool {
        let content = match (&self.content, &new.content) {
            (Settled::Hashed { hashes: old, .. }, Settled::Hashed { hashes: new, .. }) => old == new,
            (old, new) => old == new,
        };
        let (mut before, mut after) = (self.links.clone(), new.links.clone());
        before.sort();
        after.sort();
        content && before == after && (self.size, self.mode) == (new.size, new.mode)
    }
}
