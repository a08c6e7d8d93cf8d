//! Fetches the files of a site over HTTP or HTTPS, from the one host that the user named.

use crate::terminal::interrupt::interrupted;
use flate2::write::MultiGzDecoder;
use reqwest::header::{self, HeaderValue};
use reqwest::{Response, StatusCode};
use std::io::Write;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout, timeout_at};
use url::Url;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::url::segments;
use wizefs_server::rest::site_pages::{NO_SITE, WHY};
use wizefs_web::{WebClient, cause, is_upgrade, location, pause_after, web_url};

/// How long connecting may take, waiting for the head of a reply, and a pause in its body.
const TIMEOUT: Duration = Duration::from_secs(30);
/// The fewest bytes in a second, after the same time at the beginning.
const SLOWEST: u64 = 1024;
/// The most redirects for one file.
const REDIRECTS: usize = 5;
/// How long a busy server is waited for, for one file.
const MAX_WAIT: Duration = Duration::from_secs(120);
/// The bytes that are decompressed at once. They may become a thousand times as many.
const GZIP_BYTES: usize = 4096;

/// Gets the pieces of a file.
type Each<'a> = &'a mut dyn FnMut(&[u8]) -> Result<()>;

/// The address of a site, and the connection to it.
pub(crate) struct Fetcher {
    web: WebClient,
    base: Url,
    /// Where requests go: `base`, or the same with HTTPS once the server has led there.
    server: Url,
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
    pub(crate) fn new(address: &str) -> Result<Fetcher> {
        let odd = || {
            let text = format!("{address:?} is not the address of a site");
            Error::new(Kind::Usage, text).hint("it begins with https:// or http://")
        };
        let plain = address.split(['?', '#']).next().unwrap_or_default();
        let plain = if plain.ends_with('/') { plain.to_owned() } else { format!("{plain}/") };
        let base = web_url(&plain).ok_or_else(odd)?;
        Ok(Fetcher { web: WebClient::proxied(&base, TIMEOUT)?, server: base.clone(), base })
    }

    /// The address, which ends with a slash.
    pub(crate) fn address(&self) -> String {
        self.base.to_string()
    }

    /// The host of the address.
    pub(crate) fn host(&self) -> &str {
        self.base.host_str().unwrap_or_default()
    }

    /// Fetch a small file. Returns `None` if the site does not have it.
    ///
    /// # Errors
    /// As [`Fetcher::fetch`]; [`Kind::TooLarge`].
    pub(crate) fn small(&mut self, path: &str, most: usize) -> Result<Option<Vec<u8>>> {
        self.small_at(self.url_of(path.as_bytes()), most)
    }

