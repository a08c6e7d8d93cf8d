//! Everything that programs can do between two updates of an archive. After an update, another reader finds what the mount shows.

use super::any::me;
use super::driver::{Driver, Lost};
use proptest::prelude::*;
use rustix::fs::{RenameFlags, XattrFlags};
use rustix::io::Errno;
use std::collections::{BTreeMap, HashSet};
use std::ffi::OsStr;
use std::io::Read;
use std::ops::ControlFlow;
use std::path::Path;
use wizefs_fs::BucketPath;
use wizefs_fs::stat::Kind;
use wizefs_fs::vfs::{Dirent, Fh, Ino, SetAttr, SetTime};
use wizefs_zip::archive::{Archive, MemberInfo, Options};

#[derive(Debug, Clone)]
enum Step {
    Write(String, u8),
    Append(String, u8),
    /// Write in the middle, without truncating the file.
    Overwrite(String, u8),
    Truncate(String, u8),
    Unlink(String),
    Mkdir(String),
    Rmdir(String),
    Rename(String, String),
    NoReplace(String, String),
    Exchange(String, String),
    Symlink(String, u8),
    Chmod(String, u32),
    Chown(String),
    Date(String, u32),
    /// Something that an archive cannot contain: a hard link, a device, an extended attribute.
    Refused(String, String),
    Put(String, u8),
    Remove(String),
    /// Open a file, write to it, and keep it open.
    Hold(String, u8),
    WriteHeld(u8),
    Read(String),
    LetGo(usize),
    List(String),
    Settle(String),
    Update,
    Kill,
    Reopen,
}

fn path() -> impl Strategy<Value = String> {
    let name = prop_oneof![Just("a"), Just("b"), Just("c")];
    let depth = prop_oneof![4 => 1..2usize, 4 => 2..3usize, 2 => 3..4usize];
    depth.prop_flat_map(move |depth| prop::collection::vec(name.clone(), depth)).prop_map(|names| names.join("/"))
}

fn step() -> impl Strategy<Value = Step> {
    let mode = prop_oneof![Just(0o600), Just(0o755), Just(0o700), Just(0o444), Just(0o777), Just(0o000)];
    prop_oneof![
        6 => (path(), any::<u8>()).prop_map(|(p, n)| Step::Write(p, n)),
        2 => (path(), any::<u8>()).prop_map(|(p, n)| Step::Append(p, n)),
        2 => (path(), any::<u8>()).prop_map(|(p, n)| Step::Overwrite(p, n)),
        1 => (path(), any::<u8>()).prop_map(|(p, n)| Step::Truncate(p, n)),
        3 => path().prop_map(Step::Unlink),
        4 => path().prop_map(Step::Mkdir),
        3 => path().prop_map(Step::Rmdir),
        12 => (path(), path()).prop_map(|(a, b)| Step::Rename(a, b)),
        1 => (path(), path()).prop_map(|(a, b)| Step::NoReplace(a, b)),
        4 => (path(), path()).prop_map(|(a, b)| Step::Exchange(a, b)),
        2 => (path(), any::<u8>()).prop_map(|(p, n)| Step::Symlink(p, n)),
        6 => (path(), mode).prop_map(|(p, m)| Step::Chmod(p, m)),
        1 => path().prop_map(Step::Chown),
        3 => (path(), any::<u32>()).prop_map(|(p, n)| Step::Date(p, n)),
        1 => (path(), path()).prop_map(|(a, b)| Step::Refused(a, b)),
        1 => (path(), any::<u8>()).prop_map(|(p, n)| Step::Put(p, n)),
        1 => path().prop_map(Step::Remove),
        2 => (path(), any::<u8>()).prop_map(|(p, n)| Step::Hold(p, n)),
        1 => any::<u8>().prop_map(Step::WriteHeld),
        2 => path().prop_map(Step::Read),
        2 => any::<usize>().prop_map(Step::LetGo),
        2 => path().prop_map(Step::List),
        1 => path().prop_map(Step::Settle),
        5 => Just(Step::Update),
        1 => Just(Step::Kill),
        2 => Just(Step::Reopen),
    ]
}

/// What is at a path: the content of a file, the target of a symbolic link, or nothing for a directory.
#[derive(Debug, Clone, PartialEq, Eq)]
struct There {
    kind: Kind,
    content: Vec<u8>,
    /// 0 for a symbolic link.
    mode: u32,
    /// In nanoseconds.
    time: i64,
}

/// A file that is open for reading, with its content at that time.
struct Reader {
    fh: Fh,
    ino: Ino,
    content: Vec<u8>,
}

/// A bucket in use.
struct World {
    driver: Driver,
    /// Files that are open for writing.
    held: Vec<(Fh, Ino)>,
    readers: Vec<Reader>,
    /// Files of which the archive contains some version.
    known: HashSet<Ino>,
}

