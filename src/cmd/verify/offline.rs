//! `wizefs verify --proof`: reads the files of a proof, and prints the verdict.

use super::{Args, anchor, times};
use crate::cmd::proof::beside;
use crate::cmd::{Context, token};
use crate::terminal::Terminal;
use std::fs::File;
use std::io::Read;
use std::path::Path;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::when::When;
use wizefs_api::{CertifiedBlock, EntryPlace, Verified};
use wizefs_datadir::config::file;
use wizefs_datadir::root::Root;
use wizefs_datadir::text_file;
use wizefs_evidence::proof_check::{self, Claim, Dates, Page, Trusted, slice};
use wizefs_evidence::time_stamp::Roots;
use wizefs_ledger::proof::Cosigner;
use wizefs_ledger::{LogKey, Policy, ProofFile, Vkey};

/// The most bytes to read of a proof, which somebody else has made: twice the largest slice.
const MOST: u64 = 2 * slice::MOST;

/// Compare a file with a proof; 27 if the signer is not trusted.
pub(super) fn run(context: &Context, args: &Args, file: &Path, path: &Path) -> Result<u8> {
    let (proof, state, open) = texts(path)?;
    let before = args.before.as_deref().map(When::parse_start).transpose()?;
    let trusted = trusted(context, args, &proof)?;
    let witnesses = proof_check::confirmations(&proof, &trusted)?;
    state.as_deref().map(|state| proof_check::confirmations(state, &trusted)).transpose()?;
    let policy = trusted.policy;
    let slice = args.range.map(|_| read(&beside(path, ".slice"))).transpose()?;
    let slice = slice.as_deref().zip(args.range).map(|(bytes, (first, last))| (bytes, first, last));
    let open = args.open.as_deref().map(read_text).transpose()?.or(open);
    let opening = open.as_deref().map(proof_check::opening_of).transpose()?;
    let claim = Claim { file, proof: &proof, state: state.as_deref(), slice, opening, policy: &policy };
    let confirmed = witnesses.iter().find(|one| one.trusted).or(witnesses.first()).cloned();
    let verdict = proof_check::verdict(&claim)?;
    let dates = Dates::of_proof(&proof, &policy)?;
    let Dates { certified, anchor } = if verdict.signer == "trusted" { dates } else { Dates::default() };
    let mut dated = Verified { confirmed, witnesses, certified, anchor, ..verdict };
    let block = times::first_block(dated.certified.as_ref(), dated.anchor.as_ref());
    let unmet = before.filter(|before| !times::is_before(*before, times::confirmed(&dated), block));
    let mismatch = anchor::mismatch(args.shard.as_deref(), dated.anchor.as_ref());
    if unmet.is_some() || mismatch.is_some() {
        dated.ok = false;
        dated.exit = Kind::Untrusted.exit();
    }
    if context.out.json {
        context.out.document(&dated)?;
    } else if !context.out.quiet {
        show(&context.out, file, &dated, &policy, mismatch.is_some())?;
        warn_of_log_key(&context.out, &proof, &policy, (dated.signer, &dated.log));
    }
    mismatch.iter().filter(|_| !context.out.json).for_each(|mismatch| context.out.alert(mismatch));
    if let Some(before) = unmet.filter(|_| !context.out.json) {
        context.out.alert(&format!("no trusted witness confirms a time before {before}"));
    }
    Ok(dated.exit)
}

/// Without a policy, a root folder believes its own log and its own witnesses.
pub(super) fn trusted(context: &Context, args: &Args, proof: &str) -> Result<Trusted> {
    let mut roots = Roots::built_in();
    for path in &args.ca {
        roots.add(&read(path)?).map_err(|why| Error::new(Kind::Usage, format!("{}: {why}", path.display())))?;
    }
    let mut witnesses = Policy::default();
    for path in &args.witnesses {
        add_cosigners(&mut witnesses, path)?;
    }
    if let Some(keys) = &args.policy {
        return Ok(Trusted { policy: read_policy(&context.out, keys)?.with_shards(), witnesses, roots });
    }
    let policy = own_policy(context, proof)?;
    let own = context.config().and_then(|config| file::witnesses(&config.root));
    for witness in own.map(|own| own.all).unwrap_or_default() {
        // `witness list` reports settings that cannot be used.
        let _unusable = witness.ca.map(|ca| roots.add(ca.as_bytes()));
        if let Some(cosigner) = witness.key.as_deref().and_then(Cosigner::parse) {
            witnesses.add_cosigner(&witness.name, cosigner);
        }
    }
    Ok(Trusted { policy, witnesses, roots })
}

