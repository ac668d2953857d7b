//! The thread that owns the replica: events in, actions out, no disk and no bulk crypto.

use super::EpochEvent;
use super::core_report::CoreReport;
use super::frame_queue::Heard;
use super::inbox::{CoreEvent, CoreSender, Inbox, Round};
use super::log_queue::LogQueue;
use super::operator_log;
use super::reachability::Reachability;
use crate::execution::{ExecutionJob, Question, Questions};
use crate::process::{Clock, DiskWatch, Lies, NodeError, RetentionHold, Workers};
use crate::serving::{GatewayJob, GatewaySender, Recorder};
use outvote_crypto::Scheme;
use outvote_ledger::Input;
use outvote_replica::{Action, Config, Event, Note, Recipients, Recovered, Replica, Tunables};
use outvote_transport::PeerSender;
use outvote_types::{Fetch, Instant, Quorum, ReplicaId, ToLedger};
use std::pin::pin;
use std::sync::Arc;
use std::sync::mpsc::Sender;
use std::time::Duration;
use std::vec::IntoIter;
use tokio::sync::mpsc::UnboundedSender;

/// How often the report is renewed at most, microseconds.
const REPORT_EVERY_US: u64 = 100_000;
/// How long the thread sleeps at most when nothing is due.
const LONGEST_SLEEP: Duration = Duration::from_millis(500);
/// How long one member is heard at a time, microseconds; the frame that is looked at then is its
/// last one.
const TURN_US: u64 = 1_000;
/// How long members are heard in one round: this replica's clients and its links have their turns
/// between two.
const ROUND_US: u64 = 2_000;

/// Where the replica's actions go.
pub(crate) struct CoreOutlets {
    pub(crate) log: LogQueue,
    pub(crate) execution: Sender<ExecutionJob>,
    pub(crate) questions: Arc<Questions>,
    pub(crate) gateway: GatewaySender,
    pub(crate) links: PeerSender,
    /// Whether these were given something urgent and had no turn since.
    pub(crate) has_urgent: bool,
    pub(crate) workers: Workers,
    /// Back to this thread, for workers.
    pub(crate) core: CoreSender,
    pub(crate) epoch: UnboundedSender<EpochEvent>,
    pub(crate) retention: Arc<RetentionHold>,
}

impl CoreOutlets {
    fn tell_ledger(&self, mut told: ToLedger) {
        if let ToLedger::Stable { certificate, retain_from } = &mut told {
            *retain_from = self.retention.on_stable(*retain_from);
            drop(self.epoch.send(EpochEvent::Stable(certificate.clone())));
        }
        match told {
            // B3: what is read for peers waits behind no block, and no block behind it. Which
            // states there are is for the executor to say.
            ToLedger::Serve { to, fetch }
                if !matches!(fetch, Fetch::Manifest { .. } | Fetch::Bucket { .. }) =>
            {
                self.questions.ask(to, Question::Blocks(fetch));
            }
            told => drop(self.execution.send(ExecutionJob::Step(Input::FromOrdering(told)))),
        }
    }
}

/// The replica and everything that its actions need.
pub(crate) struct CoreThread {
    replica: Replica,
    lies: Lies,
    outlets: CoreOutlets,
    report: CoreReport,
    /// In a demonstration, what this replica hears.
    recorder: Option<Arc<Recorder>>,
    disk: Arc<DiskWatch>,
    /// Whether the disk hung when it was last looked at.
    is_disk_stuck: bool,
    /// Whether a view began of which clients are to hear.
    has_news_for_clients: bool,
    clock: Clock,
    reachability: Reachability,
}

/// What a core is made of, besides the replica.
pub(crate) struct CoreParts {
    pub(crate) outlets: CoreOutlets,
    pub(crate) report: CoreReport,
    pub(crate) recorder: Option<Arc<Recorder>>,
    pub(crate) disk: Arc<DiskWatch>,
    pub(crate) clock: Clock,
}

impl CoreThread {
    /// The replica as it goes on from what its log says, and what it asks for first.
    pub(crate) fn recover(
        tunables: Tunables,
        recovered: Recovered,
        scheme: &Arc<dyn Scheme>,
        parts: CoreParts,
    ) -> (Self, Vec<Action>) {
        let CoreParts { outlets, report, recorder, disk, clock } = parts;
        report.show_proofs(&recovered.records);
        let (committee, me) = (report.identity.committee.committee.clone(), report.identity.me);
        let reachability = Reachability::new(me, committee.members.len());
        let config = Config { committee, base: report.identity.lineage.base(), me, tunables };
        let (replica, first) =
            Replica::recover(config, recovered, Arc::clone(scheme), clock.now(), Clock::wall());
        // The thread of lookups may begin before the core does, and is not told later that it may
        // reply.
        report.policy.update_from(&replica);
        let lies = Lies::new(&report.identity, scheme);
        let core = Self {
            replica,
            lies,
            outlets,
            report,
            recorder,
            disk,
            is_disk_stuck: false,
            has_news_for_clients: false,
            clock,
            reachability,
        };
        (core, first)
    }

