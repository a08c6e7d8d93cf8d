//! Exports a folder as a package of evidence.
//!
//! `choice` and `part` find the entries of the log that it needs, `contents` finds the files, and `stated` what only this node knows.
//! `bag` writes all of it, with the `report`, and `signing` signs it.

mod bag;
mod chain;
mod choice;
mod contents;
mod part;
mod report;
mod routes;
mod signing;
mod stated;

pub(crate) use routes::{State, routes};

use crate::api::{self, ExportQuery};
use crate::error::{Error, Kind, Result};
use crate::name::BucketName;
use crate::node::Node;
use crate::node::access::Caller;
use crate::node::cluster::Cluster;
use crate::node::copies::Readers;
use crate::node::exclusions::Exclusions;
use crate::node::past::{self, PastFound, PastTree};
use crate::node::versions::{Protection, Versions};
use crate::package::sink::Sink;
use crate::when::When;
use choice::Choice;
use jiff::Timestamp;
use std::ops::ControlFlow;
use std::sync::Arc;
use wizefs_fs::BucketPath;
use wizefs_ledger::Standing;

/// A bucket or a part of it, at one moment. Later changes do not reach it, because contents are found by their hashes.
pub(crate) struct Export {
    node: Arc<Node>,
    then: PastTree,
    top: PastFound,
    is_partial: bool,
    /// Whether the contents of files in the trash are wanted.
    has_trash: bool,
    exclusions: Exclusions,
    /// Whether no moment was named.
    is_present: bool,
    /// The moment, if it was named by a time.
    chosen_time: Option<Timestamp>,
    /// Whether the other members cannot or will not add the export to the log.
    is_alone: bool,
    /// The bytes of all contents.
    bytes: u64,
    /// The key that checks the package.
    key: String,
    /// No version is dropped meanwhile.
    _protection: Protection,
}

/// Whether a step that needs the other machines has worked. Under stake they may be the opponents, so the export continues without them.
fn is_agreed(node: &Node, result: Result<()>) -> Result<bool> {
    match result {
        Ok(()) => Ok(true),
        Err(error) if error.kind != Kind::NotFinal => Err(error),
        Err(_) if node.ledger().is_staked() => Ok(false),
        Err(error) => Err(Error::new(error.kind, "nothing is exported, because a majority of the machines is away")
            .hint("export it again when they are back; wizefs nodes shows which are missing")),
    }
}

impl Export {
    /// Find the moment, and refuse it if a content is not there.
    ///
    /// # Errors
    /// As [`PastTree::at`]; [`Kind::NotKept`] or [`Kind::Busy`] unless the export may be partial.
    fn new(
        node: Arc<Node>,
        caller: &Caller,
        (name, path): (&BucketName, &BucketPath),
        query: &ExportQuery,
    ) -> Result<Export> {
        crate::root::trial::expect_original(node.root().path())?;
        let is_member = node.ledger().standing() != Standing::Gone;
        let mut is_alone = !is_member || !is_agreed(&node, Cluster::of(&node).have_newest())?;

        let when = query.at.as_deref().unwrap_or("now");
        let (is_present, chosen_time) = match When::parse(when)? {
            When::Now => (true, None),
            When::Time(time) => (false, Some(time.min(Timestamp::now()))),
            _ => (false, None),
        };
        // The package says what has changed since.
        if !is_present {
            past::record(&node, name)?;
        }
        let moment = (when, past::Pending::LeftOut);
        let then = PastTree::final_at(&node, caller, (name, past::Scope::Snapshot), moment, &mut |_| {
            ControlFlow::Continue(())
        })?;
        let then = then.unlocked(&node)?.choose(&node, past::Asked::of(when)?, path)?;

        // Under stake, only the home and the readers may record an export. A former one still has its files.
        match Readers::of(&node).expect_reader(&then.id, Cluster::of(&node).own_number().unwrap_or_default()) {
            Err(error) if error.kind == Kind::Unauthorised && then.is_here(&node) => is_alone = true,
            checked => checked?,
        }
        if !is_alone && is_present && past::has_pending(&node, &then.id) {
            is_alone = !is_agreed(&node, node.seal())?;
        }

        let _protection = Versions::of(&node).protect(&then.id);
        let top = then.existing(&node, path)?;
        let key = Cluster::of(&node).proof_key()?;
        let has_trash = query.trash || then.documents(&node).is_in_trash(&top.stored_path);
        let export = Export {
            exclusions: then.exclusions(&node)?,
            node,
            then,
            top,
            is_partial: query.partial,
            has_trash,
            is_present,
            chosen_time,
            is_alone,
            bytes: 0,
            key,
            _protection,
        };
        Ok(Export { bytes: export.check_contents()?, ..export })
    }

    fn is_part(&self) -> bool {
        !self.top.stored_path.is_root()
    }

    /// The bucket's home, if that is another machine.
    fn home(&self) -> Option<String> {
        Cluster::of(&self.node).home_elsewhere(&self.then.name).ok().flatten().map(|(_, name)| name)
    }

    /// The machine that may have changes which it has not recorded yet. This one cannot see them.
    fn unasked_home(&self) -> Option<String> {
        self.home().filter(|_| self.is_present)
    }

    /// Write the whole package. After an error, what the sink has is of no use.
    fn write(&self, sink: &mut dyn Sink) -> Result<api::Exported> {
        bag::write(self, &Choice::of(self)?, sink)
    }
}
