//! What is deleted or overwritten comes back, also from a disk that has no room for copies in advance.

use crate::root::TestRoot;
use crate::snapshots::{PLAIN, in_bucket};

/// `begin FILE-SYSTEM KIND PHOTOS` makes a disk of 640 MiB, and on it the bucket `s` with photos of 4 MiB, mounted at `m`.
const ON_A_DISK: &str = r#"chmod 755 .; echo 'four words are enough' > pass; mkdir disk m; export WIZEFS_ROOT=$PWD/disk/root; program=$0; pass=
    me() { "$@"; }
    wizefs() { me $program "$@"; }
    says() { tee /dev/stderr | grep "$1"; }
    sums() { me sh -c 'cd m; find . -type f | sort | xargs cksum'; }
    as_user() {
        touch program; mount --bind $0 program; program=$PWD/program
        mkdir dev; mount -t tmpfs none dev; mknod -m 666 dev/fuse c 10 229; mount --bind dev/fuse /dev/fuse; trap 'umount /dev/fuse' EXIT
        me() { setpriv --reuid 65534 --regid 65534 --clear-groups "$@"; }; owner=65534
    }
    photos() { me mkdir $1/photos; for n in $(seq $2); do noise 4M $n | me dd of=$1/photos/$n status=none bs=1M; done; }
    begin() {
        truncate -s ${disk_mib:-640}M image; case $1 in ext4) mkfs.ext4 -q -m0 -b4096 image ;; *) mkfs.$1 -q image ;; esac
        mount -o loop image disk; chown ${owner:-0} disk m
        case $2 in
        adopted) me mkdir disk/folder; photos disk/folder $3; wizefs create s --from disk/folder ;;
        encrypted) pass='--passfile pass'; wizefs create s --encrypt $pass ;;
        *) wizefs create s ;;
        esac
        wizefs mount s m $pass; [ $2 = adopted ] || photos m $3
        good=$(wizefs sync s --strict --json | sed 's/.*"at":"\([^"]*\)".*/\1/'); sums > expected
    }
    end_node() { kill -9 $pid; eventually has_ended $pid; umount -l m; }
    none() { :; }
    crash() { end_node; wizefs mount s m $pass; }
    # The journal is written, and nothing else. So the names are gone, but the ledger may not know that.
    power_cut() {
        python3 -c 'import fcntl, os, struct; fcntl.ioctl(os.open("disk", 0), 0x8004587D, struct.pack("I", 1))'
        end_node; eventually umount disk; mount -o loop image disk; wizefs mount s m $pass
    }
    note_pid() { pid=$(wizefs status --json | sed 's/.*"pid":\([0-9]*\).*/\1/'); }
    come_back() { wizefs restore s --at $good --delete; sums | cmp - expected; wizefs sync --strict; wizefs verify s; wizefs stop; }
"#;

fn on_a_disk(script: &str) {
    let root = or_skip!(TestRoot::with_fuse());
    if !rustix::process::geteuid().is_root() {
        return skipped!("this test mounts small disks, as root");
    }
    root.with_clock().shell(&format!("{ON_A_DISK}{script}"));
}

/// Remove the photos of a disk that is 70 % full.
fn remove_all(account: &str, kind: &str, mishap: &str) {
    on_a_disk(&format!("{account}; begin ext4 {kind} 102; note_pid; me rm -r m/photos; {mishap}; come_back"));
}

#[test]
fn all_photos_of_a_full_disk_come_back_after_a_removal_as_root() {
    remove_all("none", "adopted", "none");
}

#[test]
#[ignore = "long"]
fn campaign_all_photos_come_back_in_each_kind_of_bucket_and_after_each_mishap_as_root() {
    let mut mishaps = ["power_cut", "crash", "none"].into_iter().cycle();
    for account in ["none", "as_user"] {
        for kind in ["adopted", "own", "encrypted"] {
            remove_all(account, kind, mishaps.next().unwrap());
        }
        mishaps.next();
    }
}

#[test]
#[ignore = "long"]
fn campaign_established_photos_come_back_after_overwriting_as_root() {
    for (account, kind, mishap) in
        [("none", "adopted", "power_cut"), ("as_user", "own", "crash"), ("none", "encrypted", "none")]
    {
        on_a_disk(&format!(
            r#"{account}; begin ext4 {kind} 44; advance 1 days; note_pid
            for n in $(seq 44); do noise 4M bad $n | me dd of=m/photos/$n conv=notrunc status=none bs=1M; done
            {mishap}; for n in $(seq 44); do wizefs get photos/$n s - --at $good | cmp - <(noise 4M $n); done; wizefs stop"#
        ));
    }
}

