//! The formats since e8cf72c: versions, snapshots, holds, time stamps, packages, the offsite store, stake and shards.

use super::{expect_same_log, expect_whole, for_each_release, loopback_network, relocate, said, unpack};
use crate::rest::Service;
use crate::root::TestRoot;
use std::fs;

const WRITTEN_IN: &str = "/var/tmp/wizefs-history";

/// Both versions of the file are in each kind of bucket.
pub(super) const READ_VERSIONS: &str = "for bucket in docs diary notes.zip; do
    wizefs get a/plan $bucket - --at $(cat said/then) | cmp - first.txt
    wizefs get b/plan $bucket - | cmp - second.txt
done";

/// Each pack of the sample has more than 100 kB.
pub(super) const CONTINUE_WITHOUT_UPLOADING_PACKS: &str = "before=$(cat store/packs/* | wc -c); wizefs sync --offsite
    test $(cat store/packs/* | wc -c) -lt $((before + 50000))";

fn named(root: TestRoot, commit: &str, name: &str) -> TestRoot {
    unpack(&root, &format!("history-{commit}"), WRITTEN_IN, name);
    root
}

pub(super) fn ann(commit: &str) -> Option<TestRoot> {
    let root = named(TestRoot::with_fuse()?, commit, "ann");
    for file in ["offsite/settings", "offsite/recovery"] {
        relocate(&root, &root.path(file), WRITTEN_IN, "ann");
    }
    Some(root)
}

fn versions_are_restored_and_the_hold_still_protects_them(commit: &str) {
    let ann = or_skip!(ann(commit));
    // Without the store, each version must come from the local packs.
    fs::remove_dir_all(ann.outside().join("store")).unwrap();
    ann.run("mount diary --passfile pass").expect(0);

    expect_same_log(&ann, "log.ann", &[]);
    ann.shell(READ_VERSIONS);
    ann.run("verify --versions").expect(0);

    let refused = ann.run("forget --content docs --yes").expect(1);
    assert!(refused.stderr.contains("Case 17"), "{refused:?}");

    ann.shell(
        "for bucket in docs diary notes.zip; do
            wizefs restore $bucket --at $(cat said/then) --delete --yes
            wizefs get a/plan $bucket - | cmp - first.txt
        done",
    );
    expect_whole(&ann, 0);
}

fn a_snapshot_is_restored_with_its_manifest(commit: &str) {
    let ann = or_skip!(ann(commit));
    let log = said(&ann, "log.ann");
    let first = log.iter().rfind(|line| line["op"] == "snapshot" && line["bucket"] == "docs").unwrap();

    // Without the manifest, the command warns that the permissions are unknown.
    let restored = ann.run(&format!("restore docs --at {} --to then", first["txid"].as_str().unwrap())).expect(0);
    assert!(!restored.stderr.contains("warning"), "{restored:?}");
    ann.shell("cmp then/a/plan first.txt");
}

fn the_named_token_still_names_its_user(commit: &str) {
    let ann = or_skip!(ann(commit));
    let token = fs::read_to_string(ann.outside().join("said/carl.token")).unwrap();
    let rest = Service::start(ann);

    let head = format!("Authorization: Bearer {}\r\n", token.trim());
    let (status, body) = rest.ask("PUT", "/v1/buckets/docs/files/scan", &head, "scanned");
    assert_eq!(status, 200, "{body}");

    let log = rest.root.run("log docs/scan --json").expect(0).json_lines();
    assert_eq!(log[0]["by"][0]["user"], "carl", "{log:?}");
}

fn the_time_stamp_and_the_package_verify(commit: &str) {
    let ann = or_skip!(ann(commit));
    let day_after_stamp = match commit {
        "e8cf72c" => "2026-12-30",
        "338ce39" => "2027-01-05",
        _ => "2027-01-10",
    };
    ann.shell(&format!(
        "trust='--policy said/ann.key --ca said/ca.pem --before {day_after_stamp}T00:00:00Z'
        wizefs verify second.txt --proof said/stamped.proof $trust
        never 26 wizefs verify first.txt --proof said/stamped.proof $trust
        wizefs verify --export said/case.zip $trust
        wizefs proof docs/b/plan -o new.proof
        wizefs verify second.txt --proof new.proof $trust"
    ));
}

fn the_root_is_rescued_from_its_store(commit: &str) {
    let ann = or_skip!(ann(commit));
    ann.shell("rm -r root; wizefs offsite rescue said/ann.rescue --from store; wizefs mount diary --passfile pass");

    expect_same_log(&ann, "log.ann", &[]);
    ann.shell(READ_VERSIONS);
    expect_whole(&ann, 0);
    ann.shell(CONTINUE_WITHOUT_UPLOADING_PACKS);
}

fn the_backup_continues_in_the_old_store(commit: &str) {
    let ann = or_skip!(ann(commit));
    ann.shell(CONTINUE_WITHOUT_UPLOADING_PACKS);
    ann.shell("wizefs offsite check --read; wizefs put pass docs; wizefs sync --offsite");

    ann.shell("rm -r root; wizefs offsite rescue said/ann.rescue --from store; wizefs mount diary --passfile pass");
    ann.shell("wizefs get pass docs - | cmp - pass");
    ann.shell(READ_VERSIONS);
}

fn the_voters_and_their_shard_continue_under_the_old_policies_as_root(commit: &str) {
    let network = or_skip!(loopback_network());
    let voters = ["office", "lab", "vault", "court"].map(|name| named(TestRoot::new(), commit, name));
    let branch = named(TestRoot::new(), commit, "branch");
    let lab = &voters[1];

    network.within(|| {
        for voter in &voters {
            voter.run_long("recover --vote --yes").expect(0);
        }

        lab.shell(
            "wizefs verify first.txt --proof said/stake.proof --policy said/stake.policy
            wizefs get first.txt results - | cmp - first.txt
            wizefs put pass results; wizefs sync; wizefs proof results/pass -o new.proof
            wizefs verify pass --proof new.proof --policy said/stake.policy",
        );
        branch.shell(
            "wizefs verify second.txt --proof said/shard.proof --policy said/shard.policy --shard branch
            wizefs get second.txt docs - | cmp - second.txt
            wizefs put pass docs; wizefs sync --main; wizefs proof docs/pass -o new.proof
            wizefs verify pass --proof new.proof --policy said/shard.policy --shard branch",
        );

        expect_same_log(lab, "log.lab", &[]);
        for root in voters.iter().chain([&branch]) {
            expect_whole(root, 0);
        }
    });
}

for_each_release!(
    [of_e8cf72c, of_338ce39, of_709ec9f]:
    versions_are_restored_and_the_hold_still_protects_them,
    the_named_token_still_names_its_user,
    the_time_stamp_and_the_package_verify,
    the_root_is_rescued_from_its_store,
    the_backup_continues_in_the_old_store,
    the_voters_and_their_shard_continue_under_the_old_policies_as_root,
);

for_each_release!([of_338ce39, of_709ec9f]: a_snapshot_is_restored_with_its_manifest);
