//! What gives way when the versions of a bucket are full, and what is left after years.

use crate::cluster::machines;
use crate::disk_full::disk;
use crate::failing_disk::library;
use crate::root::TestRoot;
use crate::snapshots::{PLAIN, in_bucket};

/// Run a script whose clock can be set with `day NUMBER`. The node keeps running meanwhile.
fn run_with_clock(root: &TestRoot, script: &str) {
    let clock = format!(
        r#"export TZ=UTC LD_PRELOAD={} CLOCK_FILE=$PWD/clock
        day() {{ truncate -s $(($1 * 86400 + ${{2:-0}} * 3600)) clock; }}
        bytes() {{ wizefs bucket versions s --json | sed 's/.*"bytes":\([0-9]*\).*/\1/'; }}
        "#,
        library(root, "wrong_clock.c").display()
    );
    root.shell(&(clock + &in_bucket(PLAIN, script)));
}

fn run(script: &str) {
    if let Some(root) = TestRoot::with_fuse() {
        run_with_clock(&root, script);
    }
}

// docs: VERSIONS#space
#[test]
fn campaign_three_years_on_a_small_disk_with_a_wrong_date_leave_each_month_and_the_last_save_as_root() {
    let Some(root) = TestRoot::with_fuse() else { return };
    let Some(()) = disk(&root.path(""), 400) else { return };
    run_with_clock(
        &root,
        r#"mkdir m/photos m/docs trees; for n in 1 2 3 4 5 6; do noise 3M photo $n > m/photos/$n; done
        for step in $(seq 0 109); do
            day $((step * 10)); month=$(date +%Y-%m)
            noise 50K $step a > m/docs/$((step % 3)); noise 350K $step b > m/docs/scratch
            if [ $step = 50 ]; then wizefs sync; day 9000; echo 'wrong date' > m/docs/note; wizefs sync; day $((step * 10)) 1; fi
            echo $step > m/docs/note; wizefs sync > /dev/null
            (cd m; find . -type f | sort | xargs cksum) > trees/$month
        done

        wizefs bucket versions s 2>&1 | says 'dropped .* old versions'; [ $(ls trees | wc -l) -ge 36 ]
        for month in $(ls trees); do
            rm -rf tree; wizefs restore s --at $month --to tree; (cd tree; find . -type f | sort | xargs cksum) | cmp - trees/$month
        done
        noise 500K today > m/docs/0; wizefs sync; echo lost > m/docs/0; wizefs restore s/docs/0; noise 500K today | cmp - m/docs/0"#,
    );
}

