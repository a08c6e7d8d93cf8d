//! Limits the bytes of transactions that are on their way, so that one busy node cannot fill a slow line.

use std::time::Duration;

const MIN_BYTES: usize = 8 << 10;
const MAX_BYTES: usize = 4 << 20;
/// After this time without a measurement, the line may have changed.
const LIFETIME: Duration = Duration::from_secs(30);

pub(crate) struct Window {
    bytes: usize,
    /// How much longer than the fastest delivery a full window may take.
    queue_time: Duration,
    fastest: Duration,
    measured_at: Duration,
}

impl Window {
    pub(crate) fn new(queue_time: Duration) -> Window {
        Window { bytes: MIN_BYTES, queue_time, fastest: Duration::MAX, measured_at: Duration::ZERO }
    }

    /// How many of these transactions fit. The first one always does.
    pub(crate) fn fitting(&mut self, transactions: &[Vec<u8>], now: Duration) -> usize {
        if now > self.measured_at + LIFETIME {
            *self = Window::new(self.queue_time);
        }

        let mut bytes: usize = 0;
        for (count, transaction) in transactions.iter().enumerate() {
            bytes += transaction.len();
            if bytes > self.bytes && count > 0 {
                return count;
            }
        }
        transactions.len()
    }

    /// Adapt to a delivery that has just ended. Only a full window shows that a larger one would work.
    pub(crate) fn note_delivery(&mut self, sent_at: Duration, now: Duration, was_full: bool) {
        let delay = now.saturating_sub(sent_at);
        self.fastest = self.fastest.min(delay);
        self.measured_at = now;

        let max_factor = if was_full { 4.0 } else { 1.0 };
        let factor = self.queue_time.div_duration_f64(delay - self.fastest).clamp(0.25, max_factor);
        self.bytes = ((self.bytes as f64 * factor) as usize).clamp(MIN_BYTES, MAX_BYTES);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The number of transactions of 500 bytes in each of ten deliveries.
    fn deliveries(bytes_per_ms: u64, round_trip_ms: u64) -> Vec<usize> {
        let lane = vec![vec![0; 500]; 8000];
        let mut window = Window::new(Duration::from_secs(1));
        let mut now = Duration::ZERO;
        let mut counts = Vec::new();
        for _ in 0..10 {
            let sent_at = now;
            let count = window.fitting(&lane, now);
            now += Duration::from_millis(round_trip_ms + count as u64 * 500 / bytes_per_ms);
            window.note_delivery(sent_at, now, count < lane.len());
            counts.push(count);
        }
        counts
    }

    #[test]
    fn it_opens_on_a_fast_line_however_far_and_stays_small_on_a_slow_one() {
        assert_eq!(deliveries(100_000, 1)[5], 8000);
        assert_eq!(deliveries(100_000, 2000)[5], 8000);
        assert!(deliveries(50, 40)[2..].iter().all(|count| (100..150).contains(count)));
    }
}
