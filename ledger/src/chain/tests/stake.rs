//! Chains whose machines vote by stake. These tests sign the certificates themselves.

mod certificates;
mod coins;
mod lines;
mod members;
mod pieces;
mod shards;

use std::cell::Cell;

use super::merged::{Cluster, cosigner, create_as, open, state, wallet};
use super::*;
use crate::block::Header;
use crate::stake::*;
use crate::transaction::{Body, Pair};

/// Several nodes, and the clock of all of them.
struct Staked {
    cluster: Cluster,
    now_us: Cell<u64>,
}

impl std::ops::Deref for Staked {
    type Target = Cluster;

    fn deref(&self) -> &Cluster {
        &self.cluster
    }
}

#[track_caller]
fn assert_refused<T: std::fmt::Debug>(result: Result<T>, why: &str) {
    assert!(matches!(&result, Err(LedgerError::Refused(said)) if said.contains(why)), "{result:?} instead of {why}");
}

fn value(key: &[u8]) -> Statement {
    Statement::KeyValue(Pair::setting(key, Some(b"value")).unwrap().remove(0))
}

impl Staked {
    /// Nodes that have locked these coins, and have as many left. They still seal as under Raft.
    fn locked(coins: &[u64]) -> Staked {
        let chain = Staked { cluster: Cluster::new(coins.len() as u64), now_us: Cell::new(now_us()) };
        for (number, coins) in (1..).zip(coins).skip(1) {
            chain.send(1, number, 2 * coins).unwrap();
        }
        chain.settle();
        for (number, coins) in (1..).zip(coins) {
            chain.state(number, chain.ledger(number).locking(*coins).unwrap()).unwrap();
        }
        chain.settle();
        chain
    }

    fn new(weights: &[u64]) -> Staked {
        let chain = Staked::locked(weights);
        chain.decide(&chain.with_weights(weights), &chain.numbers()).unwrap();
        chain
    }

    fn numbers(&self) -> Vec<u64> {
        (1..=self.nodes.len() as u64).collect()
    }

    fn weights(&self) -> Vec<u64> {
        self.ledger(1).nodes().unwrap().list.iter().map(|node| node.stake).collect()
    }

    fn with_weights(&self, weights: &[u64]) -> Request {
        let mut nodes = self.ledger(1).nodes().unwrap();
        nodes.list.iter_mut().zip(weights).for_each(|(node, weight)| node.stake = *weight);
        Request::Nodes(nodes)
    }

    fn state(&self, number: u64, statement: impl Into<Statement>) -> Result<TxId> {
        let draft = Draft { time_us: self.now_us.get(), statement: statement.into() };
        Ok(self.ledger(number).submit_own(vec![draft], &[])?[0])
    }

    fn send(&self, from: u64, to: u64, amount: u64) -> Result<TxId> {
        let transfer = self.ledger(from).draft_transfer(wallet(from).public(), wallet(to).address(), amount)?;
        self.ledger(from).submit_transfer(transfer.signed_by(&wallet(from)))
    }

    fn agree(&self, request: &Request, numbers: &[u64]) {
        for number in numbers {
            self.state(*number, self.ledger(*number).agreement(request.clone(), true).unwrap()).unwrap();
        }
        self.settle();
    }

    /// These nodes agree, and the first of them states the request.
    fn decide(&self, request: &Request, numbers: &[u64]) -> Result<()> {
        self.agree(request, numbers);
        self.state(numbers[0], request.clone()).map(|_| self.settle())
    }

    /// The numbers of the voters, by their places.
    fn voters(&self) -> Vec<u64> {
        self.ledger(1).nodes().unwrap().voters().map(|node| node.number).collect()
    }

    fn precommit(&self, value: Hash) -> Message {
        let (ledger, voters) = (self.ledger(1), self.ledger(1).voters().unwrap());
        voters.message(ledger.chain_id(), ledger.tip().header.height + 1, 0, MessageKind::Precommit, Some(value))
    }

