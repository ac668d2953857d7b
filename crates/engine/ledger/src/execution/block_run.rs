//! Executes the requests of one block.

use crate::error::{CallError, ExecutionError};
use crate::execution::answer_budget::AnswerBudget;
use crate::execution::monitor::{CommandOutcome, LoggedCommand, Monitor, rejected_by_operators};
use crate::execution::session::{Disposition, HeldRequest, Session, SessionError, Sessions};
use crate::execution::session_cache::CachedSession;
use crate::result::{Alarm, ExecutedOperation};
use crate::state::{Authorship, BackendError, MeteredState, QueryView, Store, Writes, layout};
use outvote_application::host::{self, Fault, FaultCell};
use outvote_application::{Application, Context};
use outvote_types::limits::MAX_VALUE_BYTES;
use outvote_types::{
    Answer, Blob, Digest, Nonce, Operation, PublicKey, RequestBody, ResultKind, ResultLeaf, Sequence,
    SequenceOffset, WallTime, encode, session_end,
};
use std::any::Any;
use std::cell::Cell;
use std::panic::{AssertUnwindSafe, catch_unwind};

/// Maximum combined size in bytes of a rejection's code and message.
const MAX_REFUSAL_BYTES: usize = 4096;
/// Maximum number of a key's bytes that a report of non-determinism shows.
const MAX_SHOWN_KEY_BYTES: usize = 96;

impl From<SessionError> for ExecutionError {
    fn from(error: SessionError) -> Self {
        error.map_or(Self::Damaged { what: "a session" }, Self::Backend)
    }
}

/// The state of one block's execution.
pub(crate) struct BlockRun<'a> {
    pub(crate) store: &'a mut Store,
    pub(crate) application: &'a dyn Application,
    /// The node's monitor, if it has one, and the block's ID.
    pub(crate) monitor: Option<(&'a dyn Monitor, Digest)>,
    pub(crate) execute_twice: bool,
    pub(crate) origin: SequenceOffset,
    pub(crate) sequence: Sequence,
    /// The block's timestamp as the application sees it.
    pub(crate) time: WallTime,
    pub(crate) room: AnswerBudget,
    pub(crate) results: Vec<ExecutedOperation>,
    /// The digest of each result's leaf.
    pub(crate) leaves: Vec<Digest>,
    pub(crate) alarms: Vec<Alarm>,
    pub(crate) outcomes: Vec<CommandOutcome>,
}

