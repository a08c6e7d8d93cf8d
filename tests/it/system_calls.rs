//! How many system calls the node makes for each operation of a program, which waits for most of them.

use crate::root::TestRoot;
use rustix::process::{Pid, Signal, kill_process};
use std::collections::BTreeMap;
use std::fs;
use std::io::{BufRead, BufReader, Read};
use std::path::Path;
use std::process::{Child, ChildStderr, Command, Stdio};
use std::time::Instant;

/// How often each operation is done.
const TIMES: usize = 100;

/// A node whose system calls are counted.
struct Traced {
    strace: Child,
    messages: BufReader<ChildStderr>,
}

impl Traced {
    /// Attach to the node `pid`, and write its system calls to `to`.
    fn attach(pid: u64, to: &Path) -> Traced {
        let mut command = Command::new("strace");
        command.args(["-f", "-y", "--decode-pids=comm", "-e", "signal=none", "-p", &pid.to_string(), "-o"]).arg(to);
        let mut strace = command.stderr(Stdio::piped()).spawn().unwrap();
        let mut messages = BufReader::new(strace.stderr.take().unwrap());
        let mut line = String::new();
        while !line.contains("attached") {
            line.clear();
            assert_ne!(messages.read_line(&mut line).unwrap(), 0, "strace has not attached");
        }
        Traced { strace, messages }
    }

    fn detach(mut self) {
        kill_process(Pid::from_child(&self.strace), Signal::INT).unwrap();
        self.messages.read_to_string(&mut String::new()).unwrap();
        self.strace.wait().unwrap();
    }
}

/// System calls of the threads whose names begin with `threads`. Waiting for locks and requests depends on chance and is not counted.
fn calls(trace: &Path, threads: &str) -> Vec<String> {
    let text = String::from_utf8_lossy(&fs::read(trace).unwrap()).into_owned();
    let started = text.lines().filter(|line| {
        let Some((_, call)) = line.split_once(&format!("<{threads}")).and_then(|(_, rest)| rest.split_once("> "))
        else {
            return false;
        };
        let name = call.trim_start().split('(').next().unwrap_or_default();
        let is_load = name == "pread64" && call.contains("</proc/loadavg>");
        let is_name = !name.is_empty() && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_');
        is_name && !is_load && !["futex", "sched_yield", "madvise", "restart_syscall", "ppoll"].contains(&name)
    });
    started.map(str::to_owned).collect()
}

/// The caller's identity and the free space of the ledger's disk are cached for this long. Reading both takes eight calls. Each thread
/// has its own cache of the identity.
const CACHED_MILLIS: usize = 100;
const REFRESH_CALLS: usize = 8;

fn is_refresh(call: &str) -> bool {
    ["/loginuid", "/exe\"", "/ledger\"", "/ledger/reserve\""].iter().any(|path| call.contains(path))
}

