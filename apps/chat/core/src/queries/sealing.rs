//! Queries about the rosters, key rotations and shared keys of encrypted rooms.

use super::Result;
use super::access::opened_by;
use super::caller::Caller;
use super::history::PAGE_BYTES_MAX;
use crate::formats::{
    Access, ChatAnswer, ChatQuestion, EncryptionStatus, KeyShare, MAX_PAGE, MAX_READERS, MAX_SHARE_BYTES,
    NextRoster, Refusal, RoomName, Rotation,
};
use crate::keys::sealing as rows;
use crate::state::{Records, record};
use outvote_sdk::PublicKey;

/// The maximum number of key requests in a room. Each device has at most one.
const REQUESTS_MAX: usize = 8 * MAX_READERS;

/// G55: answers these queries only for the room's members. Wrapped and shared keys are returned
/// only to the current devices of the user for whom they were encrypted.
pub(super) fn answer(caller: Caller, query: ChatQuestion, state: Records<'_>) -> Result {
    if !state.rules()?.seals_rooms() {
        return Err(Refusal::BadOperation("question"));
    }
    let person = caller.0.ok_or(Refusal::SignatureMissing)?;
    let closed = |typed: &str| match caller.load_room(typed, state)? {
        room if room.record.access == Access::Public => Err(Refusal::RoomIsPublic(room.name)),
        room => Ok(room.name),
    };
    let own = |reader: PublicKey| match state.person_of(&reader)? {
        Some(owner) if owner == person => Ok(reader),
        _ => Err(Refusal::BadOperation("key of the asker")),
    };
    match query {
        ChatQuestion::Seals { rooms } if rooms.is_empty() => {
            seals(caller, state.sealed_rooms(&person)?, state)
        }
        ChatQuestion::Seals { rooms } => {
            seals(caller, rooms.into_inner().into_iter().map(|RoomName(room)| room).collect(), state)
        }
        ChatQuestion::Roster { room } => roster(&closed(&room)?, state),
        ChatQuestion::Rotations { room, after, reader } => {
            rotations(&closed(&room)?, after, &own(reader)?, state)
        }
        ChatQuestion::SharedKeys { room, after, reader } => {
            shares(&closed(&room)?, after, &own(reader)?, state)
        }
        ChatQuestion::KeyRequests { room } => {
            let found = state.0.prefix(&rows::all_requests(&closed(&room)?), REQUESTS_MAX);
            let requests = found.iter().map(|(_, value)| record(value));
            Ok(ChatAnswer::KeyRequests { requests: requests.collect::<std::result::Result<_, _>>()? })
        }
        _ => Err(Refusal::BadOperation("question")),
    }
}

/// Returns the encryption status of rooms. The holder of a valid link may query it too, because
/// joining requires the newest rotation's ID. The status does not reveal the roster.
fn seals(caller: Caller, rooms: Vec<String>, state: Records<'_>) -> Result {
    let invited_to = caller.0.map_or(Ok(None), |key| opened_by(&key, state))?;
    let now = state.time()?;
    let mut seals = Vec::new();
    for room in rooms {
        let (name, member) = match caller.load_room(&room, state) {
            Ok(loaded) => (loaded.name, caller.0),
            Err(Refusal::NotShown(name)) if invited_to.as_ref() == Some(&name) => (name, None),
            Err(Refusal::NotShown(_) | Refusal::Banned(..)) => continue,
            Err(other) => return Err(other),
        };
        let Some(head) = state.head(&name)? else { continue };
        // G96: a client then encrypts nothing before a rotation, which fails with the reason.
        let was_moved = member.map_or(Ok(false), |member| state.was_moved_from(&name, &member))?;
        seals.push(EncryptionStatus {
            room,
            number: head.number,
            id: head.id,
            is_outdated: was_moved || head.is_outdated(state.rules()?, now),
            until_us: head.until().0,
            since: head.since,
            first_key: member.map_or(Ok(0), |member| state.first_key(&name, &member))?,
            requests: head.requests,
            shares: head.shares,
        });
    }
    Ok(ChatAnswer::Seals { seals })
}

fn roster(room: &str, state: Records<'_>) -> Result {
    let head = state.head(room)?;
    let next = state.next_roster(room, head.as_ref())?;
    let step = state.roster(room)?.step_to(&next.roster, state.admissions(room)?);
    let number = head.map_or(0, |head| head.number);
    Ok(ChatAnswer::Roster { next: NextRoster { number, step, readers: next.readers } })
}

fn rotations(room: &str, after: u64, reader: &PublicKey, state: Records<'_>) -> Result {
    let newest = state.head(room)?.map_or(0, |head| head.number);
    let mut rotations = Vec::new();
    let mut bytes = 0;
    for number in (after.saturating_add(1)..=newest).take(MAX_PAGE as usize) {
        let row = state.0.get(&rows::rotation(room, number)).ok_or(Refusal::StateDamaged)?;
        bytes += row.len();
        // The first rotation is always included, whatever its size.
        if bytes > PAGE_BYTES_MAX && !rotations.is_empty() {
            break;
        }
        let wrapped = state.load(&rows::wrapped(room, reader, number))?;
        rotations.push(Rotation { wrapped, ..record(&row)? });
    }
    Ok(ChatAnswer::Rotations { rotations, newest })
}

fn shares(room: &str, after: u64, reader: &PublicKey, state: Records<'_>) -> Result {
    let from = rows::share(room, reader, after.saturating_add(1));
    let to = rows::share(room, reader, u64::MAX);
    let shares =
        state.0.range(&from, &to, PAGE_BYTES_MAX / MAX_SHARE_BYTES).into_iter().map(|(row, sealed)| {
            let number = row.last_chunk().copied().map(u64::from_be_bytes).ok_or(Refusal::StateDamaged)?;
            Ok(KeyShare { number, sealed })
        });
    Ok(ChatAnswer::SharedKeys { shares: shares.collect::<std::result::Result<_, Refusal>>()? })
}
