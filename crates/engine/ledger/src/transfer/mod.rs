//! State transfer: fetches the state of a stable checkpoint from peers, some of which may lie. This
//! module does no network I/O and has no clock.
//!
//! A transfer first fetches the manifest, which lists the digests of all buckets and must hash to
//! the state root that a quorum signed. It then fetches the buckets that differ from the local
//! ones, from several peers in parallel. Each bucket is verified and installed as it arrives. A
//! peer that sends a wrong bucket is reported and not asked again.

mod bucket;
mod deadline;
mod install;
mod manifest;
mod peer;
mod scheduling;

use crate::error::ExecutionError;
use crate::execution::Executor;
use crate::state::LtHash;
use bucket::{Assembly, Chunk, Piece};
use deadline::ProgressDeadline;
use outvote_types::fetch::Pair;
use outvote_types::limits::STATE_BUCKETS;
use outvote_types::{
    CheckpointCertificate, Data, Fetch, Instant, Quorum, ReplicaId, Sequence, SignedHeader, Snapshot,
};
use peer::{Peer, Task};
use std::collections::BTreeSet;

pub use bucket::MAX_BUCKET_BYTES;
pub use peer::{CHUNK_TIMEOUT_US, RETRY_AFTER_US};

pub(crate) use install::rows_of;

/// Maximum number of peers with an outstanding request at the same time.
pub const MAX_PEERS_ASKED: usize = 8;

/// The reason for a state transfer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Purpose {
    /// The local state is correct, but too old to catch up by replaying blocks. It is restored if
    /// no peer can complete the transfer (C11).
    CatchUp,
    /// The local state is wrong and must never be restored (C4).
    Repair,
}

/// An action that a state transfer requests, or an event that it reports.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TransferOutput {
    /// Send a request to a peer.
    Fetch {
        /// The peer to ask.
        to: ReplicaId,
        /// The request to send.
        fetch: Fetch,
    },
    /// A peer sent data that does not match the certified checkpoint.
    Blame {
        /// The misbehaving peer.
        from: ReplicaId,
        /// A description of the mismatch.
        why: &'static str,
    },
    /// The state is installed and durable, so execution can continue with the next block.
    Done {
        /// The certificate of the installed checkpoint, which may differ from the one originally
        /// requested.
        certificate: CheckpointCertificate,
        /// The header of the checkpoint's block.
        header: Box<SignedHeader>,
    },
    /// The transfer was abandoned, because no peer can help or the local state has caught up by
    /// itself. Call [`Executor::abort_transfer`] and continue from the resulting state.
    Abandoned,
}

/// One state transfer in progress.
///
/// Call [`on_tick`](Self::on_tick) immediately and again at each [`wake_at`](Self::wake_at), and
/// pass responses to [`on_data`](Self::on_data). Peers answer each request with
/// [`Executor::serve`].
///
/// The state may move backwards. A replica whose state has diverged installs a checkpoint below its
/// last executed block, and then re-executes the later blocks. If the process crashes during a
/// transfer, [`Executor::interrupted_transfer`] returns the checkpoint with which to resume.
pub struct Transfer {
    me: ReplicaId,
    /// The oldest acceptable checkpoint. It is lowered only if no peer can serve it (C14).
    required: CheckpointCertificate,
    /// The last executed block when the latest manifest arrived.
    executed: Sequence,
    target: Option<Snapshot>,
    /// The buckets, or parts of buckets, that are not installed yet.
    wanted: BTreeSet<Piece>,
    peers: Vec<Peer>,
    /// `f + 1`, the maximum number of peers asked for the same bucket at once. That many peers
    /// include an honest one.
    weak: usize,
    deadline: ProgressDeadline,
    purpose: Purpose,
    /// Whether installation has started modifying the state, in this process or an earlier one.
    has_started: bool,
    is_done: bool,
    /// The total time in microseconds during which the transfer was too busy to receive responses.
    busy_us: u64,
}

impl Transfer {
    /// Creates a transfer for this checkpoint, or for another one if peers only have that. The
    /// certificate's signatures must have been verified. `repair` means that the local state is
    /// wrong rather than just outdated.
    #[must_use]
    pub fn new(
        executor: &Executor,
        certificate: CheckpointCertificate,
        repair: bool,
        quorum: Quorum,
        me: ReplicaId,
    ) -> Self {
        // If an earlier transfer has started replacing the state, the old state can only be
        // restored from a savepoint. Without one, treat this as a repair.
        let has_started = executor.installing.is_some();
        let is_lost = has_started && !executor.has_savepoint;
        Self {
            me,
            required: certificate,
            executed: executor.executed(),
            target: None,
            wanted: BTreeSet::new(),
            peers: quorum.members().filter(|id| *id != me).map(Peer::new).collect(),
            weak: quorum.weak(),
            deadline: ProgressDeadline::default(),
            purpose: if repair || is_lost { Purpose::Repair } else { Purpose::CatchUp },
            has_started,
            is_done: false,
            busy_us: 0,
        }
    }

