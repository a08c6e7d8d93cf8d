//! Sessions of browsers. A ticket opens one session within a minute, a session is a token that ends when it is not used for
//! 12 hours, and the address of a download works once.
//!
//! Only hashes are kept, and only in memory: every session ends with the node.

use super::Caller;
use parking_lot::Mutex;
use std::time::{Duration, Instant};
use wizefs_api::Actor;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_fs::BucketPath;

/// How long a ticket opens a session, and the address of a download works.
const MOMENT: Duration = Duration::from_secs(60);
/// How long it is remembered that a ticket was used.
const REMEMBERED: Duration = Duration::from_secs(3600);
/// A session ends when it is not used for this long.
const UNUSED: Duration = Duration::from_secs(12 * 3600);
/// The most downloads, and the most tickets and sessions of one token. The oldest goes.
const MOST: usize = 256;

/// A file that is fetched without a token, once.
#[derive(Debug)]
pub struct Download {
    pub bucket: BucketName,
    pub path: BucketPath,
    /// Its WHEN, if it is of the past.
    pub at: Option<String>,
    /// Who has asked for it.
    pub caller: Caller,
}

/// Who may use the services with a browser.
#[derive(Debug, Default)]
pub struct Sessions(Mutex<Kept>);

#[derive(Debug, Default)]
struct Kept {
    /// With whether it was used, and who has asked for it.
    tickets: Vec<(blake3::Hash, Instant, bool, Actor)>,
    /// With when it was last used, and who has opened it.
    tokens: Vec<(blake3::Hash, Instant, Actor)>,
    downloads: Vec<(blake3::Hash, Instant, Download)>,
    voided: Option<Instant>,
}

impl Kept {
    fn forget_old(&mut self, now: Instant) {
        let age = |since: Instant| now.saturating_duration_since(since);
        self.tickets.retain(|(_, made, ..)| age(*made) < REMEMBERED);
        self.tokens.retain(|(_, used, _)| age(*used) < UNUSED);
        self.downloads.retain(|(_, made, _)| age(*made) < MOMENT);
        self.downloads.drain(..self.downloads.len().saturating_sub(MOST - 1));
    }
}

/// Make room for one more entry of a client, without touching those of others.
fn make_room<T>(entries: &mut Vec<T>, is_own: impl Fn(&T) -> bool) {
    if entries.iter().filter(|entry| is_own(entry)).count() >= MOST
        && let Some(oldest) = entries.iter().position(is_own)
    {
        entries.remove(oldest);
    }
}

/// 128 random bits in hex, and their hash.
fn secret() -> Result<(String, blake3::Hash)> {
    let text = wizefs_api::random::text().map_err(|e| Error::io(Kind::Internal, "cannot make a random number", &e))?;
    let hash = blake3::hash(text.as_bytes());
    Ok((text, hash))
}

impl Sessions {
    /// A ticket that opens one session, which acts for `opener`.
    ///
    /// # Errors
    /// The kernel has no random numbers.
    pub fn ticket(&self, opener: Actor) -> Result<String> {
        let ((text, hash), now) = (secret()?, Instant::now());
        let mut kept = self.0.lock();
        kept.forget_old(now);
        make_room(&mut kept.tickets, |(.., other)| other.token_name() == opener.token_name());
        kept.tickets.push((hash, now, false, opener));
        Ok(text)
    }

    /// The token of a new session. `may_use` says whether the client may use the ticket of the one who has asked for it.
    ///
    /// # Errors
    /// [`Kind::Refused`] if the ticket was used before, [`Kind::Unauthorised`] if it is unknown, too old, or not for this client.
    pub fn open(&self, ticket: &str, may_use: &dyn Fn(&Actor) -> bool) -> Result<String> {
        self.open_at(ticket, may_use, Instant::now())
    }

    fn open_at(&self, ticket: &str, may_use: &dyn Fn(&Actor) -> bool, now: Instant) -> Result<String> {
        let hash = blake3::hash(ticket.as_bytes());
        let mut kept = self.0.lock();
        kept.forget_old(now);
        let known = kept.tickets.iter_mut().find(|(known, ..)| *known == hash);
        let Some((_, made, used, opener)) = known else {
            return Err(Error::new(Kind::Unauthorised, "this link is not known").hint("wizefs ui opens a new one"));
        };
        if !may_use(opener) {
            let error = Error::new(Kind::Unauthorised, "this link is for another account");
            return Err(error.hint("run wizefs ui as the account of your browser, or sign in with an access token"));
        }
        if *used {
            let error = Error::new(Kind::Refused, "this link was used already");
            return Err(error.hint("if it was not you, sign everybody out; wizefs ui opens a new one"));
        }
        if now.saturating_duration_since(*made) >= MOMENT {
            return Err(Error::new(Kind::Unauthorised, "this link is too old").hint("wizefs ui opens a new one"));
        }
        *used = true;
        let (text, hash) = secret()?;
        let opener = opener.clone();
        make_room(&mut kept.tokens, |(.., other)| other.token_name() == opener.token_name());
        kept.tokens.push((hash, now, opener));
        Ok(text)
    }

    /// Who has opened the session with this token, which is used now.
    pub fn opener(&self, token: &[u8]) -> Option<Actor> {
        self.opener_at(token, Instant::now())
    }

    fn opener_at(&self, token: &[u8], now: Instant) -> Option<Actor> {
        let hash = blake3::hash(token);
        let mut kept = self.0.lock();
        let known = kept.tokens.iter_mut().find(|(known, ..)| *known == hash);
        let (_, used, opener) = known.filter(|(_, used, _)| now.saturating_duration_since(*used) < UNUSED)?;
        *used = now;
        Some(opener.clone())
    }

