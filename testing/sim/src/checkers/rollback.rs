//! Checks rollback detection. A replica that restarts from an old copy of its disk must receive and
//! accept evidence of its forgotten messages from the peers that relied on them. No other replica
//! may be silenced in this way.

use super::CheckResult;
use crate::digest_tables::place_of;
use crate::disk::Disk;
use outvote_types::{Certificate, Message, Phase, Rank, Reminder, ReplicaId, Sequence, View};
use std::collections::BTreeMap;

/// A rank as a plain tuple, because the ordering of `Rank` is itself under test.
type RankFields = (View, Sequence);

/// How long a peer may take to send a reminder. This allows for several rounds of STATUS, some of
/// which may be lost.
const TIMEOUT_US: u64 = 5_000_000;

/// How long a replica may take to act on a reminder. Its signatures may be verified on another
/// thread, behind earlier messages from the same peer.
const REMINDER_GRACE_US: u64 = 1_000;

/// The voting state in an old disk copy, and the events since it was restored.
struct OldCopy {
    /// When the process started on this disk, or `None` while it is down.
    since_us: Option<u64>,
    view: View,
    lease: Sequence,
    lock: RankFields,
    /// Whether the process has sent a PREPARE, a COMMIT and a VIEWCHANGE since the restore. A
    /// reminder of such a message proves nothing, because it could be the new one.
    has_spoken: [bool; 3],
    /// The first peer that showed it a forgotten message, and when.
    shown: Option<(ReplicaId, u64)>,
    /// Whether the process has announced that it has stopped voting.
    is_found_out: bool,
    /// The peers that owe a reminder: they relied on a forgotten COMMIT, and have not crashed
    /// since.
    owing: BTreeMap<ReplicaId, RankFields>,
}

impl OldCopy {
    /// Fails if the replica is still voting although it has had time to verify a reminder.
    fn check_reminder_heeded(&self, replica: ReplicaId, now_us: u64) -> CheckResult {
        match self.shown {
            Some((by, at_us)) if now_us > at_us + REMINDER_GRACE_US => {
                Err(("rollback", format!("{replica} was shown by {by} what it forgot, and votes on")))
            }
            _ => Ok(()),
        }
    }
}

#[derive(Default)]
pub(super) struct RollbackChecker {
    old: BTreeMap<ReplicaId, OldCopy>,
    /// For each replica, the highest COMMIT of each peer that it has seen in a certificate since it
    /// started.
    relied: Vec<Vec<RankFields>>,
}

impl RollbackChecker {
    pub(super) fn has(&self, replica: ReplicaId) -> bool {
        self.old.contains_key(&replica)
    }

    /// Records the votes on which an honest replica relies to commit.
    pub(super) fn on_certificate(&mut self, by: ReplicaId, certificate: &Certificate) {
        let place = (certificate.view, certificate.sequence);
        let relied = place_of(&mut self.relied, by);
        for (voter, _) in certificate.votes.iter().filter(|_| certificate.phase == Phase::Commit) {
            let held = place_of(relied, *voter);
            *held = place.max(*held);
        }
    }

    /// A crash erases the replica's unverified reminders, and its knowledge of its peers' COMMITs.
    pub(super) fn on_crash(&mut self, replica: ReplicaId) {
        if let Some(old) = self.old.get_mut(&replica) {
            old.shown = None;
            old.since_us = None;
            old.is_found_out = false;
        }
        place_of(&mut self.relied, replica).clear();
        for old in self.old.values_mut() {
            old.owing.remove(&replica);
        }
    }

    pub(super) fn on_old_copy(&mut self, replica: ReplicaId, disk: &Disk) {
        let Some(promise) = disk.promise() else { return };
        let lock = fields(promise.high_rank);
        let relied = self.relied.iter().zip(0u16..).filter_map(|(relied, by)| {
            let place = relied.get(replica.index()).filter(|place| **place > lock)?;
            Some((ReplicaId(by), *place))
        });
        let owing = relied.collect();
        let view = promise.view;
        let lease = promise.lease;
        let since_us = None;
        let has_spoken = [false; 3];
        let shown = None;
        let is_found_out = false;
        let old = OldCopy { since_us, view, lease, lock, has_spoken, shown, is_found_out, owing };
        self.old.insert(replica, old);
    }

