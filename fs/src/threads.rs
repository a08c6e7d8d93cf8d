//! Starts the threads that live as long as a bucket is open.
//!
//! A thread inherits the nice value of its creator, and only root can raise a priority again. So a bucket that a background check has
//! opened would later record its mount at the priority of that check. One thread with normal priority starts these threads instead.

use parking_lot::Mutex;
use std::io;
use std::sync::mpsc::{self, Sender};
use std::thread::{Builder, JoinHandle};

type Request = Box<dyn FnOnce() + Send>;

static STARTER: Mutex<Option<Sender<Request>>> = Mutex::new(None);

/// From now on, the threads of all buckets begin with the priority of the calling thread. The process must not fork afterwards.
///
/// # Errors
/// No thread can be started.
pub fn fix_priority() -> io::Result<()> {
    let (sender, requests) = mpsc::channel::<Request>();
    Builder::new().name("starter".into()).spawn(move || {
        for request in requests {
            request();
        }
    })?;

    // An earlier starter ends when its sender is dropped.
    *STARTER.lock() = Some(sender);
    Ok(())
}

pub(crate) fn spawn(name: &str, work: impl FnOnce() + Send + 'static) -> io::Result<JoinHandle<()>> {
    let builder = Builder::new().name(name.into());
    let Some(starter) = STARTER.lock().clone() else { return builder.spawn(work) };

    let (answer, started) = mpsc::channel();
    // The caller waits for the answer below, so sending it cannot fail.
    let request = Box::new(move || drop(answer.send(builder.spawn(work))));

    let has_ended = || io::Error::other("the thread that starts other threads has ended");
    starter.send(request).map_err(|_| has_ended())?;
    started.recv().map_err(|_| has_ended())?
}
