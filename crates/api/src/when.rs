//! WHEN: how people name a moment in the history of a bucket.

mod spelling;

use crate::error::{Error, Kind, Result};
use jiff::ToSpan;
use jiff::civil::{DateTime, Time};
use jiff::fmt::temporal::Pieces;
use jiff::tz::{AmbiguousOffset, TimeZone};
use jiff::{SignedDuration, Span, Timestamp, ZonedDateTime};
use std::fmt;
use std::ops::Range;

/// The fewest hex digits that name a transaction. A shorter number is a block.
const TRANSACTION_DIGITS: usize = 12;
/// Before a number, it says that a block is meant.
pub const BLOCK_PREFIX: &str = "block:";
/// The numbers that a person may mean as a year.
const YEARS: Range<u64> = 1900..2200;
/// The hint for a text that is not understood.
const FORMS: &str = "WHEN is a block (812 or block:812), a transaction, a time (2026-03-31 14:05, yesterday 2pm, monday), or a span back from now (2h, 3d)";

/// A moment, which no longer depends on the time zone.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum When {
    /// After all changes so far.
    Now,
    /// After the block with this height.
    Block(u64),
    /// After the transaction whose id begins with these digits.
    Transaction(String),
    /// Just before such a transaction. It is written with a `^` after the digits.
    Before(String),
    /// After the last transaction until this time.
    Time(Timestamp),
}

impl When {
    /// Read a WHEN, by the clock and the time zone of this process.
    ///
    /// # Errors
    /// [`Kind::Usage`] if it is not understood, is ambiguous, or is in the future.
    pub fn parse(text: &str) -> Result<When> {
        When::parse_at(text, &ZonedDateTime::now())
    }

    /// Call this before an erasure, where a mistaken moment cannot be corrected.
    ///
    /// # Errors
    /// [`Kind::Usage`] for a number that could be a year.
    pub fn refuse_year(text: &str) -> Result<()> {
        let Some(year) = text.trim().parse::<u64>().ok().filter(|number| YEARS.contains(number)) else { return Ok(()) };
        let error = Error::new(Kind::Usage, format!("{year} is ambiguous: it could be a year or a block"));
        Err(error.hint(format!("write {year}-12 for the end of that year, or {BLOCK_PREFIX}{year} for the block")))
    }

    /// Read a time that may be in the future. A month, day, hour or minute means its beginning.
    ///
    /// # Errors
    /// [`Kind::Usage`] if it is not understood, is ambiguous, or is no time.
    pub fn parse_start(text: &str) -> Result<Timestamp> {
        let now = ZonedDateTime::now();
        match When::read(Reader { typed: text.trim(), now: &now, wants_start: true }) {
            Ok(When::Time(time)) => Ok(time),
            Ok(When::Now) => Ok(now.timestamp()),
            Ok(_) => Err(Error::new(Kind::Usage, format!("{:?} is no time", text.trim()))),
            Err(error) => Err(error),
        }
        .map_err(|error| error.hint("a time is 2026-03-31, 2026-03-31 14:05, or a span back from now (2h, 3d)"))
    }

    fn parse_at(text: &str, now: &ZonedDateTime) -> Result<When> {
        let reader = Reader { typed: text.trim(), now, wants_start: false };
        match When::read(reader)? {
            // The node could not read the text of a negative year.
            When::Time(time) if TimeZone::UTC.to_datetime(time).year() < 0 => Err(reader.too_early()),
            when => Ok(when),
        }
    }

    fn read(reader: Reader<'_>) -> Result<When> {
        let Reader { typed, now, .. } = reader;
        let text = typed.to_lowercase();
        if let Some(height) = text.strip_prefix(BLOCK_PREFIX) {
            return height.parse().map(When::Block).map_err(|_| reader.refusal("is not a block, such as block:812"));
        }
        if let Some(iso) = spelling::to_iso(&text, now) {
            return reader.period(&iso);
        }

        let is_hex = |text: &str| text.bytes().all(|byte| byte.is_ascii_hexdigit());
        let is_transaction = |text: &str| is_hex(text) && (TRANSACTION_DIGITS..=64).contains(&text.len());
        if let Some(digits) = text.strip_suffix('^').filter(|digits| is_transaction(digits)) {
            return Ok(When::Before(digits.to_owned()));
        }
        match text.as_str() {
            "now" => Ok(When::Now),
            _ if is_transaction(&text) => Ok(When::Transaction(text)),
            _ if has_form(&text, "0000-00") => reader.period(&text),
            _ => match text.parse() {
                Ok(height) if is_hex(&text) && text.len() < TRANSACTION_DIGITS => Ok(When::Block(height)),
                _ => reader.span(&text),
            },
        }
    }
}

