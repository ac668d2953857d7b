//! Agreed time: checks a block's timestamp before voting for the block (W rules).
//!
//! The leader chooses the timestamp that the application sees. Replicas compare it with their own
//! clocks, because a lying leader could otherwise choose any time.

use crate::limits::{TOLERANCE_STEPS_MAX, TRUSTED_STEPS_MAX, TRUSTED_TIME_US};
use crate::output::Note;
use crate::replica::Replica;
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::{Certificate, Digest, Phase, Rank, Sequence, WallTime};

impl Replica {
    /// Returns the agreed time, which advances with the monotonic clock between blocks.
    pub(crate) fn agreed_now(&self) -> WallTime {
        self.chain.committed_time.plus(self.now.since(self.timers.committed_at))
    }

    /// Returns true if a header's `time` is acceptable, given its parent's time and the local time
    /// at which the header was first `received`.
    pub(crate) fn is_timely(&self, time: WallTime, parent: WallTime, received: WallTime) -> bool {
        // W1: a block's time must be later than its parent's.
        if time <= parent {
            return false;
        }
        if injected_bugs::is_on(Bug::TimestampUnchecked) {
            return true;
        }
        // W3: if the parent is ahead of the local clock, accept exactly one microsecond later. The
        // log then keeps growing even if all clocks are set back together.
        if parent > received && time == parent.next() {
            return true;
        }
        // W2: the time must be close to the local clock when the header first arrived.
        let ahead = self.config.tunables.time_ahead_us;
        let behind = self.time_behind_us().saturating_add(ahead);
        time <= received.plus(ahead) && time.0.saturating_add(behind) >= received.0
    }

    /// Reports, once per view, that a header's time disagrees with the local clock. Without this
    /// note, the operator could not tell why this replica does not vote.
    pub(crate) fn note_untimely(&mut self, time: WallTime, parent: WallTime, received: WallTime) {
        // A time at or before the parent's breaks N3 and does not indicate a clock problem.
        if time > parent && !self.current.is_untimely_reported {
            self.current.is_untimely_reported = true;
            self.note(Note::Untimely { leader: self.current.leader, time, received });
        }
    }

    /// W4: returns how far a header's time may be in the past. The tolerance grows by a tenth for
    /// each failed view since the last commit. It is at least the view timeout, because a proposal
    /// may be in transit for most of that time, or be retransmitted (T6).
    fn time_behind_us(&self) -> u64 {
        let behind = self.config.tunables.time_behind_us;
        let steps = self.timers.failed_views.min(TOLERANCE_STEPS_MAX);
        (0..steps).fold(behind, |us, _| us.saturating_add(us / 10)).max(self.view_timeout_us())
    }

    /// W7: in crash-tolerant mode, returns true if only the leader supports this block and the
    /// leader's clock seems far off. The leader checks its own blocks against the last agreed time.
    pub(super) fn distrusts_time(&mut self, certificate: &Certificate) -> bool {
        let is_alone = certificate.phase == Phase::Prepare && self.quorum.doubts_leaders_clock();
        if !is_alone || self.quorum.quorum() == 1 {
            return false;
        }
        let has_vote = self.slots.get(certificate.rank()).is_some_and(|slot| {
            let mut voters = slot.commits.iter().filter(|(_, (id, _))| *id == certificate.id);
            voters.any(|(replica, _)| *replica != self.config.me)
        });
        if has_vote || certificate.rank() <= self.lock.rank {
            return false;
        }
        let Some(entry) = self.chain.entries.get(&certificate.id) else { return false };
        let header = &entry.header.body;
        let received = entry.received_wall;
        let time = header.time;
        let is_own = header.leader == self.config.me;
        let before = Sequence(header.sequence.0.saturating_sub(1));
        let parent = self.chain.time_of(header.parent, before).unwrap_or_default();
        let is_parent_doubted = self
            .slots
            .get(Rank { view: certificate.view, sequence: before })
            .is_some_and(|slot| slot.doubted.is_some());
        let expected = if is_own { self.agreed_now() } else { received };
        let steps = self.timers.failed_views.min(TOLERANCE_STEPS_MAX);
        let max_us = |steps| (0..steps).fold(TRUSTED_TIME_US, |us: u64, _| us.saturating_mul(2));
        // W3: keep making progress even if all clocks are set back together.
        let counts_on = parent > expected && time == parent.next();
        // A time in the past does no lasting harm, so that tolerance may grow much further.
        let is_off = (time.since(expected) > max_us(steps.min(TRUSTED_STEPS_MAX)) && !counts_on)
            || expected.since(time) > max_us(steps);
        if is_off && !is_own {
            self.note_untimely(time, parent, received);
        }
        is_off || is_parent_doubted
    }

    /// W7: accepts a block with a doubtful timestamp, because another replica has voted for it.
    pub(super) fn trust_time(&mut self, rank: Rank, id: Digest) {
        let doubted = self.slots.at(rank).doubted.take_if(|certificate| certificate.id == id);
        if let Some(certificate) = doubted {
            self.on_certificate(*certificate, None);
        }
    }

    /// N3: returns the timestamp for the next header.
    pub(crate) fn next_time(&self, parent: WallTime) -> WallTime {
        if injected_bugs::is_on(Bug::ProposesOwnClock) { self.wall } else { parent.next().max(self.wall) }
    }
}
