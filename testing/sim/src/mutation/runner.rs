//! Runs the message mutation scenario that one seed generates.

use crate::network::Kind;
use crate::random::Random;
use crate::scenario_cluster::{FinalState, Fixtures, ScenarioCluster, failure_of};
use outvote_adversary::mutator::{MutationCounts, Mutator, MutatorSettings, Scope};
use outvote_adversary::{Adversary, Behaviour};
use outvote_types::{ReplicaId, View};
use std::collections::BTreeSet;

/// The number of clients, each with one request. The last one waits until all faults are repaired.
const CLIENTS: u64 = 48;
/// The checkpoint interval is short, so that even short scenarios have checkpoints.
const CHECKPOINT_INTERVAL: u64 = 4;
/// The interval for scenarios with an isolated replica. They need no checkpoints, so that the
/// replica catches up from blocks instead of a state.
const LONG_INTERVAL: u64 = 1_024;
/// The number of requests that an isolated replica misses, each in its own block.
const ISOLATED_REQUESTS: u64 = 12;
/// After the last round everything must be done within this time.
const TIMEOUT_US: u64 = 120_000_000;
/// The message kinds that a round may drop entirely.
const LOSABLE: [Kind; 5] = [Kind::Commit, Kind::Prepare, Kind::NewView, Kind::Propose, Kind::Certificate];

/// The scenario that a seed generates.
#[derive(Clone, Debug)]
pub struct MutationScenario {
    /// The seed.
    pub seed: u64,
    /// Replicas.
    pub replicas: usize,
    /// The replicas that mutate their messages.
    pub liars: BTreeSet<ReplicaId>,
    /// The liars' mutation settings.
    pub mutator_settings: MutatorSettings,
    rounds: u64,
    /// A replica that is isolated until it is far behind.
    isolated: Option<usize>,
    /// A bit mask of the fault kinds that this scenario enables.
    kinds: u64,
}

impl MutationScenario {
    /// Generates the scenario of a seed. Without `replicas`, the seed chooses 4 or 7.
    #[must_use]
    pub fn of(seed: u64, replicas: Option<usize>) -> Self {
        let mut random = Random::new(seed ^ 0x6d75_7461_7469_6f6e);
        let replicas = replicas.unwrap_or(if random.chance(600_000) { 4 } else { 7 });
        let count = 1 + random.below((replicas as u64 - 1) / 3);
        let mut liars = BTreeSet::new();
        while (liars.len() as u64) < count {
            liars.insert(ReplicaId(random.below(replicas as u64) as u16));
        }
        let scope = if random.chance(600_000) { Scope::Small } else { Scope::Any };
        let mutator_settings = MutatorSettings {
            scope,
            percent: *random.pick(&[3, 10, 30, 60]),
            to_some: random.chance(500_000),
        };
        let rounds = random.between(2, 8);
        let kinds = random.number();
        let isolated = random.chance(300_000).then(|| random.below(replicas as u64) as usize);
        Self { seed, replicas, liars, mutator_settings, rounds, isolated, kinds }
    }

    /// Returns true if the scenario uses the short checkpoint interval.
    #[must_use]
    pub const fn has_checkpoints(&self) -> bool {
        self.isolated.is_none()
    }

    /// Returns the command that replays the scenario.
    #[must_use]
    pub fn command(&self) -> String {
        format!("outvote mutate --seed {} --replicas {}", self.seed, self.replicas)
    }

    fn knows(&self, random: &mut Random, kind: u32, chance: u64) -> bool {
        self.kinds >> kind & 1 == 1 && random.chance(chance)
    }
}

/// The result of a scenario.
#[derive(Clone, Debug, Default)]
pub struct ScenarioResult {
    /// How it ended.
    pub end: FinalState,
    /// Blocks committed.
    pub blocks: u64,
}

/// Creates the keys and requests for scenarios of this size.
///
/// # Errors
/// Fails with a description if the size is invalid.
pub fn fixtures(replicas: usize, has_checkpoints: bool) -> Result<Fixtures, String> {
    if has_checkpoints {
        return Fixtures::new(replicas, CLIENTS as usize, 1, CHECKPOINT_INTERVAL);
    }
    let mut fixtures = Fixtures::new(replicas, CLIENTS as usize, 1, LONG_INTERVAL)?;
    // N2: the missed requests arrive at the same instant, so a leader that waited to fill its batch
    // would put them all into one block.
    fixtures.plan.tunables.batch_growth = 1;
    Ok(fixtures)
}

/// Runs a scenario, and counts the liars' mutations in `mutation_counts`.
#[must_use]
pub fn run_scenario(
    fixtures: &Fixtures,
    scenario: &MutationScenario,
    mutation_counts: &MutationCounts,
    keep_text: bool,
) -> ScenarioResult {
    let mut result = ScenarioResult::default();
    let failure = failure_of(|| {
        let mut cluster = new_cluster(fixtures, scenario, mutation_counts);
        if keep_text {
            cluster.world.trace.keep_text();
        }
        let mut runner = ScenarioRunner { cluster, scenario, view: View(0), asked: 0 };
        let mut random = Random::new(scenario.seed ^ 0x726f_756e_6473);
        if random.chance(500_000) {
            runner.cluster.shuffle(random.number());
        }
        if let Some(isolated) = scenario.isolated {
            runner.isolate(isolated);
        }
        // Keep dropped messages only from here on, or the isolated replica would catch up from
        // them.
        runner.cluster.retain_dropped();
        for _ in 0..scenario.rounds {
            runner.round(&mut random);
        }
        runner.end(&mut result);
    });
    if failure.is_some() {
        result.end.failure = failure;
    }
    result
}

