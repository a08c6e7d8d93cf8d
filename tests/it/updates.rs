//! A cluster of 0.3.0 is updated machine by machine, and older programs are refused. `./start.sh soak` builds 0.3.0.

use crate::agreement::eventually;
use crate::cluster::{machines, status};
use crate::lying_peer::{Liar, ask, place};
use crate::places::wizefs_bin;
use crate::root::{PATIENCE, Ran, TestRoot, finish_within};
use crate::rules::under_load;
use serde_json::json;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::Mutex;

/// The commit of 0.3.0.
const RELEASE: &str = "709ec9ff";

/// Run a command line with this program in a root.
fn run(program: &Path, root: &TestRoot, line: &str) -> Ran {
    let mut command = Command::new(program);
    for (name, value) in root.command(&[""]).get_envs() {
        match value {
            Some(value) => command.env(name, value),
            None => command.env_remove(name),
        };
    }
    command.args(line.split(' ')).current_dir(root.outside());
    finish_within(
        PATIENCE * 15,
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap(),
    )
}

/// Let the machine `name` join.
fn join(program: &Path, host: &TestRoot, root: &TestRoot, name: &str) -> Ran {
    let line = run(program, host, "invite --at 127.0.0.1:0").expect(0).stdout;
    run(program, root, &format!("{} --as {name}", line.trim().strip_prefix("wizefs ").unwrap()))
}

/// The program of the release, and this one.
fn programs() -> Option<(PathBuf, PathBuf)> {
    let Some(released) = std::env::var_os("WIZEFS_TEST_RELEASED") else {
        skipped!("this test needs $WIZEFS_TEST_RELEASED/{RELEASE}/wizefs, as ./start.sh soak builds it");
        return None;
    };
    Some((Path::new(&released).join(RELEASE).join("wizefs"), wizefs_bin().into()))
}

/// A cluster of the program `old`. Each machine has locked coins, and a bucket with its name.
fn four_machines(old: &Path, is_staked: bool) -> [TestRoot; 4] {
    let names = crate::stake::NAMES;
    let roots = names.map(|_| TestRoot::new());
    for at in 1..4 {
        join(old, &roots[0], &roots[at], names[at]).expect(0);
        run(old, &roots[0], &format!("send default {} 1000 --minenow", names[at])).expect(0);
    }
    eventually("three votes", || run(old, &roots[0], "nodes --json").stdout.matches("\"voter\"").count() == 2);
    for (root, name) in roots.iter().zip(names) {
        for line in [&format!("create {name}"), "sync --copies 3", "stake 1000"] {
            run(old, root, line).expect(0);
        }
    }
    if is_staked {
        let requests = run(old, &roots[3], "agree --json").expect(0).json();
        for root in &roots {
            run(old, root, &format!("agree {} -y", requests["requests"][0]["id"].as_str().unwrap())).expect(0);
        }
    }
    roots
}

/// Update four machines of the release one after the other, while the three others store files.
fn update_four(old: &Path, new: &Path, is_staked: bool) {
    let names = crate::stake::NAMES;
    let roots = four_machines(old, is_staked);

    let stored = Mutex::new(Vec::new());
    let more_files = || {
        let count = stored.lock().unwrap().len();
        eventually("more final files", || stored.lock().unwrap().len() >= count + 9);
    };
    for updated in 0..4 {
        let write = |at: &usize, round| {
            let file = format!("{updated}-{round}");
            fs::write(roots[*at].outside().join(&file), &file).unwrap();
            let put =
                run(if *at < updated { new } else { old }, &roots[*at], &format!("put {file} {} --json", names[*at]));
            if put.expect(0).json()["status"] == "final" {
                stored.lock().unwrap().push((*at, file));
            }
        };
        under_load(&[1, 2, 3].map(|step| (updated + step) % 4), write, || {
            run(old, &roots[updated], "stop").expect(0);
            roots[updated].expect_no_node();
            more_files();
            roots[updated].run("node").expect(0);
            more_files();
        });
    }

    // Readers and snapshots work afterwards.
    roots[0].shell(r#"wizefs create late --copies 1; eventually wizefs bucket readers late --none; echo a | wizefs put - late/a
        has_snapshot() { wizefs sync late 2>&1 | grep -E 'snapshot [0-9a-f]+ of'; }; eventually has_snapshot; wizefs delete late -y"#);
    for root in &roots {
        root.shell("wizefs sync --copies 3; wizefs integrity");
    }
    for (at, file) in stored.into_inner().unwrap() {
        let copies = roots.iter().filter(|root| root.path(format!("buckets/{}/data/{file}", names[at])).exists());
        assert_eq!(copies.count(), 3, "{file}");
    }
    assert_eq!(crate::stake::stakes(&roots[0], "locked"), json!([1000, 1000, 1000, 1000]));

    // So do roaming machines, and the settings of versions on the chain.
    roots[3].shell(&format!(
        "eventually wizefs nodes {0} --roaming; wizefs bucket versions {0} --days 90; wizefs log | grep versions",
        names[3]
    ));
}

#[test]
#[ignore = "long"]
fn soak_a_cluster_of_the_last_release_is_updated_under_load() {
    let (old, new) = or_skip!(programs());
    for is_staked in [false, true] {
        update_four(&old, &new, is_staked);
    }
}

#[test]
fn a_machine_before_0_3_0_is_refused_and_told_to_update() {
    let roots = machines(&["office", "lab"]);
    let chain = status(&roots[0])["ledger"]["chain"].clone();
    let (address, key) = place(&roots[0]);
    let lab = Liar::instead_of(&roots[1]);
    let mut sender = lab.runtime.block_on(lab.connect(address, key));
    let mut post = |route: &str, body: serde_json::Value| {
        let (code, reply) = lab.runtime.block_on(ask(&mut sender, "POST", route, body.to_string().into()));
        (code, String::from_utf8(reply).unwrap())
    };

    // 0.2.0 knows rules 3.
    let greeting =
        json!({"protocol": 1, "rules": 3, "chain": chain, "height": 0, "time_us": 0, "port": 0, "addresses": {}});
    let (code, reply) = post("/peer/version", greeting);
    assert_ne!(code, 200);
    assert!(reply.contains("on lab is too old") && reply.contains("update it to 0.3.0 first"), "{reply}");

    let asking = json!({
        "protocol": 1, "rules": 3, "program": "0.2.0", "secret": vec![0; 16], "name": "lab", "wallet": "",
        "cosigner": vec![0; 32], "port": 1,
    });
    let (code, reply) = post("/peer/join", asking);
    assert_ne!(code, 200);
    assert!(reply.contains("update it to 0.3.0 first"), "{reply}");
}