/// Trust the cosigners in a file: their keys, the lines of a policy, or what `witness for` prints.
fn add_cosigners(witnesses: &mut Policy, path: &Path) -> Result<()> {
    let text = text_file::trimmed(&read_saved(path)?);
    let lines = text.lines().filter(|line| !line.starts_with('#'));
    let words: Vec<&str> = lines.flat_map(str::split_whitespace).map(|word| word.trim_matches('\'')).collect();
    let refused = |why: &str| {
        let error = Error::new(Kind::Usage, format!("{} {why}", path.display()));
        error.hint("get the key from the cosigner: wizefs witness for prints it there")
    };

    if words.iter().any(|word| Policy::of_key(word).is_some()) {
        return Err(refused("has the key of a log, so it comes from an owner"));
    }
    let keys: Vec<(&str, Cosigner)> = words.iter().filter_map(|word| Some((*word, Cosigner::parse(word)?))).collect();
    if keys.is_empty() {
        return Err(refused("has no complete key of a cosigner"));
    }

    for (key, cosigner) in keys {
        witnesses.add_cosigner(&proof_check::fingerprint::of_cosigner(key).unwrap_or_default(), cosigner);
    }
    Ok(())
}

/// The proof at this path, its state proof, and the opening that a page has in it.
fn texts(path: &Path) -> Result<(String, Option<String>, Option<String>)> {
    let state = beside(path, ".state");
    // If nothing was ever recorded, the state proof is the only one.
    if !path.exists() && state.exists() {
        return Ok((read_text(&state)?, None, None));
    }
    let text = read_text(path)?;
    Ok(match Page::parse(&text) {
        Some(Page { proof: Some(proof), state, open }) => (proof, state, open),
        Some(Page { proof: None, state, open }) => (state.unwrap_or_default(), None, open),
        None if ProofFile::parse(&text).is_ok() && state.exists() => (text, Some(read_text(&state)?), None),
        None => (text, None, None),
    })
}

fn read_policy(out: &Terminal, path: &Path) -> Result<Policy> {
    // An error names a line of the file, so the empty lines stay.
    let text = text_file::trimmed(&read_saved(path)?);
    if text.lines().all(|line| line.is_empty() || line.starts_with('#')) {
        out.warn(&format!("{} names no log: it is empty, or has only comments", path.display()));
    }
    Policy::parse(&text).map_err(|e| Error::new(Kind::Usage, format!("{}: {e}", path.display())))
}

/// Inside a root folder, the key of its log is trusted. Under stake every member has that key, so only the stake key is.
fn own_policy(context: &Context, proof: &str) -> Result<Policy> {
    let Ok(root) = context.config().map(|config| Root::new(&config.root)) else { return Ok(Policy::default()) };
    if root.stake_keys().exists() {
        return read_policy(&context.out, &root.stake_keys());
    }
    // A verifier key contains the name of its log, which is the first line of the checkpoint. The last block has the signatures.
    let origin = proof.rsplit("\n\n").nth(1).and_then(|body| body.lines().next());
    let key = LogKey::load(&root.log_key()).ok();
    let own = origin.zip(key).map(|(origin, key)| Vkey { name: origin.to_owned(), key: key.public() });
    Ok(Policy::of_logs(own.into_iter().collect()))
}

fn read(path: &Path) -> Result<Vec<u8>> {
    let mut bytes = Vec::new();
    let read = File::open(path).and_then(|file| file.take(MOST + 1).read_to_end(&mut bytes));
    read.map_err(|e| proof_check::missing(path, &e))?;
    if bytes.len() as u64 > MOST {
        return Err(Error::new(Kind::Damaged, format!("{} is larger than any proof", path.display())).without_hint());
    }
    Ok(bytes)
}

/// Read a file that should be text. Other bytes get only a warning, because all verifiers must come to the same verdict.
fn read_saved(path: &Path) -> Result<Vec<u8>> {
    let bytes = read(path)?;
    if let Some(flaw) = text_file::flaw(&bytes) {
        Terminal::new(false, false).alert(&format!("{}: {flaw}", path.display()));
    }
    Ok(bytes)
}

fn read_text(path: &Path) -> Result<String> {
    read_saved(path).map(|bytes| text_file::tidy(&bytes))
}

