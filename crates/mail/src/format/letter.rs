//! A letter: a signed note, the sender's card, and the files that the note names, sealed together.

use super::card::{self, Card};
use super::content::FileNote;
use super::sealing::{Identities, Sealed, damaged};
use super::signed::{Document, Signed};
use super::{invalid, is_hex};
use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeSet, VecDeque};
use std::io::{self, BufRead, BufReader, Cursor, Read};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::{Call, CallStep};

/// The first line of an opened letter.
pub const MAGIC: &str = "wizefs.invalid/letter@v1\n";
/// The longest text, in bytes.
pub(crate) const TEXT_BYTES: usize = 64 << 10;
/// The longest session description of a call, in bytes.
pub(crate) const SDP_BYTES: usize = 32 << 10;
/// The most files in a letter.
pub(crate) const FILES: usize = 1000;
/// The longest note, in bytes. Most of it are the proofs of files.
pub(crate) const NOTE_BYTES: usize = 8 << 20;
/// The length of a letter is a multiple of this, so that the box does not learn the length of a text.
const PADDING: u64 = 4096;
/// Room for the header of age with one recipient.
const HEADER_BYTES: u64 = 4096;
const NO_LETTER: &str = "it is a sealed file, but not a letter of wizefs";

/// What a note says.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum NoteKind {
    /// Text and files.
    #[default]
    Message,
    /// The recipient has the message.
    Received,
    /// The sender has ended the share.
    Ended,
    /// The recipient has removed the files.
    Removed,
    /// Only that the sender has a new card.
    Card,
}

impl NoteKind {
    pub(crate) const ALL: [NoteKind; 5] = [Self::Message, Self::Received, Self::Ended, Self::Removed, Self::Card];

    /// The ending of a file with such a note.
    pub(crate) fn ending(self) -> &'static str {
        match self {
            NoteKind::Message => "json",
            NoteKind::Received => "received",
            NoteKind::Ended => "ended",
            NoteKind::Removed => "removed",
            NoteKind::Card => "card",
        }
    }
}

/// The first line of a note.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Note {
    pub(crate) v: u32,
    pub(crate) kind: NoteKind,
    /// The id of the message, also in the notes about it.
    pub(crate) id: String,
    pub(crate) from: String,
    pub(crate) public_key: String,
    /// It is signed too, so that nobody can pass the note on as one for somebody else.
    pub(crate) to: String,
    pub(crate) time: String,
    pub(crate) text: String,
    /// The SHA-256 of the note that this one is about.
    pub(crate) re: Option<String>,
    pub(crate) until: Option<String>,
    pub(crate) by_hand: bool,
    pub(crate) files: Vec<FileNote>,
    /// Only in a note that the sender keeps in place of the one that was sent: the SHA-256 of that one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) sent: Option<String>,
    /// Read it with [`Note::call`].
    #[serde(skip_serializing_if = "Option::is_none", deserialize_with = "call_if_known")]
    pub(crate) call: Option<Call>,
}

/// A letter with a step of another form is still a message.
fn call_if_known<'de, D: serde::Deserializer<'de>>(field: D) -> Result<Option<Call>, D::Error> {
    Ok(serde_json::from_value(serde_json::Value::deserialize(field)?).ok())
}

/// The text of a note with this step. Programs that know no calls show it.
pub fn text_of(step: CallStep) -> &'static str {
    match step {
        CallStep::Offer => "I am calling you",
        CallStep::Answer => "I am answering your call",
        CallStep::End => "I have hung up",
    }
}

impl Document for Note {
    const KIND: &str = "message";

    fn public_key(&self) -> &str {
        &self.public_key
    }

    fn fault(&self) -> Option<&'static str> {
        let names: BTreeSet<_> = self.files.iter().map(|file| &file.name).collect();
        let is_time = |text: &String| text.parse::<Timestamp>().is_ok();
        let rules = [
            (self.v == 1, "it needs a newer wizefs"),
            (is_hex(&self.id, 32), "its id is malformed"),
            (is_time(&self.time) && self.until.iter().all(is_time), "a time is malformed"),
            (self.text.len() <= TEXT_BYTES, "its text has more than 64 KiB"),
            (self.files.len() <= FILES, "it has more than 1000 files"),
            (names.len() == self.files.len(), "two of its files have the same name"),
            (self.files.iter().all(FileNote::is_valid), "the name or range of a file is malformed"),
        ];
        rules.into_iter().find_map(|(holds, fault)| (!holds).then_some(fault))
    }
}

