//! Remembers that a scheduled check has found damaged versions. It drops or heals them, so nothing else would show the failing disk.

use crate::api::PacksChecked;
use crate::clock::timestamp;
use crate::error::Result;
use crate::name::BucketName;
use crate::node::Node;
use crate::problem::{Code, Problem};
use crate::state_file;
use crate::terminal::count;
use serde::{Deserialize, Serialize};
use std::path::PathBuf;

#[derive(Serialize, Deserialize)]
struct Damage {
    found_us: u64,
    pieces: u64,
    missing_versions: u64,
}

fn file(node: &Node, name: &BucketName) -> PathBuf {
    node.registry.lock().state_dir(name).join("versions-damaged")
}

pub(crate) fn note(node: &Node, checked: &PacksChecked) -> Result<()> {
    if checked.damaged == 0 {
        return Ok(());
    }
    let damage = Damage { found_us: node.runner.now_us(), pieces: checked.damaged, missing_versions: checked.not_kept };
    state_file::save(&file(node, &checked.bucket), &damage)
}

pub(crate) fn acknowledge(node: &Node, name: &BucketName) -> Result<()> {
    state_file::save(&file(node, name), &None::<Damage>)
}

pub(super) fn inspect(node: &Node, name: &BucketName) -> Result<Option<Problem>> {
    let Some(damage) = state_file::load::<Option<Damage>>(&file(node, name))? else { return Ok(None) };

    let message = format!(
        "a check at {} found {} in the versions of {name}; after healing, it lacked {}",
        timestamp(damage.found_us),
        count(damage.pieces, "damaged piece"),
        count(damage.missing_versions, "version"),
    );
    let remedy = "check the disk of the root folder, with dmesg and smartctl";
    Ok(Some(Problem { level: damage.found_us, ..Problem::new(Code::VERSIONS_DAMAGED, name, message, remedy) }))
}
