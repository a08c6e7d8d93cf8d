//! An entry keeps its recorded owner and ACL on a home that cannot set them.

use crate::root::TestRoot;
use crate::stake::{Consortium, requested};

const AS_USER: &str =
    r#"as_user() { setpriv --reuid 1000 --regid 1000 --clear-groups "$@"; }; wizefs() { as_user "$0" "$@"; }"#;
const RIGHTS: &str = "cd root/mnt/docs; find . -mindepth 1 | sort | xargs getfacl -n";
const FILES: &str =
    "cd root/mnt/docs; mkdir hr; for name in pay edited put revoked saved backed-up; do echo $name > hr/$name; done
    chown -R 1502:1601 hr; chmod 2770 hr; chmod 660 hr/*; setfacl -m u:1503:r hr/pay; cd -";

fn take_over_and_hand_back(create: &str, mount: &str) {
    let office = or_skip!(TestRoot::with_fuse());
    let laptop = TestRoot::new();
    let on_laptop = |script: &str| laptop.shell(&format!("{AS_USER}; {script}"));
    let passphrase = "echo four words are enough > pass";
    laptop.shell(&format!("{passphrase}; chown -R 1000:1000 ."));
    office.shell(&format!("{passphrase}; wizefs create docs {create}; wizefs mount docs {mount}; {FILES}"));
    let line = office.run("invite --at 127.0.0.1:0 --roaming --as office").expect(0).stdout;
    on_laptop(&format!("{} --as laptop", line.trim()));
    office.shell("wizefs sync docs --copies 2");
    let before = office
        .shell(&format!("cd root/mnt/docs/hr; chmod 740 revoked; install -o 1000 -g 1601 -m 644 pay new; (cd - > /dev/null; {RIGHTS}); chmod 660 revoked; rm new"))
        .stdout;
    office.shell("wizefs sync docs --copies 2; wizefs stop");

    on_laptop("eventually wizefs recover --yes; wizefs hand docs laptop --force; wizefs stop");
    laptop.expect_no_node();
    // That user may not open the machine's device.
    on_laptop(&format!(
        r#"mknod -m 666 fuse c 10 229; export -f as_user wizefs; unshare --mount bash -euxc 'mount --bind fuse /dev/fuse
        wizefs node; wizefs mount docs {mount}; echo new | wizefs put - docs/hr/put
        as_user sh -ec "cd root/mnt/docs/hr; stat -c %a pay | grep -x 600; echo more >> edited; chmod 740 revoked; echo new > new
            sed -i s/saved/again/ saved; (umask 77; echo pay > tmp); mv tmp pay; mv backed-up old; (umask 77; echo again > backed-up); rm old"
        wizefs sync --strict; wizefs verify docs; wizefs unmount docs' "$0""#
    ));
    let line = on_laptop("wizefs invite --at 127.0.0.1:0").stdout;
    office.shell(&format!("{} --again --as office", line.trim()));
    on_laptop("wizefs hand docs office");

    office.shell(&format!("wizefs mount docs {mount}; grep more root/mnt/docs/hr/edited; wizefs verify docs"));
    assert_eq!(office.shell(RIGHTS).stdout, before);
}

#[test]
fn a_laptop_of_an_ordinary_user_passes_owners_and_modes_on_as_root() {
    take_over_and_hand_back("", "");
}

#[test]
fn it_does_so_for_an_encrypted_bucket_as_root() {
    take_over_and_hand_back("--encrypt --passfile pass", "--passfile pass");
}

#[test]
fn a_planned_hand_to_a_laptop_and_back_loses_no_owner_as_root() {
    let office = or_skip!(TestRoot::with_fuse());
    let laptop = TestRoot::new();
    office.shell(&format!("wizefs create docs --mount; {FILES}"));
    let before = office.shell(RIGHTS).stdout;
    let line = office.run("invite --at 127.0.0.1:0 --roaming --as office").expect(0).stdout;
    laptop.shell(&format!("chown 1000:1000 .; {AS_USER}; {} --as laptop", line.trim()));

    office.shell("wizefs unmount docs; wizefs hand docs laptop");
    laptop.shell(&format!("{AS_USER}; wizefs hand docs office 2> said; never 1 grep permissions said"));
    office.shell("wizefs mount docs");
    assert_eq!(office.shell(RIGHTS).stdout, before);
}

#[test]
#[ignore = "long"]
fn campaign_a_bucket_that_is_lent_under_stake_returns_with_its_rights_as_root() {
    or_skip!(TestRoot::with_fuse());
    let all = Consortium::new();
    let [office, lab, ..] = &all.roots;
    let hand = |from: &TestRoot, to: &TestRoot, name: &str| {
        from.shell("wizefs unmount docs");
        to.run_long(&format!("agree {} -y", requested(from.run_long(&format!("hand docs {name}"))))).expect(0);
        from.run_long(&format!("hand docs {name}")).expect(0);
        to.run_long("mount docs").expect(0);
    };
    office.shell(&format!("wizefs create docs --mount; {FILES}; wizefs sync"));
    let before = office.shell(RIGHTS).stdout;

    hand(office, lab, "lab");
    lab.shell(
        "test $(stat -c %u:%a root/mnt/docs/hr/pay) = 0:600; echo more | tee -a root/mnt/docs/hr/{pay,edited}
        wizefs sync --strict; wizefs verify docs; wizefs restore docs/hr --at now --to back
        test $(stat -c %u back/put) = 0",
    );
    hand(lab, office, "office");
    office.shell("wizefs verify docs; grep more root/mnt/docs/hr/pay");
    assert_eq!(office.shell(RIGHTS).stdout, before);
}
