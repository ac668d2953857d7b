//! Simulates a member's steps between epochs: accepting proofs of a membership change, copying the
//! state, and entering the new epoch (H13 to H21).

use super::Epochs;
use super::home::Store;
use crate::disk::Disk;
use crate::ledger_driver::QuerySender;
use crate::machine::Machine;
use outvote_ledger::{Ledger, MemoryBackend};
use outvote_replica::{Record, StartupStep, VotingState, WriteId, closing, entry};
use outvote_types::{Epoch, EpochChangeError, EpochChangeProof, ReplicaId, Sequence};

/// How long a replica that has an epoch change proof is given to reach the epoch's final block, in
/// microseconds.
const FINISH_US: u64 = 200_000;
/// The probability per turn that a member asks another for proofs, in parts per million.
const PROOF_REQUEST_PPM: u64 = 300_000;
/// The probability that a member crashes after a step of entering an epoch, if faults are enabled.
const CRASH_PPM: u64 = 150_000;

impl Epochs {
    pub(super) fn machine(&self, home: usize) -> Option<&Machine> {
        self.homes[home].placement.map(|(epoch, place)| &self.worlds[epoch].machines[place])
    }

    pub(super) fn is_awake(&self, home: usize) -> bool {
        let is_running = |machine: &Machine| machine.replica.is_some() && machine.inbox.is_none();
        self.machine(home).map_or(self.homes[home].down_until_us <= self.now_us(), is_running)
    }

    pub(super) fn reaches(&self, home: usize, other: usize) -> bool {
        let is_cut = match (self.homes[other].placement, self.homes[home].placement) {
            (Some((epoch, from)), Some((same, to))) if epoch == same => {
                self.worlds[epoch].links.is_cut(ReplicaId(from as u16), ReplicaId(to as u16))
            }
            _ => false,
        };
        home != other && !is_cut && self.is_awake(other)
    }

    pub(super) fn advance_home(&mut self, home: usize) {
        // The replica found at startup that its state was lost.
        if self.machine(home).is_some_and(|machine| machine.is_away) {
            self.stop_replica(home, false);
        }
        if self.runs_nodes {
            return self.advance_node(home);
        }
        if !self.is_awake(home) {
            return;
        }
        self.ask_for_proofs(home);
        match self.homes[home].placement {
            Some(placement) => self.advance_replica(home, placement),
            None => self.enter(home, None),
        }
    }

    /// H19: a liar provides no proof for an epoch in which it lies.
    fn ask_for_proofs(&mut self, home: usize) {
        let known = self.homes[home].lineage.proofs().len();
        if known == self.epoch() || !self.random.chance(PROOF_REQUEST_PPM) {
            return;
        }
        let other = self.random.below(self.homes.len() as u64) as usize;
        let proofs = self.homes[other].lineage.proofs().iter().enumerate().skip(known);
        let offered = proofs.filter(|(epoch, _)| self.homes[other].was_correct_before(epoch + 1));
        let offered: Vec<EpochChangeProof> = offered.map(|(_, proof)| proof.clone()).collect();
        if self.reaches(home, other) {
            offered.into_iter().for_each(|proof| self.accept_valid_proof(home, proof));
        }
    }

    fn accept_valid_proof(&mut self, home: usize, proof: EpochChangeProof) {
        if let Err(error) = self.bring(home, proof) {
            self.present().checkers.report("border", format!("home {home} refuses a proof: {error}"));
        }
    }

    /// Delivers an epoch change proof to a member.
    ///
    /// # Errors
    /// Fails if the member rejects the proof.
    pub fn bring(&mut self, home: usize, proof: EpochChangeProof) -> Result<(), EpochChangeError> {
        let now_us = self.now_us();
        let taker = &mut self.homes[home];
        if taker.lineage.take(&*taker.scheme, proof.clone())? {
            taker.heard_us = now_us;
            if self.lineage.take(&*taker.scheme, proof)? {
                self.begin_epoch();
            }
        }
        Ok(())
    }

