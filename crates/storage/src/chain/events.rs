//! Events for watchers: new blocks with their transactions, and mounts.
//!
//! Blocks are in the ledger forever, but a node remembers only the latest mounts. A watcher that was disconnected says where it
//! stopped, and gets everything since then that is still known.

use super::Chain;
use parking_lot::Mutex;
use std::collections::VecDeque;
use std::fmt;
use std::path::Path;
use std::str::FromStr;
use std::time::{SystemTime, UNIX_EPOCH};
use tokio::sync::watch;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_api::{self as api, Event};

/// How many mounts and unmounts are remembered.
const KEPT: usize = 1024;

/// The events that this node remembers, and the signal for every event.
pub struct Events {
    /// Distinguishes the memory of this process from that of others.
    session: u64,
    kept: Mutex<Kept>,
    bell: watch::Sender<u64>,
}

#[derive(Default)]
struct Kept {
    /// The number of the next event.
    next: u64,
    /// Each with the height of the ledger at that time.
    events: VecDeque<(u64, Event)>,
}

/// The position of a watcher: the next block, how much of it was sent, and the next of this node's own events.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Cursor {
    pub(crate) height: u64,
    /// How much of the block at `height` was sent. 0: nothing; 1: the block itself; then one more for each of its transactions.
    pub(crate) sent: u64,
    session: u64,
    own: u64,
}

impl Cursor {
    /// Move a position that is ahead of the ledger back to the next block. The ledger may have been restored from a copy since.
    pub(crate) fn not_after(&mut self, tip: u64) {
        if (self.height, self.sent) > (tip + 1, 0) {
            (self.height, self.sent) = (tip + 1, 0);
        }
    }
}

impl fmt::Display for Cursor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}-{:x}-{}", self.height, self.sent, self.session, self.own)
    }
}

impl FromStr for Cursor {
    type Err = Error;

    fn from_str(text: &str) -> Result<Cursor> {
        let parse = || {
            let mut parts = text.split('-');
            let mut number = |radix| u64::from_str_radix(parts.next()?, radix).ok();
            let cursor = Cursor { height: number(10)?, sent: number(10)?, session: number(16)?, own: number(10)? };
            parts.next().is_none().then_some(cursor)
        };
        parse().ok_or_else(|| Error::new(Kind::Usage, format!("{text:?} is not the id of an event")))
    }
}

impl Events {
    pub(super) fn new() -> Events {
        let session = SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_micros() as u64);
        Events { session, kept: Mutex::default(), bell: watch::Sender::new(0) }
    }

    /// Notify watchers that the ledger has something new.
    pub(super) fn ring(&self) {
        self.bell.send_modify(|count| *count = count.wrapping_add(1));
    }

    fn announce(&self, height: u64, event: Event) {
        let mut kept = self.kept.lock();
        kept.next += 1;
        kept.events.push_back((height, event));
        if kept.events.len() > KEPT {
            kept.events.pop_front();
        }
        drop(kept);
        self.ring();
    }

    pub(crate) fn mounted(&self, height: u64, bucket: &BucketName, mountpoint: &Path, read_only: bool) {
        let (bucket, mountpoint) = (bucket.clone(), mountpoint.to_owned());
        self.announce(height, Event::Mount(api::MountEvent { v: api::V, time: now(), bucket, mountpoint, read_only }));
    }

    pub(crate) fn unmounted(&self, height: u64, bucket: &BucketName, mountpoint: &Path, detached: bool) {
        let (bucket, mountpoint) = (bucket.clone(), mountpoint.to_owned());
        self.announce(
            height,
            Event::Unmount(api::UnmountEvent { v: api::V, time: now(), bucket, mountpoint, detached }),
        );
    }

    /// A check has begun, or found something.
    pub(crate) fn verified(&self, height: u64, bucket: &BucketName, checked: bool) {
        let bucket = bucket.clone();
        self.announce(height, Event::Verify(api::VerifyEvent { v: api::V, time: now(), bucket, checked }));
    }

    /// An import has begun or ended.
    pub fn imported(&self, height: u64, bucket: &BucketName, ended: bool) {
        let bucket = bucket.clone();
        self.announce(height, Event::Import(api::ImportEvent { v: api::V, time: now(), bucket, ended }));
    }

    /// A conversation or a contact has changed.
    pub(super) fn message(&self, height: u64, who: &str, id: Option<&str>) {
        let (who, id) = (who.to_owned(), id.map(str::to_owned));
        self.announce(height, Event::Message(api::MessageEvent { v: api::V, time: now(), who, id }));
    }

    /// This node's own events from the cursor on, up to the first one that follows a block that was not sent yet. Skips forgotten
    /// events, and those of another process.
    pub(crate) fn own_after(&self, cursor: &mut Cursor) -> Vec<(Cursor, Event)> {
        let kept = self.kept.lock();
        let oldest = kept.next - kept.events.len() as u64;
        if cursor.session != self.session || cursor.own > kept.next {
            (cursor.session, cursor.own) = (self.session, oldest);
        }
        let mut sent = Vec::new();
        let (first, at) = (cursor.own, cursor.height);
        let next = (oldest..).zip(&kept.events).filter(|(number, _)| *number >= first);
        for (number, (_, event)) in next.take_while(|(_, (height, _))| *height < at) {
            cursor.own = number + 1;
            sent.push((*cursor, event.clone()));
        }
        sent
    }
}

