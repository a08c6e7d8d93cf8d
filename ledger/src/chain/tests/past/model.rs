//! Random changes: the past is compared with what the state was after each of them.

use std::collections::BTreeSet;

use super::*;
use crate::proof::StateProof;

/// A bucket with random changes, and its tree after each of them.
struct Model {
    fixture: Fixture,
    seed: u64,
    trees: Vec<(TxId, Tree)>,
}

impl Model {
    fn new(seed: u64) -> Model {
        let fixture = Fixture::new();
        Model { trees: vec![(fixture.bucket, Tree::new())], fixture, seed }
    }

    fn below(&mut self, bound: usize) -> usize {
        self.seed = self.seed.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.seed >> 33) as usize % bound
    }

    fn path(&mut self) -> String {
        let depth = [1, 2, 2, 2, 3, 3][self.below(6)];
        (0..depth).map(|_| ["a", "ab", "b", "c"][self.below(4)]).collect::<Vec<_>>().join("/")
    }

    fn op(&mut self) -> FileOp {
        let (one, other) = (self.path(), self.path());
        let content = self.below(256) as u8;
        match self.below(16) {
            0..7 => put(&one, content),
            7 => size_only(&one, content),
            8 => remove(&one),
            9 => FileOp::Rmdir { path: path(&one) },
            10..13 => rename(&one, &other),
            13 => FileOp::Exchange { a: path(&one), b: path(&other) },
            _ => mkdir(&one, content.into()),
        }
    }

    /// Seal a block with `count` changes.
    fn grow(&mut self, count: usize) {
        let wanted = self.trees.len() + count;
        while self.trees.len() < wanted {
            let draft = drafted(self.fixture.bucket, self.trees.len() as u64, self.op());
            match self.fixture.ledger.submit_own(vec![draft], &[]) {
                Ok(txids) => self.trees.push((txids[0], present(&self.fixture.ledger, &self.fixture.bucket))),
                Err(LedgerError::Refused(_)) => {}
                Err(error) => panic!("{error}"),
            }
        }
        self.fixture.seal();
    }

    /// Erase a random change.
    fn erase(&mut self) -> TxId {
        loop {
            let number = self.below(self.trees.len());
            let (txid, _) = self.trees[number];
            if self.fixture.ledger.forget(&txid).is_ok() {
                return txid;
            }
        }
    }

    fn past(&self) -> Past {
        past_of(&self.fixture.ledger, &self.fixture.bucket)
    }

    /// The position after each transaction, with the real tree.
    fn positions(&self) -> impl Iterator<Item = (u64, &Tree)> {
        self.trees.iter().map(|(txid, tree)| (index_of(&self.fixture.ledger, txid) + 1, tree))
    }
}

/// The puts of the files with hashes.
fn contents(tree: &Tree) -> BTreeMap<TxId, &TreePath> {
    let is_hashed = |entry: &Entry| matches!(entry.leaf().and_then(|leaf| leaf.content.file()), Some((_, Some(_))));
    tree.iter().filter(|(_, entry)| is_hashed(entry)).map(|(path, entry)| (entry.content_txid(), path)).collect()
}

#[test]
fn the_tree_is_right_at_every_position() {
    for seed in 0..6 {
        let mut model = Model::new(seed);
        for round in 0..8 {
            model.grow(30);
            // Some indexes are built at once, and some in steps with restarts.
            if seed % 2 == 0 && round % 3 != 0 {
                model.past();
                (model.fixture.ledger, model.fixture.store) = open(model.fixture.store.rows(), 1);
            }
        }
        let (ledger, past) = (&model.fixture.ledger, model.past());
        let mut ended = Vec::new();
        let mut before = BTreeMap::new();
        for (end, tree) in model.positions() {
            assert_eq!(tree_at(ledger, &past, end), *tree, "seed {seed} at {end}");
            assert!(!past.may_hide_files(end));
            for text in ["a", "b/c", "ab/a/b"] {
                assert_eq!(past.entry(ledger, end, &path(text)).unwrap().as_ref(), tree.get(&path(text)));
            }
            let after = contents(tree);
            ended.extend(before.into_iter().filter(|(put, _)| !after.contains_key(put)).map(|gone| (end - 1, gone)));
            before = after;
        }
        for from in [0, past.end() / 2] {
            let listed = replaced_from(ledger, &past, from);
            let listed: Vec<_> = listed.iter().map(|gone| (gone.index, (gone.put, &gone.path))).collect();
            assert_eq!(listed, Vec::from_iter(ended.iter().copied().filter(|(index, _)| *index >= from)));
        }
    }
}

