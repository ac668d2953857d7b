//! Fuzzes the protocol through a Byzantine replica with a valid key. Four replicas run in the
//! simulator. One follows the protocol internally, but changes fields of its outgoing messages as
//! the fuzz input directs, and signs them correctly.
//!
//! The approach follows LOKI (Ma et al., "LOKI: State-aware fuzzing framework for the
//! implementation of blockchain consensus protocols"). Because the liar's replica keeps following
//! the rules, every mutation starts from a message that fits the current protocol state.

mod field;
mod resign;
mod script;

use crate::mutation::mutated;
use field::change_field;
use outvote_adversary::context::{read, send, send_each};
use outvote_adversary::{Behaviour, Liar, LiarContext};
use outvote_replica::{Action, Event, Recipients};
use outvote_sim::plan::Plan;
use outvote_sim::random::Random;
use outvote_sim::world::World;
use outvote_types::{Instant, Message, ReplicaId};
use resign::resign;
use script::Script;
use std::sync::Arc;

/// The number of replicas.
const REPLICAS: usize = 4;
/// The number of requests that the single client sends.
const REQUESTS: u64 = 12;
/// How long the liar acts before progress is checked, in simulated microseconds.
const LIES_US: u64 = 2_000_000;
/// All requests must complete within this time afterwards.
const TIMEOUT_US: u64 = 60_000_000;
/// The maximum number of received messages that the liar remembers.
const REMEMBERED_MAX: usize = 64;

/// A liar that takes its decisions from the fuzz input.
struct ScriptedLiar {
    script: Script,
    random: Random,
    received: Vec<Message>,
}

impl ScriptedLiar {
    fn remember(&mut self, frame: &[u8]) {
        if let Some(message) = read(frame) {
            if self.received.len() >= REMEMBERED_MAX {
                self.received.remove(0);
            }
            self.received.push(message);
        }
    }

    /// Builds a replacement for `message`.
    fn other(&mut self, context: &LiarContext, message: &Message) -> Message {
        let mut other = match self.script.next() % 8 {
            // Replay a message received earlier from any member.
            0 => self.received.get(self.script.below(self.received.len())).unwrap_or(message).clone(),
            // Mutate at the byte level, which can hit any field.
            1 => self.mutated(message),
            _ => message.clone(),
        };
        for _ in 0..=self.script.next() % 3 {
            change_field(&mut other, &mut self.script, &self.received);
        }
        resign(&mut other, context, self.script.next().is_multiple_of(8));
        other
    }

    fn mutated(&mut self, message: &Message) -> Message {
        let bytes = outvote_types::encode(message);
        let donor = self.received.last().map(outvote_types::encode).unwrap_or_default();
        // Retry, because most mutated byte strings do not decode and would get no further than the
        // decoder.
        let mut tries = (0..16).map(|_| mutated(&mut self.random, &bytes, &donor, bytes.len() + 64));
        tries.find_map(|bytes| read(&bytes)).unwrap_or_else(|| message.clone())
    }
}

impl Liar for ScriptedLiar {
    fn on_event(&mut self, _: &mut LiarContext, _: Instant, event: Event) -> Option<Event> {
        if let Some(bytes) = event.bytes() {
            self.remember(bytes);
        }
        Some(event)
    }

    fn act(&mut self, context: &mut LiarContext, now: Instant, action: Action, out: &mut Vec<Action>) {
        let Action::Send { to, frame, urgent } = &action else { return out.push(action) };
        let Some(message) = read(frame) else { return out.push(action) };
        match self.script.next() % 16 {
            // An exhausted script reads as zeros, so the liar is honest from then on.
            0..6 => out.push(action),
            6 => {}
            7 => {
                let later = u64::from(self.script.next()) * 10_000;
                context.keep(now.plus(later), action, out);
            }
            8 => {
                let frame = Arc::from(mutated(&mut self.random, frame, frame, frame.len() + 64));
                out.push(Action::Send { to: *to, urgent: *urgent, frame });
            }
            9 => {
                // Equivocate: some peers get the original, and the rest get the replacement.
                let other = self.other(context, &message);
                let mask = self.script.next();
                send_each(context.others(), out, |peer| {
                    Some(if mask >> (peer.0 % 8) & 1 == 1 { other.clone() } else { message.clone() })
                });
            }
            10 => {
                out.push(send(Recipients::Others, &self.other(context, &message)));
                out.push(action);
            }
            _ => out.push(send(*to, &self.other(context, &message))),
        }
    }
}

/// The first four bytes select the liar, the seed, the replica that crashes, and the time of the
/// crash. The rest is the liar's script.
pub(crate) fn run(input: &[u8]) {
    let [name, seed, victim, when, script @ ..] = input else { return };
    let liar = ReplicaId(u16::from(name % 4));
    let mut plan = Plan::quiet(u64::from(*seed), REPLICAS);
    plan.liars = vec![(liar, Behaviour::Honest)];
    // Use frequent checkpoints, so that the liar can lie about them.
    plan.parameters.checkpoint_interval = 4;
    let mut world = World::new(plan);
    let scripted_liar = ScriptedLiar {
        script: Script::new(script),
        random: Random::new(u64::from(*seed)),
        received: Vec::new(),
    };
    world.machines[liar.index()].adversary.lie(Box::new(scripted_liar));
    let client = world.add_client(REQUESTS);
    world.wake(client);
    let victim = ReplicaId(u16::from(victim % 8));
    if victim.index() < REPLICAS && victim != liar {
        world.run_for(u64::from(*when) * 4_000);
        world.crash(victim);
        world.run_for(LIES_US / 2);
        world.restart(victim);
    }
    world.run_for(LIES_US);
    let is_over = |world: &World| !world.checkers.found().is_empty() || world.all_clients_done();
    let is_done = world.run_until(TIMEOUT_US, is_over);
    let found = world.checkers.found();
    assert!(found.is_empty(), "one liar of four broke a rule: {found:?}");
    assert!(is_done, "one liar of four stopped the work");
}

pub(crate) fn seeds() -> Vec<Vec<u8>> {
    let mut seeds = Vec::new();
    for liar in 0..4u8 {
        seeds.push(vec![liar, liar, 7, 0]);
        let script = |step: u8| (0..120u8).map(move |at| at.wrapping_mul(step).wrapping_add(liar));
        seeds.push([liar, 10 + liar, 7, 0].into_iter().chain(script(37)).collect());
        seeds.push([liar, 20 + liar, (liar + 1) % 4, 60].into_iter().chain(script(91)).collect());
    }
    seeds
}
