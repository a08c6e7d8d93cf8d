//! A mount shows the attributes that a file has on the disk, even after changes that the kernel does not notice.

use crate::root::{Ran, TestRoot};
use rustix::fs::inotify::{self, CreateFlags, ReadFlags, WatchFlags};
use rustix::fs::{OFlags, Timespec, Timestamps, UTIME_OMIT};
use std::fs::{self, File, OpenOptions};
use std::io::{Read, Write};
use std::mem::MaybeUninit;
use std::os::unix::fs::{MetadataExt, OpenOptionsExt, PermissionsExt, chown};
use std::path::{Path, PathBuf};
use std::process::Command;

/// A mounted bucket `docs`, for a test that needs root.
fn mounted(options: &str) -> Option<(TestRoot, PathBuf)> {
    created_and_mounted("", options)
}

fn created_and_mounted(create_options: &str, options: &str) -> Option<(TestRoot, PathBuf)> {
    let root = TestRoot::with_fuse()?;
    if !rustix::process::geteuid().is_root() {
        skipped!("this test is for root");
        return None;
    }
    root.run(&format!("create docs {create_options}")).expect(0);
    root.run(&format!("mount docs {options}")).expect(0);
    // Other users must be able to reach the mount.
    for dir in root.mnt("docs", "").ancestors().take_while(|dir| dir.starts_with(root.outside())) {
        fs::set_permissions(dir, fs::Permissions::from_mode(0o755)).unwrap();
    }
    let mount = root.mnt("docs", "");
    Some((root, mount))
}

#[track_caller]
fn python(script: &str, arguments: &[&Path]) {
    let ran = Ran::from(Command::new("python3").args(["-c", script]).args(arguments).output().unwrap());
    assert_eq!(ran.code, 0, "{ran:#?}");
}

/// Run a script as user and group `nobody`, without other groups.
fn nobody(script: &str, path: &Path) -> Ran {
    let mut command = Command::new("setpriv");
    command.args(["--reuid", "65534", "--regid", "65534", "--clear-groups", "sh", "-c", script, "sh"]).arg(path);
    command.output().unwrap().into()
}

/// Writes through mappings of a file in the mount, and compares its attributes with those of the backing file. It asks for all
/// attributes and for only a few, because the kernel caches them separately.
const MAPPED: &str = r#"
import mmap, os, subprocess, sys
here, there = sys.argv[1:]
def expect_same(when):
    whole = [os.stat(path) for path in (here, there)]
    seen = [(s.st_size, s.st_blocks, s.st_mtime_ns, s.st_ctime_ns) for s in whole]
    few = [subprocess.check_output(['stat', '-c', '%Y %y %b', path]) for path in (here, there)]
    assert seen[0] == seen[1] and few[0] == few[1], (when, seen, few)
file = open(here, 'wb+')
file.truncate(1 << 20)
expect_same('made long')
view = mmap.mmap(file.fileno(), 1 << 20)
expect_same('mapped')
view[0:9000] = b'd' * 9000
expect_same('written through the mapping')
file.close()
expect_same('closed')
view[500000:500005] = b'after'
expect_same('written after the close')
view.flush()
view[700000:700005] = b'after'
expect_same('written after an msync')
view.close()
expect_same('ended')
subprocess.check_call([os.environ['WIZEFS'], 'sync'])
expect_same('recorded')
os.link(here, here + '-link')
expect_same('at rest, and kept by the kernel')
file = open(here + '-link', 'rb+')
view = mmap.mmap(file.fileno(), 0)
view[800000:800005] = b'again'
expect_same('written by another name')
"#;

#[test]
fn a_file_that_is_written_through_a_mapping_is_shown_as_the_disk_has_it_as_root() {
    let (root, mount) = or_skip!(created_and_mounted("--versions off", ""));
    let mut command = root.command(&["status"]);
    let wizefs = command.get_program().to_owned();
    drop(command.output());
    let ran = Command::new("python3")
        .args(["-c", MAPPED])
        .args([mount.join("film"), root.path("buckets/docs/data/film")])
        .env("WIZEFS", wizefs)
        .env("WIZEFS_ROOT", root.path(""))
        .output();
    let ran = Ran::from(ran.unwrap());
    assert_eq!(ran.code, 0, "{ran:#?}");
    root.expect_clean("mapped");
    root.run("unmount docs").expect(0);
}