    fn advance_replica(&mut self, home: usize, (epoch, place): (usize, usize)) {
        if let Some(proof) = self.worlds[epoch].machines[place].ended.take() {
            self.accept_valid_proof(home, *proof);
        }
        if self.worlds[epoch].status(place).is_some_and(|status| status.stable > Sequence(0)) {
            // H17
            self.homes[home].logs.clear();
            if self.homes[home].faulty_from.is_none() {
                self.stable = self.stable.max(epoch);
            }
        }
        let Some(next) = self.homes[home].lineage.base_of(Epoch(epoch as u64 + 1)) else { return };
        let executor = self.worlds[epoch].machines[place].executor();
        let state = executor.map_or(Sequence(0), outvote_ledger::Executor::restarts_at);
        let lineage = &self.homes[home].lineage;
        let key = &self.homes[home].member.consensus_key;
        let found = outvote_replica::StartupFacts { state, log: Some(Epoch(epoch as u64)), may_vote: false };
        let enters =
            matches!(entry(lineage.present(), &lineage.base(), key, found), StartupStep::Enter { .. });
        // H13: the old replica keeps running until some member has the state after the final block.
        let is_late = self.now_us() >= self.homes[home].heard_us + FINISH_US;
        if enters || state >= next.sequence || (is_late && self.source_for(home).is_some()) {
            let ledger = self.stop_replica(home, enters);
            if self.is_awake(home) {
                self.enter(home, ledger);
            }
        }
    }

    /// Stops a member's replica, and returns its ledger if the process survives.
    pub(super) fn stop_replica(&mut self, home: usize, lives: bool) -> Option<Ledger<QuerySender>> {
        let (epoch, place) = self.homes[home].placement.take()?;
        let (store, log, ledger) = self.within(epoch, |world| {
            let machine = &mut world.machines[place];
            let ledger = machine.ledger.take_if(|_| lives);
            // A surviving ledger must not be affected by the simulated crash.
            let kept = lives.then(|| std::mem::replace(&mut machine.backend, MemoryBackend::new()));
            world.crash(ReplicaId(place as u16));
            let machine = &mut world.machines[place];
            if let Some(backend) = kept {
                machine.backend = backend;
                machine.archive = crate::machine::archive_of(&machine.backend);
            }
            machine.is_away = true;
            (Store::of(machine), machine.disk.copy(), ledger)
        });
        self.homes[home].store = store;
        self.homes[home].logs.push((Epoch(epoch as u64), log));
        ledger
    }

    /// Randomly kills a process that is entering an epoch. Returns true if it did.
    pub(super) fn maybe_crash(&mut self, home: usize) -> bool {
        self.maybe_crash_with(home, CRASH_PPM, "killed_entering")
    }

    /// Kills a process for a while with this probability, and counts that as `event`.
    pub(super) fn maybe_crash_with(
        &mut self,
        home: usize,
        parts_per_million: u64,
        event: &'static str,
    ) -> bool {
        let dies = self.is_injecting() && self.timing.chance(parts_per_million);
        if dies {
            self.homes[home].down_until_us = self.now_us() + self.timing.between(1_000, 1_500_000);
            self.count_event(event);
        }
        dies
    }

    /// Takes steps into the current epoch until none is left.
    fn enter(&mut self, home: usize, mut ledger: Option<Ledger<QuerySender>>) {
        while self.entry_step(home, &mut ledger) {}
    }

    /// Takes one durable step of entering an epoch, as a restarting process would. Returns true if
    /// it took a step and another must follow.
    pub fn take_entry_step(&mut self, home: usize) -> bool {
        self.homes[home].placement.is_none() && self.entry_step(home, &mut None)
    }

    pub(super) fn entry_step(&mut self, home: usize, ledger: &mut Option<Ledger<QuerySender>>) -> bool {
        let one = &self.homes[home];
        let present = one.lineage.present();
        let base = one.lineage.base();
        let epoch = present.epoch();
        match entry(present, &base, &one.member.consensus_key, one.found()) {
            StartupStep::Outside => return false,
            StartupStep::Copy if self.runs_nodes => return false,
            StartupStep::LacksProofs => unreachable!("proofs are durable before the log that follows them"),
            StartupStep::Copy => {
                let Some(store) = self.source_for(home) else { return false };
                self.homes[home].store = store;
                *ledger = None;
                self.count_event("state_copied");
            }
            StartupStep::Enter { promise, .. } => {
                self.check_entry(home, promise.as_ref());
                self.homes[home]
                    .logs
                    .push((epoch, Disk::with(promise.map(Record::Promise).into_iter().collect())));
            }
            StartupStep::Run { me } => {
                let mut older = self.homes[home].logs.iter_mut().rev().skip(1);
                let Some((_, log)) = older.find(|(_, log)| !closing(log.found()).is_empty()) else {
                    self.place_replica(home, epoch.0 as usize, me.index(), ledger.take());
                    return false;
                };
                log.append(WriteId(0), closing(log.found()));
                log.end_flush();
                *log = log.copy();
            }
        }
        true
    }

