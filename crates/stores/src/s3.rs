//! A store in an S3 bucket. The signature is in the query of each address, so no message has an address of a request.
//!
//! The crate `rusty-s3` only signs requests, so retries and timeouts are ours. Its parser of listings accepts only the namespace
//! of AWS. The crate `object_store` does not fit, because it would ask a cloud's metadata service for keys.

pub mod listing;
pub mod refusal;
pub mod transfer;

use crate::credentials::Credentials;
use crate::settings::Settings;
use crate::store::{Backend, Deleted, Listing, Stop, damaged};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use md5::{Digest, Md5};
use reqwest::{Method, StatusCode};
use rusty_s3::{Bucket, S3Action, UrlStyle};
use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use transfer::{Failure, Reply};
use url::Url;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_web::WebClient;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
/// A signature is valid for this long. Servers check it when a request begins.
const VALIDITY: Duration = Duration::from_secs(900);
/// The pauses before the repetitions of a request, in milliseconds.
const PAUSES_MS: [u64; 6] = [0, 100, 250, 500, 1000, 2000];
/// A server may ask for a longer pause, up to this one.
const MAX_PAUSE: Duration = Duration::from_secs(10);
/// A request is given up when it has stood still this often.
const STALLS: usize = 2;

/// One way to read the address of a store.
struct Place {
    bucket: Bucket,
    /// Empty, or with a slash at its end.
    prefix: String,
}

pub(super) struct S3 {
    web: WebClient,
    server: Url,
    /// With the bucket in the path, and with the bucket in the host. An object has the same address in both, but a listing has not.
    places: Vec<Place>,
    key: rusty_s3::Credentials,
    sends_condition: AtomicBool,
    stop: Stop,
}

fn places(url: &Url, region: &str) -> Vec<Place> {
    let path = percent_encoding::percent_decode_str(url.path()).decode_utf8_lossy();
    let parts: Vec<&str> = path.split('/').filter(|part| !part.is_empty()).collect();
    let place = |endpoint: Url, style, name: &str, prefix: &[&str]| {
        let bucket = Bucket::new(endpoint, style, name.to_owned(), region.to_owned()).ok()?;
        Some(Place { bucket, prefix: prefix.iter().flat_map(|part| [*part, "/"]).collect() })
    };
    let mut server = url.clone();
    server.set_path("");
    let in_path = parts.split_first().and_then(|(name, rest)| place(server.clone(), UrlStyle::Path, name, rest));
    let in_host = url.domain().and_then(|host| host.split_once('.')).and_then(|(name, rest)| {
        server.set_host(Some(rest)).ok()?;
        place(server, UrlStyle::VirtualHost, name, &parts)
    });
    in_path.into_iter().chain(in_host).collect()
}

impl S3 {
    pub(super) fn new(url: &Url, settings: &Settings, key: &Credentials, stop: Stop) -> Result<S3> {
        let places = places(url, &settings.region);
        if places.is_empty() {
            let error = Error::new(Kind::Usage, format!("{url} names no bucket"));
            return Err(error.hint("write it as https://HOST/BUCKET/PREFIX, or as https://BUCKET.HOST/PREFIX"));
        }
        let web = WebClient::for_store(url, CONNECT_TIMEOUT, &settings.ca)?;
        let sends_condition = AtomicBool::new(settings.is_conditional);
        let (id, secret) = (key.id.as_str(), key.secret.as_str());
        let key = match &key.token {
            Some(token) => rusty_s3::Credentials::new_with_token(id, secret, token.as_str()),
            None => rusty_s3::Credentials::new(id, secret),
        };
        Ok(S3 { web, server: url.clone(), places, key, sends_condition, stop })
    }

    /// Call `once` until its reply is not one that may pass.
    fn repeat(&self, mut once: impl FnMut(bool) -> Result<Reply, Failure>) -> Result<Reply> {
        let (mut pauses, mut stalls, mut was_cut) = (PAUSES_MS.map(Duration::from_millis).into_iter(), 0, false);
        loop {
            let result = once(was_cut);
            stalls += usize::from(matches!(result, Err(Failure::Stalled)));
            was_cut = matches!(result, Err(Failure::Broken(_)));
            let may_pass = match &result {
                Ok(reply) => refusal::may_pass(reply),
                Err(failure) => !matches!(failure, Failure::Stopped | Failure::TooLarge) && stalls < STALLS,
            };
            let Some(pause) = pauses.next().filter(|_| may_pass) else {
                return result.map_err(|failure| failure.error(&self.web, &self.server));
            };
            let asked = result.ok().and_then(|reply| reply.header("retry-after")?.parse().ok());
            let until = Instant::now() + asked.map_or(pause, Duration::from_secs).clamp(pause, MAX_PAUSE);
            while Instant::now() < until && !(self.stop)() {
                std::thread::sleep(Duration::from_millis(50));
            }
        }
    }

    /// Make a request without a body about one object. `None` if there is no such object.
    fn about(&self, method: &Method, name: &str) -> Result<Option<Reply>> {
        let reply = self.repeat(|_| self.send(self.web.repeatable(method.clone(), self.signed(method, name)), None))?;
        match reply.status {
            StatusCode::NOT_FOUND if reply.field("Code").as_deref() != Some("NoSuchBucket") => Ok(None),
            status if status.is_success() => Ok(Some(reply)),
            // The reply to HEAD has no text that says why.
            _ if method == Method::HEAD => self.about(&Method::GET, name),
            // A server that works, but cannot read this object from its disks.
            _ if method == Method::GET && refusal::is_unreadable(&reply) && self.list(name)?.contains_key(name) => {
                Err(damaged(format!("{name} in the store cannot be read: {}", self.refused(&reply))))
            }
            _ => Err(self.refused(&reply)),
        }
    }

