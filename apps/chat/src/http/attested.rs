//! Routes that relay the replicas' signed statements about themselves and about membership changes.
//! A browser verifies every signature, so this replica can omit an item but cannot invent or alter
//! one.

use super::authorization::ReadAuthorizer;
use super::nonce_access::{self, ReadableSession};
use axum::Json;
use axum::extract::{FromRef, State};
use futures_util::future::join_all;
use outvote::membership::PendingChange;
use outvote::replica::ApiError;
use outvote::unstable::attestations::{Attestation, Subject, attest, signed_changes};
use outvote::unstable::messages::is_reachable;
use outvote::{AppRoutes, Route};
use outvote_operator::unstable::web::schema::{count, hexadecimal, list, object, text};
use outvote_operator::unstable::web::{Gateway, with_slot};
use outvote_sdk::committee::ReplicaId;
use outvote_sdk::protocol::encode;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use tokio::sync::Semaphore;
use tokio::time::timeout;

/// How long to wait for another replica's attestation.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(1);
/// The same for a replica that seems offline, if enough others are online to convince a client.
const OFFLINE_TIMEOUT: Duration = Duration::from_millis(100);
/// The size limit of an attestation, so that a liar cannot make the response too long (B1).
const REPORT_BYTES_MAX: usize = 8 << 10;
/// How many requests may wait for other replicas at once (B1).
const IN_FLIGHT_MAX: usize = 32;

pub(super) fn routes(gateway: &Gateway, authorizer: &ReadAuthorizer) -> AppRoutes {
    let places = Arc::new(Semaphore::new(IN_FLIGHT_MAX));
    AppRoutes::new()
        .get("/api/v1/profiles", about_profiles(), profiles)
        .get("/api/v1/nonces/{key}", about_nonces(), nonces)
        .get("/api/v1/changes", about_changes(), changes)
        .with_state(Collector {
            gateway: gateway.clone(),
            authorizer: authorizer.clone(),
            places,
            profiles: Arc::default(),
        })
}

#[derive(Clone)]
struct Collector {
    gateway: Gateway,
    authorizer: ReadAuthorizer,
    places: Arc<Semaphore>,
    /// The latest profile of each replica, by key. It is still served while that replica is
    /// offline.
    profiles: Arc<Mutex<BTreeMap<String, Attestation>>>,
}

impl FromRef<Collector> for ReadAuthorizer {
    fn from_ref(collector: &Collector) -> Self {
        collector.authorizer.clone()
    }
}

impl Collector {
    /// Returns this node's attestation, and those of the other replicas that respond in time.
    async fn collect(&self, subject: Subject) -> Result<Vec<Attestation>, ApiError> {
        let gateway = self.gateway.clone();
        with_slot(&self.places, async move {
            let handle = gateway.handle();
            let client = match subject {
                Subject::NextNonce(_) if handle.is_private() => gateway.member_client().await?,
                _ => gateway.request_client().await?,
            };
            let client = &client;
            let name = &subject.report_name();
            let committee = &handle.committee().committee;
            let online = (0..)
                .map(ReplicaId)
                .take(committee.members.len())
                .filter(|id| is_reachable(handle, *id))
                .count();
            // An unconfirmed message is shown only after its nonce has been checked.
            let is_urgent = matches!(subject, Subject::NextNonce(_))
                && committee.quorum().is_ok_and(|sizes| online >= sizes.weak());
            let members = (0..).map(ReplicaId).zip(handle.committee().committee.members.iter());
            let asked =
                members.filter(|(id, _)| Some(*id) != handle.place()).map(|(id, member)| async move {
                    let patience = if is_urgent && !is_reachable(handle, id) {
                        OFFLINE_TIMEOUT
                    } else {
                        RESPONSE_TIMEOUT
                    };
                    let report = timeout(patience, client.inspect(id, name)).await.ok()?.ok()?;
                    let attestation: Attestation = serde_json::from_str(&report).ok()?;
                    let is_own = attestation.key == member.consensus_key.to_hex();
                    (is_own && report.len() <= REPORT_BYTES_MAX).then_some(attestation)
                });
            let (others, own) =
                tokio::join!(join_all(asked), timeout(RESPONSE_TIMEOUT, attest(handle, subject)));
            Ok(others.into_iter().chain(own).flatten().collect())
        })
        .await
    }
}

