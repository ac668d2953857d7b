//! The arena: a [`World`] that advances in rounds, so that millions of short scenarios ("games")
//! can be run.
//!
//! Disk operations and execution take no simulated time here, and network delivery almost none. A
//! game chooses which replicas can reach each other, and then runs all resulting events. A "seat"
//! is a machine's index in the world: first one for each member in order, then one for the second
//! instance of each twin.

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

/// Frames that may follow from one cause before it is called a storm, times the number of seats
/// squared.
const STORM_FRAMES: u64 = 400;
/// Links on which a message may be overtaken by those of later steps.
const SHUFFLING: Network =
    Network { delay_min_us: 1, delay_max_us: 100, straggling: 200_000, reordering: true, ..Network::calm() };

/// One game under way.
pub struct ScenarioCluster<'k> {
    /// Keys and requests.
    pub kit: &'k Fixtures,
    /// Where it is played.
    pub world: World,
    /// What becomes of messages that may not pass.
    barred: RuleEffect,
}

impl<'k> ScenarioCluster<'k> {
    /// A game with a second instance of each of `twins`; fenced ones stop when they notice each
    /// other, as an operator's mistake would, others do not, as liars would. No vote has left yet.
    #[must_use]
    pub fn new(kit: &'k Fixtures, twins: &[ReplicaId], fenced: bool, liars: &BTreeSet<ReplicaId>) -> Self {
        let liars: BTreeSet<&ReplicaId> = liars.iter().chain(twins).collect();
        let liars = liars.into_iter().map(|liar| (*liar, Behaviour::Honest)).collect();
        let plan = Plan { liars, twins: twins.to_vec(), ..kit.plan.clone() };
        let world = World::prepared(plan, |machine| {
            if twins.contains(&machine.id) && !fenced {
                machine.voting = Voting::Twin;
            }
        });
        Self { kit, world, barred: RuleEffect::Drop }
    }

    /// How many seats there are.
    #[must_use]
    pub const fn instances(&self) -> usize {
        self.world.machines.len()
    }

    /// Lets messages overtake each other as this seed says.
    pub fn shuffle(&mut self, seed: u64) {
        (self.world.links.mood, self.world.random) = (SHUFFLING, Random::new(seed));
    }

    /// Keeps the messages that later divisions lose, so that they can come late.
    pub const fn retain_dropped(&mut self) {
        self.barred = RuleEffect::Hold;
    }

    /// What was lost comes after all.
    pub fn deliver_dropped(&mut self) {
        let World { held, links, random, .. } = &mut self.world;
        if links.mood.reordering {
            (1..held.len()).for_each(|at| held.swap(at, random.below(at as u64 + 1) as usize));
        }
        self.world.deliver_held();
    }

    /// Begins a round: each seat hears only those of its own set.
    pub fn partition(&mut self, split: &[u8]) {
        self.heal_links();
        for (from, set) in split.iter().enumerate() {
            (0..split.len()).filter(|to| split[*to] != *set).for_each(|to| self.drop_link(from, to));
        }
    }

    /// For this round one seat does not hear another.
    pub fn drop_link(&mut self, from: usize, to: usize) {
        self.world.rule(Some(from), Some(to), None, self.barred);
    }

    /// For this round only the seats of `ears`, one bit each, hear messages of this kind.
    pub fn restrict(&mut self, kind: Kind, ears: u32) {
        for to in (0..self.instances()).filter(|to| ears >> to & 1 == 0) {
            self.world.rule(None, Some(to), Some(kind), self.barred);
        }
    }

    /// Everybody hears everybody.
    pub fn heal_links(&mut self) {
        self.world.links.rules.clear();
    }

    /// A client's request reaches a seat.
    pub fn ask(&mut self, seat: usize, client: usize, place: u64) {
        let Some(request) = self.kit.request(client, place) else { return };
        self.world.checkers.on_signed(request);
        self.world.feed(ReplicaId(seat as u16), Event::Requests(vec![request.clone()]));
    }

    /// A quorum has given up the view before this one, and these seats hear of it.
    pub fn enter(&mut self, view: View, ears: u32) {
        let Some(before) = view.0.checked_sub(1) else { return };
        let frame = self.kit.timeout(View(before));
        for seat in (0..self.instances()).filter(|seat| ears >> seat & 1 == 1) {
            // Whoever passes it on first; what it says does not depend on that.
            let from = ReplicaId(u16::from(self.world.machines[seat].id.0 == 0));
            self.world.feed(ReplicaId(seat as u16), Event::Frame { from, bytes: frame.clone() });
        }
    }

    /// Lets happen what is under way, and what follows from it, until only timers are left.
    pub fn settle(&mut self) {
        let max = STORM_FRAMES * (self.instances() * self.instances()) as u64;
        let end = self.world.frames + max;
        while self.world.agenda.has_work() && self.has_no_violation() {
            self.world.step();
            if self.world.frames > end {
                self.world.checkers.report("message-budget", format!("{max} frames, and no end"));
            }
        }
    }

    /// Lets clocks run until it is so, for so long at most. Nothing is under way afterwards.
    pub fn run_until(&mut self, us: u64, is_so: impl Fn(&Self) -> bool) {
        let end = self.world.now_us + us;
        self.settle();
        while self.has_no_violation() && !is_so(self) {
            if self.world.agenda.next_at().is_none_or(|at| at > end) {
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
        self.world.correct().filter_map(|seat| self.world.machines[seat].replica.as_ref())
    }

    /// The highest committed block of anybody correct.
    #[must_use]
    pub fn height(&self) -> Sequence {
        self.correct().map(|replica| replica.status().committed).max().unwrap_or_default()
    }

    /// The highest view that any seat is in.
    #[must_use]
    pub fn top_view(&self) -> View {
        self.replicas().map(|replica| replica.status().view).max().unwrap_or_default()
    }

    /// Writes something into the text of the game, if one is kept.
    pub fn log(&mut self, what: &str) {
        self.world.trace.note_text(self.world.now_us, &"game", 0, what);
    }
}
