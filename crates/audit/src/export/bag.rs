//! Writes the files of a package. Each is streamed, and the signed ones come last, because they cover the others.

use super::Export;
use super::choice::{Choice, checkpoint_at, expect_hash};
use super::report::Report;
use crate::evidence;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use sha2::{Digest, Sha256};
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::warning::{self, Warning};
use wizefs_api::{self as api, ExportRecord, PackageFacts, PackageFile};
use wizefs_evidence::package::exceptions::{Code, Exceptions};
use wizefs_evidence::package::excerpt::{self, Line};
use wizefs_evidence::package::names::Namer;
use wizefs_evidence::package::sink::Sink;
use wizefs_evidence::package::summary::Summary;
use wizefs_evidence::package::table::{self, AUDIT_HEAD, FILES_HEAD};
use wizefs_evidence::package::times::{Statement, Times};
use wizefs_evidence::package::trail::{Payload, Row, Stored, Trail};
use wizefs_evidence::package::{self, Format, manifest_line};
use wizefs_fs::Verified;
use wizefs_ledger::{Entry, Transaction, TreePath, TxId};

/// No text of a package is this many times as large as the entries of the log that it comes from.
const TEXT_FACTOR: u64 = 64;

/// An entry that `files.csv` lists, and its file in the bag.
type Listed = (TreePath, Option<Payload>);

struct Bag<'a> {
    export: &'a Export,
    choice: &'a Choice,
    sink: &'a mut dyn Sink,
    /// Of the file that is being written.
    hash: Sha256,
    /// The tag manifest so far.
    tags: String,
    /// The exceptions that this node signs.
    stated: Exceptions,
}

pub fn unwritten(error: std::io::Error) -> Error {
    Error::io(Kind::Failed, "cannot write the package", &error).without_hint()
}

/// Write the whole package.
pub(super) fn write(export: &Export, choice: &Choice, sink: &mut dyn Sink) -> Result<api::Exported> {
    let mut bag =
        Bag { export, choice, sink, hash: Sha256::new(), tags: String::new(), stated: export.stated(choice)? };
    let (times, plain) = (Times::new(choice.dated()), RefCell::new(BTreeMap::new()));
    let opener = |stored: Stored<'_>| {
        let (stored, opened) = match stored {
            Stored::Path(path) => (path, export.then.opened_path(&TreePath::new(path).ok()?).as_bytes().to_vec()),
            Stored::Target(target) => (target, export.then.keys.as_ref()?.opened_target(target)?),
        };
        (opened != stored).then(|| plain.borrow_mut().entry(stored.to_vec()).or_insert(opened).clone())
    };
    let (mut trail, mut report) =
        (Trail::new(export.then.id, Format::Second, &times, &opener), Report::new(export, &times));
    let mut summary = Summary::new(&times);

    bag.text(package::BAGIT, "BagIt-Version: 1.0\nTag-File-Character-Encoding: UTF-8\n".as_bytes())?;
    bag.excerpt()?;
    bag.audit(&mut trail, &mut summary, &mut report)?;
    let listed = bag.contents(&trail)?;

    let (change, note, part) = (choice.change, choice.note, export.is_part());
    let mut record = ExportRecord { change, note, sha256: String::new(), stamp: None, part };
    let unlisted = unlisted(&trail, &export.top.stored_path, &listed)?;
    if trail.facts(&record)?.complete && !unlisted.is_empty() {
        // The last change may be an erased one whose number this node no longer has.
        if !export.then.moment.may_hide_files && export.then.is_here(&export.exporter.catalog) {
            return Err(Error::new(Kind::Internal, format!("the history and the ledger differ at {}", unlisted[0].0)));
        }
        record.change += 1;
    }
    let mut unlisted: Vec<String> =
        unlisted.into_iter().filter_map(|(path, is_file)| is_file.then_some(path)).collect();
    unlisted.sort();
    // A verifier does not know which of the shown paths are in the part.
    if part {
        bag.stated.list(Code::Unlisted, std::mem::take(&mut unlisted));
    }

    bag.lists(&trail, &listed, &mut summary, &mut report)?;
    let facts = summary.finish(PackageFacts { unlisted, ..trail.facts(&record)? }, Format::Second, &bag.stated);
    bag.text(package::STATED, bag.stated.to_text().as_bytes())?;
    if facts.encrypted {
        bag.tag(package::NAMES, &mut |bag| {
            let line = |(stored, opened)| format!("{} {}\n", STANDARD.encode(stored), STANDARD.encode(opened));
            plain.borrow().iter().try_for_each(|names| bag.write(line(names).as_bytes()))
        })?;
    }
    bag.text(package::BAG_INFO, bag_info(&facts).as_bytes())?;
    bag.text(package::REPORT, report.to_html(&facts, choice).as_bytes())?;

    let (txid, mut warnings) = bag.sign(&mut record)?;
    warnings.extend(export.then.moment.lacked_saves());
    let confirming = choice.statements.iter().filter(|one| one.size > trail.last_index).map(|one| one.name.clone());
    let confirmed_by = confirming.collect::<BTreeSet<_>>().into_iter().collect();
    Ok(api::Exported {
        v: api::V,
        facts,
        changes: choice.changes.len() as u64,
        confirmed_by,
        txid: txid.to_string(),
        sha256: record.sha256,
        warnings,
    })
}

