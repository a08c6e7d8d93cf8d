//! Replies in JSON, and the reply for an error.

use crate::error::{Error, Kind};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use serde::Serialize;

pub fn json(value: &impl Serialize) -> Response {
    match serde_json::to_string(value) {
        Ok(text) => ([(header::CONTENT_TYPE, "application/json")], text + "\n").into_response(),
        Err(e) => Error::new(Kind::Internal, format!("cannot write the answer: {e}")).into_response(),
    }
}

impl IntoResponse for Error {
    fn into_response(self) -> Response {
        let status = StatusCode::from_u16(self.kind.http()).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
        failure(&self, status)
    }
}

pub fn failure(error: &Error, status: StatusCode) -> Response {
    if error.kind == Kind::Internal {
        tracing::warn!(kind = error.kind.name(), "{error}");
    } else if status.is_server_error() {
        // The message may name an encrypted file, so only the client gets it.
        tracing::warn!(kind = error.kind.name(), "a request has failed");
    }
    let mut reply = json(&crate::ErrorBody::from(error));
    *reply.status_mut() = status;
    reply.extensions_mut().insert(error.clone());
    reply
}
