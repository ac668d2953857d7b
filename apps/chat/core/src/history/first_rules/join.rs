//! Joins a room. Any user can join a public room, while a private room accepts only its existing
//! members.

use super::Result;
use crate::formats::ChatAnswer;
use crate::state::{Member, Writer};
use outvote_sdk::Context;

pub(super) fn apply(context: &Context, name: String, state: &mut Writer<'_, '_>) -> Result {
    let mut room = state.read().room(&name)?;
    state.read().check_access(&name, &room, Some(&context.author))?;
    // Joining a second time succeeds and changes nothing.
    if state.read().member(&name, &context.author)?.is_none() {
        state.add_member(&name, &mut room, &context.author, &Member { since: context.time });
    }
    Ok(ChatAnswer::Joined { room: name })
}
