//! Measures how much an upload delays chat messages that share a slow uplink with it.
//!
//! First only the replicas' uplinks are slow, and then only the client's. Messages start on a fixed
//! schedule, on the idle link and then throughout an upload to the leader. A single stall of one
//! second therefore delays enough of them to set the p99. Run with `TMPDIR=/dev/shm` to rule out
//! the disk. The command needs Linux with util-linux and iproute2, and root or user namespaces.

use super::network::{QUEUE_MS, limit_uplink, restore_uplink};
use super::speed::wait_for_all_copies;
use super::{BlobOperations, execute, random_file, reserve};
use crate::error::BenchError;
use crate::load::recorder::{Latency, Recorder};
use crate::measurements::{MeasurementFuture, Progress};
use crate::pages::{ChatOperations, ROOM, people};
use outvote_client::{BlobOptions, Client};
use outvote_crypto::KeyPair;
use outvote_testkit::cluster::Cluster;
use outvote_types::ReplicaId;
use serde::Serialize;
use std::fmt::Write as _;
use std::ops::Range;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::task::JoinSet;

const MESSAGE_INTERVAL: Duration = Duration::from_millis(100);
const IDLE_DURATION: Duration = Duration::from_secs(5);

/// The measurements during one period.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Phase {
    /// The period's length.
    pub seconds: f64,
    /// The time from a message's scheduled start until its author had a verified result.
    pub latency_ms: Latency,
    /// The average traffic on the busiest slow uplink.
    pub traffic_mbit: f64,
    /// How often the leader changed.
    pub view_changes: u64,
}

/// The output of `outvote bench --upload --uplink --output json`. Each pair holds a period without
/// an upload, and then a period with one.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct LatencyReport {
    /// The file's size.
    pub file_mib: usize,
    /// The rate of a slow uplink.
    pub uplink_mbit: u32,
    /// Only the client's uplink is slow.
    pub slow_client: [Phase; 2],
    /// Every replica's uplink is slow, and the client's is not.
    pub slow_replicas: [Phase; 2],
}

impl LatencyReport {
    /// Formats the report for a terminal.
    #[must_use]
    pub fn to_text(&self) -> String {
        let size = self.file_mib;
        let rate = self.uplink_mbit;
        let mut text =
            format!("{size} MiB to the leader, with uplinks of {rate} Mbit/s that queue {QUEUE_MS} ms");
        for (name, [idle, busy]) in [("replicas", &self.slow_replicas), ("client", &self.slow_client)] {
            let _ = write!(text, "\nslow {name}");
            for (name, Phase { seconds, latency_ms, traffic_mbit, view_changes }) in
                [("idle", idle), ("upload", busy)]
            {
                let Latency { p50, p90, p99, .. } = latency_ms;
                let _ = write!(
                    text,
                    "\n  {name:<7} p50 {p50:.0} ms, p90 {p90:.0} ms, p99 {p99:.0} ms; {traffic_mbit:.1} Mbit/s \
                     for {seconds:.0} s; {view_changes} view changes"
                );
            }
            let idle = idle.latency_ms;
            let busy = busy.latency_ms;
            let p50 = busy.p50 - idle.p50;
            let p90 = busy.p90 - idle.p90;
            let p99 = busy.p99 - idle.p99;
            let _ = write!(text, "\n  added   p50 {p50:.0} ms, p90 {p90:.0} ms, p99 {p99:.0} ms");
        }
        text
    }
}

/// Measures replicas that run the chat on the hosts that `spread_replicas` gave them.
///
/// # Errors
/// Fails if an uplink cannot be limited, or if a message or an upload fails.
pub fn latency<'a>(
    cluster: &'a mut Cluster,
    chat: ChatOperations,
    blobs: BlobOperations,
    file_mib: usize,
    uplink_mbit: u32,
    progress: Progress<'a>,
) -> MeasurementFuture<'a, LatencyReport> {
    Box::pin(async move {
        let people = people(cluster, chat).await?;
        let file = random_file(file_mib);
        cluster.watch().await?;
        let run = Run { cluster, people, chat, blobs, file, uplink_mbit };
        let count = cluster.n();
        progress("uploading to replicas with slow uplinks");
        let slow_replicas = run.compare(0..count).await?;
        // The client's host follows those of the replicas.
        progress("uploading over the client's slow uplink");
        let slow_client = run.compare(count..count + 1).await?;
        Ok(LatencyReport { file_mib, uplink_mbit, slow_client, slow_replicas })
    })
}

struct Run<'a> {
    cluster: &'a Cluster,
    people: Vec<(Client, Arc<KeyPair>)>,
    chat: ChatOperations,
    blobs: BlobOperations,
    file: Arc<[u8]>,
    uplink_mbit: u32,
}

impl Run<'_> {
    /// Measures without and with an upload. The upload goes to the leader, which is the worst case.
    async fn compare(&self, slow_hosts: Range<usize>) -> Result<[Phase; 2], BenchError> {
        let resting = async {
            tokio::time::sleep(IDLE_DURATION).await;
            Ok(())
        };
        let idle = self.measure(slow_hosts.clone(), resting).await?;
        let leader = ReplicaId(u16::try_from(self.cluster.leader().await?).unwrap_or_default());
        let (id, upload) = reserve(&self.people[0], self.blobs, &self.file).await?;
        let uploading = async {
            upload.options(BlobOptions::default().first_replica(leader)).await?;
            Ok(())
        };
        let busy = self.measure(slow_hosts, uploading).await?;
        wait_for_all_copies(self.cluster, id).await?;
        Ok([idle, busy])
    }

    /// Sends messages on a fixed schedule until `work` ends.
    async fn measure(
        &self,
        slow_hosts: Range<usize>,
        work: impl Future<Output = Result<(), BenchError>>,
    ) -> Result<Phase, BenchError> {
        let view_before = self.cluster.view(&[]).await?;
        slow_hosts.clone().try_for_each(|host| limit_uplink(host, self.uplink_mbit))?;
        let recorder = Arc::new(Recorder::with_samples());
        let started = Instant::now();
        let mut schedule = tokio::time::interval(MESSAGE_INTERVAL);
        let mut messages = JoinSet::new();
        let mut work = std::pin::pin!(work);
        for (person, _) in self.people.iter().cycle() {
            let due = tokio::select! {
                done = &mut work => { done?; break }
                due = schedule.tick() => due.into_std(),
            };
            let person = person.clone();
            let recorder = Arc::clone(&recorder);
            let message = (self.chat.say)(ROOM, "a message that shares the link with an upload");
            messages.spawn(async move {
                execute(&person, message).await.map(|_| recorder.committed(0, due, Instant::now(), 1))
            });
        }
        messages.join_all().await.into_iter().collect::<Result<(), _>>()?;
        let seconds = started.elapsed().as_secs_f64();
        let bytes = slow_hosts.map(restore_uplink).collect::<Result<Vec<_>, _>>()?;
        Ok(Phase {
            seconds,
            latency_ms: recorder.latency(),
            traffic_mbit: bytes.into_iter().max().unwrap_or_default() as f64 * 8e-6 / seconds,
            view_changes: self.cluster.view(&[]).await?.saturating_sub(view_before),
        })
    }
}