/// The text that means the same in every time zone.
impl fmt::Display for When {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            When::Now => f.write_str("now"),
            // So many digits alone would be a transaction.
            When::Block(height) if height.to_string().len() >= TRANSACTION_DIGITS => {
                write!(f, "{BLOCK_PREFIX}{height}")
            }
            When::Block(height) => height.fmt(f),
            When::Transaction(digits) => digits.fmt(f),
            When::Before(digits) => write!(f, "{digits}^"),
            // A whole second would mean its end.
            When::Time(time) if time.subsec_nanosecond() == 0 => write!(f, "{time:.1}"),
            When::Time(time) => time.fmt(f),
        }
    }
}

/// Whether `text` begins like `form`, in which `0` stands for any digit.
fn has_form(text: &str, form: &str) -> bool {
    let fits = |(byte, wanted): (u8, u8)| if wanted == b'0' { byte.is_ascii_digit() } else { byte == wanted };
    text.len() >= form.len() && text.bytes().zip(form.bytes()).all(fits)
}

/// Reads times and spans.
#[derive(Clone, Copy)]
struct Reader<'a> {
    /// The text for messages.
    typed: &'a str,
    now: &'a ZonedDateTime,
    /// Whether a period means its beginning, which may be in the future.
    wants_start: bool,
}

