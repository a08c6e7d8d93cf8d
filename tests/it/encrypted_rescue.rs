//! Encrypted files survive what plain ones survive: restores, damage, strays and a lost ledger.

use crate::root::TestRoot;

/// The bucket `safe`, which is locked and has the same as the folder `files`. `exits CODE COMMAND` expects an exit code.
const SAFE: &str = r#"
exits() { local code=0; "${@:2}" || code=$?; [ $code = $1 ]; }
up() { wizefs mount safe m --passfile pass; }
down() { wizefs unmount safe; wizefs stop || true; flock "$WIZEFS_ROOT/node.lock" true; }
stored() { find root/buckets/safe/data -type f -size +100k -size -1000k; }
same() { diff -r --no-dereference files m; }
echo "correct horse" > pass; mkdir -p m files/d/empty
long=$(printf %0200d 0); mkdir files/$long; echo deep > files/$long/$long
echo one > files/d/a; chmod 664 files/d/a; echo two > files/secret; chmod 600 files/secret; ln files/secret files/again
noise 300000 > files/film; ln -s d/a files/link; ln -s secret files/other
wizefs create safe --encrypt --passfile pass --from files --recovery key
"#;

fn check(script: &str) {
    if let Some(root) = TestRoot::with_fuse() {
        root.shell(&format!("{SAFE}{script}"));
    }
}

#[test]
#[ignore = "long"]
fn campaign_a_restored_root_is_read_and_changed_without_verify() {
    for restore in [
        "mv root old; cp -r old root",
        "tar cf old.tar root; rm -r root; (umask 077; tar xf old.tar --no-same-permissions -m)",
        "chmod -R a+r root/buckets/safe/data",
        "rsync -a root/ old; up; rm -r m/d m/link m/$long; down; rsync -ac --delete old/ root",
        "cp -a root/buckets/safe/data old; rm -r root/buckets/safe/data/*; cp -a old/. root/buckets/safe/data",
    ] {
        check(&format!(
            "{restore}; up
            for top in m files; do chmod 640 $top/secret; mv $top/film $top/moved; ln $top/d/a $top/b; echo more >> $top/b; done
            wizefs sync; same; wizefs log safe --json > log; exits 1 grep foreign log
            wizefs verify safe --json > found || true; exits 1 grep -E '\"(foreign|missing|content)\"[],]' found; down"
        ));
    }
}

#[test]
fn a_restored_link_with_another_target_is_refused() {
    check(
        "set -- $(find root/buckets/safe/data -type l); cp -P --remove-destination $1 $2; up
        exits 1 readlink m/link m/other > targets; [ $(wc -l < targets) = 1 ]; down",
    );
}

#[test]
fn damage_is_neither_passed_nor_served_before_it_is_accepted() {
    check(
        "printf XXXX | dd of=$(stored) bs=1 seek=200000 conv=notrunc; up
        refused() { exits 26 wizefs verify safe; exits 1 head -c 1 m/film; exits 26 wizefs get film safe -; }
        for mode in 600 444; do chmod $mode m/film; refused; wizefs sync; refused; done
        down; up; refused
        wizefs accept safe/film --quiet 2> said; grep 'bytes 193920-197959' said
        cmp -n 193920 files/film m/film; cmp -i 197960 files/film m/film
        wizefs get film safe - | cmp - m/film; wizefs verify safe; down",
    );
}

#[test]
fn an_older_version_is_neither_passed_nor_served_before_it_is_accepted() {
    check(
        "cp $(stored) old; up; noise 300000 new > m/film; down; cp old $(stored); up
        for mode in 600 644; do
            chmod $mode m/film; exits 26 wizefs verify safe; wizefs sync; exits 26 wizefs verify safe
            exits 1 head -c 1 m/film; exits 26 wizefs get film safe -
        done
        wizefs accept safe/film; same; wizefs verify safe; down",
    );
}

