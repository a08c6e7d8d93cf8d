//! Serves the files of the web interface, and the archives that it downloads.

pub(crate) mod archive;
pub mod assets;
