//! Ring 3: the process around a replica. It moves bytes between sockets, files, threads and the
//! sans-I/O rings inside, and decides nothing about the protocol.
//!
//! Each folder is one room, and its `mod.rs` is the only door. A room may name those below it:
//!
//! | folder | it ... |
//! | --- | --- |
//! | `start` | starts a replica from its home, takes it from epoch to epoch, and ends it |
//! | `http` | serves metrics, health and the application's routes |
//! | `ordering` | runs the replica, its links and its log |
//! | `serving` | takes clients' requests, and answers them |
//! | `execution` | drives the ledger, which executes and keeps blocks |
//! | `process` | is what all of them lean on |
//!
//! `sync` stands beside them, for tests to put another in its place.

mod execution;
mod http;
mod ordering;
mod process;
mod serving;
mod start;
mod sync;

#[doc(hidden)]
pub mod probes;

#[doc(hidden)]
pub use serving::recorder;
#[doc(hidden)]
pub use start::{atomic_file, new_folder, text_file};

pub use http::{ApiError, AppRoutes, Route, no_such_route, schema};
#[cfg(feature = "demo")]
pub use outvote_adversary::Behaviour;
pub use process::{
    ChangeReport, EvidenceReport, ForkReport, NewcomerReport, NodeError, ReplicaReport, Report,
};
pub use serving::{Attestation, Subject};
pub use serving::{
    ChangeRefusal, ExecutedBlock, ExecutedBlocks, ExecutedRequest, ExecutedResult, Newcomer, NodeHandle,
    Proposal, Wish, clocks, newcomer_code,
};
pub use start::{
    BatchConfig, FoundingError, Home, HomeKeys, LiarRefusal, Limits, Listeners, LogConfig, LogFormat,
    Network, Node, NodeConfig, Operator, RunningNode, START_OVER_FILE, StartOver, StoppedReplica, Timeouts,
    demo_folder, found_homes, liar_refusal, liar_turn, load_committee,
};
