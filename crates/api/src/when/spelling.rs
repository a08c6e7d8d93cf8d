//! Turns `yesterday 2pm`, `monday` and the times that wizefs prints into ISO 8601.

use jiff::ZonedDateTime;
use jiff::civil::{Date, DateTime, Time};
use jiff::fmt::strtime;
use jiff::tz::TimeZone;

/// The forms of a time of day without seconds. A blank may be left out.
const CLOCKS: [&str; 3] = ["%H:%M", "%I %p", "%I:%M %p"];

/// The same date or time in ISO 8601, with the same precision. `None` if the text, which is in lower case, has no such form.
pub(super) fn to_iso(text: &str, now: &ZonedDateTime) -> Option<String> {
    let today = now.date();
    if let Some(date) = date_of(text, today) {
        return Some(date.to_string());
    }
    if let Some(clock) = clock_of(text) {
        return Some(format!("{today}t{clock}"));
    }
    if let Some(time) = with_offset(text, now.time_zone()) {
        return Some(time);
    }
    let (day, clock) = text.split_once(' ')?;
    Some(format!("{}t{}", date_of(day, today)?, clock_of(clock.trim_start())?))
}

/// A weekday means the last such day before today.
fn date_of(word: &str, today: Date) -> Option<Date> {
    match word {
        "today" => Some(today),
        "yesterday" => today.yesterday().ok(),
        _ => match strtime::parse("%A", word) {
            Ok(day) => today.nth_weekday(-1, day.weekday()?).ok(),
            // `%F` would take the 26 of `26-03-04` for a year.
            Err(_) => word.parse::<Date>().ok().filter(|date| date.to_string() == word),
        },
    }
}

fn clock_of(text: &str) -> Option<String> {
    if Time::strptime("%T%.f", text).is_ok() {
        return Some(text.to_owned());
    }
    let time = CLOCKS.iter().find_map(|form| Time::strptime(form, text).ok())?;
    Some(time.strftime("%H:%M").to_string())
}

/// Replace the abbreviation in `2026-03-31 14:05:09 CEST` by its offset. Only those of the user's own zone are known, because many
/// are ambiguous.
fn with_offset(text: &str, zone: &TimeZone) -> Option<String> {
    let (civil, abbreviation) = text.rsplit_once(' ')?;
    let time = zone.to_ambiguous_zoned_datetime(civil.parse::<DateTime>().ok()?);
    let both = [time.clone().earlier().ok()?, time.later().ok()?];
    let named = both.into_iter().find(|time| time.strftime("%Z").to_string().eq_ignore_ascii_case(abbreviation))?;
    Some(format!("{civil}{}", named.strftime("%:z")))
}
