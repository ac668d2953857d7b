//! The last phase of a game: all faults are repaired, and all requests must then complete.

use super::ScenarioCluster;
use crate::outcome::describe;
use crate::panics;
use outvote_replica::Replica;
use outvote_types::Sequence;

/// How a game ended.
#[derive(Clone, Debug, Default)]
pub struct FinalState {
    /// What is wrong, if anything: a checker's name, or `stall`, and in words.
    pub failure: Option<(String, String)>,
    /// Blocks committed.
    pub blocks: u64,
    /// Accusations by correct replicas.
    pub accusations: u64,
    /// Frames sent.
    pub frames: u64,
    /// How long it took to mend, in the game.
    pub recovery_us: u64,
    /// What happened, in words, if wanted.
    pub text: Option<String>,
}

/// Plays; a panic of a replica is a finding like any other.
pub(crate) fn failure_of(play: impl FnOnce()) -> Option<(String, String)> {
    panics::caught(play).err().map(|words| (String::from("panic"), words))
}

impl ScenarioCluster<'_> {
    /// Nothing was found so far.
    pub(crate) fn has_no_violation(&self) -> bool {
        self.world.checkers.found().is_empty()
    }

    /// Mends everything and lets `ask` hand in requests. They must be done within this time.
    pub(crate) fn end(mut self, patience_us: u64, ask: impl FnOnce(&mut Self)) -> FinalState {
        self.log("REPAIRED");
        let (mended_us, height) = (self.world.now_us, self.height());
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
        let (blocks, world) = (self.height().0, self.world);
        FinalState {
            failure,
            blocks,
            accusations: world.accused.iter().filter(|(by, ..)| !world.plan.lies(*by)).count() as u64,
            frames: world.frames,
            recovery_us: world.now_us - mended_us,
            text: world.trace.finish().1,
        }
    }

    /// Whether all correct replicas have nothing left to do and stand at one height, which has
    /// grown.
    fn is_done(&self, before: Sequence) -> bool {
        let mut standing = self.correct().map(Replica::status);
        let Some(first) = standing.next() else { return false };
        let is_ahead = first.committed > before && first.pending == 0;
        is_ahead
            && standing.all(|status| status.pending == 0 && status.committed == first.committed)
            // Nor does anything wait with the next leader that only others see to.
            && self.correct().all(|replica| replica.sizes().rules.relayed_of_one == 0)
    }
}
