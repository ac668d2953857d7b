//! Mixes the chat's operations with backups, damaged files, lost machines and repeated recoveries.
//! Afterwards, every person repeats what was lost, and can read, write and manage their devices.
//!
//! `OUTVOTE_RECOVERY_SEEDS=0..300` selects the seeds. A seed fixes the steps, but not the keys.

mod authority;
mod machines;
mod model;
mod past;
mod people;
mod scripted;

use machines::{Damage, World};
use model::{BEN, KINDS};
use outvote_testkit::{cannot_be_done_here, clock_library};
use rand::rngs::StdRng;
use rand::seq::{IndexedRandom as _, SliceRandom as _};
use rand::{RngExt as _, SeedableRng as _};
use std::sync::atomic::{AtomicU64, Ordering};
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

/// Starts one, three or four machines. Every third chat is old enough for claims and overrides.
fn start(seed: u64) -> World {
    let count = [1, 4, 1, 3][usize::try_from(seed % 4).unwrap()];
    let is_old = seed % 3 == 1 && clock_library().is_some();
    let mut world = World::start_at(count, is_old.then_some("-40d"));
    if is_old {
        world.grow_old();
    }
    world.create_unencrypted_room();
    world
}

fn run(seed: u64) {
    let random = &mut StdRng::seed_from_u64(seed);
    let mut world = start(seed);
    for round in 0..random.random_range(2..=3) {
        // Without a new backup, the next successor is a second attempt from the same state.
        if round == 0 || random.random_bool(0.5) {
            act(&mut world, random, if round == 0 { 10 } else { 3 });
            let damage = [Damage::None, Damage::File, Damage::Token, Damage::Index];
            world.back_up(*damage.choose(random).unwrap());
        }
        act(&mut world, random, if round == 0 { 12 } else { 3 });
        let has_survivor = world.machine_count() > 1;
        if has_survivor && seed % 10 == 3 {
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
#[ignore = "slow"]
fn everybody_can_chat_after_random_losses_and_recoveries() {
    if clock_library().is_none() {
        cannot_be_done_here("the_recovery_of_an_old_chat", "libfaketime");
    }
    let seeds = std::env::var("OUTVOTE_RECOVERY_SEEDS").unwrap_or_else(|_| "0..2".into());
    let (first, end) = seeds.split_once("..").expect("OUTVOTE_RECOVERY_SEEDS must look like 0..300");
    let next = AtomicU64::new(first.parse().unwrap());
    let end = end.parse::<u64>().unwrap();
    let fails = |&seed: &u64| {
        let start = Instant::now();
        let has_failed = std::panic::catch_unwind(|| run(seed)).is_err();
        eprintln!(
            "seed {seed} of {seeds}: {} in {:.1?}",
            if has_failed { "FAILED" } else { "ok" },
            start.elapsed()
        );
        has_failed
    };
    let work = || -> Vec<u64> {
        let taken = std::iter::repeat_with(|| next.fetch_add(1, Ordering::Relaxed));
        taken.take_while(|seed| *seed < end).filter(fails).collect()
    };
    // A seed waits for much of its time, so each core runs two.
    let threads = 2 * std::thread::available_parallelism().map_or(1, usize::from);
    let failed: Vec<u64> = std::thread::scope(|scope| {
        let workers: Vec<_> = (0..threads).map(|_| scope.spawn(work)).collect();
        workers.into_iter().flat_map(|worker| worker.join().unwrap()).collect()
    });
    assert!(failed.is_empty(), "these seeds failed: {failed:?}");
}
