//! Checks that a block costs the network delays, messages and signatures that
//! `docs/performance.md` states. `operation_costs.rs` limits the work per operation.

use crate::common::*;
use outvote_crypto::{Check, Scheme};
use outvote_replica::Event;
use outvote_sim::{Network, Plan, World};
use outvote_types::{PublicKey, Signature};
use std::sync::{Arc, Mutex};

const HOP_US: u64 = 1_000;
const SIZES: [usize; 4] = [4, 7, 10, 16];

/// The signatures that all replicas made and verified.
#[derive(Default)]
struct Signatures {
    made: usize,
    checked: Vec<PublicKey>,
}

struct Counted(Arc<dyn Scheme>, Arc<Mutex<Signatures>>);

impl Scheme for Counted {
    fn sign(&self, bytes: &[u8; 65]) -> Signature {
        self.1.lock().unwrap().made += 1;
        self.0.sign(bytes)
    }
    fn public_key(&self) -> PublicKey {
        self.0.public_key()
    }
    fn verify(&self, checks: &[Check]) -> Vec<bool> {
        self.1.lock().unwrap().checked.extend(checks.iter().map(|check| check.key));
        self.0.verify(checks)
    }
    fn is_usable_key(&self, key: &PublicKey) -> bool {
        self.0.is_usable_key(key)
    }
}

/// The cost of one request, from its arrival at the leader until all replicas have executed it.
#[derive(Debug)]
struct Cost {
    took_us: u64,
    frames: usize,
    made: usize,
    members_checked: usize,
    clients_checked: usize,
}

fn cost_of_a_block(replicas: usize, disk_us: u64) -> Cost {
    let network = Network { delay_min_us: HOP_US, delay_max_us: HOP_US, ..Network::calm() };
    let plan = Plan { network, disk_us, execute_us: 0, ..Plan::quiet(1, replicas) };
    let signatures = Arc::new(Mutex::new(Signatures::default()));
    let mut world = World::prepared(plan, |machine| {
        machine.scheme = Arc::new(Counted(Arc::clone(&machine.scheme), Arc::clone(&signatures)));
    });
    let client = world.add_client(0);
    world.run_for(30 * HOP_US);
    *signatures.lock().unwrap() = Signatures::default();
    let begun_us = world.now_us;
    let frames = world.frames;
    let height = world.checkers.height();
    let request = world.clients[client].sign(1, b"operation");
    world.checkers.on_signed(&request);
    world.clients[client].track(request.clone(), begun_us);
    world.feed(id(0), Event::Requests(vec![world.machines[0].admit(request).unwrap()]));
    while (0..replicas).any(|index| status(&world, index).executed.0 == height) {
        assert!(world.step());
    }
    let took_us = world.now_us - begun_us;
    world.run_for(5 * HOP_US);
    assert!(world.clients[client].is_done(), "its answers leave with the execution");
    has_no_violation(&world);
    let Signatures { made, checked } = &*signatures.lock().unwrap();
    let clients_checked = checked.iter().filter(|key| **key == world.clients[client].key()).count();
    let frames = usize::try_from(world.frames - frames).unwrap();
    Cost { took_us, frames, made: *made, members_checked: checked.len() - clients_checked, clients_checked }
}

#[test]
fn a_block_commits_after_three_message_delays_and_one_sync() {
    for replicas in SIZES {
        assert_eq!(cost_of_a_block(replicas, 0).took_us, 3 * HOP_US);
    }
    assert_eq!(cost_of_a_block(4, 500).took_us, 3 * HOP_US + 500);
}

#[test]
fn a_block_takes_as_many_messages_and_signatures_as_the_formula_says() {
    for n in SIZES {
        let cost = cost_of_a_block(n, 0);
        let quorum = 2 * (n - 1) / 3 + 1;
        assert_eq!(cost.frames, 2 * n * (n - 1), "{cost:?}");
        assert_eq!(cost.made, 2 * n + 1, "{cost:?}");
        // Each replica verifies the header and q - 1 votes per phase, except that the leader skips
        // its own header.
        assert_eq!(cost.members_checked, n * (2 * quorum - 1) - 1, "{cost:?}");
        assert_eq!(
            cost.clients_checked,
            n - 1,
            "the leader's gateway checked it, and each follower does once"
        );
    }
}
