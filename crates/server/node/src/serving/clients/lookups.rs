//! Serves the client requests that need a lookup: the outcomes of earlier requests, receipts, block
//! streams and reports.
//!
//! Lookups run on a dedicated low-priority thread. Results of new blocks therefore never wait
//! behind them, and a demanding client uses only spare processor time (B3).

use super::block_stream::Followers;
use super::client_queue::ClientQueue;
use super::connections::Connections;
use super::new_block_signal::NewBlockSignal;
use super::receipts::OperationLocator;
use super::results::{requests_at, send_results, split_private};
use super::throttle::Throttle;
use super::{Common, ConnectionId, DispatcherJob, DispatcherSender};
use crate::process::{DemoBehaviour, NodeError, lower_priority};
use crate::serving::feed::Topic;
use crate::serving::{ServingState, reply_on};
use outvote_crypto::Scheme;
use outvote_ledger::archive::ReceiptCache;
use outvote_ledger::{Archive, ArchivedBlock};
use outvote_replica::ReplySigner;
use outvote_types::client::NO_BLOCK_STREAM;
use outvote_types::{Blob, Nonce, PublicKey, Reply, Sequence, Signed, ToClient};
use outvote_util::bounds::FairQueue;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender};
use std::time::{Duration, Instant};

/// The approximate number of outcome lookups per batch. All lookups for the same block share one
/// read of the block and one signature. This matters because clients that resend executed requests
/// ask for the same few hundred blocks repeatedly.
const OUTCOMES_AT_ONCE: usize = 1024;
/// The maximum number of connections served between two batches of outcome lookups.
const TURNS_AT_ONCE_MAX: usize = 64;
/// The approximate time limit for serving connections between two batches of outcome lookups. The
/// first receipt from a block with 65,536 operations takes hundreds of thousands of hashes, and
/// clients resend their requests every second.
const TURNS_WITHIN: Duration = Duration::from_secs(1);
/// The size of the cache of blocks for receipts. A block of 65,536 operations takes about half.
const RECEIPT_CACHE_BYTES: usize = 64 << 20;
/// The cache is emptied this long after its first use, so that neither an idle replica nor a steady
/// trickle of receipts keeps blocks in memory.
const RECEIPT_CACHE_LIFETIME: Duration = Duration::from_secs(5);

/// The sending end of the lookup thread's queue.
pub(crate) type LookupSender = Sender<LookupJob>;

/// A permit that counts against a limit on concurrent lookups until it is dropped.
pub(crate) type LookupPermit = Box<dyn Send>;

/// A job for the lookup thread.
pub(crate) enum LookupJob {
    /// A client has connected, and `frames` is its outgoing queue.
    Open { id: ConnectionId, frames: ClientQueue },
    /// A client has disconnected.
    Close(ConnectionId),
    /// A client asks for the outcomes of these requests.
    Outcomes { id: ConnectionId, names: Vec<(PublicKey, Nonce)>, turn: LookupPermit },
    /// A client asks for a receipt, a block stream or a report.
    Ask { id: ConnectionId, ask: LookupRequest, turn: LookupPermit },
    /// A client's outgoing queue has drained, so its block stream may resume.
    Resume(ConnectionId),
    /// New blocks are available for the block streams.
    Advanced,
    /// Switch to this behaviour when responding (demo clusters only).
    Behave(String),
    /// Exit the thread.
    Stop,
}

/// A client's request to the lookup thread.
pub(crate) enum LookupRequest {
    /// Send the parts of a receipt.
    Receipt { query: u64, place: OperationLocator },
    /// Start a stream of committed blocks.
    Follow { from: Sequence },
    /// Acknowledge the stream's blocks up to `upto`.
    More { upto: Sequence },
    /// Send a report.
    Inspect { query: u64, what: Vec<u8> },
}

/// Queued work for one connection, other than outcome lookups.
enum Job {
    /// A request to answer. Its permit is released afterwards.
    Answer(LookupRequest, LookupPermit),
    /// Send the next page of the connection's block stream.
    Page,
}

