//! Says in which folders of a tree something has happened. Without inotify, that is each folder at each look.

use rustix::fs::inotify::{self, CreateFlags, ReadFlags, WatchFlags};
use rustix::io::Errno;
use std::collections::{BTreeMap, HashMap};
use std::ffi::OsStr;
use std::mem::MaybeUninit;
use std::os::fd::OwnedFd;
use std::os::unix::ffi::OsStrExt;
use std::path::Path;
use wizefs_fs::BucketPath;

const EVENTS: WatchFlags = WatchFlags::MODIFY
    .union(WatchFlags::CLOSE_WRITE)
    .union(WatchFlags::ATTRIB)
    .union(WatchFlags::CREATE)
    .union(WatchFlags::DELETE)
    .union(WatchFlags::MOVE)
    .union(WatchFlags::ONLYDIR)
    .union(WatchFlags::DONT_FOLLOW);

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Depth {
    Entries,
    /// Also all folders below.
    Tree,
}

pub(crate) struct Watches {
    /// `None` if the user has too few instances or watches.
    inotify: Option<OwnedFd>,
    folders: HashMap<i32, BucketPath>,
    due: BTreeMap<BucketPath, Depth>,
    /// The round of the exclusions. Excluded folders have no watches.
    round: u64,
}

impl Default for Watches {
    fn default() -> Watches {
        Watches {
            inotify: inotify::init(CreateFlags::CLOEXEC | CreateFlags::NONBLOCK).ok(),
            folders: HashMap::new(),
            due: BTreeMap::from([(BucketPath::ROOT, Depth::Tree)]),
            round: 0,
        }
    }
}

impl Watches {
    pub(super) fn has_news(&mut self) -> bool {
        self.read_events(self.round);
        !self.due.is_empty()
    }

    fn add(&mut self, folder: BucketPath, depth: Depth) {
        let known = self.due.entry(folder).or_insert(depth);
        *known = depth.max(*known);
    }

    /// Make the folders due that have had events.
    pub(crate) fn read_events(&mut self, round: u64) {
        let is_new_round = std::mem::replace(&mut self.round, round) != round;
        let Some(inotify) = self.inotify.take() else { return self.add(BucketPath::ROOT, Depth::Tree) };

        let mut buffer = [MaybeUninit::uninit(); 8192];
        let mut reader = inotify::Reader::new(&inotify, &mut buffer);
        let mut is_complete = !is_new_round;
        // The end of the queue is an error too.
        while let Ok(event) = reader.next() {
            is_complete &= !event.events().contains(ReadFlags::QUEUE_OVERFLOW);
            if event.events().contains(ReadFlags::IGNORED) {
                self.folders.remove(&event.wd());
            }
            let Some(folder) = self.folders.get(&event.wd()).cloned() else { continue };

            // A new watch of a moved folder corrects its path.
            let name = event.file_name().filter(|_| event.events().contains(ReadFlags::ISDIR));
            if let Some(below) = name.and_then(|name| folder.join(OsStr::from_bytes(name.to_bytes())).ok()) {
                self.add(below, Depth::Tree);
            }
            self.add(folder, Depth::Entries);
        }

        if !is_complete {
            self.add(BucketPath::ROOT, Depth::Tree);
        }
        self.inotify = Some(inotify);
    }

    /// The next folder that is due below `top`. It is watched from now on, and stays due until it is finished.
    pub(crate) fn next(&mut self, top: &Path) -> Option<BucketPath> {
        let folder = self.due.first_key_value()?.0.clone();
        let path = top.join(OsStr::from_bytes(folder.as_bytes()));
        match self.inotify.as_ref().map(|inotify| inotify::add_watch(inotify, path, EVENTS)) {
            Some(Ok(number)) => drop(self.folders.insert(number, folder.clone())),
            // The user's other programs need the watches.
            Some(Err(Errno::NOSPC | Errno::NOMEM)) => self.inotify = None,
            // It is gone, or cannot be read. The folder above reports when that changes.
            Some(Err(_)) | None => {}
        }
        Some(folder)
    }

    /// A folder was compared, and has these folders.
    pub(crate) fn finish(&mut self, folder: &BucketPath, below: Vec<BucketPath>) {
        if self.due.remove(folder) == Some(Depth::Tree) {
            self.due.extend(below.into_iter().map(|below| (below, Depth::Tree)));
        }
    }

    pub(crate) fn look_again(&mut self, folders: Vec<BucketPath>) {
        folders.into_iter().for_each(|folder| self.add(folder, Depth::Entries));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;

    /// The folders of one look.
    fn look(watches: &mut Watches, top: &Path) -> Vec<String> {
        watches.read_events(0);
        let mut seen = Vec::new();
        while let Some(folder) = watches.next(top) {
            let entries = fs::read_dir(top.join(OsStr::from_bytes(folder.as_bytes()))).into_iter().flatten().flatten();
            let below = entries.filter(|it| it.path().is_dir()).map(|it| folder.join(&it.file_name()).unwrap());
            watches.finish(&folder, below.collect());
            seen.push(String::from_utf8_lossy(folder.as_bytes()).into_owned());
        }
        seen
    }

    #[test]
    fn only_folders_with_events_are_due_also_after_a_move() {
        let dir = tempfile::tempdir().unwrap();
        let (top, mut watches) = (dir.path(), Watches::default());
        for folder in ["a/deep", "b"] {
            fs::create_dir_all(top.join(folder)).unwrap();
        }
        assert_eq!(look(&mut watches, top), ["", "a", "a/deep", "b"]);
        assert!(!watches.has_news());

        fs::rename(top.join("a"), top.join("c")).unwrap();
        assert_eq!(look(&mut watches, top), ["", "a", "c", "c/deep"]);
        fs::write(top.join("c/deep/file"), "text").unwrap();
        assert_eq!(look(&mut watches, top), ["c/deep"]);

        watches.inotify = None;
        assert_eq!(look(&mut watches, top), ["", "b", "c", "c/deep"]);
    }
}