fn attestations() -> Value {
    let attestation = object(&[("key", hexadecimal()), ("text", text()), ("signature", hexadecimal())]);
    object(&[("attestations", list(attestation))])
}

fn about_profiles() -> Route {
    let about = "The name and addresses of each replica and of this node, each signed by that replica. `text` is \
            JSON. `key` signs the SHA-256 of \"outvote/attestation\" and `text`, as kind 15 in the \
            client signing domain";
    Route::new(about, attestations())
}

/// `GET /api/v1/profiles`
async fn profiles(State(collector): State<Collector>) -> Result<Json<Value>, ApiError> {
    let fresh = collector.collect(Subject::Profile).await?;
    let members = &collector.gateway.committee().committee.members;
    // Entries are inserted and removed whole, so a panic leaves the map consistent.
    let mut known = collector.profiles.lock().unwrap_or_else(PoisonError::into_inner);
    known.retain(|key, _| members.iter().any(|member| member.consensus_key.to_hex() == *key));
    known.extend(fresh.into_iter().map(|profile| (profile.key.clone(), profile)));
    Ok(Json(json!({"attestations": known.values().collect::<Vec<_>>()})))
}

fn about_nonces() -> Route {
    let about =
        "The next nonce of a session according to each member that responds, signed as in /api/v1/profiles";
    nonce_access::described(Route::new(about, attestations()))
}

/// `GET /api/v1/nonces/{key}`
async fn nonces(
    State(collector): State<Collector>,
    ReadableSession(session): ReadableSession,
) -> Result<Json<Value>, ApiError> {
    Ok(Json(json!({"attestations": collector.collect(Subject::NextNonce(session)).await?})))
}

fn about_changes() -> Route {
    let change = object(&[
        ("change", hexadecimal()),
        ("approvals", list(object(&[("replica", count()), ("signature", hexadecimal())]))),
        ("consents", list(object(&[("key", hexadecimal()), ("signature", hexadecimal())]))),
    ]);
    let address = object(&[("body", hexadecimal()), ("signature", hexadecimal())]);
    let about = "The pending membership changes in canonical bytes, with the members' approvals, the joining \
            replicas' consents and the signed address announcements";
    Route::new(about, object(&[("changes", list(change)), ("addresses", list(address))]))
}

/// `GET /api/v1/changes`
async fn changes(State(collector): State<Collector>) -> Json<Value> {
    let known = signed_changes(collector.gateway.handle());
    let addresses = known.addresses.iter().map(
        |signed| json!({"body": hex::encode(encode(&signed.body)), "signature": hex::encode(signed.signature.0)}),
    );
    let changes: Vec<Value> = known.changes.iter().filter_map(open_change).collect();
    Json(json!({"changes": changes, "addresses": addresses.collect::<Vec<_>>()}))
}

/// Returns `None` if every approval of the change was withdrawn.
fn open_change(open: &PendingChange) -> Option<Value> {
    let approvals: Vec<Value> = (open.approvals.iter())
        .filter(|(id, _)| open.withdrawals.iter().all(|(withdrawn, _)| withdrawn != id))
        .map(|(id, signature)| json!({"replica": id.0, "signature": hex::encode(signature.0)}))
        .collect();
    let consents: Vec<Value> = (open.consents.iter())
        .map(|(key, signature)| json!({"key": key.to_hex(), "signature": hex::encode(signature.0)}))
        .collect();
    let change = hex::encode(encode(&open.change));
    (!approvals.is_empty()).then(|| json!({"change": change, "approvals": approvals, "consents": consents}))
}
