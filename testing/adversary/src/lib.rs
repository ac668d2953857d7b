//! Byzantine behaviours for testing and demonstrations. This crate is internal to Outvote;
//! applications should depend on `outvote` instead.
//!
//! Each behaviour has its own module and implements `Liar`. An `Adversary` applies it to an honest
//! replica by altering that replica's inputs and outputs. The simulator and the demo cluster use
//! the same code. A liar has its own replica's key, but cannot sign for any other replica.

pub mod behaviour;
pub mod context;
pub mod liar;
pub mod rng;

pub mod censor;
pub mod corruptor;
pub mod delayer;
pub mod equivocator;
pub mod flooder;
pub mod forger;
pub mod half_batch;
pub mod mutator;
pub mod mute;
pub mod omitter;
pub mod replayer;
pub mod slow_leader;
pub mod state_requester;
pub mod tiny_batcher;
pub mod view_change_spammer;
pub mod withholder;

pub mod adversary;

pub use adversary::Adversary;
pub use behaviour::Behaviour;
pub use context::LiarContext;
pub use liar::Liar;
pub use mutator::Mutator;
