//! Types for `restore`.

use crate::error::{Error, Kind};
use crate::name::{BucketName, escape, pasted};
use crate::when::When;
use crate::{Inexact, Moment, Progress, WirePath};
use serde::{Deserialize, Serialize};
use wizefs_fs::BucketPath;

/// What to bring back.
#[derive(Debug, Clone, Default, Deserialize, utoipa::IntoParams)]
#[serde(default)]
pub struct RestoreQuery {
    /// WHEN. For a file, the default is its last content that is not the present one, and for a deleted folder its last state.
    pub at: Option<String>,
    /// For a folder, take a time as it is, even if files were being written then.
    pub exact: bool,
    /// Restore only the deleted files, each as it was last. With `at`, only those that were deleted since.
    pub deleted: bool,
    /// With `deleted`: only the newest group. A file whose name is in use comes back beside the present one.
    pub last: bool,
    /// The same for the group with this id, of which 12 digits are enough.
    pub group: Option<String>,
    /// Revert what the first restore after this block has written, except the paths that have changed since.
    pub undo: Option<u64>,
    /// Leave lock files and temporary files as they are.
    pub skip_temporary: bool,
    /// Restore the present file or folder from its name of that moment, even if another one had this path then.
    pub follow: bool,
    /// Also remove what was not there then.
    pub delete: bool,
    /// Restore only the paths that this account has changed, unless others have saved them since.
    pub by: Option<String>,
    /// Replace bytes that are not kept, and skip what cannot be brought back.
    pub force: bool,
    /// The `plan_id` of a dry run. The restore refuses if it would change other paths, or give up other files.
    pub plan_id: Option<String>,
    /// Only say what would happen.
    pub dry_run: bool,
}

impl RestoreQuery {
    /// Refuse fields that exclude each other, and add those that others imply.
    pub fn checked(self) -> Result<RestoreQuery, Error> {
        let is_id =
            |digits: &String| (12..=64).contains(&digits.len()) && digits.bytes().all(|it| it.is_ascii_hexdigit());
        let problem = if self.deleted && self.by.is_some() {
            "deleted excludes by"
        } else if self.undo.is_some() && (self.deleted || self.by.is_some() || self.at.is_some()) {
            "undo excludes at, by and deleted"
        } else if !self.deleted && (self.last || self.group.is_some()) {
            "last and group need deleted"
        } else if !self.group.iter().all(is_id) {
            "a group is named by 12 to 64 digits of its id"
        } else {
            let group = self.group.map(|digits| digits.to_ascii_lowercase());
            return Ok(RestoreQuery { delete: self.delete || self.undo.is_some(), group, ..self });
        };
        Err(Error::new(Kind::Usage, problem))
    }
}

/// The optional body of a restore of deleted files.
#[derive(Debug, Default, Deserialize, utoipa::ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct ChosenFiles {
    /// Restore only these. They are paths in the bucket.
    pub paths: Vec<WirePath>,
}

/// A path that `restore` has left as it is.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Skipped {
    /// The path.
    #[serde(flatten)]
    pub path: WirePath,
    /// The name of the error kind, such as `not-kept` or `busy`.
    pub kind: String,
    /// Why, as a sentence.
    pub problem: String,
}

impl Skipped {
    pub fn new(path: &BucketPath, error: &Error) -> Skipped {
        Skipped { path: path.into(), kind: error.kind.name().to_owned(), problem: error.message.clone() }
    }

    /// Of several problems, the one with the lowest rank gives the exit code.
    pub fn rank(kind: Kind) -> usize {
        let order = [Kind::Damaged, Kind::NotKept, Kind::Busy, Kind::FileExists];
        order.iter().position(|first| *first == kind).unwrap_or(order.len())
    }
}

