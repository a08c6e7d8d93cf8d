//! A server and two laptops that sleep each night.

use super::join;
use crate::root::TestRoot;
use rustix::process::Signal;

const HOUR: u64 = 3600;

/// Let time pass on the clock that all machines share. Those that are awake do the work that is due.
fn advance(awake: &[&TestRoot], seconds: u64) {
    awake[0].shell(&format!("advance {seconds} seconds"));
    awake[1..].iter().for_each(|root| drop(root.shell("advance 0 seconds")));
}

fn live(days: u64) {
    or_skip!(TestRoot::with_fuse());
    let roots = [(); 3].map(|()| TestRoot::new().with_clock());
    let [office, laptop, tablet] = &roots;
    for root in [laptop, tablet] {
        root.shell(&format!("ln -f {}/clock clock", office.outside().display()));
    }
    office.shell("wizefs create docs --mount; wizefs offsite add store --recovery rescue");
    join(office, laptop, "--roaming --as office", "--as laptop");
    join(office, tablet, "--roaming", "--as tablet");
    laptop.shell("wizefs create notes --mount");
    for root in &roots {
        root.shell("touch heard; wizefs notify 'printenv WIZEFS_PROBLEM_JSON >> ../heard'; : > heard");
    }

    for day in 0..days {
        laptop.shell(&format!("echo {day} > root/mnt/notes/diary; eventually wizefs sync --copies 3"));
        advance(&roots.each_ref(), 12 * HOUR);

        [laptop, tablet].iter().for_each(|root| root.signal(Signal::STOP));
        office.shell(&format!(
            "are_away() {{ wizefs nodes | grep -c 'roaming *away' | grep -x 2; }}; eventually are_away
            echo night {day} > root/mnt/docs/log; wizefs sync"
        ));
        advance(&[office], HOUR / 2);
        office.shell(&format!(
            "rm -rf back; wizefs offsite rescue rescue docs/log --to back; grep -x 'night {day}' back/log"
        ));
        for _ in 0..2 {
            advance(&[office], 23 * HOUR / 4);
            office.shell("wizefs problems");
        }

        [laptop, tablet].iter().for_each(|root| root.signal(Signal::CONT));
        office.shell("eventually wizefs sync --copies 3");
        // The day passes in one step, so the server must see now that they are back.
        office.wait_for("their greetings", || {
            let machines = crate::cluster::nodes(office);
            machines.iter().all(|it| it["reachable"] == true && it["height"] == machines[0]["height"])
        });
        advance(&roots.each_ref(), 10);
    }

    for root in &roots {
        root.shell("eventually wizefs problems; cat heard; test ! -s heard; wizefs verify");
    }
}

#[test]
#[ignore = "long"]
fn campaign_two_nights_raise_no_alarm_and_do_not_delay_the_backup() {
    live(2);
}

#[test]
#[ignore = "long"]
fn soak_a_month_raises_no_alarm_and_does_not_delay_the_backup() {
    live(31);
}