    /// End the session with this token. Returns how many there were.
    pub fn end(&self, token: &[u8]) -> usize {
        let hash = blake3::hash(token);
        self.0.lock().tokens.extract_if(.., |(known, ..)| *known == hash).count()
    }

    /// End the tickets and sessions that the token with this name has opened.
    pub fn end_of(&self, name: &str) {
        let mut kept = self.0.lock();
        kept.tickets.retain(|(.., opener)| opener.token_name() != Some(name));
        kept.tokens.retain(|(.., opener)| opener.token_name() != Some(name));
    }

    /// End all sessions, for somebody who has a session or a used ticket. Returns how many there were.
    pub fn end_all(&self) -> usize {
        let mut kept = self.0.lock();
        let many = kept.tokens.len();
        *kept = Kept { voided: Some(Instant::now()), ..Kept::default() };
        many
    }

    /// The name of the token that has asked for a ticket.
    pub fn token_of_ticket(&self, ticket: &str) -> Option<String> {
        let hash = blake3::hash(ticket.as_bytes());
        let kept = self.0.lock();
        let (.., opener) = kept.tickets.iter().find(|(known, ..)| *known == hash)?;
        opener.token_name().map(str::to_owned)
    }

    /// Whether this ticket opened a session already.
    pub fn was_used(&self, ticket: &str) -> bool {
        let hash = blake3::hash(ticket.as_bytes());
        self.0.lock().tickets.iter().any(|(known, _, used, _)| *known == hash && *used)
    }

    /// The id of an address at which this file can be fetched once.
    ///
    /// # Errors
    /// The kernel has no random numbers.
    pub fn offer(&self, download: Download) -> Result<String> {
        let ((text, hash), now) = (secret()?, Instant::now());
        let mut kept = self.0.lock();
        kept.forget_old(now);
        kept.downloads.push((hash, now, download));
        Ok(text)
    }

    /// The file for such an id, which is used up.
    pub fn take_download(&self, id: &str) -> Option<Download> {
        let hash = blake3::hash(id.as_bytes());
        let mut kept = self.0.lock();
        kept.forget_old(Instant::now());
        let place = kept.downloads.iter().position(|(known, ..)| *known == hash)?;
        Some(kept.downloads.remove(place).2)
    }

    /// Void the addresses of all downloads, because a token has lost permissions. Browsers use theirs at once.
    pub fn void_downloads(&self) {
        let mut kept = self.0.lock();
        kept.downloads.clear();
        kept.voided = Some(Instant::now());
    }

    /// Whether an address that was made at this time is void.
    pub fn is_void(&self, made: Instant) -> bool {
        self.0.lock().voided.is_some_and(|voided| made <= voided)
    }

    /// End the downloads from a bucket that is removed.
    pub(crate) fn forget_downloads(&self, bucket: &BucketName) {
        self.0.lock().downloads.retain(|(.., download)| download.bucket != *bucket);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_ticket_opens_one_session() {
        let sessions = Sessions::default();
        let ticket = sessions.ticket(Actor::via("command")).unwrap();
        assert_eq!(sessions.open(&ticket, &|_| false).unwrap_err().kind, Kind::Unauthorised);
        let token = sessions.open(&ticket, &|_| true).unwrap();
        assert!(sessions.opener(token.as_bytes()).is_some() && sessions.opener(ticket.as_bytes()).is_none());
        assert_eq!(sessions.open(&ticket, &|_| true).unwrap_err().kind, Kind::Refused);
        assert_eq!(sessions.open("nonsense", &|_| true).unwrap_err().kind, Kind::Unauthorised);
        assert!(sessions.was_used(&ticket) && !sessions.was_used("nonsense"));
        assert_eq!(sessions.end_all(), 1);
        assert!(sessions.opener(token.as_bytes()).is_none());
    }

    #[test]
    fn tickets_and_sessions_end_with_time() {
        let sessions = Sessions::default();
        let (now, late) = (Instant::now(), sessions.ticket(Actor::via("command")).unwrap());
        assert_eq!(sessions.open_at(&late, &|_| true, now + MOMENT * 2).unwrap_err().kind, Kind::Unauthorised);
        let token = sessions.open_at(&sessions.ticket(Actor::via("command")).unwrap(), &|_| true, now).unwrap();
        assert!(sessions.opener_at(token.as_bytes(), now + UNUSED / 2).is_some());
        assert!(sessions.opener_at(token.as_bytes(), now + UNUSED).is_some(), "it was used in between");
        assert!(sessions.opener_at(token.as_bytes(), now + UNUSED * 2).is_none());
    }

    #[test]
    fn a_download_works_once_and_the_oldest_go() {
        let sessions = Sessions::default();
        let path = |number: usize| BucketPath::new(number.to_string().into_bytes()).unwrap();
        let bucket = BucketName::new("docs").unwrap();
        let download = |number| {
            sessions
                .offer(Download {
                    bucket: bucket.clone(),
                    path: path(number),
                    at: None,
                    caller: Caller::node().clone(),
                })
                .unwrap()
        };
        let first = download(0);
        assert_eq!(sessions.take_download(&first).unwrap().path, path(0));
        assert!(sessions.take_download(&first).is_none());
        let ids: Vec<String> = (0..=MOST).map(download).collect();
        assert!(sessions.take_download(&ids[0]).is_none());
        assert_eq!(sessions.take_download(&ids[MOST]).unwrap().path, path(MOST));
    }
}
