//! R18: the report with which a member confirms the results or the state of another member's feed.

use outvote_types::{Blob, Digest, Sequence, ToReplica};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

const RESULTS: &str = "results/";
const STATES: &str = "states";

/// The digests that a feed asks its peers for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Topic {
    /// The result roots (E7) from this block on.
    Results(Sequence),
    /// The latest state digests.
    States,
}

impl Topic {
    pub(crate) fn request(self) -> ToReplica {
        let name = match self {
            Self::Results(first) => format!("{RESULTS}{}", first.0),
            Self::States => STATES.into(),
        };
        ToReplica::Inspect { id: 0, what: Blob::new(name.into_bytes()).unwrap_or_default() }
    }

    /// Returns the topic if `name` asks for this report.
    pub(crate) fn requested_in(name: &[u8]) -> Option<Self> {
        match std::str::from_utf8(name).ok()? {
            STATES => Some(Self::States),
            other => Some(Self::Results(Sequence(other.strip_prefix(RESULTS)?.parse().ok()?))),
        }
    }
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct ConfirmationReport {
    /// The member will never confirm the results of a block before this one.
    pub(crate) oldest: u64,
    /// The digests in hexadecimal, by their blocks.
    pub(crate) digests: BTreeMap<u64, String>,
}

/// What one member says about a block's digest.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Opinion {
    Same,
    Different,
    /// The member has skipped or deleted the block.
    Gone,
    /// The member has not responded, or has not executed the block yet.
    Unknown,
}

impl ConfirmationReport {
    pub(crate) fn opinion_on(&self, block: Sequence, own: Digest) -> Opinion {
        match self.digests.get(&block.0) {
            Some(theirs) if Digest::from_hex(theirs) == Some(own) => Opinion::Same,
            Some(_) => Opinion::Different,
            None if block.0 < self.oldest => Opinion::Gone,
            None => Opinion::Unknown,
        }
    }
}
