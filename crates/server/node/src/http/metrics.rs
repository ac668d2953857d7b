//! Serves `/metrics` in the Prometheus text format. Each replica uses its own registry instead of a
//! global one.

use crate::process::{DiskLevel, DiskStatus, ReplicaStatus, Status};
use crate::serving::NodeHandle;
use axum::extract::State;
use axum::http::header;
use axum::response::{IntoResponse, Response};
use outvote_types::Quorum;
use prometheus_client::encoding::prometheus_text::{CONTENT_TYPE, encode};
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::metrics::info::Info;
use prometheus_client::registry::Registry;
use std::sync::atomic::AtomicU64;

/// The media type of the Prometheus text format, without its parameters.
pub(crate) const MEDIA_TYPE: &str = "text/plain";

/// Builds the metrics from the latest status report, so that the web app, the command-line client
/// and dashboards share one source.
pub(crate) async fn metrics(State(handle): State<NodeHandle>) -> Response {
    let report = handle.report();
    let mut registry = Registry::with_prefix("outvote");
    register_cluster_metrics(&mut registry, &report, handle.committee().committee.quorum().ok());
    if let Some(me) = report.replicas.get(usize::from(report.me)) {
        of_this_replica(&mut registry, me);
    }
    of_each(&mut registry, &report);
    votes_and_clocks(&mut registry, &report);
    register_suspicions(&mut registry, &handle);
    register_budgets(&mut registry, &handle);
    register_backup_metrics(&mut registry, &handle);
    if let Some(disk) = handle.disk_status() {
        register_disk_metrics(&mut registry, disk);
    }
    let mut text = String::new();
    match encode(&mut text, &registry) {
        Ok(()) => ([(header::CONTENT_TYPE, CONTENT_TYPE)], text).into_response(),
        Err(_) => super::no_such_route().into_response(),
    }
}

/// Creates a gauge with the given current value.
fn gauge(value: u64) -> Gauge {
    let gauge = Gauge::default();
    gauge.set(i64::try_from(value).unwrap_or(i64::MAX));
    gauge
}

/// Creates a counter, which only increases until a restart. Its exported name ends in `_total`.
fn counter(value: u64) -> Counter {
    let counter = Counter::default();
    counter.inc_by(value);
    counter
}

fn register_cluster_metrics(registry: &mut Registry, report: &Status, quorum: Option<Quorum>) {
    let reachable = report.replicas.iter().filter(|replica| replica.reachable).count();
    let met: u64 = report.replicas.iter().map(|replica| replica.twins_met).sum();
    if let Some(quorum) = quorum {
        let mode = Info::new([("mode", report.mode.name())]);
        registry.register("committee", quorum.to_string(), mode);
        registry.register("votes_needed", "Votes needed for a quorum", gauge(quorum.quorum() as u64));
        registry.register(
            "replicas_spare",
            "Replicas that can be offline without stopping the cluster",
            gauge(quorum.away() as u64),
        );
    }
    registry.register("replicas", "Replicas in the committee", gauge(report.n as u64));
    registry.register(
        "faults_tolerated",
        "Byzantine (lying) replicas that the cluster tolerates",
        gauge(report.f as u64),
    );
    registry.register("replicas_reachable", "Replicas with a working connection", gauge(reachable as u64));
    registry.register(
        "evidence",
        "Proofs of misbehaviour that this replica holds",
        gauge(report.evidence.len() as u64),
    );
    let help = "Times that a second process using another replica's keys was detected";
    registry.register("duplicate_processes_met", help, counter(met));
}

fn register_suspicions(registry: &mut Registry, handle: &NodeHandle) {
    let family = Family::<[(&'static str, &'static str); 1], Counter>::default();
    for (reason, count) in handle.suspicions() {
        family.get_or_create(&[("reason", reason.label())]).inc_by(count);
    }
    registry.register("suspicions", "Times that this replica has voted to replace a leader", family);
}

