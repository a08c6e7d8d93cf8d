//! `contact`, `share` and `open` by hand, with wizefs or with the program age on the other side.

use crate::root::{Ran, TestRoot, finish};
use sha2::{Digest, Sha256};
use std::fs;
use std::io::Read;
use std::path::Path;
use std::process::{Command, Stdio};

/// Run a line in a shell beside the root. It ends at the first failure.
#[track_caller]
pub(crate) fn shell(root: &TestRoot, line: &str) -> Ran {
    let (wizefs, mut shell) = (root.command(&[""]), Command::new("bash"));
    let folder = Path::new(wizefs.get_program()).parent().unwrap();
    shell.envs(wizefs.get_envs().filter_map(|(name, value)| Some((name, value?))));
    shell.env("PATH", format!("{}:{}", folder.display(), std::env::var("PATH").unwrap()));
    shell.args(["-eo", "pipefail", "-c", line]).current_dir(root.outside());
    finish(shell.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap())
}

/// The content of `plan.pdf`, which fills several pieces of a sealed file.
pub(crate) fn plan() -> String {
    (0..8000).map(|line| format!("secret plan {line}\n")).collect()
}

/// Store `docs/plan.pdf`.
pub(crate) fn with_plan(root: TestRoot) -> TestRoot {
    fs::write(root.outside().join("plan.pdf"), plan()).unwrap();
    shell(&root, "wizefs create docs; wizefs put plan.pdf docs").expect(0);
    root
}

/// Make `other` a contact of `root`.
#[track_caller]
pub(crate) fn introduce(root: &TestRoot, name: &str, other: &TestRoot) {
    fs::write(root.outside().join("new.card"), other.run("contact card").expect(0).stdout).unwrap();
    root.run(&format!("contact add {name} new.card")).expect(0);
}

pub(crate) fn pair() -> (TestRoot, TestRoot) {
    let (ann, bob) = (with_plan(TestRoot::new()), TestRoot::new());
    introduce(&ann, "bob", &bob);
    introduce(&bob, "ann", &ann);
    (ann, bob)
}

/// Share with Bob by hand, into a file beside his root.
#[track_caller]
pub(crate) fn give(ann: &TestRoot, what: &str, bob: &TestRoot, name: &str) {
    ann.run(&format!("share {what} bob -o {}", bob.outside().join(name).display())).expect(0);
}

fn text(root: &TestRoot, name: &str) -> String {
    fs::read_to_string(root.outside().join(name)).unwrap()
}

#[test]
fn age_opens_what_is_shared_and_the_other_way() {
    let root = with_plan(TestRoot::new());
    let typed = r#"age-keygen -o bob.key && wizefs share docs/plan.pdf "$(age-keygen -y bob.key)" -o plan.age && age -d -i bob.key plan.age | cmp - plan.pdf"#;
    shell(&root, typed).expect(0);
    for flag in ["", "--armor"] {
        let line = format!(
            "age {flag} -r $(wizefs contact card --age) <plan.pdf >in.age; wizefs open in.age - | cmp - plan.pdf"
        );
        assert!(shell(&root, &line).expect(0).stderr.contains("not signed"));
    }
    let saved_key = r"sed 's/.*/ & \r/' bob.key >saved.key; wizefs open plan.age - -i saved.key | cmp - plan.pdf";
    shell(&root, saved_key).expect(0);
    let with_blanks = shell(&root, "sed 's/$/ /' in.age >mailed.age; wizefs open mailed.age -").expect(26);
    assert!(with_blanks.stderr.contains("it has blanks"), "{with_blanks:?}");
    let part = "wizefs contact add bob $(age-keygen -y bob.key); wizefs share docs/plan.pdf bob --range 7-10 -o - | age -d -i bob.key";
    assert_eq!(shell(&root, part).expect(0).stdout, "plan");
    assert_eq!(root.run("share --json").expect(0).json()["messages"].as_array().unwrap().len(), 2);
}

