//! The kernel reads and writes files of a mount itself, and the changes are still recorded.

use crate::root::TestRoot;
use rustix::fs::{FallocateFlags, OFlags, fallocate};
use rustix::process::Signal;
use std::fs::{self, File, OpenOptions};
use std::io::{Read, Seek, SeekFrom, Write};
use std::os::fd::AsRawFd;
use std::os::unix::fs::{FileExt, MetadataExt, OpenOptionsExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::process::Command;

/// A mounted bucket `docs`, for a test that needs the privilege to register backing files.
fn mounted(options: &str) -> Option<(TestRoot, PathBuf)> {
    let root = TestRoot::with_fuse()?;
    if !rustix::process::geteuid().is_root() {
        skipped!("only root's mounts are passed through");
        return None;
    }
    root.run("create docs --versions off").expect(0);
    root.run(&format!("mount docs {options}")).expect(0);
    let mount = root.mnt("docs", "");
    Some((root, mount))
}

fn hash(content: &[u8]) -> serde_json::Value {
    blake3::hash(content).to_hex().to_string().into()
}

/// The last line of the log for a path.
#[track_caller]
fn recorded(root: &TestRoot, path: &str) -> serde_json::Value {
    root.run(&format!("log docs/{path} -n 1 --json")).expect(0).json_lines().remove(0)
}

#[test]
fn an_open_file_is_read_and_written_while_the_node_stands_still_as_root() {
    let (root, mount) = or_skip!(mounted(""));
    let path = mount.join("file");
    let mut file = OpenOptions::new().read(true).write(true).create_new(true).open(&path).unwrap();
    // Before the first write, the kernel asks once whether the file has capabilities that it would lose.
    file.write_all(b"first").unwrap();
    let content: Vec<u8> = (0..3_000_000).map(|i| (i / 7) as u8).collect();
    root.signal(Signal::STOP);
    let (mut same, wanted) = (file.try_clone().unwrap(), content.clone());
    let (done, result) = std::sync::mpsc::channel();
    let at_work = std::thread::spawn(move || {
        same.seek(SeekFrom::Start(0)).unwrap();
        same.write_all(&wanted).unwrap();
        let mut read = vec![0; wanted.len()];
        same.read_exact_at(&mut read, 0).unwrap();
        done.send(read == wanted).unwrap();
    });
    let is_same = result.recv_timeout(crate::root::PATIENCE);
    root.signal(Signal::CONT);
    assert!(is_same.expect("reading or writing asked the node"));
    at_work.join().unwrap();
    assert_eq!(file.metadata().unwrap().len(), content.len() as u64);
    drop(file);
    root.expect_clean("written past the node");
    assert_eq!(recorded(&root, "file")["blake3"], hash(&content));
}

#[test]
fn one_file_is_opened_in_every_way_at_once_as_root() {
    let (root, mount) = or_skip!(mounted(""));
    let path = mount.join("file");
    fs::write(&path, [1; 8192]).unwrap();
    fs::hard_link(&path, mount.join("link")).unwrap();
    let open = |path: &Path, flags: OFlags| {
        let mut options = OpenOptions::new();
        let writes = flags.intersects(OFlags::WRONLY | OFlags::RDWR);
        options.read(!flags.contains(OFlags::WRONLY)).write(writes);
        let special = flags - OFlags::WRONLY - OFlags::RDWR;
        options.custom_flags(special.bits() as i32).open(path).unwrap()
    };
    let mut held = Vec::new();
    let ways = [
        OFlags::RDONLY,
        OFlags::RDWR,
        OFlags::WRONLY | OFlags::APPEND,
        OFlags::RDWR | OFlags::DIRECT,
        OFlags::RDONLY | OFlags::NOATIME,
        OFlags::WRONLY | OFlags::DSYNC,
    ];
    for (number, flags) in ways.into_iter().enumerate() {
        let name = if number % 2 == 0 { &path } else { &mount.join("link") };
        held.push((flags, open(name, flags)));
    }
    fs::rename(&path, mount.join("moved")).unwrap();
    held.push((OFlags::RDWR, open(&mount.join("moved"), OFlags::RDWR)));
    held.push((OFlags::RDWR | OFlags::TRUNC, open(&mount.join("link"), OFlags::RDWR | OFlags::TRUNC)));
    for (at, (flags, file)) in held.iter().enumerate() {
        if flags.intersects(OFlags::WRONLY | OFlags::RDWR) && !flags.contains(OFlags::DIRECT) {
            file.write_all_at(b"written", at as u64 * 100).unwrap_or_else(|e| panic!("{flags:?}: {e}"));
        }
        if !flags.contains(OFlags::WRONLY) && !flags.contains(OFlags::DIRECT) {
            file.read_at(&mut [0; 100], 0).unwrap_or_else(|e| panic!("{flags:?}: {e}"));
        }
        file.sync_all().unwrap_or_else(|e| panic!("{flags:?}: {e}"));
    }
    let last = &held.last().unwrap().1;
    fallocate(last, FallocateFlags::PUNCH_HOLE | FallocateFlags::KEEP_SIZE, 0, 100).unwrap();
    fs::remove_file(mount.join("link")).unwrap();
    // Open a file without a name once more, through its descriptor.
    fs::remove_file(mount.join("moved")).unwrap();
    let nameless = format!("/proc/self/fd/{}", last.as_raw_fd());
    let mut text = Vec::new();
    File::open(nameless).unwrap().read_to_end(&mut text).unwrap();
    assert_eq!(text.len() as u64, last.metadata().unwrap().len());
    drop(held);
    root.expect_clean("closed");
    assert_eq!(fs::read_dir(&mount).unwrap().count(), 0);
}

#[test]
#[ignore = "long"]
fn campaign_what_a_sync_right_after_close_finds_is_not_open_as_root() {
    let (root, mount) = or_skip!(mounted(""));
    for round in 0..100 {
        fs::write(mount.join("file"), format!("{round}")).unwrap();
        let synced = root.run("sync --json").expect(0).json();
        assert_eq!(synced["open_writers"], serde_json::json!([]), "round {round}");
        assert_eq!(recorded(&root, "file")["blake3"], hash(format!("{round}").as_bytes()));
    }
    // An open file is reported as open, but `sync` does not wait for it.
    let open = File::create(mount.join("open")).unwrap();
    let synced = root.run("sync --json").expect(0).json();
    assert_eq!(synced["open_writers"], serde_json::json!(["docs/open"]));
    drop(open);
    root.expect_clean("closed");
}

#[test]
fn a_duplicate_that_writes_after_a_recorded_close_is_recorded_too_as_root() {
    let (root, mount) = or_skip!(mounted("--durability close"));
    let mut file = File::create(mount.join("file")).unwrap();
    let mut duplicate = file.try_clone().unwrap();
    file.write_all(b"first").unwrap();
    drop(file);
    duplicate.write_all(b" and second").unwrap();
    drop(duplicate);
    root.expect_clean("closed");
    assert_eq!(recorded(&root, "file")["blake3"], hash(b"first and second"));
    // At this durability, the close alone is enough, whatever the writer's state.
    fs::write(mount.join("closed"), b"x").unwrap();
    assert_eq!(recorded(&root, "closed")["blake3"], hash(b"x"));
}

#[test]
fn a_writer_that_outlives_the_node_is_waited_for_and_recorded_as_root() {
    let (root, mount) = or_skip!(mounted(""));
    fs::write(mount.join("other"), b"x").unwrap();
    let file = File::create(mount.join("file")).unwrap();
    file.write_all_at(b"before", 0).unwrap();
    root.kill_node();
    // The kernel still has the backing file, so the program does not notice.
    file.write_all_at(b" and after", 6).unwrap();
    let again = root.run("mount docs --json").expect(0).json();
    assert_eq!(again["cleared_stale"], true);
    let synced = root.run("sync --json").expect(0).json();
    assert_eq!(synced["open_writers"], serde_json::json!(["docs/file"]));
    file.write_all_at(b" the mount", 16).unwrap();
    drop(file);
    root.wait_for("the content of a closed file", || {
        recorded(&root, "file")["blake3"] == hash(b"before and after the mount")
    });
    assert_eq!(recorded(&root, "file")["cause"], "recovered");
    root.expect_clean("recovered");
}

#[test]
fn what_comes_by_other_ways_is_seen_in_the_mount_at_once_as_root() {
    let (root, mount) = or_skip!(mounted(""));
    let (file, dir) = (root.outside().join("file"), mount.join("dir"));
    for round in 0..20 {
        assert!(!dir.join("file").exists());
        assert!(fs::read_dir(&mount).unwrap().next().is_none());
        fs::write(&file, "x".repeat(round + 1)).unwrap();
        root.run("put file docs/dir/file").expect(0);
        assert_eq!(fs::read_dir(&dir).unwrap().count(), 1);
        assert_eq!(fs::metadata(dir.join("file")).unwrap().len(), round as u64 + 1);
        fs::write(&file, "y".repeat(round + 5)).unwrap();
        root.run("put file docs/dir/file").expect(0);
        assert_eq!(fs::read_to_string(dir.join("file")).unwrap(), "y".repeat(round + 5));
        fs::hard_link(dir.join("file"), dir.join("link")).unwrap();
        assert_eq!(fs::metadata(dir.join("link")).unwrap().nlink(), 2);
        root.run("remove dir/file docs").expect(0);
        assert!(!dir.join("file").exists());
        assert_eq!(fs::metadata(dir.join("link")).unwrap().nlink(), 1);
        fs::remove_file(dir.join("link")).unwrap();
        // This also works for a name that no program in the mount has asked for, in a folder that was listed.
        assert_eq!(fs::read_dir(&dir).unwrap().count(), 0);
        root.run(&format!("put file docs/dir/new-{round}")).expect(0);
        assert_eq!(fs::read_dir(&dir).unwrap().count(), 1);
        root.run(&format!("remove dir/new-{round} docs")).expect(0);
        assert_eq!(fs::read_dir(&dir).unwrap().count(), 0);
        fs::remove_dir(&dir).unwrap();
    }
}

#[test]
fn times_of_a_file_written_through_a_mapping_are_true_once_it_is_recorded_as_root() {
    let (root, mount) = or_skip!(mounted(""));
    let path = mount.join("mapped");
    fs::write(&path, [0; 4096]).unwrap();
    root.run("sync").expect(0);
    let before = fs::metadata(&path).unwrap();
    let script = "import mmap, os, sys\n\
        fd = os.open(sys.argv[1], os.O_RDWR)\n\
        view = mmap.mmap(fd, 4096)\n\
        os.close(fd)\n\
        os.stat(sys.argv[1])\n\
        view[0:5] = b'later'\n";
    let ran = Command::new("python3").args(["-c", script]).arg(&path).status().unwrap();
    assert!(ran.success());
    root.run("sync").expect(0);
    let backing = fs::metadata(root.path("buckets/docs/data/mapped")).unwrap();
    let after = fs::metadata(&path).unwrap();
    assert_eq!((after.mtime(), after.mtime_nsec()), (backing.mtime(), backing.mtime_nsec()));
    assert_ne!((after.mtime(), after.mtime_nsec()), (before.mtime(), before.mtime_nsec()));
    root.expect_clean("mapped");
}

#[test]
fn a_writer_without_privilege_takes_the_set_id_bits_away_as_root() {
    let (root, mount) = or_skip!(mounted("--allow-other"));
    let path = mount.join("tool");
    // The other user must be able to reach the mount.
    for dir in mount.ancestors().take_while(|dir| dir.starts_with(root.outside())) {
        fs::set_permissions(dir, fs::Permissions::from_mode(0o755)).unwrap();
    }
    for script in ["printf changed 1<>\"$1\"", "printf x >\"$1\"", "truncate -s 3 \"$1\"", "fallocate -l 99999 \"$1\""]
    {
        fs::write(&path, b"program").unwrap();
        fs::set_permissions(&path, fs::Permissions::from_mode(0o6777)).unwrap();
        assert_eq!(fs::metadata(&path).unwrap().mode() & 0o7777, 0o6777);
        let mut other = Command::new("setpriv");
        other.args(["--reuid", "65534", "--regid", "65534", "--clear-groups", "sh", "-c", script, "sh"]).arg(&path);
        assert!(other.status().unwrap().success(), "{script}");
        assert_eq!(fs::metadata(&path).unwrap().mode() & 0o7777, 0o777, "{script}");
    }
    root.expect_clean("changed by another user");
}

#[test]
fn set_id_bits_that_a_writer_took_away_are_not_shown_once_it_is_recorded_as_root() {
    let (root, _) = or_skip!(mounted(""));
    // Where other programs may change permission bits, every write removes these bits, even by root.
    let folder = root.outside().join("work");
    fs::create_dir(&folder).unwrap();
    fs::write(folder.join("tool"), b"program").unwrap();
    fs::set_permissions(folder.join("tool"), fs::Permissions::from_mode(0o6755)).unwrap();
    root.run("create shared --from work --mount --versions off").expect(0);
    let path = root.mnt("shared", "tool");
    assert_eq!(fs::metadata(&path).unwrap().mode() & 0o7777, 0o6755);
    OpenOptions::new().append(true).open(&path).unwrap().write_all(b" changed").unwrap();
    assert_eq!(fs::metadata(&path).unwrap().mode() & 0o7777, 0o755);
    root.run("sync").expect(0);
    assert_eq!(fs::metadata(&path).unwrap().mode() & 0o7777, 0o755);
    let told = root.run("log shared/tool -n 1 --json").expect(0).json_lines().remove(0);
    assert_eq!(told["mode"], 0o755);
    root.run("unmount shared").expect(0);
}

#[test]
fn who_opened_past_the_cache_may_go_on_through_it_as_root() {
    let (root, mount) = or_skip!(mounted(""));
    // The length is not a multiple of the block size. dd(1) writes the rest after an fcntl(2) that the backing does not notice.
    let content: Vec<u8> = (0..300_001).map(|i| (i / 7) as u8).collect();
    fs::write(root.outside().join("from"), &content).unwrap();
    let dd = |options: &str| {
        let mut dd = Command::new("dd");
        dd.arg(format!("if={}", root.outside().join("from").display()))
            .arg(format!("of={}", mount.join("to").display()));
        let done = dd.args(["oflag=direct", "bs=64k"]).args(options.split_whitespace()).output().unwrap();
        assert!(done.status.success(), "{}", String::from_utf8_lossy(&done.stderr));
    };
    dd("");
    assert_eq!(fs::read(mount.join("to")).unwrap(), content);
    root.run("sync").expect(0);
    assert_eq!(recorded(&root, "to")["blake3"], hash(&content));
    // Do the same while another program has the file open, and reads and writes it without the node.
    let mut other = OpenOptions::new().read(true).write(true).open(mount.join("to")).unwrap();
    other.write_all(b"other").unwrap();
    dd("conv=notrunc");
    other.write_all(b"again").unwrap();
    let mut seen = [0; 12];
    other.read_exact_at(&mut seen, 0).unwrap();
    assert_eq!((&seen[..5], &seen[5..10]), (&content[..5], &b"again"[..]));
    drop(other);
    root.expect_clean("written past the cache");
}
