//! Changes of very many entries are stated in pieces.

use super::*;

/// A chain under stake whose first node has a bucket with these changes.
fn with_tree(ops: Vec<FileOp>) -> (Staked, BucketId) {
    let chain = Staked::new(&[10; 4]);
    let bucket = create_as(chain.ledger(1), &wallet(1), "large");
    chain.ledger(1).submit_own(ops.into_iter().map(|op| drafted(bucket, 1, op)).collect(), &[]).unwrap();
    (chain, bucket)
}

/// State changes in one batch. Returns the number of their pieces.
fn pieces_of(ledger: &Ledger, bucket: BucketId, ops: &[FileOp]) -> usize {
    let first = ledger.pending().next;
    let drafts = ops.iter().zip(2..).map(|(op, change)| drafted(bucket, change, op.clone()));
    let txids = ledger.submit_own(drafts.collect(), &[]).unwrap();
    let op_of = |txid| ledger.transaction(txid).unwrap().unwrap().transaction.unwrap().file().unwrap().op.clone();
    assert_eq!(txids.iter().map(op_of).collect::<Vec<_>>(), ops);
    ledger.pending_from(first).len() - ops.len()
}

fn counts(ledger: &Ledger, bucket: BucketId) -> (u64, u64) {
    let counts = ledger.bucket(&bucket).unwrap().unwrap().counts;
    (counts.files, counts.directories)
}

#[test]
fn a_large_folder_is_removed_or_replaced_in_pieces() {
    let deep = |top: usize| put(&format!("all/{top}/{}f", "a/".repeat(1500)), 1);
    let rmdir = FileOp::Rmdir { path: path("moved") };
    for (last, left) in [(rmdir, 1), (put("moved", 2), 2), (rename("other", "moved"), 1)] {
        let (chain, bucket) = with_tree((0..3).map(deep).chain([put("other", 1)]).collect());
        assert_eq!(pieces_of(chain.ledger(1), bucket, &[rename("all", "moved"), last]), 1);
        assert_eq!(counts(chain.ledger(1), bucket), (left, 0));
    }
}

#[test]
fn the_pieces_of_a_very_deep_path_imply_its_folders_and_all_voters_take_them() {
    let (chain, bucket) = with_tree(Vec::new());
    let folders = "a/".repeat(MAX_ROWS + 100);
    assert_eq!(pieces_of(chain.ledger(1), bucket, &[put(&format!("{folders}f"), 1)]), 2);
    assert_eq!(counts(chain.ledger(1), bucket), (1, MAX_ROWS as u64 + 100));
    for depth in MAX_ROWS - 10..MAX_ROWS {
        let entry = chain.ledger(1).entry(&bucket, &path(&folders[..2 * depth - 1])).unwrap();
        assert_eq!(entry.unwrap().mode(), None);
    }
    assert_eq!(pieces_of(chain.ledger(1), bucket, &[FileOp::Rmdir { path: path("a") }]), 1);
    chain.settle();
    assert_eq!((chain.ledger(1).pending().count(), counts(chain.ledger(2), bucket)), (0, (0, 0)));
    chain.assert_equal();
}

#[test]
fn without_stake_a_large_change_is_one_transaction() {
    let fixture = Fixture::new();
    let ops = [put(&format!("{}f", "a/".repeat(MAX_ROWS + 100)), 1), FileOp::Rmdir { path: path("a") }];
    assert_eq!(pieces_of(&fixture.ledger, fixture.bucket, &ops), 0);
}
