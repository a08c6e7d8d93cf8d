//! The files and versions that the other machines would not have after a step.

use super::{Findings, Risk, Roles};
use crate::local_copies::STUCK;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{BucketKind, BucketName};
use wizefs_api::problem::Code;
use wizefs_api::quantity::count;
use wizefs_api::warning::{self, Warning};
use wizefs_api::{BucketCopies, CopyState};
use wizefs_fs::BucketPath;
use wizefs_ledger::{Bucket, NodeRecord};
use wizefs_peer::copying::Item;
use wizefs_storage::content_source::CopyProgress;
use wizefs_storage::files::foreign::Foreign;

/// As in "3 files of docs, such as a.txt". The paths of an encrypted bucket would say nothing.
fn described(bucket: &Bucket, items: &[Item], noun: &str) -> String {
    let text = format!("{} of {}", count(items.len() as u64, noun), bucket.record.name);
    match items.last() {
        Some(item) if bucket.record.kind != wizefs_ledger::BucketKind::Sealed => {
            format!("{text}, such as {}", item.path)
        }
        _ => text,
    }
}

impl Roles {
    fn own_name(&self) -> String {
        let nodes = self.ledger.nodes().unwrap_or_default();
        nodes.of(self.ledger.own().public()).map_or_else(|| "this machine".to_owned(), |own| own.name.to_string())
    }

    /// What a new home would lack, beside the recorded files.
    pub(super) fn find_left_behind(&self, bucket: &Bucket, new: &NodeRecord, found: &mut Findings) -> Result<()> {
        let name = &bucket.record.name;
        let node = &new.name;
        found.risks.extend(self.unrecorded(bucket)?);

        if let Err(error) = self.holders.prepare_successor(bucket, new) {
            found.risks.push(Risk {
                what: format!("the versions of {name} and their settings cannot be passed to {node}: {error}"),
                remedy: "try again".to_owned(),
            });
            return Ok(());
        }

        // A version that was erased before a hold cannot move, and stays on this machine.
        let tombstones = self.repositories.tombstones(&bucket.id)?;
        let mut lacking = self.holders.versions_only_here(bucket, std::slice::from_ref(new))?;
        lacking.retain(|item| !tombstones.puts.contains(&item.put));
        if !lacking.is_empty() {
            found.risks.push(Risk {
                what: format!("{node} lacks {}", described(bucket, &lacking, "old version")),
                remedy: format!("make room on {node}: wizefs bucket versions {name} on --space SIZE. What was erased there must be erased here too"),
            });
        }

        let erased = self.holders.erased_but_kept_on(bucket, new)?;
        if !erased.is_empty() {
            let versions = described(bucket, &erased, "erased version");
            found.warnings.push(warning::erased_versions_elsewhere(&node, &versions));
        }
        Ok(())
    }

    /// Record the changes in a bucket of this node, before another machine gets its files.
    ///
    /// # Errors
    /// [`Kind::Refused`] for changes that have not come through wizefs.
    pub(crate) fn expect_recorded(&self, bucket: &Bucket) -> Result<()> {
        if let Some(Risk { what, remedy }) = self.unrecorded(bucket)? {
            return Err(Error::new(Kind::Refused, format!("nothing was changed: {what}")).hint(remedy));
        }
        self.record(&BucketName::new(bucket.record.name.as_str())?)
    }

    fn record(&self, name: &BucketName) -> Result<()> {
        wizefs_storage::buckets::snapshots::request(&self.buckets, Some(name));
        self.files.sync(Some(name), true).map(drop)
    }

