//! Years of history, in memory. No content shares a byte with another, which is the worst case.

use super::*;
use crate::repositories::order::{Life, Version, rank};
use std::time::Duration;
use wizefs_api::clock::{DAY, HOUR};

const KIB: u64 = 1 << 10;
const MIB: u64 = 1 << 20;
const GIB: u64 = 1 << 30;
const DISK: u64 = 100 * GIB;
const DAYS: u32 = 30;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum File {
    Letter,
    Slides,
    Database,
    Download,
    Photo,
}

/// A replaced content. Its times are hours since the bucket was created.
#[derive(Debug, Clone, Copy)]
struct Old {
    file: File,
    size: u64,
    put: u32,
    replaced: u32,
}

impl Old {
    fn version(self, now: u32) -> Version {
        let life = Life {
            length: HOUR * (self.replaced - self.put),
            is_adopted: self.file == File::Photo,
            saw_first_midnight: self.put < 24 && self.replaced >= 24,
            saw_midnight: self.put / 24 != self.replaced / 24,
        };
        let is_deleted = matches!(self.file, File::Download | File::Photo);
        Version {
            size: self.size,
            life,
            age: HOUR * (now - self.replaced),
            is_deleted,
            backup: crate::repositories::order::Backup::None,
        }
    }
}

struct Marks<'a> {
    bucket: &'a Bucket,
    ranks: &'a [Rank],
    versions: Vec<bool>,
    copies: u64,
    bytes: u64,
}

impl Shelf for Marks<'_> {
    fn chosen_bytes(&self) -> u64 {
        self.bytes
    }

    fn weigh(&self, versions: &[usize]) -> Result<u64> {
        Ok(versions.iter().filter(|at| !self.versions[**at]).map(|at| self.bucket.kept[*at].size).sum())
    }

    fn keep(&mut self, version: usize, limit: u64) -> Result<()> {
        let bytes = self.bytes + self.weigh(&[version])?;
        if bytes <= limit {
            (self.versions[version], self.bytes) = (true, bytes);
        }
        Ok(())
    }

    /// `thinning` has the calendar.
    fn keep_months(&mut self, _: u64) -> Result<()> {
        Ok(())
    }

    fn keep_expired(&mut self, limit: u64) -> Result<()> {
        let ranks = self.ranks;
        (0..ranks.len()).rev().filter(|at| ranks[*at].tier == Tier::Expired).try_for_each(|at| self.keep(at, limit))
    }

    fn keep_copies(&mut self, copies: Copies, limit: u64) -> Result<()> {
        if copies == Copies::All {
            self.copies = self.bucket.copies.min(limit.saturating_sub(self.bytes));
            self.bytes += self.copies;
        }
        Ok(())
    }
}

#[derive(Default)]
struct Bucket {
    /// An explicit `--space`.
    cap: Option<u64>,
    /// The bytes of all that is not kept: the present files, and those of other programs.
    used: u64,
    copies: u64,
    kept: Vec<Old>,
    /// With their ages then.
    dropped: Vec<(Old, Duration)>,
    usage: Usage,
    todays_share: u64,
    headroom: u64,
    sweeps: u32,
}

impl Bucket {
    fn version_bytes(&self) -> u64 {
        self.kept.iter().map(|old| old.size).sum()
    }

    fn budget(&self) -> Budget {
        let bytes = self.version_bytes() + self.copies;
        let free = DISK.checked_sub(self.used + bytes).expect("the disk is not overfull");
        let (space, is_capped) = (self.cap.unwrap_or(DISK / 4), self.cap.is_some());
        Budget {
            space,
            is_capped,
            disk: Disk { size: DISK, free, is_full: false },
            bytes,
            todays_share: self.todays_share,
            headroom: self.headroom,
        }
    }

    /// Do what the keeper does in this hour.
    fn tend(&mut self, now: u32) {
        if now.is_multiple_of(24) {
            self.todays_share = self.budget().share_for_today(self.usage.exempt());
            self.usage = Usage::default();
        }
        let budget = self.budget();
        if !budget.is_exceeded(Usage { versions: self.version_bytes(), ..self.usage }) {
            return;
        }

        let ranks: Vec<Rank> = self.kept.iter().map(|old| rank(old.version(now), DAYS)).collect();
        let mut marks = Marks { bucket: self, ranks: &ranks, versions: vec![false; ranks.len()], copies: 0, bytes: 0 };
        let usage = choose(&mut marks, &ranks, &budget).unwrap();
        let Marks { versions, copies, .. } = marks;

        for (old, is_marked) in std::mem::take(&mut self.kept).into_iter().zip(versions) {
            if is_marked { self.kept.push(old) } else { self.dropped.push((old, old.version(now).age)) }
        }
        (self.usage, self.copies, self.sweeps) = (usage, copies, self.sweeps + 1);
    }

    fn delete_photos(&mut self, bytes: u64, now: u32) {
        self.used -= bytes;
        let photo = Old { file: File::Photo, size: 8 * MIB, put: 0, replaced: now };
        self.kept.extend(std::iter::repeat_n(photo, (bytes / photo.size) as usize));
    }

    /// The least age at which a version of this file was dropped.
    fn shortest_stay(&self, is_meant: impl Fn(&Old) -> bool) -> Duration {
        self.dropped.iter().filter(|(old, _)| is_meant(old)).map(|(_, age)| *age).min().unwrap_or(Duration::MAX)
    }
}

