//! Combines the parts by hand: mounts a directory, and records every change in it as a signed transaction.
//!
//! `cargo run --release --example mount_and_record`

use std::error::Error;
use std::sync::Arc;

use wizefs_fs::{BucketOptions, Durability, LoopbackBucket, MountOptions};
use wizefs_ledger::{
    BucketKind, Content, Draft, FileOp, Hash, Label, Ledger, LogKey, LogScope, OpenOptions, Order, Statement, Wallet,
};
use wizefs_storage::chain::notary::Notary;

fn main() -> Result<(), Box<dyn Error>> {
    let dir = tempfile::tempdir()?;
    let folder = |name: &str| -> std::io::Result<_> {
        let path = dir.path().join(name);
        std::fs::create_dir(&path)?;
        Ok(path)
    };

    // Create a chain with one bucket.
    let wallet = Wallet::generate()?;
    let options = OpenOptions::new(wallet.clone(), LogKey::generate()?).create();
    let ledger = Arc::new(Ledger::open(&folder("ledger")?, options)?);
    let create = Statement::CreateBucket { name: Label::new("docs")?, kind: BucketKind::Loopback };
    let id = ledger.submit(&wallet, vec![Draft { time_us: 1, statement: create }], &[])?[0];

    // Open the bucket as a file system. It does not know the ledger: the notary passes its changes on.
    let notary = Arc::new(Notary::new(Arc::clone(&ledger), wallet, id)?);
    let options = BucketOptions {
        backing: folder("backing")?,
        state: folder("state")?,
        adopted: false,
        exclusive: false,
        read_only: false,
        durability: Durability::Relaxed,
    };
    let (bucket, _recovery) = LoopbackBucket::open(options, notary)?;
    let options = MountOptions { name: "docs".into(), allow_other: false, noexec: false, read_only: false, threads: 2 };
    let mount = bucket.mount(&folder("mountpoint")?, options)?;
    println!("mounted at {}", mount.mountpoint().display());

    // Any program may do this. A file that is written under a temporary name and then renamed becomes one put with the final
    // name. If the temporary file stays unchanged for long enough, its name is recorded too.
    let at = |name: &str| mount.mountpoint().join(name);
    std::fs::create_dir(at("notes"))?;
    std::fs::write(at("notes/.today.tmp"), "hello")?;
    std::fs::rename(at("notes/.today.tmp"), at("notes/today.txt"))?;
    std::os::unix::fs::symlink("notes/today.txt", at("latest"))?;
    std::fs::rename(at("notes"), at("diary"))?;

    // First `sync`, and then this order, so that the ledger is never ahead of its data: the data is on the disk, then the block
    // is, and then the intents are no longer needed.
    let report = bucket.sync()?;
    bucket.persist()?;
    let block = ledger.seal(ledger.pending().next)?.ok_or("nothing to seal")?;
    bucket.retire(report.through);
    println!("block {} holds {} transactions", block.header.height, block.header.count);

    for logged in ledger.history(&LogScope::Bucket(id), Order::OldestFirst, None, 100)? {
        let transaction = logged.transaction.ok_or("erased")?;
        let what = transaction.file().map_or("create docs".to_owned(), |file| describe(&file.op));
        println!("{} {what}", logged.txid);
    }

    mount.unmount().map_err(|failed| failed.1)?;
    bucket.close()?;
    Ok(())
}

fn describe(op: &FileOp) -> String {
    match op {
        FileOp::Put(put) => match &put.content {
            Content::File { size, hashes: Some(hashes), .. } => {
                format!("put {:?}, {size} bytes, sha256 {}", put.path, Hash(hashes.sha256))
            }
            Content::File { size, hashes: None, .. } => format!("put {:?}, {size} bytes, still written", put.path),
            Content::Symlink { target } => format!("put {:?} -> {}", put.path, String::from_utf8_lossy(target)),
        },
        FileOp::Rename { from, to } => format!("rename {from:?} -> {to:?}"),
        FileOp::Mkdir { path, mode } => format!("mkdir {path:?}, mode {mode:o}"),
        other => format!("{other:?}"),
    }
}
