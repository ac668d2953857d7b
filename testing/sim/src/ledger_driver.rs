//! Feeds inputs to each replica's ledger one at a time, as the ledger thread of a real node does.

use crate::event_queue::LocalEvent;
use crate::world::World;
use outvote_ledger::{ExecutionError, Input, LookupResult, Output};
use outvote_replica::{Event, Replica};
use outvote_types::client::{SHARES_SIGNATURE, ToClient};
use outvote_types::{Digest, FromLedger, PublicKey, ReplicaId, ToLedger};

/// How long it takes to look something up for a peer.
pub(crate) const SERVE_US: u64 = 100;

/// The session that is waiting for a lookup in the ledger.
pub enum QuerySender {
    /// A query to the application.
    Query {
        /// The session.
        client: usize,
        /// The session's ID for the query.
        id: u64,
        /// The query's digest.
        query: Digest,
    },
    /// A lookup of a session's next nonce.
    Standing {
        /// The index of the asking session.
        client: usize,
        /// The session key to look up.
        session: PublicKey,
    },
}

fn is_block(input: &Input<QuerySender>) -> bool {
    matches!(input, Input::FromOrdering(ToLedger::Ordered(_)))
}

impl World {
    /// Queues an input for a replica's ledger.
    pub(crate) fn queue_ledger_input(&mut self, at: ReplicaId, input: Input<QuerySender>) {
        self.machines[at.index()].inputs.push_back(input);
        self.begin_execution(at);
    }

    /// Schedules the next input. Only blocks take simulated time.
    fn begin_execution(&mut self, at: ReplicaId) {
        let takes = self.plan.execute_us;
        let machine = &mut self.machines[at.index()];
        if let Some(next) = machine.inputs.front().filter(|_| !machine.is_executing) {
            let after_us = if is_block(next) { takes } else { 0 };
            machine.is_executing = true;
            self.schedule_local(at, after_us, LocalEvent::Execute);
        }
    }

    pub(crate) fn on_execute(&mut self, at: ReplicaId) {
        let machine = &mut self.machines[at.index()];
        machine.is_executing = false;
        if let Some(input) = machine.inputs.pop_front() {
            let is_block = is_block(&input);
            self.step_ledger(at, input);
            self.tick_ledger(at, is_block);
        }
        self.begin_execution(at);
        self.arrange_wake(at);
    }

    /// Starts the ledger, which resumes the work that the previous process left unfinished.
    pub(crate) fn start_ledger(&mut self, at: ReplicaId) {
        let machine = &mut self.machines[at.index()];
        let now = machine.monotonic(self.now_us);
        let Some(ledger) = &mut machine.ledger else { return };
        let started = if std::mem::take(&mut machine.is_entering) {
            ledger.enter(at, self.quorum, machine.committees.clone())
        } else {
            ledger.start(now)
        };
        machine.ledger_wakes_at = ledger.wake_at();
        self.perform_ledger_outputs(at, started);
        self.arrange_wake(at);
    }

    /// Runs the ledger's timers, and then answers either all due queries or only one.
    pub(crate) fn tick_ledger(&mut self, at: ReplicaId, answers_all: bool) {
        self.step_ledger(at, Input::Tick);
        loop {
            let machine = &self.machines[at.index()];
            let now = machine.monotonic(self.now_us);
            if !machine.ledger.as_ref().is_some_and(|ledger| ledger.may_answer(now)) {
                return;
            }
            self.step_ledger(at, Input::Answer);
            if !answers_all {
                return;
            }
        }
    }

    fn step_ledger(&mut self, at: ReplicaId, input: Input<QuerySender>) {
        let machine = &mut self.machines[at.index()];
        let now = machine.monotonic(self.now_us);
        machine.was_installing = machine.is_installing();
        let Some(ledger) = &mut machine.ledger else { return };
        let stepped = ledger.step(now, input);
        machine.ledger_wakes_at = ledger.wake_at();
        self.perform_ledger_outputs(at, stepped);
    }

