//! Rules that the types cannot express. Decoding and submitting both check them.

use std::collections::BTreeSet;

use super::OutputRef;
use super::{Authored, Body, Content, Envelope, Evidence, FileBody, FileOp, MAX_COINS, Put, Transaction, Transfer};
use crate::codec::{MAX_TARGET, TreePath};

/// Which rule is broken.
type Broken = &'static str;

impl Transaction {
    pub(super) fn check_shape(&self) -> Result<(), Broken> {
        match &self.envelope {
            Envelope::Authored(Authored { body: Body::File(file), .. }) => file.check_shape(),
            Envelope::Authored(Authored { body: Body::Nodes(nodes), .. }) => nodes.check_shape(),
            Envelope::Authored(Authored { body: Body::KeyValue(pair), .. }) => pair.check_shape(),
            Envelope::Authored(Authored { body: Body::Action(action), .. }) => action.check_shape(),
            Envelope::Authored(Authored { body: Body::Token(op), .. }) => op.check_shape(),
            Envelope::Transfer(transfer) => transfer.check_shape(),
            _ => Ok(()),
        }
    }
}

impl FileBody {
    pub(crate) fn check_shape(&self) -> Result<(), Broken> {
        let moves = matches!(self.op, FileOp::Rename { .. } | FileOp::Exchange { .. });
        if !moves && self.source.is_some() {
            return Err("a source without a rename or exchange");
        }
        self.op.check_shape()
    }
}

impl FileOp {
    pub(crate) fn check_shape(&self) -> Result<(), Broken> {
        let (path, other) = self.paths();
        if (path.is_root() && !matches!(self, FileOp::Mkdir { .. })) || other.is_some_and(TreePath::is_root) {
            return Err("the root directory is not an entry");
        }
        if let Some(other) = other
            && (other.below(path).is_some() || path.below(other).is_some())
        {
            return Err("one path lies at or below the other");
        }
        match self {
            FileOp::Put(put) | FileOp::Accept(put) => put.check_shape(),
            FileOp::Mkdir { mode, .. } if mode & !0o7777 != 0 => Err("mode has bits beyond 07777"),
            _ => Ok(()),
        }
    }
}

impl Put {
    fn check_shape(&self) -> Result<(), Broken> {
        if self.mode & !0o7777 != 0 {
            return Err("mode has bits beyond 07777");
        }
        match &self.content {
            Content::File { hashes, .. } if hashes.is_none() != (self.evidence == Evidence::OpenWriters) => {
                Err("hashes are null exactly when writers are open")
            }
            Content::Symlink { target } if target.is_empty() || target.len() > MAX_TARGET => {
                Err("a symlink target has 1 to 4095 bytes")
            }
            _ => Ok(()),
        }
    }
}

impl Transfer {
    fn check_shape(&self) -> Result<(), Broken> {
        let count = 1..=MAX_COINS;
        if !count.contains(&self.inputs.len()) || !count.contains(&self.outputs.len()) {
            return Err("a transfer has 1 to 256 inputs and outputs");
        }
        if self.outputs.iter().any(|output| output.amount == 0) {
            return Err("an output has no coins");
        }
        check_inputs(&self.inputs)
    }
}

/// Check the outputs that one transaction spends.
pub(super) fn check_inputs(inputs: &[OutputRef]) -> Result<(), Broken> {
    if !(1..=MAX_COINS).contains(&inputs.len()) {
        return Err("a transaction spends 1 to 256 outputs");
    }
    if inputs.iter().collect::<BTreeSet<_>>().len() == inputs.len() { Ok(()) } else { Err("an output is spent twice") }
}
