//! The incoming pipeline: decodes, filters and verifies messages from peers.
//!
//! Each peer has its own bounded queue. The queue preserves the peer's message order even if
//! verification jobs finish out of order, and one peer's slow job never delays another peer.

mod queue;

use crate::action::Action;
use crate::counters::Counters;
use crate::deferred::DeferredProposals;
use crate::delegation::Delegation;
use crate::event::JobId;
use crate::filter::Filter;
use crate::frame::Frame;
use crate::sizes::Sizes;
use outvote_crypto::{CheckedMessage, Checker, PendingMessage, Rejected, Scheme};
use outvote_protocol::Replica as Rules;
use outvote_types::limits::MAX_MESSAGE_BYTES;
use outvote_types::{Instant, Message, Propose, ReplicaId, Request, Verified};
use queue::{Peer, Waiting};
use std::collections::BTreeMap;
use std::sync::Arc;

/// A message with at most this many unverified signatures is verified inline. Larger ones become a
/// job for another thread.
pub const INLINE_CHECKS: usize = 8;
/// The maximum number of running jobs per peer, enough to verify a full pipeline of proposals in
/// parallel.
pub const MAX_JOBS_PER_PEER: usize = 8;
/// The maximum number of bytes queued per peer, enough for two maximum-size frames.
pub const MAX_WAITING_BYTES_PER_PEER: usize = 2 * MAX_MESSAGE_BYTES;
/// The maximum number of frames queued per peer.
pub const MAX_WAITING_FRAMES_PER_PEER: usize = 4096;
/// The maximum number of a peer's queued frames that are decoded in advance. The rest stay encoded,
/// which takes less memory.
pub const MAX_OPENED_PER_PEER: usize = 64;
/// The maximum encoded size of a peer's queued frames that are decoded in advance.
pub const MAX_OPENED_BYTES_PER_PEER: usize = MAX_MESSAGE_BYTES;

const _: () = assert!(
    MAX_OPENED_BYTES_PER_PEER + MAX_MESSAGE_BYTES <= MAX_WAITING_BYTES_PER_PEER,
    "a peer with no queued frames has room for another one"
);

/// This and the following constants are the reasons for which input is ignored.
pub(crate) const NOT_CANONICAL: &str = "M1: not the canonical encoding of a message";
pub(crate) const TOO_LONG: &str = "M1: the message exceeds the size limit";
pub(crate) const NOT_A_PEER: &str = "M4: not from a peer";
pub(crate) const NO_ROOM: &str =
    "B2: too many messages from this peer are waiting for signature verification";
pub(crate) const UNKNOWN_JOB: &str = "received a result for an unknown verification job";

/// The verification result for one frame.
pub(crate) type Arrival = Result<CheckedMessage, Rejected>;

/// The queues of all peers, and the signature checker that they share.
pub(crate) struct Intake {
    checker: Checker,
    scheme: Arc<dyn Scheme>,
    peers: Vec<Peer>,
    me: ReplicaId,
    /// The peer whose frame each running job belongs to, and when the job was started.
    jobs: BTreeMap<JobId, (ReplicaId, Instant)>,
    next_job: JobId,
    /// The time of the current step.
    pub(crate) now: Instant,
    pub(crate) delegation: Delegation,
    pub(crate) deferred: DeferredProposals,
}

impl Intake {
    pub(crate) fn new(
        checker: Checker,
        scheme: Arc<dyn Scheme>,
        delegation: Delegation,
        me: ReplicaId,
    ) -> Self {
        let n = checker.keyring().quorum().n();
        let peers = (0..n).map(|_| Peer::default()).collect();
        let jobs = BTreeMap::new();
        let next_job = JobId::default();
        let deferred = DeferredProposals::default();
        Self { checker, scheme, peers, me, jobs, next_job, now: Instant(0), delegation, deferred }
    }

    pub(crate) const fn checker(&self) -> &Checker {
        &self.checker
    }

