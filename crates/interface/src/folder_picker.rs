//! The folders and archives of this machine, for a person who chooses one.

use crate::Ui;
use std::path::{Path, PathBuf};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::{self as api, Place, Places};

/// The most places of a folder.
const MOST: usize = 2000;

impl Ui {
    /// What is in a folder: its folders and zip archives, without hidden ones. Without a path, in the home folder of the user.
    ///
    /// # Errors
    /// [`Kind::FileMissing`] if the folder cannot be read.
    pub fn places(&self, path: &str) -> Result<Places> {
        let home = || std::env::var_os("HOME").map(PathBuf::from).filter(|home| home.is_dir());
        let path = if path.is_empty() { home().unwrap_or_else(|| PathBuf::from("/")) } else { PathBuf::from(path) };
        if !path.is_absolute() {
            return Err(Error::new(Kind::Usage, "the path of a folder must be absolute"));
        }
        let used: Vec<PathBuf> = self.catalog.backings().into_iter().map(|(_, backing)| backing).collect();
        let failed = |e: std::io::Error| Error::io(Kind::FileMissing, format!("cannot read {}", path.display()), &e);
        let mut places = Vec::new();
        for entry in std::fs::read_dir(&path).map_err(failed)?.flatten() {
            // Paths that are not text cannot be adopted.
            let Some(name) = entry.file_name().to_str().map(str::to_owned) else { continue };
            let (found, place) = (entry.path(), std::fs::metadata(entry.path()));
            let is_folder = place.as_ref().is_ok_and(|place| place.is_dir());
            let archive = place.is_ok_and(|place| place.is_file()) && name.to_lowercase().ends_with(".zip");
            let is_wanted = !name.starts_with('.') && (is_folder || archive) && !self.root.path().starts_with(&found);
            if is_wanted && places.len() < MOST {
                places.push(Place { used: used.contains(&found), path: found, name, archive });
            }
        }
        places.sort_by_key(|place| (place.archive, place.name.to_lowercase()));
        let is_usable = !used.contains(&path) && path.parent().is_some() && !self.root.path().starts_with(&path);
        let parent = path.parent().map(Path::to_owned);
        Ok(Places { v: api::V, parent, usable: is_usable, places, path })
    }
}
