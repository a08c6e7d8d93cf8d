//! Connections that work in one direction only. Each node has a network of its own, in which the test drops what it sends.

use crate::agreement::{Finals, expect_agreement, master, put_finally};
use crate::cluster::expect_votes;
use crate::root::{Ran, TestRoot};
use rustix::thread::{LinkNameSpaceType, UnshareFlags, move_into_link_name_space, unshare_unsafe};
use std::fs::File;
use std::io;
use std::os::fd::{AsFd, AsRawFd};
use std::process::Command;

const NAMES: [&str; 3] = ["office", "lab", "vault"];

/// A network that exists as long as this value and the processes in it.
pub(crate) struct Network(File);

impl Network {
    pub(crate) fn new() -> io::Result<Network> {
        let made = std::thread::spawn(|| {
            // SAFETY: only this thread gets another network, and it ends at once.
            unsafe { unshare_unsafe(UnshareFlags::NEWNET) }?;
            File::open("/proc/thread-self/ns/net").map(Network)
        });
        made.join().unwrap()
    }

    /// Work in this network. Processes that are started stay in it.
    pub(crate) fn within<T: Send>(&self, work: impl FnOnce() -> T + Send) -> T {
        let work = || {
            move_into_link_name_space(self.0.as_fd(), Some(LinkNameSpaceType::Network)).unwrap();
            work()
        };
        std::thread::scope(|scope| scope.spawn(work).join().unwrap())
    }

    #[track_caller]
    pub(crate) fn ip(&self, line: &str) {
        let ran = self.within(|| Command::new("ip").args(line.split(' ')).output().unwrap());
        Ran::from(ran).expect(0);
    }

    /// Its path for the program `ip`.
    fn path(&self) -> String {
        format!("/proc/{}/fd/{}", std::process::id(), self.0.as_raw_fd())
    }
}

fn address(at: usize) -> String {
    format!("10.77.0.{}", at + 1)
}

/// A network for each node, which are connected by a switch. None, with a message, if this process may not make them.
fn connected() -> Option<(Network, Vec<Network>)> {
    let made = Command::new("ip").arg("-V").output().and_then(|_| (0..=NAMES.len()).map(|_| Network::new()).collect());
    let mut networks: Vec<Network> = match made {
        Ok(networks) => networks,
        Err(e) => {
            skipped!("this test makes networks with the program ip, as root: {e}");
            return None;
        }
    };
    let switch = networks.pop()?;
    switch.ip("link add name switch type bridge");
    switch.ip("link set switch up");
    for (at, network) in networks.iter().enumerate() {
        switch.ip(&format!("link add name port{at} type veth peer name eth0 netns {}", network.path()));
        switch.ip(&format!("link set port{at} master switch up"));
        network.ip(&format!("address add {}/24 dev eth0", address(at)));
        network.ip("link set eth0 up");
        network.ip("link set lo up");
    }
    Some((switch, networks))
}

/// Make these roots the nodes of one chain, each in its network.
fn joined(networks: &[Network]) -> Vec<TestRoot> {
    let roots: Vec<TestRoot> = NAMES.iter().map(|_| TestRoot::new()).collect();
    for at in 1..NAMES.len() {
        let line = networks[0].within(|| roots[0].run(&format!("invite --at {}", address(0)))).expect(0).stdout;
        let line = format!("{} --as {}", line.trim().strip_prefix("wizefs ").unwrap(), NAMES[at]);
        networks[at].within(|| roots[at].run_long(&line)).expect(0);
    }
    roots
}

#[test]
fn connections_that_work_in_one_direction_stop_nobody_as_root() {
    let (_switch, networks) = or_skip!(connected());
    let roots = joined(&networks);
    let (all, mut finals) = (roots.iter().collect::<Vec<_>>(), Finals::default());
    expect_votes(all[0], 3);
    for (root, bucket) in all.iter().zip(NAMES) {
        root.run_long(&format!("create {bucket}")).expect(0);
    }
    // The master does not reach one of the others, then it is not reached by one, then both, and then it is reached by nobody.
    for case in ["does-not-reach-one", "not-reached-by-one", "apart", "not-reached"] {
        let leads = master(&all);
        let (one, other) = ((leads + 1) % 3, (leads + 2) % 3);
        let cut: &[(usize, usize)] = match case {
            "does-not-reach-one" => &[(leads, one)],
            "not-reached-by-one" => &[(one, leads)],
            "apart" => &[(one, leads), (leads, one)],
            _ => &[(one, leads), (other, leads)],
        };
        for (from, to) in cut {
            networks[*from].ip(&format!("rule add pref 1 to {} ipproto tcp dport 12000 blackhole", address(*to)));
        }
        for (root, bucket) in all.iter().zip(NAMES) {
            eprintln!("{case}: {bucket}");
            put_finally(root, bucket, case);
            finals.notice(root);
        }
        for (from, _) in cut {
            networks[*from].ip("rule del pref 1");
        }
    }
    expect_agreement(&all, &finals);
}