    /// Appends a frame to its peer's queue. [`Self::next`] returns it after verification.
    pub(crate) fn push(&mut self, from: ReplicaId, frame: Frame) -> Result<(), &'static str> {
        let me = self.me;
        let peer = self.peers.get_mut(from.index()).filter(|_| from != me).ok_or(NOT_A_PEER)?;
        if frame.len() > MAX_MESSAGE_BYTES {
            return Err(TOO_LONG);
        }
        // B2: a flooding peer can fill only its own bounded queue.
        let fits = peer.bytes.saturating_add(frame.len()) <= MAX_WAITING_BYTES_PER_PEER;
        if !fits || peer.line.len() >= MAX_WAITING_FRAMES_PER_PEER {
            return Err(NO_ROOM);
        }
        peer.bytes += frame.len();
        peer.line.push_back(Waiting::Raw(frame));
        Ok(())
    }

    /// Caches the signatures of a request that was verified elsewhere, so that they are not
    /// verified again in a proposal.
    pub(crate) fn remember(&mut self, request: &Verified<Request>) {
        self.checker.remember(request);
    }

    /// Caches the header signature of a proposal that this replica has just signed.
    pub(crate) fn remember_own(&mut self, propose: &Propose) {
        self.checker.remember_own(propose);
    }

    /// Stores a job's results, and returns the peer whose queue can now advance.
    pub(crate) fn checked(&mut self, job: JobId, verdicts: Vec<bool>, rules: &Rules) -> Option<ReplicaId> {
        let (from, started) = self.jobs.remove(&job)?;
        let peer = self.peers.get_mut(from.index())?;
        peer.jobs -= 1;
        for entry in &mut peer.line {
            if let Waiting::Checking { job: waiting, pending, verdicts: slot, .. } = entry
                && *waiting == job
            {
                assert_eq!(
                    verdicts.len(),
                    pending.count(),
                    "a verification job returned the wrong number of results"
                );
                // C21: another peer could queue its jobs behind each other to extend the wait.
                if rules.is_led_by(from) {
                    self.delegation.measure(pending, &verdicts, self.now.since(started));
                }
                *slot = Some(verdicts);
                break;
            }
        }
        Some(from)
    }

    /// Returns the next fully processed message from `from`, in arrival order. Call this repeatedly
    /// until it returns `None`.
    pub(crate) fn next(
        &mut self,
        from: ReplicaId,
        filter: &impl Filter,
        counters: &mut Counters,
        actions: &mut Vec<Action>,
    ) -> Option<Arrival> {
        loop {
            let first = self.peers.get_mut(from.index())?.pop()?;
            let bytes = first.bytes();
            match first {
                Waiting::Raw(frame) => match self.open(from, frame, filter) {
                    Ok(None) => {}
                    Ok(Some(pending)) => match self.route(from, pending, bytes, filter, actions) {
                        Waiting::Opened { pending, .. } => {
                            return Some(self.verify_inline(from, pending, counters));
                        }
                        waiting => self.put_back(from, waiting),
                    },
                    Err(rejected) => return Some(Err(rejected)),
                },
                // Filter again, because the message may have become useless while it was queued.
                Waiting::Opened { pending, .. } if !self.is_wanted(from, pending.message(), filter) => {}
                Waiting::Opened { pending, .. } => {
                    return Some(self.verify_inline(from, pending, counters));
                }
                Waiting::Delegated { pending, due, .. } if self.deferred.has_room_for(bytes) => {
                    return Some(self.defer(from, pending, bytes, due, counters));
                }
                Waiting::Delegated { pending, .. } => {
                    let waiting = self.start_job(from, pending, bytes, actions);
                    self.put_back(from, waiting);
                }
                Waiting::Refused { rejected, .. } => return Some(Err(rejected)),
                Waiting::Checking { pending, verdicts: Some(verdicts), .. } => {
                    return Some(self.finish(from, pending, &verdicts, counters));
                }
                waiting @ Waiting::Checking { .. } => {
                    self.put_back(from, waiting);
                    self.look_ahead(from, filter, actions);
                    return None;
                }
            }
        }
    }

    fn put_back(&mut self, from: ReplicaId, waiting: Waiting) {
        let peer = &mut self.peers[from.index()];
        peer.bytes += waiting.bytes();
        peer.line.push_front(waiting);
    }

    /// Starts the jobs for later frames while the first is being verified, so that they run in
    /// parallel.
    fn look_ahead(&mut self, from: ReplicaId, filter: &impl Filter, actions: &mut Vec<Action>) {
        let mut index = 0;
        let mut opened_bytes = 0usize;
        while index < MAX_OPENED_PER_PEER {
            let peer = &mut self.peers[from.index()];
            let Some(entry) = peer.line.get_mut(index) else { break };
            let bytes = entry.bytes();
            opened_bytes = opened_bytes.saturating_add(bytes);
            if peer.jobs >= MAX_JOBS_PER_PEER || opened_bytes > MAX_OPENED_BYTES_PER_PEER {
                break;
            }
            let Waiting::Raw(frame) = entry else {
                index += 1;
                continue;
            };
            let frame = std::mem::take(frame);
            let opened = match self.open(from, frame, filter) {
                Ok(None) => None,
                Ok(Some(pending)) => Some(self.route(from, pending, bytes, filter, actions)),
                Err(rejected) => Some(Waiting::Refused { rejected, bytes }),
            };
            let peer = &mut self.peers[from.index()];
            if let Some(opened) = opened {
                peer.line[index] = opened;
                index += 1;
            } else {
                peer.line.remove(index);
                peer.bytes -= bytes;
            }
        }
    }

    /// Decodes a frame and lists its unverified signatures. Returns `None` if the protocol has no
    /// use for the message.
    fn open(
        &mut self,
        from: ReplicaId,
        frame: Frame,
        filter: &impl Filter,
    ) -> Result<Option<PendingMessage>, Rejected> {
        // P8, Q7: run the cheap checks before verifying any signature.
        let message =
            frame.read(|message| self.is_wanted(from, message, filter)).map_err(Rejected::because)?;
        let Some(message) = message else { return Ok(None) };
        self.checker.prepare_from(from, message).map(Some)
    }

    fn is_wanted(&self, from: ReplicaId, message: &Message, filter: &impl Filter) -> bool {
        filter.is_worth_verifying(from, message) || self.delegation.awaits(from, message, self.now)
    }

    /// Decides where a decoded message's signatures are verified.
    fn route(
        &mut self,
        from: ReplicaId,
        pending: PendingMessage,
        bytes: usize,
        filter: &impl Filter,
        actions: &mut Vec<Action>,
    ) -> Waiting {
        match self.delegation.try_delegate(from, &pending, filter.rules(), self.now) {
            Some(due) => Waiting::Delegated { pending, bytes, due },
            None if pending.checks().len() <= INLINE_CHECKS => Waiting::Opened { pending, bytes },
            None => self.start_job(from, pending, bytes, actions),
        }
    }

    pub(crate) const fn next_job_id(&mut self) -> JobId {
        let job = self.next_job;
        self.next_job = JobId(job.0.saturating_add(1));
        job
    }

    fn start_job(
        &mut self,
        from: ReplicaId,
        mut pending: PendingMessage,
        bytes: usize,
        actions: &mut Vec<Action>,
    ) -> Waiting {
        let job = self.next_job_id();
        self.jobs.insert(job, (from, self.now));
        self.peers[from.index()].jobs += 1;
        actions.push(Action::Verify { job, from, checks: pending.take_checks() });
        Waiting::Checking { job, pending, verdicts: None, bytes }
    }

    pub(crate) fn verify_inline(
        &mut self,
        from: ReplicaId,
        pending: PendingMessage,
        counters: &mut Counters,
    ) -> Arrival {
        let checks = pending.checks();
        counters.signatures_in_place = counters.signatures_in_place.saturating_add(checks.len() as u64);
        // The common case is a vote with a single unverified signature.
        if let [only] = checks {
            let verdict = self.scheme.verify_one(only);
            return self.finish(from, pending, &[verdict], counters);
        }
        let verdicts = if checks.is_empty() { Vec::new() } else { self.scheme.verify(checks) };
        self.finish(from, pending, &verdicts, counters)
    }

    pub(crate) fn finish(
        &mut self,
        from: ReplicaId,
        pending: PendingMessage,
        verdicts: &[bool],
        counters: &mut Counters,
    ) -> Arrival {
        self.count_invalid(from, verdicts, counters);
        self.checker.finish(pending, verdicts)
    }

    /// B3: holds the invalid signatures against their sender, and returns their number.
    pub(crate) fn count_invalid(
        &mut self,
        from: ReplicaId,
        verdicts: &[bool],
        counters: &mut Counters,
    ) -> u64 {
        let bad = verdicts.iter().filter(|holds| !**holds).count() as u64;
        if bad > 0 {
            counters.signatures_bad = counters.signatures_bad.saturating_add(bad);
            let peer = &mut self.peers[from.index()];
            peer.bad = peer.bad.saturating_add(bad);
        }
        bad
    }

    /// Returns the total size of this peer's queued frames.
    pub(crate) fn waiting_bytes(&self, peer: ReplicaId) -> usize {
        self.peers.get(peer.index()).map_or(0, |peer| peer.bytes)
    }

    /// Returns true if another frame from this peer would be processed right away instead of only
    /// being queued. The queue then has room for a frame of any size.
    pub(crate) fn accepts_more(&self, peer: ReplicaId) -> bool {
        self.peers.get(peer.index()).is_none_or(|peer| {
            peer.line.len() < MAX_OPENED_PER_PEER && peer.bytes <= MAX_OPENED_BYTES_PER_PEER
        })
    }

    /// Returns how many invalid signatures this peer has sent.
    pub(crate) fn bad_signatures(&self, peer: ReplicaId) -> u64 {
        self.peers.get(peer.index()).map_or(0, |peer| peer.bad)
    }

    pub(crate) fn measure(&self, sizes: &mut Sizes) {
        for peer in &self.peers {
            sizes.frames_of_one = sizes.frames_of_one.max(peer.line.len());
            sizes.bytes_of_one = sizes.bytes_of_one.max(peer.bytes);
            sizes.jobs_of_one = sizes.jobs_of_one.max(peer.jobs);
        }
    }

    pub(crate) fn assert_invariants(&self) {
        self.deferred.assert_invariants();
        for peer in &self.peers {
            assert!(peer.bytes <= MAX_WAITING_BYTES_PER_PEER, "a peer's queue holds too many bytes");
            assert!(peer.line.len() <= MAX_WAITING_FRAMES_PER_PEER, "a peer's queue holds too many frames");
            assert!(peer.jobs <= MAX_JOBS_PER_PEER, "a peer has too many verification jobs in progress");
            assert_eq!(
                peer.bytes,
                peer.line.iter().map(Waiting::bytes).sum::<usize>(),
                "the byte count is wrong"
            );
        }
        assert_eq!(
            self.jobs.len(),
            self.peers.iter().map(|p| p.jobs).sum::<usize>(),
            "the job count is wrong"
        );
    }
}
