//! Random runs with liars, twins and a bad network. `cargo run -- seeds COUNT` checks more of them.

use tiny_bft::simulator::random;

fn check(seeds: impl Iterator<Item = u64>) {
    for seed in seeds {
        if let Err(failure) = random::run(seed, false).verdict {
            panic!("{failure}\nRun `cargo run -- seed {seed}` to read the story.");
        }
    }
}

#[test]
fn four_replicas_survive_one_liar() {
    check((0..400).step_by(2));
}

#[test]
fn seven_replicas_survive_two_liars() {
    check((1..200).step_by(2));
}

#[test]
fn a_seed_always_tells_the_same_story() {
    assert_eq!(random::run(2, true).story, random::run(2, true).story);
}
