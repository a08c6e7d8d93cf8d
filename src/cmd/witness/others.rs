//! `wizefs witness add`, `list`, `now`, `remove` and `for`.

use crate::cmd::Context;
use crate::terminal::{Table, Terminal};
use axum::http::Method;
use std::fs::File;
use std::io::Read;
use std::path::{Path, PathBuf};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::pasted;
use wizefs_api::quantity::count;
use wizefs_api::url::segment;
use wizefs_api::{NewWitness, NodePolicy, Witness, WitnessFor, WitnessKind, WitnessedLog, Witnesses};
use wizefs_datadir::text_file;
use wizefs_evidence::time_stamp::Roots;

/// The most bytes to read of a file with certificates or a login.
const MAX_FILE: u64 = 512 << 10;

#[derive(Debug, clap::Subcommand)]
pub(super) enum What {
    /// Add a witness, and ask it now and after changes
    Add {
        /// What you call the witness; digicert needs no address
        #[arg(value_name = "NAME")]
        name: String,
        /// Where the witness is asked
        #[arg(value_name = "URL")]
        url: Option<String>,
        /// The root certificate of an authority, unless it is one of DigiCert, GlobalSign or IdenTrust
        #[arg(long, value_name = "FILE", conflicts_with = "key")]
        ca: Option<PathBuf>,
        /// The verifier key of a cosigner
        #[arg(long, value_name = "VKEY")]
        key: Option<String>,
        /// A file with user:password, for an https address
        #[arg(long, value_name = "FILE")]
        passfile: Option<PathBuf>,
    },
    /// List the witnesses, and the ledgers for which this node is one
    List {
        /// Print a policy for wizefs verify, which demands most of the cosigners
        #[arg(long)]
        policy: bool,
    },
    /// Ask all witnesses now
    Now,
    /// Stop asking a witness; what it has confirmed stays
    Remove {
        /// The witness
        #[arg(value_name = "NAME")]
        name: String,
    },
    /// Cosign the ledger of somebody else, and refuse a second history of it
    For {
        /// A contact, or the verifier key of the ledger
        #[arg(value_name = "CONTACT|VKEY")]
        who: String,
        /// Where others reach this node [default: the address of --site-listen]
        #[arg(long, value_name = "URL")]
        at: Option<String>,
        /// Accept another history from now on, and sign with a new key
        #[arg(long, conflicts_with = "end")]
        again: bool,
        /// Stop cosigning this ledger
        #[arg(long, conflicts_with = "at")]
        end: bool,
    },
}

impl What {
    pub(super) fn makes_root(&self) -> bool {
        matches!(self, What::Add { .. } | What::For { end: false, .. })
    }
}

fn uri(name: &str) -> String {
    format!("/v1/witnesses/{}", segment(name.as_bytes()))
}

pub(super) fn run(context: &Context, what: &What) -> Result<()> {
    let out = &context.out;
    let call = |method, uri: &str| context.with_node(|client| client.call::<Witnesses>(method, uri, None::<&()>));
    match what {
        What::Add { name, url, ca, key, passfile } => {
            let (ca, login) = (ca.as_deref().map(roots).transpose()?, passfile.as_deref().map(login).transpose()?);
            let new = NewWitness { url: url.clone(), ca, key: key.clone(), login };
            let all = context.with_node(|client| client.call(Method::PUT, &uri(name), Some(&new)))?;
            added(out, &all, &name.to_lowercase())
        }
        What::List { policy: true } => {
            let reply: NodePolicy = context.with_node(|client| client.get("/v1/log/policy"))?;
            if out.json { out.document(&reply) } else { out.raw(reply.policy.as_bytes()) }
        }
        What::List { policy: false } => list(out, &call(Method::GET, "/v1/witnesses")?),
        What::Now => {
            let reply = context.with_node(|client| client.call(Method::POST, "/v1/witnesses", None::<&()>))?;
            asked(out, &reply)
        }
        What::Remove { name } => {
            let rest = call(Method::DELETE, &uri(name))?;
            out.done(&format!("{name} is not asked any more. Proofs still carry what it has confirmed"));
            if out.json { out.document(&rest) } else { Ok(()) }
        }
        What::For { who, at, again, end } => {
            let request = WitnessFor { who: who.clone(), at: at.clone(), again: *again, end: *end };
            let log = context.with_node(|client| client.call(Method::POST, "/v1/witnessed", Some(&request)))?;
            cosigning(out, &log, *end)
        }
    }
}

fn read(path: &Path) -> Result<Vec<u8>> {
    let mut bytes = Vec::new();
    let read = File::open(path).and_then(|file| file.take(MAX_FILE + 1).read_to_end(&mut bytes));
    read.map_err(|e| Error::io(Kind::FileMissing, format!("cannot read {}", path.display()), &e))?;
    let too_large = || Error::new(Kind::Usage, format!("{} has more than 512 KiB", path.display()));
    (bytes.len() as u64 <= MAX_FILE).then_some(bytes).ok_or_else(too_large)
}