    /// The changes in an adopted folder or archive that have not come through wizefs.
    fn unrecorded(&self, bucket: &Bucket) -> Result<Option<Risk>> {
        let name = BucketName::new(bucket.record.name.as_str())?;
        let conf = self.catalog.conf(&name)?;
        if !conf.adopted || conf.kind()? == BucketKind::Zip || self.catalog.is_encrypted(&bucket.id)? {
            return Ok(None);
        }

        let folder = conf.originpath.display();
        let changes = if self.catalog.is_copy(&bucket.id)? {
            self.edits_in_copy(&name, bucket)
        } else {
            Foreign::of(&self.files, &name).and_then(|foreign| foreign.differences(&BucketPath::default(), &[]))
        };
        let what = match changes {
            Ok(paths) if paths.is_empty() => return Ok(None),
            Ok(paths) => format!(
                "{folder} has {} that no other machine gets, such as {}",
                count(paths.len() as u64, "unrecorded change"),
                paths[0]
            ),
            Err(error) => format!("{folder} cannot be compared with the ledger: {error}"),
        };
        let remedy = if bucket.record.owner == *self.ledger.own().public() {
            format!("on {}: wizefs verify {name}, and wizefs accept {name} --all", self.own_name())
        } else {
            format!("on {}: store what you need with wizefs put, and run wizefs repair {name}", self.own_name())
        };
        Ok(Some(Risk { what, remedy }))
    }

    /// What the chain loses with a machine. If that one answers, it says so itself.
    pub(super) fn find_stranded(&self, node: &NodeRecord, found: &mut Findings) -> Result<()> {
        if node.wallet == *self.ledger.own().public() {
            found.risks.extend(self.stranded_here()?);
        } else if self.ledger.has_strangers() {
            if !self.ledger.is_staked() && self.agreement.reachable_others().contains(node) {
                found.risks.push(Risk {
                    what: format!("{} runs, and no other member has agreed to its removal", node.name),
                    remedy: "let it leave by itself, or switch to stake again first".to_owned(),
                });
            }
            // A stranger's own files must not protect it from its removal.
            let risks = self.stranded_there(node, &mut found.warnings)?;
            found.warnings.extend(risks.iter().map(|risk| warning::risk_accepted(&risk.what)));
        } else if self.agreement.reachable_others().contains(node) {
            match self.agreement.runtime()?.block_on(self.agreement.links().stranded::<Vec<Risk>>(node.number)) {
                Ok(risks) => found.risks.extend(risks),
                // It may still be passing versions on.
                Err(_) => found.risks.push(Risk {
                    what: format!("{} has not said which files and versions only it has", node.name),
                    remedy: format!("run wizefs leave on {} itself", node.name),
                }),
            }
        } else {
            found.risks.extend(self.stranded_there(node, &mut found.warnings)?);
            found.warnings.push(warning::machine_not_asked(&node.name));
        }

        Ok(())
    }

    /// The buckets of which a machine that cannot be asked may have the only complete files.
    fn stranded_there(&self, node: &NodeRecord, warnings: &mut Vec<Warning>) -> Result<Vec<Risk>> {
        let mut remaining = self.downloads.heard_others();
        remaining.extend(self.ledger.nodes().unwrap_or_default().of(self.ledger.own().public()).cloned());
        remaining.retain(|other| other != node);

        let own = self.members.own_number().unwrap_or_default();
        let mut risks: Vec<Risk> = Vec::new();
        for bucket in self.ledger.buckets()? {
            let mut machines = self.holders.machines_with_files(&bucket)?;
            if bucket.counts.files == 0 || !machines.contains(node) {
                continue;
            }
            machines.retain(|machine| remaining.contains(machine));
            let name = &bucket.record.name;
            if let Some(reader) = machines.first()
                && !self.readers.includes(&bucket.id, own)?
            {
                warnings.push(warning::reader_not_asked(&reader.name, &name));
            } else if !self.holders.wait_for_any(&bucket, &machines) {
                risks.push(Risk {
                    what: format!("no reachable machine besides {} has all files of {name}", node.name),
                    remedy: format!(
                        "start the machines that are away; wizefs bucket copies {name} shows what is missing"
                    ),
                });
            }
        }
        Ok(risks)
    }