    /// H13, H14: checks the entry against the member's true history.
    fn check_entry(&mut self, home: usize, promise: Option<&VotingState>) {
        let one = &self.homes[home];
        let epoch = one.lineage.epoch();
        let final_block =
            one.lineage.proofs().last().and_then(|proof| proof.headers.first()).map(|it| it.sequence);
        let wrong = match promise {
            _ if Some(one.store.state) < final_block => "before its state has the border",
            Some(_) if one.is_wiped => "with a promise, although it has lost its promises",
            Some(_) if one.ran_in >= Some(epoch) => "with a second first promise",
            None if one.faulty_from.is_none() && !one.is_wiped => {
                "without a promise, although it lost nothing"
            }
            _ => return,
        };
        self.present().checkers.report("entry", format!("home {home} enters epoch {epoch} {wrong}"));
    }

    /// H18: returns the durable state of a reachable member that has executed the previous epoch's
    /// final block.
    fn source_for(&mut self, home: usize) -> Option<Store> {
        let epoch = self.homes[home].lineage.proofs().len();
        let base = self.homes[home].lineage.base().sequence;
        let count = self.homes.len();
        let first = self.random.below(self.homes.len() as u64) as usize;
        (first..first + count).map(|other| other % count).find_map(|other| {
            let source = &self.homes[other];
            if !self.reaches(home, other) || !source.was_correct_before(epoch) {
                return None;
            }
            // A member fetches all proofs first (H20), so it never copies a state from a later
            // epoch.
            let is_ahead = source.lineage.proofs().len() > epoch;
            let store = match self.machine(other) {
                Some(machine) if machine.executor()?.restarts_at() >= base => Store::of(machine).copy(),
                // H21: a removed member serves its state until a later epoch has a stable
                // checkpoint.
                None if source.store.state >= base && !self.has_left(other) => source.store.copy(),
                _ => return None,
            };
            (store.is_whole && store.state >= base && !is_ahead).then_some(store)
        })
    }

    fn has_left(&self, home: usize) -> bool {
        let stable = self.lineage.committee(Epoch(self.stable as u64));
        let one = &self.homes[home];
        one.ran_in.is_some_and(|last| (last.0 as usize) < self.stable)
            && stable.is_some_and(|committee| !committee.members.contains(&one.member))
    }

    /// Starts a member's replica from its newest log.
    fn place_replica(
        &mut self,
        home: usize,
        epoch: usize,
        place: usize,
        ledger: Option<Ledger<QuerySender>>,
    ) {
        let one = &mut self.homes[home];
        let machine = &mut self.worlds[epoch].machines[place];
        one.store.give_to(machine);
        if let Some((_, log)) = one.logs.pop() {
            machine.disk = log;
        }
        if one.ran_in < Some(Epoch(epoch as u64)) {
            // H16: restoring a copy from the previous epoch and entering again yields exactly this
            // disk.
            machine.copy_disk();
        }
        one.placement = Some((epoch, place));
        one.ran_in = Some(Epoch(epoch as u64));
        machine.is_away = false;
        machine.is_entering = ledger.is_some();
        machine.ledger = ledger;
        self.within(epoch, |world| world.restart(ReplicaId(place as u16)));
    }

    /// Kills a member's process, and keeps it down for `down_us` microseconds.
    pub fn kill(&mut self, home: usize, down_us: u64) {
        self.stop_replica(home, false);
        self.homes[home].down_until_us = self.now_us() + down_us;
    }

    /// Kills a member's process and deletes its newest log.
    pub fn lose_newest_log(&mut self, home: usize) {
        self.kill(home, 0);
        let one = &mut self.homes[home];
        one.logs.pop();
        one.faulty_from.get_or_insert(self.worlds.len() - 1);
    }

    /// Kills a member's process and deletes everything except its keys and proofs.
    pub fn wipe(&mut self, home: usize) {
        self.kill(home, 0);
        let one = &mut self.homes[home];
        one.logs = Vec::new();
        one.store = Store::empty(&self.worlds[0].plan);
        one.is_wiped = true;
        if one.lineage.proofs().is_empty() {
            // A starting replica recreates the missing log, without a voting state.
            one.logs.push((Epoch(0), Disk::with(Vec::new())));
        }
    }
}