fn roots(path: &Path) -> Result<String> {
    Roots::to_pem(&read(path)?).map_err(|why| Error::new(Kind::Usage, format!("{}: {why}", path.display())))
}

fn login(path: &Path) -> Result<String> {
    let text = text_file::decode(&read(path)?);
    let text = text.map_err(|why| Error::new(Kind::Usage, format!("{}: {why}", path.display())))?;
    Ok(text.lines().next().unwrap_or_default().to_owned())
}

fn entries(size: u64) -> String {
    if size == 1 { "1 entry".to_owned() } else { format!("{size} entries") }
}

fn confirmed(witness: &Witness) -> String {
    let size = witness.confirmed_size.filter(|_| witness.unconfirmed == 0);
    match size {
        Some(size) => format!("{} has confirmed the time of {}", witness.name, entries(size)),
        None => format!(
            "{} has answered, but {} not confirmed yet",
            witness.name,
            match witness.unconfirmed {
                1 => "1 change is".to_owned(),
                more => format!("{more} changes are"),
            }
        ),
    }
}

fn added(out: &Terminal, all: &Witnesses, name: &str) -> Result<()> {
    if out.json {
        out.document(all)?;
    }
    let Some(witness) = all.witnesses.iter().find(|witness| witness.name == name) else { return Ok(()) };
    if let Some(problem) = &witness.problem {
        let error = Error::new(Kind::Failed, format!("{name} is added, but does not confirm the log: {problem}"));
        let advice = witness.hint.as_ref().map(|hint| format!("{hint}; ")).unwrap_or_default();
        return Err(
            error.hint(format!("{advice}wizefs witness now asks again, and wizefs witness remove {name} ends that"))
        );
    }
    let every = if all.every == 60 {
        "once an hour".to_owned()
    } else {
        format!("every {}", count(all.every.into(), "minute"))
    };
    let gets =
        if witness.kind == WitnessKind::Cosigner { "only hashes and the size of the log" } else { "only a hash" };
    out.done(&format!("{}. It is asked again after changes, at most {every}, and gets {gets}", confirmed(witness)));
    Ok(())
}

fn asked(out: &Terminal, all: &Witnesses) -> Result<()> {
    if all.witnesses.is_empty() {
        return Err(Error::new(Kind::NotFound, "this machine has no witness")
            .hint("wizefs witness --help shows how to add one"));
    }
    if out.json {
        out.document(all)?;
    }
    all.witnesses.iter().filter(|witness| witness.problem.is_none()).for_each(|witness| out.done(&confirmed(witness)));
    let troubles: Vec<String> = all.witnesses.iter().filter_map(Witness::trouble).collect();
    if troubles.is_empty() { Ok(()) } else { Err(Error::new(Kind::Failed, troubles.join("; ")).without_hint()) }
}

fn list(out: &Terminal, all: &Witnesses) -> Result<()> {
    if out.json {
        return out.document(all);
    }
    if all.witnesses.is_empty() {
        out.hint("this machine asks no witness: wizefs witness --help");
    }
    let mut table =
        Table::new(&["WITNESS", "KIND", "CONFIRMED", "CHANGES SINCE", "ADDRESS"], &[false, false, false, true]);
    for Witness { name, url, kind, confirmed_time, unconfirmed, .. } in &all.witnesses {
        let kind = if *kind == WitnessKind::Cosigner { "cosigner" } else { "authority" };
        let time = confirmed_time.as_deref().map_or_else(|| "never".to_owned(), |time| out.time(time));
        table.row(out, vec![name.clone(), kind.to_owned(), time, unconfirmed.to_string(), url.clone()])?;
    }
    table.flush(out)?;
    all.witnesses.iter().filter_map(Witness::trouble).for_each(|trouble| out.alert(&trouble));
    for log in &all.logs {
        out.line(&format!("this node is a witness for {}, and has cosigned {}", log.name, entries(log.size)))?;
        log.trouble().inspect(|trouble| out.alert(trouble));
    }
    Ok(())
}

fn cosigning(out: &Terminal, log: &WitnessedLog, is_ended: bool) -> Result<()> {
    if is_ended {
        out.done(&format!("this node is no longer a witness for {}", log.name));
    } else {
        out.done(&format!("this node is a witness for {}. Give this line to the owner of that log", log.name));
    }
    match is_ended {
        _ if out.json => out.document(log),
        true => Ok(()),
        false => {
            let host = url::Url::parse(&log.url).ok().and_then(|url| url.domain().map(str::to_owned));
            let name = host.filter(|host| host.len() <= 64).unwrap_or_else(|| "friend".to_owned());
            let fingerprint = wizefs_evidence::proof_check::fingerprint::of_cosigner(&log.key).unwrap_or_default();
            out.note(&format!("an auditor may ask you for this key, or for its fingerprint: {fingerprint}"));
            out.line(&format!("wizefs witness add {name} {} --key {}", pasted(&log.url), pasted(&log.key)))
        }
    }
}
