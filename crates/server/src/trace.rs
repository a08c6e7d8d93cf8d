//! Where the log goes, and its level.
//!
//! It goes to the journal if systemd reads stderr, to `node.log` for a node in the background, and otherwise to stderr. Both can
//! change while the node runs.

use parking_lot::Mutex;
use rustix::fs::{Mode, OFlags};
use std::fs::File;
use std::io::{self, Write};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;
use tracing::field::{Field, Visit};
use tracing::{Event, Level, Subscriber};
use tracing_subscriber::filter::{LevelFilter, filter_fn};
use tracing_subscriber::layer::{Context, SubscriberExt};
use tracing_subscriber::util::SubscriberInitExt;
use tracing_subscriber::{EnvFilter, Layer, Registry, reload};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::escape;

/// The levels that SIGUSR2 selects in turn, after the one from the start.
const LOUDER: [&str; 2] = ["debug,hyper_util=info,hyper=info,h2=info", "trace,hyper_util=info,hyper=info,h2=info"];
/// The size at which `node.log` is rotated, in bytes. WIZEFS_TRACE_BYTES overrides it.
const FILE_BYTES: u64 = 16 << 20;
/// How many old files are kept; node.log.1 is the newest.
const KEPT: u32 = 3;

static SETTING: OnceLock<Setting> = OnceLock::new();
static SINK: Mutex<Sink> = Mutex::new(Sink::Stderr);

struct Setting {
    handle: reload::Handle<EnvFilter, Registry>,
    /// The filter from the start.
    first: String,
    /// 0 for the first, then an index into [`LOUDER`].
    step: Mutex<usize>,
}

/// Where lines go.
enum Sink {
    Stderr,
    Journal,
    File(LogFile),
}

/// Start logging. WIZEFS_TRACE overrides `default`; WIZEFS_TRACE_FORMAT=json writes one object in each line.
pub fn start(default: &str) {
    let asked = std::env::var("WIZEFS_TRACE").ok().filter(|text| !text.is_empty());
    let (wanted, odd) = match asked.map(|text| parse(&text).map(|_| text)) {
        Some(Ok(text)) => (Some(text), None),
        Some(Err(error)) => (None, Some(error)),
        None => (None, None),
    };
    let first = wanted.unwrap_or_else(|| default.to_owned());
    let (filter, handle) = reload::Layer::new(EnvFilter::new(&first));
    let journal = is_journal().then(tracing_journald::layer).and_then(|journal| journal.ok());
    let is_json = std::env::var("WIZEFS_TRACE_FORMAT").is_ok_and(|format| format == "json");
    let lines = tracing_subscriber::fmt::layer().with_ansi(false);
    let output: Box<dyn Layer<_> + Send + Sync> = match journal {
        Some(journal) => {
            *SINK.lock() = Sink::Journal;
            Box::new(journal.with_syslog_identifier("wizefs".to_owned()))
        }
        None if is_json => Box::new(lines.json().with_writer(|| Line)),
        None => Box::new(lines.with_writer(|| Escaping(Line))),
    };
    // Drop openraft's messages by default, because it logs an error for each unreachable node twice a second.
    // `wizefs nodes` shows which nodes are away. Malachite logs several lines for each block.
    let muted: Vec<&str> = ["openraft", "arc_malachitebft"].into_iter().filter(|name| !first.contains(name)).collect();
    let output = output.with_filter(filter_fn(move |about| !muted.iter().any(|name| about.target().starts_with(name))));
    if tracing_subscriber::registry().with(filter).with(Unneeded).with(output).try_init().is_ok() {
        drop(SETTING.set(Setting { handle, first, step: Mutex::new(0) }));
    }
    if let Some(error) = odd {
        tracing::warn!("WIZEFS_TRACE: {error}");
    }
}

/// Hides errors of the crate fuser about replies that the kernel no longer needed. A program that gets signals while it works
/// with files causes thousands of them.
struct Unneeded;

impl<S: Subscriber> Layer<S> for Unneeded {
    fn event_enabled(&self, event: &Event<'_>, _: Context<'_, S>) -> bool {
        let mut said = Said::default();
        if *event.metadata().level() == Level::ERROR {
            event.record(&mut said);
        }
        !is_unneeded(&said.0)
    }
}

/// Whether this is the error for a reply to a request that no longer exists (`ENOENT`).
fn is_unneeded(message: &str) -> bool {
    message.starts_with("Failed to send FUSE reply") && message.ends_with("(os error 2)")
}

/// The text of an event.
#[derive(Default)]
struct Said(String);

impl Visit for Said {
    fn record_debug(&mut self, field: &Field, value: &dyn std::fmt::Debug) {
        if field.name() == "message" {
            self.0 = format!("{value:?}");
        }
    }
}

/// Whether stderr is the journal: systemd says so by its device and inode, which another redirection does not have.
fn is_journal() -> bool {
    let journal_stream = std::env::var("JOURNAL_STREAM").unwrap_or_default();
    let stderr = rustix::fs::fstat(io::stderr());
    stderr.is_ok_and(|stat| journal_stream == format!("{}:{}", stat.st_dev, stat.st_ino))
}

/// Write to this file from now on, and rotate it when it is large. Stdout and stderr of the process go there too.
///
/// # Errors
/// The file cannot be opened.
pub(crate) fn to_file(path: &Path) -> Result<()> {
    let mut sink = SINK.lock();
    if matches!(*sink, Sink::Journal) {
        return Ok(());
    }
    let bound = std::env::var("WIZEFS_TRACE_BYTES").ok().and_then(|text| text.parse().ok()).unwrap_or(FILE_BYTES);
    let failed = |e: io::Error| Error::io(Kind::Root, format!("cannot write {}", path.display()), &e);
    *sink = Sink::File(LogFile::open(path, bound).map_err(failed)?);
    Ok(())
}

