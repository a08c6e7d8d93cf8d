//! Tests of the packs, with their rows in memory.

use super::writer::first_piece;
use super::*;
use crate::change::{Row, RowVisitor, SinkError};
use std::io::Read;
use std::ops::ControlFlow;
use std::path::Path;
use tempfile::TempDir;

type Table = BTreeMap<Vec<u8>, Vec<u8>>;

/// Rows in memory. `on_write` sees the rows as they are after each write, and as they were at the last sync.
#[derive(Clone, Default)]
struct Rows {
    tables: Arc<Mutex<(Table, Table)>>,
    on_write: Arc<Mutex<Option<OnWrite>>>,
}

type OnWrite = Box<dyn FnMut(&Table, &Table) + Send>;

impl PackRows for Rows {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, SinkError> {
        Ok(self.tables.lock().0.get(key).cloned())
    }

    fn scan(&self, from: &[u8], visit: RowVisitor<'_>) -> Result<(), SinkError> {
        _ = self.tables.lock().0.range(from.to_vec()..).try_for_each(|(key, value)| visit(key, value));
        Ok(())
    }

    fn write(&self, rows: Vec<Row>) -> Result<(), SinkError> {
        let (now, synced) = &mut *self.tables.lock();
        for Row { key, value } in rows {
            match value {
                Some(value) => now.insert(key, value),
                None => now.remove(&key),
            };
        }
        self.on_write.lock().iter_mut().for_each(|on_write| on_write(now, synced));
        Ok(())
    }

    fn sync(&self) -> Result<(), SinkError> {
        let (now, synced) = &mut *self.tables.lock();
        synced.clone_from(now);
        Ok(())
    }
}

pub(super) struct Disk {
    folder: TempDir,
    rows: Rows,
}

impl Disk {
    pub(super) fn new() -> Disk {
        Disk { folder: TempDir::new().unwrap(), rows: Rows::default() }
    }

    /// A copy of the packs in `folder`, with these rows.
    fn copy_of(folder: &Path, rows: &Table) -> Disk {
        let disk = Disk::new();
        for pack in std::fs::read_dir(folder).unwrap().map(Result::unwrap) {
            std::fs::copy(pack.path(), disk.folder.path().join(pack.file_name())).unwrap();
        }
        *disk.rows.tables.lock() = (rows.clone(), rows.clone());
        disk
    }

    pub(super) fn open(&self) -> Arc<Packs> {
        let packs = Packs::open(self.folder.path().to_owned(), Box::new(self.rows.clone()), &[]).unwrap();
        packs.set_limit(Some(u64::MAX));
        packs
    }

    fn files(&self) -> Vec<PathBuf> {
        let mut files: Vec<_> = std::fs::read_dir(self.folder.path()).unwrap().map(|it| it.unwrap().path()).collect();
        files.sort();
        files
    }

    fn has(&self, bytes: &[u8]) -> bool {
        self.files().iter().any(|file| std::fs::read(file).unwrap().windows(bytes.len()).any(|part| part == bytes))
    }

    fn flip(&self, at: usize) {
        let mut bytes = std::fs::read(&self.files()[0]).unwrap();
        bytes[at] ^= 1;
        std::fs::write(&self.files()[0], bytes).unwrap();
    }
}

pub(super) fn random(seed: u64, size: usize) -> Vec<u8> {
    let mut bytes = vec![0; size];
    blake3::Hasher::new().update(&seed.to_le_bytes()).finalize_xof().fill(&mut bytes);
    bytes
}

pub(super) fn id(content: &[u8]) -> Id {
    blake3::hash(content).into()
}

pub(super) fn store(packs: &Arc<Packs>, content: &[u8]) {
    packs.store(&mut &*content, u64::MAX).unwrap();
}

fn is_kept(packs: &Packs, content: &[u8]) -> bool {
    packs.is_kept(content.len() as u64, &id(content)).unwrap()
}

pub(super) fn read(packs: &Arc<Packs>, content: &[u8]) -> FsResult<bool> {
    let mut bytes = Vec::new();
    packs.open_content(content.len() as u64, &id(content))?.reader().read_to_end(&mut bytes)?;
    Ok(bytes == content)
}

