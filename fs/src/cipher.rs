//! The format of encrypted buckets: keys, records, names and commitments. docs/FORMAT.md section 9 describes every byte.

mod content;
mod correct;
mod keys;
mod name;
mod paths;
mod record;

pub(crate) use content::Opening;
pub(crate) use correct::corrected;
pub(crate) use name::looks_stored;
pub(crate) use record::{Record, Sealer, id_of, is_hole, text};

pub use keys::{BucketKeys, KEY_FILE_MAGIC, commitment};
pub(crate) use name::Label;
pub use name::{SealedName, is_carrier};
pub(crate) use record::{FileId, Opener, stored_size};
pub use record::{NotOpened, RECORD_BYTES, TEXT_BYTES, opened_size};

/// The name of the bucket's key file, which lies among its files and is shown to nobody in the mount.
pub const KEY_FILE: &str = "wizefs.key";

#[cfg(test)]
mod tests;
