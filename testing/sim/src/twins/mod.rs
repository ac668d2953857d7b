//! Twins testing: simulates a liar by running two honest instances with the same key in different
//! network partitions.
//!
//! One liar could do anything that the two instances do together, and they can reproduce most
//! attacks on agreement (Bano et al., "Twins: BFT systems made robust"). A [`Scenario`] gives the
//! leader and the partition for each round. Short scenarios are enumerated exhaustively, running
//! one from each class of scenarios that differ only in replica names ([`Orbits`]). Longer and less
//! regular scenarios are generated from seeds ([`sample()`]). [`run_scenario()`] runs a scenario on
//! a [`crate::scenario_cluster`], and [`campaign()`] runs many on several threads. [`timed`] runs a
//! few scenarios in which time passes and views time out.
//!
//! The view number determines the leader (Q6), so a scenario chooses a leader by choosing a view.
//! Each round starts with a certificate that a quorum has abandoned the view just before the
//! desired leader's next view. The certificate consists of the suspicions that the instances would
//! have signed if every view in between had timed out with all other messages lost.

mod campaign;
mod orbits;
mod runner;
mod sample;
mod scenario;
pub mod timed;

pub use campaign::{Options, Report, ScenarioSelection, campaign};
pub use orbits::{Alphabet, Orbits, partitions};
pub use runner::{ROUNDS_MAX, ScenarioResult, fixtures, run_scenario};
pub use sample::sample;
pub use scenario::{Partition, Round, RoundLeader, Scenario};
