//! Starts the background node: fork before any thread exists, and a pipe on which the child reports.
//!
//! The child writes JSON lines. While it works, it writes `{"phase": text}`, and repeats that every few seconds. At the end it
//! writes `{"ready": value}` or `{"error": ...}` once. `{"note": text}` is always shown to the user. The parent waits up to 10 s
//! for each line. So it waits for a slow disk, but not for a silent child.

use crate::{supervisor, trace};
use parking_lot::{Condvar, Mutex};
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::fs::{File, OpenOptions};
use std::io::{PipeReader, PipeWriter, Read, Write};
use std::os::fd::RawFd;
use std::os::unix::fs::OpenOptionsExt;
use std::sync::Arc;
use std::time::{Duration, Instant};
use wizefs_api::ErrorBody;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_datadir::root::Root;

/// How long the parent waits for the next line of the child.
const PATIENCE: Duration = Duration::from_secs(10);
/// How often the child repeats the last phase.
const STILL: Duration = Duration::from_secs(3);
/// If the start takes longer than this, the user sees what the node is doing.
const MOMENT: Duration = Duration::from_secs(2);

#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Word {
    Phase(String),
    Note(String),
    Ready(Value),
    Error(ErrorBody),
}

/// Reports how far the start is to the process or person that started the node.
pub struct Reporter(Arc<Told>);

struct Told {
    listener: Mutex<Listener>,
    ended: Condvar,
}

/// The receiver of the reports.
enum Listener {
    /// The process that started this one, and the last phase that it got.
    Pipe(PipeWriter, String),
    /// A node in the foreground: the function to call when it is ready.
    Here(Box<dyn FnOnce(Value) + Send>),
    /// The start is over.
    Nobody,
}

impl Reporter {
    fn new(listener: Listener) -> Reporter {
        Reporter(Arc::new(Told { listener: Mutex::new(listener), ended: Condvar::new() }))
    }

    /// For a node in the foreground: `ready` is called once it serves.
    pub fn foreground(ready: impl FnOnce(Value) + Send + 'static) -> Reporter {
        Reporter::new(Listener::Here(Box::new(ready)))
    }

    /// For a node whose starter reads from `pipe`. Repeats the last phase every `still`.
    fn background(pipe: PipeWriter, still: Duration) -> Reporter {
        let reporter = Reporter::new(Listener::Pipe(pipe, String::new()));
        let shared = Arc::clone(&reporter.0);
        let thread = std::thread::Builder::new().name("still".to_owned()).spawn(move || shared.repeat(still));
        if let Err(e) = thread {
            tracing::warn!(error = %e, "cannot repeat the progress, so a slow start may count as failed");
        }
        reporter
    }

    /// Report what the node is doing now. The parent keeps waiting.
    pub(crate) fn phase(&self, text: &str) {
        tracing::info!("{text}");
        supervisor::phase(text);
        if let Listener::Pipe(pipe, last) = &mut *self.0.listener.lock() {
            text.clone_into(last);
            say(pipe, &Word::Phase(text.to_owned()));
        }
    }

    /// Report something that the user should know, even if the start is quick.
    pub(crate) fn note(&self, text: &str) {
        // A node in the foreground shows this line.
        tracing::warn!("{text}");
        if let Listener::Pipe(pipe, _) = &mut *self.0.listener.lock() {
            say(pipe, &Word::Note(text.to_owned()));
        }
    }

    /// The node serves; `value` is what the command prints.
    pub(crate) fn ready(&self, value: Value) {
        supervisor::ready();
        match self.end() {
            Listener::Pipe(mut pipe, _) => say(&mut pipe, &Word::Ready(value)),
            Listener::Here(ready) => ready(value),
            Listener::Nobody => {}
        }
    }

    /// Report that the node cannot start, or that it failed later.
    pub(crate) fn failed(&self, error: &Error) {
        if let Listener::Pipe(mut pipe, _) = self.end() {
            say(&mut pipe, &Word::Error(ErrorBody::from(error)));
        }
    }

