//! Writer, host and reader are killed at each step of a message and its receipt. Nothing is lost, and nothing arrives twice.

use crate::boxes::{Three, each, file_of, messages};
use crate::failing_disk::library;
use crate::root::{TestRoot, finish};
use crate::share::shell;
use std::fs;
use std::path::Path;

/// How many names in a folder contain a text.
fn count(folder: &Path, part: &str) -> usize {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    entries.filter(|entry| entry.file_name().to_string_lossy().contains(part)).count()
}

/// Whether each message has its receipt, and no letter waits anywhere. This reads the disks, because a request would be a step.
fn is_quiet(Three { ann, bob, host }: &Three) -> bool {
    let sent = ann.path("buckets/messages/data/bob");
    let boxes = fs::read_dir(host.root.path("buckets/boxes/data")).unwrap().map(|entry| entry.unwrap().path());
    let outboxes = [ann, bob].map(|root| root.path("buckets/messages/data/.outbox"));
    count(&sent, ".json") == count(&sent, ".received") && boxes.chain(outboxes).all(|folder| count(&folder, "Z_") == 0)
}

fn kill_at_each_step(choose: fn(&Three) -> (&TestRoot, String)) {
    let three = Three::new();
    let (Three { ann, bob, host }, (victim, line)) = (&three, choose(&three));
    shell(ann, "echo content | wizefs put - docs/small; wizefs node").expect(0);
    bob.run("node").expect(0);
    victim.run("stop").expect(0);
    let (steps, killer) = (victim.outside().join("steps"), library(victim, "kill_at_step.c"));
    let start = || {
        let mut node = victim.command(&line.split(' ').collect::<Vec<_>>());
        finish(node.env("LD_PRELOAD", &killer).env("STEPS", &steps).spawn().unwrap()).expect(0);
    };
    start();
    let is_killed = || fs::metadata(&steps).unwrap().len() == 0;
    let (mut confirmed, mut step) = (Vec::new(), 0);
    loop {
        step += 1;
        fs::write(&steps, vec![0; step]).unwrap();
        if ann.run(&format!("chat bob {step:03} --with docs/small")).code == 0 {
            confirmed.push(format!("{step:03}"));
        }
        ann.wait_for("the kill or the receipt", || is_killed() || is_quiet(&three));
        if !is_killed() {
            break;
        }
        victim.expect_no_node();
        start();
        ann.wait_for(&format!("the receipt after step {step}"), || is_quiet(&three));
    }
    // It may still be killed in its last steps.
    victim.run("stop");
    victim.expect_no_node();
    victim.run(&line).expect(0);
    println!("{} kills", step - 1);
    assert!(step > 8, "only {step} steps");
    let texts = each(bob, "ann", "text");
    assert!(
        texts.is_sorted_by(|one, next| one < next) && confirmed.iter().all(|text| texts.contains(text)),
        "{texts:?}"
    );
    assert_eq!(each(ann, "bob", "text"), texts);
    assert!(each(ann, "bob", "state").iter().all(|state| state == "received"));
    assert!(messages(bob, "ann").iter().all(|message| file_of(bob, message) == "content\n"));
    for root in [ann, bob, &host.root] {
        shell(root, "wizefs stop; wizefs verify; wizefs integrity").expect(0);
    }
}

#[test]
fn the_writer_is_killed_at_each_step() {
    kill_at_each_step(|three| (&three.ann, "node".to_owned()));
}

#[test]
#[ignore = "long"]
fn campaign_the_host_is_killed_at_each_step() {
    kill_at_each_step(|three| (&three.host.root, three.host_line()));
}

#[test]
#[ignore = "long"]
fn campaign_the_reader_is_killed_at_each_step() {
    kill_at_each_step(|three| (&three.bob, "node".to_owned()));
}
