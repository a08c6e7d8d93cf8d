//! Tests of the spool, with a store in memory.

use super::super::tests::{Disk, id, random, read, store};
use super::*;
use std::sync::atomic::{AtomicU64, Ordering};

const MIB: u64 = 1 << 20;

/// Contents whose neighbours are in different packs, all of which only the store has.
struct Scattered {
    _disk: Disk,
    packs: Arc<Packs>,
    contents: Vec<Vec<u8>>,
    fetches: Arc<AtomicU64>,
}

impl Scattered {
    const PACKS: u64 = 6;

    fn new() -> Scattered {
        let disk = Disk::new();
        let packs = disk.open();
        let contents: Vec<Vec<u8>> = (0..60).map(|seed| random(seed, 1 + seed as usize * 7000)).collect();
        let mut stored: HashMap<String, Vec<u8>> = HashMap::new();
        for first in 0..Scattered::PACKS as usize {
            contents.iter().skip(first).step_by(Scattered::PACKS as usize).for_each(|content| store(&packs, content));
            let name = packs.close().unwrap().pop().unwrap();
            stored.insert(name.clone(), packs.outgoing(&name).unwrap().unwrap().bytes);
            packs.mark_stored(&name);
        }

        let fetches = Arc::new(AtomicU64::new(0));
        let counter = Arc::clone(&fetches);
        packs.attach(Arc::new(move |name| {
            counter.fetch_add(1, Ordering::Relaxed);
            Ok(stored[name].clone())
        }));
        packs.set_limit(Some(0));
        packs.evict(0).unwrap();
        Scattered { _disk: disk, packs, contents, fetches }
    }

    fn spool(&self, budget: Budget) -> Spool {
        let mut wanted = self.packs.wanted();
        for content in &self.contents {
            assert_eq!(wanted.add(content.len() as u64, &id(content)).unwrap(), content.len() as u64);
        }
        let state = Mutex::new(State { pieces: wanted.pieces, ..State::default() });
        let shared = Arc::new(Shared { file: tempfile::tempfile().unwrap(), budget, state, arrived: Condvar::new() });
        self.packs.spools.write().push(Arc::clone(&shared));
        Spool { packs: Arc::clone(&self.packs), shared }
    }

    /// Returns the number of fetches.
    fn read_all(&self) -> u64 {
        self.contents.iter().for_each(|content| assert!(read(&self.packs, content).unwrap()));
        self.fetches.swap(0, Ordering::Relaxed)
    }
}

const AMPLE: Budget = Budget { is_in_memory: false, most: u64::MAX, batch: u64::MAX, frees_used: false };

#[test]
fn each_pack_is_fetched_once_in_whatever_order_it_is_read() {
    let scattered = Scattered::new();
    assert!(scattered.read_all() >= 50);

    scattered.packs.evict(0).unwrap();
    let spool = scattered.spool(AMPLE);
    let ahead = std::thread::scope(|scope| {
        scope.spawn(|| while spool.fetch_ahead() {});
        scattered.read_all()
    });
    assert_eq!(ahead + scattered.read_all(), Scattered::PACKS);

    drop(spool);
    assert!(scattered.read_all() >= 50);
}

#[test]
fn without_room_a_pack_is_fetched_once_for_each_batch_and_used_pieces_are_freed() {
    let scattered = Scattered::new();
    let spool = scattered.spool(Budget { most: 8 * MIB, batch: 4 * MIB, frees_used: true, ..AMPLE });
    let batches = spool.shared.state.lock().pieces.end.div_ceil(4 * MIB);

    assert!(batches > 2 && scattered.read_all() <= batches * Scattered::PACKS);
    let on_disk = std::os::unix::fs::MetadataExt::blocks(&spool.shared.file.metadata().unwrap()) * 512;
    assert!(on_disk <= RECENT_BYTES + MIB, "{on_disk}");
    assert!(scattered.read_all() > 0, "a freed piece comes from the store again");
}

#[test]
fn a_held_content_is_found_in_the_last_pack_and_stays() {
    let scattered = Scattered::new();
    let spool = scattered.packs.wanted().spool(0).unwrap();
    for _ in 0..2 {
        for first in [5, 4] {
            for content in scattered.contents.iter().skip(first).step_by(Scattered::PACKS as usize) {
                assert_eq!(spool.hold(content.len() as u64, &id(content)).unwrap(), first as u64 + 1);
                assert!(read(&scattered.packs, content).unwrap());
            }
        }
    }
    assert_eq!(scattered.fetches.load(Ordering::Relaxed), 2);
}

#[test]
fn a_spool_takes_only_room_that_nobody_needs_meanwhile() {
    let budget = |new_files: u64, free: u64| {
        let demand = Demand {
            pieces: 1000 * MIB,
            largest: 100 * MIB,
            new_files: new_files * MIB,
            free: free * MIB,
            margin: 256 * MIB,
        };
        let Budget { is_in_memory, most, batch, frees_used } = demand.budget();
        (is_in_memory, most / MIB, batch == u64::MAX, frees_used)
    };
    assert_eq!(budget(1000, 5356), (false, 5000, true, false));
    assert_eq!(budget(1000, 1200), (false, 1000, true, true), "it borrows the room of the files");
    assert_eq!(budget(0, 1200), (false, 844, false, true), "files that replace others bring none");
    assert_eq!(budget(0, 300), (true, 64, false, true));
}
