//! Deleting a message.

use super::Result;
use super::room::save_entry;
use crate::answer::ChatAnswer;
use crate::content::{Content, FIRST_NOTE};
use crate::operation::Role;
use crate::records::{Message, Said};
use crate::refusal::Refusal;
use crate::store::Writer;
use outvote_ledger::Context;

/// G17: its author or a moderator deletes an entry, and a note says who did.
pub(super) fn apply(context: &Context, typed: &str, index: u64, state: &mut Writer<'_, '_>) -> Result {
    let mut room = state.read().load_room(typed)?;
    state.read().check_access(&room.name, &room.record, Some(&context.author))?;
    if index >= room.record.next_index {
        return Err(Refusal::NoSuchMessage(room.name, index));
    }
    let entry = state.read().entry(&room.name, index)?;
    // Its kind stays, so that readers know whether a message is missing, or a sign under one.
    let kind: Vec<u8> = entry.said.content.first().copied().into_iter().collect();
    if kind.first().is_some_and(|kind| *kind >= FIRST_NOTE) {
        return Err(Refusal::NoSuchMessage(room.name, index));
    }
    if entry.message.author != context.author {
        room.check_role(context, Role::Moderator)?;
    }
    if !entry.message.deleted {
        let message = Message { deleted: true, ..entry.message };
        let said = Said { notify: Vec::new(), content: kind };
        save_entry(&room.name, index, &message, &said, state);
        room.append(context, Vec::new(), Content::Hidden { index }.encode(), state)?;
    }
    Ok(ChatAnswer::MessageHidden { room: room.name, index })
}