#[test]
#[ignore = "long"]
fn campaign_verify_passes_no_plain_file_that_was_changed_behind_the_mount() {
    let root = or_skip!(TestRoot::with_fuse());
    root.shell(
        r#"mkdir m; differs() { local code=0; wizefs verify $1 || code=$?; [ $code = 26 ]; }
        for name in docs docs.zip; do
            wizefs create $name; wizefs mount $name m; echo mine > m/a; wizefs unmount $name; wizefs stop || true
            flock root/node.lock true
            if [ $name = docs ]; then echo theirs > root/buckets/docs/data/a
            else echo theirs > a; zip -q root/buckets/docs.zip/docs.zip a; fi
            wizefs mount $name m
            for step in "chmod 600 m/a" "chmod 644 m/a" "echo 1 >> m/a" "echo 2 >> m/a" "exec 7>> m/a" "exec 7>&-"; do
                eval "$step"; differs $name; wizefs sync; differs $name
            done
            wizefs unmount $name; wizefs mount $name m; chmod 600 m/a; wizefs sync; differs $name
            wizefs accept $name/a; echo 3 >> m/a; wizefs sync; wizefs verify $name; wizefs unmount $name
        done
        wizefs mount docs m; truncate -s 2T m/image; wizefs unmount docs; wizefs verify docs --json | grep '"pending":1'
        echo x | dd of=root/buckets/docs/data/image conv=notrunc; differs docs"#,
    );
}

#[test]
fn what_verify_suggests_for_a_stray_works() {
    check(
        "for folder in $(find root/buckets/safe/data -maxdepth 1 -type d ! -name '*~'); do echo x > $folder/.DS_Store; done; up
        exits 26 wizefs verify safe 2> said; grep 'wizefs accept safe/d/.DS_Store' said; exits 26 wizefs verify safe/d/.DS_Store
        exits 1 cat m/d/.DS_Store; wizefs accept safe/d/.DS_Store; [ $(cat m/d/.DS_Store) = x ]
        wizefs remove .DS_Store safe; wizefs verify safe
        mkdir root/buckets/safe/data/@eaDir; echo y > root/buckets/safe/data/@eaDir/thumb
        wizefs accept safe --all --yes; [ $(cat m/@eaDir/thumb) = y ]; wizefs verify safe; down",
    );
}

#[test]
#[ignore = "long"]
fn campaign_the_passphrase_or_the_recovery_key_rescues_all_files_without_the_ledger() {
    check(
        r#"up; for top in m files; do truncate -s 2T $top/image; echo data >> $top/image; done
        python3 -c 'import os; os.setxattr("m/d/a", "user.note", b"kept")'; down
        rm -r root/ledger; exits 26 up 2> said; grep -e '--encrypt --from' said; mv root old
        echo "another passphrase" > new; exits 12 wizefs create safe --encrypt --from old/buckets/safe --passfile new
        rescued() {
            wizefs mount safe m --passfile $1; diff -r --no-dereference -x image files m; [ $(tail -c 5 m/image) = data ]
            python3 -c 'import os; assert os.getxattr("m/d/a", "user.note") == b"kept"'
            [ $(stat -c %h%a m/secret) = 2600 ]; wizefs verify safe; wizefs bucket recovery safe --passfile $1 | cmp - key
            down; rm -r root
        }
        wizefs create safe --encrypt --from old/buckets/safe --passfile pass; rescued pass
        rm old/buckets/safe/wizefs.key; wizefs create safe --from old/buckets/safe/data --passfile pass; rescued pass
        rm old/buckets/safe/data/wizefs.key
        wizefs create safe --encrypt --from old/buckets/safe/data --passfile new --recovery key; rescued new"#,
    );
}

#[test]
fn a_rescue_takes_what_is_left_of_damaged_files_and_names_the_loss() {
    check(
        "printf XXXX | dd of=$(stored) bs=1 seek=200000 conv=notrunc; echo x > root/buckets/safe/data/secret; mv root old
        exits 1 wizefs create safe --encrypt --from old/buckets/safe/data --passfile pass --quiet 2> said
        grep 'film.*bytes 193920-197959' said; up; cmp -n 193920 files/film m/film; cmp -i 197960 files/film m/film
        cmp files/secret m/secret; [ $(cat m/secret.stray-1) = x ]; down",
    );
}

