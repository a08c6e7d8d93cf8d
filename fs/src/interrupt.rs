//! Lets a background check end in the middle of a large file.

use std::cell::RefCell;

type Condition = Box<dyn Fn() -> bool>;

thread_local! {
    static MUST_STOP: RefCell<Option<Condition>> = const { RefCell::new(None) };
}

/// Do `work`, in which a check of a content fails with [`crate::FsError::Interrupted`] as soon as `must_stop` holds.
pub fn interruptible<T>(must_stop: impl Fn() -> bool + 'static, work: impl FnOnce() -> T) -> T {
    /// Restores the earlier condition even if the work panics.
    struct Restore(Option<Condition>);
    impl Drop for Restore {
        fn drop(&mut self) {
            MUST_STOP.set(self.0.take());
        }
    }

    let _restore = Restore(MUST_STOP.replace(Some(Box::new(must_stop))));
    work()
}

pub(crate) fn must_stop() -> bool {
    MUST_STOP.with_borrow(|condition| condition.as_ref().is_some_and(|must_stop| must_stop()))
}
