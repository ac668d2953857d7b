//! Tracks outstanding state transfer requests, so that unrequested responses can be dropped.

use outvote_types::injected_bugs::{self, Bug};
use outvote_types::{Data, Fetch, ReplicaId};
use std::collections::BTreeSet;

/// The maximum number of outstanding requests per peer. The transfer asks a peer for one piece at a
/// time, so the peer never answered the other requests.
const OPEN_PER_PEER_MAX: usize = 4;

/// The meaning of a "gone" response for the state transfer.
#[derive(Debug)]
pub(crate) enum Refusal {
    /// No state was requested from this peer.
    Unrelated,
    /// The peer does not have the requested state.
    OfState,
    /// The response refuses either a request for blocks or this request, which must be repeated.
    Ambiguous(Fetch),
}

/// The outstanding state transfer requests, each with the peer that was asked.
#[derive(Debug, Default)]
pub(crate) struct StateFetches {
    /// The requests in the order in which they were last sent.
    open: Vec<(ReplicaId, Fetch)>,
    /// The peers that have not yet answered a request for blocks from the protocol.
    blocks: BTreeSet<ReplicaId>,
}

impl StateFetches {
    pub(crate) fn len(&self) -> usize {
        self.open.len()
    }

    /// Records a request. The limit is per peer, so that a silent peer cannot displace requests to
    /// other peers and thereby end a long transfer.
    pub(crate) fn ask(&mut self, to: ReplicaId, fetch: Fetch) {
        if self.open.iter().filter(|(peer, _)| *peer == to).count() >= OPEN_PER_PEER_MAX {
            self.open.retain(|(peer, _)| *peer != to);
        }
        let request = (to, fetch);
        self.open.retain(|earlier| *earlier != request);
        self.open.push(request);
    }

    /// Returns true if `data` answers an outstanding request to `from`, without closing that
    /// request.
    pub(crate) fn is_answer(&self, from: ReplicaId, data: &Data, me: ReplicaId) -> bool {
        self.position(from, data, me).is_some()
    }

    fn position(&self, from: ReplicaId, data: &Data, me: ReplicaId) -> Option<usize> {
        let request = (from, answered_fetch(data, me)?);
        self.open.iter().position(|open| *open == request)
    }

    /// Closes the request to `from` that `data` answers. Returns false if there is none.
    pub(crate) fn close(&mut self, from: ReplicaId, data: &Data, me: ReplicaId) -> bool {
        // C10: drop responses that were not requested.
        self.position(from, data, me).map(|at| self.open.remove(at)).is_some()
    }

    /// Returns true if any state transfer request to `from` is outstanding.
    pub(crate) fn has_outstanding(&self, from: ReplicaId) -> bool {
        self.open.iter().any(|(peer, _)| *peer == from)
    }

    /// Records that the protocol has asked this peer for blocks.
    pub(crate) fn ask_for_blocks(&mut self, to: ReplicaId) {
        self.blocks.insert(to);
    }

    /// Records that this peer has answered a request for blocks.
    pub(crate) fn on_blocks(&mut self, from: ReplicaId) {
        self.blocks.remove(&from);
    }

    /// C10: handles a "gone" response, which does not say which data is gone.
    ///
    /// If blocks were requested too, the response is applied to them, because a peer discards the
    /// blocks below its checkpoint. It may have been meant for the state, so the latest request for
    /// the state is repeated, at most once for each request for blocks. That duplicate can cost one
    /// surplus chunk, or double the peer's timeout, up to the limit of 16 seconds.
    pub(crate) fn gone(&mut self, from: ReplicaId) -> Refusal {
        let awaits_blocks = self.blocks.remove(&from);
        match self.open.iter().rfind(|(peer, _)| *peer == from) {
            None => Refusal::Unrelated,
            Some(_) if awaits_blocks && injected_bugs::is_on(Bug::AmbiguousGoneForgotten) => {
                Refusal::Unrelated
            }
            Some((_, latest)) if awaits_blocks => Refusal::Ambiguous(latest.clone()),
            Some(_) => {
                self.open.retain(|(peer, _)| *peer != from);
                Refusal::OfState
            }
        }
    }

    /// Discards all outstanding requests when a transfer starts or ends.
    pub(crate) fn clear(&mut self) {
        self.open.clear();
    }
}

/// Returns the state transfer request that `data` answers, or `None` for other data.
fn answered_fetch(data: &Data, me: ReplicaId) -> Option<Fetch> {
    match data {
        Data::Manifest(_) => Some(Fetch::Manifest { replica: me }),
        Data::Bucket { checkpoint, bucket, after, .. } => Some(Fetch::Bucket {
            checkpoint: *checkpoint,
            bucket: *bucket,
            after: after.clone(),
            replica: me,
        }),
        _ => None,
    }
}