    fn certificate(&self, message: Message, places: &[u8]) -> Certificate {
        let sign = |place: &u8| (*place, message.sign(&cosigner(self.voters()[usize::from(*place)])).signature);
        Certificate { round: 0, signatures: places.iter().map(sign).collect() }
    }

    fn propose(&self, lanes: &[Vec<Vec<u8>>]) -> Option<(MergedBlock, Hash)> {
        let lanes: Vec<&[Vec<u8>]> = lanes.iter().map(Vec::as_slice).collect();
        self.ledger(self.voters()[0]).propose_for_vote(&lanes, self.now_us.get()).unwrap()
    }

    fn lanes(&self) -> Vec<Vec<Vec<u8>>> {
        self.nodes.iter().map(|(ledger, _)| ledger.lane(u64::MAX)).collect()
    }

    /// Make one block from these lanes final on all nodes.
    fn vote_on(&self, lanes: &[Vec<Vec<u8>>]) -> Option<MergedBlock> {
        let (merged, value) = self.propose(lanes)?;
        let certificate = self.certificate(self.precommit(value), &(0..self.voters().len() as u8).collect::<Vec<_>>());
        for (ledger, _) in &self.nodes {
            assert_eq!(ledger.check_proposal(&merged).unwrap(), value);
            assert!(matches!(ledger.adopt_certified(&merged, &certificate, &[]).unwrap(), Adopted::Written(_)));
        }
        Some(merged)
    }

    /// Seal until nothing applies any more.
    fn settle(&self) {
        while !self.ledger(1).is_staked() {
            let Some(merged) = self.proposed_by(1) else { return };
            self.nodes.iter().for_each(|(ledger, _)| drop(ledger.adopt(&merged, &[]).unwrap()));
        }
        while self.ledger(1).is_staked() && self.vote_on(&self.lanes()).is_some() {}
    }

    /// The bytes of a statement that the ledger of its node has not judged.
    fn forged(&self, number: u64, body: Body) -> Vec<u8> {
        let author = *wallet(number).public();
        let sequence = crate::state::Look(&Sealed(&*self.nodes[0].1)).sequence(&author).unwrap();
        self.ledger(1).unsigned(&author, sequence, self.now_us.get(), body).unwrap().signed_by(&wallet(number))
    }

    /// Check that no voter proposes this transaction, or accepts a block with it.
    #[track_caller]
    fn assert_invalid(&self, bytes: Vec<u8>, why: &str) {
        assert!(self.propose(&[vec![bytes.clone()]]).is_none(), "it is proposed");
        let (mut merged, _) = self.propose(&[vec![self.forged(self.voters()[0], Body::Skip)]]).unwrap();
        merged.transactions = vec![bytes];
        assert_refused(self.ledger(2).check_proposal(&merged), why);
    }

    /// Two prevotes of a node for the next block.
    fn double_signature(&self, number: u64) -> DoubleSignature {
        let prevote = |byte| Message { kind: MessageKind::Prevote, ..self.precommit(Hash([byte; 32])) };
        DoubleSignature::new(cosigner(number).public(), [1, 2].map(|byte| prevote(byte).sign(&cosigner(number))))
    }
}

fn evidence(double: DoubleSignature) -> Action {
    Action::Stake(StakeOp::Evidence(Box::new(double)))
}

