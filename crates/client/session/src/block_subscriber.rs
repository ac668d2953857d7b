//! The client side of the stream of committed blocks. A block is accepted only when `f + 1`
//! replicas send identical copies.

use crate::subscriber_output::{CommittedBlock, SubscriberOutput};
use crate::timers::after_ms;
use crate::verifier::{ReplyVerifier, SharedVerify};
use outvote_crypto::Keyring;
use outvote_types::client::{FOLLOW_WINDOW_BLOCKS, StreamedOperation, ToClient, ToReplica};
use outvote_types::{
    Committee, Digest, Header, Instant, QuorumError, ReplicaId, Reply, Sequence, Signed, encode, merkle,
};
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

/// Maximum number of blocks buffered per replica beyond the last accepted block. Later blocks are
/// dropped and requested again.
const MAX_BLOCKS_AHEAD: usize = 2 * FOLLOW_WINDOW_BLOCKS as usize;
/// Maximum number of operations in one streamed block, including the held operations that it
/// releases (E3). A replica that sends more is reported as faulty.
const MAX_BLOCK_OPERATIONS: usize = 1 << 18;
/// Maximum number of bytes buffered per replica. No valid block is larger, even with all the held
/// requests that it may release (N8, E3, E12).
const MAX_BUFFERED_BYTES: usize = 128 * 1024 * 1024;
/// The memory overhead charged per buffered operation, in addition to its payload and result.
const OPERATION_BYTES: usize = 256;
/// How many milliseconds to wait for the other subscribed replicas after one has sent the next
/// block, before subscribing to all replicas.
const STALL_TIMEOUT_MS: u64 = 500;
/// Maximum number of times that the wait doubles when resubscribing does not help. The backoff is
/// needed because each resubscription restarts the next block, so a large block could never
/// complete over a slow connection.
const MAX_DOUBLINGS: u32 = 6;

/// One replica's copy of a block, possibly with only its first pages of operations.
#[derive(Debug)]
struct BlockCopy {
    header: Header,
    reply: Signed<Reply>,
    operations: Vec<StreamedOperation>,
    /// The memory charged for `operations`.
    bytes: usize,
    /// The Merkle root of the result leaves so far. It is computed incrementally, because a liar
    /// could send one page per operation, and rehashing everything for each page would take
    /// quadratic time.
    leaves: merkle::IncrementalRoot,
    /// Set once all operations have arrived: a digest of everything except the signature, for
    /// comparing the replicas' copies.
    complete: Option<Digest>,
}

/// Streams the committed blocks from a given sequence number onwards.
///
/// For exactly-once processing, store each block's sequence number atomically with its effects, and
/// resume from the next number.
pub struct BlockSubscriber {
    next: Sequence,
    /// The last block that the consumer has processed.
    consumed: Sequence,
    verifier: ReplyVerifier,
    up: Vec<bool>,
    subscribed: Vec<bool>,
    copies: Vec<VecDeque<BlockCopy>>,
    gone: BTreeMap<ReplicaId, Sequence>,
    parent: Option<Digest>,
    stalled_at: Option<Instant>,
    /// The number of times that the subscriber has resubscribed after a stall since its buffers
    /// were last empty. Drives the exponential backoff.
    failed_attempts: u32,
    outputs: Vec<SubscriberOutput>,
}

impl BlockSubscriber {
    /// Creates a subscriber that starts at block `from`. The log's first block is 1.
    ///
    /// # Errors
    /// Fails if the committee's size is not supported in its mode.
    pub fn new(committee: &Committee, verify: SharedVerify, from: Sequence) -> Result<Self, QuorumError> {
        let n = committee.quorum()?.n();
        let next = from.max(Sequence(1));
        Ok(Self {
            next,
            consumed: Sequence(next.0 - 1),
            verifier: ReplyVerifier::new(Arc::new(Keyring::new(committee.clone())), verify),
            up: vec![false; n],
            subscribed: vec![false; n],
            copies: (0..n).map(|_| VecDeque::new()).collect(),
            gone: BTreeMap::new(),
            parent: None,
            stalled_at: None,
            failed_attempts: 0,
            outputs: Vec::new(),
        })
    }

