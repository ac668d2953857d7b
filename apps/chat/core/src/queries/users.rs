//! The queries for profiles, look-alike names and polls.

use super::Result;
use super::caller::Caller;
use super::entries::EntryReader;
use crate::formats::{ChatAnswer, ChatQuestion, DeviceKeyStatus, DeviceRefusal, MAX_PAGE, Refusal};
use crate::keys::users as keys;
use crate::state::{Records, record};
use outvote_sdk::PublicKey;

/// The maximum number of users in the response to `Twins`, which has only one page.
const TWINS_MAX: usize = 10_000;

/// Answers one of these queries, which `reader` has signed.
pub(super) fn answer(reader: PublicKey, query: ChatQuestion, state: Records<'_>) -> Result {
    let caller = Caller(Some(user_of(&reader, state)?), Some(reader));
    match query {
        ChatQuestion::Profiles { after } => profiles(after, state),
        ChatQuestion::Picture { person } => {
            Ok(ChatAnswer::Picture { bytes: state.0.get(&keys::picture(&person)).unwrap_or_default() })
        }
        ChatQuestion::Twins {} => twins(state),
        ChatQuestion::Poll { room, index, after } => {
            poll(&caller.load_room(&room, state)?.name, index, after, state)
        }
        _ => Err(Refusal::BadOperation("question")),
    }
}

/// G36: returns the user who may query with this key. In the demo, a visitor needs no name.
fn user_of(key: &PublicKey, state: Records<'_>) -> std::result::Result<PublicKey, Refusal> {
    match state.device(key)? {
        Some(device) if device.standing() == DeviceKeyStatus::Device => Ok(device.person),
        Some(_) => Err(Refusal::Device(DeviceRefusal::Revoked)),
        None if state.is_by_invitation()? => Err(Refusal::InvitationNeeded),
        None => Ok(*key),
    }
}

/// G84: lists the profiles whose revisions are above `after`.
fn profiles(after: u64, state: Records<'_>) -> Result {
    let from = keys::profile(after.saturating_add(1));
    let end = keys::profile(u64::MAX);
    let rows = state.0.range(&from, &end, MAX_PAGE as usize);
    let profiles = rows.iter().map(|(_, row)| record(row)).collect::<std::result::Result<_, _>>()?;
    Ok(ChatAnswer::Profiles { profiles, newest: state.newest_revision()? })
}

/// G90: lists the users whose names looked alike before the rules refused such names.
fn twins(state: Records<'_>) -> Result {
    let rows = state.0.prefix(&keys::all_twins(), TWINS_MAX);
    let people = rows.iter().map(|(row, _)| row.last_chunk().copied().map(PublicKey));
    Ok(ChatAnswer::Twins { people: people.collect::<Option<_>>().ok_or(Refusal::StateDamaged)? })
}

/// G81: returns a poll with the votes whose indices are above `after`.
fn poll(room: &str, index: u64, after: u64, state: Records<'_>) -> Result {
    let stored = state.poll(room, index)?;
    let mut reader = EntryReader::new(state);
    let from = keys::vote(room, index, after.saturating_add(1));
    let end = keys::vote(room, index, u64::MAX);
    let rows = state.0.range(&from, &end, MAX_PAGE as usize);
    let votes = rows.iter().map(|(_, row)| reader.read(room, record(row)?));
    let votes = votes.collect::<std::result::Result<_, _>>()?;
    let is_closed = stored.is_closed(state.0.time());
    Ok(ChatAnswer::Poll { poll: reader.read(room, index)?, votes, total: stored.votes, is_closed })
}
