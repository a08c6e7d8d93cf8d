//! The schedule in simulated time, and the threads of the runner.

use super::*;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{Receiver, Sender, channel};
use wizefs_api::clock::{DAY, HOUR, MINUTE};

const MINUTE_US: u64 = 60_000_000;
const PACE: Pace = Pace { turn: HOUR, ..Pace::every(MINUTE) };

fn failed() -> Result<()> {
    Err(Error::new(Kind::Failed, "the disk is gone"))
}

/// Poll at this minute, and run what is ready. Returns the subjects that ran.
fn tick(schedule: &mut Schedule, minute: u64, due: &[&str], run: impl Fn(&str) -> Result<()>) -> Vec<String> {
    let running = schedule.running();
    schedule.plan(Ok(due.iter().map(|name| (*name).to_owned()).collect()), &running, MINUTE..=HOUR);

    let mut ran = Vec::new();
    while let Next::Run(name) = schedule.next(&PACE, minute * MINUTE_US) {
        schedule.end(&name, run(&name), minute * MINUTE_US);
        ran.push(name);
    }
    ran
}

#[test]
fn a_subject_that_fails_for_months_backs_off_and_starves_no_other() {
    let mut schedule = Schedule::default();
    let mut attempts = Vec::new();

    for minute in 0..90 * 24 * 60 {
        let ran =
            tick(&mut schedule, minute, &["archive", "docs"], |name| if name == "docs" { Ok(()) } else { failed() });
        assert!(ran.contains(&"docs".to_owned()), "minute {minute}");
        if ran.len() == 2 {
            attempts.push(minute);
        }
    }

    assert_eq!(attempts[..8], [0, 1, 3, 7, 15, 31, 63, 123]);
    assert!(attempts[7..].windows(2).all(|pair| pair[1] - pair[0] == 60));
    assert_eq!(Vec::from_iter(schedule.failures().into_keys()), ["archive"]);
    assert_eq!(schedule.last_success("archive"), None);
}

#[test]
fn a_subject_that_hangs_delays_the_others_by_one_turn() {
    let mut schedule = Schedule::default();
    schedule.plan(Ok(vec!["archive".to_owned()]), &[], MINUTE..=HOUR);
    assert_eq!(schedule.next(&PACE, 0), Next::Run("archive".to_owned()));

    assert!(tick(&mut schedule, 59, &["archive", "docs"], |_| Ok(())).is_empty());
    assert_eq!(tick(&mut schedule, 60, &["archive", "docs"], |_| Ok(())), ["docs"]);
}

#[test]
fn a_failure_outlasts_a_postponement_and_a_failed_poll_but_not_its_work() {
    let mut schedule = Schedule::default();
    tick(&mut schedule, 0, &["docs"], |_| failed());
    assert_eq!(tick(&mut schedule, 5, &["docs"], |_| Err(postponed())), ["docs"]);
    schedule.review_failures(&failed().map(|()| Vec::new()));
    assert_eq!(Vec::from_iter(schedule.failures().into_keys()), [ONLY, "docs"]);

    tick(&mut schedule, 6, &[], |_| failed());
    assert!(schedule.failures().is_empty());
}

#[test]
fn a_request_lasts_until_a_success_and_a_clock_that_jumps_back_does_not_delay_it() {
    let mut schedule = Schedule::default();
    schedule.request("docs");

    assert_eq!(tick(&mut schedule, 9000, &[], |_| failed()), ["docs"]);
    assert_eq!(tick(&mut schedule, 10, &[], |_| Ok(())), ["docs"]);
    assert!(tick(&mut schedule, 20, &[], |_| Ok(())).is_empty());
}

/// Panics on the first day.
struct Flaky {
    now_us: Arc<AtomicU64>,
    runs: Sender<()>,
}

static FLAKY: Worker<Flaky> = Worker {
    name: "flaky",
    pace: Pace::every(Duration::from_millis(1)),
    backoff: |_| DAY..=DAY,
    due: |_, _| Ok(vec!["docs".to_owned()]),
    run: |flaky, _| {
        let now_us = flaky.now_us.load(Ordering::SeqCst);
        flaky.runs.send(()).unwrap();
        assert!(now_us > 0, "on purpose");
        Ok(())
    },
    problem: |subject, error| Problem::task_failed(subject, "it fails", error),
    finish: None,
};

fn flaky(file: PathBuf) -> (Runner, Arc<Flaky>, Receiver<()>) {
    let (runs, received) = channel();
    let now_us = Arc::new(AtomicU64::new(0));
    let context = Arc::new(Flaky { now_us: Arc::clone(&now_us), runs });
    let runner = Runner::new(Box::new(move || now_us.load(Ordering::SeqCst)), file);
    runner.add(&FLAKY, &context);
    runner.add(&DAILY, &context);
    (runner, context, received)
}

#[test]
fn a_panic_is_a_failure_that_survives_a_restart_and_is_retried() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("failures");
    let (runner, context, runs) = flaky(file.clone());
    runner.start(FLAKY.name).unwrap();
    runs.recv_timeout(MINUTE).unwrap();
    while !file.exists() {
        assert!(runs.recv_timeout(Duration::from_millis(10)).is_err(), "the backoff is a day");
    }

    let (restarted, _service, _) = flaky(file.clone());
    assert_eq!(restarted.failures(FLAKY.name)["docs"].kind, Kind::Internal);

    context.now_us.store(24 * 60 * MINUTE_US, Ordering::SeqCst);
    runs.recv_timeout(MINUTE).unwrap();
    runner.shut_down();
    assert!(runner.failures(FLAKY.name).is_empty());
    assert_eq!(*runner.shared.threads.lock(), 0);
}

/// Its subjects are due from the second day on.
static DAILY: Worker<Flaky> = Worker {
    name: "daily",
    pace: Pace { rest: DAY..=DAY, ..Pace::every(DAY) },
    due: |_, now_us| Ok(if now_us > 0 { vec!["archive".to_owned(), "docs".to_owned()] } else { Vec::new() }),
    ..FLAKY
};

#[test]
fn catching_up_returns_when_each_due_subject_has_run_once() {
    let dir = tempfile::tempdir().unwrap();
    let (runner, context, runs) = flaky(dir.path().join("failures"));
    runner.request(FLAKY.name, "of a worker that is not started");
    runner.start(DAILY.name).unwrap();
    runner.run_due();
    assert_eq!(runs.try_iter().count(), 0);

    context.now_us.store(24 * 60 * MINUTE_US, Ordering::SeqCst);
    for _ in 0..3 {
        runner.run_due();
        assert_eq!(runs.try_iter().count(), 2);
    }

    runner.shut_down();
    runner.run_due();
    assert_eq!(runs.try_iter().count(), 0);
}