/// `wizefs restore`.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Restored {
    /// [`super::V`].
    pub v: u32,
    /// The bucket.
    pub bucket: BucketName,
    /// The block of `moment`.
    pub block: u64,
    /// The moment that was brought back.
    pub moment: Moment,
    /// The number of files and links that were brought back.
    pub restored: u64,
    /// The number of those that were removed.
    pub removed: u64,
    /// The number of folders that were made, removed or given their mode.
    pub folders: u64,
    /// The number of newer files, links and folders that stay, because `delete` was not given.
    pub newer: u64,
    /// The number of pipes, sockets and devices that stay. No snapshot says that they were there then.
    #[serde(default)]
    pub special: u64,
    /// The number of excluded files and folders that were left alone.
    #[serde(default)]
    pub excluded: u64,
    /// With `by` or `undo`: the paths that stay, because they have changed since. Absent if there is none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub of_others: Vec<WirePath>,
    /// The new paths of the deleted files whose names are in use. Absent if there is none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub beside: Vec<WirePath>,
    /// With `by`: the account that has restored, which is the `by` of an undo.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub undo_by: Option<String>,
    /// The number of files whose bytes were given up, because `force` was given. An undo does not bring them back.
    pub lost: u64,
    /// Those files. Absent if there is none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub lost_paths: Vec<WirePath>,
    /// What is not as it was then. Unless this is empty, the restore has failed.
    pub skipped: Vec<Skipped>,
    /// Files that were being written then. They get an earlier or an unfinished content.
    pub were_open: Vec<WirePath>,
    /// The files that come back with a foreign or damaged content.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub foreign: Vec<WirePath>,
    /// Entries that have other owners, permissions or attributes than then. Absent if there is none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub inexact: Vec<Inexact>,
    /// Database journals that are not restored with their databases. Absent if there is none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub journals: Vec<WirePath>,
    /// Present entries that get an earlier owner, group or ACL, or a wider mode. Absent if there is none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub other_access: Vec<WirePath>,
    /// Whether the files of an encrypted bucket were sent decrypted. Absent if not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub decrypted: bool,
    /// Whether a folder was restored.
    #[serde(default)]
    pub is_folder: bool,
    /// The path that the file or folder had then, if that was another one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub former_path: Option<WirePath>,
    /// If the path was that of another file or folder then: where the present one was. Absent if not.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub other_path: Option<WirePath>,
    /// Whether the changes are not final yet. Absent if they are.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_pending: bool,
    /// The block before the restore. As `undo`, it reverts this one; as `at` with `delete`, all changes since. Null if nothing was changed.
    /// If earlier changes were pending, it is a time in milliseconds, and only for `undo`.
    pub undo: Option<u64>,
    /// The path to restore for that. It is a folder above the restored path, if that had to be made.
    pub undo_path: WirePath,
    /// The number of paths that an undo cannot leave as they were before, because they were not recorded, or not kept.
    pub not_undone: u64,
    /// Whether nothing was changed, because of `dry_run`.
    pub dry_run: bool,
    /// Of a dry run: a hash of the paths that would be changed or given up.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub plan_id: Option<String>,
}

/// Where a restore has begun. Its changes are recorded with that, as one number.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Beginning {
    Block(u64),
    /// Several restores may follow one block while nothing becomes final.
    Time(jiff::Timestamp),
}

impl Beginning {
    /// A number with twelve or more digits is a time, and a shorter one is a block.
    const FIRST_TIME: u64 = 100_000_000_000;

    pub fn of(mark: u64) -> Beginning {
        match jiff::Timestamp::from_millisecond(mark.cast_signed()) {
            Ok(time) if mark >= Beginning::FIRST_TIME => Beginning::Time(time),
            _ => Beginning::Block(mark),
        }
    }

    /// Of a restore that begins now.
    pub fn after(present: &Moment) -> Beginning {
        if present.is_pending { Beginning::of(crate::now_us() / 1000) } else { Beginning::Block(present.block) }
    }

    pub fn mark(self) -> u64 {
        match self {
            Beginning::Block(height) => height,
            Beginning::Time(time) => time.as_millisecond().cast_unsigned(),
        }
    }

    pub fn when(self) -> When {
        match self {
            Beginning::Block(height) => When::Block(height),
            Beginning::Time(time) => When::Time(time),
        }
    }

    /// Whether an undo with this beginning may mean the restore with a mark. A block means any later one.
    pub fn means(self, mark: u64) -> bool {
        match self {
            Beginning::Block(height) => mark >= height,
            Beginning::Time(_) => mark == self.mark(),
        }
    }
}

impl std::fmt::Display for Beginning {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Beginning::Block(height) => write!(f, "after block {height}"),
            Beginning::Time(time) => write!(f, "at {time:.0}"),
        }
    }
}

