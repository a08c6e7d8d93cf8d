//! Programs that were written against a release still compile.
//!
//! `data/released/` uses each public path, function, field and variant of all five packages, with the types that rustdoc gave for that
//! release. The file of 078c19e is complete, and each other has only new lines. Since e8cf72c, they also build each struct and
//! match each enum that other programs can. Do not change a line to make it compile: bring the item back.

#![allow(
    deprecated,
    unused_imports,
    let_underscore_drop,
    clippy::all,
    reason = "the items are only named, and nothing is run"
)]

/// A type has this public field.
macro_rules! field {
    ($owner:ty, $name:tt: $field:ty) => {
        const _: fn(&$owner) -> *const $field = |owner| &raw const owner.$name;
    };
}

include!("data/released/078c19e.inc");
include!("data/released/c4bf21e.inc");
include!("data/released/e8cf72c.inc");
include!("data/released/338ce39.inc");

#[test]
fn a_claim_of_c4bf21e_is_checked() {
    let dir = tempfile::tempdir().unwrap();
    let run = |line: &str| {
        let mut command = std::process::Command::new(env!("CARGO_BIN_EXE_wizefs"));
        let ran = command.current_dir(&dir).args(["--root", "root"]).args(line.split(' ')).output().unwrap();
        assert!(ran.status.success(), "{line}: {ran:?}");
    };
    let file = dir.path().join("a");
    std::fs::write(&file, "recorded").unwrap();
    ["create docs", "put a docs", "proof docs/a -o a.proof"].into_iter().for_each(run);
    let proof = std::fs::read_to_string(dir.path().join("a.proof")).unwrap();
    let claim =
        wizefs::offline::Claim { file: &file, proof: &proof, state: None, slice: None, policy: &Default::default() };
    wizefs::offline::check(&claim).unwrap();
    std::fs::write(&file, "replaced").unwrap();
    assert_eq!(wizefs::offline::check(&claim).unwrap_err().kind, wizefs::error::Kind::Damaged);
}
