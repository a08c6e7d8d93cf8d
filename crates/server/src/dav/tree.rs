//! Copies, moves and deletes files and folders as a whole. The WebDAV crate would go file by file, and leave half of the work
//! after a failure. So everything is checked first, and a destination is kept until its replacement is complete.

use super::entry::Named;
use super::{MOST_LEVELS, access};
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{BucketName, bucket_path};
use wizefs_fs::{BucketPath, FoundKind};
use wizefs_node::Node;
use wizefs_storage::access::{Action, Caller};
use wizefs_storage::files::PutOptions;
use wizefs_storage::files::conditions::Conditions;
use wizefs_storage::files::foreign::Foreign;

/// A file, or a folder with everything in it.
#[derive(Clone, Copy)]
pub(super) struct Tree<'a> {
    node: &'a Node,
    caller: &'a Caller,
    name: &'a BucketName,
    top: &'a BucketPath,
}

/// A file or folder of a tree.
struct Item {
    path: BucketPath,
    is_folder: bool,
    /// It is a folder with entries that cannot be removed.
    is_protected: bool,
}

impl<'a> Tree<'a> {
    pub(super) fn at(node: &'a Node, caller: &'a Caller, name: &'a BucketName, top: &'a BucketPath) -> Tree<'a> {
        Tree { node, caller, name, top }
    }

    /// Everything in the tree, each folder before its entries. A client does not see what WebDAV does not have, so a tree with
    /// such an entry is refused.
    fn items(self) -> Result<Vec<Item>> {
        let (mut items, mut waiting) =
            (Vec::new(), vec![(self.node.files.entry_at(self.caller, self.name, self.top)?, 0)]);
        while let Some((entry, level)) = waiting.pop() {
            if level > 0 && Named::of(&entry, false).is_none() {
                let place = format!("{}/{}", self.name, entry.path.text());
                let text = format!("WebDAV cannot handle {place}: it has only files and folders with names in UTF-8");
                return Err(Error::new(Kind::NotAFile, text).hint("do this in a mount"));
            }
            let (path, is_folder) = (bucket_path(&entry.path.bytes())?, entry.kind == "directory");
            if is_folder && level > MOST_LEVELS {
                let text = format!("{}/{} has more than {MOST_LEVELS} levels of folders", self.name, self.top);
                return Err(Error::new(Kind::Unauthorised, text).hint("do this in a mount"));
            }
            let entries =
                if is_folder { self.node.files.list(self.caller, self.name, &path)?.entries } else { Vec::new() };
            items.push(Item { path, is_folder, is_protected: !entries.is_empty() && !is_writable(&entry) });
            waiting.extend(entries.into_iter().map(|entry| (entry, level + 1)));
        }
        Ok(items)
    }

    /// Refuse a tree whose copy would be incomplete.
    ///
    /// # Errors
    /// [`Kind::NotAFile`] for an entry that WebDAV does not have; [`Kind::Damaged`] for a damaged, foreign or missing one.
    pub(super) fn expect_intact(self) -> Result<()> {
        let foreign = Foreign::of(&self.node.files, self.name)?;
        for item in self.items()? {
            if item.is_folder {
                foreign.expect_none_missing(&item.path)?;
            } else {
                self.node.files.get_for(self.caller, self.name, &item.path)?;
                foreign.expect_vouched(&item.path)?;
            }
        }
        Ok(())
    }

    /// Refuse a tree that could be removed only in part.
    ///
    /// # Errors
    /// [`Kind::NotAFile`] for an entry that WebDAV does not have; [`Kind::Unauthorised`] for a write-protected folder.
    pub(super) fn expect_removable(self) -> Result<()> {
        if !self.caller.is_owner() {
            for item in self.items()? {
                self.node.access.check_access(self.caller, self.name, &item.path, Action::Remove)?;
                self.node.files.expect_replaceable(self.caller, self.name, &item.path)?;
            }
        }

        let parent = self.parent();
        let protected = if is_writable(&self.node.files.entry_at(self.caller, self.name, &parent)?) {
            self.items()?.into_iter().find(|item| item.is_protected).map(|item| item.path)
        } else {
            Some(parent)
        };
        let Some(folder) = protected else { return Ok(()) };
        Err(Error::new(Kind::Unauthorised, format!("{}/{folder} is write-protected", self.name)).without_hint())
    }

    fn parent(self) -> BucketPath {
        self.top.split_last().map_or(BucketPath::ROOT, |(parent, _)| parent)
    }

    pub(super) fn remove(self) -> Result<()> {
        self.remove_items(&self.items()?)
    }

    fn remove_items(self, items: &[Item]) -> Result<()> {
        items.iter().rev().try_for_each(|item| match item.is_folder {
            true => self.node.files.remove_dir(self.caller, self.name, &item.path),
            false => self.node.files.remove(self.caller, &Conditions::default(), self.name, &item.path).map(drop),
        })
    }

    /// Move it within its bucket.
    pub(super) fn move_to(self, target: Tree<'_>) -> Result<()> {
        target.replace(self, || self.node.files.rename(self.caller, self.name, self.top, target.top))
    }

    /// Copy it. A copy that fails is removed.
    pub(super) fn copy_to(self, target: Tree<'_>) -> Result<()> {
        let items = self.items()?;
        target.replace(self, || {
            let mut made = Vec::new();
            let copied = items.iter().try_for_each(|item| self.copy_item(item, target).map(|copy| made.push(copy)));
            if copied.is_err()
                && let Err(error) = target.remove_items(&made)
            {
                tracing::warn!("a part of a failed WebDAV copy stays: {error}");
            }
            copied
        })
    }

    fn copy_item(self, item: &Item, target: Tree<'_>) -> Result<Item> {
        let below = &item.path.as_bytes()[self.top.as_bytes().len()..];
        let path = bucket_path(&[target.top.as_bytes(), below].concat())?;
        let mut original = self.node.files.metadata(self.name, &item.path)?;

        if item.is_folder {
            self.node.files.make_dir(self.caller, target.name, &path)?;
            // Its entries follow.
            original.iter_mut().for_each(|folder| folder.mode |= 0o700);
        } else {
            let (recorded, content) = self.node.files.open_for(self.caller, self.name, &item.path, false)?;
            Foreign::of(&self.node.files, self.name)?.expect_vouched(&item.path)?;

            // Most files need only their mode. The others are private until they have their group and their ACL.
            let folder = path.split_last().map_or(BucketPath::ROOT, |(folder, _)| folder);
            let group = self.node.files.metadata(target.name, &folder)?.map(|folder| folder.gid);
            original = original.filter(|file| file.has_acl() || (Some(file.gid) != group && file.mode & 0o004 == 0));
            original.iter_mut().for_each(|file| file.mode &= 0o777);

            let mode = recorded.mode & if original.is_some() { 0o700 } else { 0o777 };
            let options = PutOptions { mode: Some(mode), ..PutOptions::default() };
            self.node.files.put(
                self.caller,
                &Conditions::default(),
                target.name,
                &path,
                options,
                &mut content.reader(),
            )?;
        }

        if let Some(original) = &original {
            access::give(self.node, self.caller, target.name, &path, original)?;
        }
        Ok(Item { path, is_folder: item.is_folder, is_protected: false })
    }

    /// Let `fill` put `source` in this place. A file replaces a file in one step. Anything else waits under another name, and
    /// returns if `fill` fails.
    fn replace(self, source: Tree<'_>, fill: impl FnOnce() -> Result<()>) -> Result<()> {
        let Tree { node, caller, name, top } = self;
        match (node.files.kind_at(source.name, source.top)?, node.files.kind_at(name, top)?) {
            (_, None) | (Some(FoundKind::File), Some(FoundKind::File)) => return fill(),
            _ => {}
        }
        // Outside edits must become versions under their own names.
        let foreign = Foreign::of(&node.files, name)?;
        self.items()?.iter().try_for_each(|item| foreign.keep_edit(&item.path).map(drop))?;

        let aside = self.unused_neighbour()?;
        node.files.rename(caller, name, top, &aside)?;
        if let Err(error) = fill() {
            if let Err(stuck) = node.files.rename(caller, name, &aside, top) {
                tracing::error!("a WebDAV request failed, and its destination stays at {name}/{aside}: {stuck}");
            }
            return Err(error);
        }
        if let Err(error) = Tree::at(node, caller, name, &aside).remove() {
            tracing::warn!("a part of what WebDAV has replaced stays at {name}/{aside}: {error}");
        }
        Ok(())
    }

    fn unused_neighbour(self) -> Result<BucketPath> {
        let time = jiff::Timestamp::now().as_nanosecond();
        let parent = self.parent();
        let slash = if parent.is_root() { "" } else { "/" };
        bucket_path(&[parent.as_bytes(), format!("{slash}.wizefs-replaced-{time}").as_bytes()].concat())
    }
}

/// Whether the permission bits of a folder let its owner remove entries. They do not bind root.
fn is_writable(folder: &api::Entry) -> bool {
    folder.mode & 0o300 == 0o300 || rustix::process::geteuid().is_root()
}
