//! Runs the production membership state machine for each replica directory, as a node's process
//! does: it starts and stops runtimes, and drives the ledger while no replica is running.

use super::Epochs;
use crate::keys;
use crate::ledger_driver::QuerySender;
use crate::machine::{note_applied, wall_clock_at};
use outvote_ledger::{ExecutionError, Ledger};
use outvote_membership::{
    AddressBook, Input, Membership, MembershipState, NOT_A_MEMBER, Output, Request, Role, Runtime,
    Transition, durable_state,
};
use outvote_replica::Event;
use outvote_types::news::MembershipGossip;
use outvote_types::{
    Digest, Epoch, FromLedger, Instant, OrderedBlock, ReplicaId, Sequence, ToLedger, WallTime,
};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// How often maintenance runs if nothing happens, in microseconds.
const MAINTAIN_EVERY_US: u64 = 1_000_000;
/// The probability per turn that a process without a replica loses power, in parts per million.
const POWER_LOSS_PPM: u64 = 2_000;

type LedgerOutputs = Result<Vec<outvote_ledger::Output<QuerySender>>, ExecutionError>;

/// A machine's membership data, and what the checkers know about it.
#[derive(Default)]
pub(super) struct Node {
    /// The addresses in its committee files.
    pub(super) addresses: AddressBook,
    /// The open changes and signed addresses that it has saved.
    saved: MembershipGossip,
    pub(super) process: Option<Box<Process>>,
    /// True once its owner has switched it off for good.
    pub(super) is_off: bool,
    /// If set, only these machines can connect to it.
    pub(super) reachable_from: Option<BTreeSet<usize>>,
    /// When each other machine last received gossip from its address.
    pub(super) reached_us: BTreeMap<usize, u64>,
    /// The changes to which it has consented.
    pub(super) consented: BTreeSet<Digest>,
}

/// The memory of a running process.
pub(super) struct Process {
    pub(super) membership: Membership,
    /// The ledger, unless a replica's machine has it.
    pub(super) ledger: Option<Ledger<QuerySender>>,
    /// The incarnation of that machine, which changes when the process crashes.
    incarnation: Option<u64>,
    /// Requests on their way to another node, with their arrival times.
    pub(super) requests: Vec<(u64, Request)>,
    /// Inputs for the state machine, with their arrival times.
    pub(super) inputs: Vec<(u64, Input)>,
    /// The last stable checkpoint that the state machine was told about.
    stable: Option<Sequence>,
    /// The state machine's version and revision at the last maintenance, and its time.
    maintained: Option<((u64, u64), u64)>,
    /// The state's version when the checkers last examined it.
    pub(super) checked_version: u64,
}

impl Epochs {
    /// Gives a machine its turn.
    pub(super) fn advance_node(&mut self, home: usize) {
        let incarnation = self.machine(home).map(|machine| machine.incarnation);
        if let Some(process) = self.homes[home].node.process.take_if(|it| it.incarnation != incarnation) {
            self.end_process(home, &process);
        }
        if !self.is_awake(home) || self.homes[home].node.is_off {
            return;
        }
        let running = self.homes[home].node.process.take();
        let is_new = running.is_none();
        let mut process = running.unwrap_or_else(|| self.new_process(home));
        process.membership.state.set_time(Instant(self.now_us()), self.wall_clock_of(home));
        if (!is_new || self.start_runtime(home, &mut process)) && self.run_process(home, &mut process) {
            self.homes[home].node.process = Some(process);
        } else {
            self.end_process(home, &process);
        }
    }

    pub(super) fn wall_clock_of(&self, home: usize) -> WallTime {
        let now_us = self.now_us();
        self.machine(home).map_or(wall_clock_at(Instant(now_us)), |machine| machine.wall(now_us))
    }

    /// Creates a membership state from a replica directory's committee files.
    pub(super) fn load_state(&self, home: usize) -> MembershipState {
        let one = &self.homes[home];
        let plan = &self.worlds[0].plan;
        let verifier = keys::session(plan.seed, home as u64, plan.real_signatures).1;
        let mut state =
            MembershipState::new(Arc::new(one.lineage.clone()), one.node.addresses.clone(), verifier);
        state.set_time(Instant(self.now_us()), self.wall_clock_of(home));
        state
    }

    fn new_process(&self, home: usize) -> Box<Process> {
        let mut state = self.load_state(home);
        // As in a real node, invalid entries are ignored.
        let _ = state.take(&self.homes[home].node.saved);
        Box::new(Process {
            membership: Membership::new(state),
            ledger: None,
            incarnation: None,
            requests: Vec::new(),
            inputs: Vec::new(),
            stable: None,
            maintained: None,
            checked_version: 0,
        })
    }

    /// Keeps only what the process has written to disk.
    fn end_process(&mut self, home: usize, process: &Process) {
        let one = &mut self.homes[home];
        one.node.saved = process.membership.state.gossip(Epoch(u64::MAX));
        if process.ledger.is_some() {
            one.store = one.store.copy();
        }
    }