/// For each request in one block, the connections that asked for its outcome.
type Requesters = BTreeMap<(PublicKey, Nonce), BTreeSet<ConnectionId>>;

/// The state of the lookup thread.
pub(crate) struct Lookups {
    pub(super) connections: Connections,
    pub(super) followers: Followers,
    pub(super) archive: Archive,
    pub(super) receipt_cache: ReceiptCache,
    /// When to empty `receipt_cache`, or `None` if it is unused.
    cache_expiry: Option<Instant>,
    pub(super) state: Arc<ServingState>,
    pub(super) reply_signer: ReplySigner,
    throttle: Throttle,
    lines: FairQueue<ConnectionId, Job>,
    new_blocks: NewBlockSignal,
    dispatcher: DispatcherSender,
}

impl Lookups {
    pub(super) fn new(
        archive: Archive,
        state: Arc<ServingState>,
        scheme: &Arc<dyn Scheme>,
        common: Common,
        dispatcher: DispatcherSender,
    ) -> Self {
        Self {
            connections: Connections::new(
                common.waiting_bytes,
                DemoBehaviour::new(state.identity(), scheme),
                state.recorder.clone(),
            ),
            followers: Followers::new(common.follower_count),
            receipt_cache: ReceiptCache::new(archive.clone(), RECEIPT_CACHE_BYTES),
            cache_expiry: None,
            archive,
            reply_signer: state.identity().reply_signer(scheme),
            throttle: Throttle::new(),
            lines: FairQueue::default(),
            new_blocks: common.new_blocks,
            state,
            dispatcher,
        }
    }

    /// Runs until told to stop, or until the archive cannot be read.
    pub(crate) fn run(mut self, jobs: &Receiver<LookupJob>) -> Result<(), NodeError> {
        lower_priority();
        loop {
            if self.cache_expiry.take_if(|expiry| *expiry <= Instant::now()).is_some() {
                self.receipt_cache.clear();
            }
            let mut first = None;
            if self.lines.is_empty() {
                let received = match self.cache_expiry {
                    Some(expiry) => jobs.recv_timeout(expiry.saturating_duration_since(Instant::now())),
                    None => jobs.recv().map_err(RecvTimeoutError::from),
                };
                match received {
                    Ok(job) => first = Some(job),
                    Err(RecvTimeoutError::Timeout) => continue,
                    Err(RecvTimeoutError::Disconnected) => return Ok(()),
                }
                self.throttle.begin();
            }
            let mut outcomes = Vec::new();
            let mut turns = Vec::new();
            for job in first.into_iter().chain(jobs.try_iter()) {
                match job {
                    LookupJob::Outcomes { id, names, turn } => {
                        outcomes.extend(names.into_iter().map(|(session, nonce)| (id, session, nonce)));
                        turns.push(turn);
                    }
                    LookupJob::Stop => return Ok(()),
                    other => self.ingest(other),
                }
                if outcomes.len() >= OUTCOMES_AT_ONCE {
                    break;
                }
            }
            self.send_outcomes(outcomes)?;
            drop(turns);
            self.serve_round_robin()?;
        }
    }

    /// Handles a job. Work that needs a lookup is queued until its connection's turn.
    fn ingest(&mut self, job: LookupJob) {
        match job {
            LookupJob::Open { id, frames } => self.connections.open(id, frames),
            LookupJob::Close(id) => self.close(id),
            LookupJob::Ask { id, ask, turn } => {
                if self.connections.has(id) {
                    self.lines.push(id, Job::Answer(ask, turn));
                }
            }
            LookupJob::Resume(id) => self.continue_stream(id),
            LookupJob::Advanced => {
                self.new_blocks.heard();
                self.followers.ids().into_iter().for_each(|id| self.continue_stream(id));
            }
            LookupJob::Behave(behaviour) => self.connections.behave(&behaviour),
            // `run` handles these jobs itself.
            LookupJob::Outcomes { .. } | LookupJob::Stop => {}
        }
    }

