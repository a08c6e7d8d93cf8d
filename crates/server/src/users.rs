//! Which users of this machine may use the ports of a node: its own user, root, those in `<root>/users`, and those of `--user`.

use std::io::ErrorKind;
use std::path::Path;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_datadir::root::Root;
use wizefs_datadir::text_file;

/// Everybody.
const ALL: &str = "*";

/// The user ids that may use the ports; `None` if everybody may. `named` are those of `--user`.
///
/// # Errors
/// [`Kind::ConfigOpen`] or [`Kind::ConfigParse`] if the file cannot be read, or names a user who does not exist.
pub(crate) fn allowed(root: &Root, named: &[String]) -> Result<Option<Vec<u32>>> {
    let path = root.users();
    let text = match std::fs::read(&path) {
        Ok(bytes) => text_file::decode(&bytes)
            .map_err(|why| Error::new(Kind::ConfigParse, format!("{} cannot be read: {why}", path.display())))?,
        Err(e) if e.kind() == ErrorKind::NotFound => String::new(),
        Err(e) => return Err(Error::io(Kind::ConfigOpen, format!("cannot read {}", path.display()), &e)),
    };
    let lines = text.lines().map(|line| line.split('#').next().unwrap_or_default().trim());
    let names: Vec<&str> = lines.chain(named.iter().map(|name| name.trim())).filter(|name| !name.is_empty()).collect();
    if names.contains(&ALL) {
        return Ok(None);
    }
    let mut allowed = vec![0, rustix::process::geteuid().as_raw()];
    for name in names {
        allowed.push(user_id(name)?);
    }
    Ok(Some(allowed))
}

/// The number of a user, from the name or the number.
pub(super) fn user_id(name: &str) -> Result<u32> {
    if let Ok(number) = name.parse() {
        return Ok(number);
    }
    let known = std::fs::read_to_string(Path::new("/etc/passwd")).unwrap_or_default();
    let mut fields = known.lines().map(|line| line.split(':'));
    let found = fields.find_map(|mut fields| (fields.next() == Some(name)).then(|| fields.nth(1)?.parse().ok())?);
    found.ok_or_else(|| {
        let error = Error::new(Kind::ConfigParse, format!("there is no user {name} in /etc/passwd"));
        error.hint("write the number of the user instead: id -u NAME")
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_file_and_the_flag_add_users() {
        let dir = tempfile::tempdir().unwrap();
        let root = Root::new(dir.path());
        let me = rustix::process::geteuid().as_raw();
        let allowed = |named: &[&str]| allowed(&root, &named.iter().map(|name| (*name).to_owned()).collect::<Vec<_>>());
        assert_eq!(allowed(&[]).unwrap(), Some(vec![0, me]), "without the file, nobody else is admitted");
        assert_eq!(allowed(&["7"]).unwrap(), Some(vec![0, me, 7]));
        std::fs::write(root.users(), "daemon # as a service\r\n\r\n 77 \n").unwrap();
        assert_eq!(allowed(&["root"]).unwrap(), Some(vec![0, me, 1, 77, 0]));
        assert_eq!(allowed(&["*"]).unwrap(), None);
        assert_eq!(allowed(&["nobody-is-called-so"]).unwrap_err().kind, Kind::ConfigParse);
    }
}
