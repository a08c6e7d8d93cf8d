//! `wizefs user`.

use super::Context;
use crate::api::{RecordWho, UserToken, Users};
use crate::client::segment;
use crate::error::Result;
use crate::terminal::{Table, Terminal};
use axum::http::Method;

/// What to do if a root does not record names.
pub(super) const NOT_RECORDED: &str = "this root does not record who makes a change; to begin: wizefs user record on";

/// Manage the names that the history records.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
The history names the accounts of this machine by itself. A scanner or a person on another machine needs a token with a name. \
That token opens all buckets of this node over REST, WebDAV and gRPC.

Examples:
  wizefs user add scanner                 print its token, only this once
  wizefs user remove scanner              the token stops working, and the history keeps the name
  wizefs user record on                   let an older root record names too")]
pub struct Args {
    #[command(subcommand)]
    action: Option<Action>,
}

#[derive(Debug, clap::Subcommand)]
enum Action {
    /// Make a token with a name, and print it
    Add {
        /// Up to 64 of a-z, 0-9, '.', '_' and '-'. A name is never given twice
        #[arg(value_name = "NAME")]
        name: String,
    },
    /// List the tokens with names
    List,
    /// End a token
    Remove {
        /// Its name
        #[arg(value_name = "NAME")]
        name: String,
    },
    /// Begin or end to record who makes a change
    Record {
        /// Whether names are recorded from now on
        #[arg(value_name = "STATE", value_parser = ["on", "off"], ignore_case = true)]
        state: String,
    },
}

pub(super) fn run(context: &Context, args: &Args) -> Result<()> {
    let out = &context.out;
    let uri = |name: &str| format!("/v1/users/{}", segment(name.as_bytes()));
    let list = || context.with_node(|client| client.get::<Users>("/v1/users"));
    let (users, done) = match args.action.as_ref().unwrap_or(&Action::List) {
        Action::Add { name } => {
            let is_recorded = list()?.record_who;
            return show_token(
                out,
                &context.with_node(|client| client.call(Method::PUT, &uri(name), None::<&()>))?,
                is_recorded,
            );
        }
        Action::List => (list()?, None),
        Action::Remove { name } => {
            let users = context.with_node(|client| client.call(Method::DELETE, &uri(name), None::<&()>))?;
            (users, Some(format!("the token of {name} no longer works")))
        }
        Action::Record { state } => {
            let wanted = RecordWho { record_who: state.eq_ignore_ascii_case("on") };
            let users = context.with_node(|client| client.call(Method::PUT, "/v1/users", Some(&wanted)))?;
            let done =
                if wanted.record_who { "names are recorded from now on" } else { "names are no longer recorded" };
            (users, Some(done.to_owned()))
        }
    };
    match done {
        _ if out.json => out.document(&users),
        Some(done) => {
            out.done(&done);
            Ok(())
        }
        None => show_list(out, &users),
    }
}

fn show_token(out: &Terminal, added: &UserToken, is_recorded: bool) -> Result<()> {
    if !is_recorded {
        out.alert(NOT_RECORDED);
    }
    if out.json {
        return out.document(added);
    }
    out.done(&format!("{} is added. Its token is shown only this once:", added.name));
    out.line(&added.token)
}

fn show_list(out: &Terminal, Users { record_who, users, .. }: &Users) -> Result<()> {
    let mut table = Table::new(&["NAME", "ADDED", "TOKEN"], &[]);
    for user in users {
        let token = if user.removed { "removed" } else { "works" };
        table.row(out, vec![user.name.clone(), out.time(&user.added), token.to_owned()])?;
    }
    table.flush(out)?;
    if !record_who {
        out.hint(NOT_RECORDED);
    } else if users.is_empty() {
        out.hint("the accounts of this machine need no token; for others: wizefs user add NAME");
    }
    Ok(())
}
