//! Archives of every kind: what they show, what can be read, and what they contain after a change.

#![allow(clippy::unwrap_used, reason = "a test that panics has failed, which is what it is for")]

#[macro_use]
#[path = "../../../../tests/it/skip.rs"]
mod skip;

mod allocator;
mod archive;
mod charset;
mod corpora;
mod disk;
mod handmade;
mod hostile_archives;
mod members;
mod members_of_others;
#[path = "../../../../tests/it/seed.rs"]
mod seed;
mod shown;
#[path = "../../../../tests/it/sweep.rs"]
mod sweep;
mod wait;
