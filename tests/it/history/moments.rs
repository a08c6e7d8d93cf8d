//! Paths and times as people type them, and as the commands print them.

use super::*;

#[test]
fn commands_take_real_paths_inside_a_mount() {
    run_plain_and_encrypted(
        r#"mkdir m/d; echo 1 > m/d/report; first=$(take); word m/d/report 2; top=$PWD; ln -s m/d link; cd m/d
        wizefs versions ./report | says present; wizefs log $top/link/report | says put; wizefs diff . $first | says report
        wizefs get ./report --at $first $top/got; has $top/got 1
        wizefs restore ./report --at $first; has report 1
        rm report; wizefs list .. --deleted | says d/report; wizefs restore ../d/report; has report 1
        wizefs sync ..; wizefs search report .. | says d/report; wizefs bucket versions $top/m | says 'at least'
        echo put | wizefs put - ./new; has new put; never 2 wizefs bucket versions . off -y 2> $top/said; grep 'whole bucket' $top/said
        never 6 wizefs versions $top/pass 2> $top/said; grep -i 'mount' $top/said"#,
    );
}

#[test]
fn each_printed_moment_reads_back_as_itself() {
    run(
        PLAIN,
        r#"export TZ=Europe/Berlin
        for number in 1 2 3 4 5 6; do echo $number > m/f; wizefs sync; done
        for version in $(wizefs versions s/f --json | field txid); do
            wizefs get f s wanted --at $version --force 2> said; printed=$(sed -n 's/.*(\(2[^)]*\)).*/\1/p' said | head -1)
            wizefs get f s - --at "$printed" | cmp - wanted
        done
        TZ=Europe/Berlim never 2 wizefs list s --at today 2> said; grep Berlim said"#,
    );
}

#[test]
fn each_quiet_moment_of_a_seeded_working_day_comes_back_exactly() {
    let day = include_str!("working_day.py");
    run_plain_and_encrypted(&format!(
        r#"mkdir trees; python3 - {} "$0" > times <<'END'
{day}
END
        while read -r step time; do
            wizefs restore s --at $time --to got/$step 2> said; diff -r trees/$step got/$step; never 1 grep -E 'snapshot|lacks' said
        done < times
        [ $(wc -l < times) = 30 ]"#,
        crate::seed::seed()
    ));
}

#[test]
fn a_snapshot_that_stands_in_names_the_saves_that_it_lacks() {
    run_plain_and_encrypted(
        r#"mkdir m/d; echo 1 | tee m/d/db m/d/letter m/elsewhere; wizefs sync
        exec 7>> m/d/db; echo 2 >&7; echo 2 | tee m/d/letter m/elsewhere; wizefs versions s/d/letter; wizefs versions s/elsewhere
        busy=$(now); echo 3 >&7; wizefs sync; exec 7>&-

        wizefs restore s/d --at $busy --to old 2> said; has old/letter 1; grep 'lacks saves.*: d/letter$' said
        wizefs restore s/d --at $(sed -n 's/.*which --at \([0-9a-f]*\).*/\1/p' said) --to new; has new/letter 2
        mkdir past; wizefs mount s past --at $busy 2>&1 | says 'lacks saves.*d/letter; elsewhere'
        wizefs export s/d package --at $busy 2>&1 | says 'lacks saves.*d/letter'"#,
    );
}

#[test]
fn a_path_without_a_moment_gets_what_it_had_before_its_folder_was_swapped() {
    run_plain_and_encrypted(
        r#"for release in one two; do
            mkdir m/next; echo draft > m/next/conf; wizefs sync; echo $release > m/next/conf; wizefs sync
            if [ -e m/live ]; then mv m/live m/old; fi; mv m/next m/live
        done
        wizefs restore s/live/conf; has m/live/conf one; has m/old/conf one"#,
    );
}

#[test]
fn a_question_about_one_path_starts_no_snapshot() {
    let root = or_skip!(TestRoot::with_fuse());
    root.shell(&in_bucket(
        PLAIN,
        r#"mkdir m/d; echo one | tee m/d/note m/d/gone; block=$(wizefs sync --json | grep -o '"height":[0-9]*' | cut -d: -f2)
        exec 7> m/image; echo unsaved >&7; echo two > m/d/note; rm m/d/gone
        snapshots() { wizefs log | grep -c snapshot; }; before=$(snapshots)

        wizefs get d/note s - --at now | says two; wizefs list s --deleted | says gone; wizefs diff s/d/note $block | says changed
        wizefs restore s/d/note --at now --to copy; wizefs restore s --deleted --last
        wizefs restore s/d/note 2> said; grep one m/d/note; eval "$(sed -n 's/.*to undo this: //p' said)"; grep two m/d/note
        wizefs restore s/d --at $block; grep one m/d/note; wizefs proof s/d/note -o proof

        # Automatic ones are ten seconds apart.
        [ $(snapshots) -le $((before + (SECONDS + 1) / 10)) ]"#,
    ));
}

#[test]
fn a_quiet_folder_has_neither_a_later_save_nor_an_older_tree_while_another_is_written() {
    run_plain_and_encrypted(
        r#"mkdir m/{app,d}; echo 1 > m/d/note; wizefs sync
        exec 7> m/app/log; echo line >&7
        echo 2 > m/d/note; echo lock > m/d/lock; rm m/d/lock; wizefs versions s/d/note; quiet=$(now); echo 3 > m/d/note
        next_seconds; echo line >&7; wizefs sync; exec 7>&-

        wizefs restore s/d --at $quiet --to got 2> said; has got/note 2; never 1 grep -E 'snapshot|lacks' said"#,
    );
}
