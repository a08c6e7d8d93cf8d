//! Which requests are allowed over TCP.
//!
//! A web page may send requests to 127.0.0.1, also under a name that its own DNS points there. `Host`, `Origin` and
//! `Sec-Fetch-Site` reveal them, because a page cannot forge these; curl and programs send none, or ours. If a token is required,
//! it must be there as well, as `Authorization: Bearer TOKEN` or as the password of `Basic`.

use super::access::caller_of;
use super::logins::{FailedLogins, is_proxied};
use super::remote::Remote;
use axum::extract::{FromRequestParts, Request};
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderValue, Method, Request as HttpRequest, StatusCode, header};
use axum::response::{IntoResponse, Response};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use std::sync::Arc;
use wizefs_api::error::{Error, Kind};
use wizefs_api::{Actor, User};
use wizefs_datadir::users::Users;
use wizefs_node::Node;
use wizefs_storage::access::sessions::Sessions;
use wizefs_storage::access::{Caller, Presence};

/// What clients on TCP must provide.
#[derive(Debug, Default)]
pub(crate) struct Guard {
    /// The hash of the token. Comparing hashes always takes the same time, and reveals nothing.
    token: Option<blake3::Hash>,
    names: Vec<String>,
    /// The node listens on an address that other machines can reach, so clients may use any address for it.
    reachable: bool,
    /// The users of this machine who need no token; `None` if nobody does.
    users: Option<Vec<u32>>,
    /// The users of this machine who act as the owner, besides the node's own and root.
    owners: Vec<u32>,
    /// Browsers have a token of their own.
    sessions: Arc<Sessions>,
    /// The tokens with names.
    named: Option<Arc<Users>>,
    failed_logins: FailedLogins,
}

/// Why a client is not let in.
pub(crate) struct Refusal {
    pub(crate) error: Error,
    /// Whether the client is asked for a token, with the status 401.
    pub(crate) asks_for_token: bool,
}

/// What the token of a request is.
enum Token {
    Missing,
    Unknown,
    /// That of the node, or of a session that no named token has opened.
    Unnamed,
    Named(User),
}

impl Guard {
    /// Require this token, if there is one, and allow these names besides localhost. `reachable` if other machines can reach the
    /// address.
    pub(crate) fn new(token: Option<&str>, names: Vec<String>, reachable: bool) -> Guard {
        let token = token.map(|token| blake3::hash(token.as_bytes()));
        Guard { token, names, reachable, ..Guard::default() }
    }

    /// Allow only these users of this machine, if there are any, and those who have a session.
    #[must_use]
    pub(crate) fn for_users(mut self, users: Option<Vec<u32>>, sessions: Arc<Sessions>) -> Guard {
        (self.users, self.sessions) = (users, sessions);
        self
    }

    /// Let these users of this machine act as the owner.
    pub(crate) fn for_owners(self, owners: Vec<u32>) -> Guard {
        Guard { owners, ..self }
    }

    fn is_owner(&self, uid: u32) -> bool {
        uid == 0 || uid == rustix::process::geteuid().as_raw() || self.owners.contains(&uid)
    }

    /// Whether this is an account of this machine that does not own the node.
    fn is_guest(&self, actor: &Actor) -> bool {
        actor.uid.is_some_and(|uid| !self.is_owner(uid))
    }

    /// Allow these tokens too.
    pub(crate) fn for_named(self, named: Arc<Users>) -> Guard {
        Guard { named: Some(named), ..self }
    }

    fn identify(&self, headers: &HeaderMap) -> Token {
        let Some(given) = token_in(headers) else { return Token::Missing };
        if self.token.is_some_and(|token| blake3::hash(&given) == token) {
            return Token::Unnamed;
        }

        // A session has the permissions that its token has now. That of an admitted account gives it no more than it has without one.
        let opener = self.sessions.opener(&given);
        let user = match opener.as_ref().map(Actor::token_name) {
            Some(None) if self.token.is_none() && opener.as_ref().is_some_and(|opener| self.is_guest(opener)) => {
                return Token::Missing;
            }
            Some(None) => return Token::Unnamed,
            Some(Some(name)) => self.named.as_ref().and_then(|users| users.named(name)),
            None => self.named.as_ref().and_then(|users| users.with_token(&given)),
        };
        user.map_or(Token::Unknown, Token::Named)
    }

