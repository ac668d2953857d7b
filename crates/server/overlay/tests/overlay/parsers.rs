//! Runs the overlay's fuzz targets, which the fuzzing crate builds only with its feature `overlay`.

use crate::fuzz_targets::{frame_seeds, peers_seeds, run_frame, run_peers, run_upgrade, upgrade_seeds};

/// Runs every prefix of each seed, and every variant with one flipped bit.
fn run_variants(run: fn(&[u8]), seeds: Vec<Vec<u8>>) {
    for seed in seeds {
        (0..=seed.len()).for_each(|length| run(&seed[..length]));
        for bit in 0..seed.len() * 8 {
            let mut input = seed.clone();
            input[bit / 8] ^= 1 << (bit % 8);
            run(&input);
        }
    }
}

#[test]
fn the_fuzz_targets_accept_damaged_inputs() {
    run_variants(run_frame, frame_seeds());
    run_variants(run_upgrade, upgrade_seeds());
    run_variants(run_peers, peers_seeds());
}
