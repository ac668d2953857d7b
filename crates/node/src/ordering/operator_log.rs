//! Turns the replica's notable events into log messages for the operator.

use super::reachability::Presence;
use outvote_replica::Note;
use outvote_types::ReplicaId;

/// Logs that a member has become unreachable, or reachable again.
pub(crate) fn tell_of_member(peer: ReplicaId, presence: Presence) {
    match presence {
        Presence::Unlinked => {
            tracing::warn!(%peer, "a member is away: it has stopped, or cannot be reached; see `outvote doctor`");
        }
        Presence::Silent => {
            tracing::warn!(%peer, "a member is away: its link stands, but nothing comes; its machine may hang");
        }
        Presence::Back => tracing::info!(%peer, "the member is back"),
    }
}

/// Logs a `Note` from the consensus core.
pub(crate) fn tell(note: &Note) {
    match note {
        Note::Ignored { from, why } => tracing::debug!(from = from.0, why, "message ignored"),
        Note::Suspected { view, reason } => {
            tracing::info!(view = view.0, reason = %reason, "the leader is suspected");
        }
        Note::Untimely { leader, time, received } if time > received => {
            let ahead_ms = time.since(*received) / 1000;
            tracing::warn!(
                leader = leader.0,
                ahead_ms,
                "no vote for a block of this leader, whose clock is ahead of this machine's: set both clocks (NTP)"
            );
        }
        Note::Untimely { leader, time, received } => {
            // This is normal while a replica starts or catches up, so it is no reason to advise
            // NTP. Clocks that really differ are measured and logged separately.
            let behind_ms = received.since(*time) / 1000;
            tracing::info!(leader = leader.0, behind_ms, "not voting for a block whose timestamp is too old");
        }
        Note::Entered { view, leader } => {
            tracing::info!(view = view.0, leader = leader.0, "entered a view")
        }
        Note::Opened { view } => tracing::info!(view = view.0, "the view works"),
        Note::VotesAgain { view } => tracing::info!(view = view.0, "votes again"),
        Note::Diverged { sequence } => {
            tracing::error!(
                sequence = sequence.0,
                "this replica's state was outvoted: it stops answering and repairs itself. Is its program the others' version, and the \
                 application deterministic?"
            );
        }
        Note::Repaired { sequence } => {
            tracing::info!(sequence = sequence.0, "the state is repaired")
        }
        Note::ProofMissing { rank, id } => {
            let (view, sequence, block) = (rank.view.0, rank.sequence.0, id.to_hex());
            tracing::error!(
                view,
                sequence,
                block,
                "the log has lost the certificate of this replica's lock; until one of the others sends it, or a higher \
                 one, this replica takes part in no change of leaders"
            );
        }
        Note::BlockMissing { sequence, id } => {
            let block = id.map_or_else(String::new, |id| id.to_hex());
            tracing::warn!(
                sequence = sequence.0,
                block,
                "nobody has sent this block so far, and nothing from there on is executed here before it comes. If that \
                 lasts, start every replica that there is: one that has it sends it"
            );
        }
        Note::Observer { why } => {
            tracing::error!(why, "this replica follows but never votes with this key")
        }
        #[allow(unreachable_patterns, reason = "new notes are for tests and traces")]
        _ => {}
    }
}