    /// B3: serves one job for each waiting connection, regardless of how many jobs it has queued.
    fn serve_round_robin(&mut self) -> Result<(), NodeError> {
        let started = Instant::now();
        for _ in 0..self.lines.owners().min(TURNS_AT_ONCE_MAX) {
            match self.lines.pop() {
                Some((id, Job::Answer(ask, _turn))) => self.asked(id, ask)?,
                Some((id, Job::Page)) => self.push_page(id)?,
                None => break,
            }
            self.throttle.rest(&self.state.activity);
            if started.elapsed() >= TURNS_WITHIN {
                break;
            }
        }
        Ok(())
    }

    /// Queues the next page of this connection's block stream, unless it has no stream or a page is
    /// already queued.
    pub(super) fn continue_stream(&mut self, id: ConnectionId) {
        if self.followers.enqueue_page(id) {
            self.lines.push(id, Job::Page);
        }
    }

    fn asked(&mut self, id: ConnectionId, ask: LookupRequest) -> Result<(), NodeError> {
        match ask {
            LookupRequest::Receipt { query, place } => {
                self.cache_expiry.get_or_insert_with(|| Instant::now() + RECEIPT_CACHE_LIFETIME);
                let parts = self.receipt_parts(id, &place)?.map(Box::new);
                self.send(id, ToClient::Receipt { id: query, parts });
            }
            // R16: a private application has no block stream.
            LookupRequest::Follow { .. } if self.state.proven_keys.is_private => {
                self.send(id, ToClient::StreamGone { oldest: NO_BLOCK_STREAM });
            }
            LookupRequest::Follow { from } => {
                self.followers.start(id, from);
                self.continue_stream(id);
            }
            LookupRequest::More { upto } => {
                self.followers.acknowledge(id, upto);
                self.continue_stream(id);
            }
            LookupRequest::Inspect { query, what } => match Topic::requested_in(&what) {
                Some(topic) => self.send_confirmation(id, query, topic)?,
                None => self.inspect(id, query, &what),
            },
        }
        Ok(())
    }

    /// Returns a block unless clients must not see its results.
    pub(super) fn shown_block(&self, sequence: Sequence) -> Result<Option<Arc<ArchivedBlock>>, NodeError> {
        Ok(self.archive.block(sequence)?.filter(|_| self.state.policy.may_reply()))
    }

    /// Queues a message for a client, and disconnects the client if it does not read its messages.
    pub(super) fn send(&mut self, id: ConnectionId, message: ToClient) {
        if let Some(unresponsive) = self.connections.send(id, message) {
            self.close(unresponsive);
            // The dispatcher owns the connection's primary queue handle. Sending fails only if
            // the node is stopping.
            let _ = self.dispatcher.send(DispatcherJob::Close(unresponsive));
        }
    }

    fn close(&mut self, id: ConnectionId) {
        self.connections.close(id);
        self.followers.stop(id);
        self.lines.forget(id);
    }

    /// Sends the results of those requests that have been executed. For the others, the client must
    /// retry.
    fn send_outcomes(&mut self, asked: Vec<(ConnectionId, PublicKey, Nonce)>) -> Result<(), NodeError> {
        // C4, D17: a replica that may not send signed replies must not send them in response to a
        // retry either.
        if !self.state.policy.may_reply() {
            return Ok(());
        }
        let mut by_block: BTreeMap<Sequence, Requesters> = BTreeMap::new();
        for (id, session, nonce) in asked {
            // B3: ignore a client that asks faster than it reads. It will have to ask again.
            if self.connections.is_behind(id) {
                continue;
            }
            // R16: a stranger gets the same response whether or not the request exists.
            let may_see = self.state.proven_keys.may_see(id, &session, nonce);
            match if may_see { self.archive.executed_at(&session, nonce)? } else { None } {
                Some(at) => {
                    by_block.entry(at).or_default().entry((session, nonce)).or_default().insert(id);
                }
                // R4: the hint tells the waiting client how long to wait.
                None => self.send(id, ToClient::NotYet(self.state.hint_for(id))),
            }
            self.throttle.rest(&self.state.activity);
        }
        for (sequence, requesters) in by_block {
            // A batch can take seconds, during which its clients may leave.
            if !requesters.values().flatten().any(|id| self.connections.has(*id)) {
                continue;
            }
            let Some(block) = self.shown_block(sequence)? else { continue };
            self.send_outcomes_in(&block, &requesters)?;
            self.throttle.rest(&self.state.activity);
        }
        Ok(())
    }

