//! The chat's implementation of the `Application` trait, which replicas run.

use crate::formats::{
    Access, ChatAnswer, ChatOperation, ChatQuestion, NEWEST_RULES, Refusal, Rules, is_name, redaction,
};
use crate::keys::NameKind;
use crate::state::{Records, Writer};
use crate::{history, injected_bugs, queries, rules, upgrade};
use outvote_sdk::application::{Account, Logic};
use outvote_sdk::blobs::{BlobAccess, BlobId, KeptBlob};
use outvote_sdk::protocol::Operation;
use outvote_sdk::{Answer, Application, Context, PublicKey, StateReader, StateWriter};

/// Decodes an operation as the chat's rules version does.
fn decode(bytes: &[u8], records: Records<'_>) -> Option<ChatOperation> {
    ChatOperation::decode(bytes).ok().filter(|operation| history::operations::is_decoded(operation, records))
}

/// Applies an operation under the chat's rules version.
fn execute(
    context: &Context,
    operation: ChatOperation,
    state: &mut Writer<'_, '_>,
) -> Result<ChatAnswer, Refusal> {
    let rules = match operation {
        // G3: these operations never initialise a chat.
        ChatOperation::Approve { .. }
        | ChatOperation::SetProfile { .. }
        | ChatOperation::CertifyPoll { .. } => state.read().rules()?,
        _ => upgrade::begin(context, state)?,
    };
    match operation {
        ChatOperation::UseRules { version, registration, approvals } => {
            upgrade::apply(context, rules, version, registration, &approvals, state)
        }
        _ if !history::operations::is_known(&operation, state.read()) => {
            Err(Refusal::BadOperation("operation"))
        }
        _ if rules.are_first() => history::first_rules::apply(context, operation, state),
        _ => rules::apply(context, rules, operation, state),
    }
}

/// Answers a query under the chat's rules version.
fn answer(query: ChatQuestion, records: Records<'_>) -> Result<ChatAnswer, Refusal> {
    history::queries::answer(&query, records)?.map_or_else(|| queries::answer(query, records), Ok)
}

fn encode(outcome: Result<ChatAnswer, Refusal>) -> Answer {
    outcome.map_or_else(|refusal| Answer::from(&refusal), |answer| Answer::done(answer.encode()))
}

/// G56: returns true for `SetPush`, even if it is malformed or will be rejected.
fn has_push_secrets(bytes: &[u8], records: Records<'_>) -> bool {
    ChatOperation::is_set_push(bytes)
        && records.rules().is_ok_and(Rules::has_push)
        && !injected_bugs::is_on("push-concealed")
}

/// Returns whether the named room is public or private, or `None` if it does not exist.
fn access(room: &str, records: Records<'_>) -> Option<Access> {
    let room = records.stored_name(NameKind::Room, room).ok()??;
    records.find_room(&room).ok()?.map(|room| room.access)
}

/// Returns true for the operations that are concealed whatever rooms exist.
const fn is_personal_operation(operation: &ChatOperation) -> bool {
    matches!(
        operation,
        ChatOperation::OpenDirect { .. }
            | ChatOperation::CreateTicket { .. }
            | ChatOperation::RedeemTicket { .. }
            | ChatOperation::Revoke { .. }
            | ChatOperation::OpenSeat { .. }
            | ChatOperation::SetEncryptionKey { .. }
            | ChatOperation::SetDevices { .. }
            | ChatOperation::OfferDevice { .. }
            | ChatOperation::ProposeDevice { .. }
            | ChatOperation::Approve { .. }
            | ChatOperation::SetProfile { .. }
            | ChatOperation::CertifyPoll { .. }
            | ChatOperation::ReplaceRoom { .. }
    )
}

/// Returns true for a signed query. Anybody who sees one can replay it for a few minutes, and would
/// receive the signer's private data.
fn is_signed_query(bytes: &[u8]) -> bool {
    matches!(ChatQuestion::decode(bytes), Ok(ChatQuestion::Signed { .. } | ChatQuestion::Vouched { .. }))
}

