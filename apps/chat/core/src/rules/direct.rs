//! Opens the direct message room of two users.

use super::{LoadedRoom, Result, quota};
use crate::formats::{Access, ChatAnswer, Refusal, direct_name};
use crate::keys::QuotaKind;
use crate::state::{Room, Staff, Writer};
use outvote_sdk::{Context, PublicKey};

/// The maximum number of direct message rooms that a user can create per day.
const NEW_DIRECTS_A_DAY: u64 = 100;

/// G10: creates the room if it does not exist. Its two members are permanent, and it has no owner.
pub(super) fn apply(context: &Context, person: PublicKey, state: &mut Writer<'_, '_>) -> Result {
    state.read().identity(&person)?.ok_or(Refusal::NoSuchKey(person))?;
    let me = context.author;
    let name = direct_name(&me, &person);
    if state.read().find_room(&name)?.is_none() {
        if person == me {
            // G65: a user has only one notebook, and other names must not be able to withhold it.
            quota::count(context, QuotaKind::NewDirects, &me.0, 1, NEW_DIRECTS_A_DAY, state)?;
        } else {
            quota::count_for_author(context, QuotaKind::NewDirects, 1, NEW_DIRECTS_A_DAY, state)?;
        }
        let record =
            Room { access: Access::InviteOnly, owner: me, created: context.time, next_index: 0, members: 0 };
        let staff = Staff { direct: Some((me, person)), ..Staff::default() };
        let mut room = LoadedRoom { name: name.clone(), record, staff };
        room.save_staff(state);
        room.admit_member(context, &me, state);
        if person != me {
            room.admit_member(context, &person, state);
        }
    }
    Ok(ChatAnswer::DirectOpened { room: name, person })
}
