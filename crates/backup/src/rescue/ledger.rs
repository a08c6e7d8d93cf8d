//! The first half of a rescue: the ledger, the keys, the settings and the index of the packs.

use super::{Plan, Rescue};
use crate::deletion::garbage_row;
use crate::journal::{self, Health, Position, TAKE_OVER};
use crate::round::{BEFORE_ERASURE, HEIGHT, LACKS, PEERS, ROOT_PATH};
use crate::{store_list, workers};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_api::{self as api, ErrorBody};
use wizefs_datadir::root::Root;
use wizefs_datadir::root::format::Numbers;
use wizefs_fs::packs::Import;
use wizefs_ledger::{BucketId, Ledger, Row, Standing};
use wizefs_storage::version_rows;
use wizefs_storage::versions::Versions;
use wizefs_storage::versions::remote::Remote;
use wizefs_stores::format::{Changes, PACKS, PackName, SmallFile, StoredPack, step_name, step_number};
use wizefs_stores::notes::{Erased, KEY_FILES};
use wizefs_stores::rebuild::Contents;
use wizefs_stores::small_files::{self, SmallFiles};
use wizefs_stores::waiting::Waiting;
use wizefs_stores::{Listing, PackRead, Slot, Store, Table, accounts};

/// How often the steps are read, if the old machine keeps replacing them.
const TRIES: usize = 5;

pub struct Source<'a> {
    pub root: &'a Root,
    pub store: &'a Store,
    pub from: &'a Rescue,
    /// The only bucket that is wanted, and whether an earlier time of it.
    pub restored: Option<(&'a BucketName, bool)>,
    pub bytes: &'a AtomicU64,
}

/// The numbers of all steps, if the store has a ledger that the recovery file opens.
pub fn steps_in(store: &Store, from: &Rescue) -> Result<BTreeSet<u64>> {
    let address = &from.settings.store;
    let mut steps = store.steps().map_err(|error| match error.kind {
        Kind::Unreachable if address.starts_with('/') => error.hint("mount its disk, or give its place with --from"),
        Kind::Unauthorised => error.hint("a rescue needs the permissions to list and to read"),
        _ => error,
    })?;
    if let Some(last) = from.last_step {
        if !steps.contains(&last) {
            let error = Error::new(Kind::NotKept, format!("{address} does not have the step {last}"));
            return Err(error.hint("check that the right disk is mounted, and that its notice is not over"));
        }
        steps.retain(|number| *number <= last);
    }

    match store.last_readable(steps.iter().copied())? {
        Some(step) if step.first > 0 => Ok(steps),
        Some(_) => {
            let text = format!("{address} has no ledger, because its first upload was never finished");
            Err(Error::new(Kind::NotKept, text)
                .hint("if the old machine still runs, upload there: wizefs sync --offsite"))
        }
        None if steps.is_empty() => {
            Err(Error::new(Kind::Unreachable, format!("{address} is empty")).hint("give the right address with --from"))
        }
        None => Err(Error::new(
            Kind::Passphrase,
            format!("this recovery file does not open {address}, or all its steps are damaged"),
        )),
    }
}

