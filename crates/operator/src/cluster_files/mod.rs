//! The directories of replicas and of whole clusters, and the snapshots that fill them.

#[doc(hidden)]
#[doc(hidden)]
pub mod cluster_dir;
#[doc(hidden)]
#[doc(hidden)]
pub mod file_system;
pub(crate) mod snapshot_marker;
#[doc(hidden)]
#[doc(hidden)]
pub mod snapshot_source;
