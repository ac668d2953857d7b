//! Run a replica: one [`Node`] on each machine, or a single [`Embedded`] one inside your program.
//!
//! Before you deploy, read about replicas that stop after a failure in [`RunningNode`].
//!
//! One program can be both a [`Node`] and a [`Client`](crate::client::Client). Build the client
//! with [`NodeHandle::client_builder`] and a separate key, and raise its
//! [connection timeout](crate::client::ClientBuilder::connect_timeout) so that it waits until
//! enough other replicas are online.
//!
//! # Create a cluster from your program
//!
//! Your program can do the work of `outvote init` and `outvote committee create` itself:
//!
//! ```no_run
//! use outvote::{CommitteeFile, Member, MemberEntry, NodeDir, Parameters};
//!
//! # type Done = Result<(), Box<dyn std::error::Error>>;
//! # fn run(mut entries: Vec<MemberEntry>, salt: [u8; 32]) -> Done {
//! // Each member creates a directory with its listen and HTTP addresses. The secret keys stay in
//! // that directory. Only the entry is sent to the other members.
//! let (dir, keys) = NodeDir::init("ada", "[::]:4100".parse()?, "127.0.0.1:4000".parse()?)?;
//! let (consensus_key, link_key) = (keys.consensus.public_key(), keys.link.public_key());
//! let member = Member { consensus_key, link_key };
//! let entry = MemberEntry { member, address: "ada.example.org:4100".into() };
//! # entries.push(entry);
//! // One member creates the committee file from four or more entries and 32 random bytes.
//! // `false` disables demo mode, in which replicas can be made to lie.
//! // If your application has an `init` method, pass the salt through `InitialState::mark_salt`.
//! let text = CommitteeFile::create(entries, salt, false, Parameters::default())?.to_toml();
//! // All members compare the file's `cluster` line, save the file, and call `Node::open`.
//! std::fs::write(dir.committee(), text)?;
//! # Ok(()) }
//! ```

pub use crate::embedded::Embedded;
pub use outvote_ledger::InitialState;
pub use outvote_node::{
    ApiError, AppRoutes, BackupConfig, BatchConfig, BlobConfig, DiskConfig, EvidenceReport, ExecutedBlock,
    ExecutedBlocks, ExecutedResult, ForgetAfter, HttpsConfig, HttpsHost, LimitSettings, Limits, Listeners,
    LogConfig, LogFormat, Network, Node, NodeConfig, NodeDir, NodeError, NodeHandle, NodeKeys, OverlayConfig,
    PushConfig, RecoveryConfig, ReplicaReport, Report, Route, RunningNode, Settings, Status, Timeouts,
    load_committee, schema, status,
};
