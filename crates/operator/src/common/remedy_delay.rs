//! Withholds advice about the network while machines are still connecting to each other.

use outvote::replica::status::ChangeObstacle;
use std::cell::Cell;
use std::time::{Duration, Instant};

/// The obstacles through which a healthy new machine passes too.
const PASSING: &[ChangeObstacle] = &[
    ChangeObstacle::Unreachable,
    ChangeObstacle::CannotReachMembers,
    ChangeObstacle::FewMembersReachIt,
    ChangeObstacle::NeedsSnapshot,
];
const DELAY: Duration = Duration::from_secs(20);

/// Remembers since when a membership change has had such an obstacle.
#[derive(Default)]
pub(crate) struct RemedyDelay(Cell<Option<Instant>>);

impl RemedyDelay {
    /// Returns the remedy for this obstacle as a further sentence, or an empty text
    /// while the obstacle may still go away by itself.
    pub(crate) fn sentence(&self, obstacle: ChangeObstacle, remedy: &str, now: Instant) -> String {
        let since = PASSING.contains(&obstacle).then(|| self.0.get().unwrap_or(now));
        self.0.set(since);
        let is_early = since.is_some_and(|since| now < since + DELAY);
        if is_early || remedy.is_empty() { String::new() } else { format!(" {remedy}.") }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn network_advice_appears_only_for_an_obstacle_that_lasts() {
        let delay = RemedyDelay::default();
        let start = Instant::now();
        assert_eq!(delay.sentence(ChangeObstacle::Unreachable, "Fix it", start), "");
        assert_eq!(delay.sentence(ChangeObstacle::FewMembersReachIt, "Fix it", start + DELAY), " Fix it.");
        assert_eq!(delay.sentence(ChangeObstacle::DifferentState, "Fix it", start + DELAY), " Fix it.");
        assert_eq!(delay.sentence(ChangeObstacle::Unreachable, "Fix it", start + DELAY), "");
    }
}
