//! The simulated cluster (`World`), driven by one event queue, one clock and one seed on a single
//! thread.

use crate::checkers::Checkers;
use crate::client::Client;
use crate::coverage::Coverage;
use crate::event_queue::{EventQueue, LocalEvent, SimEvent};
use crate::keys;
use crate::machine::Machine;
use crate::network::{Kind, Links, Rule, RuleEffect};
use crate::plan::{Plan, START_US, Trap, lie};
use crate::random::Random;
use crate::session_client::SessionClient;
use crate::trace::{Trace, mix};
use outvote_ledger::HashMemo;
use outvote_replica::{Action, Event, SharedFrame, Status};
use outvote_types::{Committee, FromLedger, Nonce, PublicKey, Quorum, ReplicaId};
use std::collections::BTreeMap;
use std::sync::Arc;

/// A whole cluster with its clients, network and faults.
pub struct World {
    /// The plan that the seed generated.
    pub plan: Plan,
    /// The committee.
    pub committee: Committee,
    /// The quorum sizes.
    pub quorum: Quorum,
    /// The simulated time in microseconds.
    pub now_us: u64,
    /// The members in order, followed by the second instances of twins. Links and rules address a
    /// machine by its index here, as a [`ReplicaId`].
    pub machines: Vec<Machine>,
    /// The scripted clients.
    pub clients: Vec<Client>,
    /// The clients that use the production session code.
    pub sessions: Vec<SessionClient>,
    /// The links.
    pub links: Links,
    /// The invariant checkers.
    pub checkers: Checkers,
    /// The trace of all events.
    pub trace: Trace,
    /// The number of injected faults of each kind.
    pub faults: BTreeMap<&'static str, u64>,
    /// Frames that wait for a rule to be lifted.
    pub(crate) held: Vec<(ReplicaId, ReplicaId, Arc<SharedFrame>)>,
    /// The replicas' log notes, except those about ignored messages.
    pub notes: Vec<(u64, ReplicaId, outvote_replica::Note)>,
    /// Each accusation: the accuser, the accused and the violated rule.
    pub accused: Vec<(ReplicaId, ReplicaId, outvote_types::Rule)>,
    /// How often each replica called itself busy.
    pub busy: BTreeMap<ReplicaId, u64>,
    /// Frames sent.
    pub frames: u64,
    /// The combinations of message, replica state and fault that have occurred.
    pub coverage: Coverage,
    /// The armed traps.
    pub(crate) traps: Vec<Trap>,
    pub(crate) random: Random,
    pub(crate) event_queue: EventQueue,
    /// A reusable buffer for a step's actions, which is empty between steps.
    pub(crate) spare: Vec<Action>,
    /// Whether any process has been paused. If not, steps skip the check for a paused target.
    pub(crate) has_paused: bool,
    pub(crate) client_wakes: Vec<Option<u64>>,
    pub(crate) session_wakes: Vec<Option<u64>>,
}

impl World {
    /// Creates and starts the cluster that the plan describes.
    #[must_use]
    pub fn new(plan: Plan) -> Self {
        Self::prepared(plan, |_| ())
    }

    /// Like [`Self::new`], but lets `prepare` modify each machine before it starts.
    #[must_use]
    pub fn prepared(plan: Plan, prepare: impl FnMut(&mut Machine)) -> Self {
        let (committee, quorum) = plan.committee();
        let memo = HashMemo::shared();
        let ids = quorum.members().chain(plan.twins.iter().copied());
        let mut machines: Vec<Machine> =
            ids.filter_map(|id| Machine::new(&plan, &committee, id, &memo)).collect();
        assert_eq!(machines.len(), plan.replicas + plan.twins.len(), "each replica has a machine");
        // A second instance's clock is slightly ahead, so that the twins' first proposals differ.
        machines[plan.replicas..].iter_mut().for_each(|second| second.clock_us = 1);
        machines.iter_mut().for_each(prepare);
        Self::assembled(plan, committee, machines, START_US)
    }

