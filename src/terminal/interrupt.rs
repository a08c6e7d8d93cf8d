//! Signals that end a command while it waits for a node or a person.

use std::cell::RefCell;
use std::future::poll_fn;
use std::io;
use std::task::Poll;
use tokio::runtime::Runtime;
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::sync::oneshot;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_server::signals::{ENDING, change_mask, unblock};

thread_local! {
    /// The listeners stay from one wait to the next, because a signal that nobody listens for is lost.
    static LISTENERS: RefCell<Vec<(u8, Signal)>> = {
        let listen = |number: i32| Some((number as u8, signal(SignalKind::from_raw(number)).ok()?));
        RefCell::new(ENDING.into_iter().filter_map(listen).collect())
    };
}

/// Waits for the next INT, TERM, HUP or QUIT, and returns it as a failure. One that has come since the last wait of this thread counts.
pub(crate) async fn interrupted() -> Error {
    let next = poll_fn(|context| {
        let has_come =
            |(number, listener): &mut (u8, Signal)| listener.poll_recv(context).is_ready().then_some(*number);
        LISTENERS.with_borrow_mut(|all| all.iter_mut().find_map(has_come)).map_or(Poll::Pending, Poll::Ready)
    });
    Error::new(Kind::Signal(next.await), "interrupted").without_hint()
}

/// Run something that a signal would not interrupt, such as reading from a terminal, because installed handlers stay. A signal
/// abandons the work.
///
/// # Errors
/// [`Kind::Signal`].
pub(crate) fn unless_interrupted<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Result<T> {
    let cannot = |e: io::Error| Error::io(Kind::Internal, "cannot start", &e);
    let (done, result) = oneshot::channel();
    // This is not a thread of the runtime, which would wait for it when it ends.
    std::thread::Builder::new().spawn(move || done.send(work())).map_err(cannot)?;
    runtime().map_err(cannot)?.block_on(async {
        tokio::select! {
            result = result => result.map_err(|_| Error::new(Kind::Internal, "the work ended without a result")),
            signal = interrupted() => Err(signal),
        }
    })
}

/// While this lives, the signals that end a command stay pending. Unlike a handler, that needs no runtime, so the process can fork.
pub(crate) struct Deferred(());

pub(crate) fn defer() -> Deferred {
    change_mask(libc::SIG_BLOCK);
    Deferred(())
}

impl Deferred {
    /// Hand the pending signals to the next [`interrupted`].
    pub(crate) fn resume(self) -> Result<()> {
        let runtime = runtime().map_err(|e| Error::io(Kind::Internal, "cannot start", &e))?;
        let _entered = runtime.enter();
        LISTENERS.with_borrow(|_installed| ());
        Ok(())
    }
}

impl Drop for Deferred {
    fn drop(&mut self) {
        unblock();
    }
}

/// The runtime of a command that asks a node.
///
/// # Errors
/// Those of the system.
pub fn runtime() -> io::Result<Runtime> {
    tokio::runtime::Builder::new_current_thread().enable_all().build()
}

/// Let SIGINT and SIGTERM end the process again, for long work that survives a crash. A request to a node leaves their handlers.
pub(crate) fn end_at_once() {
    for number in [libc::SIGINT, libc::SIGTERM] {
        // SAFETY: installing SIG_DFL has no handler that could run.
        unsafe { libc::signal(number, libc::SIG_DFL) };
    }
}

/// From now on, SIGUSR1, which asks for progress, does not end commands that have none to show.
pub fn survive_questions() {
    // SAFETY: installing SIG_IGN has no handler that could run.
    unsafe {
        libc::signal(libc::SIGUSR1, libc::SIG_IGN);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures_util::FutureExt;

    #[test]
    fn a_signal_between_two_waits_ends_the_second() {
        runtime().unwrap().block_on(async {
            assert!(interrupted().now_or_never().is_none());
            let mut other = signal(SignalKind::hangup()).unwrap();
            rustix::process::kill_process(rustix::process::getpid(), rustix::process::Signal::HUP).unwrap();
            other.recv().await;
            assert_eq!(interrupted().now_or_never().map(|error| error.kind), Some(Kind::Signal(libc::SIGHUP as u8)));
            assert!(interrupted().now_or_never().is_none());
        });
    }
}
