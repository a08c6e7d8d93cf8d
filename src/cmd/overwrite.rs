//! Lets the node keep the local files that `--force` replaces, because they may be in an adopted folder.

use crate::client::Client;
use axum::http::Method;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use wizefs_api::error::Result;
use wizefs_api::{KeepReply, KeepRequest, WirePath, path_of};

/// Even with the longest paths, this many fit into one request.
const PATHS_AT_ONCE: usize = 100;

/// Call this before these files are replaced. It warns of each one whose bytes get no version.
pub(super) fn keep_first(client: &Client, files: &[PathBuf]) -> Result<()> {
    for some in files.chunks(PATHS_AT_ONCE) {
        let request = KeepRequest { paths: some.iter().filter_map(|file| real_path(file)).collect() };
        client.call::<KeepReply>(Method::POST, "/v1/keep", Some(&request))?;
    }
    Ok(())
}

/// `None` if its folder cannot be reached. Then nothing in it can be replaced either.
fn real_path(file: &Path) -> Option<WirePath> {
    let file = std::path::absolute(file).ok()?;
    let real = file.parent()?.canonicalize().ok()?.join(file.file_name()?);
    Some(path_of(real.as_os_str().as_bytes()))
}