impl BlockRun<'_> {
    /// Processes one request of the session `cached`, and any held requests that it releases.
    pub(crate) fn request(
        &mut self,
        cached: &mut CachedSession,
        body: &RequestBody,
        request: Digest,
    ) -> Result<(), ExecutionError> {
        self.room.next();
        self.store.time = self.time;
        let is_new = cached.is_new();
        match turn_with_injected_bug(cached.session.turn(body.nonce, &request)) {
            Disposition::Apply => {
                if is_new && !Sessions(self.store).admit(self.time)? {
                    self.refuse_new_session(body, request);
                    return Ok(());
                }
                self.apply_in_turn(&mut cached.session, body, request)?;
                cached.mark_changed();
            }
            Disposition::Ahead => self.hold(cached, body, request)?,
            Disposition::Duplicate => {
                let answer = Answer::refused("duplicate", "this request was executed before");
                self.answer_all(body, request, ResultKind::Duplicate, &answer);
            }
            Disposition::NonceReused => self.nonce_reused(body, request),
            Disposition::TooFar => self.too_far(body, request),
            Disposition::BadNonce if session_end::is_end(body) => self.end_session(cached, body, request)?,
            Disposition::BadNonce => {
                let answer = Answer::refused("bad-nonce", "nonces are 1 to 2^64 - 2");
                self.answer_all(body, request, ResultKind::Refused, &answer);
            }
        }
        Ok(())
    }

    /// E2, E3: applies the request, and then every held request that has become next in line. Their
    /// result leaves follow in the same block.
    fn apply_in_turn(
        &mut self,
        session: &mut Session,
        body: &RequestBody,
        request: Digest,
    ) -> Result<(), ExecutionError> {
        self.apply_all(session, body, request, self.sequence)?;
        while let Some(held) = Sessions(self.store).release(&body.session, session)? {
            // A request that a previous cluster ordered is not in any of this cluster's blocks, so
            // use sequence number 0.
            let ordered_at = self.origin.block(held.ordered_at).unwrap_or_default();
            self.apply_all(session, &held.body, held.request, ordered_at)?;
        }
        Ok(())
    }

    fn hold(
        &mut self,
        cached: &mut CachedSession,
        body: &RequestBody,
        request: Digest,
    ) -> Result<(), ExecutionError> {
        let waiting = Answer::Done(outvote_types::Blob::default());
        match Sessions(self.store).held(&body.session, body.nonce)? {
            Some(held) if held.request == request => {
                self.answer_all(body, request, ResultKind::Held, &waiting);
                return Ok(());
            }
            // E5: the first request that was ordered with a nonce keeps that nonce.
            Some(_) => {
                self.nonce_reused(body, request);
                return Ok(());
            }
            None => {}
        }
        let ordered_at = self.origin.number_of(self.sequence);
        let held = HeldRequest { ordered_at, request, body: body.clone() };
        let bytes = encode(&held).len();
        // E3: the total size of held requests is limited. The client resends this request once the
        // missing nonces have been executed.
        if bytes > MAX_VALUE_BYTES || !Sessions(self.store).has_room(&cached.session, held.cost(bytes))? {
            self.too_far(body, request);
            return Ok(());
        }
        if cached.is_new() && !Sessions(self.store).admit(self.time)? {
            self.refuse_new_session(body, request);
            return Ok(());
        }
        Sessions(self.store).hold(&body.session, &mut cached.session, &held)?;
        cached.mark_changed();
        self.answer_all(body, request, ResultKind::Held, &waiting);
        Ok(())
    }

    /// E29: ends the session, whichever of its requests are still missing.
    fn end_session(
        &mut self,
        cached: &mut CachedSession,
        body: &RequestBody,
        request: Digest,
    ) -> Result<(), ExecutionError> {
        if cached.is_new() && !Sessions(self.store).admit(self.time)? {
            self.refuse_new_session(body, request);
            return Ok(());
        }
        Sessions(self.store).end(&body.session, &mut cached.session)?;
        cached.mark_changed();
        self.answer_all(body, request, ResultKind::Refused, &session_end::result());
        Ok(())
    }

    fn nonce_reused(&mut self, body: &RequestBody, request: Digest) {
        let answer = Answer::refused("nonce-reused", "another request was ordered under this nonce");
        self.answer_all(body, request, ResultKind::NonceReused, &answer);
    }

    fn too_far(&mut self, body: &RequestBody, request: Digest) {
        let answer = Answer::refused("too-far", "too many earlier requests of this session are missing");
        self.answer_all(body, request, ResultKind::TooFar, &answer);
    }

    fn refuse_new_session(&mut self, body: &RequestBody, request: Digest) {
        self.answer_all(body, request, ResultKind::Refused, &Answer::too_many_new_sessions());
    }

    /// E7: records the same result for every operation of a request that is not executed, because
    /// each operation needs a result leaf.
    fn answer_all(&mut self, body: &RequestBody, request: Digest, kind: ResultKind, answer: &Answer) {
        let digest = answer.digest();
        for (operation, index) in body.operations.iter().zip(0u32..) {
            let leaf = ResultLeaf { request, index, kind, answer: digest };
            let leaf_digest = leaf.digest();
            self.note(body, operation, (leaf, leaf_digest), answer.clone(), self.sequence);
            let is_concealed = self.is_concealed(operation);
            self.conceal_last(is_concealed);
        }
    }

    fn apply_all(
        &mut self,
        session: &mut Session,
        body: &RequestBody,
        request: Digest,
        ordered_at: Sequence,
    ) -> Result<(), ExecutionError> {
        let first = self.results.len();
        self.room.begin();
        for (operation, index) in body.operations.iter().zip(0u32..) {
            let position = u32::try_from(self.results.len()).unwrap_or(u32::MAX);
            let context = self.context(body, operation, position);
            let authorship = authorship(operation, body.nonce, index);
            let (answer, is_concealed) = self.apply(Call { context: &context, operation, authorship })?;
            let kind = match answer {
                Answer::Done(_) => ResultKind::Applied,
                Answer::Refused { .. } => ResultKind::Refused,
            };
            let make = || ResultLeaf { request, index, kind, answer: self.digest(&answer) };
            let leaf = self.store.memo().leaf(request, index, kind, &answer, make);
            self.note(body, operation, leaf, answer, ordered_at);
            let is_concealed = is_concealed || (operation.query && self.is_concealed(operation));
            self.conceal_last(is_concealed);
        }
        session.advance(request, &self.leaves[first..]);
        Ok(())
    }

    /// Returns the digest of `answer`. Consecutive operations often have the same result, in which
    /// case the previous digest is reused.
    fn digest(&self, answer: &Answer) -> Digest {
        match self.results.last() {
            Some(last) if last.answer == *answer => last.leaf.answer,
            _ => answer.digest(),
        }
    }

    /// Records an operation's result, its result leaf and the leaf's digest.
    fn note(
        &mut self,
        body: &RequestBody,
        operation: &Operation,
        (leaf, digest): (ResultLeaf, Digest),
        answer: Answer,
        ordered_at: Sequence,
    ) {
        let is_held = ordered_at != self.sequence;
        self.leaves.push(digest);
        self.results.push(ExecutedOperation {
            session: body.session,
            nonce: body.nonce,
            leaf,
            answer,
            author: author(body, operation),
            query: operation.query,
            ordered_at,
            held_payload: is_held.then(|| operation.payload.clone()),
        });
    }

    /// Asks the application whether to conceal an operation that is not passed to `apply`.
    fn is_concealed(&self, operation: &Operation) -> bool {
        conceals(self.application, self.store, operation)
    }

    /// Marks the most recent operation's payload as concealed if `is_concealed` is true.
    fn conceal_last(&mut self, is_concealed: bool) {
        if let Some(last) = self.results.last_mut().filter(|_| is_concealed) {
            last.held_payload = Some(Blob::default());
        }
    }

    fn context(&self, body: &RequestBody, operation: &Operation, position: u32) -> Context {
        Context {
            time: self.time,
            sequence: self.origin.number_of(self.sequence),
            position,
            session: body.session,
            author: author(body, operation),
        }
    }

    /// Executes one operation. Returns its result and whether its payload is concealed.
    pub(super) fn apply(&mut self, call: Call<'_>) -> Result<(Answer, bool), ExecutionError> {
        let application = self.application;
        let room = self.room;
        let context = call.context;
        let block = self.sequence;
        let position = context.position;
        let author = context.author;
        let first_byte = call.operation.payload.first().copied().filter(|_| !call.operation.query);
        if let Some((monitor, block_id)) = self.monitor
            && !monitor.begin_command(&LoggedCommand { block, block_id, position, author, first_byte })
        {
            // The application had no chance to conceal the operation, so conceal it to be safe.
            self.end_operation(&rejected_by_operators(), context, first_byte);
            return Ok((rejected_by_operators(), true));
        }
        let done = if self.execute_twice {
            attempt_twice(application, self.store, call, room)
        } else {
            attempt(application, self.store, call, room)
        };
        if let Some((monitor, _)) = self.monitor {
            monitor.end_call();
            if let Err(CallError::Stop(message)) = &done {
                monitor.on_stop(message);
            }
        }
        let done = done.map_err(BackendError::from)?;
        if let Some(what) = done.differs {
            self.alarms.push(Alarm::NotDeterministic { position: context.position, what });
        }
        self.end_operation(&done.answer, context, first_byte);
        if let Some(message) = done.panic {
            self.alarms.push(Alarm::Panicked { position: context.position, message });
        }
        self.room.take(&done.answer, done.reading);
        Ok((done.answer, done.is_concealed))
    }

    /// Makes the current operation's writes final.
    fn end_operation(&mut self, answer: &Answer, context: &Context, first_byte: Option<u8>) {
        if self.monitor.is_some_and(|(monitor, _)| monitor.needs_outcomes(self.sequence)) {
            let Context { position, author, .. } = *context;
            let checksum = self.store.end_with_checksum(answer);
            self.outcomes.push(CommandOutcome { position, author, first_byte, checksum });
        } else {
            self.store.end_operation();
        }
    }
}

