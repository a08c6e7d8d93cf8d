//! What everybody may do with a box that this root keeps: post a letter; and with a secret, list, fetch and delete.

use crate::Mail;
use crate::format::box_protocol::{Challenge, Listed, Listing, Posting, Postmark, Puzzle, id_of};
use crate::format::{DAY, is_hex, now, random, sealing};
use crate::parts::Partial;
use crate::store::{Store, time_name};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Read};
use std::sync::atomic::{AtomicI64, Ordering};
use tokio::sync::watch;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::bucket_path;
use wizefs_api::{self as api, BucketRole};
use wizefs_fs::Verified;

/// The file that makes a folder a box.
pub(super) const ABOUT: &str = "box.json";
/// How long a letter waits, in seconds.
const LIFE: i64 = 30 * DAY;
/// The most letters in a box.
const LETTERS: usize = 10_000;
/// The most letters on their way into one box.
const ARRIVING: usize = 8;
/// After this many stamps the challenge changes, so that they can be forgotten.
const STAMPS: usize = 10_000;

#[derive(Serialize, Deserialize)]
pub(super) struct About {
    pub(super) name: String,
    pub(super) quota: u64,
}

/// A letter in a box. Its file is called `TIME_END_LETTER`.
pub(super) struct Kept {
    path: String,
    end: i64,
    letter: String,
    pub(super) size: u64,
}

/// What a host keeps in memory.
#[derive(Default)]
pub(super) struct Host {
    /// The challenge, and the stamps that were used with it.
    stamps: Mutex<(String, BTreeSet<(String, u64)>)>,
    /// The announced sizes of the letters on their way, by box and letter.
    arriving: Mutex<BTreeMap<(String, String), u64>>,
    /// The letters of which only some parts are there.
    pub(super) partial: Partial,
    /// No letter ends before this time.
    next_end: AtomicI64,
    /// Changes with each new letter.
    news: watch::Sender<()>,
}

/// The room for a letter on its way.
pub(super) struct Reserved<'a>(&'a Host, (String, String));

impl Drop for Reserved<'_> {
    fn drop(&mut self) {
        self.0.arriving.lock().remove(&self.1);
    }
}

/// A wrong secret gets the same reply as a wrong address.
fn missing() -> Error {
    Error::new(Kind::NotFound, "there is no such box or letter")
}

impl Store<'_> {
    pub(super) fn box_ids(&self) -> Result<Vec<String>> {
        Ok(self.list("", "")?.into_iter().map(|item| item.name).filter(|name| is_hex(name, 64)).collect())
    }

    pub(super) fn about(&self, id: &str) -> Result<Option<About>> {
        let about = self.read(&format!("{id}/{ABOUT}"))?.map(|text| serde_json::from_str(&text)).transpose();
        about.map_err(|why| Error::new(Kind::ConfigParse, format!("{}/{id}/{ABOUT}: {why}", self.bucket)))
    }

    /// The letters of a box whose ids contain `letter`, oldest first.
    pub(super) fn kept(&self, id: &str, letter: &str) -> Result<Vec<Kept>> {
        let kept = self.list(id, letter)?.into_iter().filter_map(|item| {
            let (end, letter) =
                item.name.split_once('_')?.1.split_once('_').filter(|(_, letter)| is_hex(letter, 64))?;
            Some(Kept {
                path: format!("{id}/{}", item.name),
                end: end.parse().ok()?,
                letter: letter.to_owned(),
                size: item.size,
            })
        });
        Ok(kept.collect())
    }

    fn kept_letter(&self, id: &str, letter: &str) -> Result<Option<Kept>> {
        Ok(self.kept(id, letter)?.into_iter().find(|kept| kept.letter == letter))
    }
}

impl Mail {
    fn hosted(&self, id: &str) -> Result<(Store<'_>, About)> {
        let store = self.store_of(BucketRole::Boxes).filter(|_| is_hex(id, 64)).ok_or_else(missing)?;
        let about = store.about(id)?.ok_or_else(missing)?;
        Ok((store, about))
    }

