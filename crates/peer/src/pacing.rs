//! Keeps files from filling the buffer of a slow line, in which votes and blocks would wait behind them.
//!
//! TCP sends until a buffer overflows. So the sender measures how long its bytes take to be acknowledged, and keeps only so many on
//! their way that this time stays near the shortest one. LEDBAT (RFC 6817) has the same idea.

use std::io;
use std::os::fd::AsRawFd;
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::{Duration, Instant};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;
use tokio::time::{Sleep, sleep};

/// How long bytes may wait in buffers. On a far line they may wait for half a round trip, so that the window grows fast enough.
const QUEUE_DELAY: Duration = Duration::from_millis(100);
/// The smallest window, in bytes.
const MIN_WINDOW: u64 = 32 << 10;
/// After this time without a write, the line is measured again, because the route may have changed.
const IDLE: Duration = Duration::from_secs(5);

/// The bytes whose acknowledgement is being timed.
#[derive(Debug)]
struct Probe {
    /// Number of bytes that were written before them.
    position: u64,
    written_at: Instant,
    /// The longest time after which they were seen to be unacknowledged.
    delay: Duration,
    /// Whether the window made the sender wait since they were written.
    was_full: bool,
}

/// Limits the number of bytes that are written, but not acknowledged.
#[derive(Debug)]
struct Window {
    size: u64,
    written: u64,
    last_write: Option<Instant>,
    /// The shortest time until an acknowledgement.
    round_trip: Option<Duration>,
    probe: Option<Probe>,
}

impl Window {
    fn new() -> Window {
        Window { size: MIN_WINDOW, written: 0, last_write: None, round_trip: None, probe: None }
    }

    /// Get the number of bytes that may be written now.
    fn room(&mut self, unacknowledged: u64, now: Instant) -> u64 {
        if unacknowledged == 0 && self.last_write.is_some_and(|last| now - last > IDLE) {
            *self = Window::new();
        }
        let acknowledged = self.written.saturating_sub(unacknowledged);
        if let Some(probe) = self.probe.take_if(|probe| acknowledged > probe.position) {
            self.adjust(&probe, now);
        }
        let room = self.size.saturating_sub(unacknowledged);
        if let Some(probe) = &mut self.probe {
            probe.delay = now - probe.written_at;
            probe.was_full |= room == 0;
        }
        room
    }

    /// Scale the window, so that the delay becomes the allowed one.
    fn adjust(&mut self, probe: &Probe, now: Instant) {
        let round_trip = self.round_trip.unwrap_or(Duration::MAX).min(now - probe.written_at);
        self.round_trip = Some(round_trip);
        let allowed = round_trip + QUEUE_DELAY.max(round_trip / 2);
        // A window that was not used says nothing about a larger one.
        let most = if probe.was_full { 2.0 } else { 1.0 };
        let factor = allowed.div_duration_f64(probe.delay).clamp(0.5, most);
        self.size = ((self.size as f64 * factor) as u64).max(MIN_WINDOW);
    }

    fn wrote(&mut self, bytes: u64, now: Instant) {
        let position = self.written;
        self.probe.get_or_insert(Probe { position, written_at: now, delay: Duration::ZERO, was_full: false });
        self.written += bytes;
        self.last_write = Some(now);
    }

    /// How long to wait while there is no room. The kernel does not report acknowledgements.
    fn pause(&self) -> Duration {
        (self.round_trip.unwrap_or_default() / 16).clamp(Duration::from_millis(1), Duration::from_millis(20))
    }
}

/// A TCP connection whose writes can be limited by a `Window`.
pub struct Paced {
    stream: TcpStream,
    window: Option<Window>,
    pause: Option<Pin<Box<Sleep>>>,
}

impl Paced {
    /// Wrap a connection, without a limit.
    pub fn new(stream: TcpStream) -> Paced {
        Paced { stream, window: None, pause: None }
    }

    pub fn start_pacing(&mut self) {
        self.window = Some(Window::new());
    }
}

