//! The coins that the wallets of a shard have on its main chain.

use super::Shards;
use super::uplink::{TIMEOUT, Uplink};
use super::wire::{MAX_ADDRESSES, MAX_HANDOVERS, Paid, Question};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use std::time::Instant;
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::warning::{self, Warning};
use wizefs_datadir::wallets;
use wizefs_ledger::checkpoint::origin;
use wizefs_ledger::shard::{CoinProof, Coins};
use wizefs_ledger::{AddressHash, Handover, Transaction};

/// The rows of the old keys about which the main chain has decided.
const ROWS: &str = "handover";

impl Shards {
    /// The wallets here, with their coins on the main chain.
    pub fn wallets(&self) -> Result<api::Wallets> {
        let (uplink, ledger, until) = (self.uplink()?, &self.ledger, Instant::now() + TIMEOUT);
        uplink.renew_handovers(until)?;
        let mut wallets = self.wallets.wallets()?;
        let of_wallet =
            |wallet: &api::Wallet| wallet.address.parse().map_or(Ok(Vec::new()), |first| ledger.addresses(&first));
        let addresses = wallets.iter().map(of_wallet).collect::<Result<Vec<_>, _>>()?;
        let (coins, own) = (uplink.coins(&addresses.concat(), &[], until)?, uplink.handovers()?);
        for (wallet, addresses) in wallets.iter_mut().zip(&addresses) {
            // Whoever had an old key has given the wallet another one there.
            wallet.retired |=
                coins.handovers.iter().any(|it| addresses.contains(&it.old.address()) && !own.contains(it));
            let outputs = coins.outputs.iter().filter(|output| !wallet.retired && addresses.contains(&output.address));
            wallet.balance = outputs.fold(0, |sum, output| sum.saturating_add(output.amount));
        }
        Ok(api::Wallets { v: api::V, wallets })
    }

    /// Have the main chain prepare a transfer. Whoever signs it checks the rest.
    pub fn draft(&self, request: api::TransferRequest) -> Result<api::TransferBytes> {
        let (uplink, until) = (self.uplink()?, Instant::now() + TIMEOUT);
        uplink.renew_handovers(until)?;
        let question = Question::Draft { from: request.from, to: request.to, amount: request.amount };
        uplink.exchange(until, |session| {
            let bytes: String = session.ask(&question)?;
            let draft = STANDARD.decode(&bytes).ok().and_then(|bytes| Transaction::from_bytes(&bytes).ok());
            // A signature for another chain would spend the coins there.
            let is_for_main = draft.is_some_and(|draft| origin(&draft.chain) == uplink.origin);
            if is_for_main { Ok(api::TransferBytes { bytes, minenow: true }) } else { Err(uplink.unproven()) }
        })
    }

    /// Hand a signed transfer to the main chain. It is final when this returns.
    pub fn transfer(&self, signed: api::TransferBytes) -> Result<api::Sent> {
        let bytes =
            STANDARD.decode(&signed.bytes).map_err(|_| Error::new(Kind::Usage, "the bytes are not in base64"))?;
        let (uplink, txid, question) =
            (self.uplink()?, Transaction::id(&bytes), Question::Transfer { bytes: signed.bytes });
        let mut may_have_arrived = false;
        let paid = uplink.exchange(Instant::now() + TIMEOUT, |session| {
            let paid = session.ask(&question).and_then(|Paid { proof, block }| match uplink.proven(&proof)? {
                proven if proven.to_bytes() == bytes => Ok(block),
                _ => Err(uplink.unproven()),
            });
            may_have_arrived |=
                paid.as_ref().is_err_and(|error| matches!(error.kind, Kind::NotFinal | Kind::Untrusted));
            paid
        });
        let unknown = |error: Error| {
            Error::new(Kind::NotFinal, format!("it is unknown whether the transfer {txid} takes effect: {error}"))
                .hint("do not repeat it before wizefs wallet list --main shows that the coins are still there")
        };
        let block = paid.map_err(|error| if may_have_arrived { unknown(error) } else { error })?;
        Ok(api::Sent { v: api::V, txid: txid.to_string(), status: api::TxStatus::Final, block: Some(block) })
    }

