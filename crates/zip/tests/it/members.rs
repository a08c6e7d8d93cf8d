//! What an archive shows, and what can be read from it. `tests/data/make.sh` describes how the archives there were made.

use crate::shown::{content, open, read, walk};
use std::fs::File;
use std::io::Write;
use std::path::Path;
use wizefs_zip::{Kind, ZipError};

fn text() -> Vec<u8> {
    (0..2000).flat_map(|i| format!("{i} squared is {}\n", i * i).into_bytes()).collect()
}

/// Path, permission bits and content of everything that is shown. The content is `None` for a directory, and otherwise the text
/// or the error.
fn check(name: &str, expect: &[(&str, u16, Option<&str>)]) {
    let fs = open(name, None);
    let shown = walk(&fs);
    let found: Vec<(&str, u16, Option<String>)> = shown
        .iter()
        .map(|(path, attr)| {
            let text = match content(&fs, attr) {
                _ if attr.kind == Kind::Directory => None,
                Ok(bytes) => Some(String::from_utf8(bytes).unwrap()),
                Err(error) => Some(format!("{:?}", error.errno())),
            };
            (path.as_str(), attr.mode, text)
        })
        .collect();
    let expect: Vec<_> = expect.iter().map(|(path, mode, text)| (*path, *mode, text.map(str::to_owned))).collect();
    assert_eq!(found, expect, "{name}");
}

#[test]
fn members_have_the_names_modes_and_contents_they_were_packed_with() {
    let tree = [
        ("dir", 0o755, None),
        ("dir/deep", 0o700, None),
        ("dir/deep/file", 0o644, Some("deep\n")),
        ("dir/run.sh", 0o751, Some("#!/bin/sh\necho run\n")),
        ("empty", 0o755, None),
        ("hello.txt", 0o644, Some("hello\n")),
        ("link", 0o777, Some("dir/run.sh")),
    ];
    check("infozip.zip", &tree);
    check("infozip-extra.zip", &tree);
    check("zip64.zip", &[("tree", 0o755, None), ("tree/hello.txt", 0o644, Some("hello\n"))]);
    // Its sizes are in a data descriptor.
    check("stream.zip", &[("-", 0o600, Some("hello\n"))]);
    check("empty.zip", &[]);
    check("prefix.zip", &[("file", 0o644, Some("x"))]);
    check("comment.zip", &[("file", 0o644, Some("x"))]);
    let shown = [
        ("dosdir", 0o755, None),
        ("file", 0o640, Some("x")),
        ("pipe", 0o644, Some("")),
        ("readonly", 0o444, Some("x")),
    ];
    check("special.zip", &shown);
}

#[test]
fn times_come_from_the_best_field_there_is() {
    for name in ["infozip.zip", "infozip-extra.zip"] {
        let shown = walk(&open(name, None));
        // This is 2020-02-29T12:34:56Z, in DOS time as well as in seconds since 1970.
        assert_eq!(shown["hello.txt"].mtime_ns, 1_582_979_696_000_000_000, "{name}");
    }
}

#[test]
fn names_are_read_in_the_encoding_they_were_written_in() {
    let x = Some("x");
    check(
        "cp437.zip",
        &[("back", 0o755, None), ("back/slash", 0o644, x), ("back\\slash", 0o644, x), ("café", 0o644, x)],
    );
    check("cp866.zip", &[("Документы и фотографии.txt", 0o644, x), ("Прошлогодний отчёт о работе.txt", 0o644, x)]);
    check("unicode-path.zip", &[("ü", 0o644, x)]);
}

#[test]
fn every_method_gives_the_same_content() {
    for name in ["seven-Deflate.zip", "seven-Deflate64.zip", "seven-BZip2.zip"] {
        let fs = open(name, None);
        assert_eq!(content(&fs, &walk(&fs)["text"]).unwrap(), text(), "{name}");
    }
    let fs = open("lzma.zip", None);
    let error = content(&fs, &walk(&fs)["text"]).unwrap_err();
    assert_eq!(error.errno(), rustix::io::Errno::OPNOTSUPP);
    assert!(error.to_string().contains("method 14"), "{error}");
}

