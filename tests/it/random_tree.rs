//! Random changes in a mount, and its tree as a value that can be compared.

use crate::load::Random;
use crate::root::TestRoot;
use rustix::fs::{CWD, RenameFlags, renameat_with};
use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::fs;
use std::io;
use std::os::unix::fs::{FileExt, MetadataExt, PermissionsExt, symlink};
use std::path::{Path, PathBuf};

/// What is at a path, with its permission bits.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Thing {
    Folder(u32),
    File(u32, blake3::Hash),
    Link(PathBuf),
}

pub(crate) type Tree = BTreeMap<PathBuf, Thing>;

pub(crate) fn tree_of(top: &Path) -> io::Result<Tree> {
    let (mut tree, mut folders) = (Tree::new(), vec![top.to_owned()]);
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(folder)? {
            let path = entry?.path();
            let found = path.symlink_metadata()?;
            let thing = match found.mode() & 0o7777 {
                _ if found.is_symlink() => Thing::Link(fs::read_link(&path)?),
                mode if found.is_dir() => Thing::Folder(mode),
                mode => Thing::File(mode, blake3::hash(&fs::read(&path)?)),
            };
            folders.extend(found.is_dir().then(|| path.clone()));
            tree.insert(path.strip_prefix(top).unwrap().to_owned(), thing);
        }
    }
    Ok(tree)
}

/// Writes, moves, exchanges, links, modes and removals.
pub(crate) struct RandomWork<'a> {
    pub(crate) root: &'a TestRoot,
    pub(crate) mount: &'a Path,
    pub(crate) names: &'a [&'a OsStr],
    pub(crate) random: &'a mut Random,
}

impl RandomWork<'_> {
    /// Try at most this many changes.
    pub(crate) fn run(&mut self, most: u64) {
        for _ in 0..1 + self.random.below(most) {
            drop(self.step());
        }
    }

    /// A path with few possible names, so that changes meet.
    fn new_path(&mut self, folders: &[&PathBuf]) -> PathBuf {
        let folder = folders.get(self.random.below(folders.len() as u64 + 2) as usize);
        let name = self.names[self.random.below(self.names.len() as u64) as usize];
        folder.map_or_else(|| name.into(), |folder| folder.join(name))
    }

    fn bytes(&mut self) -> Vec<u8> {
        let size = if self.random.below(8) == 0 { 300_000 + self.random.below(99_999) } else { self.random.below(99) };
        let mut bytes = vec![0; size as usize];
        blake3::Hasher::new().update(&self.random.next().to_le_bytes()).finalize_xof().fill(&mut bytes);
        bytes
    }

    /// Make one change, which the file system may refuse.
    fn step(&mut self) -> io::Result<()> {
        let mount = self.mount;
        let tree = tree_of(mount)?;
        let folders: Vec<_> = tree.iter().filter(|(_, it)| matches!(it, Thing::Folder(_))).map(|it| it.0).collect();
        let new = mount.join(self.new_path(&folders));
        let pick = |random: &mut Random| {
            tree.keys().nth(random.below(tree.len() as u64 + 1) as usize).map(|it| mount.join(it))
        };
        let (Some(old), other) = (pick(self.random), pick(self.random)) else { return fs::create_dir(new) };
        let is_file = old.symlink_metadata()?.is_file();
        match self.random.below(16) {
            0..4 if !new.is_symlink() => fs::write(new, self.bytes()),
            4..6 => fs::create_dir(new),
            6..10 => fs::rename(old, new),
            10 => Ok(renameat_with(CWD, &old, CWD, other.unwrap_or(new), RenameFlags::EXCHANGE)?),
            11 => fs::remove_file(&old).or_else(|_| fs::remove_dir_all(&old)),
            12 if is_file => {
                let (at, bytes) = (self.random.below(old.metadata()?.len() + 1), self.random.next().to_le_bytes());
                fs::File::options().write(true).open(old)?.write_all_at(&bytes, at)
            }
            13 if !old.is_symlink() => {
                let modes = if is_file { [0o644, 0o600, 0o444] } else { [0o755, 0o700, 0o555] };
                fs::set_permissions(old, fs::Permissions::from_mode(modes[self.random.below(3) as usize]))
            }
            14 if is_file && new.symlink_metadata().is_err() => {
                if self.random.below(2) == 0 {
                    fs::hard_link(old, new)?
                } else {
                    fs::write(new, fs::read(old)?)?
                }
                // The second name is on the chain before the first one can go.
                self.root.run_long("sync").expect(0);
                Ok(())
            }
            _ => symlink("a", new),
        }
    }
}