#[test]
fn an_append_goes_behind_what_another_program_appended_outside() {
    let root = or_skip!(TestRoot::with_fuse());
    let folder = root.outside().join("work");
    fs::create_dir(&folder).unwrap();
    fs::write(folder.join("log"), "start\n").unwrap();
    root.run("create docs --from work").expect(0);
    root.run("mount docs root/mnt/docs").expect(0);
    let append = |path: &Path, flags: OFlags| {
        OpenOptions::new().append(true).custom_flags(flags.bits() as i32).open(path).unwrap()
    };
    // If it can, the kernel writes through the first descriptor itself. With O_DIRECT, the node writes.
    let [mut past, mut through] =
        [OFlags::empty(), OFlags::DIRECT].map(|flags| append(&root.mnt("docs", "log"), flags));
    let mut there = append(&folder.join("log"), OFlags::empty());
    let mut expected = "start\n".to_owned();
    for round in 0..3 {
        for (number, file) in [&mut there, &mut past, &mut through].into_iter().enumerate() {
            let line = format!("{number} in round {round}{}\n", "!".repeat(round * 3000));
            file.write_all(line.as_bytes()).unwrap();
            expected.push_str(&line);
        }
    }
    assert!(fs::read_to_string(folder.join("log")).unwrap() == expected);
    assert!(fs::read_to_string(root.mnt("docs", "log")).unwrap() == expected);
    drop((past, through, there));
    root.run("sync").expect(0);
    root.run("unmount docs").expect(0);
}

#[test]
fn set_id_bits_go_and_stay_as_on_the_plain_disk_as_root() {
    let (root, mount) = or_skip!(mounted("--allow-other"));
    let plain = root.outside().join("plain");
    // Owner, group and mode. The group can execute the file or not, and `nobody` is in it or not.
    let files = [(65534, 0, 0o4777), (65534, 0, 0o2766), (65534, 0, 0o6766), (65534, 65534, 0o2766), (0, 0, 0o6777)];
    let scripts = ["echo y >>\"$1\"", "echo y >\"$1\"", "truncate -s 1 \"$1\"", "echo y 1<>\"$1\"", "chmod g+w \"$1\""];
    for (uid, gid, mode) in files {
        for script in scripts {
            for by_root in [false, true] {
                let modes = [&plain, &mount.join("tool")].map(|path| {
                    fs::write(path, "program").unwrap();
                    chown(path, Some(uid), Some(gid)).unwrap();
                    fs::set_permissions(path, fs::Permissions::from_mode(mode)).unwrap();
                    assert_eq!(fs::metadata(path).unwrap().mode() & 0o7777, mode);
                    if by_root {
                        drop(Command::new("sh").args(["-c", script, "sh"]).arg(path).output().unwrap());
                    } else {
                        drop(nobody(script, path));
                    }
                    fs::metadata(path).unwrap().mode() & 0o7777
                });
                let [there, here] = modes;
                let what = format!("{uid}:{gid} {mode:o}, {script}, by root: {by_root}: {there:o}, {here:o}");
                assert_eq!(there, here, "{what}");
                let beneath = fs::metadata(root.path("buckets/docs/data/tool")).unwrap().mode() & 0o7777;
                assert_eq!(here, beneath, "{what}");
            }
        }
    }
    root.expect_clean("written by others");
    root.run("unmount docs").expect(0);
}

#[test]
fn a_list_that_changes_the_permission_bits_shows_them_as_root() {
    let (root, mount) = or_skip!(mounted(""));
    let path = mount.join("file");
    fs::write(&path, "content").unwrap();
    fs::set_permissions(&path, fs::Permissions::from_mode(0o644)).unwrap();
    for (list, mode) in [("u:daemon:rwx", 0o674), ("m::r", 0o644), ("u:daemon:rw,g::rw", 0o664)] {
        if !Command::new("setfacl").args(["-m", list]).arg(&path).status().is_ok_and(|status| status.success()) {
            return skipped!("the disk keeps no lists, or there is no setfacl");
        }
        assert_eq!(fs::metadata(&path).unwrap().mode() & 0o777, mode, "{list}");
    }
    root.run("unmount docs").expect(0);
}

