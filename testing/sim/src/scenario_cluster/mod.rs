//! A [`World`] that advances in rounds, so that millions of short scenarios can be run.
//!
//! Disk operations and execution take no simulated time here, and network delivery almost none. A
//! scenario chooses which replicas can reach each other, and then runs all resulting events. An
//! "instance" is a machine's index in the world: first one for each member in order, then a second
//! one for each twin.

mod ending;
mod fixtures;

pub use ending::FinalState;
pub(crate) use ending::failure_of;
pub use fixtures::Fixtures;

use crate::network::{Kind, RuleEffect};
use crate::plan::{Network, Plan};
use crate::random::Random;
use crate::world::World;
use outvote_adversary::Behaviour;
use outvote_replica::{Event, Replica, Voting};
use outvote_types::{ReplicaId, Sequence, View};
use std::collections::BTreeSet;

/// The maximum number of frames that one cause may trigger, times the number of instances squared.
const STORM_FRAMES: u64 = 400;
/// Network conditions under which later messages can overtake earlier ones.
const SHUFFLING: Network =
    Network { delay_min_us: 1, delay_max_us: 100, straggling: 200_000, reordering: true, ..Network::calm() };

/// The cluster of a running scenario.
pub struct ScenarioCluster<'k> {
    /// Keys and requests.
    pub fixtures: &'k Fixtures,
    /// The underlying simulation.
    pub world: World,
    /// Whether blocked messages are dropped or held.
    barred: RuleEffect,
}

impl<'k> ScenarioCluster<'k> {
    /// Creates a cluster with a second instance of each of `twins`. Fenced twins stop voting when
    /// they detect each other, which models an operator's mistake. Unfenced ones continue, like a
    /// liar.
    #[must_use]
    pub fn new(
        fixtures: &'k Fixtures,
        twins: &[ReplicaId],
        fenced: bool,
        liars: &BTreeSet<ReplicaId>,
    ) -> Self {
        let liars: BTreeSet<&ReplicaId> = liars.iter().chain(twins).collect();
        let liars = liars.into_iter().map(|liar| (*liar, Behaviour::Honest)).collect();
        let plan = Plan { liars, twins: twins.to_vec(), ..fixtures.plan.clone() };
        let world = World::prepared(plan, |machine| {
            if twins.contains(&machine.id) && !fenced {
                machine.voting = Voting::Twin;
            }
        });
        Self { fixtures, world, barred: RuleEffect::Drop }
    }

    /// Returns the number of instances.
    #[must_use]
    pub const fn instances(&self) -> usize {
        self.world.machines.len()
    }

    /// Reorders messages randomly, using this seed.
    pub fn shuffle(&mut self, seed: u64) {
        self.world.links.conditions = SHUFFLING;
        self.world.random = Random::new(seed);
    }

    /// Makes later partitions hold messages instead of dropping them, so that they can arrive late.
    pub const fn retain_dropped(&mut self) {
        self.barred = RuleEffect::Hold;
    }

    /// Delivers the held messages.
    pub fn deliver_dropped(&mut self) {
        let World { held, links, random, .. } = &mut self.world;
        if links.conditions.reordering {
            (1..held.len()).for_each(|at| held.swap(at, random.below(at as u64 + 1) as usize));
        }
        self.world.deliver_held();
    }

    /// Starts a round in which each instance can reach only those with the same number in `split`.
    pub fn partition(&mut self, split: &[u8]) {
        self.heal_links();
        for (from, set) in split.iter().enumerate() {
            (0..split.len()).filter(|to| split[*to] != *set).for_each(|to| self.drop_link(from, to));
        }
    }

    /// Blocks messages from one instance to another for this round.
    pub fn drop_link(&mut self, from: usize, to: usize) {
        self.world.rule(Some(from), Some(to), None, self.barred);
    }

    /// For this round, delivers messages of this kind only to the instances in the bit mask.
    pub fn restrict(&mut self, kind: Kind, recipients: u32) {
        for to in (0..self.instances()).filter(|to| recipients >> to & 1 == 0) {
            self.world.rule(None, Some(to), Some(kind), self.barred);
        }
    }

    /// Removes all restrictions.
    pub fn heal_links(&mut self) {
        self.world.links.rules.clear();
    }

    /// Delivers a client's request to an instance.
    pub fn ask(&mut self, instance: usize, client: usize, place: u64) {
        let Some(request) = self.fixtures.request(client, place) else { return };
        self.world.checkers.on_signed(request);
        self.world.feed(ReplicaId(instance as u16), Event::Requests(vec![request.clone()]));
    }

    /// Delivers a timeout certificate for the previous view to the instances in the bit mask.
    pub fn enter(&mut self, view: View, recipients: u32) {
        let Some(before) = view.0.checked_sub(1) else { return };
        let frame = self.fixtures.timeout(View(before));
        for instance in (0..self.instances()).filter(|instance| recipients >> instance & 1 == 1) {
            // The sender does not matter, as long as it is another replica.
            let from = ReplicaId(u16::from(self.world.machines[instance].id.0 == 0));
            self.world.feed(ReplicaId(instance as u16), Event::Frame { from, bytes: frame.clone() });
        }
    }

    /// Processes events until only timers are left.
    pub fn settle(&mut self) {
        let max = STORM_FRAMES * (self.instances() * self.instances()) as u64;
        let end = self.world.frames + max;
        while self.world.event_queue.has_work() && self.has_no_violation() {
            self.world.step();
            if self.world.frames > end {
                self.world.checkers.report("message-budget", format!("{max} frames, and no end"));
            }
        }
    }

    /// Advances time until the condition holds or `us` microseconds have passed. No message is in
    /// flight afterwards.
    pub fn run_until(&mut self, us: u64, condition: impl Fn(&Self) -> bool) {
        let end = self.world.now_us + us;
        self.settle();
        while self.has_no_violation() && !condition(self) {
            if self.world.event_queue.next_at().is_none_or(|at| at > end) {
                self.world.now_us = self.world.now_us.max(end);
                return;
            }
            self.world.step();
            self.settle();
        }
    }

    /// Ends a round: time passes, and every replica checks its invariants.
    pub fn pause(&mut self, us: u64) {
        self.run_until(us, |_| false);
        self.replicas().for_each(Replica::assert_invariants);
    }

    fn replicas(&self) -> impl Iterator<Item = &Replica> {
        self.world.machines.iter().filter_map(|machine| machine.replica.as_ref())
    }

    /// The replicas that do not lie.
    fn correct(&self) -> impl Iterator<Item = &Replica> {
        self.world.correct().filter_map(|instance| self.world.machines[instance].replica.as_ref())
    }

    /// The highest committed block of anybody correct.
    #[must_use]
    pub fn height(&self) -> Sequence {
        self.correct().map(|replica| replica.status().committed).max().unwrap_or_default()
    }

    /// Returns the highest view of any instance.
    #[must_use]
    pub fn top_view(&self) -> View {
        self.replicas().map(|replica| replica.status().view).max().unwrap_or_default()
    }

    /// Adds a line to the text trace, if one is kept.
    pub fn log(&mut self, what: &str) {
        self.world.trace.note_text(self.world.now_us, &"game", 0, what);
    }
}
