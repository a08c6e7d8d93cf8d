//! Deleted buckets, which a machine keeps for their days.

use crate::error::{Error, Kind, Result};
use crate::name::BucketName;
use crate::quantity::short;
use serde::{Deserialize, Serialize};
use std::path::PathBuf;

/// The least number of digits that mean an id.
pub const ID_DIGITS: usize = 8;

/// A deleted bucket of which this machine still has files or versions.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct DeletedBucket {
    /// Its id. The first eight or more digits are enough to name it.
    pub id: String,
    /// The name that it had.
    pub origin: BucketName,
    /// When it was deleted.
    pub deleted: String,
    /// It is not erased before this time. Null if it has no end, as under a hold.
    pub until: Option<String>,
    /// The number of its last files.
    pub files: u64,
    /// The sum of their sizes.
    pub bytes: u64,
    /// What its versions take on this machine.
    pub versions_bytes: u64,
    /// The machine that can undelete it, if that is another one.
    pub home: Option<String>,
    /// The adopted folder or archive, which wizefs never erases.
    #[schema(value_type = Option<String>)]
    pub released: Option<PathBuf>,
}

/// `wizefs list --deleted`.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct DeletedBuckets {
    /// [`super::V`].
    pub v: u32,
    /// In the order of their deletions.
    pub buckets: Vec<DeletedBucket>,
}

/// The reply to an undelete.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Undeleted {
    /// [`super::V`].
    pub v: u32,
    /// Its name from now on.
    pub bucket: BucketName,
    /// Its id, which has not changed.
    pub id: String,
    /// Its folder or archive.
    #[schema(value_type = String)]
    pub backing: PathBuf,
    /// Where it was mounted at each start, if that folder is missing or has another use now.
    #[schema(value_type = Option<String>)]
    pub former_mountpoint: Option<PathBuf>,
}

/// The reply to the erasure of a deleted bucket.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct BucketErased {
    /// [`super::V`].
    pub v: u32,
    /// The name that it had.
    pub bucket: BucketName,
    /// Its id.
    pub id: String,
}

impl DeletedBuckets {
    /// The buckets with this name, or else those whose ids begin with it.
    fn matching(&self, wanted: &str) -> Vec<&DeletedBucket> {
        let named = Vec::from_iter(self.buckets.iter().filter(|bucket| bucket.origin.as_str() == wanted));
        if !named.is_empty() || wanted.len() < ID_DIGITS {
            return named;
        }
        self.buckets.iter().filter(|bucket| bucket.id.starts_with(wanted)).collect()
    }

    /// The bucket with this name or id that was deleted last.
    pub fn last(&self, wanted: &str) -> Result<&DeletedBucket> {
        self.matching(wanted).pop().ok_or_else(|| {
            let error = Error::new(Kind::BucketUnknown, format!("this machine keeps no deleted bucket {wanted}"));
            error.hint("wizefs list --deleted")
        })
    }

    /// As [`DeletedBuckets::last`], for what cannot be undone: it must be the only one.
    pub fn only(&self, wanted: &str) -> Result<&DeletedBucket> {
        let ids = Vec::from_iter(self.matching(wanted).into_iter().map(|bucket| short(&bucket.id)));
        if ids.len() > 1 {
            let error = Error::new(Kind::Usage, format!("{wanted} means several deleted buckets: {}", ids.join(", ")));
            return Err(error.hint("give one of these ids; wizefs list --deleted describes them"));
        }
        self.last(wanted)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn deleted(buckets: &[(&str, &str)]) -> DeletedBuckets {
        let bucket = |(name, id): &(&str, &str)| DeletedBucket {
            id: (*id).to_owned(),
            origin: BucketName::new(name).unwrap(),
            deleted: String::new(),
            until: None,
            files: 0,
            bytes: 0,
            versions_bytes: 0,
            home: None,
            released: None,
        };
        DeletedBuckets { v: 1, buckets: buckets.iter().map(bucket).collect() }
    }

    #[test]
    fn a_name_comes_before_an_id_and_an_erasure_never_guesses() {
        let all = deleted(&[("docs", "aaaaaaaa11"), ("docs", "bbbbbbbb22"), ("aaaaaaaa", "cccccccc33")]);
        assert_eq!(all.last("docs").unwrap().id, "bbbbbbbb22");
        assert_eq!(all.only("docs").unwrap_err().kind, Kind::Usage);
        assert_eq!(all.only("bbbbbbbb").unwrap().id, "bbbbbbbb22");
        assert_eq!(all.only("aaaaaaaa").unwrap().id, "cccccccc33");
        assert_eq!(all.only("bbb").unwrap_err().kind, Kind::BucketUnknown);
    }
}
