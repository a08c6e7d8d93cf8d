//! Which paths a list of patterns excludes. The rules are those of gitignore.

use crate::cipher::{BucketKeys, KEY_FILE, is_carrier};
use crate::path::BucketPath;
use ignore::gitignore::{Gitignore, GitignoreBuilder};
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::sync::Arc;

/// A pattern that cannot be used.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BadPattern {
    /// Its place in the list, from 0.
    pub index: usize,
    /// The reason.
    pub problem: String,
}

/// The excluded paths of a bucket.
#[derive(Debug)]
pub struct Exclusion {
    patterns: Gitignore,
    /// Whether a pattern names an entry together with a folder above it.
    has_paths: bool,
    /// Of an encrypted bucket: its keys, and the number with which its excluded puts are marked.
    sealed: Option<(Arc<BucketKeys>, u64)>,
}

/// git accepts these lines, and they never match.
fn flaw_of(pattern: &str) -> Option<&'static str> {
    let path = pattern.strip_prefix('!').unwrap_or(pattern).trim_matches([' ', '/']);
    if path.is_empty() {
        Some("it names nothing")
    } else if pattern.starts_with('#') {
        Some("it is a comment; write \\# for a name that begins with #")
    } else if pattern.contains(char::is_control) {
        Some("it has a line break or another control character")
    } else if path.split('/').any(|name| matches!(name, "" | "." | "..")) {
        Some("no path has this form; write /build for the folder build at the top of the bucket")
    } else {
        None
    }
}

impl Exclusion {
    /// A later pattern overrides an earlier one.
    ///
    /// # Errors
    /// The first pattern that is malformed, or can never match.
    pub fn new(patterns: &[String]) -> Result<Exclusion, BadPattern> {
        let mut builder = GitignoreBuilder::new(".");
        builder.allow_unclosed_class(false);

        let bad = |index: usize, error: ignore::Error| match error {
            ignore::Error::Glob { err, .. } => BadPattern { index, problem: err },
            other => BadPattern { index, problem: other.to_string() },
        };
        for (index, pattern) in patterns.iter().enumerate() {
            if let Some(flaw) = flaw_of(pattern) {
                return Err(BadPattern { index, problem: flaw.to_owned() });
            }
            builder.add_line(None, pattern).map_err(|error| bad(index, error))?;
        }

        Ok(Exclusion {
            patterns: builder.build().map_err(|error| bad(patterns.len().saturating_sub(1), error))?,
            has_paths: patterns.iter().any(|pattern| pattern.trim_matches(['!', '/']).contains('/')),
            sealed: None,
        })
    }

    /// The same for an encrypted bucket. Its excluded puts get [`crate::Actor::Exclusion`] with `mark`, for those who lack the keys.
    #[must_use]
    pub fn sealed(self, keys: Arc<BucketKeys>, mark: u64) -> Exclusion {
        Exclusion { sealed: Some((keys, mark)), ..self }
    }

    /// The pattern that matches this path. A byte that is no printable text becomes a wildcard.
    pub fn pattern_of(path: &BucketPath) -> String {
        let mut pattern = "/".to_owned();
        for chunk in path.as_bytes().utf8_chunks() {
            for letter in chunk.valid().chars() {
                match letter {
                    _ if letter.is_control() => pattern += &"?".repeat(letter.len_utf8()),
                    '\\' | '*' | '?' | '[' | ']' | '{' | '}' => pattern.extend(['\\', letter]),
                    _ => pattern.push(letter),
                }
            }
            pattern += &"?".repeat(chunk.invalid().len());
        }
        pattern.strip_suffix(' ').map_or_else(|| pattern.clone(), |rest| format!("{rest}\\ "))
    }

