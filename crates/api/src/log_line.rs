//! A transaction of the ledger as a line of the log.

use crate::{
    BlockEvent, EXPORT_KEY, HOLD_KEY, LogLine, NOTE_KEY, NoteRecord, Receiver, TxStatus, V, WHO_KEY, WirePath, hex,
    text_and_bytes, time, time_key_parts,
};
use wizefs_ledger::shard::{ShardOp, ShardStatement};
use wizefs_ledger::stake::{Action, StakeOp, records};
use wizefs_ledger::{
    Authored, Block, Body, BucketId, Cause, Checkpoint, Content, Envelope, Evidence, FileBody, FileOp, Logged, Pair,
    Put, TokenOp, Transaction, TreePath,
};

/// The head of a block.
pub fn head(block: &Block) -> BlockEvent {
    let header = &block.header;
    BlockEvent {
        v: V,
        height: header.height,
        hash: block.hash().to_string(),
        time: time(i64::try_from(header.time_us).unwrap_or(i64::MAX)),
        first_index: header.first_index,
        count: header.count,
    }
}

/// The bucket that a transaction is about.
pub fn bucket_id(logged: &Logged) -> Option<BucketId> {
    match &logged.transaction.as_ref()?.envelope {
        Envelope::Authored(Authored { body, .. }) => Some(match body {
            Body::CreateBucket { .. } => logged.txid,
            Body::DeleteBucket { bucket } | Body::Hand { bucket, .. } | Body::Copies { bucket, .. } => *bucket,
            Body::UndeleteBucket { bucket, .. } => *bucket,
            Body::File(file) => file.bucket,
            Body::Token(op) => op.mint()?.bucket,
            Body::KeyValue(pair) => records::bucket_in(&pair.key)?,
            Body::Action(Action::Readers { bucket, .. }) => *bucket,
            Body::Action(_) | Body::Nodes(_) | Body::Rotate(_) | Body::Skip => return None,
        }),
        Envelope::Transfer(_) | Envelope::Coinbase(_) => None,
    }
}

/// The line of a transaction that is not looked up in the log, so its place there is missing.
pub fn of_transaction(transaction: &Transaction) -> LogLine {
    let time_us = transaction.time_us().unwrap_or_default();
    let txid = Default::default();
    line(&Logged { txid, index: None, block: None, time_us, transaction: Some(transaction.clone()) }, None)
}

/// The same line without paths, hashes and texts.
pub fn without_names(line: LogLine) -> LogLine {
    let path = WirePath::default();
    LogLine { path, from: None, from_b64: None, target: None, blake3: None, sha256: None, ..line }
}

