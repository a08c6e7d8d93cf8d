//! Compares a mounted bucket that records with the directory itself, bindfs, gocryptfs and libfuse's passthrough_hp.
//!
//! All do the same work in one run, on a disk and in memory. The tables also show how long the recording lags behind, and what
//! the kernel requested.
//!
//! `cargo bench --bench against_native [-- OPTIONS]` prints tables in Markdown.
//!
//! - `--dir DIR`, also more than once: where the work is done. The default is a directory of the build, and `/dev/shm`.
//! - `--tree DIR`: the source tree that is copied, searched and packed. The default is what Cargo has unpacked.
//! - `--rounds N`, `--only WORD` (workloads and lines with this word), `--quick` (small loads, one round, for CI).
//! - `--million`, or `--million N`: also measure the memory of a node after a walk over N files, and after the kernel has
//!   forgotten them.
//! - `--first`: only the work that is done once, right after writing.
//! - `--beside PROGRAM`, also more than once: another build of wizefs takes turns with this one.
//! - `--checks`: only compare `verify` with `sha256sum`, and `log` in two buckets.
//! - `--versions`: only compare a bucket that keeps versions with one that does not.
//! - `WIZEFS_BENCH_PASSTHROUGH_HP` names a built `passthrough_hp` of libfuse 3.17 or newer.
//!
//! File systems that are not installed are named and left out. If this runs as root, the kernel's caches are dropped before each
//! workload called cold. Run it as an ordinary user too, who gets no passthrough. Times are never asserted, because they depend on the machine.

mod checks;
mod files;
mod first;
mod lag;
mod machine;
mod million;
mod node;
mod places;
mod postponed;
mod programs;
mod report;
mod versions;
mod work;

use node::Node;
use places::{ENCRYPTED, INDIRECT, Place};
use report::Report;
use std::path::PathBuf;
use std::time::Instant;
use work::{Job, Load, Material, WORKLOADS, Workload};

/// Any error is printed and ends the run.
type Result<T> = std::result::Result<T, Box<dyn std::error::Error>>;

/// The command line.
struct Options {
    rounds: usize,
    load: Load,
    dirs: Vec<PathBuf>,
    tree: Option<PathBuf>,
    beside: Vec<&'static str>,
    only: String,
    million: Option<u64>,
    part: Part,
}

/// What is measured.
#[derive(PartialEq)]
enum Part {
    Mounts,
    FirstPasses,
    Versions,
    Checks,
}

fn options() -> Result<Options> {
    let mut options = Options {
        rounds: 3,
        load: Load::FULL,
        dirs: Vec::new(),
        tree: None,
        beside: Vec::new(),
        only: String::new(),
        million: None,
        part: Part::Mounts,
    };
    let mut args = std::env::args().skip(1).peekable();
    while let Some(arg) = args.next() {
        if arg == "--million" {
            let number = args.next_if(|next| next.parse::<u64>().is_ok());
            options.million = Some(number.map_or(Ok(1_000_000), |number| number.parse())?);
            continue;
        }
        let mut value = || args.next().ok_or(format!("{arg} needs a value"));
        match arg.as_str() {
            "--rounds" => options.rounds = value()?.parse::<usize>()?.max(1),
            "--quick" => (options.rounds, options.load) = (1, Load::QUICK),
            "--first" => options.part = Part::FirstPasses,
            "--versions" => options.part = Part::Versions,
            "--checks" => options.part = Part::Checks,
            "--dir" => options.dirs.push(value()?.into()),
            "--tree" => options.tree = Some(value()?.into()),
            "--beside" => options.beside.push(value()?.leak()),
            "--only" => options.only = value()?,
            // Cargo passes this to every benchmark.
            "--bench" => {}
            _ => return Err(format!("unknown argument {arg}").into()),
        }
    }
    if options.dirs.is_empty() {
        options.dirs.push(PathBuf::from(env!("CARGO_TARGET_TMPDIR")));
        let memory = PathBuf::from("/dev/shm");
        if memory.is_dir() { options.dirs.push(memory) } else { eprintln!("SKIPPED: no /dev/shm to work in") }
    }
    Ok(options)
}

fn main() -> Result<()> {
    let options = options()?;
    for dir in &options.dirs {
        bench(&options, dir)?;
    }
    Ok(())
}

