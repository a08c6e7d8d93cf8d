//! wizefs: folders whose history you can prove.
//!
//! This package is the command line. A command is a client of the node's routes: over the socket of the running node, or inside its own
//! process. ARCHITECTURE.md describes the other packages.

pub mod cli;
pub mod client;
pub mod cmd;
#[cfg(any(test, fuzzing))]
pub mod fuzzing;
pub mod passphrase;
mod site;
pub mod terminal;