    /// Creates and starts a world from existing machines at the given time.
    pub(crate) fn assembled(plan: Plan, committee: Committee, machines: Vec<Machine>, now_us: u64) -> Self {
        let Ok(quorum) = committee.quorum() else { unreachable!("each member has a machine") };
        let liars = plan.liars.iter().map(|(liar, _)| *liar).collect();
        let mut world = Self {
            checkers: Checkers::new(plan.trust, plan.replicas, committee.genesis_id(), liars, &plan.tunables),
            links: Links::new(plan.network, plan.zones.clone(), plan.clog_max),
            random: Random::new(plan.seed),
            now_us,
            machines,
            clients: Vec::new(),
            sessions: Vec::new(),
            trace: Trace::default(),
            faults: BTreeMap::new(),
            held: Vec::new(),
            notes: Vec::new(),
            accused: Vec::new(),
            busy: BTreeMap::new(),
            frames: 0,
            coverage: Coverage::default(),
            traps: Vec::new(),
            event_queue: EventQueue::default(),
            spare: Vec::new(),
            has_paused: false,
            client_wakes: Vec::new(),
            session_wakes: Vec::new(),
            committee,
            quorum,
            plan,
        };
        world.begin();
        world
    }

    /// Adds the clients, schedules the faults, and starts all replicas.
    fn begin(&mut self) {
        for _ in 0..self.plan.clients {
            let requests = self.plan.requests_per_client;
            self.add_client(requests);
        }
        for _ in 0..self.plan.sessions {
            let added = self.add_session(self.plan.requests_per_client);
            assert!(added.is_some(), "each session has a pool");
        }
        for (at, fault) in self.plan.faults.clone() {
            self.schedule(at, SimEvent::Fault(Box::new(fault)));
        }
        // Count initial liars as faults too, without adding them to the trace.
        for (_, behaviour) in &self.plan.liars {
            *self.faults.entry(lie(*behaviour)).or_default() += 1;
            self.coverage.begin(lie(*behaviour));
        }
        self.coverage.conditions(&self.plan.network);
        let lasting = [
            ("zones", !self.plan.zones.is_empty()),
            ("timers_drift", !self.plan.timer_rates.is_empty()),
            ("scattered_writes", self.plan.scattered_writes),
            ("gives_up_blocks", self.plan.gives_up_blocks),
            ("real_signatures", self.plan.real_signatures),
        ];
        for (word, _) in lasting.into_iter().filter(|(_, is_on)| *is_on) {
            self.coverage.begin(word);
            *self.faults.entry(word).or_default() += 1;
        }
        self.addresses().for_each(|at| self.start(at));
        self.connect_all();
    }

    /// Iterates over the addresses of all machines.
    pub(crate) fn addresses(&self) -> impl Iterator<Item = ReplicaId> + use<> {
        (0..self.machines.len() as u16).map(ReplicaId)
    }

    /// Adds a scripted client that will submit `requests` requests.
    pub fn add_client(&mut self, requests: u64) -> usize {
        let actor = 1_000 + self.clients.len() as u64;
        let scheme = keys::scheme(self.plan.seed, actor, self.plan.real_signatures);
        let window = self.plan.window;
        let think_us = self.plan.think_us;
        let mut client = Client::new(scheme, &self.committee, self.quorum, requests, window, think_us);
        client.is_salting = crate::SALTING_SEEDS.contains(&self.plan.seed);
        self.clients.push(client);
        self.client_wakes.push(None);
        let index = self.clients.len() - 1;
        let spread = self.random.below(think_us + 1);
        self.schedule(self.now_us + spread, SimEvent::ClientWake { client: index });
        index
    }

    pub(crate) fn schedule(&mut self, at_us: u64, sim_event: SimEvent) {
        self.event_queue.add(at_us.max(self.now_us), sim_event);
    }

    pub(crate) fn schedule_local(&mut self, at: ReplicaId, after_us: u64, what: LocalEvent) {
        let incarnation = self.machines[at.index()].incarnation;
        self.schedule(self.now_us + after_us, SimEvent::Local { at, incarnation, what });
    }