/// Run everything in one directory.
fn bench(options: &Options, dir: &std::path::Path) -> Result<()> {
    let base = tempfile::Builder::new().prefix("wizefs-bench-").tempdir_in(dir)?;
    let material = |name, load| Material::make(options.tree.as_deref(), &base.path().join(name), load);
    match options.part {
        Part::Checks => return checks::compare(options, base.path()),
        Part::Versions => return versions::compare(options, base.path(), &material("material", &options.load)?),
        Part::Mounts | Part::FirstPasses => {}
    }
    let node = Node::start(&base.path().join("root"))?;
    let encrypted = Node::start_encrypted(&base.path().join("encrypted"))?;
    let indirect = Node::start_indirect(&base.path().join("indirect"))?;
    let mut others: Vec<Node> = Vec::new();
    for (number, program) in options.beside.iter().enumerate() {
        others.push(Node::start_other(program.as_ref(), &base.path().join(format!("other-{number}")))?);
    }

    let mut nodes = vec![("wizefs", &node), (INDIRECT, &indirect), (ENCRYPTED, &encrypted)];
    nodes.extend(options.beside.iter().copied().zip(&others));
    let places = places::all(base.path(), &nodes)?;
    let load = options.load.for_first_passes();
    let (report, postponed) = first::measure(options, &places, &load, &material("first-material", &load)?)?;
    report.print(
        &format!("First passes: {}", machine::describe(base.path())?),
        &places,
        (options, &load),
        &first::PAIRS,
    )?;
    postponed.print(&places)?;
    if options.part == Part::Mounts {
        repeat(options, base.path(), &places, &node, &material("material", &options.load)?)?;
    }
    drop(places);
    [node, encrypted, indirect].into_iter().chain(others).try_for_each(Node::stop)?;
    match options.million {
        Some(files) => million::walk(&base.path().join("million"), files),
        None => Ok(()),
    }
}

/// Measure the work on files that are recorded, which is repeated if it is short.
fn repeat(
    options: &Options,
    base: &std::path::Path,
    places: &[Place<'_>],
    node: &Node,
    material: &Material,
) -> Result<()> {
    let mut report = Report::of(&WORKLOADS);
    let mut names = 0_u32..;
    for round in 0..options.rounds {
        for workload in WORKLOADS.iter().filter(|workload| workload.name.contains(&options.only)) {
            // Each place has its turn as the first one.
            for turn in 0..places.len() {
                let place = &places[(round + turn) % places.len()];
                eprintln!("round {} of {}: {} in {}", round + 1, options.rounds, workload.name, place.name());
                let dir = place.dir().join(format!("work-{}", names.next().unwrap_or_default()));
                std::fs::create_dir(&dir)?;
                let job = Job { dir: &dir, load: &options.load, material };
                measure(workload, place, node, &job, &mut report)?;
                std::fs::remove_dir_all(&dir)?;
                place.settle()?;
            }
        }
    }
    let peak_of_all = node.peak_memory()?;
    let mut lags = Vec::new();
    for round in 0..options.rounds {
        eprintln!("round {} of {}: settle lag", round + 1, options.rounds);
        lags.push(lag::settle_lag(node, &options.load, &format!("lag{round}"))?);
    }
    report.print(
        &format!("Repeated work: {}", machine::describe(base)?),
        places,
        (options, &options.load),
        &first::PAIRS,
    )?;
    lag::print(&lags, peak_of_all)
}

/// Measure one workload in one place. Its input is created before and is on the disk. A bucket has recorded everything before the
/// next workload starts, so that no place pays for another.
fn measure(workload: &Workload, place: &Place<'_>, node: &Node, job: &Job<'_>, report: &mut Report) -> Result<()> {
    (workload.prepare)(job)?;
    place.settle()?;
    if workload.cold && !machine::drop_caches()? {
        return Ok(());
    }
    let asked = node.requests()?;
    let start = Instant::now();
    let steps = (workload.run)(job)?;
    let time = start.elapsed();
    if place.name() == "wizefs" {
        report.asked(workload, steps, &asked, &node.requests()?);
    }
    report.add(workload, place.name(), time, Some(place.settle()?));
    Ok(())
}
