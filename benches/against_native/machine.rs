//! The machine on which this is measured, and its caches.

use crate::Result;
use std::fs;
use std::io::ErrorKind;
use std::path::Path;
use std::process::Command;

/// One line: processor, cores, memory, kernel, file system, and how idle cores wait.
pub(crate) fn describe(dir: &Path) -> Result<String> {
    let field = |file: &str, name: &str| -> Result<String> {
        let text = fs::read_to_string(file)?;
        let line = text.lines().find(|line| line.starts_with(name)).unwrap_or_default();
        Ok(line.split_once(':').unwrap_or_default().1.trim().to_owned())
    };
    let cores = std::thread::available_parallelism()?;
    let processor = field("/proc/cpuinfo", "model name")?;
    let memory: u64 = field("/proc/meminfo", "MemTotal")?.trim_end_matches(" kB").parse()?;
    let kernel = fs::read_to_string("/proc/sys/kernel/osrelease")?;
    let file_system = said(Command::new("findmnt").args(["-n", "-o", "FSTYPE", "-T"]).arg(dir))?;
    // There is one line for each mount on top of another.
    let file_system = file_system.lines().next_back().unwrap_or_default();
    let load = fs::read_to_string("/proc/loadavg")?;
    Ok(format!(
        "{cores} cores of {processor}, {} GiB, Linux {}, {file_system}, {}; load average at the end {}",
        memory >> 20,
        kernel.trim(),
        halt_polling(),
        load.split(' ').next().unwrap_or_default()
    ))
}

/// Whether an idle core polls before it sleeps, which shortens each request to a file system over FUSE.
fn halt_polling() -> String {
    let read = |path: &str| fs::read_to_string(path).map_or("unknown".to_owned(), |text| text.trim().to_owned());
    let driver = read("/sys/devices/system/cpu/cpuidle/current_driver");
    format!("idle driver {driver}, guest_halt_poll_ns {}", read("/sys/module/haltpoll/parameters/guest_halt_poll_ns"))
}

/// The output of a command.
pub(crate) fn said(command: &mut Command) -> Result<String> {
    let output = command.output().map_err(|e| format!("{}: {e}", command.get_program().display()))?;
    if !output.status.success() {
        return Err(format!("{command:?}: {}", String::from_utf8_lossy(&output.stderr).trim()).into());
    }
    Ok(String::from_utf8(output.stdout)?.trim_end().to_owned())
}

/// Drop the kernel's caches of all files. Returns `false` if only root may do that.
pub(crate) fn drop_caches() -> Result<bool> {
    rustix::fs::sync();
    match fs::write("/proc/sys/vm/drop_caches", "3") {
        Ok(()) => Ok(true),
        Err(e) if e.kind() == ErrorKind::PermissionDenied => Ok(false),
        Err(e) => Err(e.into()),
    }
}

/// The processor time of a node so far, without the threads that answer the kernel.
pub(crate) fn recording_seconds(pid: u64) -> Result<f64> {
    /// User space always sees this number.
    const TICKS_PER_SECOND: f64 = 100.0;

    let mut total = ticks(&fs::read_to_string(format!("/proc/{pid}/stat"))?)?;
    for task in fs::read_dir(format!("/proc/{pid}/task"))? {
        // A thread may have ended since the listing.
        let stat = fs::read_to_string(task?.path().join("stat")).unwrap_or_default();
        if stat.contains("(fuser") {
            total = total.saturating_sub(ticks(&stat)?);
        }
    }
    Ok(total as f64 / TICKS_PER_SECOND)
}

/// User and system time in a line of `/proc/PID/stat`: fields 14 and 15, counted after the name in parentheses.
fn ticks(stat: &str) -> Result<u64> {
    let Some((_, fields)) = stat.rsplit_once(") ") else { return Ok(0) };
    let mut fields = fields.split(' ').skip(11);
    let mut next = || fields.next().unwrap_or_default().parse::<u64>();
    Ok(next()? + next()?)
}
