//! Limits disk corruption to the amount that the protocol claims to survive.
//!
//! The limit has two parts. Each record that cannot be recreated keeps one intact copy on an honest
//! replica's disk. Persisted voting state and locks, which no peer can restore, are lost only by
//! replicas that count among the `f` faulty ones. Within the limit, every record is repaired from
//! peers. Beyond the limit ([`Plan::beyond_bound`](crate::Plan::beyond_bound)), a replica may stop
//! permanently, but it must report which data is missing, and replicas must never diverge.
//!
//! A block that was only proposed to an honest replica counts as a copy (C9). Corruption in a log's
//! last write looks like an unfinished write (D13), so it happens only to the faulty replicas.
//!
//! Each fault is tried on a copy of the disk first, to check that it stays within the limit.

use crate::disk::CorruptedDisk;
use crate::machine::Machine;
use crate::random::Random;
use crate::world::World;
use outvote_replica::{Record, VotingState};
use outvote_types::ReplicaId;

/// The number of attempts to find sectors that may be corrupted.
const DRAWS: usize = 12;
/// The numbers of consecutive sectors to corrupt when there is no limit. The largest can destroy
/// both copies of the voting state.
const BURSTS: [usize; 4] = [1, 1, 4, 12];

impl World {
    /// Corrupts sectors within the limit, using `number` as the seed. Returns false if it finds
    /// none.
    pub(crate) fn rot(&mut self, id: ReplicaId, number: u64) -> bool {
        let machine = &self.machines[id.index()];
        let mut random = Random::new(number);
        let is_unbounded = self.plan.beyond_bound || self.plan.lies(id);
        let count = if is_unbounded { *random.pick(&BURSTS) } else { 1 };
        let mut drawn = (0..DRAWS).filter_map(|_| machine.disk.corrupted(&mut random, count));
        let Some(corrupted) = drawn.find(|corrupted| is_unbounded || self.is_bounded(machine, corrupted))
        else {
            return false;
        };
        let lost: Vec<String> = corrupted.lost.iter().map(describe).collect();
        let what = format!("{id}: {}, with {lost:?}", corrupted.sectors);
        self.trace.note(self.now_us, &"rot", id.0, &what, what.as_bytes());
        let promised = machine.disk.promise().copied();
        self.machines[id.index()].disk.rot(corrupted);
        self.check_promise(id, promised);
        true
    }

    fn is_bounded(&self, machine: &Machine, corrupted: &CorruptedDisk) -> bool {
        // Corruption in the last write looks like a torn write, so the replica would forget
        // messages that it has already sent.
        !corrupted.looks_torn
            && !corrupted.takes_promise
            && corrupted.lost.iter().all(|record| self.is_elsewhere(machine, record))
    }

    fn is_elsewhere(&self, machine: &Machine, record: &Record) -> bool {
        match record {
            // Only a peer's log counts, from which it also serves blocks (C9). A crash can lose
            // unflushed state and the archive entries that go with it.
            Record::Block(block) => {
                let id = block.header.body.id();
                self.others_have(machine, |other| other.disk.has_block(&id))
            }
            Record::Certificate(own) => {
                let is_lock =
                    |promise: VotingState| (promise.high_rank, promise.high_id) == (own.rank(), own.id);
                let is_same = |record: &Record| match record {
                    Record::Certificate(held) => {
                        (held.phase, held.rank(), held.id) == (own.phase, own.rank(), own.id)
                    }
                    _ => false,
                };
                !machine.disk.promises().any(is_lock)
                    && self.others_have(machine, |other| other.disk.records().iter().any(is_same))
            }
            Record::Stable(own) => self.others_have(machine, |other| {
                other.disk.stable().is_some_and(|held| held.sequence >= own.sequence)
            }),
            Record::Justification(own) => self.others_have(machine, |other| {
                other.disk.promise().is_some_and(|promise| promise.view >= own.view())
            }),
            Record::Evidence(_) | Record::EngineCertificate(..) => true,
            Record::Promise(_) | Record::Installed { .. } | Record::Retired => false,
        }
    }

    fn others_have(&self, machine: &Machine, has: impl Fn(&Machine) -> bool) -> bool {
        self.machines.iter().any(|other| other.id != machine.id && !self.plan.lies(other.id) && has(other))
    }

    /// Deletes a replica's state database, provided that this is the first such loss and peers can
    /// restore it.
    pub(crate) fn lose_state(&mut self, id: ReplicaId) {
        let is_first = self.faults.get("state_lost").copied().unwrap_or_default() <= 1;
        if self.plan.beyond_bound || (is_first && self.is_state_elsewhere(&self.machines[id.index()])) {
            self.machines[id.index()].wipe_state();
            self.checkers.on_state_lost(id);
        }
    }

    /// Returns true if peers can restore this replica's state. Within an epoch, an honest signer of
    /// the last stable checkpoint always can (C15). While members are changing, the signers may be
    /// away. If the others are then not a quorum, one of them must be able to serve that checkpoint
    /// even after a restart.
    fn is_state_elsewhere(&self, machine: &Machine) -> bool {
        let is_other =
            |other: &&Machine| other.id != machine.id && !self.plan.lies(other.id) && !other.is_away;
        let others = self.machines.iter().filter(is_other).count();
        if others == 0 {
            return false;
        }
        let is_changing = self.committee.epoch.0 > 0 || self.machines.iter().any(|any| any.is_away);
        let keeps_blocks = !self.plan.gives_up_blocks && self.plan.forget_after_us.is_none();
        if keeps_blocks || others >= self.quorum.quorum() || !is_changing {
            return true;
        }
        let stable = self.machines.iter().filter_map(|any| any.disk.stable());
        let last = stable.map(|certificate| certificate.sequence).max();
        last.is_none_or(|last| self.others_have(machine, |other| other.serves_again(last)))
    }
}

fn describe(record: &Record) -> String {
    match record {
        Record::Promise(promise) => format!("promise {}", promise.counter),
        Record::Justification(own) => format!("justification of v{}", own.view()),
        Record::Block(block) => {
            format!("block s{} {:?}", block.header.body.sequence, block.header.body.id())
        }
        Record::Certificate(own) => {
            format!("{:?} certificate v{} s{} {:?}", own.phase, own.view, own.sequence, own.id)
        }
        Record::Stable(own) => format!("checkpoint s{}", own.sequence),
        Record::Evidence(_) => String::from("evidence"),
        Record::Installed { certificate, .. } => format!("installed s{}", certificate.sequence),
        Record::Retired => String::from("retired"),
        Record::EngineCertificate(..) => String::from("engine certificate"),
    }
}