/// Open the file again after another program has rotated it. False if there is no file, and SIGHUP keeps its usual meaning.
pub(crate) fn reopen() -> bool {
    match &mut *SINK.lock() {
        Sink::Stderr => false,
        Sink::Journal => true,
        Sink::File(file) => {
            // Continue with the old file, so that nothing is lost.
            if let Ok(new) = LogFile::open(&file.path, file.bound) {
                *file = new;
            }
            true
        }
    }
}

/// The present filter, as tracing-subscriber writes it.
pub fn filter() -> String {
    let now = SETTING.get().and_then(|setting| setting.handle.with_current(ToString::to_string).ok());
    now.unwrap_or_default()
}

/// Set another filter: `debug`, or `info,wizefs_fs=trace`.
///
/// # Errors
/// [`Kind::Usage`] if it is not valid.
pub fn set_filter(text: &str) -> Result<()> {
    let filter = parse(text)?;
    match SETTING.get() {
        Some(setting) => setting.handle.reload(filter).map_err(|e| refused(text, &e)),
        None => Ok(()),
    }
}

fn parse(text: &str) -> Result<EnvFilter> {
    if let Some(odd) = text.split(',').find(|part| !is_directive(part)) {
        return Err(refused(text, &format!("{odd:?} is not a level")).hint(HINT));
    }
    EnvFilter::try_new(text).map_err(|e| refused(text, &e).hint(HINT))
}

fn refused(text: &str, why: &dyn std::fmt::Display) -> Error {
    Error::new(Kind::Usage, format!("{text:?} is not a filter: {why}"))
}

const HINT: &str = "info, debug, or info,wizefs_fs=trace";

/// Whether a part of a filter is meaningful: a level, or a module of a program with or without a level. tracing-subscriber
/// accepts every word as a module, so that a typing error would silence everything else.
fn is_directive(part: &str) -> bool {
    let part = part.trim();
    part.parse::<LevelFilter>().is_ok_and(|_| !part.is_empty())
        || part.contains(['=', '['])
        || part.starts_with("wizefs") && part.chars().all(|c| c.is_ascii_alphanumeric() || "_:".contains(c))
}

/// Select the next level, and after the last one the filter from the start. Returns the filter.
pub fn step() -> String {
    let Some(setting) = SETTING.get() else { return String::new() };
    let mut step = setting.step.lock();
    *step = (*step + 1) % (LOUDER.len() + 1);
    let text = step.checked_sub(1).map_or(setting.first.as_str(), |at| LOUDER[at]);
    drop(setting.handle.reload(EnvFilter::new(text)));
    text.to_owned()
}

/// Keeps an event on one line, and free of control characters, whatever names it contains. It gets each event in one call.
struct Escaping<W>(W);

impl<W: Write> Write for Escaping<W> {
    fn write(&mut self, event: &[u8]) -> io::Result<usize> {
        let text = String::from_utf8_lossy(event.strip_suffix(b"\n").unwrap_or(event));
        self.0.write_all(format!("{}\n", escape(&text)).as_bytes())?;
        Ok(event.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.0.flush()
    }
}

/// A line before it is written.
struct Line;

impl Write for Line {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        match &mut *SINK.lock() {
            Sink::Stderr | Sink::Journal => io::stderr().write(line),
            Sink::File(file) => file.write(line),
        }
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// `node.log`.
struct LogFile {
    path: PathBuf,
    file: File,
    bytes: u64,
    bound: u64,
}

impl LogFile {
    fn open(path: &Path, bound: u64) -> io::Result<LogFile> {
        let flags = OFlags::WRONLY | OFlags::CREATE | OFlags::APPEND | OFlags::CLOEXEC;
        let file = File::from(rustix::fs::open(path, flags, Mode::RUSR | Mode::WUSR)?);
        // Other output of the process, especially a panic, belongs there too.
        rustix::stdio::dup2_stdout(&file)?;
        rustix::stdio::dup2_stderr(&file)?;
        let bytes = file.metadata()?.size();
        Ok(LogFile { path: path.to_owned(), file, bytes, bound })
    }

    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        if self.bytes > 0 && self.bytes + line.len() as u64 > self.bound {
            self.put_aside();
        }
        let written = self.file.write(line)?;
        self.bytes += written as u64;
        Ok(written)
    }

    /// If the file cannot be rotated, it is continued.
    fn put_aside(&mut self) {
        let old = |number: u32| self.path.with_extension(format!("log.{number}"));
        for number in (1..KEPT).rev() {
            // Missing files leave gaps, which later ones fill.
            drop(std::fs::rename(old(number), old(number + 1)));
        }
        if std::fs::rename(&self.path, old(1)).is_ok()
            && let Ok(new) = LogFile::open(&self.path, self.bound)
        {
            *self = new;
        } else {
            self.bytes = 0;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_filter_means_something() {
        fn check(text: &str, expect: bool) {
            assert_eq!(set_filter(text).is_ok(), expect, "{text:?}");
        }
        for good in ["info", "DEBUG", "off", "info,wizefs_fs=trace", "wizefs::rest", "debug,hyper=info", "warn, wizefs"]
        {
            check(good, true);
        }
        for odd in ["", " ", "debgu", "foo bar!!", "info,", "info,debgu", "wizefs=debgu", "wizefs!"] {
            check(odd, false);
        }
    }
}
