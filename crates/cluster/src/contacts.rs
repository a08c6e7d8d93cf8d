//! When this node last heard from the others, and how long their answers take.

use std::collections::BTreeMap;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::time::Instant;

/// A slower answer counts as this long, because it comes from a node that was stuck, not from one that is far away.
const LONGEST_ROUND_TRIP: Duration = Duration::from_secs(3);

/// The contacts of this node.
pub(crate) struct Contacts(Mutex<State>);

struct State {
    others: BTreeMap<u64, Contact>,
    /// Signalled when a node greets this one.
    greetings: BTreeMap<u64, watch::Sender<()>>,
    /// The round trip between this node and the master, or the voters while there is no master.
    round_trip: Duration,
    /// When a master last sent entries or a heartbeat.
    heard: Option<Instant>,
    /// When a majority last followed a master, as far as this node knows. At first it is the start of this node.
    majority: Instant,
    has_seen_majority: bool,
    is_withdrawn: bool,
}

#[derive(Clone, Copy, Default)]
struct Contact {
    round_trip: Duration,
    /// When it last accepted this node as the master.
    confirmed: Option<Instant>,
}

fn smooth(known: &mut Duration, measured: Duration) {
    *known = (*known + measured.min(LONGEST_ROUND_TRIP)) / 2;
}

impl Contacts {
    pub(crate) fn new() -> Contacts {
        Contacts(Mutex::new(State {
            others: BTreeMap::new(),
            greetings: BTreeMap::new(),
            round_trip: Duration::ZERO,
            heard: None,
            majority: Instant::now(),
            has_seen_majority: false,
            is_withdrawn: false,
        }))
    }

    /// Note that a node has greeted this one.
    pub(crate) fn note_greeting(&self, node: u64) {
        self.0.lock().greetings.entry(node).or_default().send_replace(());
    }

    /// Watch for the greetings of a node.
    pub(crate) fn greetings(&self, node: u64) -> watch::Receiver<()> {
        self.0.lock().greetings.entry(node).or_default().subscribe()
    }

    /// Note how long a node took to answer a heartbeat.
    pub(crate) fn note_heartbeat(&self, node: u64, took: Duration) {
        smooth(&mut self.0.lock().others.entry(node).or_default().round_trip, took);
    }

    /// Note how long a node took to answer a request for its vote.
    pub(crate) fn note_vote(&self, node: u64, took: Duration) {
        self.note_heartbeat(node, took);
        smooth(&mut self.0.lock().round_trip, took);
    }

    /// Note that a node has accepted this one as the master.
    pub(crate) fn note_follower(&self, node: u64) {
        self.0.lock().others.entry(node).or_default().confirmed = Some(Instant::now());
    }

    /// Note a message of the master, and the round trip that the master has measured.
    pub(crate) fn note_master(&self, round_trip: Duration) {
        let mut state = self.0.lock();
        state.heard = Some(Instant::now());
        state.round_trip = round_trip.min(LONGEST_ROUND_TRIP);
    }

    /// Note that a majority followed a master this long ago.
    pub(crate) fn note_majority(&self, ago: Duration) {
        let mut state = self.0.lock();
        if let Some(time) = Instant::now().checked_sub(ago).filter(|time| *time > state.majority) {
            state.majority = time;
            state.has_seen_majority = true;
        }
    }

    pub(crate) fn has_seen_majority(&self) -> bool {
        self.0.lock().has_seen_majority
    }

    /// Get the round trip to the master, or to the voters while there is no master.
    pub(crate) fn round_trip(&self) -> Duration {
        self.0.lock().round_trip
    }

    /// Get the round trip to a node, as this one has measured it as the master.
    pub(crate) fn round_trip_to(&self, node: u64) -> Duration {
        self.0.lock().others.get(&node).map_or(Duration::ZERO, |contact| contact.round_trip)
    }

    /// Get the time since a master was last heard.
    pub(crate) fn since_master(&self) -> Duration {
        self.0.lock().heard.map_or(Duration::MAX, |heard| heard.elapsed())
    }

    /// Get the time since a node last accepted this one as the master.
    pub(crate) fn since_follower(&self, node: u64) -> Duration {
        let confirmed = self.0.lock().others.get(&node).and_then(|contact| contact.confirmed);
        confirmed.map_or(Duration::MAX, |confirmed| confirmed.elapsed())
    }

    /// Get the time since a majority last followed a master.
    pub(crate) fn since_majority(&self) -> Duration {
        self.0.lock().majority.elapsed()
    }

    /// Whether this node must not act as the master, so that the others elect one of themselves.
    pub(crate) fn is_withdrawn(&self) -> bool {
        self.0.lock().is_withdrawn
    }

    pub(crate) fn set_withdrawn(&self, is_withdrawn: bool) {
        self.0.lock().is_withdrawn = is_withdrawn;
    }
}
