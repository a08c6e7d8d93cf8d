//! Runs the owner's command for each message. The message is in its input and its environment, and never in its text.

use crate::Health;
use crate::book::Event;
use rustix::fs::{MemfdFlags, SealFlags, fcntl_add_seals, memfd_create};
use rustix::process::{Pid, Signal, kill_process_group};
use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::{Duration, Instant};
use wizefs_api::clock::{MINUTE, SECOND, age, timestamp};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::escape;
use wizefs_api::problem::{Action, Code, Problem};
use wizefs_runner::{ONLY, Pace, Worker, only_if, postponed};

const TIMEOUT: Duration = MINUTE;
/// How long a command may continue when the node stops. The next node repeats a message that was cut off.
const LAST_TIMEOUT: Duration = Duration::from_secs(3);
/// The most bytes that a command can write to its standard error.
const MAX_ERRORS: u64 = 16 << 20;
/// Longer texts are cut, because the environment has a limit.
const MAX_CHARS: usize = 4000;

pub static NOTIFIER: Worker<Health> = Worker {
    name: "notify",
    pace: Pace::every(SECOND),
    backoff: |_| 10 * SECOND..=15 * MINUTE,
    due: |health, _| Ok(only_if(!health.due_events().is_empty() && health.command()?.is_some())),
    run: |health, _| health.deliver_due(),
    problem: |_, error| {
        let test = Action::TestAlerts { heartbeat: false };
        let remedy = format!("repair the command, and try it: {test}");
        Problem::new(Code::NOTIFY_FAILED, "", format!("nobody is notified of problems: {error}"), remedy)
            .offering([test])
    },
    finish: None,
};

impl Event {
    /// Its name for scripts, and its word in the summary.
    fn words(self) -> (&'static str, &'static str) {
        match self {
            Event::Began => ("began", "problem"),
            Event::Continues => ("continues", "reminder"),
            Event::Ended => ("ended", "resolved"),
            Event::Acknowledged => ("acknowledged", "acknowledged"),
            Event::Test => ("test", "test"),
        }
    }
}

/// One line of a limited length. A file name must not add a header to a mail.
fn one_line(text: &str, most: usize) -> String {
    escape(text).chars().take(most).collect()
}

/// A file in memory, because the disk may be the problem. Unlike a pipe, it never makes either side wait.
fn memory_file(content: &str, size: u64) -> io::Result<File> {
    let file = File::from(memfd_create("notify", MemfdFlags::CLOEXEC | MemfdFlags::ALLOW_SEALING)?);
    file.set_len(size)?;
    file.write_all_at(content.as_bytes(), 0)?;
    fcntl_add_seals(&file, SealFlags::GROW)?;
    Ok(file)
}

impl Health {
    fn due_events(&self) -> Vec<(Event, Problem)> {
        let now_us = self.runner.now_us();
        self.kept.lock().book.due_events(now_us, age(now_us, self.started_us))
    }

    fn deliver_due(&self) -> Result<()> {
        // Before the first inspection, the book is that of the last node.
        if self.kept.lock().inspection == 0 {
            return Err(postponed());
        }
        let mut result = Ok(());

        // A message that the command refuses must not hold back the others.
        for (event, problem) in self.due_events() {
            let Some(command) = self.command()? else { return Ok(()) };
            if self.runner.is_stopping() {
                return Err(postponed());
            }

            self.change_book(|kept| kept.book.note_attempt(&problem));
            match self.deliver(&command, event, &problem) {
                Ok(()) => self.change_book(|kept| kept.book.note_delivery(event, &problem, self.runner.now_us())),
                Err(error) => result = Err(error),
            }
        }
        result
    }

    pub fn test_notify(&self) -> Result<()> {
        let Some(command) = self.settings()?.notify else {
            return Err(Error::new(Kind::Refused, "no command is set").hint("wizefs notify --help has examples"));
        };

        let sample = Problem::new(Code::NOTIFY_FAILED, "", "problems will be reported in this way", "nothing");
        let since = timestamp(self.runner.now_us());
        self.deliver(&command, Event::Test, &Problem { code: "test".to_owned(), since, ..sample })?;

        self.runner.report(NOTIFIER.name, ONLY, Ok(()));
        Ok(())
    }

