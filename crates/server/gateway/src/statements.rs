//! `GET /api/v1/statements`: returns each replica's signed statement of its own status.
//!
//! A signed response contains no timestamp, so that one signature can serve every client until the
//! next block. Clients use these statements to check that a response is recent.

use crate::answers::{json_response, with_slot};
use crate::error::stopping;
use crate::extract::QueryString;
use crate::gateway::Gateway;
use crate::statement_round;
use axum::extract::State;
use axum::response::Response;
use outvote_client::Client;
use outvote_node::schema::{fixed_bytes, hexadecimal, list, object};
use outvote_node::{ApiError, NodeHandle, Route};
use outvote_session::SignedStatement;
use outvote_types::{Challenge, ReplicaId, Sequence, StatusStatement, decode};
use serde::Deserialize;
use serde_json::json;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Mutex, Semaphore};
use tokio::time::Instant;

/// How long statements without a challenge are cached for all callers, measured from when they were
/// requested.
const SHARED_FOR: Duration = Duration::from_millis(450);
/// The maximum number of challenges that can be in flight to the replicas at once (B1).
const IN_FLIGHT_MAX: usize = 128;

/// Describes the route.
pub(crate) fn about() -> Route {
    let statement = object(&[("body", hexadecimal()), ("signature", hexadecimal())]);
    let about = "The signed status statement of each replica that responds";
    Route::new(about, object(&[("statements", list(statement))])).query(
        "challenge",
        "16 random bytes in hexadecimal; a statement that includes them was signed after your request",
        fixed_bytes(size_of::<Challenge>()),
    )
}

/// The URL parameters of a request for statements.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct StatementsQuery {
    challenge: Option<String>,
}

/// `GET /api/v1/statements?challenge=HEX`
pub(crate) async fn statements(
    State(statements): State<Statements>,
    QueryString(query): QueryString<StatementsQuery>,
) -> Result<Response, ApiError> {
    let Some(digits) = query.challenge else {
        return Ok(json_response(statements.shared().await?.into()));
    };
    let mut challenge = Challenge::default();
    hex::decode_to_slice(digits, &mut challenge.0).map_err(|error| {
        ApiError::bad_input(format!("challenge: {error}"), "a challenge has 32 hexadecimal digits")
    })?;
    let places = Arc::clone(&statements.places);
    let asking =
        async move { Ok(statements.collect(&statements.gateway.request_client().await?, challenge).await) };
    Ok(json_response(with_slot(&places, asking).await?.into()))
}

/// Collects the replicas' signed status statements.
#[derive(Clone)]
pub struct Statements {
    handle: NodeHandle,
    gateway: Gateway,
    places: Arc<Semaphore>,
    /// Whether a round with a challenge waits longer while it lacks a quorum.
    awaits_quorum: bool,
    /// The cached statements without a challenge, and the time at which they were requested.
    latest: Arc<Mutex<Option<(Instant, String)>>>,
}

impl Statements {
    /// Creates the collector of the replica with this handle.
    pub fn new(handle: &NodeHandle, gateway: &Gateway) -> Self {
        let places = Arc::new(Semaphore::new(IN_FLIGHT_MAX));
        Self {
            handle: handle.clone(),
            gateway: gateway.clone(),
            places,
            awaits_quorum: false,
            latest: Arc::default(),
        }
    }

    /// R10: makes the collector wait longer for a quorum, which a linearizable read needs.
    pub(crate) fn awaiting_quorum(self) -> Self {
        Self { awaits_quorum: true, ..self }
    }

    /// Returns recent statements without a challenge, as JSON. Concurrent callers share one round
    /// of requests.
    pub async fn shared(&self) -> Result<String, ApiError> {
        let mut latest = Arc::clone(&self.latest).lock_owned().await;
        if let Some((_, json)) = latest.as_ref().filter(|(asked_at, _)| asked_at.elapsed() < SHARED_FOR) {
            return Ok(json.clone());
        }
        let client = self.gateway.broadcast_client().await?;
        let statements = self.clone();
        // Spawn a task, so that the round finishes even if this caller disconnects. Otherwise,
        // callers that keep disconnecting could starve the listeners of statements.
        let round = tokio::spawn(async move {
            let asked_at = Instant::now();
            let json = statements.collect(&client, Challenge::default()).await;
            *latest = Some((asked_at, json.clone()));
            json
        });
        round.await.map_err(|_| stopping())
    }

    /// Returns the statements of all replicas that respond in time, as JSON. The client verifies
    /// each signature, so a liar cannot make this replica appear to relay forgeries.
    async fn collect(&self, client: &Client, challenge: Challenge) -> String {
        let members = (0..).map(ReplicaId).take(client.committee().committee.members.len());
        let others = members.filter(|replica| *replica != self.handle.me());
        let asked =
            others.map(|other| async move { client.statement(other, challenge).await.ok() }).collect();
        let needed = match client.committee().committee.quorum() {
            Ok(quorum) if self.awaits_quorum && challenge != Challenge::default() => quorum.quorum(),
            _ => 0,
        };
        // This replica's own statement needs no network, so it can still report that it is
        // partitioned.
        let all = statement_round::run(asked, || self.handle.statement(challenge), lock_of, needed).await;
        json!({"statements": all}).to_string()
    }
}

/// Returns the latest block that a verified statement reports, unless its signer may not vote.
fn lock_of(signed: &SignedStatement) -> Option<Sequence> {
    let statement: StatusStatement = decode(&signed.body.0).ok()?;
    statement.may_vote.then_some(statement.locked)
}
