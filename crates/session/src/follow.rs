//! The stream of committed blocks, each taken only when `f + 1` replicas say the same.

use crate::follower_output::{CommittedBlock, FollowerOutput};
use crate::timers::after_ms;
use crate::verifier::{ReplyVerifier, SharedVerify};
use outvote_crypto::Keyring;
use outvote_types::client::{FOLLOW_WINDOW_BLOCKS, StreamedOperation, ToClient, ToReplica};
use outvote_types::{
    Committee, Digest, Header, Instant, QuorumError, ReplicaId, Reply, Sequence, Signed, encode, merkle,
};
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

/// Blocks beyond the last taken one that are held per replica at most; what comes later is asked
/// for again.
const MAX_BLOCKS_AHEAD: usize = 2 * FOLLOW_WINDOW_BLOCKS as usize;
/// Operations that one block of the stream shows at most, with those that it releases (E3); a
/// replica that shows more is not believed.
const MAX_SHOWN_OPERATIONS: usize = 1 << 18;
/// Bytes that are held of one replica at most: no block comes to more, with all that it may release
/// (N8, E3, E12).
const MAX_SHOWN_BYTES: usize = 128 * 1024 * 1024;
/// What an operation of the stream takes besides its payload and its answer.
const OPERATION_BYTES: usize = 256;
/// How long a replica may lag behind another that showed the next block before all are followed,
/// milliseconds.
const PATIENCE_MS: u64 = 500;
/// How often that doubles at most while it is in vain to follow them anew: each begins with the
/// next block again, and behind a slow link a long one would never be whole.
const MAX_DOUBLINGS: u32 = 6;

/// A block as one replica shows it, perhaps only its first pages.
#[derive(Debug)]
struct Shown {
    header: Header,
    reply: Signed<Reply>,
    operations: Vec<StreamedOperation>,
    /// What they take.
    bytes: usize,
    /// Over their leaves. Hashed as they come: a liar may send a page for each operation, and they
    /// must not all be hashed for each page.
    leaves: merkle::Growing,
    /// Set when the operations are all there: the digest of everything but the signature.
    complete: Option<Digest>,
}

/// Follows the committed blocks from a place on. To resume exactly once, store the sequence of the
/// last block together with its effects and start at the next.
pub struct Follower {
    next: Sequence,
    /// The last block that the consumer has dealt with.
    taken: Sequence,
    verifier: ReplyVerifier,
    up: Vec<bool>,
    followed: Vec<bool>,
    shown: Vec<VecDeque<Shown>>,
    gone: BTreeMap<ReplicaId, Sequence>,
    parent: Option<Digest>,
    stalled_at: Option<Instant>,
    /// How often all were followed anew in vain since nothing was left to be agreed on.
    in_vain: u32,
    outputs: Vec<FollowerOutput>,
}

impl Follower {
    /// A follower whose first block is `from` (the first of all is 1).
    ///
    /// # Errors
    /// When the committee has a size that Byzantine agreement cannot serve.
    pub fn new(committee: &Committee, verify: SharedVerify, from: Sequence) -> Result<Self, QuorumError> {
        let n = committee.quorum()?.n();
        let next = from.max(Sequence(1));
        Ok(Self {
            next,
            taken: Sequence(next.0 - 1),
            verifier: ReplyVerifier::new(Arc::new(Keyring::new(committee.clone())), verify),
            up: vec![false; n],
            followed: vec![false; n],
            shown: (0..n).map(|_| VecDeque::new()).collect(),
            gone: BTreeMap::new(),
            parent: None,
            stalled_at: None,
            in_vain: 0,
            outputs: Vec::new(),
        })
    }

    /// The next block's place: what to store as the cursor.
    #[must_use]
    pub const fn next(&self) -> Sequence {
        self.next
    }

    /// A link came up or went down.
    pub fn on_link(&mut self, now: Instant, peer: ReplicaId, up: bool) {
        let Some(slot) = self.up.get_mut(peer.index()) else { return };
        *slot = up;
        self.unfollow(peer);
        self.follow_some(now);
    }

    /// Goes on where it is, with another committee and all links down (H22).
    ///
    /// # Errors
    /// As [`Follower::new`].
    pub fn enter(&mut self, committee: &Committee, verify: SharedVerify) -> Result<(), QuorumError> {
        let mut outputs = self.drain();
        outputs.retain(|output| !matches!(output, FollowerOutput::Send { .. }));
        *self = Self {
            taken: self.taken,
            parent: self.parent,
            outputs,
            ..Self::new(committee, verify, self.next)?
        };
        Ok(())
    }

