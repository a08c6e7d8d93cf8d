//! What counts as a mass change, and what does not.

use super::Office;
use crate::root::TestRoot;

fn only_the_deletion_counts(create: &str) {
    let Some(_) = TestRoot::with_fuse() else { return };
    let office = Office::new();
    office.shell(&format!(
        "wizefs user record on; echo 'a long passphrase' > pass; {create}; cd root/mnt/work
        commit() {{ git add .; git -c user.name=a -c user.email=a@example.org commit -qm $1; git tag $1; wizefs sync; }}
        git init -q $here/origin
        (cd $here/origin; write_files src one; commit one; write_files src two; commit two)
        git clone -q $here/origin project; wizefs sync
        git -C project checkout -q one; wizefs sync
        for round in 1 2; do write_files project/build $round html; write_files objects $round o; wizefs sync; done
        rm -r project/build objects; write_files letters dear; wizefs sync
        chmod 600 letters/*; mv letters post; wizefs sync; pass_days 1; cp -a . $here/before

        rm -r post; wizefs sync"
    ));

    let problem = office.wait_for_problem("mass-change", "work");
    let account = office.shell("id -un").stdout;
    let message = problem["message"].as_str().unwrap();
    assert!(message.starts_with(account.trim()) && !message.contains("later"), "{message}");

    office.shell("sed -i 's/ (/ --yes (/' remedy; follow 'wizefs restore [^(]*'; diff -r before root/mnt/work");
}

// docs: MONITORING#mass-changes
#[test]
fn a_deletion_counts_and_builds_checkouts_and_moves_do_not() {
    only_the_deletion_counts("wizefs create work --mount");
}

#[test]
fn the_same_holds_in_an_encrypted_bucket() {
    only_the_deletion_counts("wizefs create work --encrypt --passfile pass --mount");
}

fn counts(script: &str) {
    let Some(_) = TestRoot::with_fuse() else { return };
    let office = Office::new();
    office.shell(&format!("wizefs user record on; echo 'a long passphrase' > pass; {script}; wizefs sync"));
    office.wait_for_problem("mass-change", "work");
}

#[test]
fn a_deletion_just_before_locking_counts() {
    counts(
        "wizefs create work --encrypt --passfile pass --mount; write_files root/mnt/work/letters dear; wizefs sync
        rm -r root/mnt/work/letters; wizefs unmount work",
    );
}

#[test]
fn git_clean_of_documents_counts() {
    counts(
        "wizefs create work --mount; cd root/mnt/work; git init -q; write_files letters dear; wizefs sync; pass_days 1
        git clean -qfd",
    );
}

#[test]
fn a_makefile_far_above_does_not_hide_a_folder_named_out() {
    counts(
        "wizefs create work --mount; cd root/mnt/work; touch Makefile; write_files invoices/out sum; wizefs sync; rm -r invoices",
    );
}

#[test]
fn the_remedy_goes_back_before_the_originals_were_renamed() {
    let Some(_) = TestRoot::with_fuse() else { return };
    let office = Office::new();
    office.shell(
        "wizefs mount docs; cd root/mnt/docs; write_files . good; wizefs sync; pass_days 1
        sed -i.bak s/good/bad/ *.txt; wizefs sync; rm *.bak; wizefs sync",
    );

    office.wait_for_problem("mass-change", "docs");
    office.shell("sed -i 's/ (/ --yes (/' remedy; follow 'wizefs restore [^(]*'; never 1 grep bad root/mnt/docs/*.txt");
}

#[test]
fn the_remedy_leaves_the_later_work_of_a_colleague() {
    let Some(_) = TestRoot::with_fuse() else { return };
    let office = Office::new();
    office.shell(
        r#"wizefs user record on; wizefs stop; wizefs node --listen 127.0.0.1:0 --json | field rest > address
        wizefs user add ann --json | field token > token
        wizefs mount docs; write_files root/mnt/docs good; wizefs sync
        write_files root/mnt/docs bad; echo pay > root/mnt/docs/ransom; mkdir root/mnt/docs/new; wizefs sync
        for path in a new/b; do
            curl -fsS -X PUT -d ann -H "Authorization: Bearer $(cat token)" http://$(cat address)/v1/buckets/docs/files/$path
        done"#,
    );
    office.wait_for_problem("mass-change", "docs");

    office.shell(
        "$(grep -o 'wizefs restore docs --at [0-9a-f]*' remedy) --by misspelt 2> said; grep 'not restored' said",
    );
    assert!(office.problem("mass-change", "docs").is_some());

    office.shell(
        "sed -i 's/ (/ --delete (/' remedy; follow 'wizefs restore [^(]*'
        cd root/mnt/docs; never 1 grep -r -e bad -e pay .; test $(cat a new/b) = annann",
    );
    assert!(office.problem("mass-change", "docs").is_none());
}
