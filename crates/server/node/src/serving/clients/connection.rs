//! Serves one client connection: reads its messages and dispatches them.

use super::callers::Callers;
use super::client_queue::{QueueReceiver, QueuedFrame, queue};
use super::inline_verify::InlineVerify;
use super::lookups::{LookupJob, LookupRequest, LookupSender};
use super::queries::{QueryCollector, SIGNING_COST};
use super::receipts::OperationLocator;
use super::requests::{LOOKUP_COST, Submitter};
use super::restart_duplicates::RestartDuplicates;
use super::{ConnectionId, DispatcherJob, DispatcherSender};
use crate::execution::ExecutionJob;
use crate::process::{BehaviourCallback, DemoBehaviour, Workers};
use crate::serving::extension::{Subject, sign_attestation};
use crate::serving::{BlobService, MembershipService, Orderer, Services, ServingState, status_statement};
use outvote_crypto::{RequestChecker, Scheme};
use outvote_ledger::Archive;
use outvote_replica::ReplySigner;
use outvote_session::SignedStatement;
use outvote_transport::{ClientConnection, FrameReader, FrameWriter};
use outvote_types::{Blob, Challenge, Domain, PublicKey, ToClient, ToReplica, decode};
use outvote_util::bounds::TokenBucket;
use std::sync::atomic::Ordering;
use std::sync::mpsc::Sender;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};
use tokio::task::JoinSet;

/// How long the lookup of a nonce waits for the blocks that this replica voted for before it
/// started.
const RECOVERY_WAIT: std::time::Duration = std::time::Duration::from_secs(5);
/// The maximum number of frames per write.
const FRAMES_PER_WRITE: usize = 256;
/// The maximum number of one connection's queries and lookups in progress. At this limit, reading
/// pauses (B3).
const QUERIES_PER_CONNECTION_MAX: usize = 64;
/// The burst allowance of a connection's rate limit, as a duration at the full rate.
const BURST: Duration = Duration::from_millis(250);
/// The rate per second, and the burst, up to which status statements cost less than a lookup.
///
/// All connections share this rate. Above it, the default settings limit each connection to 1,000
/// statements per second.
const CHEAP_STATEMENTS: (u32, Duration) = (5_000, Duration::from_millis(20));
/// How long a connection that sent an invalid signature is left unread before it is closed. It
/// occupies a connection slot meanwhile, which slows down a flood of invalid signatures without
/// affecting other clients at the same address.
pub(crate) const BAD_SIGNATURE_PAUSE: Duration = Duration::from_secs(2);

/// The channels to which clients' messages are dispatched.
#[derive(Clone)]
pub(crate) struct ClientPorts {
    pub(crate) orderer: Arc<dyn Orderer>,
    pub(crate) dispatcher: DispatcherSender,
    pub(crate) lookups: LookupSender,
    pub(crate) execution: Sender<ExecutionJob>,
    pub(crate) services: Services,
    pub(crate) blobs: Arc<BlobService>,
}

/// The resources that all client connections share.
pub(crate) struct ConnectionContext {
    pub(super) ports: ClientPorts,
    pub(super) checker: RequestChecker,
    pub(super) workers: Workers,
    pub(super) scheme: Arc<dyn Scheme>,
    /// The signing domain of clients.
    pub(super) clients: Domain,
    pub(super) reply_signer: ReplySigner,
    pub(super) state: Arc<ServingState>,
    pub(super) restart_duplicates: RestartDuplicates,
    pub(super) inline_verify: InlineVerify,
    cheap_statements: Mutex<TokenBucket>,
    /// The number of signatures per second that one connection may have verified (P8).
    signatures_per_second: u32,
}

impl ConnectionContext {
    pub(crate) fn new(
        ports: ClientPorts,
        state: &Arc<ServingState>,
        scheme: &Arc<dyn Scheme>,
        workers: &Workers,
        archive: &Archive,
        signatures_per_second: u32,
    ) -> Self {
        let identity = state.identity();
        Self {
            ports,
            checker: RequestChecker::new(identity.committee.committee.clone(), Arc::clone(scheme)),
            workers: workers.clone(),
            scheme: Arc::clone(scheme),
            clients: Domain::clients(&identity.committee.committee.cluster_id()),
            reply_signer: identity.reply_signer(scheme),
            state: Arc::clone(state),
            restart_duplicates: RestartDuplicates::new(archive.clone()),
            inline_verify: InlineVerify::default(),
            cheap_statements: Mutex::new(TokenBucket::new(
                CHEAP_STATEMENTS.0,
                CHEAP_STATEMENTS.1,
                Instant::now(),
            )),
            signatures_per_second,
        }
    }
}