fn author(body: &RequestBody, operation: &Operation) -> PublicKey {
    operation.author.as_ref().map_or(body.session, |author| author.key)
}

fn conceals(application: &dyn Application, store: &Store, operation: &Operation) -> bool {
    let faults = FaultCell::default();
    let state = host::reader(store, &faults);
    // If the application panics, conceal the operation to be safe.
    catch_unwind(AssertUnwindSafe(|| application.conceals(operation, &state))).unwrap_or(true)
}

/// Returns the author's signature on the operation at `index` of a request, if it carries one.
pub(crate) fn authorship(operation: &Operation, nonce: Nonce, index: u32) -> Option<Authorship> {
    operation.author.as_ref().map(|author| Authorship { nonce, index, signature: author.signature })
}

/// An operation and the context that is passed to the application with it.
#[derive(Clone, Copy)]
pub(crate) struct Call<'a> {
    pub(crate) context: &'a Context,
    pub(crate) operation: &'a Operation,
    pub(crate) authorship: Option<Authorship>,
}

/// The outcome of one run of an operation.
pub(crate) struct Attempt {
    pub(crate) answer: Answer,
    pub(crate) panic: Option<String>,
    /// The number of bytes that the operation's reads count against the result budget.
    pub(crate) reading: usize,
    /// Whether the application asked to conceal the operation's payload.
    pub(crate) is_concealed: bool,
    /// Set if a second run on the same state behaved differently, which means that the application
    /// is not deterministic. Describes what differed.
    pub(crate) differs: Option<String>,
}

