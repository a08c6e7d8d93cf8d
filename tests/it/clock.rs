//! The clock of background work, which a test advances instead of waiting.
//!
//! Workers, the list of problems and the snapshot schedule all follow the wall clock. `wrong_clock.c` moves that for the programs of
//! one test, so a node needs no code that sets its time. Timeouts stay real.

use crate::rest::Service;
use crate::root::{PATIENCE, TestRoot};
use crate::snapshots::{PLAIN, in_bucket};
use std::fs::File;
use std::io::{self, Read, Write};
use std::os::unix::net::UnixStream;
use std::time::Duration;

impl TestRoot {
    /// Let time pass for a root [`TestRoot::with_clock`]. Returns when its node has done the work that is due then.
    #[track_caller]
    pub(crate) fn advance(&self, duration: Duration) {
        self.move_clock(duration);
        self.run_due(PATIENCE * 3).unwrap();
    }

    pub(crate) fn move_clock(&self, duration: Duration) {
        let clock = File::options().write(true).open(self.outside().join("clock")).unwrap();
        clock.set_len(clock.metadata().unwrap().len() + duration.as_secs()).unwrap();
    }

    /// Let the node do the work that is due. It continues with that after a timeout.
    pub(crate) fn run_due(&self, timeout: Duration) -> io::Result<()> {
        let mut socket = UnixStream::connect(self.path("node.sock"))?;
        socket.set_read_timeout(Some(timeout))?;
        socket.write_all(b"POST /test/run-due HTTP/1.0\r\nHost: localhost\r\n\r\n")?;

        let mut reply = String::new();
        socket.read_to_string(&mut reply)?;
        if reply.starts_with("HTTP/1.0 200 ") { Ok(()) } else { Err(io::Error::other(reply)) }
    }
}

#[test]
fn work_is_done_when_its_time_has_come_and_not_before() {
    TestRoot::new().with_clock().shell(
        "wizefs create docs; echo first | wizefs put - docs/a; wizefs verify; wizefs node
        file=root/buckets/docs/data/a; touch -r $file time; echo fIrst > $file; touch -r time $file
        advance 1 days; wizefs problems
        advance 30 days; never 1 wizefs problems > listed; grep files-differ listed",
    );
}

#[test]
fn the_snapshot_schedule_follows_the_same_clock() {
    let root = or_skip!(TestRoot::with_fuse());
    root.with_clock().shell(&in_bucket(
        PLAIN,
        r#"snapshots() { wizefs log --json | grep -c '"op":"snapshot"'; }
        exec 7> m/open; echo 1 >&7; wizefs sync; before=$(snapshots)
        echo 2 >&7; advance 10 seconds; [ $(snapshots) = $((before + 1)) ]
        advance 1 days; [ $(snapshots) = $((before + 1)) ]"#,
    ));
}

#[test]
fn a_port_has_no_route_for_tests() {
    let rest = Service::start(TestRoot::new());
    assert_eq!(rest.ask("POST", "/test/run-due", "", "").0, 404);
}
