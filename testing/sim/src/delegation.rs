//! Chooses the seeds of a campaign in which followers leave proposals to their verifiers (C21),
//! and counts how often they did.

use crate::plan::Plan;
use crate::world::World;
use outvote_replica::Counters;

/// The seeds below this one are the budget of the searches for injected bugs. Their replicas verify
/// every proposal, so that the waits do not change which seed finds a bug.
const FIRST_DELEGATING_SEED: u64 = 400;
/// The slacks to choose from. With the shortest, verifiers are often late.
const SLACKS_US: [u64; 3] = [1_000, 5_000, 25_000];

impl Plan {
    /// Lets three in five seeds delegate. Simulated blocks are small, so one signature is enough.
    pub(crate) fn with_delegation_of_seed(mut self) -> Self {
        let slack_us = SLACKS_US.get((self.seed % 5) as usize);
        if let Some(slack_us) = slack_us.filter(|_| self.seed >= FIRST_DELEGATING_SEED) {
            self.tunables.delegation_signatures_min = Some(1);
            self.tunables.delegation_slack_us = *slack_us;
        }
        self
    }
}

impl World {
    /// Returns the sum of a counter over the running replicas, each since its last start.
    pub fn total(&self, counter: impl Fn(&Counters) -> u64) -> u64 {
        let replicas = self.machines.iter().filter_map(|machine| machine.replica.as_ref());
        replicas.map(|replica| counter(replica.counters())).sum()
    }
}
