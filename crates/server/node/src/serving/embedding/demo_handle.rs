//! The calls that only demo clusters and tests need.

use super::NodeHandle;
use crate::process::DemoBehaviour;
use outvote_session::QueryResponse;
use outvote_types::{PublicKey, ResponseStatement, ToClient};
use std::sync::Arc;
use tokio::sync::broadcast;

/// Observes and disturbs a replica of a demo cluster.
#[derive(Clone, Copy, Debug)]
pub struct DemoHandle<'a>(&'a NodeHandle);

impl NodeHandle {
    /// Returns the calls for demo clusters and tests.
    #[doc(hidden)]
    #[must_use]
    pub const fn demo(&self) -> DemoHandle<'_> {
        DemoHandle(self)
    }
}

impl DemoHandle<'_> {
    /// Makes the replica drop the consensus messages of the members with these keys, for tests.
    pub fn cut_off(self, members: Vec<PublicKey>) {
        self.0.state.status.partition.set(members);
    }

    /// Returns how often a demo replica has altered, added or withheld messages because of the
    /// behaviour with this name, since it started or the membership last changed.
    #[must_use]
    pub fn lies_told(self, behaviour: &str) -> u64 {
        self.0.state.identity().lies.get(behaviour)
    }

    /// Returns the response that a demo replica forwards instead of `answered` if it was told to
    /// corrupt responses. It contains the replica's own lie and signature, next to the other
    /// replicas' signatures, which no longer match. Returns `None` on every other replica.
    #[must_use]
    pub fn falsified(self, answered: &QueryResponse) -> Option<QueryResponse> {
        DemoBehaviour::are_possible(self.0.state.identity()).ok()?;
        let me = self.0.me();
        let behaviour = self.0.state.status.read(|report| {
            let own = report.replicas.get(me.index()).filter(|own| own.behaviour != "honest");
            own.map(|own| own.behaviour.clone())
        })?;
        let mut lies = DemoBehaviour::new(self.0.state.identity(), self.0.scheme.as_ref()?);
        lies.switch(&behaviour).ok()?;
        let mut proof = answered.proof.clone();
        let place = proof.iter().position(|outcome| outcome.body.replica == me).unwrap_or(0);
        let own = proof.get_mut(place)?;
        own.body = ResponseStatement { replica: me, ..own.body };
        let honest_response =
            ToClient::Answer { id: 0, outcome: own.clone(), answer: answered.answer.clone() };
        let ToClient::Answer { outcome, answer, .. } = lies.answer(honest_response)? else { return None };
        *own = outcome;
        (answer != answered.answer).then_some(QueryResponse { answer, proof, ..*answered })
    }

    /// Subscribes to this replica's incoming messages and notes, one line each in the format of the
    /// simulator's traces. Returns `None` outside demo clusters. While a subscriber exists, every
    /// message is decoded a second time.
    #[must_use]
    pub fn heard(self) -> Option<broadcast::Receiver<Arc<str>>> {
        Some(self.0.state.recorder.as_ref()?.watch())
    }
}
