//! Two disks that take turns are never there together. So what one lacks goes into its outbox while the other is there.

use crate::backup::Backup;
use std::sync::atomic::Ordering;
use wizefs_api::clock::{HOUR, age};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_storage::versions::outflow::{Outflow, Uploader};
use wizefs_stores::Stop;

/// Takes the place of a store that is away.
struct Outbox<'a> {
    backup: Backup<'a>,
    stop: Stop,
}

impl Uploader for Outbox<'_> {
    fn expect_running(&self) -> Result<()> {
        if (self.stop)() { Err(Error::new(Kind::Stopping, "the node is stopping")) } else { Ok(()) }
    }

    /// It may fill a third of the room above the margin, like repair copies.
    fn connect(&mut self) -> Result<()> {
        let (mut waiting, mut free) = (0, 0);
        for packs in self.backup.remote().all()?.values() {
            let unsent = packs.spread().unsent;
            waiting += unsent;
            free = packs.capacity(u64::MAX)?.saturating_sub(unsent);
        }
        if waiting < free / 2 { Ok(()) } else { Err(Error::new(Kind::NoSpace, "the rest follows at the next turn")) }
    }

    fn upload(&mut self) -> Result<()> {
        self.connect()
    }
}

impl Backup<'_> {
    /// Once an hour while it is away.
    pub(super) fn carry(&self) {
        let now_us = self.offsite.runner.now_us();
        if !self.is_away() || age(now_us, self.state.carried_us.load(Ordering::Relaxed)) < HOUR {
            return;
        }
        self.state.carried_us.store(now_us, Ordering::Relaxed);

        let stop = self.until_stopping();
        let mut outbox = Outbox { backup: *self, stop: Stop::clone(&stop) };
        let carried = self
            .lock(&stop)
            .and_then(|_writing| self.remote().carry(self.settings()?.keep, &mut Outflow::new(&mut outbox, &stop)));
        if let Err(error) = carried {
            // A store that lacks versions for long is a problem.
            tracing::info!(store = self.name(), %error, "not all that it lacks is in its outbox");
        }
    }
}
