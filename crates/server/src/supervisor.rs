//! Reports to a service manager (systemd) that the node is ready, what it does, that it is alive, and that it stops.
//!
//! Without a service manager, every call does nothing.

use sd_notify::NotifyState;
use std::io;
use std::os::linux::net::SocketAddrExt;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::net::{SocketAddr, UnixDatagram};
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel};
use std::time::Duration;

/// How long the service manager waits for the next sign of a long start.
const PATIENCE: Duration = Duration::from_secs(60);

/// Report that the node serves.
pub(crate) fn ready() {
    notify_systemd(&[NotifyState::Ready, NotifyState::Status("serving")]);
}

/// Report that the start continues.
pub(crate) fn phase(text: &str) {
    notify_systemd(&[NotifyState::Status(text), more_time()]);
}

/// Report that the node stops.
pub(crate) fn stopping() {
    notify_systemd(&[NotifyState::Stopping, NotifyState::Status("unmounting and sealing")]);
}

/// Until the result is dropped, ask the manager for more time as long as `done`, which counts the work, grows.
pub(crate) fn more_time_while(done: impl Fn() -> u64 + Send + 'static) -> Sender<()> {
    let (stopping, ended) = channel();
    let beat = move || ask_for_time(&ended, PATIENCE / 3, &done, &|| notify_systemd(&[more_time()]));
    if let Err(e) = std::thread::Builder::new().name("stopping".to_owned()).spawn(beat) {
        tracing::warn!(error = %e, "the service manager may end the node before it has closed its buckets");
    }
    stopping
}

/// Call `ask` after each `pause` in which `done` grew, until the other end of `ended` is gone.
fn ask_for_time(ended: &Receiver<()>, pause: Duration, done: &dyn Fn() -> u64, ask: &dyn Fn()) {
    let mut before = done();
    while ended.recv_timeout(pause) == Err(RecvTimeoutError::Timeout) {
        let now = done();
        if now > before {
            ask();
        }
        before = now;
    }
}

fn more_time() -> NotifyState<'static> {
    NotifyState::ExtendTimeoutUsec(u32::try_from(PATIENCE.as_micros()).unwrap_or(u32::MAX))
}

/// Report that the node is alive, twice as often as the manager requires, until the runtime ends.
pub(crate) async fn live() {
    let Some(patience) = sd_notify::watchdog_enabled() else { return };
    let mut beat = tokio::time::interval((patience / 2).max(Duration::from_millis(1)));
    loop {
        beat.tick().await;
        notify_systemd(&[NotifyState::Watchdog]);
    }
}

fn notify_systemd(state: &[NotifyState<'_>]) {
    if let Err(e) = notify(state) {
        tracing::debug!(error = %e, "the service manager does not listen");
    }
}

/// The crate only supports sockets with a path. `@NAME` is an abstract one, as container managers use it.
fn notify(state: &[NotifyState<'_>]) -> io::Result<()> {
    let manager = std::env::var_os("NOTIFY_SOCKET").unwrap_or_default();
    let Some(name) = manager.as_bytes().strip_prefix(b"@") else { return sd_notify::notify(state) };
    let text: String = state.iter().map(|one| format!("{one}\n")).collect();
    UnixDatagram::unbound()?.send_to_addr(text.as_bytes(), &SocketAddr::from_abstract_name(name)?).map(drop)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::cell::Cell;

    #[test]
    fn more_time_is_asked_for_while_work_is_done_and_not_else() {
        let (stopping, ended) = channel();
        // The work grows at every second check, and ends after ten.
        let (looks, asked) = (Cell::new(0), Cell::new(0));
        let stopping = Cell::new(Some(stopping));
        let done = || {
            looks.set(looks.get() + 1);
            if looks.get() == 10 {
                drop(stopping.take());
            }
            looks.get() / 2
        };
        ask_for_time(&ended, Duration::from_millis(1), &done, &|| asked.set(asked.get() + 1));
        assert_eq!((looks.get(), asked.get()), (10, 5));
    }
}
