//! `/v1/events`: server-sent events. After an interruption, `Last-Event-ID` (or `after`) continues after the last one.

use super::visible::is_event_visible;
use crate::http::access::Asker;
use crate::http::body::QueryParams;
use crate::http::openapi::{Routes, about};
use axum::extract::State;
use axum::http::HeaderMap;
use axum::response::sse::{Event, KeepAlive, Sse};
use axum::response::{IntoResponse, Response};
use futures_util::stream::{self, StreamExt};
use serde::Deserialize;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use utoipa::IntoParams;
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_node::Node;
use wizefs_runner::blocking::blocking;
use wizefs_storage::access::caller::{Caller, Need};
use wizefs_storage::chain::events::Cursor;

/// If there is no event for this long, a comment shows that the connection is alive.
const STILL_THERE: Duration = Duration::from_secs(15);

pub(super) fn routes() -> Routes {
    let watched = about("Every block, transaction, mount and unmount, as server-sent events")
        .query::<WatchQuery>()
        .field("Last-Event-ID", "the id of the last event that came")
        .events::<api::Event>();
    Routes::new().get("/v1/events", Need::Any, watch_events, watched)
}

#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(default)]
struct WatchQuery {
    /// Begin after the event with this id. Without it, begin with future events.
    after: Option<String>,
}

async fn watch_events(
    State(node): State<Arc<Node>>,
    QueryParams(query): QueryParams<WatchQuery>,
    headers: HeaderMap,
    Asker(caller): Asker,
) -> Response {
    let last = headers.get("last-event-id").map(|value| String::from_utf8_lossy(value.as_bytes()).into_owned());
    let cursor = match last.or(query.after) {
        None => node.chain.watch_from_now(),
        Some(id) => match id.parse() {
            Ok(cursor) => cursor,
            Err(error) => return Error::into_response(error),
        },
    };
    let watcher = Watcher { bell: node.chain.bell(), stopping: node.runner.stopping(), node, caller, cursor };
    let batches = stream::unfold(watcher, |mut watcher| async {
        let batch = watcher.next().await?;
        Some((batch, watcher))
    });
    let events = batches.flat_map(|batch| stream::iter(batch.into_iter().map(Ok::<_, std::convert::Infallible>)));
    Sse::new(events).keep_alive(KeepAlive::new().interval(STILL_THERE)).into_response()
}

struct Watcher {
    node: Arc<Node>,
    caller: Caller,
    cursor: Cursor,
    bell: watch::Receiver<u64>,
    stopping: watch::Receiver<bool>,
}

impl Watcher {
    /// Wait for new events; none if the node stops or the ledger cannot be read.
    async fn next(&mut self) -> Option<Vec<Event>> {
        loop {
            // Mark the signal as seen before looking, so that a later one causes another look.
            self.bell.borrow_and_update();
            let (node, caller, mut cursor) = (Arc::clone(&self.node), self.caller.clone(), self.cursor);
            let looked = blocking(move || Ok((node.log.events_after(&caller, &mut cursor)?, cursor))).await;
            let (mut news, cursor) = looked.inspect_err(|error| tracing::warn!("events end: {error}")).ok()?;
            news.retain(|(_, event)| is_event_visible(&self.node, &self.caller, event));
            let moved = cursor != self.cursor;
            self.cursor = cursor;
            if !news.is_empty() {
                return news.into_iter().map(|(after, event)| framed(after, &event).ok()).collect();
            }
            if moved {
                continue;
            }
            tokio::select! {
                rung = self.bell.changed() => rung.ok()?,
                stopped = self.stopping.wait_for(|stopping| *stopping) => {
                    drop(stopped);
                    return None;
                }
            }
        }
    }
}

fn framed(after: Cursor, event: &api::Event) -> Result<Event> {
    let framed = Event::default().event(event.name()).id(after.to_string()).json_data(event);
    framed.map_err(|e| Error::new(Kind::Internal, format!("cannot write an event: {e}")))
}
