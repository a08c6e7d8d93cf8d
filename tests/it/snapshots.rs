//! Snapshots: what comes back is a folder that really existed.

mod busy;
mod databases;
mod metadata;
mod postponed;
mod rights;
mod saves;

use crate::root::TestRoot;

/// The kinds of buckets, by the options of `create` and of `mount`.
pub(crate) const PLAIN: (&str, &str) = ("", "");
pub(crate) const ENCRYPTED: (&str, &str) = ("--encrypt --passfile pass", "--passfile pass");
pub(crate) const LZ: (&str, &str) = ("--kind lz", "");

/// A script that begins with the bucket `s`, mounted at `m`.
pub(crate) fn in_bucket((create, mount): (&str, &str), script: &str) -> String {
    format!(
        r#"chmod 755 .; echo 'four words are enough' > pass
        field() {{ sed "s/.*\"$1\":\"\\([^\"]*\\)\".*/\\1/"; }}
        is_root() {{ [ $(id -u) = 0 ]; }}
        up() {{ mkdir -p $1; wizefs mount s $1 {mount} $(! is_root || echo --allow-other); }}
        take() {{ wizefs sync s --json "$@" | field at; }}
        says() {{ tee /dev/stderr | grep "$1"; }}
        now() {{ date -u +%FT%T.%6NZ; }}
        kill_node() {{ local pid=$(wizefs status --json | sed 's/.*"pid":\([0-9]*\).*/\1/'); kill -9 $pid; eventually has_ended $pid; fusermount3 -uz ${{1:-m}}; }}
        wizefs create s {create}; up m
        {script}"#
    )
}

fn run(kind: (&str, &str), script: &str) {
    if let Some(root) = TestRoot::with_fuse() {
        root.shell(&in_bucket(kind, script));
    }
}

#[test]
fn a_time_means_the_snapshot_before_only_if_a_file_was_being_written() {
    run(
        PLAIN,
        r#"echo 1 > m/db; echo journal > m/journal; first=$(take)
        wizefs put pass s; quiet=$(now)
        exec 7>> m/db; echo 2 >&7; rm m/journal; busy=$(now); take; exec 7>&-

        wizefs restore s --at $quiet --to a 2> said; cmp pass a/pass; never 1 grep snapshot said
        wizefs restore s --at $busy --to b 2> said; grep 'this is the snapshot of' said; grep journal b/journal
        mkdir past; wizefs mount s past --at $busy; grep journal past/journal
        wizefs export s case.zip --at $busy; unzip -l case.zip | grep data/journal

        wizefs restore s --at $busy --exact --delete > said 2>&1; [ ! -e m/journal ]
        grep 'this is not a snapshot' said; never 1 grep 'is as it was' said
        wizefs restore s --at $first --delete 2>&1 | grep 'is as it was'"#,
    );
}

#[test]
fn a_changed_bucket_gets_a_snapshot_by_itself_and_an_unchanged_one_gets_none() {
    run(
        PLAIN,
        r#"exec 7> m/open; echo line >&7
        has_snapshot() { wizefs status | grep '^snapshot .* of s '; }; eventually has_snapshot
        at=$(take); wizefs get open s - --at $at | grep line
        cat m/open; [ $(take) = $at ]"#,
    );
}

#[test]
fn a_file_that_cannot_be_captured_is_named() {
    run(
        PLAIN,
        r#"exec 7> m/image; truncate -s 2T m/image; wizefs sync 2>&1 | grep 'could not capture image'
        wizefs sync --json | grep -F '"unsure":[{"path":"image"}]'; never 13 wizefs sync --strict"#,
    );
}

#[test]
#[ignore = "long"]
fn campaign_a_writer_that_joins_a_passthrough_reader_is_seen() {
    run(
        PLAIN,
        r#"head -c 3000000 /dev/zero > m/f; take; exec 8< m/f
        python3 -c '
import itertools, os
f = os.open("m/f", os.O_RDWR)
for n in itertools.count(1):
    os.pwrite(f, b"%012d" % n, 2_000_000); os.pwrite(f, b"%012d" % n, 0); open("begun", "w")' & trap "kill $!" EXIT
        eventually test -e begun
        for _ in 1 2 3 4 5; do
            wizefs get f s - --at $(take) > got
            python3 -c 'b = open("got", "rb").read(); assert int(b[2_000_000:][:12]) - int(b[:12]) in (0, 1)'
        done"#,
    );
}

#[test]
#[ignore = "long"]
fn campaign_one_change_adds_only_a_few_pages_to_the_manifest_of_a_large_folder() {
    run(
        PLAIN,
        r#"size() { find root/versions -type f -exec cat {} + | wc -c; }
        (cd m; seq 5000 | xargs touch); first=$(take); before=$(size)
        touch -d 2001-01-01 m/77; second=$(take); [ $(($(size) - before)) -lt 8000 ]
        wizefs restore s/77 --at $second --to new; [ $(date -r new/77 +%Y) = 2001 ]

        (cd m; seq 10 5000 | xargs rm); take; (cd m; seq 100 300 | xargs touch -d 2002-02-02)
        wizefs restore s --at $(take) --to all; diff <(cd m; stat -c '%n %y' *) <(cd all; stat -c '%n %y' *)"#,
    );
}

