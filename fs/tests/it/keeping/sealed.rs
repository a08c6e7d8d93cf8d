//! Random operations in an encrypted bucket without repair copies.

mod driver {
    pub(crate) use crate::driver::{Done, Lost};
    pub(crate) type Driver = crate::driver::Driven<{ crate::driver::SEALED }, true, true>;
}

#[expect(clippy::duplicate_mod, reason = "the same tests of another kind")]
#[path = "../random_operations.rs"]
mod random_operations;
