//! The vectors of docs/FORMAT.md section 9, and what must not open.

use super::*;
use crate::path::BucketPath;
use sha2::{Digest, Sha256};
use std::fmt::Write;
use std::path::Path;

fn hex(bytes: &[u8]) -> String {
    bytes.iter().fold(String::new(), |mut text, byte| {
        write!(text, "{byte:02x}").unwrap();
        text
    })
}

fn keys() -> BucketKeys {
    BucketKeys::new(&[1; 32])
}

/// The stored file of a content of one record.
fn stored(keys: &BucketKeys, content: &[u8]) -> Vec<u8> {
    let mut record = [0; RECORD_BYTES];
    text(&mut record)[..content.len()].copy_from_slice(content);
    Sealer::new(keys, [3; 24]).seal(&[2; 16], 0, &mut record);
    [&record[..], &vec![0; content.len()]].concat()
}

/// What the format makes of fixed keys, nonces and texts.
fn vectors() -> String {
    let (keys, mut lines) = (keys(), String::new());
    let mut line = |name: &str, value: String| writeln!(lines, "{name} {value}").unwrap();
    line("sealed.secret", hex(&[1; 32]));
    let file = stored(&keys, b"hello");
    line("sealed.record-start", hex(&file[..48]));
    line("sealed.file-sha256", hex(&Sha256::digest(&file)));
    for (name, text) in [("short", "notes.txt".as_bytes()), ("utf8", "договір.pdf".as_bytes()), ("long", &[b'x'; 161])]
    {
        let stored = match keys.seal_name(text) {
            SealedName::Short(name) => name,
            SealedName::Long { carrier, rest } => format!("{carrier}/{rest}"),
        };
        line(&format!("sealed.name-{name}"), stored);
    }
    line("sealed.target", keys.seal_text(b"../notes.txt", Label::Target));
    line("sealed.attribute", keys.seal_text(b"mime_type", Label::Attribute));
    line("sealed.value", hex(&keys.seal_value(b"mime_type", b"text/plain")));
    let blake3 = [4; 32];
    line("sealed.salt", hex(&keys.salt(&blake3)));
    line("sealed.commitment", hex(&keys.commitment(&blake3, &Sha256::digest(b"hello").into())));
    lines
}

#[test]
fn committed_vectors_hold_and_the_documentation_links_them() {
    let (file, vectors) = (Path::new("testdata/sealed.txt"), vectors());
    if std::env::var_os("WIZEFS_BLESS").is_some() {
        std::fs::write(file, &vectors).unwrap();
    }
    assert_eq!(std::fs::read_to_string(file).unwrap(), vectors);
    let documentation = std::fs::read_to_string("../docs/FORMAT.md").unwrap();
    assert!(documentation.contains("](../fs/testdata/sealed.txt)"), "FORMAT.md does not link the vectors");
}

/// The vector of C2SP's XAES-256-GCM: the key of a write and the nonces of its records.
#[test]
fn keys_of_writes_are_those_of_xaes() {
    use ring::aead::{Aad, Nonce};
    let mut aes = keys();
    aes.use_content_key(&[3; 32]);
    let key = aes.gcm(b"ABCDEFGHIJKL");
    let mut text = b"XAES-256-GCM".to_vec();
    let nonce = Nonce::assume_unique_for_key(*b"MNOPQRSTUVWX");
    key.seal_in_place_append_tag(nonce, Aad::from(b"c2sp.org/XAES-256-GCM"), &mut text).unwrap();
    assert_eq!(hex(&text), "986ec1832593df5443a179437fd083bf3fdb41abd740a21f71eb769d");
}

#[test]
fn stored_lengths_and_sizes_belong_together() {
    for size in (0..20_000).chain([1 << 40, (1 << 40) + 1]) {
        let stored = stored_size(size);
        assert_eq!(opened_size(stored), Some(size));
        assert!(size == 0 || stored.div_ceil(RECORD_BYTES as u64) - 1 == size.div_ceil(TEXT_BYTES as u64));
    }
    for (stored, expect) in
        [(1, None), (4095, None), (4096, Some(0)), (8192, Some(4040)), (8136, Some(4040)), (8137, None)]
    {
        assert_eq!(opened_size(stored), expect, "{stored}");
    }
}

#[test]
fn a_record_opens_only_as_it_was_stored_and_where() {
    let keys = keys();
    let good: Record = stored(&keys, b"hello")[..RECORD_BYTES].try_into().unwrap();
    let open = |id: &FileId, index, mut record: Record| {
        Opener::new(&keys).open(Some(id), index, &mut record).map(|()| text(&mut record)[..5].to_vec())
    };
    assert_eq!(open(&[2; 16], 0, good), Ok(b"hello".to_vec()));
    assert_eq!(open(&[2; 16], 1, good), Err(NotOpened), "another place");
    assert_eq!(open(&[9; 16], 0, good), Err(NotOpened), "another file");
    for at in 0..RECORD_BYTES {
        let mut bad = good;
        bad[at] ^= 1;
        assert_eq!(open(&[2; 16], 0, bad), Err(NotOpened), "{at}");
    }
    let other = BucketKeys::new(&[2; 32]);
    assert_eq!(Opener::new(&other).open(None, 0, &mut good.clone()), Err(NotOpened), "another bucket");
    assert_eq!(open(&[2; 16], 7, [0; RECORD_BYTES]), Ok(vec![0; 5]), "a hole");
}

