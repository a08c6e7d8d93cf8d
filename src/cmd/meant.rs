//! Finds the command that was meant, if a path stands where a bucket is expected.

use super::{Context, real_path};
use axum::http::Method;
use std::ffi::{OsStr, OsString};
use std::path::Path;
use wizefs_api::Match;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{BucketName, Target, pasted};
use wizefs_api::url::segment;

/// What to suggest for a path below the top of a bucket.
#[derive(Clone, Copy)]
pub(super) enum ForPart {
    /// The same command for the whole bucket.
    WholeBucket,
    /// Another command, which does that job for a part.
    Command(&'static str),
}

/// Read the name of a bucket.
///
/// # Errors
/// As [`BucketName::new`].
pub(super) fn bucket(context: &Context, typed: &str, for_part: ForPart) -> Result<BucketName> {
    let target = || real_path::target(context, OsStr::new(typed)).ok();
    BucketName::new(typed).map_err(|error| match (target(), for_part) {
        (Some(Target { bucket, path, .. }), ForPart::Command(command)) if !path.is_root() => {
            error.hint(format!("wizefs {command} {}", pasted(format!("{bucket}/{path}"))))
        }
        (Some(Target { bucket, .. }), _) => error.hint(retyped(typed, bucket.as_str())),
        (None, _) if typed.contains('/') => error.hint("wizefs list shows the buckets"),
        (None, _) => error,
    })
}

/// Read the name of a new bucket. A path that exists was meant to be adopted.
///
/// # Errors
/// As [`BucketName::new`].
pub(super) fn new_bucket(typed: &str) -> Result<BucketName> {
    BucketName::new(typed).map_err(|error| match Path::new(typed).canonicalize() {
        Ok(path) => error.hint(format!("wizefs create {} --from {} --at-start", name_for(&path), pasted(typed))),
        Err(_) => error,
    })
}

/// A valid name that resembles that of a folder.
fn name_for(folder: &Path) -> String {
    let folded = wizefs_api::name::folded(&folder.file_name().unwrap_or_default().to_string_lossy());
    let words: Vec<&str> =
        folded.split(|c: char| !c.is_ascii_alphanumeric() && c != '.').filter(|word| !word.is_empty()).collect();
    BucketName::new(words.join("-").trim_start_matches(['.', '-'])).map_or_else(|_| "NAME".to_owned(), String::from)
}

/// The error of a command that needs a file, and has got one word. That is a bucket, or a file without its bucket.
pub(super) fn needs_file(context: &Context, word: &BucketName) -> Error {
    let mut found: Option<String> = None;
    let is_bucket = context.with_node(|client| {
        let uri = format!("/v1/search?pattern={}", segment(word.as_str().as_bytes()));
        // Without a match, the hint is only less exact.
        let _unsearched = client.lines(Method::GET, &uri, None::<&()>, |line: Match, _| {
            if Path::new(line.path.text()).ends_with(word.as_str()) {
                found.get_or_insert_with(|| format!("{}/{}", line.bucket.unwrap_or_default(), line.path.text()));
            }
            Ok(())
        });
        real_path::is_bucket(client, word)
    });

    match (is_bucket, found) {
        (Ok(true), _) => Error::new(Kind::Usage, format!("{word} is a bucket: name a file in it"))
            .hint(format!("wizefs list {word} shows its files, and wizefs bucket versions {word} what it keeps")),
        (_, found) => {
            let file = found.unwrap_or_else(|| format!("ORIGIN/{word}"));
            Error::new(Kind::Usage, format!("name {word} with its bucket")).hint(retyped(word.as_str(), &file))
        }
    }
}

/// The command line of this process, with another word in place of one.
pub(super) fn retyped(typed: &str, instead: &str) -> String {
    with_word(std::env::args_os().skip(1), typed, instead)
}

/// The root folder is left out, because each hint gets it when it is printed.
fn with_word(mut words: impl Iterator<Item = OsString>, typed: &str, instead: &str) -> String {
    let mut line = "wizefs".to_owned();
    while let Some(word) = words.next() {
        if word == "--root" {
            words.next();
        } else if !word.as_encoded_bytes().starts_with(b"--root=") {
            line += &format!(" {}", if word == typed { pasted(instead) } else { pasted(word) });
        }
    }
    line
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_is_retyped_without_its_root() {
        let retype = |line: &str| with_word(line.split(',').map(OsString::from), "~/My Work", "work");
        assert_eq!(retype("unmount,~/My Work,--force"), "wizefs unmount work --force");
        assert_eq!(retype("--root,/r,hand,~/My Work,old lab,--root=/s"), "wizefs hand work 'old lab'");
    }

    #[test]
    fn a_folder_gives_a_valid_name() {
        for (folder, name) in [("/a/Work", "work"), ("/Büro 2026", "buro-2026"), ("/.mail", "mail"), ("/文件", "NAME")]
        {
            assert_eq!(name_for(Path::new(folder)), name);
        }
    }
}
