//! Runs random simulations.

use crate::print;
use tiny_bft::simulator::random;

/// Checks the seeds from 0 up to `count`, and stops at the first failure.
pub fn check(count: u64) -> Result<(), String> {
    for seed in 0..count {
        if let Err(failure) = random::run(seed, false).verdict {
            return Err(format!(
                "seed {seed} failed: {failure}\nRun `cargo run -- seed {seed}` to read its story."
            ));
        }
        let done = seed + 1;
        if done.is_multiple_of(500) && done < count {
            print(&format!("{done} of {count} seeds passed."))?;
        }
    }
    print(&format!(
        "All {count} seeds passed, with no disagreement and no stall."
    ))
}

/// Prints the story of one seed.
pub fn tell(seed: u64) -> Result<(), String> {
    let run = random::run(seed, true);
    print("This story shows what the members sent. The network delays or loses some of it.")?;
    print(&run.story.join("\n"))?;
    run.verdict?;
    print(&format!(
        "Seed {seed} passed, with no disagreement and no stall."
    ))
}
