//! The server process around a replica (layer 3): its configuration and its directory. It starts
//! the threads and tasks of `outvote-node-core`, moves them between epochs, and stops them. This
//! crate is internal to Outvote: use its re-exports in the `outvote` crate.

mod start;

#[doc(hidden)]
pub mod probes;

#[doc(hidden)]
pub use outvote_membership::replacement_time;
#[doc(hidden)]
pub use outvote_node_core::http::{PublicSite, TlsListener, web_url};
#[doc(hidden)]
pub use outvote_node_core::process::{CommandName, CommandRecords, CommandStage, DataLock};
#[doc(hidden)]
pub use outvote_node_core::serving::{BLOB_KEYS, BlobConfig, joining, recorder};
#[doc(hidden)]
pub use outvote_util::words::replica_list;
#[doc(hidden)]
pub use start::{
    HTTPS_KEYS, HttpsConfig, HttpsHost, OVERLAY_KEYS, OverlayConfig, PUSH_KEYS, PushConfig, RECOVERY_KEYS,
    RecoveryConfig, atomic_file, backup, config_section, load_blob_config, new_directory, public_url,
    renewal, text_file,
};
#[doc(hidden)]
pub use start::{RebuildError, layout, rebuild_state, shapes, succession};

#[cfg(feature = "demo")]
pub use outvote_adversary::Behaviour;
pub use outvote_membership::{ChangeRefusal, Newcomer, Proposal, Wish, newcomer_code};
pub use outvote_node_core::http::{ApiError, AppRoutes, Route, no_such_route, schema};
pub use outvote_node_core::process::{
    ChangeReport, EvidenceReport, ForkReport, NewcomerReport, NodeError, ReplicaReport, Report,
};
pub use outvote_node_core::serving::{Attestation, Subject};
pub use outvote_node_core::serving::{
    ExecutedBlock, ExecutedBlocks, ExecutedRequest, ExecutedResult, NodeHandle, clocks,
};
pub use start::{
    BatchConfig, DEMO_RESET_FILE, DemoReset, Home, HomeKeys, LiarRefusal, Limits, Listeners, LogConfig,
    LogFormat, Network, Node, NodeConfig, Operator, RunningNode, SeedError, StoppedReplica, Timeouts,
    before_seeding, demo_directory, liar_refusal, load_committee, lock_liar_changes, seed_directories,
};
