//! A root folder for one test, the commands that run in it, and the clean-up.

use crate::failing_disk::library;
use crate::places::wizefs_bin;
use crate::seed::seed;
use crate::wait::wait_until;
use rustix::process::{Pid, Signal, kill_process};
use std::ffi::OsStr;
use std::fs;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::PermissionsExt;
use std::os::unix::process::ExitStatusExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};
use std::time::Duration;
use tempfile::TempDir;

/// The longest that anything in a test may take.
pub(crate) const PATIENCE: Duration = Duration::from_secs(20);
/// With the default, a processor without SHA instructions spends a tenth of the test run on mining.
pub(crate) const STAMP_BITS: u8 = 8;
/// How many lines of each `node.log` a failed test prints.
const LOG_LINES: usize = 30;

/// A temporary folder with `root/` for wizefs in it. Its drop kills the node and removes the mounts of this root.
pub(crate) struct TestRoot {
    dir: TempDir,
    /// The library that moves the clock of its programs.
    clock: Option<PathBuf>,
}

/// How a command ended.
#[derive(Debug)]
pub(crate) struct Ran {
    /// Exit code, 128 + n for signal n.
    pub(crate) code: i32,
    pub(crate) stdout: String,
    pub(crate) stderr: String,
}

impl Ran {
    /// Check the exit code. The message of a failure shows everything.
    #[track_caller]
    pub(crate) fn expect(self, code: i32) -> Ran {
        assert_eq!(self.code, code, "{self:#?}");
        self
    }

    /// The only JSON document on stdout.
    #[track_caller]
    pub(crate) fn json(&self) -> serde_json::Value {
        serde_json::from_str(&self.stdout).unwrap_or_else(|e| panic!("{e}: {self:#?}"))
    }

    /// The JSON lines on stdout.
    #[track_caller]
    pub(crate) fn json_lines(&self) -> Vec<serde_json::Value> {
        self.stdout.lines().map(|line| serde_json::from_str(line).expect(line)).collect()
    }

    /// The failure reported by `--json` on stderr: its exit code and kind.
    #[track_caller]
    pub(crate) fn error(&self) -> (i64, String) {
        let line = self.stderr.lines().last().unwrap_or_default();
        let json: serde_json::Value = serde_json::from_str(line).unwrap_or_else(|e| panic!("{e}: {self:#?}"));
        let error = &json["error"];
        assert!(error["message"].is_string(), "{self:#?}");
        (error["exit"].as_i64().unwrap(), error["kind"].as_str().unwrap().to_owned())
    }
}

impl From<Output> for Ran {
    fn from(output: Output) -> Ran {
        let code = output.status.code().or_else(|| Some(128 + output.status.signal()?)).unwrap();
        let text = |bytes| String::from_utf8(bytes).unwrap();
        Ran { code, stdout: text(output.stdout), stderr: text(output.stderr) }
    }
}

impl TestRoot {
    pub(crate) fn new() -> TestRoot {
        TestRoot { dir: tempfile::Builder::new().prefix("wizefs-it-").tempdir().unwrap(), clock: None }
    }

    /// Give the commands and scripts from now on a clock that the test can advance. See `clock.rs`.
    pub(crate) fn with_clock(mut self) -> TestRoot {
        fs::write(self.outside().join("clock"), "").unwrap();
        self.clock = Some(library(&self, "wrong_clock.c"));
        self
    }

    /// As [`TestRoot::new`], for a test that mounts. `None`, with a message, if there is no /dev/fuse.
    pub(crate) fn with_fuse() -> Option<TestRoot> {
        let device = fs::OpenOptions::new().read(true).write(true).open("/dev/fuse");
        if let Err(e) = device {
            assert_ne!(std::env::var("WIZEFS_REQUIRE_FUSE").as_deref(), Ok("1"), "/dev/fuse is required: {e}");
            skipped!("this test needs /dev/fuse: {e}");
            return None;
        }
        let root = TestRoot::new();
        if !rustix::process::geteuid().is_root() {
            // As a home folder is. Otherwise the mount of an adopted folder would take away the access of other accounts.
            fs::set_permissions(root.outside(), fs::Permissions::from_mode(0o700)).unwrap();
        }
        Some(root)
    }

    /// The folder around the root, for files of the test.
    pub(crate) fn outside(&self) -> &Path {
        self.dir.path()
    }

    /// A path in the root folder.
    pub(crate) fn path(&self, below: impl AsRef<Path>) -> PathBuf {
        self.dir.path().join("root").join(below)
    }

    /// A path in a bucket that is mounted at its default place.
    pub(crate) fn mnt(&self, bucket: &str, below: &str) -> PathBuf {
        self.path("mnt").join(bucket).join(below)
    }

