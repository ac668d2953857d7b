//! The entries of a status that describe blob storage and execution.

use super::CommandName;
use serde::{Deserialize, Serialize};

/// The numbers of posted blobs that a replica has and lacks.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct BlobCounts {
    /// The number of blobs on the replica's disk.
    pub stored: u64,
    /// The number of blobs that the replica still has to fetch.
    pub missing: u64,
    /// Whether the replica refuses chunks for lack of space.
    pub disk_full: bool,
}

/// The commands and queries that the application could not finish.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct ExecutionStatus {
    /// The call in which the application is stuck, if there is one.
    pub stalled: Option<Stall>,
    /// The IDs of the commands that the operator rejected last.
    pub rejected: Vec<String>,
}

/// A call into the application that has been running for several seconds.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct Stall {
    /// The command, or `None` for a query.
    pub command: Option<CommandName>,
}

impl Stall {
    pub(crate) fn describe(&self) -> String {
        let call = self.command.as_ref().map_or_else(|| "a query".into(), ToString::to_string);
        format!("the application has been stuck in {call} for several seconds")
    }
}
