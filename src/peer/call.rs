//! A short connection of a shard with a node of its main chain. It needs no task of a running node.

use super::connection::{Sender, Traffic, connect};
use super::link::ask;
use super::{Expected, PeerKeys};
use crate::error::{Error, Kind, Result};
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::time::Instant;
use tokio::runtime::{Builder, Runtime};
use wizefs_ledger::LogKey;

/// Runs the connection while somebody waits for it.
struct Driver {
    runtime: Option<Runtime>,
    address: String,
    until: Instant,
}

impl Driver {
    fn run<T>(&self, work: impl Future<Output = Result<T>>) -> Result<T> {
        let in_time = async { tokio::time::timeout_at(self.until.into(), work).await.ok() };
        let silent = || Error::new(Kind::Unreachable, format!("{} does not answer", self.address)).without_hint();
        self.runtime.as_ref().and_then(|runtime| runtime.block_on(in_time)).ok_or_else(silent)?
    }
}

impl Drop for Driver {
    /// Nobody waits for a name that is still being looked up.
    fn drop(&mut self) {
        self.runtime.take().into_iter().for_each(Runtime::shutdown_background);
    }
}

/// Dropping it closes the connection, because the port has few places for strangers.
pub(crate) struct Call {
    sender: Sender,
    driver: Driver,
}

impl Call {
    /// Connect with the key `link`. This and all questions end at `until`.
    ///
    /// # Errors
    /// [`Kind::Unreachable`].
    pub(crate) fn open(address: &str, link: LogKey, expected: Expected, until: Instant) -> Result<Call> {
        let runtime = Builder::new_current_thread().enable_all().build();
        let runtime = Some(runtime.map_err(|e| Error::io(Kind::Internal, "cannot prepare a connection", &e))?);
        let (driver, keys) = (Driver { runtime, address: address.to_owned(), until }, PeerKeys::of_link(link));
        let (sender, _) = driver.run(connect(address, &keys, expected, Traffic::Messages))?;
        Ok(Call { sender, driver })
    }

    /// Send JSON, and parse the answer.
    ///
    /// # Errors
    /// [`Kind::Unreachable`], or the error of the other node.
    pub(crate) fn ask<T: DeserializeOwned>(&mut self, route: &str, question: &impl Serialize) -> Result<T> {
        self.driver.run(ask(&mut self.sender, route, question))
    }
}
