//! Finds out whether the quorum is missing, and reaches the stores of the replicas that still run.

use super::chat_session::ChatSession;
use outvote_chat_core::StoreMessage;
use outvote_sdk::Client;
use outvote_sdk::committee::ReplicaId;
use outvote_sdk::proofs::Challenge;
use outvote_sdk::protocol::encode;
use outvote_sdk::unstable::route_messages::{Quorum, send_route_messages};
use serde::de::DeserializeOwned;
use std::time::Duration;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout, timeout_at};

/// How long a roll call waits for the connections, and then for a quorum's responses.
const ROLL_CALL_TIMEOUT: Duration = Duration::from_millis(1_200);
/// On a slow network, it waits this many round trips for the responses instead.
const ROLL_CALL_ROUND_TRIPS: u32 = 4;
/// How long the result of a roll call is reused.
const ROLL_CALL_LIFETIME: Duration = Duration::from_secs(2);
/// The pause before a replica is asked again whose connection is not open yet.
const CONNECTION_POLL: Duration = Duration::from_millis(20);
/// How long a replica may take for all messages to its store, besides their round trips.
const STORE_TIMEOUT: Duration = Duration::from_secs(3);

/// The latest roll call. Open connections prove nothing, because a suspended replica keeps them.
#[derive(Clone, Default)]
pub(crate) struct RollCall {
    at: Option<Instant>,
    /// The replicas that responded. The roll call ends as soon as they form a quorum.
    present: Vec<ReplicaId>,
    sizes: Option<Quorum>,
    /// When the quorum was last found to be missing.
    pub(crate) missing_at: Option<Instant>,
}

impl RollCall {
    pub(crate) fn has_quorum(&self) -> bool {
        self.sizes.is_some_and(|sizes| self.present.len() >= sizes.quorum())
    }

    /// Returns true if too few replicas run to confirm a message, but enough to answer queries.
    pub(crate) fn lacks_quorum(&self) -> bool {
        self.includes_honest(self.present.len()) && !self.has_quorum()
    }

    /// Returns true if one of so many replicas must be honest.
    pub(crate) fn includes_honest(&self, replicas: usize) -> bool {
        self.sizes.is_some_and(|sizes| replicas >= sizes.weak())
    }
}

impl ChatSession {
    /// Asks the replicas whether they are running, unless they were asked a moment ago.
    pub(crate) async fn roll_call(&self) -> RollCall {
        let mut last = self.last_roll_call.lock().await;
        if last.at.is_none_or(|at| at.elapsed() >= ROLL_CALL_LIFETIME) {
            let client = timeout(ROLL_CALL_TIMEOUT, self.client()).await.ok().and_then(Result::ok);
            let sizes = client.and_then(|client| client.committee().committee.quorum().ok());
            let present = match client.zip(sizes) {
                Some((client, sizes)) => responding(client, sizes).await,
                None => Vec::new(),
            };
            *last = RollCall { at: Some(Instant::now()), present, sizes, missing_at: last.missing_at };
            if last.lacks_quorum() {
                last.missing_at = last.at;
            }
        }
        last.clone()
    }

    /// U25: sends messages to the store of each replica that was present. Returns the responses of
    /// those that responded to all of them, in the order of the replicas' IDs.
    pub(crate) async fn ask_stores<T: DeserializeOwned>(
        &self,
        roll_call: &RollCall,
        messages: &[StoreMessage],
    ) -> Vec<Vec<T>> {
        let Ok(client) = self.client().await else { return Vec::new() };
        let mut asking = JoinSet::new();
        for &replica in &roll_call.present {
            let client = client.clone();
            let messages: Vec<Vec<u8>> = messages.iter().map(encode).collect();
            // The connection needs two round trips, and each message one.
            let round_trips = u32::try_from(messages.len() + 2).unwrap_or(u32::MAX);
            let limit = STORE_TIMEOUT.saturating_add(client.round_trip().saturating_mul(round_trips));
            asking.spawn(async move {
                Some((replica, timeout(limit, send_route_messages(&client, replica, &messages)).await.ok()??))
            });
        }
        let mut all: Vec<_> = asking.join_all().await.into_iter().flatten().collect();
        all.sort_by_key(|(replica, _)| *replica);
        let parse = |responses: Vec<Vec<u8>>| {
            responses.iter().map(|json| serde_json::from_slice(json).ok()).collect()
        };
        all.into_iter().filter_map(|(_, responses)| parse(responses)).collect()
    }
}

/// Returns the replicas that respond in time, but no more than a quorum.
async fn responding(client: &Client, sizes: Quorum) -> Vec<ReplicaId> {
    let mut asking = JoinSet::new();
    for replica in (0..).map(ReplicaId).take(sizes.n()) {
        let client = client.clone();
        asking.spawn(async move {
            // R9: a replica sends this report at once, however busy it is.
            let report = String::from_utf8_lossy(&Challenge::default().report_name()).into_owned();
            while client.inspect(replica, &report).await.is_err() {
                sleep(CONNECTION_POLL).await;
            }
            replica
        });
    }
    let end = Instant::now() + ROLL_CALL_TIMEOUT.max(client.round_trip() * ROLL_CALL_ROUND_TRIPS);
    let mut present = Vec::new();
    while present.len() < sizes.quorum()
        && let Ok(Some(Ok(replica))) = timeout_at(end, asking.join_next()).await
    {
        present.push(replica);
    }
    present
}
