//! `/api/v1/answers`: the answer to any question, with the signatures of `f + 1` replicas.
//!
//! This replica's own client collects them, so one replica within reach is enough. All who ask the
//! same get the same signatures, for as long as the answer is new enough for them.

use super::ask::{QUESTION, bytes};
use super::error::{from_client, stopping};
use super::extract::{Asked, Json};
use super::gateway::Gateway;
use axum::body::Bytes;
use axum::extract::State;
use axum::http::header;
use axum::response::{IntoResponse, Response};
use outvote_client::Answered;
use outvote_node::schema::{count, hexadecimal, list, maybe, object, one_of, text, up_to};
use outvote_node::{ApiError, NodeHandle, Route};
use outvote_session::ANSWER_FORMAT;
use outvote_types::limits::MAX_QUESTION_BYTES;
use outvote_types::{Digest, Epoch, Sequence};
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::sync::{OwnedMutexGuard, Semaphore};
use tokio::time::{Instant, timeout};

/// Questions that are out with the replicas at once: as many as each takes from one connection.
const UNDER_WAY_MAX: usize = 64;
/// Questions whose answers are kept at most, and bytes of those answers (B1).
const KEPT_MAX: usize = 4096;
const KEPT_BYTES_MAX: usize = 32 << 20;
/// For so long an answer serves those who name a block, although later ones were executed.
const SHARED_FOR: Duration = Duration::from_millis(500);
/// How long this replica may take to reach the block that is asked for.
const CATCH_UP_PATIENCE: Duration = Duration::from_secs(1);
/// How long the others' signatures are waited for.
const PATIENCE: Duration = Duration::from_secs(2);

const FROM: &str = "the answer is of this block or a later one, counted as in receipts; without it, of \
                    the last one that this replica has executed";

fn described() -> Route {
    let signature = object(&[("replica", count()), ("sequence", count()), ("signature", hexadecimal())]);
    let signed = object(&[
        ("format", one_of(&[ANSWER_FORMAT])),
        ("question", hexadecimal()),
        ("answer", hexadecimal()),
        ("signatures", list(signature)),
    ]);
    Route::new("Answers or refuses a question, with the signatures of f + 1 replicas", signed)
}

pub(crate) fn about() -> Route {
    described().required_query("question", QUESTION, text()).query("from", FROM, up_to(u64::MAX))
}

pub(crate) fn about_long() -> Route {
    let mut body: Value = object(&[("question", hexadecimal()), ("from", maybe(up_to(u64::MAX)))]);
    body["required"] = json!(["question"]);
    described().body(body)
}

/// A question, and how new its answer must be.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct AnswersQuery {
    question: String,
    from: Option<u64>,
}

/// `GET /api/v1/answers?question=HEX&from=N`
pub(crate) async fn answer(
    State(answers): State<Answers>,
    Asked(query): Asked<AnswersQuery>,
) -> Result<Response, ApiError> {
    let question = bytes(&query.question)?;
    if question.len() > MAX_QUESTION_BYTES {
        return Err(ApiError::bad_input("the question exceeds 64 KiB", "shorten it"));
    }
    let from = answers.reach(query.from.map(Sequence)).await?;
    let kept = timeout(PATIENCE, answers.signed(question, from)).await.map_err(|_| {
        let message = "too few replicas have signed the same answer in time";
        ApiError::unavailable(message, "ask another replica, or try again in a second")
    })??;
    Ok(json_response(answers.handle.falsified(&kept.answered).map_or(kept.json.clone(), |lie| json_of(&lie))))
}

/// `POST /api/v1/answers`, for a question that is too long for an address.
pub(crate) async fn answer_long(
    state: State<Answers>,
    Json(query): Json<AnswersQuery>,
) -> Result<Response, ApiError> {
    answer(state, Asked(query)).await
}

/// JSON that was written once for many.
pub(super) fn json_response(json: Bytes) -> Response {
    ([(header::CONTENT_TYPE, "application/json")], json).into_response()
}

/// The gateway's clients have no identity, so none of their answers was ordered.
fn json_of(answered: &Answered) -> Bytes {
    answered.signed().map(|signed| signed.to_json()).unwrap_or_default().into()
}

