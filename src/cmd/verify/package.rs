//! `wizefs verify --export`: checks a package of evidence, and prints the verdict.

use super::offline::{Trusted, trusted, warn_of_log_key, warn_of_signer};
use super::{Args, anchor, times};
use crate::api::{Confirmation, PackageFacts, PackageVerdict, PackageWitness};
use crate::cmd::Context;
use crate::error::{Error, Kind, Result, listed};
use crate::name::pasted;
use crate::package::{self, Source};
use crate::terminal::{Measure, Progress, Terminal, count};
use crate::when::When;
use std::path::Path;

/// 27 if the signer is not trusted, and 1 if contents are left out.
pub(super) fn run(context: &Context, args: &Args, path: &Path) -> Result<u8> {
    let out = &context.out;
    let before = args.before.as_deref().map(When::parse_start).transpose()?;
    let source = Source::open(path, &|| args.pass.read(&path.display().to_string()))?;
    let proof = source.proof()?;
    let Trusted { policy, roots } = trusted(context, args, &proof)?;
    let progress = Progress::start(out, format!("checking {}", path.display()), Measure::Bytes, None);
    let counter = progress.counter();
    let mut verdict = package::check(&source, &policy, &roots, &counter)?;
    drop(progress);
    let confirmed = verdict.confirmed.as_ref().and_then(|one| one.time.parse().ok());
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
        show(out, &verdict, times::earliest(confirmed, verdict.anchor.as_ref()), mismatch.is_some())?;
        warn_of_log_key(out, &proof, &policy, (verdict.signer, &verdict.log));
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

fn show(out: &Terminal, verdict: &PackageVerdict, confirmed: Option<jiff::Timestamp>, is_other: bool) -> Result<()> {
    let PackageFacts { bucket, change, complete, created, files, missing, time, .. } = &verdict.facts;
    let (files, are) = (count(*files, "file"), if *files == 1 { "is" } else { "are" });
    // Anybody can make a package that is valid under a key of their own.
    let mark = if verdict.signer == "trusted" && missing.is_empty() && !is_other { out.mark(true) } else { "!" };
    out.line(&match *complete && missing.is_empty() {
        true => format!(
            "{mark} {files} {are} exactly the folder {bucket} after change {change}; no earlier change is missing"
        ),
        false => format!("{mark} {files} {are} as recorded in the folder {bucket}, up to change {change}"),
    })?;
    out.line(&format!("  the folder was created on {created}; an earlier one of that name is not covered"))?;
    out.line(&format!("  last changed on {time} and exported on {}, by the owner's clock", verdict.exported))?;
    if let Some(anchor) = &verdict.anchor {
        out.line(&format!("  the folder is {}", anchor::place(anchor)))?;
        anchor::show(out, anchor)?;
    }
    missing.iter().try_for_each(|path| out.line(&format!("{} left out: {path}", out.mark(false))))?;
    limits(&verdict.facts).try_for_each(|limit| out.line(&format!("! {limit}")))?;
    if let Some(block) = &verdict.certified {
        out.line(&format!("{} these files existed by {}", out.mark(true), times::signed(block)))?;
    }
    if let Some(one) = &verdict.confirmed {
        out.line(&format!("{} these files existed by {}, says {}", out.mark(true), one.time, times::name_of(one)))?;
    }
    for PackageWitness { name, last, .. } in &verdict.witnesses {
        if let Confirmation { problem: Some(problem), .. } = last {
            let by = times::name_of(last);
            out.line(&format!(
                "! the times of {name} in the tables are not checked, because {problem}. It calls itself {by}"
            ))?;
        }
    }
    time.parse()
        .ok()
        .filter(|_| confirmed.is_some() || verdict.certified.is_none())
        .and_then(|own| times::doubt(own, confirmed))
        .map_or(Ok(()), |doubt| out.line(&format!("! {doubt}")))?;
    warn_of_signer(out, verdict.signer, &verdict.keys);
    Ok(())
}

/// What a package does not show.
pub(in crate::cmd) fn limits(facts: &PackageFacts) -> impl Iterator<Item = String> {
    let counted = |number: u64, unit: &str, rest: &str| {
        (number > 0).then(|| format!("{} {} {rest}", count(number, unit), if number == 1 { "is" } else { "are" }))
    };
    let limits = [
        counted(facts.withheld, "change", "erased or withheld, so the folder may have had other files"),
        (!facts.unlisted.is_empty())
            .then(|| format!("the history has these files, but the package lacks them: {}", listed(&facts.unlisted))),
        counted(facts.withheld_notes, "note", "erased or withheld"),
        facts.part.then(|| {
            "this is a part of the folder, and only the owner says that nothing of it is left out or replaced"
                .to_owned()
        }),
        facts
            .encrypted
            .then(|| "the folder is encrypted, so the names of its files are only the owner's word".to_owned()),
        counted(facts.foreign, "file", "foreign: nobody vouches for what came from outside wizefs"),
        counted(facts.recovered, "file", "recovered: wizefs has not seen all that was written before a crash"),
    ];
    limits.into_iter().flatten()
}
