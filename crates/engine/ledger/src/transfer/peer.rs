//! Tracks one peer's outstanding request and its reliability during a state transfer.

use super::bucket::{Assembly, Piece};
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::limits::MAX_KEY_BYTES;
use outvote_types::{Blob, CheckpointCertificate, Instant, ReplicaId};

/// The initial timeout for one chunk, in microseconds.
pub const CHUNK_TIMEOUT_US: u64 = 2_000_000;
/// The maximum chunk timeout, for a peer whose responses have arrived late. Its connection may be
/// slow, or several peers may be sharing ours.
const SLOW_CHUNK_TIMEOUT_US: u64 = 8 * CHUNK_TIMEOUT_US;
/// How long to wait before asking a peer again after it could not help, in microseconds.
pub const RETRY_AFTER_US: u64 = 1_000_000;
/// The time allowed for a bucket in addition to the time granted for its bytes, in microseconds.
const BUCKET_GRACE_US: u64 = 30_000_000;
/// The minimum average rate in bytes per second after the grace period, so that a peer cannot stall
/// a bucket by sending tiny chunks.
const BYTES_PER_SECOND_MIN: u64 = 65_536;

/// The number of consecutive timeouts after which a peer is considered unable to help.
const MISSES_MAX: u32 = 3;
/// The number of times that a peer's manifest may be accepted without the transfer completing,
/// before the peer is considered unable to help.
const OFFERS_MAX: u32 = 3;

/// The outstanding request to a peer. Each peer has at most one.
pub(crate) enum Task {
    Manifest { deadline: Instant },
    Bucket { assembly: Box<Assembly>, since: Instant, deadline: Instant },
}

impl Task {
    pub(crate) fn manifest(now: Instant) -> Self {
        Self::Manifest { deadline: now.plus(CHUNK_TIMEOUT_US) }
    }

    fn bucket(piece: Piece, now: Instant, chunk_us: u64) -> Self {
        Self::Bucket { assembly: Box::new(Assembly::new(piece)), since: now, deadline: now.plus(chunk_us) }
    }

    fn deadline(&self) -> Instant {
        match self {
            Self::Manifest { deadline } => *deadline,
            Self::Bucket { assembly, since, deadline } => {
                let paid_us = assembly.bytes as u64 * 1_000_000 / BYTES_PER_SECOND_MIN;
                since.plus(BUCKET_GRACE_US + paid_us).min(*deadline)
            }
        }
    }
}

/// The transfer's knowledge of one peer.
pub(crate) struct Peer {
    pub(crate) id: ReplicaId,
    pub(crate) task: Option<Task>,
    /// Whether the peer has sent invalid data, in which case it is not asked again.
    pub(crate) is_liar: bool,
    /// Whether the peer has reported that it does not have the checkpoint being fetched.
    pub(crate) is_gone: bool,
    /// Whether the peer has reported that it has no acceptable checkpoint.
    has_none: bool,
    /// The latest checkpoint that the peer offered although a later one was required (C14).
    pub(crate) older: Option<CheckpointCertificate>,
    /// The peer's total number of timeouts.
    pub(crate) strikes: u32,
    /// The number of timeouts since the peer last delivered a manifest or a complete piece.
    pub(crate) misses: u32,
    /// Whether the peer has sent any response during this transfer.
    has_responded: bool,
    /// The number of timeouts since the peer last sent anything, even a late response.
    unanswered: u32,
    /// The number of times that this peer's manifest was accepted.
    pub(crate) offers: u32,
    /// The peer's current timeout for one chunk, in microseconds.
    chunk_us: u64,
    /// Whether a request for a chunk timed out, so that its response may still arrive.
    is_overdue: bool,
    /// Whether a request for a manifest timed out, so that its response may still arrive.
    is_manifest_pending: bool,
    rest_until: Option<Instant>,
}

impl Peer {
    pub(crate) fn new(id: ReplicaId) -> Self {
        Self {
            id,
            task: None,
            is_liar: false,
            is_gone: false,
            has_none: false,
            older: None,
            strikes: 0,
            misses: 0,
            has_responded: false,
            unanswered: 0,
            offers: 0,
            chunk_us: CHUNK_TIMEOUT_US,
            is_overdue: false,
            is_manifest_pending: false,
            rest_until: None,
        }
    }

    /// Returns the piece that the peer is currently sending, if any.
    pub(crate) fn piece(&self) -> Option<&Piece> {
        match &self.task {
            Some(Task::Bucket { assembly, .. }) => Some(&assembly.piece),
            Some(Task::Manifest { .. }) | None => None,
        }
    }

    /// Returns true if the peer's outstanding request is for this chunk.
    pub(crate) fn expects(&self, bucket: u16, after: &Blob<MAX_KEY_BYTES>) -> bool {
        match &self.task {
            Some(Task::Bucket { assembly, .. }) => {
                u16::from(assembly.piece.bucket) == bucket && assembly.after() == *after
            }
            Some(Task::Manifest { .. }) | None => false,
        }
    }

    pub(crate) fn is_idle(&self, now: Instant) -> bool {
        self.task.is_none() && !self.is_liar && self.rest_until.is_none_or(|until| until <= now)
    }

