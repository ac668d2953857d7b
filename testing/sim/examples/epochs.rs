//! Model-checks every membership change setup: `cargo run --release --example epochs`.
#![allow(clippy::print_stdout, reason = "the output is what it is for")]

use outvote_sim::model::epochs::{SETUPS, search};
use std::time::Instant;

fn main() -> Result<(), Box<dyn std::error::Error>> {
    for (setup, number) in SETUPS.iter().zip(1..) {
        let began = Instant::now();
        let found = search(*setup, None)?;
        let states = found.states;
        let seconds = began.elapsed().as_secs_f64();
        println!("{number:2}/{} {:32} {states:10} states {seconds:6.1} s", SETUPS.len(), setup.name);
        if let Some(failure) = found.failure {
            return Err(format!("{}: {failure:?}", setup.name).into());
        }
    }
    println!("Every state was seen: none forks, loses or stops.");
    Ok(())
}
