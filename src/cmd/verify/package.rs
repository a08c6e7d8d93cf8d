//! `wizefs verify --export`: checks a package of evidence, and prints the verdict.

use super::offline::{trusted, warn_of_log_key, warn_of_signer};
use super::{Args, anchor, times};
use crate::cmd::Context;
use crate::terminal::{Measure, Progress, Terminal};
use std::path::Path;
use wizefs_api::error::{Error, Kind, Result, listed};
use wizefs_api::name::pasted;
use wizefs_api::quantity::count;
use wizefs_api::when::When;
use wizefs_api::{InvalidPackage, PackageFacts, PackageSigner, PackageVerdict, PackageWitness};
use wizefs_evidence::package::exceptions::{Code, shortened};
use wizefs_evidence::package::{self, Outcome, Source};
use wizefs_evidence::proof_check::fingerprint;

/// 27 if the signer is not trusted, and 1 if contents are left out.
pub(super) fn run(context: &Context, args: &Args, path: &Path) -> Result<u8> {
    let out = &context.out;
    let before = args.before.as_deref().map(When::parse_start).transpose()?;
    let source = Source::open(path, &|| args.pass.read(&path.display().to_string()))?;
    // The check reports a proof that cannot be read.
    let proof = source.proof().unwrap_or_default();
    let trusted = trusted(context, args, &proof)?;
    let progress = Progress::start(out, format!("checking {}", path.display()), Measure::Bytes, None);
    let counter = progress.counter();
    let outcome = package::check(&source, &trusted, &counter)?;
    drop(progress);
    let mut verdict = match outcome {
        Outcome::Valid(verdict) => *verdict,
        Outcome::Invalid(invalid) => return refuse(out, &invalid),
    };

    let confirming = verdict.confirmed.iter().chain(&verdict.stamp).filter(|one| one.trusted);
    let confirmed = confirming.filter_map(|one| one.time.parse().ok()).min();
    let block = times::first_block(verdict.certified.as_ref(), verdict.anchor.as_ref());
    let unmet = before.filter(|before| !times::is_before(*before, confirmed, block));
    let mismatch = anchor::mismatch(args.shard.as_deref(), verdict.anchor.as_ref());
    if unmet.is_some() || mismatch.is_some() {
        (verdict.ok, verdict.exit) = (false, Kind::Untrusted.exit());
    }
    if out.json {
        return out.document(&verdict).map(|()| verdict.exit);
    }
    if !out.quiet {
        show(out, &verdict)?;
        warn_of_log_key(out, &proof, &trusted.policy, (verdict.signer, &verdict.log));
    }
    mismatch.iter().for_each(|mismatch| out.alert(mismatch));
    if let Some(before) = unmet {
        out.alert(&format!("no trusted witness confirms the last change before {before}"));
    }
    Ok(verdict.exit)
}

/// The error of a `verify` without `--export`, whose target is no bucket, but may be a package.
pub(super) fn suggest(error: Error, args: &Args) -> Error {
    let is_package = |path: &&Path| match path.extension() {
        Some(extension) if extension.eq_ignore_ascii_case("zip") && path.is_file() => true,
        _ => path.join(package::PROOF).is_file(),
    };
    let is_no_bucket = matches!(error.kind, Kind::BucketUnknown | Kind::BucketName);
    match args.target.as_deref().map(Path::new).filter(|_| is_no_bucket).filter(is_package) {
        Some(path) => error.hint(format!("if it is a package: wizefs verify {} --export --policy KEYS", pasted(path))),
        None => error,
    }
}

fn refuse(out: &Terminal, invalid: &InvalidPackage) -> Result<u8> {
    let texts: Vec<String> = invalid.differences.iter().map(|difference| difference.text.clone()).collect();
    if out.json {
        out.document(invalid)?;
    } else if !out.quiet {
        texts.iter().try_for_each(|text| out.line(&format!("{} {text}", out.mark(false))))?;
        out.line("! Nothing in it is confirmed: neither its signer, nor the files that are not listed")?;
        show_not_covered(out, &invalid.not_covered)?;
    }

    let why = if out.json || out.quiet { listed(&texts) } else { count(texts.len() as u64, "difference") };
    Err(Error::new(Kind::Damaged, wizefs_api::name::escape(&format!("the package is not valid: {why}"))).without_hint())
}

fn show_items(out: &Terminal, head: &str, items: &[String]) -> Result<()> {
    out.line(&format!("! {head}"))?;
    items.iter().try_for_each(|item| out.line(&format!("    - {item}")))
}