#[test]
fn encrypted_members_need_the_right_passphrase() {
    for (archive, member) in [
        ("aes256.zip", "text"),
        ("aes128.zip", "tree/hello.txt"),
        ("zipcrypto.zip", "text"),
        ("zipcrypto-stream.zip", "-"),
    ] {
        let fs = open(archive, Some("secret"));
        fs.check_passphrase().unwrap();
        let expect = if member == "text" { text() } else { b"hello\n".to_vec() };
        assert_eq!(content(&fs, &walk(&fs)[member]).unwrap(), expect, "{archive}");
        for wrong in [None, Some("Secret")] {
            let fs = open(archive, wrong);
            assert!(matches!(fs.check_passphrase(), Err(ZipError::Passphrase(_))), "{archive} {wrong:?}");
            let error = content(&fs, &walk(&fs)[member]).unwrap_err();
            assert_eq!(error.errno(), rustix::io::Errno::ACCESS, "{archive} {wrong:?}");
        }
    }
}

#[test]
fn a_wrong_passphrase_that_passes_the_check_byte_is_still_refused() {
    for (archive, member) in [("zipcrypto.zip", "text"), ("zipcrypto-stream.zip", "-")] {
        let mut attempts = (0..10_000).map(|number| open(archive, Some(&number.to_string())));
        let fs = attempts.find(|fs| fs.check_passphrase().is_ok()).unwrap();

        let error = content(&fs, &walk(&fs)[member]).unwrap_err();
        assert_eq!(error.errno(), rustix::io::Errno::ACCESS, "{archive}: {error}");
    }
}

/// Text of `bytes` bytes, which deflate reduces to about a third.
fn prose(bytes: usize) -> Vec<u8> {
    let mut state = 1_u64;
    let mut text = Vec::with_capacity(bytes + 16);
    while text.len() < bytes {
        state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        write!(text, "{} ", state >> 40).unwrap();
    }
    text.truncate(bytes);
    text
}

/// Create an archive from members: name, method, content and compressed bytes. Method 99 gets its extra field.
fn archive_of(members: &[(&str, u16, &[u8], Vec<u8>)]) -> tempfile::NamedTempFile {
    let (mut archive, mut directory) = (Vec::new(), Vec::new());
    for (name, method, content, packed) in members {
        let aes = *method == 99;
        // AE-1 with a key of 32 bytes, and deflate as the actual method.
        let extra: &[u8] = if aes { &[1, 0x99, 7, 0, 1, 0, b'A', b'E', 3, 8, 0] } else { &[] };
        let mut head = Vec::new();
        for field in [20, u16::from(aes), *method, 0, 0x5A21] {
            head.extend_from_slice(&field.to_le_bytes());
        }
        for field in [crc32fast::hash(content), packed.len() as u32, content.len() as u32] {
            head.extend_from_slice(&field.to_le_bytes());
        }
        head.extend_from_slice(&(name.len() as u16).to_le_bytes());
        head.extend_from_slice(&(extra.len() as u16).to_le_bytes());
        directory.extend_from_slice(b"PK\x01\x02\x14\x03");
        directory.extend_from_slice(&head);
        directory.extend_from_slice(&[0; 10]);
        directory.extend_from_slice(&(archive.len() as u32).to_le_bytes());
        directory.extend_from_slice(&[name.as_bytes(), extra].concat());
        archive.extend_from_slice(b"PK\x03\x04");
        archive.extend_from_slice(&[&head, name.as_bytes(), extra, packed].concat());
    }
    let (count, at) = ((members.len() as u16).to_le_bytes(), (archive.len() as u32).to_le_bytes());
    archive.extend_from_slice(&directory);
    archive.extend_from_slice(&[&b"PK\x05\x06\0\0\0\0"[..], &count, &count].concat());
    archive.extend_from_slice(&[&(directory.len() as u32).to_le_bytes()[..], &at, &[0, 0]].concat());
    let mut file = tempfile::NamedTempFile::new().unwrap();
    file.write_all(&archive).unwrap();
    file
}

