//! When the disk of the ledger fails for a while, nothing is damaged or lost, and the ledger works again when the disk does.

use crate::root::{Ran, TestRoot, finish};
use std::fs;
use std::path::PathBuf;
use std::process::Command;

/// Compile a C file beside this one to a library that changes system calls.
pub(crate) fn library(root: &TestRoot, name: &str) -> PathBuf {
    let library = root.outside().join(name).with_extension("so");
    if library.exists() {
        return library;
    }

    let source = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/it/").to_owned() + name;
    let made = Command::new("cc").args(["-shared", "-fPIC", &source, "-o"]).arg(&library).output().unwrap();
    Ran::from(made).expect(0);
    library
}

#[test]
fn errors_of_the_disk_stop_the_ledger_for_as_long_as_they_last() {
    let root = or_skip!(TestRoot::with_fuse());
    let (library, failing) = (library(&root, "failing_disk.c"), root.outside().join("failing"));
    let mut mount = root.command(&["create", "docs", "--mount"]);
    mount.env("LD_PRELOAD", &library).env("FAILING", &failing);
    finish(mount.spawn().unwrap()).expect(0);
    let cases = [
        ("fdatasync", libc::EIO),
        ("fdatasync", libc::ENOSPC),
        ("write", libc::EIO),
        ("write", libc::EDQUOT),
        ("write", libc::EROFS),
        ("open", libc::EMFILE),
        ("open", libc::ENOMEM),
        ("pread", libc::EIO),
    ];
    for (round, (call, errno)) in cases.into_iter().enumerate() {
        let what = format!("{call} {errno}");
        fs::write(&failing, &what).unwrap();
        // Some writes are recorded before the disk is needed, some wait, and some are refused.
        let mut refused = 0;
        for number in 0..20 {
            refused += usize::from(fs::write(root.mnt("docs", &format!("{round}-{number}")), &what).is_err());
            if number % 5 == 0 {
                root.run("sync");
            }
        }
        eprintln!("{what}: {refused} refused");
        fs::remove_file(&failing).unwrap();
        root.wait_for("the ledger to work again", || fs::write(root.mnt("docs", "after"), &what).is_ok());
        root.wait_for("a block", || root.run("sync").code == 0);
        root.expect_clean(&what);
        root.expect_log_is_backing("docs");
    }
    root.run("unmount docs").expect(0);
    root.expect_no_node();
    root.expect_clean("opened again");
}