    /// Whether a stored path is excluded, or a folder above it.
    pub fn covers(&self, stored: &[u8], is_folder: bool) -> bool {
        let Some((keys, _)) = &self.sealed else { return self.covers_plain(stored, is_folder) };
        let Some(stored) = BucketPath::new(stored).ok().filter(|_| stored != KEY_FILE.as_bytes()) else { return false };

        // The folder that has the first part of a long name has no name of its own.
        let named = match stored.split_last() {
            Some((folder, name)) if is_carrier(name.as_bytes()) => folder,
            _ => stored,
        };
        self.covers_plain(keys.opened_path(&named).as_bytes(), is_folder)
    }

    pub(crate) fn covers_plain(&self, path: &[u8], is_folder: bool) -> bool {
        let matches = |path: &[u8], is_folder| self.patterns.matched(OsStr::from_bytes(path), is_folder).is_ignore();
        let mut folders = (0..path.len()).filter(|at| path[*at] == b'/').map(|at| &path[..at]);
        folders.any(|folder| matches(folder, true)) || (!path.is_empty() && matches(path, is_folder))
    }

    /// Whether moving a folder that stays included can change what is excluded in it.
    pub(crate) fn has_paths(&self) -> bool {
        self.has_paths
    }

    pub(crate) fn mark(&self) -> Option<u64> {
        self.sealed.as_ref().map(|(_, mark)| *mark)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of(patterns: &[&str]) -> Result<Exclusion, BadPattern> {
        Exclusion::new(&patterns.iter().map(ToString::to_string).collect::<Vec<_>>())
    }

    #[test]
    fn the_rules_are_those_of_git() {
        let exclusion = of(&["node_modules", "*.iso", "!keep.iso", "/build", "cache/", "vm/**/*.img"]).unwrap();
        let covers = |path: &str| exclusion.covers(path.trim_end_matches('/').as_bytes(), path.ends_with('/'));

        for path in ["node_modules/", "a/node_modules/b/c", "a/b.iso", "node_modules/keep.iso", "build/a", "a/cache/"] {
            assert!(covers(path), "{path}");
        }
        assert!(covers("vm/a.img") && covers("vm/a/b/c.img"));
        for path in ["", "node_modules2", "a/keep.iso", "a/build/b", "cache", "a/vm/b.img", "b.ISO"] {
            assert!(!covers(path), "{path}");
        }
    }

    #[test]
    fn a_pattern_that_cannot_match_is_refused_with_its_place() {
        for bad in ["", " ", "/", "!", "#notes", "a\nb", "./build", "../x", "a//b", "[a-", "[z-a]", "a\\", "{a"] {
            assert_eq!(of(&["good", bad, "*"]).unwrap_err().index, 1, "{bad:?}");
        }
    }

    #[test]
    fn the_pattern_of_a_path_matches_it_and_not_its_neighbours() {
        let names: [&[u8]; 8] = [b"a*", b"[ab]", b"{a,b}", b"a ", b"#a", b"!a", b"a\\b/c\nd", b"\xFF\xFEx"];
        for name in names {
            let exclusion = Exclusion::new(&[Exclusion::pattern_of(&BucketPath::new(name).unwrap())]).unwrap();
            assert!(exclusion.covers(name, false), "{name:?}");
            assert!(!exclusion.covers(b"a", false) && !exclusion.covers(&[b"z/", name].concat(), false), "{name:?}");
        }
    }

    #[test]
    fn an_encrypted_bucket_matches_the_plain_names_and_never_its_key_file() {
        let keys = Arc::new(BucketKeys::new(&[7; 32]));
        let exclusion = of(&["*", "!*.txt"]).unwrap().sealed(Arc::clone(&keys), 1);
        let stored = |path: &str| keys.stored_path(&BucketPath::new(path).unwrap()).unwrap();

        let long = stored(&format!("{}.txt", "a".repeat(220)));
        assert!(exclusion.covers(stored("a.iso").as_bytes(), false));
        assert!(!exclusion.covers(long.as_bytes(), false));
        assert!(!exclusion.covers(long.split_last().unwrap().0.as_bytes(), true));
        assert!(!exclusion.covers(KEY_FILE.as_bytes(), false));
    }
}