#[test]
fn extended_attributes_of_a_symbolic_link_are_listed_as_root() {
    let (root, mount) = or_skip!(mounted(""));
    python(
        "import os, sys\n\
         link = sys.argv[1]; os.symlink('nowhere', link); assert os.listxattr(link, follow_symlinks=False) == []\n\
         os.setxattr(link, 'trusted.a', b'x', follow_symlinks=False)\n\
         assert os.listxattr(link, follow_symlinks=False) == ['trusted.a']\n\
         os.removexattr(link, 'trusted.a', follow_symlinks=False)\n\
         assert os.listxattr(link, follow_symlinks=False) == []\n",
        &[&mount.join("link")],
    );
    root.run("unmount docs").expect(0);
}

#[test]
fn a_new_file_has_the_capabilities_that_it_was_given_until_it_is_written_as_root() {
    let (root, mount) = or_skip!(mounted(""));
    python(
        "import os, struct, sys\n\
         file = os.open(sys.argv[1], os.O_WRONLY | os.O_CREAT | os.O_EXCL)\n\
         def names(): return [name for name in os.listxattr(file) if name == 'security.capability']\n\
         def check(there):\n\
         \x20   assert len(names()) == there\n\
         \x20   try: assert len(os.getxattr(file, 'security.capability')) == 20 and there\n\
         \x20   except OSError: assert not there\n\
         check(False); os.write(file, b'a'); check(False)\n\
         os.setxattr(file, 'security.capability', struct.pack('<5I', 0x02000001, 1 << 10, 0, 0, 0))\n\
         check(True); os.write(file, b'b'); check(False)\n",
        &[&mount.join("program")],
    );
    root.run("unmount docs").expect(0);
}

#[test]
fn reading_does_not_change_access_times_as_root() {
    let (root, mount) = or_skip!(mounted(""));
    fs::create_dir(mount.join("folder")).unwrap();
    fs::write(mount.join("folder/file"), "content").unwrap();
    root.run("sync").expect(0);
    let places = [mount.join("folder"), mount.join("folder/file")];
    for path in &places {
        let long_ago = Timespec { tv_sec: 1_000_000_000, tv_nsec: 0 };
        let times =
            Timestamps { last_access: long_ago, last_modification: Timespec { tv_sec: 0, tv_nsec: UTIME_OMIT } };
        rustix::fs::utimensat(rustix::fs::CWD, path, &times, rustix::fs::AtFlags::empty()).unwrap();
    }
    assert_eq!(fs::read_dir(&places[0]).unwrap().count(), 1);
    let mut text = String::new();
    let mut file = OpenOptions::new().read(true).write(true).open(&places[1]).unwrap();
    file.read_to_string(&mut text).unwrap();
    drop(file);
    root.run("verify docs").expect(0);
    for path in places {
        let beneath = root.path("buckets/docs/data").join(path.strip_prefix(&mount).unwrap());
        let found = [&path, &beneath].map(|path| fs::metadata(path).unwrap().atime());
        assert_eq!(found, [1_000_000_000; 2], "{}", path.display());
    }
    root.run("unmount docs").expect(0);
}

#[test]
fn the_birth_of_a_file_is_shown_as_root() {
    let (root, mount) = or_skip!(mounted(""));
    fs::write(mount.join("file"), "content").unwrap();
    let birth = |path: PathBuf| fs::metadata(path).unwrap().created().ok();
    assert_eq!(birth(mount.join("file")), birth(root.path("buckets/docs/data/file")));
    root.run("unmount docs").expect(0);
}

/// Takes a file handle, as an NFS server does, or opens a file with one.
const HANDLE: &str = r#"
import ctypes, os, sys
libc = ctypes.CDLL(None, use_errno=True)
what, path, store = sys.argv[1:]
class Handle(ctypes.Structure): _fields_ = [('length', ctypes.c_uint), ('kind', ctypes.c_int), ('bytes', ctypes.c_ubyte * 128)]
if what == 'take':
    handle = Handle(); handle.length = 128
    done = libc.name_to_handle_at(-100, path.encode(), ctypes.byref(handle), ctypes.byref(ctypes.c_int()), 0)
    assert done == 0, os.strerror(ctypes.get_errno())
    open(store, 'wb').write(bytes(handle))
