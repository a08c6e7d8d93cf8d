//! The order in which people expect the entries of a folder: folders first, and `a2` before `a10`.

use super::listing::name_of;
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use wizefs_api::name::folded;
use wizefs_fs::listing::Part;
use wizefs_fs::{AnyBucket, BucketPath, Found, FoundKind, FsError};

/// What decides the order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, serde::Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum Column {
    Name,
    Size,
    Modified,
}

/// How a listing is sorted.
#[derive(Debug, Clone, Copy, Default, serde::Deserialize, utoipa::IntoParams)]
#[serde(default)]
pub struct Order {
    /// Folders first, and then by this. Numbers in names count by their value. The default is by the bytes of the names.
    #[param(inline)]
    pub sort: Option<Column>,
    /// With `sort`: the other way round, but folders still first.
    pub reverse: bool,
}

/// The place of an entry: whether it is no folder, its size or time, and its name.
pub(crate) type Key = (bool, i128, Vec<u8>);

/// Bytes that compare as people compare names. A number becomes its length and its digits.
fn natural(name: &OsStr) -> Vec<u8> {
    let mut key = Vec::with_capacity(2 * name.len() + 8);
    for run in folded(&name.to_string_lossy()).as_bytes().chunk_by(|a, b| a.is_ascii_digit() == b.is_ascii_digit()) {
        let digits = &run[run.iter().take_while(|byte| **byte == b'0').count()..];
        if run[0].is_ascii_digit() {
            key.extend([b'0', u8::try_from(digits.len()).unwrap_or(u8::MAX)]);
        }
        key.extend_from_slice(digits);
    }
    // Names that look alike keep one order, so that pages fit together.
    key.push(0);
    key.extend_from_slice(name.as_bytes());
    key
}

impl Order {
    pub(crate) fn key(self, name: &OsStr, is_folder: bool, (size, mtime_ns): (u64, i64)) -> Key {
        let value = match self.sort {
            Some(Column::Size) if !is_folder => size.into(),
            Some(Column::Modified) => mtime_ns.into(),
            _ => 0,
        };
        (!is_folder, value, natural(name))
    }

    /// Sort entries with their keys.
    pub(crate) fn arrange<T>(self, all: &mut [(Key, T)]) {
        all.sort_unstable_by(|(a, _), (b, _)| {
            a.0.cmp(&b.0).then_with(|| if self.reverse { b.cmp(a) } else { a.cmp(b) })
        });
    }

    /// A part of the entries of a folder, and how many there are. Names alone need no look at each file.
    pub(super) fn list(
        self,
        fs: &AnyBucket,
        path: &BucketPath,
        part: &Part<'_>,
    ) -> Result<(Vec<Found>, usize), FsError> {
        let Some(column) = self.sort else { return fs.list_part(path, part) };
        if let (Column::Name, AnyBucket::Loopback(bucket)) = (column, fs) {
            let keyed = |(name, is_folder): (std::ffi::OsString, bool)| (self.key(&name, is_folder, (0, 0)), name);
            let mut all: Vec<_> = bucket.names(path)?.into_iter().map(keyed).collect();
            self.arrange(&mut all);
            let (names, total) = part.of(all, |(_, name)| name);
            let found = names.iter().filter_map(|(_, name)| fs.inspect(&path.join(name).ok()?).transpose());
            return Ok((found.collect::<Result<_, _>>()?, total));
        }
        let keyed =
            |one: Found| (self.key(name_of(&one), one.kind == FoundKind::Directory, (one.size, one.mtime_ns)), one);
        let mut all: Vec<_> = fs.list(path)?.into_iter().map(keyed).collect();
        self.arrange(&mut all);
        let (found, total) = part.of(all, |(_, one)| name_of(one));
        Ok((found.into_iter().map(|(_, one)| one).collect(), total))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_in_the_order_of_a_dictionary_and_numbers_count() {
        let names = ["0", "01", "1", "2", "10", "100", "a", "Ab 9.txt", "ab 10.txt", "Übel", "uhr", "Z", "я"];
        assert!(names.map(|name| natural(name.as_ref())).is_sorted_by(|a, b| a < b));
    }
}
