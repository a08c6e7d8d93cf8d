//! Reads any part of a zip archive, and changes archives without ever leaving them torn.
//!
//! [`reader`] shows an archive without changing it, whatever program wrote it: its members as a tree, with safe names, and their
//! content from any position. [`archive`] changes an archive: a list of edits becomes visible in one step, even if the power
//! fails. This package only knows files. `wizefs-fs` makes buckets from both.
//!
//! Read in this order: [`path`] and [`kind`] (the names and types of members), [`error`], [`reader`], [`archive`].

#![warn(missing_docs)]

pub mod archive;
pub mod error;
pub mod kind;
pub mod path;
pub mod reader;

pub use archive::Archive;
pub use error::{ZipError, ZipResult};
pub use kind::Kind;
pub use path::BucketPath;
pub use reader::Reader;
