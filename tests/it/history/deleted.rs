//! One list has the deleted files of a tree, the trash included, and they come back together.

use super::*;

// docs: VERSIONS#deleted-files
#[test]
fn deleted_and_trashed_files_of_a_tree_are_listed_and_restored_together() {
    run_plain_and_encrypted(
        r#"mkdir -p m/old/deep m/kept; for name in old/a old/deep/b kept/c kept/d top; do echo $name > m/$name; done; wizefs sync
        word m/kept/c saved; rm -r m/old/deep; mv m/old m/new; rm m/top; trash m/kept/d; echo newer > m/newer

        wizefs list s --deleted --recursive --json | grep -o '"path":"[^"]*"' | field path | sort > listed; has listed $'kept/d\nnew/deep/b\ntop'
        wizefs list s --deleted | says 'kept/d.*trash'; wizefs list s/new/deep --deleted | says new/deep/b

        wizefs restore s/kept --deleted; has m/kept/d kept/d; [ ! -e m/top ]
        wizefs restore s --deleted; has m/new/deep/b old/deep/b; has m/top top; has m/kept/c saved; has m/newer newer
        wizefs list s --deleted --recursive --json | says '"total":0' "#,
    );
}

// docs: VERSIONS#deleted-files
#[test]
fn a_deleted_folder_comes_back_whole_without_a_moment() {
    run_plain_and_encrypted(
        r#"mkdir -p m/d/{empty,sub}; for name in a b sub/c; do echo $name > m/d/$name; done; wizefs sync
        cp -r m/d expected; rm -r m/d; wizefs restore s/d; diff -r expected m/d"#,
    );
}

#[test]
fn a_package_has_trashed_contents_only_on_request() {
    run_plain_and_encrypted(
        r#"echo invoice > m/invoice; echo 'private diagnosis' > m/letter; wizefs sync; trash m/letter; wizefs key > key
        wizefs export s without 2>&1 | says trash; never 1 grep -r 'private diagnosis' without
        never 1 wizefs verify without --export --policy key > said 2>&1; grep Trash-1000/files/letter said
        wizefs export s with --trash; grep -r 'private diagnosis' with; wizefs verify with --export --policy key"#,
    );
}