    /// Processes the next event. Returns false if there is none.
    pub fn step(&mut self) -> bool {
        let Some((at_us, sim_event)) = self.event_queue.pop() else { return false };
        debug_assert!(at_us >= self.now_us, "time goes on");
        self.now_us = at_us;
        self.checkers.at(at_us);
        if self.has_paused
            && let Some(at) = self.paused_at(&sim_event)
        {
            self.defer(at, sim_event);
            return true;
        }
        match sim_event {
            SimEvent::Frame { from, to, frame, mixed } => {
                self.note(from, to, &frame, mixed);
                self.on_frame(from, to, frame);
            }
            SimEvent::Local { at, incarnation, what } => {
                if self.machines[at.index()].incarnation == incarnation {
                    self.local(at, what);
                }
            }
            SimEvent::Submit { to, request } => {
                if !self.links.without_clients.contains(&to) {
                    self.on_submit(to, *request);
                }
            }
            SimEvent::Answer { client, answer } => {
                let (reply, bundle) = &*answer;
                for accepted in self.clients[client].on_reply(reply, bundle) {
                    self.checkers.on_accepted(&accepted);
                }
                self.wake(client);
            }
            SimEvent::ClientWake { client } => {
                self.client_wakes[client] = None;
                self.on_client(client);
            }
            SimEvent::FromSession { to, .. } if self.links.without_clients.contains(&to) => {}
            SimEvent::FromSession { client, to, message } => self.on_session_message(client, to, *message),
            SimEvent::ToSession { from, .. } if self.links.without_clients.contains(&from) => {}
            SimEvent::ToSession { client, from, message } => {
                self.sessions[client].on_message(at_us, from, *message);
                self.on_session(client);
            }
            SimEvent::SessionWake { client } => self.on_session_wake(client),
            SimEvent::SessionLink { client, peer, up } => self.on_session_link(client, peer, up),
            SimEvent::Fault(fault) => self.inject_fault(&fault),
        }
        true
    }

    fn note(&mut self, from: ReplicaId, to: ReplicaId, frame: &SharedFrame, mixed: u64) {
        // The hash does not depend on whether text is kept.
        self.trace.note_frame(self.now_us, to.0, mixed);
        if self.trace.is_text() {
            let what =
                frame.message().map_or_else(|| String::from("junk"), outvote_replica::describe_message);
            self.trace.note_text(self.now_us, &from, to.0, &what);
        }
    }

    fn on_frame(&mut self, from: ReplicaId, to: ReplicaId, frame: Arc<SharedFrame>) {
        let machine = &self.machines[to.index()];
        if machine.replica.is_none() {
            return;
        }
        let kind = Kind::of(&frame);
        if let Some(kind) = kind {
            self.coverage.on_frame(self.now_us, kind, machine.state);
        }
        // Keep a reference only for reminders, so that the last receiver can take the decoded
        // message without copying it.
        let reminder = (kind == Some(Kind::Reminder)).then(|| Arc::clone(&frame));
        let from = self.machines[from.index()].id;
        self.feed(to, Event::Shared { from, frame });
        if let Some(reminder) = reminder {
            self.check_reminder(from, to, &reminder);
        }
    }

    /// Cancels all scheduled faults.
    pub(crate) fn drop_faults(&mut self) {
        self.event_queue.retain(|sim_event| !matches!(sim_event, SimEvent::Fault(_)));
    }

    fn local(&mut self, at: ReplicaId, what: LocalEvent) {
        match what {
            LocalEvent::Flushed => self.on_flushed(at),
            LocalEvent::Event(event) => self.feed(at, *event),
            LocalEvent::Execute => self.on_execute(at),
            LocalEvent::Serve { to, fetch } => {
                if let Some(data) = self.machines[at.index()].serve(&fetch) {
                    self.feed(at, Event::FromLedger(FromLedger::Served { to, data }));
                }
            }
            LocalEvent::Wake => self.on_wake(at),
        }
    }

    /// Gives a client `count` more requests to submit, and wakes it.
    pub fn add_requests(&mut self, client: usize, count: u64) {
        self.clients[client].add_requests(count);
        self.wake(client);
    }

    /// Schedules the client's next timer.
    pub fn wake(&mut self, client: usize) {
        let Some(at_us) = self.clients[client].wake_at() else { return };
        let at_us = at_us.max(self.now_us);
        if self.client_wakes[client].is_none_or(|scheduled| at_us < scheduled) {
            self.client_wakes[client] = Some(at_us);
            self.schedule(at_us, SimEvent::ClientWake { client });
        }
    }

