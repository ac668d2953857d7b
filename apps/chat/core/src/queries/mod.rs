//! The query handlers, with one file per kind of query. `caller` decides which caller may see which
//! data.

mod access;
mod blobs;
mod caller;
mod devices;
pub(crate) mod edits;
mod entries;
mod files;
mod history;
mod identity;
mod invitations;
mod members;
mod people;
pub mod readers;
mod rooms;
mod sealing;
pub mod subscriptions;
mod summary;
mod titles;
mod updates;
mod usage;
mod users;
pub mod writers;

pub(crate) use blobs::blob_access;
pub(crate) use caller::answer;
pub(crate) use rooms::{is_listed, read_after, view as room_view};

use crate::formats::{ChatAnswer, ChatQuestion, MAX_PAGE, Refusal, Rules};
use crate::state::Records;

/// The response to a query, or the reason for rejecting it.
type Result = std::result::Result<ChatAnswer, Refusal>;

/// Decodes a query. G3: the queries of rules versions 6 and later fail here under earlier rules,
/// before any access check.
pub(crate) fn decode(bytes: &[u8], state: Records<'_>) -> std::result::Result<ChatQuestion, Refusal> {
    let is_known = |query: &ChatQuestion| match query {
        ChatQuestion::Blob { .. } | ChatQuestion::Storage {} | ChatQuestion::MessageBlob { .. } => {
            state.rules().map(Rules::has_blobs)
        }
        ChatQuestion::Usage {} => state.rules().map(Rules::has_decisions),
        ChatQuestion::Profiles { .. } | ChatQuestion::Picture { .. } | ChatQuestion::Poll { .. } => {
            state.rules().map(Rules::has_polls_and_profiles)
        }
        ChatQuestion::Twins {} => state.rules().map(Rules::refuses_similar_names),
        // G92: it belongs to no rules version, so a block rejects it as earlier releases do.
        ChatQuestion::Updates { .. } => Ok(!state.0.is_ordered()),
        _ => Ok(true),
    };
    match ChatQuestion::decode(bytes) {
        Ok(query) if is_known(&query)? => Ok(query),
        _ => Err(Refusal::BadOperation("question")),
    }
}

/// Answers one of the queries that name their own reader, and rejects all others. It trusts that
/// field, so the caller must have authenticated it.
pub(crate) fn answer_as_claimed(query: ChatQuestion, state: Records<'_>) -> Result {
    match query {
        ChatQuestion::Rooms { as_key, after, limit } => rooms::list(as_key, after, page(limit), state),
        ChatQuestion::Room { room } => rooms::get_one(room, state),
        ChatQuestion::Members { room, reader, after, limit } => {
            members::list(room, reader, after, page(limit), state)
        }
        ChatQuestion::History { room, before, after, limit, reader } => {
            let window = history::Window { before, after, limit: page(limit) };
            history::page(room, window, reader, state)
        }
        ChatQuestion::Head { room } => history::head(room, state),
        ChatQuestion::Identity { key } => identity::by_key(key, state),
        ChatQuestion::IdentityByName { name } => identity::by_name(name, state),
        ChatQuestion::IndexAt { room, sequence } => history::index_at(room, sequence, state),
        _ => Err(Refusal::BadOperation("question")),
    }
}

/// Returns the effective page size for a requested limit.
pub(crate) fn page(limit: u32) -> u32 {
    if limit == 0 { MAX_PAGE } else { limit.min(MAX_PAGE) }
}
