//! Kills and power cuts: whatever moment they come at, the file opens, has no byte that was never written there, and has lost none
//! that was synced.

use super::*;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::io;

type Page = Box<Record>;

/// A change of a stored file, which a kill stands before or behind.
#[derive(Clone)]
enum Step {
    Page(u64, Page),
    Punch(u64, u64),
    Length(u64),
    /// All before it is on the disk.
    Sync,
}

#[derive(Clone, Default)]
struct State {
    pages: BTreeMap<u64, Page>,
    length: u64,
}

impl State {
    fn apply(&mut self, step: &Step) {
        match step {
            Step::Page(number, page) => {
                self.pages.insert(*number, page.clone());
                self.length = self.length.max((number + 1) * RECORD);
            }
            Step::Punch(offset, length) => {
                assert!(offset % RECORD == 0 && length % RECORD == 0);
                self.pages.retain(|number, _| !(*offset..offset + length).contains(&(number * RECORD)));
            }
            Step::Length(length) => {
                // The file system forgets what is behind the end.
                let (whole, rest) = (length / RECORD, (length % RECORD) as usize);
                self.pages.retain(|number, _| *number < length.div_ceil(RECORD));
                if let Some(last) = self.pages.get_mut(&whole) {
                    last[rest..].fill(0);
                }
                self.length = *length;
            }
            Step::Sync => {}
        }
    }
}

/// A disk that remembers every step.
#[derive(Default)]
struct Remembering {
    state: RefCell<State>,
    steps: RefCell<Vec<Step>>,
}

impl Remembering {
    fn step(&self, step: Step) {
        self.state.borrow_mut().apply(&step);
        self.steps.borrow_mut().push(step);
    }
}

impl Disk for Remembering {
    fn len(&self) -> io::Result<u64> {
        Ok(self.state.borrow().length)
    }

    fn read(&self, buffer: &mut [u8], offset: u64) -> io::Result<()> {
        let state = self.state.borrow();
        for (byte, at) in buffer.iter_mut().zip(offset..) {
            *byte = state.pages.get(&(at / RECORD)).map_or(0, |page| page[(at % RECORD) as usize]);
        }
        Ok(())
    }

    fn write(&self, pages: &[u8], offset: u64) -> io::Result<()> {
        for (number, page) in (offset / RECORD..).zip(pages.as_chunks::<RECORD_BYTES>().0) {
            self.step(Step::Page(number, Box::new(*page)));
        }
        Ok(())
    }

    fn set_len(&self, length: u64) -> io::Result<()> {
        self.step(Step::Length(length));
        Ok(())
    }

    fn punch(&self, offset: u64, length: u64) -> io::Result<()> {
        self.step(Step::Punch(offset, length));
        Ok(())
    }

    fn reserve(&self, _offset: u64, _length: u64) -> io::Result<()> {
        Ok(())
    }

    fn sync(&self) -> io::Result<()> {
        self.step(Step::Sync);
        Ok(())
    }

    fn next_data(&self, offset: u64) -> io::Result<Option<u64>> {
        let first = self.state.borrow().pages.range(offset / RECORD..).next().map(|(number, _)| number * RECORD);
        Ok(first.map(|first| first.max(offset)))
    }
}

/// Random numbers that are the same in each run.
struct Random(u64);

impl Random {
    fn below(&mut self, end: u64) -> u64 {
        self.0 ^= self.0 << 13;
        self.0 ^= self.0 >> 7;
        self.0 ^= self.0 << 17;
        self.0 % end
    }

    fn bytes(&mut self, count: u64) -> Vec<u8> {
        (0..count).map(|_| self.below(255) as u8 + 1).collect()
    }
}

/// All of a stored file, opened again.
#[track_caller]
fn opened(keys: &BucketKeys, state: &State) -> Vec<u8> {
    let disk = Remembering { state: RefCell::new(state.clone()), ..Remembering::default() };
    let content = Content::new(state.length).expect("a stored length");
    let mut bytes = vec![0; content.size() as usize];
    content.read(keys, &disk, 0, &mut bytes).expect("every record opens");
    bytes
}

