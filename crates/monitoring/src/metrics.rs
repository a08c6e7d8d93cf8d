//! Metrics for Prometheus: counters that the services and `verify` increase, and values that are read on request.
//!
//! docs/MONITORING.md lists the names.

use crate::Health;
use prometheus_client::encoding::text;
use prometheus_client::encoding::{EncodeMetric, MetricEncoder, NoLabelSet};
use prometheus_client::metrics::MetricType;
use prometheus_client::metrics::gauge::ConstGauge;
use prometheus_client::metrics::info::Info;
use prometheus_client::registry::Registry;
use std::fmt;
use std::time::SystemTime;
use wizefs_admin::counters::{Counters, Request, Verified};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::problem::{Code, Problem};
use wizefs_api::{self as api, MountState, OffsiteStatus, Status, VersionsState, Witness};
use wizefs_fs::meter::{self, BOUNDS_US, Reading};

/// The media type of [`text()`].
pub const MEDIA_TYPE: &str = "application/openmetrics-text; version=1.0.0; charset=utf-8";

/// All metrics in the text format of OpenMetrics, from a status that has the features and the problems.
pub fn text(health: &Health, status: Status) -> Result<String> {
    let mut registry = Registry::default();
    let version = Info::new([("version", status.node.version.clone())]);
    registry.register("wizefs_build", "The program", version);
    let problem = Values::gauge([(vec![], u64::from(status.node.problem.is_some()))]);
    registry.register("wizefs_problem", "1 while something prevents the node from working: see wizefs status", problem);
    let listed = status.problems.as_deref().unwrap_or_default();
    problems(&mut registry, listed);
    ledger(&mut registry, &status);
    buckets(&mut registry, &status);
    versions(&mut registry, &status);
    witnesses(&mut registry, &status.witnesses, listed);
    offsite(&mut registry, status.offsite.as_ref(), listed);
    mounts(&mut registry);
    let received = Values::counter([(vec![], health.agreement.links().received())]);
    registry.register("wizefs_copy_received_bytes", "Bytes of files that other machines have sent", received);
    requests(&mut registry, &health.counters);
    verified(&mut registry, *health.counters.verified.lock());
    process(&mut registry, &status);
    let mut text = String::new();
    text::encode(&mut text, &registry)
        .map_err(|e| Error::new(Kind::Internal, format!("cannot write the metrics: {e}")))?;
    Ok(text)
}

/// The encoder does not escape the value of a label.
fn label(value: &str) -> String {
    value.replace('\\', "\\\\").replace('"', "\\\"").replace('\n', "\\n")
}

fn problems(registry: &mut Registry, listed: &[Problem]) {
    let series = listed.iter().map(|problem| {
        let severity = problem.severity.as_str().to_owned();
        (vec![("code", problem.code.clone()), ("subject", label(&problem.subject)), ("severity", severity)], 1)
    });
    registry.register("wizefs_problems", "1 for each open problem: see wizefs problems", Values::gauge(series));
}

fn ledger(registry: &mut Registry, status: &Status) {
    let ledger = &status.ledger;
    let mut gauge = |name: &str, help: &str, value: u64| {
        registry.register(name, help, Values::gauge([(vec![], value)]));
    };
    gauge("wizefs_ledger_height", "Height of the newest block", ledger.height);
    gauge("wizefs_ledger_pending_transactions", "Transactions that are not in a block yet", ledger.pending);
    gauge("wizefs_unsettled_files", "Changed files that are not hashed and recorded yet", ledger.unsettled);
    let time = ledger.head_time.as_deref().and_then(|time| time.parse::<jiff::Timestamp>().ok());
    let time = time.map_or(0, |time| time.as_second().unsigned_abs());
    gauge("wizefs_ledger_head_timestamp_seconds", "When the newest block was sealed", time);
    let transactions = Values::counter([(vec![], ledger.transactions)]);
    registry.register("wizefs_ledger_transactions", "Transactions in blocks", transactions);
}

