//! The client for web servers that are not nodes of the chain. It uses no proxy, and follows no redirect by itself.
//!
//! Such a server is not trusted, so each caller limits the time and the size of its replies.

use crate::error::{Error, Kind, Result, plain};
use reqwest::header::{ACCEPT_ENCODING, HeaderMap, HeaderValue};
use reqwest::{Client, Method, RequestBuilder, Response, redirect, retry};
use std::net::{Ipv4Addr, Ipv6Addr};
use std::sync::Arc;
use std::time::Duration;
use tokio::runtime::Runtime;
use tokio_rustls::rustls::crypto::ring;
use tokio_rustls::rustls::{ClientConfig, RootCertStore};
use url::Url;

/// The client for one server, with a runtime for callers that block.
pub(crate) struct WebClient {
    client: Client,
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
    /// Prepare requests to the server of this address.
    pub(crate) fn new(server: &Url, connect_timeout: Duration) -> Result<WebClient> {
        let mut builder = Client::builder()
            .user_agent(concat!("wizefs/", env!("CARGO_PKG_VERSION")))
            .default_headers(HeaderMap::from_iter([(ACCEPT_ENCODING, HeaderValue::from_static("identity"))]))
            .no_proxy()
            .redirect(redirect::Policy::none())
            .retry(retry::never())
            .connect_timeout(connect_timeout)
            // The default ends an upload that stands still for 30 seconds, and callers allow more.
            .tcp_user_timeout(None)
            .tls_backend_preconfigured(tls(server)?);
        if let Some(host) = server.domain().filter(|host| is_this_machine(host)) {
            builder =
                builder.resolve_to_addrs(host, &[(Ipv4Addr::LOCALHOST, 0).into(), (Ipv6Addr::LOCALHOST, 0).into()]);
        }
        let client = builder.build().map_err(|e| Error::new(Kind::Internal, format!("cannot start: {}", cause(&e))))?;
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        Ok(WebClient { client, runtime: Some(runtime.map_err(|e| Error::io(Kind::Internal, "cannot start", &e))?) })
    }

    /// A request that is sent only once. It closes its connection, so that the next one cannot meet a broken connection.
    pub(crate) fn request(&self, method: Method, url: Url) -> RequestBuilder {
        self.client.request(method, url).header(reqwest::header::CONNECTION, "close")
    }

    /// Send a GET over a connection that stays open. If the connection breaks before the reply, the request is sent once more.
    pub(crate) async fn get(&self, url: &Url) -> reqwest::Result<Response> {
        match self.client.get(url.clone()).send().await {
            Err(error) if !error.is_connect() => self.client.get(url.clone()).send().await,
            reply => reply,
        }
    }

    /// Wait for requests and replies. They make progress only during this call.
    pub(crate) fn block_on<T>(&self, work: impl Future<Output = T>) -> T {
        self.runtime.as_ref().expect("invariant: the client is not dropped").block_on(work)
    }
}

/// Parse an address that begins with `http://` or `https://`, and has no user or password.
pub(crate) fn web_url(text: &str) -> Option<Url> {
    // A browser would also find a host in `http:a` and `http:///a`.
    let has_host = text.split_once(':')?.1.strip_prefix("//").is_some_and(|rest| !rest.starts_with(['/', '\\']));
    Url::parse(text)
        .ok()
        .filter(|url| has_host && matches!(url.scheme(), "http" | "https") && !url.authority().contains('@'))
}

/// The failure to connect to a server.
pub(crate) fn unreachable(server: &Url, error: &reqwest::Error) -> Error {
    let text = format!("cannot reach {}: {}", server.authority(), cause(error));
    Error::new(Kind::Unreachable, text).hint("check the address and the network")
}

/// Why a request has failed. The error itself only says that it has, and quotes the whole address.
pub(crate) fn cause(mut error: &(dyn std::error::Error + 'static)) -> String {
    while let Some(source) = error.source() {
        error = source;
    }
    error.downcast_ref().map_or_else(|| error.to_string(), plain)
}

/// Where a host can be reached. `localhost` and the names below it are this machine, which not every resolver knows.
fn is_this_machine(host: &str) -> bool {
    let host = host.trim_end_matches('.').to_ascii_lowercase();
    host == "localhost" || host.ends_with(".localhost")
}

/// TLS with the certificates that this machine trusts. Plain HTTP works without any.
fn tls(server: &Url) -> Result<ClientConfig> {
    let mut roots = RootCertStore::empty();
    if server.scheme() == "https" {
        roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
        if roots.is_empty() {
            let error = Error::new(Kind::Unreachable, "this machine trusts no certificates");
            return Err(error.hint("install them: apt install ca-certificates"));
        }
    }
    let config = ClientConfig::builder_with_provider(Arc::new(ring::default_provider()))
        .with_safe_default_protocol_versions()
        .map_err(|e| Error::new(Kind::Internal, format!("cannot use TLS: {e}")))?;
    Ok(config.with_root_certificates(roots).with_no_client_auth())
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::{BufRead, BufReader, Write};
    use std::net::TcpListener;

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
            let web = WebClient::new(&url, Duration::from_secs(600)).unwrap();
            let reply = web.block_on(async {
                if is_get { web.get(&url).await } else { web.request(Method::POST, url).send().await }
            });
            assert_eq!(reply.ok().map(|reply| reply.status().as_u16()), expect, "{is_get} {failures}");
        }
    }
}
