//! Estimates how likely words are in a language.
//!
//! For alphabets, this depends on which letters follow each other. For scripts with thousands of characters, it depends on how
//! frequent the characters are. `count.py` has counted both.

use std::collections::HashMap;
use std::sync::LazyLock;

/// The cost is higher for less likely text: 4 more for each factor of e.
pub(super) type Cost = u32;

/// Cost of a pair of letters of which one is not in the language.
const FOREIGN_PAIR: Cost = 40;
/// Costs among Chinese, Japanese or Korean characters: of a character from another script, and of rare characters.
const FOREIGN_CHARACTER: Cost = 56;
const RARE_CHARACTER: Cost = 44;
const RARE_SYLLABLE: Cost = 42;
const KANA: Cost = 26;
const NARROW_KANA: Cost = 32;
const PUNCTUATION: Cost = 32;
/// Cost of changing between Latin letters and such characters within a word.
const CHANGE: Cost = 24;
/// Letters from here on are not in the tables.
const LETTERS_END: usize = 0x0E80;
const NO_LETTER: u8 = u8::MAX;

static LANGUAGES: LazyLock<Languages> = LazyLock::new(Languages::read);

/// The script of a language.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Script {
    Letters,
    Japanese,
    Korean,
    Simplified,
    Traditional,
}

struct Languages {
    english: Letters,
    others: Vec<(Script, Model)>,
}

enum Model {
    Letters(Letters),
    /// The costs of frequent characters.
    Characters(HashMap<char, Cost>),
}

/// The costs of pairs of letters. A space counts before and after each word.
struct Letters {
    /// Row and column of each letter in `costs`. A space has number 0.
    positions: Vec<u8>,
    width: usize,
    costs: Vec<u8>,
}

/// The smallest cost of `words` in all languages of this script. The words in `others` are in the same language.
pub(super) fn least_cost<'a>(script: Script, words: impl Iterator<Item = &'a str> + Clone, others: &[String]) -> Cost {
    let Languages { english, others: languages } = &*LANGUAGES;
    let of_script = languages.iter().filter(|(its, _)| *its == script);
    let costs = of_script.map(|(script, model)| {
        let of_words: Cost = words.clone().map(|word| model.cost(*script, word, english)).sum();
        // Names often contain English words, in every language.
        let of_others = others.iter().map(|word| match word.is_ascii() {
            true => model.cost(*script, word, english).min(english.cost(word)),
            false => model.cost(*script, word, english),
        });
        of_words + of_others.sum::<Cost>() * 2 / 5
    });
    costs.min().unwrap_or(Cost::MAX)
}

impl Languages {
    fn read() -> Self {
        let mut lines = include_str!("letters.txt").lines().filter(|line| !line.starts_with('#'));
        let mut english = None;
        let mut others = Vec::new();
        while let Some((code, letters)) = lines.next().and_then(|line| line.split_once(' ')) {
            let table = || Letters::read(letters, lines.clone());
            if code == "en" {
                english = Some(table());
            }
            others.push((Script::Letters, Model::Letters(table())));
            lines.by_ref().nth(letters.chars().count());
        }
        for (code, characters) in include_str!("characters.txt").lines().filter_map(|line| line.split_once(' ')) {
            let script = match code {
                "ja" => Script::Japanese,
                "ko" => Script::Korean,
                "zh-hans" => Script::Simplified,
                "zh-hant" => Script::Traditional,
                _ => continue,
            };
            // The frequency of a character is roughly the inverse of its rank.
            let cost = |rank: usize| (4.0 * ((rank as f64 + 6.0).ln() + 2.0)).round() as Cost;
            let usual = characters.chars().enumerate().map(|(rank, character)| (character, cost(rank))).collect();
            others.push((script, Model::Characters(usual)));
        }
        Self { english: english.expect("invariant: letters.txt has English"), others }
    }
}

impl Model {
    fn cost(&self, script: Script, word: &str, english: &Letters) -> Cost {
        let usual = match self {
            Self::Letters(letters) => return letters.cost(word),
            Self::Characters(usual) => usual,
        };
        let parts = word.as_bytes().chunk_by(|a, b| a.is_ascii() == b.is_ascii());
        let costs = parts.filter_map(|part| std::str::from_utf8(part).ok()).map(|part| match part.is_ascii() {
            true => CHANGE + english.cost(part),
            false => {
                CHANGE
                    + part.chars().map(|c| usual.get(&c).copied().unwrap_or_else(|| unusual(script, c))).sum::<Cost>()
            }
        });
        costs.sum::<Cost>().saturating_sub(CHANGE)
    }
}

/// The cost of a character that is not among the frequent ones.
fn unusual(script: Script, character: char) -> Cost {
    match (script, character) {
        (_, '、' | '。' | '・' | 'ー' | '「'..='】' | '～' | '！'..='ｚ' | '　') => PUNCTUATION,
        (Script::Japanese, 'ぁ'..='ん' | 'ァ'..='ヶ') => KANA,
        (Script::Japanese, '｡'..='ﾟ') => NARROW_KANA,
        (Script::Korean, '가'..='힣') => RARE_SYLLABLE,
        (Script::Japanese | Script::Simplified | Script::Traditional, '一'..='\u{9FFF}') => RARE_CHARACTER,
        _ => FOREIGN_CHARACTER,
    }
}

impl Letters {
    fn read<'a>(letters: &str, lines: impl Iterator<Item = &'a str>) -> Self {
        let mut positions = vec![NO_LETTER; LETTERS_END];
        for (number, letter) in (1..).zip(letters.chars()) {
            positions[letter as usize] = number;
        }
        let width = letters.chars().count() + 1;
        let digits = lines.take(width).flat_map(str::chars);
        Self { positions, width, costs: digits.map(|digit| digit.to_digit(36).unwrap_or(0) as u8).collect() }
    }

    fn cost(&self, word: &str) -> Cost {
        let position = |letter: char| self.positions.get(plain(letter) as usize).copied().unwrap_or(NO_LETTER);
        let (mut cost, mut before) = (0, 0);
        for behind in word.chars().map(position).chain([0]) {
            cost += match (before, behind) {
                (NO_LETTER, _) | (_, NO_LETTER) => FOREIGN_PAIR,
                _ => Cost::from(self.costs[usize::from(before) * self.width + usize::from(behind)]),
            };
            before = behind;
        }
        cost
    }
}

/// The form in which the tables contain a letter.
fn plain(letter: char) -> char {
    match letter {
        'ς' => 'σ',
        _ => letter.to_lowercase().next().unwrap_or(letter),
    }
}
