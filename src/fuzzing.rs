//! The targets of `./start.sh fuzz`. They are in this package because most parsers are private.

#![allow(clippy::unwrap_used, reason = "a panic is how a target fails")]

mod evidence;
mod stored;
mod text;

use std::path::Path;
use std::process::Command;

/// Gets the folder with the samples, in which it may write.
type Setup = fn(&Path) -> Target;
pub type Parser = Box<dyn Fn(&[u8]) -> bool + Send + Sync>;

/// scripts/fuzz.sh reads the names from these lines.
const TARGETS: &[(&str, Setup)] = &[
    ("proof", evidence::proof),
    ("time-stamp", evidence::time_stamp),
    ("package", evidence::package),
    ("zip", evidence::zip),
    ("store", stored::store),
    ("pack", stored::pack),
    ("manifest", stored::manifest),
    ("intents", stored::intents),
    ("packet", stored::packet),
    ("when", text::when),
    ("settings", text::settings),
    ("s3", text::s3),
];

/// A parser, and valid inputs for it.
#[non_exhaustive]
pub struct Target {
    /// The inputs.
    pub seeds: Vec<Vec<u8>>,
    /// Returns whether an input is valid. Panics if the parser gives a wrong result.
    pub accepts: Parser,
}

impl Target {
    fn new(seeds: Vec<Vec<u8>>, accepts: impl Fn(&[u8]) -> bool + Send + Sync + 'static) -> Target {
        Target { seeds, accepts: Box::new(accepts) }
    }
}

/// Unpack the samples into a folder, and set up the target with this name. Call it at the top of the repository.
pub fn target(name: &str, folder: &Path) -> Target {
    let archive = std::path::absolute("tests/data/history-e8cf72c.tar.zst").unwrap();
    let script =
        r#"rm -rf said; tar -xf "$0" --strip-components 1 wizefs-history/{said,store}; unzip -q said/case.zip -d said"#;
    assert!(Command::new("bash").args(["-ec", script]).arg(archive).current_dir(folder).status().unwrap().success());

    let (_, setup) = TARGETS.iter().find(|(known, _)| *known == name).unwrap();
    setup(&folder.join("said"))
}

fn read(samples: &Path, name: &str) -> Vec<u8> {
    std::fs::read(samples.join(name)).unwrap()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_target_accepts_its_seeds_and_refuses_garbage() {
        for (name, _) in TARGETS {
            let folder = tempfile::tempdir().unwrap();
            let target = target(name, folder.path());

            assert!(!(target.accepts)(b"\0\xff garbage"), "{name}");
            for (number, seed) in target.seeds.iter().enumerate() {
                assert!((target.accepts)(seed), "{name}, seed {number}");
            }
        }
    }
}
