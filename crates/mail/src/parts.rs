//! Letters that reach a box in several requests, because a web server in front of it limits their size.

use crate::Mail;
use crate::format::box_protocol::{PART_BYTES, Posting, Postmark};
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::io::Read;
use std::time::{Duration, Instant};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_datadir::spool::{Spool, expect_room};

/// How long the next part may take.
const TIMEOUT: Duration = Duration::from_secs(120);
/// The most letters that wait for more parts, in all boxes.
const MAX_WAITING: usize = 64;

/// The id of a box, and that of a letter.
pub(crate) type Key = (String, String);

/// The first parts of a letter, in a file without a name.
struct Begun {
    spool: Spool,
    size: u64,
    /// Its stamp, which only its sender knows.
    stamp: Option<u64>,
    since: Instant,
}

#[derive(Default)]
pub(super) struct Partial(Mutex<BTreeMap<Key, Begun>>);

impl Partial {
    pub(super) fn drop_stale(&self) {
        self.0.lock().retain(|_, begun| begun.since.elapsed() < TIMEOUT);
    }

    /// The announced sizes of the other letters for the same box.
    pub(super) fn others(&self, own: &Key) -> Vec<u64> {
        self.drop_stale();
        self.0.lock().iter().filter(|(key, _)| key.0 == own.0 && *key != own).map(|(_, begun)| begun.size).collect()
    }

    fn is_continued(begun: &Begun, posting: &Posting) -> bool {
        (begun.stamp, begun.size, Some(begun.spool.length())) == (posting.stamp, posting.size, posting.at)
    }
}

fn out_of_turn() -> Error {
    Error::new(Kind::Unauthorised, "this part does not continue a letter")
}

impl Mail {
    /// Check that a request may post. A letter needs a new stamp, and its later parts the same one. This does not wait for the disk.
    pub fn admit_posting(&self, id: &str, posting: &Posting) -> Result<()> {
        if posting.at.is_none_or(|at| at == 0) {
            return self.cancel_stamp(id, posting);
        }
        let waiting = self.host.partial.0.lock();
        let begun = waiting.get(&(id.to_owned(), posting.letter.clone()));
        begun.filter(|begun| Partial::is_continued(begun, posting)).map(drop).ok_or_else(out_of_turn)
    }

    /// Store a letter that was admitted, or a part of it. Returns `None` while parts are missing.
    pub fn box_take(&self, id: &str, posting: &Posting, body: &mut dyn Read) -> Result<Option<Postmark>> {
        let Some(at) = posting.at else { return self.box_post(id, posting, body).map(Some) };
        let (room, waiting) = (self.reserve(id, posting)?, &self.host.partial.0);
        let (key, mut part) = ((id.to_owned(), posting.letter.clone()), Vec::new());
        let count = body.take(PART_BYTES + 1).read_to_end(&mut part).ok();
        if count.map(|count| count as u64) != Some(PART_BYTES.min(posting.size.saturating_sub(at))) {
            return Err(Error::new(Kind::Usage, format!("each part but the last has {PART_BYTES} bytes")));
        }
        let begun = waiting.lock().remove(&key).filter(|begun| Partial::is_continued(begun, posting));
        let mut spool = match begun {
            Some(begun) => begun.spool,
            None if at > 0 => return Err(out_of_turn()),
            None if waiting.lock().len() >= MAX_WAITING => {
                return Err(Error::new(Kind::Overloaded, "too many letters at once"));
            }
            None => Spool::new(self.root.path())?,
        };
        expect_room(self.root.path(), part.len() as u64)?;
        spool.write(&part)?;
        if spool.length() < posting.size {
            waiting
                .lock()
                .insert(key, Begun { spool, size: posting.size, stamp: posting.stamp, since: Instant::now() });
            return Ok(None);
        }
        drop(room);
        self.box_post(id, posting, &mut spool.since(0)).map(Some)
    }
}
