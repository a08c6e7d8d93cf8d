//! Names and kinds of buckets, and `ORIGIN[/PATH]` as people type it.
//!
//! A name is checked here once, and unchecked text never becomes a path.

use crate::error::{Error, Kind, Result};
use serde::{Deserialize, Serialize};
use std::ffi::OsStr;
use std::fmt;
use std::os::unix::ffi::OsStrExt;
use wizefs_fs::BucketPath;

/// A checked bucket name: 1 to 255 bytes of `A-Z a-z 0-9 . _ -`, not starting with `.` or `-`.
#[derive(Debug, Clone, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(try_from = "String", into = "String")]
#[schema(value_type = String, pattern = "^[A-Za-z0-9_][A-Za-z0-9._-]{0,254}$")]
pub struct BucketName(String);

impl BucketName {
    /// Check `text`.
    ///
    /// # Errors
    /// [`Kind::BucketName`] names the rule that is broken.
    pub fn new(text: &str) -> Result<BucketName> {
        let problem = if text.is_empty() {
            "a bucket name cannot be empty".to_owned()
        } else if text.len() > 255 {
            format!("a bucket name has at most 255 bytes, this one has {}", text.len())
        } else if text.starts_with(['.', '-']) {
            format!("a bucket name does not start with . or -: {}", escape(text))
        } else if let Some(odd) = text.chars().find(|c| !is_allowed(*c)) {
            format!("a bucket name cannot contain {:?}: {}", odd, escape(text))
        } else {
            return Ok(BucketName(text.to_owned()));
        };
        Err(Error::new(Kind::BucketName, problem))
    }

    /// The name.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Whether it can be a part of a host name, and so the name of a site.
    pub fn is_host_name(&self) -> bool {
        let is_plain = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
        self.0.len() <= 63 && !self.0.ends_with('-') && self.0.bytes().all(is_plain)
    }
}

/// Whether a part of a path stays out of published sites: names that begin with a dot are notes of programs.
pub fn is_left_out(part: &[u8]) -> bool {
    part.starts_with(b".") && part != b".well-known"
}

/// A name as people compare it: without capitals and accents, and the same whether a Mac or another system wrote it.
pub fn folded(name: &str) -> String {
    if name.is_ascii() {
        return name.to_ascii_lowercase();
    }
    let apart = icu_normalizer::DecomposingNormalizerBorrowed::new_nfkd().normalize(name);
    let letters = apart.chars().filter(|c| !('\u{300}'..='\u{36f}').contains(c));
    // The way through the capitals makes `ss` of `ß`, and one letter of the two forms of sigma.
    letters.flat_map(char::to_uppercase).flat_map(char::to_lowercase).collect()
}

fn is_allowed(c: char) -> bool {
    c.is_ascii_alphanumeric() || matches!(c, '.' | '_' | '-')
}

impl fmt::Display for BucketName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl TryFrom<String> for BucketName {
    type Error = Error;
    fn try_from(text: String) -> Result<BucketName> {
        BucketName::new(&text)
    }
}

impl From<BucketName> for String {
    fn from(name: BucketName) -> String {
        name.0
    }
}

/// The kind of a bucket. The numbers in `wizefs.conf` are those of the predecessor.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, clap::ValueEnum, utoipa::ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum BucketKind {
    /// A directory.
    Loopback,
    /// A zip archive, read-only.
    Zip,
    /// A zip archive that can be written (Loopback Zipped).
    Lz,
}

impl BucketKind {
    /// The kind that follows from the name: `NAME.zip` is lz, `_NAME.zip` is zip, and everything else is loopback.
    pub fn of_name(name: &BucketName) -> BucketKind {
        match (name.as_str().ends_with(".zip"), name.as_str().starts_with('_')) {
            (false, _) => BucketKind::Loopback,
            (true, true) => BucketKind::Zip,
            (true, false) => BucketKind::Lz,
        }
    }

    /// The number in `wizefs.conf` and `wizedb.conf`.
    pub fn number(self) -> u8 {
        match self {
            BucketKind::Loopback => 1,
            BucketKind::Zip => 2,
            BucketKind::Lz => 3,
        }
    }

    /// The kind that has this number in a configuration file.
    pub fn of_number(number: u8) -> Option<BucketKind> {
        [BucketKind::Loopback, BucketKind::Zip, BucketKind::Lz].into_iter().find(|kind| kind.number() == number)
    }

    /// Its name.
    pub fn as_str(self) -> &'static str {
        match self {
            BucketKind::Loopback => "loopback",
            BucketKind::Zip => "zip",
            BucketKind::Lz => "lz",
        }
    }
}

/// `ORIGIN[/PATH]` of the command line.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Target {
    /// The bucket.
    pub bucket: BucketName,
    /// The path in the bucket; its root if none was given.
    pub path: BucketPath,
    /// Whether the text ended with `/`, so that a file is stored in that folder.
    pub folder: bool,
}

