//! Byzantine behaviours for testing and demonstrations. This crate is internal to Outvote;
//! applications should depend on `outvote` instead.
//!
//! Each behaviour has its own module and implements `Liar`. An `Adversary` applies it to an honest
//! replica by altering that replica's inputs and outputs. The simulator and the demo cluster use
//! the same code. A liar has its own replica's key, but cannot sign for any other replica.

pub mod behaviour;
pub mod dice;
pub mod liar;
pub mod toolkit;

pub mod asker;
pub mod censor;
pub mod corruptor;
pub mod delayer;
pub mod equivocator;
pub mod flooder;
pub mod forger;
pub mod half_batch;
pub mod hoarder;
pub mod laggard;
pub mod mutator;
pub mod mute;
pub mod omitter;
pub mod replayer;
pub mod stormer;
pub mod tiny_batcher;

pub mod adversary;

pub use adversary::Adversary;
pub use behaviour::Behaviour;
pub use liar::Liar;
pub use mutator::Mutator;
pub use toolkit::Toolkit;
