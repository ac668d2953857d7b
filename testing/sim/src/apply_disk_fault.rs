//! Injects disk faults into the simulation.

use crate::event_queue::{LocalEvent, SimEvent};
use crate::fault::Fault;
use crate::plan::STUCK_US;
use crate::world::World;
use outvote_replica::Event;
use outvote_types::ReplicaId;

/// D28: how long a write may take before the process considers its disk stuck.
const HANGS_US: u64 = 4_000_000;

impl World {
    /// Applies a disk fault.
    pub(crate) fn inject_disk_fault(&mut self, fault: &Fault) {
        match fault {
            Fault::FlushFails(id, down_us) => self.machines[id.index()].flush_fails = Some(*down_us),
            Fault::DiskFull(id) => self.machines[id.index()].is_full = true,
            Fault::DiskSpace(id) => {
                self.machines[id.index()].is_full = false;
                self.restart(*id);
            }
            Fault::Unreadable(id) => self.machines[id.index()].is_unreadable = true,
            Fault::Readable(id) => self.machines[id.index()].is_unreadable = false,
            Fault::Rot(id, number) => {
                self.crash(*id);
                if self.rot(*id, *number) && (self.plan.lies(*id) || self.plan.beyond_bound) {
                    self.checkers.on_old_copy(*id, &self.machines[id.index()].disk);
                }
            }
            Fault::LoseState(id) => {
                self.crash(*id);
                self.lose_state(*id);
            }
            Fault::LoseWrite(id, over) => self.machines[id.index()].disk.lose_next_write(*over),
            Fault::LoseSuffix(id, count) => {
                self.crash(*id);
                self.machines[id.index()].disk.lose_suffix(*count as usize);
                self.checkers.on_old_copy(*id, &self.machines[id.index()].disk);
            }
            _ => {}
        }
    }

    /// D20: the disk's contents are unknown after a failed flush, so the process stops and later
    /// restarts.
    pub(crate) fn fail_flush(&mut self, id: ReplicaId, down_us: u64) {
        self.crash(id);
        self.coverage.moment("flush_fails", self.now_us);
        self.schedule(self.now_us + down_us, SimEvent::Fault(Box::new(Fault::Restart(id))));
    }

    /// Schedules the end of a flush. As in a real node, the replica is notified if it takes too
    /// long.
    pub(crate) fn time_flush(&mut self, id: ReplicaId) {
        let takes_us = self.machines[id.index()].disk_us;
        self.schedule_local(id, takes_us, LocalEvent::Flushed);
        if takes_us > HANGS_US {
            // A simulated flush this slow never finishes, so the disk is never reported as working
            // again.
            self.schedule_local(id, HANGS_US, LocalEvent::Event(Box::new(Event::Disk { is_stuck: true })));
        }
    }

    /// Clears a disk's faults. A process whose flush is stuck is killed, as its watchdog would do.
    pub(crate) fn repair_disk(&mut self, id: ReplicaId) {
        let machine = &mut self.machines[id.index()];
        machine.flush_fails = None;
        machine.is_full = false;
        machine.is_unreadable = false;
        if std::mem::take(&mut machine.is_stuck) {
            self.crash(id);
        }
    }

    /// Sets the latency of future flushes. A flush that is already stuck stays stuck.
    pub(crate) fn set_disk_latency(&mut self, id: ReplicaId, takes_us: u64) {
        let machine = &mut self.machines[id.index()];
        machine.disk_us = takes_us;
        machine.is_stuck |= takes_us >= STUCK_US;
    }
}
