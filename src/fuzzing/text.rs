//! Targets for the texts that people type or save, and that servers send.

use super::{Target, read};
use reqwest::StatusCode;
use reqwest::header::HeaderMap;
use std::path::Path;
use wizefs_api::when::When;
use wizefs_datadir::users::Users;
use wizefs_evidence::package::exceptions::Exceptions;
use wizefs_fs::fuse::{mount_holding, parse_mount_table};
use wizefs_ledger::Policy;
use wizefs_storage::mounts::fstab;
use wizefs_storage::snapshots::Record;
use wizefs_stores::credentials::Credentials;
use wizefs_stores::recovery::Recovery;
use wizefs_stores::s3::transfer::Reply;
use wizefs_stores::s3::{listing, refusal};
use wizefs_stores::settings::Address;

fn bytes_of(texts: &[&str]) -> Vec<Vec<u8>> {
    texts.iter().map(|text| text.as_bytes().to_vec()).collect()
}

/// A command sends its WHEN to the node as text, so that must mean the same.
pub(super) fn when(_: &Path) -> Target {
    let seeds = bytes_of(&[
        "812",
        "7be1c09a44d2^",
        "2025-03",
        "2025-03-31T14:05:09.5+02:00",
        "yesterday 2pm",
        "monday 00:00",
        "2025-03-31 14:05:09 UTC",
        "2 days ago",
        "2mo",
    ]);

    Target::new(seeds, |input| {
        let text = String::from_utf8_lossy(input);
        let is_start = When::parse_start(&text).is_ok();
        let Ok(when) = When::parse(&text) else { return is_start };
        assert_eq!(When::parse(&when.to_string()).unwrap(), when);
        true
    })
}

/// Each input goes to all parsers of small files and single lines.
pub(super) fn settings(samples: &Path) -> Target {
    let mut seeds = bytes_of(&[
        "[default]\naws_access_key_id = AKID\naws_secret_access_key = secret\n",
        "Access key ID,Secret access key\r\nAKID,secret\r\n",
        "https://storage.invalid:9000/bucket/prefix",
        "wizefs:a /my\\040docs wizefs root=/r,ro,allow_other,passfile=/p 0 0",
        "old-format 2\n",
        r#"[{"name":"ann","added":"","hash":"ab","is_removed":false,"bucket_ids":{},
            "permissions":{"role":"read","buckets":[],"until":null,"account":null}}]"#,
        "5 1 8:1 / / rw - ext4 /dev/a rw\n6 5 0:40 / /my\\040docs rw shared:1 - fuse.wizefs wizefs:a rw\n",
        &format!(r#"{{"change":9,"since":2,"gaps":[[3,5]],"unsure":[4],"manifest":["{}",7]}}"#, "ab".repeat(32)),
    ]);
    seeds.extend(["ann.rescue", "stake.policy"].map(|name| read(samples, name)));

    Target::new(seeds, |input| {
        let text = String::from_utf8_lossy(input);
        let results = [
            is_recovery_file(input),
            are_credentials(input),
            Address::parse(&text).is_ok(),
            Policy::parse(&text).is_ok(),
            Users::are_valid(input),
            fstab::parse(&text, Path::new("/r")).is_some(),
            Exceptions::default().read(input).is_some(),
            mount_holding(&parse_mount_table(input), Path::new("/my docs/a")).is_some(),
            Record::parse(input).is_some_and(|record| record.head().is_some()),
        ];
        results.contains(&true)
    })
}

/// Here and below, the root saves its own copy, which must have the same key.
fn is_recovery_file(input: &[u8]) -> bool {
    let Ok(recovery) = Recovery::parse(input, "the input") else { return false };
    assert!(Recovery::parse(recovery.to_text().as_bytes(), "the copy").unwrap().has_key_of(&recovery));
    true
}

fn are_credentials(input: &[u8]) -> bool {
    let Ok(credentials) = Credentials::parse(input, None) else { return false };
    let saved = credentials.to_text();
    assert_eq!(*Credentials::parse(saved.as_bytes(), None).unwrap().to_text(), *saved);
    true
}

/// Listings and error replies. A server must not get control characters onto a terminal.
pub(super) fn s3(_: &Path) -> Target {
    let page = "<?xml version='1.0' encoding='UTF-8'?><ListBucketResult xmlns='urn:a'><IsTruncated>true</IsTruncated>\
        <NextContinuationToken><![CDATA[a]]></NextContinuationToken>\
        <Contents><Key>a%2F&amp;</Key><Size>7</Size><StorageClass>GLACIER</StorageClass></Contents></ListBucketResult>";
    let error = "<Error><Code>RequestTimeout</Code><Message>expecting 'auto'</Message><Endpoint>a</Endpoint></Error>";

    Target::new(bytes_of(&[page, error]), |input| {
        let mut is_retried = false;
        for status in [StatusCode::MOVED_PERMANENTLY, StatusCode::BAD_REQUEST, StatusCode::FORBIDDEN] {
            let reply = Reply { status, headers: HeaderMap::new(), body: input.to_vec() };
            let error = refusal::error(&reply, "the server", "region");
            assert!(!error.message.contains(char::is_control) && !error.hint.unwrap().contains(char::is_control));
            is_retried |= refusal::may_pass(&reply);
        }
        listing::parse(input).is_some() || is_retried
    })
}
