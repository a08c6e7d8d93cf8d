//! Every way to end a mount, with every kind of bucket, and a node that stays.

use crate::cluster::machines;
use crate::root::TestRoot;

/// Each creates the bucket `s` with the file `old`, and sets the options of its mount at `m`.
const KINDS: [(&str, &str); 6] = [
    ("plain", "wizefs create s; wizefs put old s"),
    ("adopted", "mkdir folder; cp old folder; wizefs create s --from folder"),
    ("in-place", "cp old m; wizefs create s --from m; options=--in-place"),
    (
        "encrypted",
        "mkdir folder; cp old folder; options='--passfile pass'; wizefs create s --from folder --encrypt $options",
    ),
    ("lz", "zip s.zip old; wizefs create s --kind lz --from s.zip"),
    ("zip", "zip s.zip old; wizefs create s --kind zip --from s.zip"),
];

const FUNCTIONS: &str = r#"echo 'four words are enough' > pass; echo old > old; mkdir m; options=
    up() { wizefs mount s m $options; }
    begin() { if [ $kind = zip ]; then exec 7< m/old; else exec 7> m/new; echo one >&7; fi; }
    finish() { [ $kind = zip ] || echo two >&7; exec 7>&-; }
    is_locked() { [ $kind != encrypted ] || { never 12 wizefs get old s - && never 12 wizefs mount s m; }; }
    is_recorded() { wizefs status --json | grep '"unsettled":0' | grep '"pending":0'; }
    is_in_archive() { [ "$(unzip -p s.zip new | paste -sd,)" = one,two ] && [ -z "$(find . -maxdepth 1 -type d -name '.s.zip*')" ]; }
"#;

fn end_each_kind(end: &str) {
    for (kind, create) in KINDS {
        let root = or_skip!(TestRoot::with_fuse());
        root.shell(&format!(
            r#"kind={kind}; {FUNCTIONS} wizefs node; {create}; wizefs create other --mount
            {end}
            never 1 is_mounted m; is_mounted root/mnt/other
            eventually is_locked; eventually is_recorded
            [ $kind != lz ] || eventually is_in_archive
            [ $kind != encrypted ] || {{ wizefs log --json > log; never 1 grep '"new"' log; }}

            up; cmp old m/old
            [ $kind = zip ] || [ $(wizefs get new s - | paste -sd,) = one,two ]
            wizefs verify s --json | tail -n 1 | grep '"pending":0'"#
        ));
    }
}

#[test]
fn unmount() {
    end_each_kind("up; begin; finish; wizefs unmount s; is_locked");
}

#[test]
#[ignore = "long"]
fn campaign_lazy_unmount() {
    end_each_kind("up; begin; wizefs unmount s --lazy; is_locked; wizefs sync; finish");
}

#[test]
fn fusermount() {
    end_each_kind("up; begin; finish; fusermount3 -u m");
}

#[test]
fn lazy_fusermount() {
    end_each_kind("up; begin; fusermount3 -uz m; eventually is_locked; finish");
}

#[test]
#[ignore = "long"]
fn campaign_signal_to_the_command_that_has_started_the_node() {
    end_each_kind(
        r#"wizefs stop; "$0" mount s m $options --fg & command=$!
        eventually is_mounted m; wizefs mount other; begin
        kill $command; never 143 wait $command; is_locked; finish"#,
    );
}

#[test]
fn aborted_connection_as_root() {
    if !rustix::process::geteuid().is_root() {
        return skipped!("only root can force an unmount");
    }
    end_each_kind("up; begin; finish; exec 8< m/old; never 32 umount -f m; eventually never 1 is_mounted m; exec 8<&-");
}

/// Saves files until 20 were refused, and lists those that were accepted.
const SCANNER: &str = "number=0; refused=0; touch saved
    while [ $refused -lt 20 ]; do
        number=$((number + 1))
        if echo scan > m/$number; then echo $number >> saved; else refused=$((refused + 1)); fi
        sleep 0.01
    done";

#[test]
#[ignore = "long"]
fn campaign_a_takeover_and_its_return_switch_the_running_mount() {
    for (kind, create) in KINDS {
        or_skip!(TestRoot::with_fuse());
        let roots = machines(&["office", "lab"]);
        roots[0].shell(&format!(
            r#"kind={kind}; {FUNCTIONS} {create}; up; wizefs sync --copies 2
            lab() {{ wizefs --root {} "$@"; }}
            is_folder() {{ [[ $kind != lz && $kind != zip ]]; }}
            exec 9< m; ({SCANNER}) 2> /dev/null & scanner=$!
            [ $kind = zip ] || eventually test -e m/3

            lab hand s lab --force 2>&1 | tee handed; wait $scanner; eventually lab sync s --copies 2
            is_mounted m; never 1 touch m/refused; cmp old m/old
            kept=$(find m root/replaced -type f | grep -vc -e '/old$' -e wizefs.key || true)
            # A takeover in the middle of a write returns to the last snapshot. The saves since then are versions.
            for block in $(sed -n 's/.* --at \([0-9]*\) brings one back.*/\1/p' handed); do
                wizefs restore s --at $block --to undone
                kept=$((kept + $(comm -23 <(ls undone) <(ls m) | wc -l)))
            done
            [ $((kept + $(find . -path './s.stray-*' -type f | wc -l))) -ge $(wc -l < saved) ]

            lab hand s {}; eventually cp old m/back
            if is_folder; then cp old /proc/self/fd/9/same-mount; fi
            wizefs sync --copies 2; wizefs get back s - | cmp - old; wizefs verify s; lab integrity"#,
            roots[1].path("").display(),
            crate::cluster::name_of(&roots[0]),
        ));
    }
}

#[test]
fn stop_completes_an_archive_inside_another_bucket() {
    let root = or_skip!(TestRoot::with_fuse());
    root.shell(
        "wizefs create a; mkdir outer inner; wizefs mount a outer; echo old > old; zip outer/s.zip old
        wizefs create s --kind lz --from outer/s.zip; wizefs mount s inner; echo last > inner/new; wizefs stop
        [ $(unzip -p root/buckets/a/data/s.zip new) = last ]",
    );
}

#[test]
#[ignore = "long"]
fn campaign_a_file_has_writers_in_only_one_mount() {
    end_each_kind(
        "up; begin; wizefs unmount s --lazy; up
        [ $kind = zip ] || { grep one m/new; never 1 cp old m/new; cp old m/other; }
        finish
        [ $kind = zip ] || { eventually grep two m/new; eventually tee -a m/new; }
        wizefs unmount s",
    );
}
