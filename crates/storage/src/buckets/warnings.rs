//! What a rescue, a takeover or a replaced backing has to say about a bucket.

use super::OpenBuckets;
use crate::catalog::incidents;
use wizefs_api::error::Result;
use wizefs_api::name::BucketName;
use wizefs_api::problem::{Code, Problem};
use wizefs_api::warning::{self, Warning};

impl OpenBuckets {
    /// Keep what a rescue or a takeover has to say, for its command and for the list of problems.
    pub fn note_warnings(&self, name: &BucketName, warnings: impl IntoIterator<Item = Warning>) -> Result<()> {
        let mut all = self.warnings.lock();
        let known = all.entry(name.clone()).or_default();
        let before = known.len();
        for warning in warnings {
            if !known.contains(&warning) {
                known.push(warning);
            }
        }
        if known.len() == before {
            return Ok(());
        }

        self.report_recovery(name, &warning::joined(known))
    }

    pub fn report_recovery(&self, name: &BucketName, warning: &str) -> Result<()> {
        let problem = Problem::new(Code::RECOVERY_DIFFERS, name, format!("that {warning}"), "check these files");
        incidents::add(&self.catalog, problem, self.runner.now_us())
    }
}