/// The line of a transaction in the bucket of that name.
pub fn line(logged: &Logged, bucket: Option<String>) -> LogLine {
    let mut line = LogLine {
        v: V,
        index: logged.index,
        txid: logged.txid.to_string(),
        block: logged.block,
        status: if logged.index.is_some() { TxStatus::Final } else { TxStatus::Pending },
        time: time(i64::try_from(logged.time_us).unwrap_or(i64::MAX)),
        author: logged.transaction.as_ref().and_then(|tx| Some(tx.author()?.address().to_string())),
        wallet: None,
        node: None,
        op: "erased".to_owned(),
        bucket,
        path: WirePath::default(),
        from: None,
        from_b64: None,
        kind: None,
        target: None,
        size: None,
        mode: None,
        blake3: None,
        sha256: None,
        cause: None,
        evidence: None,
        amount: None,
        to: Vec::new(),
        token: None,
        rotated: None,
        change: None,
        by: Vec::new(),
        event: None,
        block_time: None,
    };
    match logged.transaction.as_ref().map(|tx| &tx.envelope) {
        None => {}
        Some(Envelope::Coinbase(coinbase)) => {
            "coinbase".clone_into(&mut line.op);
            line.author = Some(coinbase.address.to_string());
            line.amount = Some(coinbase.reward);
        }
        Some(Envelope::Transfer(transfer)) => {
            "transfer".clone_into(&mut line.op);
            let own = transfer.author.address();
            let others = transfer.outputs.iter().filter(|output| output.address != own);
            line.to =
                others.map(|output| Receiver { address: output.address.to_string(), amount: output.amount }).collect();
            line.amount = Some(transfer.outputs.iter().fold(0, |sum: u64, output| sum.saturating_add(output.amount)));
        }
        Some(Envelope::Authored(Authored { body, .. })) => match body {
            Body::CreateBucket { .. } => "create".clone_into(&mut line.op),
            Body::DeleteBucket { .. } => "delete".clone_into(&mut line.op),
            Body::UndeleteBucket { .. } => "undelete".clone_into(&mut line.op),
            Body::File(file) => fill_file(&mut line, file),
            Body::Hand { .. } => "hand".clone_into(&mut line.op),
            Body::Copies { .. } => "copies".clone_into(&mut line.op),
            Body::Nodes(_) => "nodes".clone_into(&mut line.op),
            Body::Token(TokenOp::Mint(mint) | TokenOp::MintOpened { mint, .. }) => {
                fill_path(&mut line, "mint", mint.path.as_bytes())
            }
            Body::Token(TokenOp::Give { .. }) => "give".clone_into(&mut line.op),
            Body::Token(TokenOp::Lend { .. }) => "lend".clone_into(&mut line.op),
            Body::Token(TokenOp::Burn { .. }) => "burn".clone_into(&mut line.op),
            Body::Rotate(_) => "rotate".clone_into(&mut line.op),
            Body::Skip => "skip".clone_into(&mut line.op),
            Body::Action(action) => fill_action(&mut line, action),
            Body::KeyValue(pair) => fill_pair(&mut line, pair),
        },
    }
    line
}

fn fill_action(line: &mut LogLine, action: &Action) {
    let op = match action {
        Action::Readers { .. } => "readers",
        Action::Agree(agreement) => {
            line.target = Some(agreement.id().to_string());
            if agreement.yes { "agree" } else { "agree-undo" }
        }
        Action::Stake(StakeOp::Lock { amount, .. }) => {
            line.amount = Some(*amount);
            "stake"
        }
        Action::Stake(StakeOp::Back) => "stake-back",
        Action::Stake(StakeOp::Fetch) => "stake-fetch",
        Action::Stake(StakeOp::Evidence(double)) => {
            line.target = Some(crate::hex(&double.key));
            "slash"
        }
        Action::Stake(StakeOp::Allowance(bytes)) => {
            line.size = Some(*bytes);
            "allowance"
        }
        Action::Shard(ShardStatement { name, op, .. }) => {
            line.target = Some(name.to_string());
            match op {
                ShardOp::Admit(_) => "shard",
                ShardOp::Anchor(anchor) => {
                    line.size = Checkpoint::unchecked(&anchor.checkpoint).ok().map(|stated| stated.size);
                    "anchor"
                }
                ShardOp::Show(_) => "shard-show",
                ShardOp::End(_) => "shard-end",
            }
        }
    };
    op.clone_into(&mut line.op);
}

