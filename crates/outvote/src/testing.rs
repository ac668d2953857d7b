//! Test your application on real replicas, with keys, TLS, disks and votes, in one process.
//!
//! One line makes a replica lie:
//!
//! ```no_run
//! # use outvote::prelude::*;
//! # fn run(cluster: Cluster) -> Result<(), outvote::ClusterError> {
//! cluster.behave(ReplicaId(0), "corrupt-answers")?;
//! # Ok(()) }
//! ```
//!
//! The code for lying is compiled only with the `demo` feature, so that it stays out of your
//! production builds. Enable it for your tests:
//!
//! ```toml
//! [dev-dependencies]
//! outvote = { version = "0.1", features = ["demo"] }
//! ```
//!
//! For unit tests without replicas, use [`TypedSandbox`](crate::application::TypedSandbox).

pub use crate::cluster::{Cluster, ClusterBuilder, ClusterError};
