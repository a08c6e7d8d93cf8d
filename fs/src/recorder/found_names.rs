//! Records the symbolic links and empty folders that wizefs has found. They have no content to hash.

use super::Recorder;
use super::examine::Purpose;
use crate::actor::Actors;
use crate::change::{Cause, Content, Evidence, Mark, Op};
use crate::error::FsResult;
use crate::inode::Inode;
use crate::listing;
use crate::mark::Provenance;
use crate::table::{self, Settled};
use rustix::fs::OFlags;
use std::sync::Arc;
use std::sync::atomic::Ordering;

impl Recorder {
    /// Record an empty folder that the table does not have, because no put implies it. A git repository needs some of them.
    pub(crate) fn keep_empty_folder(&self, inode: &Arc<Inode>) -> FsResult<()> {
        let is_made_here = || inode.is_implied.load(Ordering::Acquire) || self.is_unread(inode.id);
        if !self.is_adopted() || is_made_here() || self.is_in_place(inode)? {
            return Ok(());
        }
        let is_empty = listing::names(inode.open_granted(OFlags::RDONLY | OFlags::DIRECTORY)?)?.is_empty();
        let Some(link) = self.links_to_examine(inode)?.into_iter().next().filter(|_| is_empty) else { return Ok(()) };
        // A recorded folder of this name has just been recognised, and must not give way.
        if self.is_in_place(inode)? || link.recorded.is_some() || !self.make_way(&link.path, Purpose::Use)? {
            return Ok(());
        }

        let names = self.lock_names();
        if self.name_row(link.name.parent.id, &link.name.name)?.is_some() || !link.name.holds(inode)? {
            return Ok(());
        }

        let stat = inode.stat()?;
        let mut rows = vec![Provenance::FOUND.row(&Provenance::of_folder(self.stream.last() + 1))];
        self.imply_dirs(&link.name.parent, &mut rows)?;
        rows.extend(self.dir_rows(inode, &link.name.parent, &link.name.name, &stat)?);

        let mkdir = Op::Mkdir { path: link.path, mode: stat.mode };
        self.emit_by(&names, Actors::default(), Cause::Foreign, vec![mkdir], rows, Vec::new());
        Ok(())
    }

    /// Handle a symbolic link that the table does not have under its name.
    pub(super) fn keep_symlink(&self, inode: &Arc<Inode>, purpose: Purpose) -> FsResult<()> {
        let Some(link) = self.links_to_examine(inode)?.into_iter().next() else { return Ok(()) };
        let target = rustix::fs::readlinkat(&*inode.fd()?, "", Vec::new())?.into_bytes();
        if self.may_be_stray(&link) || purpose == Purpose::Compare || !self.make_way(&link.path, purpose)? {
            return Ok(());
        }
        self.stream.drain_for_client()?;

        let names = self.lock_names();
        if self.is_in_place(inode)? || !link.name.holds(inode)? {
            return Ok(());
        }
        if self.stream.sink().has_link(&link.path, &target)? {
            return self.recognize(&names, &link.path, None);
        }
        if link.recorded.is_some() && !purpose.destroys() && !self.is_adopted() {
            return Ok(());
        }

        let stat = inode.stat()?;
        let place = (&*link.name.parent, &*link.name.name);
        let mut rows = self.displaced(&link, inode)?;
        rows.extend(self.marked_rows_of(inode.id, place, &stat, Settled::Symlink, Mark::Foreign)?);
        self.imply_dirs(&link.name.parent, &mut rows)?;

        let put = table::put(link.path, Content::Symlink { target }, &stat, Evidence::Lease);
        let number = self.emit(&names, Cause::Foreign, Op::Put(put), rows, Vec::new());
        self.note_found(&names, inode.id, number);
        Ok(())
    }
}
