//! Targets for the binary formats that come from a disk, a store or another machine.

use super::{Target, read};
use std::collections::HashSet;
use std::path::Path;
use wizefs_cluster::stake::Packet;
use wizefs_fs::Metadata;
use wizefs_fs::intent::{Intent, Intents, Record};
use wizefs_fs::manifest::{Manifest, Part};
use wizefs_fs::packs::Import;
use wizefs_fs::recover::Session;
use wizefs_stores::Slot;
use wizefs_stores::format::{self, Changes, Step};
use wizefs_stores::recovery::Recovery;
use wizefs_stores::waiting::Waiting;

/// Steps and parts of a base. An input is not compressed, because few mutations would get past zstd.
pub(super) fn store(samples: &Path) -> Target {
    let recovery = Recovery::read(&samples.join("ann.rescue")).unwrap();
    let step = age::decrypt(&recovery.identity, &read(samples, &format!("../store/{}", format::step_name(2)))).unwrap();
    let private = vec![Waiting::row(Slot::FIRST, "packs/1-a", Some(&Waiting::unknown(5, 7)))];
    let part = format::encode(&Changes { private, ..Changes::default() }).unwrap();
    let seeds = [step, part].map(|object| zstd::decode_all(&object[..]).unwrap());

    Target::new(seeds.into(), |input| {
        let object = zstd::bulk::compress(input, 1).unwrap();
        let changes = match format::decode::<Step>(&object) {
            Ok(step) => Ok(step.changes),
            Err(_) => format::decode::<Changes>(&object),
        };
        let Ok(changes) = changes else { return false };

        changes.private.into_iter().all(|(key, value)| match Waiting::decode(&key, &value.unwrap_or_default()) {
            Some((name, waiting)) => format::is_own_name(&name) && waiting.until_us() > 0,
            None => false,
        })
    })
}

/// The scan of a damaged pack. An input is a record, and gets a correct checksum of its header. An intact record follows it.
pub(super) fn pack(_: &Path) -> Target {
    let piece = [b'a'; 100];
    let record =
        |kind: u8, body: &[u8]| borsh::to_vec(&(b"wzv1", kind, blake3::hash(&piece).as_bytes(), body)).unwrap();
    let seeds = vec![record(0, &piece), record(1, &zstd::bulk::compress(&piece, 1).unwrap()), record(2, &[1; 80])];

    let with_checksum = |record: &[u8]| {
        let (header, body) = record.split_at(record.len().min(41));
        [header, &blake3::hash(header).as_bytes()[..4], body].concat()
    };
    let intact = with_checksum(&seeds[0]);

    Target::new(seeds, move |input| {
        let rows = Import::rows_of("1-0000000000000001", &[&with_checksum(input), &intact[..]].concat()).unwrap();
        let count: u32 = borsh::from_slice(&rows[..4]).unwrap();
        assert!(count > 0);
        count > 1
    })
}

fn part(number: u8) -> Part {
    Part::new([number; 32], 1)
}

/// An input is a list of parts. The first byte of a hash is the number of its part, so the parts can also form cycles.
pub(super) fn manifest(_: &Path) -> Target {
    let head = (1_u8, [0_u8; 16], false, part(1));
    let branch = (0_u8, [Some(part(2)); 16]);
    let pipe = (b"pipe".to_vec(), libc::S_IFIFO, 0_u64);
    let leaf = (1_u8, vec![([0_u8; 16], Metadata::default(), 0_u32, Some(part(3)), Some(pipe))]);
    let parts = [borsh::to_vec(&head), borsh::to_vec(&branch), borsh::to_vec(&leaf)].map(Result::unwrap);

    Target::new(vec![borsh::to_vec(&parts[..]).unwrap()], |input| {
        let Ok(parts) = borsh::from_slice::<Vec<Vec<u8>>>(input) else { return false };
        let load = |part: Part| Ok(parts.get(usize::from(part.blake3[0])).cloned().unwrap_or_default());
        let Ok(manifest) = Manifest::open(part(0), &load) else { return false };

        let mut seen: HashSet<Part> = HashSet::new();
        let is_whole = Manifest::walk(part(0), &load, &mut |part, _| Ok(seen.insert(part))).is_ok();
        let is_readable = manifest.find(b"a/b", &load).is_ok() & manifest.specials_in(1, &load).is_ok();
        assert!(is_readable || !is_whole);
        is_whole
    })
}

/// What a crash leaves: the note of the session, and the intents. An input is also tried as a record with a correct checksum.
pub(super) fn intents(samples: &Path) -> Target {
    let intent = Intent::Write { inode: 9, at: (1, b"a".to_vec()), sealed: Some((5, 6)), foreign: false };
    let record = Record::Noted { id: 1, time_us: 2, uid: 3, pid: 4, intent };
    let note = (b"wizses\0\x01", "boot", 1_i64, false, 2_u64);

    let folder = samples.to_owned();
    Target::new(vec![borsh::to_vec(&record).unwrap(), borsh::to_vec(&note).unwrap()], move |input| {
        let length = (input.len() as u32).to_le_bytes();
        let framed = [b"wizint\0\x01", &length[..], &blake3::hash(input).as_bytes()[..4], input, input].concat();
        std::fs::write(folder.join("intents"), framed).unwrap();
        let (_, unfinished) = Intents::open(&folder.join("intents"), 1).unwrap();

        std::fs::write(folder.join("session"), input).unwrap();
        Session::abandon(&folder).is_ok_and(|was_unclean| was_unclean) || !unfinished.is_empty()
    })
}

/// What nodes send each other under stake.
pub(super) fn packet(_: &Path) -> Target {
    // With the right length, a height, a kind and zeros are a packet of most kinds.
    let mut seeds: Vec<Vec<u8>> = Vec::new();
    for kind in 0..32 {
        let mut packets = (0..1000).map(|length| [vec![0; 8], vec![kind], vec![0; length]].concat());
        seeds.extend(packets.find(|bytes| Packet::from_bytes(bytes).is_some()));
    }
    assert!(seeds.len() > 10);

    Target::new(seeds, |input| {
        let Some(packet) = Packet::from_bytes(input) else { return false };
        assert_eq!(packet.to_bytes(), input);
        true
    })
}
