//! Fetches the state of a stable checkpoint from peers, some of whom may lie. No I/O, no clock.
//!
//! First the manifest: the digests of all buckets, which hash to the root that a quorum signed.
//! Then the buckets that differ from our own, different ones from different peers at once. Each is
//! checked as it arrives and put in place; who sent a wrong one is named and not asked again.

mod asking;
mod bucket;
mod install;
mod manifest;
mod patience;
mod peer;

use crate::error::ExecutionError;
use crate::execution::Executor;
use crate::state::LtHash;
use bucket::{Assembly, Chunk, Piece};
use outvote_types::fetch::Pair;
use outvote_types::limits::STATE_BUCKETS;
use outvote_types::{
    CheckpointCertificate, Data, Fetch, Instant, Quorum, ReplicaId, Sequence, SignedHeader, Snapshot,
};
use patience::Patience;
use peer::{Peer, Task};
use std::collections::BTreeSet;

pub use bucket::MAX_BUCKET_BYTES;
pub use peer::{CHUNK_TIMEOUT_US, REST_US};

pub(crate) use install::rows_of;

/// Peers that are asked at the same time at most.
pub const MAX_PEERS_ASKED: usize = 8;

/// Why a state is fetched.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Purpose {
    /// Ours is right but too old to be brought up to date by blocks. If nobody can send the new one
    /// to its end, it comes back (C11).
    CatchUp,
    /// Ours is wrong, and must not come back (C4).
    Repair,
}

/// What a transfer wants done.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TransferOutput {
    /// Ask this peer.
    Fetch {
        /// Whom.
        to: ReplicaId,
        /// For what.
        fetch: Fetch,
    },
    /// This peer sent something that is not what the quorum signed.
    Blame {
        /// Who lied.
        from: ReplicaId,
        /// About what.
        why: &'static str,
    },
    /// The state is installed and durable; blocks above it may be executed.
    Done {
        /// The checkpoint, which may be a later one than was asked for.
        certificate: CheckpointCertificate,
        /// Its block's header.
        header: Box<SignedHeader>,
    },
    /// Nothing is installed, since nobody can help or our own state has come as far: call
    /// [`Executor::give_up_transfer`], and go on from the state that is there then.
    GivenUp,
}

/// One state transfer in progress.
///
/// Call [`on_tick`](Self::on_tick) at once and again at [`wake_at`](Self::wake_at), and
/// [`on_data`](Self::on_data) for what comes. Send [`Executor::serve`]'s answer to each fetch. The
/// state may go back: a replica that found its own state outvoted installs a checkpoint below what
/// it had executed, and then executes the blocks above it again. If the process dies in between,
/// [`Executor::interrupted_transfer`] names the checkpoint to begin again with.
pub struct Transfer {
    me: ReplicaId,
    /// Nothing below this will do.
    required: CheckpointCertificate,
    target: Option<Snapshot>,
    /// Buckets that are not in place yet, or the parts that are not.
    wanted: BTreeSet<Piece>,
    peers: Vec<Peer>,
    /// `f + 1`: of so many peers one is honest, so as many may send the same bucket.
    weak: usize,
    patience: Patience,
    purpose: Purpose,
    /// Whether the state is being changed, now or before the process started.
    is_begun: bool,
    is_done: bool,
    /// How long nobody was listened to, microseconds.
    away_us: u64,
}

impl Transfer {
    /// A transfer of this checkpoint, whose signatures were checked, or of a later one if peers
    /// hold only that. If `repair`, our own state is wrong and not just old.
    #[must_use]
    pub fn new(
        executor: &Executor,
        certificate: CheckpointCertificate,
        repair: bool,
        quorum: Quorum,
        me: ReplicaId,
    ) -> Self {
        // What an earlier transfer has begun to replace is not whole: only what is marked can come
        // back.
        let is_begun = executor.installing.is_some();
        let is_lost = is_begun && !executor.is_marked;
        Self {
            me,
            required: certificate,
            target: None,
            wanted: BTreeSet::new(),
            peers: quorum.members().filter(|id| *id != me).map(Peer::new).collect(),
            weak: quorum.weak(),
            patience: Patience::default(),
            purpose: if repair || is_lost { Purpose::Repair } else { Purpose::CatchUp },
            is_begun,
            is_done: false,
            away_us: 0,
        }
    }

    /// For so many microseconds nobody listened to the peers, but counted the state or put a part
    /// in place: what they sent meanwhile waits to be heard, and is not late.
    pub fn was_away(&mut self, us: u64) {
        self.away_us = self.away_us.saturating_add(us);
    }

    /// By the transfer's own clock, which stands still meanwhile.
    const fn own(&self, now: Instant) -> Instant {
        Instant(now.0.saturating_sub(self.away_us))
    }

