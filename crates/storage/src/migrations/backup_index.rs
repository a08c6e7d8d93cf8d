//! Gives the backup of a bucket its own index. Up to 0.2.0, there was one index for the local packs and for the backup.
//!
//! Nothing is uploaded or downloaded for this. The row that says what the backup has got is written last, and marks the new form.

use super::Migrations;
use crate::version_rows::Index as PackIndex;
use std::collections::BTreeSet;
use std::fs::{DirBuilder, File};
use std::io;
use std::ops::ControlFlow;
use std::os::unix::fs::DirBuilderExt;
use std::path::Path;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_fs::packs::Packs;
use wizefs_ledger::{BucketId, Ledger, Row};
use wizefs_stores::format::PackName;
use wizefs_stores::{Slot, Table};

/// The number of rows that are copied at once.
const PAGE: usize = 1024;

fn copy_rows(ledger: &Ledger, from: &[u8], to: &[u8]) -> Result<()> {
    let mut start = from.to_vec();
    loop {
        let mut page: Vec<Row> = Vec::new();
        let scanned = ledger.local_scan_from(from, &start, &mut |key, value| {
            page.push(([to, &key[from.len()..]].concat(), Some(value.to_vec())));
            if page.len() < PAGE { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        });
        scanned.and_then(|()| ledger.write_local(&page))?;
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

pub(super) fn split(migrations: &Migrations, id: &BucketId) -> Result<()> {
    let (ledger, slot) = (&migrations.ledger, Slot::FIRST);
    let has_rows = |table| slot.has_rows(ledger, table, &id.0).map_err(Error::from);
    if has_rows(Table::Sent)? || !has_rows(Table::Pack)? {
        return Ok(());
    }

    let local_index = [b"vers", &id.0[..], b"i"].concat();
    copy_rows(ledger, &local_index, &slot.key(Table::Index, &id.0))?;

    let (folder, outbox) =
        (migrations.catalog.versions_folder().join(id.to_string()), migrations.catalog.outbox(slot, id));
    let local = Packs::open(folder.clone(), Box::new(PackIndex::new(ledger, id)), &[])?;
    let stored = slot.scan(ledger, Table::Pack, &id.0)?;
    let stored: BTreeSet<String> = stored.iter().filter_map(|(key, _)| Some(PackName::from_key(key)?.name)).collect();

    // A content may have pieces both in these and in packs that only the backup has.
    let mut unsent = local.close()?;
    unsent.retain(|name| !stored.contains(name));
    let failed = |e| Error::io(Kind::Failed, format!("cannot fill {}", outbox.display()), &e);
    share(&unsent, &folder, &outbox).map_err(failed)?;

    ledger.sync()?;
    let is_archive = ledger.bucket(id)?.is_none();
    if is_archive { local.erase() } else { local.forget_absent() }?;
    // An empty row lets the next round compare the whole bucket with the index.
    Ok(ledger.write_local(&[(slot.key(Table::Sent, &id.0), Some(Vec::new()))])?)
}
