//! A short connection of a shard with a node of its main chain. It needs no task of a running node.

use crate::connection::{Sender, Traffic, connect};
use crate::link::ask;
use crate::{Expected, PeerKeys};
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::time::{Duration, Instant};
use tokio::runtime::{Builder, Runtime};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_ledger::LogKey;

/// Runs the connection while somebody waits for it.
struct Driver {
    runtime: Option<Runtime>,
    address: String,
}

impl Driver {
    fn run<T>(&self, patience: Duration, work: impl Future<Output = Result<T>>) -> Result<T> {
        let in_time = async { tokio::time::timeout(patience, work).await.ok() };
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
pub struct Call {
    sender: Sender,
    driver: Driver,
    /// How long each answer may take.
    patience: Duration,
}

impl Call {
    /// Connect with the key `link`. The node may be silent for `patience` in each step, and for longer if it is far away.
    ///
    /// # Errors
    /// [`Kind::Unreachable`].
    pub fn open(address: &str, link: LogKey, expected: Expected, patience: Duration) -> Result<Call> {
        let runtime = Builder::new_current_thread().enable_all().build();
        let runtime = Some(runtime.map_err(|e| Error::io(Kind::Internal, "cannot prepare a connection", &e))?);
        let (driver, keys) = (Driver { runtime, address: address.to_owned() }, PeerKeys::of_link(link));

        let began = Instant::now();
        let (sender, _) = driver.run(patience, connect(address, &keys, expected, Traffic::Messages))?;
        // Connecting takes two round trips. An answer that needs a block may take eight.
        Ok(Call { sender, driver, patience: patience + 4 * began.elapsed() })
    }

    /// Send JSON, and parse the answer.
    ///
    /// # Errors
    /// [`Kind::Unreachable`], or the error of the other node.
    pub fn ask<T: DeserializeOwned>(&mut self, route: &str, question: &impl Serialize) -> Result<T> {
        self.driver.run(self.patience, ask(&mut self.sender, route, question))
    }
}