    fn send_outcomes_in(&mut self, block: &ArchivedBlock, requesters: &Requesters) -> Result<(), NodeError> {
        let queries = block.query_positions(|sequence| self.archive.block(sequence))?;
        let private = requests_at(block, &queries);
        let reply = reply_on(block, &self.reply_signer);
        let mut public = None;
        for (id, positions) in wanted(block, requesters) {
            let (shown, withheld) = split_private(block, &private, positions);
            self.send_if_room(id, block, &reply, &shown);
            // R14: a client must still be able to learn that another request took its nonce (E5).
            let withheld = self.with_known_requests(block, &withheld)?;
            if !withheld.is_empty() {
                let (view, reply) = public.get_or_insert_with(|| {
                    let view = block.withholding(&queries);
                    let reply = reply_on(&view, &self.reply_signer);
                    (view, reply)
                });
                self.send_if_room(id, view, reply, &withheld);
            }
        }
        Ok(())
    }

    /// Returns those `positions` whose requests are still in the archive. Any other may belong to
    /// an applied command, whose sender would take the view's rejection as a reason to repeat it.
    fn with_known_requests(
        &self,
        block: &ArchivedBlock,
        positions: &[usize],
    ) -> Result<Vec<usize>, NodeError> {
        let ordered_at = |position: usize| block.results[position].ordered_at;
        let mut known = Vec::new();
        for run in positions.chunk_by(|one, next| ordered_at(*one) == ordered_at(*next)) {
            let sequence = ordered_at(run[0]);
            if sequence == block.sequence() || self.archive.block(sequence)?.is_some() {
                known.extend_from_slice(run);
            }
        }
        Ok(known)
    }

    /// Many large results may not fit into the client's queue. The client asks again for those that
    /// it does not receive.
    fn send_if_room(
        &mut self,
        id: ConnectionId,
        block: &ArchivedBlock,
        reply: &Signed<Reply>,
        positions: &[usize],
    ) {
        if positions.is_empty() {
            return;
        }
        send_results(block, reply, self.state.hint_for(id), positions, |message| {
            if self.connections.has_room(id) {
                self.send(id, message);
            }
        });
    }

    fn inspect(&mut self, id: ConnectionId, query: u64, what: &[u8]) {
        let mut full = self.state.full_status();
        full.oldest_block = Some(self.archive.oldest().0);
        let json = match what {
            b"directory" => super::directory_report(&self.state),
            b"status" => serde_json::to_vec(&full),
            b"digests" => serde_json::to_vec(
                &serde_json::json!({ "digests": self.state.status.comparison().request_digests() }),
            ),
            b"evidence" => serde_json::to_vec(
                &serde_json::json!({ "evidence": full.evidence, "former_evidence": full.former_evidence }),
            ),
            _ => serde_json::to_vec(
                &serde_json::json!({ "error": "unknown report: ask for status or evidence" }),
            ),
        };
        let json = json.ok().and_then(Blob::new).unwrap_or_default();
        self.send(id, ToClient::Report { id: query, json });
    }
}

/// Returns the positions of the results that each connection has asked for. B3: a block may have
/// 65,536 results or more, so it is scanned only once, regardless of the number of requests.
fn wanted(block: &ArchivedBlock, requesters: &Requesters) -> BTreeMap<ConnectionId, Vec<usize>> {
    let mut wanted: BTreeMap<ConnectionId, Vec<usize>> = BTreeMap::new();
    for (position, result) in block.results.iter().enumerate().filter(|(_, result)| result.is_final()) {
        for id in requesters.get(&(result.session, result.nonce)).into_iter().flatten() {
            wanted.entry(*id).or_default().push(position);
        }
    }
    wanted
}
