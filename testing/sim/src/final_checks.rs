//! Checks that run only when a process or a simulation ends, because they are too expensive to run
//! after every step.

use crate::world::World;
use outvote_ledger::Ledger;
use outvote_replica::VotingState;
use outvote_types::ReplicaId;
use std::collections::BTreeMap;

impl World {
    /// B3: checks that no honest replica has forwarded an invalid signature. A real node would
    /// ignore that peer for a while, but the simulator does not, so the bug would otherwise go
    /// unnoticed.
    pub(crate) fn check_signatures(&mut self, at: ReplicaId) {
        let Some(replica) = self.machines[at.index()].replica.as_ref().filter(|_| !self.plan.lies(at)) else {
            return;
        };
        let brought_some = |peer: &ReplicaId| !self.plan.lies(*peer) && replica.bad_signatures(*peer) > 0;
        if let Some(peer) = self.quorum.members().find(brought_some) {
            self.checkers.report("signatures", format!("{peer} has brought {at} bad signatures"));
        }
    }

    /// D12, D13: checks that a reopened log has its previous voting state or a later one, unless
    /// the damage exceeds the limit.
    pub(crate) fn check_promise(&mut self, at: ReplicaId, before: Option<VotingState>) {
        let now = self.machines[at.index()].disk.promise().copied();
        let counter = |promise: Option<VotingState>| promise.map(|promise| promise.counter);
        if counter(now) < counter(before) && !self.plan.lies(at) && !self.plan.beyond_bound {
            self.checkers.report("log", format!("{at} had promised {before:?}, and its log has {now:?}"));
        }
    }

    /// Checks that replicas that have executed equally many blocks have equal states. Checkpoints
    /// alone would miss the blocks after the last one.
    pub fn compare_states(&mut self) {
        let correct: Vec<usize> = self.correct().collect();
        let mut known = BTreeMap::new();
        for index in correct {
            let ledger = self.machines[index].ledger.as_mut();
            let Some((at, digest)) = ledger.and_then(Ledger::state_digest) else { continue };
            let (first, theirs) = *known.entry(at).or_insert((index, digest));
            if theirs != digest {
                let what = format!("replicas {first} and {index} have different states after {at}");
                self.checkers.report("state", what);
            }
        }
    }

    /// Runs the checks for the end of a simulation.
    pub(crate) fn check_end(&mut self) {
        for id in self.quorum.members() {
            self.check_signatures(id);
        }
        self.compare_states();
    }
}