    /// What only this machine has, of all buckets.
    pub fn stranded_here(&self) -> Result<Vec<Risk>> {
        let mut risks: Vec<Risk> = Vec::new();
        for bucket in self.ledger.buckets()? {
            if !self.catalog.has_files_of(&bucket) {
                continue;
            }
            if bucket.record.owner == *self.ledger.own().public() {
                risks.extend(self.unsynced(&bucket)?);
            } else {
                risks.extend(self.uncompared(&bucket)?);
            }
            risks.extend(self.unrecorded(&bucket)?);
            risks.extend(self.only_here(&bucket)?);
        }

        for id in self.repositories.all() {
            if let Some(deleted) = self.ledger.bucket(&id)?.filter(|bucket| bucket.record.closed)
                && self.holds.get(&id)?.is_some()
            {
                let name = &deleted.record.name;
                risks.push(Risk {
                    what: format!(
                        "{} keeps the versions of the deleted {name}, which is under a hold",
                        self.own_name()
                    ),
                    remedy: format!("save them first: wizefs restore {name} --at WHEN --to DIR"),
                });
            }
        }

        let replaced = self.root.path().join("replaced");
        if wizefs_storage::catalog::incidents::has(&self.root, Code::FILES_SET_ASIDE) {
            risks.push(Risk {
                what: format!("only {} has the files that were set aside in {}", self.own_name(), replaced.display()),
                remedy: "save what you need, and acknowledge that problem: wizefs problems".to_owned(),
            });
        }
        Ok(risks)
    }

    /// Wait for a copy to catch up. A former home that has not become a copy by then may have unrecorded work.
    fn uncompared(&self, bucket: &Bucket) -> Result<Option<Risk>> {
        if !bucket.record.closed && !self.readers.is_frozen(&self.ledger.nodes().unwrap_or_default(), &bucket.id)? {
            self.local_copies.wait_for_copying(STUCK, &|| Ok(self.local_copies.copied(&bucket.id)?.is_some()))?;
        }
        if !self.catalog.was_home(&bucket.id)? {
            return Ok(None);
        }

        let name = &bucket.record.name;
        let own = self.own_name();
        Ok(Some(Risk {
            what: format!("the former home {own} may have work in {name} that no other machine has"),
            remedy: format!("on {own}, close its files, and save what wizefs verify {name} names"),
        }))
    }

    /// Make the changes in a bucket of this node final.
    fn unsynced(&self, bucket: &Bucket) -> Result<Option<Risk>> {
        let name = BucketName::new(bucket.record.name.as_str())?;
        let what = match self.record(&name) {
            Err(error) => format!("the last changes of {name} are not recorded: {error}"),
            Ok(()) if self.holders.unsent(&bucket.id, 1)?.is_empty() => return Ok(None),
            Ok(()) => format!("programs are still changing {name}"),
        };
        Ok(Some(Risk {
            what,
            remedy: format!("on {}: wizefs unmount {name}; wizefs hand {name} NODE", self.own_name()),
        }))
    }

