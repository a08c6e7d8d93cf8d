//! Routes for proofs, and the log as C2SP `tlog-tiles`: `/log/checkpoint`, `/log/tile/L/N[.p/W]`, `/log/tile/entries/N`.

use crate::http::access::Asker;
use crate::http::body::{QueryParams, Sent};
use crate::http::openapi::{Changes, Routes, about};
use crate::http::{answer, segment, target};
use axum::body::{Body, Bytes};
use axum::extract::{Path, State};
use axum::http::{StatusCode, Uri, header};
use axum::response::{IntoResponse, Response};
use serde::Deserialize;
use std::convert::Infallible;
use std::sync::Arc;
use utoipa::IntoParams;
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_audit::evidence::{self, Anchor};
use wizefs_datadir::text_file;
use wizefs_evidence::proof_check::dated_part;
use wizefs_fs::BucketPath;
use wizefs_ledger::{Bundle, Checkpoint};
use wizefs_node::Node;
use wizefs_runner::blocking::blocking;
use wizefs_storage::access::Action;
use wizefs_storage::access::caller::{Caller, Need};
use wizefs_storage::history::{PastTree, Pending, Scope};
use wizefs_storage::log::Names;
use wizefs_storage::log::past_proofs::PastProof;
use wizefs_storage::log::proofs::ProofRequest;
use wizefs_storage::repositories::unwatched;

/// The number of hashes in a full tile.
const FULL: usize = 256;
/// The media type of tiles and slices.
const BYTES: &str = "application/octet-stream";

pub(super) fn routes() -> Routes {
    Routes::new()
        .get(
            "/v1/buckets/{bucket}/proof/{*path}",
            Need::ReadFiles,
            prove,
            about("A C2SP tlog-proof of the present content, or of an earlier one")
                .query::<ProofQuery>()
                .reply::<api::Proof>(),
        )
        .get(
            "/v1/buckets/{bucket}/slice/{*path}",
            Need::ReadFiles,
            slice,
            about("A bao slice of some bytes").query::<Range>().media(BYTES),
        )
        .get(
            "/v1/log/since/{size}",
            Need::ReadSome,
            since,
            about("A proof that the current log continues the one of this size")
                .query::<SinceQuery>()
                .reply::<api::Consistency>(),
        )
        .post(
            "/v1/log/witnessed",
            Need::Owner,
            Changes::NoBucket,
            witnessed,
            about("Note that this checkpoint was saved elsewhere").text().reply::<api::Witnessed>(),
        )
        .get("/log/checkpoint", Need::ReadSome, checkpoint, about("The signed head of the log").media("text/plain"))
        .get("/log/tile/{level}/{*number}", Need::Read, tile, about("Hashes of the log, or its entries").media(BYTES))
}

#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(default)]
struct ProofQuery {
    /// Also prove that it is the current version.
    state: bool,
    /// Also open the commitment to the content of an encrypted file.
    open: bool,
    /// Prove the oldest put since which the content is unchanged. It excludes `state`.
    first: bool,
    /// WHEN: prove what was there then. `state` is then the state after the block of that moment.
    at: Option<String>,
    /// On a shard, whether the proof gets its anchor. The default is true.
    anchor: Option<bool>,
}

fn final_tree(node: &Node, caller: &Caller, name: &BucketName, path: &BucketPath, when: &str) -> Result<PastTree> {
    PastTree::final_at(&node.history, caller, (name, Scope::of(path)), (when, Pending::Refused), &mut unwatched)?
        .unlocked(&node.buckets)
}

async fn prove(
    State(node): State<Arc<Node>>,
    Asker(caller): Asker,
    uri: Uri,
    QueryParams(query): QueryParams<ProofQuery>,
) -> Response {
    let ProofQuery { state, open, first, at, anchor } = query;
    answer(move || {
        let request = ProofRequest { state, open, first, newest: node.witnesses.are_used()? };
        let (name, path) = target(&uri)?;
        // The proof of a removal or an absence names entries whose permissions are unknown.
        if at.is_none() && caller.has_account() {
            node.files.entry_at(&caller, &name, &path)?;
            node.access.check_access(&caller, &name, &path, Action::Read)?;
        }
        let mut dated = match at {
            Some(when) => {
                PastProof::of(&node.log, &final_tree(&node, &caller, &name, &path, &when)?, &path).answer(request)
            }
            None => request.answer(&node.log, &name, &path),
        }?;
        node.log.check_proof_shown(&caller, &path, &dated)?;
        let api::Proof { proof, state, .. } = &mut dated;
        let anchor = if anchor == Some(false) { Anchor::None } else { Anchor::usual(&node.witnesses)? };
        let confirmed =
            evidence::finish(&node.evidence, &mut Vec::from_iter(proof.iter_mut().chain(&mut *state)), anchor)?;
        let last =
            proof.iter().chain(&*state).find_map(|text| Checkpoint::unchecked(&dated_part(text)?.checkpoint).ok());
        dated.log_size = last.map_or(dated.log_size, |stated| stated.size);
        let dated = api::Proof { confirmed: confirmed.is_confirmed, warnings: confirmed.warnings, ..dated };
        let warnings = dated.all_warnings(&format!("{name}/{path}"));
        Ok(api::Warned::plain(dated).listing(warnings))
    })
    .await
}