    fn end(&self) -> Listener {
        let last = std::mem::replace(&mut *self.0.listener.lock(), Listener::Nobody);
        self.0.ended.notify_all();
        last
    }
}

impl Drop for Reporter {
    fn drop(&mut self) {
        drop(self.end());
    }
}

impl Told {
    /// Repeat the last phase until the start is over.
    fn repeat(&self, still: Duration) {
        let mut listener = self.listener.lock();
        while let Listener::Pipe(pipe, last) = &mut *listener {
            if !last.is_empty() {
                say(pipe, &Word::Phase(last.clone()));
            }
            self.ended.wait_for(&mut listener, still);
        }
    }
}

fn say(pipe: &mut PipeWriter, word: &Word) {
    let Ok(mut line) = serde_json::to_vec(word) else { return };
    line.push(b'\n');
    // A parent that was killed must not stop the node.
    if let Err(e) = pipe.write_all(&line) {
        tracing::debug!(error = %e, "no process listens to the start of this node");
    }
}

/// Return the exit code of the background node. An error is logged in `node.log`.
pub fn exit_code(ended: Result<Option<u8>>) -> u8 {
    match ended {
        Ok(None) => 0,
        Ok(Some(signal)) => Kind::Signal(signal).exit(),
        Err(error) => {
            tracing::error!("{error}");
            error.kind.exit()
        }
    }
}

/// Run `node` in a background process and return what it reports. Must be called before any thread exists.
///
/// `slow` gets all notes, and if the start takes more than 2 s also what the node is doing. In the child this never returns: the
/// process exits with what `node` returns.
///
/// # Errors
/// The child's own error; [`Kind::Background`] when it dies or stays silent.
pub fn start(root: &Root, slow: &dyn Fn(&str), node: impl FnOnce(Reporter) -> u8) -> Result<Value> {
    root.create()?;
    let log = open_log(root).inspect_err(|error| wizefs_monitoring::failed_start::announce(root, error))?;
    let failed = |what: &str, e: &dyn std::fmt::Display| Error::new(Kind::Background, format!("{what}: {e}"));
    let second = log.try_clone().map_err(|e| failed("cannot share node.log", &e))?;
    let (reader, writer) = std::io::pipe().map_err(|e| failed("cannot make a pipe", &e))?;

    let daemon = daemonize::Daemonize::new().working_directory("/").stdout(log).stderr(second);
    match daemon.execute() {
        daemonize::Outcome::Child(child) => {
            drop(reader);
            close_inherited();
            crate::signals::unblock();
            let reporter = Reporter::background(writer, STILL);
            let ready = child.map_err(|e| failed("cannot go to the background", &e));
            let code = match ready.and_then(|_| trace::to_file(&root.log_file())) {
                Ok(()) => node(reporter),
                Err(error) => {
                    reporter.failed(&error);
                    error.kind.exit()
                }
            };
            std::process::exit(code.into());
        }
        daemonize::Outcome::Parent(Err(e)) => Err(failed("cannot start a background process", &e)),
        daemonize::Outcome::Parent(Ok(_)) => {
            drop(writer);
            listen(reader, root, slow)
        }
    }
}

/// Close the descriptors that this process inherited from its starter. Otherwise the node would hold an inherited lock as long as
/// it lives, or keep the reader of a pipe waiting. Inherited descriptors have no close-on-exec flag, unlike our own. Must be
/// called before any thread exists.
fn close_inherited() {
    let Ok(open) = std::fs::read_dir("/proc/self/fd") else { return };
    let numbers = open.flatten().filter_map(|entry| entry.file_name().to_str()?.parse::<RawFd>().ok());
    let numbers: Vec<RawFd> = numbers.filter(|number| *number > libc::STDERR_FILENO).collect();
    for number in numbers {
        // SAFETY: nothing in this process owns these descriptors, because the program opens its own with close-on-exec. For a
        // number that is no longer open, such as that of the folder above, `fcntl` only returns an error.
        unsafe {
            if libc::fcntl(number, libc::F_GETFD) == 0 {
                libc::close(number);
            }
        }
    }
}