    /// Let a client in, and say who it is. `via` names its protocol. The user name of `Basic` is ignored, because anybody can choose it.
    pub(crate) fn admit<B>(&self, request: &HttpRequest<B>, via: &str) -> Result<Caller, Refusal> {
        let opener = self.sessions.opener(&token_in(request.headers()).unwrap_or_default());
        let via = if opener.is_some() { "ui" } else { via };
        let local = || Actor { uid: local_user(request), ..Actor::via(via) };

        match self.identify(request.headers()) {
            Token::Unnamed => Ok(match opener {
                Some(opener) => Caller::owner(Actor { via: via.to_owned(), ..opener.clone() }, presence_of(&opener)),
                None => Caller::owner(local(), Presence::None),
            }),
            Token::Named(user) if user.removed || user.expired => {
                let reason =
                    format!("the token of {} {}", user.name, if user.removed { "is removed" } else { "has expired" });
                self.failed_logins.log(request, &reason);
                let error = Error::new(Kind::Unauthorised, reason).hint("ask the owner of the node for a new one");
                Err(Refusal { error, asks_for_token: true })
            }
            Token::Named(user) => {
                let actor = Actor { user: Some(user.name.clone()), ..Actor::via(via) };
                Ok(Caller::of_token(user, actor))
            }
            Token::Missing => self.admit_without_token(request, local()),
            Token::Unknown => self
                .admit_without_token(request, local())
                .inspect_err(|_| self.failed_logins.log(request, "unknown token")),
        }
    }

    /// Whether a request uses a name of `--name`. On the loopback port, such a request was passed on, even if nothing else shows that.
    fn has_public_name(&self, headers: &HeaderMap) -> bool {
        let host = text(headers, header::HOST.as_str()).unwrap_or_default();
        self.names.iter().any(|name| name.eq_ignore_ascii_case(host_name(&host)))
    }

    /// That takes milliseconds, which the only user of a node without tokens is spared.
    fn is_from_proxy_program<B>(&self, request: &HttpRequest<B>) -> bool {
        let Some(remote) = request.extensions().get::<Arc<Remote>>() else { return false };
        let is_own = remote.user() == Some(rustix::process::geteuid().as_raw());
        (!is_own || self.has_named_tokens()) && remote.is_proxy()
    }

    fn has_named_tokens(&self) -> bool {
        self.named.as_ref().is_some_and(|users| users.has_tokens())
    }

    fn admit_without_token<B>(&self, request: &HttpRequest<B>, actor: Actor) -> Result<Caller, Refusal> {
        // An address that other machines can reach has a token, or is open on purpose.
        let is_through_proxy =
            || is_proxied(request) || self.has_public_name(request.headers()) || self.is_from_proxy_program(request);
        if self.token.is_some() || !self.reachable && is_through_proxy() {
            let message = if self.token.is_some() {
                "this node requires a token"
            } else {
                "a request through a proxy needs a token"
            };
            let error = Error::new(Kind::Unauthorised, message).hint("send Authorization: Bearer TOKEN");
            return Err(Refusal { error, asks_for_token: true });
        }

        // With `--insecure`, everybody is the owner. But the names of folders outside the buckets stay on this machine.
        let is_open_to_all = self.reachable && request.uri().path() != "/v1/places";
        let user = actor.uid;
        if is_open_to_all || user.is_some_and(|uid| self.is_owner(uid)) {
            return Ok(Caller::owner(actor, Presence::None));
        }
        if let Some(uid) = user.filter(|uid| self.users.as_ref().is_none_or(|users| users.contains(uid))) {
            return Ok(Caller::of_account(uid, actor));
        }

        let who = user.map_or("an unknown user".to_owned(), |user| format!("user {user}"));
        let error = Error::new(Kind::Unauthorised, format!("{who} may not use this node: it serves its own user"))
            .hint("its owner can make a token with wizefs user add, or open a session with wizefs ui");
        Err(Refusal { error, asks_for_token: self.has_named_tokens() })
    }
}

/// The account of this machine that sends a request. That of a proxy is not the client's.
fn local_user<B>(request: &HttpRequest<B>) -> Option<u32> {
    request.extensions().get::<Arc<Remote>>().filter(|_| !is_proxied(request))?.user()
}

/// The presence of a session with the owner's rights. The node's own account can use `node.sock` as well.
fn presence_of(opener: &Actor) -> Presence {
    let is_own = opener.via == "command" || opener.uid == Some(rustix::process::geteuid().as_raw());
    if is_own { Presence::Owner } else { Presence::Session }
}

