//! Up to 0.3.0, what was missing had the unsafe value: a token without a role could erase history, every account was admitted without
//! the file `users`, and nothing was checked without `verify-every`. These get the safe value, and the user is told.

use super::{news, small_file};
use crate::config::file::{self, Setting};
use crate::error::Result;
use crate::last_valid;
use crate::root::Root;

const CLOSED_PORTS: &str = "since this upgrade, other accounts of this machine need an access token for the ports";
const CHECKS_ON: &str = "since this upgrade, a running node checks files, versions and ledger every 30 days; \
    to turn that off: wizefs verify --every 0";

/// The steps also run in a new data directory, which has nothing to migrate.
fn has_history(root: &Root) -> bool {
    // The key may be lost, or on a disk that is absent.
    root.log_key().exists() || std::fs::read_dir(root.buckets()).is_ok_and(|mut buckets| buckets.next().is_some())
}

pub(super) fn give_roles(root: &Root) -> Result<()> {
    let file = root.path().join("user-tokens");
    for path in [last_valid::copy_of(&file), file] {
        let mut announced = Vec::new();
        small_file::edit_json(&path, |tokens| {
            for token in tokens.as_array_mut().into_iter().flatten() {
                let working_name = token["name"].as_str().filter(|_| token["is_removed"] != true).map(str::to_owned);
                if let Some(role) = token.pointer_mut("/permissions/role").filter(|role| role.is_null()) {
                    *role = "write".into();
                    // The news comes first, because a repeated step no longer finds this token.
                    announced.extend(working_name.map(|name| news::add(root, role_changed(&name))));
                }
            }
        })?;
        announced.into_iter().collect::<Result<()>>()?;
    }
    Ok(())
}

fn role_changed(name: &str) -> String {
    format!(
        "since this upgrade, the access token of {name} has the role write, and cannot erase history or change settings; \
         to allow everything: wizefs user set {name} --role owner"
    )
}

/// `user record off` removed the setting, so its absence is a choice.
pub(super) fn keep_authors_off(root: &Root) -> Result<()> {
    if !has_history(root) || file::has(root.path(), "record-who")? {
        return Ok(());
    }
    let saved = file::change(root.path(), &[Setting::RecordWho(false)]);
    saved.map_err(|error| error.hint("make it writable, or add \"record-who\": false to it yourself"))
}

/// These need no change, because the program has the new defaults.
pub(super) fn announce_settings(root: &Root) -> Result<()> {
    if !has_history(root) {
        return Ok(());
    }
    if !root.users().exists() {
        news::add(root, format!("{CLOSED_PORTS}; to admit one without, add its name to {}", root.users().display()))?;
    }
    if !file::has(root.path(), "verify-every")? {
        news::add(root, CHECKS_ON.to_owned())?;
    }
    Ok(())
}
