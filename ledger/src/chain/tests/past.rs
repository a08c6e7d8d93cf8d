//! The past of a bucket: what it answers, and how its index is built and dropped.

use std::collections::BTreeMap;

use super::merged::{Cluster, create_as, nodes, open, state, wallet};
use super::rotations::rotate;
use super::rules::merge_only;
use super::*;
use crate::state::Entry;
use crate::transaction::FIRST_RULES;

mod clocks;
mod documents;
mod model;

type Tree = BTreeMap<TreePath, Entry>;

fn past_of(ledger: &Ledger, bucket: &BucketId) -> Past {
    ledger.past(bucket, &mut |_| ControlFlow::Continue(())).unwrap().unwrap()
}

fn tree_at(ledger: &Ledger, past: &Past, end: u64) -> Tree {
    let mut tree = Tree::new();
    let mut visit = |path: &TreePath, entry: &Entry| {
        assert_eq!(tree.insert(path.clone(), entry.clone()), None);
        ControlFlow::Continue(())
    };
    past.walk(ledger, end, &TreePath::root(), &mut visit).unwrap();
    tree
}

fn present(ledger: &Ledger, bucket: &BucketId) -> Tree {
    let mut tree = Tree::new();
    let mut visit = |path: &TreePath, entry: &Entry| {
        tree.insert(path.clone(), entry.clone());
        ControlFlow::Continue(())
    };
    ledger.entries(bucket, &mut visit).unwrap();
    tree
}

fn replaced_from(ledger: &Ledger, past: &Past, from: u64) -> Vec<Replaced> {
    let mut all = Vec::new();
    let mut visit = |replaced: &Replaced| {
        all.push(replaced.clone());
        ControlFlow::Continue(())
    };
    past.replaced(ledger, from, &mut visit).unwrap();
    all
}

fn index_of(ledger: &Ledger, txid: &TxId) -> u64 {
    ledger.transaction(txid).unwrap().unwrap().index.unwrap()
}

/// A put of a file that is still open.
fn size_only(text: &str, size: u8) -> FileOp {
    let FileOp::Put(hashed) = put(text, size) else { panic!("a put") };
    let content = Content::File { size: size.into(), hashes: None, is_sealed: false };
    FileOp::Put(Put { content, evidence: Evidence::OpenWriters, ..hashed })
}

/// A bucket with these final operations, and their transactions.
fn sealed(ops: Vec<FileOp>) -> (Fixture, Vec<TxId>) {
    let mut fixture = Fixture::new();
    let txids = fixture.submit(ops);
    fixture.seal();
    (fixture, txids)
}

fn past_rows(rows: &Rows) -> Vec<(Vec<u8>, Vec<u8>)> {
    let own = rows.0.iter().filter(|((column, key), _)| *column == Column::Local && key.starts_with(b"past"));
    own.map(|((_, key), value)| (key.clone(), value.clone())).collect()
}

fn past_holds(rows: &Rows, secret: &[u8]) -> bool {
    let holds = |bytes: &[u8]| bytes.windows(secret.len()).any(|at| at == secret);
    past_rows(rows).iter().any(|(key, value)| holds(key) || holds(value))
}

/// The rows of `chain` with the past of `other`.
fn with_past_of(mut chain: Rows, other: &Rows) -> Rows {
    chain.0.extend(past_rows(other).into_iter().map(|(key, value)| ((Column::Local, key), value)));
    chain
}

#[test]
fn times_lead_to_positions_also_when_the_clock_went_back() {
    let mut fixture = Fixture::new();
    let mut drafts = fixture.drafts(vec![mkdir("", 0o700), put("a", 1), put("a", 2), mkdir("", 0o755)]);
    drafts.iter_mut().zip([10, 30, 30, 20]).for_each(|(draft, time_us)| draft.time_us = time_us);
    let txids = fixture.ledger.submit_own(drafts, &[]).unwrap();
    let Fixture { ledger, bucket, .. } = &fixture;
    let pending = past_of(ledger, bucket);
    assert_eq!((tree_at(ledger, &pending, 99), pending.end_at_time(ledger, 99).unwrap()), (Tree::new(), None));
    create(ledger, "other").unwrap();
    fixture.seal();
    let past = past_of(ledger, bucket);
    let first = index_of(ledger, &txids[0]);
    let ends = [0, 1, 10, 25, 30, u64::MAX].map(|time_us| past.end_at_time(ledger, time_us).unwrap());
    assert_eq!(ends, [None, Some(first), Some(first + 1), Some(first + 4), Some(first + 3), Some(first + 3)]);
    let lasts = [0, first - 1, first, u64::MAX].map(|end| past.last_before(ledger, end).unwrap());
    assert_eq!(lasts, [None, None, Some(first - 1), Some(first + 3)]);
    let modes = [first, first + 3, first + 4].map(|end| past.root_mode(ledger, end).unwrap());
    assert_eq!(modes, [None, Some(0o700), Some(0o755)]);
    assert!(matches!(ledger.past(&Hash::ZERO, &mut |_| ControlFlow::Continue(())), Err(LedgerError::Refused(_))));
}

