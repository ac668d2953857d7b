//! Chooses the engine's rules version for a campaign's seeds, and plays replicas whose program
//! knows only the first version.

use crate::machine::Machine;
use crate::network::Kind;
use crate::plan::Plan;
use crate::world::World;
use outvote_replica::SharedFrame;
use outvote_types::batch_digest::{version_of, version_of_block};
use outvote_types::nested::is_nested;
use outvote_types::{Data, EngineRules, Message, ReplicaId};

/// The seeds below this one are the budget of the searches for injected bugs. They keep version 1,
/// so that the messages of the switch do not change which seed finds a bug.
const FIRST_SWITCHING_SEED: u64 = 400;

impl Plan {
    /// Lets half of a campaign's seeds switch to the latest version while their faults occur.
    pub(crate) const fn with_engine_rules_of_seed(mut self) -> Self {
        if self.seed >= FIRST_SWITCHING_SEED && self.seed % 4 < 2 {
            self.tunables.engine_rules_max = EngineRules::LATEST;
        }
        self
    }
}

impl World {
    /// Returns true if the first running honest replica has the engine certificate. The others may
    /// still lack it, so the scripted clients nest their requests earlier than a real client would.
    /// Like a real client, they do not believe a liar alone (M17).
    pub(crate) fn has_switched(&self) -> bool {
        let honest = (0..self.machines.len()).filter(|index| !self.plan.lies(ReplicaId(*index as u16)));
        let mut running = honest.filter_map(|index| self.status(index));
        running.next().is_some_and(|status| status.engine_rules >= EngineRules::V2)
    }
}

impl Machine {
    /// M12, M15: returns true if the frame contains anything that this replica cannot decode.
    pub(crate) fn is_too_old_for(&self, frame: &SharedFrame) -> bool {
        if !matches!(Kind::of(frame), Some(Kind::Propose | Kind::Data | Kind::Relay)) {
            return false;
        }
        let needed = match frame.message() {
            Some(Message::Propose(propose)) => Some(version_of(&propose.batches)),
            Some(Message::Data(Data::Batches(batches))) => Some(version_of(batches)),
            Some(Message::Data(Data::Block(block))) => Some(version_of_block(block)),
            Some(Message::Data(Data::Range { blocks, .. })) => blocks.iter().map(version_of_block).max(),
            Some(Message::Relay(requests)) => requests.iter().any(is_nested).then_some(EngineRules::V2),
            _ => None,
        };
        needed > Some(self.tunables.engine_rules_max)
    }
}