impl World {
    fn new() -> Self {
        let driver = Driver::new();
        for dir in ["a", "b", "a/b", "a/c", "b/a"] {
            driver.mkdir(dir).unwrap();
        }
        for file in ["c", "a/a", "a/b/a", "a/b/b", "a/c/a", "b/a/a", "b/b"] {
            driver.write(file, file.as_bytes()).unwrap();
        }
        let mut world = Self { driver: driver.reopen(), held: Vec::new(), readers: Vec::new(), known: HashSet::new() };
        world.update();
        world
    }

    fn ino(&self, path: &str) -> Result<Ino, Errno> {
        Ok(self.driver.lookup(path)?.ino)
    }

    /// The file at `path` is about to change, so close its readers.
    fn changes(&mut self, path: &str) {
        if let Ok(ino) = self.ino(path) {
            self.changed(ino);
        }
    }

    fn changed(&mut self, ino: Ino) {
        let (gone, left) = std::mem::take(&mut self.readers).into_iter().partition(|reader| reader.ino == ino);
        self.readers = left;
        Vec::into_iter(gone).for_each(|reader: Reader| self.driver.close(reader.fh));
    }

    fn read(&self, fh: Fh) -> Vec<u8> {
        let mut bytes = vec![0; 4096];
        let read = self.driver.vfs.read(fh, 0, &mut bytes).unwrap();
        bytes.truncate(read);
        bytes
    }

    fn hold(&mut self, path: &str, byte: u8) -> Result<(), Errno> {
        let fh = match self.driver.open_file(path, libc::O_RDWR) {
            Err(Errno::NOENT) => self.driver.create(path)?,
            opened => opened?,
        };
        let ino = self.ino(path)?;
        self.driver.write_fh(fh, 0, &[byte]);
        self.held.push((fh, ino));
        Ok(())
    }

    fn open_to_read(&mut self, path: &str) -> Result<(), Errno> {
        let there = self.driver.lookup(path)?;
        if there.stat.kind != Kind::File {
            return Err(Errno::INVAL);
        }
        let ino = there.ino;
        let fh = self.driver.open_file(path, libc::O_RDONLY)?;
        let content = self.read(fh);
        self.readers.push(Reader { fh, ino, content });
        Ok(())
    }

    /// Check that each open file still has its old content, whatever happened to its name.
    fn check_readers(&self) {
        for reader in &self.readers {
            assert_eq!(self.read(reader.fh), reader.content);
        }
    }

    fn let_all_go(&mut self) {
        self.check_readers();
        let open = self.held.drain(..).map(|(fh, _)| fh).chain(self.readers.drain(..).map(|reader| reader.fh));
        open.for_each(|fh| self.driver.close(fh));
    }