fn has_presence(parts: &Parts, wanted: Presence) -> bool {
    caller_of(&parts.extensions).is_ok_and(|caller| caller.presence() >= wanted)
}

/// The token of `Bearer`, or the password of `Basic`.
fn token_in(headers: &HeaderMap) -> Option<Vec<u8>> {
    let (scheme, given) = headers.get(header::AUTHORIZATION)?.to_str().ok()?.split_once(' ')?;
    match scheme.to_ascii_lowercase().as_str() {
        "bearer" => Some(given.trim().as_bytes().to_vec()),
        "basic" => {
            let pair = STANDARD.decode(given.trim()).ok()?;
            Some(pair[pair.iter().position(|byte| *byte == b':')? + 1..].to_vec())
        }
        _ => None,
    }
}

/// Marks a refusal that a sign-in would end: `any`, or only that of the `owner`. A store that refuses a key has no such header.
const SIGN_IN_FIELD: &str = "wizefs-sign-in";

/// The refusal of a client who is not known to be the owner.
pub(crate) struct NotOwner(Error);

impl From<NotOwner> for Error {
    fn from(refusal: NotOwner) -> Error {
        refusal.0
    }
}

impl IntoResponse for NotOwner {
    fn into_response(self) -> Response {
        ([(SIGN_IN_FIELD, "owner")], self.0).into_response()
    }
}

/// A request of the command line, with the role `owner`, or of a session that the node's own account has opened.
/// Anybody else could make a token with a colleague's name.
pub(crate) struct Owner;

impl FromRequestParts<Arc<Node>> for Owner {
    type Rejection = NotOwner;

    async fn from_request_parts(parts: &mut Parts, _: &Arc<Node>) -> Result<Owner, NotOwner> {
        if has_presence(parts, Presence::Owner) {
            return Ok(Owner);
        }
        let text = "only the owner of this node changes its users or alerts, or erases names and notes";
        let error = Error::new(Kind::Unauthorised, text);
        Err(NotOwner(error.hint("use the command line, or a session that wizefs ui has opened")))
    }
}

/// The secret in `Authorization`.
pub(crate) fn bearer(headers: &HeaderMap) -> &str {
    let field = headers.get(header::AUTHORIZATION).and_then(|value| value.to_str().ok());
    field.and_then(|field| field.strip_prefix("Bearer ")).unwrap_or_default()
}

/// A request of the command line, of the interface, or with the role `owner`. Only these say to which hosts the node connects.
pub(crate) struct InPerson;

impl FromRequestParts<Arc<Node>> for InPerson {
    type Rejection = NotOwner;

    async fn from_request_parts(parts: &mut Parts, _: &Arc<Node>) -> Result<InPerson, NotOwner> {
        if has_presence(parts, Presence::Session) {
            return Ok(InPerson);
        }
        let error = Error::new(
            Kind::Unauthorised,
            "problems, contacts, boxes, relays, witnesses and stores are changed on the command line or in the interface",
        );
        Err(NotOwner(error.hint("wizefs ui opens a session")))
    }
}

/// What a browser may load before it has a token: the pages of the interface, which are the same for everybody, and downloads
/// whose address is a secret.
fn is_open(path: &str) -> bool {
    path == "/healthz" || path.starts_with("/ui/") || path.starts_with("/v1/downloads/")
}

/// Whether somebody follows a link to the interface, which may be on any page: no script there can read what is loaded.
fn is_visit(request: &Request) -> bool {
    let says = |name: &str, value: &str| request.headers().get(name).is_some_and(|field| field == value);
    let is_page = ["/", "/ui", "/ui/"].contains(&request.uri().path());
    is_page
        && request.method() == Method::GET
        && says("sec-fetch-mode", "navigate")
        && says("sec-fetch-dest", "document")
}

