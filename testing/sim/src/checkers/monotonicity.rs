//! Checks that a replica's view, lock and committed sequence number never decrease. A restart may
//! go back no further than the voting state on disk, and the committed sequence number no further
//! than the installed state (C7). A replica that sent COMMIT for a block must report that lock to
//! the leaders of all later views (V14).

use super::CheckResult;
use crate::digest_tables::place_of;
use crate::disk::Disk;
use outvote_replica::{Status, Voting};
use outvote_types::{Message, Rank, ReplicaId, Sequence, View};
use std::collections::BTreeMap;

/// A replica's view, lock and committed sequence number.
type Progress = (View, (View, Sequence), Sequence);

#[derive(Default)]
pub(super) struct MonotonicityChecker {
    /// Each replica's progress after its last step, if it has taken one since it started.
    last: Vec<Option<Progress>>,
    /// The sequence number of a state that was just installed.
    placed: BTreeMap<ReplicaId, Sequence>,
    /// The highest rank of each replica's COMMITs.
    committed: Vec<(View, Sequence)>,
    /// The view and lock of each replica's latest VIEWCHANGE.
    claimed: Vec<(View, (View, Sequence))>,
}

impl MonotonicityChecker {
    /// C7: the committed sequence number may fall back to an installed state.
    pub(super) fn on_state(&mut self, replica: ReplicaId, at: Sequence) {
        self.placed.insert(replica, at);
    }

    /// A replica that sends COMMIT must be locked at least at that rank (D1), and stay so (D21).
    /// Otherwise a later view could start below a committed block.
    pub(super) fn on_message(&mut self, from: ReplicaId, message: &Message) -> CheckResult {
        match message {
            Message::Commit(vote) if vote.body.replica == from => {
                let place = (vote.body.view, vote.body.sequence);
                let highest = place_of(&mut self.committed, from);
                *highest = place.max(*highest);
            }
            Message::ViewChange(change) if change.head.body.replica == from => {
                let head = &change.head.body;
                let claimed = place_of(&mut self.claimed, from);
                *claimed = (head.view, fields(head.rank)).max(*claimed);
            }
            _ => return Ok(()),
        }
        let committed = *place_of(&mut self.committed, from);
        let (view, lock) = *place_of(&mut self.claimed, from);
        // COMMITs in the same view came after the VIEWCHANGE, so its lock need not cover them.
        if committed.0 < view && lock < committed {
            return Err((
                "lock",
                format!("{from} claims {lock:?} for {view} and committed to {committed:?}"),
            ));
        }
        Ok(())
    }

    pub(super) fn on_step(&mut self, replica: ReplicaId, status: &Status) -> CheckResult {
        // Compare plain tuples, because the ordering of `Rank` is itself under test.
        let now = (status.view, fields(status.high_rank), status.committed);
        let mut last = place_of(&mut self.last, replica).replace(now).unwrap_or(now);
        if let Some(placed) = self.placed.remove(&replica) {
            last.2 = last.2.min(placed);
        }
        let falls = now.0 < last.0 || now.1 < last.1 || now.2 < last.2;
        if falls {
            return Err(("monotone", format!("{replica} falls from {last:?} to {now:?}")));
        }
        if status.executed > status.committed {
            return Err(("monotone", format!("{replica} executed more than was committed: {status:?}")));
        }
        Ok(())
    }

    /// Checks a restarted replica. If its disk is an old copy, it may have forgotten its own
    /// COMMITs.
    pub(super) fn on_start(
        &mut self,
        replica: ReplicaId,
        status: &Status,
        disk: &Disk,
        is_old: bool,
    ) -> CheckResult {
        *place_of(&mut self.last, replica) = None;
        let Some(promise) = disk.promise() else { return Ok(()) };
        if status.observer {
            return Ok(());
        }
        let lock = match disk.voting() {
            // D13: the voting state after a gap in the log was never acted on, and its lock may be
            // lost. The one before the gap counts, unless it holds a higher lock: an earlier
            // recovery dropped that lock for the same reason, and the later record is its rewrite.
            Voting::AllowedAfterGap { before } if before.epoch == promise.epoch => {
                fields(before.high_rank).min(fields(promise.high_rank))
            }
            _ => fields(promise.high_rank),
        };
        // D1: no COMMIT leaves before a lock at least as high is durable.
        let committed = (!is_old).then_some(*place_of(&mut self.committed, replica));
        let is_lower = fields(status.high_rank) < committed.unwrap_or_default().max(lock);
        if status.view < promise.view || is_lower {
            let held = (status.view, status.high_rank);
            let voting = disk.voting();
            let required = format!("its promise {promise:?} ({voting:?}) or its COMMIT {committed:?}");
            return Err(("restart", format!("{replica} starts with {held:?} below {required}")));
        }
        Ok(())
    }
}

const fn fields(rank: Rank) -> (View, Sequence) {
    (rank.view, rank.sequence)
}
