//! The part of the program's `tests/released_api.rs` about this package, on which the program does not depend directly.

#![expect(unused_imports, reason = "the items are only named")]
#![allow(clippy::all, reason = "the lines are generated")]

include!("../../tests/data/released/078c19e-zip.inc");
include!("../../tests/data/released/e8cf72c-zip.inc");
include!("../../tests/data/released/338ce39-zip.inc");