/// Its name, the largest number of system calls for it, and how a program does it for the nth time in a folder.
type Operation = (&'static str, usize, fn(&Path, usize));

/// The operations, each with the largest number of system calls for it: one to read each request, one to answer it, and what it
/// does on the disk. A file that is made needs four requests. The first listing looks at each name once.
const OPERATIONS: [Operation; 8] = [
    ("create, write, close", 15, |dir, n| fs::write(dir.join(format!("f{n}")), [7; 4096]).unwrap()),
    ("stat", 3, |dir, n| assert_eq!(fs::metadata(dir.join(format!("f{n}"))).unwrap().len(), 4096)),
    ("list and stat", 4, |dir, n| {
        if n == 0 {
            assert!(fs::read_dir(dir).unwrap().all(|entry| entry.unwrap().metadata().is_ok()));
        }
    }),
    ("open, read, close", 4, |dir, n| assert_eq!(fs::read(dir.join(format!("f{n}"))).unwrap().len(), 4096)),
    ("rename", 13, |dir, n| fs::rename(dir.join(format!("f{n}")), dir.join(format!("g{n}"))).unwrap()),
    ("unlink", 10, |dir, n| fs::remove_file(dir.join(format!("g{n}"))).unwrap()),
    ("mkdir", 11, |dir, n| fs::create_dir(dir.join(format!("d{n}"))).unwrap()),
    ("rmdir", 9, |dir, n| fs::remove_dir(dir.join(format!("d{n}"))).unwrap()),
];

#[test]
fn an_operation_costs_the_node_few_system_calls_as_root() {
    expect_few_calls("off", &[]);
}

/// A write is read, made and answered, and its file is closed. The first reader then registers the file for passthrough.
#[test]
fn snapshots_add_only_the_system_calls_of_writes_as_root() {
    expect_few_calls("on", &[("create, write, close", 4), ("open, read, close", 1)]);
}

fn expect_few_calls(versions: &str, added: &[(&str, usize)]) {
    let root = or_skip!(TestRoot::with_fuse());
    if !Command::new("strace").arg("-V").output().is_ok_and(|output| output.status.success()) {
        return skipped!("this test needs strace");
    }
    if !rustix::process::geteuid().is_root() {
        return skipped!("only root's mounts are passed through");
    }
    root.run(&format!("create docs --mount --versions {versions}")).expect(0);
    let (dir, trace) = (root.mnt("docs", "work"), root.outside().join("trace"));
    fs::create_dir(&dir).unwrap();
    let pid = root.run("status --json").expect(0).json()["node"]["pid"].as_u64().unwrap();
    let mut found = Vec::new();
    for (name, most, act) in OPERATIONS {
        let most = most + added.iter().find(|(of, _)| *of == name).map_or(0, |(_, calls)| *calls);
        let traced = Traced::attach(pid, &trace);
        let began = Instant::now();
        (0..TIMES).for_each(|n| act(&dir, n));
        // Recording is counted, too, but not in the threads that answer the kernel.
        root.run("sync").expect(0);
        traced.detach();

        // A slow machine refreshes its caches more often, so those calls have their own bound.
        let answering = calls(&trace, "fuser");
        let mut by_thread = BTreeMap::new();
        for call in answering.iter().filter(|call| is_refresh(call)) {
            *by_thread.entry(call.split('<').next()).or_insert(0) += 1;
        }
        let periods = began.elapsed().as_millis() as usize / CACHED_MILLIS + 2;
        let is_cached = by_thread.values().all(|calls| *calls <= periods * REFRESH_CALLS);
        assert!(is_cached, "{name}: {by_thread:?} in {periods} periods");

        let refreshing: usize = by_thread.values().sum();
        found.push((name, answering.len() - refreshing, most, calls(&trace, "settle").len()));
    }
    eprintln!("{found:#?}");
    // The reads that strace interrupts, and the lookups of the folder itself, come on top.
    const RARE: usize = TIMES / 2;
    assert!(found.iter().all(|(_, calls, most, _)| *calls <= most * TIMES + RARE), "{found:#?}");
    let (_, _, _, settling) = found[0];
    assert!(settling <= 14 * TIMES + RARE, "recording a file: {found:#?}");
    root.run("unmount docs").expect(0);
}

#[test]
fn only_an_overwrite_waits_for_the_disk_and_touch_reads_nothing_as_root() {
    let root = or_skip!(TestRoot::with_fuse());
    if !Command::new("strace").arg("-V").output().is_ok_and(|output| output.status.success()) {
        return skipped!("this test needs strace");
    }
    root.shell("wizefs create docs --mount; noise 1M > file; wizefs put file docs; wizefs sync");
    let (file, trace) = (root.mnt("docs", "file"), root.outside().join("trace"));
    let pid = root.run("status --json").expect(0).json()["node"]["pid"].as_u64().unwrap();
    let syncs_and_reads = |script: &str| {
        let traced = Traced::attach(pid, &trace);
        root.shell(&format!("file={}; {script}; wizefs sync", file.display()));
        traced.detach();
        let syncs = calls(&trace, "fuser").iter().filter(|call| call.contains("fdatasync")).count();
        let is_read = |call: &&String| call.contains("pread64") && call.contains("/file>");
        (syncs, calls(&trace, "").iter().filter(is_read).count())
    };

    assert_eq!(syncs_and_reads("touch $file; : <> $file"), (0, 0));
    assert!(matches!(syncs_and_reads("echo more >> $file"), (0, 1..)));
    assert!(matches!(syncs_and_reads("{ echo new; echo again; } 1<> $file"), (1, 1..)));
    root.run("verify docs").expect(0);
    root.run("unmount docs").expect(0);
}

/// A node that read the directory again for each request of the kernel would need quadratic time.
#[test]
fn a_listing_reads_each_name_of_the_backing_once_as_root() {
    const NAMES: usize = 5_000;
    let root = or_skip!(TestRoot::with_fuse());
    if Command::new("strace").arg("-V").output().is_err() || !rustix::process::geteuid().is_root() {
        return skipped!("this test traces the node with strace, as root");
    }
    crate::listing::make(&root.outside().join("tree/large"), NAMES);
    root.run("create docs --from tree").expect(0);
    let trace = root.outside().join("trace");
    for mount in ["mount docs", "mount docs --exclusive"] {
        root.run(mount).expect(0);
        let pid = root.run("status --json").expect(0).json()["node"]["pid"].as_u64().unwrap();
        let traced = Traced::attach(pid, &trace);
        assert_eq!(fs::read_dir(root.mnt("docs", "large")).unwrap().count(), NAMES);
        traced.detach();
        let text = fs::read_to_string(&trace).unwrap();
        let entries = |line: &str| line.split_once(" entries */")?.0.rsplit(' ').next()?.parse::<usize>().ok();
        let read: usize = text.lines().filter(|line| line.contains("<fuser")).filter_map(entries).sum();
        assert_eq!(read, NAMES + 2, "{mount}: the names, with . and ..");
        root.run("unmount docs").expect(0);
    }
}
