//! Where machines find one another: by IPv6, under host names, and at new addresses.

use crate::agreement::{eventually, put_finally};
use crate::cluster::{expect_votes, machines, name_of, nodes};
use crate::partitions::Network;
use crate::root::{Ran, TestRoot};
use rustix::thread::{UnshareFlags, unshare_unsafe};
use std::fs;
use std::net::SocketAddr;
use std::process::Command;

fn join(host: &TestRoot, invite: &str, root: &TestRoot, flags: &str) {
    let line = host.run(invite).expect(0).stdout;
    root.run_long(&format!("{} {flags}", line.trim().strip_prefix("wizefs ").unwrap())).expect(0);
}

/// The address that a machine has for a node.
fn address(root: &TestRoot, name: &str) -> Option<SocketAddr> {
    let nodes = nodes(root);
    nodes.iter().find(|node| node["name"] == name)?["address"].as_str()?.parse().ok()
}

fn reaches_all(root: &TestRoot) -> bool {
    nodes(root).iter().all(|node| node["reachable"] == true)
}

/// Stop a machine. Returns its port.
fn stop(root: &TestRoot) -> u16 {
    let port = address(root, &name_of(root)).unwrap().port();
    root.run_long("stop").expect(0);
    port
}

#[test]
fn machines_join_by_ipv6_and_by_ipv4_as_root() {
    let Ok(network) = Command::new("ip").arg("-V").output().and_then(|_| Network::new()) else {
        return skipped!("this test makes a network with the program ip, as root");
    };
    if fs::metadata("/proc/net/if_inet6").is_err() {
        return skipped!("this test needs IPv6");
    }
    network.ip("link set lo up");
    network.ip("address add fd00::1/128 dev lo nodad");
    let [office, lab, vault, old] = [(); 4].map(|()| TestRoot::new());
    network.within(|| {
        join(&office, "invite --as office", &lab, "--as lab --peer-listen [::]:0");
        join(&office, "invite --at 127.0.0.1", &vault, "--as vault --peer-listen 0.0.0.0:0");
        let refused = old.run("invite --peer-listen 0.0.0.0:0").expect(2);
        assert!(refused.stderr.contains("only on IPv4"), "{refused:?}");
    });
    expect_votes(&office, 3);
    assert_eq!(address(&office, "lab").unwrap().ip().to_string(), "fd00::1");
    assert_eq!(address(&office, "vault").unwrap().ip().to_string(), "127.0.0.1");
    lab.run_long("create docs").expect(0);
}

#[test]
fn machines_with_new_addresses_are_found_under_their_names_as_root() {
    // SAFETY: only this thread, and what it starts, gets other mounts.
    if unsafe { unshare_unsafe(UnshareFlags::NEWNS) }.is_err() {
        return skipped!("this test has a hosts file of its own, as root");
    }
    let [office, lab, vault] = [(); 3].map(|()| TestRoot::new());
    let hosts = office.outside().join("hosts");
    // Nobody listens at the first address of the name.
    let name_is_at = |ip: &str| {
        fs::write(&hosts, format!("127.0.0.1 localhost\n127.0.0.9 office.test\n{ip} office.test\n")).unwrap();
    };
    let run = |line: &[&str]| Ran::from(Command::new(line[0]).args(&line[1..]).output().unwrap()).expect(0);
    name_is_at("127.0.0.1");
    run(&["mount", "--make-rprivate", "/"]);
    run(&["mount", "--bind", hosts.to_str().unwrap(), "/etc/hosts"]);
    join(
        &office,
        "invite --as office --at office.test:0 --peer-listen 127.0.0.1:0",
        &lab,
        "--as lab --peer-listen 127.0.0.1:0",
    );
    // This machine has never been given the name.
    join(&lab, "invite", &vault, "--as vault");
    expect_votes(&office, 3);
    eventually("greetings", || reaches_all(&vault));
    office.run_long("create docs").expect(0);
    let ports = [&office, &lab, &vault].map(stop);
    name_is_at("127.0.0.2");
    office.run(&format!("node --peer-listen 127.0.0.2:{}", ports[0])).expect(0);
    vault.run("node --peer-listen 127.0.0.3:0").expect(0);
    put_finally(&office, "docs", "without-lab");
    lab.run("node --peer-listen 127.0.0.4:0").expect(0);
    eventually("all to reach one another", || [&office, &lab, &vault].into_iter().all(reaches_all));
    run(&["umount", "--lazy", "/etc/hosts"]);
}

#[test]
fn a_machine_is_told_the_new_address_of_another() {
    let roots = machines(&["office", "lab"]);
    let name = name_of(&roots[0]);
    // The connection that exists does not hide that an address is that of another machine.
    eventually("both to reach one another", || roots.iter().all(reaches_all));
    let listed = crate::cluster::nodes(&roots[0]);
    let lab = listed.iter().find(|node| node["name"] == "lab").unwrap()["address"].as_str().unwrap();
    assert_eq!(roots[0].run(&format!("nodes lab --at {lab} --quiet")).expect(0).stderr, "");
    let wrong = roots[1].run(&format!("nodes {name} --at {lab} --quiet")).expect(0);
    assert!(wrong.stderr.contains("does not answer"), "{wrong:?}");
    let port = stop(&roots[0]);
    stop(&roots[1]);
    roots[1].run("node --peer-listen 127.0.0.3:0").expect(0);
    roots[1].run("nodes nobody --at 127.0.0.2").expect(1);
    roots[1].run(&format!("nodes {name} --at a/b")).expect(2);
    let told = roots[1].run(&format!("nodes {name} --at 127.0.0.2:{port}")).expect(0);
    assert!(told.stderr.contains("does not answer"), "{told:?}");
    roots[1].kill_node();
    roots[1].run("node").expect(0);
    roots[0].run(&format!("node --peer-listen 127.0.0.2:{port}")).expect(0);
    eventually("a bucket", || roots[1].run_long("create docs").code == 0);
}
