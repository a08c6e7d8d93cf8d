//! The routes of the predecessor, with its bodies: `curl -X POST localhost:13000/buckets -d '{"data":{"origin":"O"}}'`.
//!
//! Bodies are read as JSON whatever their content type, because curl sends that of a form. Failures have its
//! `{"data":{error,message,status,exitcode}}`, with a fitting HTTP status.

use super::files;
use super::v0_put::{Text, TextFile};
use crate::http::access::Asker;
use crate::http::body::{Sent, Upload};
use crate::http::form::Form;
use crate::http::openapi::{Changes, Routes, about};
use crate::http::places::place;
use crate::http::v0_failure::failure;
use crate::http::{bucket_at, content, rest_of};
use axum::body::Body;
use axum::extract::State as Extract;
use axum::http::{HeaderMap, StatusCode, Uri, header};
use axum::response::{Html, IntoResponse, Redirect, Response};
use serde::{Deserialize, Serialize};
use std::ops::ControlFlow;
use std::sync::Arc;
use utoipa::ToSchema;
use wizefs_admin::lifecycle::delete::Deletion;
use wizefs_api as api;
use wizefs_api::error::Result;
use wizefs_api::name::{BucketName, bucket_path};
use wizefs_api::response::json;
use wizefs_node::Node;
use wizefs_runner::blocking::blocking;
use wizefs_storage::access::caller::{Caller, Need};
use wizefs_storage::files::PutOptions;
use wizefs_storage::files::conditions::Conditions;

pub(super) fn routes() -> Routes {
    Routes::new()
        .get("/", Need::Any, home, about("\"HOME\", or a page for people").reply::<String>())
        .post(
            "/buckets",
            Need::Owner,
            Changes::LocalBucket,
            create,
            about("Make a bucket").body::<Named>().status(201).reply::<Success>(),
        )
        .delete(
            "/buckets/{bucket}",
            Need::Owner,
            Changes::LocalBucket,
            remove,
            about("Delete an unmounted bucket").reply::<Success>(),
        )
        .post(
            "/buckets/{bucket}/mount",
            Need::Owner,
            Changes::LocalBucket,
            mount,
            about("Mount a bucket").reply::<Success>(),
        )
        .post(
            "/buckets/{bucket}/unmount",
            Need::Owner,
            Changes::LocalBucket,
            unmount,
            about("Unmount a bucket").reply::<Success>(),
        )
        .get(
            "/buckets/{bucket}/state",
            Need::ReadFiles,
            state,
            about("Whether it exists and is mounted").reply::<State>(),
        )
        .post(
            "/buckets/{bucket}/putfile",
            Need::WriteFiles,
            Changes::Bucket,
            put_file,
            about("Store the only file of a form").upload("multipart/form-data").reply::<Success>(),
        )
        .post(
            "/buckets/{bucket}/put",
            Need::WriteFiles,
            Changes::Bucket,
            put,
            about("Store a text; the body has at most 8 MiB").predecessor_body::<Text>().reply::<Success>(),
        )
        .get(
            "/buckets/{bucket}/files/{*path}",
            Need::ReadFiles,
            fetch,
            files::about_content("Fetch a file, compared with the ledger"),
        )
        .delete(
            "/buckets/{bucket}/files/{*path}",
            Need::WriteFiles,
            Changes::Bucket,
            remove_file,
            about("Remove a file").reply::<Success>(),
        )
}

/// The page for browsers.
const PAGE: &str = "<!doctype html><title>wizefs</title><p>This is a <b>wizefs</b> node.\
    <p><a href=\"/ui/\">open</a> <a href=\"/v1/status\">status</a> <a href=\"/v1/buckets\">buckets</a> <a href=\"/v1/log?n=100\">log</a>\
    <a href=\"/openapi.json\">all routes</a>\n";

async fn home(headers: HeaderMap) -> Response {
    if headers.get("sec-fetch-dest").is_some_and(|what| what == "document") {
        return Redirect::to("/ui/").into_response();
    }
    let accepts = headers.get(header::ACCEPT).and_then(|value| value.to_str().ok()).unwrap_or_default();
    if accepts.contains("text/html") { Html(PAGE).into_response() } else { json(&"HOME") }
}

/// A bucket in the envelope of the predecessor, `{"data": ...}`. Each use has its own type, because the OpenAPI document would
/// lack the contents of a generic one.
#[derive(Serialize, Deserialize, ToSchema)]
struct Named {
    data: Origin,
}

#[derive(Serialize, Deserialize, ToSchema)]
struct Origin {
    origin: String,
}

/// The reply after a success. The order of the fields is that of the predecessor.
#[derive(Serialize, ToSchema)]
struct Success {
    success: bool,
    message: String,
    bucket: Named,
}

#[derive(Serialize, ToSchema)]
struct State {
    success: bool,
    created: bool,
    mounted: bool,
}

async fn create(Extract(node): Extract<Arc<Node>>, sent: Sent) -> Response {
    let made = blocking(move || {
        let Named { data: Origin { origin } } = sent.json()?;
        let origin = BucketName::new(&origin)?;
        let request = api::Create::new(origin.clone());
        node.lifecycle.create(&request, &mut |_| ControlFlow::Continue(()))?;
        Ok(origin)
    });
    reply(made.await.map(|origin| (StatusCode::CREATED, success("Bucket was created!", &origin))))
}

