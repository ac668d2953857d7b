//! Mixes the chat's operations with backups, damaged files, lost machines and repeated recoveries.
//! Afterwards, every person repeats what was lost, and can read, write and manage their devices.
//!
//! `OUTVOTE_RECOVERY_SEEDS=0..300` selects the seeds. A seed fixes the steps, but not the keys.

mod machines;
mod model;
mod people;
mod scripted;

use machines::{Damage, World};
use model::{BEN, KINDS};
use rand::rngs::StdRng;
use rand::seq::{IndexedRandom as _, SliceRandom as _};
use rand::{RngExt as _, SeedableRng as _};
use std::time::Instant;

/// Tries `count` different kinds of operation, in a random order.
fn act(world: &mut World, random: &mut StdRng, count: usize) {
    let mut kinds = KINDS;
    kinds.shuffle(random);
    for kind in kinds.into_iter().take(count) {
        if let Some(step) = world.model.choices(kind, world.new_id()).choose(random) {
            world.perform(step);
        }
    }
}

fn run(seed: u64) {
    let random = &mut StdRng::seed_from_u64(seed);
    let mut world = World::start(if seed % 3 == 1 { 3 } else { 1 });
    for round in 0..random.random_range(2..=3) {
        // Without a new backup, the next successor is a second attempt from the same state.
        if round == 0 || random.random_bool(0.5) {
            act(&mut world, random, if round == 0 { 10 } else { 3 });
            let damage = [Damage::None, Damage::File, Damage::Token, Damage::Index];
            world.back_up(*damage.choose(random).unwrap());
        }
        act(&mut world, random, if round == 0 { 12 } else { 3 });
        let has_survivor = world.machine_count() > 1;
        if has_survivor && seed % 12 == 10 {
            world.replace_disk();
        }
        if has_survivor && random.random_bool(0.3) {
            world.continue_from_survivor(BEN);
            world.follow_all();
            world.back_up(Damage::None);
            continue;
        }
        let lost = world.continue_from_backup();
        world.follow_all();
        world.repeat(&lost);
    }
    world.check_everybody();
}

// H39, H40
#[test]
#[allow(clippy::print_stderr, reason = "a long campaign shows its progress")]
fn everybody_can_chat_after_random_losses_and_recoveries() {
    let seeds = std::env::var("OUTVOTE_RECOVERY_SEEDS").unwrap_or_else(|_| "0..2".into());
    let (first, end) = seeds.split_once("..").expect("OUTVOTE_RECOVERY_SEEDS must look like 0..300");
    let fails = |&seed: &u64| {
        let (start, has_failed) = (Instant::now(), std::panic::catch_unwind(|| run(seed)).is_err());
        eprintln!(
            "seed {seed} of {seeds}: {} in {:.1?}",
            if has_failed { "FAILED" } else { "ok" },
            start.elapsed()
        );
        has_failed
    };
    let failed: Vec<u64> = (first.parse().unwrap()..end.parse().unwrap()).filter(fails).collect();
    assert!(failed.is_empty(), "these seeds failed: {failed:?}");
}
