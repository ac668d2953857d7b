//! The queries for profiles and polls.

use super::caller::{Caller, check};
use super::entries::EntryReader;
use crate::formats::{
    ChatQuestion, DeviceKeyStatus, DeviceRefusal, MAX_PAGE, Refusal, Rejection, UserAnswer, UserQuery,
};
use crate::keys::users as keys;
use crate::state::{Records, record};
use outvote_types::{PublicKey, decode};

type Result = std::result::Result<UserAnswer, Rejection>;

/// Answers a signed [`UserQuery`], and returns `None` for any other query. G3: under earlier
/// rules, these queries are unknown bytes, as they are to an older program.
pub(crate) fn answer(signed: &ChatQuestion, state: Records<'_>) -> Option<Result> {
    let ChatQuestion::Signed { reader, asked, question, signature } = signed else { return None };
    let query = decode::<UserQuery>(question).ok()?;
    // The usual path rejects an ordered query.
    (!state.0.is_ordered() && state.rules().ok()?.has_polls_and_profiles()).then(|| {
        check(reader, *asked, question, signature, state)?;
        let caller = Caller(Some(user_of(reader, state)?), Some(*reader));
        match query {
            UserQuery::Profiles { after } => profiles(after, state),
            UserQuery::Picture { person } => {
                Ok(UserAnswer::Picture { bytes: state.0.get(&keys::picture(&person)).unwrap_or_default() })
            }
            UserQuery::Poll { room, index, after } => {
                poll(&caller.load_room(&room, state)?.name, index, after, state)
            }
        }
    })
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
    let (from, end) = (keys::profile(after.saturating_add(1)), keys::profile(u64::MAX));
    let rows = state.0.range(&from, &end, MAX_PAGE as usize);
    let profiles = rows.iter().map(|(_, row)| record(row)).collect::<std::result::Result<_, _>>()?;
    Ok(UserAnswer::Profiles { profiles, newest: state.newest_revision()? })
}

/// G81: returns a poll with the votes whose indices are above `after`.
fn poll(room: &str, index: u64, after: u64, state: Records<'_>) -> Result {
    let stored = state.poll(room, index)?;
    let mut reader = EntryReader::new(state);
    let (from, end) = (keys::vote(room, index, after.saturating_add(1)), keys::vote(room, index, u64::MAX));
    let rows = state.0.range(&from, &end, MAX_PAGE as usize);
    let votes = rows.iter().map(|(_, row)| reader.read(room, record(row)?));
    let votes = votes.collect::<std::result::Result<_, _>>()?;
    let is_closed = stored.is_closed(state.0.time());
    Ok(UserAnswer::Poll { poll: reader.read(room, index)?, votes, total: stored.votes, is_closed })
}