fn now() -> String {
    jiff::Timestamp::now().to_string()
}

impl Chain {
    /// The position of a watcher that wants only future events.
    pub fn watch_from_now(&self) -> Cursor {
        let own = self.events.kept.lock().next;
        Cursor { height: self.height() + 1, sent: 0, session: self.events.session, own }
    }

    /// Height of the newest block.
    pub fn height(&self) -> u64 {
        self.ledger.tip().header.height
    }

    /// Subscribe to a signal that changes with every event.
    pub fn bell(&self) -> watch::Receiver<u64> {
        self.events.bell.subscribe()
    }

    /// Tell watchers that a conversation has changed.
    pub fn report_message(&self, who: &str, id: Option<&str>) {
        self.events.message(self.height(), who, id);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_place_survives_the_wire() {
        let cursor = Cursor { height: 7, sent: 3, session: 0xabc, own: 12 };
        assert_eq!(cursor.to_string(), "7-3-abc-12");
        assert_eq!("7-3-abc-12".parse::<Cursor>().unwrap(), cursor);
        for odd in ["", "7", "7-3-abc", "7-3-abc-12-1", "a-3-abc-12", "7-3--12", "99999999999999999999-0-0-0"] {
            assert_eq!(odd.parse::<Cursor>().unwrap_err().kind, Kind::Usage, "{odd}");
        }
    }

    #[test]
    fn own_events_are_reported_once_each_and_from_the_start_to_strangers() {
        let events = Events::new();
        let name = BucketName::new("docs").unwrap();
        let sent = |cursor: &mut Cursor| events.own_after(cursor).len();
        let mut watcher = Cursor { height: 1, sent: 0, session: events.session, own: 0 };
        assert_eq!(sent(&mut watcher), 0);
        events.mounted(0, &name, Path::new("/m"), false);
        events.unmounted(0, &name, Path::new("/m"), false);
        assert_eq!((sent(&mut watcher), sent(&mut watcher)), (2, 0));
        let mut stranger = Cursor { height: 1, sent: 0, session: 1, own: 900 };
        assert_eq!((sent(&mut stranger), sent(&mut stranger)), (2, 0));
        for _ in 0..KEPT {
            events.mounted(0, &name, Path::new("/m"), false);
        }
        assert_eq!(sent(&mut watcher), KEPT);
        let mut late = Cursor { height: 1, sent: 0, session: events.session, own: 0 };
        assert_eq!(sent(&mut late), KEPT, "the oldest are forgotten");
    }

    #[test]
    fn own_events_come_after_the_blocks_before_them() {
        let events = Events::new();
        let name = BucketName::new("docs").unwrap();
        events.mounted(5, &name, Path::new("/m"), false);
        events.unmounted(7, &name, Path::new("/m"), false);
        let mut watcher = Cursor { height: 5, sent: 1, session: events.session, own: 0 };
        for (height, expect) in [(5, 0), (6, 1), (7, 0), (8, 1), (9, 0)] {
            watcher.height = height;
            assert_eq!(events.own_after(&mut watcher).len(), expect, "{height}");
        }
    }

    #[test]
    fn a_place_after_the_end_is_the_end() {
        fn check((height, sent): (u64, u64), expect: (u64, u64)) {
            let mut cursor = Cursor { height, sent, session: 1, own: 0 };
            cursor.not_after(7);
            assert_eq!((cursor.height, cursor.sent), expect, "{height} {sent}");
        }
        check((7, 3), (7, 3));
        check((8, 0), (8, 0));
        check((8, 2), (8, 0));
        check((50, 0), (8, 0));
    }
}
