//! R18: tells other members this replica's result roots and state digests, for their feeds.

use super::ConnectionId;
use super::lookups::Lookups;
use crate::process::NodeError;
use crate::serving::feed::{ConfirmationReport, Topic};
use outvote_ledger::Archive;
use outvote_types::{Blob, Sequence, ToClient};
use std::collections::BTreeMap;

/// One list of roots ends after this many blocks, or once its blocks have this many bytes.
const BLOCKS_MAX: usize = 1024;
const BYTES_MAX: usize = 4 << 20;

/// Reads the first result roots (E7) of `first..=last`. Block `last` must have been executed.
fn result_roots(
    archive: &Archive,
    first: Sequence,
    last: Sequence,
) -> Result<BTreeMap<u64, String>, NodeError> {
    let mut roots = BTreeMap::new();
    let mut bytes = 0;
    for at in (first.0..=last.0).take(BLOCKS_MAX) {
        if let Some(block) = archive.block(Sequence(at))? {
            roots.insert(at, block.result_root.to_hex());
            bytes += block.bytes();
        }
        if bytes >= BYTES_MAX {
            break;
        }
    }
    Ok(roots)
}

impl Lookups {
    pub(super) fn send_confirmation(
        &mut self,
        id: ConnectionId,
        query: u64,
        topic: Topic,
    ) -> Result<(), NodeError> {
        let state = &self.state;
        // R16: a result root would confirm a stranger's guess at a private result.
        let is_member = state.proven_keys.is_member(id, &state.identity().committee.committee);
        let report = match topic {
            // C4: a replica confirms only what it would also tell a client.
            _ if !is_member || !state.policy.may_reply() => ConfirmationReport::default(),
            Topic::Results(first) => {
                let oldest = self.archive.oldest();
                let executed = *state.status.executed().borrow();
                let digests = result_roots(&self.archive, first.max(oldest), executed)?;
                ConfirmationReport { oldest: oldest.0, digests }
            }
            Topic::States => {
                ConfirmationReport { oldest: 0, digests: state.status.comparison().request_digests() }
            }
        };
        let json = serde_json::to_vec(&report).ok().and_then(Blob::new).unwrap_or_default();
        self.send(id, ToClient::Report { id: query, json });
        Ok(())
    }
}
