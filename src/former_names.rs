//! Paths and methods that released programs use, and that have moved since. `tests/released_api.rs` names all of them.

pub use crate::api::url;
pub use crate::cli::fstab;
pub use crate::config::autostart as login;
pub use crate::proof_check::slice;
pub use crate::root::socket;
pub use crate::server::{background, supervisor, tls};
pub use crate::terminal::{interrupt, stdin};

/// The first name of [`crate::proof_check`].
pub mod offline {
    use crate::api::Verified;
    use crate::error::Result;
    use crate::proof_check;
    pub use crate::proof_check::{check_consistency, check_state};
    use std::path::Path;
    use wizefs_ledger::Policy;

    /// As [`proof_check::Claim`], for a file that was not encrypted.
    #[doc(hidden)]
    pub struct Claim<'a> {
        pub file: &'a Path,
        pub proof: &'a str,
        pub state: Option<&'a str>,
        pub slice: Option<(&'a [u8], u64, u64)>,
        pub policy: &'a Policy,
    }

    /// As [`proof_check::check`].
    pub fn check(claim: &Claim<'_>) -> Result<Verified> {
        let Claim { file, proof, state, slice, policy } = *claim;
        proof_check::check(&proof_check::Claim { file, proof, state, slice, opening: None, policy })
    }
}
