//! Finds the access tokens with the role `write` that cannot write to their buckets.

use super::Inspector;
use std::collections::VecDeque;
use std::ffi::OsString;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use wizefs_api::name::{BucketName, bucket_path, pasted};
use wizefs_api::problem::{Code, Problem};
use wizefs_api::{Actor, Status, User, UserRole};
use wizefs_fs::{Credentials, Metadata};
use wizefs_storage::access::{Access, Action, Caller, Disk, Way};

/// The search for a writable folder looks at this many, from the top folder down, because the disk must answer at once.
const MOST_FOLDERS: usize = 200;
/// It lists no further folder once it has read this many names.
const MOST_NAMES: usize = 10_000;

pub(super) fn inspect(inspector: &Inspector, status: &Status) -> Vec<Problem> {
    // `Users::problems` reports a list that cannot be read.
    let tokens = inspector.access.users.list().unwrap_or_default().into_iter();
    tokens
        .filter(|token| !token.removed && !token.expired)
        .filter_map(|token| {
            replaced_bucket(&inspector.access, status, &token).or_else(|| problem_of(inspector, status, &token))
        })
        .collect()
}

/// A token does not cover a new bucket that has got the name of its deleted one.
fn replaced_bucket(access: &Access, status: &Status, token: &User) -> Option<Problem> {
    let (name, caller) = (&token.name, Caller::of_token(token.clone(), Actor::default()));
    let mut present = status.buckets.iter().map(|bucket| &bucket.origin);
    let bucket =
        present.find(|bucket| token.permissions.buckets.contains(bucket) && !caller.can_read(access, bucket))?;

    let message =
        format!("the token of {name} cannot write to {bucket}, because it is for an earlier bucket of that name");
    let remedy = format!("add a new token for the present one, and remove this one: wizefs user remove {name}");
    (token.permissions.role == UserRole::Write).then(|| Problem::new(Code::TOKEN_CANNOT_WRITE, name, message, remedy))
}

/// A token for some buckets should be able to write to each of them, and one for all buckets to at least one.
fn problem_of(inspector: &Inspector, status: &Status, token: &User) -> Option<Problem> {
    let (name, account) = (&token.name, token.permissions.account.as_ref()?);
    let caller = Caller::of_token(token.clone(), Actor::default());
    let other_account = format!("name another account: wizefs user set {name} --as ACCOUNT");
    let who = match caller.credentials() {
        Ok(who) => who?,
        Err(error) => {
            let message = format!("the token of {name} cannot use any file: {error}");
            return Some(Problem::new(Code::TOKEN_CANNOT_WRITE, name, message, other_account));
        }
    };

    if !matches!(token.permissions.role, UserRole::Write | UserRole::Owner) {
        return None;
    }
    if caller.cannot_own_uploads() {
        let message = format!(
            "the token of {name} cannot write, because only a node that runs as root can give files to {account}"
        );
        return Some(Problem::new(Code::TOKEN_CANNOT_WRITE, name, message, other_account));
    }

    let names_buckets = !token.permissions.buckets.is_empty();
    let covered: Vec<_> =
        status.buckets.iter().filter(|bucket| caller.can_read(&inspector.access, &bucket.origin)).collect();
    if covered.is_empty()
        && !names_buckets
        && status.buckets.iter().any(|bucket| !inspector.catalog.is_mail(&bucket.origin))
    {
        let message = format!("the token of {name} cannot write, because its account {account} can reach no bucket");
        let remedy = format!("name its buckets: wizefs user set {name} --bucket BUCKET");
        return Some(Problem::new(Code::TOKEN_CANNOT_WRITE, name, message, remedy));
    }

    let known = covered.into_iter().filter_map(|bucket| Some((bucket, can_write(inspector, who, &bucket.origin)?)));
    let (writable, closed): (Vec<_>, Vec<_>) = known.partition(|(_, is_writable)| *is_writable);
    let (bucket, _) = closed.first().filter(|_| writable.is_empty() || names_buckets)?;

    let message =
        format!("the token of {name} cannot write to {}, because its account {account} may not", bucket.origin);
    let grant = format!("allow that in one of its folders, or at its top: setfacl -m u:{account}:rwx");
    let remedy = match &bucket.mountpoint {
        Some(folder) => format!("{grant} {}. Or {other_account}", pasted(folder)),
        None => format!("mount {}, and {grant} MOUNTPOINT. Or {other_account}", bucket.origin),
    };
    Some(Problem::new(Code::TOKEN_CANNOT_WRITE, name, message, remedy))
}

