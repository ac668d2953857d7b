//! Checks that run only when a process or a simulation ends, because they are too expensive to run
//! after every step.

use crate::world::World;
use outvote_ledger::Ledger;
use outvote_replica::VotingState;
use outvote_types::ReplicaId;
use std::collections::BTreeMap;

impl World {
    /// B3: a node does not hear a member for a while that brought bad signatures. Here everybody is
    /// heard at once, so nobody would miss a correct one that passes on what it has not checked.
    pub(crate) fn check_signatures(&mut self, at: ReplicaId) {
        let Some(replica) = self.machines[at.index()].replica.as_ref().filter(|_| !self.plan.lies(at)) else {
            return;
        };
        let brought_some = |peer: &ReplicaId| !self.plan.lies(*peer) && replica.bad_signatures(*peer) > 0;
        if let Some(peer) = self.quorum.members().find(brought_some) {
            self.checkers.report("signatures", format!("{peer} has brought {at} bad signatures"));
        }
    }

    /// D12, D13: within the bound, a log that is read anew has the promise that it had, or a later
    /// one.
    pub(crate) fn check_promise(&mut self, at: ReplicaId, before: Option<VotingState>) {
        let now = self.machines[at.index()].disk.promise().copied();
        let counter = |promise: Option<VotingState>| promise.map(|promise| promise.counter);
        if counter(now) < counter(before) && !self.plan.lies(at) && !self.plan.beyond_bound {
            self.checkers.report("log", format!("{at} had promised {before:?}, and its log has {now:?}"));
        }
    }

    /// Whoever has executed as much as somebody else has the same state. Roots are compared at
    /// checkpoints, and blocks may follow the last one.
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

    /// The run is over, and with it all processes.
    pub(crate) fn check_end(&mut self) {
        for id in self.quorum.members() {
            self.check_signatures(id);
        }
        self.compare_states();
    }
}
