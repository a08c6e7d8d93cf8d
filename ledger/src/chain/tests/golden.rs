//! The bytes of the first release: a chain of one node is still sealed, hashed, signed and stored in the same way.

use super::*;
use crate::block::GenesisVersion;
use crate::transaction::{Authored, Body, Envelope, FileBody, Output, OutputRef, Transfer, Version};
use crate::wallet::Signature;

/// SHA-256 over the rows of each column of the store, as the release c4bf21e writes them.
const ROWS: [(Column, &str); 9] = [
    (Column::Meta, "cd1878eef8f970babcf69d1c2f39776d1808fe67f7f2371d88a99fd5d287b5ad"),
    (Column::Transactions, "2773a313a6e165448a22bdd2447da213b72f39a7c404582d135cdceac8d878a5"),
    (Column::Blocks, "236d32a30c1cbc1d0239fbf6a826967418db9c7d1ca4e76019c516ada7827321"),
    (Column::Tiles, "610a205a27cecc41c8667e73b7b241831e2719515eaef6eef36b4495b155310f"),
    (Column::Nodes, "f267ca40694149abc8b269f0c0216f3e41668e62f8744a84799d89c01e814fc3"),
    (Column::State, "ac1d24adc10ca93d5f8d1888e982b24fc3f878801d0914a02084247ea8f7bcb9"),
    (Column::Index, "c0f781abf0e42da8a6ffb720a8dd4cdf278d76f487297e6172101017be0338c7"),
    (Column::Mempool, "9d8e0161ca667cd13543ed90f9eeea701279fec1d1c943d65b9a9a04a4fc1325"),
    (Column::Local, "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"),
];

/// A time in the future. Each block then has the time of the block before, and so that of genesis.
const LATER: u64 = 7_258_118_400_000_000;

fn genesis() -> Genesis {
    Genesis {
        version: GenesisVersion::V1,
        random: [3; 32],
        wallet: *options().wallet.public(),
        log_key: options().log_key.public(),
        time_us: LATER,
        emission: EMISSION,
        reward: REWARD,
        stamp_bits: 4,
    }
}

fn signed(envelope: Envelope) -> (TxId, Vec<u8>) {
    let mut transaction = Transaction { version: Version::V1, chain: genesis().chain_id(), envelope };
    let bytes = transaction.sign(&options().wallet);
    (Transaction::id(&bytes), bytes)
}

fn stated(sequence: u64, body: Body) -> (TxId, Vec<u8>) {
    let author = *options().wallet.public();
    let (salt, signature) = ([4; 16], Signature::UNSIGNED);
    signed(Envelope::Authored(Authored { author, sequence, time_us: 7 + sequence, salt, body, signature }))
}

/// Statements of every kind, each built on those before.
fn statements(emission: TxId) -> Vec<Vec<u8>> {
    let name = crate::codec::Label::new("docs").unwrap();
    let (bucket, create) = stated(0, Body::CreateBucket { name, kind: BucketKind::Loopback });
    let file = |sequence, prior, source, op| {
        let body = FileBody { bucket, change: sequence, cause: Cause::Mount, prior, source, op };
        stated(sequence, Body::File(body))
    };
    let first = file(1, None, None, put("a/b", 1));
    let second = file(2, Some(first.0), None, put("a/b", 2));
    let moved = file(3, None, Some(second.0), rename("a/b", "c"));
    let made = file(4, None, None, mkdir("d", 0o750));
    let gone = file(5, Some(moved.0), None, remove("c"));
    let transfer = Transfer {
        author: *options().wallet.public(),
        time_us: 9,
        salt: [5; 16],
        inputs: vec![OutputRef { txid: emission, index: 0 }],
        outputs: vec![
            Output { amount: 7, address: crate::address::AddressHash([8; 20]) },
            Output { amount: EMISSION - 7, address: options().wallet.address() },
        ],
        signature: Signature::UNSIGNED,
    };
    vec![create, first.1, second.1, moved.1, signed(Envelope::Transfer(transfer)).1, made.1, gone.1]
}

/// A store with these statements in three blocks, except for one that is pending.
fn chain() -> Arc<MemoryStore> {
    let store = Arc::new(MemoryStore::default());
    let (options, genesis) = (options(), genesis());
    let batch = seal::genesis_block(&*store, &genesis, &options.wallet, &options.log_key).unwrap();
    store.write(batch, SyncMode::Synced).unwrap();
    let coinbase = store.rows().0[&(Column::Transactions, vec![0; 8])].clone();
    let mut batch = Batch::default();
    for (number, bytes) in (0u64..).zip(statements(Transaction::id(&coinbase))) {
        batch.put(Column::Mempool, number.to_be_bytes(), bytes);
    }
    store.write(batch, SyncMode::Synced).unwrap();
    let ledger = Ledger::open_store(store.clone(), options).unwrap();
    assert_eq!((ledger.poisoned(), ledger.pending().count()), (None, 7));
    for cut in [3, 6] {
        ledger.seal(cut).unwrap().unwrap();
    }
    ledger.seal_always(0).unwrap();
    assert_clean(&ledger);
    store
}

#[test]
fn a_chain_of_one_node_has_the_bytes_of_the_first_release() {
    let rows = chain().rows();
    let found = ROWS.map(|(column, _)| {
        let own = rows.0.iter().filter(|((other, _), _)| *other == column);
        let bytes: Vec<u8> = own.flat_map(|((_, key), value)| encode(&(key, value))).collect();
        (column, Hash::of(&[&bytes]).to_string())
    });
    assert_eq!(found, ROWS.map(|(column, hash)| (column, hash.to_owned())));
}
