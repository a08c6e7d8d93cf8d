//! Writable archives. Everything that is true for a directory is also true for them, except for hard links.

use crate::driver as any;

/// The same tests with an archive for a backing.
mod driver {
    pub(crate) use super::any::{Done, Lost, me, tamper};
    pub(crate) type Driver = super::any::Driven<{ super::any::LZ }>;
}
mod others;
mod own;
mod power;
mod updates;
mod versions;

#[expect(clippy::duplicate_mod, reason = "the same tests of another kind")]
#[path = "crash.rs"]
mod crash;
#[expect(clippy::duplicate_mod, reason = "the same tests of another kind")]
#[path = "durability.rs"]
mod durability;
#[expect(clippy::duplicate_mod, reason = "the same tests of another kind")]
#[path = "operations.rs"]
mod operations;
#[expect(clippy::duplicate_mod, reason = "the same tests of another kind")]
#[path = "random_operations.rs"]
mod random_operations;