    /// As [`Fetcher::small`], with a whole address on the same server.
    pub(crate) fn small_at(&mut self, url: Url, most: usize) -> Result<Option<Vec<u8>>> {
        let (mut bytes, text) = (Vec::new(), format!("{url} has more than {most} bytes"));
        let is_there = self.fetch_at(url, &mut |chunk| {
            if bytes.len() + chunk.len() > most {
                return Err(Error::new(Kind::TooLarge, text.as_str()).without_hint());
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
    pub(crate) fn fetch(&mut self, path: &[u8], each: &mut dyn FnMut(&[u8]) -> Result<()>) -> Result<bool> {
        self.fetch_at(self.url_of(path), each)
    }

    fn url_of(&self, path: &[u8]) -> Url {
        let mut url = self.server.clone();
        url.set_path(&format!("{}{}", self.base.path(), segments(path)));
        url
    }

    fn fetch_at(&mut self, mut at: Url, each: Each<'_>) -> Result<bool> {
        let Fetcher { web, server, .. } = self;
        let fetching = async {
            for _ in 0..=REDIRECTS {
                let reply = ask(web, &at).await?;
                if !reply.status().is_redirection() {
                    return answer(&at, reply, each).await;
                }
                let to = redirected(&at, location(&reply))?;
                if to.scheme() != at.scheme() {
                    *server = to.join("/").unwrap_or_else(|_| to.clone());
                }
                at = to;
            }
            Err(failed(&at, "too many redirects"))
        };
        web.block_on(unless_interrupted(fetching))
    }
}

/// Ask for a file, and again while the server is busy.
async fn ask(web: &WebClient, at: &Url) -> Result<Response> {
    let (mut tries, mut waited) = (0, Duration::ZERO);
    loop {
        let reply = timeout(TIMEOUT, web.get(at)).await.map_err(|_| failed(at, "no answer in time"))?;
        let reply = reply.map_err(|e| if e.is_connect() { web.unreachable(at, &e) } else { failed(at, cause(&e)) })?;
        let Some(pause) = pause_after(&reply, tries) else { return Ok(reply) };
        (tries, waited) = (tries + 1, waited.saturating_add(pause));
        if waited > MAX_WAIT {
            let why = format!("the answer is {} for more than {} seconds", reply.status(), MAX_WAIT.as_secs());
            return Err(failed(at, why).hint("try again later"));
        }
        drop(reply);
        sleep(pause).await;
    }
}

/// Take the file of a reply. Returns whether there is one.
async fn answer(at: &Url, reply: Response, each: Each<'_>) -> Result<bool> {
    match (reply.status(), reply.headers().get(WHY)) {
        (StatusCode::OK, _) => receive(at, reply, each).await.map(|()| true),
        (_, Some(why)) if why == NO_SITE => {
            let error =
                Error::new(Kind::FileMissing, format!("the node at {} has no site of that name", at.authority()));
            Err(error.hint("a web server in front of it must pass the name on: proxy_set_header Host $host;"))
        }
        (StatusCode::NOT_FOUND | StatusCode::GONE, _) => Ok(false),
        (_, Some(_)) => Err(Error::new(Kind::Damaged, format!("{at} is damaged where it is kept"))
            .hint("the copy stays as it is; tell the owner of the site")),
        (status, None) => Err(failed(at, format!("the answer is {status}"))),
    }
}

async fn unless_interrupted<T>(work: impl Future<Output = Result<T>>) -> Result<T> {
    tokio::select! {
        result = work => result,
        signal = interrupted() => Err(signal),
    }
}

/// The address to which a redirect leads, if it stays on the same server, or leads to HTTPS there.
fn redirected(from: &Url, to: Option<Url>) -> Result<Url> {
    let to = to.ok_or_else(|| failed(from, "a redirect leads nowhere"))?;
    if (to.scheme() != from.scheme() || to.authority() != from.authority()) && !is_upgrade(from, &to) {
        let text = format!("{} leads to {to}, which is another address", from.host_str().unwrap_or_default());
        return Err(Error::new(Kind::Refused, text).hint("if you trust that address, follow it instead"));
    }
    Ok(to)
}

/// Pass on the content of a reply. Some servers compress it although nobody has asked for that.
async fn receive(at: &Url, reply: Response, each: Each<'_>) -> Result<()> {
    let coding = reply.headers().get(header::CONTENT_ENCODING).map(HeaderValue::as_bytes).unwrap_or_default();
    // For these, servers only say what the file itself is.
    let is_packed = [".gz", ".tgz", ".svgz", ".br", ".zst"].iter().any(|ending| at.path().ends_with(ending));
    match String::from_utf8_lossy(coding).to_lowercase().trim() {
        coding if is_packed || matches!(coding, "" | "identity") => return receive_body(at, reply, each).await,
        "gzip" | "x-gzip" => {}
        other => {
            let error = failed(at, format!("it compresses with {other:?}, which wizefs cannot read"));
            return Err(error.hint("its server must heed Accept-Encoding, or use gzip"));
        }
    }
    let (mut decoder, broken) = (MultiGzDecoder::new(Vec::new()), |_| failed(at, "a compressed reply is broken"));
    let mut unpack = |chunk: &[u8]| {
        chunk.chunks(GZIP_BYTES).try_for_each(|part| {
            decoder.write_all(part).map_err(broken)?;
            each(&std::mem::take(decoder.get_mut()))
        })
    };
    receive_body(at, reply, &mut unpack).await?;
    each(&decoder.finish().map_err(broken)?)
}

async fn receive_body(at: &Url, mut reply: Response, each: Each<'_>) -> Result<()> {
    let (start, mut received) = (Instant::now(), 0);
    loop {
        let end = Instant::now().min(start + Duration::from_secs(received / SLOWEST)) + TIMEOUT;
        let chunk = timeout_at(end, reply.chunk()).await.map_err(|_| failed(at, "it sends too slowly"))?;
        let Some(chunk) = chunk.map_err(|e| failed(at, cause(&e)))? else { return Ok(()) };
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
        let check = |to: &str| redirected(&from, from.join(to).ok()).map(String::from).map_err(|error| error.kind);
        assert_eq!(check("../ü?v=1").as_deref(), Ok("http://a.test/%C3%BC?v=1"));
        assert_eq!(check("http://A.test:80/y").as_deref(), Ok("http://a.test/y"));
        assert_eq!(check("https://a.test/y").as_deref(), Ok("https://a.test/y"));
        for to in [
            "//b.test/",
            "/\\b.test",
            "https://b.test/",
            "https://u@a.test/",
            "http://a.test:81/",
            "http://u@a.test/",
            "file:///x",
        ] {
            assert_eq!(check(to), Err(Kind::Refused), "{to}");
        }
    }
}
