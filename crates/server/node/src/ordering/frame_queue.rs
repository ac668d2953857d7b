//! A fair queue of the peers' frames that the core has not processed yet. Each peer has its own
//! queue, and the queues are served round-robin (B3).

use outvote_types::{Instant, ReplicaId};
use outvote_util::bounds::FairQueue;
use std::collections::BTreeMap;
use std::vec::IntoIter;

/// How long a peer's queue is paused for each invalid signature, in microseconds. This is about a
/// hundred times the cost of detecting one. An honest peer only forwards verified messages, so it
/// is never paused.
const PAUSE_US: u64 = 10_000;
/// The maximum length of one pause, so that a peer that has been fixed is eventually served again.
const PAUSE_MAX_US: u64 = 60_000_000;
/// How long a peer's queue is paused while too many of its earlier frames await verification, in
/// microseconds.
const FULL_US: u64 = 1_000;

/// Frames that arrived together, with a permit that is held until the last of them is processed.
struct Bundle<H> {
    from: ReplicaId,
    frames: IntoIter<Vec<u8>>,
    _held: H,
}

/// The replica's feedback on a peer.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PeerFeedback {
    /// The number of invalid signatures that the peer has sent since startup.
    pub(crate) bad: u64,
    /// True if so many of the peer's messages await verification that further frames would not be
    /// processed.
    pub(crate) is_full: bool,
}

/// The frame queues of all peers. Their size is bounded by the permits `H`, which are released when
/// the frames have been processed.
pub(crate) struct FrameQueue<H> {
    waiting: FairQueue<ReplicaId, Bundle<H>>,
    /// The number of invalid signatures from each peer so far.
    bad: BTreeMap<ReplicaId, u64>,
    /// The paused peers, and when each pause ends.
    paused_until: BTreeMap<ReplicaId, Instant>,
}

impl<H> FrameQueue<H> {
    pub(crate) fn new() -> Self {
        Self { waiting: FairQueue::default(), bad: BTreeMap::new(), paused_until: BTreeMap::new() }
    }

    /// Appends frames to the queue of peer `from`.
    pub(crate) fn push(&mut self, from: ReplicaId, frames: Vec<Vec<u8>>, held: H) {
        self.waiting.push(from, Bundle { from, frames: frames.into_iter(), _held: held });
    }

    /// Returns true if any peer that is not paused has queued frames.
    pub(crate) fn has_turns(&self) -> bool {
        !self.waiting.is_empty()
    }

    /// Serves the next peer, and returns false if there is none. `on_frames` processes as many
    /// frames of one bundle as fit into a turn. It is first called with no frames, so that invalid
    /// signatures found since the peer's last turn pause the peer before more of its frames are
    /// processed.
    pub(crate) fn serve(
        &mut self,
        now: Instant,
        mut on_frames: impl FnMut(ReplicaId, &mut IntoIter<Vec<u8>>) -> PeerFeedback,
    ) -> bool {
        let Some((line, mut bundle)) = self.waiting.pop() else { return false };
        let mut rest = self.penalty_us(line, on_frames(bundle.from, &mut Vec::new().into_iter()).bad);
        if rest == 0 {
            let PeerFeedback { bad, is_full } = on_frames(bundle.from, &mut bundle.frames);
            rest = self.penalty_us(line, bad).max(if is_full { FULL_US } else { 0 });
        }
        if !bundle.frames.as_slice().is_empty() {
            self.waiting.put_back(line, bundle, |_| false);
        }
        if rest > 0 {
            self.waiting.hold(line);
            self.paused_until.insert(line, now.plus(rest));
        }
        true
    }

    /// Records a peer's total number of invalid signatures, and returns the pause for the new ones
    /// in microseconds.
    fn penalty_us(&mut self, line: ReplicaId, bad: u64) -> u64 {
        let before = std::mem::replace(self.bad.entry(line).or_default(), bad);
        bad.saturating_sub(before).saturating_mul(PAUSE_US).min(PAUSE_MAX_US)
    }

    /// Resumes the peers whose pause has ended.
    pub(crate) fn wake(&mut self, now: Instant) {
        let Self { waiting, paused_until, .. } = self;
        paused_until.retain(|line, until| {
            let is_paused = *until > now;
            if !is_paused {
                waiting.resume(*line);
            }
            is_paused
        });
    }

    /// Returns when to call [`Self::wake`], or `None` if no paused peer has queued frames.
    pub(crate) fn wake_at(&self) -> Option<Instant> {
        let waits = self.paused_until.iter().filter(|(line, _)| self.waiting.has(**line));
        waits.map(|(_, until)| *until).min()
    }