#[test]
fn an_index_that_has_missed_a_change_is_refused_and_recording_continues() {
    let (mut fixture, _) = sealed(vec![put("a", 1)]);
    past_of(&fixture.ledger, &fixture.bucket);

    // Only the first row stays, which says how far the replay has come.
    let mut rows = Vec::new();
    let mut collect = |key: &[u8], _: &[u8]| {
        rows.push((key.to_vec(), None));
        ControlFlow::Continue(())
    };
    fixture.ledger.local_scan(b"past", &mut collect).unwrap();
    fixture.ledger.write_local(&rows[1..]).unwrap();

    fixture.submit(vec![put("a", 2)]);
    fixture.seal();
    let error = fixture.ledger.past(&fixture.bucket, &mut |_| ControlFlow::Continue(())).unwrap_err();
    assert!(error.to_string().contains("does not match the index"), "{error}");

    fixture.submit(vec![put("a", 3)]);
    fixture.seal();
    let Fixture { ledger, bucket, .. } = &fixture;
    ledger.drop_past(bucket).unwrap();
    assert_eq!(tree_at(ledger, &past_of(ledger, bucket), u64::MAX), present(ledger, bucket));
}

#[test]
fn an_open_file_has_its_last_hashes_through_renames() {
    let (Fixture { ledger, bucket, .. }, txids) = sealed(vec![
        put("d/log", 1),
        size_only("d/log", 2),
        rename("d/log", "d/old"),
        size_only("d/old", 3),
        size_only("d/log", 4),
        FileOp::Exchange { a: path("d/log"), b: path("d/old") },
        rename("d", "e"),
    ]);
    let past = past_of(&ledger, &bucket);
    let last = |text| past.last_hashed(&ledger, past.end(), &path(text)).unwrap().map(|entry| entry.txid);
    assert_eq!((last("e/log"), last("e/old")), (Some(txids[0]), None));
}

#[test]
fn removed_names_are_listed_and_moved_ones_are_not() {
    let (Fixture { ledger, bucket, .. }, txids) = sealed(vec![
        put("d/gone", 1),
        put("d/gone", 2),
        remove("d/gone"),
        put("d/moved", 3),
        rename("d/moved", "elsewhere"),
        put("d/back", 4),
        remove("d/back"),
        put("d/back", 5),
        remove("d/never"),
        rename("d", "e"),
    ]);
    let removed = past_of(&ledger, &bucket).removed(&ledger, &path("e")).unwrap();
    let removed: Vec<_> = removed.iter().map(|gone| (&gone.name[..], gone.entry.txid, gone.index)).collect();
    assert_eq!(removed, [(&b"gone"[..], txids[1], index_of(&ledger, &txids[2]))]);
}

#[test]
fn a_listing_passes_names_with_many_versions() {
    let saves = (0..50).flat_map(|number| [put("a", number), put("a.b", number), put("c", number)]);
    let (Fixture { ledger, bucket, .. }, txids) = sealed(saves.collect());
    let past = past_of(&ledger, &bucket);
    for round in txids.chunks(3) {
        let end = index_of(&ledger, &round[2]) + 1;
        let listed = |from: &[u8], limit| {
            let children = past.children(&ledger, end, &bucket, from, limit).unwrap();
            children.into_iter().map(|(_, entry)| entry.txid).collect::<Vec<_>>()
        };
        assert_eq!(listed(b"", 9), round);
        assert_eq!((listed(b"a\0", 1), listed(b"c", 9), listed(b"", 0)), (vec![round[1]], vec![round[2]], vec![]));
        assert_eq!(past.child(&ledger, end, &bucket, b"a.b").unwrap().unwrap().txid, round[1]);
    }
}

