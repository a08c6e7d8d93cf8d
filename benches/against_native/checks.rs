//! `verify` beside `sha256sum` on one core, and `log` of one folder in a small and a large bucket.

use crate::machine::said;
use crate::node::Node;
use crate::report::median;
use crate::{Options, Result};
use std::fs;
use std::io::Write;
use std::path::Path;
use std::process::Command;
use std::time::Instant;

/// The folders of a bucket of small files have this many files.
const FILES_PER_FOLDER: u64 = 100;

/// A node whose bucket has these files, written through its mount.
fn filled(root: &Path, files: u64, bytes: usize) -> Result<Node> {
    let (node, mut content) = (Node::start(root)?, vec![0; bytes]);
    let mut random = blake3::Hasher::new().finalize_xof();
    for number in 0..files {
        let folder = node.mounted().join((number / FILES_PER_FOLDER).to_string());
        if number % FILES_PER_FOLDER == 0 {
            fs::create_dir(&folder)?;
        }
        random.fill(&mut content);
        fs::write(folder.join(number.to_string()), &content)?;
    }
    node.sync()?;
    Ok(node)
}

/// The median seconds of two kinds of work, which take turns.
fn in_turns(rounds: usize, work: [&dyn Fn() -> Result<String>; 2]) -> Result<[f64; 2]> {
    let mut times = [Vec::new(), Vec::new()];
    for turn in 0..2 * rounds {
        let start = Instant::now();
        work[turn % 2]()?;
        times[turn % 2].push(start.elapsed().as_secs_f64());
    }
    Ok(times.map(|times| median(times).unwrap_or_default()))
}

pub(crate) fn compare(options: &Options, base: &Path) -> Result<()> {
    let (files, mib) = (options.load.small_files * 20, options.load.large_mib);
    let few = filled(&base.join("few"), files / 10, 1024)?;
    let many = filled(&base.join("many"), files, 1024)?;
    let large = filled(&base.join("large"), 2, mib << 20)?;
    let mut out = std::io::stdout().lock();
    writeln!(out, "| | wizefs, s | beside it, s | ratio |\n|---|--:|--:|--:|")?;
    for (name, node) in [(format!("{files} files of 1 KiB"), &many), (format!("2 files of {mib} MiB"), &large)] {
        let script = r#"find "$0" -type f -print0 | xargs -0 sha256sum > /dev/null"#;
        let peer = || said(Command::new("sh").args(["-c", script]).arg(node.backing()));
        let [ours, theirs] = in_turns(options.rounds, [&|| node.in_bucket("verify", ""), &peer])?;
        writeln!(out, "| `verify` of {name}; speed of `sha256sum` | {ours:.2} | {theirs:.2} | {:.2} |", theirs / ours)?;
    }
    let [in_many, in_few] =
        in_turns(5 * options.rounds, [&|| many.in_bucket("log", "/5"), &|| few.in_bucket("log", "/5")])?;
    writeln!(
        out,
        "| `log` of one folder; time in a tenth of the files | {in_many:.3} | {in_few:.3} | {:.2} |",
        in_many / in_few
    )?;
    [few, many, large].into_iter().try_for_each(Node::stop)
}
