//! Builds this replica's status statement (R9).

use crate::process::{Clock, ReplicaStatus};
use crate::serving::ServingState;
use outvote_types::{Blob, BoundedVec, Challenge, ReplicaId, Sequence, StatusStatement, View, WallTime};
use std::collections::BTreeSet;

/// Returns a statement of this replica's current status.
pub(crate) fn status_statement(state: &ServingState, challenge: Challenge) -> StatusStatement {
    // Read the clock first, so that at the stated time the replica had executed no more than the
    // value read next.
    let replica = state.identity().me;
    let time = Clock::wall();
    let executed = *state.status.executed().borrow();
    let policy = &state.policy;
    let unknown = ReplicaStatus::default();
    state.status.read(|report| {
        let own = report.replicas.get(replica.index()).unwrap_or(&unknown);
        let heard = report.replicas.iter().filter(|entry| entry.reachable);
        let accused: BTreeSet<u16> = report.evidence.iter().map(|evidence| evidence.accused).collect();
        // R10 depends on this flag, so derive it from the policy, because the report may be
        // slightly stale. Read it before the lock: clients are already served while the log is
        // being recovered, and until then the lock is at block 0.
        let may_vote = policy.may_reply() || (policy.is_diverged() && own.may_vote == Some(true));
        StatusStatement {
            replica,
            challenge,
            time,
            executed,
            locked: policy.locked(),
            committed: Sequence(own.committed).max(executed),
            view: View(own.view),
            may_vote,
            sitting_out: own.sitting_out,
            repairing: own.repairing,
            disk_stuck: own.disk_stuck,
            clock_wrong: own.clock_wrong,
            clocks_agree: report.clocks_agree,
            clock_ahead_us: own.clock_ahead_us,
            dated: report.dated_us.map(WallTime),
            hears: BoundedVec::truncated(heard.map(|entry| ReplicaId(entry.id)).collect()),
            accuses: BoundedVec::truncated(accused.into_iter().map(ReplicaId).collect()),
            behaviour: Blob::new(own.behaviour.clone().into_bytes()).unwrap_or_default(),
        }
    })
}
