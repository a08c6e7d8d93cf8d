//! Which document a file belongs to, by the ways in which programs save.

use super::*;

pub(super) const SECOND: u64 = 1_000_000;
pub(super) const HOUR: u64 = 3600 * SECOND;
/// In September 2020.
pub(super) const START: u64 = 1_600_000_000 * SECOND;

/// Make these changes, a millisecond apart. The index follows after each one if `is_watched`.
pub(super) fn change_at(fixture: &mut Fixture, time_us: u64, ops: Vec<FileOp>, is_watched: bool) -> Vec<u64> {
    let mut txids = Vec::new();
    for (mut op, time_us) in ops.into_iter().zip((time_us..).step_by(1000)) {
        if let FileOp::Put(put) = &mut op {
            // A file is recorded a little after it was written.
            put.mtime_ns = ((time_us - 1500) * 1000).try_into().unwrap();
        }
        let drafts = fixture.drafts(vec![op]).into_iter().map(|draft| Draft { time_us, ..draft }).collect();
        txids.extend(fixture.ledger.submit(&options().wallet, drafts, &[]).unwrap());
        if is_watched {
            fixture.seal();
            past_of(&fixture.ledger, &fixture.bucket);
        }
    }
    fixture.seal();
    txids.iter().map(|txid| index_of(&fixture.ledger, txid)).collect()
}

/// The events of the document at a path, oldest first and without temporary ones. Each step comes an hour after the one before.
#[track_caller]
fn life_of(name: &str, steps: &[Vec<FileOp>]) -> Vec<EventKind> {
    let [late, watched] = [false, true].map(|is_watched| {
        let mut fixture = Fixture::new();
        for (ops, hour) in steps.iter().zip(0..) {
            change_at(&mut fixture, START + hour * HOUR, ops.clone(), is_watched);
        }

        let (ledger, past) = (&fixture.ledger, past_of(&fixture.ledger, &fixture.bucket));
        let document = past.document(ledger, past.end(), &path(name)).unwrap().unwrap();
        assert_eq!(past.document_path(ledger, past.end(), document).unwrap(), Some(path(name)));
        let events = past.events(ledger, document, past.end(), usize::MAX).unwrap();
        events.iter().rev().map(|event| event.kind).filter(|kind| *kind != EventKind::Temporary).collect::<Vec<_>>()
    });
    assert_eq!(late, watched, "the answer depends on when the index was built");
    late
}

#[test]
fn each_way_of_saving_is_one_save_of_the_same_document() {
    use EventKind::{Created, Moved, Saved};
    let ways = [
        ("in place", vec![put("doc", 2)]),
        ("LibreOffice, rsync", vec![put("new", 2), rename("new", "doc")]),
        ("Word", vec![put("new", 2), rename("doc", "old"), rename("new", "doc"), remove("old")]),
        ("vim", vec![rename("doc", "old"), put("doc", 2), remove("old")]),
        ("vim, whose put is recorded last", vec![rename("doc", "old"), remove("old"), put("doc", 2)]),
    ];
    for (program, save) in ways {
        let steps = [vec![put("doc", 1)], save.clone(), save, vec![rename("doc", "final")]];
        let life = life_of("final", &steps);
        assert_eq!((&life[..2], life.len(), life[3]), (&[Created, Saved][..], 4, Moved), "{program}: {life:?}");
    }
}

#[test]
fn a_name_does_not_join_two_documents() {
    use EventKind::{Created, Moved};
    let first = || vec![put("doc", 1), put("other", 2)];
    assert_eq!(life_of("doc", &[first(), vec![rename("other", "doc")]]), [Created, Moved]);
    assert_eq!(life_of("doc", &[first(), vec![remove("doc")], vec![put("doc", 3)]]), [Created]);

    let downloads = [first(), vec![rename("doc", "filed"), put("doc", 3)]];
    assert_eq!((life_of("doc", &downloads), life_of("filed", &downloads)), (vec![Created], vec![Created, Moved]));
}

#[test]
fn a_new_file_that_is_moved_over_a_document_and_back_is_its_own() {
    let mistake = vec![put("scan", 2), rename("scan", "doc"), rename("doc", "scan")];
    assert_eq!(
        life_of("scan", &[vec![put("doc", 1)], mistake]),
        [EventKind::Created, EventKind::Moved, EventKind::Moved]
    );
}

