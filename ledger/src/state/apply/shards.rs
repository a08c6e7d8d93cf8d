//! The rules for shards. An anchor is recorded only if it continues the last one, so a shard cannot prove two histories.

use super::{ApplyError, Step, refuse};
use crate::checkpoint::{Checkpoint, ED25519, NoteLine, Vkey, origin, verify_ed25519};
use crate::codec::{Label, encode};
use crate::hash::Hash;
use crate::merkle::ConsistencyProof;
use crate::stake_key::{StakeKey, StakeLine};
use crate::state::shard::Shard;
use crate::state::{EntryVersion, row};
use crate::transaction::Nodes;
use crate::transaction::action::Request;
use crate::transaction::shard::{Admission, Anchor, ShardOp, ShardStatement, end_bytes};
use crate::wallet::PublicKey;

impl Step<'_> {
    /// `author` is the first key of the wallet that states it.
    pub(super) fn shard(
        &mut self,
        statement: ShardStatement,
        nodes: &Nodes,
        author: &PublicKey,
    ) -> Result<(), ApplyError> {
        if nodes.of(author).is_none() || statement.is_decision() && !nodes.seals(author) {
            return refuse("this wallet may not state that about a shard");
        }
        if statement.is_decision() && nodes.is_staked() {
            self.use_request(&Request::Shard(statement.clone()), nodes, author)?;
        }
        let ShardStatement { name, op } = statement;
        let (main, txid) = (origin(&self.chain), Some(self.txid));
        let shard = match (op, self.look().row::<Shard>(&row::shard(&name))?) {
            (ShardOp::Admit(admission), known) => self.admit(&name, admission, known)?,
            (_, None) => return refuse(format!("there is no shard {name}")),
            (_, Some(Shard { ended: Some(_), .. })) => return refuse(format!("the shard {name} has ended")),
            (ShardOp::Anchor(anchor), Some(shard)) => {
                Shard { anchor: txid, ..continued(shard, anchor).or_else(refuse)? }
            }
            (ShardOp::Show(show), Some(shard)) => {
                if show.counter != shard.counter + 1 || !show.is_signed_by(&shard.admission.link, &main, &name) {
                    return refuse("the shard has not signed this as its next statement");
                }
                Shard { counter: show.counter, show: txid, ..shard }
            }
            (ShardOp::End(signature), Some(shard)) => {
                let signed = end_bytes(&main, &name, shard.counter + 1);
                if signature.is_some_and(|signature| !verify_ed25519(&shard.admission.link, &signed, &signature)) {
                    return refuse("the shard has not signed this as its next statement");
                }
                Shard { counter: shard.counter + 1, ended: txid, ..shard }
            }
        };
        self.set(row::shard(&name), encode(&shard));
        Ok(())
    }

    fn admit(&mut self, name: &Label, admission: Admission, known: Option<Shard>) -> Result<Shard, ApplyError> {
        let named = row::shard_name(admission.origin());
        if Vkey::parse(&admission.key).is_none() && StakeKey::parse(&admission.key).is_none() {
            return refuse("a shard needs the verifier key or the stake key of a chain");
        }
        if admission.origin() == origin(&self.chain) {
            return refuse("a chain cannot be its own shard");
        }
        if let Some(other) = self.look().row::<Label>(&named)?.filter(|other| other != name) {
            return refuse(format!("this chain has been admitted as the shard {other}"));
        }
        // Otherwise anybody with an invitation could continue the history of another.
        if known
            .as_ref()
            .is_some_and(|it| it.admission.origin() != admission.origin() || it.admission.link != admission.link)
        {
            return refuse(format!("the name {name} belongs to another shard"));
        }
        self.set(named, encode(name));
        let (admitted, voters) = (self.txid, StakeKey::parse(&admission.key).map(|key| key.voters));
        Ok(match known {
            Some(known) => {
                let (may_restart, counter) = (known.size > 0, known.counter + 1);
                Shard { admission, admitted, voters, may_restart, counter, ended: None, ..known }
            }
            None => Shard {
                version: EntryVersion::V1,
                admission,
                admitted,
                voters,
                restarts: 0,
                may_restart: false,
                size: 0,
                root: Hash::ZERO,
                anchor: None,
                counter: 0,
                show: None,
                ended: None,
            },
        })
    }
}

/// A shard after an anchor. The error is the broken rule.
fn continued(shard: Shard, Anchor { restarts, checkpoint, path }: Anchor) -> Result<Shard, &'static str> {
    let (Checkpoint { size, root, .. }, voters) =
        judged(&shard, &checkpoint).ok_or("the shard has not signed this checkpoint")?;
    let old = match restarts.checked_sub(shard.restarts) {
        Some(0) => shard.size,
        Some(1) if shard.may_restart => 0,
        _ => return Err("a shard begins another history only after it was admitted again"),
    };
    if size <= old || !(ConsistencyProof { old, new: size, path }).verify(&shard.root, &root) {
        return Err("this checkpoint does not continue the last anchor");
    }
    Ok(Shard { voters, restarts, may_restart: false, size, root, ..shard })
}

/// What a note states, and who votes after that. None unless it has exactly the signatures that the shard needs.
///
/// Under stake every member has the key of the log. So once a shard has shown a line of its voters, only such lines count.
fn judged(shard: &Shard, note: &str) -> Option<(Checkpoint, Option<Hash>)> {
    let (checkpoint, text, signatures) = Checkpoint::parse(note)?;
    if checkpoint.origin != shard.admission.origin() || text != checkpoint.text() {
        return None;
    }
    let lines: Vec<NoteLine<'_>> = signatures.lines().map(NoteLine::parse).collect::<Option<_>>()?;
    let is_of_log = |line: &NoteLine<'_>| {
        let key = Vkey::parse(&shard.admission.key);
        key.is_some_and(|key| line.is_of(&key, ED25519) && key.verify(text.as_bytes(), &line.signature))
    };
    let voters = match (shard.voters, &lines[..]) {
        (None, [log]) if is_of_log(log) => None,
        (None, [log, stake]) if is_of_log(log) => Some(StakeLine::ends(stake, &checkpoint)?.1),
        (Some(known), [stake]) => Some(StakeLine::ends(stake, &checkpoint).filter(|(first, _)| *first == known)?.1),
        _ => return None,
    };
    Some((checkpoint, voters))
}