#[test]
fn the_switch_needs_all_of_at_least_four_miners_and_their_coins() {
    let three = Staked::locked(&[10, 10, 10]);
    assert_refused(three.decide(&three.with_weights(&[10, 10, 10]), &[1, 2, 3]), "at least four");
    let chain = Staked::locked(&[40, 20, 20, 20, 20]);
    for (weights, why) in [
        ([20, 20, 20, 20, 0], "need a weight"),
        ([20, 20, 20, 20, 21], "has not locked 21"),
        ([40, 20, 20, 20, 20], "a third"),
    ] {
        assert_refused(chain.decide(&chain.with_weights(&weights), &chain.numbers()), why);
    }
    let request = chain.with_weights(&[39, 20, 20, 20, 20]);
    assert_refused(chain.decide(&request, &[1, 2, 3, 4]), "every node");
    let open = chain.ledger(3).requests().unwrap().pop().unwrap();
    assert_eq!((open.request, open.agreed, open.is_decided), (request.clone(), vec![1, 2, 3, 4], false));
    create_as(chain.ledger(2), &wallet(2), "before");
    chain.decide(&request, &[5]).unwrap();
    assert!(chain.ledger(2).is_staked() && !chain.ledger(2).tip().header.is_staked());
    assert_eq!(chain.ledger(2).requests().unwrap(), []);
    assert_eq!(chain.ledger(1).propose(&[], true).unwrap(), None, "the master makes no further block");
    create_as(chain.ledger(2), &wallet(2), "after");
    let balance = chain.ledger(1).balance(&wallet(1).address()).unwrap();
    chain.settle();
    let bytes = chain.ledger(3).tip().header.to_bytes();
    assert_eq!((bytes.len(), &bytes[229..]), (239, &[0, 3, 0, 0, 0, 0, 0, 0, 0, 0][..]));
    assert_eq!(chain.ledger(1).balance(&wallet(1).address()).unwrap(), balance, "a block has no reward");
    assert_eq!(open_again(&chain, 4).voters(), chain.ledger(1).voters());
    chain.assert_equal();
}

fn open_again(chain: &Staked, number: u64) -> Ledger {
    open(chain.nodes[number as usize - 1].1.rows(), number).0
}

#[test]
fn the_new_bodies_have_their_tags_and_need_rules_2() {
    let chain = Staked::locked(&[10, 10]);
    let agreement = chain.ledger(1).agreement(Request::Stake(StakeOp::Allowance(MIN_ALLOWANCE)), true).unwrap();
    let readers = Action::Readers { bucket: Hash::ZERO, wallets: Vec::new() };
    for (action, start) in [(readers, &[7, 0][..]), (Action::Stake(StakeOp::Back), &[17, 1]), (agreement, &[25])] {
        let bytes = chain.forged(1, Body::Action(action.clone()));
        assert!(bytes[130..].starts_with(start));
        let decoded = Transaction::from_bytes(&bytes).unwrap();
        assert_eq!((decoded.body(), decoded.pair()), (Some(&Body::Action(action.clone())), None));
        assert_eq!(decoded.body().unwrap().kind(), [start[0], 0]);
        let old = Cluster::with_rules(2, crate::FIRST_RULES);
        assert_refused(state(old.ledger(1), &wallet(1), action.into()), "needs rules 2");
    }
    let not_an_action =
        Pair { key: Vec::new(), left: 0, before: 0, value: Some(crate::transaction::Part(vec![2; 33])) };
    assert_refused(chain.state(1, Statement::KeyValue(not_an_action)), "a key has");
}

proptest::proptest! {
    #[test]
    fn a_changed_statement_or_header_decodes_only_to_itself(place: proptest::sample::Index, byte: u8, which in 0..4usize) {
        static SAMPLES: std::sync::LazyLock<[Vec<u8>; 4]> = std::sync::LazyLock::new(|| {
            let chain = Staked::new(&[10; 4]);
            let agreement = chain.ledger(1).agreement(chain.with_weights(&[9; 4]), true).unwrap();
            let actions = [agreement, evidence(chain.double_signature(2)), chain.ledger(1).locking(5).unwrap()];
            let [one, two, three] = actions.map(|action| chain.forged(1, Body::Action(action)));
            [one, two, three, chain.propose(&[vec![chain.forged(1, Body::Skip)]]).unwrap().0.block.to_bytes()]
        });
        let mut bytes = SAMPLES[which].clone();
        *place.get_mut(&mut bytes[130..]) = byte;
        let again = match which {
            3 => Block::from_bytes(&bytes).map(|block| block.to_bytes()),
            _ => Transaction::from_bytes(&bytes).map(|transaction| transaction.to_bytes()),
        };
        proptest::prop_assert!(again.is_err() || again == Ok(bytes));
    }
}
