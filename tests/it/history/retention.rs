//! What gives way when the versions of a bucket are full, and what is left after years.

use crate::disk_full::disk;
use crate::root::TestRoot;
use crate::snapshots::{PLAIN, in_bucket};

/// Run a script whose clock can be set with `day NUMBER [HOURS]`. The node keeps running meanwhile, and each new date counts as one day.
fn run_with_clock(root: TestRoot, script: &str) {
    let functions = r#"export TZ=UTC
        day() { truncate -s $(($1 * 86400 + ${2:-0} * 3600)) clock; }
        "#;
    root.with_clock().shell(&format!("{functions}{}", in_bucket(PLAIN, script)));
}

fn run(script: &str) {
    if let Some(root) = TestRoot::with_fuse() {
        run_with_clock(root, script);
    }
}

#[test]
#[ignore = "long"]
fn campaign_three_years_on_a_small_disk_with_a_wrong_date_leave_each_month_and_the_last_save_as_root() {
    let root = or_skip!(TestRoot::with_fuse());
    or_skip!(disk(&root.path(""), 360));
    run_with_clock(
        root,
        r#"wizefs bucket versions s --days 3 --yes; mkdir m/photos m/docs trees; for n in 1 2 3 4 5 6; do noise 3M photo $n > m/photos/$n; done
        for step in $(seq 0 109); do
            day $((step * 10)); month=$(date +%Y-%m)
            noise 50K $step a > m/docs/$((step % 3)); noise 800K $step b > m/docs/scratch
            if [ $step = 50 ]; then wizefs sync; day 9000; echo 'wrong date' > m/docs/note; wizefs sync; day $((step * 10)) 1; fi
            echo $step > m/docs/note; wizefs sync > /dev/null
            (cd m; find . -type f | sort | xargs cksum) > trees/$month
        done

        wizefs bucket versions s 2>&1 | says 'dropped .* old version'; [ $(ls trees | wc -l) -ge 36 ]
        for month in $(ls trees); do
            rm -rf tree; wizefs restore s --at $month --to tree; (cd tree; find . -type f | sort | xargs cksum) | cmp - trees/$month
        done
        noise 500K today > m/docs/0; wizefs sync; echo lost > m/docs/0; wizefs restore s/docs/0; noise 500K today | cmp - m/docs/0"#,
    );
}

