//! What a member that is not trusted cannot do to the port, the addresses and the copies of another, and the limit of one change.

use crate::agreement::eventually;
use crate::cluster::{expect_one_history, machines, nodes, status};
use crate::lying_peer::{Liar, ask, connect, connect_silently, place};
use crate::root::TestRoot;
use crate::stake::{Consortium, requested};
use serde_json::{Value, json};
use std::net::TcpListener;
use wizefs_datadir::root::Root;
use wizefs_peer::PeerKeys;

#[test]
fn neither_strangers_nor_a_member_can_take_the_places_of_others() {
    let roots = machines(&["office", "lab", "vault"]);
    let (lab, vault, (address, key)) = (Liar::instead_of(&roots[1]), Liar::instead_of(&roots[2]), place(&roots[0]));
    let outsider = TestRoot::new();
    outsider.run("create own").expect(0);
    let stranger = PeerKeys::of(&Root::new(&outsider.path(""))).unwrap();
    let status_on = |sender: &mut _| lab.runtime.block_on(ask(sender, "GET", "/peer/inv?after=0", Vec::new())).0;
    let connected = |keys: &PeerKeys| {
        let mut sender = lab.runtime.block_on(connect(keys, address, key));
        status_on(&mut sender);
        sender
    };
    let (mut honest, mut joining) = (connected(&lab.keys), connected(&stranger));
    let mut greedy: Vec<_> = (0..70).map(|_| connected(&vault.keys)).collect();
    let _flood: Vec<_> = (0..100).map(|_| lab.runtime.block_on(connect_silently(address))).collect();
    assert_eq!([&mut connected(&lab.keys), &mut honest, &mut joining].map(status_on), [200, 200, 403]);
    eventually("its oldest connections to end", || greedy[..70 - 16].iter().all(|sender| sender.is_closed()));
    assert!(greedy[70 - 16..].iter_mut().all(|sender| status_on(sender) == 200));
}

#[test]
fn a_member_cannot_change_where_another_is_looked_for() {
    let Consortium { roots } = Consortium::new();
    let (office, lab) = (&roots[0], &roots[1]);
    eventually("all to be reached", || nodes(office).iter().all(|node| node["reachable"] == true));
    let addresses = || nodes(office).iter().map(|node| node["address"].clone()).collect::<Vec<_>>();
    let (before, chain) = (addresses(), status(office)["ledger"]["chain"].clone());
    lab.run_long("stop").expect(0);
    let (liar, (address, key)) = (Liar::instead_of(&roots[3]), place(office));
    let decoy = TcpListener::bind("127.0.0.1:0").unwrap();
    let decoy = decoy.local_addr().unwrap();
    let [of_lab, own] = [place(lab).1, liar.keys.public()].map(|key| wizefs_api::hex(&key));
    let names = json!({ decoy.to_string(): u64::MAX });
    let version = json!({
        "protocol": 1, "rules": wizefs_ledger::RULES, "chain": chain, "height": 0, "time_us": 0, "port": decoy.port(),
        "addresses": { "2": decoy, "999": decoy }, "names": { &of_lab: names, &own: names },
    });
    let mut sender = liar.runtime.block_on(liar.connect(address, key));
    let (code, reply) = liar.runtime.block_on(ask(&mut sender, "POST", "/peer/version", version.to_string().into()));
    assert_eq!(code, 200, "{}", String::from_utf8_lossy(&reply));
    let reply: Value = serde_json::from_slice(&reply).unwrap();
    assert_eq!(
        [&reply["addresses"]["999"], &reply["names"][&of_lab], &reply["names"][&own]],
        [&Value::Null, &Value::Null, &names]
    );
    assert_eq!(addresses(), before);
    office.run_long("stop").expect(0);
    office.run("node").expect(0);
    assert_eq!(addresses(), before);
}

/// Prints the permission bits of the files in a folder, whether they are the user's own, and their extended attributes.
const RIGHTS: &str = r#"rights() { (cd $1; python3 -c 'import os
for path in ["shared", "shared/tool"]:
    found = os.stat(path)
    print(oct(found.st_mode)[-4:], (found.st_uid, found.st_gid) == (os.getuid(), os.getgid()), os.listxattr(path))') }"#;

