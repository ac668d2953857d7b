//! P17: explains in the log why a client's requests wait, because "busy" is not an outcome.

use outvote_types::Instant;

/// How long the replicas must answer "busy", without any request finishing, before the warning.
const PATIENCE_US: u64 = 3_000_000;

/// The explanation for a client that keeps getting "busy".
pub const BUSY_REASON: &str = "the replicas are running, but tell this key to wait. They are overloaded, their \
    disks are nearly full, or too many requests were rejected from this user or, if the key is new, from all \
    new keys together (try again later)";

/// Decides when to warn, which happens once for each wait.
#[derive(Debug, Default)]
pub(crate) struct BusyWarning {
    since: Option<Instant>,
    has_warned: bool,
}

impl BusyWarning {
    /// Records whether the client is being told to wait. Returns true if the warning is due.
    pub(crate) fn observe(&mut self, now: Instant, is_busy: bool) -> bool {
        if !is_busy {
            *self = Self::default();
            return false;
        }
        let is_due = !self.has_warned && now.since(*self.since.get_or_insert(now)) >= PATIENCE_US;
        self.has_warned |= is_due;
        is_due
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_long_wait_is_reported_once_and_a_short_one_never() {
        let mut warning = BusyWarning::default();
        let is_busy = |second| ![2, 10].contains(&second);
        let is_due = |second: &u64| warning.observe(Instant(second * 1_000_000), is_busy(*second));
        assert_eq!((0..20).filter(is_due).collect::<Vec<_>>(), [6, 14]);
    }
}