#[test]
#[ignore = "long"]
fn campaign_second_copies_of_photos_give_way_before_the_history_of_a_document() {
    run(r#"wizefs bucket versions s --space 16M --yes
        for n in 1 2 3 4; do noise 500K $n > m/report; versions="${versions:-} $(take)"; done
        day 100; for n in $(seq 12); do noise 2M photo $n > m/photo$n; wizefs sync; done
        day 200; for n in $(seq 5 16); do noise 500K $n > m/report; versions="$versions $(take)"; done

        n=0; for at in $versions; do n=$((n + 1)); wizefs get report s - --at $at | cmp - <(noise 500K $n); done
        wizefs bucket versions s 2>&1 | says 'second copies of'
        for n in $(seq 12); do wizefs get photo$n s - --at $at | cmp - <(noise 2M photo $n); done"#);
}

#[test]
fn a_database_loses_its_own_versions_first_and_its_folder_comes_back_from_a_complete_snapshot() {
    run(r#"wizefs bucket versions s --space 8M --yes; mkdir past
        write() { noise 300K $1 > m/db; noise 100K $1 > m/db-wal; wizefs sync > /dev/null; }
        is_from() { cmp $1/db <(noise 300K $2) && cmp $1/db-wal <(noise 100K $2); }
        noise 100K 0 > m/report; write overnight; day 1
        for n in $(seq 40); do write $n; at[n]=$(now); [ $((n % 10)) != 0 ] || { noise 100K $n > m/report; wizefs sync; }; done

        wizefs sync --strict; wizefs bucket versions s 2>&1 | says 'busy .*db'; wizefs status 2>&1 | says 'dropped .*s/db'
        for n in 0 10 20 30; do wizefs get report s - --at ${at[n + 1]} | cmp - <(noise 100K $n); done
        wizefs restore s --at ${at[39]} --to late; is_from late 39
        wizefs restore s --at ${at[3]} --to early 2>&1 | says snapshot; is_from early overnight
        wizefs export s package --at ${at[3]}; is_from package/data overnight
        wizefs mount s --at ${at[3]} $PWD/past; is_from past overnight"#);
}

#[test]
#[ignore = "long"]
fn campaign_an_attack_that_writes_much_does_not_push_out_the_state_before_it() {
    run(r#"wizefs bucket versions s --space 8M --yes
        for n in $(seq 20); do noise 200K $n > m/$n; done; day 100; good=$(take); cp -r m expected; day 101
        for n in $(seq 20); do noise 1M junk $n > m/junk$n; wizefs sync; done
        for round in 1 2 3; do for n in $(seq 20); do noise 200K $round $n > m/$n; wizefs sync > /dev/null; done; done
        day 125; wizefs sync; wizefs restore s --at $good --to back; diff -r expected back"#);
}

#[test]
fn a_brief_shortage_of_the_disk_costs_no_version_and_a_lasting_one_does_as_root() {
    let root = or_skip!(TestRoot::with_fuse());
    or_skip!(disk(&root.path(""), 700));
    run_with_clock(
        root,
        r#"for n in $(seq 10); do noise 10M $n > m/f; at[n]=$(take); done; echo last > m/f; wizefs sync; advance 1 days
        fallocate -l $(($(df -B1 --output=avail root | tail -1) - (150 << 20))) root/filler
        echo brief > m/g; echo again > m/f; wizefs sync --strict; wizefs get f s - --at ${at[1]} | cmp - <(noise 10M 1)

        advance 1 days; wizefs sync; wizefs status 2>&1 | says 'dropped .* old version'
        never 14 wizefs get f s - --at ${at[1]}; wizefs get f s - --at ${at[10]} | cmp - <(noise 10M 10)"#,
    );
}

#[test]
#[ignore = "long"]
fn campaign_an_attack_pushes_out_no_photo_also_if_the_clock_is_wrong_afterwards() {
    for attack in ["noise 1M bad $n > m/$n", "noise 1M bad $n > m/$n.locked; rm m/$n"] {
        run(&format!(
            r#"wizefs bucket versions s --space 16M --yes
            for n in $(seq 12); do noise 1M $n > m/$n; done; wizefs sync; day 100; good=$(take); cp -r m expected; day 101
            for n in $(seq 12); do {attack}; wizefs sync > /dev/null; done
            for wrong in 161 9000; do day $wrong; wizefs sync; day 101 1; wizefs sync; done
            wizefs restore s --at $good --to back; diff -r expected back"#
        ));
    }
}

#[test]
fn a_heavy_month_costs_no_older_one_and_an_erasure_shows_in_the_list() {
    run(r#"wizefs bucket versions s --space 4M --days 1 --yes; months=
        for n in 1 2 3; do day $((n * 31)); echo $n > m/note; wizefs sync; months="$months $(date +%Y-%m)"; done
        day 124; mkdir m/heavy; for n in $(seq 10); do noise 200K $n > m/heavy/$n; done; wizefs sync; day 155; rm -r m/heavy
        for n in $(seq 20); do day $((200 + n * 2)); noise 100K a $n > m/a; noise 100K b $n > m/b; wizefs sync > /dev/null; done

        n=0; for month in $months; do n=$((n + 1)); wizefs get note s - --at $month | says $n; done
        wizefs bucket versions s --json | says '"is_complete":true'
        wizefs forget --content s/note -y; wizefs bucket versions s 2>&1 | says 'files are missing in'"#);
}

#[test]
fn a_hold_warns_if_it_leaves_no_room() {
    run(r#"noise 1M > m/f; wizefs sync; wizefs bucket hold s case > said 2>&1; never 1 grep full said
        wizefs bucket versions s --space 1M --yes 2>&1 | says 'nearly full'; wizefs bucket hold s 2>&1 | says 'nearly full'
        wizefs stop; wizefs bucket hold s --end --yes; wizefs bucket hold s again 2>&1 | says 'nearly full'"#);
}

#[test]
fn a_resting_document_and_the_pack_of_a_repository_keep_their_copies_before_untouched_files() {
    run(r#"wizefs bucket versions s --space 16M --yes; mkdir m/.git; noise 2M pack > m/.git/pack
        for n in $(seq 80); do noise 100K $n > m/$n; done; for n in 1 2; do noise 400K thesis $n > m/thesis; good=$(take); done
        for n in $(seq 16); do day $((10 + n * 7)); noise 400K slides $n > m/slides; wizefs sync > /dev/null; done

        wizefs bucket versions s 2>&1 | says 'dropped'; rm m/thesis m/.git/pack; wizefs sync
        wizefs get thesis s - --at $good | cmp - <(noise 400K thesis 2); wizefs get .git/pack s - --at $good | cmp - <(noise 2M pack)"#);
}

#[test]
fn short_lived_files_of_changing_names_leave_room_for_saves_in_their_folder() {
    run(r#"wizefs bucket versions s --space 8M --yes; noise 300K 0 > m/thesis
        for n in $(seq 40); do noise 250K step $n > m/step$n; rm -f m/step$((n - 1)); wizefs sync > /dev/null; done
        for n in 1 2 3 4; do day $n; noise 300K $n > m/thesis; wizefs sync; done
        echo lost > m/thesis; wizefs restore s/thesis; noise 300K 4 | cmp - m/thesis; wizefs versions s/step40 | says yes"#);
}

#[test]
#[ignore = "long"]
fn campaign_a_nearly_full_space_drops_nothing_for_a_wrong_year_or_a_file_that_cannot_fit() {
    run(r#"wizefs bucket versions s --space 8M --yes; noise 250K > m/0; first=$(take)
        for n in $(seq 28); do noise 250K $n > m/$((n % 9)); wizefs sync > /dev/null; done
        day 100; wizefs sync; day 101 1; noise 20M huge > m/huge; wizefs sync; wizefs get 0 s - --at $first | cmp - <(noise 250K)"#);
    run(r#"wizefs bucket versions s --space 8M --yes; noise 250K > m/0; first=$(take)
        for n in $(seq 31); do noise 250K $n > m/$((n % 9)); wizefs sync > /dev/null; done
        day 365; noise 500K late > m/1; wizefs sync; day 0 1; wizefs get 0 s - --at $first | cmp - <(noise 250K)"#);
}

#[test]
fn a_tight_disk_takes_no_month_while_no_save_waits_as_root() {
    let root = or_skip!(TestRoot::with_fuse());
    or_skip!(disk(&root.path(""), 400));
    run_with_clock(
        root,
        r#"for n in $(seq 10); do day $((n * 31)); noise 1M $n > m/f; versions="${versions:-} $(take)"; done; day 500; wizefs sync; day 501 1
        fallocate -l $(($(df -B1 --output=avail root | tail -1) - (251 << 20))) root/filler
        for hour in 2 4 40; do day 501 $hour; wizefs sync; done
        n=0; for at in $versions; do n=$((n + 1)); wizefs get f s - --at $at | cmp - <(noise 1M $n); done"#,
    );
}

#[test]
fn a_content_without_a_copy_is_read_from_any_present_file_that_has_it() {
    run(
        r#"wizefs bucket versions s off -y; mkdir -p m/{a/raw,b,c}; for name in a/raw b c; do echo $name > m/$name/f; done; wizefs sync; first=$(now); cp -r m expected
        mv m/a/raw m/a/2026; mv m/a m/data; mv m/b m/old; mkdir m/b; echo new > m/b/f; cp -r m/c m/d; rm -r m/c; wizefs sync
        wizefs restore s --at $first --to back; diff -r expected back"#,
    );
}

#[test]
fn small_files_get_copies_and_versions_beside_photos_also_under_a_hold() {
    run(r#"wizefs bucket versions s --space 16M --yes
        for n in $(seq 20); do noise 1100K $n > m/photo$n; done; for n in $(seq 20); do noise 100K $n > m/contract$n; done; good=$(take)
        wizefs sync; for n in $(seq 20); do echo spoilt > m/contract$n; done; wizefs sync
        for n in $(seq 20); do wizefs get contract$n s - --at $good | cmp - <(noise 100K $n); done

        # The small files may have filled the part of the space that photos leave free.
        never 14 wizefs bucket versions s --space 20M --yes
        wizefs bucket hold s case; for n in $(seq 21 26); do noise 1100K $n > m/photo$n; done; wizefs sync
        for n in 1 2 3; do noise 100K held $n > m/contract1; good=$(take); done
        echo spoilt > m/contract1; wizefs sync; wizefs get contract1 s - --at $good | cmp - <(noise 100K held 3)"#);
}