#[derive(Debug, Deserialize, IntoParams)]
struct Range {
    /// The first byte.
    first: u64,
    /// The last byte.
    last: u64,
    /// WHEN: bytes of the content that the file had then; 410 if that is not kept.
    at: Option<String>,
}

async fn slice(
    State(node): State<Arc<Node>>,
    Asker(caller): Asker,
    uri: Uri,
    QueryParams(range): QueryParams<Range>,
) -> Response {
    let made = blocking(move || {
        let (name, path) = target(&uri)?;
        match range.at {
            Some(when) => PastProof::of(&node.log, &final_tree(&node, &caller, &name, &path, &when)?, &path)
                .slice(range.first, range.last),
            None => {
                node.access.check_access(&caller, &name, &path, Action::Read)?;
                node.log.slice(&name, &path, range.first, range.last)
            }
        }
    });
    match made.await {
        Ok(bytes) => {
            let fields = [(header::CONTENT_TYPE, BYTES.to_owned()), (header::CONTENT_LENGTH, bytes.len().to_string())];
            (fields, in_pieces(bytes.into())).into_response()
        }
        Err(error) => error.into_response(),
    }
}

/// A body that can end early, when the token of its caller changes.
fn in_pieces(bytes: Bytes) -> Body {
    const PIECE: usize = 64 << 10;

    let starts = (0..bytes.len()).step_by(PIECE);
    let pieces = starts.map(move |start| Ok::<_, Infallible>(bytes.slice(start..bytes.len().min(start + PIECE))));
    Body::from_stream(futures_util::stream::iter(pieces))
}

#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(default)]
struct SinceQuery {
    /// On a shard, anchor the current log, and add the proof of that.
    anchor: bool,
}

async fn since(State(node): State<Arc<Node>>, uri: Uri, QueryParams(query): QueryParams<SinceQuery>) -> Response {
    let size = String::from_utf8_lossy(&segment(&uri, 3)).parse();
    answer(move || {
        let mut made =
            node.log.prove_since(size.map_err(|_| Error::new(Kind::Usage, "the size of a log must be a number"))?)?;
        let anchor = if query.anchor { Anchor::Newest } else { Anchor::None };
        let warnings = evidence::finish_growth(&node.evidence, &mut made.proof, anchor)?;
        Ok(api::Warned::new(made, warnings))
    })
    .await
}

async fn witnessed(State(node): State<Arc<Node>>, sent: Sent) -> Response {
    answer(move || {
        let note = sent.bytes()?;
        let stated = Checkpoint::unchecked(&text_file::tidy(&note));
        let stated = stated.map_err(|e| Error::new(Kind::Usage, e.to_string()))?;
        node.log.witnessed(stated.size, &stated.root)?;
        Ok(api::Witnessed { v: api::V, size: stated.size })
    })
    .await
}

async fn checkpoint(State(node): State<Arc<Node>>) -> Response {
    let note = node.ledger.checkpoint();
    let reply = blocking(move || Ok(evidence::text_reply(note, evidence::release(&node.evidence)?.as_slice()))).await;
    ([(header::CACHE_CONTROL, "no-cache")], reply).into_response()
}

async fn tile(
    State(node): State<Arc<Node>>,
    Asker(caller): Asker,
    uri: Uri,
    Path((level, number)): Path<(String, String)>,
) -> Response {
    let path = uri.path();
    let Some((number, width)) = place(&number) else { return StatusCode::NOT_FOUND.into_response() };
    let found = blocking(move || hashes_or_entries(&node, &caller, &level, number, width)).await;
    // More entries of the bundle may be erased later.
    let lasts = if path.contains("/remaining/") { "no-cache" } else { "private, max-age=31536000, immutable" };
    let head = [(header::CONTENT_TYPE, "application/octet-stream"), (header::CACHE_CONTROL, lasts)];
    match found {
        Ok(Some(Tile::Bytes(bytes))) => (head, bytes).into_response(),
        Ok(Some(Tile::Erased(index))) => {
            // No bytes have the hash of an erased entry. A bundle with other bytes in its place would look like a forgery.
            let others = format!("<{}>; rel=\"alternate\"", path.replacen("/entries/", "/remaining/", 1));
            let text = format!("entry {index} is erased; the others are at the alternate address\n");
            (StatusCode::GONE, [(header::LINK, others)], text).into_response()
        }
        Ok(None) => (StatusCode::NOT_FOUND, "the log has no such tile\n").into_response(),
        Err(error) => error.into_response(),
    }
}

