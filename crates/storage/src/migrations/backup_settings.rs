//! Names the only backup that releases up to 0.2.0 could have. Its settings get version 2.

use super::small_file;
use wizefs_api::error::Result;
use wizefs_datadir::root::Root;

pub(super) fn add_name(root: &Root) -> Result<()> {
    small_file::edit_json(&root.path().join("offsite/settings"), |settings| {
        if settings["version"] == 1 {
            settings["version"] = 2.into();
            settings["name"] = "main".into();
        }
    })
}
