//! Measures how long a new honest client needs to connect and complete its first write.

use crate::error::BenchError;
use crate::load::{Payloads, workers};
use crate::options::Options;
use outvote_client::CommitteeFile;
use std::time::{Duration, Instant};
use tokio::task::JoinSet;

/// The time between the arrivals of two new clients.
const INTERVAL: Duration = Duration::from_millis(400);
/// A client that needs longer counts with this time.
const PATIENCE: Duration = Duration::from_secs(30);

/// New clients that arrive at a steady rate, each with its own key and connections.
pub(super) struct NewClients(JoinSet<Result<Duration, BenchError>>);

impl NewClients {
    /// Starts the clients that arrive from now on, until `duration` has passed.
    pub(super) fn start(committee: &CommitteeFile, duration: Duration) -> Self {
        let mut clients = JoinSet::new();
        for delay in (1..).map(|number: u32| INTERVAL * number).take_while(|delay| *delay < duration) {
            let committee = committee.clone();
            clients.spawn(async move {
                tokio::time::sleep(delay).await;
                tokio::time::timeout(PATIENCE, first_write(&committee)).await.unwrap_or(Ok(PATIENCE))
            });
        }
        Self(clients)
    }

    /// Waits for all clients, and returns their times in milliseconds.
    pub(super) async fn finish(self) -> Result<Vec<f64>, BenchError> {
        let times = self.0.join_all().await;
        times.into_iter().map(|time| Ok(time?.as_secs_f64() * 1e3)).collect()
    }
}

async fn first_write(committee: &CommitteeFile) -> Result<Duration, BenchError> {
    let options = Options { clients: 1, connections: 1, ..Options::default() };
    let payloads = Payloads::new(&options)?;
    let begun = Instant::now();
    for mut worker in workers(committee, &options, &payloads, false).await? {
        worker.submit_one().await?;
    }
    Ok(begun.elapsed())
}