    /// Runs for `us` microseconds of simulated time.
    pub fn run_for(&mut self, us: u64) {
        let end = self.now_us + us;
        while self.event_queue.next_at().is_some_and(|at| at <= end) {
            self.step();
        }
        self.now_us = end;
    }

    /// Runs until the condition holds or `us` microseconds have passed. Returns whether it holds.
    pub fn run_until(&mut self, us: u64, mut condition: impl FnMut(&Self) -> bool) -> bool {
        let end = self.now_us + us;
        let mut looked = 0;
        while !condition(self) {
            let Some(at) = self.event_queue.next_at() else { return false };
            if at > end {
                self.now_us = end;
                return condition(self);
            }
            self.step();
            // Check the condition only every 16 steps, because it costs more than a step.
            looked += 1;
            while looked % 16 != 0 && self.event_queue.next_at().is_some_and(|at| at <= end) {
                self.step();
                looked += 1;
            }
        }
        true
    }

    /// A running replica's status.
    #[must_use]
    pub fn status(&self, index: usize) -> Option<Status> {
        self.machines[index].replica.as_ref().map(outvote_replica::Replica::status)
    }

    /// Adds a rule for messages.
    pub fn rule(&mut self, from: Option<usize>, to: Option<usize>, kind: Option<Kind>, verdict: RuleEffect) {
        let name = |index: usize| ReplicaId(index as u16);
        self.links.rules.push(Rule { from: from.map(name), to: to.map(name), kind, verdict });
    }

    /// Lifts all rules; what was held is delivered.
    pub fn clear_rules(&mut self) {
        self.links.rules.clear();
        self.deliver_held();
    }

    pub(crate) fn deliver_held(&mut self) {
        for (from, to, frame) in std::mem::take(&mut self.held) {
            self.deliver(from, to, frame);
        }
    }

    /// Delivers a held message after a short delay.
    pub(crate) fn deliver(&mut self, from: ReplicaId, to: ReplicaId, frame: Arc<SharedFrame>) {
        let mixed = mix(&frame);
        self.schedule(self.now_us + 100, SimEvent::Frame { from, to, frame, mixed });
    }

    /// Returns true if all clients' requests have finished.
    #[must_use]
    pub fn all_clients_done(&self) -> bool {
        self.clients.iter().all(Client::is_done) && self.sessions.iter().all(SessionClient::is_done)
    }

    /// Requests without an outcome.
    #[must_use]
    pub fn requests_waiting(&self) -> usize {
        let of_sessions: usize = self.sessions.iter().map(SessionClient::waiting).sum();
        self.clients.iter().map(Client::waiting).sum::<usize>() + of_sessions
    }

    /// Counts the requests that all honest replicas have executed, but whose block too few of them
    /// still hold, because the others installed a later state. R3 allows these to stay pending.
    #[must_use]
    pub fn unreported_outcomes(&self) -> usize {
        let of_clients =
            self.clients.iter().flat_map(|client| client.pending_ids().map(|nonce| (client.key(), nonce)));
        let of_sessions = self
            .sessions
            .iter()
            .flat_map(|session| session.pending_ids().map(|nonce| (session.key(), nonce)));
        of_clients.chain(of_sessions).filter(|(key, nonce)| self.is_unreported(key, *nonce)).count()
    }

    fn is_unreported(&self, key: &PublicKey, nonce: Nonce) -> bool {
        let machines = || self.correct().map(|index| &self.machines[index]);
        let informed = machines().filter(|machine| machine.knows_outcome(key, nonce)).count();
        informed < self.quorum.weak()
            && machines().all(|machine| {
                machine.has_executed(key, nonce)
                    && (machine.knows_outcome(key, nonce) || machine.has_lost(key, nonce))
            })
    }

    /// The replicas that do not lie.
    pub fn correct(&self) -> impl Iterator<Item = usize> + '_ {
        (0..self.machines.len()).filter(|index| !self.plan.lies(ReplicaId(*index as u16)))
    }
}
