//! The entries of a status that describe blob storage, push notifications and execution.

use super::{CommandName, tolerant};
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

/// The work of a replica's push sender since it started.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct PushStatus {
    /// The number of acknowledgements from subscribed devices.
    pub acknowledgements: u64,
    /// The recent failures, starting with the one that affects the most devices.
    #[serde(deserialize_with = "tolerant::entries")]
    pub failures: Vec<PushFailure>,
    /// The number of notifications that push services have accepted.
    pub sent: u64,
}

/// One reason why notifications through one push service fail.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct PushFailure {
    /// The machine-readable reason, such as `unavailable`.
    pub code: String,
    /// The number of affected devices.
    pub devices: u32,
    /// The push service's host, or an empty string if that host is not allowed.
    pub host: String,
    /// The reason and its remedy, for an operator.
    pub message: String,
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
