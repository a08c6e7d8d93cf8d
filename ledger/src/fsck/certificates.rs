//! Follows the voters through a replay, and checks the certificate of each block on which they have voted.

use std::ops::ControlFlow;

use super::Report;
use crate::block::Header;
use crate::chain::certified::{VOTERS, certificate_key, voters_key};
use crate::codec::{decode, encode};
use crate::store::{Column, Read, scan_prefix};
use crate::transaction::Nodes;
use crate::voters::{Certificate, Voters};

#[derive(Default)]
pub(super) struct Certificates {
    /// Those who vote on the next block.
    voters: Option<Voters>,
    /// How often they have changed.
    changes: u64,
}

impl Certificates {
    /// Take the next block, after which the chain has these nodes.
    pub(super) fn check(&mut self, read: &dyn Read, header: &Header, nodes: Option<&Nodes>, report: &mut Report) {
        let mut row = |key: Vec<u8>| report.note(Some(header.height), None, read.get(Column::Meta, &key)).flatten();
        let changed = nodes.and_then(|nodes| Voters::changed(self.voters.as_ref(), nodes, header.log_size));
        let mut problems = Vec::new();
        if let Some(voters) = self.voters.as_ref().filter(|_| header.is_staked()) {
            let value = changed.as_ref().unwrap_or(voters).value_of(&header.hash());
            let certificate = row(certificate_key(header.height)).and_then(|bytes| decode::<Certificate>(&bytes).ok());
            let certificate = certificate.ok_or("its certificate is missing or malformed");
            problems.extend(
                certificate
                    .and_then(|certificate| certificate.check(voters, (header.chain, header.height), value))
                    .err(),
            );
        }
        if let Some(changed) = changed {
            let is_stored = row(voters_key(header.height)) == Some(encode(&changed));
            problems.extend((!is_stored).then_some("the stored voters do not follow from the nodes"));
            (self.voters, self.changes) = (Some(changed), self.changes + 1);
        }
        problems.into_iter().for_each(|problem| report.add(Some(header.height), None, problem));
    }

    /// Report stored voters that no block has brought, because the last of them would judge the next block.
    pub(super) fn finish(&self, read: &dyn Read, report: &mut Report) {
        let mut stored = 0;
        let scanned = scan_prefix(read, Column::Meta, VOTERS, &mut |_, _| {
            stored += 1;
            ControlFlow::Continue(())
        });
        if report.note(None, None, scanned).is_some() && stored > self.changes {
            report.add(None, None, "there are voters that belong to no block");
        }
    }
}
