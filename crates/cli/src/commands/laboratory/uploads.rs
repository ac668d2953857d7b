//! `outvote bench --upload`: measures blob uploads to the chat.

use super::bench::{PHRASES, failure_of};
use crate::failure::Failure;
use crate::output::{Output, note};
use outvote_bench::uploads::{self, BlobOperations, LatencyReport, SpeedReport};
use outvote_chat::{ChatOperation, ChatQuestion};
use outvote_testkit::cluster::{Cluster, ClusterFiles};
use outvote_types::WallTime;
use std::path::Path;
use std::time::UNIX_EPOCH;

const BLOBS: BlobOperations = BlobOperations {
    reserve: |room, digest, size| ChatOperation::ReserveBlob { room: room.into(), digest, size }.encode(),
    access: |person, clients, id| {
        let now = u64::try_from(UNIX_EPOCH.elapsed().unwrap_or_default().as_micros()).unwrap_or(u64::MAX);
        ChatQuestion::Blob { id }.signed(person, clients, WallTime(now)).encode()
    },
};

/// Starts the replicas, and measures the upload's speed or, with a slow uplink, message latency.
pub(super) async fn measure(
    program: &Path,
    mut files: ClusterFiles,
    file_mib: usize,
    uplink_mbit: Option<u32>,
    output: Output,
) -> Result<(), Failure> {
    let launches = if uplink_mbit.is_some() { uploads::spread_replicas(&mut files) } else { Ok(Vec::new()) };
    let mut cluster =
        Cluster::start_with(program, "chat", files, launches.map_err(failure_of)?).map_err(failure_of)?;
    if let Some(mbit) = uplink_mbit {
        let report = uploads::latency(&mut cluster, PHRASES, BLOBS, file_mib, mbit, &note).await;
        output.print(&report.map_err(failure_of)?, LatencyReport::to_text)?;
    } else {
        let report = uploads::speed(&cluster, PHRASES, BLOBS, file_mib, &note).await;
        output.print(&report.map_err(failure_of)?, SpeedReport::to_text)?;
    }
    cluster.stop().await;
    Ok(())
}