/// The tree without what an erasure may change about a directory: its id, its mode and its transaction.
fn files(tree: &Tree) -> BTreeMap<&TreePath, Option<&Entry>> {
    tree.iter().map(|(path, entry)| (path, Some(entry).filter(|entry| !entry.is_directory()))).collect()
}

/// Check the past of a bucket with erasures. Returns how many entries it shows at all positions, and how many there were.
fn check_erased(model: &Model, erased: &BTreeSet<TxId>, seed: u64) -> (usize, usize) {
    let (ledger, past) = (&model.fixture.ledger, model.past());
    let (mut shown, mut all) = (0, 0);
    let mut puts = BTreeSet::new();
    for (end, tree) in model.positions() {
        let found = tree_at(ledger, &past, end);
        let (found, real) = (files(&found), files(tree));
        for (path, entry) in &found {
            assert_eq!(real.get(path), Some(entry), "seed {seed}: {path} at {end}");
        }
        assert!(found == real || past.may_hide_files(end), "seed {seed} at {end}");
        shown += found.len();
        all += real.len();
        puts.extend(contents(tree).into_keys().filter(|put| !erased.contains(put)));
    }
    let last = tree_at(ledger, &past, past.end());
    let mut kept: BTreeSet<TxId> = contents(&last).into_keys().collect();
    kept.extend(replaced_from(ledger, &past, 0).iter().map(|gone| gone.put));
    assert_eq!(kept, puts, "seed {seed}");
    (shown, all)
}

#[test]
fn erasures_never_show_a_wrong_file() {
    let (mut shown, mut all) = (0, 0);
    for seed in 0..12 {
        let mut model = Model::new(seed);
        model.grow(100);
        let mut erased: BTreeSet<TxId> = (0..10).map(|_| model.erase()).collect();
        // The replay continues from the comparison with the present state.
        for _ in 0..2 {
            let counted = check_erased(&model, &erased, seed);
            shown += counted.0;
            all += counted.1;
            assert!(!model.past().may_hide_files(u64::MAX));
            model.grow(20);
        }
        // In a deleted bucket, the present entries can be erased too.
        state(&model.fixture.ledger, &wallet(1), Statement::DeleteBucket { bucket: model.fixture.bucket }).unwrap();
        model.fixture.seal();
        erased.extend((0..5).map(|_| model.erase()));
        check_erased(&model, &erased, seed);
    }
    assert!(shown * 2 > all, "only {shown} of {all} entries are shown");
}

#[test]
fn the_state_after_every_block_is_proven() {
    let mut model = Model::new(1);
    (0..5).for_each(|_| model.grow(20));
    let Fixture { ledger, bucket, .. } = &model.fixture;
    // The last two blocks are empty ones that the proofs have sealed.
    for height in (1..=7).chain(1..=6) {
        let (_, tree) = &model.trees[20 * height.min(5) as usize];
        let absent = [path("never"), path("a/never/there")];
        for path in tree.keys().take(4).chain(&absent).take(if height < 5 { 6 } else { 2 }) {
            let proof = ledger.prove_state_at(bucket, path, height, &|_| {}).unwrap();
            let read = StateProof::parse(&proof.to_text()).unwrap();
            assert_eq!((read.block, read.check().unwrap().entry.as_ref()), (height, tree.get(path)));
        }
    }
}
