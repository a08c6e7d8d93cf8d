//! What versions cost a mount: the same work in a bucket that keeps them, and in one that does not.

use crate::node::Node;
use crate::places::{self, Place};
use crate::report::{median, number};
use crate::work::{Job, Material, SYNCED_WRITES, WORKLOADS};
use crate::{Options, Result, machine};
use std::io::Write;
use std::path::Path;
use std::time::Instant;

/// Run each workload in pairs, and print the ratios within the pairs.
pub(crate) fn compare(options: &Options, base: &Path, material: &Material) -> Result<()> {
    let nodes = [Node::start(&base.join("on"))?, Node::start_without_versions(&base.join("off"))?];
    nodes.iter().try_for_each(|node| places::spread(&node.backing()))?;
    let mut out = std::io::stdout().lock();
    writeln!(out, "### {}\n\nMedians of {} pairs.\n", machine::describe(base)?, options.rounds)?;
    writeln!(out, "| workload | speed with versions | least | most | recording lags without, s | with, s |")?;
    writeln!(out, "|---|--:|--:|--:|--:|--:|")?;
    let mut names = 0_u32..;
    for workload in WORKLOADS.iter().chain(&SYNCED_WRITES).filter(|it| it.name.contains(&options.only)) {
        let mut pairs = Vec::new();
        for round in 0..options.rounds {
            let mut pair = [(0.0, 0.0); 2];
            // Each bucket has its turn as the first one.
            for at in [round % 2, 1 - round % 2] {
                let place = Place::Wizefs("", &nodes[at]);
                let dir = place.dir().join(format!("work-{}", names.next().unwrap_or_default()));
                std::fs::create_dir(&dir)?;
                let job = Job { dir: &dir, load: &options.load, material };
                (workload.prepare)(&job)?;
                place.settle()?;
                if workload.cold {
                    machine::drop_caches()?;
                }
                let start = Instant::now();
                (workload.run)(&job)?;
                pair[at] = (start.elapsed().as_secs_f64(), place.settle()?.as_secs_f64());
                std::fs::remove_dir_all(&dir)?;
                nodes[at].erase_versions()?;
                place.settle()?;
            }
            pairs.push(pair);
        }
        let speeds: Vec<f64> = pairs.iter().map(|[on, off]| off.0 / on.0).collect();
        let (least, most) = speeds.iter().fold((f64::MAX, 0.0), |(least, most), it| (it.min(least), it.max(most)));
        let lag = |at: usize| number(median(pairs.iter().map(|pair| pair[at].1).collect()));
        let speed = median(speeds).unwrap_or_default();
        writeln!(out, "| {} | {speed:.2} | {least:.2} | {most:.2} | {} | {} |", workload.name, lag(1), lag(0))?;
    }
    let [on, off] = [nodes[0].peak_memory()? >> 20, nodes[1].peak_memory()? >> 20];
    writeln!(out, "\nMemory of the node at its peak (VmHWM): {on} MiB with versions, {off} MiB without.")?;
    nodes.into_iter().try_for_each(Node::stop)
}
