//! Zip archives as buckets: what they show, and what they report.
//!
//! `crates/zip/tests/data/make.sh` describes how the archives there were made.

use super::handmade::{self, Member};
use rustix::io::Errno;
use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::fs::File;
use std::io::Write;
use std::ops::ControlFlow;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use wizefs_fs::stat::Kind;
use wizefs_fs::vfs::{Attr, Caller, Ino, ReadFs};
use wizefs_fs::{ArchiveCheck, BucketPath, Cause, Content, FsError, MemorySink, Op, ZipBucket, ZipFs, ZipOptions};

pub(crate) const ME: Caller = Caller { uid: 0, gid: 0, pid: 0 };

pub(crate) fn data(name: &str) -> PathBuf {
    std::path::absolute("../crates/zip/tests/data").unwrap().join(name)
}

fn open(name: &str, passphrase: Option<&str>) -> ZipFs {
    ZipFs::open(File::open(data(name)).unwrap(), Default::default(), passphrase.map(Into::into), None).unwrap()
}

/// The names in a directory, without `.` and `..`.
fn names(fs: &ZipFs, dir: Ino) -> Vec<Vec<u8>> {
    let fh = fs.opendir(dir).unwrap();
    let mut names = Vec::new();
    let mut from = 0;
    // Read in parts, as the kernel does.
    loop {
        let mut left = 2;
        fs.readdir(fh, from, &mut |entry| {
            if left == 0 {
                return ControlFlow::Break(());
            }
            (left, from) = (left - 1, entry.next);
            names.push(entry.name.as_bytes().to_vec());
            ControlFlow::Continue(())
        })
        .unwrap();
        if left == 2 {
            break;
        }
    }
    fs.releasedir(fh);
    names.retain(|name| name != b"." && name != b"..");
    names
}

pub(crate) fn content(fs: &ZipFs, attr: &Attr) -> Result<Vec<u8>, FsError> {
    if attr.stat.kind == Kind::Symlink {
        return fs.readlink(attr.ino);
    }
    let opened = fs.open(attr.ino, 0, ME)?;
    let mut content = Vec::new();
    let mut part = vec![0; 70_000];
    let read_all = loop {
        match fs.read(opened.fh, content.len() as u64, &mut part) {
            Ok(0) => break Ok(()),
            Ok(read) => content.extend_from_slice(&part[..read]),
            Err(error) => break Err(error),
        }
    };
    fs.release(opened.fh);
    read_all.map(|()| content)
}

/// The attributes of everything in an archive, by path.
pub(crate) fn walk(fs: &ZipFs) -> BTreeMap<String, Attr> {
    let mut found = BTreeMap::new();
    let mut dirs = vec![(String::new(), Ino::ROOT)];
    while let Some((path, ino)) = dirs.pop() {
        for name in names(fs, ino) {
            let attr = fs.lookup(ino, OsStr::from_bytes(&name)).unwrap();
            let path = format!("{path}{}", String::from_utf8_lossy(&name));
            if attr.stat.kind == Kind::Directory {
                dirs.push((format!("{path}/"), attr.ino));
            }
            assert!(found.insert(path, attr).is_none(), "two of one name");
        }
    }
    found
}

#[test]
fn members_are_served_with_the_attributes_they_were_packed_with() {
    let fs = open("infozip.zip", None);
    let shown = walk(&fs);
    let found: Vec<_> = shown
        .iter()
        .map(|(path, attr)| {
            let is_directory = attr.stat.kind == Kind::Directory;
            (path.as_str(), attr.stat.mode, (!is_directory).then(|| content(&fs, attr).unwrap()))
        })
        .collect();
    let text = |text: &str| Some(text.as_bytes().to_vec());
    let expect = [
        ("dir", 0o755, None),
        ("dir/deep", 0o700, None),
        ("dir/deep/file", 0o644, text("deep\n")),
        ("dir/run.sh", 0o751, text("#!/bin/sh\necho run\n")),
        ("empty", 0o755, None),
        ("hello.txt", 0o644, text("hello\n")),
        ("link", 0o777, text("dir/run.sh")),
    ];
    assert_eq!(found, expect);
    assert_eq!(shown["hello.txt"].stat.mtime_ns, 1_582_979_696_000_000_000);
}

