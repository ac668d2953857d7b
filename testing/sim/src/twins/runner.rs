//! Runs one Twins scenario.

use super::scenario::{Round, RoundLeader, Scenario};
use crate::network::Kind;
use crate::random::Random;
use crate::scenario_cluster::{FinalState, Fixtures, ScenarioCluster, failure_of};
use outvote_types::{ReplicaId, View};
use std::collections::BTreeSet;

/// The maximum number of rounds in a scenario.
pub const ROUNDS_MAX: usize = 64;
/// After the last round everything must be done within this time.
const TIMEOUT_US: u64 = 60_000_000;
/// The time within which a leader proposes its pending requests, even with slots in flight.
const LINGER_US: u64 = 40_000;
/// The simulated time that passes after each round.
const PAUSE_US: u64 = 1_000;

/// The result of a scenario.
#[derive(Clone, Debug, Default)]
pub struct ScenarioResult {
    /// How it ended.
    pub end: FinalState,
    /// The number of blocks that an honest replica committed before the faults were repaired.
    pub committed: u64,
    /// The number of the last view before the faults were repaired.
    pub views: u64,
}

/// Keys and requests for scenarios of this size.
///
/// # Errors
/// Fails with a description if the size is invalid.
pub fn fixtures(replicas: usize, instance_count: usize) -> Result<Fixtures, String> {
    Fixtures::new(replicas, instance_count + 1, ROUNDS_MAX as u64 + 1, 1_024)
}

/// Runs a scenario's rounds, then repairs all faults and requires all requests to finish.
#[must_use]
pub fn run_scenario(fixtures: &Fixtures, scenario: &Scenario, keep_text: bool) -> ScenarioResult {
    let mut result = ScenarioResult::default();
    let failure = failure_of(|| {
        let mut runner = ScenarioRunner::new(fixtures, scenario, keep_text);
        runner.simulate();
        runner.end(&mut result);
    });
    if failure.is_some() {
        result.end.failure = failure;
    }
    result
}

struct ScenarioRunner<'k> {
    cluster: ScenarioCluster<'k>,
    scenario: &'k Scenario,
    view: View,
    /// The number of requests submitted to each instance.
    asked: Vec<u64>,
    order: Option<Random>,
}

impl<'k> ScenarioRunner<'k> {
    fn new(fixtures: &'k Fixtures, scenario: &'k Scenario, keep_text: bool) -> Self {
        let mut cluster = ScenarioCluster::new(fixtures, &scenario.twins, scenario.fenced, &BTreeSet::new());
        if keep_text {
            cluster.world.trace.keep_text();
        }
        let mut order = scenario.order.map(Random::new);
        if let Some(order) = &mut order {
            cluster.shuffle(order.number());
            cluster.retain_dropped();
        }
        let asked = vec![0; scenario.instances()];
        Self { cluster, scenario, view: View(0), asked, order }
    }

    fn simulate(&mut self) {
        for (place, round) in self.scenario.rounds.iter().take(ROUNDS_MAX).enumerate() {
            self.round(place, round);
            if !self.cluster.has_no_violation() {
                return;
            }
        }
    }

    /// Returns a round's view, which is its leader's next one. The views in between are skipped, as
    /// if each had timed out with all other messages lost.
    fn next_view(&self, place: usize, lead: RoundLeader) -> View {
        let RoundLeader::By(leader) = lead else { return self.view };
        let first = if place == 0 { 0 } else { self.view.0 + 1 };
        let quorum = self.cluster.fixtures.quorum;
        (first..).map(View).find(|view| quorum.leader(*view) == leader).unwrap_or(self.view)
    }

    fn round(&mut self, place: usize, round: &Round) {
        let cluster = &mut self.cluster;
        cluster.log(&format!("ROUND {round}"));
        cluster.partition(&round.split);
        for (from, to) in &round.deaf {
            cluster.drop_link(usize::from(*from), usize::from(*to));
        }
        // Views end when the scenario says so, and only then.
        cluster.restrict(Kind::Suspect, 0);
        cluster.restrict(Kind::Timeout, 0);
        if round.no_commits {
            cluster.restrict(Kind::Commit, 0);
        }
        if let Some(recipients) = round.prepares_to {
            cluster.restrict(Kind::Prepare, recipients);
        }
        if self.order.as_mut().is_some_and(|order| order.chance(300_000)) {
            cluster.deliver_dropped();
        }
        let view = self.next_view(place, round.lead);
        let leader = self.cluster.fixtures.quorum.leader(view);
        self.ask_leaders(leader);
        if view > self.view {
            let everybody = u32::MAX;
            self.cluster.enter(view, everybody & !round.lagging);
        }
        self.view = view;
        self.cluster.settle();
        if round.lead == RoundLeader::Stays {
            // N2: a leader with slots in flight waits before proposing, so time must pass.
            self.cluster.run_until(LINGER_US, |_| false);
        }
        self.cluster.pause(PAUSE_US);
    }

    /// Each instance of the leader gets work of its own, so that two of them propose two different
    /// blocks.
    fn ask_leaders(&mut self, leader: ReplicaId) {
        for instance in 0..self.cluster.instances() {
            if self.cluster.world.machines[instance].id == leader {
                self.cluster.ask(instance, instance, self.asked[instance]);
                self.asked[instance] += 1;
            }
        }
    }

    /// Both instances keep running. Together they are one liar, which the cluster tolerates.
    fn end(self, result: &mut ScenarioResult) {
        result.committed = self.cluster.height().0;
        result.views = self.view.0;
        // R4: clients without a result eventually ask all replicas. One more client submits a new
        // request.
        result.end = self.cluster.end(TIMEOUT_US, |cluster| {
            for instance in 0..cluster.instances() {
                for (caller, count) in self.asked.iter().enumerate() {
                    (0..*count).for_each(|place| cluster.ask(instance, caller, place));
                }
                cluster.ask(instance, cluster.instances(), 0);
            }
        });
    }
}
