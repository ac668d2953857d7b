//! A storable position in a cluster's stream of commands.

use outvote_client::Client;
use outvote_types::{DecodeError, Digest, Sequence};
use serde::{Deserialize, Serialize};
use std::fmt;
use std::str::FromStr;

/// A position between two commands in a cluster's log, from which a subscription or a feed starts.
///
/// Store it with serde, or as text with `to_string` and `parse`. It stays valid when replicas
/// restart or are replaced. Later cursors of the same cluster compare as greater.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub struct Cursor {
    /// The block of the next operation.
    pub(crate) sequence: Sequence,
    /// The position of the next operation within that block.
    pub(crate) position: u32,
    /// The first bytes of the cluster's ID, or 0 for any cluster. A cluster that is restored from a
    /// snapshot numbers its blocks from 1 again, so an old cursor would silently skip commands.
    pub(crate) cluster: u64,
}

impl Cursor {
    /// The position before the cluster's first command.
    pub const START: Self = Self { sequence: Sequence(1), position: 0, cluster: 0 };

    /// Returns the position before block `sequence` of the client's cluster.
    pub(super) fn before_block(client: &Client, sequence: Sequence) -> Self {
        Self::before(client.committee().committee.cluster_id(), sequence)
    }

    /// Returns the position before block `sequence` of the cluster with this ID.
    #[doc(hidden)]
    #[must_use]
    pub fn before(cluster: Digest, sequence: Sequence) -> Self {
        let cluster = u64::from_be_bytes(cluster.0.first_chunk().copied().unwrap_or_default());
        Self { sequence, position: 0, cluster }
    }

    /// Returns this position in the cluster with this ID, or `None` if it belongs to another one.
    #[doc(hidden)]
    #[must_use]
    pub fn in_cluster(self, cluster: Digest) -> Option<Self> {
        let cluster = Self::before(cluster, self.sequence).cluster;
        [0, cluster].contains(&self.cluster).then_some(Self { cluster, ..self })
    }

    /// Labels a position in a table's changes with the `QUERY_VERSION` under which they were read.
    /// Such a cursor has no use for a position within a block.
    #[doc(hidden)]
    #[must_use]
    pub fn with_query_version(self, version: u16) -> Self {
        Self { position: version.into(), ..self }
    }

    /// Returns the block of the next operation.
    #[doc(hidden)]
    #[must_use]
    pub const fn block(self) -> Sequence {
        self.sequence
    }
}

impl Default for Cursor {
    fn default() -> Self {
        Self::START
    }
}

impl fmt::Display for Cursor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}-{:016x}", self.sequence, self.position, self.cluster)
    }
}

impl FromStr for Cursor {
    type Err = DecodeError;

    fn from_str(text: &str) -> Result<Self, DecodeError> {
        let parse = || {
            let (sequence, rest) = text.split_once('-')?;
            let (position, cluster) = rest.split_once('-').filter(|(_, cluster)| cluster.len() == 16)?;
            Some(Self {
                sequence: Sequence(sequence.parse().ok().filter(|sequence| *sequence > 0)?),
                position: position.parse().ok()?,
                cluster: u64::from_str_radix(cluster, 16).ok()?,
            })
        };
        parse().ok_or_else(|| DecodeError {
            expected: "cursor",
            reason: "pass the exact text that `Cursor::to_string` returned".into(),
        })
    }
}

impl From<Cursor> for String {
    fn from(cursor: Cursor) -> Self {
        cursor.to_string()
    }
}

impl TryFrom<String> for Cursor {
    type Error = DecodeError;

    fn try_from(text: String) -> Result<Self, DecodeError> {
        text.parse()
    }
}
