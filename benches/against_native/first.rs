//! Work that is done once, right after writing. No step waits for the recording, and none is repeated.

use crate::places::{ENCRYPTED, INDIRECT, Place};
use crate::postponed::Postponed;
use crate::report::Report;
use crate::work::{Job, Load, Material, Workload, first};
use crate::{Options, Result, files, programs};
use std::fs;
use std::time::Instant;

/// The steps in their order. Each works on what the earlier ones have left.
pub(crate) const STEPS: [Workload; 12] = [
    first("create files of 4 KiB", files::create_small),
    first("open, read, close them", files::read_small),
    first("stat them", files::stat_small),
    first("readdir and stat", walk_small),
    first("unlink them", files::unlink_small),
    first("cp -r of a source tree", programs::copy_tree),
    first("grep -r in it", programs::search_tree),
    first("rm -r of it", programs::remove_tree),
    first("write 1 MiB blocks, fsync", files::write_blocks),
    first("read them", files::read_blocks),
    first("read 4 KiB at random", files::read_random),
    first("write 4 KiB at random", files::write_random),
];

/// The pairs of places that are compared.
pub(crate) const PAIRS: [(&str, &str); 3] = [("wizefs", "bindfs"), (INDIRECT, "bindfs"), (ENCRYPTED, "gocryptfs")];

impl Load {
    /// The smaller load of these steps.
    pub(crate) fn for_first_passes(&self) -> Load {
        let (small_files, tree_files) = (self.small_files.min(3_000), self.tree_files.min(1_500));
        Load { small_files, tree_files, large_mib: self.large_mib.min(128), random: self.random.min(20_000), ..*self }
    }
}

fn walk_small(job: &Job<'_>) -> Result<u64> {
    match programs::walk(job.dir)? {
        found if found == job.load.small_files => Ok(found),
        found => Err(format!("the walk found {found} of {} files", job.load.small_files).into()),
    }
}

/// Do all steps in each place, in turns.
pub(crate) fn measure(
    options: &Options,
    places: &[Place<'_>],
    load: &Load,
    material: &Material,
) -> Result<(Report, Postponed)> {
    let mut report = Report::of(&STEPS);
    let mut postponed = Postponed::default();
    for round in 0..options.rounds {
        for place in places.iter().cycle().skip(round).take(places.len()) {
            eprintln!("round {} of {}: first passes in {}", round + 1, options.rounds, place.name());
            let dir = place.dir().join(format!("first-{round}"));
            fs::create_dir(&dir)?;
            place.settle()?;
            let job = Job { dir: &dir, load, material };
            for step in &STEPS {
                let start = Instant::now();
                (step.run)(&job)?;
                report.add(step, place.name(), start.elapsed(), None);
            }
            postponed.measure(place, &job)?;

            fs::remove_dir_all(&dir)?;
            place.settle()?;
            place.wait_until_idle()?;
        }
    }
    Ok((report, postponed))
}