fn fill_pair(line: &mut LogLine, pair: &Pair) {
    let Pair { key, value, .. } = pair;
    if let Some(note) = NoteRecord::parse(pair) {
        fill_path(line, "note", &note.path.bytes());
        line.target = Some(note.text);
    } else if key.starts_with(WHO_KEY) || key.starts_with(NOTE_KEY) {
        if value.as_ref().is_some_and(|value| !value.0.is_empty()) { "who" } else { "erase" }.clone_into(&mut line.op);
    } else if key.starts_with(records::SNAPSHOT) {
        "snapshot".clone_into(&mut line.op);
    } else if key.starts_with(records::ERASED) {
        "forget".clone_into(&mut line.op);
    } else if key.starts_with(records::EXCLUDE) {
        "exclude".clone_into(&mut line.op);
        let record = crate::whole_value(pair).and_then(|value| serde_json::from_slice(value).ok());
        line.target = record.filter(|it: &crate::ExclusionsRecord| it.sealed.is_none()).map(|it| it.patterns.join(" "));
    } else if key.starts_with(records::VERSIONS) {
        "versions".clone_into(&mut line.op);
    } else if key.starts_with(EXPORT_KEY) {
        "export".clone_into(&mut line.op);
    } else if key.starts_with(records::ROAMING) {
        if value.is_some() { "roaming" } else { "always-on" }.clone_into(&mut line.op);
        line.target = value.as_ref().map(|name| String::from_utf8_lossy(&name.0).into_owned());
    } else if key == records::MAIN {
        if value.is_some() { "main" } else { "main-end" }.clone_into(&mut line.op);
    } else if key.starts_with(HOLD_KEY) {
        if value.is_some() { "hold" } else { "hold-end" }.clone_into(&mut line.op);
        line.target = value.as_ref().map(|reason| String::from_utf8_lossy(&reason.0).into_owned());
    } else if let Some((name, size)) = time_key_parts(key).filter(|_| value.is_some()) {
        "witness".clone_into(&mut line.op);
        (line.target, line.size) = (Some(name.to_owned()), Some(size));
    } else {
        fill_path(line, if value.is_some() { "set" } else { "unset" }, key);
        line.size = value.as_ref().map(|part| part.0.len() as u64);
    }
}

fn fill_file(line: &mut LogLine, file: &FileBody) {
    line.cause = Some(cause_name(file.cause).to_owned());
    let op = operation_name(&file.op);
    match &file.op {
        FileOp::Put(put) | FileOp::Accept(put) => fill_put(line, op, put),
        FileOp::Remove { path } | FileOp::Rmdir { path } => fill_path(line, op, path.as_bytes()),
        FileOp::Mkdir { path, mode } => {
            fill_path(line, op, path.as_bytes());
            line.mode = Some(*mode);
        }
        FileOp::Rename { from, to } | FileOp::Exchange { a: from, b: to } => fill_move(line, op, from, to),
    }
}

pub fn operation_name(op: &FileOp) -> &'static str {
    match op {
        FileOp::Put(_) => "put",
        FileOp::Accept(_) => "accept",
        FileOp::Remove { .. } => "remove",
        FileOp::Rmdir { .. } => "rmdir",
        FileOp::Mkdir { .. } => "mkdir",
        FileOp::Rename { .. } => "rename",
        FileOp::Exchange { .. } => "exchange",
    }
}

fn fill_path(line: &mut LogLine, op: &str, path: &[u8]) {
    op.clone_into(&mut line.op);
    let (text, bytes) = text_and_bytes(path);
    line.path = WirePath { path: Some(text), path_b64: bytes };
}

fn fill_move(line: &mut LogLine, op: &str, from: &TreePath, to: &TreePath) {
    fill_path(line, op, to.as_bytes());
    let (text, bytes) = text_and_bytes(from.as_bytes());
    line.from = Some(text);
    line.from_b64 = bytes;
}

fn fill_put(line: &mut LogLine, op: &str, put: &Put) {
    fill_path(line, op, put.path.as_bytes());
    line.mode = Some(put.mode);
    line.evidence = Some(evidence_name(put.evidence).to_owned());
    match &put.content {
        Content::File { size, hashes, is_sealed } => {
            line.kind = Some("file".to_owned());
            line.size = Some(*size);
            line.blake3 = hashes.map(|hashes| hex(&hashes.blake3));
            // Of an encrypted file, the ledger has only a commitment.
            line.sha256 = hashes.filter(|_| !is_sealed).map(|hashes| hex(&hashes.sha256));
        }
        Content::Symlink { target } => {
            line.kind = Some("symlink".to_owned());
            line.target = Some(text_and_bytes(target).0);
        }
    }
}

pub fn cause_name(cause: Cause) -> &'static str {
    match cause {
        Cause::Mount => "mount",
        Cause::Put => "put",
        Cause::Import => "import",
        Cause::Recovered => "recovered",
        Cause::Foreign => "foreign",
    }
}

fn evidence_name(evidence: Evidence) -> &'static str {
    match evidence {
        Evidence::Lease => "lease",
        Evidence::Stat => "stat",
        Evidence::OpenWriters => "open-writers",
    }
}