    /// Runs until told to stop. The links of this thread read and write between two rounds.
    pub(super) async fn run(mut self, mut inbox: Inbox, first: Vec<Action>) -> Result<(), NodeError> {
        let now = self.clock.now();
        self.act(now, first);
        let mut reported_at = Instant(0);
        let mut round = Round::default();
        let mut alarm = pin!(tokio::time::sleep(LONGEST_SLEEP));
        loop {
            let due = tokio::time::Instant::now() + self.sleep(&inbox);
            // An alarm that rings for nothing now and then costs less than one that is set anew for
            // each vote.
            if due < alarm.deadline() || alarm.is_elapsed() {
                alarm.as_mut().reset(due);
            }
            let mut has_rung = false;
            tokio::select! {
                biased;
                is_told = inbox.fill(&mut round) => if !is_told { return Ok(()) },
                () = alarm.as_mut() => has_rung = true,
            }
            if !self.take_in(&mut round, &mut inbox)? {
                return Ok(());
            }
            self.round(&mut round, &mut inbox).await;
            let now = self.clock.now();
            let has_news = std::mem::take(&mut self.has_news_for_clients);
            if has_news || now.since(reported_at) >= REPORT_EVERY_US {
                reported_at = now;
                self.look_at_disk();
                for (peer, presence) in self.reachability.look(now) {
                    operator_log::tell_of_member(peer, presence);
                }
                self.renew_report();
            }
            if has_news {
                let _ = self.outlets.gateway.send(GatewayJob::Entered);
            }
            // The links of this thread have their turn; where this one waits for something they
            // have it anyway.
            if has_rung || !inbox.is_empty() {
                tokio::task::yield_now().await;
            }
        }
    }

    fn sleep(&self, inbox: &Inbox) -> Duration {
        let due =
            [self.replica.wake_at(), self.lies.wake_at(), self.outlets.log.due(), inbox.frames.wake_at()];
        let due = due.into_iter().flatten().min();
        due.map_or(LONGEST_SLEEP, |at| self.clock.until(at).min(LONGEST_SLEEP))
    }

    fn renew_report(&self) {
        self.report.renew(&self.replica, self.lies.name(), &self.reachability);
    }

    /// Handles what this replica's threads say, and puts members' frames into their lines; false to
    /// stop.
    fn take_in(&mut self, round: &mut Round, inbox: &mut Inbox) -> Result<bool, NodeError> {
        for event in round.events.drain(..) {
            match event {
                CoreEvent::Replica(event) => {
                    self.step(*event);
                }
                CoreEvent::Frames { peer, frames, hold } => {
                    self.reachability.on_word(peer);
                    inbox.frames.push(peer, frames, hold);
                }
                CoreEvent::Link { peer, up } => {
                    if !up {
                        inbox.frames.forget(peer);
                    }
                    self.reachability.on_link(peer, up);
                    self.report.status.change_entry(peer, |entry| entry.reachable = up);
                    self.step(Event::Link { peer, up });
                }
                CoreEvent::Duplicate(peer) => self.report.met_duplicate(peer),
                CoreEvent::Younger { shown_by, earlier_us } => {
                    return Err(NodeError::RunsTwice { shown_by, earlier_s: earlier_us / 1_000_000 });
                }
                CoreEvent::Behave { behaviour, answer } => {
                    let verdict = self.lies.switch(&behaviour);
                    if verdict.is_ok() {
                        let _ = self.outlets.gateway.send(GatewayJob::Behave(behaviour.clone()));
                        tracing::warn!(behaviour, "this replica was told how to behave");
                        self.renew_report();
                    }
                    answer(verdict);
                }
                CoreEvent::Leave(said) => {
                    self.step(Event::Stopping);
                    // The caller may have stopped waiting.
                    let _ = said.send(());
                }
                CoreEvent::Stop => return Ok(false),
            }
        }
        Ok(true)
    }

    /// Hears members and clients, and does what is due by the clock.
    async fn round(&mut self, round: &mut Round, inbox: &mut Inbox) {
        if inbox.frames.has_turns() {
            self.yield_now().await;
        }
        self.hear_members(inbox);
        if !round.requests.is_empty() {
            self.yield_now().await;
            // Together: they share one proposal, and one look at all that may follow from them.
            self.step(Event::Requests(std::mem::take(&mut round.requests)));
        }
        round.done.clear();
        let now = self.clock.now();
        if self.replica.wake_at().is_some_and(|at| at <= now)
            || self.lies.wake_at().is_some_and(|at| at <= now)
        {
            self.step(Event::Tick);
        }
        if self.outlets.log.due().is_some_and(|at| at <= now) {
            self.outlets.log.hand_over();
        }
        if !self.outlets.has_urgent {
            self.replica.sign_ahead();
        }
        // All that was sent leaves before the next round.
        self.outlets.has_urgent = false;
    }

