//! `/v1` routes about sites. [`super::pages`] serves the sites themselves.

use crate::http::access::Asker;
use crate::http::body::{QueryParams, Sent, Upload};
use crate::http::form::Form;
use crate::http::openapi::{Changes, Routes, about};
use crate::http::places::place;
use crate::http::{answer, bucket_at};
use axum::body::Body;
use axum::extract::State;
use axum::http::{HeaderMap, Uri};
use axum::response::{IntoResponse, Response};
use percent_encoding::percent_decode_str;
use std::sync::Arc;
use wizefs_api as api;
use wizefs_api::error::Result;
use wizefs_api::name::bucket_path;
use wizefs_api::response::json;
use wizefs_node::Node;
use wizefs_runner::blocking::blocking;
use wizefs_storage::access::caller::Need;

pub(crate) fn routes() -> Routes {
    Routes::new()
        .get("/v1/sites", Need::Owner, list, about("All sites").reply::<api::Sites>())
        .put(
            "/v1/sites/{name}",
            Need::Owner,
            Changes::LocalBucket,
            publish,
            about("Publish the files of a form as a site; the name of each file is its percent-encoded path")
                .query::<PublishQuery>()
                .upload("multipart/form-data")
                .reply::<api::Published>(),
        )
        .put(
            "/v1/buckets/{bucket}/site",
            Need::Owner,
            Changes::LocalBucket,
            change,
            about("Make a bucket a site, or change what is noted about it")
                .body::<api::SiteChange>()
                .reply::<api::SiteChanged>(),
        )
        .delete(
            "/v1/buckets/{bucket}/site",
            Need::Owner,
            Changes::LocalBucket,
            end,
            about("Stop serving a site; its files stay").reply::<api::SiteChanged>(),
        )
}

async fn list(State(node): State<Arc<Node>>) -> Response {
    answer(move || Ok(node.sites.sites())).await
}

#[derive(Debug, serde::Deserialize, utoipa::IntoParams)]
struct PublishQuery {
    /// The public address of the site: links to it lead to the copy instead.
    base: Option<String>,
}

async fn publish(
    State(node): State<Arc<Node>>,
    Asker(caller): Asker,
    QueryParams(query): QueryParams<PublishQuery>,
    uri: Uri,
    headers: HeaderMap,
    content: Body,
) -> Result<Response> {
    let _place = place(&caller).await?;
    let site = match blocking(move || node.sites.upload_site(bucket_at(&uri, 2)?)).await {
        Ok(site) => site,
        Err(error) => return Upload::of_body(content).refuse(error).await,
    };
    let runtime = tokio::runtime::Handle::current();
    let published = blocking(move || {
        let mut next = Some(runtime.block_on(Form::open(&headers, content))?);
        while let Some(form) = next {
            let path: Vec<u8> = percent_decode_str(&form.name).collect();
            let (mut file, rest) = form.content();
            let added = bucket_path(&path).and_then(|path| site.add(&path, &mut file));
            if let Err(error) = file.settle(added) {
                runtime.block_on(rest.drain());
                return Err(error);
            }
            next = runtime.block_on(rest.next())?;
        }
        site.publish(query.base.as_deref())
    });
    Ok(json(&api::Warned::of(published.await?)))
}

async fn change(State(node): State<Arc<Node>>, uri: Uri, sent: Sent) -> Response {
    let change: api::SiteChange = match sent.json() {
        Ok(change) => change,
        Err(error) => return error.into_response(),
    };
    match bucket_at(&uri, 2) {
        Ok(name) => answer(move || node.sites.change_site(&name, &change)).await,
        Err(error) => error.into_response(),
    }
}

async fn end(State(node): State<Arc<Node>>, uri: Uri) -> Response {
    match bucket_at(&uri, 2) {
        Ok(name) => answer(move || node.sites.end_site(&name)).await,
        Err(error) => error.into_response(),
    }
}