    /// The files and versions of a bucket that no other machine has, or can fetch now.
    fn only_here(&self, bucket: &Bucket) -> Result<Vec<Risk>> {
        let nodes = self.ledger.nodes().unwrap_or_default();
        let reachable = self.agreement.reachable_others();
        if bucket.record.closed && self.holds.get(&bucket.id)?.is_none() {
            return Ok(Vec::new());
        }

        let name = &bucket.record.name;
        let own = self.own_name();
        let is_former_reader = !bucket.record.closed && self.readers.is_frozen(&nodes, &bucket.id)?;

        let mut others = self.holders.machines_with_files(bucket)?;
        others.retain(|node| reachable.contains(node));
        others.sort_by_key(|node| node.wallet != bucket.record.owner);

        self.holders.wait_for_any(bucket, &others);
        let mut checked: Vec<NodeRecord> = Vec::new();
        let mut files = self.holders.files_only_here(bucket, &checked)?;
        let mut versions = self.holders.versions_only_here(bucket, &checked)?;
        for node in others {
            if files.is_empty() && versions.is_empty() {
                break;
            }
            // After a failure, what that machine has does not count.
            if self.holders.pass_versions(bucket, &node).is_ok() {
                checked.push(node);
                files = self.holders.files_only_here(bucket, &checked)?;
                versions = self.holders.versions_only_here(bucket, &checked)?;
            }
        }

        let tombstones = self.repositories.tombstones(&bucket.id)?;
        let are_erased = files.is_empty() && versions.iter().all(|item| tombstones.puts.contains(&item.put));
        let remedy = match nodes.of(&bucket.record.owner) {
            _ if are_erased => {
                format!("they were erased before the hold; to keep them: wizefs restore {name} --at WHEN --to DIR")
            }
            Some(home) if home.wallet == *self.ledger.own().public() => format!("on {own}: wizefs hand {name} NODE"),
            Some(home) if !reachable.contains(home) => {
                format!("start {}; if it is gone for good: wizefs hand {name} NODE --force", home.name)
            }
            Some(home) if is_former_reader => {
                format!("on {}, name {own} again: wizefs bucket readers {name} NODE...", home.name)
            }
            Some(home) if files.is_empty() => {
                format!("on {}: wizefs bucket versions {name} on --space SIZE", home.name)
            }
            Some(home) => format!("on {}: wizefs repair {name}", home.name),
            None => format!("wizefs hand {name} NODE --force"),
        };
        let mut risks: Vec<Risk> = Vec::new();
        for (items, noun) in [(files, "file"), (versions, "old version")] {
            if !items.is_empty() {
                let items = described(bucket, &items, noun);
                let what = if is_former_reader && checked.is_empty() {
                    format!("{own} is no longer a reader, so it cannot check whether another machine has {items}")
                } else {
                    format!("no reachable machine besides {own} has {items}")
                };
                risks.push(Risk { what, remedy: remedy.clone() });
            }
        }
        Ok(risks)
    }

    /// A copy under a hold can still be dropped by force, because no other machine decides what this one stores.
    pub(super) fn find_lost_with_copy(&self, bucket: &Bucket, found: &mut Findings) -> Result<()> {
        let name = &bucket.record.name;
        if let Some(hold) = self.holds.get(&bucket.id)? {
            found.risks.push(Risk {
                what: format!("{name} is under a hold: {}", hold.reason),
                remedy: "keep this copy until the hold has ended".to_owned(),
            });
        }
        found.risks.extend(self.uncompared(bucket)?);
        found.risks.extend(self.only_here(bucket)?);
        Ok(())
    }

    /// After a recovery, this machine can fetch nothing until the others have joined again.
    pub(super) fn find_incomplete(&self, found: &mut Findings) -> Result<()> {
        if self.catalog.has_outdated_files()? {
            let what = "this machine was restored from a backup, and its files are older than its blocks".to_owned();
            let is_fit = |node: &NodeRecord| {
                node.role == wizefs_ledger::Role::Miner && !self.agreement.links().has_no_voice(node.number)
            };
            match self.agreement.reachable_others().into_iter().find(is_fit) {
                Some(other) => found
                    .risks
                    .push(Risk { what, remedy: format!("run wizefs recover on {}, and join again here", other.name) }),
                None => found.warnings.push(warning::repair_after_recovery(&what)),
            }
        }

        let own = self.own_name();
        let is_here = |line: &BucketCopies| {
            line.home.as_ref() == Some(&own)
                || line.copies.iter().any(|copy| copy.node == own && copy.state == CopyState::Complete)
        };
        let buckets = self.holders.copy_list()?.buckets;
        let lacking: Vec<String> =
            buckets.iter().filter(|line| !is_here(line)).map(|line| line.bucket.to_string()).collect();
        if !lacking.is_empty() {
            found.warnings.push(warning::copies_incomplete(&lacking));
        }
        Ok(())
    }
}
