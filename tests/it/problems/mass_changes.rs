//! What counts as a mass change, and what does not.

use super::Office;
use crate::root::TestRoot;

fn only_the_deletion_counts(create: &str) {
    or_skip!(TestRoot::with_fuse());
    let office = Office::new();
    office.shell(&format!(
        "wizefs user record on; echo 'a long passphrase' > pass; {create}; cd root/mnt/work
        commit() {{ git add .; git -c user.name=a -c user.email=a@example.org commit -qm $1; git tag $1; wizefs sync; }}
        git init -q $here/origin
        (cd $here/origin; write_files src one; commit one; write_files src two; commit two)
        git clone -q $here/origin project; wizefs sync
        git -C project checkout -q one; write_files bare.git/objects blob; wizefs sync; rm -r bare.git
        truncate -s +180 $here/clock; git -C project checkout -q two; wizefs sync
        for round in 1 2; do write_files project/build $round html; write_files objects $round o; wizefs sync; done
        rm -r project/build objects; write_files letters dear; wizefs sync
        chmod 600 letters/*; mv letters post; wizefs sync; pass_days 1; cp -a . $here/before

        rm -r post; wizefs sync"
    ));

    let problem = office.wait_for_problem("mass-change", "work");
    let account = office.shell("id -un").stdout;
    let message = problem["message"].as_str().unwrap();
    assert!(message.starts_with(account.trim()) && !message.contains("later"), "{message}");

    office.shell("follow 'wizefs restore [^(]*'; diff -r before root/mnt/work");
}

#[test]
#[ignore = "long"]
fn campaign_a_deletion_counts_and_builds_checkouts_and_moves_do_not() {
    only_the_deletion_counts("wizefs create work --mount");
}

#[test]
#[ignore = "long"]
fn campaign_the_same_holds_in_an_encrypted_bucket() {
    only_the_deletion_counts("wizefs create work --encrypt --passfile pass --mount");
}

fn counts(script: &str) {
    or_skip!(TestRoot::with_fuse());
    let office = Office::new();
    office.shell(&format!("wizefs user record on; echo 'a long passphrase' > pass; {script}; wizefs sync"));
    office.wait_for_problem("mass-change", "work");
}

#[test]
fn a_deletion_just_before_locking_counts() {
    counts(
        "wizefs create work --encrypt --passfile pass --mount; write_files root/mnt/work/letters dear; wizefs sync; pass_days 1
        rm -r root/mnt/work/letters; wizefs unmount work",
    );
}

#[test]
#[ignore = "long"]
fn campaign_git_clean_of_documents_counts() {
    counts(
        "wizefs create work --mount; cd root/mnt/work; git init -q; write_files letters dear; wizefs sync; pass_days 1
        git clean -qfd",
    );
}

#[test]
fn a_project_hides_neither_its_scripts_nor_a_folder_named_out_far_below() {
    for folder in ["bin", "invoices/out"] {
        counts(&format!(
            "wizefs create work --mount; cd root/mnt/work; touch Makefile; write_files {folder} sum; wizefs sync; pass_days 1
            rm -r {folder}"
        ));
    }
}

/// Only the attack at the end is reported, and its remedy leaves the save before it.
fn chores_and_attack(create: &str, attack: &str) {
    or_skip!(TestRoot::with_fuse());
    let office = Office::new();
    office.shell(&format!(
        r#"echo 'a long passphrase' > pass; wizefs create work {create} --exclude /cache --mount; cd root/mnt/work
        for name in unpacked again moved twins cache letters; do write_files $name $name; done; cp -r twins twins2; echo old > plan
        tar cf $here/tar unpacked again; wizefs sync; pass_days 1

        tar xf $here/tar unpacked; rm -r again; tar xf $here/tar again; cp -r moved target; rm -r moved twins2 cache
        write_files scratch one; wizefs sync; write_files scratch two; rm -r scratch; wizefs sync; pass_seconds 20
        echo new > plan; mv letters/1.txt letters/one.txt; wizefs sync; cp -a . $here/before; pass_seconds 5

        cd letters; {attack}; wizefs sync"#
    ));

    let problem = office.wait_for_problem("mass-change", "work");
    assert!(!problem["message"].as_str().unwrap().contains("later"), "{problem}");
    office.shell("sed -i 's/ (/ --delete (/' remedy; follow 'wizefs restore [^(]*'; diff -r before root/mnt/work");
}

#[test]
#[ignore = "long"]
fn campaign_chores_that_lose_no_old_content_are_quiet_and_ransomware_is_not() {
    for create in ["", "--encrypt --passfile pass"] {
        chores_and_attack(create, "for name in *; do text=$(<$name); echo ${text^^} > $name; done");
        chores_and_attack(create, "for name in *; do echo locked $name > $name.enc; rm $name; done");
    }
}

#[test]
#[ignore = "long"]
fn campaign_the_remedy_goes_back_before_the_originals_were_renamed() {
    or_skip!(TestRoot::with_fuse());
    let office = Office::new();
    office.shell(
        "wizefs mount docs; cd root/mnt/docs; write_files . good; wizefs sync; pass_days 1
        sed -i.bak s/good/bad/ *.txt; wizefs sync; rm *.bak; wizefs sync",
    );

    office.wait_for_problem("mass-change", "docs");
    office.shell("follow 'wizefs restore [^(]*'; never 1 grep bad root/mnt/docs/*.txt");
}

#[test]
#[ignore = "long"]
fn campaign_the_remedy_leaves_the_later_work_of_a_colleague() {
    or_skip!(TestRoot::with_fuse());
    let office = Office::new();
    office.shell(
        r#"wizefs user record on; wizefs stop; wizefs node --listen 127.0.0.1:0 --json | field rest > address
        wizefs user add ann --json | field token > token
        wizefs put a docs/wal; wizefs mount docs; write_files root/mnt/docs good; wizefs sync; pass_days 1
        write_files root/mnt/docs bad; echo pay > root/mnt/docs/ransom; mkdir root/mnt/docs/new; wizefs sync
        as_ann() { curl -fsS -H "Authorization: Bearer $(cat token)" "$@"; }
        files=http://$(cat address)/v1/buckets/docs/files
        for path in a new/b; do as_ann -X PUT -d ann $files/$path; done
        as_ann -X DELETE $files/wal; as_ann -X PUT -d ann $files/1.txt; as_ann -T root/mnt/docs/2.txt $files/2.txt
        for path in old/hit old/gone; do as_ann -X PUT -d ann $files/$path; done
        echo bad > root/mnt/docs/old/hit; rm root/mnt/docs/old/gone; wizefs sync
        as_ann -X MOVE -H 'Destination: /dav/docs/moved' http://$(cat address)/dav/docs/old"#,
    );
    office.wait_for_problem("mass-change", "docs");

    office.shell(
        "sed -i 's/ (/ --delete (/' remedy; follow 'wizefs restore [^(]*' 2> said; grep 'not restored.*: 1.txt$' said
        cd root/mnt/docs; never 1 grep -r -e bad -e pay .; test $(cat a new/b 1.txt) = annannann; test ! -e wal
        test $(cat moved/hit moved/gone) = annann; test ! -e old",
    );
    assert!(office.root.run("restore docs --at 1s --by misspelt").stderr.contains("is recorded for misspelt"));
}

#[test]
fn an_undo_removes_neither_a_file_that_cannot_go_back_nor_one_that_a_colleague_has_moved_there() {
    or_skip!(TestRoot::with_fuse());
    Office::new().shell(
        r#"wizefs user record on; wizefs stop; address=$(wizefs node --listen 127.0.0.1:0 --json | field rest)
        token=$(wizefs user add ann --json | field token); as_ann() { wizefs sync; curl -fsS -H "Authorization: Bearer $token" "$@"; }
        wizefs mount docs; cd root/mnt/docs; files=http://$address/v1/buckets/docs/files
        for path in scan new/contract; do as_ann -X PUT -d $path $files/$path; done; before=$(date +%FT%T.%6N%:z)

        mv scan deed; mkdir smith; echo junk > smith/contract; wizefs sync; rm -r smith
        as_ann -X PUT -d next $files/scan; as_ann -X MOVE -H 'Destination: /dav/docs/smith' http://$address/dav/docs/new
        wizefs restore docs --at $before --by $(id -un) --delete; test $(cat deed scan smith/contract) = scannextnew/contract"#,
    );
}

#[test]
fn the_remedy_restores_a_repository_that_was_deleted_first() {
    or_skip!(TestRoot::with_fuse());
    let office = Office::new();
    office.shell(
        "wizefs mount docs; cd root/mnt/docs; write_files data one; git init -q; wizefs sync; pass_days 1
        cp -a . $here/before; rm -r .git data; wizefs sync",
    );

    office.wait_for_problem("mass-change", "docs");
    office.shell("follow 'wizefs restore [^(]*'; diff -r before root/mnt/docs");
}

#[test]
fn the_remedy_includes_a_repository_and_new_files_that_were_overwritten_first() {
    for create in ["", "--encrypt --passfile pass"] {
        or_skip!(TestRoot::with_fuse());
        let office = Office::new();
        office.shell(&format!(
            "echo 'a long passphrase' > pass; wizefs create work {create} --mount; cd root/mnt/work; git init -q; write_files old text
            wizefs sync; pass_days 1; write_files new draft; wizefs sync; cp -a . $here/before; pass_seconds 300
            for name in $(find .git new old -type f); do echo scrambled > $name; done; wizefs sync"
        ));

        office.wait_for_problem("mass-change", "work");
        office.shell("follow 'wizefs restore [^(]*'; diff -r before root/mnt/work");
    }
}

#[test]
fn a_second_burst_on_newer_files_gets_its_own_restore() {
    or_skip!(TestRoot::with_fuse());
    let office = Office::new();
    office.shell(
        "wizefs mount docs; cd root/mnt/docs
        for name in old new; do write_files $name $name; wizefs sync; pass_seconds 4000; rm -r $name; wizefs sync; done",
    );

    office.wait_for("the second burst", || office.shell("get /v1/problems | tee remedy").stdout.contains("later, "));
    office.shell(
        "sed -i 's/.*to undo that: //' remedy; follow '^wizefs restore [^)]*'; test -e root/mnt/docs/new/250.txt",
    );
}

#[test]
fn git_clean_counts_also_after_a_reset() {
    counts(
        "wizefs create work --mount; cd root/mnt/work; git init -q; wizefs sync
        git -c user.name=a -c user.email=a@example.org commit -q --allow-empty -m one; wizefs sync; pass_days 1
        write_files data sum; wizefs sync; pass_days 1; git reset -q --hard; git clean -qfd",
    );
}

#[test]
fn the_machine_that_takes_over_reports_what_the_home_had_no_time_for() {
    counts(
        "join_other; write_files files/data sum; other create work --from files; other mount work $other_root/mnt/work
        rm -r $other_root/mnt/work/data; other unmount work; other hand work office",
    );
}

#[test]
fn accounts_of_the_same_name_on_two_machines_are_undone_apart() {
    let office = Office::new();
    office.shell("wizefs user record on; join_other; wizefs put a docs/b; date +%FT%T.%6N%:z > before");
    office.other.wait_for("the copy", || office.other.path("buckets/docs/data/b").exists());

    office.shell(
        "echo second > new; wizefs put new docs/a; other put new docs/b
        wizefs restore docs --at $(cat before) --by $(id -un)@lab; grep first root/buckets/docs/data/b; grep second root/buckets/docs/data/a
        wizefs restore docs/a --at $(cat before) --by $(id -un); grep first root/buckets/docs/data/a",
    );
}

#[test]
#[ignore = "long"]
fn campaign_one_command_undoes_two_accounts_and_the_acknowledgement_survives_a_rescue() {
    let office = Office::new();
    office.shell(
        r#"wizefs user record on; wizefs stop; address=$(wizefs node --listen 127.0.0.1:0 --json | field rest)
        for name in good ann bob; do
            token=$(wizefs user add $name --role write --json | field token)
            curl -fsS -H "Authorization: Bearer $token" -X PUT -d $name "http://$address/v1/buckets/docs/files/[1-210].txt" > /dev/null
            wizefs sync; pass_seconds 4000
        done"#,
    );
    office.wait_for("both accounts", || office.root.run("problems --json").stdout.contains("ann,bob"));
    office.wait_for_problem("mass-change", "docs");

    office.shell(
        "follow 'wizefs restore [^(]*'; test $(grep -lx good root/buckets/docs/data/* | wc -l) = 210
        acknowledge; add_store; wizefs stop; rm -r root; wizefs offsite rescue rescue; wizefs stop",
    );
    assert!(!office.root.run("problems --json").stdout.contains("mass-change"));
}