    fn owned(&self, id: &str, secret: &str) -> Result<Store<'_>> {
        if id_of(secret) == id { Ok(self.hosted(id)?.0) } else { Err(missing()) }
    }

    pub(super) fn reserve(&self, id: &str, posting: &Posting) -> Result<Reserved<'_>> {
        let (store, about) = self.hosted(id)?;
        if !is_hex(&posting.letter, 64) {
            return Err(Error::new(Kind::Usage, "the id of a letter is 64 hex digits"));
        }
        if posting.size > about.quota {
            return Err(Error::new(Kind::TooLarge, "the letter is larger than the box"));
        }
        let (key, mut arriving) = ((id.to_owned(), posting.letter.clone()), self.host.arriving.lock());
        let mut sizes: Vec<u64> = arriving.iter().filter(|((to, _), _)| to == id).map(|(_, size)| *size).collect();
        sizes.extend(self.host.partial.others(&key));
        if sizes.len() >= ARRIVING || arriving.contains_key(&key) {
            return Err(Error::new(Kind::Overloaded, "too many letters at once"));
        }
        sizes.extend(store.kept(id, "")?.iter().filter(|kept| kept.letter != posting.letter).map(|kept| kept.size));
        if sizes.len() >= LETTERS || sizes.into_iter().fold(posting.size, u64::saturating_add) > about.quota {
            return Err(Error::new(Kind::NoSpace, "the box is full"));
        }
        arriving.insert(key.clone(), posting.size);
        Ok(Reserved(&self.host, key))
    }

    /// The challenge for the stamp of a letter, if the box has room for it.
    pub fn box_challenge(&self, id: &str, posting: &Posting) -> Result<Challenge> {
        drop(self.reserve(id, posting)?);
        let mut stamps = self.host.stamps.lock();
        if stamps.0.is_empty() {
            stamps.0 = api::hex(&random()?);
        }
        Ok(Challenge { challenge: stamps.0.clone(), parts: true })
    }

    /// Check the stamp of a letter, and use it up. This does not wait for the disk.
    pub(crate) fn cancel_stamp(&self, id: &str, posting: &Posting) -> Result<()> {
        let mut stamps = self.host.stamps.lock();
        let is_solved = |stamp: &u64| Puzzle::new(&stamps.0, id, &posting.letter).is_solved_by(*stamp);
        let stamp = posting.stamp.filter(|_| !stamps.0.is_empty() && is_hex(&posting.letter, 64)).filter(is_solved);
        if !stamp.is_some_and(|stamp| stamps.1.insert((posting.letter.clone(), stamp))) {
            return Err(Error::new(Kind::Unauthorised, "the stamp is missing, wrong or used"));
        }
        if stamps.1.len() >= STAMPS {
            *stamps = Default::default();
        }
        Ok(())
    }

    /// Store a letter whose stamp was checked. If the box has it already, the first one stays.
    pub(crate) fn box_post(&self, id: &str, posting: &Posting, body: &mut dyn Read) -> Result<Postmark> {
        let (_room, (store, _)) = (self.reserve(id, posting)?, self.hosted(id)?);
        let mut content = Announced { body, size: posting.size, read: 0, is_wrong: false };
        let end = posting.until.unwrap_or(i64::MAX).clamp(0, now() + LIFE);
        let wrong = || Error::new(Kind::Usage, "the body is not a sealed file of the announced size");
        let path = match store.kept_letter(id, &posting.letter)? {
            Some(kept) => io::copy(&mut content, &mut io::sink()).map(|_| kept.path).map_err(|_| wrong())?,
            None => {
                let path = format!("{id}/{}_{end}_{}", time_name(jiff::Timestamp::now()), posting.letter);
                store
                    .put_pending(&path, &mut content)
                    .map_err(|error| if content.is_wrong { wrong() } else { error })?;
                path
            }
        };
        let postmark = self.postmark(&store, &path);
        self.host.next_end.fetch_min(end, Ordering::AcqRel);
        self.host.news.send_replace(());
        self.work.notify_one();
        postmark
    }

    fn postmark(&self, store: &Store<'_>, path: &str) -> Result<Postmark> {
        // The transaction is looked up first, because the owner may fetch and delete the letter at any moment.
        let api::Stored { txid, sha256, .. } =
            self.files.recorded(&store.bucket, &bucket_path(path.as_bytes())?)?.stored;
        store.commit()?;
        let proof = txid.as_ref().and_then(|txid| self.ledger.prove(&txid.parse().ok()?).ok()?);
        Ok(Postmark { txid, sha256, proof: proof.map(|proof| proof.to_text()) })
    }

    /// A signal that changes with each new letter.
    pub fn box_news(&self) -> watch::Receiver<()> {
        self.host.news.subscribe()
    }

    pub fn box_list(&self, id: &str, secret: &str) -> Result<Listing> {
        let mut kept = self.owned(id, secret)?.kept(id, "")?;
        kept.retain(|kept| kept.end > now());
        let tag = id_of(&kept.iter().map(|kept| kept.path.as_str()).collect::<String>());
        Ok(Listing {
            tag,
            letters: kept.into_iter().map(|Kept { letter, size, .. }| Listed { letter, size }).collect(),
        })
    }

    pub fn box_fetch(&self, id: &str, secret: &str, letter: &str) -> Result<Verified> {
        let store = self.owned(id, secret)?;
        let kept = store.kept_letter(id, letter)?.filter(|kept| kept.end > now()).ok_or_else(missing)?;
        store.open(&kept.path)?.ok_or_else(missing)
    }

    /// Delete a letter if it is there, for the owner of the box or for its sender.
    pub fn box_delete(&self, id: &str, secret: &str, letter: &str) -> Result<()> {
        let store = if id_of(secret) == letter { self.hosted(id)?.0 } else { self.owned(id, secret)? };
        let Some(kept) = store.kept_letter(id, letter)? else { return Ok(()) };
        store.remove(&kept.path)?;
        store.commit()
    }

    /// Delete the letters whose time is over. Returns when the next one ends.
    pub(super) fn sweep_boxes(&self) -> Result<i64> {
        let next_end = &self.host.next_end;
        self.host.partial.drop_stale();
        let Some(store) = self.store_of(BucketRole::Boxes) else { return Ok(i64::MAX) };
        if next_end.load(Ordering::Acquire) <= now() {
            // If this fails, it is tried again in an hour.
            next_end.store(now() + 3600, Ordering::Release);
            for id in store.box_ids()? {
                for kept in store.kept(&id, "")? {
                    if kept.end <= now() {
                        store.remove(&kept.path)?;
                    } else {
                        next_end.fetch_min(kept.end, Ordering::AcqRel);
                    }
                }
            }
        }
        Ok(next_end.load(Ordering::Acquire))
    }
}

/// A body that must be a sealed file of the announced size.
struct Announced<'a> {
    body: &'a mut dyn Read,
    size: u64,
    read: u64,
    is_wrong: bool,
}

impl Read for Announced<'_> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        let count = self.body.read(out).inspect_err(|_| self.is_wrong = true)?;
        let magic = usize::try_from(self.read).ok().and_then(|at| sealing::MAGIC.get(at..)).unwrap_or_default();
        self.read += count as u64;
        let is_short = count == 0 && !out.is_empty() && (self.read < self.size || !magic.is_empty());
        self.is_wrong = is_short || self.read > self.size || magic.iter().zip(&out[..count]).any(|(a, b)| a != b);
        if self.is_wrong { Err(io::ErrorKind::InvalidData.into()) } else { Ok(count) }
    }
}
