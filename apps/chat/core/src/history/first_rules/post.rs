//! Posts a message. It gets the room's next index, so clients notice a gap if a replica withholds
//! it.

use super::Result;
use crate::formats::{ChatAnswer, MAX_TEXT_BYTES, Refusal};
use crate::state::{Message, Writer};
use outvote_sdk::Context;

pub(super) fn apply(context: &Context, name: String, text: String, state: &mut Writer<'_, '_>) -> Result {
    if text.is_empty() {
        return Err(Refusal::TextEmpty);
    }
    if text.len() > MAX_TEXT_BYTES {
        return Err(Refusal::TextTooLong(text.len()));
    }
    let mut room = state.read().room(&name)?;
    state.read().check_access(&name, &room, Some(&context.author))?;
    let index = room.next_index;
    // The index cannot really reach 2^64, so an overflow means that the state is corrupt.
    room.next_index = index.checked_add(1).ok_or(Refusal::StateDamaged)?;
    let Context { time, sequence, position, author, .. } = *context;
    let message = Message { author, sequence, position, time, text, edited: false, deleted: false };
    state.save_message(&name, index, &message);
    state.save_room(&name, &room);
    Ok(ChatAnswer::Posted { room: name, index, sequence: sequence.0, position, time_us: time.0 })
}
