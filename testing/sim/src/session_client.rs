//! A simulated client that submits operations and queries through the production client protocol in
//! `outvote-session`.

use crate::client::Accepted;
use outvote_session::tunables::ClientConfig;
use outvote_session::{
    Committed, Outcome, Output, QueryId, QueryResponse, Rejected, RequestId, Session, SharedVerify,
};
use outvote_types::client::{ToClient, ToReplica};
use outvote_types::{
    Answer, Blob, Committee, Digest, Instant, Nonce, Operation, PublicKey, ReplicaId, Request, ResultKind,
    Sequence,
};
use std::collections::{BTreeMap, BTreeSet};

/// One in this many operations is one that the application refuses.
const REFUSED_EVERY: u64 = 9;
/// A query follows once in this many operations. Queries cycle through the four kinds that a
/// session offers.
const QUERY_EVERY: u64 = 5;

/// An action or event that a session reports to the simulator.
pub enum SessionAction {
    /// A message to send.
    Send(ReplicaId, Box<ToReplica>),
    /// The session accepted a result.
    Accepted(Accepted),
    /// The session accepted a refusal of the request with this nonce and digest.
    Refused(Nonce, Digest),
    /// The session violated an invariant, with the check's name and a description.
    Fault(&'static str, String),
    /// The session considers this replica a liar.
    Distrust(ReplicaId, &'static str),
}

/// A session with a workload.
pub struct SessionClient {
    session: Session,
    next: u64,
    total: u64,
    window: usize,
    think_us: u64,
    next_at: u64,
    weak: usize,
    /// Requests without a final outcome: their payloads, and their digests once they were sent.
    open: BTreeMap<Nonce, (Vec<u8>, Option<Digest>)>,
    /// The pending queries, each with the minimum operation number and sequence number that its
    /// response must reflect.
    asked: BTreeMap<QueryId, (u64, Sequence)>,
    /// The highest sequence number that any session has seen.
    pub told_to_any: Sequence,
    /// The number of the last operation that is known to be applied.
    written: u64,
    numbers: BTreeMap<Nonce, u64>,
    /// Requests with a final outcome.
    pub done: u64,
    /// Requests that the application refused.
    pub refused: u64,
    /// Queries that were answered.
    pub answered: u64,
    /// How often a deadline passed and the session asked again (R3).
    pub asked_again: u64,
}

impl SessionClient {
    /// A session that wants to submit `total` requests; `None` for a committee of an impossible
    /// size.
    #[must_use]
    pub fn new(
        (key, verify): (outvote_session::SessionKey, SharedVerify),
        committee: &Committee,
        seed: u64,
        total: u64,
        window: u64,
        think_us: u64,
    ) -> Option<Self> {
        let tunables = ClientConfig { seed, ..ClientConfig::default() };
        // The session asks for its next nonce, as it must when its key may have been used before.
        let session = Session::new(committee, verify, key, None, tunables).ok()?;
        Some(Self {
            session,
            next: 1,
            total,
            window: window as usize,
            think_us,
            next_at: 0,
            weak: committee.quorum().ok()?.weak(),
            open: BTreeMap::new(),
            asked: BTreeMap::new(),
            told_to_any: Sequence(0),
            written: 0,
            numbers: BTreeMap::new(),
            done: 0,
            refused: 0,
            answered: 0,
            asked_again: 0,
        })
    }

    /// Its key.
    #[must_use]
    pub const fn key(&self) -> PublicKey {
        self.session.key()
    }

    /// Returns the highest sequence number that the session has seen.
    #[must_use]
    pub const fn seen(&self) -> Sequence {
        self.session.seen()
    }

    /// Returns true if all its requests and queries have finished.
    #[must_use]
    pub fn is_done(&self) -> bool {
        self.next > self.total && self.open.is_empty() && self.asked.is_empty()
    }

    /// Requests without an outcome.
    #[must_use]
    pub fn waiting(&self) -> usize {
        self.open.len()
    }

    /// Returns the nonces of the pending requests.
    pub fn pending_ids(&self) -> impl Iterator<Item = Nonce> + '_ {
        self.open.keys().copied()
    }

    /// Raises the number of requests to submit.
    pub const fn add_requests(&mut self, more: u64) {
        self.total += more;
    }

    /// A link came up or went down.
    pub fn on_link(&mut self, peer: ReplicaId, up: bool) {
        self.session.on_link(peer, up);
    }

    /// A replica's message.
    pub fn on_message(&mut self, now_us: u64, from: ReplicaId, message: ToClient) {
        self.session.on_message(Instant(now_us), from, message);
    }

    /// Runs the session's timers, submits a request if one is due, and returns the resulting
    /// actions.
    pub fn act(&mut self, now_us: u64) -> Vec<SessionAction> {
        self.session.tick(Instant(now_us));
        if self.may_submit() && self.next_at <= now_us {
            self.submit(now_us);
        }
        let mut actions = Vec::new();
        // Loop, because a retry can produce an outcome immediately.
        loop {
            let outputs = self.session.drain();
            if outputs.is_empty() {
                return actions;
            }
            outputs.into_iter().for_each(|output| self.on_output(now_us, output, &mut actions));
        }
    }

    fn may_submit(&self) -> bool {
        self.next <= self.total && self.open.len() < self.window && self.session.has_room()
    }

    fn submit(&mut self, now_us: u64) {
        let now = Instant(now_us);
        let word = if self.next.is_multiple_of(REFUSED_EVERY) { "no" } else { "operation" };
        let payload = format!("{word} {}", self.next).into_bytes();
        let blob = Blob::new(payload.clone()).unwrap_or_default();
        let operation = Operation { author: None, query: false, payload: blob };
        let Ok(ticket) = self.session.submit(now, vec![operation]) else { return };
        self.open.insert(ticket.nonce, (payload, None));
        self.numbers.insert(ticket.nonce, self.next);
        if self.next.is_multiple_of(QUERY_EVERY) {
            let bytes = [&b"author/"[..], &self.key().0].concat();
            let (query, block) = match self.next / QUERY_EVERY % 4 {
                0 => (self.session.query_latest(now, bytes), self.told_to_any),
                1 => (self.session.query(now, bytes, self.seen()), self.seen()),
                2 => (self.session.read_latest(now, bytes), self.told_to_any),
                _ => (self.session.read(now, bytes), self.seen()),
            };
            self.asked.extend(query.map(|query| (query, (self.written, block))));
        }
        self.next += 1;
        self.next_at = now_us + self.think_us;
    }

    /// Returns when the session next needs to act.
    #[must_use]
    pub fn wake_at(&self) -> Option<u64> {
        let session = self.session.wake_at().map(|at| at.0);
        [session, self.may_submit().then_some(self.next_at)].into_iter().flatten().min()
    }

    fn on_output(&mut self, now_us: u64, output: Output, actions: &mut Vec<SessionAction>) {
        match output {
            Output::Send { to, message } => {
                if let ToReplica::Submit(requests) = &message {
                    requests.iter().for_each(|request| self.note_sent(request));
                }
                actions.push(SessionAction::Send(to, Box::new(message)));
            }
            Output::Finished { request_id: ticket, outcome } => {
                self.on_outcome(now_us, ticket, outcome, actions)
            }
            Output::Answered { query, answer } => self.on_answer(query, answer, actions),
            Output::Misbehaviour { replica, why } => actions.push(SessionAction::Distrust(replica, why)),
            Output::Ready { .. }
            | Output::Receipt { .. }
            | Output::Late { .. }
            | Output::BatchExecuted(_) => {}
        }
    }

    fn note_sent(&mut self, request: &Request) {
        if let Some((_, digest)) = self.open.get_mut(&request.body.nonce) {
            *digest = Some(request.digest());
        }
    }

    fn on_outcome(
        &mut self,
        now_us: u64,
        ticket: RequestId,
        outcome: Outcome,
        actions: &mut Vec<SessionAction>,
    ) {
        if outcome == Outcome::Pending {
            // R3: a pending outcome is not an error, and a retry never executes a request twice.
            self.asked_again += 1;
            if let Err(error) = self.session.retry(Instant(now_us), ticket) {
                actions.push(SessionAction::Fault(
                    "session",
                    format!("nonce {} is forgotten: {error}", ticket.nonce),
                ));
            }
            return;
        }
        let Some((payload, digest)) = self.open.remove(&ticket.nonce) else {
            return actions
                .push(SessionAction::Fault("session", format!("a second outcome for {}", ticket.nonce)));
        };
        self.done += 1;
        let is_refusable = payload.starts_with(b"no");
        match outcome {
            Outcome::Committed(committed) if !is_refusable => self.on_committed(ticket, &committed, actions),
            Outcome::Rejected(Rejected { code, .. }) if is_refusable && code == "no" => {
                self.refused += 1;
                actions.push(SessionAction::Refused(ticket.nonce, digest.unwrap_or_default()));
            }
            other => {
                actions.push(SessionAction::Fault("session", format!("nonce {}: {other:?}", ticket.nonce)))
            }
        }
    }

    fn on_committed(&mut self, ticket: RequestId, committed: &Committed, actions: &mut Vec<SessionAction>) {
        let number = self.numbers.get(&ticket.nonce).copied().unwrap_or_default();
        self.written = self.written.max(number);
        // R2: f + 1 different replicas, which agree on everything but their own names.
        let words: BTreeSet<_> = committed
            .proof
            .iter()
            .map(|reply| (reply.body.sequence, reply.body.id, reply.body.result_root))
            .collect();
        let signers: BTreeSet<_> = committed.proof.iter().map(|reply| reply.body.replica).collect();
        let is_agreed = words.len() == 1 && signers.len() >= self.weak;
        let Some(word) = words.first().filter(|_| is_agreed) else {
            let what = format!("nonce {} rests on {:?}", ticket.nonce, committed.proof);
            return actions.push(SessionAction::Fault("session", what));
        };
        actions.push(SessionAction::Accepted(Accepted {
            session: ticket.session,
            nonce: ticket.nonce,
            request: committed.request,
            sequence: committed.sequence,
            id: committed.block,
            result_root: word.2,
            kind: ResultKind::Applied,
            answer: committed.answer().map(Answer::digest).unwrap_or_default(),
        }));
    }

    /// R7: the answer shows the session's own operations up to the one that it had seen committed,
    /// and none that it never submitted.
    fn on_answer(&mut self, query: QueryId, answer: Option<QueryResponse>, actions: &mut Vec<SessionAction>) {
        let (floor, block) = self.asked.remove(&query).unwrap_or_default();
        let Some(answered) = answer else { return };
        self.answered += 1;
        let Answer::Done(bytes) = &answered.answer else {
            return actions.push(SessionAction::Fault("read", format!("{:?}", answered.answer)));
        };
        // R10
        if answered.sequence < block {
            let what = format!("block {} is read after {block} was told", answered.sequence);
            actions.push(SessionAction::Fault("read", what));
        }
        let text = String::from_utf8_lossy(bytes);
        let shown = if text.is_empty() { Some(0) } else { number_in(&text) };
        if shown.is_none_or(|shown| shown < floor || shown >= self.next) {
            let what = format!("{text:?} is read after {floor} was written, of {} submitted", self.next - 1);
            actions.push(SessionAction::Fault("read", what));
        }
    }
}

fn number_in(text: &str) -> Option<u64> {
    text.strip_prefix("operation ")?.parse().ok()
}
