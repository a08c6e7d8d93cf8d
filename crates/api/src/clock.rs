//! Lengths of time, and the age of a moment on a clock that may have been wrong.

use std::time::Duration;

pub const SECOND: Duration = Duration::from_secs(1);
pub const MINUTE: Duration = Duration::from_secs(60);
pub const HOUR: Duration = Duration::from_secs(3600);
pub const DAY: Duration = Duration::from_secs(86_400);
pub const WEEK: Duration = Duration::from_secs(7 * 86_400);

/// How long ago a moment was. One far in the future counts as long ago, so that a wrong clock cannot postpone work for ever.
pub fn age(now_us: u64, then_us: u64) -> Duration {
    Duration::from_micros(now_us.abs_diff(then_us))
}

/// A moment for messages, in whole seconds.
pub fn timestamp(time_us: u64) -> String {
    let seconds = (time_us / 1_000_000).cast_signed();
    jiff::Timestamp::from_second(seconds).unwrap_or(jiff::Timestamp::MAX).to_string()
}

/// The modification time of a file.
pub fn modified_us(metadata: &std::fs::Metadata) -> u64 {
    std::os::unix::fs::MetadataExt::mtime(metadata).max(0).unsigned_abs().saturating_mul(1_000_000)
}

/// A time of RFC 3339 in the zone of this process.
pub fn local(time: &str, has_fraction: bool) -> String {
    let form = if has_fraction { "%Y-%m-%d %H:%M:%S%.6f %Z" } else { "%Y-%m-%d %H:%M:%S %Z" };
    match time.parse::<jiff::Timestamp>() {
        Ok(time) => time.to_zoned_datetime(jiff::tz::TimeZone::system()).strftime(form).to_string(),
        Err(_) => time.to_owned(),
    }
}
