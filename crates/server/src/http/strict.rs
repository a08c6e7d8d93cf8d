//! Refuses a request that its route would understand only in part.
//!
//! A route takes what its entry in the OpenAPI document declares, and nothing else. So `?dry_run=true` never reaches a handler
//! that would ignore it.

use super::body::Sent;
use super::gate::refuse;
use super::handler::BoxedHandler;
use axum::body::Body;
use axum::body::HttpBody;
use axum::extract::Request;
use axum::handler::Handler;
use axum::response::Response;
use futures_util::future::BoxFuture;
use serde_json::Value;
use std::sync::{Arc, LazyLock};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_node::Node;

/// What a route takes besides its path.
#[derive(Default)]
pub(super) struct Accepted {
    /// The names in its query.
    pub(super) parameters: Vec<String>,
    pub(super) body: AcceptedBody,
    /// A file of the interface takes anything, because browsers and links add to its address.
    pub(super) is_page: bool,
}

#[derive(Default)]
pub(super) enum AcceptedBody {
    /// No body, or `{}`, which many clients send instead.
    #[default]
    Nothing,
    /// JSON with the fields of this schema.
    Json(LazyLock<JsonSchema, fn() -> JsonSchema>),
    /// The handler reads all of it.
    Raw,
}

/// The schema of a body, as the OpenAPI document has it.
pub(super) struct JsonSchema {
    pub(super) root: Value,
    /// The schemas to which it refers, by name.
    pub(super) named: Value,
}

/// A handler that gets only the requests that it understands.
#[derive(Clone)]
pub(super) struct Strict(Arc<Accepted>, BoxedHandler);

impl Accepted {
    pub(super) fn before(self, handler: BoxedHandler) -> Strict {
        Strict(Arc::new(self), handler)
    }

    fn check_query(&self, query: &str) -> Result<()> {
        let mut names = url::form_urlencoded::parse(query.as_bytes()).map(|(name, _)| name);
        let Some(unknown) = names.find(|name| !self.parameters.iter().any(|known| known == name)) else {
            return Ok(());
        };
        let hint = match self.parameters.is_empty() {
            true => "this route has no parameters".to_owned(),
            false => format!("this route has the parameters {}", self.parameters.join(", ")),
        };
        Err(not_understood(&format!("the parameter \"{unknown:.100}\" is unknown")).hint(hint))
    }
}

impl AcceptedBody {
    /// Only the handler knows whether a body may be missing.
    fn check(&self, bytes: &[u8]) -> Result<()> {
        match self {
            _ if bytes.is_empty() => Ok(()),
            AcceptedBody::Raw => Ok(()),
            AcceptedBody::Nothing if matches!(bytes.trim_ascii(), b"" | b"{}") => Ok(()),
            AcceptedBody::Nothing => Err(not_understood("this route takes no body")),
            AcceptedBody::Json(schema) => match schema.unknown_field(&[&schema.root], &super::parse(bytes)?) {
                Some(name) => Err(not_understood(&format!("the field \"{name:.100}\" is unknown"))),
                None => Ok(()),
            },
        }
    }
}

/// The error for a request with a part that its route would ignore.
pub(super) fn not_understood(reason: &str) -> Error {
    Error::new(Kind::Usage, format!("{reason}, so nothing was done")).hint("/openapi.json describes each route")
}

impl JsonSchema {
    /// The first field at any depth of `json` that none of these schemas declares.
    fn unknown_field<'j>(&self, schemas: &[&Value], json: &'j Value) -> Option<&'j str> {
        let parts = || schemas.iter().flat_map(|schema| self.parts(schema));
        match json {
            Value::Array(items) => {
                let of_items: Vec<&Value> = parts().filter_map(|part| part.get("items")).collect();
                items.iter().find_map(|item| self.unknown_field(&of_items, item))
            }
            Value::Object(fields) => fields.iter().find_map(|(name, value)| {
                let of_field: Vec<&Value> = parts().filter_map(|part| schema_of_field(part, name)).collect();
                if of_field.is_empty() { Some(name.as_str()) } else { self.unknown_field(&of_field, value) }
            }),
            _ => None,
        }
    }

    /// A schema, and all that it refers to or combines.
    fn parts<'a>(&'a self, schema: &'a Value) -> Vec<&'a Value> {
        let referred = schema["$ref"].as_str().and_then(|path| self.named.get(path.rsplit('/').next()?));
        let combined = ["allOf", "oneOf", "anyOf"].into_iter().filter_map(|key| schema[key].as_array()).flatten();
        let others = referred.into_iter().chain(combined).flat_map(|other| self.parts(other));
        std::iter::once(schema).chain(others).collect()
    }
}

