//! Requests and shares older room keys. Replicas see only the key numbers and the recipient.

use super::sealing::Head;
use super::{Outcome, Result, quota};
use crate::formats::{ChatAnswer, KeyRequest, Refusal, SealRefusal};
use crate::keys::{QuotaKind, sealing as rows};
use crate::state::{Records, Writer};
use outvote_sdk::{Context, PublicKey};

/// The maximum number of key requests per device, room and day. Each request creates work for other
/// members.
const REQUESTS_A_DAY: u64 = 100;
/// The maximum bytes of room keys that a user can share per day. Each share counts as at least 1
/// KiB.
const SHARED_BYTES_A_DAY: u64 = 16 << 20;

/// Checks that the author is a member who may have this range of room keys, and returns the room's
/// name and status.
fn check(context: &Context, typed: &str, keys: (u64, u64), state: Records<'_>) -> Outcome<(String, Head)> {
    let room = state.load_room(typed)?;
    state.check_access(&room.name, &room.record, Some(&context.author))?;
    let head = state.sealed_head(&room.name)?;
    if keys.0 > keys.1 || keys.1 > head.number {
        return Err(Refusal::BadOperation("numbers of room keys"));
    }
    if keys.0 < state.first_key(&room.name, &context.author)? {
        return Err(Refusal::Seal(SealRefusal::NotTheirHistory));
    }
    Ok((room.name, head))
}

/// G53: stores a device's request for room keys, replacing its previous request in this room.
pub(super) fn request(
    context: &Context,
    device: PublicKey,
    typed: &str,
    first: u64,
    last: u64,
    state: &mut Writer<'_, '_>,
) -> Result {
    let (room, head) = check(context, typed, (first, last), state.read())?;
    let owner = [&device.0, room.as_bytes()].concat();
    quota::count(context, QuotaKind::KeyRequests, &owner, 1, REQUESTS_A_DAY, state)?;
    let request = KeyRequest { person: context.author, device, first, last, time_us: context.time.0 };
    state.save(&rows::request(&room, &context.author, &device), &request);
    state.save(&rows::head(&room), &Head { requests: head.requests + 1, ..head });
    Ok(ChatAnswer::KeysRequested {})
}

/// G53: stores room keys for a member's device or recovery code. A share never overwrites an
/// earlier one, so a thief cannot destroy the keys stored for a recovery code.
pub(super) fn share(
    context: &Context,
    typed: &str,
    reader: PublicKey,
    first: u64,
    last: u64,
    sealed: &[u8],
    state: &mut Writer<'_, '_>,
) -> Result {
    let (room, head) = check(context, typed, (first, last), state.read())?;
    let not_a_member = || Refusal::NoSuchMember(room.clone(), reader);
    let person = state.read().person_of(&reader)?.ok_or_else(not_a_member)?;
    let is_listed = state.read().devices_of(&person)?.keys.iter().any(|listed| listed.key == reader);
    state.read().member(&room, &person)?.filter(|_| is_listed).ok_or_else(not_a_member)?;
    if first < state.read().first_key(&room, &person)? {
        return Err(Refusal::Seal(SealRefusal::NotTheirHistory));
    }
    let bytes = sealed.len().max(1024) as u64;
    quota::count_for_author(context, QuotaKind::SharedBytes, bytes, SHARED_BYTES_A_DAY, state)?;
    state.0.put(&rows::share(&room, &reader, head.shares + 1), sealed);
    state.save(&rows::head(&room), &Head { shares: head.shares + 1, ..head });
    let row = rows::request(&room, &person, &reader);
    // Shrink the request to the keys that are still missing, which other members may be able to
    // supply.
    match state.read().load::<KeyRequest>(&row)? {
        Some(asked) if first <= asked.first && asked.last <= last => state.0.delete(&row),
        Some(asked) if (first..=last).contains(&asked.first) => {
            state.save(&row, &KeyRequest { first: last + 1, ..asked });
        }
        Some(asked) if (first..=last).contains(&asked.last) => {
            state.save(&row, &KeyRequest { last: first - 1, ..asked });
        }
        _ => {}
    }
    Ok(ChatAnswer::KeysShared {})
}