    /// Reports that `us` microseconds were spent hashing or installing state. That time does not
    /// count towards the peers' timeouts, because their responses may have been waiting.
    pub fn exclude_local_time(&mut self, us: u64) {
        self.busy_us = self.busy_us.saturating_add(us);
    }

    /// Converts `now` to the transfer's own clock, which excludes the time reported by
    /// `exclude_local_time`.
    const fn own(&self, now: Instant) -> Instant {
        Instant(now.0.saturating_sub(self.busy_us))
    }

    /// Returns the sequence number of the checkpoint being fetched. It changes if peers only have
    /// another checkpoint.
    #[must_use]
    pub fn checkpoint(&self) -> Sequence {
        self.required.sequence
    }

    /// Returns the number of installed buckets and the total number of buckets, or `None` until the
    /// manifest has arrived.
    #[must_use]
    pub fn progress(&self) -> Option<(usize, usize)> {
        let wanted: BTreeSet<u8> = self.wanted.iter().map(|piece| piece.bucket).collect();
        self.target.as_ref().map(|_| (STATE_BUCKETS - wanted.len(), STATE_BUCKETS))
    }

    /// Returns the time at which [`on_tick`](Self::on_tick) should next be called.
    #[must_use]
    pub fn wake_at(&self) -> Option<Instant> {
        let first = self.peers.iter().filter_map(Peer::wake_at).min().filter(|_| !self.is_done);
        first.map(|at| at.plus(self.busy_us))
    }

    /// Times out peers that have not responded, and sends new requests.
    pub fn on_tick(&mut self, now: Instant) -> Vec<TransferOutput> {
        if self.is_done {
            return Vec::new();
        }
        let now = self.own(now);
        for peer in &mut self.peers {
            peer.check_timeout(now);
        }
        self.ask(now)
    }

    /// Handles a peer's response. The caller must have verified the signatures in a manifest (its
    /// certificate and header), as for any message. Everything else is checked here.
    ///
    /// # Errors
    /// Fails if the local database fails. Data from peers never causes an error.
    pub fn on_data(
        &mut self,
        executor: &mut Executor,
        from: ReplicaId,
        data: Data,
        now: Instant,
    ) -> Result<Vec<TransferOutput>, ExecutionError> {
        let Some(at) = self.peers.iter().position(|peer| peer.id == from) else {
            return Ok(Vec::new());
        };
        if self.is_done {
            return Ok(Vec::new());
        }
        let now = self.own(now);
        let mut out = Vec::new();
        self.peers[at].on_response();
        match data {
            Data::Manifest(manifest) => self.on_manifest(executor, at, *manifest, now, &mut out)?,
            Data::Bucket { checkpoint, bucket, after, pairs, last } => {
                let is_asked =
                    self.target.as_ref().is_some_and(|target| target.certificate.sequence == checkpoint)
                        && self.peers[at].expects(bucket, &after);
                // C10: drop unsolicited chunks.
                if is_asked {
                    self.on_bucket(executor, at, &pairs, last, now, &mut out)?;
                } else {
                    self.peers[at].on_late_chunk();
                }
            }
            Data::Gone { .. } => self.peers[at].on_gone(now),
            Data::Batches(_) | Data::Block(_) | Data::Range { .. } => {}
        }
        if !self.is_done {
            out.extend(self.ask(now));
        }
        Ok(out)
    }

