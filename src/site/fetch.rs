//! Fetches the files of a site over HTTP or HTTPS, from the one host that the user named.

use crate::api::url::segments;
use crate::error::{Error, Kind, Result};
use crate::features::sites::DAMAGED;
use crate::http::client::connect;
use crate::terminal::interrupt::{self, interrupted};
use axum::body::{Body, Bytes};
use axum::http::uri::Scheme;
use axum::http::{Request, Response, StatusCode, Uri, header};
use http_body_util::BodyExt;
use hyper::body::Incoming;
use hyper::client::conn::http1::SendRequest;
use std::future::Future;
use std::time::Duration;
use tokio::runtime::Runtime;
use tokio::time::{Instant, timeout, timeout_at};
use tokio_rustls::TlsConnector;

/// How long connecting may take, and waiting for the head of a reply.
const PATIENCE: Duration = Duration::from_secs(30);
/// The fewest bytes in a second, after the same time at the beginning.
const SLOWEST: u64 = 1024;
/// The most redirects for one file.
const REDIRECTS: usize = 5;

/// The address of a site, and the connection to it.
pub struct Fetcher {
    runtime: Runtime,
    base: Uri,
    tls: Option<TlsConnector>,
    connection: Option<SendRequest<Body>>,
}

fn failed(base: &Uri, why: impl std::fmt::Display) -> Error {
    let host = base.host().unwrap_or_default();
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
        let base: Uri = plain.parse().map_err(|_| odd())?;
        let is_known = [Some(&Scheme::HTTP), Some(&Scheme::HTTPS)].contains(&base.scheme());
        if !is_known
            || base.host().is_none_or(str::is_empty)
            || base.authority().is_some_and(|a| a.as_str().contains('@'))
        {
            return Err(odd());
        }
        let runtime = interrupt::runtime().map_err(|e| Error::io(Kind::Internal, "cannot start", &e))?;
        Ok(Fetcher { runtime, base, tls: None, connection: None })
    }

    /// The address, which ends with a slash.
    pub fn address(&self) -> String {
        self.base.to_string()
    }

    /// The host of the address.
    pub fn host(&self) -> &str {
        self.base.host().unwrap_or_default()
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
        let Fetcher { runtime, base, tls, connection } = self;
        let fetching = async {
            let mut at = format!("{}{}", base.path(), segments(path));
            for _ in 0..=REDIRECTS {
                let reply = ask(base, tls, connection, &at).await?;
                match reply.status() {
                    StatusCode::OK => return receive(base, reply, each).await.map(|()| true),
                    StatusCode::NOT_FOUND | StatusCode::GONE => {
                        *connection = None;
                        return Ok(false);
                    }
                    status if status.is_redirection() => {
                        at = elsewhere(base, &at, &reply)?;
                        *connection = None;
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
        let result = runtime.block_on(unless_interrupted(fetching));
        if result.is_err() {
            self.connection = None;
        }
        result
    }
}

async fn unless_interrupted<T>(work: impl Future<Output = Result<T>>) -> Result<T> {
    tokio::select! {
        result = work => result,
        signal = interrupted() => Err(signal),
    }
}

/// The path to which a reply leads.
fn elsewhere(base: &Uri, at: &str, reply: &Response<Incoming>) -> Result<String> {
    let to = reply.headers().get(header::LOCATION).and_then(|to| to.to_str().ok()).unwrap_or_default();
    let to = if to.starts_with("//") { format!("{}:{to}", base.scheme_str().unwrap_or("http")) } else { to.to_owned() };
    if let Some(path) = to.strip_prefix('/') {
        return Ok(format!("/{path}"));
    }
    if !to.contains("://") {
        let folder = at.rfind('/').map_or("/", |end| &at[..=end]);
        return Ok(format!("{folder}{to}"));
    }
    let uri: Uri = to.parse().map_err(|_| failed(base, "a redirect leads nowhere"))?;
    if uri.scheme() != base.scheme() || uri.authority() != base.authority() {
        let text = format!("{} leads to {to}, which is another address", base.host().unwrap_or_default());
        return Err(Error::new(Kind::Refused, text).hint("if you trust that address, follow it instead"));
    }
    Ok(uri.path_and_query().map_or("/", |path| path.as_str()).to_owned())
}

async fn receive(base: &Uri, reply: Response<Incoming>, each: &mut dyn FnMut(&[u8]) -> Result<()>) -> Result<()> {
    let (start, mut received, mut body) = (Instant::now(), 0, reply.into_body());
    loop {
        let end = start + PATIENCE + Duration::from_secs(received / SLOWEST);
        let frame = timeout_at(end, body.frame()).await.map_err(|_| failed(base, "it sends too slowly"))?;
        let Some(frame) = frame else { return Ok(()) };
        if let Ok(chunk) = frame.map_err(|e| failed(base, e))?.into_data() {
            let chunk: Bytes = chunk;
            received += chunk.len() as u64;
            each(&chunk)?;
        }
    }
}

/// Send a request over the open connection, or over a new one if the server has closed it.
async fn ask(
    base: &Uri,
    tls: &mut Option<TlsConnector>,
    connection: &mut Option<SendRequest<Body>>,
    path: &str,
) -> Result<Response<Incoming>> {
    let host = base.authority().map_or("", |authority| authority.as_str());
    let request = || {
        let request = Request::get(path).header(header::HOST, host).header(header::ACCEPT_ENCODING, "identity");
        let request = request.header(header::USER_AGENT, concat!("wizefs/", env!("CARGO_PKG_VERSION")));
        request.body(Body::empty()).map_err(|e| failed(base, e))
    };
    if let Some(mut open) = connection.take()
        && open.ready().await.is_ok()
        && let Ok(Ok(reply)) = timeout(PATIENCE, open.send_request(request()?)).await
    {
        *connection = Some(open);
        return Ok(reply);
    }
    let mut open = timeout(PATIENCE, connect(base, tls)).await.map_err(|_| failed(base, "no connection in time"))??;
    let reply =
        timeout(PATIENCE, open.send_request(request()?)).await.map_err(|_| failed(base, "no answer in time"))?;
    let reply = reply.map_err(|e| failed(base, e))?;
    *connection = Some(open);
    Ok(reply)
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
}