#[test]
fn a_key_file_among_ordinary_files_is_an_ordinary_file() {
    check(
        "cp root/buckets/safe/wizefs.key files; echo 'another passphrase' > new
        wizefs create plain --mount; cp files/wizefs.key root/mnt/plain; wizefs unmount plain; wizefs mount plain
        wizefs unmount plain; wizefs create copy --encrypt --passfile new --from files
        wizefs mount copy m --passfile new; same; wizefs unmount copy",
    );
}

#[test]
#[ignore = "long"]
fn campaign_stored_files_are_decrypted_or_refused_and_never_copied_as_they_are() {
    check(
        r#"cp -a root/buckets old; cp -a old/safe/data bare; rm bare/wizefs.key
        copy() { wizefs create copy --encrypt --passfile pass --from "$@" 2> said; }
        part=$(dirname $(find bare -mindepth 2 -type f -perm 664 -size 9 ! -path '*~*'))
        for folder in bare $part; do exits 26 copy $folder; grep 'wizefs.key is missing' said; done
        for folder in bare old/safe; do exits 11 copy $folder --recovery typo; grep 'typo does not exist' said; done
        exits 9 copy old --recovery typo; grep -e '--from .*/old/safe/data$' said
        mkdir above; mv bare above; exits 9 copy above; grep -e '--from .*/above/bare --recovery FILE' said
        echo x > above/bare/wizefs.key; exits 26 copy above/bare; grep 'wizefs.key is damaged' said
        [ ! -e typo ]; [ ! -e root/buckets/copy ]
        copy old/safe/data/${part#bare/}; wizefs mount copy m --passfile pass; diff -r files/d m; wizefs unmount copy
        wizefs create other --encrypt --passfile pass --from files/d; cp $(stored) root/buckets/other/data
        exits 1 wizefs create mixed --encrypt --passfile pass --from root/buckets/other 2> said; grep 'cannot be decrypted' said"#,
    );
}

#[test]
fn names_in_base64_are_ordinary_names() {
    check(
        "mkdir cache; name=$(printf A%.0s $(seq 42)); echo text > cache/${name}A; cp files/film cache/${name}E
        tar cf cache/${name}I files/d; touch cache/${name}M; echo text > cache/wizefs.key
        wizefs create copy --encrypt --passfile pass --from cache --recovery new; [ -s new ]
        wizefs mount copy m --passfile pass; diff -r cache m; wizefs unmount copy",
    );
}

#[test]
fn a_stored_file_from_a_backup_repairs_its_file() {
    check(
        r#"up; film=$(stored); cp $film backup; time=$(stat -c %y m/film)
        flip() { printf XXXX | dd of=$1 bs=1 seek=$2 conv=notrunc; }
        for at in 100 200000; do
            cp backup bad; flip bad $at; exits 1 wizefs repair safe/film --from bad 2> said
            exits 1 grep 'wizefs put' said; grep -F -e "${film##*/}" said
        done
        repaired() { wizefs repair safe/film --from $1; same; [ "$(stat -c %y m/film)" = "$time" ]; wizefs verify safe; }
        flip $film 9000; repaired backup; cmp backup $film
        rm $film; repaired backup
        flip $film 9000; repaired files/film
        echo end | dd of=m/holes bs=1 seek=20000; wizefs sync; cp m/holes files
        holes=$(find root/buckets/safe/data -type f -size +20k -size -30k); cp $holes backup; flip $holes 17000
        wizefs repair safe/holes --from backup; same; down"#,
    );
}

#[test]
fn messages_about_a_small_damaged_file_are_exact() {
    check(
        r#"echo wrong > wrong; exits 12 wizefs mount safe m --passfile wrong 2> said; grep 'bucket passwd safe ' said
        small=$(find root/buckets/safe/data -type f -perm 664 -size 9 ! -path '*~*' -links 1)
        python3 -c 'import sys; f = open(sys.argv[1], "r+b"); b = f.read(42); f.seek(41); f.write(bytes([b[41] ^ 1]))' $small
        up; exits 26 wizefs verify safe > said; grep ' 0-3 of 4$' said; exits 26 wizefs accept safe --all --yes
        wizefs accept safe/d/a > said 2>&1; grep 'one wrong byte was corrected' said; same; down"#,
    );
}