fn show(out: &Terminal, file: &Path, verified: &Verified, policy: &Policy, is_other: bool) -> Result<()> {
    // Any member could have made it.
    let is_unsigned = verified.signer == "unchecked" && policy.has_stake_for(&verified.log);
    let mark = if is_unsigned || is_other { "!" } else { out.mark(true) };
    out.line(&format!("{mark} {}: {}", file.display(), finding(verified)))?;
    if let Some(token) = &verified.token {
        out.line(&format!("  owned by {} at block {}", token.owner, token.block))?;
        token.users.iter().try_for_each(|user| out.line(&format!("  lent to {}", token::loan(user))))?;
    }
    if let Some(state) = &verified.state {
        let is = match verified.compared {
            "absence" => "gone: there is no",
            "folder" => "there is a folder",
            _ => "the current version of",
        };
        out.line(&format!("  {is} {}/{} at block {}", state.bucket, state.path.text(), state.block))?;
    }
    if let Some(anchor) = &verified.anchor {
        verified.time.iter().try_for_each(|time| out.line(&format!("  recorded on {time}, by the owner's clock")))?;
        anchor::show(out, anchor)?;
    }
    limits(verified).try_for_each(|limit| out.line(&format!("! {limit}")))?;
    if verified.certified.as_ref().is_some_and(|block| block.entry == EntryPlace::BeforeSwitch) {
        out.line("! this is from before the switch to stake, when the machines still trusted one another")?;
    }
    times::show(out, verified)?;
    warn_of_signer(out, verified.signer, &verified.keys);
    Ok(())
}

pub(super) fn warn_of_signer(out: &Terminal, signer: &str, keys: &[String]) {
    match signer {
        "trusted" => {}
        "too-few-witnesses" => out.warn("too few witnesses have signed the checkpoint"),
        _ if keys.is_empty() => out.warn("signer not checked: the log itself has not signed"),
        _ => out.warn(&format!("signer not checked: {}", keys.join(", "))),
    }
}

/// Warn if only one of the proof and the policy is of a chain under stake.
pub(super) fn warn_of_log_key(out: &Terminal, proof: &str, policy: &Policy, (signer, log): (&str, &str)) {
    anchor::advise(out, proof, signer);
    match policy.has_stake_for(log) {
        true if signer == "unchecked" => {
            out.warn("the voters of the stake key have not signed this, and the key of the log is not enough");
            out.hint("if the proof is from before the switch to stake, ask for a new one");
        }
        false if signer == "trusted" && policy.names(log) && proof_check::claims_stake(proof) => {
            out.warn("this log votes by stake, and one member can fool a policy that has only the key of the log");
            out.hint("get the stake key from its members: wizefs nodes --policy prints it");
        }
        _ => {}
    }
}

/// What the tick stands for.
fn finding(verified: &Verified) -> String {
    let Verified { compared, certified, anchor, .. } = verified;
    let mut up_to = certified.as_ref().map_or_else(String::new, |block| format!(", up to {}", times::signed(block)));
    up_to.extend(anchor.as_ref().map(|anchor| format!(", {}", anchor::place(anchor))));
    let start = match (*compared, verified.range) {
        ("checkpoint", _) => return format!("the log of {} entries continues it{up_to}", verified.log_size),
        ("absence", _) => "does not exist; ".to_owned(),
        (_, Some((first, last))) => format!("bytes {first}-{last} of "),
        _ => String::new(),
    };
    let path = verified.path.text();
    if let Some((op, anchor)) = verified.op.as_ref().zip(anchor.as_ref()) {
        return format!("{start}{op} {path} {}", anchor::place(anchor));
    }
    match (verified.op.as_ref().zip(verified.time.as_ref()), certified.as_ref().zip(verified.author.as_ref())) {
        (Some((op, _)), Some((block @ CertifiedBlock { entry, .. }, author))) => {
            let place = if *entry == EntryPlace::In { "in" } else { "before" };
            format!("{start}{op} {path} by {author}, {place} {}", times::signed(block))
        }
        (Some((op, time)), None) => format!("{start}{op} {path} on {time}, by the owner's clock"),
        (None, _) => format!("{start}as recorded in the log of {} entries{up_to}", verified.log_size),
    }
}

/// What the tick does not stand for.
fn limits(Verified { op, compared, cause, .. }: &Verified) -> impl Iterator<Item = &'static str> {
    let is_accepted = op.as_deref() == Some("accept");
    let limits = [
        (*cause == Some("foreign"), "foreign: this came from outside wizefs, and nobody vouches for it"),
        (*cause == Some("recovered"), "this was found after a crash, and wizefs has not seen all of it being written"),
        (is_accepted, "this came from outside wizefs, and the owner has accepted it"),
        (*compared == "folder", "the proof shows only that a folder was there, not what was in it"),
        (*compared == "link", "the proof shows only where the link points, not what is there"),
    ];
    limits.into_iter().filter_map(|(applies, limit)| applies.then_some(limit))
}