/// Whether `who` can write to a folder near the top of a bucket, without opening it. `None` for a closed archive, and if its disk
/// does not answer.
fn can_write(inspector: &Inspector, who: &Credentials, name: &BucketName) -> Option<bool> {
    let open = inspector.buckets.open.lock().get(name).cloned();
    let folders = match open {
        Some(bucket) => Folders::Open(Disk::of(&*bucket.fs_at_once()?)),
        None => Folders::Closed(inspector.catalog.conf(name).ok()?.originpath),
    };
    let who = who.clone();
    inspector.catalog.probes.ask(name, move || folders.has_writable(&who)).ok()??
}

/// The stored folders of a bucket. Their paths are relative to its top folder.
enum Folders {
    Open(Disk),
    Closed(PathBuf),
}

impl Folders {
    /// `None` if the top folder cannot be read.
    fn has_writable(&self, who: &Credentials) -> Option<bool> {
        let mut waiting = VecDeque::from([(PathBuf::new(), self.metadata(Path::new(""))?)]);
        let (mut folders, mut names) = (0, 0);

        while let Some((path, metadata)) = waiting.pop_front() {
            let way_inside = Way { folders: vec![metadata], ..Way::default() };
            if way_inside.allows(who, Action::Write) {
                return Some(true);
            }
            if folders >= MOST_FOLDERS || names >= MOST_NAMES || !way_inside.allows(who, Action::Look) {
                continue;
            }

            let entries = self.entries(&path).unwrap_or_default();
            names += entries.len();
            for (name, _) in entries.into_iter().filter(|(_, is_folder)| *is_folder).take(MOST_FOLDERS - folders) {
                let below = path.join(name);
                waiting.extend(self.metadata(&below).map(|metadata| (below, metadata)));
                folders += 1;
            }
        }
        Some(false)
    }

    fn metadata(&self, path: &Path) -> Option<Metadata> {
        match self {
            Folders::Open(disk) => Some(disk.entry(&bucket_path(path.as_os_str().as_bytes()).ok()?).ok()??.0),
            Folders::Closed(top) => Metadata::of_folder(&top.join(path)).ok(),
        }
    }

    /// The names in a folder, each with whether it is a folder.
    fn entries(&self, path: &Path) -> Option<Vec<(OsString, bool)>> {
        match self {
            Folders::Open(disk) => disk.names(&bucket_path(path.as_os_str().as_bytes()).ok()?).ok(),
            Folders::Closed(top) => {
                let entries = std::fs::read_dir(top.join(path)).ok()?.flatten();
                Some(entries.map(|it| (it.file_name(), it.file_type().is_ok_and(|kind| kind.is_dir()))).collect())
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::fs::PermissionsExt;

    #[test]
    fn a_writable_folder_counts_if_the_account_can_get_to_it() {
        let top = tempfile::tempdir().unwrap();
        std::fs::create_dir_all(top.path().join("office/scans")).unwrap();
        let can_write_with = |modes: [u32; 3]| {
            for (folder, mode) in ["", "office", "office/scans"].into_iter().zip(modes) {
                std::fs::set_permissions(top.path().join(folder), std::fs::Permissions::from_mode(mode)).unwrap();
            }
            let scanner = Credentials { uid: 3_999_999_999, groups: Vec::new() };
            Folders::Closed(top.path().to_owned()).has_writable(&scanner)
        };

        assert_eq!(can_write_with([0o777, 0o755, 0o755]), Some(true));
        assert_eq!(can_write_with([0o755, 0o755, 0o733]), Some(true));
        assert_eq!(can_write_with([0o755, 0o755, 0o755]), Some(false));
        assert_eq!(can_write_with([0o755, 0o700, 0o777]), Some(false));
    }
}
