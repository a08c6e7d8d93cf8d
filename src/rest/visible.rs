//! Removes the buckets that a token may not read from replies about the whole node.
//!
//! Each function names all fields or variants, so that a new one cannot slip through.

use crate::api::{Buckets, Event, Status, UserRole};
use crate::http::access::{Access, Need};
use crate::name::BucketName;

pub(super) fn status(access: &Access, mut reply: Status) -> Status {
    if !access.is_filtered() {
        return reply;
    }

    let Status {
        v: _,
        ledger: _,
        nodes: _,
        node,
        buckets,
        requests,
        not_recording,
        witnesses,
        shard,
        offsite,
        problems,
    } = &mut reply;
    buckets.retain(|bucket| access.can_read(&bucket.origin));
    requests.retain(|name, _| access.can_read(name));
    not_recording.retain(|stopped| access.can_read(&stopped.bucket));

    // These texts can name any bucket.
    if !access.allows(Need::Monitor, None) {
        node.problem = node.problem.as_ref().map(|_| "the node has a problem, which its owner can see".to_owned());
        witnesses.clear();
        *shard = None;
        *offsite = None;
        *problems = None;
    }
    reply
}

pub(super) fn buckets(access: &Access, mut reply: Buckets) -> Buckets {
    let Buckets { v: _, buckets, not_recording, not_imported, mounted_elsewhere, labels } = &mut reply;
    buckets.retain(|bucket| access.can_read(&bucket.origin));
    not_recording.retain(|one| access.can_read(&one.bucket));
    not_imported.retain(|one| access.can_read(&one.bucket));
    mounted_elsewhere.retain(|one| access.can_read(&one.bucket));
    labels.retain(|name, _| access.can_read(name));
    reply
}

pub(super) fn is_event_visible(access: &Access, event: &Event) -> bool {
    if matches!(access.role(), None | Some(UserRole::Owner)) {
        return true;
    }

    match event {
        Event::Block(_) => access.allows(Need::Monitor, None),
        Event::Transaction(line) => match &line.bucket {
            Some(name) => BucketName::new(name).is_ok_and(|name| access.can_read_at(&name, line.index)),
            None => access.allows(Need::Read, None),
        },
        Event::Mount(event) => access.can_read(&event.bucket),
        Event::Unmount(event) => access.can_read(&event.bucket),
        Event::Verify(event) => access.can_read(&event.bucket),
        Event::Import(event) => access.can_read(&event.bucket),
        Event::Message(_) => false,
    }
}
