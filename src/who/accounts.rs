//! The names of the accounts of this machine. They may come from a directory service that does not answer.

use crate::error::{Error, Kind, Result};
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::ffi::{CStr, CString};
use std::sync::mpsc::channel;
use std::time::{Duration, Instant};

const TIMEOUT: Duration = Duration::from_secs(1);
/// An account is looked up again after this time.
const FRESH: Duration = Duration::from_secs(300);
/// Room for the texts of one account.
const BUFFER_BYTES: usize = 16 * 1024;

/// When each account was last looked up, and its name.
static NAMES: Mutex<BTreeMap<u32, (Instant, Option<String>)>> = Mutex::new(BTreeMap::new());

/// The name of an account. If the system does not answer in time, it is the last known one.
pub(super) fn name_of(uid: u32) -> Option<String> {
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
    let mut buffer = vec![0; BUFFER_BYTES];
    let mut account = std::mem::MaybeUninit::<libc::passwd>::uninit();
    let mut found: *mut libc::passwd = std::ptr::null_mut();
    // SAFETY: the pointers are valid for these sizes. `found` is null or points to `account`, whose texts are in `buffer`.
    unsafe {
        libc::getpwuid_r(uid, account.as_mut_ptr(), buffer.as_mut_ptr(), buffer.len(), &raw mut found);
        found.as_ref().map(|account| CStr::from_ptr(account.pw_name).to_string_lossy().into_owned())
    }
}

/// The uid and the gid of an account to which the node can give files.
pub(super) fn owner_ids(name: &str) -> Result<(u32, u32)> {
    let Some((uid, gid)) = ids_of(name) else {
        return Err(Error::new(Kind::Usage, format!("this machine has no account {name:?}")).without_hint());
    };

    let own = rustix::process::geteuid();
    if !own.is_root() && own.as_raw() != uid {
        let message = format!("only a node that runs as root can give files to {name}");
        return Err(Error::new(Kind::Refused, message).without_hint());
    }
    Ok((uid, gid))
}

fn ids_of(name: &str) -> Option<(u32, u32)> {
    let name = CString::new(name).ok()?;
    let mut buffer = vec![0; BUFFER_BYTES];
    let mut account = std::mem::MaybeUninit::<libc::passwd>::uninit();
    let mut found: *mut libc::passwd = std::ptr::null_mut();
    // SAFETY: as in `look_up`, and `name` ends with a zero byte.
    unsafe {
        libc::getpwnam_r(name.as_ptr(), account.as_mut_ptr(), buffer.as_mut_ptr(), buffer.len(), &raw mut found);
        found.as_ref().map(|account| (account.pw_uid, account.pw_gid))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_account_has_its_name_and_a_mere_number_has_none() {
        assert_eq!([look_up(0), look_up(3_999_999_999)], [Some("root".to_owned()), None]);
    }
}
