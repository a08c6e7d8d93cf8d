//! The space of removed files returns, although the node frees many small ones together.

use crate::root::TestRoot;
use std::fs;

#[test]
fn the_node_keeps_no_removed_file_open() {
    let root = or_skip!(TestRoot::with_fuse());
    root.run("create docs --mount").expect(0);
    let dir = root.mnt("docs", "many");
    fs::create_dir(&dir).unwrap();
    (0..500).for_each(|n| fs::write(dir.join(n.to_string()), [7; 4096]).unwrap());
    root.run("sync").expect(0);
    let descriptors = format!("/proc/{}/fd", root.node().unwrap().as_raw_nonzero());
    let open = || {
        let targets = fs::read_dir(&descriptors).unwrap().filter_map(|fd| fs::read_link(fd.ok()?.path()).ok());
        targets.filter(|target| target.to_string_lossy().contains("/many")).count()
    };
    assert_ne!(open(), 0);
    fs::remove_dir_all(&dir).unwrap();
    root.wait_for("the node to close them", || open() == 0);
    root.run("verify docs").expect(0);
    root.run("unmount docs").expect(0);
}
