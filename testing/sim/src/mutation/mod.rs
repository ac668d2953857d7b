//! Message mutation tests, based on ByzzFuzz: liars follow the protocol, but occasionally change
//! one field of a message and sign the result correctly.
//!
//! Each seed runs a short scenario on a [`crate::scenario_cluster`]. The seed chooses the
//! partitions, leaders, message losses and clocks for a few rounds, in which up to `f` liars change
//! some of their messages ([`Mutator`](outvote_adversary::Mutator)). Then all faults are repaired,
//! and all requests must complete although the liars continue. Mutations are counted, to reveal any
//! field that is never mutated.

mod campaign;
mod runner;

pub use campaign::{Options, Report, campaign};
pub use outvote_adversary::mutator::{Mutation, MutationCounts};
pub use runner::{MutationScenario, ScenarioResult, fixtures, run_scenario};