    /// Returns the sequence number of the next block. Store it as the cursor from which to resume.
    #[must_use]
    pub const fn next(&self) -> Sequence {
        self.next
    }

    /// Reports that the connection to `peer` came up or went down.
    pub fn on_link(&mut self, now: Instant, peer: ReplicaId, up: bool) {
        let Some(slot) = self.up.get_mut(peer.index()) else { return };
        *slot = up;
        self.unsubscribe(peer);
        self.subscribe(now);
    }

    /// Switches to a new committee and keeps the position in the stream. All connections are then
    /// considered down (H22).
    ///
    /// # Errors
    /// Fails in the same cases as [`BlockSubscriber::new`].
    pub fn switch_committee(
        &mut self,
        committee: &Committee,
        verify: SharedVerify,
    ) -> Result<(), QuorumError> {
        let mut outputs = self.drain();
        outputs.retain(|output| !matches!(output, SubscriberOutput::Send { .. }));
        *self = Self {
            consumed: self.consumed,
            parent: self.parent,
            outputs,
            ..Self::new(committee, verify, self.next)?
        };
        Ok(())
    }

    fn unsubscribe(&mut self, peer: ReplicaId) {
        if let Some(slot) = self.subscribed.get_mut(peer.index()) {
            *slot = false;
        }
        if let Some(copies) = self.copies.get_mut(peer.index()) {
            copies.clear();
        }
        self.gone.remove(&peer);
    }

    /// Returns true if the consumer has kept up enough for a new subscription. Each subscription
    /// delivers a full window of blocks regardless of flow control, and a liar can trigger
    /// resubscriptions by sending the next block alone. Without this check, unconsumed blocks would
    /// pile up.
    const fn has_room(&self) -> bool {
        self.next.0 <= self.consumed.0.saturating_add(FOLLOW_WINDOW_BLOCKS)
    }

    /// Keeps `f + 1` replicas subscribed, or all of them if those do not agree in time.
    fn subscribe(&mut self, now: Instant) {
        if !self.has_room() {
            return;
        }
        let quorum = self.verifier.keyring().quorum();
        let is_stalled = self.stalled_at.is_some_and(|since| now >= after_ms(since, STALL_TIMEOUT_MS));
        let is_slow_start = !is_stalled && self.failed_attempts == 0 && self.gone.is_empty();
        let wanted = if is_slow_start { quorum.weak() } else { quorum.n() };
        for to in quorum.members() {
            let subscribed = self.subscribed.iter().filter(|subscribed| **subscribed).count();
            if subscribed >= wanted {
                return;
            }
            let index = to.index();
            // B1: a replica that exceeded its buffer limit is resubscribed only once the buffer is
            // at most half full.
            let is_full = held(&self.copies[index]) > MAX_BUFFERED_BYTES / 2;
            if self.up[index] && !self.subscribed[index] && !is_full {
                self.subscribed[index] = true;
                self.outputs
                    .push(SubscriberOutput::Send { to, message: ToReplica::Follow { from: self.next } });
            }
        }
    }

    /// Handles a message from the authenticated connection to `from`. Ignores messages that are not
    /// part of the block stream.
    pub fn on_message(&mut self, now: Instant, from: ReplicaId, message: ToClient) {
        match message {
            ToClient::Block { header, reply, operations } => {
                self.on_block(from, header.body, reply, operations.into_inner());
                self.advance(now);
            }
            ToClient::StreamGone { oldest } if oldest > self.next => {
                self.gone.insert(from, oldest);
                self.subscribe(now);
                let quorum = self.verifier.keyring().quorum();
                // A replica that was offline for a long time has a gap in its archive, but others
                // may still have the block. Give up only if fewer than `f + 1` replicas remain.
                if self.gone.len() > quorum.n() - quorum.weak() {
                    self.give_up();
                } else if self.gone.len() >= quorum.weak() {
                    // Wait for the remaining replicas, but with a timeout, because some may be
                    // permanently offline.
                    self.stalled_at.get_or_insert(now);
                }
            }
            _ => {}
        }
    }

