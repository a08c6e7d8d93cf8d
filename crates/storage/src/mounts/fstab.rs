//! Reads the lines of `/etc/fstab` that a root mounts at boot. `mount.wizefs` checks their options; here, unknown ones are skipped.

use crate::catalog::mountpoint::real;
use std::path::{Path, PathBuf};
use wizefs_api::MountRequest;
use wizefs_api::name::BucketName;
use wizefs_datadir::service::PACKAGED_ROOT;

pub(super) fn lines_of(root: &Path) -> Vec<(BucketName, MountRequest)> {
    // A container may have none.
    let fstab = std::fs::read("/etc/fstab").unwrap_or_default();
    String::from_utf8_lossy(&fstab).lines().filter_map(|line| parse(line, root)).collect()
}

pub fn parse(line: &str, root: &Path) -> Option<(BucketName, MountRequest)> {
    let fields: Vec<&str> = line.split_whitespace().collect();
    let [source, place, "wizefs" | "fuse.wizefs", options, ..] = fields[..] else { return None };
    let path = |field: &str| PathBuf::from(field.replace("\\040", " "));

    let mut its_root = PathBuf::from(PACKAGED_ROOT);
    let mut request = MountRequest { mountpoint: Some(path(place)), ..MountRequest::default() };
    for option in options.split(',') {
        match option.split_once('=').unwrap_or((option, "")) {
            ("noauto" | "x-systemd.automount", _) => return None,
            ("root", value) => its_root = path(value),
            ("passfile", value) => request.passfile = Some(path(value)),
            ("durability", value) => request.durability = clap::ValueEnum::from_str(value, false).ok()?,
            ("ro" | "read-only" | "rw", _) => request.read_only = option != "rw",
            ("noexec" | "user" | "users" | "exec", _) => request.noexec = option != "exec",
            ("in-place" | "in_place", _) => request.in_place = true,
            ("allow_other", _) => request.allow_other = true,
            ("exclusive", _) => request.exclusive = true,
            _ => {}
        }
    }

    if source.starts_with('#') || real(&its_root) != real(root) {
        return None;
    }
    Some((BucketName::new(source.trim_start_matches("wizefs:")).ok()?, request))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_lines_of_this_root_that_are_mounted_at_boot_count() {
        let root = Path::new("/r");
        let (name, request) =
            parse("wizefs:a\t/my\\040docs  wizefs root=/r/,ro,users,exec,allow_other,nofail 0 0\r", root).unwrap();
        assert_eq!((name.as_str(), request.mountpoint), ("a", Some("/my docs".into())));
        assert!(request.read_only && request.allow_other && !request.noexec);

        for line in
            ["#b /b wizefs root=/r", "c /c wizefs root=/r,noauto", "d /d ext4 root=/r", "e /e wizefs defaults", ""]
        {
            assert!(parse(line, root).is_none(), "{line}");
        }
    }
}
