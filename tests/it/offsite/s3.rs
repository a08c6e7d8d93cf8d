//! A store in SeaweedFS, behind a proxy that misbehaves.

use super::{is_killed_at, offsite};
use crate::agreement::eventually;
use crate::cluster::put;
use crate::places::{top, weed};
use crate::root::TestRoot;
use crate::sweep::sample;
use crate::witnesses::with_clock;
use std::fs;
use std::io::{BufRead, BufReader};
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

/// tests/it/s3_server.py
struct Server {
    process: Child,
    folder: PathBuf,
    proxy: String,
    direct: String,
}

impl Server {
    /// The root gets the file s3.key, and the file docs/a.
    fn start(root: &TestRoot) -> Option<Server> {
        let weed = weed()?;
        let (folder, mut command) = (root.outside().join("s3"), Command::new("python3"));
        command.arg(top().join("tests/it/s3_server.py")).arg(weed).arg(&folder);
        let mut process = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
        let ports = BufReader::new(process.stdout.take().unwrap()).lines().next().unwrap().unwrap();
        let (proxy, direct) = ports.split_once(' ').unwrap();
        root.shell("cp s3/s3.key .; wizefs create docs; echo -n a > a; wizefs put a docs");
        Some(Server { process, folder, proxy: format!("http://127.0.0.1:{proxy}/archive"), direct: direct.to_owned() })
    }

    fn behave(&self, behaviour: &str) {
        fs::write(self.folder.join("behaviour"), behaviour).unwrap();
    }

    /// The requests since the last call.
    fn requests(&self) -> String {
        let requests = fs::read_to_string(self.folder.join("requests")).unwrap();
        fs::write(self.folder.join("requests"), "").unwrap();
        requests
    }

    fn add(&self, prefix: &str) -> String {
        format!("wizefs offsite add {}/{prefix} --keyfile s3.key --recovery {prefix}.rescue", self.proxy)
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        drop(self.process.stdin.take());
        self.process.wait().unwrap();
    }
}

#[test]
#[ignore = "long"]
fn campaign_everything_comes_back_through_lost_answers_refusals_and_odd_listings() {
    let root = TestRoot::new();
    let server = or_skip!(Server::start(&root));
    for behaviour in ["flaky", "pages", "refuse", "ignore"] {
        server.behave(behaviour);
        let added = root.shell(&server.add(behaviour)).stderr;
        assert_eq!(
            added.contains("does not refuse a second write"),
            ["refuse", "ignore"].contains(&behaviour),
            "{added}"
        );
        root.shell(&format!(
            "for name in b c d; do noise 3M $name > $name; wizefs put $name docs; wizefs sync --offsite; done
            wizefs offsite check --read; new='wizefs --root {behaviour}'
            $new offsite rescue {behaviour}.rescue --keyfile s3.key; $new get d docs - | cmp - d; $new verify; $new stop
            wizefs put a docs"
        ));
        root.run_long("sync --offsite").expect(13);
        root.shell(&format!("wizefs offsite remove; wizefs --root {behaviour} offsite check --read"));
    }
}

#[test]
#[ignore = "long"]
fn campaign_both_styles_of_address_work_and_each_refusal_names_its_cause() {
    let root = TestRoot::new();
    let server = or_skip!(Server::start(&root));
    root.shell("head -1 s3.key > wrong.key; echo wrong >> wrong.key");
    let port = &server.direct;
    for (line, exit, says) in [
        (format!("http://127.0.0.1:{port}/archive/a --keyfile wrong.key"), 61, "refuses the key"),
        ("http://127.0.0.1:1/archive/a --keyfile s3.key".to_owned(), 60, "cannot reach"),
        (format!("https://127.0.0.1:{port}/archive/a --keyfile s3.key"), 60, "cannot reach"),
        ("http://s3.invalid/archive/a --keyfile s3.key".to_owned(), 2, "--insecure"),
    ] {
        let ran = root.run_long(&format!("offsite add {line} --recovery rescue")).expect(exit);
        assert!(ran.stderr.contains(says) && !ran.stderr.contains("X-Amz"), "{ran:?}");
    }
    root.shell(&format!(
        "export AWS_ACCESS_KEY_ID=$(head -1 s3.key) AWS_SECRET_ACCESS_KEY=$(tail -1 s3.key)
        wizefs offsite add 'http://archive.localhost:{port}/Büro 1/a+b' --recovery rescue; wizefs sync --offsite; wizefs stop"
    ));
    put(&root, "docs", "b").expect(0);
    assert!(with_clock(&root, -7200, "sync --offsite").expect(60).stderr.contains("clock"));
    root.shell(&format!(
        "wizefs sync --offsite; never 1 grep -rqa X-Amz-Signature root/node.log; rm -r root
        never 61 wizefs offsite rescue rescue --keyfile wrong.key; never 1 test -e root
        printf 'Access key ID,Secret access key\\r\\n%s,%s\\r\\n' $(cat s3.key) > key.csv
        wizefs offsite rescue rescue --keyfile key.csv --from 'http://127.0.0.1:{port}/archive/Büro 1/a+b/'; wizefs get b docs -"
    ));
}

