//! Which signers of checkpoints you trust: a list of verifier keys, or a C2SP `tlog-policy`.

use std::collections::{HashMap, HashSet};

use super::anchor::{Anchored, ProvenAnchor};
use super::witness::{Cosignature, Cosigner, Witness};
use crate::checkpoint::{Checkpoint, CheckpointError, ED25519, NoteLine, Vkey, hex4};
use crate::stake_key::{Certified, StakeKey, StakeLine};

/// Which logs are trusted, and how many witnesses must have seen a checkpoint.
#[derive(Debug, Clone, Default)]
pub struct Policy {
    logs: Vec<Vkey>,
    /// For their logs, no other key counts, because every member has the log's key.
    stakes: Vec<StakeKey>,
    /// By name, in the order of the file. A group may name only entries above it.
    members: HashMap<String, Member>,
    quorum: Option<String>,
    /// Whether a log that it trusts vouches for its shards.
    accepts_shards: bool,
}

#[derive(Debug, Clone)]
enum Member {
    Witness(Witness),
    Group { needed: usize, members: Vec<String>, depth: usize },
}

/// Things that may appear only once: keys of logs and witnesses, and names in groups.
#[derive(Default)]
struct Taken {
    logs: HashSet<[u8; 32]>,
    witnesses: HashSet<Vec<u8>>,
    grouped: HashSet<String>,
}

/// The deepest nesting of groups: more than anybody needs, and safe for recursion.
const MOST_DEPTH: usize = 16;

/// Why text is not a policy.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("line {line}: {what}")]
pub struct BadPolicy {
    /// The number of the line, from 1; the last one if something is missing.
    pub line: usize,
    /// The problem.
    pub what: &'static str,
}

/// The verdict of a policy about a checkpoint with valid signatures.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Trust {
    /// A trusted log and enough witnesses have signed it. Of a stake key, this has the hash of the first voters.
    Trusted(Vkey),
    /// No signature of its log has a trusted key. Contains the ids of the keys in hex.
    NoTrustedKey(Vec<String>),
    /// A trusted log has signed it, but too few witnesses.
    TooFewWitnesses(Vkey),
}

impl Policy {
    /// Trust these logs, without witnesses.
    pub fn of_logs(logs: Vec<Vkey>) -> Policy {
        Policy { logs, ..Policy::default() }
    }

    /// Trust the log with this verifier key or stake key. None if the text is neither.
    pub fn of_key(key: &str) -> Option<Policy> {
        let mut policy = Policy::default();
        policy.add_unique(key, &mut Taken::default()).ok().map(|()| policy)
    }

    /// Whether it has a stake key for the log with this origin. Then the key of that log counts for nothing.
    pub fn has_stake_for(&self, origin: &str) -> bool {
        self.stakes.iter().any(|stake| stake.origin == origin)
    }

    /// Also trust a checkpoint that a trusted log has anchored. Whoever shows the verdict must then name the shard.
    #[must_use]
    pub fn with_shards(self) -> Policy {
        Policy { accepts_shards: true, ..self }
    }

    /// Whether it has any key for the log with this origin.
    pub fn names(&self, origin: &str) -> bool {
        self.has_stake_for(origin) || self.logs.iter().any(|log| log.name == origin)
    }

    /// Trust one more log.
    #[cfg(test)]
    pub(crate) fn add_log(&mut self, log: Vkey) {
        self.logs.push(log);
    }

    /// Believe the times of one more witness. No quorum needs it.
    pub fn add_cosigner(&mut self, name: &str, cosigner: Cosigner) {
        self.members.entry(name.to_owned()).or_insert(Member::Witness(cosigner.0));
    }