impl Target {
    /// Parse the text that the user typed.
    ///
    /// # Errors
    /// [`Kind::BucketName`] or [`Kind::BadPath`].
    pub fn parse(text: &OsStr) -> Result<Target> {
        let bytes = text.as_bytes();
        let cut = bytes.iter().position(|b| *b == b'/').unwrap_or(bytes.len());
        let (name, rest) = bytes.split_at(cut);
        let rest = rest.strip_prefix(b"/").unwrap_or(rest);
        let bucket = BucketName::new(&String::from_utf8_lossy(name))?;
        let folder = rest.is_empty() || rest.ends_with(b"/");
        let path = bucket_path(rest.strip_suffix(b"/").unwrap_or(rest))?;
        Ok(Target { bucket, path, folder })
    }
}

/// A checked path in a bucket.
///
/// # Errors
/// [`Kind::BadPath`] names the rule that is broken.
pub fn bucket_path(bytes: &[u8]) -> Result<BucketPath> {
    BucketPath::new(bytes).map_err(|problem| {
        let shown: String = escape(&String::from_utf8_lossy(bytes)).chars().take(80).collect();
        Error::new(Kind::BadPath, format!("{shown:?} is not a path in a bucket: {problem}"))
    })
}

/// Text that is safe to print on a terminal: control characters become escapes.
pub fn escape(text: &str) -> String {
    let mut shown = String::with_capacity(text.len());
    for c in text.chars() {
        match c {
            c if c.is_control() => shown.extend(c.escape_default()),
            // Direction marks and overrides change the order of the text on the screen, and U+2028 and U+2029 end a line.
            '\u{61c}' | '\u{200e}' | '\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}' => {
                shown.extend(c.escape_unicode())
            }
            c => shown.push(c),
        }
    }
    shown
}

/// Text as one word of a shell command, quoted unless it is plain. It is safe to paste, even if somebody else chose the text.
pub fn pasted(word: impl AsRef<OsStr>) -> String {
    let text = word.as_ref().to_string_lossy();
    let is_plain = |c: char| c.is_alphanumeric() || "/._-+,:@%=".contains(c);
    match !text.is_empty() && text.chars().all(is_plain) {
        true => text.into_owned(),
        false => format!("'{}'", text.replace('\'', r"'\''")),
    }
}

/// Whether a path is in a folder, at any depth.
pub fn is_below(path: &BucketPath, folder: &BucketPath) -> bool {
    folder.is_root() || path.as_bytes().strip_prefix(folder.as_bytes()).is_some_and(|rest| rest.starts_with(b"/"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_pasted_is_one_word() {
        fn check(text: &str, expect: &str) {
            assert_eq!(pasted(text), expect);
        }
        check("docs/a-1.txt", "docs/a-1.txt");
        check("docs/\u{e4}", "docs/\u{e4}");
        check("two words", "'two words'");
        check("~/x", "'~/x'");
        check("a; $(b) it's", r"'a; $(b) it'\''s'");
        check("", "''");
    }

    #[test]
    fn bucket_names_follow_the_rule() {
        fn check(text: &str, good: bool) {
            assert_eq!(BucketName::new(text).is_ok(), good, "{text:?}");
        }
        check("docs", true);
        check("image.jpg", true);
        check("_a.zip", true);
        check(&"x".repeat(255), true);
        check(&"x".repeat(256), false);
        check("", false);
        check("../x", false);
        check("..", false);
        check(".hidden", false);
        check("-f", false);
        check("a/b", false);
        check("a\nb", false);
        check("ä", false);
    }

    #[test]
    fn some_bucket_names_are_host_names() {
        fn check(text: &str, expect: bool) {
            assert_eq!(BucketName::new(text).unwrap().is_host_name(), expect, "{text}");
        }
        check("blog", true);
        check("my-blog-2", true);
        check(&"x".repeat(63), true);
        check(&"x".repeat(64), false);
        check("Blog", false);
        check("my_blog", false);
        check("a.b", false);
        check("blog-", false);
    }

    #[test]
    fn the_name_decides_the_kind() {
        fn check(text: &str, kind: BucketKind) {
            assert_eq!(BucketKind::of_name(&BucketName::new(text).unwrap()), kind, "{text}");
        }
        check("docs", BucketKind::Loopback);
        check("image.jpg", BucketKind::Loopback);
        check("my.data.zip", BucketKind::Lz);
        check("_a.zip", BucketKind::Zip);
        check("_a", BucketKind::Loopback);
    }

    #[test]
    fn targets_are_taken_apart() {
        fn check(text: &str, expect: Option<(&str, &str, bool)>) {
            let target = Target::parse(OsStr::new(text)).ok();
            let found = target.map(|t| (t.bucket.to_string(), t.path.to_string(), t.folder));
            let expect = expect.map(|(b, p, f)| (b.to_owned(), p.to_owned(), f));
            assert_eq!(found, expect, "{text:?}");
        }
        check("docs", Some(("docs", "", true)));
        check("docs/", Some(("docs", "", true)));
        check("docs/a.txt", Some(("docs", "a.txt", false)));
        check("docs/a/b/", Some(("docs", "a/b", true)));
        check("docs/../x", None);
        check("docs//x", None);
        check("/docs", None);
    }

    #[test]
    fn control_characters_are_escaped() {
        assert_eq!(escape("a\u{1b}[31mb\n"), "a\\u{1b}[31mb\\n");
        assert_eq!(escape("ünï 文"), "ünï 文");
    }
}