impl Source<'_> {
    fn rebuild(&self, steps: &mut BTreeSet<u64>) -> Result<(Arc<Ledger>, Contents)> {
        let advance = |more: u64| {
            self.bytes.fetch_add(more, Ordering::Relaxed);
            Ok(())
        };
        let mut read = Contents::newest(self.store, steps, self.root, &advance);
        for _ in 1..TRIES {
            let is_damaged = read.as_ref().map_or_else(|error| error.kind == Kind::Damaged, |it| it.gap.is_some());
            if !is_damaged || std::mem::replace(steps, steps_in(self.store, self.from)?) == *steps {
                break;
            }
            read = Contents::newest(self.store, steps, self.root, &advance);
        }

        let contents = read?;
        let ledger = contents.open_ledger(self.root, &advance)?;
        if self.from.recovery.log.as_ref().is_some_and(|log| *log != ledger.vkey()) {
            return Err(Error::new(Kind::Untrusted, "the store has another log than the recovery file names"));
        }
        Ok((Arc::new(ledger), contents))
    }

    pub fn make_ledger(&self, mut steps: BTreeSet<u64>, plan: &mut Plan) -> Result<()> {
        let earlier =
            "if the bucket keeps old versions of its objects, copy those into a folder, and give that with --from";
        let rebuilt = self.rebuild(&mut steps);
        let (ledger, mut contents) =
            rebuilt.map_err(|error| if error.kind == Kind::Damaged { error.hint(earlier) } else { error })?;

        let listing = self.store.list()?;
        let former = self.read_waiting_packs(&ledger, &listing)?;
        for (pack, _) in former.packs.iter().filter(|_| self.restored.is_none()) {
            // Erasures may have missed it while it was lost.
            journal::write(&ledger, &[Erased::default().row_for(Slot::FIRST, &pack.bucket)])?;
        }
        contents.packs.extend(former.packs.iter().cloned());
        Remote::import(&ledger, Slot::FIRST, &contents, former)?;
        journal::write(&ledger, &self.doubt_rows(&ledger, &contents, &listing)?)?;
        if let Some(file) = contents.files.remove(store_list::FILE) {
            store_list::inherit(self.root, &ledger, &file, self.from.is_trial)?;
        }

        let position = self.position(&ledger, &contents, &steps, plan)?;
        let mut rows = journal_rows(&ledger, &contents, &position, &listing, plan)?;
        rows.extend(self.row_of_earlier_step(&listing));
        let peers = contents.files.remove(PEERS).and_then(|it| borsh::from_slice::<Vec<Row>>(&it.bytes).ok());
        rows.extend(peers.unwrap_or_default());
        // It may have voted after the last step, so it counts as a root from a backup.
        rows.extend((ledger.standing() == Standing::Together).then(wizefs_peer::root_marker::row_of_copy));
        journal::write(&ledger, &rows)?;

        if let Some((name, _)) = self.restored
            && let Some(bucket) = ledger.bucket_named(name.as_str())?
            && let Some(file) = contents.files.get(&format!("buckets/{name}/wizefs.key"))
        {
            journal::write(&ledger, &[([KEY_FILES, &bucket.id.0].concat(), Some(file.bytes.clone()))])?;
        }
        plan.files = Some(self.write_settings(contents.files)?);
        self.root.note_arrival()?;
        plan.gap = contents.gap;
        Ok(())
    }

    /// A root from before the last step of its store writes nothing there until a person has given up the later ones.
    fn row_of_earlier_step(&self, listing: &Listing) -> Option<Row> {
        let last = self.from.last_step.filter(|last| listing.keys().any(|name| step_number(name) > Some(*last)))?;
        let store = wizefs_api::name::pasted(&self.from.settings.store);
        let error = Error::new(Kind::Busy, format!("this root is from the step {last} of its store, which has later ones")).hint(format!(
            "get the later files that you need with wizefs offsite rescue --to. Then stop the old machine, and discard those steps: \
            wizefs offsite add {store} --take-over --force"
        ));
        let stopped = Some(ErrorBody::from(&error).error);
        Some(Health { stopped, since_us: api::now_us(), ..Health::default() }.row(Slot::FIRST))
    }

    /// Doubt the packs that the store does not list, so that a snapshot is chosen which does not need them.
    fn doubt_rows(&self, ledger: &Ledger, contents: &Contents, listing: &Listing) -> Result<Vec<Row>> {
        let mut rows: Vec<Row> = Vec::new();
        for (pack, stored) in &contents.packs {
            let row = |table, is_set| version_rows::mark_row(Slot::FIRST, table, pack, is_set);
            let was_doubted = ledger.local(&row(Table::Doubt, true).0)?.is_some();
            let is_listed = listing.contains_key(&pack.object());

            if was_doubted && is_listed && matches!(self.store.read_pack(pack, stored)?, PackRead::Intact(_)) {
                // Erasures may have missed it while it was lost.
                rows.extend([row(Table::Doubt, false), Erased::default().row_for(Slot::FIRST, &pack.bucket)]);
            } else if !was_doubted && !is_listed && self.restored.is_none() {
                // A single path is restored as it was asked for instead, and its reader names the damage.
                rows.extend([row(Table::Doubt, true), row(Table::Suspect, true)]);
            }
        }
        Ok(rows)
    }

    /// Write the small files, except those that the second half needs, which are returned.
    fn write_settings(&self, files: SmallFiles) -> Result<SmallFiles> {
        let root = self.root;
        // The files get the format number of the backup, or none. The node migrates them when it opens.
        Numbers::default().save(root)?;

        let is_for_later = |path: &str| {
            path.starts_with("buckets/") || [ROOT_PATH, LACKS, HEIGHT, BEFORE_ERASURE, accounts::FILE].contains(&path)
        };
        let (later, now): (SmallFiles, SmallFiles) = files.into_iter().partition(|(path, _)| is_for_later(path));
        now.iter().try_for_each(|(path, file)| small_files::write(root, path, file))?;
        if self.from.is_trial {
            wizefs_datadir::config::file::reset_without_ports(root.path())?;
        }
        wizefs_datadir::config::file::set_aside_if_invalid(root.path())?;
        Ok(later)
    }

    /// The ids of the packs whose former contents are wanted.
    fn wanted_past(&self, ledger: &Ledger) -> Result<Vec<BucketId>> {
        let Some((name, is_of_past)) = self.restored else { return Ok(Vec::new()) };
        let lifetimes = ledger.buckets_ever_named(name.as_str())?;
        if !is_of_past && lifetimes.last().is_some_and(|last| last.deleted.is_none()) {
            return Ok(Vec::new());
        }
        Ok(lifetimes.iter().flat_map(|it| [it.id, Versions::archive_packs_id(&it.id)]).collect())
    }

    /// The waiting packs that are wanted, and the lost ones that are back. No base has their rows, so each is read.
    fn read_waiting_packs(&self, ledger: &Ledger, listing: &Listing) -> Result<Changes> {
        let ids = self.wanted_past(ledger)?;
        let mut packs: Vec<(PackName, StoredPack)> = Vec::new();
        for (name, Waiting { reason, pack, has_missed_erasure, .. }) in Waiting::all(ledger, Slot::FIRST)? {
            // Only a whole rescue repeats the erasure.
            let may_be_read = !has_missed_erasure || self.restored.is_none();
            if reason.may_be_only_copy() && may_be_read && listing.contains_key(&name) {
                packs.extend(pack.filter(|(pack, _)| reason.is_lost() || ids.contains(&pack.bucket)));
            }
        }

        let rows = workers::each(&packs, |(pack, stored)| {
            let bytes = match self.store.read_pack(pack, stored)? {
                PackRead::Intact(bytes) => bytes,
                PackRead::Damaged(_, bytes) if ids.contains(&pack.bucket) => bytes,
                _ => return Ok(None),
            };
            self.bytes.fetch_add(stored.size, Ordering::Relaxed);
            Ok(Some((pack.bucket, Import::rows_of(&pack.name, &bytes)?)))
        })?;
        let (packs, rows) = packs.into_iter().zip(rows).filter_map(|(pack, rows)| Some((pack, rows?))).unzip();
        Ok(Changes { packs, rows, ..Changes::default() })
    }

    /// Where this root continues the store.
    fn position(&self, ledger: &Ledger, contents: &Contents, steps: &BTreeSet<u64>, plan: &Plan) -> Result<Position> {
        /// More steps than this before the base are not claims, but left by a bucket lock.
        const MAX_CLAIMS: usize = 16;

        let mut claims = contents.claims.clone();
        for number in steps.range(1..contents.first).take(MAX_CLAIMS) {
            // One that cannot be read waits like all unknown objects.
            if self.store.step_in(&step_name(*number)).is_ok_and(|(step, _)| step.is_claim()) {
                claims.push(*number);
            }
        }

        let tip = ledger.tip().header;
        Ok(Position {
            writer: plan.writer,
            next: contents.last + 1,
            previous: contents.last_hash,
            base: Some(contents.base.clone()),
            first: contents.first,
            claims,
            height: Some(tip.height),
            time_us: tip.time_us,
            ..Position::default()
        })
    }
}