    /// Judge one cosignature line, with its end.
    ///
    /// # Errors
    /// It is malformed; or the policy has its key, and it is not valid.
    pub fn cosignature(&self, checkpoint: &Checkpoint, line: &str) -> Result<Cosignature, CheckpointError> {
        let line = line.strip_suffix('\n').filter(|line| !line.contains('\n')).and_then(NoteLine::parse);
        let line = line.ok_or(CheckpointError::Malformed)?;
        let time = u64::from_be_bytes(*line.signature.first_chunk().ok_or(CheckpointError::Malformed)?);
        let known = self.members.iter().find_map(|(name, member)| match member {
            Member::Witness(witness) if witness.made(&line) => Some((name, witness)),
            _ => None,
        });
        if known.is_some_and(|(_, witness)| !witness.has_signed(checkpoint, &checkpoint.text(), &line.signature)) {
            return Err(CheckpointError::Signature);
        }
        Ok(Cosignature {
            name: known.map_or(line.name, |(name, _)| name).to_owned(),
            key: format!("{}+{}", line.name, hex4(&line.id)),
            time,
            is_trusted: known.is_some(),
            key_hash: known.map(|(_, witness)| witness.key_hash()),
            is_of_own_node: line.name.strip_prefix(&checkpoint.origin).is_some_and(|rest| rest.starts_with('/')),
        })
    }

    /// Read one verifier key in each line, or a C2SP `tlog-policy`.
    ///
    /// # Errors
    /// The text is neither.
    pub fn parse(text: &str) -> Result<Policy, BadPolicy> {
        let mut policy = Policy::default();
        let mut taken = Taken::default();
        let (mut is_policy, mut last) = (false, 1);
        for (line, text) in (1..).zip(text.lines()) {
            let words: Vec<&str> = text.split([' ', '\t']).filter(|word| !word.is_empty()).collect();
            let bad = |what| BadPolicy { line, what };
            // The first word may be typed in capitals.
            let keyword = words.first().map(|word| word.to_ascii_lowercase());
            let words = match keyword.as_deref() {
                Some(keyword @ ("log" | "witness" | "group" | "quorum")) => [&[keyword], &words[1..]].concat(),
                _ => words,
            };
            match words.as_slice() {
                [] => continue,
                [first, ..] if first.starts_with('#') => continue,
                [key] if !is_policy => policy.add_unique(key, &mut taken).map_err(bad)?,
                ["log", key] | ["log", key, _] => {
                    is_policy = true;
                    policy.add_unique(key, &mut taken).map_err(bad)?;
                }
                ["witness", name, key] | ["witness", name, key, _] => {
                    is_policy = true;
                    let witness = Witness::parse(key).ok_or_else(|| bad("not the key of a witness"))?;
                    if !taken.witnesses.insert(witness.key().to_vec()) {
                        return Err(bad("the key of a witness appears twice"));
                    }
                    policy.define(name, Member::Witness(witness)).map_err(bad)?;
                }
                ["group", name, needed, members @ ..] => {
                    is_policy = true;
                    let group = policy.group(needed, members, &mut taken.grouped).map_err(bad)?;
                    policy.define(name, group).map_err(bad)?;
                }
                ["quorum", name] => {
                    is_policy = true;
                    policy.set_quorum(name).map_err(bad)?;
                }
                _ => return Err(bad("neither a verifier key nor a line of a policy")),
            }
            last = line;
        }
        if is_policy && policy.quorum.is_none() {
            return Err(BadPolicy { line: last, what: "a policy needs a quorum line" });
        }
        Ok(policy)
    }