fn new_cluster<'k>(
    fixtures: &'k Fixtures,
    scenario: &MutationScenario,
    mutation_counts: &MutationCounts,
) -> ScenarioCluster<'k> {
    let mut cluster = ScenarioCluster::new(fixtures, &[], false, &scenario.liars);
    for id in &scenario.liars {
        let seed = scenario.seed ^ u64::from(id.0) << 48;
        if let Ok(mut adversary) =
            Adversary::new(Behaviour::Honest, fixtures.scheme(*id), &fixtures.committee, *id, seed)
        {
            adversary.lie(Box::new(Mutator::new(scenario.mutator_settings, mutation_counts.clone())));
            cluster.world.machines[id.index()].adversary = adversary;
        }
    }
    cluster
}

struct ScenarioRunner<'k> {
    cluster: ScenarioCluster<'k>,
    scenario: &'k MutationScenario,
    view: View,
    /// The number of clients whose request has been submitted.
    asked: u64,
}

impl ScenarioRunner<'_> {
    /// Isolates a replica until it is too far behind to fetch blocks one by one.
    fn isolate(&mut self, isolated: usize) {
        let split: Vec<u8> =
            (0..self.cluster.instances()).map(|instance| u8::from(instance == isolated)).collect();
        self.cluster.partition(&split);
        for _ in 0..ISOLATED_REQUESTS {
            for instance in (0..split.len()).filter(|instance| *instance != isolated) {
                self.cluster.ask(instance, self.asked as usize, 0);
            }
            self.asked += 1;
            self.cluster.settle();
        }
        self.cluster.pause(0);
    }

    fn round(&mut self, random: &mut Random) {
        if !self.cluster.has_no_violation() {
            return;
        }
        self.partition(random);
        if self.scenario.knows(random, 5, 200_000) {
            self.cluster.deliver_dropped();
        }
        if self.scenario.knows(random, 6, 300_000) {
            self.cluster.world.connect_all();
        }
        let moves = random.chance(500_000);
        let requests = random.between(1, 4);
        for _ in 0..requests {
            self.ask(random);
            self.cluster.settle();
        }
        if moves {
            self.enter(random);
            self.cluster.settle();
        }
        if self.scenario.knows(random, 7, 500_000) {
            let us = *random.pick(&[20_000, 300_000, 1_200_000]);
            self.cluster.run_until(us, |_| false);
        }
        self.cluster.pause(500);
    }

    fn partition(&mut self, random: &mut Random) {
        let instance_count = self.cluster.instances();
        let is_whole = !self.scenario.knows(random, 0, 600_000);
        let split: Vec<u8> =
            (0..instance_count).map(|_| u8::from(!is_whole && random.chance(250_000))).collect();
        self.cluster.partition(&split);
        while self.scenario.knows(random, 1, 400_000) {
            self.cluster.drop_link(
                random.below(instance_count as u64) as usize,
                random.below(instance_count as u64) as usize,
            );
        }
        if self.scenario.knows(random, 2, 300_000) {
            self.cluster.restrict(*random.pick(&LOSABLE), 0);
        }
        if self.scenario.knows(random, 3, 300_000) {
            self.cluster.restrict(*random.pick(&LOSABLE), random.below(1 << instance_count) as u32);
        }
    }

    /// Submits a new client's request to one or more replicas.
    fn ask(&mut self, random: &mut Random) {
        if self.asked + 1 >= CLIENTS {
            return;
        }
        let recipients = random.number() | 1 << random.below(self.cluster.instances() as u64);
        for instance in (0..self.cluster.instances()).filter(|instance| recipients >> instance & 1 == 1) {
            self.cluster.ask(instance, self.asked as usize, 0);
        }
        self.asked += 1;
    }

    /// Ends the current view, and moves to the next view of a liar or of a random replica.
    fn enter(&mut self, random: &mut Random) {
        let quorum = self.cluster.fixtures.quorum;
        let top = self.view.max(self.cluster.top_view());
        let liars: Vec<ReplicaId> = self.scenario.liars.iter().copied().collect();
        let leader = if random.chance(400_000) {
            *random.pick(&liars)
        } else {
            ReplicaId(random.below(quorum.n() as u64) as u16)
        };
        let next = (top.0 + 1..).map(View).find(|view| quorum.leader(*view) == leader);
        self.view = next.unwrap_or(top);
        let all_hear = !self.scenario.knows(random, 4, 300_000);
        let recipients = if all_hear { u32::MAX } else { random.number() as u32 };
        self.cluster.enter(self.view, recipients);
    }

    fn end(self, result: &mut ScenarioResult) {
        // R4: clients without a result eventually ask all replicas. One more client submits a new
        // request.
        result.end = self.cluster.end(TIMEOUT_US, |cluster| {
            for instance in 0..cluster.instances() {
                (0..self.asked)
                    .chain([CLIENTS - 1])
                    .for_each(|client| cluster.ask(instance, client as usize, 0));
            }
        });
        result.blocks = result.end.blocks;
    }
}
