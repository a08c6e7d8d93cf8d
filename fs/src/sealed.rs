//! Encrypted buckets: a layer between the kernel and the loopback file system, which sees only what is stored. So intents, tables,
//! inner hashes, the ledger and temporary files hold nothing that is not encrypted.
//!
//! Recovery works as for every bucket. A record is exactly one page of the disk, so a crash leaves an old record or a new one,
//! never half of one. The mount opens a file only if the table vouches for it. `accept` and a rescue get the rest of a damaged
//! file through `damage`.

mod accept;
mod attributes;
mod bucket;
mod content;
mod copying;
mod damage;
mod detect;
mod disk;
mod fs;
mod kernel;
mod known;
mod open_files;
mod paths;
mod places;
mod set_aside;
mod source;
mod stored;
mod strays;
mod stream;

pub use bucket::{KEY_FILE, SealedBucket, has_stored_names, is_key_of};
pub use detect::{find_stored, is_record_of, is_stored, key_files_of, top_of};
pub use fs::SealedFs;
pub use stored::{is_all_recorded, open_stored, recorded_metadata};
