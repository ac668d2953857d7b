//! Backups of random replicas at random moments, while a seed's faults and liars are at work.

use outvote_sim::campaign::cluster_mode_for_seed;
use outvote_sim::random::Random;
use outvote_sim::{Plan, World};
use std::collections::BTreeMap;

const SEEDS: u64 = 12;
const BACKUPS_PER_SEED: u64 = 8;

#[test]
fn a_backup_from_any_moment_restores_the_committed_history() {
    let mut restored = BTreeMap::new();
    for seed in 0..SEEDS {
        let (trust, replicas) = cluster_mode_for_seed(seed, None, Some(4));
        let mut world = World::new(Plan::among(trust, seed, replicas));
        let mut random = Random::new(seed);
        let pause_us = (world.plan.heal_us - world.now_us) / BACKUPS_PER_SEED;
        for _ in 0..BACKUPS_PER_SEED {
            world.run_for(random.below(pause_us));
            let capture = world.begin_backup(usize::try_from(random.below(replicas as u64)).unwrap());
            world.run_for(random.below(pause_us));
            if let Some(kind) = capture.and_then(|capture| world.restore_backup(&capture)) {
                *restored.entry(kind).or_insert(0) += 1;
            }
        }
        assert!(world.checkers.found().is_empty(), "seed {seed}: {:?}", world.checkers.found());
    }
    for kind in ["from the first block", "from a stable checkpoint"] {
        assert!(restored.contains_key(kind), "{restored:?}");
    }
}
