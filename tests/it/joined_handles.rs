//! Handles of different kinds share a file in root's mount. The node must see each write, and none may be undone or reordered.

use crate::root::TestRoot;
use crate::snapshots::{PLAIN, in_bucket};

/// `python CODE` has `requests(NAME)`, the number of the kernel's requests of that kind, and `wizefs(ARGUMENT...)`.
const PYTHON: &str = r#"python() { python3 -c "import json, mmap, os, subprocess
def wizefs(*arguments): return subprocess.run(['$0', *arguments], check=True, stdout=subprocess.PIPE).stdout
def requests(name): return json.loads(wizefs('status', '--json'))['requests']['s'].get(name, 0)
$1"; }
"#;

fn run(mount: &str, script: &str) {
    let root = or_skip!(TestRoot::with_fuse());
    if !rustix::process::geteuid().is_root() {
        return skipped!("only root's mounts are passed through");
    }
    root.shell(&in_bucket((PLAIN.0, mount), &format!("{PYTHON}{script}")));
}

#[test]
fn a_mapping_that_joins_a_writer_and_a_reader_is_seen_as_root() {
    run(
        "",
        r#"python "writer = os.open('m/f', os.O_WRONLY | os.O_CREAT); os.write(writer, b'a' * 8192)
reader = os.open('m/f', os.O_RDONLY)
view = mmap.mmap(os.open('m/f', os.O_RDWR), 0)
before = requests('write'); view[0:1] = b'M'; view.flush(); assert requests('write') == before + 1
os.pwrite(writer, b'W', 1); view[2:3] = b'M'; view.flush()
assert view[:4] == os.pread(reader, 4, 0) == b'MWMa'
at = json.loads(wizefs('sync', 's', '--json'))['snapshots'][0]['at']
view[0:1] = b'x'; view.flush()
assert wizefs('get', 'f', 's', '-', '--at', at)[:4] == b'MWMa'"
        wizefs sync --strict; wizefs verify s"#,
    );
}

#[test]
fn a_reader_follows_a_growing_file_and_a_later_one_needs_no_request_as_root() {
    run(
        "",
        r#"python "writer = open('m/log', 'ab', 0); reader = open('m/log', 'rb', 0)
for number in range(500): line = b'%d' % number * 9; writer.write(line); assert reader.read(5000) == line
writer.close(); reader.close(); wizefs('sync')
before = requests('read'); assert open('m/log', 'rb').read().endswith(line); assert requests('read') == before""#,
    );
}

#[test]
fn a_large_file_is_not_cached_twice_and_a_reader_can_still_join_its_writer_as_root() {
    run(
        "",
        r#"python "import ctypes, time
def cached_mib(fd):
    SYS_CACHESTAT, whole, pages = 451, (ctypes.c_uint64 * 2)(), (ctypes.c_uint64 * 5)()
    assert ctypes.CDLL(None).syscall(SYS_CACHESTAT, fd, whole, pages, 0) == 0
    return pages[0] * mmap.PAGESIZE >> 20
writer = open('m/f', 'wb', 0); parts = [bytes([number]) * (1 << 20) for number in range(32)]
for part in parts: writer.write(part)
assert any(cached_mib(writer.fileno()) <= 2 or time.sleep(0.1) for _ in range(600))
assert open('m/f', 'rb').read() == b''.join(parts)""#,
    );
}

#[test]
fn a_synchronous_write_beside_a_reader_is_an_fsync_as_root() {
    run(
        "--durability strict",
        r#"touch m/a m/b; wizefs sync; exec 7< m/a 8< m/b
        python "os.write(os.open('m/a', os.O_WRONLY | os.O_DSYNC), b'a')
os.pwritev(os.open('m/b', os.O_WRONLY), [b'b'], 0, os.RWF_SYNC)
for name in 'ab': assert json.loads(wizefs('log', 's/' + name, '-n', '1', '--json'))['size'] == 1""#,
    );
}

#[test]
fn a_busy_mapping_undoes_no_write_in_its_page_as_root() {
    run(
        "",
        r#"python "writer = os.open('m/f', os.O_WRONLY | os.O_CREAT); os.write(writer, bytes(4096))
view = mmap.mmap(os.open('m/f', os.O_RDWR), 0)
if not os.fork():
    while not view[1]: view[0] ^= 1
    os._exit(0)
for at in range(2, 4096): os.pwrite(writer, b'w', at)
view[1] = 1; os.wait(); os.fsync(writer)
assert view[2:] == b'w' * 4094""#,
    );
}

#[test]
fn the_parts_of_a_direct_append_keep_their_order_as_root() {
    run(
        "",
        "noise 32M > source; exec 7<> m/f; dd if=source of=m/f bs=8M oflag=append,direct conv=notrunc; cmp source m/f",
    );
}
