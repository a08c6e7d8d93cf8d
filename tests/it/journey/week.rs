//! The days of the journey. Each of them ends with all files as they should be, on every machine.

use super::office::{Bucket, Office, Place, start, stop};
use super::ways::{Answer, Typed, Way, text};
use crate::cluster::status;
use crate::root::TestRoot;
use crate::witnesses::Authority;
use std::fs::{self, File};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

/// The largest file, which is damaged later. Its folder is write-protected.
const SCAN: &str = "evidence/scan.bin";
const SCAN_BYTES: usize = 600_000;
/// A file that the person stores, with a name that needs escaping everywhere.
const LETTER: &str = "Post 2026/Prüfung 100% #1.txt";

pub(super) fn live(office: &Office, way: &dyn Way) {
    let week = Week { office, way };
    let days =
        [Week::begin, Week::work, Week::restart, Week::find_damage, Week::prove, Week::restore, Week::burn, Week::undo];
    for (number, day) in days.iter().enumerate() {
        eprintln!("day {}", number + 1);
        day(&week);
        office.expect_all_files();
    }
    week.delete();
}

struct Week<'a> {
    office: &'a Office,
    way: &'a dyn Way,
}

/// Check that a step was refused, and that the refusal has one of these texts.
#[track_caller]
fn expect_refused(answer: Answer, reasons: &[&str]) {
    let said = answer.expect_err("this must be refused");
    assert!(reasons.iter().any(|reason| said.contains(reason)), "{reasons:?} is not in: {said}");
}

/// Flip one bit in the middle of the largest file below a folder, and keep its times, as a failing disk does.
fn flip_a_bit(machine: &TestRoot, folder: &Path) {
    let largest = machine.shell(&format!("find '{}' -type f -printf '%s %p\\n' | sort -n | tail -1", folder.display()));
    let path = largest.stdout.trim_end().split_once(' ').unwrap().1;
    let before = fs::metadata(path).unwrap();
    machine.shell(&format!("chmod u+w '{path}'"));
    let file = File::options().read(true).write(true).open(path).unwrap();
    let mut byte = [0];
    file.read_exact_at(&mut byte, before.len() / 2).unwrap();
    file.write_all_at(&[byte[0] ^ 1], before.len() / 2).unwrap();
    file.set_modified(before.modified().unwrap()).unwrap();
    file.set_permissions(before.permissions()).unwrap();
}

