//! Compares three trees: the wanted one, the one that is recorded now, and the one on the disk.
//!
//! Files are read, because neither the ledger nor their attributes show damage or every edit behind the mount.

use super::workers::Meter;
use super::{Job, content_of, is_key_file};
use crate::buckets::rights::{Rights, RightsAt};
use crate::chain::marks::is_foreign;
use crate::history::databases::FROM_SNAPSHOT;
use crate::history::{PastFound, PastTree};
use crate::ledger_paths::tree_path;
use rustix::io::Errno;
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::bucket_path;
use wizefs_fs::manifest::Special;
use wizefs_fs::{BucketPath, Found, FoundKind, FsError, Metadata, Observed};
use wizefs_ledger::{Content, Entry};
use wizefs_runner::parallel::in_parallel;

/// The number of paths that the threads examine together.
const BATCH: usize = 1024;

/// A stored path in the three trees.
#[derive(Default)]
pub(super) struct Place {
    pub(super) path: BucketPath,
    pub(super) wanted: Option<PastFound>,
    pub(super) recorded: Option<Entry>,
    pub(super) found: Option<Found>,
}

/// A path at which the trees differ, or that the plan needs for hard links, pipes or the time of a folder.
#[derive(Default)]
pub(super) struct Difference {
    pub(super) path: BucketPath,
    pub(super) wanted: Option<PastFound>,
    pub(super) recorded: Option<Entry>,
    pub(super) present: Option<Observed>,
    /// What the wanted entry gets.
    pub(super) rights: Rights,
    /// Of what is on the disk, if it is of the wanted kind.
    pub(super) metadata: Option<Metadata>,
    /// The pipes and devices in a wanted folder.
    pub(super) specials: Vec<(Special, Rights)>,
    /// Whether the disk has the wanted content, target or folder.
    pub(super) has_wanted: bool,
    /// The same for what is recorded.
    pub(super) has_recorded: bool,
    /// Why the disk cannot be compared.
    pub(super) problem: Option<Error>,
}

impl From<Place> for Difference {
    /// The difference at a place where the disk has nothing.
    fn from(Place { path, wanted, recorded, .. }: Place) -> Difference {
        Difference { path, wanted, recorded, ..Difference::default() }
    }
}

impl Difference {
    pub(super) fn kind(&self) -> Option<FoundKind> {
        self.present.as_ref().map(|present| present.found().kind)
    }

    pub(super) fn has_right_metadata(&self) -> bool {
        self.metadata.as_ref().is_some_and(|present| self.rights.are_met_by(present))
    }

    /// Whether the content on the disk may stay. One that is recorded otherwise, or as foreign, must be put again.
    pub(super) fn has_right_content(&self) -> bool {
        let (Some(wanted), Some(recorded)) = (&self.wanted, &self.recorded) else { return false };
        self.has_wanted && self.has_recorded && (is_foreign(&wanted.entry) || !is_foreign(recorded))
    }
}

