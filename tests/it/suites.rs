//! Runs test suites for file systems that others wrote, in the mount: pjdfstest and fsx. `./start.sh campaigns` installs both.
//!
//! `WIZEFS_TEST_FSX` changes the number of fsx operations.

use crate::disk_full::disk;
use crate::root::{PATIENCE, Ran, TestRoot, finish_within};
use crate::seed::seed;
use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;

/// The program of a suite, from the place where `./start.sh campaigns` installs it, or from the path. None, with a message, if it is
/// missing and not required.
pub(crate) fn suite(name: &str) -> Option<PathBuf> {
    let target = Path::new(env!("CARGO_TARGET_TMPDIR")).parent()?;
    let path = std::env::var_os("PATH").unwrap_or_default();
    let mut folders = std::iter::once(target.join("tools/bin")).chain(std::env::split_paths(&path));
    let found = folders.find_map(|folder| Some(folder.join(name)).filter(|path| path.is_file()));
    if found.is_none() {
        let required = std::env::var("WIZEFS_REQUIRE_FUSE").is_ok_and(|value| value == "1");
        assert!(!required, "{name} is required: ./start.sh campaigns installs it");
        skipped!("this test needs {name}, which ./start.sh campaigns installs");
    }
    found
}

/// Run a command to its end, even on a slow machine.
fn run(command: &mut Command, patience: Duration) -> Ran {
    let child = command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    finish_within(patience, child)
}

/// Linux has neither these file flags nor NFSv4 lists. Remounting is off, because other tests use the machine too.
const PJDFSTEST_TOML: &str = r#"
features = { posix_fallocate = {}, rename_ctime = {}, utimensat = {}, utime_now = {} }
settings = { naptime = 0.01, allow_remount = false }
dummy_auth = { entries = [["nobody", "nogroup"], ["daemon", "daemon"]] }
"#;

/// The result of each case in `folder` (`ok`, `skipped` or `FAILED`), and the complete output.
fn pjdfstest(program: &Path, root: &TestRoot, folder: &Path) -> (BTreeMap<String, String>, String) {
    let config = root.outside().join("pjdfstest.toml");
    fs::write(&config, PJDFSTEST_TOML).unwrap();
    let mut command = Command::new(program);
    command.arg("-c").arg(config).arg("-s").arg(root.outside().join("second")).arg("-p").arg(folder);
    let ran = run(command.env("NO_COLOR", "1").env("RUST_BACKTRACE", "0"), PATIENCE * 30);
    let result = |line: &str| {
        let (name, how) = line.rsplit_once(' ')?;
        matches!(how, "ok" | "skipped" | "FAILED").then(|| (name.trim().to_owned(), how.to_owned()))
    };
    let results: BTreeMap<_, _> = ran.stdout.lines().filter_map(result).collect();
    assert!(results.len() > 350, "{ran:#?}");
    (results, ran.stdout)
}

/// The C library knows the maximum number of hard links on a plain ext4, but not in a mount.
pub(crate) const NOT_ASKED: [&str; 1] = ["link::link_count_max"];

#[test]
#[ignore = "long"]
fn campaign_pjdfstest_passes_in_the_mount_what_it_passes_on_the_plain_disk_as_root() {
    passes_as_on_the_plain_disk("", "", &NOT_ASKED);
}

/// A bucket that `create` makes with these options, and `mount` mounts, passes what the plain disk passes, except for `others`.
#[track_caller]
pub(crate) fn passes_as_on_the_plain_disk(create: &str, mount: &str, others: &[&str]) {
    let root = or_skip!(TestRoot::with_fuse());
    let program = or_skip!(suite("pjdfstest"));
    fs::write(root.outside().join("pass"), "correct horse\n").unwrap();
    or_skip!(disk(&root.outside().join("second"), 8));
    for folder in ["", "plain", "mounted"] {
        fs::create_dir_all(root.outside().join(folder)).unwrap();
        fs::set_permissions(root.outside().join(folder), fs::Permissions::from_mode(0o755)).unwrap();
    }
    root.run(&format!("create docs {create}")).expect(0);
    root.run(&format!("mount docs mounted --allow-other {mount}")).expect(0);
    let (plain, _) = pjdfstest(&program, &root, &root.outside().join("plain"));
    let (mounted, said) = pjdfstest(&program, &root, &root.outside().join("mounted"));
    assert_eq!(plain.keys().collect::<Vec<_>>(), mounted.keys().collect::<Vec<_>>());
    let worse = |(name, how): (&String, &String)| {
        let there = &mounted[name];
        let worse = how == "ok" && there != "ok" && !others.contains(&name.as_str());
        worse.then(|| format!("{name}: {there}"))
    };
    let worse: Vec<_> = plain.iter().filter_map(worse).collect();
    assert!(worse.is_empty(), "{worse:#?}\n{said}");
    root.expect_clean("after pjdfstest");
    if create.is_empty() {
        root.expect_log_is_backing("docs");
    } else {
        root.run_long("verify docs").expect(0);
    }
    root.run("unmount docs").expect(0);
}

/// Every operation of fsx.
const FSX_TOML: &str = "
flen = 262144
[opsize]
# No file system allocates 0 bytes, and fsx would take that refusal for a fault.
min = 1
max = 65536
[weights]
close_open = 1
read = 10
write = 10
mapread = 10
mapwrite = 10
invalidate = 1
truncate = 5
fsync = 0.1
fdatasync = 0.1
posix_fallocate = 3
punch_hole = 3
sendfile = 3
posix_fadvise = 1
copy_file_range = 3
";

/// Maximum number of operations of one fsx. It keeps the mapping of every read through one, and each of those slows it down.
const FSX_AT_ONCE: u64 = 20_000;

/// Run fsx on a file, and panic with what it found. From the second run on, the file already exists.
#[track_caller]
pub(crate) fn fsx(program: &Path, root: &TestRoot, file: &Path, operations: u64, seed: u64) {
    let config = root.outside().join("fsx.toml");
    fs::write(&config, FSX_TOML).unwrap();
    for (done, seed) in (0..operations).step_by(FSX_AT_ONCE as usize).zip(seed..) {
        let now = FSX_AT_ONCE.min(operations - done);
        let mut command = Command::new(program);
        command.arg("-f").arg(&config).args(["-N", &now.to_string(), "-S", &seed.to_string()]);
        let patience = PATIENCE * 15 + Duration::from_millis(5 * now);
        run(command.arg("-P").arg(root.outside()).arg(file), patience).expect(0);
    }
}

#[test]
#[ignore = "long"]
fn campaign_fsx_finds_no_difference() {
    let root = or_skip!(TestRoot::with_fuse());
    let program = or_skip!(suite("fsx"));
    let operations = std::env::var("WIZEFS_TEST_FSX").map_or(20_000, |value| value.parse().unwrap());
    root.run("create docs --mount").expect(0);
    fsx(&program, &root, &root.mnt("docs", "file"), operations, seed());
    root.expect_clean("after fsx");
    root.expect_log_is_backing("docs");
    // Run it once more while `sync` reads the contents between its operations.
    std::thread::scope(|scope| {
        let busy = scope.spawn(|| fsx(&program, &root, &root.mnt("docs", "other"), operations / 4, seed() + 1));
        while !busy.is_finished() {
            root.run("sync").expect(0);
        }
    });
    root.expect_clean("after fsx with sync at the same time");
    root.expect_log_is_backing("docs");
    root.run("unmount docs").expect(0);
}
