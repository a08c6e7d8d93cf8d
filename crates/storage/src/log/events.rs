//! The events after a watcher's position: blocks with their transactions, and what this node has announced.

use super::{Log, Names};
use crate::access::Caller;
use crate::chain::events::Cursor;
use wizefs_api::error::Result;
use wizefs_api::{self as api, Event};

impl Log {
    /// Return the next events after `cursor`, and move it behind them. If there are many, this returns only the first ones. Each
    /// event has the position after it.
    ///
    /// # Errors
    /// The ledger cannot be read.
    pub fn events_after(&self, caller: &Caller, cursor: &mut Cursor) -> Result<Vec<(Cursor, Event)>> {
        /// The most transactions at once.
        const MOST: u64 = 256;
        cursor.not_after(self.chain.height());
        let mut sent = self.chain.events.own_after(cursor);
        let Some(block) = self.ledger.block(cursor.height)? else { return Ok(sent) };
        let header = &block.header;
        if cursor.sent == 0 {
            cursor.sent = 1;
            sent.push((*cursor, Event::Block(api::log_line::head(&block))));
        }
        let mut names = Names::new(caller);
        // The position comes from the client, so it may be anything.
        let next = header.first_index.saturating_add(cursor.sent - 1);
        let end = header.log_size.min(next.saturating_add(MOST));
        for index in next..end {
            cursor.sent += 1;
            if let Some(logged) = self.ledger.transaction_at(index)?
                && names.shows(&self.history, &logged)?
            {
                sent.push((*cursor, Event::Transaction(Box::new(names.line(self, &logged)?))));
            }
        }
        if end == header.log_size {
            (cursor.height, cursor.sent) = (cursor.height + 1, 0);
        }
        Ok(sent)
    }
}