/// Runs one operation atomically. If it is rejected, its writes are rolled back.
pub(crate) fn attempt(
    application: &dyn Application,
    store: &mut Store,
    call: Call<'_>,
    room: AnswerBudget,
) -> Result<Attempt, CallError> {
    let Call { context, operation, authorship } = call;
    store.time = context.time;
    let faults = FaultCell::default();
    let entries = Cell::new(0);
    let is_concealed = Cell::new(false);
    // A panic leaves the store consistent, because the writes are rolled back below as for any
    // other rejection.
    let outcome = catch_unwind(AssertUnwindSafe(|| {
        if operation.query {
            // E12: limit the reads of an ordered query, because a request can contain a thousand of
            // them and every replica must answer each before continuing.
            let state = MeteredState::new(&*store, &faults, room.for_reading(), &entries);
            return application.query(&operation.payload, &host::reader(&state, &faults));
        }
        application.apply(
            context,
            &operation.payload,
            &mut host::writer(store, &faults, &is_concealed, authorship),
        )
    }));
    let is_stopped = faults.is_stopped();
    let mut done = outcome_of(outcome, faults)?;
    done.reading = MeteredState::room_of(entries.get());
    // E12: reject the operation if its result exceeds the budget, before its writes take effect.
    done.answer = room.fit(done.answer);
    if matches!(done.answer, Answer::Refused { .. }) {
        store.roll_back();
    }
    // A stopped operation may not have reached its call to `conceal`, so conceal it to be safe.
    done.is_concealed = is_concealed.get() || is_stopped;
    Ok(done)
}

/// Runs an operation, rolls it back and runs it again, to detect non-determinism. The second run
/// takes effect.
pub(crate) fn attempt_twice(
    application: &dyn Application,
    store: &mut Store,
    call: Call<'_>,
    room: AnswerBudget,
) -> Result<Attempt, CallError> {
    let first = attempt(application, store, call, room)?;
    let effect = store.effect();
    store.roll_back();
    let mut again = attempt(application, store, call, room)?;
    again.differs = difference((&effect, &first.answer), (&store.effect(), &again.answer));
    Ok(again)
}

