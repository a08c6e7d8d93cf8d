//! What a wallet may state under stake, and how much in a day.

use super::{ApplyError, Step, refuse};
use crate::codec::encode;
use crate::state::{EntryVersion, row};
use crate::transaction::action::{Action, Request, StakeOp};
use crate::transaction::{Body, NodeRecord, Nodes, Transaction};
use crate::voting::{DAY_US, cost, records};
use crate::wallet::PublicKey;

/// The bytes by which `agree` and `stake` may exceed the allowance, so that the voters can still raise it.
const EXTRA_BYTES: u64 = 1 << 20;
/// What each row that a transaction changes counts in the allowance.
const ROW_BYTES: usize = 128;

impl Step<'_> {
    /// Refuse what the rules without stake allow, but a member could use against the others.
    pub(super) fn check_right(&mut self, body: &Body, nodes: &Nodes, author: &PublicKey) -> Result<(), ApplyError> {
        let Some(node) = nodes.of(author) else {
            let is_about_own =
                matches!(body, Body::Token(_) | Body::Rotate(_) | Body::Action(Action::Stake(StakeOp::Fetch)));
            return if is_about_own { Ok(()) } else { refuse("under stake, only a node of the chain states that") };
        };
        match body {
            Body::Hand { bucket, owner } => self.check_hand((bucket, owner), nodes, author),
            Body::KeyValue(pair) if !self.owns_key(nodes, node, &pair.key)? => {
                let used = self.use_request(&Request::Value(pair.clone()), nodes, author);
                used.map(drop).or_else(|error| match error {
                    ApplyError::Refused(why) => refuse(format!("the key does not begin with {}/, so {why}", node.name)),
                    other => Err(other),
                })
            }
            _ => Ok(()),
        }
    }

    /// Each key has at most one node that writes it, so that nobody can take the place of another's record.
    fn owns_key(&self, nodes: &Nodes, node: &NodeRecord, key: &[u8]) -> Result<bool, ApplyError> {
        if (key.starts_with(records::SNAPSHOT) || key.starts_with(records::ERASED)) && !nodes.has_rules_3() {
            return Ok(false);
        }
        if (key.starts_with(records::EXCLUDE) || key.starts_with(records::VERSIONS)) && !nodes.has_rules_4() {
            return Ok(false);
        }
        if key.starts_with(records::ROAMING) {
            return Ok(nodes.has_rules_4() && key == records::roaming_key(&node.wallet));
        }
        if let Some(bucket) = records::bucket_in(key) {
            // Only the log of exports is read, so a reader takes nobody's place.
            let may_export = key.starts_with(records::EXPORT) && self.look().readers(&bucket)?.contains(&node.wallet);
            return Ok(may_export || self.look().bucket(&bucket)?.is_some_and(|record| record.owner == node.wallet));
        }
        if let Some(id) = key.strip_prefix(records::WHO) {
            // A record from before the switch may have any id.
            return Ok(id.first() == Some(&node.number.to_le_bytes()[0]) && self.view.get(&row::value(key))?.is_none());
        }
        Ok(match key.strip_prefix(records::TIME) {
            Some(witness) => witness.starts_with(format!("{}.", node.number).as_bytes()),
            None => key.starts_with(format!("{}/", node.name).as_bytes()),
        })
    }

    /// Count a transaction in a block of this time against the allowance of its author.
    pub(super) fn charge(
        &mut self,
        transaction: &Transaction,
        nodes: &Nodes,
        author: &PublicKey,
        time_us: u64,
    ) -> Result<(), ApplyError> {
        let number = nodes.of(author).map_or(0, |node| node.number);
        let bytes = borsh::object_length(transaction).unwrap_or(usize::MAX);
        let used = self.look().used(number, time_us)?.saturating_add(cost(bytes.max(self.rows.len() * ROW_BYTES)));
        let is_urgent = matches!(transaction.body(), Some(Body::Action(Action::Stake(_) | Action::Agree(_))));
        if used > self.look().allowance()?.saturating_add(if is_urgent { EXTRA_BYTES } else { 0 }) {
            return Err(ApplyError::Early("the allowance of its author for this day is used up"));
        }
        self.set(row::used(number), encode(&(EntryVersion::V1, time_us / DAY_US, used)));
        Ok(())
    }
}