// docs: VERSIONS#space
#[test]
fn campaign_second_copies_of_photos_give_way_before_the_history_of_a_document() {
    run(r#"wizefs bucket versions s --space 16M
        for n in 1 2 3 4; do noise 500K $n > m/report; versions="${versions:-} $(take)"; done
        day 100; for n in $(seq 12); do noise 2M photo $n > m/photo$n; wizefs sync; done
        day 200; for n in $(seq 5 16); do noise 500K $n > m/report; versions="$versions $(take)"; done

        n=0; for at in $versions; do n=$((n + 1)); wizefs get report s - --at $at | cmp - <(noise 500K $n); done
        wizefs bucket versions s 2>&1 | says 'second copies of'
        for n in $(seq 12); do wizefs get photo$n s - --at $at | cmp - <(noise 2M photo $n); done"#);
}

// docs: VERSIONS#space
#[test]
fn a_busy_file_takes_only_its_share_and_others_still_get_versions() {
    run(r#"wizefs bucket versions s --space 8M
        noise 200K 1 > m/report; first=$(take); noise 200K 2 > m/report; day 100
        for n in $(seq 60); do noise 200K busy $n > m/database; wizefs sync > /dev/null; done
        wizefs bucket versions s 2>&1 | says 'busy .*database'
        mkdir past; day 102; wizefs sync; noise 200K due > m/database; due=$(take); echo 1 > m/note; wizefs sync
        for n in 1 2 3; do noise 200K later $n > m/database; wizefs sync; moments="$(now) ${moments:-}"; done; set -- $moments
        wizefs restore s --at $2 --to back 2>&1 | says snapshot; never 1 cmp back/database <(noise 200K later 2)
        wizefs export s package --at $2; wizefs mount s --at $2 $PWD/past; cmp back/database past/database; cmp back/database package/data/database
        wizefs get database s - --at $due | cmp - <(noise 200K due)

        noise 200K 3 > m/report; third=$(take); noise 200K 4 > m/report; wizefs sync
        wizefs get report s - --at $first | cmp - <(noise 200K 1); wizefs get report s - --at $third | cmp - <(noise 200K 3)"#);
}

// docs: VERSIONS#space
#[test]
fn campaign_an_attack_that_writes_much_does_not_push_out_the_state_before_it() {
    run(r#"wizefs bucket versions s --space 8M
        for n in $(seq 20); do noise 200K $n > m/$n; done; day 100; good=$(take); cp -r m expected; day 101
        for n in $(seq 20); do noise 1M junk $n > m/junk$n; wizefs sync; done
        for round in 1 2 3; do for n in $(seq 20); do noise 200K $round $n > m/$n; wizefs sync > /dev/null; done; done
        day 125; wizefs sync; wizefs restore s --at $good --to back; diff -r expected back"#);
}

// docs: VERSIONS#space
#[test]
fn a_shortage_of_the_disk_drops_nothing_if_it_is_brief_or_dropping_cannot_end_it_as_root() {
    let Some(root) = TestRoot::with_fuse() else { return };
    let Some(()) = disk(&root.path(""), 400) else { return };
    run_with_clock(
        &root,
        r#"wizefs verify --every 0 # A check of the ledger changes the free space.
        for n in $(seq 10); do noise 1M $n > m/f; wizefs sync; done; day 400; wizefs sync; before=$(bytes)
        leave() { rm -f root/filler; fallocate -l $(($(df -B1 --output=avail root | tail -1) - ($1 << 20))) root/filler; }

        leave 252; echo brief > m/g; wizefs sync; [ $(bytes) -ge $before ]
        leave 150; day 401; echo hopeless > m/g; wizefs sync; day 402; wizefs sync; [ $(bytes) -ge $before ]
        # The clock moves first, or a background job could see this shortage on the day before.
        day 403; leave 252; wizefs sync; [ $(bytes) -ge $before ]; day 403 2; wizefs sync; [ $(bytes) -lt $before ]
        wizefs status 2>&1 | says 'dropped .* old version'; wizefs get g s - --at now | says hopeless"#,
    );
}

// docs: VERSIONS#space
#[test]
fn campaign_an_attack_pushes_out_no_photo_also_if_the_clock_is_wrong_afterwards() {
    for attack in ["noise 1M bad $n > m/$n", "noise 1M bad $n > m/$n.locked; rm m/$n"] {
        run(&format!(
            r#"wizefs bucket versions s --space 16M
            for n in $(seq 12); do noise 1M $n > m/$n; done; wizefs sync; day 100; good=$(take); cp -r m expected; day 101
            for n in $(seq 12); do {attack}; wizefs sync > /dev/null; done
            for wrong in 161 9000; do day $wrong; wizefs sync; day 101 1; wizefs sync; done
            wizefs restore s --at $good --to back; diff -r expected back"#
        ));
    }
}

// docs: VERSIONS#space
#[test]
fn a_heavy_month_costs_no_older_one_and_an_erasure_shows_in_the_list() {
    run(r#"wizefs bucket versions s --space 4M; months=
        for n in 1 2 3; do day $((n * 31)); echo $n > m/note; wizefs sync; months="$months $(date +%Y-%m)"; done
        day 124; mkdir m/heavy; for n in $(seq 10); do noise 200K $n > m/heavy/$n; done; wizefs sync; day 155; rm -r m/heavy
        for n in $(seq 20); do day $((200 + n * 2)); noise 100K a $n > m/a; noise 100K b $n > m/b; wizefs sync > /dev/null; done

        n=0; for month in $months; do n=$((n + 1)); wizefs get note s - --at $month | says $n; done
        wizefs bucket versions s --json | says '"is_complete":true'
        wizefs forget --content s/note -y; wizefs bucket versions s 2>&1 | says 'files are missing in'"#);
}

// docs: VERSIONS#holds
#[test]
fn a_hold_warns_if_it_leaves_no_room() {
    run(r#"noise 1M > m/f; wizefs sync; wizefs bucket hold s case > said 2>&1; never 1 grep full said
        wizefs bucket versions s --space 1M 2>&1 | says 'nearly full'; wizefs bucket hold s 2>&1 | says 'nearly full'
        wizefs stop; wizefs bucket hold s --end; wizefs bucket hold s again 2>&1 | says 'nearly full'"#);
}

// docs: VERSIONS#space
#[test]
fn a_resting_document_and_the_pack_of_a_repository_keep_their_copies_before_untouched_files() {
    run(r#"wizefs bucket versions s --space 16M; mkdir m/.git; noise 2M pack > m/.git/pack
        for n in $(seq 80); do noise 100K $n > m/$n; done; for n in 1 2; do noise 400K thesis $n > m/thesis; good=$(take); done
        for n in $(seq 16); do day $((10 + n * 7)); noise 400K slides $n > m/slides; wizefs sync > /dev/null; done

        wizefs bucket versions s 2>&1 | says 'dropped'; rm m/thesis m/.git/pack; wizefs sync
        wizefs get thesis s - --at $good | cmp - <(noise 400K thesis 2); wizefs get .git/pack s - --at $good | cmp - <(noise 2M pack)"#);
}

// docs: VERSIONS#space
#[test]
fn short_lived_files_of_changing_names_leave_room_for_saves_in_their_folder() {
    run(r#"wizefs bucket versions s --space 8M; noise 300K 0 > m/thesis
        for n in $(seq 40); do noise 250K step $n > m/step$n; rm -f m/step$((n - 1)); wizefs sync > /dev/null; done
        for n in 1 2 3 4; do day $n; noise 300K $n > m/thesis; wizefs sync; done
        echo lost > m/thesis; wizefs restore s/thesis; noise 300K 4 | cmp - m/thesis; wizefs versions s/step40 | says yes"#);
}

// docs: VERSIONS#space
#[test]
fn campaign_a_nearly_full_space_drops_nothing_for_a_wrong_year_or_a_file_that_cannot_fit() {
    run(r#"wizefs bucket versions s --space 8M; noise 250K > m/0; first=$(take)
        for n in $(seq 28); do noise 250K $n > m/$((n % 9)); wizefs sync > /dev/null; done
        day 100; wizefs sync; day 101 1; noise 20M huge > m/huge; wizefs sync; wizefs get 0 s - --at $first | cmp - <(noise 250K)"#);
    run(r#"wizefs bucket versions s --space 8M; noise 250K > m/0; first=$(take)
        for n in $(seq 31); do noise 250K $n > m/$((n % 9)); wizefs sync > /dev/null; done
        day 365; noise 500K late > m/1; wizefs sync; day 0 1; wizefs get 0 s - --at $first | cmp - <(noise 250K)"#);
}

// docs: VERSIONS#space
#[test]
fn a_tight_disk_takes_no_month_while_no_save_waits_as_root() {
    let Some(root) = TestRoot::with_fuse() else { return };
    let Some(()) = disk(&root.path(""), 400) else { return };
    run_with_clock(
        &root,
        r#"for n in $(seq 10); do day $((n * 31)); noise 1M $n > m/f; versions="${versions:-} $(take)"; done; day 500; wizefs sync; day 501 1
        fallocate -l $(($(df -B1 --output=avail root | tail -1) - (251 << 20))) root/filler
        for hour in 2 4 40; do day 501 $hour; wizefs sync; done
        n=0; for at in $versions; do n=$((n + 1)); wizefs get f s - --at $at | cmp - <(noise 1M $n); done"#,
    );
}

// docs: VERSIONS#reading-the-past
#[test]
fn a_content_without_a_copy_is_read_from_any_present_file_that_has_it() {
    run(
        r#"wizefs bucket versions s off -y; mkdir -p m/{a/raw,b,c}; for name in a/raw b c; do echo $name > m/$name/f; done; wizefs sync; first=$(now); cp -r m expected
        mv m/a/raw m/a/2026; mv m/a m/data; mv m/b m/old; mkdir m/b; echo new > m/b/f; cp -r m/c m/d; rm -r m/c; wizefs sync
        wizefs restore s --at $first --to back; diff -r expected back"#,
    );
}

// docs: VERSIONS#space
#[test]
fn small_files_get_copies_and_versions_beside_photos_also_under_a_hold() {
    run(r#"wizefs bucket versions s --space 16M
        for n in $(seq 20); do noise 1100K $n > m/photo$n; done; for n in $(seq 20); do noise 100K $n > m/contract$n; done; good=$(take)
        wizefs sync; for n in $(seq 20); do echo spoilt > m/contract$n; done; wizefs sync
        for n in $(seq 20); do wizefs get contract$n s - --at $good | cmp - <(noise 100K $n); done

        wizefs bucket hold s case; for n in $(seq 21 26); do noise 1100K $n > m/photo$n; done; wizefs sync
        for n in 1 2 3; do noise 100K held $n > m/contract1; good=$(take); done
        echo spoilt > m/contract1; wizefs sync; wizefs get contract1 s - --at $good | cmp - <(noise 100K held 3)"#);
}

/// Both files of a database have become busy. `write N` overwrites them, and leaves them open.
const BUSY_DATABASE: &str = r#"wizefs bucket versions s --space 8M
    overwrite() { noise $2 $3 | python3 -c "import os, sys; os.pwrite($1, sys.stdin.buffer.read(), 0)"; }
    write() { overwrite 7 150K $1; overwrite 8 120K $1; }
    is_from() { cmp $1/db <(noise 150K $2) && cmp $1/db-wal <(noise 120K $2); }
    for n in $(seq 24); do noise 150K $n > m/db; noise 120K $n > m/db-wal; wizefs sync > /dev/null; done
    wizefs bucket versions s 2>&1 | says 'busy .*db-wal'; exec 7<> m/db 8<> m/db-wal
"#;

// docs: VERSIONS#space
#[test]
fn campaign_a_busy_database_and_its_journal_get_their_versions_in_one_snapshot() {
    run(&format!(
        r#"{BUSY_DATABASE} day 1 1; wizefs sync
        # Paced one by one, the two files would be half a day apart from here on.
        overwrite 7 150K alone; wizefs sync; day 1 13; write both; wizefs sync

        day 2 2; wizefs sync; write due; wizefs sync
        write late; wizefs sync; moment=$(now); write last; wizefs sync
        wizefs restore s --at $moment --to back; is_from back due"#
    ));
}

// docs: VERSIONS#space
#[test]
fn unrelated_busy_files_of_one_folder_each_get_a_daily_version() {
    run(r#"wizefs bucket versions s --space 8M
        for n in $(seq 24); do noise 150K $n > m/early; noise 120K $n > m/late; wizefs sync > /dev/null; done
        wizefs bucket versions s 2>&1 | says 'busy .*late'

        for n in 1 2 3; do
            day $n $n; wizefs sync; noise 50K early $n > m/early; wizefs sync
            noise 50K late $n > m/late; at[n]=$(take)
        done
        for n in 1 2; do
            for name in early late; do wizefs get $name s - --at ${at[n]} | cmp - <(noise 50K $name $n); done
        done"#);
}

// docs: VERSIONS#snapshots
#[test]
fn campaign_a_takeover_returns_a_busy_database_to_its_last_version_and_keeps_later_documents() {
    let Some(_) = TestRoot::with_fuse() else { return };
    let roots = machines(&["office", "lab", "vault"]);
    let [office, lab, vault] = [0, 1, 2].map(|number| roots[number].path("").display().to_string());

    // The nodes restart to get the clock. The journal then changes too fast to be copied.
    let script = format!(
        r#"for root in {lab} {vault} {office}; do export WIZEFS_ROOT=$root; wizefs stop; wizefs node; done; eventually up m
        {BUSY_DATABASE} wizefs sync --copies 3
        python3 -c '
import itertools, os
for n in itertools.count(): os.pwrite(8, b"%d" % n, 0); open("begun", "w")' & writer=$!
        trap "kill $writer || true" EXIT; eventually test -e begun
        overwrite 7 150K later; wizefs sync; eventually cmp m/db {lab}/buckets/s/data/db
        day 0 2; echo late > m/letter; wizefs sync; eventually grep late {lab}/buckets/s/data/letter
        later=$(take); kill_node

        export WIZEFS_ROOT={lab}; eventually wizefs hand s lab --force 2> said; says 'the database s/db is back' < said
        up new; is_from new 24; grep late new/letter; wizefs verify s
        says 'wizefs versions s/db' < said; wizefs versions s/db
        wizefs get db s - --at $later | cmp - <(noise 150K later)"#
    );
    run_with_clock(&roots[0], &script);
}
