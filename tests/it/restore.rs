//! `wizefs restore`: what it brings back, what it refuses, and what it says.

use crate::cluster::{expect_votes, machines};
use crate::root::{Ran, TestRoot, finish};
use rustix::process::Signal;
use std::fs;
use std::os::unix::fs::FileExt;

/// Functions for the scripts of these tests.
const FUNCTIONS: &str = r#"
block() { wizefs sync --json | grep -o '"height":[0-9]*' | cut -d: -f2; }
state() { (cd "$1"; find . -mindepth 1 -printf '%p %y %m %l\n' | sort; find . -type f -exec sha256sum {} + | sort); }
ends() { local code=0 wanted=$1; shift; wizefs "$@" > out 2> said || code=$?; cat said >&2; [ $code = "$wanted" ]; }
says() { grep -aqF -- "$1" out said; }
says_not() { if says "$1"; then false; fi; }
has() { [ "$(cat "$1")" = "$2" ]; }
undo() { eval "$(sed -n 's/^hint: *to undo this: //p' said | tail -1 | grep .  || echo false)"; }
# The command must end with this code, and change neither the files nor the ledger.
refuses() { local was="$(block; state m)"; ends "$@"; says 'nothing was restored'; [ "$(block; state m)" = "$was" ]; }
"#;

#[track_caller]
fn script(root: &TestRoot, script: &str) -> Ran {
    root.shell(&format!("{FUNCTIONS}{script}"))
}

/// A root with the bucket `docs`, which is mounted at `m`. `flags` are for `create`.
fn mounted(flags: &str) -> Option<TestRoot> {
    let root = TestRoot::with_fuse()?;
    let pass = if flags.contains("--encrypt") { "--passfile pass" } else { "" };
    let begin = "mkdir m tree; echo correct horse > pass";
    root.shell(&format!("{begin}; wizefs create docs {flags} {pass}; wizefs mount docs m {pass}"));
    Some(root)
}

#[test]
fn a_file_gets_its_last_other_content_without_a_node_and_with_its_attributes() {
    script(
        &TestRoot::new(),
        r#"wizefs create docs; D=root/buckets/docs/data
        echo one > a; chmod 666 a; wizefs put a docs; time=$(stat -c '%a %y' $D/a)
        ends 11 restore docs/a; says 'no other'
        echo two > a; chmod 600 a; wizefs put a docs; wizefs put a docs
        ends 0 restore docs/a --dry-run; says 'would restore 1 file'; has $D/a two
        ends 0 restore docs/a; says 'docs/a is as it was'; has $D/a one; [ "$(stat -c '%a %y' $D/a)" = "$time" ]
        undo; has $D/a two
        wizefs remove a docs; wizefs restore docs/a; has $D/a two
        ends 2 restore docs; says --at
        ends 11 restore docs/none; ends 11 restore docs/none --at now --delete; ends 6 restore none --at now
        wizefs verify docs"#,
    );
}

