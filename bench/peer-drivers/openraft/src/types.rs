//! The replicated commands and openraft's type configuration.

use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;
use std::fmt;

/// A batch of operations, each a 24-byte key followed by a value.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Group(pub Vec<ByteBuf>);

impl fmt::Display for Group {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} operations", self.0.len())
    }
}

openraft::declare_raft_types!(
    /// The types of this store.
    pub TypeConfig:
        D = Group,
        R = (),
        NodeId = u64,
        Node = openraft::BasicNode,
);
