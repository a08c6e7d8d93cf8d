//! What a copy asks other nodes for its versions: which ones they keep, and contents that have left the tree.

use super::Copies;
use super::Readers;
use super::download::{Download, Room, SMALL_BYTES};
use crate::api::VersionsMode;
use crate::error::{Error, Kind, Result};
use crate::name::BucketName;
use crate::node::cluster::Cluster;
use crate::peer::Wanted;
use crate::peer::copying::{Keeping, Source};
use std::io::{Cursor, Read, Seek};
use wizefs_fs::FsError;
use wizefs_ledger::{Bucket, TreePath};

/// Whether a request to another machine may succeed later.
pub(super) fn is_away(error: &Error) -> bool {
    matches!(error.kind, Kind::Unreachable | Kind::Stopping | Kind::Overloaded)
}

impl Copies<'_> {
    /// The position in the log from which this node may have the contents of a bucket.
    pub(super) fn reader_since(&self, id: &wizefs_ledger::BucketId) -> Result<u64> {
        Readers::of(self.node).since(id, Cluster::of(self.node).own_number().unwrap_or_default())
    }

    /// Ask the home of a bucket what it keeps, or another machine if the home is away. Under stake, nobody is asked,
    /// and a copy keeps all that it can get.
    pub(super) fn ask_for_keeping(&self, bucket: &Bucket) -> Result<Option<Keeping>> {
        let since = self.reader_since(&bucket.id)?;
        if self.node.ledger.has_strangers() {
            return Ok(Some(Keeping { mode: VersionsMode::On, complete_from: since }));
        }
        let runtime = Cluster::of(self.node).runtime()?;
        for node in self.sources(bucket)? {
            let is_home = node.wallet == bucket.record.owner;
            match runtime.block_on(Source { links: self.links(), node: node.number, bucket: &bucket.id }.keeping()) {
                Ok(keeping) if is_home || keeping.is_some() => {
                    return Ok(keeping.map(|it| Keeping { complete_from: it.complete_from.max(since), ..it }));
                }
                _ => {}
            }
        }
        Err(Error::new(Kind::Unreachable, "no machine says which versions it keeps"))
    }

    pub(in crate::node) fn is_home_reachable(&self, bucket: &Bucket) -> bool {
        Cluster::of(self.node).reachable_others().iter().any(|node| node.wallet == bucket.record.owner)
    }

    /// Fail if the home of a bucket cannot be asked now, although it may have been heard a moment ago.
    pub(in crate::node) fn expect_answer_of_home(&self, bucket: &Bucket) -> Result<()> {
        let cluster = Cluster::of(self.node);
        let Some(home) = cluster.others().into_iter().find(|node| node.wallet == bucket.record.owner) else {
            return Ok(());
        };
        let source = Source { links: self.links(), node: home.number, bucket: &bucket.id };
        match cluster.runtime()?.block_on(source.keeping()) {
            Err(error) if is_away(&error) => Err(error),
            _ => Ok(()),
        }
    }

    /// Fetch a content that was at a path once. Parts that the file there still has are not sent. The caller compares the result with
    /// its hash.
    pub(in crate::node) fn fetch_replaced(
        &self,
        bucket: &Bucket,
        path: &TreePath,
        wanted: Wanted,
    ) -> Result<Box<dyn Read>> {
        let download = Download { copies: self, bucket, path, wanted };
        let folder = self.node.root.path();
        let room = Room::new(self, bucket, folder);
        if wanted.size < SMALL_BYTES {
            return Ok(Box::new(Cursor::new(download.small(&room)?)));
        }
        let present = || {
            let open = self.node.stored_bucket(&BucketName::new(bucket.record.name.as_str()).ok()?).ok()?;
            let fs = open.fs().ok()?.stored();
            fs.open_file(&super::mirror::bucket_path(path).ok()?).ok()
        };
        let mut file = crate::atomic_file::nameless_file(folder).map_err(FsError::from)?;
        download.assemble(&file, present().as_ref(), &room)?;
        file.rewind().map_err(FsError::from)?;
        Ok(Box::new(file))
    }
}