fn sweep(packs: &Packs, purpose: Purpose, wanted: &[&[u8]]) {
    let sweep = packs.sweep(purpose).unwrap();
    wanted.iter().for_each(|content| sweep.mark(content.len() as u64, &id(content)).unwrap());
    sweep.finish(0, &mut |_| ControlFlow::Continue(())).unwrap();
}

/// With other cuts, old packs would stay readable, but a file that is saved again would share no piece with them.
#[test]
fn the_cuts_stay_where_they_are() {
    let content = random(0, 500_000);
    let mut rest = &content[..];
    let mut lengths = Vec::new();
    while !rest.is_empty() {
        lengths.push(first_piece(rest).len());
        rest = &rest[first_piece(rest).len()..];
    }
    assert_eq!(lengths, [54_477, 158_482, 96_087, 88_567, 102_387]);
}

#[test]
fn contents_of_each_shape_come_back_also_without_their_rows() {
    let text = b"a line that is repeated\n".repeat(40_000);
    let sizes = [0, 1, 16 << 10, (16 << 10) + 1, 256 << 10, (256 << 10) + 1, 18 << 20];
    let mut contents: Vec<_> = sizes.into_iter().map(|size| random(size as u64, size)).collect();
    contents.extend([text, vec![0; 20 << 20]]);
    let disk = Disk::new();
    let packs = disk.open();
    for content in &contents {
        let writer = packs.content_writer().unwrap();
        content.chunks(100_003).for_each(|part| writer.write(part));
        writer.finish(&id(content));
    }
    assert!(packs.bytes() < 19 << 20 && disk.files().len() == 2, "{}", packs.bytes());
    packs.sync().unwrap();
    let without_rows = Disk::copy_of(disk.folder.path(), &Table::new());
    for packs in [packs, disk.open(), without_rows.open()] {
        contents.iter().for_each(|content| assert!(read(&packs, content).unwrap(), "{} bytes", content.len()));
    }
}

#[test]
fn a_change_costs_a_few_pieces_and_is_counted_beforehand() {
    let disk = Disk::new();
    let packs = disk.open();
    let mut content = random(1, 12 << 20);
    store(&packs, &content);
    let before = packs.bytes();
    store(&packs, &content);
    assert_eq!(packs.bytes(), before);
    content.splice(5_000_000..5_000_000, random(2, 100));
    let growth = packs.growth(&mut &content[..], u64::MAX).unwrap();
    store(&packs, &content);
    let grown = packs.bytes() - before;
    assert!(grown < 250_000 && grown.abs_diff(growth) < 20_000, "{grown} and {growth}");
    let part = packs.open_content(content.len() as u64, &id(&content)).unwrap().pieces(4_999_990, 5_000_200);
    let mut bytes = Vec::new();
    part.into_reader().read_to_end(&mut bytes).unwrap();
    assert_eq!(bytes, content[4_999_990..=5_000_200]);
}

#[test]
fn the_limit_is_never_passed_and_fails_no_pass() {
    let disk = Disk::new();
    let packs = disk.open();
    packs.set_limit(Some(300_000));
    let (large, small) = (random(1, 1 << 20), random(2, 100));
    store(&packs, &small);
    let writer = packs.content_writer().unwrap();
    writer.write(&large);
    writer.finish(&id(&large));
    assert!(packs.bytes() <= 300_000 && !is_kept(&packs, &large) && is_kept(&packs, &small));
    assert_eq!(read(&packs, &large).unwrap_err().errno(), Errno::NODATA);
    assert_eq!(packs.store(&mut &large[..], u64::MAX).unwrap_err().errno(), Errno::NOSPC);
    packs.set_limit(None);
    assert!(packs.content_writer().is_none());
}