/// One random history of a file.
struct History {
    keys: BucketKeys,
    random: Random,
    disk: Remembering,
    content: Content,
    /// What programs expect in it.
    expected: Vec<u8>,
    /// The file when it was last synced, and all contents since then.
    synced: State,
    contents: Vec<Vec<u8>>,
    /// The contents that killed changes would have made. If a power cut undoes a truncation, their bytes can appear.
    interrupted: Vec<Vec<u8>>,
}

impl History {
    fn new(seed: u64) -> Self {
        Self {
            keys: BucketKeys::new(&[1; 32]),
            random: Random(seed.wrapping_mul(0x9e37_79b9_7f4a_7c15) | 1),
            disk: Remembering::default(),
            content: Content::new(0).unwrap(),
            expected: Vec::new(),
            synced: State::default(),
            contents: vec![Vec::new()],
            interrupted: Vec::new(),
        }
    }

    fn sync(&mut self) {
        self.synced = self.disk.state.borrow().clone();
        self.disk.steps.borrow_mut().clear();
        self.contents = vec![self.expected.clone()];
        self.interrupted.clear();
    }

    /// Change the file; after each step of that, it must open.
    fn change(&mut self) {
        let size = self.expected.len() as u64;
        let (before, known) = (self.disk.state.borrow().clone(), self.disk.steps.borrow().len());
        match self.random.below(10) {
            0..=5 => {
                let gap = [1, 1, 5000][self.random.below(3) as usize];
                let at = self.random.below(size + gap);
                let length = [1, 100, 4040, 4096, 9000][self.random.below(5) as usize];
                let data = self.random.bytes(length);
                self.content.write(&self.keys, &self.disk, at, &data).unwrap();
                self.expected.resize((size.max(at + length)) as usize, 0);
                self.expected[at as usize..(at + length) as usize].copy_from_slice(&data);
            }
            6 | 7 => {
                let new = self.random.below(size + 6000);
                self.content.resize(&self.keys, &self.disk, new).unwrap();
                self.expected.resize(new as usize, 0);
            }
            _ => {
                let (at, length) = (self.random.below(size + 1), self.random.below(10_000));
                self.content.zero(&self.keys, &self.disk, at, length).unwrap();
                self.expected[at as usize..].iter_mut().take(length as usize).for_each(|byte| *byte = 0);
            }
        }
        let steps = self.disk.steps.borrow()[known..].to_vec();
        let mut state = before;
        let killed_at = if self.random.below(4) == 0 { self.random.below(steps.len() as u64 + 1) } else { u64::MAX };
        for (number, step) in (0..).zip(&steps) {
            if number == killed_at {
                self.interrupted.push(self.expected.clone());
                // The next session continues from here.
                self.expected = opened(&self.keys, &state);
                self.disk.steps.borrow_mut().truncate(known + number as usize);
                *self.disk.state.borrow_mut() = state.clone();
                self.content = Content::new(state.length).unwrap();
                break;
            }
            state.apply(step);
            opened(&self.keys, &state);
        }
        assert_eq!(opened(&self.keys, &self.disk.state.borrow()), self.expected);
        self.contents.push(self.expected.clone());
    }

    /// A power cut: names and lengths as they were at some moment, and of data each page old or new as the disk likes. Data may be
    /// ahead of the journal, but does not make the file longer.
    fn cut_power(&mut self) -> State {
        let steps = self.disk.steps.borrow().clone();
        let until = self.random.below(steps.len() as u64 + 1) as usize;
        let mut state = self.synced.clone();
        let synced = steps[..until].iter().rposition(|step| matches!(step, Step::Sync)).unwrap_or(0);
        for (at, step) in steps.iter().enumerate() {
            match step {
                Step::Page(number, page) => {
                    if at < synced || self.random.below(2) == 0 {
                        state.pages.insert(*number, page.clone());
                    }
                    if at < until {
                        state.length = state.length.max((number + 1) * RECORD);
                    }
                }
                step if at < until => state.apply(step),
                _ => {}
            }
        }
        let length = state.length;
        state.apply(&Step::Length(length));
        state
    }

