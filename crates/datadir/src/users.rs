//! Tokens with names, for clients that have no account on this machine. `ROOT/user-tokens` keeps their hashes.

use crate::accounts::Account;
use crate::root::Root;
use crate::{config, last_valid, text_file};
use jiff::civil::Date;
use parking_lot::RwLock;
use serde::{Deserialize, Serialize};
use std::path::{Path, PathBuf};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::pasted;
use wizefs_api::problem::Problem;
use wizefs_api::{self as api, BucketIds, Permissions, UserRole};

/// The most names of one node, with the removed ones.
const MAX_USERS: usize = 10_000;

#[derive(Debug, Clone, Serialize, Deserialize)]
struct Stored {
    name: String,
    added: String,
    /// The BLAKE3 of the token. It stays after a removal, so that the token is refused and its client is not taken for a local account.
    hash: Option<String>,
    is_removed: bool,
    permissions: Permissions,
    bucket_ids: BucketIds,
}

impl Stored {
    fn describe(&self) -> api::User {
        let Stored { name, added, is_removed, permissions, bucket_ids, .. } = self.clone();
        let expired = permissions.until.as_deref().is_some_and(|day| !is_to_come(day));
        api::User { name, added, removed: is_removed, expired, permissions, bucket_ids }
    }
}

/// Whether this is today or a later day.
fn is_to_come(day: &str) -> bool {
    Date::strptime("%F", day).is_ok_and(|day| day >= jiff::ZonedDateTime::now().date())
}

fn check(permissions: &Permissions) -> Result<()> {
    let Permissions { role, buckets, until, account } = permissions;
    let refuse = |why: &str| Err(Error::new(Kind::Usage, why).without_hint());

    match role {
        UserRole::Monitor | UserRole::Owner if !buckets.is_empty() => {
            return refuse("only the roles read and write can be limited to buckets");
        }
        UserRole::Monitor | UserRole::Owner if account.is_some() => {
            return refuse("only the roles read and write can be limited to an account");
        }
        _ => {}
    }
    if let Some(day) = until.as_deref().filter(|day| !is_to_come(day)) {
        return refuse(&format!("the last day must be today or later, in the form 2027-03-31, and not {day:?}"));
    }
    match account.as_deref().map(Account::named).transpose()? {
        Some(account) if *role == UserRole::Write && !account.can_own_uploads() => {
            let message = format!("only a node that runs as root can give files to {}", account.name);
            Err(Error::new(Kind::Refused, message).without_hint())
        }
        _ => Ok(()),
    }
}

fn entry<'a>(all: &'a mut [Stored], name: &str) -> Result<&'a mut Stored> {
    let found = all.iter_mut().find(|user| user.name == name);
    found.ok_or_else(|| Error::new(Kind::NotFound, format!("no user is called {name}")).hint("wizefs user list"))
}

fn read(path: &Path) -> Result<Vec<Stored>> {
    match std::fs::read(path) {
        Ok(bytes) => text_file::json(&bytes).map_err(|why| {
            let error = Error::new(Kind::ConfigParse, format!("{} cannot be read: {why}", path.display()));
            let copy = last_valid::copy_of(path);
            if copy.exists() {
                error.hint(format!("restore it, and start the node again: cp {} {}", pasted(&copy), pasted(path)))
            } else {
                error.hint("restore it from a copy, and start the node again")
            }
        }),
        Err(e) if e.kind() == std::io::ErrorKind::NotFound => Ok(Vec::new()),
        Err(e) => Err(Error::io(Kind::ConfigOpen, format!("cannot read {}", path.display()), &e)),
    }
}

/// The users of a node.
#[derive(Debug)]
pub struct Users {
    path: PathBuf,
    /// A damaged file keeps these users out, but does not stop the node.
    all: RwLock<Result<Vec<Stored>>>,
}

impl Users {
    /// The name of their file in the root.
    pub const FILE: &str = "user-tokens";

    pub fn are_valid(file: &[u8]) -> bool {
        text_file::json::<Vec<Stored>>(file).is_ok()
    }

