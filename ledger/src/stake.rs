//! Blocks on which machines vote by stake: who votes, what they sign, and what they must agree to. FORMAT.md section 15 has the bytes.
//!
//! Nothing here depends on the engine that collects the votes, so a verifier needs only this crate.

pub use crate::chain::certified::FinalBlock;
pub use crate::chain::stake::OpenRequest;
pub use crate::stake_key::{Certified, StakeKey};
pub use crate::state::stake::Stake;
pub use crate::transaction::action::{Action, Agreement, DoubleSignature, Request, StakeOp};
pub use crate::voters::{Certificate, Voter, Voters};
pub use crate::voting::*;