    fn check_after_power_cut(&mut self, seed: u64) {
        let state = self.cut_power();
        let found = opened(&self.keys, &state);
        for (at, byte) in found.iter().enumerate() {
            let known = self.contents.iter().chain(&self.interrupted).any(|content| content.get(at) == Some(byte));
            assert!(*byte == 0 || known, "history {seed} has an invented byte at {at}");
        }
        let shortest = self.contents.iter().map(Vec::len).min().unwrap();
        for at in 0..shortest {
            let byte = self.contents[0][at];
            if self.contents.iter().all(|content| content[at] == byte) {
                assert_eq!(found.get(at), Some(&byte), "history {seed} has lost the synced byte {at}");
            }
        }
    }
}

/// `WIZEFS_TEST_HISTORIES` changes how many there are.
#[test]
fn a_kill_or_a_power_cut_leaves_a_file_that_opens_with_all_that_was_synced() {
    let histories = std::env::var("WIZEFS_TEST_HISTORIES").map_or(300, |count| count.parse().unwrap());
    for seed in (crate::seed::seed()..).take(histories) {
        let mut history = History::new(seed);
        for _ in 0..1 + history.random.below(8) {
            if history.random.below(5) == 0 {
                history.sync();
            } else {
                history.change();
            }
        }
        (0..15).for_each(|_| history.check_after_power_cut(seed));
    }
}

#[test]
fn a_full_disk_leaves_a_file_that_opens() {
    /// Takes so many pages.
    struct Small(Remembering, u64);
    impl Disk for Small {
        fn len(&self) -> io::Result<u64> {
            self.0.len()
        }
        fn read(&self, buffer: &mut [u8], offset: u64) -> io::Result<()> {
            self.0.read(buffer, offset)
        }
        fn write(&self, pages: &[u8], offset: u64) -> io::Result<()> {
            let room = (self.1 * RECORD).saturating_sub(offset).min(pages.len() as u64) as usize;
            self.0.write(&pages[..room], offset)?;
            if room < pages.len() { Err(io::ErrorKind::StorageFull.into()) } else { Ok(()) }
        }
        fn set_len(&self, length: u64) -> io::Result<()> {
            self.0.set_len(length)
        }
        fn punch(&self, offset: u64, length: u64) -> io::Result<()> {
            self.0.punch(offset, length)
        }
        fn reserve(&self, _offset: u64, _length: u64) -> io::Result<()> {
            Err(io::ErrorKind::StorageFull.into())
        }
        fn sync(&self) -> io::Result<()> {
            self.0.sync()
        }
        fn next_data(&self, offset: u64) -> io::Result<Option<u64>> {
            self.0.next_data(offset)
        }
    }
    let keys = BucketKeys::new(&[1; 32]);
    let (disk, mut content) = (Small(Remembering::default(), 3), Content::new(0).unwrap());
    content.write(&keys, &disk, 0, &[7; 5000]).unwrap();
    // Two of three pages fit. The write returns how much that is, and the next one fails.
    assert_eq!(content.write(&keys, &disk, 5000, &[8; 50_000]).unwrap() as u64, 2 * TEXT - 5000);
    assert_eq!(content.size(), 2 * TEXT);
    assert!(content.write(&keys, &disk, 2 * TEXT, &[8; 50_000]).is_err());
    assert!(content.allocate(&keys, &disk, FallocateFlags::empty(), (0, 90_000)).is_err());
    let found = opened(&keys, &disk.0.state.borrow());
    assert_eq!(found.len() as u64, content.size());
    assert_eq!(found[..5000], [7; 5000]);
    content.write(&keys, &disk, 5000, b"there is room for this").unwrap();
    assert_eq!(opened(&keys, &disk.0.state.borrow())[5000..5022], *b"there is room for this");
}
