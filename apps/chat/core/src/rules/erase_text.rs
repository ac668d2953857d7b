//! G93: erases the text that an edit replaces. Replicas do that themselves in an unencrypted room.
//! In an encrypted room, the author's client supplies the message without that text.

use super::{Outcome, Result, edit, withdraw};
use crate::formats::{
    ChatAnswer, Content, EDITABLE_US, ERASED_NOTE, EditTag, EncryptedMessage, PollTag, Refusal, edited_text,
    with_text,
};
use crate::keys;
use crate::state::{Records, RoomEntry, Writer};
use outvote_sdk::Context;

/// How long after posting an encrypted message its author can replace its content. Replicas cannot
/// check the replacement, so this is little more than the time for edits.
const ERASABLE_US: u64 = EDITABLE_US + 3600 * 1_000_000;

/// Gives a message the text of the unencrypted edit at index `edit`, if clients apply that edit,
/// and erases the message's earlier edits.
pub(super) fn unencrypted(room: &str, index: u64, edit: u64, state: &mut Writer<'_, '_>) -> Outcome<()> {
    let message = state.read().entry(room, index)?;
    let newest = state.read().entry(room, edit)?.into_view(edit, String::new());
    let text = edited_text(&message.clone().into_view(index, String::new()), &newest);
    let Some(content) = text.and_then(|text| with_text(&message.body.content, &text)) else { return Ok(()) };
    let erased_before = EditTag::of(&message.body.notify).map_or(0, |tag| tag.0);
    // The edits stay listed, so that they count towards their limit.
    for earlier in edit::listed(room, index, state.read())? {
        if (erased_before..edit).contains(&earlier) {
            let erased = state.read().entry(room, earlier)?.erased();
            state.0.put(&keys::message(room, earlier), &erased.encode());
        }
    }
    replace(room, index, message, EditTag(edit), content, state)
}

/// Applies `EraseText`. Naming the same edit again, or an earlier one, succeeds without effect.
pub(super) fn encrypted(
    context: &Context,
    typed: &str,
    index: u64,
    edit: u64,
    content: Vec<u8>,
    state: &mut Writer<'_, '_>,
) -> Result {
    let mut room = state.read().load_room(typed)?;
    room.admit_writer(context, state)?;
    state.read().sealed_head(&room.name)?;
    if index >= edit || edit >= room.record.next_index {
        return Err(Refusal::NotEditable(room.name, index));
    }
    let message = state.read().entry(&room.name, index)?;
    let newest = state.read().entry(&room.name, edit)?;
    let is_own = |entry: &RoomEntry| entry.message.author == context.author && !entry.message.deleted;
    let is_editable = is_own(&message)
        && is_own(&newest)
        && EncryptedMessage::is_about(&newest.body.content)
        && PollTag::of(&message.body.notify, &message.body.content).is_none()
        && context.time.0 <= message.message.time.0.saturating_add(ERASABLE_US);
    if !is_editable {
        return Err(Refusal::NotEditable(room.name, index));
    }
    // With the same key, exactly the same people can read the message as before.
    let rotation = |content: &[u8]| {
        EncryptedMessage::read(content)
            .filter(|_| !EncryptedMessage::is_about(content))
            .map(|read| read.rotation)
    };
    if rotation(&content).is_none() || rotation(&content) != rotation(&message.body.content) {
        return Err(Refusal::BadOperation("content"));
    }
    if EditTag::of(&message.body.notify) < Some(EditTag(edit)) {
        replace(&room.name, index, message, EditTag(edit), content, state)?;
        // The notice tells clients that their saved copies of earlier entries are outdated.
        room.append(context, Vec::new(), vec![ERASED_NOTE], state)?;
    }
    Ok(ChatAnswer::TextErased {})
}

fn replace(
    room: &str,
    index: u64,
    mut message: RoomEntry,
    tag: EditTag,
    content: Vec<u8>,
    state: &mut Writer<'_, '_>,
) -> Outcome<()> {
    withdraw::forget(room, index, &message, state)?;
    tag.put_into(&mut message.body.notify);
    message.body.content = content;
    state.0.put(&keys::message(room, index), &message.encode());
    Ok(())
}

/// Returns true if this entry is the unencrypted edit whose text its message now has. Deleting that
/// edit would not remove the text.
pub(super) fn is_current_edit(
    room: &str,
    index: u64,
    entry: &RoomEntry,
    state: Records<'_>,
) -> Outcome<bool> {
    let Some(message) = Content::edited_index(&entry.body.content).filter(|message| *message < index) else {
        return Ok(false);
    };
    Ok(EditTag::of(&state.entry(room, message)?.body.notify) == Some(EditTag(index)))
}