#[test]
fn a_flipped_bit_anywhere_gives_no_wrong_byte_and_heals() {
    let content = [random(1, 200_000), b"text ".repeat(60_000)].concat();
    let whole = Disk::new();
    let packs = whole.open();
    store(&packs, &content);
    packs.sync().unwrap();
    let length = packs.bytes() as usize;
    for at in [0, 4, 10, 38, 42, 45, 100_000].into_iter().chain((length - 400..length).step_by(13)) {
        let disk = Disk::copy_of(whole.folder.path(), &whole.rows.tables.lock().0);
        disk.flip(at);
        let packs = disk.open();
        assert!(!matches!(read(&packs, &content), Ok(false)), "at {at}");
        let checked = packs.check(0, &mut |_| ControlFlow::Continue(())).unwrap();
        assert!(checked.damaged > 0 || packs.has_losses().unwrap(), "at {at}");
        store(&packs, &content);
        assert!(read(&packs, &content).unwrap(), "at {at}");
        assert_eq!(packs.check(0, &mut |_| ControlFlow::Continue(())).unwrap().damaged, 0, "at {at}");
    }
}

#[test]
fn a_pack_that_is_removed_or_cut_short_is_a_loss() {
    for is_removed in [false, true] {
        let disk = Disk::new();
        let packs = disk.open();
        let content = random(1, 400_000);
        store(&packs, &content);
        packs.sync().unwrap();
        match is_removed {
            true => std::fs::remove_file(&disk.files()[0]).unwrap(),
            false => File::options().write(true).open(&disk.files()[0]).unwrap().set_len(300_000).unwrap(),
        }
        let packs = if is_removed { packs } else { disk.open() };
        assert!(packs.has_losses().unwrap() && !is_kept(&packs, &content));
        store(&packs, &content);
        assert!(read(&packs, &content).unwrap());
    }
}

#[test]
fn a_pack_that_was_cut_short_is_a_loss_once_and_gets_no_more_records() {
    let disk = Disk::new();
    let [lost, later] = [1, 2].map(|seed| random(seed, 5000));
    let packs = disk.open();
    store(&packs, &lost);
    packs.sync().unwrap();
    File::options().write(true).open(&disk.files()[0]).unwrap().set_len(100).unwrap();
    let packs = disk.open();
    assert!(packs.has_losses().unwrap());
    packs.clear_losses().unwrap();
    packs.reindex().unwrap();
    let packs = disk.open();
    assert!(!packs.has_losses().unwrap());
    store(&packs, &later);
    assert!(!is_kept(&packs, &lost) && read(&packs, &later).unwrap());
}

#[test]
fn a_pack_that_is_put_back_is_used_and_erased() {
    for is_reopened in [true, false] {
        let disk = Disk::new();
        let [erased, kept, later] = [1, 2, 3].map(|seed| random(seed, 5000));
        let mut packs = disk.open();
        [&erased, &kept].into_iter().for_each(|content| store(&packs, content));
        packs.sync().unwrap();
        let path = disk.files().remove(0);
        let backup = std::fs::read(&path).unwrap();
        std::fs::remove_file(&path).unwrap();
        assert!(packs.has_losses().unwrap());
        packs.clear_losses().unwrap();
        std::fs::write(&path, backup).unwrap();
        if is_reopened {
            packs = disk.open();
        }
        store(&packs, &later);
        sweep(&packs, Purpose::Erasure, &[&kept, &later]);
        assert!(!disk.has(&erased) && read(&packs, &kept).unwrap() && read(&packs, &later).unwrap());
    }
}

#[test]
fn a_sweep_does_not_wait_for_a_check() {
    let disk = Disk::new();
    let [erased, kept] = [1, 2].map(|seed| random(seed, 5000));
    let packs = disk.open();
    [&erased, &kept].into_iter().for_each(|content| store(&packs, content));
    let checked = packs.check(0, &mut |_| {
        sweep(&packs, Purpose::Erasure, &[&kept]);
        ControlFlow::Continue(())
    });
    assert_eq!(checked.unwrap().damaged, 0);
    assert!(!disk.has(&erased) && read(&packs, &kept).unwrap());
}

