//! Nothing signed leaves the node before the store has its block.

use super::with_store;
use crate::shards::{main_chain, shard_of};
use crate::witnesses::Authority;

#[test]
fn each_route_that_hands_out_evidence_uploads_first() {
    let root = with_store();
    let authority = Authority::start(&root);
    root.shell(&format!(
        "wizefs witness add office {}; wizefs token mint docs/a; wizefs offsite add store --every 24h; wizefs sync --offsite",
        authority.flags()
    ));

    for (number, way) in [
        "get /v1/buckets/docs/proof/a",
        "get /v1/buckets/docs/export",
        "get /v1/tokens/$(sha256sum < a | cut -c-64)/proof",
        "get /log/checkpoint",
        "get /v1/log/since/1",
        "wizefs witness now",
    ]
    .iter()
    .enumerate()
    {
        root.shell(&format!(
            "get() {{ curl -fsS -o reply --unix-socket root/node.sock http://localhost$1; }}
            wizefs put a docs/{number}; wizefs sync; {way}; wizefs offsite rescue rescue docs/{number} --to back; cmp a back/{number}"
        ));
    }
}

#[test]
fn a_rescued_shard_proves_its_anchors_without_the_main_chain() {
    let main = main_chain();
    let lab = shard_of(&main, "lab");
    lab.shell(
        "wizefs shards --policy > keys; wizefs sync --main; wizefs offsite add store --recovery rescue --every 24h; wizefs sync --offsite
        echo b > b; wizefs put b docs; wizefs sync --main",
    );
    main.kill_node();
    lab.kill_node();
    lab.shell(
        "rm -r root; wizefs offsite rescue rescue
        for name in a b; do wizefs proof docs/$name -o proof; wizefs verify $name --proof proof --policy keys --shard lab; done",
    );
}

#[test]
fn stop_says_if_the_last_upload_has_failed() {
    let root = with_store();
    let stop = || root.shell("wizefs node; echo more >> a; wizefs put a docs; wizefs stop").stderr;
    root.shell("mv store away");
    assert!(stop().contains("store does not have everything"));
    root.shell("mv away store");
    assert!(!stop().contains("store does not have everything"));
    assert!(super::offsite(&root)["lacks"][0].is_null());
}

#[test]
fn a_replaced_shard_leaves_the_main_chain_to_its_successor() {
    let main = main_chain();
    shard_of(&main, "lab").shell(
        "wizefs offsite add store --recovery rescue; wizefs sync --main --offsite; wizefs --root new offsite rescue rescue
        wizefs put a docs/old; never 13 wizefs sync --main
        wizefs --root new put a docs/new; wizefs --root new sync --main; wizefs --root new stop",
    );
}
