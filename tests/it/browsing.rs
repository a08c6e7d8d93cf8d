//! What a file manager needs: order, dates, archives of folders, labels, a loose search, and the key.

use crate::rest::Service;
use crate::root::TestRoot;

/// Run a script against a node whose bucket docs is of this kind. `api PATH` asks it, and `paths` prints the paths of a reply.
fn with_docs(create: &str, script: &str) {
    let root = or_skip!(TestRoot::with_fuse());
    let Service { root, address } = &Service::start_with(root, "");
    root.shell(&format!(
        r#"echo a long enough passphrase > pass; wizefs create {create}; docs=$(ls root/buckets); at=root/mnt/$docs
        api() {{ curl -sS --fail-with-body "http://{address}/v1/$1" "${{@:2}}"; }}
        paths() {{ grep -o '"path":"[^"]*' | cut -d'"' -f4 | paste -sd,; }}
        {script}"#
    ));
}

const KINDS: [&str; 3] = ["docs --mount", "docs --mount --encrypt --passfile pass", "docs.zip --kind lz --mount"];

#[test]
fn folders_come_first_and_numbers_count_now_and_in_the_past() {
    for kind in KINDS {
        with_docs(
            kind,
            r#"mkdir $at/z; echo 1 > $at/a10; echo 333 > $at/A9; echo 22 > $at/Ü
            api "buckets/$docs/files/old?modified=1551657600000" -X PUT -d 55555; date -ur $at/old +%F | grep 2019-03-04; wizefs sync
            for when in '' '&at=now'; do
                list() { api "buckets/$docs/entries?$1$when" | paths; }
                test $(list sort=name) = z,A9,a10,old,Ü; test $(list 'sort=name&reverse=true&skip=1&n=2') = Ü,old
                test $(list sort=size) = z,a10,Ü,A9,old; test $(list 'sort=modified&n=2') = z,old
                test $(list 'sort=name&name=u') = Ü; test $(list n=9) = A9,a10,old,z,Ü
            done"#,
        );
    }
}

#[test]
fn an_archive_has_what_was_chosen_and_works_once() {
    for kind in KINDS {
        with_docs(
            kind,
            r#"mkdir -p $at/in/ä/empty; seq 99999 > $at/in/ä/a; ln -s a $at/in/ä/link; echo b > $at/in/b; echo c > $at/in/c; wizefs sync
            offer() { api archives -d "{\"bucket\":\"$docs\",\"folder\":{\"path\":\"in\"},\"paths\":[$1]}"; }
            url=$(offer '{"path":"in/ä"},{"path":"in/b"}' | grep -o 'downloads/[^"]*'); api $url -OJ; never 22 api $url
            LC_ALL=C.UTF-8 unzip -q in.zip -d out; cp $at/in/c out; diff -r --no-dereference $at/in out
            never 22 offer '{"path":"in/ä/a"}'; never 22 offer '{"path":"in/none"}'"#,
        );
    }
}

#[test]
fn damage_cuts_an_archive_off() {
    with_docs(
        "docs",
        r#"seq 999999 > a; wizefs put a docs; stored=root/buckets/docs/data/a
        url=$(api archives -d '{"bucket":"docs","folder":{"path":""}}' | grep -o 'downloads/[^"]*')
        printf X | dd of=$stored bs=1 seek=5000000 conv=notrunc; touch -r a $stored; never 18 api $url -o docs.zip; never 9 unzip -t docs.zip"#,
    );
}

#[test]
fn a_loose_search_finds_each_name_that_is_gone_once() {
    for kind in KINDS {
        with_docs(
            kind,
            r#"mkdir $at/sub; for name in 'Invoice [1]' 'Invoice 2' 'sub/Invoice 3' x; do for n in 1 2; do echo $n > "$at/$name"; wizefs sync; done; done
            rm "$at/Invoice 2"; mv $at/sub $at/moved; mv $at/x $at/invoice-4; wizefs sync; rm $at/invoice-4; wizefs sync
            test "$(wizefs search -i INVOICE --json | paths | tr , '\n' | LC_ALL=C sort | paste -sd,)" = 'Invoice 2,Invoice [1],invoice-4,moved/Invoice 3'
            test "$(wizefs search -i 'e [1]' --json | paths)" = 'Invoice [1]'; wizefs search -i 'invoice 2' | grep '(gone)'
            test -z "$(wizefs search invoice)"; test -z "$(wizefs search 'Invoice [1]')""#,
        );
    }
}

#[test]
fn a_label_is_kept_and_goes_with_its_bucket() {
    with_docs(
        "docs",
        r#"api buckets/docs/label -X PUT -d '{"label":"Договоры"}'; api buckets | grep '"labels":{"docs":"Договоры"}'
        never 22 api buckets/none/label -X PUT -d '{"label":"a"}'; never 22 api buckets/docs/label -X PUT -d '{"label":"a\nb"}'
        wizefs delete docs; wizefs create docs; api buckets > list; never 1 grep labels list"#,
    );
}

#[test]
fn the_fingerprint_of_a_key_is_the_same_for_its_owner_and_in_a_file() {
    TestRoot::new().shell(
        r#"wizefs create docs; wizefs key > key 2> said; wizefs --root other create docs; wizefs --root other key > other.key
        digits=$({ cut -d+ -f1 key; cut -d+ -f3- key | base64 -d; } | sha256sum | cut -c1-24 | fold -w4 | paste -sd' '); grep "$digits" said
        printf '# mine\r\nlog %s\r\nquorum none\r\n' $(cat key) | iconv -t UTF-16 > saved
        test "$(wizefs --root none key saved)" = "$digits"; test "$(wizefs key other.key)" != "$digits"
        cat key other.key > both; never 2 wizefs key both; cut -c1-100 key > cut; never 2 wizefs key cut"#,
    );
}
