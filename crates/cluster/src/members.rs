//! Keeps raft's members equal to the nodes that the chain lists.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use openraft::{ChangeMembers, EmptyNode};
use tokio::time::Instant;
use wizefs_ledger::{Nodes, Role};

use crate::cluster::Cluster;
use crate::runtime::blocking;

/// How often the members are compared with the chain.
const LOOK: Duration = Duration::from_millis(500);
/// Maximum number of entries of raft's log that a node may lack to get a vote.
const CAUGHT_UP: u64 = 20;

/// How long a node that has left stays a member, besides two round trips. It must learn that its last block is final.
const FAREWELL: Duration = Duration::from_secs(1);

/// Since when nodes lack entries of raft's log, by node and its last entry.
type Lagging = BTreeMap<(u64, Option<u64>), Instant>;

/// Since when the chain has not listed members, by node.
type Leaving = BTreeMap<u64, Instant>;

/// How many of the nodes vote. The number is always odd, because one more voter would not survive more failures, but
/// would make it easier to lose the majority.
fn votes(nodes: usize) -> usize {
    match nodes {
        0..=2 => 1,
        3..=4 => 3,
        _ => 5,
    }
}

/// The nodes that may have a vote. Roaming ones do so only if there is no other.
fn candidates(nodes: &Nodes, roaming: &BTreeSet<u64>) -> Vec<u64> {
    let miners = nodes.list.iter().filter(|node| node.role == Role::Miner).map(|node| node.number);
    let (roaming, always_on): (Vec<u64>, Vec<u64>) = miners.partition(|node| roaming.contains(node));
    if always_on.is_empty() { roaming } else { always_on }
}

/// Choose the voters: the master, then the present voters, then nodes that have caught up. A master that is no
/// candidate is replaced by another node. Nodes that have been away for long come last.
fn voters(
    candidates: &[u64],
    master: u64,
    now: &BTreeSet<u64>,
    caught_up: &BTreeSet<u64>,
    away: &BTreeSet<u64>,
) -> BTreeSet<u64> {
    let mut able: Vec<u64> =
        candidates.iter().copied().filter(|node| now.contains(node) || caught_up.contains(node)).collect();
    able.sort_by_key(|node| {
        (*node != master, away.contains(node), !now.contains(node), !caught_up.contains(node), *node)
    });
    if able.len() > 1 && able.len() < now.len() {
        // A node that is still catching up takes a free place. Otherwise the master could be left with the only vote.
        able.extend(candidates.iter().find(|node| !able.contains(node)));
    }
    let most = votes(candidates.len()).min(able.len());
    able.truncate(if most.is_multiple_of(2) { most.saturating_sub(1) } else { most });
    able.into_iter().collect()
}

impl Cluster {
    /// Change raft's members step by step until they match the chain. A failed step is tried again later.
    pub(crate) async fn keep_members(self: Arc<Cluster>) {
        let (mut lagging, mut grown) = (Lagging::new(), self.chain.grown.subscribe());
        let mut leaving = Leaving::new();
        let newest = || self.ledger.nodes().map(|nodes| nodes.last);
        loop {
            let known = newest();
            match self.ledger.nodes().filter(|_| self.elected() == Some(self.me)) {
                None => lagging.clear(),
                Some(nodes) => match self.take_step(&nodes, &mut lagging, &mut leaving).await {
                    Ok(true) => continue,
                    Ok(false) => {}
                    Err(error) => tracing::debug!(error, "the members are not yet those of the chain"),
                },
            }
            // Only a new node is urgent.
            drop(tokio::time::timeout(LOOK, grown.wait_for(|_| newest() != known)).await);
        }
    }