    fn deliver(&self, command: &str, event: Event, problem: &Problem) -> Result<()> {
        Hook { command, root: self.root.path(), is_stopping: &|| self.runner.is_stopping() }.deliver(event, problem)
    }
}

/// The owner's command. It needs no node.
pub(super) struct Hook<'a> {
    pub(super) command: &'a str,
    pub(super) root: &'a Path,
    pub(super) is_stopping: &'a dyn Fn() -> bool,
}

impl Hook<'_> {
    pub(super) fn deliver(&self, event: Event, problem: &Problem) -> Result<()> {
        let cannot_run = |e: io::Error| Error::io(Kind::Failed, "cannot run the notify command", &e).without_hint();
        let errors = memory_file("", MAX_ERRORS).map_err(cannot_run)?;
        let mut child = self.spawn(event, problem, &errors).map_err(cannot_run)?;

        let how = match self.wait(&mut child).map_err(cannot_run)? {
            Some(status) if status.success() => return Ok(()),
            Some(status) => format!("has failed ({status})"),
            None => format!("has not ended within {} seconds", TIMEOUT.as_secs()),
        };

        // Every client can read the list of problems, and this output may quote a secret from the command.
        let mut output = [0; 1000];
        errors.read_at(&mut output, 0).map_err(cannot_run)?;
        let output = String::from_utf8_lossy(&output).trim_end_matches('\0').trim().to_owned();
        let error = Error::new(Kind::Failed, format!("the notify command {how}"));
        Err(if output.is_empty() { error } else { error.hint(format!("it printed: {output}")) })
    }

    fn spawn(&self, event: Event, problem: &Problem, errors: &File) -> io::Result<Child> {
        let (name, word) = event.words();
        let host = rustix::system::uname().nodename().to_string_lossy().into_owned();
        let Hook { command, root, .. } = *self;
        let summary = one_line(&format!("wizefs on {host}: {word}: {}", problem.message), 200);
        let fields = [
            ("event", name),
            ("message", &problem.message),
            ("remedy", if matches!(event, Event::Began | Event::Continues) { &problem.remedy } else { "" }),
            ("code", &problem.code),
            ("subject", &problem.subject),
            ("severity", problem.severity.as_str()),
            ("since", &problem.since),
            ("host", &host),
            ("root", &root.to_string_lossy()),
        ];

        let mut shell = Command::new("/bin/sh");
        let mut text = format!("{summary}\n\n");
        let mut json = serde_json::Map::new();
        for (field, value) in fields {
            let value = one_line(value, MAX_CHARS);
            if !value.is_empty() {
                text += &format!("{field}: {value}\n");
            }
            shell.env(format!("WIZEFS_PROBLEM_{}", field.to_uppercase()), &value);
            json.insert(field.to_owned(), value.into());
        }
        json.insert("text".to_owned(), text.clone().into());

        // The node has no umask.
        shell.arg("-c").arg(format!("umask 022; {command}"));
        shell
            .env("WIZEFS_PROBLEM_SUMMARY", summary)
            .env("WIZEFS_PROBLEM_JSON", serde_json::Value::from(json).to_string());
        let folder = if root.is_dir() { root } else { "/".as_ref() };
        shell.env("WIZEFS_ROOT", root).env_remove("NOTIFY_SOCKET").current_dir(folder).process_group(0);
        shell.stdin(memory_file(&text, 0)?).stdout(Stdio::null()).stderr(errors.try_clone()?).spawn()
    }

    /// `None` if the command had to be killed, with all that it has started.
    fn wait(&self, child: &mut Child) -> io::Result<Option<ExitStatus>> {
        let mut deadline = Instant::now() + TIMEOUT;
        while Instant::now() < deadline {
            if let Some(status) = child.try_wait()? {
                return Ok(Some(status));
            }
            if (self.is_stopping)() {
                deadline = deadline.min(Instant::now() + LAST_TIMEOUT);
            }
            std::thread::sleep(Duration::from_millis(20));
        }

        kill_process_group(Pid::from_child(child), Signal::KILL)?;
        child.wait().map(|_| None)
    }
}