    /// H13: starts a runtime from the data on disk. Returns false if the process dies meanwhile.
    fn start_runtime(&mut self, home: usize, process: &mut Process) -> bool {
        if self.homes[home].placement.is_none() {
            self.open_state(home, process);
            while self.entry_step(home, &mut process.ledger) {
                if self.maybe_crash(home) {
                    return false;
                }
            }
        }
        let one = &self.homes[home];
        let machine = self.machine(home);
        let key = one.member.consensus_key;
        // A member's loss of its vote is reported at the first maintenance.
        let (role, may_vote) = if machine.is_some() {
            (Role::Member, true)
        } else {
            (Role::outside(&one.lineage, &key), one.found().may_vote)
        };
        process.membership.start_runtime(Runtime {
            node: self.local_node(home),
            lineage: Arc::new(one.lineage.clone()),
            role,
            may_vote,
        });
        process.incarnation = machine.map(|it| it.incarnation);
        process.stable = None;
        process.maintained = None;
        if matches!(role, Role::Behind | Role::Newcomer) {
            process.membership.start_copying();
        }
        let world = &self.worlds[one.lineage.proofs().len()];
        let me = world.committee.members.iter().position(|member| *member == one.member);
        let me = me.map_or(NOT_A_MEMBER, |place| ReplicaId(place as u16));
        let quorum = world.quorum;
        let committees = one.lineage.committees();
        self.with_ledger(home, process, |ledger| ledger.enter(me, quorum, committees));
        true
    }

    /// Opens the ledger if necessary, and executes the blocks that the newest log holds up to the
    /// end of its epoch.
    fn open_state(&mut self, home: usize, process: &mut Process) {
        let one = &self.homes[home];
        let world = &self.worlds[one.lineage.proofs().len()];
        let newest = one.logs.last();
        if process.ledger.is_none() {
            process.ledger = world.machines[0].open_ledger(one.store.backend.clone());
            if let Some((ledger, stable)) =
                process.ledger.as_mut().zip(newest.and_then(|(_, log)| log.stable()))
            {
                ledger.recall_stable(stable);
            }
        }
        let Some(ledger) = &process.ledger else {
            return self.present().checkers.report("restart", format!("home {home} cannot open its state"));
        };
        let logged = newest.and_then(|(epoch, log)| {
            let proof = one.lineage.proofs().get(epoch.0 as usize)?;
            let mut id = proof.border()?.id();
            let mut path = Vec::new();
            while id != ledger.executor().executed_id() {
                let block = Arc::clone(log.block(&id)?);
                let certificate = Some(proof.certificate.clone()).filter(|certificate| certificate.id == id);
                let parent = block.header.body.parent;
                path.push(OrderedBlock { id, block, certificate });
                id = parent;
            }
            Some(path)
        });
        let base = one.lineage.base();
        let now = Instant(self.now_us());
        let mut state = Sequence(0);
        for block in logged.into_iter().flatten().rev() {
            self.with_ledger(home, process, |ledger| {
                ledger.step(now, ToLedger::Ordered(Arc::new(block)).into())
            });
        }
        self.with_ledger(home, process, |ledger| {
            state = durable_state(ledger, &base)?;
            Ok(Vec::new())
        });
        self.homes[home].store.state = state;
    }

    /// Runs `work` and then the timers on the ledger of a process without a replica.
    fn with_ledger(
        &mut self,
        home: usize,
        process: &mut Process,
        work: impl FnOnce(&mut Ledger<QuerySender>) -> LedgerOutputs,
    ) {
        let Some(ledger) = &mut process.ledger else { return };
        let now = Instant(self.now_us());
        let outputs =
            work(ledger).and_then(|first| Ok([first, ledger.step(now, outvote_ledger::Input::Tick)?]));
        let outputs = match outputs {
            Ok(outputs) => outputs,
            Err(error) => {
                return self.present().checkers.report("copy", format!("home {home} fails: {error}"));
            }
        };
        for output in outputs.into_iter().flatten() {
            match output {
                outvote_ledger::Output::Executed(block) => {
                    self.check_copied_block(home, &block);
                    note_applied(&mut self.homes[home].store.applied, &block);
                }
                outvote_ledger::Output::ToOrdering(message) => {
                    if let FromLedger::StateInstalled { header, .. } = &message {
                        self.homes[home].store.installed.insert(header.body.id());
                        self.count_event("state_fetched_outside");
                    }
                    process.membership.handle(Input::FromLedger(Box::new(message)));
                }
                _ => {}
            }
        }
    }

