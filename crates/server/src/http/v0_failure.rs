//! Failures in the form of the predecessor's storage routes.

use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use serde::Serialize;
use utoipa::ToSchema;
use wizefs_api::error::Error;
use wizefs_api::response::json;

/// The reply after a failure.
#[derive(Serialize, ToSchema)]
pub(super) struct Failed {
    data: Failure,
}

/// The reason.
#[derive(Serialize, ToSchema)]
struct Failure {
    error: String,
    message: String,
    status: u16,
    exitcode: u8,
}

pub(crate) fn failure(error: &Error) -> Response {
    let status = StatusCode::from_u16(error.kind.http()).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
    let message = format!("Error: {error}. Exit code: {}", error.kind.exit());
    let (status_number, exitcode) = (status.as_u16(), error.kind.exit());
    let data = Failure { error: error.message.clone(), message, status: status_number, exitcode };
    (status, json(&Failed { data })).into_response()
}

/// Whether the route with this path reports failures in this form.
pub(super) fn is_used_at(path: &str) -> bool {
    path.split('/').nth(1) == Some("buckets")
}
