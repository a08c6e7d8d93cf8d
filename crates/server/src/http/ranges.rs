//! `Range` and the conditions of a request (RFC 9110), as far as files need them.

use axum::http::{HeaderMap, HeaderName, HeaderValue, header};
use headers::{Header, Range};
use jiff::Timestamp;
use jiff::fmt::rfc2822::DateTimeParser;
use std::ops::Bound;
use wizefs_storage::files::conditions::Conditions;

/// The most parts in a reply. With more, the whole file is sent.
const MOST_PARTS: usize = 32;

/// Which part of a file is requested.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Wanted {
    /// The client already has it.
    Nothing,
    /// The file has changed since the client saw it.
    Other,
    /// All of it.
    Whole,
    /// These bytes, first and last inclusive, all within the file.
    Parts(Vec<(u64, u64)>),
    /// None of the requested bytes is in the file.
    Outside,
}

/// Which part of a file the request asks for. The file has this size, this strong entity tag in quotes, and this date.
pub(super) fn wanted(headers: &HeaderMap, size: u64, etag: &str, modified: Option<Timestamp>) -> Wanted {
    let text = |name: HeaderName| headers.get(name).and_then(|value| value.to_str().ok());
    let Conditions { matches, differs } = conditions(headers);
    if !(Conditions { matches, differs: None }).hold(Some(etag)) {
        return Wanted::Other;
    }
    if !(Conditions { matches: None, differs }).hold(Some(etag)) {
        return Wanted::Nothing;
    }
    // Dates only count for clients that know no tags.
    let date = |name: HeaderName| DateTimeParser::new().parse_timestamp(text(name)?).ok();
    let limit = date(header::IF_UNMODIFIED_SINCE).filter(|_| !headers.contains_key(header::IF_MATCH));
    if limit.zip(modified).is_some_and(|(limit, modified)| modified > limit) {
        return Wanted::Other;
    }
    // Only the same date counts. A file that was restored from a copy may be older than the one that it replaced.
    let kept = date(header::IF_MODIFIED_SINCE).filter(|_| !headers.contains_key(header::IF_NONE_MATCH));
    if kept.is_some() && kept == modified {
        return Wanted::Nothing;
    }
    // A date never matches here, because a part must belong to exactly the same content.
    if text(header::IF_RANGE).is_some_and(|tag| tag.trim() != etag) {
        return Wanted::Whole;
    }
    let Some(parts) = text(header::RANGE).and_then(|field| parts_in(field, size)) else { return Wanted::Whole };
    let bytes = parts.iter().fold(0_u64, |sum, (first, last)| sum.saturating_add(last - first + 1));
    match parts.len() {
        0 => Wanted::Outside,
        // Overlapping parts would turn a small file into a large reply.
        2.. if bytes > size => Wanted::Whole,
        _ => Wanted::Parts(parts),
    }
}

/// The conditions of the request.
pub(crate) fn conditions(headers: &HeaderMap) -> Conditions {
    let tags = |name: HeaderName| {
        let lines: Vec<_> =
            headers.get_all(name).iter().map(|value| String::from_utf8_lossy(value.as_bytes())).collect();
        let tags = lines.iter().flat_map(|line| line.split(',')).map(|tag| tag.trim().to_owned());
        (!lines.is_empty()).then(|| tags.collect())
    };
    Conditions { matches: tags(header::IF_MATCH), differs: tags(header::IF_NONE_MATCH) }
}