    fn unfollow(&mut self, peer: ReplicaId) {
        if let Some(slot) = self.followed.get_mut(peer.index()) {
            *slot = false;
        }
        if let Some(shown) = self.shown.get_mut(peer.index()) {
            shown.clear();
        }
        self.gone.remove(&peer);
    }

    /// Whether more may be asked for. A replica that is followed anew sends a window of blocks
    /// whatever was taken, and a replica that shows the next block by itself could bring that about
    /// again and again: all would pile up here.
    const fn has_room(&self) -> bool {
        self.next.0 <= self.taken.0.saturating_add(FOLLOW_WINDOW_BLOCKS)
    }

    /// Keeps `f + 1` replicas followed, or all of them while those do not agree in time.
    fn follow_some(&mut self, now: Instant) {
        if !self.has_room() {
            return;
        }
        let quorum = self.verifier.keyring().quorum();
        let is_stalled = self.stalled_at.is_some_and(|since| now >= after_ms(since, PATIENCE_MS));
        let is_calm = !is_stalled && self.in_vain == 0 && self.gone.is_empty();
        let wanted = if is_calm { quorum.weak() } else { quorum.n() };
        for to in quorum.members() {
            let followed = self.followed.iter().filter(|followed| **followed).count();
            if followed >= wanted {
                return;
            }
            let index = to.index();
            // B1: one that went too far ahead is followed again when half of what it showed is
            // taken.
            let is_full = held(&self.shown[index]) > MAX_SHOWN_BYTES / 2;
            if self.up[index] && !self.followed[index] && !is_full {
                self.followed[index] = true;
                self.outputs
                    .push(FollowerOutput::Send { to, message: ToReplica::Follow { from: self.next } });
            }
        }
    }

    /// Takes a message from the authenticated link of `from`; all but those of the stream are
    /// passed over.
    pub fn on_message(&mut self, now: Instant, from: ReplicaId, message: ToClient) {
        match message {
            ToClient::Block { header, reply, operations } => {
                self.on_block(from, header.body, reply, operations.into_inner());
                self.advance(now);
            }
            ToClient::StreamGone { oldest } if oldest > self.next => {
                self.gone.insert(from, oldest);
                self.follow_some(now);
                let quorum = self.verifier.keyring().quorum();
                // A replica that was away for long has a hole in what it keeps, and the others may
                // show the block all the same.
                if self.gone.len() > quorum.n() - quorum.weak() {
                    self.give_up();
                } else if self.gone.len() >= quorum.weak() {
                    // They have a while for it: some of them may be away for good.
                    self.stalled_at.get_or_insert(now);
                }
            }
            _ => {}
        }
    }

    /// Says that the next block is gone.
    fn give_up(&mut self) {
        // The lowest of the claims: starting there skips nothing that an honest replica still has.
        if let Some(oldest) = self.gone.values().min() {
            self.outputs.push(FollowerOutput::Gone(*oldest));
        }
    }

    fn distrust(&mut self, replica: ReplicaId, why: &'static str) {
        self.outputs.push(FollowerOutput::Distrust { replica, why });
    }

    fn on_block(
        &mut self,
        from: ReplicaId,
        header: Header,
        reply: Signed<Reply>,
        operations: Vec<StreamedOperation>,
    ) {
        if header.sequence < self.next || !self.followed.get(from.index()).copied().unwrap_or(false) {
            return;
        }
        let id = header.id();
        let fits = reply.body.sequence == header.sequence && reply.body.id == id;
        let answers_fit =
            operations.iter().all(|operation| operation.answer.digest() == operation.leaf.answer);
        if !fits || !answers_fit || !self.verifier.is_word_of(from, &reply) {
            return self.distrust(from, "a block of the stream that its own signed word does not cover");
        }
        let next = self.next;
        let Some(shown) = self.shown.get_mut(from.index()) else { return };
        let expected = shown.back().map_or(next, |last| match last.complete {
            Some(_) => last.header.sequence.next(),
            None => last.header.sequence,
        });
        if header.sequence != expected {
            // A gap, or a repetition after the link was renewed: what is missing is asked for
            // again.
            return;
        }
        if shown.back().is_none_or(|last| last.complete.is_some()) {
            if shown.len() >= MAX_BLOCKS_AHEAD {
                return;
            }
            let (operations, leaves) = (Vec::new(), merkle::Growing::default());
            shown.push_back(Shown { header, reply, operations, bytes: 0, leaves, complete: None });
        }
        let bytes: usize = operations.iter().map(size).sum();
        if held(shown) + bytes > MAX_SHOWN_BYTES {
            // What is whole stays. If nothing is, this block is longer than any can be.
            shown.pop_back();
            self.followed[from.index()] = false;
            if shown.is_empty() {
                self.distrust(from, "a block of the stream without end");
            }
            return;
        }
        let Some(open) = shown.back_mut() else { return };
        let is_next_page =
            operations.first().is_none_or(|first| first.position as usize == open.operations.len())
                && open.header.id() == id
                && open.operations.len() + operations.len() <= MAX_SHOWN_OPERATIONS;
        if !is_next_page {
            return self.distrust(from, "pages of a block out of order");
        }
        let is_empty = operations.is_empty();
        open.bytes += bytes;
        open.add(operations);
        // Only a block without operations has an empty page, and is whole with it.
        if is_empty && open.complete.is_none() {
            self.distrust(from, "an empty page of a block that is not whole");
        }
    }

