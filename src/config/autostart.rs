//! Starts the node when its user logs in: a unit of systemd for the user, and the link that enables it.
//!
//! systemd reads both at the next login, so nothing needs to be asked of it now.

use crate::atomic_file::replace_file;
use crate::error::{Error, Kind, Result};
use std::fs;
use std::io::ErrorKind;
use std::os::unix::fs::{DirBuilderExt, symlink};
use std::path::{Path, PathBuf};

const UNIT: &str = "wizefs.service";
/// Folders that exist where systemd is installed.
const SYSTEMD: [&str; 3] = ["/run/systemd/system", "/usr/lib/systemd/system", "/lib/systemd/system"];

/// The folder with the units of this user.
fn units() -> Option<PathBuf> {
    let variable = |name| std::env::var_os(name).map(PathBuf::from).filter(|path| path.is_absolute());
    let config = variable("XDG_CONFIG_HOME").or_else(|| Some(variable("HOME")?.join(".config")))?;
    SYSTEMD.iter().any(|folder| Path::new(folder).is_dir()).then(|| config.join("systemd/user"))
}

fn enabled(units: &Path) -> PathBuf {
    units.join("default.target.wants").join(UNIT)
}

/// Whether the node starts at the login of this user; `None` if this machine has no systemd.
pub fn is_on() -> Option<bool> {
    units().map(|units| enabled(&units).symlink_metadata().is_ok())
}

/// Start the node of this root at the login of this user, or do so no more.
///
/// # Errors
/// [`Kind::Unsupported`] without systemd; [`Kind::ConfigSave`] if the files cannot be written.
pub fn set(root: &Path, on: bool) -> Result<()> {
    let units = units().ok_or_else(|| {
        let error = Error::new(Kind::Unsupported, "this machine has no systemd, which would start wizefs at login");
        error.hint("add this to what your desktop starts: wizefs node")
    })?;
    let failed = |e: std::io::Error| Error::io(Kind::ConfigSave, format!("cannot change {}", units.display()), &e);
    let link = enabled(&units);
    match fs::remove_file(&link) {
        Err(e) if e.kind() != ErrorKind::NotFound => return Err(failed(e)),
        _ if !on => return Ok(()),
        _ => {}
    }
    let program = std::env::current_exe().map_err(failed)?;
    let folder = link.parent().unwrap_or(&units);
    fs::DirBuilder::new().recursive(true).mode(0o755).create(folder).map_err(failed)?;
    replace_file(&units.join(UNIT), unit(&program, root).as_bytes(), 0o644).map_err(failed)?;
    symlink(format!("../{UNIT}"), &link).map_err(failed)
}

fn unit(program: &Path, root: &Path) -> String {
    format!(
        "# Written by wizefs login on; wizefs login off disables it.\n\
         [Unit]\nDescription=wizefs\nDocumentation=man:wizefs(1)\n\n\
         [Service]\nType=notify\nExecStart={} --root {} node --fg\nRestart=on-failure\nSuccessExitStatus=143\n\
         TimeoutStopSec=90\n\n[Install]\nWantedBy=default.target\n",
        quoted(program),
        quoted(root)
    )
}

/// A path as systemd reads it.
fn quoted(path: &Path) -> String {
    let text = path.to_string_lossy().replace('\\', "\\\\").replace('"', "\\\"");
    format!("\"{}\"", text.replace('%', "%%").replace('$', "$$"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn systemd_reads_the_paths_as_they_are() {
        fn check(path: &str, expect: &str) {
            assert_eq!(quoted(Path::new(path)), expect);
        }
        check("/home/a b/100%", "\"/home/a b/100%%\"");
        check("/a\"b\\c$d", "\"/a\\\"b\\\\c$$d\"");
        assert!(unit(Path::new("/w"), Path::new("/r")).contains("ExecStart=\"/w\" --root \"/r\" node --fg\n"));
    }
}
