//! The route that makes a replica in the demo start or stop lying.

use super::error::from_client;
use crate::demo_replacement;
use axum::extract::State;
use axum::http::StatusCode;
use futures_util::future::join_all;
use outvote::replica::ApiError;
use outvote::replica::status::ReplicaStatus;
use outvote::unstable::demo::{LiarRefusal, demo_directory, liar_refusal, lock_liar_changes};
use outvote::{NodeHandle, Route};
use outvote_operator::unstable::web::Gateway;
use outvote_operator::unstable::web::extract::Json;
use outvote_operator::unstable::web::schema::{behaviour, flag, object, up_to};
use outvote_sdk::client::ClientError;
use outvote_sdk::committee::ReplicaId;
use outvote_sdk::{Client, PublicKey};
use serde::Deserialize;
use serde_json::{Value, json};

/// The maximum length of a behaviour's name in bytes.
const MAX_BEHAVIOUR_BYTES: usize = 64;

/// The behaviour that makes a replica stop lying.
const HONEST: &str = "honest";

const HELP: &str = "see `outvote traitor --help`";

/// The request body: a replica, and the behaviour that it should adopt.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct BehaviourRequest {
    replica: u16,
    behaviour: String,
}

pub(crate) fn about(handle: &NodeHandle) -> Route {
    let last = handle.committee().committee.members.len().saturating_sub(1) as u64;
    let request = object(&[("replica", up_to(last)), ("behaviour", behaviour())]);
    let mut answer = object(&[("replica", up_to(last)), ("behaviour", behaviour()), ("replacing", flag())]);
    answer["required"] = request["required"].clone();
    let about = "Makes a replica of a demo cluster lie, or stop lying. If a replica that is made `honest` \
            has lost its vote, `outvote demo` replaces it, and `replacing` is true";
    Route::new(about, answer).body(request)
}

/// `POST /api/v1/traitor`
pub(crate) async fn traitor(
    State(gateway): State<Gateway>,
    Json(request): Json<BehaviourRequest>,
) -> Result<axum::Json<Value>, ApiError> {
    let committee = &gateway.committee().committee;
    if !committee.demo {
        let hint = "this works only in a demo; start one with `outvote demo`";
        return Err(ApiError::new(
            StatusCode::FORBIDDEN,
            "not-a-demo",
            "replicas of this cluster cannot be made to lie",
            hint,
        ));
    }
    let replica = ReplicaId(request.replica);
    let Some(member) = committee.member(replica) else {
        let message =
            format!("there is no replica {replica}; the last one is {}", committee.members.len() - 1);
        return Err(ApiError::bad_input(message, "replicas are numbered from 0"));
    };
    if request.behaviour.len() > MAX_BEHAVIOUR_BYTES {
        return Err(ApiError::bad_input("the behaviour's name is too long", HELP));
    }
    check_name(&request.behaviour)?;
    let client = gateway.client().await?;
    let mut turn = None;
    if request.behaviour != HONEST {
        turn = lock_liar_changes(gateway.home()).await.map_err(liar_limit_error)?;
        let replicas = own_entries(&gateway, &client).await;
        let caught = caught(&gateway);
        if let Some(mut refusal) = liar_refusal(committee, &replicas, &caught, replica, gateway.home()) {
            let lost = replicas.iter().find(|other| other.id != replica.0 && is_voteless(other, &caught));
            if let Some(lost) = lost.filter(|_| can_replace(&gateway)) {
                refusal.remedy = format!("make replica {} honest first, which replaces it", lost.id);
            }
            return Err(liar_limit_error(refusal));
        }
    }
    client.set_behaviour(replica, &request.behaviour).await.map_err(|error| match error {
        ClientError::Refused { reason, .. } => {
            ApiError::new(StatusCode::BAD_REQUEST, "refused", reason, HELP)
        }
        other => from_client(&other),
    })?;
    drop(turn);
    let mut answer = json!({"replica": request.replica, "behaviour": request.behaviour});
    if request.behaviour == HONEST
        && can_replace(&gateway)
        && is_voteless(&own_entry(&client, replica.0).await, &caught(&gateway))
    {
        request_replacement(&gateway, &member.consensus_key)?;
        answer["replacing"] = true.into();
    }
    Ok(axum::Json(answer))
}

/// Returns the replicas against which this replica has evidence.
fn caught(gateway: &Gateway) -> Vec<u16> {
    gateway.report().evidence.iter().map(|proof| proof.accused).collect()
}

fn is_voteless(replica: &ReplicaStatus, caught: &[u16]) -> bool {
    replica.observer || caught.contains(&replica.id)
}

fn can_replace(gateway: &Gateway) -> bool {
    demo_replacement::is_available(&gateway.committee().committee, &demo_directory(gateway.home()))
}

fn request_replacement(gateway: &Gateway, key: &PublicKey) -> Result<(), ApiError> {
    let directory = demo_directory(gateway.home());
    demo_replacement::request(&directory, key).map_err(|error| {
        let message = format!("cannot write to {}: {error}", directory.display());
        let hint = "make the demo's directory writable, and try again";
        ApiError::new(StatusCode::SERVICE_UNAVAILABLE, "cannot-write", message, hint)
    })
}

fn liar_limit_error(refusal: LiarRefusal) -> ApiError {
    ApiError::new(StatusCode::CONFLICT, "one-too-many", refusal.reason, refusal.remedy)
}

/// Rejects a behaviour that `/openapi.json` does not list. The check is local, so it does not
/// depend on the replicas' state.
fn check_name(name: &str) -> Result<(), ApiError> {
    let shape = behaviour();
    let words: Vec<&str> =
        shape["enum"].as_array().into_iter().flatten().filter_map(|word| word.as_str()).collect();
    if words.is_empty() || words.contains(&name) {
        return Ok(());
    }
    let message = format!("unknown behaviour `{name}`: choose one of {}", words.join(", "));
    Err(ApiError::bad_input(message, HELP))
}

/// Asks each replica about itself.
async fn own_entries(gateway: &Gateway, client: &Client) -> Vec<ReplicaStatus> {
    let ids = (0..).take(gateway.committee().committee.members.len());
    join_all(ids.map(|id| own_entry(client, id))).await
}

/// Asks a replica about itself. A replica without a usable response counts as unreachable.
async fn own_entry(client: &Client, id: u16) -> ReplicaStatus {
    #[derive(Deserialize)]
    struct Entries {
        replicas: Vec<ReplicaStatus>,
    }
    let response = client.inspect(ReplicaId(id), "status").await.unwrap_or_default();
    let entries = serde_json::from_slice::<Entries>(response.as_bytes()).ok();
    let mut own = entries.and_then(|all| all.replicas.into_iter().nth(id.into())).unwrap_or_default();
    // Overwrite the reported ID, so that a liar cannot pose as another replica.
    own.id = id;
    own
}
