//! Round-robin scheduling of requests: first across sources, then across each source's sessions
//! (P3, P6, P7).

use crate::requests::pool::Source;
use alloc::collections::{BTreeMap, BTreeSet};
use outvote_types::PublicKey;

/// The sessions whose next request came from the same source. They are served in rounds. A new
/// session waits for the next round, so that a stream of new sessions cannot starve the others.
#[derive(Debug, Default)]
struct SourceQueue {
    /// The sessions still to be served in this round.
    round: BTreeSet<PublicKey>,
    /// The sessions waiting for the next round.
    next: BTreeSet<PublicKey>,
}

impl SourceQueue {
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

/// The schedule of all sessions that have an unproposed request.
#[derive(Debug, Default)]
pub(crate) struct RoundRobin {
    lines: BTreeMap<Source, SourceQueue>,
    /// The source that was served last.
    last: Option<Source>,
}

impl RoundRobin {
    /// Moves a session between queues if the source of its next request changes. `None` means that
    /// it has no unproposed request.
    pub(crate) fn change(&mut self, session: &PublicKey, from: Option<Source>, to: Option<Source>) {
        if from == to {
            return;
        }
        if let Some(from) = from
            && let Some(line) = self.lines.get_mut(&from)
        {
            line.leave(session);
        }
        if let Some(to) = to {
            self.lines.entry(to).or_default().join(*session);
        }
    }

    /// Returns the source and session to serve next.
    pub(crate) fn next(&self) -> Option<(Source, PublicKey)> {
        let mut busy =
            self.lines.iter().filter_map(|(source, line)| line.first().map(|session| (*source, *session)));
        let first = busy.next()?;
        // P7: requests from dropped blocks go first. P3: peers and own clients take turns.
        let is_next =
            |source: Source| source == Source::Returned || self.last.is_none_or(|last| source > last);
        let mut turns = core::iter::once(first).chain(busy);
        Some(turns.find(|(source, _)| is_next(*source)).unwrap_or(first))
    }

    /// Records that this source and session have been served.
    pub(crate) fn served(&mut self, source: Source, session: PublicKey) {
        self.last = Some(source);
        let line = self.lines.entry(source).or_default();
        line.serve(session);
    }
}
