//! Finds the last block on which a committee's stopped replicas agree, and collects their
//! signatures for a snapshot.

use super::SnapshotError;
use super::consent::vote_of;
use outvote_ledger::CheckpointState;
use outvote_node::StoppedReplica;
use outvote_types::handover::origin_of;
use outvote_types::{
    Blob, BoundedVec, CheckpointCertificate, Digest, HandoverRecord, PublicKey, Quorum, ReplicaId, Sequence,
    Signature, SnapshotHead,
};
use std::sync::Arc;

/// A block's sequence number and ID.
type Block = (Sequence, Digest);

/// A replica that signs the snapshot, together with its state.
pub(super) type Signer = (StoppedReplica, Arc<CheckpointState>);

/// A quorum of replicas that stopped at the same block with the same state.
pub(super) struct Members {
    signers: Vec<Signer>,
    quorum: Quorum,
}

impl Members {
    /// Brings the stopped replicas to the last committed block where possible, and selects those
    /// that agree on its state. Fails if they are fewer than a quorum.
    pub(super) fn agreed(mut all: Vec<StoppedReplica>) -> Result<Self, SnapshotError> {
        all.sort_by_key(StoppedReplica::id);
        let quorum = check_replicas(&all)?;
        let (executed, last) = last_agreed(&all, quorum);
        // A replica that only voted for a block may no longer have it, so take the blocks from any
        // replica that does.
        let blocks = all.iter().find_map(|one| one.blocks(executed.1, last.1)).unwrap_or_default();
        for replica in &mut all {
            replica.learn(&blocks);
            replica.execute_up_to(last.1)?;
        }
        if last.0 == Sequence(0) {
            return Err(no_blocks_error(&all));
        }
        let may_have_later_block = later_block_possible(&all, last, quorum);
        let mut current: Vec<Signer> = Vec::new();
        let mut problems: Vec<String> = Vec::new();
        for mut replica in all {
            let id = replica.id();
            let lag = last.0.since(replica.executed().0);
            let state = if replica.executed() == last { replica.state()? } else { None };
            match state {
                Some(state) => current.push((replica, state)),
                None if lag == 1 => problems.push(format!("replica {id} lags by 1 block")),
                None if lag > 0 => problems.push(format!("replica {id} lags by {lag} blocks")),
                None => problems.push(format!("replica {id} has an incomplete state")),
            }
        }
        // Among the replicas that reached the last block, a quorum must have the same state root.
        let roots: Vec<Digest> = current.iter().map(|(_, state)| state.state_root()).collect();
        let holders = |root: &Digest| roots.iter().filter(|other| *other == root).count();
        let agreed = roots.iter().find(|root| holders(root) >= quorum.quorum()).copied();
        if may_have_later_block {
            problems.push(format!("a block after {} may have been committed", last.0));
        }
        let Some(agreed) = agreed.filter(|_| !may_have_later_block) else {
            let problems =
                if problems.is_empty() { "their states differ".into() } else { problems.join(", ") };
            return Err(out_of_sync_error(&problems));
        };
        let signers = current.into_iter().filter(|(_, state)| state.state_root() == agreed).collect();
        Ok(Self { signers, quorum })
    }

    /// Returns the signing replicas. Each of them has the complete state.
    pub(super) fn signers(&self) -> &[Signer] {
        &self.signers
    }

    /// Builds a snapshot's head from `source`'s data, and has the members sign it. They certify the
    /// state, and they authorise the holder of `successor_key` to name the successor cluster.
    pub(super) fn sign(
        &self,
        source: &Signer,
        successor_key: PublicKey,
    ) -> Result<SnapshotHead, SnapshotError> {
        let mut head = unsigned_head(source, successor_key)?;
        let record = &mut head.record;
        record.checkpoint.votes = self.votes(|member| member.sign(vote_of(record, member.id())))?;
        record.approvals = self.votes(|member| member.sign(record.approval_of(member.id())))?;
        Ok(head)
    }

    /// Collects signatures from at least a quorum. A replica that has lost its persisted voting
    /// state no longer signs.
    fn votes<const MAX: usize>(
        &self,
        sign: impl Fn(&StoppedReplica) -> Option<Signature>,
    ) -> Result<BoundedVec<(ReplicaId, Signature), MAX>, SnapshotError> {
        let signed = |(member, _): &Signer| Some((member.id(), sign(member)?));
        let votes: Vec<_> = self.signers.iter().filter_map(signed).collect();
        if votes.len() < self.quorum.quorum() {
            let message = match self.quorum.n() {
                1 => {
                    "the cluster's only replica has lost its voting state, and perhaps its latest blocks; continue from \
                     its remaining data or from the latest backup in a successor cluster (docs/recovery.md)"
                }
                _ => {
                    "too few of these replicas can sign, because some have lost their voting state; pass the \
                     directories of more replicas"
                }
            };
            return Err(SnapshotError::NotLevel(message.into()));
        }
        Ok(BoundedVec::truncated(votes))
    }
}

