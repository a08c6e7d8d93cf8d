//! Root's write-only handles bypass the cache of the mount. The node must still see each write, also of the handles that join them.

use crate::root::TestRoot;
use crate::snapshots::{PLAIN, in_bucket};

/// `python CODE` has `requests(NAME)`, the number of the kernel's requests of that kind, and `wizefs(ARGUMENT...)`.
const PYTHON: &str = r#"python() { python3 -c "import json, mmap, os, subprocess
def wizefs(*arguments): return subprocess.run(['$0', *arguments], check=True, stdout=subprocess.PIPE).stdout
def requests(name): return json.loads(wizefs('status', '--json'))['requests']['s'].get(name, 0)
$1"; }
"#;

fn run(mount: &str, script: &str) {
    let Some(root) = TestRoot::with_fuse() else { return };
    if !rustix::process::geteuid().is_root() {
        return eprintln!("SKIPPED, only root's mounts are passed through");
    }
    root.shell(&in_bucket((PLAIN.0, mount), &format!("{PYTHON}{script}")));
}

// docs: SEMANTICS#direct-reads-and-writes
#[test]
fn a_mapping_that_joins_a_writer_and_a_reader_is_seen_as_root() {
    run(
        "",
        r#"python "writer = os.open('m/f', os.O_WRONLY | os.O_CREAT); os.write(writer, b'a' * 8192)
reader = os.open('m/f', os.O_RDONLY)
view = mmap.mmap(os.open('m/f', os.O_RDWR), 0)
before = requests('write'); view[0:1] = b'M'; view.flush(); assert requests('write') == before + 1
os.pwrite(writer, b'W', 1); view[2:3] = b'M'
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

// docs: SEMANTICS#durability
#[test]
fn a_synchronous_write_is_an_fsync_as_root() {
    run(
        "--durability strict",
        r#"python "os.write(os.open('m/a', os.O_WRONLY | os.O_CREAT | os.O_DSYNC), b'a')
os.pwritev(os.open('m/b', os.O_WRONLY | os.O_CREAT), [b'b'], 0, os.RWF_SYNC)
for name in 'ab': assert b'put' in wizefs('log', 's/' + name, '--json')""#,
    );
}
