//! Types for choosing a folder of this machine.

use serde::{Deserialize, Serialize};
use std::path::PathBuf;

/// The folders and zip archives in a folder of this machine.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Places {
    /// [`super::V`].
    pub v: u32,
    /// The folder.
    #[schema(value_type = String)]
    pub path: PathBuf,
    /// The folder above.
    #[schema(value_type = Option<String>)]
    pub parent: Option<PathBuf>,
    /// Whether this folder can become a bucket.
    pub usable: bool,
    /// What is in it.
    pub places: Vec<Place>,
}

/// A folder or a zip archive.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Place {
    /// Its name.
    pub name: String,
    /// Its path.
    #[schema(value_type = String)]
    pub path: PathBuf,
    /// Whether it is a zip archive.
    pub archive: bool,
    /// Whether it is a bucket already.
    pub used: bool,
}
