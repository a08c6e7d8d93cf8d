//! Guesses the encoding of names that do not declare one.
//!
//! Such names are in the code page of the machine that made the archive, and all of them in the same one. We try every code page
//! that is common in archives, and choose the one in which the words of the names are most likely (`languages`).

mod languages;

use super::convention::{Convention, FirstCharset, FirstGuess};
use super::raw_name::RawName;
use encoding_rs::Encoding;
use languages::{Cost, Script, least_cost};
use oem_cp::code_table as dos;
use oem_cp::code_table_type::TableType::{self, Complete, Incomplete};
use std::borrow::Cow;
use std::collections::HashSet;

/// Number of bytes that are checked: of names with an unknown encoding, and of names with a known one.
const SAMPLE_BYTES: usize = 16 * 1024;
const TOLD_BYTES: usize = 4 * 1024;
/// Largest number of names that are present both as raw bytes and as text.
const PAIRS_MAX: usize = 64;

/// Cost for each byte that is invalid in a code page, or has another text there than the archive says.
const IMPOSSIBLE: Cost = 40;
/// Characters that names on Windows cannot contain.
const FORBIDDEN: [char; 8] = ['\\', '|', '<', '>', ':', '*', '?', '"'];
const FORBIDDEN_COST: Cost = 32;
/// Costs of a small letter before a capital one, and of two alphabets in the same word.
const ODD_CASE: Cost = 20;
const TWO_ALPHABETS: Cost = 32;
/// Costs of signs that are usual in names, and of all others, and an extra cost for a sign between two letters.
const USUAL_SIGN: Cost = 28;
const ODD_SIGN: Cost = 48;
const WITHIN_WORD: Cost = 28;
/// Extra cost of reading valid UTF-8 in a code page, unless other names of the archive are certainly in that one.
const UTF_8_UNLESS: Cost = 40;

/// A code page, and the basic costs of choosing it: for archives from DOS or Windows, and for others.
#[derive(Debug)]
struct CodePage {
    coding: Coding,
    script: Script,
    costs: (Cost, Cost),
}

#[derive(Debug)]
enum Coding {
    Dos(TableType),
    Web(&'static Encoding),
}

const fn of_dos(table: TableType, costs: (Cost, Cost)) -> CodePage {
    CodePage { coding: Coding::Dos(table), script: Script::Letters, costs }
}

const fn of_web(encoding: &'static Encoding, script: Script, costs: (Cost, Cost)) -> CodePage {
    CodePage { coding: Coding::Web(encoding), script, costs }
}

/// The encoding that the specification defines for names without a declared one (appendix D). Every byte is valid in it.
static SPECIFIED: &CodePage = &CODE_PAGES[0];

static CODE_PAGES: [CodePage; 32] = [
    of_dos(Complete(&dos::DECODING_TABLE_CP437), (0, 4)),
    of_dos(Complete(&dos::DECODING_TABLE_CP850), (0, 4)),
    of_dos(Complete(&dos::DECODING_TABLE_CP852), (6, 8)),
    of_dos(Complete(&dos::DECODING_TABLE_CP866), (4, 6)),
    of_dos(Complete(&dos::DECODING_TABLE_CP737), (12, 14)),
    of_dos(Incomplete(&dos::DECODING_TABLE_CP857), (12, 14)),
    of_dos(Complete(&dos::DECODING_TABLE_CP862), (12, 14)),
    of_dos(Complete(&dos::DECODING_TABLE_CP720), (14, 16)),
    of_dos(Complete(&dos::DECODING_TABLE_CP775), (14, 16)),
    of_dos(Incomplete(&dos::DECODING_TABLE_CP874), (14, 14)),
    of_dos(Complete(&dos::DECODING_TABLE_CP855), (24, 26)),
    of_dos(Complete(&dos::DECODING_TABLE_CP860), (24, 26)),
    of_dos(Complete(&dos::DECODING_TABLE_CP861), (24, 26)),
    of_dos(Complete(&dos::DECODING_TABLE_CP865), (24, 26)),
    of_dos(Complete(&dos::DECODING_TABLE_CP869), (24, 26)),
    of_web(encoding_rs::SHIFT_JIS, Script::Japanese, (4, 6)),
    of_web(encoding_rs::GB18030, Script::Simplified, (4, 6)),
    of_web(encoding_rs::BIG5, Script::Traditional, (8, 8)),
    of_web(encoding_rs::EUC_KR, Script::Korean, (8, 8)),
    of_web(encoding_rs::EUC_JP, Script::Japanese, (16, 6)),
    of_web(encoding_rs::WINDOWS_1252, Script::Letters, (6, 2)),
    of_web(encoding_rs::WINDOWS_1251, Script::Letters, (6, 4)),
    of_web(encoding_rs::WINDOWS_1250, Script::Letters, (10, 8)),
    of_web(encoding_rs::WINDOWS_1253, Script::Letters, (14, 12)),
    of_web(encoding_rs::WINDOWS_1254, Script::Letters, (14, 12)),
    of_web(encoding_rs::WINDOWS_1255, Script::Letters, (14, 12)),
    of_web(encoding_rs::WINDOWS_1256, Script::Letters, (14, 12)),
    of_web(encoding_rs::WINDOWS_1257, Script::Letters, (14, 12)),
    of_web(encoding_rs::ISO_8859_2, Script::Letters, (24, 10)),
    of_web(encoding_rs::KOI8_U, Script::Letters, (24, 8)),
    of_web(encoding_rs::ISO_8859_7, Script::Letters, (24, 14)),
    of_web(encoding_rs::MACINTOSH, Script::Letters, (32, 20)),
];

/// How to read names that do not declare their encoding.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Charset {
    /// `None` if all of them are UTF-8.
    page: Option<&'static CodePage>,
    /// Whether some of them cannot be UTF-8.
    is_certain: bool,
    /// Set if names are read with the first convention.
    first: Option<FirstCharset>,
}

