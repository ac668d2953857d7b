//! The entry of a status that describes the application's rules version.

use serde::{Deserialize, Serialize};

/// The versions of the application's rules that a replica uses and supports.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct RulesStatus {
    /// The version in force. `None` until the replica has read it, and for an application that
    /// switches versions with a command of its own.
    pub active: Option<u16>,
    /// The newest version that the replica's program supports.
    pub newest: u16,
    /// The members that are known to have approved the version after `active`.
    pub approved_by: Vec<u16>,
}