/// G56: returns true for a payload that the newest rules conceal whatever rooms exist.
#[must_use]
pub fn is_personal(payload: &[u8], is_query: bool) -> bool {
    ChatOperation::is_set_push(payload)
        || if is_query {
            is_signed_query(payload)
        } else {
            ChatOperation::decode(payload).is_ok_and(|operation| is_personal_operation(&operation))
        }
}

/// Returns true if an operation must be concealed from clients that download blocks, because it
/// reveals a private room's activity or existence. It does not matter whether the operation will be
/// accepted.
fn is_private(operation: &ChatOperation, records: Records<'_>) -> bool {
    if is_personal_operation(operation) {
        // G3: `OpenDirect` is the only one that is concealed by a version that does not know it.
        return matches!(operation, ChatOperation::OpenDirect { .. })
            || history::operations::is_known(operation, records);
    }
    let Some(room) = operation.room() else { return false };
    // Treat an unknown room as private: it may be private by the time the operation executes, or
    // the user may have typed a secret as the room name.
    let missing_target = match operation {
        ChatOperation::CreateRoom { access, .. } if is_name(room) => *access,
        _ => Access::InviteOnly,
    };
    access(room, records).unwrap_or(missing_target) == Access::InviteOnly
}

/// G35: returns true if the chat requires an invitation, in which case every operation and query is
/// concealed from outsiders.
fn conceals_all(records: Records<'_>) -> bool {
    records.is_by_invitation().unwrap_or(true)
}

/// The group chat's state machine. It has no fields, because the engine holds all of its state.
#[derive(Clone, Copy, Debug, Default)]
pub struct Chat;

impl Application for Chat {
    fn apply(&self, context: &Context, bytes: &[u8], state: &mut StateWriter<'_>) -> Answer {
        let records = Records(state.reader());
        let operation = decode(bytes, records);
        let is_concealed = conceals_all(records)
            || has_push_secrets(bytes, records)
            || operation.as_ref().is_some_and(|operation| is_private(operation, records));
        let is_nameless = is_concealed && records.rules().is_ok_and(Rules::has_access_control);
        if is_concealed {
            state.conceal();
        }
        let outcome = operation
            .ok_or(Refusal::BadOperation("operation"))
            .and_then(|operation| execute(context, operation, &mut Writer(state)));
        let answer = encode(outcome);
        if is_nameless { redaction::redact(answer) } else { answer }
    }

    fn query(&self, query: &[u8], state: &StateReader<'_>) -> Answer {
        let records = Records(*state);
        encode(queries::decode(query, records).and_then(|query| answer(query, records)))
    }

    fn conceals(&self, operation: &Operation, state: &StateReader<'_>) -> bool {
        let records = Records(*state);
        if conceals_all(records) || has_push_secrets(&operation.payload, records) {
            return true;
        }
        if operation.query {
            return is_signed_query(&operation.payload);
        }
        decode(&operation.payload, records).is_some_and(|operation| is_private(&operation, records))
    }

    fn account_of(&self, author: &PublicKey, operation: &[u8], state: &StateReader<'_>) -> Account {
        rules::admission::account_of(author, operation, Records(*state)).unwrap_or(Account::Stranger)
    }

    fn frees_space(&self, operation: &[u8], _: &StateReader<'_>) -> bool {
        rules::admission::frees_space(operation)
    }

    fn application_name(&self) -> Option<&str> {
        Some("chat")
    }

    /// Every release of the chat keeps all earlier rules versions (G2).
    fn logic(&self) -> Logic {
        Logic::versioned()
    }

    /// Anybody may follow the demo's blocks, in which the chat conceals single operations.
    fn is_private_in_demo(&self) -> bool {
        false
    }

    fn forget_after(&self, initial_rules: u16) -> Option<std::time::Duration> {
        // A chat that an earlier release has founded keeps its history until its operators decide.
        (initial_rules >= 9).then_some(std::time::Duration::from_hours(30 * 24))
    }

    fn newest_rules(&self) -> Option<u16> {
        Some(NEWEST_RULES)
    }

    fn blobs(&self, from: BlobId, limit: usize, state: &StateReader<'_>) -> Vec<KeptBlob> {
        Records(*state).kept_blobs(from, limit)
    }

    fn may_access(&self, query: &[u8], id: BlobId, state: &StateReader<'_>) -> BlobAccess {
        queries::blob_access(query, id, Records(*state))
    }
}