fn open_log(root: &Root) -> Result<File> {
    let path = root.log_file();
    let mut options = OpenOptions::new();
    options.create(true).append(true).mode(0o600);
    options.open(&path).map_err(|e| Error::io(Kind::Root, format!("cannot write {}", path.display()), &e))
}

/// Read the child's reports until it is ready or has failed.
fn listen(mut pipe: PipeReader, root: &Root, slow: &dyn Fn(&str)) -> Result<Value> {
    let silent = |what: &str| {
        let log = root.log_file();
        Error::new(Kind::Background, format!("the background node {what}"))
            .hint(format!("see {}, or run wizefs node --fg", log.display()))
    };
    let (mut text, mut printed) = (Vec::new(), String::new());
    let start = Instant::now();
    let mut deadline = start + PATIENCE;
    loop {
        if !readable_before(&pipe, deadline) {
            return Err(silent("has not reported for 10 s"));
        }
        let mut chunk = [0; 4096];
        let count = match pipe.read(&mut chunk) {
            Ok(0) | Err(_) => return Err(silent("ended without a message")),
            Ok(count) => count,
        };
        text.extend_from_slice(&chunk[..count]);
        while let Some(end) = text.iter().position(|b| *b == b'\n') {
            let line: Vec<u8> = text.drain(..=end).collect();
            match serde_json::from_slice(&line) {
                Ok(Word::Phase(text)) => {
                    deadline = Instant::now() + PATIENCE;
                    if start.elapsed() > MOMENT && printed != text {
                        slow(&text);
                        printed = text;
                    }
                }
                Ok(Word::Note(text)) => slow(&text),
                Ok(Word::Ready(value)) => return Ok(value),
                Ok(Word::Error(body)) => return Err(body.into()),
                Err(_) => return Err(silent("reported something that cannot be understood")),
            }
        }
    }
}

fn readable_before(pipe: &PipeReader, deadline: Instant) -> bool {
    loop {
        let left = deadline.saturating_duration_since(Instant::now());
        let Ok(timeout) = Timespec::try_from(left) else { return false };
        match poll(&mut [PollFd::new(pipe, PollFlags::IN)], Some(&timeout)) {
            Err(rustix::io::Errno::INTR) => {}
            Ok(ready) => return ready > 0,
            Err(_) => return false,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn hear(say: impl FnOnce(&Reporter)) -> Result<Value> {
        let (reader, writer) = std::io::pipe().unwrap();
        let reporter = Reporter::background(writer, STILL);
        say(&reporter);
        drop(reporter);
        listen(reader, &Root::new(std::path::Path::new("/nowhere")), &|_| ())
    }

    #[test]
    fn who_waits_for_something_slow_hears_that_it_continues() {
        let (mut reader, writer) = std::io::pipe().unwrap();
        let reporter = Reporter::background(writer, Duration::from_millis(1));
        reporter.phase("opening");
        let line = b"{\"phase\":\"opening\"}\n";
        let mut heard = vec![0; line.len() * 3];
        reader.read_exact(&mut heard).unwrap();
        assert_eq!(heard, line.repeat(3));
    }

    #[test]
    fn the_parent_hears_what_the_child_says() {
        let ready = hear(|child| {
            child.phase("recovering docs");
            child.ready(serde_json::json!({"mountpoint": "/m"}));
        });
        assert_eq!(ready.unwrap()["mountpoint"], "/m");
        let taken = Error::new(Kind::PortTaken, "127.0.0.1:1 is taken");
        assert_eq!(hear(|child| child.failed(&taken)).unwrap_err(), taken);
        assert_eq!(hear(|_| ()).unwrap_err().kind, Kind::Background);
        assert_eq!(hear(|child| child.phase("opening")).unwrap_err().kind, Kind::Background);
    }
}