/// Collects what the names of an archive reveal about their encoding.
#[derive(Debug, Default)]
pub(crate) struct Guess {
    /// Names that are not UTF-8, and names that are valid UTF-8 but may be something else.
    unknown: Sample,
    doubtful: Sample,
    /// Words from names with a known encoding, which are probably in the same language.
    known_words: HashSet<String>,
    told_bytes: usize,
    /// Names that are present both as raw bytes and as text.
    pairs: Vec<(Box<[u8]>, String)>,
    on_windows: u64,
    elsewhere: u64,
    first: Option<FirstGuess>,
}

/// A set of different path components.
#[derive(Debug, Default)]
struct Sample {
    parts: HashSet<Box<[u8]>>,
    bytes: usize,
}

impl Sample {
    fn see(&mut self, name: &[u8]) {
        for part in name.split(|&byte| byte == b'/').filter(|part| !part.is_ascii()) {
            if self.bytes < SAMPLE_BYTES && self.parts.insert(part.into()) {
                self.bytes += part.len();
            }
        }
    }
}

impl Guess {
    pub(crate) fn by(convention: Convention) -> Self {
        Self { first: (convention == Convention::First).then(FirstGuess::new), ..Self::default() }
    }

    /// Add the name of one member.
    pub(crate) fn see(&mut self, name: &RawName<'_>) {
        if let Some(first) = &mut self.first {
            return first.see(name);
        }
        if name.raw.is_ascii() && name.unicode.is_none() {
            return;
        }
        if let Some(text) = name.said().and_then(|text| std::str::from_utf8(text).ok()) {
            if self.told_bytes < TOLD_BYTES {
                let new = words_of(text).filter(|word| !word.is_ascii() && self.known_words.insert((*word).to_owned()));
                self.told_bytes += new.map(str::len).sum::<usize>();
            }
            if !name.raw.is_ascii() && text.as_bytes() != name.raw && self.pairs.len() < PAIRS_MAX {
                self.pairs.push((name.raw.into(), text.to_owned()));
            }
            return;
        }
        match std::str::from_utf8(name.raw) {
            Ok(text) if !may_be_other(name, text) => return,
            Ok(_) => self.doubtful.see(name.raw),
            Err(_) => self.unknown.see(name.raw),
        }
        *(if name.is_windows { &mut self.on_windows } else { &mut self.elsewhere }) += 1;
    }

