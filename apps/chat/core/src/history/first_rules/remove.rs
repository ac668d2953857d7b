//! Lets the owner of a private room remove a member. The removed user's later posts and queries are
//! rejected.

use super::Result;
use super::invite::check_owner;
use crate::formats::{ChatAnswer, Refusal};
use crate::state::Writer;
use outvote_sdk::{Context, PublicKey};

pub(super) fn apply(
    context: &Context,
    name: String,
    member: PublicKey,
    state: &mut Writer<'_, '_>,
) -> Result {
    let mut room = state.read().room(&name)?;
    check_owner(context, &name, &room)?;
    if state.read().member(&name, &member)?.is_none() {
        return Err(Refusal::NoSuchMember(name, member));
    }
    state.drop_member(&name, &mut room, &member);
    Ok(ChatAnswer::Removed { room: name, member })
}
