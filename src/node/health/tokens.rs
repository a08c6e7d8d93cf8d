//! Finds the access tokens with the role `write` whose account cannot write to their buckets.

use crate::api::{Actor, Status, User};
use crate::name::{BucketName, pasted};
use crate::node::Node;
use crate::node::access::{Action, Caller, Disk, Need, Way};
use crate::problem::{Code, Problem};
use wizefs_fs::{BucketPath, Metadata};

pub(super) fn inspect(node: &Node, status: &Status) -> Vec<Problem> {
    // `Users::problems` reports a list that cannot be read.
    let tokens = node.users.list().unwrap_or_default().into_iter();
    tokens
        .filter(|token| !token.removed && !token.expired)
        .filter_map(|token| problem_of(node, status, &token))
        .collect()
}

/// A token for some buckets should be able to write to each of them, and one for all buckets to at least one.
fn problem_of(node: &Node, status: &Status, token: &User) -> Option<Problem> {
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

    let covered = status.buckets.iter().filter(|bucket| caller.allows(node, Need::WriteFiles, Some(&bucket.origin)));
    let known = covered.filter_map(|bucket| Some((bucket, top_folder(node, &bucket.origin)?)));
    let (writable, closed): (Vec<_>, Vec<_>) = known.partition(|(_, top)| top.allows(who, Action::Write));
    let (bucket, _) = closed.first().filter(|_| writable.is_empty() || !token.permissions.buckets.is_empty())?;

    let message =
        format!("the token of {name} cannot write to {}, because its account {account} may not", bucket.origin);
    let grant = format!("setfacl -m u:{account}:rwx");
    let remedy = match &bucket.mountpoint {
        Some(folder) => format!("allow that: {grant} {}. Or {other_account}", pasted(folder)),
        None => format!("mount {}, and allow that: {grant} MOUNTPOINT. Or {other_account}", bucket.origin),
    };
    Some(Problem::new(Code::TOKEN_CANNOT_WRITE, name, message, remedy))
}

/// The permissions of the top folder of a bucket, without opening it. `None` for a closed archive, and if its disk does not answer.
fn top_folder(node: &Node, name: &BucketName) -> Option<Way> {
    let open = node.open.lock().get(name).cloned();
    let disk = match open {
        Some(bucket) => Some(Disk::of(&*bucket.fs_at_once()?)),
        None => None,
    };
    let folder = node.conf(name).ok()?.originpath;
    let read = move || match disk {
        Some(disk) => disk.way(&BucketPath::ROOT).ok(),
        None => Some(Way { folders: Vec::new(), entry: Some(Metadata::of_folder(&folder).ok()?), is_folder: true }),
    };
    node.health.probes.ask(name, read).ok()??
}
