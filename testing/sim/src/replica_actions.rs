//! Performs the actions that simulated replicas request.

use crate::coverage::State;
use crate::event_queue::{LocalEvent, SimEvent};
use crate::ledger_driver::SERVE_US;
use crate::network::{Delivery, Kind};
use crate::trace::mix;
use crate::world::World;
use outvote_ledger::Input;
use outvote_replica::{Action, Event, Note, Recipients, SharedFrame};
use outvote_types::{Fetch, Message, ReplicaId, ToLedger};
use std::sync::Arc;

/// The capacity of the action buffer that is reused between steps.
const SPARE_ACTIONS: usize = 64;
/// How long a batch of signatures takes on another thread.
const VERIFY_US: u64 = 60;

impl World {
    /// Gives an event to a replica, if it runs, and carries out what it asks for.
    pub fn feed(&mut self, at: ReplicaId, event: Event) {
        let machine = &mut self.machines[at.index()];
        if machine.replica.is_none() {
            return;
        }
        // A fast path for honest replicas, which avoids moving the large event.
        if machine.adversary.hears_all() {
            return self.take_step(at, event);
        }
        let now = machine.monotonic(self.now_us);
        if let Some(event) = machine.adversary.on_event(now, event) {
            self.take_step(at, event);
        } else {
            // The adversary dropped the event, but may have queued messages in response.
            let actions = machine.adversary.act(now, Vec::new());
            self.perform(at, actions);
        }
    }

    fn take_step(&mut self, at: ReplicaId, event: Event) {
        let machine = &mut self.machines[at.index()];
        let now = machine.monotonic(self.now_us);
        let wall = machine.wall(self.now_us);
        let Some(replica) = &mut machine.replica else { return };
        let actions = replica.step_into(now, wall, event, std::mem::take(&mut self.spare));
        // A third of all frames change nothing, so the checks and the timer update can be skipped.
        // That is not safe during a state transfer or with an active adversary.
        if replica.was_idle()
            && machine.ledger.as_ref().is_none_or(|ledger| ledger.transfer().is_none())
            && machine.state != State::FetchingState
            && machine.adversary.hears_all()
            && machine.adversary.wake_at().is_none()
        {
            self.spare = actions;
            return;
        }
        let status = replica.status();
        let sizes = replica.sizes();
        self.check_old_copy_message(at, &actions);
        let machine = &mut self.machines[at.index()];
        let actions = machine.adversary.act(now, actions);
        machine.state = State::of(machine.id, &status, machine.is_fetching());
        self.checkers.on_step(at, &status, &sizes);
        self.perform(at, actions);
    }

    pub(crate) fn perform(&mut self, at: ReplicaId, mut actions: Vec<Action>) {
        let end = self.actions_before_crash(at, &actions);
        let incarnation = self.machines[at.index()].incarnation;
        let count = end.map_or(actions.len(), |(count, _)| count);
        for action in actions.drain(..).take(count) {
            self.perform_one(at, action);
            // A full disk may have stopped the process.
            if self.machines[at.index()].incarnation != incarnation {
                return;
            }
        }
        actions.shrink_to(SPARE_ACTIONS);
        self.spare = actions;
        if let Some((_, trap)) = end {
            return self.trigger_trap(at, trap);
        }
        self.arrange_wake(at);
    }

    fn perform_one(&mut self, at: ReplicaId, action: Action) {
        match action {
            Action::Write { ticket, records } => {
                self.checkers.on_write(at, &records);
                let machine = &mut self.machines[at.index()];
                if machine.is_full && machine.replica.is_some() {
                    return self.crash(at);
                }
                if machine.disk.append(ticket, records) {
                    self.time_flush(at);
                }
            }
            Action::Send { to, frame, .. } => self.send(at, to, frame),
            Action::Verify { job, checks, .. } => {
                let verdicts = self.machines[at.index()].scheme.verify(&checks);
                self.schedule_local(
                    at,
                    VERIFY_US,
                    LocalEvent::Event(Box::new(Event::Checked { job, verdicts })),
                );
            }
            Action::ToLedger(message) => self.send_to_ledger(at, message),
            Action::Accuse { charge, .. } => {
                self.accused.push((at, charge.accused, charge.rule));
                self.checkers.on_accused(at, charge.accused, charge.rule.describe());
            }
            Action::Ended(proof) => {
                self.checkers.on_ended(at, &proof);
                self.machines[at.index()].ended = Some(proof);
            }
            Action::Refuse { session, nonce, busy } => self.refuse(at, session, nonce, busy),
            Action::Note(note) => self.on_note(at, note),
        }
    }

    fn send_to_ledger(&mut self, at: ReplicaId, mut message: ToLedger) {
        if let ToLedger::Stable { retain_from, .. } = &mut message {
            *retain_from = self.machines[at.index()].retention.on_stable(*retain_from);
        }
        match &message {
            ToLedger::Ordered(block) => {
                self.show_clocks();
                let machines = &self.machines;
                let plan = &self.plan;
                let holders = |id: &_| {
                    // A block that was corrupted later was still on disk when the vote was cast.
                    let holds = |m: &&crate::machine::Machine| {
                        !plan.lies(m.id) && (m.holds(id) || m.disk.is_corrupted(id))
                    };
                    machines.iter().filter(holds).count()
                };
                self.checkers.on_commit(at, block, holders);
            }
            ToLedger::Serve { to, fetch }
                if !matches!(fetch, Fetch::Manifest { .. } | Fetch::Bucket { .. }) =>
            {
                let asked = LocalEvent::Serve { to: *to, fetch: Box::new(fetch.clone()) };
                return self.schedule_local(at, SERVE_US, asked);
            }
            ToLedger::Serve { .. } if self.machines[at.index()].is_unreadable => return,
            _ => {}
        }
        self.queue_ledger_input(at, Input::FromOrdering(message));
    }

