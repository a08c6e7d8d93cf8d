//! The settings and the rows about the versions of a bucket.

use super::{Migrations, small_file};
use borsh::{BorshDeserialize, BorshSerialize};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_ledger::{BucketId, Ledger};

/// The tags of the rows of 0.2.0.
const FORMER_TALLY: u8 = b't';
const FORMER_RETENTION: u8 = b'k';
const FORMER_UNKEPT: u8 = b'u';
/// The tag of the row with which 0.3.0 noted that it had counted a bucket again.
const RECOUNTED: u8 = b'p';
/// The tags of format 1.
const TALLY: u8 = b'T';
const RETENTION: u8 = b'K';
const RECOUNT: u8 = b'C';

/// The first fields of a row of 0.2.0.
#[derive(BorshDeserialize)]
struct FormerTally {
    followed: u64,
    is_initial: bool,
    _unkept: (bool, u64, u8),
    gap: Option<u64>,
    missed: u64,
    missed_us: u64,
    unreported: u64,
    dropped: u64,
}

/// The same.
#[derive(BorshDeserialize)]
struct FormerRetention {
    _capacity: (u64, Option<[u64; 2]>),
    _clock: (u64, Option<[u64; 2]>),
    _swept: Option<[u64; 4]>,
    thinned_until: u64,
    dropped: Option<[u64; 4]>,
    is_announced: bool,
}

/// A row in format 1. Its lists stay empty here, so the types of their items do not matter.
#[derive(Default, BorshSerialize)]
struct Tally {
    followed: u64,
    is_initial: bool,
    needs_survey: bool,
    unkept: u64,
    unkept_bytes: u64,
    obstacle: u8,
    gap: Option<u64>,
    missed: u64,
    missed_us: u64,
    unreported: u64,
    missed_paths: Vec<u8>,
    lost: (u64, Vec<u8>),
    largest_copied: (u64, u64),
    dropped: u64,
}

/// The same.
#[derive(Default, BorshSerialize)]
struct Retention {
    usage: [u64; 3],
    todays_share: u64,
    replaced: Option<u8>,
    thinned_until: u64,
    dropped_early_until: u64,
    dropped_early: Vec<u8>,
    dropped: Option<[u64; 4]>,
    is_announced: bool,
}

impl From<FormerTally> for Tally {
    /// The survey finds the present contents that are not kept.
    fn from(former: FormerTally) -> Tally {
        let FormerTally { followed, is_initial, gap, missed, missed_us, unreported, dropped, .. } = former;
        Tally {
            followed,
            is_initial,
            needs_survey: true,
            gap,
            missed,
            missed_us,
            unreported,
            dropped,
            ..Tally::default()
        }
    }
}

impl From<FormerRetention> for Retention {
    fn from(former: FormerRetention) -> Retention {
        let FormerRetention { thinned_until, dropped, is_announced, .. } = former;
        Retention { thinned_until, dropped, is_announced, ..Retention::default() }
    }
}

fn key(id: &BucketId, tag: u8) -> Vec<u8> {
    [b"vers", &id.0[..], &[tag]].concat()
}

fn row(ledger: &Ledger, id: &BucketId, tag: u8) -> Result<Option<Vec<u8>>> {
    Ok(ledger.local(&key(id, tag))?)
}

/// Up to 0.3.0, whose settings have version 1, a site kept no versions by default.
pub(super) fn turn_on_for_sites(migrations: &Migrations, id: &BucketId) -> Result<()> {
    let is_site = migrations
        .catalog
        .with_confs(|confs| confs.values().any(|conf| conf.site.is_some() && conf.id == id.to_string()));
    let path = migrations.catalog.versions_folder().join(id.to_string()).join("settings");
    let settings = small_file::read(&path)?.and_then(|bytes| serde_json::from_slice::<serde_json::Value>(&bytes).ok());
    let Some(settings) = settings.filter(|settings| is_site && settings["version"] == 1) else { return Ok(()) };

    if settings["mode"] == "off" {
        // Without a tally, the counting begins now, so the earlier versions are not missed.
        let ledger = &migrations.ledger;
        let cleared = ledger.write_local(&[FORMER_TALLY, TALLY].map(|tag| (key(id, tag), None)));
        cleared.and_then(|()| ledger.sync())?;
    }
    small_file::edit_json(&path, |settings| settings["mode"] = "on".into())
}

/// 0.3.0 had an empty file beside the settings in place of their field `automatic-space`. They get version 2.
pub(super) fn move_automatic_space(migrations: &Migrations, id: &BucketId) -> Result<()> {
    let folder = migrations.catalog.versions_folder().join(id.to_string());
    let marker = folder.join("automatic-space");
    let is_automatic = small_file::read(&marker)?.is_some();

    small_file::edit_json(&folder.join("settings"), |settings| {
        if settings["version"] == 1 {
            settings["version"] = 2.into();
            settings["automatic-space"] = is_automatic.into();
        }
    })?;

    if !is_automatic {
        return Ok(());
    }
    let failed = |e| Error::io(Kind::ConfigSave, format!("cannot remove {}", marker.display()), &e);
    std::fs::remove_file(&marker).map_err(failed)
}

pub(super) fn convert_rows(migrations: &Migrations, id: &BucketId) -> Result<()> {
    convert_rows_in(&migrations.ledger, id)
}

/// Replace the rows of 0.2.0.
pub(crate) fn convert_rows_in(ledger: &Ledger, id: &BucketId) -> Result<()> {
    convert::<FormerTally, Tally>(ledger, id, FORMER_TALLY, TALLY)?;
    convert::<FormerRetention, Retention>(ledger, id, FORMER_RETENTION, RETENTION)?;

    let clear = |tag| ledger.clear_local(&key(id, tag)).map_err(Error::from);
    [FORMER_UNKEPT, FORMER_TALLY, FORMER_RETENTION].into_iter().try_for_each(clear)
}

/// Write the successor of a row, unless 0.3.0 has done that. A row that cannot be decoded counts as missing.
fn convert<Former, New>(ledger: &Ledger, id: &BucketId, from: u8, to: u8) -> Result<()>
where
    Former: BorshDeserialize,
    New: BorshSerialize + From<Former>,
{
    let Some(bytes) = row(ledger, id, from)? else { return Ok(()) };
    let Ok(former) = Former::deserialize(&mut bytes.as_slice()) else { return Ok(()) };
    if row(ledger, id, to)?.is_some() {
        return Ok(());
    }

    let new = borsh::to_vec(&New::from(former)).map_err(|e| Error::io(Kind::Internal, "cannot encode a row", &e))?;
    Ok(ledger.write_local(&[(key(id, to), Some(new))])?)
}

/// Under stake, the index of 0.1.0 could miss all changes after a `hand`. So the tally may count versions that a sweep has dropped.
pub(super) fn recount_under_stake(migrations: &Migrations, id: &BucketId) -> Result<()> {
    let ledger = &migrations.ledger;
    let may_be_wrong =
        ledger.has_strangers() && row(ledger, id, TALLY)?.is_some() && row(ledger, id, RECOUNTED)?.is_none();
    if !may_be_wrong {
        return Ok(());
    }
    Ok(ledger.write_local(&[(key(id, RECOUNT), Some(Vec::new()))])?)
}