/// Spawns a task for each client connection that the transport accepts. Aborting this task closes
/// all connections.
pub(crate) async fn accept(mut clients: mpsc::Receiver<ClientConnection>, context: ConnectionContext) {
    let context = Arc::new(context);
    let mut serving = JoinSet::new();
    let admission = Arc::clone(&context.state.admission);
    serving.spawn(async move { admission.run().await });
    while let Some(connection) = clients.recv().await {
        let id = context.state.next_connection.fetch_add(1, Ordering::Relaxed);
        serving.spawn(serve(id, connection, Arc::clone(&context)));
        // Remove the finished connection tasks.
        while serving.try_join_next().is_some() {}
    }
}

async fn serve(id: ConnectionId, connection: ClientConnection, context: Arc<ConnectionContext>) {
    let ClientConnection { reader, mut writer, displaced, .. } = connection;
    let (frames, drain, given_up) = queue();
    // Here and below, sending fails only if the node is stopping.
    let _ = context.ports.lookups.send(LookupJob::Open { id, frames: frames.second_handle() });
    let _ = context.ports.dispatcher.send(DispatcherJob::Open { id, frames });
    tokio::select! {
        () = receive(id, reader, &context) => {}
        // Writing to the client failed.
        () = write(id, &mut writer, drain, &context.ports) => {}
        // The dispatcher dropped the client because its outgoing queue was too large.
        _ = given_up => {}
        // B1: the connection was evicted in favour of another client. Try a clean close, but do not
        // wait for it.
        _ = displaced => {
            let _ = tokio::time::timeout(Duration::ZERO, writer.close()).await;
        }
    }
    let _ = context.ports.dispatcher.send(DispatcherJob::Close(id));
    let _ = context.ports.lookups.send(LookupJob::Close(id));
}

async fn write(id: ConnectionId, writer: &mut FrameWriter, mut drain: QueueReceiver, ports: &ClientPorts) {
    let mut frames: Vec<QueuedFrame> = Vec::with_capacity(FRAMES_PER_WRITE);
    while drain.frames.recv_many(&mut frames, FRAMES_PER_WRITE).await > 0 {
        if ports.blobs.pacer.send(writer, &frames).await.is_err() {
            return;
        }
        frames.clear();
        if drain.may_resume() {
            let _ = ports.lookups.send(LookupJob::Resume(id));
        }
    }
    writer.close().await;
}

/// Reads messages, and meanwhile handles the requests whose turn has come. A pause in reading must
/// not delay those, because they occupy the window that all connections share (P14).
async fn receive(id: ConnectionId, mut reader: FrameReader, context: &Arc<ConnectionContext>) {
    let (submitter, turns) = Submitter::open(id, context);
    tokio::select! {
        biased;
        () = submitter.fault.notified() => context.state.admission.close(id),
        () = submitter.run(turns) => return,
        () = read(id, &mut reader, &submitter, context) => return,
    }
    tokio::time::sleep(BAD_SIGNATURE_PAUSE).await;
}