    /// A wizefs command with these arguments, in this root, without ports.
    pub(crate) fn command(&self, args: &[impl AsRef<OsStr>]) -> Command {
        let mut command = Command::new(wizefs_bin());
        for (name, _) in std::env::vars_os().filter(|(name, _)| name.as_encoded_bytes().starts_with(b"WIZEFS_")) {
            command.env_remove(name);
        }
        if let Some(library) = &self.clock {
            command.env("LD_PRELOAD", library).env("CLOCK_FILE", self.outside().join("clock"));
        }
        command
            .args(args)
            .current_dir(self.outside())
            .env("HOME", self.outside())
            .env("LC_ALL", "C.UTF-8")
            .env("WIZEFS_ROOT", self.path(""))
            .env("WIZEFS_LISTEN", "off")
            .env("WIZEFS_GRPC_LISTEN", "off")
            .env("WIZEFS_STAMP_BITS", STAMP_BITS.to_string())
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped());
        command
    }

    /// Run a command line to its end.
    #[track_caller]
    pub(crate) fn run(&self, line: &str) -> Ran {
        self.run_args(&line.split_whitespace().collect::<Vec<_>>())
    }

    /// As [`TestRoot::run`], for arguments with spaces.
    #[track_caller]
    pub(crate) fn run_args(&self, args: &[impl AsRef<OsStr>]) -> Ran {
        finish(self.command(args).spawn().unwrap())
    }

    /// Run a command line that may take minutes on a busy machine.
    #[track_caller]
    pub(crate) fn run_long(&self, line: &str) -> Ran {
        finish_within(PATIENCE * 15, self.start(line))
    }

    /// Run a script of bash that must succeed. It can use the functions of `functions.sh`.
    #[track_caller]
    pub(crate) fn shell(&self, script: &str) -> Ran {
        self.try_shell(1, script).expect(0)
    }

    /// As [`TestRoot::shell`], for a script that may fail, and repeats its work this often.
    #[track_caller]
    pub(crate) fn try_shell(&self, rounds: u32, script: &str) -> Ran {
        let program = self.command(&[""]);
        let mut shell = Command::new("bash");
        let script = format!("{}noise_seed={}; umask 022; set -x\n{script}", include_str!("functions.sh"), seed());
        shell.args(["-euo", "pipefail", "-c", &script]).arg(program.get_program()).current_dir(self.outside());
        for (name, value) in program.get_envs() {
            match value {
                Some(value) => shell.env(name, value),
                None => shell.env_remove(name),
            };
        }
        let child = shell.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
        let ran = finish_within(PATIENCE * 15 * rounds, child);
        for line in ran.stderr.lines() {
            if let Some(reason) = line.strip_prefix("SKIPPED ") {
                skipped!("{reason}");
            } else if let Some(tool) = line.strip_prefix("MISSING ") {
                eprintln!("this test needs the program {tool}; ./start.sh test --all installs the tools of the tests");
            }
        }
        ran
    }

    /// Start a command line that continues to run.
    pub(crate) fn start(&self, line: &str) -> Child {
        self.command(&line.split_whitespace().collect::<Vec<_>>()).spawn().unwrap()
    }

    /// The process that last took the root's lock.
    pub(crate) fn node(&self) -> Option<Pid> {
        let text = fs::read_to_string(self.path("node.lock")).ok()?;
        Pid::from_raw(text.trim().parse().ok()?)
    }

    /// Send a signal to the node.
    pub(crate) fn signal(&self, signal: Signal) {
        kill_process(self.node().expect("a node"), signal).unwrap();
    }

    /// Kill the node and wait until it is gone.
    pub(crate) fn kill_node(&self) {
        self.signal(Signal::KILL);
        self.expect_no_node();
    }

    /// Wait until a node is gone that was told to stop or could not start.
    #[track_caller]
    pub(crate) fn expect_no_node(&self) {
        self.wait_for("the end of the node", || !self.is_node_alive());
    }

    /// Whether the process in `node.lock` runs and is the node of this root. After it ends, another process may get its number.
    pub(crate) fn is_node_alive(&self) -> bool {
        let Some(pid) = self.node() else { return false };
        let read = |name: &str| fs::read(format!("/proc/{}/{name}", pid.as_raw_nonzero())).unwrap_or_default();
        let ours = [b"WIZEFS_ROOT=", self.path("").as_os_str().as_bytes()].concat();
        if read("environ").split(|byte| *byte == 0).any(|variable| variable == ours) {
            return true;
        }
        // Read the environment again, because a read is cut short if the process ends during it.
        if !read("environ").is_empty() {
            return false;
        }
        // Its memory is released before its sockets, and its first thread ends before the others.
        let status = String::from_utf8_lossy(&read("status")).into_owned();
        let has_ended = status.contains("State:\tZ") && status.contains("Threads:\t1\n");
        !status.is_empty() && !has_ended
    }

    /// Repeat the check until it succeeds.
    #[track_caller]
    pub(crate) fn wait_for(&self, what: &str, so: impl FnMut() -> bool) {
        // As long as a command may take. The limit ends a test that hangs, and does not measure speed.
        wait_until(what, PATIENCE * 3, so);
    }

    /// The mountpoints in the folder of this root, according to the kernel.
    pub(crate) fn mounts(&self) -> Vec<PathBuf> {
        let table = fs::read_to_string("/proc/self/mountinfo").unwrap();
        let fields = table.lines().filter_map(|line| line.split(' ').nth(4));
        fields.map(PathBuf::from).filter(|path| path.starts_with(self.outside())).collect()
    }

    /// The end of `node.log`, for this root and for each root that the test has made beside it.
    fn log_tails(&self) -> String {
        let mounts = self.mounts();
        let folders = fs::read_dir(self.outside()).into_iter().flatten().flatten().map(|entry| entry.path());
        // Other mounts may hang.
        let roots = folders.filter(|folder| *folder == self.path("") || !mounts.contains(folder));
        roots.map(|root| root.join("node.log")).filter(|log| log.is_file()).map(|log| tail(&log)).collect()
    }
}

