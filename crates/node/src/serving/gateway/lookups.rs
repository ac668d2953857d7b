//! Answers that have to be looked up: what became of a request, receipts, the stream of blocks,
//! reports.
//!
//! They have a thread of their own with a lower priority: results of new blocks never wait behind
//! them, and a client that asks much uses what the others leave of the processor (B3).

use super::block_stream::Followers;
use super::client_queue::ClientQueue;
use super::connections::Connections;
use super::new_block_signal::NewBlockSignal;
use super::receipts::OperationLocator;
use super::results::send_results;
use super::throttle::Throttle;
use super::{Common, ConnectionId, GatewayJob, GatewaySender};
use crate::process::{Lies, NodeError, give_way};
use crate::serving::{ServingState, reply_on};
use outvote_bounds::FairQueue;
use outvote_crypto::Scheme;
use outvote_ledger::{Archive, ArchivedBlock};
use outvote_replica::ReplySigner;
use outvote_types::{Blob, Nonce, PublicKey, Sequence, ToClient};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::mpsc::{Receiver, Sender};
use std::time::{Duration, Instant};

/// Requests whose outcomes are looked up together, about: those of one block are answered by
/// reading it, and signing our word on it, once. A crowd that repeats what was executed asks for
/// the same hundred blocks again and again.
const OUTCOMES_AT_ONCE: usize = 1024;
/// Connections that have a turn before outcomes are looked up again at most.
const TURNS_AT_ONCE_MAX: usize = 64;
/// How long they have turns, about: a receipt of a block with 65,536 operations takes some hundred
/// thousand hashes, and a client that repeats a request does so every second.
const TURNS_WITHIN: Duration = Duration::from_secs(1);

/// Where these jobs go.
pub(crate) type LookupSender = Sender<LookupJob>;

/// Places among what is being looked up; given back when this is dropped.
pub(crate) type Turn = Box<dyn Send>;

/// What the thread is told.
pub(crate) enum LookupJob {
    /// A client connected; frames for it go here.
    Open { id: ConnectionId, frames: ClientQueue },
    /// It is gone.
    Close(ConnectionId),
    /// It asks what became of these requests.
    Outcomes { id: ConnectionId, names: Vec<(PublicKey, Nonce)>, turn: Turn },
    /// It asks for something else.
    Ask { id: ConnectionId, ask: Ask, turn: Turn },
    /// Its queue is short again, so its stream may go on.
    Resume(ConnectionId),
    /// There are new blocks for those who follow.
    Advanced,
    /// Answer in this way from now on (demonstration clusters only).
    Behave(String),
    /// End.
    Stop,
}

/// What a client asks for.
pub(crate) enum Ask {
    /// The parts of a receipt.
    Receipt { query: u64, place: OperationLocator },
    /// The committed operations.
    Follow { from: Sequence },
    /// It took the blocks up to here.
    More { upto: Sequence },
    /// A report.
    Inspect { query: u64, what: Vec<u8> },
}

/// What a connection waits for, besides outcomes.
enum Job {
    /// To be answered. Its turn is given back then.
    Answer(Ask, Turn),
    /// The next page of its stream.
    Page,
}

/// Who asks about which requests of one block.
type Askers = BTreeMap<(PublicKey, Nonce), BTreeSet<ConnectionId>>;

/// The thread's tables.
pub(crate) struct Lookups {
    pub(super) connections: Connections,
    pub(super) followers: Followers,
    pub(super) archive: Archive,
    pub(super) state: Arc<ServingState>,
    pub(super) word: ReplySigner,
    throttle: Throttle,
    lines: FairQueue<ConnectionId, Job>,
    new_blocks: NewBlockSignal,
    gateway: GatewaySender,
}

impl Lookups {
    pub(super) fn new(
        archive: Archive,
        state: Arc<ServingState>,
        scheme: &Arc<dyn Scheme>,
        common: Common,
        gateway: GatewaySender,
    ) -> Self {
        Self {
            connections: Connections::new(
                common.waiting_bytes,
                Lies::new(state.identity(), scheme),
                state.recorder.clone(),
            ),
            followers: Followers::new(common.follower_count),
            archive,
            word: state.identity().word(scheme),
            throttle: Throttle::new(),
            lines: FairQueue::default(),
            new_blocks: common.new_blocks,
            state,
            gateway,
        }
    }

    /// Runs until told to stop, or until the archive cannot be read.
    pub(crate) fn run(mut self, jobs: &Receiver<LookupJob>) -> Result<(), NodeError> {
        give_way();
        loop {
            let mut first = None;
            if self.lines.is_empty() {
                let Ok(job) = jobs.recv() else { return Ok(()) };
                self.throttle.begin();
                first = Some(job);
            }
            let (mut outcomes, mut turns) = (Vec::new(), Vec::new());
            for job in first.into_iter().chain(jobs.try_iter()) {
                match job {
                    LookupJob::Outcomes { id, names, turn } => {
                        outcomes.extend(names.into_iter().map(|(session, nonce)| (id, session, nonce)));
                        turns.push(turn);
                    }
                    LookupJob::Stop => return Ok(()),
                    other => self.take_in(other),
                }
                if outcomes.len() >= OUTCOMES_AT_ONCE {
                    break;
                }
            }
            self.tell_outcomes(outcomes)?;
            drop(turns);
            self.give_turns()?;
        }
    }