#[test]
fn a_long_replay_continues_after_a_break_and_after_a_crash() {
    let puts = (0..4_200).map(|number| put(&format!("d/{}", number % 2_100), 1));
    let (Fixture { ledger, store, bucket, .. }, txids) = sealed(puts.collect());
    // With an erasure, so that the tree is also compared with the state, in several pages.
    ledger.forget(&txids[5]).unwrap();
    assert!(ledger.past(&bucket, &mut |_| ControlFlow::Break(())).unwrap().is_none());
    // A batch is one write, so a crash leaves the same rows as this break.
    let (again, _) = open(store.rows(), 1);
    let mut seen = Vec::new();
    let mut note = |done| {
        seen.push(done);
        ControlFlow::Continue(())
    };
    let past = again.past(&bucket, &mut note).unwrap().unwrap();
    assert_eq!(seen.last(), Some(&104), "4,096 of 4,200 transactions were done");
    assert_eq!(tree_at(&again, &past, past.end()), present(&again, &bucket));
    assert_eq!(tree_at(&again, &past, index_of(&again, &txids[2_100])).len(), 2_100);
    assert_eq!(replaced_from(&again, &past, 0).len(), 2_099);
    assert!(again.past(&bucket, &mut |_| panic!("nothing is new")).unwrap().is_some());
}

#[test]
fn a_full_disk_still_answers_and_keeps_the_reserve() {
    let (Fixture { store, bucket, .. }, _) = sealed(vec![put("a", 1), put("a", 2)]);
    let dir = tempfile::tempdir().unwrap();
    let disk = Arc::new(CrashStore::new(store.rows(), u64::MAX));
    let mut ledger = Ledger::open_store(disk.clone(), options()).unwrap();
    ledger.reserve = Some(Reserve::new(dir.path()));
    disk.set_free(u64::MAX);
    assert_eq!(ledger.space(), Space::Ample);
    disk.set_free(FLOOR);
    let early = past_of(&ledger, &bucket);
    assert_eq!(tree_at(&ledger, &early, early.end()), present(&ledger, &bucket));
    assert_eq!((past_rows(&disk.restart(Unsynced::Kept)), dir.path().join("reserve").exists()), (vec![], true));

    disk.set_free(u64::MAX);
    ledger.submit_own(vec![drafted(bucket, 3, put("a", 3))], &[]).unwrap();
    ledger.seal(u64::MAX).unwrap();
    past_of(&ledger, &bucket);
    assert_eq!(replaced_from(&ledger, &early, 0).len(), 1, "it ends where it did");
    let (again, _) = open(disk.restart(Unsynced::Kept), 1);
    let past = again.past(&bucket, &mut |_| panic!("all rows were written")).unwrap().unwrap();
    assert_eq!(replaced_from(&again, &past, 0).len(), 2);
}

#[test]
fn void_statements_leave_no_trace() {
    let cluster = Cluster::with_rules(3, FIRST_RULES);
    let (first, second) = (cluster.ledger(1), cluster.ledger(2));
    let bucket = create_as(second, &wallet(2), "docs");
    let change = |ledger: &Ledger, number, op| ledger.submit_own(vec![drafted(bucket, number, op)], &[]).unwrap();
    let hand = |to| Statement::Hand { bucket, owner: *wallet(to).public() };
    change(second, 1, put("a", 1));
    rotate(second, 20).unwrap();
    change(second, 2, put("new key", 2));
    cluster.settle();
    // Its home has changed meanwhile.
    change(second, 3, put("late", 3));
    state(first, &wallet(1), hand(1)).unwrap();
    merge_only(&cluster, 1);
    cluster.settle();
    // It is the home again, but the entry is another one by now.
    state(second, &wallet(20), hand(2)).unwrap();
    change(second, 3, put("a", 4));
    change(first, 1, put("a", 5));
    merge_only(&cluster, 1);
    cluster.settle();
    // The new home has left meanwhile.
    state(second, &wallet(20), hand(3)).unwrap();
    state(first, &wallet(1), Statement::Nodes(Nodes { rules: FIRST_RULES, ..nodes(&[1, 2]) })).unwrap();
    merge_only(&cluster, 1);
    merge_only(&cluster, 2);
    change(second, 4, put("still mine", 6));
    merge_only(&cluster, 2);
    // The bucket is deleted meanwhile.
    change(second, 5, put("too late", 7));
    state(first, &wallet(1), hand(1)).unwrap();
    state(first, &wallet(1), Statement::DeleteBucket { bucket }).unwrap();
    merge_only(&cluster, 1);
    merge_only(&cluster, 2);

    let history = first.history(&LogScope::Bucket(bucket), Order::OldestFirst, None, 99).unwrap();
    assert_eq!(history.iter().filter(|logged| logged.index.is_some()).count(), 13, "all of them are in the log");
    let past = past_of(first, &bucket);
    let trees = (0..=past.end()).flat_map(|end| tree_at(first, &past, end).into_values());
    let sizes: std::collections::BTreeSet<_> =
        trees.map(|entry| entry.leaf().unwrap().content.file().unwrap().0).collect();
    assert_eq!(Vec::from_iter(sizes), [1, 2, 5, 6]);
    assert_eq!(tree_at(first, &past, past.end()), present(first, &bucket));
    let lifetimes = first.buckets_ever_named("docs").unwrap();
    assert_eq!(lifetimes.iter().map(|lifetime| lifetime.deleted).collect::<Vec<_>>(), [history[11].index]);
}

