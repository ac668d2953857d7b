//! Faults that pause a replica's process for a while, or kill it at a chosen protocol step.

use crate::event_queue::SimEvent;
use crate::fault::{Fault, Step, Trap};
use crate::network::Kind;
use crate::world::World;
use outvote_replica::Action;
use outvote_types::{ReplicaId, ToLedger};

/// The maximum number of events queued for a paused process, which models its socket buffers.
const INBOX_MAX: usize = 4_096;

impl World {
    /// Pauses a process until it is resumed.
    pub(crate) fn pause(&mut self, id: ReplicaId) {
        let machine = &mut self.machines[id.index()];
        if machine.replica.is_some() {
            machine.inbox.get_or_insert_default();
            self.has_paused = true;
        }
    }

    /// Resumes a process, and delivers its queued events.
    pub(crate) fn resume(&mut self, id: ReplicaId) {
        for sim_event in self.machines[id.index()].inbox.take().unwrap_or_default() {
            self.schedule(self.now_us, sim_event);
        }
    }

    /// Returns the event's target if that process is paused.
    pub(crate) fn paused_at(&self, sim_event: &SimEvent) -> Option<ReplicaId> {
        let at = match sim_event {
            SimEvent::Frame { to, .. } | SimEvent::Submit { to, .. } | SimEvent::FromSession { to, .. } => {
                *to
            }
            SimEvent::Local { at, .. } => *at,
            _ => return None,
        };
        self.machines[at.index()].inbox.is_some().then_some(at)
    }

    /// Queues an event for a paused process.
    pub(crate) fn defer(&mut self, at: ReplicaId, sim_event: SimEvent) {
        let Some(inbox) = &mut self.machines[at.index()].inbox else { return };
        // A process's own events are never lost, but only a limited number of incoming messages is
        // kept.
        if inbox.len() < INBOX_MAX || matches!(sim_event, SimEvent::Local { .. }) {
            inbox.push(sim_event);
        }
    }

    /// If one of these actions triggers a trap, returns the trap and the number of actions to
    /// perform before the crash.
    pub(crate) fn actions_before_crash(
        &mut self,
        at: ReplicaId,
        actions: &[Action],
    ) -> Option<(usize, Trap)> {
        if self.traps.is_empty() || self.machines[at.index()].replica.is_none() {
            return None;
        }
        let leads = || self.status(at.index()).is_some_and(|status| status.leader == at);
        for (place, action) in actions.iter().enumerate() {
            let steps_in = |trap: &Trap| is_step(action, trap.step) && (!trap.leader_only || leads());
            if let Some(index) = self.traps.iter().position(steps_in) {
                let trap = self.traps.remove(index);
                return Some((place + usize::from(trap.is_done), trap));
            }
        }
        None
    }

    /// Crashes the process, and schedules its restart.
    pub(crate) fn trigger_trap(&mut self, at: ReplicaId, trap: Trap) {
        *self.faults.entry("killed_at_step").or_default() += 1;
        self.coverage.moment("killed_at_step", self.now_us);
        self.crash(at);
        self.schedule(self.now_us + trap.down_us, SimEvent::Fault(Box::new(Fault::Restart(at))));
    }
}

fn is_step(action: &Action, step: Step) -> bool {
    match (action, step) {
        (Action::Send { frame, .. }, Step::Sends(kind)) => Kind::of(frame) == Some(kind),
        (Action::Write { .. }, Step::Writes)
        | (Action::ToLedger(ToLedger::Ordered(_)), Step::Executes)
        | (Action::ToLedger(ToLedger::FetchState { .. }), Step::FetchesState)
        | (Action::ToLedger(ToLedger::Serve { .. }), Step::Serves)
        | (Action::ToLedger(ToLedger::Stable { .. }), Step::Truncates) => true,
        _ => false,
    }
}