impl Guard {
    /// The caller of a request, or the reply if that is not allowed.
    pub(crate) fn check(&self, request: &Request, via: &str) -> Result<Caller, Box<Response>> {
        let is_visit = is_visit(request);
        let foreign = if is_visit { self.foreign_host(request.headers()) } else { self.foreign(request.headers()) };
        if let Some(why) = foreign {
            return Err(Box::new(Error::new(Kind::Unauthorised, why).into_response()));
        }
        match request.uri().path() {
            // It tells more to a client that has logged in.
            "/readyz" => Ok(self.admit(request, via).unwrap_or_else(|_| Caller::stranger())),
            // The owner's accounts may use each other's links.
            "/v1/sessions/open" => Ok(match local_user(request).filter(|uid| self.is_owner(*uid)) {
                Some(uid) => Caller::owner(Actor { uid: Some(uid), ..Actor::via(via) }, Presence::None),
                None => Caller::stranger(),
            }),
            path if is_visit || is_open(path) => Ok(Caller::stranger()),
            _ => self.login(request, via),
        }
    }

    /// The caller of a request, or the reply to a client who may not use this node.
    pub(crate) fn login(&self, request: &Request, via: &str) -> Result<Caller, Box<Response>> {
        let Refusal { error, asks_for_token } = match self.admit(request, via) {
            Ok(caller) => return Ok(caller),
            Err(refusal) => refusal,
        };
        let sign_in = [(SIGN_IN_FIELD, "any")];
        if !asks_for_token {
            return Err(Box::new((sign_in, error).into_response()));
        }
        let mut reply = (sign_in, wizefs_api::response::failure(&error, StatusCode::UNAUTHORIZED)).into_response();
        // For a script of the interface, a browser would ask for a password.
        let mode = request.headers().get("sec-fetch-mode");
        if mode.is_none_or(|mode| mode == "navigate") {
            // Chromium reads only the first challenge of a field.
            for challenge in ["Bearer", "Basic realm=\"wizefs\""] {
                reply.headers_mut().append(header::WWW_AUTHENTICATE, HeaderValue::from_static(challenge));
            }
        }
        Err(Box::new(reply))
    }

    /// Why a request is not allowed, or `None`.
    pub(crate) fn foreign(&self, headers: &HeaderMap) -> Option<String> {
        if let Some(why) = self.foreign_host(headers) {
            return Some(why);
        }
        let host = text(headers, header::HOST.as_str()).unwrap_or_default();
        if let Some(origin) = text(headers, header::ORIGIN.as_str()) {
            let same = origin.split_once("://").is_some_and(|(_, rest)| rest.eq_ignore_ascii_case(&host));
            if !same {
                return Some(format!("requests from {origin} are refused"));
            }
        }
        match text(headers, "sec-fetch-site").as_deref() {
            None | Some("same-origin" | "none") => None,
            Some(site) => Some(format!("{site} requests are refused")),
        }
    }

    /// Why the name by which the client calls this node is not allowed.
    fn foreign_host(&self, headers: &HeaderMap) -> Option<String> {
        let host = text(headers, header::HOST.as_str()).unwrap_or_default();
        let is_ours = headers.get_all(header::HOST).iter().count() <= 1 && self.is_ours(host_name(&host));
        (!is_ours).then(|| format!("{host:?} is not a name of this node"))
    }

    /// The site that a request is for: its host is `NAME.localhost`, or `NAME.HOST` for another name of the node.
    pub(crate) fn site(&self, headers: &HeaderMap) -> Option<String> {
        let mut hosts = headers.get_all(header::HOST).iter();
        let host = hosts.next().filter(|_| hosts.next().is_none())?.to_str().ok()?.to_ascii_lowercase();
        let host = host_name(&host).trim_end_matches('.');
        let above: Vec<String> = self.names.iter().map(|name| name.to_ascii_lowercase()).collect();
        if above.iter().any(|name| name == host) {
            return None;
        }
        let above = above.iter().map(String::as_str).chain(["localhost"]);
        let mut found = above.filter_map(|above| host.strip_suffix(above)?.strip_suffix('.'));
        found.find(|name| !name.is_empty() && !name.contains('.')).map(str::to_owned)
    }

    /// Whether a name or address belongs to this node. An address is safe, because it does not come from a foreign DNS.
    fn is_ours(&self, name: &str) -> bool {
        let bare = name.trim_start_matches('[').trim_end_matches(']');
        let named = |known: &str| name.eq_ignore_ascii_case(known);
        let address = bare.parse::<std::net::IpAddr>();
        named("localhost")
            || self.names.iter().any(|known| named(known))
            || address.is_ok_and(|ip| self.reachable || ip.to_canonical().is_loopback())
    }
}

fn text(headers: &HeaderMap, name: &str) -> Option<String> {
    headers.get(name).map(|value| String::from_utf8_lossy(value.as_bytes()).into_owned())
}