/// The content at the address of a tile.
enum Tile {
    Bytes(Vec<u8>),
    Erased(u64),
}

fn hashes_or_entries(node: &Node, caller: &Caller, level: &str, number: u64, width: usize) -> Result<Option<Tile>> {
    let bundle = match level {
        "entries" => Some(node.ledger.bundle(number, width)),
        "remaining" => Some(node.ledger.remaining(number, width)),
        _ => None,
    };
    if let Some(bundle) = bundle {
        return Ok(match bundle? {
            Bundle::Absent => None,
            Bundle::Erased { index } => Some(Tile::Erased(index)),
            Bundle::Entries(bytes) => {
                expect_no_mail(node, caller, number, width)?;
                Some(Tile::Bytes(bytes))
            }
        });
    }
    let Some(level) = plain(level).filter(|level| *level < 64) else { return Ok(None) };
    Ok(node.ledger.tile(level as u8, number, width)?.map(Tile::Bytes))
}

/// Refuse a bundle that would tell the client the names of contacts. No other bytes have the hashes of its entries.
fn expect_no_mail(node: &Node, caller: &Caller, number: u64, width: usize) -> Result<()> {
    if !caller.is_kept_from_mail() {
        return Ok(());
    }
    let (first, mut names) = (number * FULL as u64, Names::new(caller));
    for index in first..first + width as u64 {
        let Some(logged) = node.ledger.transaction_at(index)? else { continue };
        if names.is_withheld(&node.log, &logged)? {
            let error = Error::new(Kind::Unauthorised, format!("entry {index} is about the owner's messages"));
            return Err(error.hint("the hashes of the log need no other role, but its entries need the role owner"));
        }
    }
    Ok(())
}

/// A decimal number without leading zeros.
fn plain(text: &str) -> Option<u64> {
    let digits =
        !text.is_empty() && text.bytes().all(|b| b.is_ascii_digit()) && (text == "0" || !text.starts_with('0'));
    digits.then(|| text.parse().ok()).flatten()
}

/// The number and width in `x001/x234/067[.p/W]`.
fn place(text: &str) -> Option<(u64, usize)> {
    let (number, width) = match text.split_once(".p/") {
        Some((number, width)) => (number, plain(width).filter(|width| (1..FULL as u64).contains(width))? as usize),
        None => (text, FULL),
    };
    let parts: Vec<&str> = number.split('/').collect();
    let (last, first) = parts.split_last()?;
    let mut value = 0u64;
    for (at, part) in first.iter().map(|part| part.strip_prefix('x')).chain([Some(*last)]).enumerate() {
        let part = part.filter(|part| part.len() == 3 && part.bytes().all(|b| b.is_ascii_digit()))?;
        // Each tile has only one address, so there is no leading group of zeros.
        if at == 0 && !first.is_empty() && part == "000" {
            return None;
        }
        value = value.checked_mul(1000)?.checked_add(part.parse().ok()?)?;
    }
    Some((value, width))
}

#[cfg(test)]
#[path = "../../../../tests/it/random_cases.rs"]
mod random_cases;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tile_addresses_have_one_form() {
        fn check(text: &str, expect: Option<(u64, usize)>) {
            assert_eq!(place(text), expect, "{text}");
        }
        check("000", Some((0, 256)));
        check("x001/x234/067", Some((1_234_067, 256)));
        check("x001/234.p/17", Some((1_234, 17)));
        check("000.p/255", Some((0, 255)));
        for bad in ["", "0", "0000", "x001", "001/234", "x000/001", "000.p/0", "000.p/256", "000.p/01", "000.p/", "+01"]
        {
            check(bad, None);
        }
        check("x999/x999/x999/x999/x999/x999/x999/999", None);
    }

    #[test]
    fn any_address_of_a_tile_is_read_or_refused() {
        let pieces = [
            "x",
            "/",
            ".p/",
            "0",
            "000",
            "001",
            "999",
            "256",
            "18446744073709551616",
            "-",
            "+1",
            "%",
            "\u{e9}",
            "p",
            ".",
        ];
        for mut random in random_cases::cases(20_000) {
            let count = random.below(9);
            let text: String = (0..count).map(|_| pieces[random.below(pieces.len())]).collect();
            if let Some((number, width)) = place(&text) {
                // Each tile has only one address.
                let mut groups = format!("{:03}", number % 1000);
                let mut rest = number / 1000;
                while rest > 0 {
                    groups = format!("x{:03}/{groups}", rest % 1000);
                    rest /= 1000;
                }
                let partial = if width == FULL { String::new() } else { format!(".p/{width}") };
                assert_eq!(format!("{groups}{partial}"), text);
            }
        }
    }
}
