//! The files of `messages` and `boxes` by their paths as text. Everything that is read is compared with the ledger.

use crate::Mail;
use crate::format::letter::NOTE_BYTES;
use std::io::Read;
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{BucketName, bucket_path};
use wizefs_fs::listing::Part;
use wizefs_fs::{FoundKind, Verified};
use wizefs_storage::access::Caller;
use wizefs_storage::chain::consensus::SHORT_PATIENCE;
use wizefs_storage::files::PutOptions;
use wizefs_storage::files::conditions::Conditions;

/// Only the owner reads mail.
const MODE: Option<u32> = Some(0o600);

/// A bucket.
pub(super) struct Store<'a> {
    pub(super) mail: &'a Mail,
    pub(super) bucket: BucketName,
}

/// An entry of a folder.
pub(super) struct Item {
    pub(super) name: String,
    pub(super) size: u64,
    pub(super) is_folder: bool,
}

/// `None` in place of the failure that a file is missing.
fn if_there<T>(result: Result<T>) -> Result<Option<T>> {
    match result {
        Err(error) if error.kind == Kind::FileMissing => Ok(None),
        result => result.map(Some),
    }
}

/// A time for the name of a file. Such names sort by time.
pub(super) fn time_name(time: jiff::Timestamp) -> String {
    time.strftime("%Y%m%dT%H%M%S%.6fZ").to_string()
}

impl<'a> Store<'a> {
    /// The entries of a folder whose names contain `part`, sorted. A missing folder has none.
    pub(super) fn list(&self, folder: &str, part: &str) -> Result<Vec<Item>> {
        self.list_if(folder, &|name| name.contains(part))
    }

    /// The same for the entries whose names are wanted.
    pub(super) fn list_if(&self, folder: &str, is_wanted: &dyn Fn(&str) -> bool) -> Result<Vec<Item>> {
        let wanted = Part { wants: &|name| name.to_str().is_some_and(is_wanted), ..Part::ALL };
        let listed = self.mail.buckets.bucket(&self.bucket)?.fs()?.list_part(&bucket_path(folder.as_bytes())?, &wanted);
        let (found, _) = if_there(listed.map_err(Error::from))?.unwrap_or_default();
        let items = found.iter().filter_map(|found| {
            let name = found.path.split_last()?.1.to_str()?.to_owned();
            Some(Item { name, size: found.size, is_folder: found.kind == FoundKind::Directory })
        });
        let mut items: Vec<Item> = items.collect();
        items.sort_by(|one, other| one.name.cmp(&other.name));
        Ok(items)
    }

    fn kind(&self, path: &str) -> Result<Option<FoundKind>> {
        self.mail.files.kind_at(&self.bucket, &bucket_path(path.as_bytes())?)
    }

    pub(super) fn has(&self, path: &str) -> Result<bool> {
        Ok(self.kind(path)?.is_some())
    }

    pub(super) fn open(&self, path: &str) -> Result<Option<Verified>> {
        let path = bucket_path(path.as_bytes())?;
        let recorded = self.mail.files.recorded(&self.bucket, &path);
        let opened = recorded.and_then(|recorded| self.mail.files.open_recorded(&self.bucket, &path, recorded, false));
        if_there(opened.map(|(_, content)| content))
    }

    /// The text of a small file.
    pub(super) fn read(&self, path: &str) -> Result<Option<String>> {
        let Some(content) = self.open(path)? else { return Ok(None) };
        let mut text = String::new();
        let read = content.reader().take(NOTE_BYTES as u64).read_to_string(&mut text);
        read.map_err(|e| Error::io(Kind::Damaged, format!("cannot read {}/{path}", self.bucket), &e))?;
        Ok(Some(text))
    }

    /// Store a text. It is durable when this returns, and so is every earlier change.
    pub(super) fn write(&self, path: &str, text: &str) -> Result<()> {
        self.put_pending(path, &mut text.as_bytes())?;
        self.commit()
    }

    pub(super) fn put_pending(&self, path: &str, content: &mut dyn Read) -> Result<()> {
        let path = bucket_path(path.as_bytes())?;
        let options = PutOptions { mode: MODE, mtime_ns: None, stays_pending: true };
        self.mail.files.put(Caller::node(), &Conditions::default(), &self.bucket, &path, options, content).map(drop)
    }

    /// Make the changes durable. Mail does not wait long for the other machines of a chain.
    pub(super) fn commit(&self) -> Result<()> {
        self.mail.chain.seal_or_keep_within(SHORT_PATIENCE)
    }

    /// Remove a file, or a folder with everything in it, if it is there. The change stays pending.
    pub(super) fn remove(&self, path: &str) -> Result<()> {
        if self.kind(path)? == Some(FoundKind::Directory) {
            self.list(path, "")?.iter().try_for_each(|item| self.remove(&format!("{path}/{}", item.name)))?;
        }
        if_there(self.mail.files.remove_pending(
            Caller::node(),
            &Conditions::default(),
            &self.bucket,
            &bucket_path(path.as_bytes())?,
        ))
        .map(drop)
    }

    pub(super) fn rename(&self, from: &str, to: &str) -> Result<()> {
        self.mail.files.rename(
            Caller::node(),
            &self.bucket,
            &bucket_path(from.as_bytes())?,
            &bucket_path(to.as_bytes())?,
        )
    }

    /// A path as clients get it.
    pub(super) fn at(&self, path: String) -> api::FileAt {
        api::FileAt { bucket: self.bucket.clone(), path, range: None }
    }
}