else:
    handle = Handle.from_buffer_copy(open(store, 'rb').read())
    fd = libc.open_by_handle_at(os.open(path, os.O_RDONLY), ctypes.byref(handle), os.O_RDONLY)
    assert fd >= 0, os.strerror(ctypes.get_errno())
    print(os.read(fd, 100).decode() if what == 'read' else ' '.join(os.listdir(fd)))
"#;

#[test]
fn a_file_handle_opens_its_file_after_a_remount_as_root() {
    let (root, mount) = or_skip!(mounted(""));
    fs::create_dir_all(mount.join("a/b")).unwrap();
    fs::write(mount.join("a/b/file"), "content").unwrap();
    root.run("sync").expect(0);
    let handle = |what: &str, path: &Path, store: &str| {
        let mut command = Command::new("python3");
        let ran = command.args(["-c", HANDLE, what]).arg(path).arg(root.outside().join(store)).output();
        Ran::from(ran.unwrap())
    };
    handle("take", &mount.join("a/b/file"), "file").expect(0);
    handle("take", &mount.join("a/b"), "folder").expect(0);
    for _ in 0..2 {
        root.run("unmount docs").expect(0);
        root.run("mount docs").expect(0);
        assert_eq!(handle("read", &mount, "file").expect(0).stdout, "content\n");
        assert_eq!(handle("list", &mount, "folder").expect(0).stdout, "file\n");
        fs::rename(mount.join("a"), mount.join("moved")).unwrap();
        fs::rename(mount.join("moved"), mount.join("a")).unwrap();
    }
    fs::remove_file(mount.join("a/b/file")).unwrap();
    root.run("unmount docs").expect(0);
    root.run("mount docs").expect(0);
    assert!(handle("read", &mount, "file").stderr.contains("Stale"));
    root.run("unmount docs").expect(0);
}

#[test]
fn who_has_a_file_from_another_user_closes_it_without_an_error_as_root() {
    let (root, mount) = or_skip!(mounted("--durability close"));
    let file = File::create(mount.join("file")).unwrap();
    let mut command = Command::new("setpriv");
    command.args(["--reuid", "65534", "--regid", "65534", "--clear-groups", "date"]).stdout(file);
    let ran = Ran::from(command.output().unwrap());
    drop(command);
    assert_eq!((ran.code, ran.stderr.as_str()), (0, ""));
    assert!(!fs::read(mount.join("file")).unwrap().is_empty());
    root.run("unmount docs").expect(0);
}

#[test]
fn programs_that_watch_a_folder_notice_a_put_as_root() {
    let (root, mount) = or_skip!(mounted(""));
    fs::write(root.outside().join("file"), "content").unwrap();
    fs::create_dir(mount.join("folder")).unwrap();
    let watches = inotify::init(CreateFlags::CLOEXEC | CreateFlags::NONBLOCK).unwrap();
    let wanted = WatchFlags::CREATE | WatchFlags::CLOSE_WRITE | WatchFlags::DELETE;
    inotify::add_watch(&watches, mount.join("folder"), wanted).unwrap();
    let expect = |name: &str, kind: ReadFlags| {
        root.wait_for(&format!("{kind:?} of {name}"), || {
            let mut buffer = [MaybeUninit::uninit(); 4096];
            let mut reader = inotify::Reader::new(&watches, &mut buffer);
            let mut matches = || {
                let event = reader.next().ok()?;
                let named = event.file_name().is_some_and(|found| found.to_bytes() == name.as_bytes());
                Some(named && event.events().contains(kind))
            };
            std::iter::from_fn(&mut matches).any(|found| found)
        });
    };
    root.run("put file docs/folder/new").expect(0);
    expect("new", ReadFlags::CLOSE_WRITE);
    root.run("put file docs/folder/sub/deep").expect(0);
    expect("sub", ReadFlags::CREATE);
    root.run("remove folder/new docs").expect(0);
    expect("new", ReadFlags::DELETE);
    // Only the put itself is recorded, and the mount can be unmounted at once.
    let log = root.run("log docs --json").expect(0).json_lines();
    let paths: Vec<_> = log.iter().rev().filter_map(|line| line["path"].as_str()).collect();
    assert_eq!(paths, ["folder", "folder/new", "folder/sub/deep", "folder/new"]);
    root.expect_clean("after the events");
    root.run("put file docs/folder/last").expect(0);
    root.run("unmount docs").expect(0);
}