fn buckets(registry: &mut Registry, status: &Status) {
    let each = |value: &dyn Fn(&api::BucketStatus) -> u64| {
        let labelled = status.buckets.iter().map(|b| (vec![("bucket", b.origin.to_string())], value(b)));
        Values::gauge(labelled)
    };
    let mounted = each(&|bucket| u64::from(bucket.state == MountState::Mounted));
    registry.register("wizefs_bucket_mounted", "1 while the bucket is mounted", mounted);
    registry.register("wizefs_bucket_files", "Files and symbolic links in the ledger", each(&|bucket| bucket.files));
    registry.register("wizefs_bucket_bytes", "Bytes of these files", each(&|bucket| bucket.bytes));
}

fn versions(registry: &mut Registry, status: &Status) {
    let states: Vec<_> =
        status.buckets.iter().filter_map(|bucket| Some((&bucket.origin, bucket.versions.as_ref()?))).collect();
    let each = |value: fn(&VersionsState) -> u64| {
        Values::gauge(states.iter().map(|(name, state)| (vec![("bucket", name.to_string())], value(state))))
    };
    let help = "Present files without a repair copy";
    registry.register("wizefs_contents_not_kept", help, each(|state| state.not_kept));
    registry.register("wizefs_versions_bytes", "Bytes of the kept contents", each(|state| state.bytes));
}

fn witnesses(registry: &mut Registry, asked: &[Witness], listed: &[Problem]) {
    // If the settings cannot be read, one series says so.
    let unknown = [Witness { name: "?".to_owned(), problem: Some(String::new()), ..Witness::default() }];
    let is_unknown = listed.iter().any(|problem| problem.is(Code::UNREADABLE) && problem.subject == "witness");
    let asked = if is_unknown { &unknown } else { asked };
    let each = |value: fn(&Witness) -> u64| {
        Values::gauge(asked.iter().map(|witness| (vec![("witness", witness.name.clone())], value(witness))))
    };
    let help = "Changes that a witness has not confirmed";
    registry.register("wizefs_witness_unconfirmed_changes", help, each(|witness| witness.unconfirmed));
    let help = "1 while the last request to a witness has failed";
    registry.register("wizefs_witness_problem", help, each(|witness| witness.problem.is_some().into()));
}

fn offsite(registry: &mut Registry, store: Option<&OffsiteStatus>, listed: &[Problem]) {
    let of = |value: fn(&OffsiteStatus) -> u64| Values::gauge(store.map(|store| (vec![], value(store))));
    let help = "How long a final change has waited for the offsite store";
    registry.register("wizefs_offsite_lag_seconds", help, of(|store| store.lag));
    let help = "1 while the offsite store has a problem, or lacks contents";
    let has_problem = match store {
        Some(store) => Some(store.stores.iter().any(|it| it.problem.is_some()) || !store.lacks.is_empty()),
        None => listed.iter().any(|problem| problem.area == "offsite").then_some(true),
    };
    registry.register("wizefs_offsite_problem", help, Values::gauge(has_problem.map(|has| (vec![], has.into()))));
}

fn mounts(registry: &mut Registry) {
    let used = meter::answers().filter(|(_, reading)| reading.counts.iter().any(|count| *count > 0));
    let answers = used.map(|(operation, reading)| (vec![("operation", operation.to_owned())], reading));
    let help = "How long the kernel waited for answers, without the work that it does itself";
    registry.register("wizefs_fuse_operation_duration_seconds", help, Times(answers.collect()));
    let lag = Times(vec![(vec![], meter::SETTLE_LAG.read())]);
    registry.register("wizefs_settle_lag_seconds", "Time from the last close until the change is recorded", lag);
}

fn requests(registry: &mut Registry, counters: &Counters) {
    let requests = counters.requests.lock();
    let labelled = requests.iter().map(|(request, times)| {
        let Request { service, method, code } = request;
        let labels =
            vec![("service", (*service).to_owned()), ("method", (*method).to_owned()), ("code", code.to_string())];
        (labels, times.read())
    });
    let help = "Time until the head of the answer; gRPC has its own codes";
    registry.register("wizefs_request_duration_seconds", help, Times(labelled.collect()));
}