async fn remove(Extract(node): Extract<Arc<Node>>, uri: Uri) -> Response {
    on_bucket(uri, "Bucket was deleted!", move |name| node.offsite.delete_bucket(name, Deletion::default()).map(drop))
        .await
}

async fn mount(Extract(node): Extract<Arc<Node>>, uri: Uri) -> Response {
    on_bucket(uri, "Bucket was mounted!", move |name| {
        node.mounts.mount_with_defaults(name, &api::MountRequest::default()).map(drop)
    })
    .await
}

async fn unmount(Extract(node): Extract<Arc<Node>>, uri: Uri) -> Response {
    on_bucket(uri, "Bucket was unmounted!", move |name| node.mounts.unmount(name, false).map(drop)).await
}

async fn state(Extract(node): Extract<Arc<Node>>, uri: Uri) -> Response {
    let (created, mounted) = bucket_at(&uri, 1).map_or((false, false), |name| node.buckets.bucket_state(&name));
    json(&State { success: true, created, mounted })
}

async fn put(
    Extract(node): Extract<Arc<Node>>,
    Asker(caller): Asker,
    uri: Uri,
    headers: HeaderMap,
    content: Body,
) -> Response {
    let _place = match place(&caller).await {
        Ok(place) => place,
        Err(error) => return failure(&error),
    };
    let mut upload = Upload::of_body(content).of_client(&headers);
    let put = blocking(move || {
        let stored = put_text(&node, &caller, &uri, &headers, &mut upload);
        upload.settle(stored)
    });
    reply(put.await.map(|(name, file)| (StatusCode::OK, uploaded(&name, &file))))
}

fn put_text(
    node: &Node,
    caller: &Caller,
    uri: &Uri,
    headers: &HeaderMap,
    upload: &mut Upload,
) -> Result<(BucketName, String)> {
    let name = bucket_at(uri, 1)?;
    let file = TextFile::read(headers, upload)?;
    let path = bucket_path(file.name.as_bytes())?;
    node.files.put(
        caller,
        &Conditions::default(),
        &name,
        &path,
        PutOptions::default(),
        &mut file.content.as_bytes(),
    )?;
    Ok((name, file.name))
}

async fn put_file(
    Extract(node): Extract<Arc<Node>>,
    Asker(caller): Asker,
    uri: Uri,
    headers: HeaderMap,
    content: Body,
) -> Response {
    let _place = match place(&caller).await {
        Ok(place) => place,
        Err(error) => return failure(&error),
    };
    let form = match bucket_at(&uri, 1) {
        Ok(name) => Form::open(&headers, content).await.map(|form| (name, form)),
        Err(error) => Upload::of_body(content).refuse(error).await,
    };
    let (name, form) = match form {
        Ok(form) => form,
        Err(error) => return failure(&error),
    };
    let file = form.name.clone();
    let mut upload = form.only_content();
    let put = blocking(move || {
        let stored = bucket_path(file.as_bytes()).and_then(|path| {
            node.files.put(&caller, &Conditions::default(), &name, &path, PutOptions::default(), &mut upload)
        });
        upload.settle(stored)?;
        Ok((name, file))
    });
    reply(put.await.map(|(name, file)| (StatusCode::OK, uploaded(&name, &file))))
}

fn uploaded(name: &BucketName, file: &str) -> Success {
    success(&format!("File {file} was upload to Bucket!"), name)
}

async fn fetch(Extract(node): Extract<Arc<Node>>, Asker(caller): Asker, uri: Uri, headers: HeaderMap) -> Response {
    let target = bucket_at(&uri, 1).and_then(|name| Ok((name, bucket_path(&rest_of(&uri, 3))?)));
    match target {
        Ok((name, path)) => {
            let reply = content::reply(node, &caller, name, path, &headers, false).await;
            reply.unwrap_or_else(|error| failure(&error))
        }
        Err(error) => failure(&error),
    }
}

async fn remove_file(Extract(node): Extract<Arc<Node>>, Asker(caller): Asker, uri: Uri) -> Response {
    let removed = blocking(move || {
        let (name, path) = (bucket_at(&uri, 1)?, bucket_path(&rest_of(&uri, 3))?);
        node.files.remove(&caller, &Conditions::default(), &name, &path)?;
        Ok((name, path))
    });
    let reply_of = |(name, path)| (StatusCode::OK, success(&format!("File {path} was removed from Bucket!"), &name));
    reply(removed.await.map(reply_of))
}

async fn on_bucket(uri: Uri, message: &str, work: impl FnOnce(&BucketName) -> Result<()> + Send + 'static) -> Response {
    let done = blocking(move || {
        let name = bucket_at(&uri, 1)?;
        work(&name)?;
        Ok(name)
    });
    reply(done.await.map(|name| (StatusCode::OK, success(message, &name))))
}

fn success(message: &str, name: &BucketName) -> Success {
    let data = Named { data: Origin { origin: name.to_string() } };
    Success { success: true, message: message.to_owned(), bucket: data }
}

fn reply(result: Result<(StatusCode, Success)>) -> Response {
    match result {
        Ok((status, body)) => (status, json(&body)).into_response(),
        Err(error) => failure(&error),
    }
}
