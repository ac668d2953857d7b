//! Run a replica: one [`Node`] on each machine, or a [single one](start_single) inside your
//! server. A peer-to-peer app uses a [`Peer`](crate::Peer) instead.
//!
//! Before you deploy, read about replicas that stop after a failure in [`RunningNode`].
//!
//! One program can be both a [`Node`] and a [`Client`](crate::client::Client). Build the client
//! with [`NodeHandle::client_builder`] and a separate key, and raise its
//! [connection timeout](crate::client::ClientBuilder::connect_timeout) so that it waits until
//! enough other replicas are online.
//!
//! The module [`setup`](crate::setup) creates replica directories and clusters from your program. A
//! [`Feed`] copies the confirmed results into your own database.

pub use crate::feed::{Feed, FeedError};
pub use crate::single::{start_single, start_single_with};
pub use outvote_ledger::InitialState;
#[cfg(feature = "http")]
pub use outvote_node::{ApiError, AppRoutes, Route};
pub use outvote_node::{
    BackupConfig, BatchConfig, BlobConfig, DiskConfig, ExecutedBlock, ExecutedBlocks, ExecutedResult,
    ForgetAfter, HttpsConfig, HttpsHost, LimitSettings, Listeners, LogConfig, LogFormat, Network, Node,
    NodeDir, NodeError, NodeHandle, NodeKeys, OverlayConfig, RecoveryConfig, RunningNode, Settings, Status,
    Timeouts, status,
};
