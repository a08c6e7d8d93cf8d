//! Names that do not declare their encoding, in many languages and code pages.

use super::handmade::{Member, archive};
use super::shown::{read, walk};
use encoding_rs::Encoding;
use oem_cp::code_table::ENCODING_TABLE_CP_MAP;
use std::fs::File;
use wizefs_zip::Kind;

/// Numbers of systems in archives.
const DOS: u8 = 0;
const UNIX: u8 = 3;

/// Names in one language and one encoding.
struct Case {
    language: &'static str,
    encoding: &'static str,
    host: u8,
    names: Vec<(&'static str, Vec<u8>)>,
}

/// Encode a name. `None` if the encoding lacks a character.
fn encoded(name: &str, encoding: &str) -> Option<Vec<u8>> {
    if let Some(number) = encoding.strip_prefix("cp") {
        return oem_cp::encode_string_checked(name, ENCODING_TABLE_CP_MAP[&number.parse().unwrap()]);
    }
    let (bytes, _, is_lacking) = Encoding::for_label(encoding.as_bytes()).unwrap().encode(name);
    (!is_lacking).then(|| bytes.into_owned())
}

fn cases() -> Vec<Case> {
    let mut cases = Vec::new();
    for part in include_str!("../data/names-of-the-world.txt").split("\n[").skip(1) {
        let (language, rest) = part.split_once("] ").unwrap();
        let (encodings, names) = rest.split_once('\n').unwrap();
        for encoding in encodings.split(' ') {
            let names = names.lines().filter(|name| !name.is_ascii());
            let names = names.filter_map(|name| Some((name, encoded(name, encoding)?))).collect();
            let is_unix = ["iso-", "koi8", "euc-jp"].iter().any(|begin| encoding.starts_with(begin));
            cases.push(Case { language, encoding, host: if is_unix { UNIX } else { DOS }, names });
        }
    }
    cases
}

/// How many of `names` are shown correctly in an archive that contains only them.
fn shown(names: &[(&str, Vec<u8>)], host: u8) -> usize {
    let member = |(_, raw): &(_, Vec<u8>)| Member { made_by: (host, 20), ..Member::new(&raw[..], "x") };
    let file = archive(&names.iter().map(member).collect::<Vec<_>>());
    let shown = walk(&read(File::open(file.path()).unwrap(), None).unwrap());
    names.iter().filter(|(name, _)| shown.get(*name).is_some_and(|attr| attr.kind == Kind::File)).count()
}

/// How many of 1,000 names are shown correctly, in archives with this many names each.
fn share(names_each: usize) -> usize {
    let (mut right, mut all) = (0, 0);
    for Case { language, encoding, host, names } in cases() {
        let here: usize = names.chunks(names_each).map(|names| shown(names, host)).sum();
        if here < names.len() {
            println!("{language}, {encoding}, {names_each} in an archive: {here} of {}", names.len());
        }
        (right, all) = (right + here, all + names.len());
    }
    println!("{names_each} names in an archive: {right} of {all}");
    right * 1000 / all
}

#[test]
fn names_are_read_in_the_code_page_that_all_of_them_suggest() {
    assert_eq!(share(usize::MAX), 1000);
    assert!(share(3) >= 996);
    assert!(share(1) >= 980);
}

#[test]
fn names_in_utf_8_are_taken_for_nothing_else() {
    for Case { language, names, .. } in cases() {
        let names: Vec<_> = names.iter().map(|(name, _)| (*name, name.as_bytes().to_vec())).collect();
        for host in [DOS, UNIX] {
            for name in &names {
                assert_eq!(shown(std::slice::from_ref(name), host), 1, "{language}: {}", name.0);
            }
            assert_eq!(shown(&names, host), names.len(), "{language}");
        }
    }
}