    /// The code page in which the names are most likely.
    pub(crate) fn charset(self) -> Charset {
        if let Some(first) = self.first {
            return Charset { first: Some(first.charset()), ..Charset::default() };
        }
        let is_certain = !self.unknown.parts.is_empty();
        let parts = if is_certain { &self.unknown.parts } else { &self.doubtful.parts };
        if parts.is_empty() {
            return Charset::default();
        }
        let known_words: Vec<String> = self.known_words.into_iter().collect();
        let is_windows = self.on_windows >= self.elsewhere;
        let cost = |page: &&CodePage| {
            let differs = self.pairs.iter().filter(|(raw, text)| page.text(raw).is_none_or(|found| found != *text));
            let of_pairs: Cost = differs.map(|(raw, _)| IMPOSSIBLE * raw.len() as Cost).sum();
            let supposed = if is_windows { page.costs.0 } else { page.costs.1 };
            supposed + of_pairs + page.cost(parts.iter().map(|part| &**part), &known_words)
        };
        Charset { page: CODE_PAGES.iter().min_by_key(cost), is_certain, first: None }
    }
}

/// Whether a name that is valid UTF-8 may be in a code page anyway. Two characters of a code page are sometimes one character of
/// UTF-8, and programs on Windows rarely write UTF-8 without declaring it.
fn may_be_other(name: &RawName<'_>, text: &str) -> bool {
    name.is_windows && !text.is_ascii() && text.chars().all(|c| c < '\u{800}')
}

impl Charset {
    /// The charset of the first convention, if names are read with that.
    pub(super) fn first(self) -> Option<FirstCharset> {
        self.first
    }

    /// The name in UTF-8, if its encoding can be found.
    pub(crate) fn decode<'a>(self, name: &RawName<'a>) -> Cow<'a, [u8]> {
        if let Some(first) = self.first {
            return first.decode(name);
        }
        if let Some(text) = name.said() {
            return Cow::Borrowed(text);
        }
        let page = self.page.unwrap_or(SPECIFIED);
        if let Ok(text) = std::str::from_utf8(name.raw)
            && (self.page.is_none() || !may_be_other(name, text) || !self.reads_better(page, name.raw, text))
        {
            return Cow::Borrowed(name.raw);
        }
        let text = page.text(name.raw).or_else(|| SPECIFIED.text(name.raw));
        text.map_or(Cow::Borrowed(name.raw), |text| Cow::Owned(text.into_bytes()))
    }

    /// Whether `raw` is more likely in `page` than as `text`, its reading in UTF-8.
    fn reads_better(self, page: &CodePage, raw: &[u8], text: &str) -> bool {
        let unless = if self.is_certain { 0 } else { UTF_8_UNLESS };
        page.cost([raw].into_iter(), &[]) + unless < Words::of([text].into_iter()).cost(Script::Letters, &[])
    }
}

/// A name in each code page of Windows in which it is valid.
pub(super) fn all_readings(raw: &[u8]) -> impl Iterator<Item = String> {
    /// Only these are in the checker page too.
    const MAX_COST: Cost = 16;
    CODE_PAGES.iter().filter(|page| page.costs.0 <= MAX_COST).filter_map(|page| page.text(raw))
}

impl CodePage {
    /// Decode a name. `None` if some bytes are invalid in this code page.
    fn text(&self, bytes: &[u8]) -> Option<String> {
        match &self.coding {
            Coding::Dos(table) => table.decode_string_checked(bytes),
            Coding::Web(encoding) => {
                encoding.decode_without_bom_handling_and_without_replacement(bytes).map(Cow::into_owned)
            }
        }
    }

