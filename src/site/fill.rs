//! The bucket of a site while it is filled: what is in it, and how it becomes what it should be.

use super::sums::folders_above;
use crate::client::Client;
use axum::http::Method;
use rustix::fs::{FlockOperation, flock};
use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::Read;
use std::path::Path;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_api::url::{segment, segments};
use wizefs_api::{Changed, Entries, EntryState, Site, SiteChange, SiteChanged, Sites, Stored, Synced};
use wizefs_sites::is_public;

/// What is in a bucket or a folder of it.
#[derive(Debug, Default)]
pub(crate) struct Listing {
    /// Files and everything else that is not a folder, with the SHA-256 of regular files.
    pub(crate) files: BTreeMap<Vec<u8>, Option<String>>,
    /// Folders.
    pub(crate) folders: BTreeSet<Vec<u8>>,
    /// The files and folders that not everybody may use, and all that is in such folders.
    pub(crate) private: BTreeSet<Vec<u8>>,
}

impl Listing {
    /// Everything below a path of a bucket. The paths begin at the root of the bucket.
    ///
    /// # Errors
    /// As `Files::list`.
    pub(crate) fn read(client: &Client, name: &BucketName, below: &[u8]) -> Result<Listing> {
        let (mut found, mut left) = (Listing::default(), vec![below.to_vec()]);
        while let Some(folder) = left.pop() {
            let uri = format!("/v1/buckets/{}/entries/{}", segment(name.as_str().as_bytes()), segments(&folder));
            for entry in client.get::<Entries>(&uri)?.entries {
                let path = entry.path.bytes();
                if found.private.contains(&folder) || !is_public(entry.mode, entry.kind == "directory") {
                    found.private.insert(path.clone());
                }
                if entry.kind == "directory" {
                    found.folders.insert(path.clone());
                    left.push(path);
                } else {
                    // The hash is that of the ledger, which a file that has changed no longer has.
                    let differs = matches!(entry.state, Some(EntryState::Damaged | EntryState::Foreign));
                    found.files.insert(path, entry.sha256.filter(|_| entry.kind == "file" && !differs));
                }
            }
        }
        Ok(found)
    }
}

/// The site of this name, if there is one.
///
/// # Errors
/// The node does not answer.
pub(crate) fn known(client: &Client, name: &BucketName) -> Result<Option<Site>> {
    let all: Sites = client.get("/v1/sites")?;
    Ok(all.sites.into_iter().find(|site| site.name == *name))
}

/// Change what the node notes about a site.
///
/// # Errors
/// As `Sites::change_site`.
pub(crate) fn change(client: &Client, name: &BucketName, change: &SiteChange) -> Result<Site> {
    let uri = format!("/v1/buckets/{}/site", segment(name.as_str().as_bytes()));
    Ok(client.call::<SiteChanged>(Method::PUT, &uri, Some(change))?.site)
}

/// A bucket that this command fills.
pub(crate) struct Filling<'a> {
    client: &'a Client,
    uri: String,
    name: BucketName,
    there: Listing,
    /// How many files were stored.
    pub(crate) stored: u64,
    /// How many files were removed.
    pub(crate) removed: u64,
    /// Held as long as this command fills the bucket.
    _only: File,
}

impl<'a> Filling<'a> {
    /// Begin to fill the bucket, which is created if it is missing.
    ///
    /// # Errors
    /// As `Sites::change_site`; [`Kind::Busy`] if another command fills it.
    pub(crate) fn begin(client: &'a Client, root: &Path, name: &BucketName, from: Option<&str>) -> Result<Filling<'a>> {
        change(client, name, &SiteChange { fill: true, from: from.map(str::to_owned), ..SiteChange::default() })?;
        let folder = root.join("buckets").join(name.as_str());
        let only =
            File::open(&folder).map_err(|e| Error::io(Kind::Root, format!("cannot open {}", folder.display()), &e))?;
        if flock(&only, FlockOperation::NonBlockingLockExclusive).is_err() {
            let text = format!("another command is just filling the site {name}");
            return Err(Error::new(Kind::Busy, text).hint("try again when it has ended"));
        }
        let uri = format!("/v1/buckets/{}", segment(name.as_str().as_bytes()));
        let there = Listing::read(client, name, b"")?;
        Ok(Filling { client, uri, name: name.clone(), there, stored: 0, removed: 0, _only: only })
    }

    /// Whether the bucket has a file with this content at the path.
    pub(crate) fn has(&self, path: &[u8], sha256: &str) -> bool {
        self.there.files.get(path).is_some_and(|there| there.as_deref() == Some(sha256))
    }

    /// Store a file. The change is final after [`Filling::sync`].
    ///
    /// # Errors
    /// As `Files::put`.
    pub(crate) fn store(&mut self, path: &[u8], content: impl Read + Send + 'static) -> Result<Stored> {
        self.make_way(path)?;
        let uri = format!("{}/files/{}?pending=true&mode=420", self.uri, segments(path));
        let stored: Stored = self.client.upload(&uri, content, |_| ())?;
        self.there.files.insert(path.to_vec(), Some(stored.sha256.clone()));
        self.there.folders.extend(folders_above(path).map(<[u8]>::to_vec));
        self.stored += 1;
        Ok(stored)
    }

    /// Remove a file where a folder is wanted, and a folder where a file is wanted.
    fn make_way(&mut self, path: &[u8]) -> Result<()> {
        let in_the_way = folders_above(path).find(|folder| self.there.files.contains_key(*folder)).map(<[u8]>::to_vec);
        if let Some(file) = in_the_way {
            self.remove(&file)?;
        }
        if self.there.folders.contains(path) {
            let below = [path, b"/"].concat();
            self.keep_only(&|other| !other.starts_with(&below))?;
        }
        Ok(())
    }

    /// Remove all other files, and the folders that are then empty.
    ///
    /// # Errors
    /// As `Files::remove`.
    pub(crate) fn keep_only(&mut self, keep: &dyn Fn(&[u8]) -> bool) -> Result<()> {
        let gone: Vec<Vec<u8>> = self.there.files.keys().filter(|path| !keep(path)).cloned().collect();
        for path in &gone {
            self.remove(path)?;
        }
        let used: BTreeSet<&[u8]> = self.there.files.keys().flat_map(|path| folders_above(path)).collect();
        let empty: Vec<Vec<u8>> =
            self.there.folders.iter().filter(|folder| !used.contains(folder.as_slice())).cloned().collect();
        // The deepest first.
        for folder in empty.iter().rev() {
            self.remove_path(folder)?;
            self.there.folders.remove(folder);
        }
        Ok(())
    }

    fn remove(&mut self, path: &[u8]) -> Result<()> {
        self.remove_path(path)?;
        self.there.files.remove(path);
        self.removed += 1;
        Ok(())
    }

    fn remove_path(&self, path: &[u8]) -> Result<()> {
        let uri = format!("{}/files/{}?pending=true", self.uri, segments(path));
        match self.client.call::<Changed>(Method::DELETE, &uri, None::<&()>) {
            Err(error) if error.kind != Kind::FileMissing => Err(error),
            _ => Ok(()),
        }
    }

    /// Make everything final that was stored and removed.
    ///
    /// # Errors
    /// As `Files::sync`.
    pub(crate) fn sync(&self) -> Result<()> {
        self.client.call::<Synced>(Method::POST, &format!("{}/sync", self.uri), None::<&()>).map(drop)
    }

    /// The bucket.
    pub(crate) fn name(&self) -> &BucketName {
        &self.name
    }
}