#[test]
#[ignore = "long"]
fn campaign_a_passphrase_works_with_age_in_both_directions() {
    let root = with_plan(TestRoot::new());
    fs::write(root.outside().join("pass"), "\u{feff}gru\u{308}n\r\n").unwrap();
    assert!(root.run_long("share docs/plan.pdf --passphrase --passfile pass").expect(0).stderr.contains("exactly so"));
    // age reads a passphrase only from a terminal.
    shell(&root, "echo gru\u{308}n | script -qec 'age -d -o out plan.pdf.age' log; cmp out plan.pdf").expect(0);
    shell(&root, "printf 'grün\\ngrün\\n' | script -qec 'age -p -o back.age plan.pdf' log").expect(0);
    root.run_long("open back.age --passfile plan.pdf").expect(12);
    root.run_long("open back.age --passfile pass").expect(0);
    assert_eq!(text(&root, "back"), plan());
}

#[test]
#[ignore = "long"]
fn campaign_a_folder_for_a_passphrase_is_one_archive_and_needs_few_descriptors() {
    TestRoot::new().shell(
        "mkdir -p plans/sub; for n in $(seq 300); do echo $n > plans/sub/ä$n; done; noise 1M > plans/big
        touch -d 2019-03-04 plans/big; mkdir all; cp -a plans all; wizefs create docs --from all
        printf '\\xef\\xbb\\xbfa blank at the end \\r\\n' > pass
        (ulimit -n 256; wizefs share docs/plans --passphrase --passfile pass); test $(ls *.age | wc -l) = 1
        echo 'a blank at the end ' | script -qec 'age -d -o by-age.zip plans.zip.age' log
        wizefs open plans.zip.age --passfile pass; cmp plans.zip by-age.zip
        python3 -m zipfile -e plans.zip out; diff -r plans out/plans; unzip -qjo plans.zip plans/big; date -r big +%F | grep 2019-03-04",
    );
}

#[test]
fn keys_of_ssh_are_recipients_and_unusable_keys_are_named() {
    with_plan(TestRoot::new()).shell(
        "for kind in ed25519 rsa ecdsa; do ssh-keygen -q -N '' -C 'eve at home' -t $kind -f $kind; done
        wizefs share docs/plan.pdf ed25519.pub; age -d -i ed25519 plan.pdf.age | cmp - plan.pdf
        wizefs share docs/plan.pdf \"$(cat rsa.pub)\" -o r.age; age -d -i rsa r.age | cmp - plan.pdf
        wizefs contact add eve ed25519.pub; wizefs share docs/plan.pdf eve -o e.age; age -d -i ed25519 e.age | cmp - plan.pdf
        never 2 wizefs share docs/plan.pdf ecdsa.pub 2> said; grep 'age takes ssh-ed25519' said
        never 2 wizefs share docs/plan.pdf age1qqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqq5cu47z 2> said; grep mistyped said
        wizefs share --json > list; never 1 grep 'at home' list; test $(grep -o '\"id\"' list | wc -l) = 3",
    );
}

#[test]
fn a_file_for_many_recipients_opens_or_the_limit_is_named() {
    with_plan(TestRoot::new()).shell(
        "age-keygen -o key 2> /dev/null; age-keygen -y key > one
        for count in 400 2000; do yes $(cat one) | head -n $count > all || true; age -R all -o $count.age plan.pdf; done
        wizefs open 400.age - -i key | cmp - plan.pdf
        never 9 wizefs open 2000.age -i key 2> said; grep 'too many recipients' said",
    );
}

#[test]
fn a_token_does_not_go_silently_to_a_contact_with_another_chain() {
    let (ann, _bob) = pair();
    ann.shell(
        "wizefs token mint docs/plan.pdf; wizefs wallet new own; wizefs token give plan.pdf own -q 2> said; never 1 grep 'another chain' said
        echo n | never 1 script -qec \"$0 token give plan.pdf bob\" log; grep 'bob has another chain' log
        wizefs token show plan.pdf | grep 'owner.*[ (]own'
        wizefs token give plan.pdf bob -q 2> said; grep 'bob has another chain' said",
    );
}

