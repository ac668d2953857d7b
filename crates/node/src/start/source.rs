//! One member that is copied from (H18). Nothing comes out of here that was not judged.

use super::copied::Judge;
use super::stint::Seat;
use crate::process::NO_PLACE;
use crate::serving::Line;
use outvote_types::news::{Copied, CopyQuestion, Word};
use outvote_types::{
    CheckpointCertificate, Data, Digest, Domain, Fetch, Member, Ordered, Sequence, ToClient, ToReplica,
};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Mutex;

/// How long an answer is waited for: megabytes, on a slow line. Others are asked meanwhile.
const PATIENCE: Duration = Duration::from_secs(60);
/// Blocks that are fetched one by one at most, below one that is known to be committed.
const BRIDGE_BLOCKS: u64 = 4096;
/// Bytes of those at most.
const BRIDGE_BYTES: u64 = 128 << 20;

/// Where a ledger stands.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Position {
    pub(super) sequence: Sequence,
    pub(super) id: Digest,
}

/// What came of asking for blocks.
pub(super) enum Fetched {
    Blocks(Vec<Ordered>),
    /// It has no blocks that go on from there, and this state instead.
    State {
        certificate: CheckpointCertificate,
        /// Whether its blocks are committed and come another way: the asker's state is wrong then.
        repair: bool,
    },
}

#[derive(Clone)]
pub(super) struct Source {
    seat: Arc<Seat>,
    judge: Arc<Judge>,
    member: Member,
    line: Arc<Mutex<Line>>,
}

impl Source {
    pub(super) fn new(seat: &Arc<Seat>, judge: &Arc<Judge>, member: Member) -> Self {
        Self { seat: Arc::clone(seat), judge: Arc::clone(judge), member, line: Arc::default() }
    }

    /// H18: the question is signed, for this one member.
    async fn ask(&self, fetch: Option<Fetch>) -> Option<Copied> {
        let (Seat { state, scheme, .. }, to) = (&*self.seat, self.member.link_key);
        let address = state.changes.known().addresses.place(&self.member.consensus_key)?.address.clone();
        let clients = Domain::clients(&state.identity().committee.committee.cluster_id());
        let signature = scheme.sign(&Word::Question { to, fetch: fetch.clone() }.signing_bytes(&clients));
        let question =
            [ToReplica::Copy(Box::new(CopyQuestion { asker: scheme.public_key(), fetch, signature }))];
        match self.line.lock().await.ask_of(&address, to, &question, PATIENCE).await {
            Ok(ToClient::Copied(copied)) => Some(*copied),
            _ => None,
        }
    }

    /// A manifest's signatures hold. Blocks are not judged yet, and a bucket is the ledger's to
    /// judge.
    pub(super) async fn data(&self, fetch: Fetch) -> Option<Data> {
        let Copied::Data(data) = self.ask(Some(fetch)).await? else { return None };
        let is_settled = self.seat.state.changes.known().is_settled();
        let is_forged =
            matches!(&data, Data::Manifest(manifest) if !self.judge.is_manifest(manifest, is_settled));
        (!is_forged).then_some(data)
    }

    /// Its last executed block, and its state's digest there, by its own word.
    pub(super) async fn digest(&self) -> Option<(Sequence, Digest)> {
        let Copied::Digest(sequence, digest) = self.ask(None).await? else { return None };
        Some((sequence, digest))
    }

    /// Its stable checkpoint: one above this position, or any in the place of a wrong state.
    pub(super) async fn state(&self, at: Position, repair: bool) -> Option<Fetched> {
        let Data::Manifest(manifest) = self.data(Fetch::Manifest { replica: NO_PLACE }).await? else {
            return None;
        };
        let certificate = manifest.certificate;
        (repair || certificate.sequence > at.sequence).then_some(Fetched::State { certificate, repair })
    }

    /// The next blocks, up to `last` at most.
    pub(super) async fn blocks(&self, at: Position, last: Sequence) -> Option<Fetched> {
        let first = at.sequence.next();
        if first > last {
            // It is not the border that stands at the border's place.
            return self.state(at, true).await;
        }
        let mut blocks = match self.data(Fetch::Range { first, last, replica: NO_PLACE }).await? {
            Data::Range { blocks, certificate } => {
                self.judge.range(blocks.into_inner(), certificate).unwrap_or_default()
            }
            Data::Gone { oldest } if oldest > first => return self.state(at, false).await,
            _ => Vec::new(),
        };
        blocks.retain(|block| (first..=last).contains(&block.sequence()));
        // Blocks below a border may have no certificate but its proof.
        let border = || self.judge.border_above(at.sequence).map(|border| (border.sequence, border.id()));
        let below = blocks.first().map(|lowest| (Sequence(lowest.sequence().0 - 1), lowest.header().parent));
        let ((mut sequence, mut id), mut bridge, mut bytes) = (below.or_else(border)?, Vec::new(), 0);
        while sequence > at.sequence {
            if sequence.since(at.sequence) > BRIDGE_BLOCKS || bytes > BRIDGE_BYTES {
                return self.state(at, false).await;
            }
            let Data::Block(block) = self.data(Fetch::Block { id, replica: NO_PLACE }).await? else {
                return None;
            };
            let block = self.judge.block(id, *block)?;
            if block.sequence() != sequence || self.judge.is_open_end(block.header()) {
                return None;
            }
            (sequence, id) = (Sequence(sequence.0 - 1), block.header().parent);
            bytes += block.header().block_bytes();
            bridge.push(block);
        }
        if id != at.id {
            // H20: former keys can sign another past, but none that leads to the proven border.
            return self.state(at, true).await;
        }
        Some(Fetched::Blocks(bridge.into_iter().rev().chain(blocks).collect()))
    }
}