    /// Runs a process for one turn. Returns false if it ends.
    fn run_process(&mut self, home: usize, process: &mut Process) -> bool {
        let now = Instant(self.now_us());
        if process.ledger.is_some() && self.maybe_crash_with(home, POWER_LOSS_PPM, "killed_outside") {
            return false;
        }
        if process.ledger.as_ref().and_then(Ledger::wake_at).is_some_and(|at| at <= now) {
            self.with_ledger(home, process, |_| Ok(Vec::new()));
        }
        self.report_consensus(home, process);
        self.deliver_requests(home, process);
        loop {
            for (_, input) in process.inputs.extract_if(.., |(at_us, _)| *at_us <= now.0) {
                process.membership.handle(input);
            }
            self.check_signatures(home, process);
            let executed = self.ledger_status(home, process).executed;
            let outputs = process.membership.poll(executed, |key| self.is_linked(home, key));
            if outputs.is_empty() {
                break;
            }
            outputs.into_iter().for_each(|output| self.perform(home, process, output));
        }
        process.membership.state.take_notices();
        self.record_proofs(home, &process.membership.state);
        match process.membership.transition() {
            Transition::None | Transition::WaitUntil(_) => self.maintain(home, process),
            Transition::CaughtUp => {
                self.count_event("state_copied");
                process.membership.stop_runtime();
                self.start_runtime(home, process)
            }
            Transition::NextEpoch => self.follow(home, process),
        }
    }

    /// Passes the events of a member's replica to its state machine.
    fn report_consensus(&mut self, home: usize, process: &mut Process) {
        let Some((epoch, place)) = self.homes[home].placement else { return };
        let machine = &mut self.worlds[epoch].machines[place];
        if let Some(proof) = machine.ended.take() {
            process.membership.handle(Input::EpochEnded(proof));
        }
        if let Some(stable) = machine.disk.stable().filter(|stable| Some(stable.sequence) != process.stable) {
            process.stable = Some(stable.sequence);
            process.membership.handle(Input::Stable(Epoch(epoch as u64), stable.clone()));
        }
    }

    fn perform(&mut self, home: usize, process: &mut Process, output: Output) {
        let now = Instant(self.now_us());
        match output {
            Output::Request(request) => process.requests.push((now.0 + self.draw_delay(), request)),
            // Cancelled requests still complete, because the state machine must ignore them.
            Output::Close(_) => {}
            Output::ToLedger(message) => {
                self.with_ledger(home, process, |ledger| ledger.step(now, message.into()))
            }
            Output::QueryLedger(query) => {
                let mut result = None;
                self.with_ledger(home, process, |ledger| {
                    result = Some(query.run(ledger)?);
                    Ok(Vec::new())
                });
                let at_us = now.0 + u64::from(self.timing.chance(200_000));
                process.inputs.extend(result.map(|input| (at_us, input)));
            }
            Output::QueryConfirmation(query) => process.inputs.push((now.0, query.complete(|_, _| true))),
        }
    }

    /// Saves the lineage, and continues in its latest epoch. Returns false if the process dies.
    fn follow(&mut self, home: usize, process: &mut Process) -> bool {
        let one = &mut self.homes[home];
        let state = &process.membership.state;
        one.lineage.clone_from(&state.lineage);
        one.node.addresses.file(&state.addresses.file_of(state.lineage.present()).0, &[]);
        process.membership.stop_runtime();
        let lives = !self.maybe_crash(home);
        if let Some(ledger) = self.stop_replica(home, lives) {
            process.ledger = Some(ledger);
        }
        lives && self.start_runtime(home, process)
    }

    /// Performs the node's duties. Returns false if a former member is no longer needed.
    fn maintain(&mut self, home: usize, process: &mut Process) -> bool {
        let membership = &process.membership;
        let now_us = self.now_us();
        let seen = (membership.state.version(), membership.revision());
        if process
            .maintained
            .is_some_and(|(before, at_us)| before == seen && now_us < at_us + MAINTAIN_EVERY_US)
        {
            return true;
        }
        process.maintained = Some((seen, now_us));
        self.maintain_rejoining(home, process);
        let placement = self.homes[home].placement;
        let ledger = self.ledger_status(home, process);
        let membership = &mut process.membership;
        if placement.and_then(|(epoch, place)| self.worlds[epoch].status(place)).is_some_and(|it| it.observer)
        {
            membership.handle(Input::BecameObserver);
        }
        let duties = membership.maintain(ledger);
        if let Some((epoch, place)) = placement {
            self.worlds[epoch].machines[place].retention.needed_from = duties.keep_blocks_from;
        }
        if let Some((change, (epoch, place))) = duties.submit.zip(placement) {
            change.iter().for_each(|ready| self.check_submission(home, &ready.change));
            self.within(epoch, |world| world.feed(ReplicaId(place as u16), Event::Change(change)));
        }
        let one = &mut self.homes[home];
        if duties.retires_previous_epoch {
            if placement.is_some() {
                one.logs.clear();
            }
            one.node.is_off = Role::outside(&one.lineage, &one.member.consensus_key) == Role::Former;
        }
        !one.node.is_off
    }

    /// Starts the next epoch's world as soon as any node has the proof.
    fn record_proofs(&mut self, home: usize, state: &MembershipState) {
        for proof in state.lineage.proofs().iter().skip(self.epoch()) {
            if self.lineage.take(&*self.homes[home].scheme, proof.clone()).is_ok_and(|is_new| is_new) {
                self.begin_epoch();
                self.end_proposals();
            }
        }
    }
}
