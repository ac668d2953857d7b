//! Fetches blocks and state from one member, for a node that is copying the cluster's data (H18).
//! All data is verified before it is used.

use super::copy_verifier::CopyVerifier;
use super::epoch_runtime::NodeResources;
use crate::process::NOT_A_MEMBER;
use crate::serving::PeerConnection;
use outvote_types::news::{CopyRequest, CopyResponse, MembershipStatement};
use outvote_types::{
    CheckpointCertificate, Data, Digest, Domain, Fetch, Member, OrderedBlock, Sequence, ToClient, ToReplica,
};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Mutex;

/// The timeout for a response, which may be several megabytes on a slow connection. Other members
/// are asked in the meantime.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(60);
/// The maximum number of ancestors of a committed block that are fetched one by one.
const BRIDGE_BLOCKS: u64 = 4096;
/// The maximum total size of the ancestors that are fetched one by one.
const BRIDGE_BYTES: u64 = 128 << 20;

/// A ledger's last executed block.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Position {
    pub(super) sequence: Sequence,
    pub(super) id: Digest,
}

/// The result of asking a member for blocks.
pub(super) enum Fetched {
    Blocks(Vec<OrderedBlock>),
    /// The member has no blocks that continue from the requested position, and offers this
    /// checkpoint instead.
    State {
        certificate: CheckpointCertificate,
        /// True if the member's committed blocks follow a different chain, which means that the
        /// local state is wrong.
        repair: bool,
    },
}

#[derive(Clone)]
pub(super) struct CopySource {
    resources: Arc<NodeResources>,
    verifier: Arc<CopyVerifier>,
    member: Member,
    line: Arc<Mutex<PeerConnection>>,
}

impl CopySource {
    pub(super) fn new(resources: &Arc<NodeResources>, verifier: &Arc<CopyVerifier>, member: Member) -> Self {
        Self {
            resources: Arc::clone(resources),
            verifier: Arc::clone(verifier),
            member,
            line: Arc::default(),
        }
    }

    /// H18: sends a request whose signature is valid only for this member.
    async fn ask(&self, fetch: Option<Fetch>) -> Option<CopyResponse> {
        let (NodeResources { state, scheme, .. }, to) = (&*self.resources, self.member.link_key);
        let address = state.changes.known().addresses.place(&self.member.consensus_key)?.address.clone();
        let clients = Domain::clients(&state.identity().committee.committee.cluster_id());
        let signature =
            scheme.sign(&MembershipStatement::Question { to, fetch: fetch.clone() }.signing_bytes(&clients));
        let question =
            [ToReplica::Copy(Box::new(CopyRequest { requester: scheme.public_key(), fetch, signature }))];
        match self.line.lock().await.ask_of(&address, to, &question, RESPONSE_TIMEOUT).await {
            Ok(ToClient::Copied(copied)) => Some(*copied),
            _ => None,
        }
    }

    /// Fetches data, and discards a manifest with invalid signatures. The caller must verify
    /// blocks, and the ledger verifies buckets.
    pub(super) async fn data(&self, fetch: Fetch) -> Option<Data> {
        let CopyResponse::Data(data) = self.ask(Some(fetch)).await? else { return None };
        let is_settled = self.resources.state.changes.known().is_flush_done();
        let is_forged =
            matches!(&data, Data::Manifest(manifest) if !self.verifier.is_manifest(manifest, is_settled));
        (!is_forged).then_some(data)
    }

    /// Returns the member's unverified claim of its last executed block and its state digest at
    /// that block.
    pub(super) async fn digest(&self) -> Option<(Sequence, Digest)> {
        let CopyResponse::Digest(sequence, digest) = self.ask(None).await? else { return None };
        Some((sequence, digest))
    }

    /// Fetches the member's stable checkpoint. It must be later than `at`, unless `repair` is set
    /// because the local state is wrong.
    pub(super) async fn state(&self, at: Position, repair: bool) -> Option<Fetched> {
        let Data::Manifest(manifest) = self.data(Fetch::Manifest { replica: NOT_A_MEMBER }).await? else {
            return None;
        };
        let certificate = manifest.certificate;
        (repair || certificate.sequence > at.sequence).then_some(Fetched::State { certificate, repair })
    }

    /// Fetches and verifies the blocks after `at`, up to `last` at most.
    pub(super) async fn blocks(&self, at: Position, last: Sequence) -> Option<Fetched> {
        let first = at.sequence.next();
        if first > last {
            // The local block at this position is not the epoch's proven final block, so the state
            // needs repair.
            return self.state(at, true).await;
        }
        let mut blocks = match self.data(Fetch::Range { first, last, replica: NOT_A_MEMBER }).await? {
            Data::Range { blocks, certificate } => {
                self.verifier.range(blocks.into_inner(), certificate).unwrap_or_default()
            }
            Data::Gone { oldest } if oldest > first => return self.state(at, false).await,
            _ => Vec::new(),
        };
        blocks.retain(|block| (first..=last).contains(&block.sequence()));
        // The last blocks of an epoch may have no certificate other than the proof of its final
        // block.
        let border =
            || self.verifier.next_epoch_end(at.sequence).map(|border| (border.sequence, border.id()));
        let below = blocks.first().map(|lowest| (Sequence(lowest.sequence().0 - 1), lowest.header().parent));
        let ((mut sequence, mut id), mut bridge, mut bytes) = (below.or_else(border)?, Vec::new(), 0);
        while sequence > at.sequence {
            if sequence.since(at.sequence) > BRIDGE_BLOCKS || bytes > BRIDGE_BYTES {
                return self.state(at, false).await;
            }
            let Data::Block(block) = self.data(Fetch::Block { id, replica: NOT_A_MEMBER }).await? else {
                return None;
            };
            let block = self.verifier.block(id, *block)?;
            if block.sequence() != sequence || self.verifier.is_open_end(block.header()) {
                return None;
            }
            (sequence, id) = (Sequence(sequence.0 - 1), block.header().parent);
            bytes += block.header().block_bytes();
            bridge.push(block);
        }
        if id != at.id {
            // H20: former members' keys can sign a different history, but not one that leads to the
            // proven final block. The local state must therefore be wrong.
            return self.state(at, true).await;
        }
        Some(Fetched::Blocks(bridge.into_iter().rev().chain(blocks).collect()))
    }
}