    /// Everything that the mount shows.
    fn tree(&self) -> BTreeMap<String, (There, Ino)> {
        let (mut found, mut dirs) = (BTreeMap::new(), vec![String::new()]);
        let vfs = &self.driver.vfs;
        while let Some(dir) = dirs.pop() {
            let ino = self.ino(&dir).unwrap();
            let fh = vfs.opendir(ino).unwrap();
            let mut names = Vec::new();
            vfs.readdir(fh, 0, &mut |entry: Dirent<'_>| {
                names.push(entry.name.to_str().unwrap().to_owned());
                ControlFlow::Continue(())
            })
            .unwrap();
            vfs.releasedir(fh);
            for name in names.iter().filter(|name| *name != "." && *name != "..") {
                let path = if dir.is_empty() { name.clone() } else { format!("{dir}/{name}") };
                let attr = self.driver.lookup(&path).unwrap();
                let content = match attr.stat.kind {
                    Kind::Directory => Vec::new(),
                    Kind::Symlink => vfs.readlink(attr.ino).unwrap(),
                    _ => {
                        let fh = self.driver.open_file(&path, libc::O_RDONLY).unwrap();
                        let content = self.read(fh);
                        self.driver.close(fh);
                        content
                    }
                };
                if attr.stat.kind == Kind::Directory {
                    dirs.push(path.clone());
                }
                let mode = if attr.stat.kind == Kind::Symlink { 0 } else { attr.stat.mode };
                let time = attr.stat.mtime_ns;
                found.insert(path, (There { kind: attr.stat.kind, content, mode, time }, attr.ino));
            }
        }
        found
    }

    /// Update the archive, and compare it with the mount.
    fn update(&mut self) {
        self.driver.bucket.sync().unwrap();
        self.check_readers();
        let (tree, archive) = (self.tree(), members(&self.driver.archive()));
        let is_held = |ino: Ino| self.held.iter().any(|(_, held)| *held == ino);
        for (path, (there, ino)) in &tree {
            match archive.get(path) {
                // The archive has the content from before the file was opened.
                Some(member) if is_held(*ino) => assert_eq!(member.kind, Kind::File, "{path}"),
                Some(member) => assert_eq!(member, there, "{path}"),
                // Its contents imply it.
                None if there.kind == Kind::Directory => {
                    let is_implied = archive.keys().any(|other| other.starts_with(&format!("{path}/")));
                    assert!(is_implied && there.mode == 0o755, "{path} is not in the archive");
                }
                None => assert!(is_held(*ino) && !self.known.contains(ino), "{path} is not in the archive"),
            }
        }
        for path in archive.keys() {
            assert!(tree.contains_key(path), "{path} is in the archive alone");
        }
        let known = tree.iter().filter(|(path, _)| archive.contains_key(*path));
        self.known = known.map(|(_, (_, ino))| *ino).collect();
    }

    /// Begin the next session, and check that it shows the same files.
    fn again(mut self, begin: impl FnOnce(Driver) -> Driver) -> Self {
        self.let_all_go();
        let shown = |world: &Self| world.tree().into_iter().map(|(path, (there, _))| (path, there)).collect();
        let before: BTreeMap<_, _> = shown(&self);
        let (held, readers, known) = (Vec::new(), Vec::new(), HashSet::new());
        let mut world = Self { driver: begin(self.driver), held, readers, known };
        assert_eq!(shown(&world), before);
        world.update();
        world
    }

    /// After a clean shutdown, a backup must find nothing new: inode numbers and change times are the same, also those of the
    /// root.
    fn reopened(mut self) -> Self {
        self.let_all_go();
        let seen = |world: &Self| {
            let paths: Vec<String> = world.tree().into_keys().chain([String::new()]).collect();
            let attr = |path: String| {
                let found = world.driver.lookup(&path).unwrap();
                (path, (found.ino, found.stat.ctime_ns, found.stat.mtime_ns))
            };
            paths.into_iter().map(attr).collect::<BTreeMap<_, _>>()
        };
        let before = seen(&self);
        let numbers: HashSet<Ino> = before.values().map(|(ino, ..)| *ino).collect();
        assert_eq!(numbers.len(), before.len(), "each has one of its own");
        let world = self.again(Driver::reopen);
        assert_eq!(seen(&world), before);
        world
    }

    fn run(mut self, step: &Step) -> Self {
        let set = SetAttr::default();
        let driver = &self.driver;
        // Operations may be refused (no such file, not empty). That is tested elsewhere.
        let _refused = match step {
            Step::Update => {
                self.update();
                Ok(())
            }
            Step::Kill => return self.again(|driver| driver.crash("boot", Lost::default())),
            Step::Reopen => return self.reopened(),
            Step::Hold(path, byte) => {
                self.changes(path);
                self.hold(path, *byte)
            }
            Step::Read(path) => self.open_to_read(path),
            Step::LetGo(which) => {
                if !self.held.is_empty() {
                    let which = which % self.held.len();
                    self.driver.close(self.held.remove(which).0);
                }
                Ok(())
            }
            Step::WriteHeld(byte) => {
                for (fh, ino) in self.held.clone() {
                    self.changed(ino);
                    self.driver.write_fh(fh, u64::from(*byte % 8), &[*byte]);
                }
                Ok(())
            }
            Step::Write(path, n) | Step::Append(path, n) | Step::Overwrite(path, n) | Step::Truncate(path, n) => {
                self.changes(path);
                let driver = &self.driver;
                match step {
                    Step::Write(..) => driver.write(path, &vec![*n; usize::from(*n)]),
                    Step::Append(..) => driver.append(path, &[*n]),
                    Step::Truncate(..) => driver.truncate(path, u64::from(*n)),
                    _ => driver.open_file(path, libc::O_RDWR).map(|fh| {
                        driver.write_fh(fh, 2, &[*n]);
                        driver.close(fh);
                    }),
                }
            }
            Step::Unlink(path) => driver.unlink(path),
            Step::Mkdir(path) => driver.mkdir(path),
            Step::Rmdir(path) => driver.rmdir(path),
            Step::Rename(from, to) => driver.mv(from, to),
            Step::NoReplace(from, to) => driver.rename(from, to, RenameFlags::NOREPLACE),
            Step::Exchange(a, b) => driver.rename(a, b, RenameFlags::EXCHANGE),
            Step::Symlink(path, n) => driver.symlink(path, &format!("target {n}")),
            Step::Chmod(path, mode) => driver.chmod(path, *mode),
            Step::Chown(path) => driver.set(path, SetAttr { uid: Some(me().uid), gid: Some(me().gid), ..set }),
            Step::Date(path, at) => {
                let at = SetTime::At(i64::from(*at / 2) * 1_000_000_000 + i64::from(*at % 1000));
                driver.set(path, SetAttr { mtime: Some(at), ..set })
            }
            Step::Refused(from, to) => self.refused(from, to),
            Step::Put(path, byte) => driver.put(path, &[*byte]),
            Step::Remove(path) => driver.remove(path),
            Step::List(path) => {
                driver.bucket.list(&BucketPath::new(path.as_str()).unwrap()).map(drop).map_err(|e| e.errno())
            }
            Step::Settle(path) => driver.settle(path),
        };
        self
    }

    fn refused(&self, from: &str, to: &str) -> Result<(), Errno> {
        let ino = self.ino(from)?;
        assert!(self.driver.link(from, to).is_err());
        let (dir, name) = to.rsplit_once('/').unwrap_or(("", to));
        let vfs = &self.driver.vfs;
        assert!(vfs.mknod(self.ino(dir)?, OsStr::new(name), libc::S_IFIFO | 0o600, 0, me()).is_err());
        assert!(vfs.setxattr(ino, OsStr::new("user.x"), b"1", XattrFlags::empty()).is_err());
        Ok(())
    }
}