/// Encrypt as WinZip does: salt, check, AES-256 in counter mode, authentication code.
fn encrypted(packed: &[u8], passphrase: &str) -> Vec<u8> {
    use ctr::cipher::{KeyIvInit, StreamCipher};
    use hmac::{KeyInit, Mac};
    let salt = [7; 16];
    let mut keys = [0; 66];
    pbkdf2::pbkdf2_hmac::<sha1::Sha1>(passphrase.as_bytes(), &salt, 1000, &mut keys);
    let mut bytes = packed.to_vec();
    let counter = [1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0];
    ctr::Ctr128LE::<aes::Aes256>::new_from_slices(&keys[..32], &counter).unwrap().apply_keystream(&mut bytes);
    let mut code = hmac::Hmac::<sha1::Sha1>::new_from_slice(&keys[32..64]).unwrap();
    code.update(&bytes);
    [&salt[..], &keys[64..], &bytes, &code.finalize().into_bytes()[..10]].concat()
}

/// Read `member` at many positions in random order, with two readers.
fn check_places(file: &Path, passphrase: Option<&str>, member: &str, expect: &[u8]) {
    let fs = read(File::open(file).unwrap(), passphrase).unwrap();
    let shown = walk(&fs)[member];
    let members = [fs.member(shown.number).unwrap(), fs.member(shown.number).unwrap()];
    let mut state = crate::seed::seed();
    for round in 0..60 {
        state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        let at = (state >> 33) as usize % (expect.len() + 10);
        let mut part = vec![0; 1 + (state >> 20) as usize % 300_000];
        let read = fs.read(&members[round % 2], at as u64, &mut part).unwrap();
        let end = expect.len().min(at + part.len());
        assert_eq!(part[..read], expect[at.min(end)..end], "{member} at {at}");
    }
    let whole = content(&fs, &shown).unwrap();
    assert!(whole == expect, "{member} in order");
}

#[test]
fn a_member_is_read_from_any_place() {
    let text = prose(9_000_000);
    let deflated = miniz_oxide::deflate::compress_to_vec(&text, 4);
    let mut bzip2 = bzip2::write::BzEncoder::new(Vec::new(), bzip2::Compression::fast());
    bzip2.write_all(&text).unwrap();
    let members = [
        ("aes", 99, &text[..], encrypted(&deflated, "secret")),
        ("stored", 0, &text, text.clone()),
        ("zstd", 93, &text, zstd::encode_all(&text[..], 1).unwrap()),
        ("bzip2", 12, &text, bzip2.finish().unwrap()),
        ("deflated", 8, &text, deflated),
    ];
    let archive = archive_of(&members);
    for (name, ..) in members {
        check_places(archive.path(), Some("secret"), name, &text);
    }
}

#[test]
fn a_damaged_byte_of_a_member_that_is_not_packed_is_an_error() {
    for size in [1000, 300_000, 2_000_000] {
        let text = prose(size);
        let mut damaged = text.clone();
        damaged[size / 3] ^= 1;
        let archive = archive_of(&[("good", 0, &text, text.clone()), ("bad", 0, &text, damaged)]);
        let fs = read(File::open(archive.path()).unwrap(), None).unwrap();
        let shown = walk(&fs);
        assert!(content(&fs, &shown["good"]).unwrap() == text, "{size}");
        check_places(archive.path(), None, "good", &text);
        assert_eq!(content(&fs, &shown["bad"]).unwrap_err().errno(), rustix::io::Errno::IO, "{size}");
        // The kernel reads ahead with several threads, so parts can arrive in any order.
        let fs = read(File::open(archive.path()).unwrap(), None).unwrap();
        let bad = fs.member(shown["bad"].number).unwrap();
        let last = size / 2 / 1000 * 1000;
        let parts = (0..size).step_by(1000).rev().filter(|at| *at != last);
        let mut part = [0; 1000];
        let told = parts.filter(|at| fs.read(&bad, *at as u64, &mut part).is_err()).count();
        assert!(told == 0 || size < 200_000, "{size}: a part is as good as another until all were read");
        assert!(fs.read(&bad, last as u64, &mut part).is_err(), "{size}");
        assert!(fs.read(&bad, 0, &mut part).is_err(), "{size}");
    }
}
