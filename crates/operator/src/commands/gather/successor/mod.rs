//! Gathers the successor of a cluster that has lost its quorum (H35 to H38).
//!
//! The machines first *meet*: the founder listens without running a replica, and takes over any
//! later blocks that the others have. It then starts the successor alone, and the others join it
//! through the ordinary steps of `gather`.

mod departure;
mod founder;
mod history;
mod joiner;
mod meeting;
mod roll_call;
mod second_attempt;

pub(super) use joiner::join;
pub(in crate::commands) use roll_call::RollCall;

use super::replica_dir::ReplicaDir;
use crate::common::failure::Failure;
use crate::common::time_format::minute;
use outvote::client::ClientError;
use outvote::{Client, NodeDir, NodeHandle};
use outvote_crypto::KeyPair;
use outvote_node::{SeedError, succession};
use outvote_types::{Epoch, HandoverRecord};
use std::sync::Arc;

/// Completes the switch to a successor, if the directory is bound to one.
pub(super) fn finish_switch(home: &NodeDir) -> Result<(), Failure> {
    succession::finish(home).map_err(seed_failure)
}

fn seed_failure(error: SeedError) -> Failure {
    match error {
        SeedError::Home(error) => error.into(),
        other => Failure::failed(format!("cannot carry the state over to the successor: {other}")),
    }
}

/// Says how much of the old cluster's history a successor has.
fn describe_history(record: &HandoverRecord) -> String {
    format!(
        "The history is certain up to block {}, at {}. Anything that only the missing machines had is lost.",
        record.origin.sequence,
        minute(record.origin.time.0)
    )
}

/// H37: commits the founder's first block, whose checkpoint the other machines copy. The block
/// ends the session of a new key (E29), which leaves the application's state alone.
pub(super) async fn commit_first_block(dir: &ReplicaDir, handle: &NodeHandle) -> Result<(), Failure> {
    if handle.lineage().epoch() != Epoch(0) || succession::awaited_machines(&dir.home).is_none() {
        return Ok(());
    }
    let mut file = handle.committee().clone();
    let key = Arc::new(KeyPair::generate().map_err(Failure::failed)?);
    if !dir.is_embedded()? {
        file.addresses = vec![dir.local_address()?];
    }
    let client = Client::builder(file).connect().await?;
    while handle.last_executed().borrow().0 == 0 {
        match client.end_session(key.clone()).await {
            Ok(()) | Err(ClientError::Deadline) => {}
            Err(error) => return Err(error.into()),
        }
    }
    Ok(())
}