fn register_budgets(registry: &mut Registry, handle: &NodeHandle) {
    let family = Family::<[(&'static str, String); 2], Gauge>::default();
    for budget in handle.used_up_budgets() {
        let labels = [("owner", budget.owner.label().to_owned()), ("name", budget.name)];
        family.get_or_create(&labels).inc_by(i64::try_from(budget.owed_bytes).unwrap_or(0));
    }
    registry.register(
        "used_up_budget_bytes",
        "The debt of each used-up budget for rejected requests",
        family,
    );
}

fn register_backup_metrics(registry: &mut Registry, handle: &NodeHandle) {
    let (last_us, is_failing) = handle.backup_status();
    registry.register("is_backup_failing", "Whether the daily backup has failed", gauge(is_failing.into()));
    let seconds = last_us / 1_000_000;
    registry.register("last_backup_timestamp_seconds", "The time of the last backup, or 0", gauge(seconds));
}

fn register_disk_metrics(registry: &mut Registry, disk: DiskStatus) {
    registry.register(
        "disk_free_bytes",
        "Free space on the disk that holds the data",
        gauge(disk.free_bytes),
    );
    for (name, help, is_true) in [
        ("is_disk_low", "Whether the disk is running out of space", disk.level >= DiskLevel::Low),
        ("is_disk_full", "Whether this replica has paused for lack of space", disk.level == DiskLevel::Full),
        ("is_refusing_writes", "Whether too few replicas have space for new writes", disk.refuses_writes),
    ] {
        registry.register(name, help, gauge(is_true.into()));
    }
}

fn of_this_replica(registry: &mut Registry, me: &ReplicaStatus) {
    registry.register("blocks_committed", "Committed blocks", counter(me.committed));
    registry.register("blocks_executed", "Executed blocks", counter(me.executed));
    registry.register("view_changes", "View changes since this replica started", counter(me.view_changes));
    for (name, help, value) in [
        ("view", "This replica's current view", me.view),
        ("is_leader", "Whether this replica is the leader", u64::from(me.leader)),
        ("committed", "The latest committed block", me.committed),
        ("executed", "The latest executed block", me.executed),
        ("stable_checkpoint", "The latest stable checkpoint", me.stable_checkpoint),
        ("requests_pending", "Requests waiting to be ordered", me.pending as u64),
        (
            "is_sitting_out",
            "Whether this replica abstains from PREPARE votes after a restart",
            u64::from(me.sitting_out),
        ),
        ("is_observer", "Whether this replica never votes", u64::from(me.observer)),
        (
            "is_repairing",
            "Whether this replica is repairing a state that differs from the quorum's",
            u64::from(me.repairing),
        ),
        ("is_disk_stuck", "Whether a disk write is stalled", u64::from(me.disk_stuck)),
    ] {
        registry.register(name, help, gauge(value));
    }
}

/// Registers metrics with a `replica` label, so that an alert can name the affected replica.
fn of_each(registry: &mut Registry, report: &Status) {
    let mut gauges = |name: &str, help: &str, value: &dyn Fn(&ReplicaStatus) -> u64| {
        let family = Family::<[(&'static str, u16); 1], Gauge>::default();
        for replica in &report.replicas {
            let value = i64::try_from(value(replica)).unwrap_or(i64::MAX);
            family.get_or_create(&[("replica", replica.id)]).set(value);
        }
        registry.register(name, help, family);
    };
    gauges("replica_reachable", "Whether there is a working connection to this replica", &|replica| {
        u64::from(replica.reachable)
    });
    gauges("replica_evidence", "Proofs of misbehaviour held against this replica", &|replica| {
        report.evidence.iter().filter(|evidence| evidence.accused == replica.id).count() as u64
    });
    let met = Family::<[(&'static str, u16); 1], Counter>::default();
    for replica in &report.replicas {
        met.get_or_create(&[("replica", replica.id)]).inc_by(replica.twins_met);
    }
    let help = "Times that a second process using this replica's keys was detected";
    registry.register("replica_duplicate_processes_met", help, met);
}

/// Registers, for each replica where this is known, whether it may vote and whether its clock is
/// wrong.
fn votes_and_clocks(registry: &mut Registry, report: &Status) {
    let mut gauges = |name: &str, help: &str, value: &dyn Fn(&ReplicaStatus) -> Option<f64>| {
        let family = Family::<[(&'static str, u16); 1], Gauge<f64, AtomicU64>>::default();
        for (replica, value) in report.replicas.iter().filter_map(|replica| Some((replica, value(replica)?)))
        {
            family.get_or_create(&[("replica", replica.id)]).set(value);
        }
        registry.register(name, help, family);
    };
    gauges("replica_may_vote", "Whether this replica reports that it may vote", &|replica| {
        replica.may_vote.map(|may_vote| f64::from(u8::from(may_vote)))
    });
    gauges(
        "replica_clock_ahead_seconds",
        "How far this replica's clock is ahead of the majority's clocks",
        &|replica| replica.clock_ahead_us.map(|ahead_us| ahead_us as f64 / 1e6),
    );
    gauges(
        "replica_clock_wrong",
        "Whether this replica's clock offset exceeds the protocol's limit, so that the cluster has one \
         vote fewer",
        &|replica| replica.clock_ahead_us.map(|_| f64::from(u8::from(replica.clock_wrong))),
    );
}
