//! Simulates a cluster whose membership changes.
//!
//! Connections only join members of the same epoch, and a vote is valid in only one epoch. Each
//! epoch is therefore a separate [`World`] with its own faults, liars and checkers, and all the
//! worlds share a clock. This module holds the data that outlives an epoch: replica directories
//! with their logs and states, proofs, clients, and the single chain that the checkers track.
//! Members decide when to switch epochs with the production [`entry`](outvote_replica::entry) code.
//!
//! In the random seeds, each machine also runs the production [`outvote_membership`] state machine,
//! which gossips, copies and decides when a change is ready. Scripted scenarios test the consensus
//! rules, which must also hold for changes that this state machine would never submit. They
//! therefore take three shortcuts: changes are handed directly to replicas, members fetch proofs
//! directly from each other, and state transfer copies a whole disk.

mod changes;
mod client_port;
mod entering;
mod former_members;
mod home;
mod node;
mod node_checks;
mod operators;
mod rejoining;
mod seeds;

pub use home::Home;
pub use seeds::{SeedSummary, run_seed, search};

use crate::checkers::Violation;
use crate::outcome::{TIMEOUT_US, describe, heal_and_check_liveness};
use crate::plan::Plan;
use crate::random::Random;
use crate::world::World;
use outvote_crypto::CommitteeChain;
use outvote_types::{SignedChange, Verified};

/// How often members check for epoch changes, in microseconds.
const TURN_US: u64 = 4_000;

/// A simulation of all epochs so far, with all past, present and proposed members.
pub struct Epochs {
    /// One world for each epoch whose proof any member has. The clients are in the last one.
    pub worlds: Vec<World>,
    /// The founding members in order, followed by new members in the order they were proposed.
    pub homes: Vec<Home>,
    /// True for a random seed. Each epoch then has its own random faults, and members crash while
    /// entering it.
    is_random: bool,
    /// Whether the membership state machine replaces the shortcuts of the scripted scenarios.
    runs_nodes: bool,
    /// The changes that operators have proposed to that state machine.
    intents: Vec<operators::Intent>,
    rejoining: rejoining::Rejoining,
    /// The lineage built from the first accepted proof of each epoch.
    lineage: CommitteeChain,
    /// The approved changes of each epoch, which are distributed among its members.
    complete: Vec<Vec<Verified<SignedChange>>>,
    /// The latest epoch in which an honest member knows of a stable checkpoint.
    stable: usize,
    random: Random,
    /// Draws the nodes' delays, crashes and lies. It is separate so that their number does not
    /// affect which changes a seed tries.
    timing: Random,
    turns: u64,
}

impl Epochs {
    /// Creates a cluster from a plan, with scripted clients. Later epochs have no faults, apart
    /// from the liars that remain.
    #[must_use]
    pub fn new(mut plan: Plan) -> Self {
        plan.clients += std::mem::take(&mut plan.sessions);
        let random = Random::new(plan.seed ^ 0x6570_6f63_6873_2121);
        let timing = Random::new(plan.seed ^ 0x7469_6d69_6e67_2121);
        let world = World::new(plan);
        let Ok(lineage) = CommitteeChain::new(world.committee.clone()) else {
            unreachable!("it is the first")
        };
        let homes = (0..world.plan.replicas).map(|place| Home::founder(&world, place, &lineage)).collect();
        Self {
            worlds: vec![world],
            homes,
            is_random: false,
            runs_nodes: false,
            intents: Vec::new(),
            rejoining: rejoining::Rejoining::default(),
            lineage,
            complete: vec![Vec::new()],
            stable: 0,
            random,
            timing,
            turns: 0,
        }
    }

    /// Like [`Self::new`], but every machine runs the membership state machine.
    #[must_use]
    pub fn with_quiet_nodes(plan: Plan) -> Self {
        let mut epochs = Self { runs_nodes: true, ..Self::new(plan) };
        (0..epochs.homes.len()).for_each(|home| epochs.install_committee_file(home));
        epochs
    }

    /// Like [`Self::with_quiet_nodes`], but later epochs have random faults.
    #[must_use]
    pub fn with_nodes(plan: Plan) -> Self {
        Self { is_random: true, ..Self::with_quiet_nodes(plan) }
    }

