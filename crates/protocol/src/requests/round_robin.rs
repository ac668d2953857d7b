//! Round-robin scheduling of requests: first across sources, then across each source's sessions
//! (P3, P6, P7, P15).

use crate::limits::PRIORITY_TURNS;
use crate::requests::pool::Source;
use alloc::collections::{BTreeMap, BTreeSet};
use outvote_types::PublicKey;

/// Identifies the queue in which a session waits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Lane {
    pub(crate) source: Source,
    pub(crate) has_priority: bool,
}

/// The sessions whose next request belongs to the same lane. They are served in rounds. A new
/// session waits for the next round, so that a stream of new sessions cannot starve the others.
#[derive(Debug, Default)]
struct LaneQueue {
    /// The sessions still to be served in this round.
    round: BTreeSet<PublicKey>,
    /// The sessions waiting for the next round.
    next: BTreeSet<PublicKey>,
}

impl LaneQueue {
    fn first(&self) -> Option<&PublicKey> {
        self.round.first().or_else(|| self.next.first())
    }

    fn join(&mut self, session: PublicKey) {
        self.next.insert(session);
    }

    fn leave(&mut self, session: &PublicKey) {
        if !self.round.remove(session) {
            self.next.remove(session);
        }
    }

    /// Moves a session that has just been served to the next round.
    fn serve(&mut self, session: PublicKey) {
        if self.round.is_empty() {
            core::mem::swap(&mut self.round, &mut self.next);
        }
        if self.round.remove(&session) {
            self.next.insert(session);
        }
    }
}

/// The sessions whose next request came from the same source.
#[derive(Debug, Default)]
struct SourceQueue {
    priority: LaneQueue,
    others: LaneQueue,
    /// The number of turns that `priority` has had since the last turn of `others`.
    streak: usize,
}

impl SourceQueue {
    const fn lane(&mut self, has_priority: bool) -> &mut LaneQueue {
        if has_priority { &mut self.priority } else { &mut self.others }
    }

    /// P15: returns the session to serve next, and whether it has priority.
    fn first(&self) -> Option<(bool, PublicKey)> {
        let priority = || self.priority.first().map(|session| (true, *session));
        let other = || self.others.first().map(|session| (false, *session));
        if self.streak < PRIORITY_TURNS { priority().or_else(other) } else { other().or_else(priority) }
    }
}

/// The schedule of all sessions that have an unproposed request.
#[derive(Debug, Default)]
pub(crate) struct RoundRobin {
    lines: BTreeMap<Source, SourceQueue>,
    /// The source that was served last.
    last: Option<Source>,
}

impl RoundRobin {
    /// Moves a session between queues when the lane of its next request changes. `None` means that
    /// it has no unproposed request.
    pub(crate) fn change(&mut self, session: &PublicKey, from: Option<Lane>, to: Option<Lane>) {
        if from == to {
            return;
        }
        if let Some(from) = from
            && let Some(line) = self.lines.get_mut(&from.source)
        {
            line.lane(from.has_priority).leave(session);
        }
        if let Some(to) = to {
            self.lines.entry(to.source).or_default().lane(to.has_priority).join(*session);
        }
    }

    /// Returns the lane and session to serve next.
    pub(crate) fn next(&self) -> Option<(Lane, PublicKey)> {
        let mut busy = self.lines.iter().filter_map(|(source, line)| {
            line.first().map(|(has_priority, session)| (Lane { source: *source, has_priority }, session))
        });
        let first = busy.next()?;
        // P7: requests from dropped blocks go first. P3: peers and own clients take turns.
        let is_next =
            |source: Source| source == Source::Returned || self.last.is_none_or(|last| source > last);
        let mut turns = core::iter::once(first).chain(busy);
        Some(turns.find(|(lane, _)| is_next(lane.source)).unwrap_or(first))
    }

    /// Records that this lane and session have been served.
    pub(crate) fn served(&mut self, lane: Lane, session: PublicKey) {
        self.last = Some(lane.source);
        let line = self.lines.entry(lane.source).or_default();
        line.streak = if lane.has_priority { line.streak.saturating_add(1) } else { 0 };
        line.lane(lane.has_priority).serve(session);
    }
}
