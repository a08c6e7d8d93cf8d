//! Coins: what an address can spend, and transfers.

use std::collections::HashMap;

use super::*;
use crate::address::AddressHash;
use crate::state::stored;
use crate::store::{Batch, SyncMode};
use crate::transaction::action::{Action, StakeOp};
use crate::transaction::{Body, Envelope, MAX_COINS, Output, OutputRef, Transfer, Version};
use crate::wallet::{PublicKey, Signature};

impl Ledger {
    /// The outputs an address can spend, pending transfers included.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub(crate) fn coins(&self, address: &AddressHash) -> Result<Vec<(OutputRef, u64)>> {
        let (mut coins, addresses) = (Vec::new(), self.addresses(address)?);
        self.outputs(&mut |place, output| {
            if addresses.contains(&output.address) {
                coins.push((place, output.amount));
            }
        })?;
        Ok(coins)
    }

    /// Visit every unspent output, including those of pending transfers.
    pub(super) fn outputs(&self, visit: &mut dyn FnMut(OutputRef, Output)) -> Result<()> {
        let mut damage = None;
        let scanned = Current(self).scan(b"o", b"o", &mut |row, value| {
            let place = row.get(1..).and_then(|rest| rest.split_at_checked(32));
            let place = place.and_then(|(txid, index)| Some((txid.try_into().ok()?, index.try_into().ok()?)));
            match (place, stored::<Output>(value)) {
                (Some((txid, index)), Ok(output)) => {
                    visit(OutputRef { txid: Hash(txid), index: u32::from_be_bytes(index) }, output);
                    ControlFlow::Continue(())
                }
                (_, Err(error)) => {
                    damage = Some(error);
                    ControlFlow::Break(())
                }
                (None, _) => {
                    damage = Some(StoreError::Corrupt("the key of an output is malformed".into()));
                    ControlFlow::Break(())
                }
            }
        });
        self.read(scanned.and_then(|()| damage.map_or(Ok(()), Err)))
    }

    /// Coins an address can spend, pending transfers included.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn balance(&self, address: &AddressHash) -> Result<u64> {
        Ok(self.balances([*address])?.remove(address).unwrap_or_default())
    }

    /// As [`Ledger::balance`], for many addresses in one pass.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn balances(&self, addresses: impl IntoIterator<Item = AddressHash>) -> Result<HashMap<AddressHash, u64>> {
        let wallets = addresses.into_iter().map(|address| Ok((address, self.addresses(&address)?)));
        let wallets: Vec<(AddressHash, Vec<AddressHash>)> = wallets.collect::<Result<_>>()?;
        let mut balances: HashMap<_, u64> = wallets.iter().flat_map(|(_, all)| all).map(|one| (*one, 0)).collect();
        self.outputs(&mut |_, output| {
            if let Some(balance) = balances.get_mut(&output.address) {
                *balance = balance.saturating_add(output.amount);
            }
        })?;
        let sum = |all: &[AddressHash]| all.iter().fold(0u64, |sum, one| sum.saturating_add(balances[one]));
        Ok(wallets.iter().map(|(address, all)| (*address, sum(all))).collect())
    }

    /// An unsigned transfer of `amount` coins from the address of a key. It spends the largest outputs first, and returns the
    /// change.
    ///
    /// # Errors
    /// The amount is 0, or there are not enough coins; or see [`LedgerError`].
    pub fn draft_transfer(&self, author: &PublicKey, to: AddressHash, amount: u64) -> Result<Transaction> {
        let (inputs, change) = self.choose_inputs(author, amount)?;
        let mut outputs = vec![Output { amount, address: to }];
        if change > 0 {
            outputs.push(Output { amount: change, address: author.address() });
        }
        let salt = random().map_err(|error| LedgerError::Store(StoreError::Io(error.to_string())))?;
        let transfer =
            Transfer { author: *author, time_us: now_us(), salt, inputs, outputs, signature: Signature::UNSIGNED };
        Ok(Transaction { version: Version::V1, chain: self.chain, envelope: Envelope::Transfer(transfer) })
    }

    /// The largest outputs of a wallet that together have `amount` coins, and what they have beyond that.
    pub(super) fn choose_inputs(&self, author: &PublicKey, amount: u64) -> Result<(Vec<OutputRef>, u64)> {
        let refuse = |why: String| Err(LedgerError::Refused(why));
        if amount == 0 {
            return refuse("the amount is 0".into());
        }
        let from = self.first_address(&author.address())?;
        let mut coins = self.coins(&from)?;
        let balance = coins.iter().fold(0u64, |sum, (_, amount)| sum.saturating_add(*amount));
        if balance < amount {
            return refuse(format!("{from} has {balance} coins, not {amount}"));
        }
        coins.sort_by_key(|(place, amount)| (std::cmp::Reverse(*amount), *place));
        let (mut inputs, mut spent) = (Vec::new(), 0u128);
        for (place, amount_in) in coins.into_iter().take(MAX_COINS) {
            if spent >= u128::from(amount) {
                break;
            }
            inputs.push(place);
            spent += u128::from(amount_in);
        }
        let Some(change) = spent.checked_sub(u128::from(amount)) else {
            return refuse(format!(
                "one transfer of {from} can send at most {spent} coins, because its coins are in many small outputs: send less"
            ));
        };
        let change = u64::try_from(change).map_err(|_| LedgerError::Refused("more change than coins".into()))?;
        Ok((inputs, change))
    }

    /// Accept a signed transfer of coins, or change of a token, in a write that is not synced. Waits while the mempool is full. One
    /// that was already accepted succeeds again, because its client may have missed the first answer.
    ///
    /// # Errors
    /// [`LedgerError::Refused`] if it is malformed, not signed by its author, or creates coins; [`LedgerError::Spent`];
    /// [`LedgerError::Full`] if only the reserve is left.
    pub fn submit_transfer(&self, bytes: Vec<u8>) -> Result<TxId> {
        let transaction = Transaction::from_bytes(&bytes).map_err(|error| LedgerError::Refused(error.to_string()))?;
        let refuse = |why: &str| Err(LedgerError::Refused(why.into()));
        // A machine that has left the chain has no lane, and fetches its coins through another one.
        let is_fetch = matches!(transaction.body(), Some(Body::Action(Action::Stake(StakeOp::Fetch))));
        if !matches!(transaction.envelope, Envelope::Transfer(_)) && transaction.token().is_none() && !is_fetch {
            return refuse("only transfers and changes of tokens can be submitted");
        }
        if transaction.chain != self.chain {
            return refuse("the transfer belongs to another chain");
        }
        if !transaction.signature_holds(&bytes) {
            return refuse("the transfer is not signed by its author");
        }
        if let Envelope::Authored(authored) = &transaction.envelope {
            self.refuse_other_node(&authored.author)?;
        }
        self.revive()?;
        let _writer = self.wait_for_room()?;
        let txid = Transaction::id(&bytes);
        if self.transaction(&txid)?.is_some() {
            return Ok(txid);
        }
        self.check_health()?;
        if self.space() != Space::Ample {
            // The reserve is for operations that free space.
            return Err(LedgerError::Full);
        }
        self.make_room()?;
        let at = self.next_at(self.is_staked().then(|| self.tip().header.time_us.max(now_us())));
        if self.lacks_shared_allowance(&Sealed(&*self.store), at, &transaction, &bytes)? {
            return refuse("the wallets that belong to no node have used up their allowance for today");
        }
        let effects = match apply(&Current(self), txid, &transaction) {
            Ok(effects) => effects,
            Err(ApplyError::Store(error)) => return Err(self.unread(error)),
            Err(error @ ApplyError::Spent(_)) => return Err(LedgerError::Spent(error.to_string())),
            Err(other) => return Err(LedgerError::Refused(other.to_string())),
        };
        let mut batch = Batch::default();
        let number = self.live.lock().mempool.span().next;
        batch.put(Column::Mempool, number.to_be_bytes(), bytes.clone());
        self.store.write(batch, SyncMode::Buffered).map_err(|error| self.failed(error))?;
        self.live.lock().mempool.push(Waiting::new(txid, &transaction, bytes, effects));
        self.revised();
        self.arrived.notify_all();
        Ok(txid)
    }
}
