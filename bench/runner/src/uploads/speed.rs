//! Compares an upload on loopback with writing and syncing one copy of the file per replica.
//!
//! The manifest is made beforehand, and nothing is encrypted. The ratio may be higher on a faster
//! disk.

use super::{BlobOperations, random_file, reserve};
use crate::document::load_average;
use crate::error::BenchError;
use crate::measurements::{MeasurementFuture, Progress, median};
use crate::pages::{ChatOperations, people};
use outvote_testkit::cluster::{Cluster, HEALTHY_TIMEOUT, Usage};
use outvote_types::BlobId;
use serde::Serialize;
use std::fs::{self, File};
use std::io::{self, Write as _};
use std::path::Path;
use std::time::{Duration, Instant};

const ROUNDS: usize = 3;
const POLL_INTERVAL: Duration = Duration::from_millis(5);

/// The output of `outvote bench --upload --output json`. Times are listed by round.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct SpeedReport {
    /// The file's size.
    pub file_mib: usize,
    /// The time to write and sync one copy per replica.
    pub disk_seconds: Vec<f64>,
    /// The time until the client had its certificate.
    pub upload_seconds: Vec<f64>,
    /// The time until every replica had stored the blob.
    pub all_copies_seconds: Vec<f64>,
    /// Each replica's peak resident memory during the uploads, minus its memory before them.
    pub added_memory_mib: Vec<f64>,
    /// The load average at the start and the end.
    pub load_average: (f64, f64),
}

impl SpeedReport {
    /// Formats the report for a terminal.
    #[must_use]
    pub fn to_text(&self) -> String {
        let compared = |seconds: &[f64]| {
            let ratios: Vec<f64> =
                seconds.iter().zip(&self.disk_seconds).map(|(own, disk)| own / disk).collect();
            format!("{:.2} s, {:.1} times the disk (rounds: {ratios:.1?})", median(seconds), median(&ratios))
        };
        format!(
            "{} MiB to {} replicas on loopback, medians of {ROUNDS} rounds (load average {:.1} -> {:.1})\n\
             disk          {:.2} s to write and sync one copy per replica\n\
             upload        {}\n\
             all copies    {}\n\
             added memory  {:.0?} MiB at each replica's peak",
            self.file_mib,
            self.added_memory_mib.len(),
            self.load_average.0,
            self.load_average.1,
            median(&self.disk_seconds),
            compared(&self.upload_seconds),
            compared(&self.all_copies_seconds),
            self.added_memory_mib,
        )
    }
}

/// Measures uploads of `file_mib` MiB to replicas that run the chat.
///
/// # Errors
/// Fails if the disk cannot be written or an upload fails.
pub fn speed<'a>(
    cluster: &'a Cluster,
    chat: ChatOperations,
    blobs: BlobOperations,
    file_mib: usize,
    progress: Progress<'a>,
) -> MeasurementFuture<'a, SpeedReport> {
    Box::pin(async move {
        let people = people(cluster, chat).await?;
        let file = random_file(file_mib);
        let mut report = SpeedReport { file_mib, ..SpeedReport::default() };
        let load_before = load_average();
        let memory_before: Vec<f64> = cluster.pids().map(|pid| Usage::of([pid]).rss_mib).collect();
        for (round, person) in (1..=ROUNDS).zip(&people) {
            progress(&format!("round {round} of {ROUNDS}"));
            let folder = &cluster.files.folder;
            let written = write_copies(&folder.join(format!("copies-{round}")), &file, cluster.n());
            report
                .disk_seconds
                .push(written.map_err(|source| BenchError::File { path: folder.clone(), source })?);
            let (id, upload) = reserve(person, blobs, &file).await?;
            let started = Instant::now();
            upload.await?;
            report.upload_seconds.push(started.elapsed().as_secs_f64());
            wait_for_all_copies(cluster, id).await?;
            report.all_copies_seconds.push(started.elapsed().as_secs_f64());
        }
        let added = |(pid, before)| Usage::of([pid]).rss_peak_mib - before;
        report.added_memory_mib = cluster.pids().zip(memory_before).map(added).collect();
        Ok(SpeedReport { load_average: (load_before, load_average()), ..report })
    })
}

/// Returns the seconds taken. The files stay, because deleting them would slow the next upload.
fn write_copies(directory: &Path, bytes: &[u8], count: usize) -> io::Result<f64> {
    fs::create_dir(directory)?;
    let started = Instant::now();
    for copy in 0..count {
        let mut file = File::create(directory.join(copy.to_string()))?;
        file.write_all(bytes)?;
        rustix::fs::fsync(&file)?;
    }
    Ok(started.elapsed().as_secs_f64())
}

pub(super) async fn wait_for_all_copies(cluster: &Cluster, id: BlobId) -> Result<(), BenchError> {
    let deadline = Instant::now() + 10 * HEALTHY_TIMEOUT;
    let has_copy = |replica| cluster.files.home(replica).join(format!("data/blobs/{id}.blob")).exists();
    while !(0..cluster.n()).all(has_copy) {
        if Instant::now() > deadline {
            return Err(BenchError::Cluster("has a replica that does not copy the blob".into()));
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    Ok(())
}
