//! Finds the site of `SHARD:BUCKET` in the list of shards.

use super::{MOST_PROOF, Pinned};
use crate::client::Client;
use crate::cmd::shards;
use crate::site::STATE;
use crate::site::fetch::Fetcher;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_datadir::text_file;
use wizefs_ledger::{Label, StateProof};

/// The two names, unless the text is an address. `host:8080` is none either.
pub(super) fn parse(text: &str) -> Option<(&str, BucketName)> {
    let (shard, bucket) = text.split_once(':').filter(|(_, rest)| rest.parse::<u16>().is_err())?;
    Label::new(shard).ok().and(BucketName::new(bucket).ok()).map(|bucket| (shard, bucket))
}

/// A shard names one address for all its buckets. A bucket is there, or at a host below it, or in a folder below it.
fn candidates(url: &str, bucket: &BucketName) -> Vec<String> {
    let url = url.trim_end_matches('/');
    let below = url.split_once("://").map(|(scheme, rest)| format!("{scheme}://{bucket}.{rest}/"));
    [format!("{url}/"), format!("{url}/{bucket}/")].into_iter().chain(below).collect()
}

/// The site of a shown bucket, and what it must be signed with. `key` takes the place of the listed one.
pub(super) fn find(client: &Client, name: &str, bucket: &BucketName, key: Option<String>) -> Result<(Fetcher, Pinned)> {
    let shard = shards::named(client, name)?;
    let ask = |text: String| {
        Error::new(Kind::NotFound, text).hint(format!("on {name}: wizefs shards --show {bucket} --at URL"))
    };
    let shown = shard.buckets.into_iter().find(|shown| shown.name == bucket.as_str());
    let id = shown.ok_or_else(|| ask(format!("{name} shows no bucket {bucket}")))?.id;
    let url = shard.url.ok_or_else(|| ask(format!("{name} does not say where {bucket} is published")))?;
    let mut failure = None;
    for mut fetcher in candidates(&url, bucket).iter().filter_map(|address| Fetcher::new(address).ok()) {
        let state = fetcher.small(STATE, MOST_PROOF).map_err(|error| failure.get_or_insert(error)).ok().flatten();
        let state = state.and_then(|text| StateProof::parse(&text_file::tidy(&text)).ok());
        if state.is_some_and(|state| state.bucket.to_string() == id) {
            return Ok((fetcher, Pinned { key, listed_key: Some(shard.key), bucket_id: Some(id) }));
        }
    }
    let why = failure.map(|error| format!(": {error}")).unwrap_or_default();
    let error = Error::new(Kind::FileMissing, format!("{name}:{bucket} is not found at {url}{why}"));
    Err(error.hint("its owner publishes it with wizefs publish"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_is_no_bucket_of_a_shard() {
        assert_eq!(parse("vault:maps"), Some(("vault", BucketName::new("maps").unwrap())));
        for address in ["https://example.org/", "localhost:8080", "example.org", "vault:", ":maps", "a:b:c"] {
            assert_eq!(parse(address), None, "{address}");
        }
    }
}