fn verified(registry: &mut Registry, verified: Verified) {
    let Verified { runs, ok, damaged, missing, foreign, pending, bytes, last } = verified;
    let results = [("ok", ok), ("damaged", damaged), ("missing", missing), ("foreign", foreign), ("pending", pending)];
    let results = Values::counter(results.map(|(result, count)| (vec![("result", result.to_owned())], count)));
    registry.register("wizefs_verify_paths", "Paths that were compared with the ledger, by result", results);
    registry.register("wizefs_verify_runs", "Finished runs of verify", Values::counter([(vec![], runs)]));
    registry.register("wizefs_verify_bytes", "Bytes that were compared", Values::counter([(vec![], bytes)]));
    let last = last.and_then(|last| last.duration_since(SystemTime::UNIX_EPOCH).ok()).map_or(0, |last| last.as_secs());
    let help = "When the last run of verify ended; 0 if none since the start";
    registry.register("wizefs_verify_last_timestamp_seconds", help, Values::gauge([(vec![], last)]));
}

/// Standard metrics of a process.
fn process(registry: &mut Registry, status: &Status) {
    let since = status.node.since.as_deref().and_then(|since| since.parse::<jiff::Timestamp>().ok());
    let since = since.map_or(0.0, |since| since.as_millisecond() as f64 / 1e3);
    registry.register("process_start_time_seconds", "When the node started", ConstGauge::new(since));
    let resident = Values::gauge([(vec![], resident_memory())]);
    registry.register("process_resident_memory_bytes", "Memory in use", resident);
    let open = std::fs::read_dir("/proc/self/fd").map_or(0, |entries| entries.count() as u64);
    registry.register("process_open_fds", "Open descriptors", Values::gauge([(vec![], open)]));
}

/// Names and values of labels.
type Labels = Vec<(&'static str, String)>;

/// One number for each set of labels.
#[derive(Debug)]
struct Values {
    is_counter: bool,
    values: Vec<(Labels, u64)>,
}

impl Values {
    fn gauge(values: impl IntoIterator<Item = (Labels, u64)>) -> Values {
        Values { is_counter: false, values: values.into_iter().collect() }
    }

    fn counter(values: impl IntoIterator<Item = (Labels, u64)>) -> Values {
        Values { is_counter: true, values: values.into_iter().collect() }
    }
}

impl EncodeMetric for Values {
    fn encode(&self, mut encoder: MetricEncoder<'_>) -> fmt::Result {
        let write = |encoder: &mut MetricEncoder<'_>, value| match self.is_counter {
            true => encoder.encode_counter::<NoLabelSet, u64, u64>(value, None),
            false => encoder.encode_gauge(value),
        };
        for (labels, value) in &self.values {
            if labels.is_empty() {
                write(&mut encoder, value)?;
            } else {
                write(&mut encoder.encode_family(labels)?, value)?;
            }
        }
        Ok(())
    }

    fn metric_type(&self) -> MetricType {
        if self.is_counter { MetricType::Counter } else { MetricType::Gauge }
    }
}

/// One histogram for each set of labels.
#[derive(Debug)]
struct Times(Vec<(Labels, Reading)>);

impl EncodeMetric for Times {
    fn encode(&self, mut encoder: MetricEncoder<'_>) -> fmt::Result {
        for (labels, reading) in &self.0 {
            let bounds = BOUNDS_US.iter().map(|us| *us as f64 / 1e6).chain([f64::INFINITY]);
            let buckets: Vec<(f64, u64)> = bounds.zip(reading.counts).collect();
            let count = reading.counts.iter().sum();
            let sum = reading.sum_us as f64 / 1e6;
            if labels.is_empty() {
                encoder.encode_histogram::<NoLabelSet>(sum, count, &buckets, None)?;
            } else {
                encoder.encode_family(labels)?.encode_histogram::<NoLabelSet>(sum, count, &buckets, None)?;
            }
        }
        Ok(())
    }

    fn metric_type(&self) -> MetricType {
        MetricType::Histogram
    }
}

/// The memory of this process in bytes.
pub fn resident_memory() -> u64 {
    let pages = std::fs::read_to_string("/proc/self/statm").unwrap_or_default();
    let pages: u64 = pages.split(' ').nth(1).and_then(|pages| pages.parse().ok()).unwrap_or_default();
    pages * rustix::param::page_size() as u64
}
