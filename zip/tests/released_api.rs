//! The part of the program's `tests/released_api.rs` about this package, on which the program does not depend directly.

#![allow(unused_imports, clippy::all, reason = "the items are only named, and nothing is run")]

include!("../../tests/data/released/078c19e-zip.inc");