#[test]
#[ignore = "long"]
fn campaign_an_idle_node_makes_no_request_and_nobody_waits_for_a_store_that_stalls() {
    let root = or_skip!(TestRoot::with_fuse().map(TestRoot::with_clock));
    let server = or_skip!(Server::start(&root));
    // No round begins by itself while the requests of one are counted.
    root.shell(&format!("{} --every 1h; wizefs mount docs; wizefs sync --offsite", server.add("a")));
    server.requests();
    root.shell(
        "echo b > root/mnt/docs/b; curl -sf -X POST --unix-socket root/node.sock http://localhost/v1/offsite/sync",
    );
    let round = server.requests();
    assert!(round.matches("PUT").count() == 3 && !round.contains("list"), "{round}");

    root.run("sync --offsite").expect(0);
    let asked = server.requests();
    assert!(asked.contains("list") && !asked.contains("PUT"), "{asked}");

    root.shell(&format!("wizefs offsite add {}/a --keyfile s3.key --every 1s; wizefs sync --offsite", server.proxy));
    server.requests();
    for _ in 0..4 {
        root.advance(Duration::from_secs(1));
    }
    assert_eq!(server.requests(), "");

    server.behave("stall");
    root.shell("echo c > root/mnt/docs/c; wizefs sync --strict");
    eventually("a request", || !server.requests().is_empty());
    root.shell("cp -r /usr/share/common-licenses root/mnt/docs; wizefs sync --strict; wizefs status; wizefs verify");
    assert!(root.run_long("proof docs/c").expect(0).stderr.contains("rescued ledger"));
    root.run("stop").expect(0);
    assert!(root.run_long("sync --offsite").expect(60).stderr.contains("has not answered for 30 s"));
    server.behave("");
    root.run("node").expect(0);
    eventually("the next round", || offsite(&root)["problem"].is_null() && offsite(&root)["lag"] == 0);
}

#[test]
#[ignore = "long"]
fn campaign_a_kill_at_each_answer_needs_no_repair() {
    let root = TestRoot::new();
    let server = or_skip!(Server::start(&root));
    root.shell(&format!("{}; wizefs sync --offsite; wizefs stop", server.add("a")));
    for step in sample(1.., 4) {
        put(&root, "docs", &step.to_string()).expect(0);
        let is_killed = is_killed_at(&root, step, "sync --offsite");
        root.shell("wizefs offsite check --read; wizefs sync --offsite");
        if !is_killed {
            break;
        }
    }
    root.shell("wizefs list docs > before; rm -r root; wizefs offsite rescue a.rescue --keyfile s3.key; wizefs verify; wizefs list docs | wc -l | cmp - <(wc -l < before)");
}

#[test]
#[ignore = "long"]
fn campaign_stores_that_are_full_locked_cold_or_private_work_or_are_named() {
    let root = TestRoot::new();
    let server = or_skip!(Server::start(&root));
    root.shell(&format!("{} --every 1h; wizefs sync --offsite; wizefs stop", server.add("a")));

    for behaviour in ["reading", "full", "locked"] {
        server.behave(behaviour);
        let ran =
            root.shell("rm -r root; wizefs offsite rescue a.rescue --keyfile s3.key; wizefs get a docs - | cmp - a");
        assert_eq!(ran.stderr.contains("is not backed up yet"), behaviour != "locked", "{ran:?}");
        server.behave("");
        root.shell("wizefs sync --offsite; wizefs stop");
    }

    server.behave("locked");
    root.shell(
        "for n in 1 2 3; do noise 1M $n > big; wizefs put big docs/$((n % 2)); wizefs sync --offsite; done
        wizefs forget --yes --content docs/1 2>&1 | grep 'still has.*locked'; wizefs sync --offsite",
    );
    assert!(root.run("problems --json").stdout.contains("backup-locked"));
    server.behave("");
    root.shell(
        "wizefs create film; wizefs put big film; wizefs put a docs/0; wizefs sync --offsite; fill() { echo -n full > s3/behaviour; }
        fill; wizefs put a docs/b; never 1 wizefs sync --offsite; wizefs forget --yes --content docs/0; wizefs sync --offsite
        fill; wizefs delete film; never 1 wizefs sync --offsite; wizefs bucket erase film --yes; wizefs offsite check --read",
    );
    assert!(!root.run("problems --json").stdout.contains("backup-locked"));

    server.behave("cold");
    assert!(root.run_long("offsite check").expect(60).stderr.contains("DEEP_ARCHIVE"));
    root.run_long("sync --offsite").expect(0);
    assert!(offsite(&root)["problem"].to_string().contains("DEEP_ARCHIVE"));

    let secure = server.add("a").replace("http:", "https:");
    root.shell(&format!(
        "for name in nas other; do openssl req -x509 -newkey rsa:2048 -nodes -keyout $name.key -out $name.pem -subj /CN=nas; done
        cat nas.key nas.pem > s3/tls.pem; echo -n tls > s3/behaviour
        never 60 {secure}; never 60 {secure} --ca other.pem; never 2 {secure} --ca nas.key
        {secure} --ca nas.pem; wizefs stop; wizefs offsite check
        wizefs offsite rescue a.rescue docs --to secure --keyfile s3.key; cmp a secure/b
        echo -n > s3/behaviour; export http_proxy={} no_proxy=
        wizefs offsite rescue a.rescue docs --to proxied --keyfile s3.key --insecure --from http://s3.invalid/archive/a; cmp a proxied/b",
        server.proxy.trim_end_matches("/archive")
    ));
}

