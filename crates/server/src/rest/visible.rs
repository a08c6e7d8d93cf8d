//! Removes from replies about the whole node the buckets that a caller may not read, and for an account the names of files.
//!
//! Each function names all fields or variants, so that a new one cannot slip through.

use wizefs_api::name::BucketName;
use wizefs_api::{BucketStatus, Buckets, Event, Status, Synced};
use wizefs_node::Node;
use wizefs_storage::access::caller::{Caller, Need};

pub(super) fn status(node: &Node, caller: &Caller, mut reply: Status) -> Status {
    if !caller.is_filtered() {
        return reply;
    }

    let Status {
        v: _,
        ledger: _,
        nodes: _,
        node: state,
        buckets,
        requests,
        not_recording,
        witnesses,
        shard,
        offsite,
        problems,
    } = &mut reply;
    keep_readable(node, caller, buckets);
    requests.retain(|name, _| caller.can_read(&node.access, name));
    not_recording.retain(|stopped| caller.can_read(&node.access, &stopped.bucket));

    // These texts can name any bucket.
    if !caller.allows(&node.access, Need::Monitor, None) {
        state.problem = state.problem.as_ref().map(|_| "the node has a problem, which its owner can see".to_owned());
        witnesses.clear();
        *shard = None;
        *offsite = None;
        *problems = None;
    }
    reply
}

pub(super) fn buckets(node: &Node, caller: &Caller, mut reply: Buckets) -> Buckets {
    let Buckets { v: _, buckets, not_recording, not_imported, mounted_elsewhere, labels } = &mut reply;
    keep_readable(node, caller, buckets);
    not_recording.retain(|one| caller.can_read(&node.access, &one.bucket));
    not_imported.retain(|one| !caller.has_account() && caller.can_read(&node.access, &one.bucket));
    mounted_elsewhere.retain(|one| caller.can_read(&node.access, &one.bucket));
    labels.retain(|name, _| caller.can_read(&node.access, name));
    reply
}

fn keep_readable(node: &Node, caller: &Caller, buckets: &mut Vec<BucketStatus>) {
    buckets.retain(|bucket| caller.can_read(&node.access, &bucket.origin));
    for bucket in buckets.iter_mut().filter(|_| caller.has_account()) {
        bucket.hashing.clear();
        bucket.snapshot.iter_mut().for_each(|snapshot| snapshot.unsure.clear());
        bucket.importing = None;
        bucket.problem.iter_mut().for_each(hide_details);
        if let Some(versions) = &mut bucket.versions {
            versions.dropped = None;
            versions.problem.iter_mut().for_each(hide_details);
        }
    }
}

/// Replace the text of a problem, because it can name any file.
pub(super) fn hide_details(problem: &mut String) {
    "it has a problem, which its owner can see".clone_into(problem);
}

/// Name only the bucket of a file that is still being written or hashed, unless the caller may read all files there.
pub(super) fn unfinished_files(node: &Node, caller: &Caller, mut reply: Synced) -> Synced {
    for file in reply.open_writers.iter_mut().chain(&mut reply.hashing) {
        let name = file.split('/').next().unwrap_or_default();
        if !BucketName::new(name).is_ok_and(|name| caller.allows(&node.access, Need::Read, Some(&name))) {
            *file = format!("{name}/");
        }
    }
    reply
}

pub(super) fn is_event_visible(node: &Node, caller: &Caller, event: &Event) -> bool {
    if caller.is_owner() {
        return true;
    }

    match event {
        Event::Block(_) => caller.allows(&node.access, Need::Monitor, None),
        Event::Transaction(line) => match &line.bucket {
            Some(name) => BucketName::new(name).is_ok_and(|name| caller.can_read_at(&node.access, &name, line.index)),
            None => caller.allows(&node.access, Need::Read, None),
        },
        Event::Mount(event) => caller.can_read(&node.access, &event.bucket),
        Event::Unmount(event) => caller.can_read(&node.access, &event.bucket),
        Event::Verify(event) => caller.allows(&node.access, Need::Read, Some(&event.bucket)),
        Event::Import(event) => caller.allows(&node.access, Need::Read, Some(&event.bucket)),
        Event::Message(_) => false,
    }
}
