//! Counts the changes at the end of the log, which a witness or a main chain has not confirmed yet.

use wizefs_api::TIME_KEY;
use wizefs_api::error::Result;
use wizefs_ledger::{Body, Envelope, Ledger, Logged};

/// The most entries that are read to count the changes among them.
const MAX_READ: u64 = 1000;

/// Some changes in the log.
#[derive(Debug, Clone, Copy, Default)]
pub struct Changes {
    pub count: u64,
    /// The time of the first one.
    pub since_us: u64,
}

/// Rewards, skips and statements of witnesses are no changes, or a node would never stop asking.
fn is_change(logged: &Logged) -> bool {
    let Some(transaction) = &logged.transaction else { return true };
    match transaction.body() {
        Some(Body::Skip) => false,
        Some(Body::KeyValue(pair)) => !pair.key.starts_with(TIME_KEY),
        _ => !matches!(transaction.envelope, Envelope::Coinbase(_)),
    }
}

/// The changes after a log of this size. Far behind it, every entry but the rewards counts.
pub fn changes_since(ledger: &Ledger, size: u64) -> Result<Changes> {
    let tip = ledger.tip().header;
    let read_until = tip.log_size.min(size.saturating_add(MAX_READ));
    let mut changes = Changes::default();
    for index in (size..read_until).rev() {
        if let Some(logged) = ledger.transaction_at(index)?.filter(is_change) {
            changes = Changes { count: changes.count + 1, since_us: logged.time_us };
        }
    }
    if read_until < tip.log_size {
        let height = ledger.block_of(read_until - 1)?.map_or(0, |block| block.header.height);
        changes.count += (tip.log_size - read_until).saturating_sub(tip.height - height);
    }
    Ok(changes)
}

/// The time of the first change after a log of this size. It reads no further.
pub fn first_change_since(ledger: &Ledger, size: u64) -> Result<Option<u64>> {
    for index in size..ledger.size() {
        if let Some(logged) = ledger.transaction_at(index)?.filter(is_change) {
            return Ok(Some(logged.time_us));
        }
    }
    Ok(None)
}