async fn read(
    id: ConnectionId,
    reader: &mut FrameReader,
    submitter: &Submitter,
    context: &Arc<ConnectionContext>,
) {
    let turns = Arc::new(Semaphore::new(QUERIES_PER_CONNECTION_MAX));
    let mut pace = TokenBucket::new(context.signatures_per_second, BURST, Instant::now());
    let mut callers = Callers::of(id, context);
    let mut has_just_submitted = false;
    let mut wait = None;
    let mut listening = None;
    let mut asking = QueryCollector::new(id, context);
    loop {
        if wait.is_some() || !reader.has_next() {
            asking.hand_over();
        }
        // No memory is held during a pause, because new data waits in the socket.
        if let Some(pause) = wait {
            tokio::time::sleep(pause).await;
        }
        let Ok(Some(frame)) = reader.next().await else { return submitter.drain().await };
        if ToReplica::is_submit(&frame) {
            asking.hand_over();
            let Some(cost) = submitter.offer(frame).await else { return };
            wait = pace.charge(Instant::now(), cost);
            has_just_submitted = true;
            continue;
        }
        // R14, R16: a request may entitle its sender to what the next message asks for.
        if std::mem::take(&mut has_just_submitted) {
            tokio::task::yield_now().await;
        }
        // B4: an undecodable message closes the connection and has no other effect.
        let Ok(message) = decode::<ToReplica>(&frame) else { return };
        let bytes = frame.len();
        drop(frame);
        if !matches!(message, ToReplica::Query { .. }) || turns.available_permits() == 0 {
            asking.hand_over();
        }
        callers.announce_privacy(&message);
        match message {
            ToReplica::Query { id: query_id, min_sequence: from, query } => {
                let Ok(turn) = Arc::clone(&turns).acquire_owned().await else { return };
                wait = pace.charge(Instant::now(), asking.add(query_id, from, query.into_inner(), turn));
            }
            ToReplica::Inspect { id: query_id, what } if Challenge::in_report_name(&what).is_some() => {
                wait = pace.charge(Instant::now(), send_status_statement(id, query_id, &what, context).await);
            }
            // Clients may ask for a request's outcome arbitrarily often. Never wait for a lookup
            // permit here, and rate-limit these messages like resent requests.
            ToReplica::Ask { session, nonce } => {
                submitter.ask(session, nonce).await;
                wait = pace.charge(Instant::now(), 1);
            }
            ToReplica::Broadcast(message) => {
                wait = pace.charge(Instant::now(), SIGNING_COST);
                context.state.extension.broadcasts.incoming.deliver(message.into_inner()).await;
            }
            ToReplica::Forwarded(message) => {
                wait = pace.charge(Instant::now(), LOOKUP_COST);
                context.state.extension.inboxes.from_replicas.deliver(message.into_inner()).await;
            }
            ToReplica::RouteMessage(message) => {
                let response = context.state.extension.inboxes.respond_to(message.into_inner());
                let Some(json) = response.await else { return };
                // A response can be long, so its size counts against the rate limit too.
                wait = pace.charge(Instant::now(), LOOKUP_COST + json.len() / 1024);
                let message = Box::new(ToClient::Report { id: 0, json });
                let _ = context.ports.dispatcher.send(DispatcherJob::Send { id, message });
            }
            about if Callers::handles(&about) => match callers.handle(about) {
                Some(cost) => wait = pace.charge(Instant::now(), cost),
                None => return tokio::time::sleep(BAD_SIGNATURE_PAUSE).await,
            },
            about if MembershipService::handles(&about) || matches!(about, ToReplica::Blob(_)) => {
                wait = pace.charge(Instant::now(), LOOKUP_COST);
                let Some(()) = answer_in_turn(id, about, bytes, &context.ports).await else { return };
            }
            other => {
                if matches!(other, ToReplica::Watch(_) | ToReplica::Follow { .. }) {
                    listening.get_or_insert_with(|| context.state.listeners.join());
                }
                let Ok(turn) = Arc::clone(&turns).acquire_owned().await else { return };
                wait = pace.charge(Instant::now(), LOOKUP_COST);
                dispatch(id, other, turn, context);
            }
        }
    }
}

/// Answers a message about membership or blobs before the connection's next message is read.
/// Returns `None` if the connection must be closed.
async fn answer_in_turn(
    id: ConnectionId,
    message: ToReplica,
    bytes: usize,
    ports: &ClientPorts,
) -> Option<()> {
    let Ok(answer) = ports.services.answer(message, bytes).await else {
        tokio::time::sleep(BAD_SIGNATURE_PAUSE).await;
        return None;
    };
    if let Some(answer) = answer {
        let _ = ports.dispatcher.send(DispatcherJob::Send { id, message: answer.into() });
    }
    Some(())
}

fn dispatch(id: ConnectionId, message: ToReplica, turn: OwnedSemaphorePermit, context: &ConnectionContext) {
    let ask = match message {
        // `read` handles these messages itself.
        ToReplica::Submit(_)
        | ToReplica::Ask { .. }
        | ToReplica::Query { .. }
        | ToReplica::Broadcast(_)
        | ToReplica::Forwarded(_)
        | ToReplica::RouteMessage(_)
        | ToReplica::Introduce { .. }
        | ToReplica::WatchQuery { .. }
        | ToReplica::UnwatchQuery { .. }
        | ToReplica::GetGossip { .. }
        | ToReplica::Gossip(_)
        | ToReplica::Copy(_)
        | ToReplica::Apply(_)
        | ToReplica::Blob(_) => return,
        ToReplica::Watch(sessions) => {
            let _ = context.ports.dispatcher.send(DispatcherJob::Watch {
                id,
                sessions: sessions.into_inner(),
                turn,
            });
            return;
        }
        ToReplica::Receipt { id: query, session, nonce, index } => {
            LookupRequest::Receipt { query, place: OperationLocator::Named { session, nonce, index } }
        }
        ToReplica::ReceiptAt { id: query, sequence, position } => {
            LookupRequest::Receipt { query, place: OperationLocator::At { sequence, position } }
        }
        ToReplica::Follow { from } => LookupRequest::Follow { from },
        ToReplica::More { upto } => LookupRequest::More { upto },
        ToReplica::Inspect { id: query, what } => {
            if let Some(subject) = Subject::in_report_name(&what) {
                return send_attestation(id, query, subject, turn, context);
            }
            LookupRequest::Inspect { query, what: what.into_inner() }
        }
        ToReplica::Session(key) => return session(id, key, turn, context),
        ToReplica::Behave { id: query, behaviour } => {
            return switch(id, query, &behaviour, turn, context);
        }
    };
    let _ = context.ports.lookups.send(LookupJob::Ask { id, ask, turn: Box::new(turn) });
}