/// What another reader finds in the archive. It finds the modification times in seconds, so those in nanoseconds come from a copy.
fn members(archive: &Path) -> BTreeMap<String, There> {
    let times = times(archive);
    let mut archive = zip::ZipArchive::new(std::fs::File::open(archive).unwrap()).unwrap();
    let mut found = BTreeMap::new();
    for index in 0..archive.len() {
        let mut member = archive.by_index(index).unwrap();
        let name = member.name().unwrap().trim_end_matches('/').to_owned();
        let mode = member.unix_mode().unwrap();
        let kind = match mode & libc::S_IFMT {
            libc::S_IFDIR => Kind::Directory,
            libc::S_IFLNK => Kind::Symlink,
            _ => Kind::File,
        };
        let mode = if kind == Kind::Symlink { 0 } else { mode & 0o7777 };
        let time = times[&name];
        assert_eq!(seconds(&member.extra_data().unwrap()), time.div_euclid(1_000_000_000), "{name}");
        let mut content = Vec::new();
        member.read_to_end(&mut content).unwrap();
        assert!(found.insert(name, There { kind, content, mode, time }).is_none());
    }
    found
}

/// The modification times of all members in nanoseconds.
fn times(archive: &Path) -> BTreeMap<String, i64> {
    let copy = tempfile::NamedTempFile::new().unwrap();
    std::fs::copy(archive, copy.path()).unwrap();
    let mut times = BTreeMap::new();
    let add = &mut |member: MemberInfo| {
        times.insert(member.path.to_string(), member.mtime_ns);
        ControlFlow::Continue(())
    };
    Archive::open(copy.path(), Options::default()).unwrap().members(add).unwrap();
    times
}

/// The modification time in the extra field 0x5455.
fn seconds(mut extra: &[u8]) -> i64 {
    while let [a, b, c, d, rest @ ..] = extra {
        let (value, next) = rest.split_at(usize::from(u16::from_le_bytes([*c, *d])));
        if u16::from_le_bytes([*a, *b]) == 0x5455 {
            return i64::from(i32::from_le_bytes(value[1..5].try_into().unwrap()));
        }
        extra = next;
    }
    panic!("a member without a time");
}

proptest! {
    #![proptest_config(crate::config())]

    #[test]
    fn the_archive_has_what_the_mount_shows(steps in prop::collection::vec(step(), 1..60)) {
        let mut world = World::new();
        for step in &steps {
            world = world.run(step);
        }
        world.let_all_go();
        world.update();
        world.reopened();
    }
}

#[test]
fn what_was_changed_before_its_folder_moved_stays() {
    let change = [Step::Chmod("a/b/a".into(), 0o600), Step::Write("a/a".into(), 9), Step::Date("a/c/a".into(), 1)];
    let moves = |to: &str| [Step::Rename("a".into(), to.into()), Step::Exchange("a".into(), to.into())];
    for (step, to) in ["c", "d", "b", "b/c"].iter().flat_map(|to| moves(to).map(|step| (step, *to))) {
        let mut world = World::new();
        for change in &change {
            world = world.run(change);
        }
        world = world.run(&step);
        world.update();
        let world = world.reopened();
        let is_there = ["a", to].iter().any(|dir| world.ino(&format!("{dir}/b/a")).is_ok());
        assert!(is_there, "{step:?}");
    }
}

#[test]
fn a_folder_has_its_time_when_put_creates_a_folder_in_it() {
    let world = World::new().run(&Step::Put("b/new/a".into(), 1)).run(&Step::Update);
    assert!(world.ino("b/new/a").is_ok());
}