    fn on_manifest(
        &mut self,
        executor: &mut Executor,
        at: usize,
        manifest: Snapshot,
        now: Instant,
        out: &mut Vec<TransferOutput>,
    ) -> Result<(), ExecutionError> {
        // Ignore unsolicited manifests, and any that arrive after one has been accepted.
        if !self.peers[at].shows_manifest() || self.target.is_some() {
            return Ok(());
        }
        if let Some(reason) = manifest::manifest_error(&manifest, &self.required) {
            self.blame(at, reason, out);
            return Ok(());
        }
        // C11: if this peer's manifests have repeatedly led nowhere, accept another only if no
        // other peer can help.
        let is_futile = self.peers[at].has_failed_repeatedly() && !self.peers.iter().all(Peer::is_unhelpful);
        self.executed = executor.executed();
        // C8: a peer with an older checkpoint is not lying. It is used only as a last resort (C14).
        let is_too_old = manifest::is_too_old(&manifest, &self.required);
        if is_too_old {
            self.peers[at].on_older_offer(&manifest.certificate);
        }
        if is_too_old || is_futile {
            self.peers[at].on_manifest_too_old(now);
            return Ok(());
        }
        let is_needless = executor.executed() >= manifest.certificate.sequence;
        if is_needless && self.purpose == Purpose::CatchUp && !self.has_started {
            // Normal execution has reached the checkpoint in the meantime.
            self.give_up(out);
        } else {
            let wanted = executor.begin_install(&manifest.certificate, &manifest.buckets, self.purpose)?;
            let whole = |bucket: u8| Piece::whole(bucket, manifest.buckets[usize::from(bucket)]);
            self.wanted = wanted.into_iter().map(whole).collect();
            self.deadline = ProgressDeadline::begin(now);
            self.peers[at].offers = self.peers[at].offers.saturating_add(1);
            self.has_started = true;
            self.required = manifest.certificate.clone();
            self.target = Some(manifest);
            self.peers.iter_mut().for_each(|peer| peer.task = None);
            self.finish_if_complete(executor, out)?;
        }
        Ok(())
    }

    fn on_bucket(
        &mut self,
        executor: &mut Executor,
        at: usize,
        pairs: &[Pair],
        is_last: bool,
        now: Instant,
        out: &mut Vec<TransferOutput>,
    ) -> Result<(), ExecutionError> {
        let Some(target) = &self.target else { return Ok(()) };
        let checkpoint = target.certificate.sequence;
        let Some(Task::Bucket { assembly, .. }) = &mut self.peers[at].task else { return Ok(()) };
        let before = assembly.kept_bytes();
        match assembly.take(pairs, is_last) {
            Chunk::More => {
                self.deadline.on_bytes(now, assembly.kept_bytes() - before);
                let fetch = self.bucket_fetch(at, checkpoint);
                self.peers[at].on_progress(now);
                out.extend(fetch);
            }
            Chunk::Complete => {
                let Some(Task::Bucket { assembly, .. }) = self.peers[at].task.take() else {
                    return Ok(());
                };
                self.peers[at].misses = 0;
                self.deadline.on_piece(now);
                // Cancel the other peers' downloads of the same piece.
                self.peers
                    .iter_mut()
                    .filter(|peer| peer.piece() == Some(&assembly.piece))
                    .for_each(|peer| peer.task = None);
                self.install_verified(executor, *assembly)?;
                self.finish_if_complete(executor, out)?;
            }
            Chunk::Lie(reason) => self.blame(at, reason, out),
        }
        Ok(())
    }

    /// C6: installs a piece that has been verified against the certificate.
    fn install_verified(
        &mut self,
        executor: &mut Executor,
        assembly: Assembly,
    ) -> Result<(), ExecutionError> {
        self.wanted.remove(&assembly.piece);
        let bucket = assembly.piece.bucket;
        if !assembly.is_kept() {
            // The bucket was too large to buffer. Empty it now, and download it again in parts.
            executor.install_bucket(bucket, Vec::new(), LtHash::default())?;
            self.wanted.extend(assembly.into_parts());
            return Ok(());
        }
        if assembly.piece.is_whole() {
            executor.install_bucket(bucket, assembly.pairs, assembly.sum)
        } else {
            executor.install_part(bucket, assembly.pairs, &assembly.sum)
        }
    }

    fn finish_if_complete(
        &mut self,
        executor: &mut Executor,
        out: &mut Vec<TransferOutput>,
    ) -> Result<(), ExecutionError> {
        let Some(target) = self.target.as_ref().filter(|_| self.wanted.is_empty()) else {
            return Ok(());
        };
        executor.finish_install(&target.certificate, &target.header)?;
        self.is_done = true;
        out.push(TransferOutput::Done {
            certificate: target.certificate.clone(),
            header: Box::new(target.header.clone()),
        });
        Ok(())
    }

    fn give_up(&mut self, out: &mut Vec<TransferOutput>) {
        self.is_done = true;
        out.push(TransferOutput::Abandoned);
    }

    fn blame(&mut self, at: usize, why: &'static str, out: &mut Vec<TransferOutput>) {
        let peer = &mut self.peers[at];
        peer.task = None;
        peer.is_liar = true;
        out.push(TransferOutput::Blame { from: peer.id, why });
    }
}
