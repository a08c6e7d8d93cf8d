//! A power cut on a real disk, while programs write files that are recorded. Their work must not look like damage, and no mark may go.

use crate::root::TestRoot;

/// `unplug_during PYTHON` runs that with the files still open, and then loses all that has not reached the disk. There, `data_first(NAME)`
/// sends the bytes of a file to the disk without its size and times, and `all_of(NAME)` sends those too. `cut_during` also reboots.
const ON_A_DISK: &str = r#"mkdir disk m; export WIZEFS_ROOT=$PWD/disk/root; data=$WIZEFS_ROOT/buckets/s/data
    truncate -s 640M image; mkfs.ext4 -q -m0 -b4096 image; mount -o loop,commit=600 image disk
    wizefs create s; wizefs mount s m
    for name in a b c; do noise 100000 $name > m/$name; done; wizefs sync; cp m/a before

    unplug_during() {
        local pid=$(wizefs status --json | sed 's/.*"pid":\([0-9]*\).*/\1/')
        sync -f disk
        python3 -c "import ctypes, fcntl, os, struct
def data_first(name): assert ctypes.CDLL(None).sync_file_range(os.open('$data/' + name, 0), ctypes.c_long(0), ctypes.c_long(0), 7) == 0
def all_of(name): os.fsync(os.open('$data/' + name, 0))
$1
fcntl.ioctl(os.open('disk', 0), 0x8004587D, struct.pack('I', 2)); os.kill($pid, 9)"
        eventually has_ended $pid; umount -l m; eventually umount disk; mount -o loop image disk
    }
    cut_during() {
        unplug_during "$1"
        # After a reboot, the kernel has another id.
        echo another boot > boot; mount --bind boot /proc/sys/kernel/random/boot_id; trap 'umount /proc/sys/kernel/random/boot_id' EXIT
        wizefs mount s m; wizefs sync
    }
    cause() { wizefs log s/$1 -n 1 --json | sed 's/.*"cause":"\([a-z]*\)".*/\1/'; }
"#;

fn on_a_disk(script: &str) {
    let root = or_skip!(TestRoot::with_fuse());
    if !rustix::process::geteuid().is_root() {
        return skipped!("this test mounts a small disk, as root");
    }
    root.with_clock().shell(&format!("{ON_A_DISK}{script}\nwizefs stop"));
}

#[test]
fn an_overwrite_that_reaches_the_disk_without_its_time_is_recovered_as_root() {
    on_a_disk(
        r#"time=$(stat -c %z $data/a)
        cut_during "os.pwrite(os.open('m/a', os.O_RDWR), b'overwritten', 5000); data_first('a')"
        [ "$(stat -c %z $data/a)" = "$time" ]; grep -aq overwritten m/a
        [ $(cause a) = recovered ]; wizefs verify s"#,
    );
}

#[test]
fn an_append_needs_no_intent_on_the_disk_as_root() {
    on_a_disk(
        r#"cut_during "def append(name): os.write(os.open('m/' + name, os.O_WRONLY | os.O_APPEND), b'appended' * 1000)
append('b'); all_of('b'); append('a'); data_first('a'); os.open('m/c', os.O_RDWR)"
        cmp before m/a; grep -aq appended m/b
        [ $(cause a) = mount ]; [ $(cause b) = recovered ]; [ $(cause c) = mount ]; wizefs verify s"#,
    );
}

#[test]
fn an_unplugged_disk_has_the_intents_of_open_files_as_root() {
    on_a_disk(
        r#"unplug_during "import time
logs = [os.open('m/' + name, os.O_WRONLY | os.O_APPEND | os.O_CREAT) for name in ('a', 'new')]
for log in logs * 30: os.write(log, b'appended'); time.sleep(0.05)
all_of('a'); all_of('new')"
        wizefs mount s m; wizefs sync
        grep -aq appended m/a; [ $(cause a) = recovered ]; [ $(cause new) = recovered ]; wizefs verify s"#,
    );
}

#[test]
fn an_append_leaves_a_foreign_file_marked_as_root() {
    on_a_disk(
        r#"wizefs stop; echo theirs >> $data/a; wizefs mount s m
        cut_during "os.write(os.open('m/a', os.O_WRONLY | os.O_APPEND), b'appended'); all_of('a')"
        grep -aq appended m/a; [ $(cause a) = foreign ]"#,
    );
}