/// The entries that the changes give and the bucket did not have, each with whether it is a file or link.
fn unlisted(trail: &Trail<'_>, top: &TreePath, listed: &[Listed]) -> Result<Vec<(String, bool)>> {
    // Both have the same order.
    let (mut listed, mut unlisted) = (listed.iter().peekable(), Vec::new());
    trail.tree.walk(&mut |path, entry| {
        if listed.next_if(|(next, _)| next == path).is_none()
            && path.below(top).is_some()
            && trail.counts(path, entry.put().is_none())
        {
            unlisted.push((trail.shown_path(path), entry.put().is_some()));
        }
        Ok(())
    })?;
    Ok(unlisted)
}

fn bag_info(PackageFacts { bucket, bytes, files, change, part, .. }: &PackageFacts) -> String {
    let (version, today) = (env!("CARGO_PKG_VERSION"), &table::time(api::now_us())[..10]);
    let what = if *part { "A part of the folder" } else { "The folder" };
    format!(
        "Bag-Software-Agent: wizefs {version}\nBagging-Date: {today}\n\
         External-Description: {what} {bucket} after change {change}. Read {} first.\nPayload-Oxum: {bytes}.{files}\n",
        package::REPORT
    )
}

impl Bag<'_> {
    fn begin(&mut self, name: &str, max_size: u64, mtime_ns: Option<i64>) -> Result<()> {
        if self.export.exporter.runner.is_stopping() {
            return Err(Error::new(Kind::Stopping, "the node is stopping"));
        }
        self.hash = Sha256::new();
        self.sink.begin(&PackageFile { name: name.to_owned(), max_size, mtime_ns }).map_err(unwritten)
    }

    fn write(&mut self, bytes: &[u8]) -> Result<()> {
        self.hash.update(bytes);
        self.sink.write(bytes).map_err(unwritten)
    }

    /// Write a file of the tag manifest.
    fn tag(&mut self, name: &str, fill: &mut dyn FnMut(&mut Self) -> Result<()>) -> Result<()> {
        self.begin(name, self.choice.bytes.saturating_mul(TEXT_FACTOR), None)?;
        fill(self)?;
        self.tags += &manifest_line(&self.hash.finalize_reset().into(), name);
        Ok(())
    }

    fn text(&mut self, name: &str, bytes: &[u8]) -> Result<()> {
        self.tag(name, &mut |bag| bag.write(bytes))
    }

    fn entry(&self, index: u64) -> Result<(TxId, Transaction)> {
        match self.export.exporter.ledger.bare_transaction_at(index)? {
            Some(entry) => Ok(entry),
            None => Err(Error::new(Kind::Busy, "an entry was erased during the export").hint("export it again")),
        }
    }

    /// The excerpt of the log, and the files that repeat its time stamps for openssl.
    fn excerpt(&mut self) -> Result<()> {
        let (choice, ledger) = (self.choice, &self.export.exporter.ledger);
        let mut statements = Vec::new();
        self.tag(package::LOG, &mut |bag| {
            bag.write(excerpt::FIRST_LINE.as_bytes())?;
            for (index, skipped) in excerpt::plan(&choice.entries, &choice.sizes) {
                let line = match skipped {
                    Some(count) => Line::Skip(count, expect_hash(ledger.subtree_root(index, count))?),
                    None => {
                        bag.moves_before(index)?;
                        let (_, transaction) = bag.entry(index)?;
                        statements.extend(Statement::of(index, &transaction)?.map(|_| index));
                        Line::Entry(transaction.to_bytes())
                    }
                };
                bag.write(line.to_text().as_bytes())?;
                for date in choice.dates.get(&(index + skipped.unwrap_or(1))).into_iter().flatten() {
                    bag.write(Line::Date(date.clone()).to_text().as_bytes())?;
                }
            }
            bag.moves_before(u64::MAX)
        })?;
        let mut written = BTreeSet::new();
        for index in statements {
            let (_, transaction) = self.entry(index)?;
            let Some(statement) = Statement::of(index, &transaction)? else { continue };
            for (name, bytes) in statement.files(&checkpoint_at(ledger, statement.size)?) {
                if written.insert(name.clone()) {
                    self.text(&name, &bytes)?;
                }
            }
        }
        Ok(())
    }

    fn moves_before(&mut self, index: u64) -> Result<()> {
        let mut lines = self.choice.moves_before(index).map(|moved| Line::Moved(Box::new(moved.clone())));
        lines.try_for_each(|line| self.write(line.to_text().as_bytes()))
    }

    fn audit(&mut self, trail: &mut Trail<'_>, summary: &mut Summary<'_>, report: &mut Report<'_>) -> Result<()> {
        self.tag(package::AUDIT, &mut |bag| {
            bag.write(AUDIT_HEAD.as_bytes())?;
            let mut add = |bag: &mut Self, trail: &Trail<'_>, row: Row| {
                let line = trail.audit_line(&row);
                summary.add_row(&row);
                report.add_row(row);
                bag.write(line.as_bytes())
            };
            let choice = bag.choice;
            for index in choice.entries.iter().copied().map(Some).chain([None]) {
                for moved in choice.moves_before(index.unwrap_or(u64::MAX)) {
                    let row = trail.add_moved(moved)?;
                    add(bag, trail, row)?;
                }
                let Some(index) = index else { break };
                let (txid, transaction) = bag.entry(index)?;
                if let Some(row) = trail.add(index, txid, &transaction)? {
                    add(bag, trail, row)?;
                }
            }
            Ok(())
        })
    }

    /// Write the files. An entry is left out if the changes that lead to it are erased.
    fn contents(&mut self, trail: &Trail<'_>) -> Result<Vec<Listed>> {
        let (export, mut listed, mut namer) = (self.export, Vec::new(), Namer::default());
        export.walk(&mut |path, entry| {
            if !trail.counts(path, entry.is_directory()) {
                return Ok(());
            }
            let content = entry.leaf().map(|leaf| &leaf.content);
            let shown = || export.shown(path);
            if trail.tree.get(path).is_none_or(|derived| derived.put().map(|put| &put.content) != content) {
                if content.is_some() {
                    let erased = Error::new(Kind::NotKept, format!("a change that leads to {} is erased", shown()));
                    export.leave_out(erased)?;
                    self.stated.list(Code::Unprovable, [shown()]);
                }
                return Ok(());
            }
            if let Some(reason) = content.and_then(|it| it.file()).and_then(|_| export.reason_to_omit(path)) {
                self.stated.list(reason, [shown()]);
                listed.push((path.clone(), None));
                return Ok(());
            }
            let payload = match content.and_then(|content| content.file()).map(|_| export.open(path, entry)) {
                Some(Ok(content)) => {
                    Some(self.content(namer.name(&trail.plain_path(path)), (path, entry), &content)?)
                }
                Some(Err(error)) => {
                    self.stated.list(export.leave_out(error)?, [shown()]);
                    None
                }
                None => None,
            };
            listed.push((path.clone(), payload));
            Ok(())
        })?;
        Ok(listed)
    }

    fn content(&mut self, name: String, (path, entry): (&TreePath, &Entry), content: &Verified) -> Result<Payload> {
        let recorded = entry.leaf().and_then(wizefs_ledger::Leaf::sha256);
        self.begin(&name, content.size(), entry.leaf().map(|leaf| leaf.mtime_ns))?;
        let export = self.export;
        export.read(path, entry, content, &mut |piece| {
            // Only the SHA-256 of an encrypted file is not in the ledger.
            if recorded.is_some() { self.sink.write(piece).map_err(unwritten) } else { self.write(piece) }
        })?;
        let salt = self.export.then.keys.as_ref().zip(entry.hashed()).map(|(keys, (_, blake3))| keys.salt(&blake3));
        Ok(Payload { name, sha256: recorded.unwrap_or_else(|| self.hash.finalize_reset().into()), salt })
    }

    /// `files.csv` and the manifest.
    fn lists(
        &mut self,
        trail: &Trail<'_>,
        listed: &[Listed],
        summary: &mut Summary<'_>,
        report: &mut Report<'_>,
    ) -> Result<()> {
        self.tag(package::FILES, &mut |bag| {
            bag.write(FILES_HEAD.as_bytes())?;
            for (path, payload) in listed {
                let Some(entry) = trail.tree.get(path) else { continue };
                bag.write(trail.file_row(path, entry, payload.as_ref()).as_bytes())?;
                summary.add_file(trail, path, entry, payload.is_some());
                report.add_file(trail, path, entry, payload.as_ref());
            }
            Ok(())
        })?;
        let mut payloads = listed.iter().filter_map(|(_, payload)| payload.as_ref());
        self.tag(package::MANIFEST, &mut |bag| {
            payloads.try_for_each(|one| bag.write(manifest_line(&one.sha256, &one.name).as_bytes()))
        })
    }

    /// Write the tag manifest and what proves it. Returns the transaction of the export, and the warnings.
    fn sign(&mut self, record: &mut ExportRecord) -> Result<(TxId, Vec<Warning>)> {
        let manifest = std::mem::take(&mut self.tags);
        let stamp = self.export.exporter.witnesses.stamp(manifest.as_bytes());
        record.sha256 = api::hex(&Sha256::digest(&manifest));
        record.stamp = stamp.as_ref().map(|stamp| api::hex(&Sha256::digest(stamp)));
        let signed = self.export.sign(record, self.choice.sizes.last().copied().unwrap_or_default())?;
        if !self.choice.moves.is_empty() && signed.files.iter().any(|(name, _)| *name == package::SIGNATURE) {
            let text = "files were moved into or out of this part, so the other machines must record its export";
            return Err(
                Error::new(Kind::NotFinal, text).hint("export it when they are back, or export the whole bucket")
            );
        }
        if evidence::has_second_history(&self.export.exporter.evidence)? && !self.stated.has(Code::SecondHistory) {
            let text = "another history of this log has just become known, and the package must say so";
            return Err(Error::new(Kind::Refused, text).hint("export it again; wizefs status has the details"));
        }

        let texts = std::iter::once((package::TAG_MANIFEST, manifest)).chain(signed.files);
        for (name, bytes) in
            stamp.map(|stamp| (package::STAMP, stamp)).into_iter().chain(texts.map(|(name, text)| (name, text.into())))
        {
            self.begin(name, bytes.len() as u64, None)?;
            self.write(&bytes)?;
        }
        self.sink.finish().map_err(unwritten)?;

        let unstamped = (record.stamp.is_none() && self.export.exporter.witnesses.has_authority())
            .then(warning::package_not_stamped);
        let of_witnesses = signed.warnings.into_iter().chain(self.choice.warnings.iter().cloned());
        // The result says who confirms the last change, and `package_undersigned` who has signed.
        let said = [warning::no_witness_here(), warning::too_few_signatures()];
        let of_witnesses = of_witnesses.filter(|warning| !said.contains(warning));

        let all = of_witnesses.chain(unstamped).chain(self.export.advice(&self.stated)?);
        let by_message: BTreeMap<String, Warning> = all.map(|warning| (warning.message.clone(), warning)).collect();
        Ok((signed.txid, by_message.into_values().collect()))
    }
}
