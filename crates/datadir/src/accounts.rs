//! The accounts of this machine: their names and their groups. They may come from a directory service that does not answer.

use nix::unistd::{Gid, User, getgrouplist};
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::ffi::CString;
use std::sync::mpsc::channel;
use std::time::{Duration, Instant};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_fs::Credentials;

const TIMEOUT: Duration = Duration::from_secs(1);
/// An account is looked up again after this time.
const FRESH: Duration = Duration::from_secs(300);
/// The group `nogroup`, which new files of a user id without an account get.
const NO_GROUP: u32 = 65534;

/// When each account was last looked up, and its name.
static NAMES: Mutex<BTreeMap<u32, (Instant, Option<String>)>> = Mutex::new(BTreeMap::new());

/// The name of an account. If the system does not answer in time, it is the last known one.
pub fn name_of(uid: u32) -> Option<String> {
    let known = NAMES.lock().get(&uid).cloned();
    if let Some((_, name)) = known.as_ref().filter(|(since, _)| since.elapsed() < FRESH) {
        return name.clone();
    }
    let (sender, answer) = channel();
    let asking = std::thread::Builder::new().name("accounts".to_owned()).spawn(move || sender.send(look_up(uid)));
    let name = asking.ok().and_then(|_| answer.recv_timeout(TIMEOUT).ok()).unwrap_or_else(|| known?.1);
    NAMES.lock().insert(uid, (Instant::now(), name.clone()));
    name
}

fn look_up(uid: u32) -> Option<String> {
    Some(User::from_uid(uid.into()).ok()??.name)
}

/// An account of this machine, as the system knows it now.
#[derive(Debug, Clone)]
pub struct Account {
    /// Its name, or its number if it has none.
    pub name: String,
    /// The group of its new files.
    pub gid: u32,
    pub credentials: Credentials,
}

impl Account {
    pub fn named(name: &str) -> Result<Account> {
        match User::from_name(name) {
            Ok(Some(user)) => Account::of(user),
            _ => Err(Error::new(Kind::Usage, format!("this machine has no account {name:?}")).without_hint()),
        }
    }

    /// A user id that the system does not list is in no group.
    pub fn numbered(uid: u32) -> Result<Account> {
        let Some(user) = User::from_uid(uid.into()).map_err(|error| lookup_error(&uid.to_string(), error))? else {
            let credentials = Credentials { uid, groups: Vec::new() };
            return Ok(Account { name: uid.to_string(), gid: NO_GROUP, credentials });
        };
        Account::of(user)
    }

    fn of(User { name, uid, gid, .. }: User) -> Result<Account> {
        let text = CString::new(name.as_str()).map_err(|error| lookup_error(&name, error))?;
        let groups = getgrouplist(&text, gid).map_err(|error| lookup_error(&name, error))?;
        let credentials = Credentials { uid: uid.as_raw(), groups: groups.into_iter().map(Gid::as_raw).collect() };
        Ok(Account { name, gid: gid.as_raw(), credentials })
    }

    /// Whether the node can give files to this account. That needs root, unless it is the node's own.
    pub fn can_own_uploads(&self) -> bool {
        let own = rustix::process::geteuid();
        own.is_root() || own.as_raw() == self.credentials.uid
    }
}

fn lookup_error(name: &str, why: impl std::fmt::Display) -> Error {
    Error::new(Kind::Failed, format!("cannot look up the account {name}: {why}")).without_hint()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_account_has_its_name_and_a_mere_number_has_none() {
        assert_eq!([look_up(0), look_up(3_999_999_999)], [Some("root".to_owned()), None]);
    }

    #[test]
    fn an_account_is_in_its_primary_group_and_a_mere_number_is_in_none() {
        assert!(Account::named("root").unwrap().credentials.groups.contains(&0));
        assert!(Account::numbered(3_999_999_999).unwrap().credentials.groups.is_empty());
        assert_eq!(Account::named("no-such-account").unwrap_err().kind, Kind::Usage);
    }
}
