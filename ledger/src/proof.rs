//! Offline proofs, and the files that carry them.

pub(crate) mod anchor;
pub(crate) mod coins;
mod file;
mod policy;
mod state;
mod time;
mod token;
mod witness;

pub use crate::merkle::{ConsistencyProof, InclusionProof};
pub use file::{ConsistencyFile, Logged, ProofError, ProofFile};
pub use policy::{BadPolicy, Policy, Trust};
pub(crate) use state::RowProof;
pub use state::{Standing, StateProof};
pub use time::TimeLine;
pub use token::TokenProof;
pub use witness::{Cosignature, Cosigner};