    /// Tell the main chain about new keys, if this chain has one. Returns a warning if that fails.
    pub fn pass_handovers(&self) -> Option<Warning> {
        let passed =
            Uplink::of(self).and_then(|it| it.map_or(Ok(()), |it| it.pass_handovers(Instant::now() + TIMEOUT)));
        passed.err().map(|error| warning::old_key_spends(&error))
    }
}

impl Uplink<'_> {
    /// The final handovers of the wallets here. Those of one wallet are in order.
    fn handovers(&self) -> Result<Vec<Handover>> {
        let (ledger, mut all) = (&self.shards.ledger, Vec::new());
        for kept in wallets::list(&self.shards.root)? {
            let own = ledger.final_key(&kept.file.public()).and_then(|key| ledger.handovers(&key))?;
            let new: Vec<Handover> = own.into_iter().filter(|handover| !all.contains(handover)).collect();
            all.extend(new);
        }
        Ok(all)
    }

    /// The handovers whose old keys may still spend on the main chain.
    pub(super) fn unpassed(&self) -> Result<Vec<Handover>> {
        let mut unpassed = Vec::new();
        for handover in self.handovers()? {
            let row = self.shards.ledger.local(&self.row(ROWS, &handover.old.0))?;
            unpassed.extend(row.is_none().then_some(handover));
        }
        Ok(unpassed)
    }

    /// As [`Uplink::pass_handovers`], also for those that the main chain has forgotten because it was restored from a backup.
    pub(super) fn renew_handovers(&self, until: Instant) -> Result<()> {
        let (mut passed, unpassed) = (self.handovers()?, self.unpassed()?);
        passed.retain(|handover| !unpassed.contains(handover));
        if !passed.is_empty() {
            let addresses: Vec<AddressHash> = passed.iter().map(|handover| handover.old.address()).collect();
            let recorded = self.coins(&addresses, &[], until)?.handovers;
            passed.retain(|handover| recorded.iter().all(|it| it.old != handover.old));
        }
        for forgotten in passed {
            self.shards.ledger.write_local(&[(self.row(ROWS, &forgotten.old.0), None)])?;
        }
        self.pass_handovers(until)
    }

    /// Retire the old keys of the wallets here on the main chain, too. Nobody is asked if that is done.
    pub(super) fn pass_handovers(&self, until: Instant) -> Result<()> {
        for some in self.unpassed()?.chunks(MAX_HANDOVERS) {
            let addresses: Vec<AddressHash> = some.iter().map(|handover| handover.old.address()).collect();
            let recorded = self.coins(&addresses, some, until)?.handovers;
            let rows: Vec<_> = recorded.iter().map(|it| (self.row(ROWS, &it.old.0), Some(Vec::new()))).collect();
            self.shards.ledger.write_local(&rows)?;
            if let Some(other) = recorded.iter().find(|handover| !some.contains(handover)) {
                let text =
                    format!("somebody else has given the wallet {} a new key on the main chain", other.old.address());
                return Err(Error::new(Kind::Refused, text).hint("its coins there are lost; use another wallet"));
            }
        }
        Ok(())
    }

    /// The proven coins of some addresses, after the main chain has retired the old keys of these handovers.
    fn coins(&self, addresses: &[AddressHash], handovers: &[Handover], until: Instant) -> Result<Coins> {
        if addresses.len() > MAX_ADDRESSES {
            return Err(Error::new(Kind::Usage, format!("the wallets here have had more than {MAX_ADDRESSES} keys")));
        }
        let question = Question::Coins {
            addresses: addresses.iter().map(ToString::to_string).collect(),
            handovers: handovers.iter().map(ToString::to_string).collect(),
        };
        let is_retired = |coins: &Coins, key: &Handover| coins.handovers.iter().any(|recorded| recorded.old == key.old);
        self.exchange(until, |session| {
            let proof = CoinProof::parse(&session.ask::<String>(&question)?).ok();
            let coins =
                proof.filter(|proof| self.trusts(&proof.coinbase.checkpoint)).and_then(|proof| proof.check().ok());
            coins.filter(|coins| handovers.iter().all(|one| is_retired(coins, one))).ok_or_else(|| self.unproven())
        })
    }
}
