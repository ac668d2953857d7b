//! Decides when to fetch a checkpoint's state instead of blocks, and resumes from the fetched state
//! (C4, C6, C7, C11, C14).

use crate::output::{Note, Output};
use crate::record::Record;
use crate::replica::Replica;
use crate::requests::Work;
use alloc::boxed::Box;
use alloc::collections::BTreeMap;
use alloc::sync::Arc;
use alloc::vec::Vec;
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::{CheckpointCertificate, Digest, Instant, Sequence, SignedHeader, WallTime};

impl Replica {
    /// C4, C6: starts a state transfer if the local state is wrong, or if peers no longer have the
    /// blocks up to the stable checkpoint.
    pub(crate) fn maybe_fetch_state(&mut self) {
        let Some(stable) = &self.checkpoints.stable else { return };
        let behind = stable.sequence.since(self.chain.committed);
        if behind == 0 {
            self.checkpoints.may_lag = 0;
        }
        let beyond = behind > self.retained_blocks().max(self.checkpoints.may_lag);
        let gone = self.catch_up.gone.len() >= self.quorum.weak() && stable.sequence > self.chain.committed;
        let own = self.checkpoints.own.get(&stable.sequence);
        // Repair a diverged state only from a checkpoint whose root differs from the local one, or
        // from a later checkpoint.
        let wrong = self.checkpoints.diverged && own.is_none_or(|own| *own != stable.state_root);
        // C6: do not restart a running transfer, which moves to a later checkpoint by itself if
        // needed. On a busy cluster, restarting at every stable checkpoint would never finish.
        let is_under_way = self.checkpoints.fetching.is_some_and(|repairs| repairs || !wrong);
        // E26: the program cannot execute the blocks up to this checkpoint.
        let has_skipped = self.logic.wants_state_from.is_some_and(|first| first <= stable.sequence);
        // C11: after a failed transfer, try blocks first, even if peers claim to have discarded
        // them.
        let is_old = (beyond || gone || has_skipped) && self.checkpoints.blocks_until <= self.now;
        if !(is_old || wrong) || is_under_way {
            return;
        }
        self.checkpoints.fetching = Some(wrong);
        self.checkpoints.requested = stable.sequence;
        self.checkpoints.blocks_until = Instant(0);
        self.out.push_back(Output::FetchState { certificate: stable.clone(), repair: wrong });
    }

    /// C11: allows state transfer again, because fetching blocks has failed too.
    pub(crate) fn on_block_fetch_failed(&mut self) {
        if core::mem::take(&mut self.checkpoints.blocks_until) > Instant(0) {
            self.maybe_fetch_state();
        }
    }

    /// C11: postpones the next state transfer while blocks arrive fast enough. Without the speed
    /// requirement, a liar could trickle blocks to keep this replica from fetching a state.
    pub(crate) fn on_block_fetch_progress(&mut self) {
        if self.checkpoints.blocks_until > Instant(0) {
            self.begin_blocks_turn();
        }
    }

    const fn begin_blocks_turn(&mut self) {
        self.checkpoints.blocks_until = self.now.plus(self.config.tunables.timeout_max_us);
    }

    /// Resumes from a fetched state that is now installed and durable.
    pub(crate) fn on_state_installed(
        &mut self,
        certificate: CheckpointCertificate,
        header: Box<SignedHeader>,
    ) {
        let sequence = certificate.sequence;
        if header.body.sequence != sequence || header.body.id() != certificate.id {
            return;
        }
        // Stay marked as fetching, so that `on_stable` does not request the same state again.
        self.checkpoints.fetching = Some(true);
        self.logic.wants_state_from = None;
        self.checkpoints.candidate = None;
        self.on_stable(certificate.clone());
        self.checkpoints.fetching = None;
        // C6: fetch the blocks committed during the transfer. On a busy cluster, another transfer
        // would leave this replica just as far behind. C14: the blocks between an older state and
        // the requested one do not count, because a liar may have chosen that state.
        let start = sequence.max(self.checkpoints.requested);
        self.checkpoints.may_lag = self.checkpoints.stable_sequence().since(start).saturating_mul(2);
        self.persist(alloc::vec![Record::Installed {
            certificate: certificate.clone(),
            header: header.clone()
        }]);
        if injected_bugs::is_on(Bug::LockLoweredByTransfer) {
            self.lock.rank = header.body.rank();
            self.lock.id = certificate.id;
        }
        self.checkpoints.own = BTreeMap::from([(sequence, certificate.state_root)]);
        if core::mem::take(&mut self.checkpoints.diverged) {
            self.note(Note::Repaired { sequence });
        }
        self.drop_pending_requests();
        self.forwarding.on_executed(Sequence(u64::MAX));
        // C6: discard the range fetch, because responses given during the transfer are outdated.
        self.catch_up.end_range(self.now);
        self.resume_from(sequence, certificate.id, header.body.time);
    }

    /// C11: resumes from the local state after a state transfer ended without installing one.
    pub(crate) fn on_state_kept(&mut self, header: Option<&SignedHeader>) {
        self.checkpoints.fetching = None;
        self.logic.wants_state_from = None;
        self.checkpoints.candidate = None;
        let genesis = (Sequence(0), self.chain.genesis(), WallTime(0));
        let (sequence, id, time) =
            header.map_or(genesis, |header| (header.body.sequence, header.body.id(), header.body.time));
        if sequence < self.checkpoints.stable_sequence() {
            self.begin_blocks_turn();
        }
        // C11: discard the range fetch, as in `on_state_installed`.
        self.catch_up.end_range(self.now);
        if sequence <= self.chain.committed {
            self.resume_from(sequence, id, time);
        }
    }

    /// C7, D21: restarts execution after the given block. The lock is unchanged.
    fn resume_from(&mut self, sequence: Sequence, id: Digest, time: WallTime) {
        let again: Vec<_> =
            self.chain.cache.onwards(sequence.next()).map(|(_, (block, _))| Arc::clone(block)).collect();
        self.chain.restart_at(sequence, id, time);
        self.backlog.reset();
        self.ending.preview.forget();
        for block in again {
            if block.block.header.body.parent != self.chain.committed_id {
                break;
            }
            self.add_to_backlog(block.block.header.body.sequence, Work::of(&block.block));
            self.chain.advance(Arc::clone(&block));
            self.out.push_back(Output::Commit(block));
        }
        self.catch_up.forget(self.chain.committed, self.lock.rank);
        self.refetch_lock();
        if let Some(certificate) = self.chain.last_commit.clone() {
            self.on_certificate(certificate, None);
        }
        self.on_block_held();
        self.on_execution_room();
    }

    /// C7, D23: fetches the locked block again if it is missing after a repair or disk damage.
    pub(crate) fn refetch_lock(&mut self) {
        let id = self.lock.id;
        let rank = self.lock.rank;
        if let Some(certificate) = self.lock.certificate.clone() {
            let sources = certificate.votes.iter().map(|vote| vote.0).collect();
            self.need(id, rank.sequence, sources);
        }
    }
}