/// R9: signs and sends a status statement immediately. The low-priority lookup thread is not used,
/// because a replica that gives no statement for two seconds counts as offline. Returns the cost
/// against the connection's rate limit.
async fn send_status_statement(
    id: ConnectionId,
    query: u64,
    what: &[u8],
    context: &ConnectionContext,
) -> usize {
    let challenge = Challenge::in_report_name(what).unwrap_or_default();
    let signed = context.reply_signer.sign_status(status_statement(&context.state, challenge));
    let json = Blob::new(SignedStatement::from(&signed).to_json().into_bytes()).unwrap_or_default();
    let message = Box::new(ToClient::Report { id: query, json });
    let _ = context.ports.dispatcher.send(DispatcherJob::Send { id, message });
    // B3: yield, because this thread also serves other connections.
    tokio::task::yield_now().await;
    // P8: only a limited number of statements, across all connections, get the lower cost. A flood
    // can therefore raise the cost, but cannot lock anyone out.
    let mut cheap = context.cheap_statements.lock().unwrap_or_else(PoisonError::into_inner);
    if cheap.charge_shared(Instant::now(), 1, Duration::ZERO).is_none() { SIGNING_COST } else { LOOKUP_COST }
}

/// Signs in a task of its own, because a nonce has to wait for the execution thread.
fn send_attestation(
    id: ConnectionId,
    query: u64,
    subject: Subject,
    turn: OwnedSemaphorePermit,
    context: &ConnectionContext,
) {
    let state = Arc::clone(&context.state);
    let ports = &context.ports;
    let execution = ports.execution.clone();
    let dispatcher = ports.dispatcher.clone();
    // R16: a nonce shows when its session sends requests.
    let is_withheld = matches!(subject, Subject::NextNonce(_))
        && !state.proven_keys.may_see_all_nonces(id, &state.identity().committee.committee);
    tokio::spawn(async move {
        let attestation =
            if is_withheld { None } else { sign_attestation(&state, &execution, subject).await };
        let json = serde_json::to_vec(&attestation).ok().and_then(Blob::new).unwrap_or_default();
        let _ = dispatcher
            .send(DispatcherJob::Send { id, message: Box::new(ToClient::Report { id: query, json }) });
        drop(turn);
    });
}

fn session(id: ConnectionId, key: PublicKey, turn: OwnedSemaphorePermit, context: &ConnectionContext) {
    // R16: a nonce shows when its session sends requests.
    if !context.state.proven_keys.may_see_session(id, &key) {
        return;
    }
    // B1: use the shared budget, because a client's lookups stay queued after it disconnects.
    let Some(room) = context.state.query_budget.take_session() else { return };
    let dispatcher = context.ports.dispatcher.clone();
    let job = ExecutionJob::session(key, move |sequence, session_state| {
        let _held = (turn, room);
        let message = Box::new(ToClient::Session { session: key, next: session_state.next, sequence });
        let _ = dispatcher.send(DispatcherJob::Send { id, message });
    });
    let needed = context.state.policy.locked_at_start();
    let mut executed = context.state.status.executed();
    if *executed.borrow() >= needed {
        return drop(context.ports.execution.send(job));
    }
    // After a crash of all replicas, the last confirmed blocks must be committed again. An earlier
    // answer would give the client a nonce that one of those blocks has used.
    let execution = context.ports.execution.clone();
    tokio::spawn(async move {
        drop(tokio::time::timeout(RECOVERY_WAIT, executed.wait_for(|executed| *executed >= needed)).await);
        let _ = execution.send(job);
    });
}

fn switch(
    id: ConnectionId,
    query: u64,
    behaviour: &Blob<64>,
    turn: OwnedSemaphorePermit,
    context: &ConnectionContext,
) {
    let dispatcher = context.ports.dispatcher.clone();
    let answer: BehaviourCallback = Box::new(move |verdict| {
        let refusal = Blob::new(verdict.err().unwrap_or_default().into_bytes()).unwrap_or_default();
        let message = Box::new(ToClient::Behaved { id: query, refusal });
        let _ = dispatcher.send(DispatcherJob::Send { id, message });
        drop(turn);
    });
    // B3: any client may send this request, so forward it to the core only in demo clusters. The
    // connection does not wait for the core's response.
    if let Err(reason) = DemoBehaviour::are_possible(context.state.identity()) {
        return answer(Err(reason));
    }
    let behaviour = String::from_utf8_lossy(behaviour).into_owned();
    context.ports.orderer.behave(behaviour, answer);
}
