//! What a request does, in English. Its author may be dishonest, so the text names every change.

use wizefs_api::error::Result;
use wizefs_api::quantity::size;
use wizefs_ledger::shard::{ShardOp, ShardStatement};
use wizefs_ledger::stake::{Request, StakeOp};
use wizefs_ledger::{Ledger, NodeRecord, Nodes, Role};

pub(super) fn kind_of(request: &Request, nodes: &Nodes) -> &'static str {
    match request {
        Request::Nodes(after) if after.is_staked() && !nodes.is_staked() => "switch",
        Request::Hand { .. } => "hand",
        Request::Stake(_) => "allowance",
        Request::Value(_) => "value",
        Request::Shard(_) => "shard",
        _ => "nodes",
    }
}

pub(super) fn text_of(request: &Request, nodes: &Nodes, ledger: &Ledger) -> Result<String> {
    Ok(match request {
        Request::Nodes(after) => changes(nodes, after).join("; "),
        Request::Hand { bucket, owner } => {
            let found = ledger.bucket(bucket)?.filter(|found| !found.record.closed);
            let name = found.map_or_else(|| format!("the unknown bucket {bucket}"), |it| it.record.name.to_string());
            let home = nodes.of(owner).map_or_else(|| owner.address().to_string(), |node| node.name.to_string());
            format!("hand {name} to {home}")
        }
        Request::Stake(StakeOp::Allowance(bytes)) => format!("allow each machine {} a day", size(*bytes)),
        Request::Value(pair) => match &pair.value {
            Some(value) => format!("set the key {} to {}", quoted(&pair.key), quoted(&value.0)),
            None => format!("remove the key {}", quoted(&pair.key)),
        },
        Request::Shard(ShardStatement { name, op: ShardOp::Admit(new), .. }) => {
            let known = ledger.shard(name)?.filter(|known| known.size > 0);
            let again = if known.is_some() { " again, and let it begin another history" } else { "" };
            format!("admit the shard {name}{again}, with the key {} and the wallet {}", new.key, new.wallet)
        }
        Request::Shard(ShardStatement { name, .. }) => format!("end the shard {name}"),
        _ => "something that this program does not know".to_owned(),
    })
}

/// Bytes in quotes, with escapes for all that cannot be seen.
fn quoted(bytes: &[u8]) -> String {
    str::from_utf8(bytes).map_or_else(|_| format!("\"{}\"", bytes.escape_ascii()), |text| format!("{text:?}"))
}

fn changes(before: &Nodes, after: &Nodes) -> Vec<String> {
    let mut all = Vec::new();
    let weights = |nodes: &Nodes| nodes.list.iter().filter(|it| it.stake > 0).map(weight).collect::<Vec<_>>();
    let gone = before.list.iter().filter(|node| after.get(node.number).is_none());
    all.extend(gone.map(|node| format!("remove {}", node.name)));
    for node in &after.list {
        match before.get(node.number) {
            Some(old) => all.extend(differences(old, node)),
            None => all.push(format!("add {} with the wallet {}{}", node.name, node.wallet.address(), role(node))),
        }
    }
    let has_new_weight = |node: &NodeRecord| before.get(node.number).map_or(0, |old| old.stake) != node.stake;
    if after.list.iter().any(has_new_weight) {
        let list = Some(weights(after).join(", ")).filter(|list| !list.is_empty());
        all.push(format!("vote by stake: {}", list.as_deref().unwrap_or("nobody")));
    }
    let newest = after.list.iter().map(|node| node.number).fold(before.last, u64::max);
    let added = after.list.iter().filter(|node| node.number > before.last).count() as u64;
    let has_gap = after.last != newest || newest - before.last != added;
    all.extend(has_gap.then(|| format!("number the nodes up to {}", after.last)));
    all.extend((after.rules != before.rules).then(|| format!("change the rules of the chain to {}", after.rules)));
    all.extend((after.epoch != before.epoch).then(|| format!("change the epoch of the chain to {}", after.epoch)));
    if all.is_empty() { vec!["change nothing, and end all other requests".to_owned()] } else { all }
}

fn weight(node: &NodeRecord) -> String {
    format!("{} {}", node.name, node.stake)
}

fn role(node: &NodeRecord) -> &'static str {
    if node.role == Role::Miner { "" } else { ", which never gets a vote" }
}

/// All but the weight.
fn differences(old: &NodeRecord, new: &NodeRecord) -> impl Iterator<Item = String> {
    let keys = |node: &NodeRecord| (node.wallet, node.peer_key, node.cosigner_key);
    let may = if new.role == Role::Miner { "may get" } else { "never gets" };
    [
        (old.name != new.name).then(|| format!("rename {} to {}", old.name, new.name)),
        (keys(old) != keys(new)).then(|| format!("replace the keys of {}", old.name)),
        (old.role != new.role).then(|| format!("{} {may} a vote", old.name)),
    ]
    .into_iter()
    .flatten()
}

#[cfg(test)]
mod tests {
    use super::*;
    use wizefs_ledger::{Label, Wallet};

    fn node(number: u8) -> NodeRecord {
        let wallet = *Wallet::from_secret(&[number; 32]).unwrap().public();
        let (name, key) = (Label::new(format!("n{number}")).unwrap(), [number; 32]);
        NodeRecord {
            number: number.into(),
            name,
            wallet,
            peer_key: key,
            cosigner_key: key,
            role: Role::Miner,
            stake: 5,
        }
    }

    #[test]
    fn no_change_of_the_nodes_is_hidden() {
        let before = Nodes { rules: 2, epoch: 0, last: 3, list: vec![node(1), node(2), node(3)] };
        let check = |change: &dyn Fn(&mut Nodes), expect: &str| {
            let mut after = before.clone();
            change(&mut after);
            assert_eq!(changes(&before, &after).join("; "), expect);
        };
        check(&|_| {}, "change nothing, and end all other requests");
        check(&|nodes| drop(nodes.list.remove(1)), "remove n2");
        check(&|nodes| nodes.list[0].stake = 0, "vote by stake: n2 5, n3 5");
        check(&|nodes| nodes.list[1].cosigner_key = [9; 32], "replace the keys of n2");
        check(&|nodes| nodes.list[1].role = Role::Wallet, "n2 never gets a vote");
        check(&|nodes| nodes.list[2].name = node(7).name, "rename n3 to n7");
        check(&|nodes| nodes.last = u64::MAX, "number the nodes up to 18446744073709551615");
        check(
            &|nodes| (nodes.rules, nodes.epoch) = (3, 1),
            "change the rules of the chain to 3; change the epoch of the chain to 1",
        );
        let added = format!("add n4 with the wallet {}", node(4).wallet.address());
        let add = |nodes: &mut Nodes, stake| {
            nodes.list.push(NodeRecord { stake, ..node(4) });
            nodes.last = 4;
        };
        check(&|nodes| add(nodes, 0), &added);
        check(&|nodes| add(nodes, 4), &format!("{added}; vote by stake: n1 5, n2 5, n3 5, n4 4"));
    }

    #[test]
    fn a_key_or_value_shows_each_of_its_bytes() {
        assert_eq!(quoted("a\u{202e}\"b\n".as_bytes()), r#""a\u{202e}\"b\n""#);
        assert_eq!(quoted(b"\xFFhold/"), r#""\xffhold/""#);
    }
}
