//! A leader that is saturated by established sessions and a crowd of newcomers at once (P15).

use super::{id, with};
use outvote_adversary::Behaviour;
use outvote_sim::{Plan, World};
use std::ops::Range;

/// The indexes of the established clients.
pub const ESTABLISHED: Range<usize> = 1..5;
/// The indexes of the newcomers, each of which sends one request to the leader only.
pub const NEWCOMERS: Range<usize> = 5..605;
/// The index of a newcomer that has not sent anything yet.
pub const LATECOMER: usize = 0;
/// The number of requests that each established client keeps in flight.
const IN_FLIGHT: usize = 40;

pub struct Storm {
    pub world: World,
    /// The last nonce of each client that is or becomes established.
    nonces: [u64; ESTABLISHED.end],
}

impl Storm {
    /// Establishes the sessions, and then lets the newcomers arrive.
    pub fn begin(censors_latecomer: bool) -> Self {
        let mut plan = Plan::quiet(15, 4);
        plan.disk_us = 10_000;
        (plan.tunables.batch_count_max, plan.tunables.batch_growth, plan.tunables.in_flight_max) = (20, 1, 2);
        plan.liars.extend(censors_latecomer.then_some((id(0), Behaviour::Honest)));
        let mut storm = Self { world: with(plan), nonces: [0; ESTABLISHED.end] };
        for _ in ESTABLISHED.start..NEWCOMERS.end {
            storm.world.add_client(0);
        }
        if censors_latecomer {
            let victim = storm.world.clients[LATECOMER].key();
            storm.world.machines[0].adversary.censor(victim);
        }
        while storm.done(ESTABLISHED) < 200 * ESTABLISHED.len() as u64 {
            storm.run_for_ms(10);
        }
        for client in NEWCOMERS {
            storm.world.request(client, 1, b"new", &[0]);
        }
        storm
    }

    /// Runs while the established clients keep the leader busy.
    pub fn run_for_ms(&mut self, ms: u64) {
        for _ in 0..ms / 10 {
            for client in ESTABLISHED {
                while self.world.clients[client].waiting() < IN_FLIGHT {
                    self.nonces[client] += 1;
                    self.world.request(client, self.nonces[client], b"established", &[0]);
                }
            }
            self.world.run_for(10_000);
        }
    }

    /// Lets the latecomer send a request to every replica, so that the followers time it (V2).
    pub fn with_latecomer(mut self) -> Self {
        self.run_for_ms(100);
        self.world.request(LATECOMER, 1, b"late", &[0, 1, 2, 3]);
        self.run_for_ms(1_200);
        self
    }

    /// Returns the number of these clients' requests that have finished.
    pub fn done(&self, clients: Range<usize>) -> u64 {
        self.world.clients[clients].iter().map(|client| client.done).sum()
    }
}
