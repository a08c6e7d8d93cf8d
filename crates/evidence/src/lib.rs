//! The formats of proofs, time stamps and packages, and their checkers. They need no node.

pub mod package;
pub mod proof_check;
pub mod time_stamp;