#[test]
fn an_erasure_drops_the_index_also_when_it_is_broken_off() {
    let (Fixture { ledger, store, bucket, .. }, txids) =
        sealed(vec![put("secret", 77), rename("secret", "b"), put("b", 2)]);
    let past = past_of(&ledger, &bucket);
    assert!(ledger.forget(&txids[2]).is_err() && past.entry(&ledger, 0, &path("b")).is_ok(), "a refusal drops nothing");
    let before = store.rows();
    assert!(past_holds(&before, b"secret") && past_holds(&before, &[77; 32]));
    ledger.forget(&txids[0]).unwrap();
    assert!(matches!(past.entry(&ledger, 0, &path("b")), Err(LedgerError::Refused(_))));
    assert_eq!(past_rows(&store.rows()), vec![]);

    for (writes, unsynced) in (1..4).flat_map(|writes| [(writes, Unsynced::Kept), (writes, Unsynced::Lost)]) {
        let crashing = Arc::new(CrashStore::new(before.clone(), writes));
        assert!(Ledger::open_store(crashing.clone(), options()).unwrap().forget(&txids[0]).is_err());
        let (purged, store) = open(crashing.restart(unsynced), 1);
        purged.forget(&txids[0]).unwrap();
        assert_eq!(past_rows(&store.rows()), vec![], "{writes}");
        let (asked, store) = open(crashing.restart(unsynced), 1);
        past_of(&asked, &bucket);
        assert!(!past_holds(&store.rows(), b"secret") && !past_holds(&store.rows(), &[77; 32]), "{writes}");
    }
}

#[test]
fn the_index_of_another_end_of_the_chain_is_not_used() {
    let (mut fixture, _) = sealed(vec![put("a", 1)]);
    let bucket = fixture.bucket;
    let backup = fixture.store.rows();
    fixture.submit(vec![put("lost", 2)]);
    fixture.seal();
    past_of(&fixture.ledger, &bucket);
    for continued in [false, true] {
        let (ledger, _) = open(with_past_of(backup.clone(), &fixture.store.rows()), 1);
        if continued {
            ledger.submit_own(vec![drafted(bucket, 2, put("other", 3))], &[]).unwrap();
            ledger.seal(u64::MAX).unwrap();
        }
        let past = past_of(&ledger, &bucket);
        assert_eq!((past.end(), tree_at(&ledger, &past, u64::MAX)), (ledger.size(), present(&ledger, &bucket)));
    }
}

#[test]
fn an_erased_removal_ends_its_file_and_other_buckets_lose_nothing() {
    let (mut fixture, txids) = sealed(vec![put("a", 1), put("b", 2)]);
    let other = create(&fixture.ledger, "other").unwrap();
    fixture.ledger.submit_own(vec![drafted(other, 1, put("d/x", 1))], &[]).unwrap();
    let removal = fixture.submit(vec![remove("a")])[0];
    fixture.ledger.submit_own(vec![drafted(other, 2, remove("d"))], &[]).unwrap();
    fixture.seal();
    let Fixture { ledger, bucket, .. } = &fixture;
    ledger.forget(&removal).unwrap();
    let (past, index) = (past_of(ledger, bucket), index_of(ledger, &removal));
    assert_eq!(
        (past.end_at_time(ledger, 7).unwrap(), past.last_before(ledger, 99).unwrap()),
        (Some(index + 1), Some(index))
    );
    assert_eq!((tree_at(ledger, &past, index).len(), tree_at(ledger, &past, index + 1).len()), (2, 1));
    let replaced: Vec<_> = replaced_from(ledger, &past, 0).into_iter().map(|gone| (gone.index, gone.put)).collect();
    assert_eq!(replaced, [(index, txids[0])]);
    let past = past_of(ledger, &other);
    assert_eq!((tree_at(ledger, &past, index + 1).len(), past.may_hide_files(index + 1)), (2, false));
}

