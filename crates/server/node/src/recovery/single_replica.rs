//! Recovery checks for a single-replica cluster, which has no peer from which to fetch lost data.
//! The replica starts only if its state and log together reach the last block that it may have
//! acknowledged. Otherwise it fails without modifying anything.

use crate::process::NodeError;
use crate::replica_dir::NodeDir;
use outvote_crypto::{KeyPair, sign_body};
use outvote_directory::{Reason, Remedy, ReplicaFile};
use outvote_ledger::Executor;
use outvote_replica::{Record, Recovered, Voting, VotingState};
use outvote_storage::{StorageError, log_path};
use outvote_types::{BoundedVec, Certificate, Committee, Epoch, Phase, Rank, ReplicaId, Sequence, Vote};
use std::collections::BTreeMap;

/// The ways out for an owner without a directory from `outvote backup`.
const WITHOUT_BACKUP: &str = "Without such a backup, put back your latest copy of the whole data/ directory, or \
    restore your last snapshot into a new directory (docs/recovery.md). If other replicas have joined since \
    this committee file was written, copy their data/committee.toml to config/committee.toml instead";

/// Checks that the log continues from `state` and contains every later block. If the state is empty
/// because its database is lost, `loss` describes that as the predicate of a sentence.
pub(super) fn find_loss(
    home: &NodeDir,
    epoch: Epoch,
    state: &Executor,
    recovered: &Recovered,
    loss: Option<String>,
) -> Option<(Reason, NodeError)> {
    // D17: a replica that has lost its voting state commits no more blocks, but it may still serve
    // the data that it has.
    let only_serves = loss.is_none() && matches!(recovered.voting, Voting::Observer { .. });
    let database = home.root().join(ReplicaFile::State);
    let restore = format!("{}. {WITHOUT_BACKUP}", Remedy::RestoreElsewhere);
    let (reason, file, what, cure) = match (gap_in(recovered).filter(|_| !only_serves), loss) {
        (Some(gap), Some(loss)) => {
            let cure = format!("The state cannot be rebuilt, because the log {gap}. {restore}");
            (Reason::OnlyCopyLost, database, loss, cure)
        }
        (Some(gap), None) => (
            Reason::OnlyCopyLost,
            log_path(&home.root().join(ReplicaFile::DataFolder), epoch.0),
            gap,
            restore,
        ),
        (None, loss) => {
            state.interrupted_transfer()?;
            let what = loss.unwrap_or_else(|| "lacks the snapshot from which the cluster started".into());
            let cure = format!(
                "The log has every block since the snapshot from which this cluster started. {}",
                Remedy::LoadSnapshot
            );
            (Reason::LacksSnapshot, database, what, cure)
        }
    };
    Some((reason, StorageError::OnlyCopy { file: file.display().to_string(), what, cure }.into()))
}

/// Signs the last block's COMMIT certificate again if the log has lost it.
pub(super) fn lost_proof(recovered: &Recovered, committee: &Committee, key: &KeyPair) -> Option<Certificate> {
    // D23: the persisted voting state shows that this block was certified and is durable, and a
    // single replica's COMMIT certificate needs no other vote. Signing is deterministic, so this
    // reproduces the lost signature exactly and makes no new statement.
    let VotingState { epoch, high_rank: Rank { view, sequence }, high_id: id, .. } =
        last_promise(recovered).filter(|last| !is_proven(recovered, last))?;
    if epoch != committee.epoch() || sequence == Sequence(0) {
        return None;
    }
    let vote = Vote { phase: Phase::Commit, view, sequence, id, replica: ReplicaId(0) };
    let signature = sign_body(key, &committee.domain(), vote).signature;
    let votes = BoundedVec::truncated(vec![(vote.replica, signature)]);
    Some(Certificate { phase: vote.phase, view, sequence, id, votes })
}

/// Returns the persisted voting state that names the last committed block.
fn last_promise(recovered: &Recovered) -> Option<VotingState> {
    let latest = recovered.records.iter().rev().find_map(|record| match record {
        Record::Promise(promise) => Some(*promise),
        _ => None,
    })?;
    match recovered.voting {
        // D13: a crash interrupted the write of the latest voting state's certificate. A replica
        // sends a vote only after such a write finishes, so the previous voting state is safe.
        Voting::AllowedAfterGap { before } if !is_proven(recovered, &latest) => Some(before),
        _ => Some(latest),
    }
}

/// Returns true if the log has the certificate for the block on which `promise` is locked.
fn is_proven(recovered: &Recovered, promise: &VotingState) -> bool {
    let named = (promise.high_rank, promise.high_id);
    recovered.records.iter().any(|record| match record {
        Record::Certificate(proof) => (proof.rank(), proof.id) == named,
        _ => false,
    })
}

/// Describes what the log lacks between the executed block and the last committed block, as the
/// predicate of a sentence about the log. Returns `None` if nothing is missing.
fn gap_in(recovered: &Recovered) -> Option<String> {
    let Some(last) = last_promise(recovered) else {
        return Some("has lost this replica's voting state".into());
    };
    let (executed, executed_id) = recovered.executed;
    let end = last.high_rank.sequence;
    if end < executed {
        return Some(format!(
            "ends at block {end}, but the state ends at block {executed}, so one of them is an older copy"
        ));
    }
    if last.high_rank == Rank::default() {
        return None;
    }
    let blocks = recovered.records.iter().filter_map(|record| match record {
        Record::Block(block) => Some((block.header.body.id(), &block.header.body)),
        _ => None,
    });
    let blocks: BTreeMap<_, _> = blocks.collect();
    let mut id = last.high_id;
    let mut lowest = end.next();
    while id != executed_id {
        let Some(header) = blocks.get(&id) else {
            let log = match lowest > end {
                true => format!("lacks block {end}, the last committed block"),
                false => format!("only goes back to block {lowest}"),
            };
            let is_any = executed > Sequence(0);
            return Some(if is_any { format!("{log}, and the state ends at block {executed}") } else { log });
        };
        id = header.parent;
        lowest = header.sequence;
    }
    None
}
