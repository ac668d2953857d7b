//! Wall-clock time: when a header counts as timely (W rules).

use crate::limits::{TOLERANCE_STEPS_MAX, TRUSTED_STEPS_MAX, TRUSTED_TIME_US};
use crate::output::Note;
use crate::replica::Replica;
use outvote_types::planted::{self, Bug};
use outvote_types::{Certificate, Digest, Phase, Rank, Sequence, WallTime};

impl Replica {
    /// Whether a header with this time, after a parent with that time, was timely when it was first
    /// received.
    pub(crate) fn is_timely(&self, time: WallTime, parent: WallTime, received: WallTime) -> bool {
        // W1: later than the parent.
        if time <= parent {
            return false;
        }
        if planted::is_on(Bug::TimestampUnchecked) {
            return true;
        }
        // W3: one microsecond after a parent that lies ahead of the own clock, so that the log
        // outlives clocks that step back together.
        if parent > received && time == parent.next() {
            return true;
        }
        // W2: neither too old nor too new at first receipt.
        let ahead = self.config.tunables.time_ahead_us;
        let behind = self.time_behind_us().saturating_add(ahead);
        time <= received.plus(ahead) && time.0.saturating_add(behind) >= received.0
    }

    /// Says once in a view that a header's time does not fit the own clock: its vote is missing,
    /// and nothing else would tell people why.
    pub(crate) fn note_untimely(&mut self, time: WallTime, parent: WallTime, received: WallTime) {
        // A time that is not later than the parent's is no matter of clocks (N3).
        if time > parent && !self.current.is_untimely_said {
            self.current.is_untimely_said = true;
            self.note(Note::Untimely { leader: self.current.leader, time, received });
        }
    }

    /// W4: the tolerance into the past, a tenth wider with each view that failed since the last
    /// commit, and as long as the window at least: what a leader proposes may be on its way for
    /// most of that, or be sent again (T6).
    fn time_behind_us(&self) -> u64 {
        let behind = self.config.tunables.time_behind_us;
        let steps = self.timers.failed_views.min(TOLERANCE_STEPS_MAX);
        (0..steps).fold(behind, |us, _| us.saturating_add(us / 10)).max(self.window_us())
    }

    /// W7: whether the leader, by whose word alone this block is certified, seems to have a clock
    /// that is far off. What it has agreed on with others shows it that itself.
    pub(super) fn doubts_time(&mut self, certificate: &Certificate) -> bool {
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
        let (header, received) = (&entry.header.body, entry.received_wall);
        let (time, is_own) = (header.time, header.leader == self.config.me);
        let before = Sequence(header.sequence.0.saturating_sub(1));
        let parent = self.chain.time_of(header.parent, before).unwrap_or_default();
        let is_parent_doubted = self
            .slots
            .get(Rank { view: certificate.view, sequence: before })
            .is_some_and(|slot| slot.doubted.is_some());
        let expected = if is_own {
            self.chain.committed_time.plus(self.now.since(self.timers.committed_at))
        } else {
            received
        };
        let steps = self.timers.failed_views.min(TOLERANCE_STEPS_MAX);
        let most_us = |steps| (0..steps).fold(TRUSTED_TIME_US, |us: u64, _| us.saturating_mul(2));
        // W3: clocks that step back together stop nothing.
        let counts_on = parent > expected && time == parent.next();
        // What is late does no lasting harm, so in the end it is taken from anybody.
        let is_off = (time.since(expected) > most_us(steps.min(TRUSTED_STEPS_MAX)) && !counts_on)
            || expected.since(time) > most_us(steps);
        if is_off && !is_own {
            self.note_untimely(time, parent, received);
        }
        is_off || is_parent_doubted
    }

    /// W7: another member has voted for this block.
    pub(super) fn trust_time(&mut self, rank: Rank, id: Digest) {
        let doubted = self.slots.at(rank).doubted.take_if(|certificate| certificate.id == id);
        if let Some(certificate) = doubted {
            self.on_certificate(*certificate, None);
        }
    }

    /// N3: the time of the next header.
    pub(crate) fn next_time(&self, parent: WallTime) -> WallTime {
        if planted::is_on(Bug::ProposesOwnClock) { self.wall } else { parent.next().max(self.wall) }
    }
}