    /// Reports that the next block has been pruned.
    fn give_up(&mut self) {
        // Report the lowest claimed sequence number, so that resuming there skips nothing that an
        // honest replica still has.
        if let Some(oldest) = self.gone.values().min() {
            self.outputs.push(SubscriberOutput::Gone(*oldest));
        }
    }

    fn report_misbehaviour(&mut self, replica: ReplicaId, why: &'static str) {
        self.outputs.push(SubscriberOutput::Misbehaviour { replica, why });
    }

    fn on_block(
        &mut self,
        from: ReplicaId,
        header: Header,
        reply: Signed<Reply>,
        operations: Vec<StreamedOperation>,
    ) {
        if header.sequence < self.next || !self.subscribed.get(from.index()).copied().unwrap_or(false) {
            return;
        }
        let id = header.id();
        let fits = reply.body.sequence == header.sequence && reply.body.id == id;
        let answers_fit =
            operations.iter().all(|operation| operation.answer.digest() == operation.leaf.answer);
        if !fits || !answers_fit || !self.verifier.is_reply_signed_by(from, &reply) {
            return self.report_misbehaviour(
                from,
                "a streamed block that does not match the replica's signed reply",
            );
        }
        let next = self.next;
        let Some(copies) = self.copies.get_mut(from.index()) else { return };
        let expected = copies.back().map_or(next, |last| match last.complete {
            Some(_) => last.header.sequence.next(),
            None => last.header.sequence,
        });
        if header.sequence != expected {
            // Ignore a gap, or a duplicate after a reconnect. Missing blocks are requested again
            // later.
            return;
        }
        if copies.back().is_none_or(|last| last.complete.is_some()) {
            if copies.len() >= MAX_BLOCKS_AHEAD {
                return;
            }
            let operations = Vec::new();
            let leaves = merkle::IncrementalRoot::default();
            copies.push_back(BlockCopy { header, reply, operations, bytes: 0, leaves, complete: None });
        }
        let bytes: usize = operations.iter().map(size).sum();
        if held(copies) + bytes > MAX_BUFFERED_BYTES {
            // Drop the incomplete block and keep the complete ones. If there are none, this block
            // alone exceeds the maximum size, so the replica is lying.
            copies.pop_back();
            self.subscribed[from.index()] = false;
            if copies.is_empty() {
                self.report_misbehaviour(from, "a streamed block that exceeds the size limit");
            }
            return;
        }
        let Some(open) = copies.back_mut() else { return };
        let is_next_page =
            operations.first().is_none_or(|first| first.position as usize == open.operations.len())
                && open.header.id() == id
                && open.operations.len() + operations.len() <= MAX_BLOCK_OPERATIONS;
        if !is_next_page {
            return self.report_misbehaviour(from, "pages of a block in the wrong order");
        }
        let is_empty = operations.is_empty();
        open.bytes += bytes;
        open.add(operations);
        // An empty page is only valid for a block without operations, and then it completes the
        // block.
        if is_empty && open.complete.is_none() {
            self.report_misbehaviour(from, "an empty page of an incomplete block");
        }
    }

    /// Emits each consecutive block for which `f + 1` replicas have sent identical copies.
    fn advance(&mut self, now: Instant) {
        let mut has_advanced = false;
        while let Some(block) = self.take_next() {
            has_advanced = true;
            self.parent = Some(block.header.id());
            self.next = block.header.sequence.next();
            for copies in &mut self.copies {
                while copies.front().is_some_and(|first| first.header.sequence < self.next) {
                    copies.pop_front();
                }
            }
            self.gone.clear();
            self.outputs.push(SubscriberOutput::Block(Box::new(block)));
        }
        if has_advanced {
            self.stalled_at = None;
            if self.copies.iter().all(VecDeque::is_empty) {
                self.failed_attempts = 0;
            }
        }
        // Some subscribed replicas have sent the next block and others have not, so one of them is
        // lying or lagging. Start the stall timer.
        if self.has_room() && self.copies.iter().any(|copies| !copies.is_empty()) {
            self.stalled_at.get_or_insert(now);
        }
    }