    fn perform_ledger_outputs(
        &mut self,
        at: ReplicaId,
        outputs: Result<Vec<Output<QuerySender>>, ExecutionError>,
    ) {
        let incarnation = self.machines[at.index()].incarnation;
        match outputs {
            Ok(outputs) => {
                for output in outputs {
                    self.perform_ledger_output(at, output);
                    // Handling the output may have crashed the process.
                    if self.machines[at.index()].incarnation != incarnation {
                        return;
                    }
                }
            }
            Err(error) => self.checkers.on_failure(at, &error),
        }
    }

    fn perform_ledger_output(&mut self, at: ReplicaId, output: Output<QuerySender>) {
        match output {
            Output::Charged { time, requests } => {
                let machine = &mut self.machines[at.index()];
                machine.admission.on_executed(machine.monotonic(self.now_us), time, &requests);
            }
            Output::Executed(block) => {
                self.checkers.on_executed(at, &block);
                self.machines[at.index()].note_applied(&block);
                self.answer_clients(at, &block);
            }
            Output::ExecutedBefore(block) => {
                self.machines[at.index()].told_again = Some(block.sequence());
                self.answer_clients(at, &block);
            }
            Output::Answer { to, sequence, found } => {
                let machine = &self.machines[at.index()];
                // C4: a replica whose state has diverged answers no queries.
                let is_diverged = machine.replica.as_ref().is_none_or(Replica::is_diverged);
                let (client, message) = match (to, found) {
                    _ if is_diverged => return,
                    // R12
                    (QuerySender::Query { client, id, query }, LookupResult::Answer(answer))
                        if id & SHARES_SIGNATURE != 0 =>
                    {
                        (client, machine.word.sign_query_responses(vec![(id, query, sequence, answer)]))
                    }
                    (QuerySender::Query { client, id, query }, LookupResult::Answer(answer)) => {
                        let outcome = machine.word.sign_query_response(query, sequence, &answer);
                        (client, ToClient::Answer { id, outcome, answer })
                    }
                    (QuerySender::Standing { client, session }, LookupResult::Session(standing)) => {
                        (client, ToClient::Session { session, next: standing.next, sequence })
                    }
                    _ => unreachable!("a ledger answers what it was asked"),
                };
                self.send_to_session(client, at, message);
            }
            Output::ToOrdering(reported) => {
                self.record_ledger_output(at, &reported);
                self.feed(at, Event::FromLedger(reported));
            }
            Output::ReleaseLog { below } => self.machines[at.index()].disk.retain_from(below),
            Output::EraseLog { below } => self.machines[at.index()].disk.erase(below),
            Output::Forgotten { .. } => *self.faults.entry("history_forgotten").or_default() += 1,
            Output::ReadState { to, state, bucket, after } => {
                if let Ok(data) = state.chunk(bucket, &after) {
                    let served = Event::FromLedger(FromLedger::Served { to, data });
                    self.schedule_local(at, SERVE_US, LocalEvent::Event(Box::new(served)));
                }
            }
            Output::Blame { from, why } => {
                if !self.plan.lies(from) && !self.plan.lies(at) {
                    self.checkers.report("honest-accused", format!("{at} blames {from}: {why}"));
                }
            }
            Output::Digest { .. } | Output::FetchBegins { .. } | Output::Alarm { .. } => {}
        }
    }

    /// Reports a ledger's output to the checkers and the statistics.
    fn record_ledger_output(&mut self, at: ReplicaId, message: &FromLedger) {
        match message {
            FromLedger::Executed { sequence, state_root, .. } => {
                // The state root of a block that was executed earlier may no longer be known.
                let is_first = self.machines[at.index()].told_again.take() != Some(*sequence);
                if is_first || state_root.is_some() {
                    self.checkers.on_state_root(at, *sequence, *state_root);
                }
            }
            FromLedger::StateInstalled { certificate, header } => {
                self.machines[at.index()].installed.insert(header.body.id());
                self.checkers.on_state(at, certificate.sequence);
                *self.faults.entry("state_transfer").or_default() += 1;
            }
            FromLedger::StateKept { header } => {
                let sequence = header.as_ref().map(|header| header.body.sequence).unwrap_or_default();
                self.checkers.on_state(at, sequence);
                if self.machines[at.index()].was_installing {
                    *self.faults.entry("state_restored").or_default() += 1;
                }
            }
            _ => {}
        }
    }
}
