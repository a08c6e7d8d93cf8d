//! What a node states without a command: evidence, decided requests, and the return of its coins.

use super::{Requests, state};
use crate::api::now_us;
use crate::error::{Kind, Result};
use crate::node::Node;
use crate::node::cluster::Cluster;
use crate::node::copies::Readers;
use crate::problem::Problem;
use crate::runner::{Pace, Worker, only_if};
use std::time::{Duration, Instant};
use wizefs_ledger::stake::{Action, StakeOp, UNBONDING_US};
use wizefs_ledger::{Draft, Hash, Standing};

/// Interval between checks for something to do.
const INTERVAL: Duration = Duration::from_millis(500);
/// How long a decided request is left to the node whose agreement has decided it.
const GRACE: Duration = Duration::from_secs(2);
/// Coins are fetched this much later than allowed, because the clock of a proposer may be behind.
const FETCH_DELAY_US: u64 = 60_000_000;

/// The decided requests, each with the time at which this node states it.
pub(in crate::node) type Decided = Vec<(Hash, Instant)>;

pub(in crate::node) static DUTIES: Worker<Node> = Worker {
    name: "stake",
    pace: Pace::every(INTERVAL),
    backoff: |_| INTERVAL..=INTERVAL,
    due: |node, _| Ok(only_if(node.ledger.standing() != Standing::Gone)),
    run: |node, _| {
        let mut decided = Cluster::of(node).decided_requests().lock();
        *decided = do_due(node, &std::mem::take(&mut decided))?;
        Ok(())
    },
    problem: |_, error| Problem::task_failed("stake", "a statement about stake is not recorded", error),
    finish: None,
};

fn do_due(node: &Node, before: &Decided) -> Result<Decided> {
    let cluster = Cluster::of(node);
    cluster.try_to_return()?;
    if cluster.links().is_set_back() {
        return Ok(Decided::new());
    }
    if let Some(voting) = cluster.voting() {
        for double in voting.take_evidence() {
            tracing::error!(key = crate::api::hex(&double.key), "a voter has signed twice");
            state_once(node, Action::Stake(StakeOp::Evidence(Box::new(double))))?;
        }
        // A proof of what came before the switch needs a block with a certificate.
        if !node.ledger.tip().header.is_staked() && node.ledger.pending().count() == 0 {
            cluster.state_skip()?;
        }
    }
    fetch_coins(node)?;
    let decided = state_decided(node, before)?;
    Readers::of(node).name_remaining()?;
    Ok(decided)
}

/// Fetch the coins of a vote that has ended. Under stake, the time of a block must show that they are free: with a wrong clock here,
/// the statement would hold up all later ones of this node.
fn fetch_coins(node: &Node) -> Result<()> {
    let stake = node.ledger.stake_of(node.wallet.public())?;
    let Some(back_us) = stake.and_then(|stake| stake.back_us) else { return Ok(()) };
    if node.ledger.is_staked() {
        let free_us = back_us.saturating_add(UNBONDING_US);
        if now_us() < free_us.saturating_add(FETCH_DELAY_US) {
            return Ok(());
        }
        if node.ledger.tip().header.time_us < free_us {
            return Cluster::of(node).ask_for_time();
        }
    }
    state_once(node, Action::Stake(StakeOp::Fetch))
}

/// State something, unless the chain or a pending statement has it already.
fn state_once(node: &Node, action: Action) -> Result<()> {
    match node.state_all(vec![Draft { time_us: now_us(), statement: action.into() }]) {
        Err(error) if error.kind == Kind::Refused => Ok(()),
        stated => stated.map(|_| node.sealer.notice()),
    }
}

fn state_decided(node: &Node, before: &Decided) -> Result<Decided> {
    let (nodes, mut decided) = (node.ledger.nodes().unwrap_or_default(), Decided::new());
    for one in node.ledger.requests()? {
        if !Requests::of(node).is_ready(&one, &nodes)? {
            continue;
        }
        match before.iter().find(|(id, _)| *id == one.id).map(|(_, due)| *due) {
            Some(due) if due > Instant::now() => decided.push((one.id, due)),
            Some(_) => {
                if let Err(error) = state(node, [one.request.into()]) {
                    tracing::debug!(%error, id = %one.id, "a decided request is not stated");
                }
            }
            None => decided.push((one.id, Instant::now() + GRACE)),
        }
    }
    Ok(decided)
}