    /// The checkpoint that is being fetched; rises when peers only hold a later one.
    #[must_use]
    pub fn checkpoint(&self) -> Sequence {
        self.required.sequence
    }

    /// Buckets in place and buckets in all; `None` while the manifest is missing.
    #[must_use]
    pub fn progress(&self) -> Option<(usize, usize)> {
        let wanted: BTreeSet<u8> = self.wanted.iter().map(|piece| piece.bucket).collect();
        self.target.as_ref().map(|_| (STATE_BUCKETS - wanted.len(), STATE_BUCKETS))
    }

    /// When to call [`on_tick`](Self::on_tick) next.
    #[must_use]
    pub fn wake_at(&self) -> Option<Instant> {
        let first = self.peers.iter().filter_map(Peer::wake_at).min().filter(|_| !self.is_done);
        first.map(|at| at.plus(self.away_us))
    }

    /// Time passed: gives up on peers that do not answer and asks others.
    pub fn on_tick(&mut self, now: Instant) -> Vec<TransferOutput> {
        if self.is_done {
            return Vec::new();
        }
        let now = self.own(now);
        for peer in &mut self.peers {
            peer.give_up_if_late(now);
        }
        self.ask(now)
    }

    /// A peer answered. The signatures in a manifest (certificate and header) were checked before,
    /// as those of every message are; everything else is checked here.
    ///
    /// # Errors
    /// When our own database fails. What peers send is never an error.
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
        match data {
            Data::Manifest(manifest) => self.on_manifest(executor, at, *manifest, now, &mut out)?,
            Data::Bucket { checkpoint, bucket, after, pairs, last } => {
                let is_asked =
                    self.target.as_ref().is_some_and(|target| target.certificate.sequence == checkpoint)
                        && self.peers[at].expects(bucket, &after);
                // C10: what nobody asked for is dropped.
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
        // Once one of them is followed, the others' manifests are not needed any more.
        if !self.peers[at].shows_manifest() || self.target.is_some() {
            return Ok(());
        }
        if let Some(why) = manifest::fault_of(&manifest, &self.required) {
            self.blame(at, why, out);
            return Ok(());
        }
        // C11: who led nowhere is followed again only where nobody else may help.
        let is_in_vain = self.peers[at].leads_nowhere() && !self.peers.iter().all(Peer::is_no_help);
        // C8: a peer that has not come as far is no liar; it just cannot help yet.
        if manifest::is_too_old(&manifest, &self.required) || is_in_vain {
            self.peers[at].has_too_little(now);
            return Ok(());
        }
        let is_needless = executor.executed() >= manifest.certificate.sequence;
        if is_needless && self.purpose == Purpose::CatchUp && !self.is_begun {
            // Blocks have brought us there in the meantime.
            self.give_up(out);
        } else {
            let wanted = executor.begin_install(&manifest.certificate, &manifest.buckets, self.purpose)?;
            let whole = |bucket: u8| Piece::whole(bucket, manifest.buckets[usize::from(bucket)]);
            self.wanted = wanted.into_iter().map(whole).collect();
            self.patience = Patience::begin(now);
            self.peers[at].offers = self.peers[at].offers.saturating_add(1);
            self.is_begun = true;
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
                self.patience.on_bytes(now, assembly.kept_bytes() - before);
                let fetch = self.bucket_fetch(at, checkpoint);
                self.peers[at].on_progress(now);
                out.extend(fetch);
            }
            Chunk::Complete => {
                let Some(Task::Bucket { assembly, .. }) = self.peers[at].task.take() else {
                    return Ok(());
                };
                self.peers[at].misses = 0;
                self.patience.on_piece(now);
                // Those who race for it have lost.
                self.peers
                    .iter_mut()
                    .filter(|peer| peer.piece() == Some(&assembly.piece))
                    .for_each(|peer| peer.task = None);
                self.put_in_place(executor, *assembly)?;
                self.finish_if_complete(executor, out)?;
            }
            Chunk::Lie(why) => self.blame(at, why, out),
        }
        Ok(())
    }

    /// C6: what came is certified.
    fn put_in_place(&mut self, executor: &mut Executor, assembly: Assembly) -> Result<(), ExecutionError> {
        self.wanted.remove(&assembly.piece);
        let bucket = assembly.piece.bucket;
        if !assembly.is_kept() {
            // Too large to be held: it comes again in parts, which find the bucket empty.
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
        out.push(TransferOutput::GivenUp);
    }

    fn blame(&mut self, at: usize, why: &'static str, out: &mut Vec<TransferOutput>) {
        let peer = &mut self.peers[at];
        peer.task = None;
        peer.is_liar = true;
        out.push(TransferOutput::Blame { from: peer.id, why });
    }
}
