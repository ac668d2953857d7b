//! Has a running demo replace the replicas that lost their votes, and waits for the result.

use crate::cluster_report::gather;
use crate::failure::Failure;
use crate::home_dir::HomeDir;
use crate::output::note;
use outvote_chat::demo_replacement;
use outvote_node::demo_directory;
use outvote_operator::common::cluster_status::ClusterStatus;
use outvote_types::{PublicKey, ReplicaId};
use std::time::Duration;

/// How long a replacement may take. It usually takes a few seconds.
const TIMEOUT: Duration = Duration::from_secs(60);
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Returns the replicas that can never vote again with their present keys.
pub(super) fn voteless(report: &ClusterStatus) -> Vec<u16> {
    let is_caught = |id: u16| report.proven_lies().any(|(liar, _)| liar == id);
    let lost = report.replicas.iter().filter(|replica| replica.observer || is_caught(replica.id));
    lost.map(|replica| replica.id).collect()
}

/// Returns once a replica with new keys votes in the place of replica `id`.
pub(super) async fn replace(home_dir: &HomeDir, id: u16) -> Result<(), Failure> {
    let directory = demo_directory(home_dir.path());
    let Some(old) = home_dir.committee()?.committee.member(ReplicaId(id)).copied() else { return Ok(()) };
    note(&format!(
        "replica {id} can never vote again with its keys, so the demo replaces it. All messages are kept"
    ));
    demo_replacement::request(&directory, &old.consensus_key)
        .map_err(|error| Failure::failed(format!("cannot write to {}: {error}", directory.display())))?;
    let waiting = until_replaced(home_dir, id, old.consensus_key);
    tokio::time::timeout(TIMEOUT, waiting).await.unwrap_or_else(|_| {
        Err(Failure::failed(format!(
            "replica {id} has not been replaced yet. The demo keeps trying, and `outvote status` shows \
             what it waits for"
        )))
    })
}

async fn until_replaced(home_dir: &HomeDir, id: u16, old: PublicKey) -> Result<(), Failure> {
    let directory = demo_directory(home_dir.path());
    while demo_replacement::is_requested(&directory, &old) {
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    // Read the whole demo's directory, because one replica's may not have the new committee yet.
    let file = HomeDir::new(directory).committee()?;
    if file.committee.members.iter().any(|member| member.consensus_key == old) {
        return Err(Failure::failed(format!(
            "the demo could not replace replica {id}. Its terminal shows the reason"
        )));
    }
    loop {
        let report = gather(home_dir.connector(), file.clone()).await?;
        let has_entered = |id: u16| report.entered.contains(&id);
        let mut expected = report.replicas.iter().filter(|replica| replica.reachable || replica.id == id);
        if expected.all(|replica| replica.reachable && has_entered(replica.id)) {
            return Ok(());
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}
