//! Members and names in archives of other programs. They are shown as in other tools.

use crate::handmade::{Member, archive};
use crate::shown::{content, read, walk};
use std::fs::File;
use std::io::Write;
use wizefs_zip::Kind;

/// Check the names, permission bits and contents that are shown. A directory has no content.
#[track_caller]
fn check(members: &[Member], expect: &[(&str, u16, Option<&str>)]) {
    let fs = read(File::open(archive(members).path()).unwrap(), None).unwrap();
    let shown = walk(&fs);
    let found: Vec<_> = shown
        .iter()
        .map(|(path, attr)| {
            let is_directory = attr.kind == Kind::Directory;
            let text = (!is_directory).then(|| String::from_utf8(content(&fs, attr).unwrap()).unwrap());
            (path.as_str(), attr.mode, text)
        })
        .collect();
    let expect: Vec<_> = expect.iter().map(|(path, mode, text)| (*path, *mode, text.map(str::to_owned))).collect();
    assert_eq!(found, expect);
}

fn on_windows(name: &[u8], content: &str) -> Member {
    Member { made_by: (0, 20), ..Member::new(name, content) }
}

#[test]
fn half_a_character_separates_nothing() {
    let japanese = |name: &str| encoding_rs::SHIFT_JIS.encode(name).0.into_owned();
    // The second byte of 表 is the same as a backslash, and that of ポ is the same as `|`.
    let names = [japanese("一覧表"), japanese("写真\\表示ソフト\\レポート.txt")];
    let members = names.map(|name| on_windows(&name, "x"));
    let x = Some("x");
    let folders = [("写真", 0o755, None), ("写真/表示ソフト", 0o755, None), ("写真/表示ソフト/レポート.txt", 0o644, x)];
    check(&members, &[&[("一覧表", 0o644, x)][..], &folders].concat());
}

#[test]
fn of_two_members_with_one_name_the_last_one_has_it() {
    let members = ["first", "second", "third"].map(|text| Member::new("settings.json", text));
    let expect = [
        ("settings (1).json", 0o644, Some("first")),
        ("settings (2).json", 0o644, Some("second")),
        ("settings.json", 0o644, Some("third")),
    ];
    check(&members, &expect);
}

#[test]
fn attributes_that_no_file_has_hide_nothing() {
    let with = |name: &str, content: &str, mode: u32| Member { attributes: mode << 16, ..Member::new(name, content) };
    check(
        &[
            with("all bits", "", 0o177777),
            with("directory", "text", 0o040755),
            with("long link", &"x".repeat(5000), 0o120777),
            with("pipe", "", 0o010600),
            with("true directory", "", 0o040700),
            with("true link", "pipe", 0o120777),
            Member { attributes: 0x10, ..on_windows(b"windows directory", "text") },
        ],
        &[
            ("all bits", 0o644, Some("")),
            ("directory", 0o755, Some("text")),
            ("long link", 0o777, Some(&"x".repeat(5000))),
            ("pipe", 0o600, Some("")),
            ("true directory", 0o700, None),
            ("true link", 0o777, Some("pipe")),
            ("windows directory", 0o644, Some("text")),
        ],
    );
}

#[test]
fn a_name_in_a_field_of_the_directory_alone_is_shown() {
    let mut field = vec![1];
    field.extend_from_slice(&crc32fast::hash(b"\x81").to_le_bytes());
    field.extend_from_slice("ü".as_bytes());
    let extra = [&b"\x75\x70"[..], &(field.len() as u16).to_le_bytes(), &field].concat();
    check(&[Member { extra, ..on_windows(b"\x81", "x") }], &[("ü", 0o644, Some("x"))]);
}

#[test]
fn archives_of_the_finder_beyond_4_gib_are_whole() {
    let finders = |name: &str, content: &str, zeros: u64| Member {
        made_by: (3, 21),
        attributes: 0o100644 << 16,
        zeros,
        ..Member::new(name, content)
    };
    let mut members = vec![finders("first", "1", 0), finders("huge", "begin", (5 << 30) - 5)];
    members.extend((0..3).map(|number| finders(&format!("large {number}"), &number.to_string(), 3 << 30)));
    // The archive contains only the low bits of its number of members, too.
    members.extend((0..70_000).map(|number| finders(&format!("many/{number}"), &number.to_string(), 0)));
    members.push(finders("last", "9", 0));
    let file = archive(&members);
    let fs = read(File::open(file.path()).unwrap(), None).unwrap();
    let shown = walk(&fs);
    let sizes = ["huge", "large 0", "large 2", "last"].map(|name| shown[name].size);
    assert_eq!(sizes, [5 << 30, (3 << 30) + 1, (3 << 30) + 1, 1]);
    for (name, text) in [("first", "1"), ("last", "9"), ("many/0", "0"), ("many/69999", "69999")] {
        assert_eq!(content(&fs, &shown[name]).unwrap(), text.as_bytes(), "{name}");
    }
    let mut begin = [0; 7];
    fs.read(&fs.member(shown["large 2"].number).unwrap(), 0, &mut begin).unwrap();
    assert_eq!(&begin, b"2\0\0\0\0\0\0");
}

/// Check an archive of the Finder that contains `text` and then `zeros` MiB of zeros. Its size field has only the low bits.
#[track_caller]
fn check_size(text: &[u8], zeros: u64) {
    let mut packer = flate2::write::DeflateEncoder::new(Vec::new(), flate2::Compression::fast());
    let mut crc = crc32fast::Hasher::new();
    for part in std::iter::once(text).chain((0..zeros).map(|_| &[0; 1 << 20][..])) {
        packer.write_all(part).unwrap();
        crc.update(part);
    }
    let size = text.len() as u64 + (zeros << 20);
    let packed = Some((8, size, crc.finalize()));
    let member = Member { made_by: (3, 21), packed, ..Member::new("image", packer.finish().unwrap()) };
    let file = archive(&[member]);
    let fs = read(File::open(file.path()).unwrap(), None).unwrap();
    assert_eq!(walk(&fs)["image"].size, size);
}

#[test]
#[ignore = "long"]
fn campaign_a_size_beyond_4_gib_that_the_finder_cut_is_found_again() {
    check_size(b"", 4500);
    // The beginning is compressed less well than the rest.
    let mut state = 1_u32;
    let noise = std::iter::repeat_with(|| {
        state = state.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
        (state >> 24) as u8
    });
    check_size(&noise.take(200_000).collect::<Vec<u8>>(), 4500);
}