impl Week<'_> {
    /// A file on the person's desk.
    fn file(&self, name: &str) -> PathBuf {
        self.office.desk().outside().join(name)
    }

    /// The way for changes. The mount of a copy is read-only, so there the person types commands.
    fn changing(&self) -> &dyn Way {
        if self.way.is_mount() && self.office.place == Place::OtherNode { &Typed } else { self.way }
    }

    #[track_caller]
    fn store(&self, path: &str, content: &str) {
        let file = self.file("to-store");
        self.office.desk().shell("rm -f to-store; touch to-store");
        fs::write(&file, content).unwrap();
        self.changing().store(self.office, path, &file).unwrap();
        self.office.home().shell(&format!("install -D -m 644 '{}' 'model/{path}'", file.display()));
        self.office.sync();
        self.expect_fetched(path);
    }

    fn fetch(&self, path: &str) -> Result<Vec<u8>, String> {
        self.office.desk().shell("rm -f fetched");
        self.way.fetch(self.office, path, &self.file("fetched")).map(|()| fs::read(self.file("fetched")).unwrap())
    }

    #[track_caller]
    fn expect_fetched(&self, path: &str) {
        assert!(self.fetch(path).unwrap() == fs::read(self.office.model().join(path)).unwrap(), "{path} differs");
    }

    /// Start a node. It mounts the bucket by itself, or says that it waits for the passphrase.
    #[track_caller]
    fn start(&self, machine: &TestRoot) {
        start(machine);
        if self.office.bucket == Bucket::Encrypted {
            assert_eq!(status(machine)["not_recording"][0]["reason"], "passphrase");
            self.way.unlock(self.office, machine).unwrap();
        }
        self.office.mountpoint(machine);
        assert!(status(machine)["not_recording"][0].is_null());
    }

    /// The person has papers, some of them write-protected, and makes a bucket of them.
    fn begin(&self) {
        let office = self.office;
        let mut scan = vec![0; SCAN_BYTES];
        blake3::Hasher::new().finalize_xof().fill(&mut scan);
        fs::write(office.home().outside().join("scan"), scan).unwrap();
        office.home().shell(&format!(
            "mkdir -p papers/evidence papers/drafts/empty; install -m 644 scan papers/{SCAN}; chmod -R a-w papers/evidence
            seq 2000 >papers/drafts/table.csv; echo old >papers/old.txt; ln -s drafts/table.csv papers/latest
            cp -a papers model"
        ));
        self.way.create(office).unwrap();
        if matches!(office.bucket, Bucket::Own | Bucket::Lz) {
            office.home().shell(&format!("cp -a papers/* '{}'", office.mountpoint(office.home()).display()));
        }
        office.sync();
        if office.place == Place::OtherNode {
            office.desk().run_long(&format!("mount {} --at-start {}", office.name(), office.pass())).expect(0);
        }
    }

    /// Real programs work in the folder, and the person stores, replaces and removes files.
    fn work(&self) {
        let office = self.office;
        office.work(
            "sed -i s/1/one/ drafts/table.csv
            sqlite3 drafts/cases.db 'create table t(a); insert into t select value from generate_series(1, 500)'
            mkdir unpacked; tar -c drafts | tar -x -C unpacked; mv unpacked archive
            rsync -a --inplace drafts/table.csv archive/copy.csv; chmod -R a-w archive; chmod 600 drafts/cases.db",
        );
        office.sync();
        if self.way.is_mount() && office.place == Place::OtherNode {
            expect_refused(self.way.store(office, "new", &office.model().join("old.txt")), &["Read-only file system"]);
        }
        self.store(LETTER, "the first draft\r\n");
        self.store(LETTER, "what was sent\r\n");
        self.changing().remove(office, "old.txt").unwrap();
        fs::remove_file(office.model().join("old.txt")).unwrap();
        self.expect_fetched(SCAN);
    }

    /// The machines are switched off in the evening, and one loses its power. Recording continues by itself.
    fn restart(&self) {
        let office = self.office;
        stop(office.desk());
        if office.bucket == Bucket::Encrypted {
            start(office.desk());
            expect_refused(self.fetch(LETTER).map(drop), &["is encrypted, and locked"]);
            stop(office.desk());
        }
        self.start(office.desk());
        office.work("echo 'just before the kill' >>drafts/table.csv");
        office.home().kill_node();
        self.start(office.home());
        office.work("echo 'after the restart' >>drafts/table.csv");
        self.store("drafts/notes.txt", "after the restart");
        let log = office.home().run_long(&format!("log {} -n 1000 --json", office.name())).expect(0).json_lines();
        assert!(log.iter().all(|line| line["cause"] != "foreign"), "{log:#?}");
        if office.bucket == Bucket::InPlace {
            self.accept_what_was_not_recorded();
        }
    }

    /// The person has worked in the own folder while no node ran.
    fn accept_what_was_not_recorded(&self) {
        let home = self.office.home();
        stop(home);
        // With several machines, every command starts the node.
        if self.office.place == Place::Alone {
            assert_eq!(home.run("status --json").json()["not_recording"][0]["bucket"], "papers");
        }
        home.shell(
            "for top in papers model; do
                echo unseen >>$top/drafts/notes.txt; echo new >$top/unseen.txt; mv $top/drafts/empty $top/drafts/moved
            done",
        );
        self.start(home);
        home.run_long("verify papers").expect(26);
        home.run_long("accept papers --all --yes").expect(0);
        let newest = &home.run_long("log papers/unseen.txt --json").expect(0).json_lines()[0];
        assert_eq!(newest["op"], "accept");
    }

    /// One bit flips on the disk. Nothing passes the file as right, and it is brought back.
    fn find_damage(&self) {
        let office = self.office;
        let desk = office.desk();
        let scan = format!("{}/{SCAN}", office.name());
        stop(desk);
        flip_a_bit(desk, &office.stored(desk));
        self.start(desk);
        let is_compared = !self.way.is_mount() || office.bucket == Bucket::Encrypted;
        if is_compared {
            // Over HTTP, a large file is compared while it is sent, and the download breaks off.
            let reasons = [
                "differs from the ledger",
                "Input/output error",
                "transfer closed",
                "download has failed",
                "transfer was interrupted",
            ];
            expect_refused(self.fetch(SCAN).map(drop), &reasons);
        }
        let verified = desk.run_long(&format!("verify {} --json", office.name()));
        if office.place == Place::OtherNode && verified.code == 0 {
            // The copy's own check has come first, and has fetched the file again.
            desk.shell("is_reported() { wizefs problems --json > listed || true; grep replica-damaged listed; }; eventually is_reported");
        } else {
            let found = verified.expect(26).json_lines();
            assert_eq!(
                (found.len(), found[0]["type"].as_str(), found[0]["path"].as_str()),
                (2, Some("damaged"), Some(SCAN))
            );
        }
        if office.place == Place::Alone {
            desk.run_long(&format!("repair {scan} --from model/drafts/table.csv")).expect(1);
        }
        desk.run_long(&format!("repair {}", office.name())).expect(0);
        office.sync();
        self.expect_fetched(SCAN);
    }

    /// The person proves a file to somebody who has only the keys.
    fn prove(&self) {
        let office = self.office;
        let outsider = TestRoot::new();
        let keys = match office.place {
            Place::Alone => status(office.desk())["ledger"]["vkey"].as_str().unwrap().to_owned(),
            _ => office.desk().run("nodes --policy").expect(0).stdout,
        };
        fs::write(outsider.outside().join("keys"), keys).unwrap();
        let authority = Authority::start(&outsider);
        office.desk().run_long(&format!("witness add office {}", authority.flags())).expect(0);
        let proof = outsider.outside().join("proof");
        self.way.prove(office, LETTER, &proof).unwrap();
        let open = if proof.with_extension("open").exists() { vec!["--open", "proof.open"] } else { Vec::new() };
        self.export(&outsider);
        office.desk().run("witness remove office").expect(0);
        let flags = ["--proof", "proof", "--policy", "keys", "--ca", "authority/ca.pem", "--before", "2200-01-01"];
        let check = |file: &Path| outsider.run_args(&[&["verify", text(file)], &flags[..], &open[..]].concat());
        check(&office.model().join(LETTER)).expect(0);
        fs::write(outsider.outside().join("forged"), "what was said\r\n").unwrap();
        check(&outsider.outside().join("forged")).expect(26);
    }

    /// The same person gets the whole folder, with who has changed it and why.
    fn export(&self, outsider: &TestRoot) {
        let (office, case) = (self.office, outsider.outside().join("case.zip"));
        let is_encrypted = office.bucket == Bucket::Encrypted;
        let noted = office.desk().run_args(&["note", &format!("{}/{LETTER}", office.name()), "As it was sent"]);
        noted.expect(if is_encrypted { 9 } else { 0 });
        office.desk().run_long(&format!("export {} {}", office.name(), case.display())).expect(0);
        let verify = "verify case --export --policy keys --ca authority/ca.pem --before 2200-01-01 --json";
        outsider.shell(&format!("unzip -q case.zip; cmp 'case/data/{SCAN}' '{}/{SCAN}'", office.model().display()));
        assert_eq!(outsider.run_long(verify).expect(0).json()["complete"], true);
        let audit = fs::read_to_string(outsider.outside().join("case/audit.csv")).unwrap();
        let of_letter: Vec<&str> = audit.lines().filter(|row| row.contains(LETTER)).collect();
        let account = format!(",{},", rustix::process::geteuid().as_raw());
        assert!(of_letter.len() >= 2 && of_letter.iter().all(|row| row.contains(&account)), "{audit}");
        assert_eq!(audit.contains("As it was sent"), !is_encrypted);
        outsider.shell("echo forged >>case/data/drafts/notes.txt");
        outsider.run_long(verify).expect(26);
    }

    /// The disk is replaced, and everything comes back from a backup.
    fn restore(&self) {
        let office = self.office;
        let desk = office.desk();
        desk.run_long("witness -o checkpoint").expect(0);
        stop(desk);
        let adopted = if office.stored(desk) == office.papers() { "papers" } else { "" };
        desk.shell(&format!(
            "tar -cf backup.tar root {adopted}; chmod -R u+w root {adopted}; rm -r root {adopted}; tar -xpf backup.tar"
        ));
        self.start(desk);
        office.expect_all_files();
        desk.run_long("witness -o checkpoint").expect(0);
        desk.run_long("integrity").expect(0);
        office.work("echo 'after the restore' >>drafts/table.csv");
        self.store(LETTER, "after the restore");
    }

    /// The machine burns, and everything comes back from its offsite store.
    fn burn(&self) {
        let office = self.office;
        let desk = office.desk();
        desk.shell("wizefs offsite add store --recovery rescue; wizefs sync --offsite; wizefs witness -o checkpoint");
        stop(desk);
        let adopted = if office.stored(desk) == office.papers() { "papers" } else { "" };
        desk.shell(&format!("chmod -R u+w root {adopted}; rm -r root {adopted}; wizefs offsite rescue rescue"));
        stop(desk);
        self.start(desk);
        office.expect_all_files();
        desk.run_long("witness -o checkpoint").expect(0);
        office.work("echo 'after the rescue' >>drafts/table.csv");
    }

    /// A program ruins the folder. The person looks at it as it was, gets old versions back, and undoes it all.
    fn undo(&self) {
        let office = self.office;
        let (desk, name) = (office.desk(), office.name());
        let good = status(office.home())["ledger"]["height"].to_string();
        let versions_of = |path: &str| {
            let lines = desk.run_args(&["versions", &format!("{name}/{path}"), "--json"]).expect(0).json_lines();
            assert!(lines.iter().all(|line| line["kept"] == true), "{lines:#?}");
            lines.iter().map(|line| line["txid"].as_str().unwrap().to_owned()).collect::<Vec<_>>()
        };
        let earlier = versions_of(LETTER);
        office.home().shell(&format!(
            "cd '{}'; chmod -R u+w archive; mv archive locked; rm latest; echo pay >READ_ME
            find drafts locked Post* -type f -exec sh -c 'echo ruined >\"$1\"; mv \"$1\" \"$1.x\"' - {{}} \\;",
            office.mountpoint(office.home()).display()
        ));
        office.sync();
        let changes = desk.run_long(&format!("diff {name} {good} --json")).expect(0).json_lines();
        assert!(changes.iter().any(|line| line["change"] == "added" && line["path"] == "READ_ME"), "{changes:#?}");
        let renamed = format!("{LETTER}.x");
        assert!(versions_of(&renamed).contains(&earlier[0]));
        for (path, txid, content) in
            [(&*renamed, &earlier[0], "after the restore"), (LETTER, earlier.last().unwrap(), "the first draft\r\n")]
        {
            self.way.fetch_version(office, path, txid, &self.file(txid)).unwrap();
            assert_eq!(fs::read_to_string(self.file(txid)).unwrap(), content);
        }
        let past = desk.run_long(&format!("mount {name} --at {good} --json")).expect(0).json();
        office.expect_as_model(Path::new(past["mountpoint"].as_str().unwrap()));
        desk.run_long(&format!("unmount {name}@{good}")).expect(0);
        self.way.restore(office, &good).unwrap();
        for machine in &office.machines {
            office.sync();
            machine.run_long(&format!("verify {name} --versions")).expect(0);
        }
    }

    /// The bucket is deleted on all machines, once its hold has ended. The person's own folder stays, and copies keep theirs until they erase it.
    fn delete(&self) {
        let office = self.office;
        if office.place == Place::OtherNode {
            expect_refused(self.way.delete(office, office.desk()), &["its home is", "A copy to read"]);
        }
        office.desk().run_args(&["bucket", "hold", office.name(), "Case 17"]).expect(0);
        expect_refused(Typed.delete(office, office.home()), &["Case 17"]);
        office.desk().run_long(&format!("bucket hold {} --end --yes", office.name())).expect(0);
        let last = status(office.desk())["ledger"]["height"].to_string();
        self.way.delete(office, office.home()).unwrap();
        office.home().run_long(&format!("bucket erase {} --yes", office.name())).expect(0);
        for machine in &office.machines {
            machine.wait_for("the end of the bucket", || !machine.path("buckets").join(office.name()).exists());
            assert_eq!(machine.mounts(), Vec::<PathBuf>::new());
            assert!(status(machine)["not_recording"][0].is_null());
            stop(machine);
        }
        if office.bucket == Bucket::InPlace {
            office.expect_as_model(&office.papers());
        }
        let stored =
            |machine: &TestRoot| ["buckets", "versions"].map(|it| fs::read_dir(machine.path(it)).unwrap().count());
        assert_eq!(stored(office.home()), [0, 0]);
        for copy in &office.machines[1..] {
            copy.run_long(&format!("mount {} --at {last} {}", office.name(), office.pass())).expect(0);
            copy.run_long(&format!("restore {} --at {last} --to rescued", office.name())).expect(0);
            office.expect_as_model(&copy.outside().join("rescued"));
            copy.run_long(&format!("bucket erase {} --yes --force", office.name())).expect(0);
            assert_eq!(stored(copy), [0, 0]);
            stop(copy);
        }
        office.home().run_long("integrity").expect(0);
    }
}