/// The requested parts that are in a file of this size. `None` if the field is ignored: it is not in bytes, is not well-formed, or
/// has too many ranges or a number beyond 64 bits.
fn parts_in(field: &str, size: u64) -> Option<Vec<(u64, u64)>> {
    let value = HeaderValue::try_from(field.to_ascii_lowercase()).ok()?;
    let range = Range::decode(&mut std::iter::once(&value)).ok()?;

    // `headers` skips a range that it cannot read, and takes a sign. A reply without that range would seem complete.
    let count = field.split(',').filter(|spec| !spec.trim().is_empty()).count();
    let is_understood = range.satisfiable_ranges(u64::MAX).count() == count && !field.contains('+');
    if !is_understood || count > MOST_PARTS {
        return None;
    }

    let mut parts = Vec::new();
    for bounds in range.satisfiable_ranges(size) {
        match bounds {
            (Bound::Included(first), Bound::Included(last)) if first <= last => parts.push((first, last)),
            (Bound::Included(first), Bound::Unbounded) => parts.push((first, u64::MAX)),
            _ => return None,
        }
    }
    // It also skips a suffix that is longer than the file, which means all of the file.
    if parts.len() < count {
        parts = vec![(0, u64::MAX)];
    }
    parts.retain(|(first, _)| *first < size);
    Some(parts.into_iter().map(|(first, last)| (first, last.min(size - 1))).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn asked(fields: &[(&'static str, &str)], size: u64) -> Wanted {
        let mut headers = HeaderMap::new();
        for (name, value) in fields {
            headers.append(*name, HeaderValue::from_bytes(value.as_bytes()).unwrap());
        }
        wanted(&headers, size, "\"tag\"", "2026-11-26T22:00:00Z".parse().ok())
    }

    #[test]
    fn ranges_are_read_as_the_standard_says() {
        fn check(range: &str, size: u64, expect: Wanted) {
            assert_eq!(asked(&[("range", range)], size), expect, "{range} of {size}");
        }
        check("bytes=0-4", 10, Wanted::Parts(vec![(0, 4)]));
        check("bytes=5-", 10, Wanted::Parts(vec![(5, 9)]));
        check("bytes=-3", 10, Wanted::Parts(vec![(7, 9)]));
        check("bytes=-30", 10, Wanted::Parts(vec![(0, 9)]));
        check("bytes=0-1,-30", 10, Wanted::Parts(vec![(0, 9)]));
        check("bytes=-1", 0, Wanted::Outside);
        check("bytes=4-18446744073709551615", 10, Wanted::Parts(vec![(4, 9)]));
        check("bytes=4-99999999999999999999999", 10, Wanted::Whole);
        check("bytes=0-1,a-b", 10, Wanted::Whole);
        check("bytes=-", 10, Wanted::Whole);
        check("Bytes=0-4", 10, Wanted::Parts(vec![(0, 4)]));
        check("bytes=0-0, 9-9,", 10, Wanted::Parts(vec![(0, 0), (9, 9)]));
        check("bytes=0-1,20-30", 10, Wanted::Parts(vec![(0, 1)]));
        check("bytes=10-", 10, Wanted::Outside);
        check("bytes=-0", 10, Wanted::Outside);
        check("bytes=0-", 0, Wanted::Outside);
        for odd in ["bytes=", "bytes=a-b", "bytes=3-1", "bytes=--1", "bytes=+1-2", "lines=0-1", "bytes 0-1", "bytes=0"]
        {
            check(odd, 10, Wanted::Whole);
        }
        check("bytes=0-9,0-9", 10, Wanted::Whole);
        check(&format!("bytes={}", "0-0,".repeat(33)), 100, Wanted::Whole);
    }

    #[test]
    fn conditions_go_by_the_tag() {
        assert_eq!(asked(&[("if-none-match", "\"tag\"")], 10), Wanted::Nothing);
        assert_eq!(asked(&[("if-none-match", "\"a\", W/\"tag\"")], 10), Wanted::Nothing);
        assert_eq!(asked(&[("if-none-match", "*")], 10), Wanted::Nothing);
        assert_eq!(asked(&[("if-none-match", "\"other\"")], 10), Wanted::Whole);
        assert_eq!(asked(&[("if-none-match", "\"other\""), ("if-none-match", "\"tag\"")], 10), Wanted::Nothing);
        assert_eq!(asked(&[("if-match", "\"tag\"")], 10), Wanted::Whole);
        assert_eq!(asked(&[("if-match", "\"\u{e4}\"")], 10), Wanted::Other, "a tag, though not one of ours");
        assert_eq!(asked(&[("if-match", "\"other\""), ("if-none-match", "\"tag\"")], 10), Wanted::Other);
        assert_eq!(asked(&[("if-range", "\"tag\""), ("range", "bytes=1-2")], 10), Wanted::Parts(vec![(1, 2)]));
        assert_eq!(asked(&[("if-range", "\"other\""), ("range", "bytes=1-2")], 10), Wanted::Whole);
        assert_eq!(asked(&[("if-range", "W/\"tag\""), ("range", "bytes=1-2")], 10), Wanted::Whole);
        let (before, date) = ("Thu, 26 Nov 2026 21:59:59 GMT", "Thu, 26 Nov 2026 22:00:00 GMT");
        assert_eq!(asked(&[("if-modified-since", date)], 10), Wanted::Nothing);
        assert_eq!(asked(&[("if-modified-since", before)], 10), Wanted::Whole);
        assert_eq!(asked(&[("if-modified-since", "yesterday")], 10), Wanted::Whole);
        assert_eq!(asked(&[("if-modified-since", date), ("if-none-match", "\"other\"")], 10), Wanted::Whole);
        assert_eq!(asked(&[("if-unmodified-since", date)], 10), Wanted::Whole);
        assert_eq!(asked(&[("if-unmodified-since", before)], 10), Wanted::Other);
        assert_eq!(asked(&[("if-unmodified-since", before), ("if-match", "\"tag\"")], 10), Wanted::Whole);
        assert_eq!(asked(&[("if-range", date), ("range", "bytes=1-2")], 10), Wanted::Whole);
    }
}
