//! The queries to which earlier rules versions respond differently.

use super::Outcome;
use crate::formats::{ChatAnswer, ChatQuestion, Refusal};
use crate::keys;
use crate::queries::{answer_as_claimed, is_listed, page, read_after, room_view};
use crate::state::{Records, Room, record};
use outvote_sdk::PublicKey;

/// Returns the response of an earlier rules version, or `None` if the current rules respond.
pub(crate) fn answer(query: &ChatQuestion, state: Records<'_>) -> Outcome<Option<ChatAnswer>> {
    let rules = state.rules()?;
    let lists_in_blocks = state.0.is_ordered() && !rules.refuses_ordered_room_lists();
    match query {
        ChatQuestion::Rooms { as_key, after, limit } if rules.are_first() => {
            room_list(*as_key, after.clone(), page(*limit), state).map(Some)
        }
        ChatQuestion::Rooms { after, limit, .. } if lists_in_blocks && !state.is_by_invitation()? => {
            room_list(None, after.clone(), page(*limit), state).map(Some)
        }
        // Rules version 1 authenticates no reader.
        _ if rules.are_first() => answer_as_claimed(query.clone(), state).map(Some),
        _ => Ok(None),
    }
}

/// Lists rooms with a cursor that can name a hidden room. Stored blocks have such responses.
fn room_list(
    as_key: Option<PublicKey>,
    after: Option<String>,
    limit: u32,
    state: Records<'_>,
) -> Outcome<ChatAnswer> {
    let (pairs, mut is_last) = read_after(after.as_deref(), state);
    let mut rooms = Vec::new();
    let mut seen = None;
    for (key, value) in pairs {
        if rooms.len() == limit as usize {
            is_last = false;
            break;
        }
        let name = keys::room_name(&key).ok_or(Refusal::StateDamaged)?;
        let room: Room = record(&value)?;
        if is_listed(&name, &room, as_key.as_ref(), state)? {
            rooms.push(room_view(name.clone(), room, state)?);
        }
        seen = Some(name);
    }
    Ok(ChatAnswer::Rooms { rooms, next: seen.filter(|_| !is_last) })
}