    /// The cost of assuming that these names are in this code page. The words in `known_words` are in the same language.
    fn cost<'a>(&self, names: impl Iterator<Item = &'a [u8]>, known_words: &[String]) -> Cost {
        let mut impossible = 0;
        let texts: Vec<String> = names
            .filter_map(|name| {
                let text = self.text(name);
                impossible += if text.is_none() { IMPOSSIBLE * name.len() as Cost } else { 0 };
                text
            })
            .collect();
        impossible + Words::of(texts.iter().map(String::as_str)).cost(self.script, known_words)
    }
}

/// The words of names, and the cost of their signs and capital letters.
struct Words {
    words: Vec<String>,
    /// Words of ASCII letters, which are the same in every code page.
    ascii: Vec<String>,
    cost: Cost,
}

/// Split a text into words: runs of ASCII letters and of non-ASCII characters.
fn words_of(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| c.is_ascii() && !c.is_ascii_alphabetic()).filter(|word| !word.is_empty())
}

impl Words {
    fn of<'a>(texts: impl Iterator<Item = &'a str>) -> Self {
        let mut found = Self { words: Vec::new(), ascii: Vec::new(), cost: 0 };
        let mut seen = HashSet::new();
        for text in texts {
            found.cost += FORBIDDEN_COST * text.matches(FORBIDDEN).count() as Cost;
            for word in words_of(text).filter(|word| seen.insert(word.to_string())) {
                if word.is_ascii() {
                    found.ascii.push(word.to_owned());
                } else {
                    found.take(word);
                }
            }
        }
        found
    }

    /// Add a word. Signs in it may split it into several.
    fn take(&mut self, word: &str) {
        let mut letters = String::new();
        for (at, c) in word.char_indices().filter(|(_, c)| !is_accent(*c)) {
            if is_letter(c) {
                letters.push(c);
                continue;
            }
            let is_within = at > 0 && at + c.len_utf8() < word.len();
            self.cost += match c {
                '’' => USUAL_SIGN,
                _ => {
                    let sign = if "°²³´“”„‘–—…№¿¡«»ºª©®€£·½§\u{a0}".contains(c) {
                        USUAL_SIGN
                    } else {
                        ODD_SIGN
                    };
                    sign + if is_within { WITHIN_WORD } else { 0 }
                }
            };
            self.end(&mut letters);
        }
        self.end(&mut letters);
    }

    fn end(&mut self, letters: &mut String) {
        if letters.is_empty() {
            return;
        }
        let pairs = letters.chars().zip(letters.chars().skip(1));
        self.cost += ODD_CASE * pairs.filter(|(a, b)| a.is_lowercase() && b.is_uppercase()).count() as Cost;
        let alphabets: HashSet<u8> = letters.chars().map(alphabet).collect();
        self.cost += if alphabets.len() > 1 { TWO_ALPHABETS } else { 0 };
        self.words.push(std::mem::take(letters));
    }

    fn cost(mut self, script: Script, known_words: &[String]) -> Cost {
        self.ascii.extend_from_slice(known_words);
        self.cost + least_cost(script, self.words.iter().map(String::as_str), &self.ascii)
    }
}

/// Whether the character is an accent on the letter before it.
fn is_accent(c: char) -> bool {
    matches!(c, '\u{300}'..='\u{304}' | '\u{306}'..='\u{30C}' | '\u{327}' | '\u{328}')
}

fn is_letter(c: char) -> bool {
    // Thai vowels and tones also count, and so do signs and wide letters among Chinese, Japanese and Korean characters.
    (c.is_alphabetic() && !matches!(c, 'º' | 'ª'))
        || matches!(c, '\u{E01}'..='\u{E4E}' | '\u{3000}'..='\u{303F}' | '\u{30FB}' | '\u{FF00}'..='\u{FFEF}')
}

/// A number for each alphabet whose letters are not mixed with others in one word.
fn alphabet(c: char) -> u8 {
    match c {
        '\u{370}'..'\u{400}' => 1,
        '\u{400}'..'\u{530}' => 2,
        '\u{590}'..'\u{600}' => 3,
        '\u{600}'..'\u{700}' => 4,
        '\u{E00}'..'\u{E80}' => 5,
        _ => 0,
    }
}