    /// Takes note of something. What it takes to look up waits for its connection's turn.
    fn take_in(&mut self, job: LookupJob) {
        match job {
            LookupJob::Open { id, frames } => self.connections.open(id, frames),
            LookupJob::Close(id) => self.close(id),
            LookupJob::Ask { id, ask, turn } => {
                if self.connections.has(id) {
                    self.lines.push(id, Job::Answer(ask, turn));
                }
            }
            LookupJob::Resume(id) => self.go_on_with_stream(id),
            LookupJob::Advanced => {
                self.new_blocks.heard();
                self.followers.ids().into_iter().for_each(|id| self.go_on_with_stream(id));
            }
            LookupJob::Behave(behaviour) => self.connections.behave(&behaviour),
            // Dealt with where they are heard.
            LookupJob::Outcomes { .. } | LookupJob::Stop => {}
        }
    }

    /// B3: one turn for each connection that waits, however much it waits for.
    fn give_turns(&mut self) -> Result<(), NodeError> {
        let begun = Instant::now();
        for _ in 0..self.lines.owners().min(TURNS_AT_ONCE_MAX) {
            match self.lines.pop() {
                Some((id, Job::Answer(ask, _turn))) => self.asked(id, ask)?,
                Some((id, Job::Page)) => self.push_page(id)?,
                None => break,
            }
            self.throttle.rest(&self.state.activity);
            if begun.elapsed() >= TURNS_WITHIN {
                break;
            }
        }
        Ok(())
    }

    /// The next page of this connection's stream is due, if it follows and does not stand in line
    /// for one already.
    pub(super) fn go_on_with_stream(&mut self, id: ConnectionId) {
        if self.followers.join_line(id) {
            self.lines.push(id, Job::Page);
        }
    }

    fn asked(&mut self, id: ConnectionId, ask: Ask) -> Result<(), NodeError> {
        match ask {
            Ask::Receipt { query, place } => {
                let parts = self.receipt_parts(id, &place)?.map(Box::new);
                self.send(id, ToClient::Receipt { id: query, parts });
            }
            Ask::Follow { from } => {
                self.followers.start(id, from);
                self.go_on_with_stream(id);
            }
            Ask::More { upto } => {
                self.followers.acknowledge(id, upto);
                self.go_on_with_stream(id);
            }
            Ask::Inspect { query, what } => self.inspect(id, query, &what),
        }
        Ok(())
    }

    /// Queues a message; a client that does not read is disconnected.
    pub(super) fn send(&mut self, id: ConnectionId, message: ToClient) {
        if let Some(deaf) = self.connections.send(id, message) {
            self.close(deaf);
            // It holds the connection's other end; if it is gone, so is the node.
            let _ = self.gateway.send(GatewayJob::Close(deaf));
        }
    }

    fn close(&mut self, id: ConnectionId) {
        self.connections.close(id);
        self.followers.stop(id);
        self.lines.forget(id);
    }

    /// Answers "what became of this request?"; if it was not executed, the client's retry will
    /// tell.
    fn tell_outcomes(&mut self, asked: Vec<(ConnectionId, PublicKey, Nonce)>) -> Result<(), NodeError> {
        // C4, D17: a client that asks again gets this replica's word no sooner than one that waits.
        if !self.state.policy.may_reply() {
            return Ok(());
        }
        let mut by_block: BTreeMap<Sequence, Askers> = BTreeMap::new();
        for (id, session, nonce) in asked {
            // B3: a client that asks faster than it reads has to ask again.
            if self.connections.is_behind(id) {
                continue;
            }
            match self.archive.executed_at(&session, nonce)? {
                Some(at) => {
                    by_block.entry(at).or_default().entry((session, nonce)).or_default().insert(id);
                }
                // R4: a client that waits learns how long to be patient.
                None => self.send(id, ToClient::NotYet(self.state.policy.hint())),
            }
            self.throttle.rest(&self.state.activity);
        }
        for (sequence, askers) in by_block {
            let Some(block) = self.archive.block(sequence)? else { continue };
            let reply = reply_on(&block, &self.word);
            for (id, positions) in wanted(&block, &askers) {
                send_results(&block, &reply, self.state.policy.hint(), &positions, |message| {
                    // Long answers to many requests at once: the client asks again for those that
                    // it did not get.
                    if self.connections.has_room(id) {
                        self.send(id, message);
                    }
                });
            }
            self.throttle.rest(&self.state.activity);
        }
        Ok(())
    }

    fn inspect(&mut self, id: ConnectionId, query: u64, what: &[u8]) {
        let full = self.state.full_report();
        let json = match what {
            b"directory" => crate::serving::directory_report(&self.state),
            b"status" => serde_json::to_vec(&full),
            b"evidence" => serde_json::to_vec(
                &serde_json::json!({ "evidence": full.report.evidence, "former_evidence": full.former_evidence }),
            ),
            _ => serde_json::to_vec(
                &serde_json::json!({ "error": "unknown report: ask for status or evidence" }),
            ),
        };
        let json = json.ok().and_then(Blob::new).unwrap_or_default();
        self.send(id, ToClient::Report { id: query, json });
    }
}

/// The places of the results that each of them asks for. B3: a block may have 65,536 and more, and
/// is looked through once however many ask, and however often.
fn wanted(block: &ArchivedBlock, askers: &Askers) -> BTreeMap<ConnectionId, Vec<usize>> {
    let mut wanted: BTreeMap<ConnectionId, Vec<usize>> = BTreeMap::new();
    for (position, result) in block.results.iter().enumerate().filter(|(_, result)| result.is_final()) {
        for id in askers.get(&(result.session, result.nonce)).into_iter().flatten() {
            wanted.entry(*id).or_default().push(position);
        }
    }
    wanted
}
