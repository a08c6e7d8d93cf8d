//! What a node states without a command: evidence, decided requests, and the return of its coins.

use super::Cluster;
use parking_lot::Mutex;
use std::time::{Duration, Instant};
use wizefs_api::clock::HOUR;
use wizefs_api::error::{Kind, Result};
use wizefs_api::problem::Problem;
use wizefs_api::{self as api, now_us};
use wizefs_ledger::stake::{Action, StakeOp, UNBONDING_US};
use wizefs_ledger::{Draft, Hash, Standing};
use wizefs_runner::{Pace, Worker, only_if};
use wizefs_storage::chain::{Chain, state};

/// Interval between checks for something to do.
const INTERVAL: Duration = Duration::from_millis(500);
/// How long a decided request is left to the node whose agreement has decided it.
const GRACE: Duration = Duration::from_secs(2);
/// Coins are fetched this much later than allowed, because the clock of a proposer may be behind.
const FETCH_DELAY_US: u64 = 60_000_000;

/// The decided requests, each with the time at which this node states it.
pub(super) type Decided = Vec<(Hash, Instant)>;

pub(crate) static DUTIES: Worker<Cluster> = Worker {
    name: "stake",
    pace: Pace::every(INTERVAL),
    backoff: |_| INTERVAL..=INTERVAL,
    due: |cluster, _| Ok(only_if(cluster.ledger.standing() != Standing::Gone)),
    run: |cluster, _| {
        let mut decided = cluster.decided_requests().lock();
        *decided = do_due(cluster, &std::mem::take(&mut decided))?;
        Ok(())
    },
    problem: |_, error| Problem::task_failed("stake", "a statement about stake is not recorded", error),
    finish: None,
};

fn do_due(cluster: &Cluster, before: &Decided) -> Result<Decided> {
    cluster.try_to_return()?;
    if cluster.agreement.links().is_set_back() {
        return Ok(Decided::new());
    }
    if let Some(voting) = cluster.agreement.voting() {
        for double in voting.take_evidence() {
            tracing::error!(key = api::hex(&double.key), "a voter has signed twice");
            state_once(&cluster.chain, Action::Stake(StakeOp::Evidence(Box::new(double))))?;
        }
        // A proof of what came before the switch needs a block with a certificate.
        if !cluster.ledger.tip().header.is_staked() && cluster.ledger.pending().count() == 0 {
            cluster.chain.state_skip()?;
        }
    }
    fetch_coins(cluster)?;
    let decided = state_decided(cluster, before)?;
    cluster.readers.name_remaining()?;
    Ok(decided)
}

/// Fetch the coins of a vote that has ended. Under stake, the time of a block must show that they are free: with a wrong clock here,
/// the statement would hold up all later ones of this node.
fn fetch_coins(cluster: &Cluster) -> Result<()> {
    let stake = cluster.ledger.stake_of(cluster.ledger.own().public())?;
    let Some(back_us) = stake.and_then(|stake| stake.back_us) else { return Ok(()) };
    if cluster.ledger.is_staked() {
        let free_us = back_us.saturating_add(UNBONDING_US);
        if now_us() < free_us.saturating_add(FETCH_DELAY_US) {
            return Ok(());
        }
        if cluster.ledger.tip().header.time_us < free_us {
            return cluster.ask_for_time();
        }
    }
    state_once(&cluster.chain, Action::Stake(StakeOp::Fetch))
}

/// State something, unless the chain or a pending statement has it already.
fn state_once(chain: &Chain, action: Action) -> Result<()> {
    match chain.state_all(vec![Draft { time_us: now_us(), statement: action.into() }]) {
        Err(error) if error.kind == Kind::Refused => Ok(()),
        stated => stated.map(|_| chain.sealer.notice()),
    }
}

fn state_decided(cluster: &Cluster, before: &Decided) -> Result<Decided> {
    let (nodes, mut decided) = (cluster.ledger.nodes().unwrap_or_default(), Decided::new());
    for one in cluster.ledger.requests()? {
        if !cluster.requests.is_ready(&one, &nodes)? {
            continue;
        }
        match before.iter().find(|(id, _)| *id == one.id).map(|(_, due)| *due) {
            Some(due) if due > Instant::now() => decided.push((one.id, due)),
            Some(_) => {
                if let Err(error) = state(&cluster.chain, [one.request.into()]) {
                    tracing::debug!(%error, id = %one.id, "a decided request is not stated");
                }
            }
            None => decided.push((one.id, Instant::now() + GRACE)),
        }
    }
    Ok(decided)
}

impl Cluster {
    /// Have the voters date a block, at most once an hour.
    fn ask_for_time(&self) -> Result<()> {
        if self.asked_for_time.lock().is_some_and(|asked| asked.elapsed() < HOUR) {
            return Ok(());
        }
        self.chain.order_block()?;
        *self.asked_for_time.lock() = Some(Instant::now());
        Ok(())
    }

    fn decided_requests(&self) -> &Mutex<Decided> {
        &self.decided
    }
}
