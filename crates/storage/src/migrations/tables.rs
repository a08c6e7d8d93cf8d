//! Makes the table of a bucket whole at its home. Up to 0.2.0, a machine that joined again lost the tables of its buckets.

use crate::error::{Kind, Result};
use crate::name::{BucketKind, BucketName};
use crate::node::Node;
use crate::node::buckets::conf::bucket_id;
use crate::node::copies::Copies;
use crate::notary::{Notary, bucket_key};
use std::sync::Arc;
use wizefs_ledger::BucketId;

/// The tag of the row with which 0.3.0 noted that a table is whole.
const WHOLE: u8 = b'+';

pub(super) fn add_lost_rows(node: &Node, id: &BucketId) -> Result<()> {
    let ledger = node.ledger();
    if ledger.nodes().is_none() || ledger.local(&bucket_key(id, WHOLE, &[]))?.is_some() {
        return Ok(());
    }

    let bucket = ledger.bucket(id)?;
    let is_home = |bucket: &wizefs_ledger::Bucket| bucket.record.owner == *ledger.own().public();
    let Some(bucket) = bucket.filter(|bucket| is_home(bucket) && !bucket.record.closed) else { return Ok(()) };
    let conf = match node.conf(&BucketName::new(bucket.record.name.as_str())?) {
        // It is being created or restored, which fills its table.
        Err(error) if error.kind == Kind::BucketUnknown => return Ok(()),
        conf => conf?,
    };

    // An import adds its rows itself, and so does a home that fetches its files.
    let copies = Copies::of(node);
    let is_filled = conf.importing || copies.follows(&conf)?;
    if is_filled || conf.kind()? != BucketKind::Loopback || bucket_id(&conf)? != *id {
        return Ok(());
    }
    copies.seed_table(id, &Notary::own(Arc::clone(ledger), *id)?)
}
