//! The names under which the interface shows buckets. That of the bucket itself has only a few Latin characters.

use crate::Ui;
use std::collections::BTreeMap;
use std::path::PathBuf;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_datadir::config;

/// The longest label, in bytes. It is that of the name of a folder.
const MAX_BYTES: usize = 255;

impl Ui {
    fn label_file(&self, name: &BucketName) -> PathBuf {
        self.root.buckets().join(name.as_str()).join("label")
    }

    /// The labels of those of these buckets that have one.
    pub fn labels<'a>(&self, names: impl Iterator<Item = &'a BucketName>) -> BTreeMap<BucketName, String> {
        let read = |name| std::fs::read_to_string(self.label_file(name)).ok();
        let labelled = names.filter_map(|name| Some((name.clone(), read(name)?.lines().next()?.to_owned())));
        labelled.filter(|(_, label)| !label.is_empty()).collect()
    }

    /// Give a bucket a label on this machine. An empty one takes it away.
    pub fn set_label(&self, name: &BucketName, label: &str) -> Result<()> {
        if label.len() > MAX_BYTES || label.contains(char::is_control) {
            return Err(
                Error::new(Kind::Usage, format!("a label is one line of at most {MAX_BYTES} bytes")).without_hint()
            );
        }
        self.buckets.bucket_status(name)?;
        config::save(&self.label_file(name), format!("{}\n", label.trim()).as_bytes(), 0o600)
    }
}
