//! Lets members claim ownership of a room whose owners are inactive.

use super::roles::{as_change, end_links_of_members};
use super::{DAY_US, LoadedRoom, Outcome, Result};
use crate::formats::{ChatAnswer, Refusal, Role, Rules};
use crate::state::{Claim, Records, Writer};
use outvote_sdk::protocol::WallTime;
use outvote_sdk::{Context, PublicKey};
use std::cmp::Reverse;

/// An owner counts as inactive after doing nothing anywhere in the chat for this long.
const INACTIVE_US: u64 = 30 * DAY_US;
/// The waiting period after the first claim, during which other members can claim the room too.
const WAITING_PERIOD_US: u64 = 7 * DAY_US;

/// G30: records a claim. After a week, a further claim transfers the room to the best-placed
/// claimant.
pub(super) fn apply(context: &Context, rules: Rules, typed: &str, state: &mut Writer<'_, '_>) -> Result {
    let mut room = state.read().load_room(typed)?;
    if room.is_direct() {
        return Err(Refusal::RoomIsDirect);
    }
    room.check_not_banned(context, &context.author, state.read())?;
    let last_seen = last_seen(&room, state.read())?;
    let is_gone = last_seen.0.saturating_add(INACTIVE_US) <= context.time.0;
    if !is_gone {
        return Err(Refusal::OwnerIsActive(room.name));
    }
    let mine = claim_priority(&room, &context.author, state.read())?
        .ok_or_else(|| Refusal::NotAMember(room.name.clone()))?;
    // An earlier claim lapses if an owner has been active since, or if the claimant has left the
    // room.
    let standing = match room.staff.claim.filter(|claim| claim.last_seen == last_seen) {
        Some(claim) => claim_priority(&room, &claim.by, state.read())?.map(|theirs| (claim, theirs)),
        None => None,
    };
    let from = WallTime(context.time.0.saturating_add(WAITING_PERIOD_US));
    let claim = match standing {
        Some((claim, _)) if claim.from <= context.time => {
            make_only_owner(context, rules, &mut room, claim.by, state)?;
            return Ok(ChatAnswer::RoomClaimed { room: room.name, owner: claim.by, from_us: claim.from.0 });
        }
        Some((claim, theirs)) if theirs >= mine => claim,
        Some((claim, _)) => Claim { by: context.author, ..claim },
        None => Claim { by: context.author, from, last_seen },
    };
    room.staff.claim = Some(claim);
    room.save_staff(state);
    Ok(ChatAnswer::RoomClaimed { room: room.name, owner: claim.by, from_us: claim.from.0 })
}

/// Transfers the room to one of its members. The former owners become ordinary members.
pub(super) fn make_only_owner(
    context: &Context,
    rules: Rules,
    room: &mut LoadedRoom,
    person: PublicKey,
    state: &mut Writer<'_, '_>,
) -> Outcome<()> {
    room.staff.owners.clear();
    room.staff.set(&person, Role::Owner);
    room.staff.claim = None;
    room.save_staff(state);
    room.note(context, person, as_change(Role::Owner), WallTime(0), state)?;
    end_links_of_members(rules, room, state)
}

/// Returns the time of the most recent activity by any of the room's owners. An owner who cannot
/// use the room does not count, or nobody could ever moderate it again.
fn last_seen(room: &LoadedRoom, state: Records<'_>) -> Outcome<WallTime> {
    let mut last = room.record.created;
    for owner in &room.staff.owners {
        if !room.is_closed_to(owner, state)? {
            last = last.max(state.last_seen(owner)?);
        }
    }
    Ok(last)
}

/// A claimant's priority, where greater is better: moderators first, then the longest membership.
type ClaimPriority = (Role, Reverse<WallTime>, Reverse<PublicKey>);

/// Returns a user's priority as a claimant, or `None` unless the user is a member with access.
fn claim_priority(
    room: &LoadedRoom,
    person: &PublicKey,
    state: Records<'_>,
) -> Outcome<Option<ClaimPriority>> {
    if room.is_closed_to(person, state)? {
        return Ok(None);
    }
    let member = state.member(&room.name, person)?;
    Ok(member.map(|member| (room.staff.role(person), Reverse(member.since), Reverse(*person))))
}