#[test]
#[ignore = "long"]
fn campaign_a_restore_undoes_ransomware_that_has_filled_the_disk_as_root() {
    on_a_disk(
        r#"begin ext4 adopted 80; rm m/photos/{61..80}
        for n in $(seq 60); do noise 4M bad $n | dd of=m/photos/$n conv=notrunc status=none bs=1M || break; done
        wizefs sync; fallocate -l $(($(df -B1 --output=avail disk | tail -1) - (10 << 20))) disk/filler; rm m/photos/60
        wizefs sync; { wizefs status 2>&1 || true; } | says 'you can only remove files'
        come_back"#,
    );
}

#[test]
fn an_erasure_includes_a_large_copy_that_is_running_and_names_a_twin_without_a_copy_as_root() {
    on_a_disk(
        r#"photos() { noise 70M > $1/image; noise 70M twin | tee $1/gone > $1/twin; }
        disk_mib=800; begin ext4 adopted 0; echo bad | dd of=m/image conv=notrunc; rm m/image
        wizefs forget --content s/image -y; wizefs sync; never 14 wizefs get image s - --at $good

        fallocate -l $(($(df -B1 --output=avail disk | tail -1) - (100 << 20))) disk/filler; echo bad > m/gone
        wizefs forget --content s/gone -y 2>&1 | says s/twin; wizefs stop"#,
    );
}

#[test]
fn a_full_disk_skips_only_the_files_that_need_room_and_changes_no_passphrase_as_root() {
    on_a_disk(
        r#"photos() { mkdir $1/photos; noise 60M | tee $1/photos/a > $1/photos/b; noise 60M other > $1/photos/c; }
        begin ext4 adopted 0; wizefs create vault --encrypt --passfile pass; rm -r m/photos; wizefs sync
        fallocate -l $(($(df -B1 --output=avail disk | tail -1) - (10 << 20))) disk/filler; wizefs bucket hold s case

        never 1 wizefs restore s --deleted 2> said; says 'photos/a.*no room' < said; cmp m/photos/c <(noise 60M other)
        echo 'another four long words' > new; never 1 wizefs bucket passwd vault --passfile pass --new-passfile new
        rm disk/filler; mkdir v; wizefs mount vault v --passfile pass; wizefs stop"#,
    );
}

#[test]
#[ignore = "long"]
fn campaign_a_full_btrfs_lets_remove_and_erase_as_root() {
    on_a_disk(
        r#"begin btrfs adopted 70; never 1 dd if=/dev/zero of=disk/filler bs=1M; sync -f disk; never 1 dd if=/dev/zero of=disk/more bs=4k
        eventually rm m/photos/1; rm m/photos/{2..40}; wizefs forget --content s -y | says photos/40; wizefs stop"#,
    );
}

#[test]
#[ignore = "long"]
fn campaign_a_file_system_with_reflinks_keeps_an_overwritten_content_without_room_as_root() {
    on_a_disk(
        r#"begin xfs adopted 90; for n in $(seq 90); do echo bad | dd of=m/photos/$n conv=notrunc status=none; done; wizefs sync --strict
        for n in $(seq 90); do wizefs get photos/$n s - --at $good | cmp - <(noise 4M $n); done; wizefs stop"#,
    );
}

#[test]
fn a_full_disk_refuses_to_overwrite_an_established_file_and_says_what_frees_room_as_root() {
    on_a_disk(
        r#"begin ext4 adopted 90; rm m/photos/{1..20}; wizefs sync; never 1 dd if=/dev/zero of=disk/filler bs=1M
        never 1 dd if=pass of=m/photos/21 conv=notrunc 2> said; says 'No space' < said; cmp m/photos/21 <(noise 4M 21)

        { wizefs status 2>&1 || true; } | says 'hold 80.* MiB of the disk; wizefs forget --content s '
        wizefs stop; never 1 dd if=/dev/zero of=disk/more bs=1M; wizefs forget --content s -y
        [ $(df -m --output=avail disk | tail -1) -ge 64 ]"#,
    );
}

#[test]
fn an_established_content_that_cannot_be_kept_is_named_and_fails_a_strict_sync() {
    let root = or_skip!(TestRoot::with_fuse());
    let script = r#"wizefs bucket versions s --space 1M --yes; noise 3M > m/thesis; noise 3M video > m/video; wizefs sync; advance 1 days
        echo bad > m/thesis; never 14 wizefs sync --strict 2> said; says s/thesis < said
        { wizefs problems --json || true; } | says '"bytes-lost".*s/thesis'

        echo bad > m/video; wizefs sync; never 14 wizefs sync --strict; { wizefs problems || true; } | says 's/thesis; s/video'
        wizefs problems --ack bytes-lost; wizefs sync --strict"#;
    root.with_clock().shell(&in_bucket(PLAIN, script));
}
