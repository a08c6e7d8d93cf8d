//! Several files and folders as one zip archive, for a download. Each byte is compared with the ledger, as in that of one file.

use crate::http::content::disposition;
use axum::http::{HeaderValue, header};
use axum::response::Response;
use std::io::{self, Write};
use std::sync::Arc;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{BucketName, bucket_path};
use wizefs_api::{self as api, PackageFile, lines};
use wizefs_evidence::package::sink::Archive;
use wizefs_evidence::package::sink::Sink;
use wizefs_fs::{BucketPath, Found, FoundKind};
use wizefs_node::Node;
use wizefs_storage::access::{Action, Caller};
use wizefs_storage::files::existing;

pub(crate) const ZIP: &str = "application/zip";

/// What an archive has.
pub(crate) struct Selection {
    bucket: BucketName,
    /// The names in the archive begin behind so many bytes of the paths.
    start: usize,
    name: String,
    /// Each folder comes before what is in it.
    entries: Vec<Found>,
}

impl Selection {
    /// Make the address of an archive. What can be checked is checked now, because a browser cannot say why a download has failed.
    pub(crate) fn of(
        node: &Node,
        caller: &Caller,
        api::NewArchive { bucket, folder, paths }: api::NewArchive,
    ) -> Result<Selection> {
        let (open, folder) = (node.buckets.bucket(&bucket)?, bucket_path(&folder.bytes())?);
        let (fs, start) = (open.fs()?, folder.as_bytes().len() + usize::from(!folder.is_root()));
        let list = |folder: &BucketPath| {
            open.check_access(caller, &fs, folder, Action::Read)?;
            fs.list(folder).map_err(Error::from)
        };
        let chosen = |path: &api::WirePath| {
            let is_in_folder = |path: &BucketPath| path.split_last().is_some_and(|(above, _)| above == folder);
            let path = Some(bucket_path(&path.bytes())?).filter(is_in_folder);
            let path = path.ok_or_else(|| Error::new(Kind::Usage, "each path must be in the folder"))?;
            open.check_access(caller, &fs, &path, Action::Look)?;
            existing(&fs, &bucket, &path)
        };
        let mut left = match paths.is_empty() {
            true => list(&folder)?,
            false => paths.iter().map(chosen).collect::<Result<_>>()?,
        };
        let named = if let [only] = &left[..]
            && !paths.is_empty()
        {
            &only.path
        } else {
            &folder
        };
        let label = node.ui.labels([&bucket].into_iter()).remove(&bucket);
        let whole = label.map_or_else(|| bucket.to_string(), |label| label.replace('/', "-"));
        let name = format!("{}.zip", if named.is_root() { whole } else { named.to_string() });
        let mut entries = Vec::new();
        while let Some(found) = left.pop() {
            if found.kind == FoundKind::Directory {
                left.extend(list(&found.path)?);
            } else {
                open.check_access(caller, &fs, &found.path, Action::Read)?;
            }
            entries.push(found);
        }
        drop(fs);
        entries.sort_unstable_by(|a, b| a.path.as_bytes().cmp(b.path.as_bytes()));
        entries.iter().try_for_each(|found| expect_fit(node, &bucket, found))?;
        Ok(Selection { bucket, start, name, entries })
    }
}

fn expect_fit(node: &Node, bucket: &BucketName, found: &Found) -> Result<()> {
    let is_text = |bytes: &[u8]| std::str::from_utf8(bytes).is_ok();
    let why = match found.kind {
        _ if !is_text(found.path.as_bytes()) || !found.target.as_deref().is_none_or(is_text) => "is not named in UTF-8",
        FoundKind::File => return node.files.recorded(bucket, &found.path).map(drop),
        FoundKind::Directory | FoundKind::Symlink => return Ok(()),
        FoundKind::Special => "is not a file",
        FoundKind::Unreadable => "cannot be read",
    };
    Err(Error::new(Kind::NotAFile, format!("{bucket}/{} {why}, so no archive can have it", found.path)).without_hint())
}

impl Selection {
    pub(crate) fn reply(self, node: Arc<Node>, caller: Caller) -> Response {
        let name = HeaderValue::from_str(&disposition(&self.name)).ok();
        let mut reply = lines::streamed(ZIP, move |lines| self.write(&node, &caller, Archive::plain(lines)));
        reply.headers_mut().extend(name.map(|field| (header::CONTENT_DISPOSITION, field)));
        reply.headers_mut().insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
        reply
    }

    fn write(&self, node: &Node, caller: &Caller, mut archive: Archive<'_, impl Write>) -> Result<()> {
        let failed = |error: io::Error| Error::io(Kind::Failed, "cannot write the archive", &error);
        for Found { path, kind, mtime_ns, target, .. } in &self.entries {
            let name = String::from_utf8_lossy(&path.as_bytes()[self.start..]).into_owned();
            if *kind != FoundKind::File {
                let target = target.as_deref().map(String::from_utf8_lossy);
                archive.add_name(&name, Some(*mtime_ns), target.as_deref()).map_err(failed)?;
                continue;
            }
            let (recorded, content) = node.files.get_for(caller, &self.bucket, path)?;
            let file = PackageFile { name, max_size: recorded.stored.size, mtime_ns: Some(recorded.mtime_ns) };
            archive.begin(&file).map_err(failed)?;
            let mut pieces = content.all();
            while let Some(piece) = pieces.next_piece()? {
                archive.write(&piece).map_err(failed)?;
            }
        }
        archive.finish().map_err(failed)
    }
}
