//! The client for web servers that are not nodes of the chain. It follows no redirect by itself.
//!
//! Such a server is not trusted, so each caller limits the time and the size of its replies.

mod provider;
mod trust;

pub use provider::tls_provider;
pub use trust::Certificates;

use hyper::Uri;
use hyper_util::client::proxy::matcher::Matcher;
use jiff::Timestamp;
use jiff::fmt::rfc2822::DateTimeParser;
use reqwest::header::{ACCEPT_ENCODING, HeaderMap, HeaderValue, LOCATION, RETRY_AFTER};
use reqwest::{Client, ClientBuilder, Method, RequestBuilder, Response, StatusCode, redirect, retry};
use std::net::{Ipv4Addr, Ipv6Addr};
use std::time::Duration;
use tokio::runtime::Runtime;
use tokio_rustls::rustls::ClientConfig;
use url::Url;
use wizefs_api::error::{Error, Kind, Result, plain};

/// How a request of wizefs begins to name its program.
pub const AGENT: &str = "wizefs/";
/// The first pause for a busy server that names none.
const MIN_PAUSE: Duration = Duration::from_millis(250);

/// The client for one server, with a runtime for callers that block.
pub struct WebClient {
    client: Client,
    is_proxied: bool,
    /// `None` only while the client is dropped.
    runtime: Option<Runtime>,
}

impl Drop for WebClient {
    /// Do not wait for a name server that is silent.
    fn drop(&mut self) {
        if let Some(runtime) = self.runtime.take() {
            runtime.shutdown_background();
        }
    }
}

impl WebClient {
    /// Prepare requests to a server, through the proxy that the environment names. A server that leads to HTTPS can be followed.
    pub fn proxied(server: &Url, connect_timeout: Duration) -> Result<WebClient> {
        wizefs_datadir::root::trial::expect_not_isolated()?;
        WebClient::with_tls(server, connect_timeout, trust::tls(server, true, &Certificates::default())?)
    }

    /// The client for the offsite store, which is the only server that a trial root may reach.
    pub fn for_store(server: &Url, connect_timeout: Duration, trusted: &Certificates) -> Result<WebClient> {
        let has_proxy = proxy_for(server).is_some() && !is_loopback(server);
        WebClient::with_tls(server, connect_timeout, trust::tls(server, has_proxy, trusted)?)
    }

    fn with_tls(server: &Url, connect_timeout: Duration, tls: ClientConfig) -> Result<WebClient> {
        let builder = Client::builder().tls_backend_preconfigured(tls);
        if is_loopback(server) {
            return WebClient::build(builder.no_proxy(), server, connect_timeout);
        }
        let resolves = |proxy: Uri| !matches!(proxy.scheme_str(), Some("socks4" | "socks5"));
        // RFC 7686: no name server may learn such a name.
        if is_onion(server) && !proxy_for(server).is_some_and(resolves) {
            let error =
                Error::new(Kind::Unreachable, format!("{} can only be reached through Tor", server.authority()));
            return Err(error.hint("name its proxy: ALL_PROXY=socks5h://127.0.0.1:9050"));
        }
        let mut web = WebClient::build(builder, server, connect_timeout)?;
        web.is_proxied = true;
        Ok(web)
    }

    fn build(builder: ClientBuilder, server: &Url, connect_timeout: Duration) -> Result<WebClient> {
        let mut builder = builder
            .user_agent(format!("{AGENT}{}", env!("CARGO_PKG_VERSION")))
            .default_headers(HeaderMap::from_iter([(ACCEPT_ENCODING, HeaderValue::from_static("identity"))]))
            .redirect(redirect::Policy::none())
            .retry(retry::never())
            .connect_timeout(connect_timeout)
            // The default ends an upload that stands still for 30 seconds, and callers allow more.
            .tcp_user_timeout(None);
        if let Some(host) = server.domain().filter(|host| is_this_machine(host)) {
            builder =
                builder.resolve_to_addrs(host, &[(Ipv4Addr::LOCALHOST, 0).into(), (Ipv6Addr::LOCALHOST, 0).into()]);
        }
        let client = builder.build().map_err(|e| Error::new(Kind::Internal, format!("cannot start: {}", cause(&e))))?;
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        let runtime = Some(runtime.map_err(|e| Error::io(Kind::Internal, "cannot start", &e))?);
        Ok(WebClient { client, is_proxied: false, runtime })
    }

