//! The names under which the interface shows buckets. That of the bucket itself has only a few Latin characters.

use super::Ui;
use crate::config;
use crate::error::{Error, Kind, Result};
use crate::name::BucketName;
use std::collections::BTreeMap;
use std::path::PathBuf;

/// The longest label, in bytes. It is that of the name of a folder.
const MAX_BYTES: usize = 255;

impl Ui<'_> {
    fn label_file(&self, name: &BucketName) -> PathBuf {
        self.node.root().buckets().join(name.as_str()).join("label")
    }

    /// The labels of those of these buckets that have one.
    pub(crate) fn labels<'a>(&self, names: impl Iterator<Item = &'a BucketName>) -> BTreeMap<BucketName, String> {
        let read = |name| std::fs::read_to_string(self.label_file(name)).ok();
        let labelled = names.filter_map(|name| Some((name.clone(), read(name)?.lines().next()?.to_owned())));
        labelled.filter(|(_, label)| !label.is_empty()).collect()
    }

    /// Give a bucket a label on this machine. An empty one takes it away.
    pub(super) fn set_label(&self, name: &BucketName, label: &str) -> Result<()> {
        if label.len() > MAX_BYTES || label.contains(char::is_control) {
            return Err(
                Error::new(Kind::Usage, format!("a label is one line of at most {MAX_BYTES} bytes")).without_hint()
            );
        }
        self.node.bucket_status(name)?;
        config::save(&self.label_file(name), format!("{}\n", label.trim()).as_bytes(), 0o600)
    }
}