#[test]
fn an_erasure_is_found_although_its_number_was_reused() {
    let (mut fixture, txids) = sealed(vec![put("a", 1), put("b", 2), remove("a")]);
    fixture.ledger.forget(&txids[2]).unwrap();
    fixture.change -= 1;
    fixture.submit(vec![put("c", 3), put("a", 4)]);
    fixture.seal();

    let Fixture { ledger, bucket, .. } = &fixture;
    let past = past_of(ledger, bucket);
    assert_eq!(tree_at(ledger, &past, past.end()), present(ledger, bucket));
    assert_eq!(past.entry(ledger, index_of(ledger, &txids[2]) + 1, &path("a")).unwrap(), None);
}

#[test]
fn an_erased_move_does_not_let_one_entry_pass_for_another() {
    let exchange = |a, b| FileOp::Exchange { a: path(a), b: path(b) };
    // One transaction sets both files called f. The replay implies the directory x/d, where the file y/d then arrives.
    let before = [put("x/f", 1), put("y/f", 2), exchange("x/f", "y/f"), put("y/d", 3), put("x/d/e", 4)];
    let after = [exchange("x", "y"), rename("x/f", "f"), rename("x/d", "d"), remove("x"), remove("y")];
    let (Fixture { ledger, bucket, .. }, txids) = sealed([&before[..], &after, &[put("f", 5)]].concat());
    ledger.forget(&txids[5]).unwrap();
    let (past, end) = (past_of(&ledger, &bucket), index_of(&ledger, &txids[7]) + 1);
    let entry = |text| past.entry(&ledger, end, &path(text)).unwrap().map(|entry| entry.content_txid());
    assert_eq!((entry("f"), entry("d"), past.may_hide_files(end)), (None, Some(txids[3]), true));
}

#[test]
fn names_and_beginnings_of_ids_are_found() {
    let (mut fixture, txids) = sealed(vec![put("a", 1), put("a", 2)]);
    let pending = fixture.submit(vec![put("a", 3)])[0];
    let Fixture { ledger, bucket, .. } = &fixture;
    ledger.forget(&txids[0]).unwrap();
    let found =
        |hex: &str| ledger.transactions_beginning(hex).map(|all| Vec::from_iter(all.iter().map(|one| one.txid)));
    for txid in [txids[0], txids[1], pending] {
        let hex = txid.to_string();
        for digits in [12, 13, 33, 64] {
            assert_eq!(found(&hex[..digits].to_uppercase()).unwrap(), [txid]);
            let wrong = if hex[..digits].ends_with('0') { '1' } else { '0' };
            assert_eq!(found(&format!("{}{wrong}", &hex[..digits - 1])).unwrap(), []);
        }
        assert!([&hex[..11], &format!("{hex}0"), "zzzzzzzzzzzz", "éééééééééééé"].iter().all(|bad| found(bad).is_err()));
    }
    let deletion = state(ledger, &wallet(1), Statement::DeleteBucket { bucket: *bucket }).unwrap();
    let second = create(ledger, "docs").unwrap();
    create(ledger, "docs2").unwrap();
    fixture.seal();
    let lifetime =
        |id, deleted| Lifetime { id, created: index_of(ledger, &id), opened: index_of(ledger, &id), deleted };
    let both = [lifetime(*bucket, Some(index_of(ledger, &deletion))), lifetime(second, None)];
    assert_eq!(ledger.buckets_ever_named("docs").unwrap(), both);
}

#[test]
fn a_state_that_an_erasure_hides_is_not_proven() {
    let (mut fixture, _) = sealed(vec![put("a", 1), put("b", 1)]);
    let mut txids = Vec::new();
    for content in 2..5 {
        txids.extend(fixture.submit(vec![put("a", content)]));
        fixture.seal();
    }
    let Fixture { ledger, bucket, .. } = &fixture;
    ledger.forget(&txids[0]).unwrap();
    let prove = |text, height| ledger.prove_state_at(bucket, &path(text), height, &|_| {});
    for (text, height) in [("a", 1), ("b", 2), ("a", 4)] {
        assert!(prove(text, height).unwrap().check().unwrap().entry.is_some(), "{text} after {height}");
    }
    for (height, why) in [(2, "is erased"), (3, "is erased"), (0, "did not exist"), (9, "no block")] {
        assert!(matches!(prove("a", height), Err(LedgerError::Refused(said)) if said.contains(why)), "{height}");
    }
}
