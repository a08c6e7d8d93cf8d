//! What is written is read again, and no input makes a parser panic or accept another log.

use super::check;
use super::excerpt::{Line, Log, plan};
use super::names::{Namer, composed, is_name_of};
use super::table::{self, cells, row};
use super::times::{Dated, Times};
use super::{Format, Outcome, PROOF, Source};
use crate::proof_check::Trusted;
use proptest::prelude::*;
use std::collections::{BTreeSet, HashSet};
use wizefs_api::error::Kind;
use wizefs_ledger::{Hash, Policy};

/// RFC 6962, section 2.1.
fn root(first: u64, end: u64) -> Hash {
    if end - first == 1 {
        return Hash::leaf(&first.to_be_bytes());
    }
    let middle = first + (end - first).next_power_of_two() / 2;
    Hash::node(&root(first, middle), &root(middle, end))
}

fn name() -> impl Strategy<Value = Vec<u8>> {
    let pieces = [
        "a",
        "A",
        "é",
        "e\u{301}",
        "~",
        "~~1",
        ".",
        " ",
        "%",
        "\n",
        "con",
        ".txt",
        "\u{3000}",
        "ß",
        "SS",
        "._",
        "Thumbs.db",
    ];
    let piece =
        prop_oneof![prop::sample::select(pieces.to_vec()).prop_map(Vec::from), Just(vec![0xff]), Just(vec![b'%'; 84])];
    prop::collection::vec(piece, 1..4).prop_map(|pieces| pieces.concat())
}

#[test]
fn a_name_in_the_bag_belongs_to_its_own_path_only() {
    assert!(is_name_of("data/a~25/b~~12.txt", b"a%/b.txt"));
    for wrong in [
        "data/a~25/c.txt",
        "data/a%/b.txt",
        "data/a~25/c~~1.txt",
        "data/a~25/b~~.txt",
        "data/a~25/~~1.txt",
        "data/b.txt",
        "a~25/b.txt",
    ] {
        assert!(!is_name_of(wrong, b"a%/b.txt"), "{wrong}");
    }
}

#[test]
fn a_spreadsheet_gets_no_formula_and_no_number() {
    for (text, cell) in
        [("=1", "'=1"), (" =1", "' =1"), ("\t1", "\\x091"), ("1e5", "'1e5"), ("'", "''"), ("1st", "1st"), ("e", "e")]
    {
        assert_eq!(table::text(text.as_bytes()), cell);
    }
}

proptest! {
    #[test]
    fn an_excerpt_has_its_entries_and_the_root_at_each_size(
        entries in prop::collection::btree_set(0..200_u64, 0..20),
        sizes in prop::collection::btree_set(1..200_u64, 0..6),
    ) {
        let sizes: BTreeSet<u64> = sizes.into_iter().chain([200]).collect();
        let (mut log, mut shown, mut met) = (Log::default(), BTreeSet::new(), 0);
        for (index, skipped) in plan(&entries, &sizes) {
            let line = skipped.map_or(Line::Entry(index.to_be_bytes().into()), |count| Line::Skip(count, root(index, index + count)));
            match Line::parse(line.to_text().as_bytes()).unwrap() {
                Line::Skip(count, hash) => log.append(count, hash).unwrap(),
                Line::Date(_) | Line::Moved(_) => unreachable!(),
                Line::Entry(bytes) => {
                    shown.insert(log.size);
                    log.append(1, Hash::leaf(&bytes)).unwrap();
                }
            }
            prop_assert_eq!(log.root(), Some(root(0, log.size)));
            met += usize::from(sizes.contains(&log.size));
        }
        prop_assert_eq!((shown, met), (entries, sizes.len()));
    }

    #[test]
    fn a_line_has_one_spelling_and_a_skip_is_a_subtree(text in "(entry|skip) [0-9+]{0,21} ?(A{43}=|[A-Z=]{0,8})\r?\n", size: u8) {
        let Some(line) = Line::parse(text.as_bytes()) else { return Ok(()) };
        prop_assert_eq!(line.to_text(), text);
        let mut log = Log::default();
        (0..size).for_each(|_| log.append(1, Hash::ZERO).unwrap());
        if let Line::Skip(count, hash) = line {
            prop_assert_eq!(log.append(count, hash).is_ok(), count.count_ones() == 1 && u64::from(size) % count == 0);
        }
    }

    #[test]
    fn names_differ_on_every_system_and_lead_back_to_their_paths(paths in prop::collection::btree_set((name(), name()), 1..30)) {
        let (mut namer, mut seen) = (Namer::default(), HashSet::new());
        for (folder, file) in paths {
            let path = [folder, file].join(&b'/');
            let name = namer.name(&path);
            prop_assert!(is_name_of(&name, &path) && seen.insert(composed(&name).to_uppercase()), "{name}");
            let is_safe = |part: &str| part.len() <= 255 && !part.ends_with([' ', '.', '\u{3000}']) && !["con", "con.txt"].contains(&part);
            prop_assert!(name.split('/').all(is_safe) && !name.contains(['%', '\n']), "{name}");
        }
    }

    #[test]
    fn a_row_is_one_line_and_gives_its_cells_back(texts in prop::collection::vec(prop::collection::vec(prop::sample::select(b"a;,\"\n'\xff".to_vec()), 0..6), 1..5)) {
        let written: Vec<String> = texts.iter().map(|text| table::text(text)).collect();
        let line = row(Format::Second, &written.iter().map(String::as_str).collect::<Vec<_>>());
        prop_assert_eq!((line.lines().count(), cells(&line)), (1, written));
    }

    #[test]
    fn an_entry_gets_the_earliest_statement_that_has_it(said in prop::collection::vec((1..9_u64, 1..9_u64), 0..6), index in 0..9_u64) {
        let times = Times::new(said.iter().map(|&(size, second)| Dated { second, name: "a".into(), size }));
        let earliest = said.iter().filter(|(size, _)| *size > index).map(|(_, second)| *second).min();
        prop_assert_eq!(times.of(index).map(|one| one.second), earliest);
    }

    #[test]
    fn arbitrary_bytes_are_no_package(bytes in prop::collection::vec(any::<u8>(), 0..200)) {
        let folder = tempfile::tempdir().unwrap();
        std::fs::write(folder.path().join(PROOF), bytes).unwrap();
        for path in [folder.path().to_owned(), folder.path().join(PROOF)] {
            let source = Source::open(&path, &|| unreachable!());
            match source.and_then(|source| check(&source, &Trusted::new(Policy::default()), &|_| ())) {
                Ok(outcome) => prop_assert!(matches!(outcome, Outcome::Invalid(_))),
                Err(error) => prop_assert_eq!(error.kind, Kind::Damaged),
            }
        }
    }
}
