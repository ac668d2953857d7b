//! Turns the replica's notable events into log messages for the operator.

use super::reachability::ReachabilityChange;
use outvote_replica::Note;
use outvote_types::ReplicaId;

/// D17: what an operator must do for a member whose key may not vote.
pub(crate) const NEW_KEYS_REMEDY: &str = "To vote again it needs new keys: stop it, and restore it. In your own \
    program, call `Peer::restore`, or `setup::Restore` if it runs a `Node`. See \"A replica has lost its \
    disk or its log\" in docs/recovery.md";

/// Logs that a member has become unreachable, or reachable again.
pub(crate) fn log_reachability(peer: ReplicaId, presence: ReachabilityChange) {
    match presence {
        ReachabilityChange::Unlinked => {
            tracing::warn!(%peer, "a replica is offline: it has stopped or cannot be reached; `Health` says whether writes go on");
        }
        ReachabilityChange::Silent => {
            tracing::warn!(%peer, "a replica is unresponsive: it is connected but sends nothing, so it may have stopped, be asleep or have lost its network");
        }
        ReachabilityChange::Back => tracing::info!(%peer, "the replica is back online"),
    }
}

/// Logs a `Note` from the consensus core.
pub(crate) fn log_note(note: &Note) {
    match note {
        Note::Ignored { from, why } => tracing::debug!(from = from.0, why, "message ignored"),
        Note::Suspected { view, reason } => {
            tracing::info!(view = view.0, reason = %reason, "voting to replace the leader");
        }
        Note::Untimely { leader, time, received } if time > received => {
            let ahead_ms = time.since(*received) / 1000;
            tracing::warn!(
                leader = leader.0,
                ahead_ms,
                "not voting for a block, because the leader's clock is ahead of this machine's: \
                 synchronise both clocks with NTP"
            );
        }
        Note::Untimely { leader, time, received } => {
            // This is normal while a replica starts or catches up, so it is no reason to advise
            // NTP. Clocks that really differ are measured and logged separately.
            let behind_ms = received.since(*time) / 1000;
            tracing::info!(leader = leader.0, behind_ms, "not voting for a block whose timestamp is too old");
        }
        Note::OtherFinalState { leader } => tracing::warn!(
            leader = leader.0,
            "not voting for the membership change, because the leader's state differs from this replica's. \
             If this repeats, withdraw your approval so that writes resume, and check the members' status"
        ),
        Note::Entered { view, leader } => {
            tracing::info!(view = view.0, leader = leader.0, "entered a new view")
        }
        Note::Opened { view } => {
            tracing::info!(view = view.0, "the new view is active: its leader can now propose blocks")
        }
        Note::VotesAgain { view } => tracing::info!(view = view.0, "this replica is voting again"),
        Note::Diverged { sequence } => {
            tracing::error!(
                sequence = sequence.0,
                "this replica's state was outvoted: it differs from the state that a quorum of replicas \
                 computed, so it stops answering and repairs its state. Check that it runs the same \
                 version as the others, and that the application is deterministic"
            );
        }
        Note::Repaired { sequence } => {
            tracing::info!(sequence = sequence.0, "the state is repaired")
        }
        Note::ProofMissing { rank, id } => {
            let view = rank.view.0;
            let sequence = rank.sequence.0;
            let block = id.to_hex();
            tracing::error!(
                view,
                sequence,
                block,
                "the log has lost the certificate (a quorum's signed votes) for the block that this \
                 replica is locked on; this replica cannot help to replace a leader until a peer sends \
                 that certificate or a newer one"
            );
        }
        Note::BlockMissing { sequence, id } => {
            let block = id.map_or_else(String::new, |id| id.to_hex());
            tracing::warn!(
                sequence = sequence.0,
                block,
                "no peer has sent this block yet, and execution is paused until it arrives. If this \
                 persists, start all replicas so that one of them can send it"
            );
        }
        Note::Observer { why } => {
            tracing::error!(
                why,
                "this replica is an observer: it follows the cluster, but never votes with this key. \
                 {NEW_KEYS_REMEDY}"
            )
        }
        // The audit record logs each forgery once.
        Note::Unverified { .. } | Note::Forged { .. } => {}
        #[allow(unreachable_patterns, reason = "new notes are for tests and traces")]
        _ => {}
    }
}
