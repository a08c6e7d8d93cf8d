//! Checks of the source tree and the manual. They only read text, so they run before anything else is compiled.

#![cfg(test)]
#![allow(clippy::unwrap_used, reason = "a test that panics has failed, which is what it is for")]

mod manual;
mod module_order;
mod owners;
mod release;
mod sources;
mod structure;
mod test_rules;
