//! Tells the story of three simulated clusters.

use crate::print;
use tiny_bft::cluster::Id;
use tiny_bft::liar::Lie;
use tiny_bft::simulator::{ADA, BEN, Simulator};

pub fn run() -> Result<(), String> {
    print("Ada, Ben, Cy and Dee each run a replica. Ada leads, and a decision takes three votes.")?;
    scene("1. A message is committed.", &[])?;
    scene(
        "2. Ada is two-faced, and is outvoted.",
        &[(ADA, Lie::TwoFaced)],
    )?;
    scene(
        "3. Ada goes silent after half a broadcast, and is replaced.",
        &[(ADA, Lie::HalfBroadcast)],
    )?;
    print("\nREADME.md explains each step. `cargo run -- help` lists the other commands.")
}

fn scene(title: &str, liars: &[(Id, Lie)]) -> Result<(), String> {
    let mut simulator = Simulator::of_four(liars);
    simulator.post(BEN, "Dinner at 7");
    let verdict = simulator.finish_within(5000);
    print(&format!("\n{title}\n{}", simulator.story().join("\n")))?;
    verdict?;
    print("All honest replicas have the same history.")
}
