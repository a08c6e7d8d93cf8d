//! `wizefs agree`.

use super::confirm::{Effect, confirm};
use super::{Context, parse_size, stake};
use crate::terminal::{Table, Terminal};
use axum::http::Method;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::url::segment;
use wizefs_api::{Agreed, NewAllowance, RequestLine, RequestList, StakeReply};

/// List the open requests, or agree to one.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
Under stake, no machine decides alone who belongs to the cluster, or who votes. A request takes effect when more than two thirds of \
the stake agree. Read what it says, and compare its id with the others, for example by telephone.

Examples:
  wizefs agree
  wizefs agree 7f3a91c2
  wizefs agree 7f3a91c2 --undo            while the request is open
  wizefs agree --allowance 4G             what each machine may add to the ledger in a day")]
pub struct Args {
    /// The id of a request, or its first eight digits
    #[arg(value_name = "ID")]
    id: Option<String>,
    /// Take the agreement of this machine back
    #[arg(long, requires = "id")]
    undo: bool,
    /// Request another daily allowance for each machine
    #[arg(long, value_name = "SIZE", value_parser = parse_size, conflicts_with = "id")]
    allowance: Option<u64>,
    /// Do not ask for confirmation (without a terminal, wizefs never asks)
    #[arg(short, long)]
    yes: bool,
}

pub(super) fn run(context: &Context, args: &Args) -> Result<()> {
    let agreed: Agreed = match (&args.id, args.allowance) {
        (Some(id), _) => {
            let id = if args.undo { id.clone() } else { confirmed(context, id, args.yes)? };
            let method = if args.undo { Method::DELETE } else { Method::PUT };
            let uri = format!("/v1/requests/{}", segment(id.as_bytes()));
            context.with_node(|client| client.call(method, &uri, None::<&()>))?
        }
        (None, Some(allowance)) => {
            context.with_node(|client| client.call(Method::POST, "/v1/requests", Some(&NewAllowance { allowance })))?
        }
        (None, None) => return list(context),
    };
    if context.out.json { context.out.document(&agreed) } else { print_result(context, &agreed) }
}

fn open_requests(context: &Context) -> Result<RequestList> {
    context.with_node(|client| client.get("/v1/requests?newest=true"))
}

/// Show a request to a person, and ask. Returns its whole id then, so that no other request can take its place.
fn confirmed(context: &Context, typed: &str, yes: bool) -> Result<String> {
    let mut id = typed.to_owned();
    confirm(&context.out, Effect::Change, yes, || {
        let (list, wanted) = (open_requests(context)?, typed.trim().to_ascii_lowercase());
        let found: Vec<&RequestLine> = list.requests.iter().filter(|one| one.id.starts_with(&wanted)).collect();
        let [request] = found[..] else {
            let error = Error::new(Kind::NotFound, format!("{typed} does not name one open request"));
            return Err(error.hint("wizefs agree lists the open requests"));
        };
        id.clone_from(&request.id);
        let warning = if request.kind == "switch" { " This cannot be undone." } else { "" };
        Ok(Some(format!("{}.{warning} Agree?", request.text)))
    })?;
    Ok(id)
}

fn list(context: &Context) -> Result<()> {
    let list = open_requests(context)?;
    match &list.requests[..] {
        _ if context.out.json => return context.out.document(&list),
        [] => context.out.hint("no request is open"),
        requests => table(&context.out, requests)?,
    }
    Ok(())
}

/// The requests as `agree` and `status` show them.
pub(super) fn table(out: &Terminal, requests: &[RequestLine]) -> Result<()> {
    let mut table = Table::new(&["ID", "REQUEST", "AGREED"], &[]);
    for RequestLine { short_id, text, agreed, waiting, .. } in requests {
        let names = if agreed.is_empty() { String::new() } else { format!(": {}", agreed.join(", ")) };
        let agreed = format!("{} of {}{names}", agreed.len(), agreed.len() + waiting.len());
        table.row(out, vec![short_id.clone(), text.clone(), agreed])?;
    }
    table.flush(out)
}

fn print_result(context: &Context, Agreed { request, is_done, .. }: &Agreed) -> Result<()> {
    let (out, RequestLine { short_id, text, waiting, .. }) = (&context.out, request);
    if *is_done && request.kind == "switch" {
        out.done(&stake::tolerance(&context.with_node(|client| client.get::<StakeReply>("/v1/stake"))?));
    } else if *is_done {
        out.done(&format!("request {short_id} has taken effect: {text}"));
    } else if !request.own {
        out.done(&format!("this machine does not agree to request {short_id}: {text}"));
        return Ok(());
    } else {
        out.done(&format!("this machine agrees to request {short_id}: {text}"));
        match waiting.is_empty() {
            true if request.kind == "hand" => out.hint("its present home runs wizefs hand again"),
            true => {}
            false => out.hint(&format!("on {}: wizefs agree {short_id}", waiting.join(", "))),
        }
    }
    if request.kind == "switch" {
        out.warn(
            "after the switch, give auditors the new line of wizefs nodes --policy: one member can fool the old keys",
        );
    }
    Ok(())
}
