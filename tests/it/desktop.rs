//! An ordinary day on a desktop: logouts, bare mountpoints, and adopted folders with two paths.

use crate::root::TestRoot;

/// `log_out` ends the node and a program that needs two seconds for its last save in the folder `$1`.
const FUNCTIONS: &str = r#"mkdir m; echo 'four words are enough' > pass
    says() { tee /dev/stderr | grep "$1"; }
    log_out() {
        local node=$(cat root/node.lock); kill -TERM $node; kill -HUP $node
        (exec 7>> $1/log; sleep 2; echo last work > $1/state); eventually has_ended $node
    }
    mode() { stat -c %a $1; }
"#;

fn run(script: &str) {
    if let Some(root) = TestRoot::with_fuse() {
        root.shell(&format!("{FUNCTIONS}{script}"));
    }
}

#[test]
fn a_mount_outlives_its_programs() {
    run("wizefs create docs --from m --at-start; log_out m; never 1 is_mounted m
        wizefs node; wizefs verify docs; wizefs get state docs - --at now | says 'last work'; wizefs problems");
}

#[test]
fn stop_ends_the_wait_for_a_program_that_stays() {
    run("wizefs create docs; wizefs mount docs m; exec 7> m/log; kill -TERM $(cat root/node.lock)
        eventually grep 'waiting until programs' root/node.log; wizefs stop 7>&-; never 1 is_mounted m");
}

#[test]
fn a_unit_that_stops_waits_for_its_programs_and_leaves_no_dead_mount() {
    run("wizefs create docs; wizefs node; wizefs mount docs m --wanted-by unit
        exec 7> m/log; { sleep 2; echo last work > m/state; } & exec 7>&-
        wizefs unmount docs --lazy --for-unit; wait $!; [ $(mode m) = 500 ]; wizefs get state docs - | says 'last work'

        wizefs mount docs m --wanted-by unit; kill -9 $(cat root/node.lock); flock root/node.lock true
        wizefs unmount docs --lazy --for-unit; wizefs node; is_mounted m; wizefs stop; never 1 is_mounted m");
}

#[test]
#[ignore = "long"]
fn campaign_a_week_with_a_browser_git_and_builds_raises_no_problem_and_loses_no_save() {
    let root = or_skip!(TestRoot::with_fuse());
    if std::process::Command::new("chromium").arg("--version").output().is_err() {
        return skipped!("chromium is missing");
    }
    root.with_clock().try_shell(3, include_str!("desktop_week.sh")).expect(0);
}

#[test]
fn a_mountpoint_is_guarded_until_the_user_unmounts_it() {
    run("wizefs create docs --mount; log_out root/mnt/docs; [ $(mode root/mnt/docs) = 500 ]
        wizefs mount docs; grep 'last work' root/mnt/docs/state; wizefs unmount docs; [ ! -e root/mnt/docs ]

        for end in 'wizefs unmount docs' 'wizefs stop' 'fusermount3 -u m'; do
            wizefs mount docs m; $end; is_free() { [ $(mode m) = 755 ]; }; eventually is_free
        done
        mkdir -p old/m; wizefs mount docs old/m; mv old new; wizefs unmount docs; [ $(mode new/m) = 755 ]
        wizefs mount docs m; log_out m; [ $(mode m) = 500 ]; never 7 wizefs unmount docs; [ $(mode m) = 755 ]");
}

#[test]
fn the_mountpoints_of_a_locked_bucket_stay_guarded() {
    run("mkdir other; wizefs create safe --encrypt --passfile pass; up() { wizefs mount safe --passfile pass \"$@\"; }
        up m; wizefs unmount safe; up other; wizefs stop; [ $(mode m)$(mode other) = 500500 ]
        chmod 755 m; wizefs status; [ $(mode m) = 500 ]; up m --at-start; wizefs unmount safe --not-at-start; [ $(mode m) = 500 ]
        wizefs unmount safe --not-at-start; [ $(mode m)$(mode other) = 755755 ]

        up m; wizefs unmount safe; wizefs create docs; wizefs mount docs m; wizefs unmount docs; [ $(mode m) = 755 ]");
}

#[test]
fn work_in_the_own_path_of_a_folder_that_is_mounted_elsewhere_is_a_problem() {
    run(r#"mkdir -p work/d; echo one > work/d/a; wizefs create work --from work
        wizefs mount work root/mnt/work 2>&1 | says 'work itself is not recorded'
        mount=root/mnt/work; cp -r $mount/d $mount/e; mv $mount/e $mount/f; rm $mount/f/a; wizefs sync --strict; wizefs problems

        echo two > work/f/b; is_reported() { wizefs status 2>&1 | grep 'not recording.*f/b'; }; eventually is_reported
        rm work/f/b; wizefs sync --strict; echo three > work/d/a; never 14 wizefs sync --strict 2> said
        eval "$(sed -n 's/^hint: //p' said)"; wizefs sync --strict; is_mounted work; wizefs get d/a work - --at now | says three"#);
}

#[test]
fn a_shell_that_was_in_the_folder_before_its_mount_is_a_problem() {
    run(r#"echo one > m/a; wizefs create docs --from m; exec 7< m; wizefs mount docs --in-place 7<&-
        wizefs status 2>&1 7<&- | says 'before the mount'; wizefs sync --strict
        echo two > /proc/self/fd/7/a; never 14 wizefs sync --strict"#);
}

#[test]
fn one_command_follows_a_folder_that_was_renamed_or_copied() {
    run(
        r#"mkdir work; echo one > work/a; wizefs create work --from work --at-start; echo two > work/a; wizefs unmount work
        never 2 wizefs mount work m --in-place; mv work renamed; never 11 wizefs mount work 2> said; grep 'NEW_PATH --in-place' said
        { wizefs status; wizefs create work --from renamed || true; } 2>&1 | grep -c NEW_PATH | says '[2-9]'
        never 11 wizefs mount work m --in-place; wizefs mount work renamed --in-place; wizefs stop; wizefs node; is_mounted renamed

        wizefs unmount work; cp -a renamed copied; never 2 wizefs mount work copied --in-place
        wizefs mount work copied --in-place --new-backing; wizefs unmount work
        cp -a copied moved; rm -r copied; wizefs mount work moved --in-place
        wizefs verify work; wizefs restore work/a; grep one moved/a; grep two renamed/a"#,
    );
}

#[test]
fn a_misspelt_bucket_in_the_settings_is_a_problem() {
    run(r#"wizefs create docs; echo '{"mount": ["dosc"]}' > root/node.conf; wizefs node 2>&1 | says 'dosc.*no bucket'
        wizefs status 2>&1 | says 'dosc.*no bucket'; wizefs unmount dosc --not-at-start; wizefs status 2>&1 | never 1 grep dosc"#);
}

#[test]
fn chmod_can_be_the_first_use_of_a_mount_that_the_node_has_made() {
    run("wizefs create docs; wizefs mount docs m --at-start; wizefs stop; wizefs node
        python3 -c 'import os; os.chmod(\"m\", 0o700)'; [ $(mode m) = 700 ]");
}

#[test]
fn a_mount_that_a_security_module_refuses_names_it() {
    if rustix::process::geteuid().is_root() {
        return skipped!("root needs no fusermount3");
    }
    run(
        r#"mkdir bin; printf '#!/bin/sh\necho "fusermount3: mount failed: Permission denied" >&2; exit 1' > bin/fusermount3; chmod +x bin/*
        wizefs create docs; PATH=$PWD/bin:$PATH never 40 wizefs mount docs m 2> said; grep AppArmor said"#,
    );
}

#[test]
fn a_default_port_of_another_account_is_left_to_it_as_root() {
    if !rustix::process::geteuid().is_root() {
        return skipped!("this test needs root");
    }
    TestRoot::new().shell(
        r#"unshare --net bash -euxs "$0" <<'END'
        unset WIZEFS_LISTEN; ip link set lo up; rest() { "$1" status --json | grep -o '"rest":"[^"]*"'; }
        setpriv --reuid 1234 /usr/bin/python3 -m http.server --bind 127.0.0.1 13000 & trap "kill $!" EXIT
        for _ in $(seq 600); do ss -ltn | grep 13000 && break; sleep 0.1; done

        "$1" node --listen 127.0.0.1:13000 && exit 1
        "$1" node; rest "$1" | grep 127.0.0.1 | grep -v 13000; "$1" stop
END"#,
    );
}

#[test]
fn a_refused_unmount_has_the_reason_of_fusermount() {
    let root = or_skip!(TestRoot::with_fuse());
    if rustix::process::geteuid().is_root() {
        return skipped!("this test needs an ordinary user");
    }
    root.shell(
        r#"
        mkdir bin; touch refuses
        cat >bin/fusermount3 <<SCRIPT
#!/bin/sh
if [ "\$1" = -u ] && [ -e $PWD/refuses ]; then echo 'fusermount3: failed to open /etc/mtab' >&2; exit 1; fi
exec $(command -v fusermount3) "\$@"
SCRIPT
        chmod +x bin/fusermount3; PATH=$PWD/bin:$PATH wizefs create docs --mount
        never 40 wizefs unmount docs 2>said; grep /etc/mtab said
        rm refuses; wizefs unmount docs"#,
    );
}