    fn on_note(&mut self, at: ReplicaId, note: Note) {
        if self.trace.is_text() {
            let what = format!("note {note:?}");
            self.trace.note_text(self.now_us, &at, at.0, &what);
        }
        match &note {
            // A flood causes thousands of these, so they appear only in the text trace.
            Note::Ignored { .. } => return,
            Note::Entered { .. } => {
                *self.faults.entry("view_changes").or_default() += 1;
                self.announce_view(at);
            }
            Note::Observer { why } => {
                let word = if self.checkers.has_old_copy(at) { "old_copy_noticed" } else { "observer" };
                *self.faults.entry(word).or_default() += 1;
                self.checkers.on_observer(at, why);
            }
            _ => {}
        }
        self.notes.push((self.now_us, at, note));
    }

    fn send(&mut self, from: ReplicaId, to: Recipients, frame: Arc<[u8]>) {
        // Decode once for all checkers and receivers.
        let frame = &Arc::new(SharedFrame::new(frame));
        // Check a replica's messages before the network can lose them.
        if !self.plan.lies(from) && frame.first().is_some_and(|tag| *tag <= 8 && *tag != 3 && *tag != 5) {
            if let Some(message) = frame.message() {
                let machine = &self.machines[from.index()];
                // A block below the durable state may have been pruned while its COMMIT waited for
                // the disk.
                let flushed = machine.flushed();
                let is_behind =
                    matches!(message, Message::Commit(vote) if Some(vote.body.sequence) <= flushed);
                let has_block = |id: &_| is_behind || machine.holds(id);
                self.checkers.on_message(from, message, &machine.disk, has_block);
            } else {
                self.checkers.report("bounds", format!("{from} sends what cannot be read"));
            }
        }
        if !self.plan.lies(from)
            && Kind::of(frame) == Some(Kind::Checkpoint)
            && let Some(Message::Checkpoint(vote)) = frame.message()
        {
            let durable = self.machines[from.index()].flushed();
            let may_endorse = self.machines.iter().any(|machine| machine.edition.is_some());
            self.checkers.on_checkpoint(from, &vote.body, durable, may_endorse);
        }
        let mixed = mix(frame);
        // Twins are not connected to each other, and both receive the messages sent to their
        // member.
        let me = self.machines[from.index()].id;
        for at in self.addresses() {
            let peer = self.machines[at.index()].id;
            if peer != me && (to == Recipients::Others || to == Recipients::One(peer)) {
                self.send_one(from, at, frame, mixed);
            }
        }
    }

    fn send_one(&mut self, from: ReplicaId, to: ReplicaId, frame: &Arc<SharedFrame>, mixed: u64) {
        self.frames += 1;
        match self.links.delivery_of(&mut self.random, self.now_us, from, to, frame) {
            Delivery::Held => self.held.push((from, to, Arc::clone(frame))),
            Delivery::Arrives(times) => {
                for at_us in times.into_iter().flatten() {
                    self.schedule(at_us, SimEvent::Frame { from, to, frame: Arc::clone(frame), mixed });
                }
            }
        }
    }

    pub(crate) fn arrange_wake(&mut self, at: ReplicaId) {
        let machine = &mut self.machines[at.index()];
        // No timer can fire earlier than the next microsecond.
        if machine.wake_us.is_some_and(|scheduled| scheduled <= self.now_us + 1) {
            return;
        }
        let Some(wake) = machine.wake_at() else { return };
        let wake_us = wake.max(self.now_us + 1);
        if machine.wake_us.is_none_or(|scheduled| wake_us < scheduled) {
            machine.wake_us = Some(wake_us);
            self.schedule_local(at, wake_us - self.now_us, LocalEvent::Wake);
        }
    }

    pub(crate) fn on_wake(&mut self, at: ReplicaId) {
        let machine = &mut self.machines[at.index()];
        let now = machine.monotonic(self.now_us);
        if machine.wake_us.is_none_or(|scheduled| scheduled > self.now_us) {
            // An earlier timer has superseded this one.
            return;
        }
        machine.wake_us = None;
        let kept = machine.adversary.act(now, Vec::new());
        let is_due =
            machine.replica.as_ref().and_then(outvote_replica::Replica::wake_at).is_some_and(|w| w <= now);
        let is_ledger_due = machine.ledger_wakes_at.is_some_and(|at| at <= now);
        // Handle everything that is due before setting the next timer, or it would fire again
        // immediately.
        if !kept.is_empty() {
            self.perform(at, kept);
        }
        if is_ledger_due {
            self.tick_ledger(at, false);
        }
        if is_due {
            self.feed(at, Event::Tick);
        }
        self.arrange_wake(at);
    }

    pub(crate) fn on_flushed(&mut self, at: ReplicaId) {
        let machine = &mut self.machines[at.index()];
        if let Some(down_us) = machine.flush_fails.take() {
            return self.fail_flush(at, down_us);
        }
        let ticket = machine.disk.end_flush();
        if machine.disk.begin_flush() {
            self.time_flush(at);
        }
        if let Some(ticket) = ticket {
            self.feed(at, Event::Durable(ticket));
        }
    }
}