#[test]
fn records_of_a_write_have_nonces_that_count_up_and_carry() {
    let (keys, mut nonce) = (keys(), [0xff; 24]);
    nonce[12] = 0;
    let mut sealer = Sealer::new(&keys, nonce);
    let mut records = [[0; RECORD_BYTES]; 2];
    for (index, record) in (0..).zip(&mut records) {
        text(record).fill(7);
        sealer.seal(&[2; 16], index, record);
    }
    assert_eq!(records[0][16..40], nonce);
    assert_eq!(records[1][28..40], [1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0]);
    let mut opener = Opener::new(&keys);
    for (index, record) in (0..).zip(&mut records) {
        opener.open(Some(&[2; 16]), index, record).unwrap();
        assert_eq!(text(record), [7; TEXT_BYTES]);
    }
}

#[test]
fn names_of_any_length_are_stored_and_found_again() {
    let keys = keys();
    for length in 1..=255 {
        let name = vec![b'x'; length];
        let opened = match keys.seal_name(&name) {
            SealedName::Short(stored) => {
                assert!(stored.len() <= 255 && length <= 160 && !stored.contains(['.', '~']), "{stored}");
                keys.open_name(stored.as_bytes())
            }
            SealedName::Long { carrier, rest } => {
                assert!(is_carrier(carrier.as_bytes()) && length > 160 && rest.len() <= 255);
                assert_eq!(keys.open_name(carrier.as_bytes()), Err(NotOpened));
                assert_eq!(keys.open_name(rest.as_bytes()), Err(NotOpened));
                keys.open_long_name(carrier.as_bytes(), rest.as_bytes())
            }
        };
        assert_eq!(opened, Ok(name));
    }
    let sealed = keys.seal_text(b"a", Label::Target);
    assert_eq!(keys.open_name(sealed.as_bytes()), Err(NotOpened), "a target is not a name");
    for other in ["wizefs.key", ".wizefs-put-1", "", "AAAA"] {
        assert_eq!(keys.open_name(other.as_bytes()), Err(NotOpened));
    }
    let path = BucketPath::new(format!("a/{}/b", "y".repeat(200))).unwrap();
    let stored = keys.stored_path(&path).unwrap();
    assert_eq!((stored.components().count(), keys.opened_path(&stored)), (4, path));
    assert_eq!(keys.opened_path(&BucketPath::new("wizefs.key").unwrap()).as_bytes(), b"wizefs.key");
}

#[test]
fn a_value_may_end_with_zeros_and_belongs_to_its_attribute() {
    let keys = keys();
    let stored = keys.seal_value(b"a", b"1\0\0");
    assert_eq!(keys.open_value(b"a", &stored), Ok(b"1\0\0".to_vec()));
    assert_eq!(keys.open_value(b"b", &stored), Err(NotOpened));
}

/// Whatever pieces the file comes in.
#[test]
fn a_commitment_is_to_the_content_alone() {
    let keys = std::sync::Arc::new(keys());
    let commit = |stored: &[u8], piece: usize| {
        let mut opening = Opening::new(std::sync::Arc::clone(&keys));
        stored.chunks(piece).for_each(|piece| opening.update(piece));
        opening.finish(&[5; 32])
    };
    let to = |content: &[u8]| Some(keys.commitment(&[5; 32], &Sha256::digest(content).into()));
    let content: Vec<u8> = (0..9_000_u32).map(|at| (at % 251) as u8).collect();
    let mut file = Vec::new();
    let mut sealer = Sealer::new(&keys, [6; 24]);
    for (index, part) in (0..).zip(content.chunks(TEXT_BYTES)) {
        let mut record = [0; RECORD_BYTES];
        text(&mut record)[..part.len()].copy_from_slice(part);
        sealer.seal(&[2; 16], index, &mut record);
        file.extend_from_slice(&record);
    }
    file.resize(stored_size(9_000) as usize, 0);
    for piece in [1, 7, 4096, 5000, 1 << 20] {
        assert_eq!(commit(&file, piece), to(&content), "{piece}");
    }
    assert_eq!(commit(&[], 1), to(&[]));
    assert_eq!(commit(b"wizekey\0...", 4), to(b"wizekey\0..."), "the key file is what it is");
    assert_eq!(commit(b"something", 4), None);
    file[5000] ^= 1;
    assert_eq!(commit(&file, 4096), None);
}
