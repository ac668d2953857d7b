//! Test your application on real replicas, with keys, TLS, disks and votes, in one process.
//!
//! One line makes a replica lie, and another checks that it did:
//!
//! ```no_run
//! # use outvote::prelude::*;
//! # async fn run(cluster: Cluster) -> Result<(), outvote::testing::ClusterError> {
//! cluster.start_lying(ReplicaId(0), Lie::CorruptAnswers)?;
//! // Execute commands here, and check that their results are correct.
//! assert!(cluster.has_lied(ReplicaId(0), Lie::CorruptAnswers).await);
//! # Ok(()) }
//! ```
//!
//! The code for lying is compiled only with the `demo` feature, so that it stays out of your
//! production builds. Enable it for your tests:
//!
//! ```toml
//! [dev-dependencies]
//! outvote = { path = "../outvote/crates/outvote", features = ["demo"] }
//! ```
//!
//! The `evidence` field of [`Cluster::report`] lists the liars that a replica has caught signing
//! conflicting messages. [`Cluster::behave`] offers further lies by name.
//!
//! [`Cluster::partition`] splits the network, and [`Cluster::client_with_delay`] connects a client
//! that is far away.
//!
//! For unit tests without replicas, use [`TypedSandbox`](crate::application::TypedSandbox).

pub use crate::cluster::lies::Lie;
pub use crate::cluster::{Cluster, ClusterBuilder, ClusterError};
