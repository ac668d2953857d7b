//! A series of requests to one member, which yields its state digest and either the next blocks or
//! a checkpoint (H18).

use super::ledger::Position;
use super::{CopyAnswer, CopyVerifier};
use outvote_types::{CheckpointCertificate, Data, Digest, Fetch, Member, OrderedBlock, ReplicaId, Sequence};

/// The replica ID of a node that is not in the current committee.
pub const NOT_A_MEMBER: ReplicaId = ReplicaId(u16::MAX);
/// The maximum number of ancestors of a committed block that are fetched one by one.
const BRIDGE_BLOCKS: u64 = 4096;
/// The maximum total size of the ancestors that are fetched one by one.
const BRIDGE_BYTES: u64 = 128 << 20;

/// The result of asking a member for blocks.
pub(super) enum Fetched {
    Blocks(Vec<OrderedBlock>),
    /// The member has no blocks that continue from the requested position, and offers this
    /// checkpoint instead.
    State {
        certificate: CheckpointCertificate,
        /// True if the local state is wrong.
        repair: bool,
    },
}

/// The response that a visit is waiting for.
#[derive(Clone, Copy)]
enum Stage {
    Digest,
    /// The member's stable checkpoint. Without a usable one, the visit asks for blocks if
    /// `then_blocks` is set, and otherwise ends.
    Checkpoint {
        repair: bool,
        then_blocks: bool,
    },
    Range,
    /// The parent of the lowest block so far.
    Ancestor(Sequence),
}

/// The next step of a visit.
pub(super) enum VisitStep {
    /// Request this data, or the state digest if it is `None`.
    Ask(Option<Fetch>),
    Done(Option<Fetched>),
}

pub(super) struct Visit {
    pub(super) member: Member,
    /// The local ledger's position when the visit began.
    pub(super) at: Position,
    /// The last block to fetch.
    last: Sequence,
    /// Set if the visit asks for a checkpoint before it asks for blocks. The value says whether the
    /// local state needs repair.
    checkpoint_first: Option<bool>,
    stage: Stage,
    /// The member's unverified claim of its last executed block and its state digest there.
    pub(super) digest: Option<(Sequence, Digest)>,
    /// The verified blocks so far, highest first.
    blocks: Vec<OrderedBlock>,
    bridge_bytes: u64,
}

impl Visit {
    pub(super) fn new(member: Member, at: Position, last: Sequence, checkpoint_first: Option<bool>) -> Self {
        let stage = Stage::Digest;
        let blocks = Vec::new();
        Self { member, at, last, checkpoint_first, stage, digest: None, blocks, bridge_bytes: 0 }
    }

    pub(super) fn begin(&mut self, wants_digest: bool) -> VisitStep {
        match self.checkpoint_first {
            _ if wants_digest => VisitStep::Ask(None),
            _ if self.at.needs_state => self.ask_for_checkpoint(false, false),
            Some(repair) => self.ask_for_checkpoint(repair, true),
            None => self.ask_for_range(),
        }
    }

    pub(super) fn on_answer(&mut self, verifier: &CopyVerifier, answer: CopyAnswer) -> VisitStep {
        match (self.stage, answer) {
            (Stage::Digest, answer) => {
                if let CopyAnswer::Digest(sequence, digest) = answer {
                    self.digest = Some((sequence, digest));
                }
                self.begin(false)
            }
            (Stage::Checkpoint { repair, .. }, CopyAnswer::Other(Data::Manifest(manifest)))
                if repair || manifest.certificate.sequence > self.at.sequence =>
            {
                VisitStep::Done(Some(Fetched::State { certificate: manifest.certificate, repair }))
            }
            (Stage::Checkpoint { then_blocks: true, .. }, _) => self.ask_for_range(),
            (Stage::Range, CopyAnswer::Other(Data::Gone { oldest })) if oldest > self.at.sequence.next() => {
                self.ask_for_checkpoint(false, false)
            }
            (Stage::Range, CopyAnswer::Range(blocks)) => self.on_range(verifier, blocks),
            (Stage::Range, CopyAnswer::Other(_)) => self.on_range(verifier, Vec::new()),
            (Stage::Ancestor(sequence), CopyAnswer::Block(block))
                if block.sequence() == sequence && !verifier.is_open_end(block.header()) =>
            {
                let parent = block.header().parent;
                self.bridge_bytes += block.header().block_bytes();
                self.blocks.push(block);
                self.bridge_to(Sequence(sequence.0 - 1), parent)
            }
            _ => VisitStep::Done(None),
        }
    }

    fn ask_for_checkpoint(&mut self, repair: bool, then_blocks: bool) -> VisitStep {
        self.stage = Stage::Checkpoint { repair, then_blocks };
        VisitStep::Ask(Some(Fetch::Manifest { replica: NOT_A_MEMBER }))
    }

    fn ask_for_range(&mut self) -> VisitStep {
        let first = self.at.sequence.next();
        if first > self.last {
            // The local block at this position is not the epoch's proven final block, so the state
            // needs repair.
            return self.ask_for_checkpoint(true, false);
        }
        self.stage = Stage::Range;
        VisitStep::Ask(Some(Fetch::Range { first, last: self.last, replica: NOT_A_MEMBER }))
    }

    fn on_range(&mut self, verifier: &CopyVerifier, blocks: Vec<OrderedBlock>) -> VisitStep {
        let wanted = self.at.sequence.next()..=self.last;
        self.blocks = blocks.into_iter().rev().filter(|block| wanted.contains(&block.sequence())).collect();
        let below =
            self.blocks.last().map(|lowest| (Sequence(lowest.sequence().0 - 1), lowest.header().parent));
        // The last blocks of an epoch may have no certificate other than the proof of its final
        // block.
        let final_block = || {
            verifier
                .next_epoch_end(self.at.sequence)
                .map(|final_block| (final_block.sequence, final_block.id()))
        };
        match below.or_else(final_block) {
            Some((sequence, id)) => self.bridge_to(sequence, id),
            None => VisitStep::Done(None),
        }
    }

    /// Follows the chain down from the committed block with this sequence number and ID, until it
    /// reaches the local position.
    fn bridge_to(&mut self, sequence: Sequence, id: Digest) -> VisitStep {
        if sequence > self.at.sequence {
            if sequence.since(self.at.sequence) > BRIDGE_BLOCKS || self.bridge_bytes > BRIDGE_BYTES {
                return self.ask_for_checkpoint(false, false);
            }
            self.stage = Stage::Ancestor(sequence);
            return VisitStep::Ask(Some(Fetch::Block { id, replica: NOT_A_MEMBER }));
        }
        if id != self.at.id {
            // H20: former members' keys can sign a different history, but not one that leads to the
            // proven final block. The local state must therefore be wrong.
            return self.ask_for_checkpoint(true, false);
        }
        VisitStep::Done(Some(Fetched::Blocks(self.blocks.drain(..).rev().collect())))
    }
}
