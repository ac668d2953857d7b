//! The server process around a replica (layer 3). It moves bytes between sockets, files and the
//! sans-I/O inner layers, and makes no consensus decisions. This crate is internal to Outvote: use
//! its re-exports in the `outvote` crate.
//!
//! Each directory is a module whose interface is its `mod.rs`. A module may depend only on those
//! below it in this table:
//!
//! | Module | Responsibility |
//! | --- | --- |
//! | `start` | Starts and stops the other parts, and moves them from one epoch to the next |
//! | `recovery` | Opens a replica's data, and makes and restores backups and successors |
//! | `upgrade` | Checks that a new program can read the stored data |
//! | `replica_dir` | Creates a replica directory, and reads its keys and committee files |
//! | `config` | Reads the settings |
//! | `demo` | Coordinates the liars and the reset of a demo cluster |
//! | `http` | Serves metrics, health checks and the application's routes (feature `http`) |
//! | `ordering` | Runs the consensus core, its peer connections and its write-ahead log |
//! | `serving` | Accepts clients' requests and sends replies |
//! | `execution` | Drives the ledger, which executes and stores blocks |
//! | `process` | Provides shared infrastructure: identity, status, clocks and threads |
//!
//! The `sync` module re-exports synchronisation primitives, so that tests can replace them.

#![cfg_attr(
    not(feature = "http"),
    allow(dead_code, unused_imports, reason = "only the HTTP server uses some items of the other modules")
)]

mod config;
mod demo;
mod execution;
#[cfg(feature = "http")]
mod host_setting;
#[cfg(feature = "http")]
mod http;
mod operator;
mod ordering;
mod process;
mod recovery;
mod replica_dir;
mod serving;
mod start;
mod sync;
mod upgrade;

pub mod extension;
#[doc(hidden)]
pub mod probes;
#[doc(hidden)]
pub mod text_file;

#[doc(hidden)]
pub use config::optional_sections;
#[doc(hidden)]
#[cfg(feature = "http")]
pub use config::public_url;
#[doc(hidden)]
#[cfg(feature = "http")]
pub use http::{
    MinimalHeaders, PagePolicy, PublicSite, TlsListener, TrailingSlash, mountable_router, web_url,
};
#[doc(hidden)]
pub use outvote_directory::ReplicaFile;
#[doc(hidden)]
pub use outvote_membership::replacement_time;
#[doc(hidden)]
pub use outvote_util::fs::atomic_file;
#[doc(hidden)]
pub use outvote_util::words::replica_list;
#[doc(hidden)]
pub use process::{CommandName, CommandRecords, CommandStage, DataLock, ignored_clock_jump};
#[doc(hidden)]
pub use recovery::{
    Diagnosis, RebuildError, backup, check_program, check_start, diagnose, rebuild_state, renewal, succession,
};
#[doc(hidden)]
pub use replica_dir::new_directory;
#[doc(hidden)]
pub use serving::{BlockFeed, DemoHandle, FeedBlock, FeedFailure, joining};
#[doc(hidden)]
pub use upgrade::shapes;

pub use config::{
    BackupConfig, BatchConfig, DiskConfig, ForgetAfter, HttpsConfig, HttpsHost, LimitSettings, LogConfig,
    LogFormat, Network, OverlayConfig, RecoveryConfig, Settings, Timeouts,
};
pub use demo::{DEMO_RESET_FILE, DemoReset, LiarRefusal, demo_directory, liar_refusal, lock_liar_changes};
#[cfg(feature = "http")]
pub use http::{ApiError, AppRoutes, Route, no_such_route, schema};
pub use operator::Operator;
#[cfg(feature = "demo")]
pub use outvote_adversary::Behaviour;
pub use outvote_membership::{ChangeRejection, Learner, MembershipChangeRequest, Proposal, learner_code};
pub use process::NodeError;
pub use process::status::{self, Status};
pub use recovery::{SeedError, StoppedReplica, before_seeding, seed_directories};
pub use replica_dir::{NodeDir, NodeKeys, load_committee};
pub use serving::BlobConfig;
pub use serving::{ExecutedBlock, ExecutedBlocks, ExecutedRequest, ExecutedResult, NodeHandle, clocks};
pub use start::{Listeners, Node, RunningNode};

pub use outvote_storage::DataDir;
