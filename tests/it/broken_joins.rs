//! Joining is interrupted at many places: the connection breaks, or the command is killed. The same line continues afterwards.

use crate::agreement::{Finals, eventually, expect_agreement, put_finally};
use crate::cluster::{expect_votes, invite, nodes};
use crate::root::{TestRoot, finish_within};
use std::fs;
use std::io::{Read, Write};
use std::net::{Shutdown, SocketAddr, TcpListener, TcpStream};
use std::sync::{Arc, Condvar, Mutex};
use std::time::Duration;

#[derive(Default)]
struct Flow {
    /// How many bytes of the inviting node may still pass.
    left: usize,
    /// How many have passed.
    passed: usize,
    connections: Vec<TcpStream>,
}

/// Stands between the machine that joins and the one that invites, and stops after some bytes.
struct Relay {
    address: SocketAddr,
    flow: Arc<(Mutex<Flow>, Condvar)>,
}

impl Relay {
    fn to(node: String) -> Relay {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let relay = Relay { address: listener.local_addr().unwrap(), flow: Arc::default() };
        let flow = Arc::clone(&relay.flow);
        std::thread::spawn(move || {
            for near in listener.incoming().map_while(Result::ok) {
                let Ok(far) = TcpStream::connect(&node) else { continue };
                let (mut up, mut down) = ((near.try_clone().unwrap(), far.try_clone().unwrap()), (far, near));
                flow.0.lock().unwrap().connections.extend([up.0.try_clone().unwrap(), up.1.try_clone().unwrap()]);
                // The result does not matter: a broken connection is what the test wants.
                std::thread::spawn(move || std::io::copy(&mut up.0, &mut up.1).is_ok());
                let flow = Arc::clone(&flow);
                std::thread::spawn(move || pass(&mut down.0, &mut down.1, &flow));
            }
        });
        relay
    }

    /// Let this many bytes pass, and then no more.
    fn allow(&self, bytes: usize) {
        let mut flow = self.flow.0.lock().unwrap();
        (flow.left, flow.passed) = (bytes, 0);
        self.flow.1.notify_all();
    }

    fn is_stopped(&self) -> bool {
        self.flow.0.lock().unwrap().left == 0
    }

    fn passed(&self) -> usize {
        self.flow.0.lock().unwrap().passed
    }

    fn cut(&self) {
        for connection in self.flow.0.lock().unwrap().connections.drain(..) {
            // It may have ended already.
            connection.shutdown(Shutdown::Both).ok();
        }
    }
}

/// Pass on what the inviting node sends, as long as that is allowed.
fn pass(from: &mut TcpStream, to: &mut TcpStream, (flow, changed): &(Mutex<Flow>, Condvar)) -> Option<()> {
    let mut buffer = vec![0; 16_384];
    loop {
        let mut read = from.read(&mut buffer).ok().filter(|read| *read > 0)?;
        let mut sent = 0;
        while read > 0 {
            let mut flow = changed.wait_while(flow.lock().unwrap(), |flow| flow.left == 0).unwrap();
            let now = read.min(flow.left);
            to.write_all(&buffer[sent..sent + now]).ok()?;
            (flow.left, flow.passed) = (flow.left - now, flow.passed + now);
            (read, sent) = (read - now, sent + now);
        }
    }
}

/// Join, and interrupt that after some bytes. Returns whether the machine has joined before.
fn join_until(relay: &Relay, root: &TestRoot, line: &str, bytes: usize, is_killed: bool) -> bool {
    relay.allow(bytes);
    let mut joining = root.start(line);
    eventually("the end of the transfer", || relay.is_stopped() || joining.try_wait().unwrap().is_some());
    if joining.try_wait().unwrap().is_none() && is_killed {
        joining.kill().unwrap();
    }
    relay.cut();
    finish_within(Duration::from_secs(180), joining).code == 0
}

#[test]
fn joining_may_be_interrupted_anywhere_and_continues_with_the_same_line() {
    let (office, lab, vault) = (TestRoot::new(), TestRoot::new(), TestRoot::new());
    let folder = office.outside().join("folder");
    fs::create_dir(&folder).unwrap();
    for number in 0..200 {
        fs::write(folder.join(number.to_string()), number.to_string()).unwrap();
    }
    office.run_long("create docs --from folder").expect(0);
    let invitation = invite(&office);
    let relay = Relay::to(invitation.strip_prefix("join ").unwrap().split('/').next().unwrap().to_owned());
    let line = |name| {
        let line = office.run(&format!("invite --at {}", relay.address)).expect(0).stdout;
        format!("{} --as {name}", line.trim().strip_prefix("wizefs ").unwrap())
    };
    let (first, mut bytes, mut is_killed) = (line("lab"), 400, false);
    while !join_until(&relay, &lab, &first, bytes, is_killed) {
        assert!(nodes(&office).iter().all(|node| node["name"] != "lab") || bytes > 10_000, "it joined too early");
        put_finally(&office, "docs", &format!("after-{bytes}"));
        (bytes, is_killed) = (bytes * 4, !is_killed);
    }
    // The last steps are short, so interrupt them on purpose.
    let (whole, second) = (relay.passed(), line("vault"));
    for missing in [2000, 500, 1] {
        join_until(&relay, &vault, &second, whole.saturating_sub(missing), is_killed);
        put_finally(&office, "docs", &format!("without-{missing}"));
        is_killed = !is_killed;
    }
    relay.allow(usize::MAX);
    if nodes(&office).iter().all(|node| node["name"] != "vault") || !vault.is_node_alive() {
        vault.run_long(&second).expect(0);
    }
    expect_votes(&office, 3);
    expect_agreement(&[&office, &lab, &vault], &Finals::default());
}