    /// A request that is sent only once. It closes its connection, so that the next one cannot meet a broken connection.
    pub fn request(&self, method: Method, url: Url) -> RequestBuilder {
        self.client.request(method, url).header(reqwest::header::CONNECTION, "close")
    }

    /// A request over a connection that stays open. The caller repeats it if that connection was broken.
    pub fn repeatable(&self, method: Method, url: Url) -> RequestBuilder {
        self.client.request(method, url)
    }

    /// Send a GET over a connection that stays open. If the connection breaks before the reply, the request is sent once more.
    pub async fn get(&self, url: &Url) -> reqwest::Result<Response> {
        match self.client.get(url.clone()).send().await {
            Err(error) if !error.is_connect() => self.client.get(url.clone()).send().await,
            reply => reply,
        }
    }

    /// As [`unreachable`], with the proxy that may be the cause.
    pub fn unreachable(&self, server: &Url, error: &reqwest::Error) -> Error {
        let Some(proxy) = proxy_for(server).filter(|_| self.is_proxied) else { return unreachable(server, error) };
        let text = format!("cannot reach {} through the proxy {proxy}: {}", server.authority(), cause(error));
        Error::new(Kind::Unreachable, text).hint("check https_proxy, http_proxy, all_proxy and no_proxy")
    }

    /// Wait for requests and replies. They make progress only during this call.
    pub fn block_on<T>(&self, work: impl Future<Output = T>) -> T {
        self.runtime.as_ref().expect("invariant: the client is not dropped").block_on(work)
    }
}

/// Parse an address that begins with `http://` or `https://`, and has no user or password.
pub fn web_url(text: &str) -> Option<Url> {
    // A browser would also find a host in `http:a` and `http:///a`.
    let has_host = text.split_once(':')?.1.strip_prefix("//").is_some_and(|rest| !rest.starts_with(['/', '\\']));
    Url::parse(text)
        .ok()
        .filter(|url| has_host && matches!(url.scheme(), "http" | "https") && !url.authority().contains('@'))
}

/// The proxy for a server, without its password.
fn proxy_for(server: &Url) -> Option<Uri> {
    Some(Matcher::from_env().intercept(&server.as_str().parse().ok()?)?.uri().clone())
}

fn is_onion(server: &Url) -> bool {
    server.domain().is_some_and(|host| host.trim_end_matches('.').ends_with(".onion"))
}

/// Where a redirect leads.
pub fn location(reply: &Response) -> Option<Url> {
    let to = reply.headers().get(LOCATION).filter(|to| !to.is_empty())?;
    reply.url().join(&String::from_utf8_lossy(to.as_bytes())).ok()
}

/// Whether a redirect only leads from HTTP to HTTPS on the same host. For an onion name, that might be another proxy.
pub fn is_upgrade(from: &Url, to: &Url) -> bool {
    (from.scheme(), to.scheme()) == ("http", "https")
        && from.host() == to.host()
        && !to.authority().contains('@')
        && (!is_onion(to) || proxy_for(from) == proxy_for(to))
}

/// How long to wait before the next try, if the server is only busy. It may say so itself (RFC 9110, 10.2.3).
pub fn pause_after(reply: &Response, tries: u32) -> Option<Duration> {
    let is_busy = matches!(reply.status(), StatusCode::TOO_MANY_REQUESTS | StatusCode::SERVICE_UNAVAILABLE);
    let said = reply.headers().get(RETRY_AFTER).and_then(|value| value.to_str().ok());
    is_busy.then(|| said.and_then(retry_after).unwrap_or(MIN_PAUSE * (1 << tries.min(6))).max(MIN_PAUSE))
}

fn retry_after(text: &str) -> Option<Duration> {
    let until = || DateTimeParser::new().parse_timestamp(text).ok();
    let left = || until().map(|until| until.duration_since(Timestamp::now()).try_into().unwrap_or_default());
    text.trim().parse().ok().map(Duration::from_secs).or_else(left)
}

/// The failure to connect to a server.
fn unreachable(server: &Url, error: &reqwest::Error) -> Error {
    let text = format!("cannot reach {}: {}", server.authority(), cause(error));
    Error::new(Kind::Unreachable, text).hint("check the address and the network")
}

