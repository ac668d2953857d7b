//! Decides how to respond to other nodes' requests.

use crate::{LedgerStatus, MembershipState};
use outvote_crypto::Check;
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::news::{CopyRequest, GossipResponse, MembershipStatement};
use outvote_types::{CheckpointCertificate, Domain, Epoch, PublicKey};

impl MembershipState {
    /// Builds the response to a request for gossip with the proofs from epoch `from` onwards.
    #[must_use]
    pub fn gossip_response(&self, from: Epoch, ledger: LedgerStatus) -> GossipResponse {
        let epoch = self.lineage.epoch();
        GossipResponse {
            epoch,
            executed: ledger.executed,
            may_vote: self.counts_for_next_quorum(ledger.is_repairing),
            is_in_epoch: self.own.entered == Some(epoch),
            first: (from.0 == 0).then(|| self.lineage.first().clone()),
            gossip: self.gossip(from),
        }
    }

    /// C17: returns the latest stable checkpoint of any committee, which this node may know only
    /// from gossip.
    #[must_use]
    pub fn stable_checkpoint(&self) -> Option<&CheckpointCertificate> {
        let earlier =
            self.earlier_stable.as_ref().filter(|_| !injected_bugs::is_on(Bug::ChangeForgetsCheckpoint));
        self.stable.as_ref().or(earlier)
    }

    /// H18: returns the signature that must be valid before the node with link key `link_key`
    /// serves a copy request, or `None` if it must refuse. Blocks contain users' private commands,
    /// so only members and the new machines of an open change may fetch them.
    #[must_use]
    pub fn copy_permission(&self, request: &CopyRequest, link_key: PublicKey) -> Option<Check> {
        let present = self.lineage.present();
        let mut allowed = present.members.iter().chain(self.newcomers());
        let may_ask = allowed.any(|member| member.consensus_key == request.requester);
        // H21: a former member keeps serving until the next committee has the state.
        let may_answer =
            present.members.iter().any(|member| member.link_key == link_key) || !self.has_taken_over();
        (may_ask && may_answer).then(|| {
            let statement = MembershipStatement::Query { to: link_key, fetch: request.fetch.clone() };
            let bytes = statement.signing_bytes(&Domain::clients(&present.cluster_id()));
            Check { key: request.requester, bytes, signature: request.signature }
        })
    }
}