#[test]
fn an_erasure_leaves_no_byte_also_of_a_pass_that_was_given_up() {
    let disk = Disk::new();
    let packs = disk.open();
    let (kept, erased, given_up) = (random(1, 900_000), random(2, 50), random(3, 1_600_000));
    store(&packs, &kept);
    store(&packs, &erased);
    packs.content_writer().unwrap().write(&given_up);
    let reader = packs.open_content(50, &id(&erased)).unwrap();
    assert!(disk.has(&erased) && disk.has(&given_up[..32]));
    sweep(&packs, Purpose::Erasure, &[&kept]);
    assert!(!disk.has(&erased) && !disk.has(&given_up[..32]) && !is_kept(&packs, &erased));
    assert!(read(&packs, &kept).unwrap());
    drop(reader);
}

#[test]
fn a_sweep_keeps_what_passes_and_readers_use() {
    let disk = Disk::new();
    let packs = disk.open();
    let [unreported, half, found_again, being_read, old] = [1, 2, 3, 4, 5].map(|seed| random(seed, 700_000));
    [&found_again, &being_read, &old].into_iter().for_each(|content| store(&packs, content));
    let finished = packs.content_writer().unwrap();
    finished.write(&unreported);
    finished.finish(&id(&unreported));
    let running = packs.content_writer().unwrap();
    running.write(&half[..600_000]);
    let reader = packs.open_content(700_000, &id(&being_read)).unwrap();
    let sweep = packs.sweep(Purpose::Room).unwrap();
    store(&packs, &found_again);
    sweep.finish(0, &mut |_| ControlFlow::Continue(())).unwrap();
    running.write(&half[600_000..]);
    running.finish(&id(&half));
    reader.check().unwrap();
    [&unreported, &half, &found_again].into_iter().for_each(|content| assert!(read(&packs, content).unwrap()));
    assert!(!is_kept(&packs, &old) && packs.bytes() < 4 * 710_000);
}

/// What a power cut leaves of the packs: the bytes that a row says are synced, and some garbage.
fn cut_power(disk: &Disk, written: &Table, seed: u64) {
    let rows = Rows::default();
    rows.tables.lock().0 = written.clone();
    let synced = Index::new(Box::new(rows)).packs().unwrap();
    for file in disk.files() {
        let (_, key) = parse_name(file.file_name().unwrap().to_str().unwrap()).unwrap();
        let mut bytes = std::fs::read(&file).unwrap();
        let from = synced.get(&key).map_or(0, |pack| pack.length as usize).min(bytes.len());
        let torn = from + (bytes.len() - from) * (seed % 3) as usize / 3;
        bytes[torn..].fill(seed as u8);
        std::fs::write(&file, bytes).unwrap();
    }
}

#[test]
fn a_power_cut_at_each_step_of_storing_and_sweeping_loses_no_wanted_content() {
    let disk = Disk::new();
    let wanted: Arc<Mutex<Vec<Vec<u8>>>> = Arc::default();
    let cuts = Arc::new(Mutex::new(0));
    let (folder, seen, count) = (disk.folder.path().to_owned(), Arc::clone(&wanted), Arc::clone(&cuts));
    *disk.rows.on_write.lock() = Some(Box::new(move |written, synced| {
        for rows in [written, synced] {
            *count.lock() += 1;
            let after = Disk::copy_of(&folder, rows);
            cut_power(&after, written, *count.lock());
            let packs = after.open();
            seen.lock().iter().for_each(|content| assert!(read(&packs, content).unwrap(), "cut {}", count.lock()));
        }
    }));
    let mut content = random(0, 150_000);
    for step in 0..40 {
        let packs = disk.open();
        let choice = random(step, 4);
        let at = usize::from(choice[0]) * 500;
        content[at..at + 20_000].copy_from_slice(&random(1000 + step, 20_000));
        store(&packs, &content);
        packs.sync().unwrap();
        wanted.lock().push(content.clone());
        if wanted.lock().len() > 2 {
            wanted.lock().remove(usize::from(choice[1] % 2));
            let still = wanted.lock().clone();
            let purpose = if choice[2] < 128 { Purpose::Room } else { Purpose::Erasure };
            sweep(&packs, purpose, &still.iter().map(Vec::as_slice).collect::<Vec<_>>());
        }
    }
    assert!(*cuts.lock() >= 200, "{}", cuts.lock());
    assert!(disk.open().bytes() < 400_000);
}

