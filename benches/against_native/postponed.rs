//! What the first passes do not show: the work that recording has postponed, and changes of recorded files.

use crate::places::Place;
use crate::report::{median, number};
use crate::work::Job;
use crate::{Result, files};
use std::collections::HashMap;
use std::io::Write;
use std::time::Instant;

const AFTER_STEPS: &str = "`sync` after all steps, s";
const AFTER_CREATING: &str = "`sync` after creating the small files, s";
const PROCESSOR: &str = "processor time to record one of them, µs";
const APPENDING: &str = "append to one of them afterwards, µs";

/// The values of all rounds, by row and place.
#[derive(Default)]
pub(crate) struct Postponed(HashMap<(&'static str, &'static str), Vec<f64>>);

impl Postponed {
    /// Call this right after the first passes.
    pub(crate) fn measure(&mut self, place: &Place<'_>, job: &Job<'_>) -> Result<()> {
        let mut add = |row: &'static str, value: f64| self.0.entry((row, place.name())).or_default().push(value);
        let micros_each = |seconds: f64| seconds * 1e6 / job.load.small_files as f64;
        add(AFTER_STEPS, seconds_of(|| place.settle())?);

        let dir = job.dir.join("recorded");
        std::fs::create_dir(&dir)?;
        let job = Job { dir: &dir, ..*job };
        place.wait_until_idle()?;

        let before = place.recording_seconds()?;
        files::create_small(&job)?;
        add(AFTER_CREATING, seconds_of(|| place.settle())?);
        add(PROCESSOR, micros_each(place.recording_seconds()? - before));

        place.wait_until_idle()?;
        add(APPENDING, micros_each(seconds_of(|| files::append_small(&job))?));
        Ok(())
    }

    pub(crate) fn print(&self, places: &[Place<'_>]) -> Result<()> {
        let mut out = std::io::stdout().lock();
        let names: Vec<&'static str> = places.iter().map(Place::name).collect();
        writeln!(out, "| median | {} |\n|---|{}", names.join(" | "), "--:|".repeat(names.len()))?;

        for row in [AFTER_STEPS, AFTER_CREATING, PROCESSOR, APPENDING] {
            write!(out, "| {row} |")?;
            for name in &names {
                write!(out, " {} |", number(self.0.get(&(row, name)).cloned().and_then(median)))?;
            }
            writeln!(out)?;
        }
        Ok(writeln!(out)?)
    }
}

fn seconds_of<T>(work: impl FnOnce() -> Result<T>) -> Result<f64> {
    let start = Instant::now();
    work()?;
    Ok(start.elapsed().as_secs_f64())
}
