//! Keeps the requests of a command from a node of another version.
//!
//! An upgrade does not restart the node. That node would ignore what it does not know, such as the limits of a new access token.
//! So each process behind `node.sock` is asked for its version first, on the connection that then carries the request.

use super::{Client, ended_before_answer, failure, request};
use axum::body::Body;
use axum::http::{Method, StatusCode};
use http_body_util::BodyExt;
use hyper::client::conn::http1::SendRequest;
use rustix::process::Pid;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::{PROGRAM_VERSION, VERSION_ROUTE};
use wizefs_datadir::service::Unit;

/// The nodes that get the requests of a client.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Accepted {
    /// Those of this version. The process that has passed the check is not asked again.
    SameVersion {
        checked: Option<Pid>,
    },
    AnyVersion,
}

impl Client {
    /// Also send requests to a node of another version. Only the steps of its restart may do that.
    pub(crate) fn for_any_version(self) -> Client {
        *self.accepted.lock() = Accepted::AnyVersion;
        self
    }

    /// Fail unless the process `node`, at the other end of `connection`, may get requests.
    pub(super) async fn check_version(&self, connection: &mut SendRequest<Body>, node: Option<Pid>) -> Result<()> {
        let is_accepted = match *self.accepted.lock() {
            Accepted::SameVersion { checked } => node.is_some() && checked == node,
            Accepted::AnyVersion => true,
        };
        if is_accepted {
            return Ok(());
        }

        let version = ask_version(connection).await?;
        if version.as_deref() != Some(PROGRAM_VERSION) {
            return Err(self.restart_needed(version.as_deref()));
        }
        *self.accepted.lock() = Accepted::SameVersion { checked: node };
        connection.ready().await.map_err(|e| ended_before_answer(&e))
    }

    fn restart_needed(&self, version: Option<&str>) -> Error {
        let running = version.map_or_else(|| "an older version".to_owned(), |version| format!("version {version}"));
        let text =
            format!("the node runs {running} of wizefs, and this command is {PROGRAM_VERSION}: restart the node");
        let restart = match Unit::of(self.root.path()) {
            Some(unit) => unit.restart_command(),
            None => "wizefs stop && wizefs node".to_owned(),
        };
        Error::new(Kind::Unsupported, text).hint(format!("when nobody works in its folders: {restart}"))
    }
}

/// `None` for a node before 0.4.0, which lacks the route.
async fn ask_version(connection: &mut SendRequest<Body>) -> Result<Option<String>> {
    let reply = connection.send_request(request(Method::GET, VERSION_ROUTE, Body::empty())?).await;
    let reply = reply.map_err(|e| ended_before_answer(&e))?;
    let status = reply.status();
    let body = reply.into_body().collect().await.map_err(|e| ended_before_answer(&e))?.to_bytes();

    match status {
        StatusCode::OK => Ok(Some(String::from_utf8_lossy(&body).into_owned())),
        StatusCode::NOT_FOUND => Ok(None),
        _ => Err(failure(status, &body)),
    }
}
