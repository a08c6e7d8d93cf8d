//! Conditional changes (RFC 9110, section 13.1): a change is made only if the file is still as the client knows it.
//!
//! The condition is checked last when all content has arrived, just before the file appears, and conditional changes of the node
//! take turns from there. Programs in the mount do not take part in this.

use super::Files;
use crate::access::{Action, Caller};
use crate::buckets::open_bucket::OpenBucket;
use std::io::{self, Read};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_fs::{AnyBucket, BucketPath, FoundKind};

/// The conditions for the present file.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Conditions {
    /// `If-Match`: its tag must be one of these.
    pub matches: Option<Vec<String>>,
    /// `If-None-Match`: its tag must be none of these.
    pub differs: Option<Vec<String>>,
}

impl Conditions {
    /// Whether the conditions hold for the present file, which has this entity tag (in quotes), or for no file. A file without
    /// recorded content has an empty tag.
    pub fn hold(&self, there: Option<&str>) -> bool {
        let any = |tags: &[String], same: &dyn Fn(&str) -> bool| tags.iter().any(|tag| tag == "*" || same(tag));
        // `If-Match` compares strongly, `If-None-Match` weakly.
        let matches = |tags: &[String]| there.is_some_and(|there| any(tags, &|tag| tag == there));
        let differs = |tags: &[String]| {
            !there.is_some_and(|there| any(tags, &|tag| tag.strip_prefix("W/").unwrap_or(tag) == there))
        };
        self.matches.as_deref().is_none_or(matches) && self.differs.as_deref().is_none_or(differs)
    }
}

/// Content that checks the conditions when it ends.
pub struct Conditional<'a> {
    pub content: &'a mut dyn Read,
    pub wanted: &'a mut dyn FnMut() -> Result<()>,
    pub refused: Option<Error>,
}

impl Read for Conditional<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.content.read(buffer)?;
        if count == 0
            && !buffer.is_empty()
            && let Err(error) = (self.wanted)()
        {
            self.refused = Some(error);
            return Err(io::Error::other("a condition does not hold"));
        }
        Ok(count)
    }
}

impl Files {
    /// Refuse a change if its conditions do not hold.
    ///
    /// # Errors
    /// [`Kind::Precondition`]; the file system or the ledger cannot answer.
    pub(super) fn require(
        &self,
        caller: &Caller,
        conditions: &Conditions,
        bucket: &OpenBucket,
        fs: &AnyBucket,
        path: &BucketPath,
    ) -> Result<()> {
        if *conditions == Conditions::default() {
            return Ok(());
        }
        // A tag is the hash of the content.
        if conditions.matches.iter().chain(&conditions.differs).flatten().any(|tag| tag != "*") {
            bucket.check_access(caller, fs, path, Action::Read)?;
        }
        let there = match fs.inspect(path)? {
            None => None,
            Some(found) if found.kind != FoundKind::File => Some(String::new()),
            Some(_) if !super::establish(fs, path)? => Some(String::new()),
            Some(_) => match self.last_recorded(bucket, path, super::reading::OutsideEdit::Refuse) {
                Ok(recorded) => Some(recorded.tag()),
                Err(error) if matches!(error.kind, Kind::Busy | Kind::Damaged) => Some(String::new()),
                Err(error) => return Err(error),
            },
        };
        if conditions.hold(there.as_deref()) {
            return Ok(());
        }
        let is = if there.is_some() { "is not what the request expects" } else { "is not there" };
        Err(Error::new(Kind::Precondition, format!("{}/{path} {is}", bucket.name)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn conditions_hold_or_not() {
        fn check(matches: Option<&str>, differs: Option<&str>, there: Option<&str>, expect: bool) {
            let tags = |list: Option<&str>| list.map(|list| list.split(' ').map(str::to_owned).collect());
            let conditions = Conditions { matches: tags(matches), differs: tags(differs) };
            assert_eq!(conditions.hold(there), expect, "{matches:?} {differs:?} {there:?}");
        }
        check(None, None, None, true);
        check(None, None, Some("\"a\""), true);
        check(Some("*"), None, None, false);
        check(Some("*"), None, Some(""), true);
        check(Some("\"b\" \"a\""), None, Some("\"a\""), true);
        check(Some("\"b\""), None, Some("\"a\""), false);
        check(Some("\"b\""), None, None, false);
        check(Some("W/\"a\""), None, Some("\"a\""), false);
        check(None, Some("*"), None, true);
        check(None, Some("*"), Some(""), false);
        check(None, Some("W/\"a\""), Some("\"a\""), false);
        check(None, Some("\"b\""), Some("\"a\""), true);
        check(Some("\"a\""), Some("\"a\""), Some("\"a\""), false);
    }
}