#[test]
fn the_hint_undoes_a_restore_that_has_made_folders_whatever_their_names_are() {
    for flags in ["", "--encrypt"] {
        let root = or_skip!(mounted(flags));
        script(
            &root,
            r#"set +x; long=$(printf 'x%.0s' {1..230}); odd=$'it\'s \xff\n$HOME'
            mkdir -p "m/$odd/$long"; echo deep > "m/$odd/$long/a"; chmod 500 "m/$odd"; echo top > m/$long
            first=$(state m); B=$(block); chmod 700 "m/$odd"; rm -r m/*; echo new > m/new; second=$(state m)
            for path in "$odd/$long/a" "$odd/$long" $long; do
                ends 0 restore "docs/$path" --at $B; [ -e "m/$path" ]; undo; [ "$(state m)" = "$second" ]
            done
            ends 0 restore docs --at $B; says '1 newer path'; says_not 'is as it was'; has m/new new
            undo; [ "$(state m)" = "$second" ]
            ends 0 restore docs --at $B --delete; says 'docs is as it was'; [ "$(state m)" = "$first" ]
            wizefs verify docs"#,
        );
    }
}

#[test]
fn a_folder_in_which_a_pipe_stays_is_not_called_as_it_was() {
    for flags in ["", "--from tree"] {
        let root = or_skip!(mounted(flags));
        script(
            &root,
            r#"mkdir m/dir; echo one > m/a; B=$(block); echo two > m/a; mkfifo m/pipe m/dir/pipe
            ends 0 restore docs --at $B --delete; says '2 special files left'; says_not 'is as it was'
            has m/a one; [ -p m/pipe ]
            rm m/pipe m/dir/pipe; ends 0 restore docs --at $B --delete; says 'is as it was'"#,
        );
    }
}

#[test]
fn a_version_comes_back_under_the_present_name() {
    let root = or_skip!(mounted(""));
    script(
        &root,
        r#"echo draft > m/draft; wizefs sync; mv m/draft m/final; echo final > m/final; wizefs sync
        wizefs restore docs/final; has m/final draft; [ ! -e m/draft ]
        echo saved > m/.swap; wizefs sync; mv m/.swap m/final; wizefs restore docs/final; has m/final draft"#,
    );
}

#[test]
#[ignore = "long"]
fn campaign_many_files_that_were_overwritten_and_renamed_come_back_with_one_command() {
    let root = or_skip!(mounted(""));
    let ran = script(
        &root,
        r#"set +x; mkdir m/{1..6}; for f in m/{1..6}/{1..100}; do echo "$f" > $f; done; first=$(state m); B=$(block)
        python3 -c 'import glob, os
for f in glob.glob("m/*/*"): open(f, "w").write("locked " + f); os.rename(f, f + ".locked")'
        echo pay > m/READ_ME; second=$(state m)
        wizefs restore docs --at $B --delete --json > result; [ "$(state m)" = "$first" ]; wizefs verify docs >&2
        wizefs restore docs --at $(grep -o '"undo":[0-9]*' result | cut -d: -f2) --delete; [ "$(state m)" = "$second" ]
        cat result"#,
    );
    let result = ran.json();
    assert_eq!([&result["restored"], &result["removed"], &result["folders"]], [600, 601, 0]);
}

#[test]
fn bytes_that_did_not_come_through_wizefs_are_kept_before_they_are_replaced() {
    let root = or_skip!(mounted("--from tree"));
    script(
        &root,
        r#"echo one > m/a; echo one > m/b; B=$(block); echo two > m/b; wizefs sync
        undo() { wizefs $(sed -n 's/.*to undo this: wizefs //p' said); }
        echo edit > tree/a; ends 0 restore docs --at $B --dry-run; says_not 'given up'; has tree/a edit
        ends 0 restore docs --at $B; has tree/a one; has m/b one; undo; has tree/a edit; has m/b two
        echo mine > tree/new; ends 0 restore docs --at $B --delete; [ ! -e tree/new ]; undo; has tree/new mine
        ends 0 restore docs --at $B; says_not 'is as it was'; has tree/new mine
        mv tree/a tree/a.locked; mkdir tree/dir; mkfifo tree/dir/pipe; echo two > m/gone; wizefs sync; rm tree/gone
        ends 0 restore docs --at $B --delete --force; [ "$(echo tree/*)" = 'tree/a tree/b' ]; wizefs verify docs"#,
    );
}

#[test]
fn bytes_that_cannot_be_kept_are_given_up_only_by_force() {
    let root = or_skip!(mounted("--from tree --versions off"));
    script(
        &root,
        r#"echo one > m/a; B=$(block); echo mine > tree/new
        refuses 11 restore docs --at $B --delete; says docs/new; refuses 11 restore docs --at $B --delete --dry-run
        ends 0 restore docs --at $B --delete --force --dry-run; says 'given up'; has tree/new mine
        ends 0 restore docs --at $B --delete --force; says '1 file are given up'; says_not 'to undo this'; [ ! -e tree/new ]"#,
    );
}

#[test]
fn damage_that_no_attribute_shows_is_not_called_as_it_was() {
    let root = or_skip!(mounted(""));
    script(
        &root,
        r#"noise 300000 | tee good > m/a; B=$(block); D=root/buckets/docs/data
        touch -r $D/a time; printf rot | dd of=$D/a bs=1 seek=200000 conv=notrunc; touch -r time $D/a
        ends 0 restore docs --at $B; says '1 file restored'; cmp good m/a; wizefs verify docs
        ends 0 versions docs/a; says damaged"#,
    );
}

#[test]
fn without_kept_contents_nothing_is_replaced_but_moves_and_modes_go_back() {
    let root = or_skip!(mounted("--versions off"));
    script(
        &root,
        r#"mkdir m/d; echo one > m/d/a; echo same > m/b; first=$(state m); B=$(block)
        mv m/d m/e; chmod 400 m/b; wizefs restore docs --at $B --delete; [ "$(state m)" = "$first" ]
        echo new > m/new; refuses 11 restore docs --at $B --delete; says 'keeps no replaced contents'
        echo two > m/d/a; chmod 600 m/b; refuses 14 restore docs --at $B --delete; says docs/d/a; says 'also gives up'
        refuses 14 restore docs --at $B --to old; [ ! -e old ]
        ends 14 restore docs --at $B --to old --force; has old/b same; [ ! -e old/d/a ]
        ends 14 restore docs --at $B --force; says_not 'is as it was'; has m/d/a two; [ $(stat -c %a m/b) = 644 ]
        wizefs bucket versions docs present -y; refuses 11 restore docs/new --at $B --delete"#,
    );
}

#[test]
fn a_file_for_which_the_packs_have_no_room_is_not_replaced() {
    let root = or_skip!(mounted(""));
    script(
        &root,
        r#"echo one > m/a; B=$(block); wizefs bucket versions docs --space 2M --yes; noise 3M > m/a
        refuses 11 restore docs --at $B; says 'no room'
        wizefs bucket versions docs --space 1G --yes; was=$(state m); ends 0 restore docs --at $B; has m/a one
        undo; [ "$(state m)" = "$was" ]"#,
    );
}

#[test]
fn a_file_of_which_only_the_size_is_recorded_is_neither_replaced_nor_called_as_it_was() {
    let root = or_skip!(mounted(""));
    script(
        &root,
        r#"echo one > m/huge; A=$(block); truncate -s 2T m/huge; B=$(block)
        ends 0 restore docs --at $B --delete; says_not 'is as it was'; ends 11 restore docs --at $A
        ends 0 restore docs/huge --at $B; says_not 'is as it was'; [ $(stat -c %s m/huge) = $((1 << 41)) ]"#,
    );
}

#[test]
fn force_does_not_give_up_the_only_copy_of_a_wanted_content() {
    let root = or_skip!(mounted("--versions off"));
    script(
        &root,
        r#"for f in a b c; do noise 200000 m/$f > m/$f; done; first=$(state m); B=$(block)
        mv m/a m/x; mv m/b m/a; mv m/x m/b; mv m/c m/d; chmod 600 m/d
        wizefs restore docs --at $B --delete --force; [ "$(state m)" = "$first" ]
        [ -z "$(find root/replaced -type f)" ]
        # Without a place to save that copy, nothing begins.
        mv m/c m/d; chmod 600 m/d; rm -r root/replaced; touch root/replaced; second=$(state m)
        ends 1 restore docs --at $B --delete --force; says 'cannot save'; [ "$(state m)" = "$second" ]"#,
    );
}

#[test]
fn files_of_the_user_are_named_before_a_content_that_is_not_kept() {
    script(
        &TestRoot::new(),
        r#"wizefs create docs --versions off; echo one | tee a > b; wizefs put a docs; echo first > b; wizefs put b docs
        B=$(block); echo two > b; wizefs put b docs; mkdir old; echo mine > old/a
        ends 11 restore docs --at $B --to old; says 'old/a already exists'
        ends 14 restore docs --at $B --to old --force --dry-run; says '1 file are given up'; has old/a mine"#,
    );
}

#[test]
fn a_file_stays_open_for_writing_after_one_of_its_descriptors_is_closed() {
    let root = or_skip!(TestRoot::with_fuse());
    script(
        &root,
        r#"mkdir m; wizefs create docs; wizefs mount docs m --durability close; echo one > m/log; B=$(block)
        exec 7>> m/log; echo two >&7; ends 13 restore docs/log --at $B; echo three >&7; exec 7>&-
        has m/log $'one\ntwo\nthree'"#,
    );
}

#[test]
fn the_answer_to_the_question_holds_only_for_the_plan_that_was_shown() {
    for flags in ["", "--encrypt"] {
        let root = or_skip!(mounted(flags));
        script(
            &root,
            r#"echo one > m/f; B=$(block); echo two > m/f
            # Runs the arguments while the question is open, and then says yes.
            answer() { (for _ in {1..600}; do grep -aqs y/N out && break; sleep 0.1; done; "$@" >&2; echo y) |
                script -qec "$0 restore docs --at $B --delete" /dev/null > out; }
            code=0; answer touch m/new || code=$?; [ $code = 13 ]; grep -aq 'since the plan' out; has m/f two; [ -e m/new ]
            rm out; answer true; has m/f one; [ ! -e m/new ]"#,
        );
    }
}

#[test]
fn a_request_that_means_something_else_changes_nothing() {
    let root = or_skip!(mounted(""));
    script(
        &root,
        r#"echo one > m/f; B=$(block); echo two > m/f; wizefs sync
        status() { curl -s -o out -w '%{http_code}' --unix-socket root/node.sock -X "$1" "localhost/v1/buckets/docs/$2"; }
        for request in "DELETE files/f?at=$B" "PUT files/f?at=$B" "POST restore/f?at=$B&dry-run=true"; do
            [ "$(status $request)" = 400 ]; has m/f two
        done"#,
    );
}

#[test]
fn a_file_that_editors_have_saved_keeps_its_versions_under_a_new_name() {
    for flags in ["", "--encrypt"] {
        let root = or_skip!(mounted(flags));
        script(
            &root,
            r#"echo one > m/doc; B=$(block)
            echo two > m/new; wizefs sync; mv m/new m/doc
            mv m/doc m/doc~; echo three > m/doc; rm m/doc~; wizefs sync; mv m/doc m/final
            [ "$(wizefs versions docs/final --json | wc -l)" = 3 ]
            wizefs restore docs/final; has m/final two
            wizefs forget --content docs/final --yes; ends 14 get doc docs - --at $B
            # Downloads use one name in turn.
            echo a > m/part; wizefs sync; mv m/part m/a; rm m/a; wizefs sync; sleep 0.05
            echo b > m/part; wizefs sync; mv m/part m/b; [ "$(wizefs versions docs/b --json | wc -l)" = 1 ]"#,
        );
    }
}

#[test]
fn what_a_program_changes_during_a_restore_is_named() {
    let root = or_skip!(mounted(""));
    script(
        &root,
        r#"echo one > m/calm; set +x; for n in {1..2000}; do echo $n > m/$n; done; B=$(block); rm m/[0-9]*; wizefs sync
        (until [ -e root/buckets/docs/data/1 ]; do kill -0 $$ || exit; done; echo two > m/calm; touch m/new) &
        ends 13 restore docs --at $B --delete; says docs/calm; says_not 'is as it was'; wait"#,
    );
}

#[test]
fn damaged_packs_neither_give_wrong_bytes_nor_count_as_a_copy() {
    let root = or_skip!(mounted(""));
    let first = "for f in old new; do noise 9000 $f > $f; done; echo first > m/a; cp old m/b; block > B";
    script(&root, &format!("{first}; cp new m/a; echo second > m/b; wizefs sync"));
    let buckets = fs::read_dir(root.path("versions")).unwrap().map(|entry| entry.unwrap().path());
    let packs = buckets.filter_map(|bucket| fs::read_dir(bucket).ok()).flatten().map(|entry| entry.unwrap().path());
    let mut flipped = 0;
    for pack in packs.filter(|pack| pack.is_file()) {
        for content in ["old", "new"].map(|name| fs::read(root.outside().join(name)).unwrap()) {
            if let Some(at) = fs::read(&pack).unwrap().windows(32).position(|bytes| *bytes == content[..32]) {
                fs::File::options().write(true).open(&pack).unwrap().write_all_at(&[!content[0]], at as u64).unwrap();
                flipped += 1;
            }
        }
    }
    assert_eq!(flipped, 2);
    script(
        &root,
        r#"ends 0 restore docs/a --at $(cat B); has m/a first; undo; cmp m/a new
        if wizefs restore docs/b --at $(cat B); then false; fi; has m/b second
        if wizefs restore docs --at $(cat B) --to copy --force; then false; fi; [ "$(ls -A copy)" = a ]"#,
    );
}

#[test]
#[ignore = "long"]
fn campaign_a_file_that_is_being_written_stays() {
    let root = or_skip!(mounted("--from tree"));
    script(
        &root,
        r#"echo one > m/a; echo one > m/b; B=$(block); echo two > m/b
        exec 7> m/a; echo two >&7; refuses 13 restore docs --at $B; says docs/a
        ends 13 restore docs --at $B --force; has m/a two; has m/b one; echo three >&7; exec 7>&-; wizefs sync
        exec 7>> tree/a; refuses 13 restore docs --at $B; exec 7>&-
        wizefs restore docs --at $B; has m/a one"#,
    );
}

#[test]
fn what_is_newer_and_in_the_way_needs_delete() {
    let root = or_skip!(mounted(""));
    script(
        &root,
        r#"mkdir m/d; echo in > m/d/a; echo file > m/f; echo one > m/g; first=$(state m); B=$(block)
        rm -r m/d m/f; ln -s .. m/d; mkdir m/f; echo newer > m/f/a; echo two > m/g
        refuses 11 restore docs --at $B; says docs/d; says docs/f; ends 11 restore docs/d/a --at $B --delete
        ends 11 restore docs --at $B --force; has m/f/a newer; has m/g one; [ ! -e a ]
        wizefs restore docs --at $B --delete; [ "$(state m)" = "$first" ]"#,
    );
}

#[test]
fn a_foreign_version_comes_back_as_foreign() {
    let root = or_skip!(mounted("--from tree"));
    script(
        &root,
        r#"echo one > m/a; A=$(block); printf 'behind ' > tree/a; chmod 600 m/a; B=$(block)
        ends 0 restore docs --at $A; says 'to undo this'; has m/a one; wizefs verify docs
        ends 0 restore docs --at $B; says foreign; has m/a 'behind '; ends 26 verify docs; says foreign
        ends 0 restore docs/a --at $B --to old; says foreign; has old/a 'behind '"#,
    );
}

#[test]
fn another_folder_loses_nothing_and_no_link_in_it_is_followed() {
    let root = or_skip!(mounted("--encrypt"));
    script(
        &root,
        r#"mkdir m/d; echo one > m/d/a; echo one > m/z; ln -s d/a m/link; first=$(state m); B=$(block); rm -r m/d
        wizefs restore docs --at $B --to old --dry-run; [ ! -e old ]; ends 2 restore docs --at $B --to old --delete
        wizefs restore docs --at $B --to new/old; [ "$(state new/old)" = "$first" ]; [ ! -e m/d ]
        [ "$(stat -c %y m/z)" = "$(stat -c %y new/old/z)" ]
        wizefs restore docs/d --at $B --to part; has part/a one; wizefs restore docs/d/a --at $B --to one; has one/a one
        mkdir used aside; echo mine > used/z; ends 11 restore docs --at $B --to used; [ "$(ls -A used)" = z ]; has used/z mine
        echo mine > aside/a; ln -s ../aside used/d; ln -sf ../aside/a used/z; ends 11 restore docs --at $B --to used
        chmod 700 used; wizefs restore docs --at $B --to used --force; [ "$(state used)" = "$first" ]; has aside/a mine
        rm used/z; mkdir used/z; ends 11 restore docs --at $B --to used --force; ends 11 restore docs --at $B --to pass --force"#,
    );
}

#[test]
fn holes_stay_holes() {
    for flags in ["", "--encrypt"] {
        let root = or_skip!(mounted(flags));
        script(
            &root,
            r#"for f in m/a good; do echo begin > $f; truncate -s 9M $f; echo middle >> $f; truncate -s 20M $f; done
            B=$(block); echo small > m/a; wizefs restore docs --at $B; wizefs restore docs --at $B --to old
            for f in m/a old/a; do cmp good $f; done; [ $(du -sk old | cut -f1) -lt 200 ]
            [ $(du -sk root/buckets/docs/data | cut -f1) -lt 200 ]; wizefs verify docs"#,
        );
    }
}

#[test]
fn an_old_passphrase_does_not_come_back() {
    let root = or_skip!(mounted("--encrypt"));
    script(
        &root,
        r#"echo one > m/a; B=$(block); echo two > m/a; echo battery staple > next
        wizefs bucket passwd docs --passfile pass --new-passfile next; wizefs restore docs --at $B --delete
        wizefs unmount docs; ends 12 restore docs --at $B
        ends 12 mount docs m --passfile pass; wizefs mount docs m --passfile next; has m/a one"#,
    );
}

#[test]
fn archives_get_their_files_without_a_mount_unless_they_are_read_only() {
    script(
        &TestRoot::new(),
        r#"wizefs create docs.zip; echo one > a; wizefs put a docs.zip/d/a; B=$(block); echo two > a
        wizefs put a docs.zip/d/a; wizefs put a docs.zip/e/b; wizefs restore docs.zip --at $B --delete
        cp root/buckets/docs.zip/docs.zip _fixed.zip; python3 -m zipfile -e _fixed.zip all; has all/d/a one; [ ! -e all/e ]
        wizefs verify docs.zip; wizefs create _fixed.zip --from _fixed.zip
        ends 9 restore _fixed.zip --at now; wizefs restore _fixed.zip --at now --to old; has old/d/a one"#,
    );
}

#[test]
#[ignore = "long"]
fn campaign_a_restore_that_was_killed_can_be_continued_and_undone() {
    let root = or_skip!(mounted(""));
    let files = "set +x; for f in {1000..1900}; do echo $1 $f > m/$f; done; state m > $1; block > $1.block";
    script(&root, &format!("fill() {{ {files}; }}; fill first; fill second"));
    // After a change by a command, the restore begins with a snapshot in a block of its own.
    script(&root, "cp m/1900 .; wizefs put 1900 docs");
    let block = |name: &str| fs::read_to_string(root.outside().join(format!("{name}.block"))).unwrap();
    let restore = root.start(&format!("restore docs --at {}", block("first")));
    let is_restored = |name| fs::read(root.path("buckets/docs/data").join(name)).unwrap().starts_with(b"first");
    root.wait_for("the first file", || is_restored("1000"));
    root.signal(Signal::KILL);
    let killed = finish(restore);
    let (_, undo) = killed.stderr.split_once("wizefs restore docs --undo ").expect(&killed.stderr);
    fs::write(root.outside().join("undo.block"), undo.trim()).unwrap();
    root.expect_no_node();
    script(
        &root,
        r#"wizefs mount docs m; echo colleague > m/other
        wizefs restore docs --undo $(cat undo.block); rm m/other; state m | cmp - second
        for name in first second; do wizefs restore docs --at $(cat $name.block) --delete; state m | cmp - $name; done
        wizefs verify docs"#,
    );
}

#[test]
fn a_copy_passes_a_restore_to_the_home_and_writes_a_folder_itself() {
    let roots = machines(&["office", "lab", "vault"]);
    expect_votes(&roots[0], 3);
    let put = |text: &str| format!("echo {text} > a; wizefs put a docs; wizefs sync docs --copies 3 >&2");
    let block =
        script(&roots[0], &format!("(wizefs create docs; {}) >&2; block; ({}) >&2", put("one"), put("two"))).stdout;
    let block = block.trim();
    script(
        &roots[1],
        &format!("wizefs restore docs --at {block} --to old; has old/a one; wizefs restore docs --at {block} --delete"),
    );
    assert_eq!(roots[0].run("get a docs -").expect(0).stdout, "one\n");
}

#[test]
fn a_version_that_cannot_be_fetched_is_not_called_lost() {
    let roots = machines(&["office", "lab"]);
    script(&roots[0], "wizefs create docs; wizefs sync docs --copies 2");
    script(&roots[1], "wizefs bucket versions docs --space 1M --yes");
    let puts = "noise 3M > a; wizefs put a docs >&2; block; echo new > a; wizefs put a docs >&2; wizefs sync docs --copies 2 >&2";
    let block = script(&roots[0], puts).stdout;

    for line in [format!("get a docs old --at {block}"), format!("restore docs --at {block} --to old")] {
        let said = roots[1].run(&line.replace('\n', "")).stderr;
        assert!(said.contains("another machine has the content") && !said.contains("is not kept"), "{said}");
    }
}

#[test]
fn decrypted_files_are_private_in_any_folder() {
    let root = or_skip!(mounted("--encrypt"));
    script(
        &root,
        r#"chmod 755 m; mkdir m/d; echo one | tee m/a m/d/b; mkdir -m 755 empty used single; touch used/mine
        for folder in new empty used; do wizefs restore docs --at now --to $folder; done; wizefs restore docs/a --at now --to single
        [ "$(echo $(stat -c %a new empty used used/a used/d single single/a))" = '700 700 755 600 700 755 600' ]"#,
    );
}

#[test]
fn an_entry_that_exfat_cannot_hold_ends_nothing_and_replaces_nothing_as_root() {
    if !rustix::process::geteuid().is_root() {
        return skipped!("this test mounts a disk, as root");
    }
    let root = or_skip!(mounted(""));
    script(
        &root,
        r#"truncate -s 16M image; mkfs.exfat image; loop=$(losetup --find --show image); mkdir usb
        mount.exfat-fuse $loop usb; losetup -d $loop; trap 'umount -l usb' EXIT
        mkdir m/a:b m/z; ln -s z m/link; noise 20M > m/large; for name in a:b/c IMG.JPG IMG.jpg z/last; do echo $name > m/$name; done
        touch -d 2020-03-04 m/z/last

        for force in '' --force; do
            ends 11 restore docs --at now --to usb/docs $force; says '2 files restored'; says '4 paths skipped'
            for name in IMG.jpg a:b large link; do says docs/$name:; done
            has usb/docs/IMG.JPG IMG.JPG; has usb/docs/z/last z/last; [ "$(ls -A usb/docs | wc -l)" = 2 ]
        done
        has_its_date() { [ $(date -r usb/docs/z/last +%Y) = 2020 ]; }; eventually has_its_date

        mkdir m/calls; for number in $(seq 12); do echo > m/calls/$number:30; done; chmod 2700 m/calls
        ends 1 restore docs/calls --at now --to usb/calls; says 'more permissions'
        for number in $(seq 12); do says docs/calls/$number:30:; done"#,
    );
}
