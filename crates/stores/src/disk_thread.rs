//! Runs the system calls for a store's folder on another thread, because a network disk can block them for ever.

use crate::store::Stop;
use parking_lot::Mutex;
use std::path::{Path, PathBuf};
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};
use wizefs_api::error::{Error, Kind, Result};

/// The time for one object. A pack needs less than this at 1 Mbit/s.
const TIMEOUT: Duration = Duration::from_secs(180);
const TICK: Duration = Duration::from_millis(50);

/// The calls that nobody waits for any more. They end before the next one begins, or a late deletion could remove a new object.
static ABANDONED: Mutex<Vec<(PathBuf, JoinHandle<()>)>> = Mutex::new(Vec::new());

fn is_blocked(folder: &Path) -> bool {
    let mut abandoned = ABANDONED.lock();
    abandoned.retain(|(_, thread)| !thread.is_finished());
    abandoned.iter().any(|(path, _)| path == folder)
}

pub(super) fn run<T: Send + 'static>(
    folder: &Path,
    stop: &Stop,
    work: impl FnOnce() -> Result<T> + Send + 'static,
) -> Result<T> {
    let begun = Instant::now();
    let is_late = || stop() || begun.elapsed() > TIMEOUT;
    let silent = || {
        let error = Error::new(Kind::Unreachable, format!("{} has not answered in time", folder.display()));
        error.hint("check the disk of the store")
    };

    while is_blocked(folder) {
        if is_late() {
            return Err(silent());
        }
        thread::sleep(TICK);
    }

    let (sender, receiver) = channel();
    // Sending fails only if the call was abandoned.
    let thread = thread::Builder::new().name("offsite-disk".to_owned()).spawn(move || drop(sender.send(work())));
    let thread = thread.map_err(|e| Error::io(Kind::Overloaded, "cannot start a thread", &e))?;
    loop {
        match receiver.recv_timeout(TICK) {
            Ok(result) => return result,
            Err(RecvTimeoutError::Timeout) if !is_late() => {}
            Err(_) => {
                ABANDONED.lock().push((folder.to_owned(), thread));
                return Err(silent());
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::Arc;

    #[test]
    fn a_call_that_hangs_is_abandoned_and_none_overtakes_it() {
        let folder = Path::new("/hanging");
        let at_once: Stop = Arc::new(|| true);
        let (release, released) = channel();
        let hanging = run(folder, &at_once, move || Ok(released.recv() == Ok(())));
        assert_eq!(hanging.unwrap_err().kind, Kind::Unreachable);
        assert_eq!(run(folder, &at_once, || Ok(1)).unwrap_err().kind, Kind::Unreachable);

        release.send(()).unwrap();
        assert_eq!(run(folder, &(Arc::new(|| false) as Stop), || Ok(2)), Ok(2));
    }
}