    pub(crate) fn wake_at(&self) -> Option<Instant> {
        if self.is_liar { None } else { self.task.as_ref().map(Task::deadline).or(self.rest_until) }
    }

    pub(crate) fn rest(&mut self, now: Instant) {
        self.task = None;
        self.rest_until = Some(now.plus(RETRY_AFTER_US));
    }

    pub(crate) fn check_timeout(&mut self, now: Instant) {
        let is_late = self.task.as_ref().is_some_and(|task| task.deadline() <= now);
        if is_late {
            self.strikes = self.strikes.saturating_add(1);
            self.misses = self.misses.saturating_add(1);
            self.unanswered = self.unanswered.saturating_add(1);
            self.is_overdue = self.piece().is_some();
            self.is_manifest_pending |= !self.is_overdue;
            self.rest(now);
        }
        if self.rest_until.is_some_and(|until| until <= now) {
            self.rest_until = None;
        }
    }

    /// Records that the peer has sent a response of any kind.
    pub(crate) const fn on_response(&mut self) {
        self.has_responded = true;
        self.unanswered = 0;
    }

    /// Assigns `piece` to this peer.
    pub(crate) fn begin(&mut self, piece: Piece, now: Instant) {
        self.task = Some(Task::bucket(piece, now, self.chunk_us));
    }

    pub(crate) fn on_progress(&mut self, now: Instant) {
        if let Some(Task::Bucket { deadline, .. }) = &mut self.task {
            *deadline = now.plus(self.chunk_us);
        }
    }

    /// Handles the arrival of a manifest, and returns true if one was requested from this peer.
    /// C10: a late manifest counts too, because on a connection where every manifest is late, no
    /// transfer could ever start otherwise.
    pub(crate) fn shows_manifest(&mut self) -> bool {
        let was_late = std::mem::take(&mut self.is_manifest_pending);
        let is_awaited = matches!(self.task, Some(Task::Manifest { .. }));
        if is_awaited {
            self.task = None;
        }
        let was_asked = is_awaited || was_late;
        if was_asked {
            // The peer is alive after all, so give it as many attempts as any other peer to send
            // the buckets.
            self.misses = 0;
        }
        was_asked
    }

    /// C10: handles an unexpected chunk. If an earlier request timed out, the peer's timeout is
    /// doubled, because it would otherwise always be late. The peer may have been given another
    /// request in the meantime.
    pub(crate) fn on_late_chunk(&mut self) {
        if std::mem::take(&mut self.is_overdue) {
            self.chunk_us = self.chunk_us.saturating_mul(2).min(SLOW_CHUNK_TIMEOUT_US);
        }
    }

    pub(crate) fn on_gone(&mut self, now: Instant) {
        // Ignore a GONE that does not answer an outstanding request.
        if self.task.is_some() {
            self.is_gone = self.piece().is_some();
            self.has_none = !self.is_gone;
            self.rest(now);
        }
    }

    /// Records that the peer's manifest is not acceptable, and backs off from the peer.
    pub(crate) fn on_manifest_too_old(&mut self, now: Instant) {
        self.has_none = true;
        self.rest(now);
    }

    /// C14: remembers an offer of an older checkpoint. Only the latest one counts, so that a liar
    /// cannot lower the requirement one checkpoint at a time.
    pub(crate) fn on_older_offer(&mut self, certificate: &CheckpointCertificate) {
        if self.older.as_ref().is_none_or(|older| older.sequence < certificate.sequence) {
            self.older = Some(certificate.clone());
        }
    }

    /// C14: records that the checkpoint which this peer offered is now acceptable.
    pub(crate) const fn on_offer_acceptable(&mut self) {
        self.has_none = false;
    }

    /// C11: returns true if the peer's manifests have repeatedly led nowhere. A liar could keep
    /// sending a valid manifest and never send its buckets.
    pub(crate) fn has_failed_repeatedly(&self) -> bool {
        self.offers >= OFFERS_MAX
    }

    /// Returns true if the peer is unlikely to help with any checkpoint.
    pub(crate) fn is_unhelpful(&self) -> bool {
        // C11: starting over resets `misses`, but a peer that has fallen silent gets only one more
        // timeout. Timeouts for manifests and for buckets both count. If all sources fall silent,
        // the transfer therefore ends after about 11 seconds.
        let is_silent = self.unanswered > MISSES_MAX && !injected_bugs::is_on(Bug::SilenceForgiven);
        let is_late = self.misses >= MISSES_MAX;
        self.has_none || self.is_liar || is_late || is_silent || self.has_failed_repeatedly()
    }

    /// Returns true if the peer is unlikely to help with the current checkpoint. Repeated timeouts
    /// count, so that a silent peer cannot stall the transfer forever.
    pub(crate) fn is_useless(&self) -> bool {
        self.is_gone || self.is_liar || self.misses >= MISSES_MAX
    }

    pub(crate) fn start_over(&mut self) {
        self.is_gone = false;
        self.has_none = false;
        // C11: a liar's every offer would otherwise renew the wait for an offline peer.
        if self.has_responded || injected_bugs::is_on(Bug::SilentPeerAwaitedAgain) {
            self.misses = 0;
        }
        self.task = None;
    }

    pub(crate) fn forgive(&mut self, now: Instant) {
        self.is_liar = false;
        self.rest(now);
    }
}
