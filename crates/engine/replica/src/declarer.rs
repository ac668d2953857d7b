//! Decides when a replica submits the declaration of its program's logic (E24).

use outvote_types::logic::Declaration;
use outvote_types::{Instant, Sequence};

/// The pause after a declaration. It doubles while blocks are committed and the need remains,
/// because a replica may wait for its peers' upgrades for weeks.
const PAUSE_MIN_US: u64 = 250_000;
const PAUSE_MAX_US: u64 = 60_000_000;
/// The longest pause while nothing is committed. The request then stays the same, so repeating it
/// adds no block.
const RESEND_US: u64 = 1_000_000;

/// The schedule of this replica's declarations.
#[derive(Debug, Default)]
pub(crate) struct Declarer {
    wanted: Option<Declaration>,
    last: Option<Submission>,
    pub(crate) wake_at: Option<Instant>,
}

#[derive(Clone, Copy, Debug)]
struct Submission {
    at: Instant,
    committed: Sequence,
    pause_us: u64,
}

impl Declarer {
    /// Sets the declaration that the ledger needs to see in a block.
    pub(crate) fn set_wanted(&mut self, wanted: Option<Declaration>, now: Instant) {
        if wanted == self.wanted {
            return;
        }
        // A replica that skips blocks again after each state transfer keeps its pause. On a busy
        // cluster, it would otherwise copy the state without end.
        if wanted.is_some_and(|declaration| !declaration.needs_state) {
            self.last = None;
        }
        self.wanted = wanted;
        self.wake_at = wanted.map(|_| now);
    }

    /// Returns the declaration if it must be submitted now, and sets the next wake-up time.
    pub(crate) fn poll(&mut self, now: Instant, committed: Sequence) -> Option<Declaration> {
        let wanted = self.wanted?;
        let mut pause_us = PAUSE_MIN_US;
        if let Some(last) = self.last {
            let has_progressed = committed != last.committed;
            let due = last.at.plus(if has_progressed { last.pause_us } else { last.pause_us.min(RESEND_US) });
            if due > now {
                self.wake_at = Some(due);
                return None;
            }
            pause_us = (last.pause_us << u32::from(has_progressed)).min(PAUSE_MAX_US);
        }
        self.last = Some(Submission { at: now, committed, pause_us });
        self.wake_at = Some(now.plus(pause_us.min(RESEND_US)));
        Some(wanted)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use outvote_types::logic::LogicName;

    // E24
    #[test]
    fn a_replica_that_keeps_skipping_blocks_declares_once_a_minute() {
        let declaration =
            Some(Declaration { name: LogicName::new("new"), needs_state: true, is_adoption: false });
        let mut declarer = Declarer::default();
        let mut times = Vec::new();
        for second in 0..3600 {
            let now = Instant(second * 1_000_000);
            // A state transfer ends the need for a moment.
            declarer.set_wanted(None, now);
            declarer.set_wanted(declaration, now);
            times.extend(declarer.poll(now, Sequence(second)).map(|_| second));
        }
        assert_eq!(times[..5], [0, 1, 2, 3, 5]);
        assert!(times[9..].windows(2).all(|pair| pair[1] - pair[0] == 60), "{times:?}");
    }
}
