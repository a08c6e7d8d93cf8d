//! Sites: buckets that browsers read under a host name of their own.
//!
//! `wizefs.conf` notes which buckets are sites. Programs outside the node fill them through the ordinary routes for files.

mod cache;
pub mod redirects;
mod upload;

pub use upload::sweep;

use cache::Known;
use redirects::Redirects;
use std::sync::Arc;
use wizefs_admin::lifecycle::Lifecycle;
use wizefs_admin::services::Admin;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_api::{self as api, Site, SiteChange, SiteNote};
use wizefs_datadir::root::Root;
use wizefs_storage::buckets::OpenBuckets;
use wizefs_storage::catalog::Catalog;
use wizefs_storage::catalog::conf::bucket_id;
use wizefs_storage::files::Files;
use wizefs_storage::folders::Folders;
use wizefs_storage::live_config::LiveConfig;
use wizefs_storage::services::Storage;

/// The buckets that are published as sites.
pub struct Sites {
    root: Root,
    live_config: Arc<LiveConfig>,
    catalog: Arc<Catalog>,
    buckets: Arc<OpenBuckets>,
    files: Arc<Files>,
    lifecycle: Arc<Lifecycle>,
    rules: Known<Arc<Redirects>>,
    encodings: Known<bool>,
}

impl Sites {
    pub fn new(storage: &Storage, folders: &Folders, admin: &Admin) -> Arc<Sites> {
        Arc::new(Sites {
            root: storage.root.clone(),
            live_config: Arc::clone(&storage.live_config),
            catalog: Arc::clone(&storage.catalog),
            buckets: Arc::clone(&storage.buckets),
            files: Arc::clone(&folders.files),
            lifecycle: Arc::clone(&admin.lifecycle),
            rules: Known::default(),
            encodings: Known::default(),
        })
    }

    /// The site of this name, if browsers may have it.
    pub fn served_site(&self, name: &BucketName) -> Option<SiteNote> {
        self.catalog.with_confs(|confs| confs.get(name)?.site.clone()).filter(|note| note.served)
    }

    /// The served copy of the site at this address.
    pub fn copy_of(&self, from: &str) -> Option<BucketName> {
        self.catalog.with_confs(|confs| {
            let is_it = |note: &SiteNote| note.served && note.from.as_deref() == Some(from);
            confs.iter().find(|(_, conf)| conf.site.as_ref().is_some_and(is_it)).map(|(name, _)| name.clone())
        })
    }

    /// All sites, also those that are not served now.
    pub fn sites(&self) -> api::Sites {
        let notes: Vec<_> = self.catalog.with_confs(|confs| {
            confs.iter().filter_map(|(name, conf)| Some((name.clone(), conf.site.clone()?))).collect()
        });
        let sites = notes.into_iter().map(|(name, note)| self.site(name, note)).collect();
        api::Sites { v: api::V, sites }
    }

    fn site(&self, name: BucketName, note: SiteNote) -> Site {
        let listeners = self.live_config.listeners();
        let scheme = if listeners.rest.is_some() && listeners.fingerprint.is_some() { "https" } else { "http" };
        let url = listeners
            .rest
            .or(listeners.sites)
            .map(|address| format!("{scheme}://{name}.localhost:{}/", address.port()));
        Site { name, url, note }
    }

    /// Make a bucket a site, or change what is noted about it.
    ///
    /// # Errors
    /// [`Kind::BucketName`] if the name cannot be a host name; [`Kind::BucketExists`] if the caller wants to fill a bucket that
    /// was made for something else; [`Kind::BucketUnknown`]; [`Kind::Unsupported`] if it is encrypted.
    pub fn change_site(&self, name: &BucketName, change: &SiteChange) -> Result<api::SiteChanged> {
        if !name.is_host_name() {
            let text = format!("{name} cannot be the name of a site, because it becomes a part of a host name");
            return Err(Error::new(Kind::BucketName, text).hint("use 1 to 63 of the characters a-z 0-9 -"));
        }
        if change.fill && !self.buckets.bucket_state(name).0 {
            let site = SiteNote { filled: true, from: change.from.clone(), ..SiteNote::default() };
            self.lifecycle.create(&api::Create { site: Some(site), ..api::Create::new(name.clone()) }, &mut |_| {
                std::ops::ControlFlow::Continue(())
            })?;
        }
        let note = self.catalog.update_conf(name, |conf| {
            let mut note = conf.site.take().unwrap_or_default();
            if change.fill {
                refuse_other(name, &note, change)?;
            }
            if self.catalog.is_encrypted(&bucket_id(conf)?)? {
                let text = format!("{name} is encrypted, and a site can be read by everybody who reaches it");
                return Err(Error::new(Kind::Unsupported, text).hint("publish a folder of it under another name"));
            }
            note.served |= change.serve;
            let replace = |old: &mut Option<String>, new: &Option<String>| *old = new.clone().or(old.take());
            replace(&mut note.from, &change.from);
            replace(&mut note.key, &change.key);
            replace(&mut note.around, &change.around);
            note.size = change.size.or(note.size);
            conf.site = Some(note.clone());
            Ok(note)
        })?;
        Ok(api::SiteChanged { v: api::V, site: self.site(name.clone(), note) })
    }

    /// Stop showing a site to browsers. Its bucket stays.
    ///
    /// # Errors
    /// [`Kind::BucketUnknown`] if there is no site of this name.
    pub fn end_site(&self, name: &BucketName) -> Result<api::SiteChanged> {
        let note = self.catalog.update_conf(name, |conf| {
            let Some(mut note) = conf.site.take() else {
                let error = Error::new(Kind::BucketUnknown, format!("{name} is not a site"));
                return Err(error.hint("wizefs publish shows how to make one: wizefs publish --help"));
            };
            note.served = false;
            // A bucket of the user is an ordinary one again.
            conf.site = note.filled.then(|| note.clone());
            Ok(note)
        })?;
        Ok(api::SiteChanged { v: api::V, site: self.site(name.clone(), note) })
    }
}

/// Whether everybody may read a file, or enter a folder, with these permission bits. A web server serves nothing else.
pub fn is_public(mode: u32, is_folder: bool) -> bool {
    let needed = if is_folder { 0o001 } else { 0o004 };
    mode & needed != 0
}

/// Refuse to fill a bucket of the user, and to mix a copy with a site that was published here.
fn refuse_other(name: &BucketName, note: &SiteNote, change: &SiteChange) -> Result<()> {
    let why = match (&note.from, &change.from) {
        _ if !note.filled => "was not made by wizefs publish or follow, so its files stay as they are".to_owned(),
        (Some(from), None) => format!("is a copy of {from}"),
        (None, Some(_)) => "is a site that was published here, and not a copy".to_owned(),
        _ => return Ok(()),
    };
    let error = Error::new(Kind::BucketExists, format!("the bucket {name} {why}"));
    Err(error.hint("choose another name for the site"))
}
