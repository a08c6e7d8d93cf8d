//! Errors of `fsync` that each open descriptor gets once.

use rustix::io::Errno;
use std::sync::atomic::{AtomicU64, Ordering};

/// Counts the errors of `fsync` on a file, and keeps the last one. The kernel reports an error on each descriptor that was open
/// when it occurred. With passthrough, our descriptor is opened later than the program's: at its first `fsync`.
#[derive(Debug, Default)]
pub(crate) struct SyncErrors(pub(crate) AtomicU64);

impl SyncErrors {
    /// The result for a handle that has `seen` earlier errors, and whose own descriptor returned `done`.
    pub(crate) fn report(&self, seen: &AtomicU64, done: Result<(), Errno>) -> Result<(), Errno> {
        const COUNT: u32 = 32;
        let (before, mut now) = (seen.load(Ordering::Acquire), self.0.load(Ordering::Acquire));
        match done {
            Ok(()) if before == now => return Ok(()),
            Err(errno) if before == now => {
                now = (((now >> COUNT) + 1) << COUNT) | u64::from(errno.raw_os_error().unsigned_abs());
                self.0.store(now, Ordering::Release);
            }
            // Another handle got this error first.
            _ => {}
        }
        seen.store(now, Ordering::Release);
        Err(Errno::from_raw_os_error(now as u32 as i32))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_error_is_returned_once_on_each_open_handle() {
        let errors = SyncErrors::default();
        let open = || AtomicU64::new(errors.0.load(Ordering::Acquire));
        let (first, second, third) = (open(), open(), open());
        assert_eq!(errors.report(&first, Ok(())), Ok(()));
        assert_eq!(errors.report(&first, Err(Errno::IO)), Err(Errno::IO));
        let later = open();
        // One descriptor was opened after the error, the other before.
        assert_eq!(errors.report(&second, Ok(())), Err(Errno::IO));
        assert_eq!(errors.report(&third, Err(Errno::IO)), Err(Errno::IO));
        for handle in [&first, &second, &third, &later] {
            assert_eq!(errors.report(handle, Ok(())), Ok(()));
        }
        assert_eq!(errors.report(&later, Err(Errno::NOSPC)), Err(Errno::NOSPC));
        assert_eq!(errors.report(&first, Ok(())), Err(Errno::NOSPC));
        assert_eq!(errors.report(&first, Ok(())), Ok(()));
    }
}
