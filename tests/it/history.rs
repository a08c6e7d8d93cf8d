//! A history of documents: one identity through saves and renames, deleted files, moments as people name them, and years of retention.

mod deleted;
mod documents;
mod keeping;
mod moments;
mod previous_versions;
mod retention;
mod undo;

use crate::root::TestRoot;
use crate::snapshots::{ENCRYPTED, PLAIN, in_bucket};

/// Each of these saves the text `$2` as the file `$1`, as that program does.
const PROGRAMS: &str = r#"
    word() { local d=$(dirname $1); echo lock > $d/'~$lock'; echo $2 > $d/~WRD0001.tmp; mv $1 $d/~WRL0002.tmp; mv $d/~WRD0001.tmp $1; rm $d/~WRL0002.tmp $d/'~$lock'; wizefs sync; }
    libreoffice() { local d=$(dirname $1); echo $2 > $d/lu123.tmp; mv $d/lu123.tmp $1; wizefs sync; }
    vim() { mv $1 $1~; echo $2 > $1; rm $1~; wizefs sync; }
    rsync() { local d=$(dirname $1); echo $2 > $d/.file.AbCdEf; mv $d/.file.AbCdEf $1; wizefs sync; }
    trash() { mkdir -p m/.Trash-1000/{files,info}; echo "Path=$1" > m/.Trash-1000/info/$(basename $1).trashinfo; mv $1 m/.Trash-1000/files/; wizefs sync; }
    has() { [ "$(cat $1)" = "$2" ]; }
    next_seconds() { local since=$(date +%s); is_later() { [ $(date +%s) -gt $((since + 1)) ]; }; eventually is_later; }
"#;

fn run(kind: (&str, &str), script: &str) {
    if let Some(root) = TestRoot::with_fuse() {
        root.shell(&in_bucket(kind, &format!("{PROGRAMS}{script}")));
    }
}

/// The index knows no names, so both must give the same answers.
fn run_plain_and_encrypted(script: &str) {
    run(PLAIN, script);
    run(ENCRYPTED, script);
}