    fn add_unique(&mut self, key: &str, taken: &mut Taken) -> Result<(), &'static str> {
        let (log, stake) = (Vkey::parse(key), StakeKey::parse(key));
        let bytes = log.as_ref().map(|log| log.key).or(stake.as_ref().map(|stake| stake.voters.0));
        if !taken.logs.insert(bytes.ok_or("not the verifier key of a log")?) {
            return Err("the key of a log appears twice");
        }
        self.logs.extend(log);
        self.stakes.extend(stake);
        Ok(())
    }

    fn define(&mut self, name: &str, member: Member) -> Result<(), &'static str> {
        if name == "none" || self.members.insert(name.to_owned(), member).is_some() {
            return Err("the name is taken");
        }
        Ok(())
    }

    fn group(&self, needed: &str, members: &[&str], grouped: &mut HashSet<String>) -> Result<Member, &'static str> {
        for name in members {
            if !self.members.contains_key(*name) {
                return Err("a member is not defined above");
            }
            if !grouped.insert((*name).to_owned()) {
                return Err("a member is in two groups");
            }
        }
        let needed = match needed {
            "any" => 1,
            "all" => members.len(),
            number => super::file::decimal(number).map_or(0, |number| usize::try_from(number).unwrap_or(usize::MAX)),
        };
        if needed == 0 || needed > members.len() {
            return Err("a group needs any, all, or a number of its members");
        }
        let depth_of = |name: &&str| match self.members.get(*name) {
            Some(Member::Group { depth, .. }) => *depth,
            _ => 0,
        };
        let depth = 1 + members.iter().map(depth_of).max().unwrap_or_default();
        if depth > MOST_DEPTH {
            return Err("groups are nested more than 16 deep");
        }
        Ok(Member::Group { needed, members: members.iter().map(|name| (*name).to_owned()).collect(), depth })
    }

    fn set_quorum(&mut self, name: &str) -> Result<(), &'static str> {
        if name != "none" && !self.members.contains_key(name) {
            return Err("the quorum is not defined above");
        }
        match self.quorum.replace(name.to_owned()) {
            Some(_) => Err("there is more than one quorum"),
            None => Ok(()),
        }
    }

    /// Judge a checkpoint in a C2SP signed note.
    ///
    /// # Errors
    /// It is malformed, or a signature with a key of the policy is not valid.
    pub fn judge(&self, note: &str) -> Result<Trust, CheckpointError> {
        let own = self.judge_signatures(note)?;
        Ok(match self.first_anchor(note)? {
            Some((anchor, trust)) if !self.names(&anchor.checkpoint.origin) => trust,
            _ => own,
        })
    }

    /// The anchor of a checkpoint, if this policy accepts shards, and trusts the main chain that has recorded it.
    ///
    /// # Errors
    /// As [`Policy::judge`].
    pub fn anchored(&self, note: &str) -> Result<Option<Anchored>, CheckpointError> {
        let Some((anchor, Trust::Trusted(key))) = self.first_anchor(note)? else { return Ok(None) };
        Ok(Some(Anchored { certified: self.certified(&anchor.proof.checkpoint)?, anchor, key }))
    }

    /// The first anchor in a log that this policy names, and the verdict on that log. Each such line must be valid.
    fn first_anchor(&self, note: &str) -> Result<Option<(ProvenAnchor, Trust)>, CheckpointError> {
        let (checkpoint, _, signatures) = Checkpoint::parse(note).ok_or(CheckpointError::Malformed)?;
        let lines = signatures.lines().filter(|_| self.accepts_shards).filter_map(NoteLine::parse);
        let mut first = None;
        for line in lines.filter(|line| self.names(line.name) && ProvenAnchor::is_one(line)) {
            let anchor = ProvenAnchor::in_line(&line, &checkpoint).ok_or(CheckpointError::Signature)?;
            let trust = self.judge_signatures(&anchor.proof.checkpoint)?;
            first.get_or_insert((anchor, trust));
        }
        Ok(first)
    }

    /// As [`Policy::judge`], without anchors.
    fn judge_signatures(&self, note: &str) -> Result<Trust, CheckpointError> {
        let (checkpoint, text, signatures) = Checkpoint::parse(note).ok_or(CheckpointError::Malformed)?;
        let lines: Vec<NoteLine<'_>> = signatures.lines().filter_map(NoteLine::parse).collect();
        let of_log = |log: &&Vkey| log.name == checkpoint.origin && lines.iter().any(|line| line.is_of(log, ED25519));
        let log = match self.has_stake_for(&checkpoint.origin) {
            true => self.certified(note)?.map(|Certified { key, .. }| Vkey { name: key.origin, key: key.voters.0 }),
            false => self
                .logs
                .iter()
                .find(of_log)
                .map(|log| Checkpoint::verify(note, log).map(|_| log.clone()))
                .transpose()?,
        };
        let Some(log) = log else {
            let of_origin = lines.iter().filter(|line| line.name == checkpoint.origin);
            return Ok(Trust::NoTrustedKey(of_origin.map(|line| hex4(&line.id)).collect()));
        };
        let quorum = self.quorum.as_deref().unwrap_or("none");
        let enough = quorum == "none" || self.has_seen(quorum, &checkpoint, text, &lines)?;
        Ok(if enough { Trust::Trusted(log) } else { Trust::TooFewWitnesses(log) })
    }

    /// The block of a checkpoint, if the note shows that the voters of a stake key in this policy have signed it.
    ///
    /// # Errors
    /// As [`Policy::judge`].
    pub fn certified(&self, note: &str) -> Result<Option<Certified>, CheckpointError> {
        let (checkpoint, _, signatures) = Checkpoint::parse(note).ok_or(CheckpointError::Malformed)?;
        let mut first = None;
        for line in signatures.lines().filter_map(NoteLine::parse).filter(|line| line.name == checkpoint.origin) {
            if let Some(key) = self.stakes.iter().find(|key| key.has_made(&line)) {
                let certified = StakeLine::check(&line.signature, key, &checkpoint);
                first = first.or(Some(certified.ok_or(CheckpointError::Signature)?));
            }
        }
        Ok(first)
    }

    fn has_seen(
        &self,
        name: &str,
        checkpoint: &Checkpoint,
        text: &str,
        lines: &[NoteLine<'_>],
    ) -> Result<bool, CheckpointError> {
        match self.members.get(name) {
            None => Ok(false),
            Some(Member::Group { needed, members, .. }) => {
                let mut seen = 0;
                for member in members {
                    seen += usize::from(self.has_seen(member, checkpoint, text, lines)?);
                }
                Ok(seen >= *needed)
            }
            Some(Member::Witness(witness)) => {
                // As for the log's own signatures: if one of several fails, the note is invalid.
                let own: Vec<_> = lines.iter().filter(|line| witness.made(line)).collect();
                match own.iter().all(|line| witness.has_signed(checkpoint, text, &line.signature)) {
                    true => Ok(!own.is_empty()),
                    false => Err(CheckpointError::Signature),
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::witness::ED25519 as COSIGNATURE;
    use super::*;
    use crate::checkpoint::{LogKey, origin};
    use crate::hash::Hash;
    use base64::Engine;
    use base64::engine::general_purpose::STANDARD;
    use ed25519_dalek::{Signer, SigningKey};

    fn log() -> (LogKey, String, Vkey) {
        let key = LogKey::from_seed(&[9; 32]);
        let checkpoint = Checkpoint { origin: origin(&Hash([1; 32])), size: 12, root: Hash([2; 32]) };
        let vkey = Vkey { name: checkpoint.origin.clone(), key: key.public() };
        let note = checkpoint.sign(&key);
        (key, note, vkey)
    }

    fn witness(number: u8) -> (SigningKey, Vkey) {
        let key = SigningKey::from_bytes(&[number; 32]);
        let vkey = Vkey { name: format!("witness.example/{number}"), key: key.verifying_key().to_bytes() };
        (key, vkey)
    }

    fn line_of(vkey: &Vkey) -> String {
        let bytes = [&[COSIGNATURE][..], &vkey.key].concat();
        format!("{}+{}+{}", vkey.name, hex4(&vkey.id_as(COSIGNATURE)), STANDARD.encode(bytes))
    }

    fn cosign(note: &str, number: u8, time: u64) -> String {
        let (key, vkey) = witness(number);
        let (_, text, _) = Checkpoint::parse(note).unwrap();
        let signature = key.sign(format!("cosignature/v1\ntime {time}\n{text}").as_bytes()).to_bytes();
        let bytes = [&vkey.id_as(COSIGNATURE)[..], &time.to_be_bytes(), &signature].concat();
        format!("{note}\u{2014} {} {}\n", vkey.name, STANDARD.encode(bytes))
    }

    #[test]
    fn a_list_of_keys_trusts_those_logs() {
        let (_, note, vkey) = log();
        let trusting = Policy::parse(&format!("# ours\n{vkey}\n")).unwrap();
        assert_eq!(trusting.judge(&note), Ok(Trust::Trusted(vkey.clone())));
        let from_windows = Policy::parse(&format!("# ours\r\n{vkey}\r\n")).unwrap();
        assert_eq!(from_windows.judge(&note), Ok(Trust::Trusted(vkey.clone())));
        let id = hex4(&vkey.id());
        assert_eq!(Policy::parse("").unwrap().judge(&note), Ok(Trust::NoTrustedKey(vec![id])));
        let forged = note.replacen("12", "13", 1);
        assert_eq!(trusting.judge(&forged), Err(CheckpointError::Signature));
    }

    #[test]
    fn a_policy_counts_witnesses() {
        let (_, note, vkey) = log();
        let keys: Vec<String> = (1..=3).map(|number| line_of(&witness(number).1)).collect();
        let policy = format!(
            "log {vkey}\nwitness a {}\nwitness b {} https://b.example\nwitness c {}\ngroup g 2 a b c\nquorum g\n",
            keys[0], keys[1], keys[2]
        );
        let policy = Policy::parse(&policy).unwrap();
        let one = cosign(&note, 1, 1_700_000_000);
        assert_eq!(policy.judge(&note), Ok(Trust::TooFewWitnesses(vkey.clone())));
        assert_eq!(policy.judge(&one), Ok(Trust::TooFewWitnesses(vkey.clone())));
        let two = cosign(&one, 3, 1_700_000_001);
        assert_eq!(policy.judge(&two), Ok(Trust::Trusted(vkey)));
        // The same witness twice counts once, and a time that does not fit the format is not a signature.
        let twice = cosign(&one, 1, 1_700_000_002);
        assert!(matches!(policy.judge(&twice), Ok(Trust::TooFewWitnesses(_))));
        assert_eq!(policy.judge(&cosign(&note, 2, 1 << 63)), Err(CheckpointError::Signature));
        assert_eq!(policy.judge(&cosign(&cosign(&two, 2, 7), 2, 1 << 63)), Err(CheckpointError::Signature));
    }

    /// `testdata/mldsa-witness.txt` was made with another implementation, dilithium-py 1.5. It contains a key, and its signature
    /// on the checkpoint of `log`.
    #[test]
    fn a_witness_may_sign_with_ml_dsa() {
        let (_, note, vkey) = log();
        let (key, line) = include_str!("../../testdata/mldsa-witness.txt").split_once('\n').unwrap();
        let policy = format!("log {vkey}\nwitness pq {key}\nwitness ed {}\n", line_of(&witness(1).1));
        let policy = |quorum: &str| Policy::parse(&format!("{policy}group both all pq ed\nquorum {quorum}\n")).unwrap();
        let signed = format!("{note}{line}");
        assert_eq!(policy("pq").judge(&signed), Ok(Trust::Trusted(vkey.clone())));
        assert_eq!(policy("pq").judge(&note), Ok(Trust::TooFewWitnesses(vkey.clone())));
        assert_eq!(policy("both").judge(&signed), Ok(Trust::TooFewWitnesses(vkey.clone())));
        assert_eq!(policy("both").judge(&cosign(&signed, 1, 1_700_000_000)), Ok(Trust::Trusted(vkey)));
        let mut forged = signed.into_bytes();
        let at = forged.len() - 100;
        forged[at] = if forged[at] == b'A' { b'B' } else { b'A' };
        assert_eq!(policy("pq").judge(&String::from_utf8(forged).unwrap()), Err(CheckpointError::Signature));
    }

    /// Groups, each of which is the only member of the next.
    fn nested(depth: usize) -> String {
        (1..=depth).map(|number| format!("group g{number} any g{}\n", number - 1)).collect()
    }

    #[test]
    fn bad_policies_name_their_line() {
        let (_, _, vkey) = log();
        let w = line_of(&witness(1).1);
        let cases = [
            ("nonsense".to_owned(), 1),
            (format!("log {vkey}\n"), 1),
            (format!("log {vkey}\nlog {vkey}\nquorum none"), 2),
            (format!("log {vkey}\nquorum a"), 2),
            (format!("quorum none\nquorum none\nlog {vkey}"), 2),
            (format!("witness a {w}\nwitness b {w}\nquorum a"), 2),
            (format!("witness a {w}\ngroup g 2 a\nquorum g"), 2),
            (format!("witness a {w}\ngroup g any a\ngroup h any a\nquorum g"), 3),
            (format!("witness none {w}\nquorum none"), 1),
            ("group g any a\nquorum g".to_owned(), 1),
            (format!("witness g0 {w}\n{}quorum g9", nested(100_000)), 18),
        ];
        for (text, line) in cases {
            assert_eq!(Policy::parse(&text).unwrap_err().line, line, "{text}");
        }
    }
}