impl Job<'_> {
    /// The differences at and below `top`, each folder before what is in it. Also returns the number of excluded paths.
    pub(super) fn compare(&self, top: Place, meter: &Meter) -> Result<(Vec<Difference>, u64)> {
        let (mut left, mut differences) = (vec![top], Vec::new());
        let mut excluded: Vec<Place> = Vec::new();
        while !left.is_empty() {
            let mut batch = Vec::new();
            while batch.len() < BATCH
                && let Some(place) = left.pop()
            {
                let listed = self.list(&place);
                if let Ok(listed) = &listed {
                    let mut places = self.places_in(&place, listed)?;
                    excluded.extend(places.extract_if(.., |place| self.is_excluded(place)));
                    left.extend(places.into_iter().rev());
                }
                batch.push((place, listed.err()));
            }
            let examine = |(place, problem)| meter.check().map(|()| self.examine(place, problem, meter));
            for difference in in_parallel(batch, examine) {
                differences.extend(difference?);
            }
        }

        // A newer folder stays if it has an excluded entry.
        let folder_of = |path: &BucketPath| path.split_last().map(|(folder, _)| folder);
        let present = excluded.iter().filter(|place| place.found.is_some());
        let staying: BTreeSet<BucketPath> =
            present.flat_map(|place| std::iter::successors(folder_of(&place.path), folder_of)).collect();
        differences.retain(|it: &Difference| it.wanted.is_some() || !staying.contains(&it.path));
        Ok((differences, excluded.len() as u64))
    }

    fn is_excluded(&self, place: &Place) -> bool {
        let wanted = place.wanted.as_ref().map(|wanted| &wanted.entry);
        let is_folder = match &place.found {
            Some(found) => found.kind == FoundKind::Directory,
            None => wanted.or(place.recorded.as_ref()).is_some_and(Entry::is_directory),
        };
        self.exclusions.covered_then_or_now(self.then.end, place.path.as_bytes(), is_folder)
    }

    fn list(&self, place: &Place) -> Result<Vec<Found>> {
        self.check_listing(place)?;
        match &place.found {
            Some(found) if found.kind == FoundKind::Directory => self.stored.list(&place.path).map_err(Error::from),
            Some(found) if found.kind == FoundKind::Unreadable => Err(Error::new(Kind::Failed, "it cannot be read")),
            _ => Ok(Vec::new()),
        }
    }

    /// The places in a folder, sorted by name.
    fn places_in(&self, folder: &Place, listed: &[Found]) -> Result<Vec<Place>> {
        let wanted = folder.wanted.as_ref().map(|wanted| &wanted.entry).filter(|entry| entry.is_directory());
        if wanted.is_none() && listed.is_empty() {
            return Ok(Vec::new());
        }
        let mut places = BTreeMap::<BucketPath, Place>::new();
        for found in listed {
            places.entry(found.path.clone()).or_default().found = Some(found.clone());
        }
        for (path, entry) in self.entries_in(&self.now, &folder.path, folder.recorded.as_ref())? {
            places.entry(path).or_default().recorded = Some(entry);
        }
        if let Some(footprint) = &self.footprint {
            places.retain(|path, _| footprint.wanted.contains_key(path.as_bytes()));
            for path in footprint.children(folder.path.as_bytes()) {
                if let Some(wanted) = &footprint.wanted[path] {
                    places.entry(bucket_path(path)?).or_default().wanted = Some(wanted.clone());
                }
            }
        } else {
            for (path, entry) in self.entries_in(&self.then, &folder.path, wanted)? {
                let wanted = self.then.found(&self.history.ledger, self.then.path_then(tree_path(&path)?), entry)?;
                places.entry(path).or_default().wanted = Some(wanted);
            }
        }
        places.retain(|path, _| !is_key_file(&self.then, path));
        // A folder that goes takes them along.
        if self.query.skip_temporary && wanted.is_some() {
            let documents = self.now.documents(&self.history.ledger);
            for path in places.keys().cloned().collect::<Vec<BucketPath>>() {
                if documents.is_temporary(&tree_path(&path)?)? {
                    places.remove(&path);
                }
            }
        }
        Ok(places.into_iter().map(|(path, place)| Place { path, ..place }).collect())
    }

    fn entries_in(
        &self,
        tree: &PastTree,
        path: &BucketPath,
        folder: Option<&Entry>,
    ) -> Result<Vec<(BucketPath, Entry)>> {
        let Some(id) = &folder.and_then(Entry::directory_id) else { return Ok(Vec::new()) };
        let named = tree.past.children(&self.history.ledger, tree.end, id, b"", usize::MAX)?;
        let below = |name: &[u8]| path.join(OsStr::from_bytes(name)).map_err(|error| Error::from(FsError::from(error)));
        named.into_iter().map(|(name, entry)| Ok((below(&name)?, entry))).collect()
    }

    /// `None` if the trees agree.
    pub(super) fn examine(&self, mut place: Place, problem: Option<Error>, meter: &Meter) -> Option<Difference> {
        let found = place.found.take();
        let mut it = Difference { problem, ..place.into() };
        if let (Some(found), None) = (found, &it.problem) {
            let (is_file, size) = (found.kind == FoundKind::File, found.size);
            match self.look_at(found, &mut it) {
                Err(error) if error.errno() == Errno::NOENT => it.present = None,
                looked => it.problem = looked.err().map(Error::from),
            }
            meter.add(u64::from(is_file), if is_file { size } else { 0 });
        }
        if it.problem.is_none() {
            it.problem = self.add_rights(&mut it).err();
            self.limit_rights(&mut it);
        }

        let has_links = it.rights.has_links() || it.present.as_ref().is_some_and(Observed::has_other_names);
        let is_needed = it.rights.is_listed && (has_links || it.kind() == Some(FoundKind::Directory));
        let is_same = it.has_right_content()
            && it.has_right_metadata()
            && !is_needed
            && it.rights.doubt.is_none()
            && it.problem.is_none()
            && it.wanted.as_ref().is_some_and(|wanted| !wanted.was_open);
        (!is_same).then_some(it)
    }

    fn look_at(&self, found: Found, it: &mut Difference) -> Result<(), FsError> {
        let present = it.present.insert(self.files.observe(found)?);
        let wanted = it.wanted.as_ref().map(|wanted| &wanted.entry);
        let stays = wanted.is_none() && !self.query.delete;
        if let Some(recorded) = &it.recorded {
            it.has_recorded = self.has(present, recorded, stays)?;
        }
        it.has_wanted = match (wanted, &it.recorded) {
            (Some(wanted), Some(recorded)) if content_of(wanted) == content_of(recorded) => it.has_recorded,
            (Some(wanted), _) => !it.has_recorded && self.has(present, wanted, false)?,
            (None, _) => false,
        };
        Ok(())
    }

    /// Whether the disk has the content of an entry. A file that `stays` in any case is not read.
    fn has(&self, present: &mut Observed, entry: &Entry, stays: bool) -> Result<bool, FsError> {
        Ok(match content_of(entry) {
            None => present.found().kind == FoundKind::Directory,
            Some(Content::Symlink { target }) => present.found().target.as_ref() == Some(target),
            Some(Content::File { hashes: None, .. }) => false,
            Some(Content::File { hashes: Some(hashes), .. }) if stays => {
                present.reported_blake3() == Some(hashes.blake3)
            }
            Some(Content::File { size, hashes: Some(hashes), .. }) => {
                match self.files.has_content(present, *size, &hashes.blake3) {
                    // Nobody knows what such a file has.
                    Err(error) if matches!(error.errno(), Errno::IO | Errno::ACCESS | Errno::BUSY) => false,
                    has => has?,
                }
            }
        })
    }

    fn add_rights(&self, it: &mut Difference) -> Result<()> {
        let Some(PastFound { stored_path, entry, end, .. }) = &it.wanted else { return Ok(()) };
        let kind = match content_of(entry) {
            None => FoundKind::Directory,
            Some(Content::File { .. }) => FoundKind::File,
            Some(Content::Symlink { .. }) => FoundKind::Symlink,
        };
        if it.kind() == Some(kind) {
            it.metadata = Some(self.files.metadata(&it.path)?);
        }

        // A folder that only leads to the paths of a footprint stays as it is.
        let is_on_the_way = self.footprint.is_some() && entry.is_directory() && *end == self.now.end;
        if let Some(present) = it.metadata.as_ref().filter(|_| is_on_the_way) {
            it.rights = Rights::as_present(present.clone());
            return Ok(());
        }

        // In a footprint, each path has its own moment.
        let all = match *end == self.then.end {
            true => &self.rights,
            false => &RightsAt::sharing(&self.history.buckets, &self.sources, &self.now.past, *end)?,
        };
        it.rights = all.of(&self.history.buckets, stored_path, entry, it.metadata.as_ref())?;
        if let Some(footprint) = &self.footprint {
            let path = it.path.as_bytes();
            if let Some(present) = it.metadata.as_ref().filter(|_| footprint.with_present_access.contains(path)) {
                it.rights.metadata = it.rights.metadata.clone().with_access_of(present);
            }
            if footprint.from_snapshot.contains(path) {
                it.rights.doubt = Some(FROM_SNAPSHOT);
            }
        }
        if entry.is_directory() {
            it.specials = all.specials_in(&self.history.buckets, stored_path, entry)?;
        }
        Ok(())
    }

    /// The place of a stored path, at which `wanted` shall be.
    pub(super) fn place(&self, path: &[u8], wanted: Option<PastFound>) -> Result<Place> {
        let path = bucket_path(path)?;
        let recorded = self.now.entry(&self.history.ledger, &tree_path(&path)?)?;
        Ok(Place { found: self.stored.inspect(&path)?, path, wanted, recorded })
    }
}
