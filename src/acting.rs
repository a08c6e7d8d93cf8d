//! Carries the client of a request from its task to the threads that work for it.
//!
//! A thread acts for somebody while it serves a request: for a client here, and for a process in `fs/src/fuse/adapter.rs`. That
//! is not a parameter, so work that moves to another thread needs `carry`, or it names nobody.

use wizefs_fs::Actors;

tokio::task_local! {
    static CLIENT: Actors;
}

/// Serve a request of this client.
pub(crate) async fn scope<T>(client: Actors, request: impl Future<Output = T>) -> T {
    CLIENT.scope(client, request).await
}

/// The client for whom this task or thread works.
pub(crate) fn client() -> Actors {
    CLIENT.try_with(Actors::clone).unwrap_or_else(|_| Actors::current())
}

/// `work`, so that it is done for the same client on another thread.
pub(crate) fn carry<T>(work: impl FnOnce() -> T) -> impl FnOnce() -> T {
    let client = client();
    move || {
        let _acting = client.act();
        work()
    }
}
