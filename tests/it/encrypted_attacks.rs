//! What a person with the disk does to the stored folder of an encrypted bucket, and who finds it.

use crate::root::TestRoot;
use std::collections::BTreeSet;
use std::fs;
use std::os::unix::fs::{FileExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::process::Command;
use wizefs_fs::BucketPath;
use wizefs_fs::cipher::BucketKeys;

/// Content of the file with this name: five records and a part.
fn content(name: &str) -> Vec<u8> {
    (0..21_000_u32).map(|at| (at % 251) as u8 ^ name.as_bytes()[0]).collect()
}

/// An encrypted bucket `safe` with `a`, `b` and `folder/c`, all recorded, and its key.
struct Safe {
    root: TestRoot,
    keys: BucketKeys,
}

impl Safe {
    fn new() -> Option<Safe> {
        let root = TestRoot::with_fuse()?;
        fs::write(root.outside().join("pass"), "correct horse\n").unwrap();
        root.run("create safe --encrypt --passfile pass --recovery key").expect(0);
        // FORMAT.md section 9.
        let key = fs::read_to_string(root.outside().join("key")).unwrap();
        let (_, secret) = bech32::decode(&key.trim().replace('-', "")).unwrap();
        let safe = Safe { keys: BucketKeys::new(secret[..].try_into().unwrap()), root };
        safe.mount();
        for folder in ["folder", "public"] {
            fs::create_dir(safe.mounted(folder)).unwrap();
        }
        for name in ["a", "b", "folder/c"] {
            fs::write(safe.mounted(name), content(name)).unwrap();
        }
        safe.unmount();
        Some(safe)
    }

    fn mount(&self) {
        self.root.run("mount safe --passfile pass").expect(0);
    }

    fn unmount(&self) {
        self.root.run("unmount safe").expect(0);
    }

    fn mounted(&self, path: &str) -> PathBuf {
        self.root.mnt("safe", path)
    }

    fn stored(&self, path: &str) -> PathBuf {
        let stored = self.keys.stored_path(&BucketPath::new(path).unwrap()).unwrap();
        self.root.path("buckets/safe/data").join(stored.to_string())
    }

    /// Change a stored file without another length.
    fn write(&self, path: &str, at: u64, bytes: &[u8]) {
        let file = fs::OpenOptions::new().write(true).open(self.stored(path)).unwrap();
        file.write_all_at(bytes, at).unwrap();
    }

    /// What `verify` finds, except files that are as they should be.
    fn found(&self) -> Vec<(String, String)> {
        let ran = self.root.run("verify safe --json");
        let text = |value: &serde_json::Value| value.as_str().unwrap_or_default().to_owned();
        let lines = ran.json_lines();
        let found: Vec<_> = lines.iter().map(|line| (text(&line["type"]), text(&line["path"]))).collect();
        assert_eq!(ran.code, if found.len() > 1 { 26 } else { 0 }, "{ran:#?}");
        found.into_iter().filter(|(kind, _)| kind != "summary").collect()
    }
}

/// What reading a file through the mount answers.
#[derive(Debug, PartialEq)]
enum Read {
    /// Its content.
    Good,
    /// `EIO`.
    Refused,
    /// `ENOENT`.
    Missing,
    /// Other bytes than were stored there.
    Wrong,
}

fn read(safe: &Safe, path: &str) -> Read {
    let name = if path == "public/folder/c" { "folder/c" } else { path };
    match fs::read(safe.mounted(path)) {
        Ok(found) if found == content(name) => Read::Good,
        Ok(_) => Read::Wrong,
        Err(error) if error.raw_os_error() == Some(libc::EIO) => Read::Refused,
        Err(error) if error.raw_os_error() == Some(libc::ENOENT) => Read::Missing,
        Err(error) => panic!("{path}: {error}"),
    }
}

/// After `attack` on the unmounted bucket, the mount answers `reads`, and `verify` finds `found`. Other files are not affected.
#[track_caller]
fn check(attack: impl Fn(&Safe), reads: &[(&str, Read)], found: &[(&str, &str)]) {
    let safe = or_skip!(Safe::new());
    attack(&safe);
    safe.mount();
    for (path, expected) in reads {
        assert_eq!(read(&safe, path), *expected, "{path}");
    }
    for path in ["a", "b", "folder/c"].iter().filter(|path| reads.iter().all(|(read, _)| read != *path)) {
        assert_eq!(read(&safe, path), Read::Good, "{path}");
    }
    // Findings come in the order of the encrypted names, which differs from bucket to bucket.
    let expected: BTreeSet<_> = found.iter().map(|(kind, path)| ((*kind).to_owned(), (*path).to_owned())).collect();
    assert_eq!(safe.found().into_iter().collect::<BTreeSet<_>>(), expected);
    safe.unmount();
}

fn copy(from: &Path, to: &Path) {
    assert!(Command::new("cp").arg("-a").args([from, to]).status().unwrap().success());
}

#[test]
#[ignore = "long"]
fn campaign_changed_and_exchanged_records_are_found() {
    check(|safe| safe.write("a", 5000, b"changed"), &[("a", Read::Refused)], &[("damaged", "a")]);
    let exchange = |safe: &Safe| {
        let stored = fs::read(safe.stored("a")).unwrap();
        safe.write("a", 0, &stored[4096..8192]);
        safe.write("a", 4096, &stored[..4096]);
    };
    check(exchange, &[("a", Read::Refused)], &[("damaged", "a")]);
    let from_another = |safe: &Safe| safe.write("a", 4096, &fs::read(safe.stored("b")).unwrap()[4096..8192]);
    check(from_another, &[("a", Read::Refused)], &[("damaged", "a")]);
}

#[test]
#[ignore = "long"]
fn campaign_a_file_of_another_length_or_with_a_hole_is_found() {
    let resize = |by: i64| {
        move |safe: &Safe| {
            let file = fs::OpenOptions::new().write(true).open(safe.stored("a")).unwrap();
            file.set_len(file.metadata().unwrap().len().checked_add_signed(by).unwrap()).unwrap();
        }
    };
    check(resize(-4096), &[("a", Read::Refused)], &[("damaged", "a")]);
    check(resize(1), &[("a", Read::Refused)], &[("damaged", "a")]);
    check(|safe| safe.write("a", 8192, &[0; 4096]), &[("a", Read::Refused)], &[("damaged", "a")]);
}

#[test]
#[ignore = "long"]
fn campaign_an_older_file_and_exchanged_files_are_found() {
    let put_back = |safe: &Safe| {
        copy(&safe.stored("a"), &safe.root.outside().join("old"));
        safe.mount();
        fs::write(safe.mounted("a"), "newer").unwrap();
        safe.unmount();
        copy(&safe.root.outside().join("old"), &safe.stored("a"));
    };
    check(put_back, &[("a", Read::Refused)], &[("damaged", "a")]);
    let exchange = |safe: &Safe| {
        let [a, b, other] = ["a", "b", "other"].map(|path| safe.stored(path));
        fs::rename(&a, &other).unwrap();
        fs::rename(&b, &a).unwrap();
        fs::rename(&other, &b).unwrap();
    };
    check(exchange, &[("a", Read::Refused), ("b", Read::Refused)], &[("damaged", "a"), ("damaged", "b")]);
    let open_up = |safe: &Safe| fs::set_permissions(safe.stored("a"), fs::Permissions::from_mode(0o666)).unwrap();
    check(open_up, &[("a", Read::Good)], &[("damaged", "a")]);
}

#[test]
fn a_folder_that_was_moved_or_put_back_is_found() {
    let moved = |safe: &Safe| fs::rename(safe.stored("folder"), safe.stored("public/folder")).unwrap();
    let reads = [("public/folder/c", Read::Refused), ("folder/c", Read::Missing)];
    let found =
        [("missing", "folder"), ("missing", "folder/c"), ("foreign", "public/folder"), ("foreign", "public/folder/c")];
    check(moved, &reads, &found);
    let put_back = |safe: &Safe| {
        copy(&safe.stored("folder"), &safe.root.outside().join("old"));
        safe.mount();
        fs::write(safe.mounted("folder/c"), "newer").unwrap();
        safe.unmount();
        fs::remove_dir_all(safe.stored("folder")).unwrap();
        copy(&safe.root.outside().join("old"), &safe.stored("folder"));
    };
    check(put_back, &[("folder/c", Read::Refused)], &[("damaged", "folder/c")]);
}

#[test]
#[ignore = "long"]
fn campaign_an_older_bucket_is_found_file_by_file_and_an_older_root_by_a_checkpoint() {
    let put_back = |safe: &Safe| {
        let [data, old] = [safe.root.path("buckets/safe/data"), safe.root.outside().join("old")];
        copy(&data, &old);
        safe.mount();
        fs::write(safe.mounted("a"), "newer").unwrap();
        safe.unmount();
        fs::remove_dir_all(&data).unwrap();
        copy(&old, &data);
    };
    check(put_back, &[("a", Read::Refused)], &[("damaged", "a")]);

    let safe = or_skip!(Safe::new());
    let [root, old] = [safe.root.path(""), safe.root.outside().join("old")];
    safe.root.expect_no_node();
    copy(&root, &old);
    safe.mount();
    fs::write(safe.mounted("a"), "newer").unwrap();
    safe.unmount();
    safe.root.run("witness -o kept").expect(0);
    safe.root.expect_no_node();
    fs::remove_dir_all(&root).unwrap();
    copy(&old, &root);
    safe.mount();
    fs::write(safe.mounted("b"), "another history").unwrap();
    fs::write(safe.mounted("folder/c"), "another history").unwrap();
    safe.unmount();
    safe.root.run("witness -o kept").expect(26);
}

#[test]
#[ignore = "long"]
fn campaign_what_was_added_renamed_or_removed_is_found() {
    let added = |safe: &Safe| copy(&safe.stored("a"), &safe.stored("new"));
    check(added, &[("new", Read::Refused)], &[("foreign", "new")]);
    let renamed = |safe: &Safe| fs::rename(safe.stored("a"), safe.stored("").join("plain-name")).unwrap();
    check(renamed, &[("a", Read::Missing)], &[("missing", "a"), ("foreign", "plain-name")]);
    check(|safe| fs::remove_file(safe.stored("a")).unwrap(), &[("a", Read::Missing)], &[("missing", "a")]);
    let folder = |safe: &Safe| fs::remove_dir_all(safe.stored("folder")).unwrap();
    check(folder, &[("folder/c", Read::Missing)], &[("missing", "folder"), ("missing", "folder/c")]);
}

/// The layer compares a file when it is opened. From then on, each record is checked by itself.
#[test]
fn of_an_open_file_only_the_changed_record_is_refused_and_an_older_one_is_not_signed() {
    let safe = or_skip!(Safe::new());
    let old = fs::read(safe.stored("a")).unwrap();
    safe.mount();
    let file = fs::OpenOptions::new().read(true).write(true).open(safe.mounted("a")).unwrap();
    file.write_all_at(&[7; 4040], 0).unwrap();
    safe.write("a", 4096 * 4 + 100, b"changed");
    let mut piece = [0; 100];
    let found = file.read_exact_at(&mut piece, 4040 * 4 + 200).map_err(|error| error.raw_os_error());
    assert_eq!(found, Err(Some(libc::EIO)));
    file.read_exact_at(&mut piece, 4040 * 2).unwrap();
    assert_eq!(piece, content("a")[4040 * 2..][..100]);
    safe.write("a", 4096 * 4, &old[4096 * 4..4096 * 5]);
    drop(file);
    let file = fs::OpenOptions::new().read(true).write(true).open(safe.mounted("a")).unwrap();
    // The record as it was before it was written.
    safe.write("a", 0, &old[..4096]);
    file.write_all_at(b"x", 4040 * 5).unwrap();
    drop(file);
    safe.root.run("sync").expect(0);
    assert_eq!(fs::read(safe.mounted("a")).unwrap_err().raw_os_error(), Some(libc::EIO));
    assert_eq!(safe.found().len(), 1);
    safe.unmount();
}

#[test]
fn equal_names_look_equal_and_nothing_else_of_them_shows() {
    let safe = or_skip!(Safe::new());
    let name = |path: &str| safe.stored(path).file_name().unwrap().to_owned();
    assert_eq!(name("folder/a"), name("public/a"));
    assert_eq!(name("a").len(), name("exactly16bytes..").len(), "names of up to 16 bytes have one length");
}