/// Why a request has failed. The error itself only says that it has, and quotes the whole address.
pub fn cause(mut error: &(dyn std::error::Error + 'static)) -> String {
    while let Some(source) = error.source() {
        error = source;
    }
    error.downcast_ref().map_or_else(|| error.to_string(), plain)
}

/// Refuse plain HTTP to another machine, for requests that carry a secret or that anybody on the way could use again.
pub fn check_encrypted(url: &Url) -> Result<()> {
    if url.scheme() == "http" && !is_loopback(url) {
        let error = Error::new(Kind::Usage, format!("{url} is reached without encryption"));
        return Err(error.hint("use https, or allow that with --insecure"));
    }
    Ok(())
}

/// Whether requests to this address stay on this machine.
fn is_loopback(url: &Url) -> bool {
    match url.host() {
        Some(url::Host::Domain(host)) => is_this_machine(host),
        Some(url::Host::Ipv4(address)) => address.is_loopback(),
        Some(url::Host::Ipv6(address)) => address.is_loopback(),
        None => false,
    }
}

/// Where a host can be reached. `localhost` and the names below it are this machine, which not every resolver knows.
fn is_this_machine(host: &str) -> bool {
    let host = host.trim_end_matches('.').to_ascii_lowercase();
    host == "localhost" || host.ends_with(".localhost")
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::{BufRead, BufReader, Write};
    use std::net::TcpListener;

    #[test]
    fn plain_http_stays_on_this_machine() {
        for (url, is_allowed) in [
            ("https://example.org", true),
            ("http://localhost:8080", true),
            ("http://127.0.0.9", true),
            ("http://example.org", false),
            ("http://192.0.2.1:8080", false),
        ] {
            assert_eq!(check_encrypted(&Url::parse(url).unwrap()).is_ok(), is_allowed, "{url}");
        }
    }

    #[test]
    fn names_below_localhost_are_this_machine() {
        assert!(["localhost", "blog.localhost", "Blog.LOCALHOST."].into_iter().all(is_this_machine));
        assert!(!["localhost.example", "mylocalhost", "example.org"].into_iter().any(is_this_machine));
    }

    #[test]
    fn only_plain_web_addresses_are_accepted() {
        for text in [
            "a.test",
            "ftp://a.test",
            "http:a.test",
            "http:///a",
            "http://",
            "http://u@a.test",
            "http://:p@a.test",
            "http://a.test:80800",
        ] {
            assert_eq!(web_url(text), None, "{text}");
        }
        assert_eq!(web_url("HTTP://Bücher.test:80/a?b").unwrap().as_str(), "http://xn--bcher-kva.test/a?b");
    }

    #[test]
    fn a_busy_server_names_seconds_or_a_date() {
        assert_eq!(retry_after(" 7"), Some(Duration::from_secs(7)));
        assert_eq!(retry_after("Sun, 06 Nov 1994 08:49:37 GMT"), Some(Duration::ZERO));
        assert!(retry_after("Fri, 01 Jan 2100 00:00:00 GMT").unwrap() > Duration::from_secs(1 << 30));
        assert_eq!(retry_after("soon"), None);
    }

    /// A server that hangs up on so many requests, and answers the next one.
    fn flaky_server(failures: usize) -> Url {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = web_url(&format!("http://a.localhost:{}", listener.local_addr().unwrap().port())).unwrap();
        std::thread::spawn(move || {
            for (number, mut stream) in listener.incoming().flatten().take(failures + 1).enumerate() {
                BufReader::new(&stream).lines().find(|line| line.as_ref().unwrap().is_empty());
                if number == failures {
                    stream.write_all(b"HTTP/1.1 302 Found\r\nLocation: /b\r\nContent-Length: 0\r\n\r\n").unwrap();
                }
            }
        });
        url
    }

    #[test]
    fn only_a_get_is_repeated_and_only_once() {
        for (is_get, failures, expect) in
            [(true, 1, Some(302)), (true, 2, None), (false, 0, Some(302)), (false, 1, None)]
        {
            let url = flaky_server(failures);
            let web = WebClient::proxied(&url, Duration::from_secs(600)).unwrap();
            let reply = web.block_on(async {
                if is_get { web.get(&url).await } else { web.request(Method::POST, url).send().await }
            });
            assert_eq!(reply.ok().map(|reply| reply.status().as_u16()), expect, "{is_get} {failures}");
        }
    }
}