#[test]
fn a_document_comes_back_with_its_content_also_in_a_new_folder() {
    use EventKind::{Created, Removed};
    let made = || vec![mkdir("d", 0o755), put("d/doc", 1)];
    let steps = [made(), vec![remove("d/doc"), FileOp::Rmdir { path: path("d") }], made()];
    assert_eq!(life_of("d/doc", &steps), [Created, Removed, Created]);
}

#[test]
fn a_move_from_another_folder_is_a_save_only_as_rsync_makes_it() {
    use EventKind::{Created, Moved, Saved};
    let life = |from: &str| life_of("a/doc", &[vec![put("a/doc", 1)], vec![put(from, 2), rename(from, "a/doc")]]);
    assert_eq!(
        [life("b/doc"), life("b/doc.tmp"), life("a/tmp/doc")],
        [[Created, Moved], [Created, Saved], [Created, Saved]]
    );

    let trashed =
        vec![mkdir("t", 0o700), rename("a/doc", "t/doc"), remove("t/doc"), put("b/doc", 1), rename("b/doc", "t/doc")];
    assert_eq!(life_of("t/doc", &[vec![put("a/doc", 1)], trashed]), [Created, Moved]);
}

#[test]
fn a_folder_that_is_moved_back_file_by_file_keeps_its_deleted_files() {
    let place_of_deleted = |last_steps: Vec<FileOp>| {
        let mut fixture = Fixture::new();
        let first = vec![put("b/sub/kept", 1), put("b/other", 2), put("b/gone", 3), remove("b/gone"), rename("b", "c")];
        let removal = change_at(&mut fixture, START, first, false)[3];
        let rmdirs = ["c/sub", "c"].map(|name| FileOp::Rmdir { path: path(name) }).to_vec();
        let made = vec![mkdir("b", 0o755), mkdir("b/sub", 0o755), rename("c/sub/kept", "b/sub/kept")];
        change_at(&mut fixture, START + HOUR, [made, last_steps, rmdirs].concat(), false);

        let (ledger, past) = (&fixture.ledger, past_of(&fixture.ledger, &fixture.bucket));
        let event = past.events_at(ledger, removal).unwrap().remove(0);
        past.path(ledger, past.end(), &event.directory, &event.name).unwrap().unwrap()
    };
    assert_eq!(place_of_deleted(vec![rename("c/other", "elsewhere")]), path("b/gone"));
    assert_eq!(place_of_deleted(vec![remove("c/other")]), path("c/gone"));
}

#[test]
fn only_documents_that_are_gone_count_as_removed() {
    let mut fixture = Fixture::new();
    change_at(&mut fixture, START, ["word", "git", "back", "gone"].map(|name| put(name, 1)).to_vec(), false);
    let word = vec![put("new", 2), rename("word", "old"), rename("new", "word"), remove("old")];
    let others = vec![remove("git"), put("git", 2), remove("back"), remove("gone")];
    change_at(&mut fixture, START + HOUR, [word, others].concat(), false);
    change_at(&mut fixture, START + 2 * HOUR, vec![put("back", 1)], false);

    let mut removed = Vec::new();
    let visit = &mut |event: Event| {
        removed.push(String::from_utf8(event.name).unwrap());
        ControlFlow::Continue(())
    };
    past_of(&fixture.ledger, &fixture.bucket).visit_removals(&fixture.ledger, visit).unwrap();
    assert_eq!(removed, ["gone"]);
}

#[test]
fn the_index_knows_the_puts_of_a_hash_and_the_directories_that_have_not_changed() {
    let mut fixture = Fixture::new();
    let first = change_at(&mut fixture, START, vec![put("a/b/f", 0x11), put("c/f", 0x12), put("g", 0x11)], true);
    let before = past_of(&fixture.ledger, &fixture.bucket).end();
    change_at(&mut fixture, START + HOUR, vec![put("a/b/f", 3)], true);

    let (ledger, past) = (&fixture.ledger, past_of(&fixture.ledger, &fixture.bucket));
    let puts = |hex: &str| Vec::from_iter(past.puts_with_hash(ledger, hex).unwrap());
    assert_eq!((puts(&"11".repeat(32)), puts("1"), puts("13")), (vec![first[0], first[2]], first, vec![]));

    let has_changed = |name| {
        let directory = past.entry(ledger, before, &path(name)).unwrap().unwrap().directory_id().unwrap();
        past.may_have_changed(ledger, &directory, before..past.end()).unwrap()
    };
    assert_eq!(["a", "a/b", "c"].map(has_changed), [true, true, false]);
}