impl Restored {
    /// The number of paths that it changes.
    pub fn changes(&self) -> u64 {
        self.restored + self.removed + self.folders
    }

    /// The command that undoes the changes, as a hint.
    pub fn undo_hint(&self) -> Option<String> {
        let command = undo_command(&self.bucket, &self.undo_path.bytes(), self.undo?);
        let aim = if self.not_undone == 0 { "to undo this" } else { "to go back to what was recorded before" };
        Some(format!("{aim}: {command}"))
    }
}

/// The command that undoes the restore of a path after a block, as a shell takes it.
pub fn undo_command(bucket: &BucketName, path: &[u8], block: u64) -> String {
    let mut target = [bucket.as_str().as_bytes(), path].join(&b'/');
    target.truncate(target.len() - usize::from(path.is_empty()));
    let target = match String::from_utf8(target) {
        Ok(text) if escape(&text) == text => pasted(text),
        // A hint could show these bytes only in another form, which would name another path.
        other => {
            let bytes = other.map_or_else(|error| error.into_bytes(), String::into_bytes);
            format!("$'{}'", bytes.escape_ascii())
        }
    };
    format!("wizefs restore {target} --undo {block}")
}

/// What a restore is about to do.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct RestorePlan {
    /// The number of bytes to write.
    pub bytes: u64,
    /// The result if every step works. Its `undo` also holds if the restore is interrupted.
    pub result: Restored,
}

/// A line of the reply to a restore.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(untagged)]
pub enum RestoreLine {
    /// How far it is.
    Progress {
        /// What was read so far. From the line with the plan on: what was written.
        progress: Progress,
        /// In one line, before the first change.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        plan: Option<Box<RestorePlan>>,
    },
    /// The result.
    Done(Box<Restored>),
}

/// Which tree to send.
#[derive(Debug, Default, Deserialize, utoipa::IntoParams)]
#[serde(default)]
pub struct TreeQuery {
    /// WHEN. For a file, the default is its last content that is not the present one.
    pub at: Option<String>,
    /// For a folder, take a time as it is, even if files were being written then.
    pub exact: bool,
    /// Send hard links without their bytes, and also pipes and devices.
    pub links: bool,
    /// Leave out files whose content is not kept, instead of refusing the tree.
    pub force: bool,
    /// Send the entries without their bytes.
    pub dry_run: bool,
}

/// A line of the stream of a tree.
#[derive(Debug, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "lowercase")]
pub enum TreeLine {
    /// The first line, with the size of all files.
    Start {
        moment: Moment,
        bytes: u64,
        /// In a dry run, the least room that the files from a backup take: without holes and further names.
        #[serde(default)]
        room: u64,
        /// The permission bits of the first entry that the folders above it have made useless.
        #[serde(default)]
        blocked: u32,
        #[serde(default)]
        decrypted: bool,
    },
    /// A folder comes before its entries.
    Entry(TreeEntry),
    /// The next bytes of the last file follow this line.
    Data { size: u64 },
    /// The rest of the last file cannot be read. The result says why.
    Abandoned,
    /// The last line.
    Done(Box<Restored>),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum TreeKind {
    File,
    Symlink,
    Directory,
    /// Another name of the earlier entry `target`.
    Link,
    /// A pipe or a device.
    Special,
}

/// A file, link or folder in the stream of a tree.
#[derive(Debug, Serialize, Deserialize)]
pub struct TreeEntry {
    /// Its path below the wanted folder, which itself has the empty path. A wanted file has its name.
    #[serde(flatten)]
    pub path: WirePath,
    pub kind: TreeKind,
    /// The number of bytes of a file, or of the target of a link.
    pub size: u64,
    /// Where a link points.
    pub target: Option<WirePath>,
    /// Permission bits.
    pub mode: u32,
    /// Owner and group; null for a folder that no snapshot has.
    pub owner: Option<(u32, u32)>,
    /// Modification time in nanoseconds since 1970; null for a folder that no snapshot has.
    pub mtime_ns: Option<i64>,
    /// Whether its content did not come through wizefs.
    pub is_foreign: bool,
    /// The names and values of its ACLs and other extended attributes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub xattrs: Vec<(Vec<u8>, Vec<u8>)>,
    /// Of a pipe or a device: the `S_IFMT` bits, and the device number.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub special: Option<(u32, u64)>,
}
