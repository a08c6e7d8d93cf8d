//! What a chain decides as a shard: to join a main chain, to show buckets there, and to leave.

use super::uplink::{MAX_PEERS, Membership, TIMEOUT, Uplink, origin_in, passed_on};
use super::wire::{Accepted, Application, JOIN_ROUTE, Peer, Position};
use super::{Shards, name_of};
use std::time::{Duration, Instant};
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{BucketName, escape};
use wizefs_ledger::shard::ShardStatement;
use wizefs_ledger::stake::{Request, records};
use wizefs_ledger::{Draft, Label, Pair, Policy, Statement};
use wizefs_peer::{Call, Expected, Invitation};
use wizefs_storage::chain::consensus::Consensus;
use wizefs_storage::members::own_name;
use wizefs_web::web_url;

/// How long the inviting node may take. It may wait for its own majority twice.
const JOIN_TIMEOUT: Duration = Duration::from_secs(30);

impl Shards {
    /// Become a shard of the inviting chain, and anchor the whole log. After an interruption, the same request continues.
    pub fn join(&self, request: &api::JoinMain) -> Result<api::ShardStatus> {
        let invitation: Invitation =
            request.invitation.parse().map_err(|text: String| Error::new(Kind::Usage, text))?;
        if !invitation.is_for_shard {
            let error =
                Error::new(Kind::Usage, "this invitation is for a machine of the same history, and not for a shard");
            return Err(error.hint("wizefs invite --shard prints the other kind"));
        }
        let _changing = self.changing.lock();
        self.agreement.ready_to_decide()?;
        if self.main_chain.has_shards()? {
            let error = Error::new(Kind::Refused, "this history has shards, so it cannot become one");
            return Err(error.hint("wizefs shards lists them"));
        }
        let before = Uplink::membership(&self.ledger)?;
        let membership = self.apply(request, &invitation, before.as_ref())?;
        if before.as_ref() != Some(&membership) {
            self.record(serde_json::to_vec(&membership).ok(), "; then run the same line here again")?;
        }
        self.uplink()?.note(|contact| contact.key = None)?;
        let uplink = self.uplink()?;
        let unanchored = |error: Error| Error { message: format!("{} is admitted, but {error}", uplink.name), ..error };
        uplink.anchor_all(request.again).map_err(unanchored)?;
        uplink.status()
    }

    /// Ask the inviting node for admission.
    fn apply(
        &self,
        request: &api::JoinMain,
        invitation: &Invitation,
        before: Option<&Membership>,
    ) -> Result<Membership> {
        let ledger = &self.ledger;
        let name = request.name.as_deref().or(before.map(|before| before.name.as_str()));
        let application = Application {
            secret: invitation.secret,
            name: name.map_or_else(|| Ok(own_name()), name_of)?.to_string(),
            key: self.agreement.proof_key()?,
            wallet: ledger.own().address().to_string(),
            main: before.map(|before| origin_in(&before.key).to_owned()),
            again: request.again,
        };
        let (address, expected) = (&invitation.address, Expected::Digest(invitation.digest));
        let mut call = Call::open(address, ledger.link_key(), expected, JOIN_TIMEOUT)?;
        let Accepted { name, host, host_key, about } =
            call.ask(JOIN_ROUTE, &application).map_err(|error| match error.kind {
                // It names a request that waits for the others.
                Kind::NotFinal => {
                    Error::new(error.kind, escape(&error.message)).hint(escape(&error.hint.unwrap_or_default()))
                }
                _ => passed_on(address, &error),
            })?;
        let is_other = application.main.is_some_and(|main| main != origin_in(&about.key));
        if is_other || Policy::of_key(&about.key).is_none() || Label::new(&name).and(Label::new(&host)).is_err() {
            return Err(Error::new(Kind::Refused, format!("{address} has answered for another main chain")));
        }
        let others = about.peers.into_iter().filter(|peer| peer.key != host_key).take(MAX_PEERS).collect();
        let peers = [vec![Peer { key: host_key, address: address.clone() }], others].concat();
        Ok(Membership { name, host, key: about.key, peers })
    }

    /// Set or remove the value that names the main chain. Under stake, that is a request.
    fn record(&self, value: Option<Vec<u8>>, then: &str) -> Result<()> {
        let too_long = || Error::new(Kind::Refused, "the main chain has sent too many addresses");
        let pairs = Pair::setting(records::MAIN, value.as_deref()).map_err(|_| too_long())?;
        let [pair] = <[Pair; 1]>::try_from(pairs).map_err(|_| too_long())?;
        if self.ledger.is_staked() {
            return self.requests.make_instead(Request::Value(pair), then);
        }
        self.chain.record_and_seal(vec![Draft { time_us: api::now_us(), statement: Statement::KeyValue(pair) }])
    }

    /// End the anchoring of this chain. It does not need the main chain for that.
    pub fn leave(&self) -> Result<api::Warned<api::LeftShard>> {
        let _changing = self.changing.lock();
        self.agreement.ready_to_decide()?;
        let uplink = self.uplink()?;
        let Uplink { host, name, origin, .. } = &uplink;
        let there = format!("on {host}: wizefs leave --shard {name}");
        self.record(None, &format!("; then {there}"))?;
        let told = uplink.exchange(Instant::now() + TIMEOUT, |session| match session.position()? {
            at if at.has_ended => Ok(()),
            at => {
                let next = (origin.as_str(), name.clone(), uplink.next_counter(&at)?);
                uplink.state_proven(session, &ShardStatement::end(&self.ledger.link_key(), next))
            }
        });
        let why = told.err().map(|error| format!("{host} still lists {name}: {error}. To end that, run {there}"));
        let warning = why.map(|text| wizefs_api::warning::shard_still_listed(&text));
        Ok(api::Warned::new(api::LeftShard { v: api::V, name: name.to_string(), own: true }, warning))
    }

    /// Put these buckets into the list of the main chain, in place of those that it had.
    pub fn show(&self, request: &api::ShowBuckets) -> Result<api::ShardList> {
        let uplink = self.uplink()?;
        let address = |text: &str| {
            web_url(text.trim()).ok_or_else(|| Error::new(Kind::Usage, format!("{text:?} is no web address")))
        };
        let url = request.url.as_deref().map(address).transpose()?.map(String::from).unwrap_or_default();
        let known = |name: &BucketName| self.readers.known(name).map(|it| (it.record.name, it.id));
        let buckets = request.buckets.iter().map(known).collect::<Result<Vec<_>>>()?;
        let link = self.ledger.link_key();
        let statement = |counter| {
            ShardStatement::show(&link, (&uplink.origin, uplink.name.clone(), counter), url.clone(), buckets.clone())
        };
        statement(0).check_shape().map_err(|why| Error::new(Kind::Usage, why))?;
        uplink.exchange(Instant::now() + TIMEOUT, |session| {
            let counter = uplink.next_counter(&session.position()?)?;
            uplink.state_proven(session, &statement(counter))
        })?;
        self.list()
    }
}

impl Uplink<'_> {
    /// The counter for the next statement of this shard. A copy with another history must not speak for the one that counts.
    fn next_counter(&self, at: &Position) -> Result<u64> {
        if !self.continues(at)? {
            let error = Error::new(Kind::Refused, format!("{} has anchored another history", self.host));
            return Err(error.hint("wizefs sync --main says more"));
        }
        Ok(at.counter.saturating_add(1))
    }
}
