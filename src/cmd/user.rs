//! `wizefs user`.

use super::Context;
use crate::terminal::{Table, Terminal};
use axum::http::Method;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_api::problem::Code;
use wizefs_api::url::segment;
use wizefs_api::{Permissions, ProblemList, RecordWho, UserRole, UserToken, Users};

/// What to do if a root does not record names.
pub(super) const NOT_RECORDED: &str = "this root does not record who makes a change; to begin: wizefs user record on";

/// Manage users, their access tokens and their roles.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
The ledger names the accounts of this machine by itself. A scanner or a person on another machine needs an access token with a \
name. It works for REST, WebDAV, gRPC and the interface, within its role.

Examples:
  wizefs user add scanner --role write --bucket scans
  wizefs user add auditor --role read --until 2027-03-31
  wizefs user set auditor --until 2027-06-30
  wizefs user remove scanner              its access token stops working, and the ledger keeps the name
  wizefs user record off                  record no names from now on")]
pub struct Args {
    #[command(subcommand)]
    action: Option<Action>,
}

#[derive(Debug, clap::Subcommand)]
enum Action {
    /// Make an access token with a name, and print it
    Add {
        /// Up to 64 of a-z, 0-9, '.', '_' and '-'. A name is never given twice
        #[arg(value_name = "NAME")]
        name: String,
        #[command(flatten)]
        limits: Limits,
    },
    /// Change the role or the limits of an access token. Those that you do not name stay
    Set {
        /// Its name
        #[arg(value_name = "NAME")]
        name: String,
        #[command(flatten)]
        limits: Limits,
        /// First remove its buckets, its last day and its account
        #[arg(long)]
        reset: bool,
    },
    /// List the access tokens with names
    List,
    /// Revoke an access token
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

#[derive(Debug, clap::Args)]
struct Limits {
    /// What the access token may do [default for a new one: write]
    #[arg(long, value_name = "ROLE", ignore_case = true)]
    role: Option<UserRole>,
    /// A bucket that it may use; can be repeated [default: all]
    #[arg(long, value_name = "BUCKET")]
    bucket: Vec<String>,
    /// The last day on which it works, such as 2027-03-31
    #[arg(long, value_name = "DAY")]
    until: Option<String>,
    /// An account of this machine. The token gets only its file permissions, and new files belong to it
    #[arg(long = "as", value_name = "ACCOUNT")]
    account: Option<String>,
}

impl Limits {
    fn applied_to(&self, old: Permissions) -> Result<Permissions> {
        let buckets: Vec<BucketName> = self.bucket.iter().map(|name| BucketName::new(name)).collect::<Result<_>>()?;
        let takes_account = !matches!(self.role, Some(UserRole::Monitor | UserRole::Owner));
        Ok(Permissions {
            role: self.role.unwrap_or(old.role),
            buckets: if buckets.is_empty() { old.buckets } else { buckets },
            until: self.until.as_deref().map(|day| day.trim().to_owned()).or(old.until),
            account: self.account.clone().or(old.account.filter(|_| takes_account)),
        })
    }
}

fn send<T: serde::de::DeserializeOwned>(context: &Context, uri: &str, permissions: &Permissions) -> Result<T> {
    context.with_node(|client| {
        let reply = client.call(Method::PUT, uri, Some(permissions))?;
        // The token is made, and is shown only once. So nothing may fail any more.
        if permissions.account.is_some()
            && let Ok(ProblemList { problems, .. }) = client.get("/v1/problems")
        {
            for problem in problems.iter().filter(|problem| problem.is(Code::TOKEN_CANNOT_WRITE)) {
                context.out.warn(&problem.message);
                context.out.hint(&problem.remedy);
            }
        }
        Ok(reply)
    })
}

pub(super) fn run(context: &Context, args: &Args) -> Result<()> {
    let out = &context.out;
    let uri = |name: &str| format!("/v1/users/{}", segment(name.as_bytes()));
    let list = || context.with_node(|client| client.get::<Users>("/v1/users"));
    let (users, done): (Users, Option<String>) = match args.action.as_ref().unwrap_or(&Action::List) {
        Action::Add { name, limits } => {
            let is_recorded = list()?.record_who;
            let added: UserToken = send(context, &uri(name), &limits.applied_to(Permissions::default())?)?;
            return show_token(out, &added, is_recorded);
        }
        Action::Set { name, limits, reset } => {
            let old = match list()?.users.into_iter().find(|user| user.name.eq_ignore_ascii_case(name)) {
                Some(user) if *reset => Permissions { role: user.permissions.role, ..Permissions::default() },
                Some(user) => user.permissions,
                None => {
                    return Err(
                        Error::new(Kind::NotFound, format!("no user is called {name}")).hint("wizefs user list")
                    );
                }
            };
            (send(context, &format!("{}/permissions", uri(name)), &limits.applied_to(old)?)?, None)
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
    let mut table = Table::new(&["NAME", "ADDED", "TOKEN", "ROLE", "BUCKETS", "UNTIL", "AS"], &[]);
    for user in users {
        let token = match (user.removed, user.expired) {
            (true, _) => "removed",
            (_, true) => "expired",
            _ => "works",
        };
        let Permissions { role, buckets, until, account } = user.permissions.clone();
        let buckets: Vec<&str> = buckets.iter().map(BucketName::as_str).collect();

        let mut row = vec![user.name.clone(), out.time(&user.added), token.to_owned()];
        row.push(role.to_string());
        row.push(if buckets.is_empty() { "all".to_owned() } else { buckets.join(",") });
        row.extend([until, account].map(|limit| limit.unwrap_or_else(|| out.dash().to_owned())));
        table.row(out, row)?;
    }
    table.flush(out)?;
    if !record_who {
        out.hint(NOT_RECORDED);
    } else if users.is_empty() {
        out.hint("the accounts of this machine need no token; for others: wizefs user add NAME");
    }
    Ok(())
}