    /// Handles the end of a peer's connection. If the peer is paused for invalid signatures, drops
    /// its queued frames. It may reconnect after being fixed, and its new frames should not wait
    /// behind the old ones.
    pub(crate) fn forget(&mut self, from: ReplicaId) {
        if self.paused_until.contains_key(&from) && self.bad.get(&from).is_some_and(|bad| *bad > 0) {
            self.waiting.forget(from);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{FrameQueue, PeerFeedback};
    use outvote_types::{Instant, ReplicaId};
    use std::rc::Rc;

    const HONEST: ReplicaId = ReplicaId(1);
    const LIAR: ReplicaId = ReplicaId(3);

    /// One turn at this time, with room for so many frames; so many bad signatures of its member
    /// were found before it. Whose it was, and how many frames were heard.
    fn turn<H>(lines: &mut FrameQueue<H>, now: Instant, room: usize, bad: u64) -> Option<(ReplicaId, usize)> {
        let mut heard = None;
        lines.serve(now, |from, frames| {
            heard = Some((from, frames.by_ref().take(room).count()));
            PeerFeedback { bad, is_full: false }
        });
        heard
    }

    // B3
    // Faults: F-R25
    #[test]
    fn a_flooding_member_does_not_delay_other_members_frames() {
        let mut lines = FrameQueue::new();
        let now = Instant(0);
        let budget = Rc::new(());
        for _ in 0..100 {
            lines.push(LIAR, vec![vec![7]; 300], Rc::clone(&budget));
        }
        lines.push(HONEST, vec![b"vote".to_vec()], Rc::clone(&budget));
        let heard: Vec<_> = (0..3).filter_map(|_| turn(&mut lines, now, 3, 0)).collect();
        assert_eq!(heard, [(LIAR, 3), (HONEST, 1), (LIAR, 3)]);
        let mut left = 100 * 300 - 6;
        while let Some((from, count)) = turn(&mut lines, now, 1_000, 0) {
            assert_eq!(from, LIAR);
            left -= count;
        }
        assert_eq!((left, lines.has_turns()), (0, false), "all of it was heard");
        assert_eq!(Rc::strong_count(&budget), 1, "and its room given back");
    }

    // B3
    // Faults: F-R08, F-R25
    #[test]
    fn only_a_member_that_sends_bad_signatures_is_paused() {
        let mut lines = FrameQueue::new();
        let now = Instant(0);
        for from in [LIAR, HONEST, LIAR, HONEST, LIAR, HONEST] {
            lines.push(from, vec![vec![7]], ());
        }
        assert_eq!(turn(&mut lines, now, 9, 0), Some((LIAR, 1)));
        assert_eq!(turn(&mut lines, now, 9, 0), Some((HONEST, 1)));
        assert_eq!(turn(&mut lines, now, 9, 3), Some((LIAR, 0)), "nothing more gets in once they are found");
        for _ in 0..2 {
            assert_eq!(turn(&mut lines, now, 9, 0), Some((HONEST, 1)));
        }
        assert_eq!(turn(&mut lines, now, 9, 0), None, "the liar's frames must still wait");
        let until = lines.wake_at().unwrap();
        assert!(until >= Instant(10_000), "{until}");
        lines.wake(Instant(until.0 - 1));
        assert!(!lines.has_turns());
        lines.wake(until);
        assert_eq!(turn(&mut lines, until, 9, 3), Some((LIAR, 1)));
        assert!(lines.has_turns(), "no new one, no rest");
        assert_eq!(turn(&mut lines, until, 9, 4), Some((LIAR, 0)));

        // It comes back, perhaps repaired: what it said before does not stand in its way. Who does
        // not rest loses nothing.
        for from in [LIAR, HONEST] {
            lines.push(from, vec![vec![7]], ());
            lines.forget(from);
        }
        assert_eq!(lines.wake_at(), None, "nothing waits for the end of the rest");
        assert_eq!(turn(&mut lines, until, 9, 0), Some((HONEST, 1)));
    }

    // B3
    // Faults: F-R08, F-R25
    #[test]
    fn a_bad_signature_found_inline_ends_the_turn_with_a_pause() {
        let mut lines = FrameQueue::new();
        let now = Instant(0);
        lines.push(LIAR, vec![vec![7]], ());
        lines.push(LIAR, vec![vec![7]], ());
        lines.serve(now, |_, frames| PeerFeedback { bad: frames.count() as u64, is_full: false });
        assert!(!lines.has_turns());
        assert_eq!(lines.wake_at(), Some(Instant(10_000)));
    }

    // B3: frames that wait behind signature checks are released all at once, so most frames must
    // wait outside.
    #[test]
    fn a_member_with_many_pending_checks_waits_briefly_and_loses_nothing() {
        let mut lines = FrameQueue::new();
        let now = Instant(0);
        lines.push(HONEST, vec![vec![7]], ());
        lines.serve(now, |_, _| PeerFeedback { bad: 0, is_full: true });
        assert!(!lines.has_turns());
        lines.forget(HONEST);
        let until = lines.wake_at().unwrap();
        lines.wake(until);
        assert_eq!(turn(&mut lines, until, 9, 0), Some((HONEST, 1)));
    }
}
