//! Gives all access tokens one form. Up to 0.3.0, one with limits had its fields in `limited`, and the others only had `blake3`.

use super::small_file;
use serde_json::{Value, json};
use wizefs_api::error::Result;
use wizefs_datadir::last_valid;
use wizefs_datadir::root::Root;

pub(super) fn flatten(root: &Root) -> Result<()> {
    let file = root.path().join("user-tokens");
    for path in [last_valid::copy_of(&file), file] {
        small_file::edit_json(&path, |tokens| {
            for token in tokens.as_array_mut().into_iter().flatten().filter(|token| token.get("blake3").is_some()) {
                *token = flat(token);
            }
        })?;
    }
    Ok(())
}

/// The hash gets a new name, because an older program that restores a backup would admit any `blake3` without limits.
fn flat(token: &Value) -> Value {
    let limited = match &token["limited"] {
        Value::Null => json!({
            "blake3": token["blake3"],
            "is_removed": token["blake3"].is_null(),
            "permissions": {"role": null, "buckets": [], "until": null, "account": null},
        }),
        limited => limited.clone(),
    };
    json!({
        "name": token["name"],
        "added": token["added"],
        "hash": limited["blake3"],
        "is_removed": limited["is_removed"],
        "permissions": limited["permissions"],
        "bucket_ids": limited.get("bucket_ids").cloned().unwrap_or_else(|| json!({})),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use wizefs_api::UserRole;
    use wizefs_datadir::users::Users;

    #[test]
    fn each_token_keeps_its_limits_and_a_removed_one_stays_removed() {
        let folder = tempfile::tempdir().unwrap();
        let root = Root::new(folder.path());
        let hash = |token: &str| blake3::hash(token.as_bytes()).to_string();
        let limited = |token: &str, is_removed: bool| {
            let permissions = json!({"role": "read", "buckets": [], "until": null, "account": null});
            let limited = json!({"blake3": hash(token), "is_removed": is_removed, "permissions": permissions});
            json!({"name": token, "added": "", "blake3": null, "limited": limited})
        };
        let old = json!([
            {"name": "plain", "added": "", "blake3": hash("plain")},
            {"name": "gone", "added": "", "blake3": null},
            limited("reader", false),
            limited("removed", true),
        ]);
        std::fs::write(root.path().join(Users::FILE), old.to_string()).unwrap();
        assert!(Users::open(&root).with_token(b"plain").is_none(), "the old form admits nobody");

        for _ in ["the first time", "after a kill"] {
            flatten(&root).unwrap();
            let users = Users::open(&root);
            let state = |token: &[u8]| users.with_token(token).map(|user| (user.removed, user.permissions.role));
            assert_eq!(state(b"plain"), Some((false, UserRole::Write)));
            assert_eq!(state(b"reader"), Some((false, UserRole::Read)));
            assert_eq!(state(b"removed"), Some((true, UserRole::Read)));
            assert!(users.named("gone").unwrap().removed);
        }
    }
}