#[test]
fn a_home_gives_no_rights_on_another_machine() {
    or_skip!(TestRoot::with_fuse());
    let Consortium { roots } = Consortium::new();
    let (office, lab) = (&roots[0], &roots[1]);
    office.shell(
        r#"mkdir -p work/shared; cd work; echo tool > shared/tool
        [ $UID != 0 ] || chown -R 1001:1002 shared
        python3 -c 'import os; os.setxattr("shared/tool", "user.case", b"17")'
        setfacl -m u:1001:r shared shared/tool || true; chmod 2755 shared; chmod 6755 shared/tool
        cd ..; wizefs create docs --from work --versions off; wizefs bucket readers docs lab"#,
    );
    let expect_no_rights = |script: &str, folder: &str| {
        let found = lab.shell(&format!("{RIGHTS}\n({script}) >&2; rights {folder}")).stdout;
        assert_eq!(found.replace("'user.case'", ""), "0755 True []\n0755 True []\n");
        found.contains("user.case")
    };
    lab.shell("wizefs mount docs; wizefs unmount docs");
    office.run_long("sync docs --copies 2").expect(0);
    assert!(expect_no_rights("wizefs verify docs", "root/buckets/docs/data"));
    expect_no_rights("wizefs restore docs --at now --to out", "out");
    let id = requested(office.run_long("hand docs lab"));
    lab.run_long(&format!("agree {id} -y")).expect(0);
    office.run_long("hand docs lab").expect(0);
    let repair = "wizefs mount docs; wizefs unmount docs; wizefs verify docs
        rm root/buckets/docs/data/shared/tool; wizefs repair docs; wizefs verify docs";
    expect_no_rights(repair, "root/buckets/docs/data");
}

#[test]
fn a_home_cannot_take_the_versions_of_a_copy_away() {
    or_skip!(TestRoot::with_fuse());
    let Consortium { roots } = Consortium::new();
    let (office, lab) = (&roots[0], &roots[1]);
    office
        .shell("wizefs create docs --versions off; echo first > a; wizefs put a docs; wizefs bucket readers docs lab");
    lab.shell("wizefs mount docs; wizefs unmount docs");
    office.run_long("sync docs --copies 2").expect(0);
    let block = status(office)["ledger"]["height"].clone();
    office.shell("echo second > a; wizefs put a docs; wizefs sync docs --copies 2; wizefs delete docs -y");
    expect_one_history(&[office, lab]);
    lab.shell(&format!("wizefs sync; wizefs restore docs --at {block} --to out; grep -x first out/a"));
}

#[test]
#[ignore = "long"]
fn campaign_a_home_cannot_take_the_key_of_old_versions_away() {
    or_skip!(TestRoot::with_fuse());
    let Consortium { roots } = Consortium::new();
    let (office, lab) = (&roots[0], &roots[1]);
    office.shell(
        "echo 'five words make a passphrase' > pass; echo 'and five make another one' > next; echo first > a
        wizefs create safe --encrypt --passfile pass --mount; wizefs put a safe; wizefs unmount safe
        wizefs bucket readers safe lab",
    );
    lab.shell("echo 'five words make a passphrase' > pass; wizefs mount safe --passfile pass; wizefs unmount safe");
    office.run_long("sync safe --copies 2").expect(0);
    let block = status(office)["ledger"]["height"].clone();
    office.shell("wizefs bucket passwd safe --passfile pass --new-passfile next; wizefs sync safe --copies 2");
    lab.shell(&format!(
        "wizefs sync; never 12 wizefs mount safe --passfile pass; wizefs mount safe --at {block} --passfile pass
        grep -x first root/mnt/safe@{block}/a; wizefs unmount safe@{block}"
    ));
}

#[test]
#[ignore = "long"]
fn campaign_a_folder_with_more_files_than_one_change_may_have_is_removed_all_the_same() {
    let Consortium { roots } = Consortium::new();
    let office = &roots[0];
    office.shell(
        "mkdir -p work/large; (cd work/large; seq 4200 | xargs touch); echo stays > work/a
        wizefs create docs --from work; mv work/large away; wizefs accept docs --all -y; wizefs verify docs",
    );
    expect_one_history(&roots.iter().collect::<Vec<_>>());
    let newest = roots[1].run("log -n 300 --json").expect(0).json_lines();
    let count = |op: &str| newest.iter().filter(|line| line["op"] == op).count();
    assert!(count("rmdir") == 1 && count("remove") > 4200 - 4096, "{newest:?}");
    office.shell("wizefs nodes --policy > keys; wizefs export docs package");
    assert_eq!(office.run_long("verify package --export --policy keys --json").expect(0).json()["complete"], true);
}