/// Get the number of written bytes that the other side has not acknowledged. 0 if the kernel does not say.
fn unacknowledged(stream: &TcpStream) -> u64 {
    let mut bytes: libc::c_int = 0;
    // SAFETY: the descriptor is open, and this request writes one `int`.
    unsafe { libc::ioctl(stream.as_raw_fd(), libc::TIOCOUTQ, &raw mut bytes) };
    bytes.try_into().unwrap_or_default()
}

impl AsyncRead for Paced {
    fn poll_read(self: Pin<&mut Self>, context: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.get_mut().stream).poll_read(context, buffer)
    }
}

impl AsyncWrite for Paced {
    fn poll_write(self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        self.poll_write_vectored(context, &[io::IoSlice::new(bytes)])
    }

    fn poll_write_vectored(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        pieces: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let Paced { stream, window, pause } = self.get_mut();
        let Some(window) = window else { return Pin::new(stream).poll_write_vectored(context, pieces) };
        loop {
            let now = Instant::now();
            let mut room = window.room(unacknowledged(stream), now) as usize;
            if room > 0 {
                // Pieces are not cut, because they are records of TLS, which have at most 16 KiB.
                let fits = |piece: &&io::IoSlice<'_>| {
                    let has_room = room > 0;
                    room = room.saturating_sub(piece.len());
                    has_room
                };
                let count = pieces.iter().take_while(fits).count();
                let written = ready!(Pin::new(stream).poll_write_vectored(context, &pieces[..count]))?;
                window.wrote(written as u64, now);
                return Poll::Ready(Ok(written));
            }
            // A broken connection acknowledges nothing more. An empty write returns its error.
            rustix::net::send(&*stream, &[], rustix::net::SendFlags::NOSIGNAL).or_else(|error| match error {
                rustix::io::Errno::AGAIN => Ok(0),
                error => Err(error),
            })?;
            ready!(pause.get_or_insert_with(|| Box::pin(sleep(window.pause()))).as_mut().poll(context));
            *pause = None;
        }
    }

    fn is_write_vectored(&self) -> bool {
        true
    }

    fn poll_flush(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.get_mut().stream).poll_flush(context)
    }

    fn poll_shutdown(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.get_mut().stream).poll_shutdown(context)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::VecDeque;

    /// Send for a simulated minute over a line with an endless buffer. Returns, for the second half, the share of the line that was
    /// used, and the longest wait in its buffer in milliseconds.
    fn simulate(bytes_per_ms: u64, round_trip_ms: u64, senders: usize) -> (f64, u64) {
        let start = Instant::now();
        // Each sender has its window, and for each write its size and the time of its acknowledgement.
        let mut senders: Vec<(Window, VecDeque<(u64, u64)>)> =
            (0..senders).map(|_| (Window::new(), VecDeque::new())).collect();
        let mut queued = 0_u64;
        let mut sent = 0;
        let mut longest = 0;
        for ms in 0..60_000 {
            let now = start + Duration::from_millis(ms);
            for (window, writes) in &mut senders {
                writes.retain(|(_, acknowledged)| *acknowledged > ms);
                while window.room(writes.iter().map(|(bytes, _)| bytes).sum(), now) > 0 {
                    let bytes = (window.size / 16).max(16 << 10);
                    window.wrote(bytes, now);
                    queued += bytes;
                    writes.push_back((bytes, ms + queued / bytes_per_ms + round_trip_ms));
                }
            }
            if ms >= 30_000 {
                sent += queued.min(bytes_per_ms);
                longest = longest.max(queued / bytes_per_ms);
            }
            queued = queued.saturating_sub(bytes_per_ms);
        }
        (sent as f64 / (30_000 * bytes_per_ms) as f64, longest)
    }

    #[test]
    fn a_line_is_used_and_its_buffer_stays_nearly_empty() {
        for (mbit, round_trip_ms, senders, most_ms) in
            [(5, 20, 1, 250), (5, 20, 2, 350), (1000, 1, 1, 250), (100, 200, 2, 350), (5, 1000, 1, 1000)]
        {
            let (used, waited) = simulate(mbit * 125, round_trip_ms, senders);
            assert!(used > 0.9 && waited <= most_ms, "{mbit} Mbit/s, {round_trip_ms} ms: {used}, {waited} ms");
        }
    }
}
