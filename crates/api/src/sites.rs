//! Types for sites: buckets that browsers read under a host name of their own.

use crate::name::BucketName;
use crate::warning::Warning;
use serde::{Deserialize, Serialize};

/// What `wizefs.conf` notes about a bucket that is a site.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(default)]
pub struct SiteNote {
    /// Whether browsers get it.
    pub served: bool,
    /// Whether `publish` or `follow` made the bucket, so that they may change every file in it.
    pub filled: bool,
    /// The address of the site that this one copies; null for a site that was published here.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub from: Option<String>,
    /// The verifier key of that site's log.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub key: Option<String>,
    /// The size of that log in the newest proof. An older one is refused.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub size: Option<u64>,
    /// Where that site's neighbours are: `https://example.org/` if it is at `https://NAME.example.org/`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub around: Option<String>,
}

/// A change of a site.
#[derive(Debug, Clone, Default, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(default)]
pub struct SiteChange {
    /// The caller wants to fill the bucket: create it, or refuse one that was made for something else.
    pub fill: bool,
    /// Show the site to browsers from now on.
    pub serve: bool,
    /// The address of the site that is copied.
    pub from: Option<String>,
    /// The verifier key of its log.
    pub key: Option<String>,
    /// The size of its log in the newest proof.
    pub size: Option<u64>,
    /// Where its neighbours are.
    pub around: Option<String>,
}

/// A site.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Site {
    /// Its name, and that of its bucket.
    pub name: BucketName,
    /// Its address for browsers on this machine; null if the node has no port for them.
    pub url: Option<String>,
    /// What is noted about it.
    #[serde(flatten)]
    pub note: SiteNote,
}

/// All sites.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Sites {
    /// [`super::V`].
    pub v: u32,
    /// Sorted by name.
    pub sites: Vec<Site>,
}

/// The reply to a change of a site.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct SiteChanged {
    /// [`super::V`].
    pub v: u32,
    /// The site now.
    #[serde(flatten)]
    pub site: Site,
}

/// A site was published. The numbers are null for a bucket that is served as it is.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Published {
    /// [`super::V`].
    pub v: u32,
    /// Its name, and that of its bucket.
    pub name: BucketName,
    /// Its address for browsers on this machine; null if the node has no port for them.
    pub url: Option<String>,
    /// The transaction that recorded `SHA256SUMS`.
    pub txid: Option<String>,
    /// How many files the site has.
    pub files: Option<u64>,
    /// How many of them were new or changed.
    pub stored: Option<u64>,
    /// How many files were removed.
    pub removed: Option<u64>,
    /// The public address of the site, if its links lead there and not to the copy.
    pub links_to: Option<String>,
    /// What will not work in the site, and why nobody can follow it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[serde(with = "crate::warning::messages")]
    #[schema(value_type = Vec<String>)]
    pub warnings: Vec<Warning>,
}
