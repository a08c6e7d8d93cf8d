//! The crashes and random operations of an encrypted bucket with versions.

mod driver {
    pub(crate) use crate::driver::{Done, Lost, me};
    pub(crate) use crate::sealed::driver::tamper;
    pub(crate) type Driver = crate::driver::Driven<{ crate::driver::SEALED }, true>;
}

#[expect(clippy::duplicate_mod, reason = "the same tests with versions")]
#[path = "../crash.rs"]
mod crash;
#[expect(clippy::duplicate_mod, reason = "the same tests with versions")]
#[path = "../random_operations.rs"]
mod random_operations;
