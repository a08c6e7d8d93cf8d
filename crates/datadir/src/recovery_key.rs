//! The recovery key of an encrypted bucket as text that people print and type back. FORMAT.md section 9.

use crate::text_file;
use bech32::primitives::decode::CheckedHrpstring;
use bech32::{Bech32m, Hrp};
use std::fs::File;
use std::io::{Read, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_fs::cipher::KEY_FILE_MAGIC;
use wizefs_ledger::BucketKey;
use zeroize::Zeroizing;

/// The prefix of Bech32m. Its separator `1` follows.
const PREFIX: &str = "WIZE";
/// Number of characters behind the separator: 52 for the secret, and 6 for the checksum.
const CHARACTERS: usize = 58;
/// Number of characters between two hyphens.
const GROUP: usize = 5;
/// The most bytes to read of a recovery file.
const FILE_BYTES: u64 = 4096;

/// The content of a recovery file: one line.
pub fn text(key: &BucketKey) -> Zeroizing<String> {
    let encoded = bech32::encode_upper::<Bech32m>(Hrp::parse_unchecked(PREFIX), key.secret());
    let encoded = Zeroizing::new(encoded.expect("invariant: 32 bytes fit into Bech32m"));
    let mut text = Zeroizing::new(String::with_capacity(2 * encoded.len()));
    for (at, character) in encoded.chars().enumerate() {
        if at > 0 && at % GROUP == 0 {
            text.push('-');
        }
        text.push(character);
    }
    text.push('\n');
    text
}

/// The key in a recovery file or in typed text. `from` says where that came from.
///
/// # Errors
/// [`Kind::Passphrase`] for a typing error; [`Kind::Damaged`] if it is no recovery key at all.
pub fn parse(bytes: &[u8], from: &str) -> Result<BucketKey> {
    let none = || {
        let error = Error::new(Kind::Damaged, format!("{from} is no recovery key, or is damaged"));
        error.hint(format!("a recovery key begins with {PREFIX}1; wizefs.key is none, because it needs the passphrase"))
    };
    // Earlier versions wrote binary files.
    if bytes.starts_with(KEY_FILE_MAGIC) {
        return BucketKey::recovered(bytes, Path::new(from)).map_err(|_| none());
    }
    let not_text = |why| Error { message: format!("{from} is no recovery key, or is damaged; {why}"), ..none() };
    let text = Zeroizing::new(text_file::decode(bytes).map_err(not_text)?);
    let typed = Zeroizing::new(text.chars().filter(|it| it.is_alphanumeric()).map(as_meant).collect::<String>());
    let start: String = PREFIX.chars().chain(['1']).map(as_meant).collect();
    let (_, data) = typed.split_once(&start).ok_or_else(none)?;
    let mistyped = |what: String| {
        Error::new(Kind::Passphrase, format!("{from} has a typing error: {what}")).hint("compare it with the original")
    };
    let count = data.chars().count();
    if count != CHARACTERS {
        return Err(mistyped(format!("{count} characters follow {PREFIX}1, and there must be {CHARACTERS}")));
    }
    let encoded = Zeroizing::new(format!("{PREFIX}1{data}"));
    let checked =
        CheckedHrpstring::new::<Bech32m>(&encoded).map_err(|_| mistyped("its checksum is wrong".to_owned()))?;
    let secret = Zeroizing::new(checked.byte_iter().collect::<Vec<u8>>());
    Ok(BucketKey::from_secret(secret.as_slice().try_into().map_err(|_| none())?))
}

/// The character that a person has meant. Bech32 leaves out those that look like others.
fn as_meant(typed: char) -> char {
    match typed.to_ascii_uppercase() {
        'O' => '0',
        'I' | '1' => 'L',
        'B' => '8',
        other => other,
    }
}

/// Read a recovery file.
///
/// # Errors
/// As [`parse`]; it cannot be read.
pub fn load(path: &Path) -> Result<BucketKey> {
    let mut bytes = Zeroizing::new(Vec::with_capacity(FILE_BYTES as usize + 1));
    // The node must not wait for a pipe.
    let file = File::options().read(true).custom_flags(libc::O_NONBLOCK).open(path);
    let read = file.and_then(|file| file.take(FILE_BYTES).read_to_end(&mut bytes));
    read.map_err(|e| Error::io(Kind::Failed, format!("cannot read {}", path.display()), &e))?;
    parse(&bytes, &path.display().to_string())
}

/// Write a new recovery file durably, with mode 0600. One that has this key already stays.
///
/// # Errors
/// The file has something else, or cannot be written.
pub fn save(key: &BucketKey, path: &Path) -> Result<()> {
    if path.symlink_metadata().is_ok() {
        let text = format!("cannot write {}: the file exists, and is not the key of this bucket", path.display());
        let error = Error::new(Kind::Failed, text).hint("name a new file; this one may be the key of another bucket");
        return load(path).ok().filter(|saved| saved.secret() == key.secret()).map(drop).ok_or(error);
    }
    let cannot = |e: std::io::Error| Error::io(Kind::Failed, format!("cannot write {}", path.display()), &e);
    let mut file = File::options().write(true).create_new(true).mode(0o600).open(path).map_err(cannot)?;
    let written = file.write_all(text(key).as_bytes()).and_then(|()| file.sync_all());
    let synced = written.and_then(|()| File::open(path.with_file_name("."))?.sync_all());
    // An incomplete key would only mislead its owner.
    synced.map_err(cannot).inspect_err(|_| drop(std::fs::remove_file(path)))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn key() -> BucketKey {
        BucketKey::from_secret(&std::array::from_fn(|at| at as u8 * 8 + 7))
    }

    #[test]
    fn a_key_is_read_however_it_was_typed_or_saved() {
        let text = text(&key()).to_string();
        assert!(text.starts_with("WIZE1-") && text.contains('0') && text.contains('L') && text.contains('8'), "{text}");
        let forms: [Vec<u8>; 8] = [
            text.clone().into(),
            text.to_lowercase().into(),
            text.replace('-', "").trim().into(),
            format!("\u{feff}  {} \r\n\r\n", text.replace('-', " \r\n\t")).into(),
            text.replace('-', "\u{2013}").replace('0', "o").replace('L', "1").replace('8', "B").into(),
            format!("The key of my diary:\n{text}").into(),
            format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect(),
            key().recovery().to_vec(),
        ];
        for form in forms {
            assert_eq!(parse(&form, "it").unwrap().secret(), key().secret(), "{form:?}");
        }
    }

    #[test]
    fn each_wrong_missing_or_exchanged_character_is_a_typing_error() {
        let good = text(&key()).replace('-', "").trim().as_bytes().to_vec();
        let check = |typed: &[u8]| {
            let error = parse(typed, "it").unwrap_err();
            assert!(error.kind == Kind::Passphrase && error.message.contains("typing error"), "{error:?}");
        };
        for at in PREFIX.len() + 1..good.len() {
            for other in b"QPZRY9X8GF2TVDW0S3JN54KHCE6MUA7L".iter().filter(|other| **other != good[at]) {
                check(&[&good[..at], &[*other], &good[at + 1..]].concat());
            }
            check(&[&good[..at], &good[at + 1..]].concat());
            if let Some(next) = good.get(at + 1).filter(|next| **next != good[at]) {
                check(&[&good[..at], &[*next, good[at]], &good[at + 2..]].concat());
            }
        }
        for other in [&b""[..], b"correct horse", b"\xff\x00\x80", b"wizekey\0cut off"] {
            assert_eq!(parse(other, "it").unwrap_err().kind, Kind::Damaged);
        }
    }
}