    /// What others wait for leaves before more of theirs is looked at: a vote is there sooner than
    /// a signature is checked here.
    async fn yield_now(&mut self) {
        if std::mem::take(&mut self.outlets.has_urgent) {
            tokio::task::yield_now().await;
        }
    }

    /// B3: members have their turns, and whatever they send, nobody else waits long for them.
    fn hear_members(&mut self, inbox: &mut Inbox) {
        let began = self.clock.now();
        inbox.frames.wake(began);
        loop {
            let now = self.clock.now();
            if self.outlets.has_urgent
                || now.since(began) >= ROUND_US
                || !inbox.frames.serve(now, |from, frames| self.hear(now, from, frames))
            {
                return;
            }
        }
    }

    /// One member's turn. Without frames it only says how it stands with that member.
    fn hear(&mut self, began: Instant, from: ReplicaId, frames: &mut IntoIter<Vec<u8>>) -> Heard {
        let mut now = began;
        while !self.outlets.has_urgent
            && now.since(began) < TURN_US
            && self.replica.looks_at_more(from)
            && let Some(bytes) = frames.next()
        {
            now = self.step(Event::Frame { from, bytes });
        }
        let (bad, is_full) = (self.replica.bad_signatures(from), !self.replica.looks_at_more(from));
        Heard { bad, is_full }
    }

    /// D28: a disk that hangs is said, and a leader hands over.
    fn look_at_disk(&mut self) {
        let stuck = self.disk.stuck();
        if stuck.is_some() == self.is_disk_stuck {
            return;
        }
        self.is_disk_stuck = stuck.is_some();
        match stuck {
            Some((writer, waits)) => tracing::error!(
                file = writer.file(),
                seconds = waits.as_secs(),
                "the disk does not finish a write: until it does, this replica leads nothing, and what must be on the disk first is not said"
            ),
            None => tracing::warn!("the disk has finished what it was at; this replica goes on"),
        }
        let is_stuck = self.is_disk_stuck;
        self.report.status.change_entry(self.report.identity.me, |own| own.disk_stuck = is_stuck);
        self.step(Event::Disk { is_stuck });
    }

    /// Gives back when it began.
    fn step(&mut self, event: Event) -> Instant {
        let now = self.clock.now();
        if let (Some(recorder), Event::Frame { from, bytes }) = (&self.recorder, &event) {
            recorder.hear(Clock::wall(), self.report.identity.me, *from, bytes);
        }
        let actions = match self.lies.hear(now, event) {
            Some(event) => self.replica.step(now, Clock::wall(), event),
            None => Vec::new(),
        };
        self.act(now, actions);
        now
    }

    fn act(&mut self, now: Instant, actions: Vec<Action>) {
        // First of all: a block may be among them that clients wait for.
        self.report.policy.update_from(&self.replica);
        for action in self.lies.distort(now, actions) {
            self.perform(now, action);
        }
        // Perhaps for what is held here.
        if self.replica.withheld() > 0 {
            self.outlets.log.hand_over();
        }
    }

    fn perform(&mut self, now: Instant, action: Action) {
        let out = &mut self.outlets;
        // A closed channel means that the node is stopping; what it would have carried is then of
        // no use.
        match action {
            Action::Write { ticket, records } => out.log.write(now, ticket, records),
            Action::Send { to, urgent, frame } => {
                out.has_urgent |= urgent;
                match to {
                    Recipients::Others => out.links.send_to_others(urgent, &frame),
                    Recipients::One(peer) => out.links.send(peer, urgent, frame),
                    Recipients::Myself => {}
                }
            }
            Action::Verify { job, from, checks } => {
                let core = out.core.clone();
                let on_verdicts = move |verdicts| {
                    let _ = core.send(CoreEvent::replica(Event::Checked { job, verdicts }));
                };
                out.workers.verify_of_members(from, checks, Box::new(on_verdicts));
            }
            Action::ToLedger(told) => out.tell_ledger(told),
            Action::Ended(proof) => drop(out.epoch.send(EpochEvent::Ended(proof))),
            Action::Refuse { session, nonce, busy } => {
                drop(out.gateway.send(GatewayJob::Refuse { session, nonce, busy }));
            }
            Action::Accuse { evidence, charge } => {
                tracing::warn!(
                    accused = charge.accused.0,
                    rule = charge.rule.in_words(),
                    view = charge.view.0,
                    sequence = charge.sequence.0,
                    "proof of misbehaviour"
                );
                self.report.accuse(&evidence, &charge);
            }
            Action::Note(note) => {
                // R8: where one answer is enough, clients ask the leader alone, and nobody else
                // would tell them of the next one.
                let committee = &self.report.identity.committee.committee;
                self.has_news_for_clients |= matches!(note, Note::Entered { .. })
                    && committee.quorum().is_ok_and(Quorum::one_answer_suffices);
                operator_log::tell(&note);
                if let Some(recorder) = &self.recorder {
                    recorder.note(Clock::wall(), self.report.identity.me, &note);
                }
            }
        }
    }
}
