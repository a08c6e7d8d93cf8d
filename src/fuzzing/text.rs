//! Targets for the texts that people type or save, and that servers send.

use super::{Target, read};
use crate::node::mounts::fstab;
use crate::offsite::credentials::Credentials;
use crate::offsite::recovery::Recovery;
use crate::offsite::s3::listing;
use crate::offsite::settings::Address;
use crate::package::exceptions::Exceptions;
use crate::when::When;
use crate::who::Users;
use std::path::Path;
use wizefs_ledger::Policy;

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
        "31.03.2025",
        "Mon Mar 31 14:05:09 UTC 2025",
        "@1700000000",
        "2 days ago",
        "last week",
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
    ]);
    seeds.extend(["ann.rescue", "stake.policy", "../ann/user-tokens"].map(|name| read(samples, name)));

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

pub(super) fn s3_listing(_: &Path) -> Target {
    let page = "<?xml version='1.0' encoding='UTF-8'?><ListBucketResult xmlns='urn:a'><IsTruncated>true</IsTruncated>\
        <NextContinuationToken><![CDATA[a]]></NextContinuationToken>\
        <Contents><Key>a%2F&amp;</Key><Size>7</Size><StorageClass>GLACIER</StorageClass></Contents></ListBucketResult>";
    Target::new(bytes_of(&[page]), |input| listing::parse(input).is_some())
}