#[test]
fn a_folder_that_is_newer_than_the_snapshot_is_restored_with_a_warning() {
    run(
        PLAIN,
        r#"exec 7> m/log; take; echo line >&7; wizefs put pass s/new/f; time=$(now); echo bad > m/new/f; take
        wizefs restore s/new --at $time --delete 2>&1 | says 'this is not a snapshot'; cmp pass m/new/f"#,
    );
}

#[test]
fn a_journal_that_is_not_restored_with_its_database_is_named() {
    run(
        ENCRYPTED,
        r#"echo 1 > m/db; first=$(take); echo 2 | tee m/db m/db-wal; second=$(take)
        for path in s s/db; do wizefs restore $path --at $first 2>&1 | says 'corrupt.*db-wal'; done
        wizefs restore s/db --at $second --to out 2>&1 | says 'corrupt.*db-wal'
        wizefs restore s --at $first --delete 2>&1 | says 'is as it was'"#,
    );
}

#[test]
fn an_uncaptured_file_does_not_cost_a_rescue_the_other_synced_files() {
    run(
        PLAIN,
        r#"wizefs offsite add store --recovery key; echo old | tee m/report m/image; wizefs sync --offsite
        exec 7>> m/image; truncate -s 2T m/image; echo new > m/report; wizefs sync --offsite || true; kill_node; exec 7>&-; rm -r root
        wizefs offsite rescue key > said 2>&1 || true; says 'could not capture s/image' < said; wizefs get report s - | grep new"#,
    );
}

#[test]
fn a_rescue_skips_a_snapshot_whose_contents_had_no_space() {
    run(
        PLAIN,
        r#"wizefs bucket versions s --space 1M --yes; echo old | tee m/db m/log; take; noise 3000000 > m/db; echo new > m/log; take
        wizefs unmount s; rm root/buckets/s/data/db
        wizefs offsite add store --recovery key || true; wizefs sync --offsite || true; wizefs stop; rm -r root
        wizefs offsite rescue key 2>&1 | says 'back at its snapshot'; up n; grep old n/db; grep old n/log"#,
    );
}

#[test]
fn a_save_that_a_rescue_has_undone_is_kept_without_versions() {
    run(
        ("--versions present", ""),
        r#"wizefs offsite add store --recovery key; wizefs create other; exec 7> m/log; wizefs sync --offsite
        echo line >&7; mkdir m/d; wizefs put pass s/d/new; wizefs sync other --offsite; kill_node; exec 7>&-; rm -r root
        wizefs offsite rescue key; wizefs sync; up n; [ -e n/d/new ] || wizefs restore s/d/new; cmp pass n/d/new"#,
    );
}

#[test]
fn a_file_that_was_open_when_its_disk_died_is_repaired() {
    run(
        PLAIN,
        r#"wizefs unmount s; mkdir disk n; wizefs create w --from disk; wizefs mount w n; exec 7> n/db; echo row >&7; wizefs sync
        kill_node n; exec 7>&-; mv disk dead; mkdir disk; wizefs mount w n --new-backing; wizefs repair w; grep row n/db"#,
    );
}

#[test]
fn a_planned_handover_undoes_nothing() {
    or_skip!(TestRoot::with_fuse());
    let roots = crate::cluster::machines(&["office", "lab"]);
    let script = "echo old > m/f; take --copies 2; wizefs bucket versions s off --yes; echo new > m/f; wizefs unmount s; wizefs hand s lab";
    roots[0].shell(&in_bucket(PLAIN, script));
    roots[1].shell("echo x | wizefs put - s/x; wizefs get f s - | grep new");
}

#[test]
fn a_large_file_is_named_while_it_is_hashed_and_does_not_block_a_download() {
    run(
        PLAIN,
        r#"exec 7> m/image; truncate -s 60G m/image
        is_named() { wizefs status 2>&1 | grep 'hashing s/image'; }; eventually is_named
        echo new > m/letter; wizefs get letter s - | grep new
        is_skipped() { wizefs status 2>&1 | grep 'could not capture image'; }; eventually is_skipped; truncate -s 0 m/image"#,
    );
}

#[test]
fn delivery_has_the_priority_of_the_threads_that_feed_it() {
    run(
        PLAIN,
        r#"nice_of() { cat /proc/$(cat root/node.lock)/task/*/stat | awk -v name="^.$1" '$2 ~ name { print $19 }' | sort -u; }
        echo text > m/f; take
        [ "$(nice_of deliver)" = $(nice) ]; [ "$(nice_of fuser)" = $(nice) ]

        # This time a background check opens the bucket.
        wizefs stop; echo null > root/buckets/s/files-checking; wizefs node
        eventually test ! -e root/buckets/s/files-checking
        [ "$(nice_of deliver)" = $(nice) ]; [ "$(nice_of snapshots)" = $(nice) ]"#,
    );
}
