//! Starts the node when its user logs in: a unit of systemd for the user, and the link that enables it.
//!
//! systemd reads both at the next login, so nothing needs to be asked of it now. Each root has its own unit.

use crate::atomic_file::replace_file;
use crate::root::make_folder;
use std::collections::BTreeMap;
use std::fs;
use std::io::ErrorKind;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::{DirBuilderExt, symlink};
use std::path::{Path, PathBuf};
use wizefs_api::error::{Error, Kind, Result};

const UNIT: &str = "wizefs.service";
/// Paths of a running or installed systemd. Its folder of units proves nothing, because packages create that, ours too.
const SYSTEMD: [&str; 3] = ["run/systemd/system", "usr/lib/systemd/systemd", "lib/systemd/systemd"];
/// The folder with the links that enable units.
const ENABLED: &str = "default.target.wants";

/// Whether this machine has systemd.
pub fn has_systemd() -> bool {
    has_systemd_below(Path::new("/"))
}

fn has_systemd_below(top: &Path) -> bool {
    SYSTEMD.iter().any(|path| top.join(path).exists())
}

/// The folder with the units of this user.
fn units() -> Option<PathBuf> {
    let variable = |name| std::env::var_os(name).map(PathBuf::from).filter(|path| path.is_absolute());
    let config = variable("XDG_CONFIG_HOME").or_else(|| Some(variable("HOME")?.join(".config")))?;
    has_systemd().then(|| config.join("systemd/user"))
}

fn enabled(units: &Path, name: &str) -> PathBuf {
    units.join(ENABLED).join(name)
}

fn is_enabled(units: &Path, name: &str) -> bool {
    enabled(units, name).symlink_metadata().is_ok()
}

/// A root without the links in its path, if it exists.
fn resolved(root: &Path) -> PathBuf {
    root.canonicalize().unwrap_or_else(|_| root.to_owned())
}

/// The roots that start at login, by the name of their unit.
fn enabled_roots(units: &Path) -> BTreeMap<String, PathBuf> {
    let links = fs::read_dir(units.join(ENABLED)).into_iter().flatten().flatten();
    let names = links.filter_map(|link| link.file_name().into_string().ok()).filter(|name| name.starts_with("wizefs"));
    let with_root = |name: String| {
        let root = root_in(&fs::read_to_string(enabled(units, &name)).ok()?)?;
        Some((name, root))
    };
    names.filter_map(with_root).collect()
}

/// The name of the unit for a root: the one that starts it, or else [`UNIT`], unless that one starts another root.
fn unit_name(units: &Path, root: &Path) -> String {
    let root = resolved(root);
    let roots = enabled_roots(units);
    match roots.iter().find(|(_, other)| resolved(other) == root) {
        Some((name, _)) => name.clone(),
        None if roots.contains_key(UNIT) => {
            format!("wizefs-{}.service", &blake3::hash(root.as_os_str().as_bytes()).to_hex()[..8])
        }
        None => UNIT.to_owned(),
    }
}

/// The other roots that start at the login of this user.
pub fn other_roots(root: &Path) -> Vec<PathBuf> {
    let roots = units().map(|units| enabled_roots(&units)).unwrap_or_default();
    roots.into_values().filter(|other| resolved(other) != resolved(root)).collect()
}

/// The root that a [`unit`] starts.
fn root_in(unit: &str) -> Option<PathBuf> {
    let (path, _) = unit.split_once(" --root \"")?.1.rsplit_once("\" node --fg")?;
    Some(path.replace("%%", "%").replace("$$", "$").replace("\\\"", "\"").replace("\\\\", "\\").into())
}

/// Whether the node of this root starts at the login of this user; `None` if this machine has no systemd.
pub fn is_on(root: &Path) -> Option<bool> {
    units().map(|units| is_enabled(&units, &unit_name(&units, root)))
}

/// Start the node of this root at the login of this user, or do so no more.
///
/// # Errors
/// [`Kind::Unsupported`] without systemd; [`Kind::ConfigSave`] if the files cannot be written; [`Kind::Root`].
pub fn set(root: &Path, on: bool) -> Result<()> {
    let units = units().ok_or_else(|| {
        let error = Error::new(Kind::Unsupported, "this machine has no systemd, which would start wizefs at login");
        error.hint("add this to what your desktop starts: wizefs node")
    })?;
    let failed = |e: std::io::Error| Error::io(Kind::ConfigSave, format!("cannot change {}", units.display()), &e);
    let name = unit_name(&units, root);
    let link = enabled(&units, &name);
    match fs::remove_file(&link) {
        Err(e) if e.kind() != ErrorKind::NotFound => return Err(failed(e)),
        _ if !on => return Ok(()),
        _ => {}
    }
    // The unit starts no root that is missing.
    make_folder(root, 0o755)?;
    let program = std::env::current_exe().map_err(failed)?;
    let folder = link.parent().unwrap_or(&units);
    fs::DirBuilder::new().recursive(true).mode(0o755).create(folder).map_err(failed)?;
    replace_file(&units.join(&name), unit(&program, root).as_bytes(), 0o644).map_err(failed)?;
    symlink(format!("../{name}"), &link).map_err(failed)
}

/// The text of a unit. Without its condition, the node of a root that was moved would create an empty one, and take the ports.
fn unit(program: &Path, root: &Path) -> String {
    // systemd reads no quotes in a condition. The slash after the path protects a blank or a backslash at its end.
    let folder = root.to_string_lossy().replace('%', "%%");
    format!(
        "# Written by wizefs login on; wizefs login off disables it.\n\
         [Unit]\nDescription=wizefs\nDocumentation=man:wizefs(1)\nConditionPathIsDirectory={folder}/\n\n\
         [Service]\nType=notify\nExecStart={} --root {} node --fg\nRestart=on-failure\nRestartSec=3\nSuccessExitStatus=143\n\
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
            assert_eq!(root_in(&unit(Path::new("/w"), Path::new(path))), Some(path.into()));
        }
        check("/home/a b/100%", "\"/home/a b/100%%\"");
        check("/a\"b\\c$d", "\"/a\\\"b\\\\c$$d\"");
        assert!(unit(Path::new("/w"), Path::new("/r")).contains("ExecStart=\"/w\" --root \"/r\" node --fg\n"));
        assert!(unit(Path::new("/w"), Path::new("/a b%$")).contains("\nConditionPathIsDirectory=/a b%%$/\n"));
    }

    #[test]
    fn the_units_of_a_package_are_not_taken_for_systemd() {
        let top = tempfile::tempdir().unwrap();
        fs::create_dir_all(top.path().join("usr/lib/systemd/system")).unwrap();
        symlink("usr/lib", top.path().join("lib")).unwrap();
        assert!(!has_systemd_below(top.path()));
        fs::write(top.path().join("usr/lib/systemd/systemd"), "").unwrap();
        assert!(has_systemd_below(top.path()));
    }
}