#[test]
fn the_example_of_the_guide_works() {
    let root = TestRoot::new();
    let server = or_skip!(Server::start(&root));
    let example = crate::guides::example("BACKUP", "To S3")
        .replace("'ACCESS_KEY_ID' 'SECRET_ACCESS_KEY'", "$(cat s3/s3.key)")
        .replace("https://s3.example/archive", &server.proxy);
    root.shell(&format!("{example}wizefs offsite rescue office.rescue docs --keyfile s3.key --to back; cmp a back/a"));
}

#[test]
fn the_two_disks_and_s3_of_the_guide_work() {
    let root = TestRoot::new();
    let server = or_skip!(Server::start(&root));
    let example = crate::guides::example("BACKUP", "Two disks and S3")
        .replace("# unmount this disk, and mount the other one", "mv usb drawer")
        .replace("/mnt/", "./")
        .replace("https://s3.example/archive", &server.proxy);
    root.shell(&format!(
        "cp s3/s3.key .; {example}
        for from in usb/office drawer/office {0}/office; do
            rm -rf back; wizefs offsite rescue office.rescue docs --from $from --keyfile s3.key --to back; cmp a back/a
        done

        wizefs stop; rm -r root; never 2 wizefs offsite rescue office.rescue 2> said; grep 'to go without it: --from .*usb/office' said
        wizefs offsite rescue office.rescue --from usb/office; never 61 wizefs sync --offsite 2> said; grep 'offsite add {0}/office' said",
        server.proxy
    ));
}

#[test]
#[ignore = "long"]
fn campaign_each_kind_of_restore_reads_a_pack_once_through_a_small_space() {
    let root = or_skip!(TestRoot::with_fuse());
    let server = or_skip!(Server::start(&root));
    // Each round of saves has its own pack, and touches each folder.
    root.shell(&format!(
        "{}; wizefs bucket versions docs --space 4M --yes; wizefs mount docs
        for round in $(seq 8); do
            for folder in $(seq 20); do mkdir -p new/work/$folder; noise 100K $round $folder > new/work/$folder/$round; done
            cp -a new/work root/mnt/docs; cp -a new/work .; rm -r new; wizefs sync --offsite
        done
        date +%FT%T.%N > before; rm -r root/mnt/docs/work; wizefs sync --offsite",
        server.add("office")
    ));
    let most_reads = |script: &str| {
        server.requests();
        root.shell(script);
        let requests = server.requests();
        let reads =
            Vec::from_iter(requests.lines().filter(|line| line.starts_with("GET") && line.contains("/packs/0")));
        assert!(reads.len() > 4, "{requests}");
        reads.iter().map(|pack| reads.iter().filter(|other| *other == pack).count()).max()
    };

    // Before its plan, a restore reads the permissions of that moment.
    assert!(most_reads("wizefs restore docs/work --at $(cat before) --to copy; diff -r work copy") <= Some(2));
    assert!(most_reads("wizefs restore docs --deleted; diff -r work root/buckets/docs/data/work") <= Some(2));
    root.shell("wizefs sync --offsite");
    let rescue = "wizefs --root new offsite rescue office.rescue --keyfile s3.key --trial; diff -r work new/buckets/docs/data/work";
    assert_eq!(most_reads(rescue), Some(1));
}

#[test]
#[ignore = "long"]
fn campaign_a_provider_that_only_hides_deleted_objects_is_named() {
    let root = TestRoot::new();
    let server = or_skip!(Server::start(&root));
    let erase = "noise 1K $(date +%N) > b; wizefs put b docs; wizefs sync --offsite; wizefs remove b docs; wizefs forget --yes --content docs/b";
    let prune = "wizefs create gone; wizefs put b gone; wizefs sync --offsite; wizefs delete gone 2> said; wizefs sync --offsite
        wizefs bucket erase gone --yes";
    for (behaviour, is_named) in [("versions", true), ("", false)] {
        server.behave(behaviour);
        for script in [&server.add("office"), erase, prune] {
            assert_eq!(root.shell(script).stderr.contains("has versioning"), is_named, "{script}");
        }
    }
}
