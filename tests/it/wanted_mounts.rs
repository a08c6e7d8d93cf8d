//! Mounts that the node keeps up: remounts, late disks and bare mountpoints.

use crate::root::TestRoot;

const FUNCTIONS: &str = r#"ln -s "$0" mount.wizefs; mkdir m
    crash() { kill -9 $(cat root/node.lock); flock root/node.lock true; }
    says() { wizefs status 2>&1 | grep "$1"; }
"#;

fn run(script: &str) {
    let root = or_skip!(TestRoot::with_fuse());
    root.shell(&format!("{FUNCTIONS}{script}"));
}

/// The folder `data` is the mountpoint of a disk with the file `a`.
fn run_with_disk(script: &str) {
    if !rustix::process::geteuid().is_root() {
        return skipped!("only root can mount a disk");
    }
    run(&format!(
        "mkdir disk data; mount -t tmpfs -o size=8m tmpfs disk; mount --make-private disk
        plug() {{ mount --bind disk data; }}; plug; echo one > data/a
        {script}
        wizefs stop; umount data disk"
    ));
}

#[test]
fn a_mount_that_disappears_returns() {
    for source in ["--at-start", "--wanted-by unit"] {
        run(&format!(
            "wizefs create docs; wizefs mount docs m --noexec {source}; echo one > m/a
            fusermount3 -u m; eventually is_mounted m; findmnt m | grep noexec; grep one m/a"
        ));
    }
}

