//! Owners, times, extended attributes, access control lists, hard links and holes on a bucket's new home.

use crate::cluster::expect_votes;
use crate::copy_costs::mounted_on;
use crate::root::TestRoot;

/// Everything about the files in the mount that is not their content or their inode number.
const FACTS: &str = r#"cd root/mnt/docs; find . | sort | xargs stat -c '%n %a %u:%g %h %y'
    find . ! -type l | sort | xargs python3 -c 'import os, sys
for path in sys.argv[1:]: print(path, [(name, os.getxattr(path, name)) for name in sorted(os.listxattr(path))])'"#;

/// Makes files, and changes them when the copies have them. Only root can give files away.
const WORK: &str = r#"cd root/mnt/docs; mkdir private; ln -s given symlink
    for name in given dated tagged salaries linked private/a; do echo $name > $name; done; truncate -s 9M image
    wizefs sync docs --copies 2
    tag() { python3 -c 'import os, sys; os.setxattr(sys.argv[1], "user.case", b"17")' $1; }
    ln linked private/link; tag tagged; tag private; chmod 444 tagged; wizefs sync docs --copies 2
    setfacl -m u:1001:-,m::r salaries; setfacl -d -m u:1001:r private
    [ $UID != 0 ] || { chown -h 1001:1002 given private symlink; chgrp 2000 salaries; }
    wizefs sync docs --copies 2"#;

fn has_lists(root: &TestRoot) -> bool {
    let has_lists = root.shell("touch probe; setfacl -m u:1001:r probe || echo no").stdout.is_empty();
    if !has_lists {
        skipped!("the disk keeps no lists, or there is no setfacl");
    }
    has_lists
}

#[test]
fn get_does_not_give_the_mask_of_an_acl_to_the_group() {
    let root = or_skip!(TestRoot::with_fuse().filter(has_lists));
    root.shell(
        "wizefs create docs --mount; cd root/mnt/docs
        for name in plain secret; do echo $name > $name; chmod 640 $name; done
        setfacl -m g::-,u:1001:r secret; wizefs sync docs; cd -

        for name in plain secret; do wizefs get $name docs $name; wizefs get $name docs $name.old --at now; done
        test \"$(stat -c %a root/mnt/docs/secret secret secret.old plain plain.old | xargs)\" = '640 600 600 640 640'",
    );
}

#[test]
fn a_planned_hand_loses_nothing() {
    let roots = or_skip!(mounted_on(&["office", "lab"]).filter(|roots| has_lists(&roots[0])));
    roots[0].shell(&format!("{WORK}; touch -d 2020-01-01 dated private; touch -hd 2021-01-01 symlink; tag dated"));
    let before = roots[0].shell(FACTS).stdout;
    roots[0].shell("wizefs unmount docs; wizefs hand docs lab");
    roots[1].run_long("mount docs").expect(0);
    assert_eq!(roots[1].shell(FACTS).stdout, before);
    roots[1].shell(
        "[ $(stat -c %b root/buckets/docs/data/image) -lt 99 ]; wizefs verify docs
        echo more >> root/mnt/docs/linked; wizefs sync docs --copies 2; grep more root/mnt/docs/private/link",
    );
    let before = roots[1].shell(FACTS).stdout;
    roots[1].shell("wizefs unmount docs; wizefs hand docs $(wizefs nodes | awk 'NR == 2 { print $1 }')");
    roots[0].run_long("mount docs").expect(0);
    assert_eq!(roots[0].shell(FACTS).stdout, before);
    roots[0].shell("wizefs verify docs; wizefs unmount docs");
}

#[test]
fn after_a_forced_hand_no_file_is_open_to_more_people() {
    let roots = or_skip!(mounted_on(&["office", "lab", "vault"]).filter(|roots| has_lists(&roots[0])));
    expect_votes(&roots[0], 3);
    // The new home gets everything from another copy.
    roots[1].run("stop").expect(0);
    roots[0].shell(WORK);
    let access = "cd root/mnt/docs; find . ! -type l | sort | xargs getfacl -n; stat -c %u symlink";
    let before = roots[0].shell(access).stdout;
    roots[0].kill_node();
    roots[1].run("node").expect(0);
    roots[1].wait_for("the files", || roots[1].path("buckets/docs/data/private/link").exists());
    roots[1].shell("wizefs hand docs lab --force; wizefs mount docs");
    assert_eq!(roots[1].shell(access).stdout, before);
    roots[1].run("unmount docs").expect(0);
}

#[test]
fn a_hand_that_would_lose_attributes_is_refused_as_root() {
    let roots = vec![TestRoot::new(), TestRoot::new()];
    std::fs::create_dir_all(roots[1].path("buckets")).unwrap();
    // This file system has no extended attributes.
    if let Err(e) =
        rustix::mount::mount("ramfs", roots[1].path("buckets"), "ramfs", rustix::mount::MountFlags::empty(), None)
    {
        return skipped!("this test mounts a disk, as root: {e}");
    }
    let roots = crate::cluster::joined(roots, &["office", "lab"]);
    roots[0].shell(
        r#"mkdir work; echo a > work/a; python3 -c 'import os; os.setxattr("work/a", "user.case", b"17")'
        wizefs create docs --from work"#,
    );
    let refused = roots[0].run_long("hand docs lab").expect(1).stderr;
    assert!(refused.contains("would lose the extended attributes of docs/a"), "{refused}");
    roots[0].run_long("hand docs lab --force").expect(0);
    assert_eq!(roots[1].run("get a docs -").expect(0).stdout, "a\n");
}

#[test]
fn a_list_that_no_copy_has_fetched_gives_the_group_no_rights() {
    let roots = or_skip!(mounted_on(&["office", "lab", "vault"]).filter(|roots| has_lists(&roots[0])));
    expect_votes(&roots[0], 3);
    roots[0].shell("wizefs create own --copies 2; wizefs mount own; cd root/mnt/own; echo a > a; chmod 600 a; wizefs sync own --copies 2");
    let holder = roots[1..].iter().find(|root| root.path("buckets/own/data/a").exists()).unwrap();
    holder.run("stop").expect(0);
    roots[0].shell("cd root/mnt/own; setfacl -m u:1001:rw a; mkdir later; wizefs sync own");
    roots[0].kill_node();
    holder.run("node").expect(0);
    holder.wait_for("the last changes", || holder.path("buckets/own/data/later").exists());
    holder.run_long(&format!("hand own {} --force", crate::cluster::name_of(holder))).expect(0);
    holder.run_long("verify own").expect(0);
    assert_eq!(holder.shell("stat -c %a root/buckets/own/data/a").stdout, "600\n");
}

#[test]
fn a_new_list_of_an_open_file_reaches_the_copy() {
    let roots = or_skip!(mounted_on(&["office", "lab"]).filter(|roots| has_lists(&roots[0])));
    roots[0].shell(
        "cd root/mnt/docs; exec 3>> log; echo one >&3; wizefs sync docs --copies 2
        setfacl -m u:1001:-,m::r log; wizefs sync docs --copies 2",
    );
    roots[1].shell("getfacl -n root/buckets/docs/data/log | grep -x user:1001:---");
    roots[0].run("unmount docs").expect(0);
}
