//! Takes and restores old copies of a replica's disk, and plans these rollbacks. A replica that is
//! rolled back counts among the liars (D18, D22).

use crate::disk::Disk;
use crate::machine::{Applied, Machine, archive_of};
use crate::plan::{Fault, Plan, START_US};
use crate::random::Random;
use crate::world::World;
use outvote_adversary::Behaviour;
use outvote_ledger::MemoryBackend;
use outvote_replica::{Action, SharedFrame};
use outvote_types::{Message, ReplicaId, decode};

/// The probability of a rollback in a seed that can tolerate one more faulty replica, in parts per
/// million.
const OLD_COPIES_PPM: u64 = 300_000;

/// Everything that a backup of a data folder holds.
pub struct Backup {
    disk: Disk,
    backend: MemoryBackend,
    applied: Applied,
}

impl Machine {
    /// Copies the disk as it is; what is not flushed is not in the copy.
    pub fn copy_disk(&mut self) {
        self.backup = Some(Backup {
            disk: self.disk.copy(),
            backend: self.backend.copy(),
            applied: self.applied.clone(),
        });
    }

    /// Replaces the disk with its copy. Returns false if there is no copy.
    fn put_copy_back(&mut self) -> bool {
        let Some(backup) = &self.backup else { return false };
        self.disk = backup.disk.copy();
        self.backend = backup.backend.copy();
        self.archive = archive_of(&self.backend);
        self.applied = backup.applied.clone();
        true
    }
}

impl World {
    /// The process is stopped, its disk replaced by the copy, and it starts again.
    pub(crate) fn put_old_copy_back(&mut self, id: ReplicaId) {
        if self.machines[id.index()].backup.is_none() {
            return;
        }
        self.crash(id);
        let machine = &mut self.machines[id.index()];
        if machine.put_copy_back() {
            self.checkers.on_old_copy(id, &machine.disk);
        }
        self.restart(id);
    }

    /// Checks the messages of a rolled-back replica, although it counts as a liar. They are
    /// examined before the adversary can drop them, because peers may still find such a vote in a
    /// certificate.
    pub(crate) fn check_old_copy_message(&mut self, from: ReplicaId, actions: &[Action]) {
        if !self.checkers.has_old_copy(from) {
            return;
        }
        for action in actions {
            if let Action::Send { frame, .. } = action
                && let Ok(message) = decode::<Message>(frame)
            {
                self.checkers.on_old_copy_message(from, &message);
            }
        }
    }

    /// Reports a delivered reminder to the checkers.
    pub(crate) fn check_reminder(&mut self, from: ReplicaId, to: ReplicaId, frame: &SharedFrame) {
        if !self.checkers.has_old_copy(to) {
            return;
        }
        let Some(status) = self.status(to.index()) else { return };
        if let Some(Message::Reminder(reminder)) = frame.message() {
            self.checkers.on_reminder(from, to, reminder, status.observer);
        }
    }
}

impl Plan {
    /// Sometimes plans a copy and a later rollback of one disk, if fewer than `f` replicas lie. A
    /// separate random number generator leaves the rest of the plan unchanged.
    pub(crate) fn add_old_copy(&mut self) {
        let mut random = Random::new(self.seed ^ 0x6f6c_645f_636f_7079);
        if self.liars.len() >= self.liars_max() || !random.chance(OLD_COPIES_PPM) {
            return;
        }
        let honest: Vec<ReplicaId> =
            (0..self.replicas as u16).map(ReplicaId).filter(|id| !self.lies(*id)).collect();
        let victim = *random.pick(&honest);
        // The replica forgets its votes, so it counts as faulty although it follows the protocol.
        self.liars.push((victim, Behaviour::Honest));
        let copied_us = random.between(START_US + 10_000, START_US.midpoint(self.heal_us));
        let put_back_us = random.between(copied_us + 20_000, self.heal_us - 1);
        self.faults.push((copied_us, Fault::CopyDisk(victim)));
        self.faults.push((put_back_us, Fault::OldCopy(victim)));
        self.faults.sort_by_key(|(at, _)| *at);
    }
}
