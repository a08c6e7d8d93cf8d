//! Makes the table of a bucket whole at its home. Up to 0.2.0, a machine that joined again lost the tables of its buckets.

use super::Migrations;
use crate::catalog::conf::bucket_id;
use crate::chain::notary::Notary;
use crate::ledger_paths::FOLDER_MODE;
use std::ops::ControlFlow;

use std::sync::Arc;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{BucketKind, BucketName};
use wizefs_datadir::root::rows::bucket_key;
use wizefs_fs::{ChangeSink, LoopbackBucket};
use wizefs_ledger::{BucketId, Entry, TreePath};

/// The tag of the row with which 0.3.0 noted that a table is whole.
const WHOLE: u8 = b'+';

pub(super) fn add_lost_rows(migrations: &Migrations, id: &BucketId) -> Result<()> {
    let ledger = &migrations.ledger;
    if ledger.nodes().is_none() || ledger.local(&bucket_key(id, WHOLE, &[]))?.is_some() {
        return Ok(());
    }

    let bucket = ledger.bucket(id)?;
    let is_home = |bucket: &wizefs_ledger::Bucket| bucket.record.owner == *ledger.own().public();
    let Some(bucket) = bucket.filter(|bucket| is_home(bucket) && !bucket.record.closed) else { return Ok(()) };
    let conf = match migrations.catalog.conf(&BucketName::new(bucket.record.name.as_str())?) {
        // It is being created or restored, which fills its table.
        Err(error) if error.kind == Kind::BucketUnknown => return Ok(()),
        conf => conf?,
    };

    // An import adds its rows itself, and so does a home that fetches its files.
    let is_filled = conf.importing || migrations.catalog.follows(&conf)?;
    if is_filled || conf.kind()? != BucketKind::Loopback || bucket_id(&conf)? != *id {
        return Ok(());
    }
    migrations.seed_table(id, &Notary::own(Arc::clone(ledger), *id)?)
}

impl Migrations {
    /// Give the table a row for each entry that it lacks.
    pub fn seed_table(&self, id: &BucketId, sink: &dyn ChangeSink) -> Result<()> {
        let mut seed = |path: &TreePath, entry: &Entry| -> Result<()> {
            let folder_mode = entry.is_directory().then(|| entry.mode().unwrap_or(FOLDER_MODE));
            let rows = LoopbackBucket::seed_rows(sink, &crate::ledger_paths::bucket_path(path)?, folder_mode);
            let rows = rows?.into_iter().map(|row| (bucket_key(id, b'r', &row.key), row.value));
            let rows = Vec::from_iter(rows);
            if rows.is_empty() { Ok(()) } else { self.ledger.write_local(&rows).map_err(Error::from) }
        };

        self.each_entry(id, &mut seed)
    }

    pub fn each_entry(&self, id: &BucketId, visit: &mut dyn FnMut(&TreePath, &Entry) -> Result<()>) -> Result<()> {
        let mut result = Ok(());
        let visited = self.ledger.entries(id, &mut |path, entry| {
            result = visit(path, entry);
            if result.is_ok() { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        });
        visited.map_err(Error::from).and(result)
    }
}
