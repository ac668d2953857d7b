//! R18: tells other members this replica's result roots and state digests, for their feeds.

use super::ConnectionId;
use super::lookups::Lookups;
use crate::process::NodeError;
use crate::serving::ResultRoots;
use crate::serving::confirmation_report::{ConfirmationReport, Topic};
use outvote_types::{Blob, ToClient};

impl Lookups {
    pub(super) fn send_confirmation(
        &mut self,
        id: ConnectionId,
        query: u64,
        topic: Topic,
    ) -> Result<(), NodeError> {
        let state = &self.state;
        // R16: a result root would confirm a stranger's guess at a private result.
        let members = &state.identity().committee.committee.members;
        let is_member = members.iter().any(|member| state.proven_keys.has(id, &member.consensus_key));
        let report = match topic {
            // C4, E21: a replica confirms only what it would also tell a client.
            _ if !is_member || !state.policy.may_reply() => ConfirmationReport::default(),
            Topic::Results(first) => {
                let oldest = self.oldest_shown();
                let executed = *state.status.executed().borrow();
                let digests = ResultRoots::read(&self.archive, first.max(oldest), executed)?.roots;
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
