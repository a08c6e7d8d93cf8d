//! Runs the simulated office of `year/__main__.py`: a week, and a year in `./start.sh soak`.

use crate::crash::parameter;
use crate::places::{top, weed, wizefs_bin};
use crate::root::TestRoot;
use crate::seed::seed;
use std::process::Command;

fn simulate(options: &str) {
    if !rustix::process::geteuid().is_root() {
        return skipped!("this test needs root");
    }
    let weed = or_skip!(weed());
    or_skip!(TestRoot::with_fuse());

    let mut office = Command::new("python3");
    office.current_dir(top().join("tests/it")).args(["-Bm", "year", wizefs_bin()]).arg(weed);
    office.arg(format!("--seed={}", seed())).args(options.split(' '));
    assert!(office.status().unwrap().success());
}

#[test]
#[ignore = "long"]
fn campaign_a_week_in_an_office_as_root() {
    simulate("--days 7 --mishaps power_cut erasure mass_overwrite fire_with_disk");
}

#[test]
#[ignore = "long"]
fn soak_a_year_in_an_office_as_root() {
    match parameter("WIZEFS_TEST_DAYS") {
        Some(days) => simulate(&format!("--days {days}")),
        None => skipped!("this test is for ./start.sh soak"),
    }
}
