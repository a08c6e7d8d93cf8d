//! Runs blocking work for an async caller.

use std::any::Any;
use wizefs_api::error::{Error, Kind, Result};

/// One type for the work of all requests, so that the code which runs it is compiled once.
pub type Work<T> = Box<dyn FnOnce() -> Result<T> + Send>;

/// Run a blocking call of the node on a worker thread.
pub fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T> + Send + 'static,
) -> impl Future<Output = Result<T>> {
    unboxed(Box::new(move || Ok(Box::new(work()?))))
}

async fn unboxed<T: 'static>(work: Work<Box<dyn Any + Send>>) -> Result<T> {
    Ok(*on_worker(work).await?.downcast().expect("invariant: the work has boxed a value of this type"))
}

/// This is not generic, because tokio's code for a task is compiled again for each type that it runs.
async fn on_worker(work: Work<Box<dyn Any + Send>>) -> Result<Box<dyn Any + Send>> {
    let done = tokio::task::spawn_blocking(wizefs_fs::Actors::carry(work)).await;
    done.map_err(|e| Error::new(Kind::Internal, format!("a request failed: {e}")))?
}