    pub fn open(root: &Root) -> Users {
        let path = root.path().join(Users::FILE);
        // The copy must follow an edit by hand. `read` reports a file that cannot be read.
        drop(last_valid::read(&path, Users::are_valid));
        Users { all: RwLock::new(read(&path)), path }
    }

    /// The user of a token, which may be removed or expired.
    pub fn with_token(&self, token: &[u8]) -> Option<api::User> {
        let hash = blake3::hash(token).to_hex();
        self.all.read().iter().flatten().find(|user| user.hash.as_deref() == Some(&hash)).map(Stored::describe)
    }

    pub fn named(&self, name: &str) -> Option<api::User> {
        self.all.read().iter().flatten().find(|user| user.name == name).map(Stored::describe)
    }

    pub fn has_tokens(&self) -> bool {
        self.all.read().iter().flatten().any(|user| user.hash.is_some())
    }

    pub fn list(&self) -> Result<Vec<api::User>> {
        Ok(self.all.read().as_ref().map_err(Error::clone)?.iter().map(Stored::describe).collect())
    }

    pub fn problems(&self) -> Vec<Problem> {
        match (self.list(), read(&self.path)) {
            (Ok(_), Err(error)) => {
                let error = error.hint("add or change a token with wizefs user, which writes the file again");
                vec![Problem::unreadable("users", "tokens", "no named token will work after a restart", &error)]
            }
            (Ok(_), Ok(_)) => Vec::new(),
            (Err(error), _) => vec![Problem::unreadable("users", "tokens", "no named token works", &error)],
        }
    }

    /// Returns the token.
    pub fn add(&self, name: &str, (permissions, bucket_ids): (Permissions, BucketIds)) -> Result<String> {
        check(&permissions)?;
        if !api::is_plain_name(name) {
            let text = format!("a user cannot be called {name:?}: use up to 64 of a-z, 0-9, '.', '_' and '-'");
            return Err(Error::new(Kind::Usage, text).without_hint());
        }
        let token = wizefs_api::random::text().map_err(|e| Error::io(Kind::Internal, "cannot make a token", &e))?;
        self.change(|all| {
            if all.iter().any(|user| user.name == name) {
                let error = Error::new(Kind::Refused, format!("the name {name} is taken"));
                return Err(error.hint("a name is never given twice, because the history must tell its users apart"));
            }
            if all.len() >= MAX_USERS {
                return Err(Error::new(Kind::Refused, format!("a node has at most {MAX_USERS} users")).without_hint());
            }
            all.push(Stored {
                name: name.to_owned(),
                added: api::time_of(api::now_us()),
                hash: Some(blake3::hash(token.as_bytes()).to_string()),
                is_removed: false,
                permissions,
                bucket_ids,
            });
            Ok(())
        })?;
        Ok(token)
    }

    /// Replace all permissions of a token.
    pub fn set(&self, name: &str, (permissions, bucket_ids): (Permissions, BucketIds)) -> Result<()> {
        check(&permissions)?;

        self.change(|all| {
            let user = entry(all, name)?;
            if user.is_removed {
                return Err(Error::new(Kind::Refused, format!("the token of {name} is removed")).without_hint());
            }
            user.permissions = permissions;
            user.bucket_ids = bucket_ids;
            Ok(())
        })
    }

    pub fn remove(&self, name: &str) -> Result<()> {
        self.change(|all| {
            entry(all, name)?.is_removed = true;
            Ok(())
        })
    }

    fn change(&self, change: impl FnOnce(&mut Vec<Stored>) -> Result<()>) -> Result<()> {
        let mut all = self.all.write();
        let mut new = all.clone()?;
        change(&mut new)?;

        let text = format!("{:#}\n", serde_json::json!(new));
        config::save(&self.path, text.as_bytes(), 0o600)?;
        last_valid::keep(&self.path, Some(text.as_bytes()));
        *all = Ok(new);
        Ok(())
    }
}