    fn signed(&self, method: &Method, name: &str) -> Url {
        let Place { bucket, prefix } = &self.places[0];
        let (key, object) = (Some(&self.key), format!("{prefix}{name}"));
        match *method {
            Method::HEAD => bucket.head_object(key, &object).sign(VALIDITY),
            Method::DELETE => bucket.delete_object(key, &object).sign(VALIDITY),
            _ => bucket.get_object(key, &object).sign(VALIDITY),
        }
    }

    fn put_once(&self, name: &str, bytes: &Bytes, headers: &[(&'static str, &str)]) -> Result<Reply, Failure> {
        let Place { bucket, prefix } = &self.places[0];
        let object = format!("{prefix}{name}");
        let mut action = bucket.put_object(Some(&self.key), &object);
        headers.iter().for_each(|(name, value)| action.headers_mut().insert(*name, *value));
        let request = self.web.repeatable(Method::PUT, action.sign(VALIDITY));
        self.send(headers.iter().fold(request, |request, (name, value)| request.header(*name, *value)), Some(bytes))
    }

    fn list_in(&self, Place { bucket, prefix }: &Place, folder: &str) -> Result<Listing> {
        let (mut found, mut tokens, mut token) = (Listing::new(), BTreeSet::new(), None::<String>);
        loop {
            let mut action = bucket.list_objects_v2(Some(&self.key));
            action.with_prefix(format!("{prefix}{folder}"));
            token.into_iter().for_each(|token| action.with_continuation_token(token));
            let reply = self.repeat(|_| self.send(self.web.repeatable(Method::GET, action.sign(VALIDITY)), None))?;
            if !reply.status.is_success() {
                return Err(self.refused(&reply));
            }
            let page = listing::parse(&reply.body);
            // A token that comes again would never end the listing.
            let is_new = |token: &String| tokens.insert(token.clone());
            let Some(page) = page.filter(|page| page.token.as_ref().is_none_or(is_new)) else {
                let text = format!("{} does not answer with a listing of S3", self.server.authority());
                return Err(Error::new(Kind::Unreachable, text).hint("check the address of the store"));
            };
            for (key, listed) in page.objects {
                // Servers encode the prefix in different ways.
                let name = key.rfind(folder).map(|at| key[at..].to_owned());
                found.extend(name.filter(|name| !name.ends_with('/')).map(|name| (name, listed)));
            }
            token = page.token;
            if token.is_none() {
                return Ok(found);
            }
        }
    }

    fn refused(&self, reply: &Reply) -> Error {
        refusal::error(reply, self.server.authority(), self.places[0].bucket.region())
    }
}

impl Backend for S3 {
    fn put_new(&self, name: &str, bytes: &Bytes) -> Result<bool> {
        let digest = STANDARD.encode(Md5::digest(bytes));
        let sends_condition = self.sends_condition.load(Ordering::Relaxed);
        let headers = [("content-md5", digest.as_str()), ("if-none-match", "*")];
        let reply = self.repeat(|was_cut| {
            // A server may hang up as soon as it sees that the name is taken.
            let head = || self.send(self.web.repeatable(Method::HEAD, self.signed(&Method::HEAD, name)), None);
            match was_cut.then(head).transpose()? {
                Some(found) if found.status.is_success() => {
                    Ok(Reply { status: StatusCode::PRECONDITION_FAILED, ..found })
                }
                _ => self.put_once(name, bytes, &headers[..1 + usize::from(sends_condition)]),
            }
        })?;
        match reply.status {
            StatusCode::PRECONDITION_FAILED => Ok(false),
            _ if refusal::is_locked(&reply) && self.has(name)? => Ok(false),
            StatusCode::NOT_IMPLEMENTED if sends_condition => {
                self.sends_condition.store(false, Ordering::Relaxed);
                self.put_new(name, bytes)
            }
            status if status.is_success() => Ok(true),
            _ => Err(self.refused(&reply)),
        }
    }

    fn get(&self, name: &str) -> Result<Option<Vec<u8>>> {
        Ok(self.about(&Method::GET, name)?.map(|reply| reply.body))
    }

    fn has(&self, name: &str) -> Result<bool> {
        Ok(self.about(&Method::HEAD, name)?.is_some())
    }

    fn list(&self, folder: &str) -> Result<Listing> {
        self.list_in(&self.places[0], folder).or_else(|error| match self.places.get(1) {
            Some(in_host) => self.list_in(in_host, folder).map_err(|_| error),
            None => Err(error),
        })
    }

    fn delete(&self, name: &str) -> Result<Deleted> {
        let reply = self.about(&Method::DELETE, name)?;
        let is_hidden = reply.is_some_and(|reply| reply.header("x-amz-delete-marker") == Some("true"));
        Ok(if is_hidden { Deleted::Hidden } else { Deleted::Gone })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_object_has_one_address_wherever_the_bucket_is_named() {
        let addresses = |url: &str| -> Vec<(String, String)> {
            let shown = |Place { bucket, prefix }: Place| {
                (bucket.base_url().to_string(), bucket.object_url(&format!("{prefix}steps/1")).to_string())
            };
            places(&url.parse().unwrap(), "r").into_iter().map(shown).collect()
        };
        let object = "https://a.s3.example:9/b/c%20d/steps/1".to_owned();
        let expect = [("https://a.s3.example:9/b/".into(), object.clone()), ("https://a.s3.example:9/".into(), object)];
        assert_eq!(addresses("https://a.s3.example:9/b//c d/"), expect);
        assert_eq!(addresses("https://a.s3.example").len(), 1);
        assert_eq!(addresses("http://127.0.0.1/a").len(), 1);
        assert_eq!(addresses("http://127.0.0.1/"), []);
    }
}