fn show_not_covered(out: &Terminal, names: &[String]) -> Result<()> {
    if names.is_empty() {
        return Ok(());
    }
    show_items(
        out,
        &format!("System files and empty folders that are not covered by this check: {}", names.len()),
        names,
    )
}

fn name_of(PackageSigner { address, member }: &PackageSigner) -> String {
    member.as_ref().map_or_else(|| address.clone(), |member| format!("the member {member} ({address})"))
}

fn show(out: &Terminal, verdict: &PackageVerdict) -> Result<()> {
    let PackageFacts { bucket, change, complete, created, files, missing, time, exceptions, .. } = &verdict.facts;
    let (files, are) = (count(*files, "file"), if *files == 1 { "is" } else { "are" });
    // Anybody can make a package that is valid under a key of their own.
    let mark = if verdict.ok { out.mark(true) } else { "!" };
    let has_moved_in = exceptions.iter().any(|exception| exception.code == Code::MovedIn.name());
    out.line(&match *complete && missing.is_empty() {
        true => format!(
            "{mark} {files} {are} exactly the folder {bucket} after change {change}; no earlier change is missing"
        ),
        false if has_moved_in => {
            format!("{mark} {files} {are} as the exporter has signed for the folder {bucket}, up to change {change}")
        }
        false => format!("{mark} {files} {are} as recorded in the folder {bucket}, up to change {change}"),
    })?;
    if verdict.signer != "trusted" {
        out.line("! that is only what the package claims, because your keys do not confirm its signer")?;
    }
    out.line(&format!("  package hash: {}", verdict.sha256))?;
    out.line(&format!(
        "  by the owner's clock: created {created}, last change shown {time}, exported {}",
        verdict.exported
    ))?;
    show_signers(out, verdict)?;
    show_times(out, verdict)?;

    out.line(if exceptions.is_empty() { "Exceptions: none" } else { "Exceptions:" })?;
    for exception in exceptions {
        show_items(out, &exception.text, &shortened(&exception.items))?;
    }
    show_not_covered(out, &verdict.not_covered)?;
    warn_of_signer(out, verdict.signer, &verdict.keys);
    Ok(())
}

fn show_signers(out: &Terminal, verdict: &PackageVerdict) -> Result<()> {
    if let Some(fingerprint) = verdict.keys.iter().find_map(|key| fingerprint::of(key)) {
        out.line(&format!("  fingerprint of the key: {fingerprint}"))?;
    }
    let authors: Vec<String> = verdict.recorded_by.iter().map(name_of).collect();
    out.line(&format!("  recorded by {}; exported by {}", authors.join(", "), name_of(&verdict.exported_by)))?;
    if !verdict.export_logged {
        out.line("! the trusted log has the history, but not this export: only the exporter has signed where it ends")?;
    }

    if let Some(anchor) = &verdict.anchor {
        out.line(&format!("  the folder is {}", anchor::place(anchor)))?;
        anchor::show(out, anchor)?;
    }
    Ok(())
}

fn show_times(out: &Terminal, verdict: &PackageVerdict) -> Result<()> {
    if let Some(block) = &verdict.certified {
        out.line(&format!("{} these files existed by {}", out.mark(true), times::signed(block)))?;
    }
    times::show_chains(out, verdict.certified.as_ref(), verdict.anchor.as_ref())?;
    for one in verdict.confirmed.iter().filter(|one| one.from_owner).chain(&verdict.confirmed_independently) {
        if verdict.signer == "trusted" || one.from_owner {
            times::show_confirmed(out, "these files existed", one)?;
        } else {
            out.line(&format!("  these files existed by {}, says {}", one.time, times::identity(one)))?;
        }
    }
    if let Some(stamp) = verdict.stamp.as_ref().filter(|stamp| stamp.trusted) {
        out.line(&format!("  the package itself existed by {}, says {}", stamp.time, times::identity(stamp)))?;
    }

    for PackageWitness { name, last, .. } in &verdict.witnesses {
        let labelled = format!("what the owner calls \"{name}\" in the tables is {}", times::identity(last));
        out.line(&match &last.problem {
            Some(problem) => format!(
                "! the times of {name} in the tables are not checked, because {problem}. It calls itself {}",
                times::claimed_name(last)
            ),
            None if last.from_owner => format!("! {labelled}, whose key came with the owner's key"),
            None => format!("  {labelled}"),
        })?;
    }
    for name in &verdict.unchecked_dates {
        out.line(&format!("! some times of {name} in the tables are not checked, because the policy lacks their key"))?;
    }
    Ok(())
}