#[test]
fn a_line_of_fstab_outlasts_the_node_until_umount_or_a_reboot() {
    run(r#"echo 'four words are enough' > pass; wizefs create docs --encrypt --passfile pass
        ./mount.wizefs docs m -o passfile=pass; echo one > m/a
        crash; wizefs node; grep one m/a
        wizefs stop; wizefs node; grep one m/a
        fusermount3 -u m; eventually never 1 grep boot root/mounts.json; wizefs stop; wizefs node; never 1 is_mounted m

        ./mount.wizefs docs m -o passfile=pass; wizefs stop
        sed -i 's/"boot":"/&earlier/' root/mounts.json; wizefs node; never 1 is_mounted m"#);
}

#[test]
fn a_mistyped_mountpoint_is_left_alone() {
    run("wizefs node; wizefs create docs; touch m/mine
        never 32 ./mount.wizefs docs m; never 32 ./mount.wizefs docs m; wizefs stop; wizefs node
        [ $(ls m) = mine ]; [ $(stat -c %a m) = 755 ]");
}

#[test]
fn a_bare_mountpoint_is_write_protected_until_it_is_no_longer_wanted() {
    run("chmod 775 m; wizefs create docs; wizefs mount docs m; wizefs mount docs --at-start
        crash; fusermount3 -u m; [ $(stat -c %a m) = 500 ]
        wizefs node; touch m/a; wizefs unmount docs; [ $(stat -c %a m) = 500 ]
        wizefs unmount docs --not-at-start; [ $(stat -c %a m) = 775 ]
        wizefs mount docs m --at-start; wizefs delete docs --unmount --yes; [ $(stat -c %a m) = 775 ]");
}

#[test]
fn stray_files_are_named_and_keep_later_writes() {
    run("wizefs create docs; wizefs mount docs m --at-start; wizefs stop
        chmod u+w m; exec 7> m/log 8< m; echo one >&7; says 'not recorded: .log. (in'
        wizefs node; is_mounted m; echo two >&7; [ $(paste -sd, docs.stray-*/log) = one,two ]; says 'moved to'
        chmod u+w /proc/self/fd/8/.; touch /proc/self/fd/8/late; says 'late. (hidden below'");
}

#[test]
fn a_late_disk_is_awaited_although_an_old_copy_is_below_it_as_root() {
    run_with_disk(
        "wizefs create docs --from data --at-start; wizefs stop; umount data; cp -a disk/a data
        wizefs node; never 1 is_mounted data; says 'no disk is mounted'
        never 11 wizefs repair docs; never 11 wizefs put data/a docs/b; [ $(ls data) = a ]
        plug; eventually is_mounted data; echo two > data/b; wizefs sync; wizefs log docs/b | grep put",
    );
}

#[test]
fn a_copy_that_becomes_the_backing_is_not_moved_aside_as_root() {
    run_with_disk(
        "wizefs create docs --from data --at-start; wizefs stop; umount data; cp -a disk/a data
        wizefs node; rm root/buckets/docs/backing.json; eventually is_mounted data
        wizefs unmount docs; grep one data/a; plug",
    );
}

#[test]
fn fstab_waits_for_a_late_disk_as_root() {
    run_with_disk(
        "wizefs create docs --from data; umount data; never 32 ./mount.wizefs docs data -o in-place
        [ $(stat -c %a data) = 500 ]; touch data/early
        plug; eventually is_mounted data; eventually says 'early. (moved to'; grep one data/a",
    );
}

#[test]
fn the_disks_of_an_archive_a_mountpoint_and_a_passfile_are_awaited_as_root() {
    run_with_disk(
        "zip data/s.zip data/a; wizefs create packed --kind lz --from data/s.zip --at-start
        mkdir data/place; wizefs create docs; wizefs mount docs data/place --at-start
        echo 'four words are enough' > data/pass; wizefs create safe --encrypt --passfile data/pass
        wizefs stop; umount data; cp -a disk/s.zip disk/place data

        never 32 ./mount.wizefs safe m -o passfile=data/pass
        for place in root/mnt/packed data/place m; do never 1 is_mounted $place; done
        plug
        for place in root/mnt/packed data/place m; do eventually is_mounted $place; done",
    );
}

#[test]
fn a_mount_leaves_a_disk_that_was_swapped_as_root() {
    run_with_disk(
        "wizefs create docs --from data; wizefs mount docs m --at-start
        umount --lazy data; mount -t tmpfs tmpfs data; eventually never 1 is_mounted m
        umount --lazy data; plug; eventually is_mounted m; cp data/a m/b; grep one disk/b",
    );
}

#[test]
fn a_program_below_a_mount_in_place_is_reported_until_it_leaves() {
    run("wizefs create docs --from m --at-start; wizefs stop; exec 7< m; wizefs node
        says 'before the mount.*bash'; exec 7< m; never 1 says 'before the mount'");
}

#[test]
fn a_new_disk_is_used_only_on_request_as_root() {
    run_with_disk(
        "wizefs create docs --from data; wizefs sync; umount data; mount -t tmpfs tmpfs data; echo backup > data/a
        never 11 wizefs mount docs m; wizefs mount docs m --new-backing; wizefs repair docs; grep one m/a",
    );
}

#[test]
fn a_disk_that_covers_a_mount_is_reported_and_never_unmounted_as_root() {
    run_with_disk(
        "wizefs create docs; wizefs mount docs m --at-start; mount --bind disk m
        says 'hides the mount'; never 13 wizefs unmount docs --lazy; never 1 wizefs stop; grep one m/a
        wizefs node; umount m; eventually never 1 says 'not recording'; touch m/b; wizefs sync; wizefs log docs/b | grep put",
    );
}

#[test]
fn a_restored_folder_is_recognised_and_an_empty_one_is_not() {
    run("echo one > m/a; wizefs create docs --from m --at-start; wizefs stop
        mv m old; mkdir m; wizefs node; says 'another folder'; never 1 is_mounted m; never 11 wizefs put old/a docs
        cp -a old restored; mv -T restored m; eventually is_mounted m; grep one m/a
        wizefs stop; mv m gone; mkdir m; wizefs repair docs; grep one m/a");
}

#[test]
fn saves_into_a_recreated_mountpoint_are_reported() {
    run("mkdir m/docs; wizefs create docs; wizefs mount docs m/docs --at-start
        mv m old; mkdir -p m/docs; touch m/docs/letter; says 'but mounted at'; says 'letter. (in'");
}
