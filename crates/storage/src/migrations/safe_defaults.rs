//! Up to 0.3.0, what was missing had the unsafe value: a token without a role could erase history, every account was admitted without
//! the file `users`, and nothing was checked without `verify-every`. These get the safe value, and the user is told.

use super::{news, small_file};
use serde_json::Value;
use wizefs_api::error::Result;
use wizefs_datadir::config::file::{self, Setting};
use wizefs_datadir::root::Root;
use wizefs_datadir::{last_valid, text_file};

const CLOSED_PORTS: &str = "since this upgrade, other accounts of this machine need an access token for the ports";
const LIMITED_ACCOUNTS: &str = "have only their own file permissions on the ports, and at most the role write; \
    to allow everything: wizefs node --owner NAME";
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
                // The news comes first, because a repeated step no longer finds the old role.
                announced.extend(give_role(token).into_iter().map(|text| news::add(root, text)));
            }
        })?;
        announced.into_iter().collect::<Result<()>>()?;
    }
    Ok(())
}

/// Returns what the token can no longer do. One with an account cannot stay the owner, who ignores file permissions.
fn give_role(token: &mut Value) -> Vec<String> {
    let working_name = token["name"].as_str().filter(|_| token["is_removed"] != true).map(str::to_owned);
    let account = token["permissions"]["account"].as_str().map(str::to_owned);
    let is_unsafe = |role: &Value| role.is_null() || (*role == "owner" && account.is_some());

    let mut changes = Vec::new();
    if let Some(role) = token.pointer_mut("/permissions/role").filter(|role| is_unsafe(role)) {
        *role = "write".into();
        changes.extend(working_name.as_deref().map(role_changed));
    }
    if let (Some(name), Some(account)) = (&working_name, &account) {
        changes.push(account_applies(name, account));
    }
    changes
}

fn account_applies(name: &str, account: &str) -> String {
    format!(
        "since this upgrade, the access token of {name} has only the file permissions of {account}, in the buckets that \
         it names or that this account can reach; to remove the account: wizefs user set {name} --reset --bucket BUCKET"
    )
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
    if admits_accounts(root) {
        news::add(root, format!("since this upgrade, the accounts in {} {LIMITED_ACCOUNTS}", root.users().display()))?;
    }
    if !file::has(root.path(), "verify-every")? {
        news::add(root, CHECKS_ON.to_owned())?;
    }
    Ok(())
}

/// Whether the file `users` has more than comments. The node reports one that cannot be read.
fn admits_accounts(root: &Root) -> bool {
    let text = text_file::decode(&std::fs::read(root.users()).unwrap_or_default()).unwrap_or_default();
    text.lines().map(str::trim).any(|line| !line.is_empty() && !line.starts_with('#'))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_token_that_loses_rights_gets_its_new_role_and_is_announced() {
        for (old, account, new, sentences) in [
            (None, None, "write", 1),
            (Some("owner"), None, "owner", 0),
            (Some("owner"), Some("www-data"), "write", 2),
            (Some("write"), Some("www-data"), "write", 1),
        ] {
            let permissions = json!({"role": old, "account": account});
            let mut token = json!({"name": "admin", "is_removed": false, "permissions": permissions});
            assert_eq!(give_role(&mut token).len(), sentences, "{permissions}");
            assert_eq!(token["permissions"]["role"], new, "{permissions}");
        }
    }
}