/// The rows with which this root continues the store, or knows that it must not.
fn journal_rows(
    ledger: &Ledger,
    contents: &Contents,
    position: &Position,
    listing: &Listing,
    plan: &mut Plan,
) -> Result<Vec<Row>> {
    let mut rows: Vec<Row> = vec![(Slot::FIRST.key(Table::Unclaimed, &[]), Some(Vec::new()))];
    let mut known = position.objects();
    known.extend(contents.packs.keys().map(PackName::object));

    for (name, waiting) in Waiting::all(ledger, Slot::FIRST)? {
        let is_gone = !listing.contains_key(&name) && !waiting.reason.is_lost();
        if is_gone || !known.insert(name.clone()) {
            rows.push(Waiting::row(Slot::FIRST, &name, None));
        }
    }

    // The clock of a new machine may not be set yet.
    let since_us = api::now_us().max(position.time_us);
    let unknown: Vec<(&String, u64)> =
        listing.iter().filter(|(name, _)| !known.contains(*name)).map(|(name, listed)| (name, listed.size)).collect();
    plan.unnamed = unknown.iter().filter(|(name, _)| name.starts_with(PACKS)).count() as u64;

    // A bucket lock keeps replaced steps and bases, which may have erased names.
    let has_replaced_steps =
        unknown.iter().any(|(name, _)| step_number(name).is_some_and(|number| number < contents.first));
    let are_replaced = has_replaced_steps && contents.gap.is_none() && plan.unnamed == 0;
    for (name, size) in unknown {
        if are_replaced && step_number(name).is_none_or(|number| number < contents.first) {
            rows.push(garbage_row(Slot::FIRST, name, true));
        } else {
            rows.push(Waiting::row(Slot::FIRST, name, Some(&Waiting::unknown(since_us, size))));
        }
    }

    let stop =
        |gap: &String| Error::new(Kind::Damaged, format!("nothing is sent from here, because {gap}")).hint(TAKE_OVER);
    let stopped = contents.gap.as_ref().map(|gap| ErrorBody::from(&stop(gap)).error);
    rows.extend(contents.gap.as_ref().map(|_| wizefs_storage::chain::second_history::row()));

    // The notice about the erasures that the store has missed begins again.
    let returned_at = contents.files.get(BEFORE_ERASURE).and_then(SmallFile::number);
    if returned_at.is_some() {
        rows.extend(Erased { was_away: true, ..Erased::default() }.rows_for_all(Slot::FIRST, contents));
    }
    rows.extend([
        position.row(Slot::FIRST),
        Health { stopped, returned_at, since_us: api::now_us(), ..Health::default() }.row(Slot::FIRST),
    ]);
    Ok(rows)
}