/// The last lines of a log, headed with its path.
fn tail(log: &Path) -> String {
    let bytes = fs::read(log).unwrap_or_else(|e| e.to_string().into_bytes());
    let text = String::from_utf8_lossy(&bytes);
    let lines: Vec<&str> = text.lines().collect();
    format!("--- end of {} ---\n{}\n", log.display(), lines[lines.len().saturating_sub(LOG_LINES)..].join("\n"))
}

/// Wait for a command. If it hangs, it is killed and the test fails.
#[track_caller]
pub(crate) fn finish(child: Child) -> Ran {
    finish_within(PATIENCE * 3, child)
}

/// As [`finish`], for a command with a lot to do.
#[track_caller]
pub(crate) fn finish_within(patience: Duration, mut child: Child) -> Ran {
    let pid = Pid::from_child(&child);
    drop(child.stdin.take());
    let (done, ended) = std::sync::mpsc::channel();
    std::thread::spawn(move || done.send(child.wait_with_output().unwrap()));

    let output = ended.recv_timeout(patience).or_else(|_| {
        eprintln!("a command is killed, because it has not ended after {patience:?}");
        kill_with_descendants(pid);
        ended.recv_timeout(PATIENCE)
    });
    Ran::from(output.expect("a process of the killed command keeps its output open"))
}

/// The background jobs of a script would keep its output open.
fn kill_with_descendants(pid: Pid) {
    let threads = fs::read_dir(format!("/proc/{}/task", pid.as_raw_nonzero())).into_iter().flatten().flatten();
    let lists: Vec<String> = threads.flat_map(|thread| fs::read_to_string(thread.path().join("children"))).collect();
    kill(pid);

    for child in lists.iter().flat_map(|list| list.split_whitespace()) {
        kill_with_descendants(Pid::from_raw(child.parse().unwrap()).unwrap());
    }
}

/// It does not matter if the process has already ended.
fn kill(pid: Pid) {
    if let Err(e) = kill_process(pid, Signal::KILL) {
        eprintln!("not killed: {e}");
    }
}

impl Drop for TestRoot {
    fn drop(&mut self) {
        if self.is_node_alive()
            && let Some(pid) = self.node()
        {
            kill(pid);
        }
        // This comes before unmounting, because a root may have a disk of its own.
        if std::thread::panicking() {
            eprint!("{}", self.log_tails());
        }
        for mountpoint in self.mounts() {
            if rustix::mount::unmount(&mountpoint, rustix::mount::UnmountFlags::DETACH).is_err() {
                drop(Command::new("fusermount3").args(["-u", "-z", "-q", "--"]).arg(&mountpoint).output());
            }
        }
        // The folder may contain write-protected ones. A test that has failed may leave what cannot be removed.
        drop(wizefs_fs::remove_tree(self.outside()));
    }
}

#[test]
fn never_accepts_only_the_expected_exit_code() {
    let root = TestRoot::new();
    root.shell("never 6 wizefs list nosuch");
    for wrong in ["6 wizefs lsit nosuch", "6 wizfes list nosuch", "1 grep a nosuch", "1 true", "0 true", "wizefs false"]
    {
        root.try_shell(1, &format!("never {wrong}; true")).expect(1);
    }
}

#[test]
fn a_script_that_ends_early_says_so() {
    let root = TestRoot::new();
    for (script, reported) in [
        ("exit 0", "SKIPPED the rest of a script\n"),
        ("true && exit", "SKIPPED the rest of a script\n"),
        ("skip 'no disk'; echo more", "SKIPPED no disk\n"),
        ("(exit 0); true", ""),
        ("false || exit", ""),
    ] {
        let script = format!("{}{script}", include_str!("functions.sh"));
        let ran = Ran::from(Command::new("bash").args(["-ec", &script]).current_dir(root.outside()).output().unwrap());
        assert_eq!((ran.stdout.as_str(), ran.stderr.as_str()), ("", reported));
    }
}

#[test]
fn noise_depends_only_on_its_arguments_and_the_seed() {
    TestRoot::new().shell(
        "noise 1K a > a; noise 1K a | cmp - a; test $(wc -c < a) = 1024; test $(gzip < a | wc -c) -gt 1024
        noise 1K b > b; never 1 cmp a b
        noise_seed=other noise 1K a > c; never 1 cmp a c",
    );
}