fn schema_of_field<'a>(object: &'a Value, name: &str) -> Option<&'a Value> {
    let of_any_name = || object.get("additionalProperties").filter(|schema| schema.is_object());
    object["properties"].get(name).or_else(of_any_name)
}

impl Handler<(), Arc<Node>> for Strict {
    type Future = BoxFuture<'static, Response>;

    fn call(self, request: Request, node: Arc<Node>) -> Self::Future {
        let Strict(accepted, handler) = self;
        if accepted.is_page {
            return handler.call(request, node);
        }
        if let Err(error) = accepted.check_query(request.uri().query().unwrap_or_default()) {
            return refuse(request, error);
        }
        if matches!(accepted.body, AcceptedBody::Raw) || request.body().is_end_stream() {
            return handler.call(request, node);
        }
        Box::pin(async move {
            let (head, body) = request.into_parts();
            // The head has the route's limit for the size.
            let sent = Sent::of(Request::from_parts(head.clone(), body)).await.bytes();
            match sent.and_then(|bytes| accepted.body.check(&bytes).map(|()| bytes)) {
                Ok(bytes) => handler.call(Request::from_parts(head, Body::from(bytes)), node).await,
                Err(error) => refuse(Request::from_parts(head, Body::empty()), error).await,
            }
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::http::openapi::json_schema;
    use wizefs_api as api;

    fn refusal<T: utoipa::ToSchema>(json: &str) -> Option<String> {
        let body = AcceptedBody::Json(LazyLock::new(json_schema::<T>));
        body.check(json.as_bytes()).err().map(|error| error.message)
    }

    #[test]
    fn a_field_is_known_or_refused_at_any_depth() {
        let unknown = Some("the field \"x\" is unknown, so nothing was done".to_owned());
        for (json, expected) in [
            (r#"{"action": "move", "entries": [{"path": "a", "size": 1, "to": {"path_b64": "Yg=="}}]}"#, &None),
            (r#"{"action": "move", "entries": [{"to": null}]}"#, &None),
            (r#"{"x": null}"#, &unknown),
            (r#"{"entries": [{"path": "a"}, {"x": 1}]}"#, &unknown),
            (r#"{"entries": [{"to": {"path": "b", "x": 1}}]}"#, &unknown),
        ] {
            assert_eq!(&refusal::<api::BatchRequest>(json), expected, "{json}");
        }
        assert_eq!(refusal::<api::PrepareToken>(r#"{"op": "give", "to": "bob", "passphrase": "p"}"#), None);
        assert!(refusal::<api::PrepareToken>(r#"{"op": "give", "x": 1e999}"#).is_some());
    }

    #[test]
    fn a_route_without_a_body_takes_only_an_empty_one() {
        for (body, is_taken) in [("", true), ("{}\n", true), (r#"{"dry_run":true}"#, false), ("dry_run=true", false)] {
            assert_eq!(AcceptedBody::Nothing.check(body.as_bytes()).is_ok(), is_taken, "{body}");
        }
    }

    #[test]
    fn a_parameter_is_known_by_its_decoded_name() {
        let accepted = Accepted { parameters: vec!["dry_run".to_owned()], ..Accepted::default() };
        for (query, is_taken) in
            [("", true), ("&dry%5Frun=true&", true), ("dry-run=true", false), ("dry_run=true&x", false), ("=1", false)]
        {
            assert_eq!(accepted.check_query(query).is_ok(), is_taken, "{query}");
        }
    }
}
