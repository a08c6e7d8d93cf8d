//! Turns the usual spellings of a time, such as `yesterday 2pm` or the output of `date`, into ISO 8601.

use jiff::civil::{Date, DateTime, Time};
use jiff::tz::TimeZone;
use jiff::{ToSpan, ZonedDateTime};

const WEEKDAYS: [&str; 7] = ["monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"];
const MONTHS: [&str; 12] = [
    "january",
    "february",
    "march",
    "april",
    "may",
    "june",
    "july",
    "august",
    "september",
    "october",
    "november",
    "december",
];

/// What the words of a text have said.
#[derive(Default)]
struct Words<'a> {
    date: Option<Date>,
    /// From Monday, which is 0.
    weekday: Option<usize>,
    month: Option<i8>,
    day: Option<i8>,
    year: Option<i16>,
    /// The hour, and what follows it.
    clock: Option<(u8, &'a str)>,
    is_afternoon: Option<bool>,
    zone: Option<&'a str>,
}

/// The place of a name, or of its first three or more letters.
fn position(names: &[&str], word: &str) -> Option<usize> {
    names.iter().position(|name| word.len() >= 3 && name.starts_with(word))
}

/// Fill a field that must still be empty.
fn set<T>(field: &mut Option<T>, value: T) -> Option<()> {
    field.replace(value).is_none().then_some(())
}

fn is_number(word: &str, most_digits: usize) -> bool {
    (1..=most_digits).contains(&word.len()) && word.bytes().all(|byte| byte.is_ascii_digit())
}

/// A date in numbers, if the order of month and day is certain: the year comes first, or only one order gives a date.
fn numeric_date(word: &str) -> Option<Date> {
    let parts: Vec<&str> = word.split(['-', '/', '.']).collect();
    let [first, second, third] = parts[..] else { return None };
    let date = |year: &str, month: &str, day: &str| {
        let is_date = year.len() == 4 && is_number(year, 4) && is_number(month, 2) && is_number(day, 2);
        Date::new(year.parse().ok()?, month.parse().ok()?, day.parse().ok()?).ok().filter(|_| is_date)
    };

    match (date(third, first, second), date(third, second, first)) {
        (Some(one), Some(other)) => (one == other).then_some(one),
        (Some(only), None) | (None, Some(only)) => Some(only),
        (None, None) => date(first, second, third),
    }
}

impl<'a> Words<'a> {
    /// `None` for a word that is unknown, or says something for the second time.
    fn add(&mut self, word: &'a str, next: Option<&str>, today: Date) -> Option<()> {
        match word {
            "at" | "on" => return Some(()),
            "last" => return position(&WEEKDAYS, next?).map(drop),
            "today" => return set(&mut self.date, today),
            "yesterday" => return set(&mut self.date, today.checked_sub(1.day()).ok()?),
            "noon" => return set(&mut self.clock, (12, ":00")),
            "midnight" => return set(&mut self.clock, (0, ":00")),
            "am" | "pm" => return set(&mut self.is_afternoon, word == "pm"),
            _ => {}
        }

        if let Some(weekday) = position(&WEEKDAYS, word) {
            set(&mut self.weekday, weekday)
        } else if let Some(month) = position(&MONTHS, word) {
            set(&mut self.month, month as i8 + 1)
        } else if let Some(date) = numeric_date(word) {
            set(&mut self.date, date)
        } else if word.starts_with(|first: char| first.is_ascii_digit()) {
            self.add_number(word, next)
        } else {
            self.clock?;
            set(&mut self.zone, word)
        }
    }

    fn add_number(&mut self, word: &'a str, next: Option<&str>) -> Option<()> {
        let before_suffix = word.strip_suffix("am").or(word.strip_suffix("pm"));
        if before_suffix.is_some() {
            set(&mut self.is_afternoon, word.ends_with("pm"))?;
        }

        let number = before_suffix.unwrap_or(word);
        if let Some(colon) = number.find(':') {
            set(&mut self.clock, (number[..colon].parse().ok()?, &number[colon..]))
        } else if before_suffix.is_some() || matches!(next, Some("am" | "pm")) {
            set(&mut self.clock, (number.parse().ok()?, ":00"))
        } else if number.len() == 4 && is_number(number, 4) {
            set(&mut self.year, number.parse().ok()?)
        } else {
            let day = ["st", "nd", "rd", "th", "."].iter().find_map(|suffix| number.strip_suffix(suffix));
            set(&mut self.day, day.unwrap_or(number).parse().ok()?)
        }
    }

    /// A weekday, or a day without a year, means the last such day.
    fn date(&self, today: Date) -> Option<Date> {
        match (self.date, self.month, self.day, self.year) {
            (Some(date), None, None, None) => Some(date),
            (None, Some(month), Some(day), Some(year)) => Date::new(year, month, day).ok(),
            (None, Some(month), Some(day), None) => {
                let is_past = (month, day) <= (today.month(), today.day());
                Date::new(today.year() - i16::from(!is_past), month, day).ok()
            }
            (None, None, None, None) => match self.weekday {
                Some(weekday) => {
                    let weekday = jiff::civil::Weekday::from_monday_zero_offset(weekday as i8).ok()?;
                    today.nth_weekday(-1, weekday).ok()
                }
                None => self.clock.map(|_| today),
            },
            _ => None,
        }
    }

    fn hour(&self, hour: u8) -> Option<u8> {
        match self.is_afternoon {
            None => Some(hour),
            Some(is_afternoon) => (1..=12).contains(&hour).then_some(hour % 12 + if is_afternoon { 12 } else { 0 }),
        }
    }
}

/// The offset that a zone's abbreviation means at a time. Only those of the user's own zone are known, because many are ambiguous.
fn offset(word: &str, civil: DateTime, zone: &TimeZone) -> Option<String> {
    if ["utc", "gmt", "z"].contains(&word) {
        return Some("z".to_owned());
    }
    if word.starts_with(['+', '-']) {
        return Some(word.to_owned());
    }

    let time = zone.to_ambiguous_zoned_datetime(civil);
    let both = [time.clone().earlier().ok()?, time.later().ok()?];
    let named = both.into_iter().find(|time| time.strftime("%Z").to_string().eq_ignore_ascii_case(word))?;
    Some(named.strftime("%:z").to_string())
}

/// The same date or time in ISO 8601, with the same precision. `None` if the text, which is in lower case, is not understood.
pub(super) fn to_iso(text: &str, now: &ZonedDateTime) -> Option<String> {
    let text = text.replace("a.m.", "am").replace("p.m.", "pm");
    let mut words = Words::default();
    let mut rest = text.split([' ', '\t', ',', '\u{202f}']).filter(|word| !word.is_empty()).peekable();
    while let Some(word) = rest.next() {
        words.add(word, rest.peek().copied(), now.date())?;
    }

    let date = words.date(now.date())?;
    let Some((hour, minutes)) = words.clock else {
        return words.is_afternoon.is_none().then(|| date.to_string());
    };
    let clock = format!("{:02}{minutes}", words.hour(hour)?);
    let offset = match words.zone {
        Some(word) => offset(word, date.to_datetime(clock.parse::<Time>().ok()?), now.time_zone())?,
        None => String::new(),
    };
    Some(format!("{date}t{clock}{offset}"))
}