impl Reader<'_> {
    fn refusal(&self, problem: &str) -> Error {
        Error::new(Kind::Usage, format!("{:?} {problem}", self.typed)).hint(FORMS)
    }

    fn too_early(&self) -> Error {
        self.refusal("is before every bucket")
    }

    fn future(&self) -> Error {
        self.refusal("is in the future").hint(format!("it is {} now", self.now.strftime("%Y-%m-%d %H:%M:%S %Z")))
    }

    /// A month, day, hour, minute or second means its end. A time with a fraction of a second means itself.
    fn period(&self, text: &str) -> Result<When> {
        let is_month = text.len() == "0000-00".len();
        let text = if is_month { format!("{text}-01") } else { text.to_owned() };
        // `date` and `ls` print a blank before the zone.
        let text = text.replace(" +", "+").replace(" -", "-").replace(" utc", "z");
        let invalid = |_| self.refusal("is not a valid date or time");
        let pieces = Pieces::parse(&text).map_err(invalid)?;
        let zone = match pieces.to_numeric_offset() {
            Some(offset) => TimeZone::fixed(offset),
            None => pieces.to_time_zone().map_err(invalid)?.map_or_else(|| self.own_zone(), Ok)?,
        };
        let civil = pieces.date().to_datetime(pieces.time().unwrap_or(Time::midnight()));
        let start = civil.to_zoned_datetime(zone.clone()).map_err(invalid)?;
        if pieces.time().is_some() {
            self.expect_once(&zone, civil)?;
        }
        if self.wants_start {
            return Ok(When::Time(start.timestamp()));
        }
        if start.timestamp() > self.now.timestamp() {
            return Err(self.future());
        }
        let clock = text.bytes().skip("0000-00-00t".len()).take_while(|byte| byte.is_ascii_digit() || *byte == b':');
        let next = match clock.filter(u8::is_ascii_digit).count() {
            // A day may begin at 01:00, so its length is added to the date.
            _ if is_month => civil.checked_add(1.month()).and_then(|next| next.to_zoned_datetime(zone)),
            _ if pieces.time().is_none() => civil.checked_add(1.day()).and_then(|next| next.to_zoned_datetime(zone)),
            2 => start.checked_add(1.hour()),
            4 => start.checked_add(1.minute()),
            _ if !text.contains(['.', ',']) => start.checked_add(1.second()),
            _ => return Ok(When::Time(start.timestamp())),
        };
        let end =
            next.and_then(|next| next.timestamp().checked_sub(SignedDuration::from_micros(1))).map_err(invalid)?;
        Ok(if end >= self.now.timestamp() { When::Now } else { When::Time(end) })
    }

    /// A zone that `TZ` misspells would silently be UTC.
    fn own_zone(&self) -> Result<TimeZone> {
        let zone = self.now.time_zone();
        match std::env::var("TZ") {
            Ok(name) if zone.is_unknown() && !["", "UTC", "Etc/UTC", "GMT"].contains(&name.as_str()) => {
                let error = Error::new(Kind::Usage, format!("the time zone {name:?} in TZ is unknown"));
                Err(error.hint("correct TZ, or add the offset from UTC to the time"))
            }
            _ => Ok(zone.clone()),
        }
    }

    /// Refuse a time that the clocks showed twice, or never.
    fn expect_once(&self, zone: &TimeZone, civil: DateTime) -> Result<()> {
        let (problem, before, after) = match zone.to_ambiguous_timestamp(civil).offset() {
            AmbiguousOffset::Unambiguous { .. } => return Ok(()),
            AmbiguousOffset::Fold { before, after } => {
                ("is ambiguous, because the clocks were set back", before, after)
            }
            AmbiguousOffset::Gap { before, after } => {
                ("did not exist, because the clocks were set forward", before, after)
            }
        };
        Err(self.refusal(problem).hint(format!("add the offset from UTC: {civil}{before} or {civil}{after}")))
    }

    /// A span back from now.
    fn span(&self, text: &str) -> Result<When> {
        let Ok(span) = text.parse::<Span>() else { return Err(self.not_understood(text)) };
        if self.typed.split(|c: char| !c.is_alphabetic()).any(|unit| unit == "M") && !text.starts_with('p') {
            return Err(self.refusal("is ambiguous").hint("write m for minutes, or mo for months"));
        }
        if text.starts_with('+') {
            return Err(self.future());
        }
        let time = self.now.checked_sub(span.abs()).map_err(|_| self.too_early())?;
        Ok(When::Time(time.timestamp()))
    }

    fn not_understood(&self, text: &str) -> Error {
        let parts: Vec<&str> = text.split(' ').next().unwrap_or_default().split(['/', '.', '-']).collect();
        if parts.len() == 3 && parts.iter().all(|part| part.parse::<u16>().is_ok()) {
            return self.refusal("is not YEAR-MONTH-DAY, and other forms of a date can be ambiguous");
        }
        if text == "tomorrow" || text.starts_with("in ") {
            return self.future();
        }
        if !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_hexdigit()) {
            return self.refusal("is not a transaction, which has 12 to 64 hexadecimal digits");
        }
        self.refusal("is not a block, a transaction, a time or a span")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Noon of 26 December 2026 in Berlin.
    fn read(text: &str) -> Result<When> {
        let berlin = TimeZone::posix("CET-1CEST,M3.5.0,M10.5.0/3").unwrap();
        When::parse_at(text, &"2026-12-26T11:00:30Z".parse::<Timestamp>().unwrap().to_zoned_datetime(berlin))
    }

    #[test]
    fn each_form_has_a_text_that_means_the_same_everywhere() {
        for (typed, expected) in [
            ("812", "812"),
            ("Block:2026", "2026"),
            (" 0812\r\n", "812"),
            ("7BE1C09A44D2", "7be1c09a44d2"),
            ("123456789012", "123456789012"),
            ("block:123456789012", "block:123456789012"),
            ("Now", "now"),
            ("today", "now"),
            ("yesterday", "2026-12-25T22:59:59.999999Z"),
            ("2026-03", "2026-03-31T21:59:59.999999Z"),
            ("2026-03-29", "2026-03-29T21:59:59.999999Z"),
            ("2026-12", "now"),
            ("2026-12-26", "now"),
            ("2026-12-26 12:00", "now"),
            ("2026-12-25 08", "2026-12-25T07:59:59.999999Z"),
            ("2026-12-25 08:02", "2026-12-25T07:02:59.999999Z"),
            ("2026-12-25T08:02Z", "2026-12-25T08:02:59.999999Z"),
            ("2026-12-25T08:02:03", "2026-12-25T07:02:03.999999Z"),
            ("2026-12-25 08:02:03 CET", "2026-12-25T07:02:03.999999Z"),
            ("2026-12-25 08:02:03.000120 CET", "2026-12-25T07:02:03.00012Z"),
            ("2026-10-25 02:30:00 CEST", "2026-10-25T00:30:00.999999Z"),
            ("2026-10-25 02:30:00 CET", "2026-10-25T01:30:00.999999Z"),
            ("Yesterday 14:00", "2026-12-25T13:00:59.999999Z"),
            ("yesterday 2:30 PM", "2026-12-25T13:30:59.999999Z"),
            ("yesterday 12pm", "2026-12-25T11:00:59.999999Z"),
            ("yesterday 2pm", "2026-12-25T13:00:59.999999Z"),
            ("2026-12-24 2pm", "2026-12-24T13:00:59.999999Z"),
            ("2026-12-24", "2026-12-24T22:59:59.999999Z"),
            ("2am", "2026-12-26T01:00:59.999999Z"),
            ("today 12 am", "2026-12-25T23:00:59.999999Z"),
            ("monday", "2026-12-21T22:59:59.999999Z"),
            ("Saturday 9:00", "2026-12-19T08:00:59.999999Z"),
            ("7 d ago", "2026-12-19T11:00:30.0Z"),
            ("60 min ago", "2026-12-26T10:00:30.0Z"),
            ("2026-12-25 08:02:03.000000 CET", "2026-12-25T07:02:03.0Z"),
            ("2026-12-25 08:02:03 +03", "2026-12-25T05:02:03.999999Z"),
            ("7be1c09a44d2^", "7be1c09a44d2^"),
            ("2026-12-25T08:02:03.25Z", "2026-12-25T08:02:03.25Z"),
            ("2026-12-25 08:02:03 -0500", "2026-12-25T13:02:03.999999Z"),
            ("2026-12-25 08:02:03 UTC", "2026-12-25T08:02:03.999999Z"),
            ("2026-10-25T02:30:00+02", "2026-10-25T00:30:00.999999Z"),
            ("9:15", "2026-12-26T08:15:59.999999Z"),
            ("02:30:00", "2026-12-26T01:30:00.999999Z"),
            ("90s", "2026-12-26T10:59:00.0Z"),
            ("15m", "2026-12-26T10:45:30.0Z"),
            ("1H30m", "2026-12-26T09:30:30.0Z"),
            ("3d", "2026-12-23T11:00:30.0Z"),
            ("1w", "2026-12-19T11:00:30.0Z"),
            ("2 days ago", "2026-12-24T11:00:30.0Z"),
            ("3mo", "2026-09-26T10:00:30.0Z"),
        ] {
            let when = read(typed).unwrap();
            assert_eq!(when.to_string(), expected, "{typed}");
            assert_eq!(read(expected), Ok(when), "{typed}");
        }
    }

    #[test]
    fn a_form_that_is_not_understood_gets_the_accepted_ones() {
        for typed in ["Fri Dec 25 08:02:03 CET 2026", "12/24/2026", "noon", "@1798185723"] {
            assert_eq!(read(typed).unwrap_err().hint.as_deref(), Some(FORMS), "{typed}");
        }
    }

    #[test]
    fn a_number_that_could_be_a_year_is_told_from_other_moments() {
        for (typed, is_year) in
            [("2026", true), (" 1999\n", true), ("block:2026", false), ("2026-12", false), ("812", false)]
        {
            assert_eq!(When::refuse_year(typed).is_err(), is_year, "{typed}");
        }
    }

    #[test]
    fn a_refusal_names_its_reason() {
        for (typed, reason) in [
            ("2026-10-25 02:30", "ambiguous"),
            ("03/04/2026", "ambiguous"),
            ("3.4.2026 10:00", "ambiguous"),
            ("3M", "ambiguous"),
            ("2026-12-25 08:02 PST", "not a valid date"),
            ("yesterday monday today", "not a block"),
            ("13pm", "not a block"),
            ("24.12.2026 14:00", "YEAR-MONTH-DAY"),
            ("26-03-04", "YEAR-MONTH-DAY"),
            ("Dec 31", "not a block"),
            ("last week", "not a block"),
            ("2026-03-29 02:30", "did not exist"),
            ("2026-12-27", "in the future"),
            ("2027-01", "in the future"),
            ("12:01", "in the future"),
            ("+2h", "in the future"),
            ("tomorrow", "in the future"),
            ("2026-02-30", "not a valid date"),
            ("2026-12-2ü", "not a valid date"),
            ("7be1c09a", "12 to 64"),
            (&format!("{:0>65}", u64::MAX), "12 to 64"),
            ("19000y", "before every bucket"),
            ("3000y", "before every bucket"),
            ("0000-01-01 00:00+02:00", "before every bucket"),
            ("", "not a block"),
            ("soon", "not a block"),
            ("block:2026-03", "not a block"),
        ] {
            let error = read(typed).unwrap_err();
            assert!(error.kind == Kind::Usage && error.message.contains(reason), "{typed}: {error}");
        }
    }
}