/// B1: does work that other replicas take part in, in one of so many places. It keeps its place
/// when its caller hangs up: a crowd that does so would else have any amount of it under way.
pub(super) async fn in_one_of<T: Send + 'static>(
    places: &Arc<Semaphore>,
    work: impl Future<Output = Result<T, ApiError>> + Send + 'static,
) -> Result<T, ApiError> {
    let place = Arc::clone(places).acquire_owned().await.map_err(|_| stopping())?;
    let task = tokio::spawn(async move {
        let _place = place;
        work.await
    });
    task.await.map_err(|_| stopping())?
}

/// An answer that may serve again.
struct Kept {
    answered: Answered,
    json: Bytes,
    asked_at: Instant,
    /// Its signatures count for nothing in a later one.
    epoch: Epoch,
}

/// One question's. Whoever asks the replicas holds it, and who has the same question waits.
type Slot = Arc<tokio::sync::Mutex<Option<Arc<Kept>>>>;

/// By the digest of the whole question, a reader's signature included: so what is for members goes
/// to nobody who could not have asked for it.
#[derive(Default)]
struct Slots {
    by_question: BTreeMap<Digest, Slot>,
    /// Of all that was put into them, also of what was replaced since.
    bytes: usize,
}

/// Collects signed answers, and keeps them.
#[derive(Clone)]
pub(crate) struct Answers {
    handle: NodeHandle,
    gateway: Gateway,
    slots: Arc<Mutex<Slots>>,
    places: Arc<Semaphore>,
}

impl Answers {
    pub(crate) fn new(handle: &NodeHandle, gateway: &Gateway) -> Self {
        let places = Arc::new(Semaphore::new(UNDER_WAY_MAX));
        Self { handle: handle.clone(), gateway: gateway.clone(), slots: Arc::default(), places }
    }

    fn executed(&self) -> Sequence {
        *self.handle.last_executed().borrow()
    }

    /// The block that is asked for, once it is executed here. One that never comes is not passed
    /// on: it would hold a place at each replica.
    async fn reach(&self, from: Option<Sequence>) -> Result<Sequence, ApiError> {
        let Some(from) = from else { return Ok(self.executed()) };
        // A machine that has left executes nothing more, and its page still reads through it.
        if self.handle.place().is_none() {
            return Ok(from);
        }
        let mut executed = self.handle.last_executed();
        let reached = timeout(CATCH_UP_PATIENCE, executed.wait_for(|executed| *executed >= from)).await;
        if reached.is_ok_and(|reached| reached.is_ok()) {
            return Ok(from);
        }
        let message = format!("this replica has executed block {}, and not yet {from}", self.executed());
        Err(ApiError::unavailable(message, "ask another replica"))
    }

    fn slots(&self) -> MutexGuard<'_, Slots> {
        // A plain table, whole even if a holder panicked.
        self.slots.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn slot(&self, question: Digest) -> Slot {
        let mut slots = self.slots();
        if slots.by_question.len() >= KEPT_MAX || slots.bytes > KEPT_BYTES_MAX {
            // What many ask for is here again after one round.
            *slots = Slots::default();
        }
        Arc::clone(slots.by_question.entry(question).or_default())
    }

    async fn signed(&self, question: Vec<u8>, from: Sequence) -> Result<Arc<Kept>, ApiError> {
        let slot = self.slot(Digest::of(&question)).lock_owned().await;
        let serves = |kept: &&Arc<Kept>| {
            let sequence = kept.answered.sequence;
            let is_latest = sequence >= self.executed() && self.handle.place().is_some();
            kept.epoch == self.handle.committee().committee.epoch()
                && sequence >= from
                && (is_latest || kept.asked_at.elapsed() < SHARED_FOR)
        };
        match slot.as_ref().filter(serves) {
            Some(kept) => Ok(Arc::clone(kept)),
            None => in_one_of(&self.places, self.clone().collect(question, from, slot)).await,
        }
    }

    async fn collect(
        self,
        question: Vec<u8>,
        from: Sequence,
        mut slot: OwnedMutexGuard<Option<Arc<Kept>>>,
    ) -> Result<Arc<Kept>, ApiError> {
        let client = self.gateway.client_for_one().await?;
        let (asked_at, epoch) = (Instant::now(), client.committee().committee.epoch());
        let answered = client
            .query_at(question, from.max(self.executed()))
            .await
            .map_err(|error| from_client(&error))?;
        let json = json_of(&answered);
        self.slots().bytes += json.len() + answered.answer.length();
        Ok(Arc::clone(slot.insert(Arc::new(Kept { answered, json, asked_at, epoch }))))
    }
}