/// Builds the head of a snapshot of this replica's state, without any signatures.
pub(super) fn unsigned_head(
    (source, state): &Signer,
    successor_key: PublicKey,
) -> Result<SnapshotHead, SnapshotError> {
    let header = state.header().clone();
    let earlier = source.handovers_to_pass_on();
    let sequence = header.body.sequence;
    let id = header.body.id();
    let state_root = state.state_root();
    let record = HandoverRecord {
        committee: source.committee().clone(),
        checkpoint: CheckpointCertificate { sequence, id, state_root, votes: BoundedVec::default() },
        origin: origin_of(&earlier).after(&header.body),
        successor_key,
        approvals: BoundedVec::default(),
        salt: [0; 32],
    };
    let buckets = BoundedVec::truncated(state.buckets().to_vec());
    let name = source.application()?.unwrap_or_default();
    let application = Blob::new(name.into_bytes()).unwrap_or_default();
    Ok(SnapshotHead { application, record, header, buckets, earlier })
}

/// Checks that the replicas are distinct members of the same committee and form a quorum.
fn check_replicas(all: &[StoppedReplica]) -> Result<Quorum, SnapshotError> {
    let Some(first) = all.first() else {
        return Err(refused("no replica directory was given; pass at least one"));
    };
    if all.iter().any(|other| other.committee() != first.committee()) {
        return Err(refused(
            "these directories belong to different clusters; pass only the directories of one cluster",
        ));
    }
    if let Some(duplicates) = all.windows(2).find(|pair| pair[0].id() == pair[1].id()) {
        return Err(refused(format!(
            "two of these directories belong to replica {}; pass only the one that ran most recently",
            duplicates[0].id()
        )));
    }
    let quorum = first.committee().quorum().map_err(|error| refused(error.to_string()))?;
    let needed = quorum.quorum();
    if all.len() >= needed {
        return Ok(quorum);
    }
    Err(refused(format!(
        "only {} of the {} replica directories were given, but {needed} replicas must sign; pass the other directories too. If they are on other machines, ask their owners to sign the snapshot there",
        all.len(),
        quorum.n()
    )))
}

/// Returns the last executed block and the last final block.
///
/// A block counts as executed if a quorum's votes prove it, or if a weak quorum of replicas (so at
/// least one honest replica) has executed it. A block is also final if so many replicas are locked
/// on it that every quorum includes one of them, because every later leader would then continue
/// from it.
fn last_agreed(all: &[StoppedReplica], quorum: Quorum) -> (Block, Block) {
    let at = |block: Block| all.iter().filter(|one| one.executed() == block).count();
    let executed = all.iter().filter(|one| one.is_proven() || at(one.executed()) >= quorum.weak());
    let locked = |block: Block| {
        all.iter().filter(|one| one.votes() && one.is_lock_current() && one.certified() == block).count()
    };
    let certified = all.iter().map(StoppedReplica::certified);
    let certified = certified.filter(|block| locked(*block) > quorum.away());
    let executed = executed.map(StoppedReplica::executed).max().unwrap_or_default();
    (executed, certified.max().unwrap_or_default().max(executed))
}

/// Returns true if requests may have been committed after `last`, given that absent replicas, liars
/// and replicas that lost their voting state could also have voted for them.
fn later_block_possible(all: &[StoppedReplica], last: Block, quorum: Quorum) -> bool {
    let witnesses = || all.iter().filter(|one| one.votes());
    let holders = witnesses().filter(|one| one.certified().0 >= last.0 && !one.is_idle_since(last.1)).count();
    let absent = quorum.n() - witnesses().count();
    holders > 0 && holders + absent + quorum.f() >= quorum.quorum()
}

fn refused(message: impl Into<String>) -> SnapshotError {
    SnapshotError::Refused(message.into())
}

fn out_of_sync_error(details: &str) -> SnapshotError {
    SnapshotError::NotLevel(format!(
        "the replicas did not stop at the same block: {details}. Start the cluster, wait until their status shows all of them at the same \
         block, stop it, and save again"
    ))
}

/// Returns the error for a cluster that has not committed any block.
pub(super) fn no_blocks_error(all: &[StoppedReplica]) -> SnapshotError {
    refused(if all.iter().all(|one| one.handovers().is_empty()) {
        "this cluster has not committed any block yet, so there is no state to save"
    } else {
        "this cluster has not committed any block since it was created from a snapshot; use that snapshot instead"
    })
}
