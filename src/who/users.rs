//! Tokens with names, for clients that have no account on this machine. `ROOT/user-tokens` keeps their hashes.

use crate::api;
use crate::config;
use crate::error::{Error, Kind, Result};
use crate::root::Root;
use crate::text_file;
use parking_lot::RwLock;
use serde::{Deserialize, Serialize};
use std::path::PathBuf;

/// The most names of one node, with the removed ones.
const MAX_USERS: usize = 10_000;

#[derive(Debug, Clone, Serialize, Deserialize)]
struct Stored {
    name: String,
    added: String,
    /// Of the token; none after its removal.
    blake3: Option<String>,
}

/// The users of a node.
#[derive(Debug)]
pub(crate) struct Users {
    path: PathBuf,
    /// A damaged file keeps these users out, but does not stop the node.
    all: RwLock<Result<Vec<Stored>>>,
}

impl Users {
    pub(crate) fn open(root: &Root) -> Users {
        let path = root.path().join("user-tokens");
        let all = match std::fs::read(&path) {
            Ok(bytes) => text_file::json(&bytes).map_err(|why| {
                let error = Error::new(Kind::ConfigParse, format!("{} cannot be read: {why}", path.display()));
                error.hint("restore it from a copy, and start the node again")
            }),
            Err(e) if e.kind() == std::io::ErrorKind::NotFound => Ok(Vec::new()),
            Err(e) => Err(Error::io(Kind::ConfigOpen, format!("cannot read {}", path.display()), &e)),
        };
        Users { path, all: RwLock::new(all) }
    }

    /// The name of a token that works.
    pub(crate) fn name_of(&self, token: &[u8]) -> Option<String> {
        let hash = blake3::hash(token).to_hex();
        let all = self.all.read();
        all.iter().flatten().find(|user| user.blake3.as_deref() == Some(&hash)).map(|user| user.name.clone())
    }

    pub(crate) fn list(&self) -> Result<Vec<api::User>> {
        let describe = |Stored { name, added, blake3 }| api::User { name, added, removed: blake3.is_none() };
        Ok(self.all.read().clone()?.into_iter().map(describe).collect())
    }

    /// Returns the token.
    pub(crate) fn add(&self, name: &str) -> Result<String> {
        if !api::is_plain_name(name) {
            let text = format!("a user cannot be called {name:?}: use up to 64 of a-z, 0-9, '.', '_' and '-'");
            return Err(Error::new(Kind::Usage, text).without_hint());
        }
        let token = crate::random::text().map_err(|e| Error::io(Kind::Internal, "cannot make a token", &e))?;
        self.change(|all| {
            if all.iter().any(|user| user.name == name) {
                let error = Error::new(Kind::Refused, format!("the name {name} is taken"));
                return Err(error.hint("a name is never given twice, because the history must tell its users apart"));
            }
            if all.len() >= MAX_USERS {
                return Err(Error::new(Kind::Refused, format!("a node has at most {MAX_USERS} users")).without_hint());
            }
            let blake3 = Some(blake3::hash(token.as_bytes()).to_string());
            all.push(Stored { name: name.to_owned(), added: api::time_of(api::now_us()), blake3 });
            Ok(())
        })?;
        Ok(token)
    }

    pub(crate) fn remove(&self, name: &str) -> Result<()> {
        let unknown = || Error::new(Kind::NotFound, format!("no user is called {name}")).hint("wizefs user list");
        self.change(|all| {
            all.iter_mut().find(|user| user.name == name).map(|user| user.blake3 = None).ok_or_else(unknown)
        })
    }

    fn change(&self, change: impl FnOnce(&mut Vec<Stored>) -> Result<()>) -> Result<()> {
        let mut all = self.all.write();
        let mut new = all.clone()?;
        change(&mut new)?;
        config::save(&self.path, format!("{:#}\n", serde_json::json!(new)).as_bytes(), 0o600)?;
        *all = Ok(new);
        Ok(())
    }
}
