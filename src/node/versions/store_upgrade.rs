//! Gives the store of version 0.2.0 its own index. That version had one index for the local packs and for the store.
//!
//! Nothing is uploaded or downloaded for this. Each step can be repeated after a crash, until the last one marks the bucket as done.

use super::Versions;
use super::job::PAGE;
use super::replica::{self, Sent};
use super::rows::{self, Index};
use crate::error::{Error, Kind, Result};
use crate::node::errors;
use crate::offsite::settings::Settings;
use crate::offsite::{Slot, Table};
use std::fs::{DirBuilder, File};
use std::io;
use std::ops::ControlFlow;
use std::os::unix::fs::DirBuilderExt;
use std::path::Path;
use wizefs_fs::packs::Packs;
use wizefs_ledger::{BucketId, Ledger, Row};

fn copy_rows(ledger: &Ledger, from: &[u8], to: &[u8]) -> Result<()> {
    let mut start = from.to_vec();
    loop {
        let mut page: Vec<Row> = Vec::new();
        let scanned = ledger.local_scan_from(from, &start, &mut |key, value| {
            page.push(([to, &key[from.len()..]].concat(), Some(value.to_vec())));
            if page.len() < PAGE { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        });
        scanned.and_then(|()| ledger.write_local(&page)).map_err(errors::ledger)?;
        let Some((last, _)) = page.last() else { return Ok(()) };
        start = [from, &last[to.len()..], &[0]].concat();
    }
}

/// Put packs into the outbox too. The last one is copied, because the local packs may still append to it.
fn share(names: &[String], folder: &Path, outbox: &Path) -> io::Result<()> {
    let Some((last, closed)) = names.split_last() else { return Ok(()) };
    DirBuilder::new().recursive(true).mode(0o700).create(outbox)?;
    let copy = |name: &String| {
        std::fs::copy(folder.join(name), outbox.join(name))?;
        File::open(outbox.join(name))?.sync_all()
    };

    for name in closed.iter().filter(|name| !outbox.join(name).exists()) {
        std::fs::hard_link(folder.join(name), outbox.join(name)).or_else(|_| copy(name))?;
    }
    copy(last)?;
    outbox.ancestors().take(3).try_for_each(|folder| File::open(folder)?.sync_all())
}

impl Versions<'_> {
    /// Call this before the local packs of a bucket are opened.
    pub(super) fn upgrade_store(&self, id: &BucketId, folder: &Path) -> Result<()> {
        let (ledger, slot) = (&self.node.ledger, Slot::FIRST);
        if !self.slots().contains(&slot) {
            return Ok(());
        }
        Settings::upgrade(&self.node.root)?;
        let has_rows = |table| slot.has_rows(ledger, table, &id.0).map_err(errors::ledger);
        if has_rows(Table::Sent)? || !has_rows(Table::Pack)? {
            return Ok(());
        }

        copy_rows(ledger, &rows::index(id), &slot.key(Table::Index, &id.0))?;
        let local = Packs::open(folder.to_owned(), Box::new(Index::new(ledger, id)), &[]).map_err(errors::fs)?;
        let stored = replica::sizes(&replica::stored(ledger, slot, Some(id))?);
        // A content may have pieces both in these and in packs that only the store has.
        let mut unsent = local.close().map_err(errors::fs)?;
        unsent.retain(|name| stored.binary_search_by(|(other, _)| other.cmp(name)).is_err());
        let outbox = self.outbox(slot, id);
        let failed = |e| Error::io(Kind::Failed, format!("cannot fill {}", outbox.display()), &e);
        share(&unsent, folder, &outbox).map_err(failed)?;

        ledger.sync().map_err(errors::ledger)?;
        let is_archive = ledger.bucket(id).map_err(errors::ledger)?.is_none();
        if is_archive { local.erase() } else { local.forget_absent() }.map_err(errors::fs)?;
        ledger.write_local(&[Sent::new().row(slot, id)?]).map_err(errors::ledger)
    }
}
