//! `POST /api/v1/members`: lets a replica's owner make the replica propose or approve a membership
//! change. One of the owner's devices signs the request, and the replica then signs the change with
//! its own key.

use super::ask::bytes;
use super::authorization::{LocalReader, reader_of};
use super::changes::person_of;
use super::error::unexpected;
use axum::extract::State;
use axum::http::StatusCode;
use outvote::membership::{Learner, MembershipChangeRequest};
use outvote::replica::ApiError;
use outvote::{NodeHandle, Route};
use outvote_chat_core::{ChatAnswer, ChatQuestion};
use outvote_operator::unstable::web::extract::Json;
use outvote_operator::unstable::web::schema::{fixed_bytes, hexadecimal, object, text, up_to};
use outvote_sdk::committee::{Member, ReplicaId};
use outvote_sdk::keys::Signature;
use outvote_sdk::protocol::Domain;
use outvote_sdk::unstable::statements::Topic;
use outvote_sdk::{Digest, PublicKey};
use serde::Deserialize;
use serde_json::{Value, json};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

const TOPIC: Topic = Topic::named("outvote owner's wish");

/// The maximum difference between a request's timestamp and this replica's clock.
const CLOCK_SKEW_MAX: Duration = Duration::from_secs(300);

/// A membership request, signed by the requester's device.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct SignedChangeRequest {
    question: String,
    wish: String,
    time_us: u64,
    signature: String,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "snake_case")]
enum ChangeRequest {
    Approve(String),
    Replace {
        leave: u16,
        consensus_key: String,
        link_key: String,
        address: String,
        http: String,
        name: String,
    },
}

pub(crate) fn about() -> Route {
    let mut body = object(&[
        ("question", super::ask::query_schema()),
        ("wish", text()),
        ("time_us", up_to(u64::MAX)),
        ("signature", fixed_bytes(64)),
    ]);
    body["description"] =
        "`question` is a signed query for the rooms of this replica's owner. `wish` is the JSON text \
            {\"approve\": CHANGE} or {\"replace\": {leave, consensus_key, link_key, address, http, \
            name}}. The same device signs, as kind 16 in the client signing domain, the SHA-256 of \
            \"outvote owner's wish\", this replica's consensus key, `config_digest`, `time_us` in 8 \
            bytes (little-endian) and `wish`"
            .into();
    let about = "Makes this replica propose or approve a membership change; only its owner may call this";
    Route::new(about, object(&[("change", hexadecimal())])).body(body)
}

/// `POST /api/v1/members`
pub(crate) async fn request_change(
    State(handle): State<NodeHandle>,
    Json(signed): Json<SignedChangeRequest>,
) -> Result<axum::Json<Value>, ApiError> {
    let committee = &handle.committee().committee;
    let place = handle.place().and_then(|me| Some((me, committee.member(me)?.consensus_key)));
    let (me, machine) =
        place.ok_or_else(|| refusal("no-member", "this replica is not a member of the committee"))?;
    // This also authenticates the device, because the chat rejects queries from revoked devices and
    // recovery codes.
    let (device, _) = reader_of(&handle, bytes(&signed.question)?).await?;
    let time = signed.time_us.to_le_bytes();
    let content = [&machine.0[..], &committee.config_digest().0, &time, signed.wish.as_bytes()].concat();
    let signature = Signature(fixed("signature", &signed.signature)?);
    if !TOPIC.verify(device, &Domain::clients(&committee.cluster_id()), &content, signature) {
        return Err(refusal(
            "bad-signature",
            "the request is not signed for this replica and its current committee",
        ));
    }
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    if now.abs_diff(Duration::from_micros(signed.time_us)) > CLOCK_SKEW_MAX {
        return Err(refusal(
            "outdated",
            "the clocks of this replica and your device differ by more than five minutes",
        ));
    }
    check_owner(&handle, me, device).await?;
    // H2: replica IDs in the request refer to the committee for which it was signed, so reject it
    // if the committee has changed.
    if handle.committee().committee.epoch() != committee.epoch() {
        return Err(refusal("outdated", "the committee has changed since the request was signed"));
    }
    let wanted = serde_json::from_str(&signed.wish)
        .map_err(|error| ApiError::bad_input(format!("wish: {error}"), "see /openapi.json"))?;
    Ok(axum::Json(json!({"change": fulfil(&handle, wanted)?.to_hex()})))
}

/// G32: checks that the device belongs to this replica's owner, who is the user that joined through
/// its owner link.
async fn check_owner(handle: &NodeHandle, me: ReplicaId, device: PublicKey) -> Result<(), ApiError> {
    let ChatAnswer::Seats { seats: owners } =
        LocalReader::of(handle).await.ask(&ChatQuestion::Seats {}).await?
    else {
        return Err(unexpected());
    };
    let owner = owners.into_iter().find(|view| view.replica == me.0).and_then(|view| view.owner);
    let person = person_of(handle, device).await;
    if owner.is_some_and(|owner| owner.key == person) {
        Ok(())
    } else {
        Err(refusal(
            "not-the-owner",
            "only this replica's owner, who joined through its owner link, may do this",
        ))
    }
}

fn fulfil(handle: &NodeHandle, wanted: ChangeRequest) -> Result<Digest, ApiError> {
    let done = match wanted {
        ChangeRequest::Approve(change) => {
            let change = Digest(fixed("approve", &change)?);
            handle.approve_change(change).map(|()| change)
        }
        ChangeRequest::Replace { leave, consensus_key, link_key, address, http, name } => {
            let member = Member {
                consensus_key: PublicKey(fixed("consensus_key", &consensus_key)?),
                link_key: PublicKey(fixed("link_key", &link_key)?),
            };
            let come = vec![Learner { member, address, http, name }];
            handle.propose_change(MembershipChangeRequest { mode: None, leave: vec![ReplicaId(leave)], come })
        }
    };
    done.map_err(|reason| {
        ApiError::new(
            StatusCode::CONFLICT,
            "change-refused",
            reason.to_string(),
            "see `outvote committee show`",
        )
    })
}

fn fixed<const N: usize>(name: &str, digits: &str) -> Result<[u8; N], ApiError> {
    let mut bytes = [0; N];
    hex::decode_to_slice(digits, &mut bytes).map_err(|error| {
        ApiError::bad_input(format!("{name}: {error}"), format!("use {} hexadecimal digits", 2 * N))
    })?;
    Ok(bytes)
}

fn refusal(code: &'static str, message: &'static str) -> ApiError {
    ApiError::new(StatusCode::FORBIDDEN, code, message, "run `outvote committee` on that replica's machine")
}
