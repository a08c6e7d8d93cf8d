//! The signals that end a process, and their mask.

pub const ENDING: [i32; 4] = [libc::SIGINT, libc::SIGTERM, libc::SIGHUP, libc::SIGQUIT];

/// Let those signals through. A forked process inherits that they are blocked.
pub fn unblock() {
    change_mask(libc::SIG_UNBLOCK);
}

pub fn change_mask(how: i32) {
    // SAFETY: the set is initialised before its use. These calls fail only for invalid numbers.
    unsafe {
        let mut set: libc::sigset_t = std::mem::zeroed();
        libc::sigemptyset(&raw mut set);
        for number in ENDING {
            libc::sigaddset(&raw mut set, number);
        }
        libc::pthread_sigmask(how, &raw const set, std::ptr::null_mut());
    }
}