    /// Takes every block that `f + 1` replicas show alike.
    fn advance(&mut self, now: Instant) {
        let mut has_advanced = false;
        while let Some(block) = self.take_next() {
            has_advanced = true;
            self.parent = Some(block.header.id());
            self.next = block.header.sequence.next();
            for shown in &mut self.shown {
                while shown.front().is_some_and(|first| first.header.sequence < self.next) {
                    shown.pop_front();
                }
            }
            self.gone.clear();
            self.outputs.push(FollowerOutput::Block(Box::new(block)));
        }
        if has_advanced {
            self.stalled_at = None;
            if self.shown.iter().all(VecDeque::is_empty) {
                self.in_vain = 0;
            }
        }
        // Somebody shows the next block and the others do not: a liar or a laggard is among those
        // followed.
        if self.has_room() && self.shown.iter().any(|shown| !shown.is_empty()) {
            self.stalled_at.get_or_insert(now);
        }
    }

    fn take_next(&mut self) -> Option<CommittedBlock> {
        let weak = self.verifier.keyring().quorum().weak();
        let heads: Vec<&Shown> = self
            .shown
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

    /// The consumer has dealt with the blocks up to this one: the replicas may send that many more.
    pub fn taken(&mut self, now: Instant, upto: Sequence) {
        self.taken = self.taken.max(upto);
        self.follow_some(now);
        for to in self.verifier.keyring().quorum().members().filter(|id| self.followed[id.index()]) {
            self.outputs.push(FollowerOutput::Send { to, message: ToReplica::More { upto } });
        }
    }

    /// Does what is due.
    pub fn tick(&mut self, now: Instant) {
        if self.wake_at().is_some_and(|at| now >= at) {
            let weak = self.verifier.keyring().quorum().weak();
            if self.in_vain == MAX_DOUBLINGS && self.gone.len() >= weak {
                self.give_up();
            }
            self.follow_some(now);
            self.restart_stuck();
            self.in_vain = (self.in_vain + 1).min(MAX_DOUBLINGS);
            // The next block that somebody shows starts the clock again.
            self.stalled_at = None;
        }
    }

    /// Follows anew all replicas that were shed or show another block than the rest.
    fn restart_stuck(&mut self) {
        for to in self.verifier.keyring().quorum().members() {
            let index = to.index();
            if self.followed[index] && self.up[index] {
                self.shown[index].clear();
                self.outputs
                    .push(FollowerOutput::Send { to, message: ToReplica::Follow { from: self.next } });
            }
        }
    }

    /// When [`Follower::tick`] has something to do next.
    #[must_use]
    pub fn wake_at(&self) -> Option<Instant> {
        self.stalled_at.map(|since| after_ms(since, PATIENCE_MS << self.in_vain))
    }

    /// All that is to be sent and reported, in order.
    #[must_use]
    pub fn drain(&mut self) -> Vec<FollowerOutput> {
        core::mem::take(&mut self.outputs)
    }
}

/// What an operation takes while it is held.
fn size(operation: &StreamedOperation) -> usize {
    OPERATION_BYTES + operation.payload.len() + operation.answer.length()
}

fn held(shown: &VecDeque<Shown>) -> usize {
    shown.iter().map(|block| block.bytes).sum()
}

impl Shown {
    /// Takes a page. The block is whole when its leaves lead to the signed root.
    fn add(&mut self, page: Vec<StreamedOperation>) {
        page.iter().for_each(|operation| self.leaves.push(operation.leaf.digest()));
        self.operations.extend(page);
        if self.leaves.root() == self.reply.body.result_root {
            // Payloads and authors are under no root here, so replicas must agree on every byte of
            // them.
            let bytes = encode(&self.operations);
            self.complete =
                Some(Digest::of_parts(&[&self.reply.body.id.0, &self.reply.body.result_root.0, &bytes]));
        }
    }
}