    /// Records a restart. The disk now also holds the voting state written since the restore.
    pub(super) fn on_start(&mut self, replica: ReplicaId, disk: &Disk, now_us: u64) {
        if let Some(old) = self.old.get_mut(&replica)
            && let Some(promise) = disk.promise()
        {
            old.view = promise.view;
            old.lease = promise.lease;
            old.lock = fields(promise.high_rank);
            old.has_spoken = [false; 3];
            old.since_us = Some(now_us);
        }
    }

    pub(super) fn on_sent(&mut self, from: ReplicaId, message: &Message, now_us: u64) -> CheckResult {
        let Some(old) = self.old.get_mut(&from) else { return Ok(()) };
        let kind = match message {
            Message::Propose(propose) if propose.prepare.body.replica == from => 0,
            Message::Prepare(prepare) if prepare.vote.body.replica == from => 0,
            Message::Commit(vote) if vote.body.replica == from => 1,
            Message::ViewChange(change) if change.head.body.replica == from => 2,
            _ => return Ok(()),
        };
        if old.is_found_out {
            return Err((
                "rollback",
                format!("{from} was found out, and what it says binds it all the same"),
            ));
        }
        old.has_spoken[kind] = true;
        old.check_reminder_heeded(from, now_us)
    }

    /// A reminder has arrived.
    pub(super) fn on_reminder(
        &mut self,
        from: ReplicaId,
        to: ReplicaId,
        reminder: &Reminder,
        is_observer: bool,
        now_us: u64,
    ) {
        // A liar may forward reminders that were meant for others.
        if reminder.signer() != Some(to) {
            return;
        }
        let Some(old) = self.old.get_mut(&to) else { return };
        if let Some(commit) = &reminder.commit {
            let shown = (commit.body.view, commit.body.sequence);
            old.owing.retain(|by, owed| *by != from || *owed > shown);
        }
        let forgotten = [
            reminder.prepare.as_ref().is_some_and(|v| (v.body.view, v.body.sequence) > (old.view, old.lease)),
            reminder.commit.as_ref().is_some_and(|vote| (vote.body.view, vote.body.sequence) > old.lock),
            reminder
                .head
                .as_ref()
                .is_some_and(|head| head.body.view > old.view || fields(head.body.rank) > old.lock),
        ];
        let is_proven = forgotten.iter().zip(old.has_spoken).any(|(forgotten, spoken)| *forgotten && !spoken);
        if is_proven && !is_observer {
            old.shown.get_or_insert((from, now_us));
        }
    }

    /// The replica has stopped voting. One reminder was enough, so no further ones are owed.
    pub(super) fn on_rollback_detected(&mut self, replica: ReplicaId) {
        if let Some(old) = self.old.get_mut(&replica) {
            old.owing.clear();
            old.shown = None;
            old.is_found_out = true;
        }
    }

    /// Checks that all reminders arrived and took effect. Runs after all faults have been repaired.
    pub(super) fn on_end(&self, now_us: u64) -> CheckResult {
        self.old.iter().try_for_each(|(replica, old)| old.check_reminder_heeded(*replica, now_us))?;
        let is_due = |old: &OldCopy| old.since_us.is_some_and(|at| now_us.saturating_sub(at) >= TIMEOUT_US);
        for (replica, old) in self.old.iter().filter(|(_, old)| is_due(old)) {
            if let Some((by, place)) = old.owing.first_key_value() {
                return Err(("rollback", format!("{by} never showed {replica} its COMMIT at {place:?}")));
            }
        }
        Ok(())
    }
}

const fn fields(rank: Rank) -> RankFields {
    (rank.view, rank.sequence)
}
