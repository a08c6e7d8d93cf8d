//! `wizefs verify --versions`: reads the packs.

use crate::client::Client;
use crate::terminal::{Measure, Progress, Terminal};
use axum::http::Method;
use wizefs_api::error::{Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_api::quantity::size;
use wizefs_api::url::segment;
use wizefs_api::{Buckets, PacksChecked};

/// Check the packs of one bucket or of all, and print the results. Returns the kind of the worst finding.
pub(super) fn check(out: &Terminal, client: &Client, bucket: Option<&BucketName>) -> Result<Option<Kind>> {
    let names = match bucket {
        Some(name) => vec![name.clone()],
        None => client.get::<Buckets>("/v1/buckets")?.buckets.into_iter().map(|bucket| bucket.origin).collect(),
    };
    let mut worst = None;
    for name in names {
        let uri = format!("/v1/buckets/{}/packs/verify", segment(name.as_str().as_bytes()));
        let progress = Progress::start(out, format!("verifying the versions of {name}"), Measure::Bytes, None);
        let checked: PacksChecked = client.work(Method::POST, &uri, None::<&()>, &progress)?;
        drop(progress);
        let lacking = checked.problem.as_ref().map(|_| Kind::NotKept);
        worst = (checked.damaged > 0).then_some(Kind::Damaged).or(worst).or(lacking);
        match checked.damaged {
            _ if out.json => out.document(&checked)?,
            0 if lacking.is_some() => out.line(&format!("{} {}", out.mark(false), checked.damage()))?,
            0 if out.quiet => {}
            0 if checked.bytes == 0 && checked.only_offsite > 0 => {}
            0 if checked.bytes == 0 => out.line(&format!("{} {name}: no contents are kept", out.dash()))?,
            0 => {
                out.line(&format!("{} {name}: {} of kept contents, no damage", out.mark(true), size(checked.bytes)))?
            }
            _ => out.line(&format!("{} {}", out.mark(false), checked.damage()))?,
        }
        if checked.only_offsite > 0 {
            out.warn(&format!("{name}: {} were not read, because they are only offsite", size(checked.only_offsite)));
            out.hint("wizefs offsite check --read");
        }
    }
    Ok(worst)
}