    fn take_next(&mut self) -> Option<CommittedBlock> {
        let weak = self.verifier.keyring().quorum().weak();
        let heads: Vec<&BlockCopy> = self
            .copies
            .iter()
            .filter_map(VecDeque::front)
            .filter(|first| first.header.sequence == self.next && first.complete.is_some())
            .filter(|first| self.parent.is_none_or(|parent| parent == first.header.parent))
            .collect();
        let chosen =
            heads.iter().find(|a| heads.iter().filter(|b| a.complete == b.complete).count() >= weak)?;
        let equal = heads.iter().filter(|head| head.complete == chosen.complete);
        let proof = equal.take(weak).map(|head| head.reply.clone()).collect();
        Some(CommittedBlock { header: chosen.header.clone(), operations: chosen.operations.clone(), proof })
    }

    /// Acknowledges that the consumer has processed all blocks through `upto`, which lets the
    /// replicas send more.
    pub fn consumed(&mut self, now: Instant, upto: Sequence) {
        self.consumed = self.consumed.max(upto);
        self.subscribe(now);
        for to in self.verifier.keyring().quorum().members().filter(|id| self.subscribed[id.index()]) {
            self.outputs.push(SubscriberOutput::Send { to, message: ToReplica::More { upto } });
        }
    }

    /// Handles expired timers. Call this at the time returned by `wake_at`.
    pub fn tick(&mut self, now: Instant) {
        if self.wake_at().is_some_and(|at| now >= at) {
            let weak = self.verifier.keyring().quorum().weak();
            if self.failed_attempts == MAX_DOUBLINGS && self.gone.len() >= weak {
                self.give_up();
            }
            self.subscribe(now);
            self.restart_stuck();
            self.failed_attempts = (self.failed_attempts + 1).min(MAX_DOUBLINGS);
            // The stall timer restarts when a replica next sends a block.
            self.stalled_at = None;
        }
    }

    /// Restarts the stream from every subscribed replica, because some may have dropped the
    /// subscription or sent a conflicting block.
    fn restart_stuck(&mut self) {
        for to in self.verifier.keyring().quorum().members() {
            let index = to.index();
            if self.subscribed[index] && self.up[index] {
                self.copies[index].clear();
                self.outputs
                    .push(SubscriberOutput::Send { to, message: ToReplica::Follow { from: self.next } });
            }
        }
    }

    /// Returns the time at which [`BlockSubscriber::tick`] should next be called.
    #[must_use]
    pub fn wake_at(&self) -> Option<Instant> {
        self.stalled_at.map(|since| after_ms(since, STALL_TIMEOUT_MS << self.failed_attempts))
    }

    /// Takes the queued messages to send and events to report, in order.
    #[must_use]
    pub fn drain(&mut self) -> Vec<SubscriberOutput> {
        core::mem::take(&mut self.outputs)
    }
}

/// Returns the memory charged for buffering an operation.
fn size(operation: &StreamedOperation) -> usize {
    OPERATION_BYTES + operation.payload.len() + operation.answer.length()
}

fn held(copies: &VecDeque<BlockCopy>) -> usize {
    copies.iter().map(|block| block.bytes).sum()
}

impl BlockCopy {
    /// Appends a page of operations. The block is complete once its leaves hash to the signed
    /// result root.
    fn add(&mut self, page: Vec<StreamedOperation>) {
        page.iter().for_each(|operation| self.leaves.push(operation.leaf.digest()));
        self.operations.extend(page);
        if self.leaves.root() == self.reply.body.result_root {
            // The result root does not cover payloads and authors, so include them in the digest on
            // which replicas must agree.
            let bytes = encode(&self.operations);
            self.complete =
                Some(Digest::of_parts(&[&self.reply.body.id.0, &self.reply.body.result_root.0, &bytes]));
        }
    }
}