/// Replace the contents that an office replaces in this hour.
fn work(bucket: &mut Bucket, now: u32) {
    let mut replace = |file, size, lived: u32| {
        bucket.kept.extend(now.checked_sub(lived).map(|put| Old { file, size, put, replaced: now }));
    };
    replace(File::Database, 400 * MIB, 1);
    match now % 24 {
        9 => [(File::Letter, 100 * KIB), (File::Slides, 30 * MIB)]
            .into_iter()
            .for_each(|(file, size)| replace(file, size, 16)),
        10..=17 => [(File::Letter, 100 * KIB), (File::Slides, 30 * MIB)]
            .into_iter()
            .for_each(|(file, size)| replace(file, size, 1)),
        20 => replace(File::Download, 2 * GIB, 3),
        _ => {}
    }
}

#[test]
fn three_years_of_a_letter_slides_a_database_and_downloads() {
    let mut bucket = Bucket { used: 50 * GIB, copies: 10 * GIB, ..Bucket::default() };
    let hours = 3 * 365 * 24;

    for now in 1..hours {
        work(&mut bucket, now);
        if now.is_multiple_of(45 * 24) {
            bucket.delete_photos(GIB, now);
            bucket.used += GIB;
        }
        bucket.tend(now);

        let budget = bucket.budget();
        assert!(budget.disk.free >= budget.disk.margin(), "hour {now}: {budget:?}");
        assert!(budget.bytes <= DISK / 4 + bucket.usage.exempt(), "hour {now}: {budget:?}");
    }

    for file in [File::Letter, File::Photo] {
        assert!(bucket.shortest_stay(|old| old.file == file) > DAYS * DAY, "{file:?}");
    }
    assert!(bucket.shortest_stay(|old| old.file == File::Download) > DAY);
    assert!(bucket.shortest_stay(|old| old.file == File::Slides) >= 5 * DAY);
    assert!(bucket.shortest_stay(|old| old.file == File::Slides && old.replaced % 24 == 9) > DAYS * DAY);

    // The database changes by 280 GiB a month, so it cannot keep all. But it has the last hours, and each of the last midnights.
    assert!(bucket.shortest_stay(|old| old.file == File::Database) >= 8 * HOUR);
    assert!(bucket.shortest_stay(|old| old.file == File::Database && old.replaced.is_multiple_of(24)) >= 7 * DAY);
    assert!(bucket.sweeps < hours / 3, "{} sweeps", bucket.sweeps);
}

#[test]
fn established_contents_fill_the_disk_for_their_days_and_then_go() {
    let mut bucket = Bucket { used: 70 * GIB, copies: 5 * GIB, ..Bucket::default() };
    bucket.delete_photos(70 * GIB, 48);
    bucket.tend(48);
    bucket.used += 24 * GIB;

    (49..=48 + DAYS * 24).for_each(|now| bucket.tend(now));
    assert_eq!((bucket.version_bytes(), bucket.copies), (70 * GIB, 0));

    bucket.tend(48 + (DAYS + 1) * 24);
    assert!(bucket.version_bytes() <= DISK / 4);
}

#[test]
fn an_explicit_space_limits_all_and_established_contents_go_last() {
    let mut bucket = Bucket { cap: Some(10 * GIB), used: 50 * GIB, copies: 5 * GIB, ..Bucket::default() };
    (1..48).for_each(|now| work(&mut bucket, now));
    bucket.delete_photos(20 * GIB, 48);
    bucket.tend(48);

    let photos: u64 = bucket.kept.iter().filter(|old| old.file == File::Photo).map(|old| old.size).sum();
    assert_eq!((photos, bucket.copies), (10 * GIB - 8 * MIB, 0), "only the letter of the first midnight is smaller");
    assert!(bucket.budget().bytes <= 10 * GIB);
}

#[test]
fn a_new_import_survives_a_wrong_click_unless_the_disk_fills_up() {
    let deleted_import = || {
        let file = Old { file: File::Download, size: GIB, put: 100, replaced: 101 };
        Bucket { used: 20 * GIB, kept: vec![file; 60], ..Bucket::default() }
    };

    let mut bucket = deleted_import();
    (101..=125).for_each(|now| bucket.tend(now));
    assert_eq!(bucket.version_bytes(), 60 * GIB);
    bucket.tend(144);
    assert!(bucket.version_bytes() <= DISK / 4);

    let mut bucket = deleted_import();
    bucket.tend(101);
    bucket.used += 18 * GIB;
    bucket.tend(102);
    let disk = bucket.budget().disk;
    assert!((disk.margin() * 3 / 4..=disk.margin()).contains(&disk.free), "{disk:?}");
}

#[test]
fn repair_copies_give_way_to_other_programs_at_once_and_cost_no_version() {
    let mut bucket = Bucket { used: 40 * GIB, copies: 15 * GIB, ..Bucket::default() };
    (1..12).for_each(|now| work(&mut bucket, now));
    bucket.tend(12);
    assert_eq!(bucket.sweeps, 0);

    bucket.used += 35 * GIB;
    bucket.tend(13);
    let disk = bucket.budget().disk;
    assert!(bucket.copies <= (disk.free - disk.margin()) && bucket.dropped.is_empty(), "{disk:?}");
}

#[test]
fn old_dumps_leave_room_for_the_next_one_on_a_tight_disk() {
    let size = 5 * GIB;
    let mut bucket = Bucket { used: 80 * GIB, headroom: size, ..Bucket::default() };
    for now in (48..1500).step_by(24) {
        let disk = bucket.budget().disk;
        assert!(disk.free >= disk.margin() + size, "hour {now}: {disk:?}");

        bucket.kept.push(Old { file: File::Database, size, put: now - 24, replaced: now });
        bucket.tend(now);
        assert_eq!(bucket.kept.last().unwrap().replaced, now);
    }
}
