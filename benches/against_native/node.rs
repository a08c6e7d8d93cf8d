//! A separate node with one mounted bucket.

use crate::Result;
use crate::machine::{self, said};
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

/// The bucket of the benchmark.
const BUCKET: &str = "bench";

/// Number of the kernel's requests by name.
pub(crate) type Requests = BTreeMap<String, u64>;

#[derive(Clone, Copy, PartialEq)]
enum Kind {
    Plain,
    Indirect,
    Encrypted,
    WithoutVersions,
}

pub(crate) struct Node {
    program: PathBuf,
    root: PathBuf,
    kind: Kind,
    pid: u64,
    stopped: bool,
}

impl Node {
    pub(crate) fn start(root: &Path) -> Result<Node> {
        Node::start_over(root, |_| Ok(()))
    }

    /// Start a node whose bucket is encrypted.
    pub(crate) fn start_encrypted(root: &Path) -> Result<Node> {
        Node::start_with(root, Kind::Encrypted, |_| Ok(()))
    }

    /// Start a node that reads and writes files for the kernel, as the node of an ordinary user does.
    pub(crate) fn start_indirect(root: &Path) -> Result<Node> {
        Node::start_with(root, Kind::Indirect, |_| Ok(()))
    }

    pub(crate) fn start_without_versions(root: &Path) -> Result<Node> {
        Node::start_with(root, Kind::WithoutVersions, |_| Ok(()))
    }

    /// Start a node whose bucket has the files that `fill` creates in its backing directory.
    pub(crate) fn start_over(root: &Path, fill: impl FnOnce(&Path) -> Result<()>) -> Result<Node> {
        Node::start_with(root, Kind::Plain, fill)
    }

    fn start_with(root: &Path, kind: Kind, fill: impl FnOnce(&Path) -> Result<()>) -> Result<Node> {
        Node::start_program(Path::new(env!("CARGO_BIN_EXE_wizefs")), root, kind, fill)
    }

    /// Start a node of another build of wizefs.
    pub(crate) fn start_other(program: &Path, root: &Path) -> Result<Node> {
        Node::start_program(program, root, Kind::Plain, |_| Ok(()))
    }

    fn start_program(program: &Path, root: &Path, kind: Kind, fill: impl FnOnce(&Path) -> Result<()>) -> Result<Node> {
        let mut node = Node { program: program.to_owned(), root: root.to_owned(), kind, pid: 0, stopped: true };
        let passphrase: &[&str] = if kind == Kind::Encrypted { &["--extpass", "echo bench"] } else { &[] };
        let flags: &[&str] = match kind {
            Kind::Plain | Kind::Indirect => &[],
            Kind::Encrypted => &["--encrypt"],
            Kind::WithoutVersions => &["--versions", "off"],
        };
        node.wizefs(&[&["create", BUCKET], flags, passphrase].concat())?;
        fill(&node.backing())?;
        std::fs::create_dir_all(node.mounted())?;
        let at = node.mounted().to_string_lossy().into_owned();
        node.wizefs(&[&["mount", BUCKET, &at, "--listen", "off", "--grpc-listen", "off"], passphrase].concat())?;
        node.stopped = false;
        node.pid = node.status()?["node"]["pid"].as_u64().ok_or("the status names no process")?;
        Ok(node)
    }

    pub(crate) fn mounted(&self) -> PathBuf {
        // As deep as the other places, because the kernel looks up each folder of a path.
        self.root.with_extension("mnt")
    }

    pub(crate) fn backing(&self) -> PathBuf {
        self.root.join("buckets").join(BUCKET).join("data")
    }

    fn wizefs(&self, args: &[&str]) -> Result<String> {
        let mut command = Command::new(&self.program);
        if self.kind == Kind::Indirect {
            command.env("WIZEFS_PASSTHROUGH", "off");
        }
        said(command.arg("--root").arg(&self.root).args(args))
    }

    fn status(&self) -> Result<serde_json::Value> {
        Ok(serde_json::from_str(&self.wizefs(&["status", "--json"])?)?)
    }

    /// Run a command about the bucket, or about what is `below` it.
    pub(crate) fn in_bucket(&self, command: &str, below: &str) -> Result<String> {
        self.wizefs(&[command, &format!("{BUCKET}{below}")])
    }

    /// The kernel's requests to the mount so far.
    pub(crate) fn requests(&self) -> Result<Requests> {
        Ok(serde_json::from_value(self.status()?["requests"][BUCKET].take())?)
    }

    /// Run `wizefs sync`. Returns how long it took.
    pub(crate) fn sync(&self) -> Result<Duration> {
        let start = Instant::now();
        self.wizefs(&["sync", BUCKET])?;
        Ok(start.elapsed())
    }

    /// Erase the replaced contents, so that the same ones are new again.
    pub(crate) fn erase_versions(&self) -> Result<()> {
        self.sync()?;
        self.wizefs(&["forget", "--content", BUCKET, "--yes"]).map(drop)
    }

    /// Number of files below `dir` that have a final put with hashes.
    pub(crate) fn final_puts_below(&self, dir: &str) -> Result<u64> {
        let mut paths = std::collections::HashSet::new();
        for line in self.wizefs(&["log", &format!("{BUCKET}/{dir}"), "--json"])?.lines() {
            let line: serde_json::Value = serde_json::from_str(line)?;
            if line["op"] == "put" && line["status"] == "final" && line["blake3"].is_string() {
                paths.insert(line["path"].to_string());
            }
        }
        Ok(paths.len() as u64)
    }

    pub(crate) fn recording_seconds(&self) -> Result<f64> {
        machine::recording_seconds(self.pid)
    }

    /// Reset [`Node::peak_memory`].
    pub(crate) fn forget_peak_memory(&self) -> Result<()> {
        Ok(fs::write(format!("/proc/{}/clear_refs", self.pid), "5")?)
    }

    /// The peak memory of the node, in bytes.
    pub(crate) fn peak_memory(&self) -> Result<u64> {
        self.memory_field("VmHWM:")
    }

    /// The memory of the node in bytes, without the kernel's cache of files.
    pub(crate) fn memory(&self) -> Result<u64> {
        self.memory_field("RssAnon:")
    }

    fn memory_field(&self, field: &str) -> Result<u64> {
        let status = fs::read_to_string(format!("/proc/{}/status", self.pid))?;
        let line = status.lines().find_map(|line| line.strip_prefix(field)).ok_or("a field of /proc is missing")?;
        Ok(line.trim().trim_end_matches(" kB").parse::<u64>()? * 1024)
    }

    pub(crate) fn stop(mut self) -> Result<()> {
        self.stopped = true;
        self.wizefs(&["stop"]).map(drop)
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        if !self.stopped
            && let Err(e) = self.wizefs(&["stop"])
        {
            eprintln!("the node stays: {e}");
        }
    }
}
