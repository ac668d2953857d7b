//! Deletes a message.

use super::{Outcome, Result, blobs, edit, erase_text, files, polls, withdraw};
use crate::formats::{ChatAnswer, Content, FIRST_NOTE, Refusal, Role, Rules};
use crate::state::Writer;
use crate::{injected_bugs, keys};
use outvote_sdk::Context;

/// G17: deletes an entry at the request of its author or a moderator, and adds a notice that
/// records who deleted it.
pub(super) fn apply(
    context: &Context,
    rules: Rules,
    typed: &str,
    index: u64,
    state: &mut Writer<'_, '_>,
) -> Result {
    let mut room = state.read().load_room(typed)?;
    state.read().check_access(&room.name, &room.record, Some(&context.author))?;
    // G75: the author of an unconfirmed message names it by a hash.
    let index = if rules.executes_withdrawals() {
        withdraw::resolve(&room.name, &context.author, index, state.read())?
    } else {
        index
    };
    if index >= room.record.next_index {
        return Err(Refusal::NoSuchMessage(room.name, index));
    }
    let entry = state.read().entry(&room.name, index)?;
    if entry.body.content.first().is_some_and(|kind| *kind >= FIRST_NOTE)
        || (rules.erases_edited_text()
            && erase_text::is_current_edit(&room.name, index, &entry, state.read())?)
    {
        return Err(Refusal::NoSuchMessage(room.name, index));
    }
    if entry.message.author != context.author {
        room.check_role(context, Role::Moderator)?;
    }
    if rules.has_polls_and_profiles() {
        polls::on_deleting(&room.name, index, &entry, state)?;
    }
    if rules.deletes_small_files()
        && let Some(Content::File(attachment)) = Content::read(&entry.body.content)
    {
        files::erase_pieces(&room.name, &entry.message.author, &attachment.file, state)?;
    }
    if !entry.message.deleted {
        if rules.executes_withdrawals() {
            withdraw::forget(&room.name, index, &entry, state)?;
        }
        state.0.put(&keys::message(&room.name, index), &entry.erased().encode());
        room.append(context, Vec::new(), Content::Hidden { index }.encode(), state)?;
    }
    if rules.deletes_edits() {
        erase_edits(&room.name, index, state)?;
    }
    if rules.has_blobs() && !injected_bugs::is_on("blob-released") {
        blobs::release_of_message(&room.name, index, state)?;
    }
    Ok(ChatAnswer::MessageHidden { room: room.name, index })
}

/// G18: deletes all edits of a message. The edits get no deletion notices of their own.
///
/// Rules versions before 4 allowed more than 200 edits of a message. Deleting such a message erases
/// 200 edits, and each repeated deletion erases 200 more.
fn erase_edits(room: &str, message: u64, state: &mut Writer<'_, '_>) -> Outcome<()> {
    for index in edit::listed(room, message, state.read())? {
        let erased = state.read().entry(room, index)?.erased();
        state.0.put(&keys::message(room, index), &erased.encode());
        state.0.delete(&keys::edit(room, message, index));
    }
    Ok(())
}