    /// The latest epoch.
    #[must_use]
    pub const fn epoch(&self) -> usize {
        self.worlds.len() - 1
    }

    /// Returns the latest epoch's world.
    pub fn present(&mut self) -> &mut World {
        let epoch = self.epoch();
        &mut self.worlds[epoch]
    }

    /// Returns the simulated time in microseconds.
    #[must_use]
    pub fn now_us(&self) -> u64 {
        self.worlds[self.epoch()].now_us
    }

    /// The committees and proofs so far.
    #[must_use]
    pub const fn lineage(&self) -> &CommitteeChain {
        &self.lineage
    }

    /// Runs `act` on an epoch's world, lending its checkers the history of all epochs.
    pub fn within<T>(&mut self, epoch: usize, act: impl FnOnce(&mut World) -> T) -> T {
        let Some((latest, earlier)) = self.worlds.split_last_mut() else { unreachable!("there is a first") };
        let Some(world) = earlier.get_mut(epoch) else { return act(latest) };
        world.checkers.swap_history(&mut latest.checkers);
        let result = act(world);
        world.checkers.swap_history(&mut latest.checkers);
        result
    }

    fn take_turn(&mut self) {
        self.turns += 1;
        for epoch in 0..self.worlds.len() {
            let is_random = self.is_random;
            self.within(epoch, |world| {
                let heals = is_random && (world.now_us..world.now_us + TURN_US).contains(&world.plan.heal_us);
                world.run_for(TURN_US);
                if heals {
                    world.heal();
                }
            });
        }
        self.show_changes();
        self.run_operators();
        (0..self.homes.len()).for_each(|home| self.advance_home(home));
    }

    /// Returns true while the latest epoch's faults are being injected.
    fn is_injecting(&self) -> bool {
        self.is_random && self.now_us() < self.worlds[self.epoch()].plan.heal_us
    }

    /// Counts a fault or another event for the seed's summary.
    fn count_event(&mut self, name: &'static str) {
        *self.present().faults.entry(name).or_default() += 1;
    }

    /// Runs until the condition holds, an invariant is violated or `us` microseconds have passed.
    /// Returns whether the condition holds.
    pub fn run_until(&mut self, us: u64, mut condition: impl FnMut(&Self) -> bool) -> bool {
        let end = self.now_us() + us;
        while !condition(self) && self.now_us() < end && self.violation().is_none() {
            self.take_turn();
        }
        condition(self)
    }

    /// Runs for `us` microseconds, or until an invariant is violated.
    pub fn run_for(&mut self, us: u64) {
        self.run_until(us, |_| false);
    }

    /// Returns the earliest violation in any epoch.
    #[must_use]
    pub fn violation(&self) -> Option<&Violation> {
        self.worlds.iter().filter_map(|world| world.checkers.found().first()).min_by_key(|it| it.at_us)
    }

    /// Returns true if this epoch has started and all its honest members are running in it.
    #[must_use]
    pub fn has_entered(&self, epoch: usize) -> bool {
        self.worlds.get(epoch).is_some_and(|world| world.correct().all(|index| world.status(index).is_some()))
    }

    /// Waits for this epoch to start, repairs all faults, and runs until all requests finish.
    /// Returns a description of any failure, starting with the check's name or "stall".
    pub fn settle(&mut self, epoch: usize) -> Option<String> {
        let stall = if self.run_until(TIMEOUT_US, |epochs| epochs.has_entered(epoch)) {
            heal_and_check_liveness(self.present())
        } else {
            Some(format!("epoch {epoch} is not entered; {}", self.describe()))
        };
        let violation = self.violation().map(|it| format!("{}: {} at {}", it.name, it.detail, it.at_us));
        violation.or_else(|| stall.map(|stall| format!("stall: {stall}")))
    }

    fn describe(&self) -> String {
        let worlds = self.worlds.iter().map(|it| describe(it, &format!("epoch {}", it.committee.epoch)));
        let homes = self.homes.iter().map(Home::describe).chain(self.describe_obstacles());
        worlds.chain(homes).collect::<Vec<_>>().join("\n")
    }
}