#[test]
fn an_unpacked_file_gets_its_name_only_with_the_right_content() {
    let (disk, backing, state) = (Disk::new(), TempDir::new().unwrap(), TempDir::new().unwrap());
    let options = crate::BucketOptions {
        backing: backing.path().into(),
        state: state.path().into(),
        adopted: false,
        exclusive: false,
        read_only: false,
        durability: crate::Durability::Relaxed,
    };
    let (bucket, _) = crate::LoopbackBucket::open(options, Arc::<crate::MemorySink>::default()).unwrap();
    let (packs, content) = (disk.open(), [random(1, 700_000), vec![0; 300_000]].concat());
    store(&packs, &content);
    packs.sync().unwrap();
    let files = crate::Restoring::of(&crate::AnyBucket::Loopback(bucket)).unwrap();
    let unpack = |name: &str| {
        let metadata = crate::Metadata { mode: 0o640, mtime_ns: 7, ..Default::default() };
        let source = crate::Source::Packs(&packs, 1_000_000, id(&content), None);
        files.write(&crate::BucketPath::new(name).unwrap(), source, &metadata, crate::Replacing::Nothing)
    };
    unpack("whole").unwrap();
    assert!(unpack("whole").is_err());
    disk.flip(5000);
    assert!(matches!(unpack("damaged"), Err(FsError::Damaged(_))));
    assert_eq!(std::fs::read_dir(backing.path()).unwrap().count(), 1);
    assert!(std::fs::read(backing.path().join("whole")).unwrap() == content);
}

#[test]
fn quick_erasures_leave_exactly_what_a_full_one_would() {
    let disk = Disk::new();
    let packs = disk.open();
    // Neighbours share pieces, and each content is there twice.
    let content = |seed: u64| [random(seed % 6, 150_000), random(seed % 6 + 1, 150_000)].concat();
    let mut wanted: Vec<Vec<u8>> = (0..8).map(content).collect();
    wanted.iter().for_each(|content| store(&packs, content));

    let first = packs.sweep(Purpose::Erasure).unwrap();
    first.reset_census(true);
    wanted.iter().for_each(|content| assert!(first.count(content.len() as u64, &id(content)).unwrap()));
    first.finish(u64::MAX, &mut |_| ControlFlow::Continue(())).unwrap();

    for seed in 8..28 {
        let (new, never_recorded) = (content(seed), random(100 + seed, 3000));
        [&new, &never_recorded].into_iter().for_each(|content| store(&packs, content));
        let quick = packs.sweep(Purpose::Erasure).unwrap();
        if seed < 20 {
            assert!(quick.count_unmarked(new.len() as u64, &id(&new)).unwrap());
            wanted.push(new);
        }
        let gone = wanted.remove(seed as usize * 7 % wanted.len());
        quick.release(gone.len() as u64, &id(&gone)).unwrap();
        assert!(quick.finish_quickly().unwrap() && !disk.has(&never_recorded[..64]));
        assert!(wanted.iter().all(|content| read(&packs, content).unwrap()));

        let copy = Disk::copy_of(disk.folder.path(), &disk.rows.tables.lock().0);
        let swept = copy.open();
        sweep(&swept, Purpose::Erasure, &wanted.iter().map(Vec::as_slice).collect::<Vec<_>>());
        assert_eq!(packs.bytes(), swept.bytes(), "{seed}");
    }
    assert_eq!(packs.bytes(), 0);
}

#[test]
fn a_record_that_was_damaged_only_for_a_while_survives_a_sweep_unless_it_is_erased() {
    for is_wanted in [true, false] {
        let disk = Disk::new();
        let packs = disk.open();
        let content = random(1, 3000);
        store(&packs, &content);
        disk.flip(500);
        assert_eq!(packs.check(0, &mut |_| ControlFlow::Continue(())).unwrap().damaged, 1);
        assert!(!packs.retry_damaged());

        disk.flip(500);
        let packs = disk.open();
        sweep(&packs, Purpose::Erasure, &Vec::from_iter(is_wanted.then_some(&content[..])));
        assert!(!packs.retry_damaged());
        assert_eq!(read(&packs, &content).ok(), is_wanted.then_some(true));
        assert_eq!(disk.has(&content[1000..1100]), is_wanted);
    }
}