/// Describes what differs between the writes and the results of two runs.
pub(super) fn difference(first: (&Writes, &Answer), again: (&Writes, &Answer)) -> Option<String> {
    let Some(key) = first_difference(first.0, again.0) else {
        return (first.1 != again.1).then(|| "the answer".into());
    };
    if layout::is_timer(key) {
        return Some("a timer".into());
    }
    // Skip the byte that marks application keys. A typed table's keys start with its name.
    let shown = key.get(1..key.len().min(MAX_SHOWN_KEY_BYTES)).unwrap_or_default();
    Some(format!("the write to key \"{}\"", shown.escape_ascii()))
}

/// Returns the first key that two runs wrote differently, or that only one of them wrote.
fn first_difference<'a>(item: &'a Writes, other: &'a Writes) -> Option<&'a [u8]> {
    let mut item = item.rows();
    let mut other = other.rows();
    loop {
        match (item.next(), other.next()) {
            (Some(ours), Some(theirs)) if ours == theirs => {}
            (ours, theirs) => return ours.into_iter().chain(theirs).map(|(key, _)| key).min(),
        }
    }
}

/// Runs a query. A panic becomes a rejection, as it does for operations.
pub(crate) fn ask(
    application: &dyn Application,
    view: &QueryView<'_>,
    query: &[u8],
) -> Result<Answer, BackendError> {
    let faults = FaultCell::default();
    let outcome = catch_unwind(AssertUnwindSafe(|| application.query(query, &host::reader(view, &faults))));
    Ok(outcome_of(outcome, faults)?.answer)
}

/// The rejection message that clients see when the application panics.
const PANICKED: &str = "the application failed on this operation";

fn outcome_of(outcome: Result<Answer, Box<dyn Any + Send>>, faults: FaultCell) -> Result<Attempt, CallError> {
    let (answer, panic) = match (faults.into_inner(), outcome) {
        (Some(Fault::Database(message)), _) => return Err(CallError::Database(message)),
        (Some(Fault::Stop(message)), _) => return Err(CallError::Stop(message)),
        (Some(Fault::Rejected(answer)), _) | (None, Ok(answer)) => (bounded(answer), None),
        // Keep the panic message out of the result, because it may differ between replicas (memory
        // addresses, thread names).
        (None, Err(panic)) => (Answer::refused("application-panicked", PANICKED), Some(message_of(&*panic))),
    };
    Ok(Attempt { answer, panic, reading: 0, is_concealed: false, differs: None })
}

fn bounded(answer: Answer) -> Answer {
    match answer {
        Answer::Refused { code, message } if code.len() + message.len() > MAX_REFUSAL_BYTES => {
            Answer::refused("answer-too-long", "the application's reason exceeds 4 KiB")
        }
        Answer::Done(mut bytes) => {
            // Encoders reserve hundreds of bytes, and results stay in memory until they are stored.
            bytes.shrink_to_fit();
            Answer::Done(bytes)
        }
        answer @ Answer::Refused { .. } => answer,
    }
}

pub(super) fn message_of(panic: &(dyn Any + Send)) -> String {
    let text = panic.downcast_ref::<&str>().map(ToString::to_string);
    text.or_else(|| panic.downcast_ref::<String>().cloned()).unwrap_or_else(|| "no message".into())
}

/// Returns `turn` unchanged, unless an injected bug is enabled.
fn turn_with_injected_bug(turn: Disposition) -> Disposition {
    use outvote_types::injected_bugs::{Bug, is_on};
    match turn {
        Disposition::Duplicate if is_on(Bug::DuplicateExecuted) => Disposition::Apply,
        Disposition::Ahead if is_on(Bug::HeldOutOfOrder) => Disposition::Apply,
        turn => turn,
    }
}