#[test]
fn a_wrong_passphrase_is_an_error_when_a_member_is_opened() {
    for (passphrase, expect) in
        [(Some("secret"), None), (Some("Secret"), Some(Errno::ACCESS)), (None, Some(Errno::ACCESS))]
    {
        let fs = open("aes256.zip", passphrase);
        assert_eq!(fs.check_passphrase().err().map(|error| error.errno()), expect);
        let opened = fs.open(walk(&fs)["text"].ino, 0, ME);
        assert_eq!(opened.err().map(|error| error.errno()), expect);
    }
}

pub(crate) struct Opened {
    pub(crate) bucket: Arc<ZipBucket>,
    sink: Arc<MemorySink>,
    _state: tempfile::TempDir,
}

pub(crate) fn bucket(archive: &Path, sink: Arc<MemorySink>) -> Opened {
    let state = tempfile::tempdir().unwrap();
    let options = ZipOptions { archive: archive.to_owned(), state: state.path().to_owned(), passphrase: None };
    Opened { bucket: ZipBucket::open(options, sink.clone()).unwrap(), sink, _state: state }
}

fn path(text: &str) -> BucketPath {
    BucketPath::new(text).unwrap()
}

#[test]
fn an_import_reports_every_member_once() {
    let opened = bucket(&data("infozip.zip"), Arc::default());
    let mut go_on = 3;
    let stopped = opened.bucket.import(&mut |_| {
        go_on -= 1;
        if go_on == 0 { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    });
    assert!(matches!(stopped, Err(FsError::Interrupted)));
    opened.bucket.close().unwrap();
    // With the same archive, the import continues.
    let opened = bucket(&data("infozip.zip"), opened.sink);
    let (progress, unread) = opened.bucket.import(&mut |_| ControlFlow::Continue(())).unwrap();
    assert_eq!((unread, progress.files + progress.known), (Vec::new(), 4));
    let changes = opened.sink.changes();
    assert!(changes.iter().zip(1..).all(|(change, number)| change.number == number && change.cause == Cause::Import));
    let mut reported: Vec<String> = changes
        .iter()
        .map(|change| match &change.op {
            Op::Mkdir { path, mode } => format!("{path}/ {mode:o}"),
            Op::Put(put) => match &put.content {
                Content::File { size, hashes } => {
                    format!("{} {size} {}", put.path, blake3::Hash::from(hashes.unwrap().blake3))
                }
                Content::Symlink { target } => format!("{} -> {}", put.path, String::from_utf8_lossy(target)),
            },
            other => panic!("{other:?}"),
        })
        .collect();
    reported.sort();
    let hash = |text: &str| blake3::hash(text.as_bytes());
    let expect = [
        "dir/ 755".to_owned(),
        "dir/deep/ 700".to_owned(),
        format!("dir/deep/file 5 {}", hash("deep\n")),
        format!("dir/run.sh 19 {}", hash("#!/bin/sh\necho run\n")),
        "empty/ 755".to_owned(),
        format!("hello.txt 6 {}", hash("hello\n")),
        "link -> dir/run.sh".to_owned(),
    ];
    assert_eq!(reported, expect);
    assert_eq!(opened.bucket.check_archive().unwrap(), Some(ArchiveCheck::Same));
    let mut file = opened.bucket.open_file(&path("dir/run.sh")).unwrap();
    assert_eq!(std::io::read_to_string(&mut file).unwrap(), "#!/bin/sh\necho run\n");
    opened.bucket.close().unwrap();
}

#[test]
fn an_import_continues_only_with_the_archive_it_began_with() {
    let dir = tempfile::tempdir().unwrap();
    let archive = dir.path().join("a.zip");
    std::fs::copy(data("infozip.zip"), &archive).unwrap();
    let opened = bucket(&archive, Arc::default());
    assert!(opened.bucket.import(&mut |_| ControlFlow::Break(())).is_err());
    opened.bucket.close().unwrap();
    std::fs::copy(data("names.zip"), &archive).unwrap();
    let opened = bucket(&archive, opened.sink);
    let changed = opened.bucket.import(&mut |_| ControlFlow::Continue(()));
    assert!(matches!(changed, Err(FsError::Archive(_))), "{changed:?}");
    assert!(matches!(opened.bucket.check_archive().unwrap(), Some(ArchiveCheck::Differs { .. })));
    opened.bucket.close().unwrap();
}

#[test]
fn an_import_is_broken_off_within_a_member() {
    let archive = handmade::archive(&[Member::new("large", vec![b'x'; 5_000_000])]);
    let opened = bucket(archive.path(), Arc::default());
    let mut heard = Vec::new();
    let broken_off = opened.bucket.import(&mut |progress| {
        heard.push((progress.files, progress.bytes));
        if heard.len() == 2 { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    });
    assert!(matches!(broken_off, Err(FsError::Interrupted)), "{broken_off:?}");
    assert!(heard == [(0, 1 << 20), (0, 2 << 20)], "{heard:?}");
    let (progress, unread) = opened.bucket.import(&mut |_| ControlFlow::Continue(())).unwrap();
    assert_eq!((progress.files, progress.bytes, unread.len()), (1, 5_000_000, 0));
    opened.bucket.close().unwrap();
}

#[test]
fn a_pipe_in_the_place_of_an_archive_keeps_nobody_waiting() {
    let dir = tempfile::tempdir().unwrap();
    let archive = dir.path().join("a.zip");
    std::fs::copy(data("infozip.zip"), &archive).unwrap();
    let opened = bucket(&archive, Arc::default());
    opened.bucket.import(&mut |_| ControlFlow::Continue(())).unwrap();
    std::fs::remove_file(&archive).unwrap();
    rustix::fs::mkfifoat(rustix::fs::CWD, &archive, rustix::fs::Mode::RUSR).unwrap();
    assert!(opened.bucket.is_outdated() && opened.bucket.trouble().is_some());
    assert!(matches!(opened.bucket.check_archive(), Err(FsError::Archive(_))));
    opened.bucket.close().unwrap();
    let options = ZipOptions { archive, state: dir.path().join("state"), passphrase: None };
    assert!(matches!(ZipBucket::open(options, Arc::<MemorySink>::default()), Err(FsError::Archive(_))));
}

#[test]
fn members_that_cannot_be_read_are_named_and_not_recorded() {
    let opened = bucket(&data("mismatch.zip"), Arc::default());
    let (progress, unread) = opened.bucket.import(&mut |_| ControlFlow::Continue(())).unwrap();
    assert_eq!((progress.files, unread.len()), (1, 1));
    assert_eq!(unread[0].path, path("shown"));
    assert!(unread[0].problem.contains("disagree"), "{unread:?}");
    opened.bucket.close().unwrap();
    let opened = bucket(&data("aes256.zip"), Arc::default());
    assert!(matches!(opened.bucket.import(&mut |_| ControlFlow::Continue(())), Err(FsError::Passphrase(_))));
    opened.bucket.close().unwrap();
}

#[test]
fn an_archive_written_while_it_is_open_is_not_read_any_more() {
    let dir = tempfile::tempdir().unwrap();
    let archive = dir.path().join("a.zip");
    std::fs::copy(data("infozip.zip"), &archive).unwrap();
    let fs = ZipFs::open(File::open(&archive).unwrap(), Default::default(), None, None).unwrap();
    let hello = walk(&fs)["hello.txt"];
    let opened = fs.open(hello.ino, 0, ME).unwrap();
    File::options().append(true).open(&archive).unwrap().write_all(b"more").unwrap();
    assert_eq!(content(&fs, &hello).unwrap_err().errno(), Errno::IO);
    assert_eq!(fs.read(opened.fh, 0, &mut [0; 3]).unwrap_err().errno(), Errno::IO);
}
