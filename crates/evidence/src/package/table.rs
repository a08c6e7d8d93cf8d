//! The cells and rows of the two tables. A spreadsheet must take no text for a formula or a number.

use super::Format;
use jiff::Timestamp;
use std::fmt::Write;

/// The first line of `audit.csv`.
pub const AUDIT_HEAD: &str = "\u{feff}change,time,confirmed_by_time,witness,user,uid,program,via,operation,path,from,\
                                     size,sha256,previous_sha256,cause,note,txid\r\n";
/// The first line of `files.csv`.
pub const FILES_HEAD: &str =
    "\u{feff}path,file,kind,size,sha256,target,salt,change,time,confirmed_by_time,witness,cause\r\n";

/// Whether a character ends a line, cannot be seen, or changes how others are shown.
fn is_hidden(c: char) -> bool {
    c == '\\' || c.is_control() || matches!(c, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

/// Write each hidden byte, and each one of `special`, as `mark` and two hex digits.
pub(super) fn escaped(bytes: &[u8], mark: &str, special: &str) -> String {
    let mut text = String::with_capacity(bytes.len());
    let escape = |text: &mut String, bytes: &[u8]| bytes.iter().for_each(|byte| _ = write!(text, "{mark}{byte:02X}"));
    for chunk in bytes.utf8_chunks() {
        for c in chunk.valid().chars() {
            match is_hidden(c) || special.contains(c) {
                true => escape(&mut text, c.encode_utf8(&mut [0; 4]).as_bytes()),
                false => text.push(c),
            }
        }
        escape(&mut text, chunk.invalid());
    }
    text
}

/// Any bytes as one line of text.
pub fn shown(bytes: &[u8]) -> String {
    escaped(bytes, "\\x", "")
}

/// The cell for a text.
pub(super) fn text(bytes: &[u8]) -> String {
    let text = shown(bytes);
    let is_number = text.contains(|c: char| c.is_ascii_digit())
        && text.chars().all(|c| c.is_ascii_digit() || " .,:/+-%$()eE".contains(c));
    if is_number || is_date_or_truth(&text) || text.starts_with([' ', '=', '+', '-', '@', '\'']) {
        format!("'{text}")
    } else {
        text
    }
}

/// Whether a spreadsheet reads it as it reads `March 2026`, `1-Sept` or `true`.
fn is_date_or_truth(text: &str) -> bool {
    const MONTHS: [&str; 12] = ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"];
    let word = text.trim_matches(|c: char| c.is_ascii_digit() || " .,/-".contains(c));
    let is_month = word.get(..3).is_some_and(|start| MONTHS.iter().any(|month| month.eq_ignore_ascii_case(start)))
        && word.bytes().all(|byte| byte.is_ascii_alphabetic());
    is_month && text.contains(|c: char| c.is_ascii_digit())
        || ["true", "false"].iter().any(|truth| truth.eq_ignore_ascii_case(text))
}

/// A time of the ledger, cut to seconds.
pub fn time(time_us: u64) -> String {
    let second = i64::try_from(time_us / 1_000_000).unwrap_or(i64::MAX).min(Timestamp::MAX.as_second());
    Timestamp::from_second(second).unwrap_or_default().to_string()
}

/// The text in a cell, without its guard.
pub fn unguarded(cell: &str) -> &str {
    cell.strip_prefix('\'').unwrap_or(cell)
}

/// A row with its end. LibreOffice also splits at semicolons.
pub(super) fn row(format: Format, cells: &[&str]) -> String {
    let mut row = String::new();
    for (at, cell) in cells.iter().enumerate() {
        row.push_str(if at == 0 { "" } else { "," });
        match cell.contains([',', '"']) || (format != Format::First && cell.contains(';')) {
            true => row.extend(["\"", &cell.replace('"', "\"\""), "\""]),
            false => row.push_str(cell),
        }
    }
    row + "\r\n"
}

/// The cells of what [`row`] has written. Other text gives some cells too, so compare it with the row that they give.
pub(super) fn cells(row: &str) -> Vec<String> {
    let (mut cells, mut cell, mut is_quoted, mut last) = (Vec::new(), String::new(), false, ',');
    for c in row.trim_end_matches(['\r', '\n']).chars() {
        match c {
            '"' => {
                cell.extend((!is_quoted && last == '"').then_some('"'));
                is_quoted = !is_quoted;
            }
            ',' if !is_quoted => cells.push(std::mem::take(&mut cell)),
            _ => cell.push(c),
        }
        last = c;
    }
    cells.push(cell);
    cells
}
