//! The crashes and random operations of a folder with versions.

mod driver {
    pub(crate) use crate::driver::{Done, Lost, me, tamper};
    pub(crate) type Driver = crate::driver::Driven<{ crate::driver::LOOPBACK }, true>;
}
mod outside;
mod saves;

#[expect(clippy::duplicate_mod, reason = "the same tests with versions")]
#[path = "crash.rs"]
mod crash;
#[expect(clippy::duplicate_mod, reason = "the same tests with versions")]
#[path = "random_operations.rs"]
mod random_operations;
