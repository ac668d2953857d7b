//! Injects faults into the simulation, and repairs them.

use crate::coverage::State;
use crate::plan::{Fault, Network, lie};
use crate::world::World;
use outvote_replica::Event;
use outvote_types::ReplicaId;

/// How long peers take to notice that a process has stopped or started.
const NOTICE_US: u64 = 2_000;

impl World {
    /// Injects or repairs a fault.
    pub fn inject_fault(&mut self, fault: &Fault) {
        // The member's disks are currently in another epoch's world.
        if fault.damaged().is_some_and(|id| self.machines[id.index()].is_away) {
            return;
        }
        *self.faults.entry(fault.word()).or_default() += 1;
        let before = match fault {
            Fault::Behave(id, _) => Some(self.machines[id.index()].adversary.behaviour()),
            _ => None,
        };
        self.coverage.inject_fault(fault, before, self.plan.disk_us, self.now_us);
        let what = format!("{fault:?}");
        self.trace.note(self.now_us, &"fault", 0, &what, what.as_bytes());
        match fault {
            Fault::Crash(id) => self.crash(*id),
            Fault::Restart(id) => self.restart(*id),
            Fault::Partition(side) => self.links.split(self.quorum, side),
            Fault::OneWay(from, to) => self.links.cut(*from, *to),
            Fault::Link(a, b, up) => self.link(*a, *b, *up),
            Fault::Ring => self.links.ring(self.quorum),
            Fault::Bridge(id) => self.links.bridge(self.quorum, *id),
            Fault::Mend => self.links.heal_links(),
            Fault::Clog(from, to) => self.links.hold_link(*from, *to),
            Fault::Unclog(from, to) => self.release_link(*from, *to),
            Fault::Blip => self.links.is_silent = true,
            Fault::BlipOver => self.links.is_silent = false,
            Fault::ClientsLoseLeader => self.clients_lose_leader(),
            Fault::ClientsBack => self.clients_back(),
            Fault::Pause(id) => self.pause(*id),
            Fault::Resume(id) => self.resume(*id),
            Fault::Trap(trap) => self.traps.push(*trap),
            Fault::Clock(id, step) => {
                self.show_clocks();
                self.machines[id.index()].clock_us += step;
                self.show_clocks();
            }
            Fault::Disk(id, takes) => self.set_disk_latency(*id, *takes),
            Fault::Behave(id, behaviour) => self.machines[id.index()].adversary.behave(*behaviour),
            Fault::Mood(conditions) => self.links.conditions = *conditions,
            Fault::CopyDisk(id) => self.machines[id.index()].copy_disk(),
            Fault::OldCopy(id) => self.put_old_copy_back(*id),
            Fault::FlushFails(..)
            | Fault::DiskFull(_)
            | Fault::DiskSpace(_)
            | Fault::Unreadable(_)
            | Fault::Readable(_)
            | Fault::Rot(..)
            | Fault::LoseState(_)
            | Fault::LoseWrite(..)
            | Fault::LoseSuffix(..) => self.inject_disk_fault(fault),
        }
    }

    /// Reports every machine's wall clock to the checkers.
    pub(crate) fn show_clocks(&mut self) {
        for machine in &self.machines {
            self.checkers.on_clock(machine.id, machine.wall(self.now_us));
        }
    }

    pub(crate) fn start(&mut self, id: ReplicaId) {
        let now_us = self.now_us;
        let machine = &mut self.machines[id.index()];
        if machine.replica.is_some() || machine.is_away {
            return;
        }
        let Some(actions) = machine.start(now_us) else {
            self.checkers.report("restart", format!("{id} cannot open its state"));
            return;
        };
        let status = machine.replica.as_ref().map(outvote_replica::Replica::status);
        if let Some(status) = status {
            let machine = &mut self.machines[id.index()];
            machine.state = State::of(id, &status, machine.is_fetching());
            self.checkers.on_start(id, &status, &machine.disk, machine.disk.found().first_start);
        }
        self.check_old_copy_message(id, &actions);
        let machine = &mut self.machines[id.index()];
        let actions = machine.adversary.act(machine.monotonic(now_us), actions);
        self.perform(id, actions);
        self.start_ledger(id);
    }

