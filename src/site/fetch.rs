//! Fetches the files of a site over HTTP or HTTPS, from the one host that the user named.

use crate::api::url::segments;
use crate::error::{Error, Kind, Result};
use crate::features::sites::DAMAGED;
use crate::http::client::{WebClient, cause, unreachable, web_url};
use crate::terminal::interrupt::interrupted;
use reqwest::{Response, StatusCode, header};
use std::time::Duration;
use tokio::time::{Instant, timeout, timeout_at};
use url::Url;

/// How long connecting may take, and waiting for the head of a reply.
const TIMEOUT: Duration = Duration::from_secs(30);
/// The fewest bytes in a second, after the same time at the beginning.
const SLOWEST: u64 = 1024;
/// The most redirects for one file.
const REDIRECTS: usize = 5;

/// The address of a site, and the connection to it.
pub struct Fetcher {
    web: WebClient,
    base: Url,
}

fn failed(base: &Url, why: impl std::fmt::Display) -> Error {
    let host = base.host_str().unwrap_or_default();
    Error::new(Kind::Unreachable, format!("cannot fetch from {host}: {why}")).hint("check the address and the network")
}

impl Fetcher {
    /// Prepare to fetch files below this address.
    ///
    /// # Errors
    /// [`Kind::Usage`] if it is not an address of HTTP or HTTPS.
    pub fn new(address: &str) -> Result<Fetcher> {
        let odd = || {
            let text = format!("{address:?} is not the address of a site");
            Error::new(Kind::Usage, text).hint("it begins with https:// or http://")
        };
        let plain = address.split(['?', '#']).next().unwrap_or_default();
        let plain = if plain.ends_with('/') { plain.to_owned() } else { format!("{plain}/") };
        let base = web_url(&plain).ok_or_else(odd)?;
        Ok(Fetcher { web: WebClient::new(&base, TIMEOUT)?, base })
    }

    /// The address, which ends with a slash.
    pub fn address(&self) -> String {
        self.base.to_string()
    }

    /// The host of the address.
    pub fn host(&self) -> &str {
        self.base.host_str().unwrap_or_default()
    }

    /// Fetch a small file. Returns `None` if the site does not have it.
    ///
    /// # Errors
    /// As [`Fetcher::fetch`]; [`Kind::TooLarge`].
    pub fn small(&mut self, path: &str, most: usize) -> Result<Option<Vec<u8>>> {
        let mut bytes = Vec::new();
        let is_there = self.fetch(path.as_bytes(), &mut |chunk| {
            if bytes.len() + chunk.len() > most {
                return Err(Error::new(Kind::TooLarge, format!("{path} has more than {most} bytes")).without_hint());
            }
            bytes.extend_from_slice(chunk);
            Ok(())
        })?;
        Ok(is_there.then_some(bytes))
    }

    /// Fetch the file at `path`, and pass it on in pieces. Returns whether the site has it.
    ///
    /// # Errors
    /// [`Kind::Unreachable`]; [`Kind::Refused`] if the site leads to another host; what `each` returns.
    pub fn fetch(&mut self, path: &[u8], each: &mut dyn FnMut(&[u8]) -> Result<()>) -> Result<bool> {
        let Fetcher { web, base } = &*self;
        let fetching = async {
            let mut at = base.clone();
            at.set_path(&format!("{}{}", base.path(), segments(path)));
            for _ in 0..=REDIRECTS {
                let reply = timeout(TIMEOUT, web.get(&at)).await.map_err(|_| failed(base, "no answer in time"))?;
                let reply =
                    reply.map_err(|e| if e.is_connect() { unreachable(base, &e) } else { failed(base, cause(&e)) })?;
                match reply.status() {
                    StatusCode::OK => return receive(base, reply, each).await.map(|()| true),
                    StatusCode::NOT_FOUND | StatusCode::GONE => return Ok(false),
                    status if status.is_redirection() => {
                        let location =
                            reply.headers().get(header::LOCATION).map(|to| to.as_bytes()).unwrap_or_default();
                        at = redirected(&at, &String::from_utf8_lossy(location))?;
                    }
                    _ if reply.headers().contains_key(DAMAGED) => {
                        let text = format!("{base}{} is damaged where it is kept", String::from_utf8_lossy(path));
                        return Err(
                            Error::new(Kind::Damaged, text).hint("the copy stays as it is; tell the owner of the site")
                        );
                    }
                    status => return Err(failed(base, format!("the answer is {status}"))),
                }
            }
            Err(failed(base, "too many redirects"))
        };
        web.block_on(unless_interrupted(fetching))
    }
}

async fn unless_interrupted<T>(work: impl Future<Output = Result<T>>) -> Result<T> {
    tokio::select! {
        result = work => result,
        signal = interrupted() => Err(signal),
    }
}

/// The address to which a redirect leads, if it stays on the same server.
fn redirected(from: &Url, location: &str) -> Result<Url> {
    let to = from.join(location).ok().filter(|_| !location.is_empty());
    let to = to.ok_or_else(|| failed(from, "a redirect leads nowhere"))?;
    if to.scheme() != from.scheme() || to.authority() != from.authority() {
        let text = format!("{} leads to {to}, which is another address", from.host_str().unwrap_or_default());
        return Err(Error::new(Kind::Refused, text).hint("if you trust that address, follow it instead"));
    }
    Ok(to)
}

async fn receive(base: &Url, mut reply: Response, each: &mut dyn FnMut(&[u8]) -> Result<()>) -> Result<()> {
    let start = Instant::now();
    let mut received = 0;
    loop {
        let end = start + TIMEOUT + Duration::from_secs(received / SLOWEST);
        let chunk = timeout_at(end, reply.chunk()).await.map_err(|_| failed(base, "it sends too slowly"))?;
        let Some(chunk) = chunk.map_err(|e| failed(base, cause(&e)))? else { return Ok(()) };
        received += chunk.len() as u64;
        each(&chunk)?;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_are_those_of_sites() {
        fn check(address: &str, expect: Option<&str>) {
            assert_eq!(Fetcher::new(address).ok().map(|found| found.address()).as_deref(), expect, "{address}");
        }
        check("https://example.org", Some("https://example.org/"));
        check("http://blog.localhost:13000/docs?x#y", Some("http://blog.localhost:13000/docs/"));
        check("ftp://example.org/", None);
        check("example.org", None);
        check("https://me@example.org/", None);
        check("https:///x", None);
    }

    #[test]
    fn redirects_stay_on_the_server() {
        let from = Url::parse("http://a.test/docs/x").unwrap();
        let check = |to: &str| redirected(&from, to).map(String::from).map_err(|error| error.kind);
        assert_eq!(check("../ü?v=1").as_deref(), Ok("http://a.test/%C3%BC?v=1"));
        assert_eq!(check("http://A.test:80/y").as_deref(), Ok("http://a.test/y"));
        assert_eq!(check(""), Err(Kind::Unreachable));
        for to in ["//b.test/", "/\\b.test", "https://a.test/", "http://a.test:81/", "http://u@a.test/", "file:///x"] {
            assert_eq!(check(to), Err(Kind::Refused), "{to}");
        }
    }
}