    /// Make one change of membership, if one is needed. Returns whether it added nodes.
    async fn take_step(&self, nodes: &Nodes, lagging: &mut Lagging, leaving: &mut Leaving) -> Result<bool, String> {
        let metrics = self.raft.metrics().borrow().clone();
        let known: BTreeSet<u64> = metrics.membership_config.nodes().map(|(node, _)| *node).collect();
        let voting: BTreeSet<u64> = metrics.membership_config.voter_ids().collect();
        let new = nodes.list.iter().map(|node| node.number).filter(|node| !known.contains(node));
        let new: BTreeMap<u64, EmptyNode> = new.map(|node| (node, EmptyNode::new())).collect();
        let last = metrics.last_log_index.unwrap_or_default();
        let replicated = metrics.replication.iter().flatten().map(|(node, log)| (*node, log.map(|log| log.index)));
        let since = |place| (place, lagging.get(&place).copied().unwrap_or_else(Instant::now));
        *lagging = replicated.clone().filter(|(_, index)| *index < Some(last)).map(since).collect();
        let away = lagging.iter().filter(|(_, since)| since.elapsed() > self.timing.away).map(|((node, _), _)| *node);
        let is_near = |index: Option<u64>| index.is_some_and(|index| index + CAUGHT_UP >= last);
        let caught_up = replicated.filter(|(_, index)| is_near(*index)).map(|(node, _)| node);
        let roaming = blocking(|| self.ledger.roaming()).map_err(|error| error.to_string())?;
        let wanted = voters(
            &candidates(nodes, &roaming),
            self.me,
            &voting,
            &caught_up.chain([self.me]).collect(),
            &away.collect(),
        );
        let unlisted = known.iter().copied().filter(|node| nodes.get(*node).is_none());
        *leaving = unlisted.map(|node| (node, leaving.get(&node).copied().unwrap_or_else(Instant::now))).collect();
        let has_left = |node: &u64| leaving[node].elapsed() > FAREWELL + 2 * self.contacts.round_trip_to(*node);
        let gone: BTreeSet<u64> =
            leaving.keys().copied().filter(|node| has_left(node) && !voting.contains(node)).collect();
        // If the master fails during a change, two sets of voters remain, and both must agree.
        let is_halfway = metrics.membership_config.membership().get_joint_config().len() > 1;
        let adds = !new.is_empty();
        let change = match () {
            () if adds => ChangeMembers::AddNodes(new),
            () if !wanted.is_empty() && (wanted != voting || is_halfway) => ChangeMembers::ReplaceAllVoters(wanted),
            () if !gone.is_empty() => ChangeMembers::RemoveNodes(gone),
            () => return Ok(false),
        };
        tracing::info!(?change, "the members change");
        self.raft.change_membership(change, true).await.map(|_| adds).map_err(|error| error.to_string())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use wizefs_ledger::{Label, NodeRecord, PublicKey};

    fn nodes(numbers: &[u64]) -> Nodes {
        let record = |number: &u64| NodeRecord {
            number: *number,
            name: Label::new(format!("n{number}")).unwrap(),
            wallet: PublicKey([*number as u8; 64]),
            peer_key: [0; 32],
            cosigner_key: [0; 32],
            role: Role::Miner,
            stake: 0,
        };
        Nodes { rules: 1, epoch: 0, last: 9, list: numbers.iter().map(record).collect() }
    }

    #[test]
    fn a_roaming_node_may_vote_only_if_all_are_roaming() {
        let of = |roaming: &[u64]| candidates(&nodes(&[1, 2, 3]), &roaming.iter().copied().collect());
        assert_eq!([of(&[]), of(&[1]), of(&[1, 3]), of(&[1, 2, 3])], [&[1, 2, 3][..], &[2, 3], &[2], &[1, 2, 3]]);
    }

    #[test]
    fn an_odd_number_of_nodes_votes_and_a_second_machine_never_makes_it_worse() {
        fn check(list: &[u64], master: u64, now: &[u64], caught_up: &[u64], expect: &[u64]) {
            let set = |numbers: &[u64]| numbers.iter().copied().collect::<BTreeSet<u64>>();
            let found = voters(list, master, &set(now), &set(caught_up), &set(&[]));
            assert_eq!(found, set(expect), "{list:?} {master} {now:?} {caught_up:?}");
        }
        check(&[1], 1, &[1], &[1], &[1]);
        check(&[1, 2], 1, &[1], &[1, 2], &[1]);
        check(&[1, 2, 3], 1, &[1], &[1, 2], &[1]);
        check(&[1, 2, 3], 1, &[1], &[1, 2, 3], &[1, 2, 3]);
        check(&[1, 2, 3, 4], 2, &[1, 2, 3], &[2, 3, 4], &[1, 2, 3]);
        check(&[1, 2, 4], 1, &[1, 2, 3], &[1, 2, 4], &[1, 2, 4]);
        check(&[1, 2, 4], 1, &[1, 2, 3], &[1, 2], &[1, 2, 4]);
        // Of the two that stay, the first does not answer.
        check(&[1, 2], 2, &[1, 2, 3], &[2, 3], &[2]);
        check(&[2], 1, &[1], &[1, 2], &[2]);
        check(&[2], 1, &[1], &[1], &[]);
        check(&[1, 2, 3, 4, 5], 1, &[1, 2, 3], &[1, 2, 3, 4, 5], &[1, 2, 3, 4, 5]);
        check(&[1, 2, 3, 4, 5, 6, 7], 7, &[2, 3, 7], &[1, 2, 3, 4, 5, 6, 7], &[1, 2, 3, 4, 7]);
    }
}
