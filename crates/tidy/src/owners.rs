//! A rule of ARCHITECTURE.md: each job has one owner.

use crate::sources::{expect_none, sources};

/// A piece of code, and the only places that may contain it.
const OWNERS: [(&str, &[&str]); 12] = [
    // A rule in one command would be missing for the interface and for other clients.
    ("/v1/offsite/flush", &["server/rest/offsite.rs"]),
    (".anchor_proofs(", &["audit/evidence.rs"]),
    ("lifecycle.delete(", &["backup/erasing.rs"]),
    // A route that is not declared through `Routes` is missing in the OpenAPI document, and is not forwarded.
    // A rescue answers the page while there is no node.
    (".route(", &["server/http/openapi.rs", "server/port/", "cmd/offsite/rescue/for_page.rs"]),
    ("\"node.conf\"", &["datadir/config/file.rs"]),
    ("registry.remove_bucket(", &["storage/removal.rs", "storage/catalog/kept.rs"]),
    ("lock().remove_bucket(", &[]),
    ("Client::builder(", &["web/lib.rs"]),
    (".consensus()", &["replication/", "server/port/"]),
    // Without a mode, a file of the node can be changed by everybody. `replace_file` takes one.
    ("fs::write(", &["cmd/"]),
    // No other code makes transactions about files.
    ("Statement::File", &["storage/chain/notary.rs"]),
    ("for Notary", &["storage/chain/notary.rs"]),
];

#[test]
fn each_job_has_one_owner() {
    let mut found = Vec::new();
    for source in sources() {
        let Some(path) = source.path_in_program() else { continue };
        for (piece, owners) in OWNERS {
            if source.program().contains(piece) && !owners.iter().any(|owner| path.starts_with(owner)) {
                found.push(format!("{path} has {piece}, which belongs to {owners:?}"));
            }
        }
    }
    expect_none("each job has one owner", found);
}