/// The vectors of C2SP's CCTV come with the crate age.
#[test]
#[ignore = "long"]
fn campaign_the_vectors_of_age_open_or_fail_as_they_should() {
    let root = TestRoot::new();
    let mut cargo = Command::new(env!("CARGO"));
    let found = cargo.args(["metadata", "--format-version=1", "--offline", "--filter-platform=host-tuple"]).output();
    let found = Ran::from(found.unwrap()).expect(0).json();
    let age = found["packages"].as_array().unwrap().iter().find(|package| package["name"] == "age").unwrap();
    let folder = Path::new(age["manifest_path"].as_str().unwrap()).with_file_name("tests/testdata/testkit");
    let vectors: Vec<_> = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()).collect();
    assert!(vectors.len() >= 143);
    let mut wrong = Vec::new();
    for path in vectors {
        let (bytes, name) = (fs::read(&path).unwrap(), path.file_name().unwrap().to_str().unwrap());
        let (head, body) = bytes.split_at(bytes.windows(2).position(|two| two == b"\n\n").unwrap() + 2);
        let head = String::from_utf8_lossy(head);
        let field = |name| head.lines().filter_map(|line| line.strip_prefix(name)).collect::<Vec<_>>().join("\n");
        let mut sealed = body.to_vec();
        if field("compressed: ") == "zlib" {
            sealed.clear();
            flate2::read::ZlibDecoder::new(body).read_to_end(&mut sealed).unwrap();
        }
        for (name, bytes) in
            [("in", sealed), ("keys", field("identity: ").into()), ("pass", field("passphrase: ").into())]
        {
            fs::write(root.outside().join(name), bytes).unwrap();
        }
        let ran = root.run(&format!("open in {name}.out -i keys --passfile pass"));
        let written = fs::read(root.outside().join(format!("{name}.out"))).ok();
        let hash = written.map(|bytes| wizefs_api::hex(&Sha256::digest(bytes)));
        let expected = (field("expect: ") == "success").then(|| field("payload: "));
        let codes: &[i32] = if expected.is_some() { &[0] } else { &[9, 12, 26, 61] };
        // The crate also opens these two forms of an intact header, which early versions of age wrote.
        let is_early_form = ["stanza_missing_body", "stanza_missing_final_line"].contains(&name);
        if (hash != expected || !codes.contains(&ran.code)) && !is_early_form {
            wrong.push(format!("{name}: {ran:?}"));
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn only_the_recipient_opens_a_letter_and_only_if_it_is_intact() {
    let (ann, bob) = pair();
    give(&ann, "docs/plan.pdf -m look", &bob, "a.age");
    ann.run(&format!("open {}/a.age x", bob.outside().display())).expect(61);
    let mut changed = fs::read(bob.outside().join("a.age")).unwrap();
    *changed.last_mut().unwrap() ^= 1;
    fs::write(bob.outside().join("changed.age"), changed).unwrap();
    bob.run("open changed.age").expect(26);
    assert_eq!(shell(&bob, "find . -name plan.pdf").expect(0).stdout, "");

    let opened = bob.run("open a.age").expect(0);
    assert!(opened.stdout.contains("look") && opened.stderr.contains("signed by ann, and recorded in"), "{opened:?}");
    assert_eq!(text(&bob, "plan.pdf"), plan());
    bob.run("open a.age").expect(11);
    assert_eq!(bob.run("chat ann --json").expect(0).json()["messages"].as_array().unwrap().len(), 1);

    let share = &ann.run("share --json").expect(0).json()["messages"][0];
    let note = format!("messages/{}", share["note"]["path"].as_str().unwrap());
    ann.run(&format!("proof {note}")).expect(0);
    let end = format!("proof {}", note.replace(".json", ".ended"));
    ann.run(&end).expect(11);
    ann.run(&format!("share --end {}", share["id"].as_str().unwrap())).expect(0);
    ann.run(&end).expect(0);
}

#[test]
fn a_letter_says_that_its_file_came_from_outside() {
    let ann = or_skip!(TestRoot::with_fuse());
    let (ann, bob) = (with_plan(ann), TestRoot::new());
    introduce(&ann, "bob", &bob);
    introduce(&bob, "ann", &ann);
    ann.shell(
        "mkdir m; wizefs mount docs m; echo theirs >root/buckets/docs/data/found; echo more >>m/found; wizefs sync",
    );
    for (name, is_proven, words) in
        [("plan.pdf", true, "and recorded in their ledger"), ("found", false, "it came from outside wizefs")]
    {
        give(&ann, &format!("docs/{name}"), &bob, &format!("{name}.age"));
        let said = bob.run(&format!("open {name}.age")).expect(0).stderr;
        assert!(said.contains(words), "{said}");
        let opened = bob.run(&format!("open {name}.age {name}.again --json")).expect(0).json();
        assert_eq!(opened["message"]["files"][0]["proven"], is_proven);
    }
}

#[test]
fn the_former_path_of_a_moved_file_does_not_leave_unnoticed() {
    let (ann, bob) = (with_plan(or_skip!(TestRoot::with_fuse())), TestRoot::new());
    introduce(&ann, "bob", &bob);
    introduce(&bob, "ann", &ann);
    ann.shell(
        "mkdir m
        wizefs put plan.pdf docs/takeover/offer.pdf
        wizefs mount docs m
        mv m/takeover/offer.pdf m/offer.pdf
        wizefs sync
        wizefs proof docs/offer.pdf -o moved.proof 2> said
        grep 'was saved: takeover/offer.pdf' said
        wizefs proof docs/plan.pdf -o unmoved.proof 2> said
        never 1 grep 'was saved' said
        wizefs share docs/offer.pdf bob -o offer.age 2> said
        grep 'gets no proof' said
        wizefs unmount docs",
    );

    let opened = bob.run(&format!("open {}/offer.age", ann.outside().display())).expect(0);
    assert!(opened.stderr.contains("signed by ann, without a proof"), "{opened:?}");
    assert_eq!(text(&bob, "offer.pdf"), plan());
}

#[test]
fn parts_and_folders_arrive_and_nothing_else() {
    let (ann, bob) = pair();
    for (first, last, is_proven) in [(5, 20, false), (16384, 32767, true)] {
        give(&ann, &format!("docs/plan.pdf --range {first}-{last}"), &bob, &format!("{first}.age"));
        let opened = bob.run(&format!("open {first}.age {first} --json")).expect(0).json();
        assert_eq!(opened["message"]["files"][0]["proven"], is_proven);
        assert_eq!(text(&bob, &first.to_string()), plan()[first..=last]);
    }
    assert!(fs::metadata(bob.outside().join("5.age")).unwrap().len() < 16384, "no group of the file is in it");
    ann.run("share docs/plan.pdf bob --range 0-999999").expect(2);
    ann.run("share docs/plan.pdf bob --until 2020-01-01").expect(2);
    ann.run("share docs/plan.pdf bob zoe").expect(1);
    assert_eq!(ann.run("share --json").expect(0).json()["messages"].as_array().unwrap().len(), 2);
    shell(&ann, "wizefs put - docs/.d/empty; wizefs put plan.pdf 'docs/.d/ü b/'").expect(0);
    give(&ann, "docs/.d", &bob, "d.age");
    bob.run("open d.age").expect(0);
    assert_eq!((text(&bob, "_.d/empty"), text(&bob, "_.d/ü b/plan.pdf")), (String::new(), plan()));
}

#[test]
fn cards_are_read_as_people_save_them_and_forged_ones_are_refused() {
    let (ann, bob, eve) = (with_plan(TestRoot::new()), TestRoot::new(), TestRoot::new());
    ann.run("create messages").expect(0);
    let card = bob.run("contact card --as Bob").expect(0).stdout;
    let saved = format!("\u{feff}{}\r\n", card.replace('\n', "\r\n"));
    fs::write(ann.outside().join("good"), saved.encode_utf16().flat_map(u16::to_le_bytes).collect::<Vec<_>>()).unwrap();
    fs::write(ann.outside().join("forged"), card.replace("\"Bob\"", "\"Eve\"")).unwrap();
    fs::write(ann.outside().join("eve"), eve.run("contact card").expect(0).stdout).unwrap();
    let lines =
        [("bob forged", 26), ("bob plan.pdf", 2), ("../b good", 2), ("bob good", 0), ("bob eve", 1), ("rob good", 1)];
    for (line, code) in lines {
        ann.run(&format!("contact add {line}")).expect(code);
    }
    assert!(ann.path("buckets/messages-2/data/bob/card").is_file());

    // The bucket is known by its card if the note of its role is lost.
    fs::remove_file(ann.path("buckets/messages-2/wizefs.conf")).unwrap();
    give(&ann, "docs/plan.pdf", &bob, "a.age");
    let opened = bob.run("open a.age --json").expect(27).json();
    let added =
        bob.run(&format!("contact add ann {} --json", opened["message"]["from"].as_str().unwrap())).expect(0).json();
    assert_eq!(added["contact"]["last"]["id"], opened["message"]["id"]);
    assert_eq!(added["contact"]["code"].as_str().unwrap().replace(' ', "").len(), 60);
    assert_eq!(added["contact"]["code"], ann.run("contact list --json").expect(0).json()["contacts"][0]["code"]);
    ann.run("contact remove bob").expect(0);
    ann.run("chat bob hello").expect(1);
}