    pub(crate) fn connect_all(&mut self) {
        for at in self.addresses() {
            let id = self.machines[at.index()].id;
            for peer in self.quorum.members().filter(|peer| *peer != id) {
                self.feed(at, Event::Link { peer, up: true });
            }
        }
    }

    /// Cuts a replica's power.
    pub fn crash(&mut self, id: ReplicaId) {
        let torn = self.plan.torn_writes;
        let scattered = self.plan.scattered_writes;
        if self.machines[id.index()].replica.is_none() {
            return;
        }
        self.check_signatures(id);
        let promised = self.machines[id.index()].disk.promise().copied();
        self.machines[id.index()].crash(&mut self.random, torn, scattered);
        self.check_promise(id, promised);
        self.checkers.on_crash(id);
        for peer in self.quorum.members().filter(|peer| *peer != id) {
            self.schedule_link(peer, id, false);
            if self.plan.waits_for_absent {
                self.links.hold_link(peer, id);
            }
        }
        self.notice_sessions(id, false);
    }

    /// Restarts a replica that is down.
    pub fn restart(&mut self, id: ReplicaId) {
        if self.machines[id.index()].replica.is_some() || self.machines[id.index()].is_away {
            return;
        }
        self.start(id);
        for peer in self.quorum.members().filter(|peer| *peer != id) {
            if self.machines[peer.index()].replica.is_some() {
                self.schedule_link(peer, id, true);
                self.schedule_link(id, peer, true);
            }
            if self.plan.waits_for_absent {
                self.release_link(peer, id);
            }
        }
        self.notice_sessions(id, true);
    }

    fn schedule_link(&mut self, at: ReplicaId, peer: ReplicaId, up: bool) {
        let event = Event::Link { peer, up };
        self.schedule_local(at, NOTICE_US, crate::event_queue::LocalEvent::Event(Box::new(event)));
    }

    fn link(&mut self, a: ReplicaId, b: ReplicaId, up: bool) {
        if up {
            self.links.uncut(a, b);
            self.links.uncut(b, a);
        } else {
            self.links.cut(a, b);
            self.links.cut(b, a);
        }
        self.schedule_link(a, b, up);
        self.schedule_link(b, a, up);
    }

    /// Delivers the messages that this link was holding back.
    fn release_link(&mut self, from: ReplicaId, to: ReplicaId) {
        for frame in self.links.release_link(from, to) {
            self.deliver(from, to, frame);
        }
    }

    /// Cuts off all clients from the leader of the highest view that an honest replica has reached.
    fn clients_lose_leader(&mut self) {
        let highest = self.correct().filter_map(|index| self.status(index)).max_by_key(|status| status.view);
        if let Some(status) = highest {
            self.links.without_clients.insert(status.leader);
            self.notice_sessions(status.leader, false);
        }
    }

    fn clients_back(&mut self) {
        for id in std::mem::take(&mut self.links.without_clients) {
            self.notice_sessions(id, true);
        }
    }

    /// Repairs all links, power, disks and clocks. Liars keep lying.
    pub fn heal(&mut self) {
        self.show_clocks();
        self.links.heal_links();
        self.links.conditions = Network::calm();
        self.links.is_silent = false;
        self.links.zones.clear();
        self.links.held_links().into_iter().for_each(|(from, to)| self.release_link(from, to));
        self.clients_back();
        self.traps.clear();
        let lies = self.plan.liars.iter().map(|(id, _)| lie(self.machines[id.index()].adversary.behaviour()));
        let lasting: Vec<&str> = lies.chain(["timers_drift", "real_signatures"]).collect();
        self.coverage.heal(&lasting);
        self.clear_rules();
        let takes = self.plan.disk_us;
        for id in self.quorum.members() {
            self.resume(id);
            self.repair_disk(id);
            self.machines[id.index()].disk_us = takes;
            self.machines[id.index()].clock_us = 0;
            self.restart(id);
        }
        // Report every link as connected again.
        for a in self.quorum.members() {
            for b in self.quorum.members().filter(|b| *b != a) {
                self.schedule_link(a, b, true);
            }
        }
        self.drop_faults();
    }
}
