//! Records the erasures of a job on the chain.

use super::job::Job;

impl Job<'_> {
    pub(super) fn is_home(&self) -> bool {
        self.bucket.record.owner == *self.versions.ledger.own().public()
    }

    /// Call this after noting an erasure, so that it gets its tombstone even if the job then fails.
    pub(super) fn mark_tombstones_due(&self) {
        self.versions.repositories.tombstones.complete.lock().remove(&self.bucket.id);
    }

    /// Record the erasures that this job has noted.
    pub fn state_tombstones(&self) {
        if self.is_home()
            && let Err(error) = self.versions.repositories.complete_tombstones(&self.bucket.id)
        {
            // An erasure must work on a full disk. The survey of the copies retries this, and reports a failure.
            tracing::warn!(bucket = %self.name, %error, "the other machines are not told of the erasure yet");
        }
    }
}
