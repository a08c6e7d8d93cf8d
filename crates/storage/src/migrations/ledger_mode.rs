//! Closes the folder of the ledger to other users, who could read all file names in it. The `join` of 0.1.0 left it open.

use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt;
use wizefs_api::error::Result;
use wizefs_datadir::root::Root;
use wizefs_ledger::Ledger;

pub(super) fn make_private(root: &Root, _: &Ledger) -> Result<()> {
    if root.is_ledger_exposed()
        && let Err(error) = std::fs::set_permissions(root.ledger(), Permissions::from_mode(0o700))
    {
        // `keys-exposed` reports it.
        tracing::debug!(%error, "the ledger keeps its permissions");
    }
    Ok(())
}