fn host_name(host: &str) -> &str {
    match host.rfind(':') {
        Some(colon) if !host.ends_with(']') => &host[..colon],
        _ => host,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_our_own_requests_pass() {
        fn check(fields: &[(&'static str, &'static str)], passes: bool) {
            let headers =
                fields.iter().map(|(name, value)| ((*name).parse().unwrap(), value.parse().unwrap())).collect();
            assert_eq!(Guard::default().foreign(&headers).is_none(), passes, "{fields:?}");
        }
        check(&[("host", "127.0.0.1:13000")], true);
        check(&[("host", "localhost:13001")], true);
        check(&[("host", "localhost")], true);
        check(&[("host", "[::1]:13000")], true);
        check(&[("host", "[::1]")], true);
        check(&[], false);
        check(&[("host", "evil.example:13000")], false);
        check(&[("host", "127.0.0.1.evil.example")], false);
        check(&[("host", "localhost:1"), ("origin", "http://localhost:1")], true);
        check(&[("host", "localhost:1"), ("origin", "http://localhost:2")], false);
        check(&[("host", "localhost:1"), ("origin", "https://evil.example")], false);
        check(&[("host", "localhost:1"), ("origin", "null")], false);
        check(&[("host", "localhost:1"), ("sec-fetch-site", "cross-site")], false);
        check(&[("host", "localhost:1"), ("sec-fetch-site", "same-site")], false);
        check(&[("host", "localhost:1"), ("sec-fetch-site", "none")], true);
        check(&[("host", "localhost"), ("host", "evil.example")], false);
        check(&[("host", "192.168.1.1:13000")], false);
    }

    #[test]
    fn a_node_for_others_goes_by_its_names_and_addresses() {
        let guard = Guard::new(None, vec!["node.example".to_owned()], true);
        for (host, passes) in [
            ("node.example:1", true),
            ("NODE.example", true),
            ("192.168.1.1", true),
            ("[fe80::1]:7", true),
            ("evil.example", false),
        ] {
            let headers = [(header::HOST, host.parse().unwrap())].into_iter().collect();
            assert_eq!(guard.foreign(&headers).is_none(), passes, "{host}");
        }
    }

    #[test]
    fn the_host_chooses_the_site() {
        let guard = Guard::new(None, vec!["Example.org".to_owned(), "api.example.org".to_owned()], false);
        for (host, expect) in [
            ("blog.localhost:13000", Some("blog")),
            ("BLOG.localhost.", Some("blog")),
            ("blog.example.org", Some("blog")),
            ("localhost:13000", None),
            ("example.org", None),
            ("api.example.org:1", None),
            ("a.blog.localhost", None),
            (".localhost", None),
            ("bloglocalhost", None),
            ("blog.localhost.evil.example", None),
            ("127.0.0.1:1", None),
        ] {
            let headers = [(header::HOST, host.parse().unwrap())].into_iter().collect();
            assert_eq!(guard.site(&headers).as_deref(), expect, "{host}");
        }
        let two = ["a.localhost", "b.localhost"].map(|host| (header::HOST, host.parse().unwrap()));
        let mut headers = HeaderMap::new();
        for (name, host) in two {
            headers.append(name, host);
        }
        assert_eq!(guard.site(&headers), None);
    }

    #[test]
    fn only_the_token_itself_is_known() {
        let guard = Guard::new(Some("correct horse"), Vec::new(), false);
        let basic = |pair: &str| format!("Basic {}", STANDARD.encode(pair));
        let fields = [
            ("Bearer correct horse".to_owned(), true),
            ("bearer  correct horse ".to_owned(), true),
            (basic("anybody:correct horse"), true),
            (basic(":correct horse"), true),
            ("Bearer correct hors".to_owned(), false),
            ("Bearer correct horse2".to_owned(), false),
            ("Bearer".to_owned(), false),
            (basic("correct horse"), false),
            ("Basic !".to_owned(), false),
            ("correct horse".to_owned(), false),
            ("Digest correct horse".to_owned(), false),
        ];
        for (field, known) in fields {
            let headers = [(header::AUTHORIZATION, field.parse().unwrap())].into_iter().collect();
            assert_eq!(matches!(guard.identify(&headers), Token::Unnamed), known, "{field}");
        }
        assert!(matches!(guard.identify(&HeaderMap::new()), Token::Missing));
    }
}
