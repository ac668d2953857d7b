//! The last phase of a scenario: all faults are repaired, and all requests must then complete.

use super::ScenarioCluster;
use crate::outcome::describe;
use crate::panics;
use outvote_replica::Replica;
use outvote_types::Sequence;

/// The final state of a scenario.
#[derive(Clone, Debug, Default)]
pub struct FinalState {
    /// The failure, if any: the check's name or `stall`, and a description.
    pub failure: Option<(String, String)>,
    /// Blocks committed.
    pub blocks: u64,
    /// Accusations by correct replicas.
    pub accusations: u64,
    /// Frames sent.
    pub frames: u64,
    /// The simulated time that recovery took.
    pub recovery_us: u64,
    /// The trace as text, if it was requested.
    pub text: Option<String>,
}

/// Runs the closure, and reports a panic as a failure.
pub(crate) fn failure_of(play: impl FnOnce()) -> Option<(String, String)> {
    panics::caught(play).err().map(|words| (String::from("panic"), words))
}

impl ScenarioCluster<'_> {
    /// Returns true if no checker has reported a violation.
    pub(crate) fn has_no_violation(&self) -> bool {
        self.world.checkers.found().is_empty()
    }

    /// Repairs all faults, lets `ask` submit requests, and requires them to finish within the
    /// timeout.
    pub(crate) fn end(mut self, patience_us: u64, ask: impl FnOnce(&mut Self)) -> FinalState {
        self.log("REPAIRED");
        let mended_us = self.world.now_us;
        let height = self.height();
        if self.has_no_violation() {
            self.heal_links();
            self.deliver_dropped();
            self.world.connect_all();
            ask(&mut self);
            self.run_until(patience_us, |cluster| cluster.is_done(height));
            self.pause(0);
            self.world.check_end();
        }
        let failure = match self.world.checkers.found().first() {
            Some(found) => Some((found.name.to_owned(), found.detail.clone())),
            None if self.is_done(height) => None,
            None => Some((String::from("stall"), describe(&self.world, "work is left"))),
        };
        let blocks = self.height().0;
        let world = self.world;
        FinalState {
            failure,
            blocks,
            accusations: world.accused.iter().filter(|(by, ..)| !world.plan.lies(*by)).count() as u64,
            frames: world.frames,
            recovery_us: world.now_us - mended_us,
            text: world.trace.finish().1,
        }
    }

    /// Returns true if all honest replicas are idle and at the same height, which is above
    /// `before`.
    fn is_done(&self, before: Sequence) -> bool {
        let mut standing = self.correct().map(Replica::status);
        let Some(first) = standing.next() else { return false };
        let is_ahead = first.committed > before && first.pending == 0;
        is_ahead
            && standing.all(|status| status.pending == 0 && status.committed == first.committed)
            // No relayed request may still be waiting at the next leader either.
            && self.correct().all(|replica| replica.sizes().rules.relayed_of_one == 0)
    }
}