impl Note {
    /// The step of a call that this note is. A note that says anything else is a message, so that nothing in it stays unseen.
    pub(crate) fn call(&self) -> Option<&Call> {
        let is_plain = self.kind == NoteKind::Message && self.files.is_empty() && !self.by_hand && self.until.is_none();
        self.call.as_ref().filter(|call| is_plain && self.text == text_of(call.step) && call.bytes() <= SDP_BYTES)
    }

    /// When the share ends, in seconds since 1970.
    pub(crate) fn end(&self) -> Option<i64> {
        self.until.as_ref()?.parse().ok().map(Timestamp::as_second)
    }

    pub(crate) fn is_over(&self) -> bool {
        self.end().is_some_and(|end| end <= super::now())
    }

    /// How many bytes its files have in the letter.
    pub(crate) fn carried(&self) -> u64 {
        self.files.iter().map(|file| file.slice.unwrap_or(file.size)).fold(0, u64::saturating_add)
    }
}

/// Contents, one after the other.
pub(crate) struct Joined<'a>(pub(crate) VecDeque<Box<dyn Read + 'a>>);

impl Read for Joined<'_> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        while let Some(first) = self.0.front_mut() {
            match first.read(out)? {
                0 if !out.is_empty() => drop(self.0.pop_front()),
                count => return Ok(count),
            }
        }
        Ok(0)
    }
}

/// The bytes of a letter before they are sealed.
pub(crate) fn compose<'a>(note: &Signed<Note>, card: &Signed<Card>, files: Vec<Box<dyn Read + 'a>>) -> Joined<'a> {
    let head = format!("{MAGIC}{}{}", note.lines, card.lines);
    let length = head.len() as u64 + note.carried();
    let mut parts = VecDeque::from(files);
    parts.push_front(Box::new(Cursor::new(head)));
    parts.push_back(Box::new(io::repeat(b' ').take(length.next_multiple_of(PADDING) - length)));
    Joined(parts)
}

/// A letter whose signatures are valid. Its files are not read yet.
pub(crate) struct Letter<'a> {
    pub(crate) note: Signed<Note>,
    pub(crate) card: Signed<Card>,
    pub(crate) files: BufReader<Box<dyn Read + 'a>>,
}

impl<'a> Letter<'a> {
    /// Open a letter for the wallet with this address.
    pub(crate) fn open(sealed: &'a mut dyn Read, keys: &Identities, address: &str) -> Result<Letter<'a>> {
        let for_many = |error: Error| if error.kind == Kind::Unsupported { invalid(NO_LETTER) } else { error };
        let mut content = BufReader::new(Sealed::read(Box::new(sealed), HEADER_BYTES).map_err(for_many)?.open(keys)?);
        if lines(&mut content, 1, MAGIC.len())? != MAGIC {
            return Err(invalid(NO_LETTER).hint("wizefs open FILE opens it"));
        }
        let note = Signed::<Note>::parse(&lines(&mut content, 2, NOTE_BYTES)?)?;
        let card = Signed::<Card>::parse(&lines(&mut content, 2, card::MOST_BYTES)?)?;
        if note.key != card.key || note.from != card.address {
            return Err(invalid("the message is forged: the owner of its card did not sign it").without_hint());
        }
        if note.to != address {
            return Err(invalid("the message was written to somebody else, who has passed it on").without_hint());
        }
        Ok(Letter { note, card, files: content })
    }

    /// Check the end of the letter, after its files were read.
    pub(crate) fn finish(&mut self) -> Result<()> {
        match io::copy(&mut (&mut self.files).take(PADDING), &mut io::sink()) {
            Ok(..PADDING) => Ok(()),
            _ => Err(damaged()),
        }
    }
}

fn lines(content: &mut dyn BufRead, count: usize, most: usize) -> Result<String> {
    let (mut limited, mut bytes) = (content.take(most as u64), Vec::new());
    for _ in 0..count {
        limited.read_until(b'\n', &mut bytes).map_err(|_| damaged())?;
    }
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}
