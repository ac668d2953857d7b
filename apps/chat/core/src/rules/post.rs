//! Posts entries to a room. Messages, replies, reactions and edits are all handled the same way.
//!
//! Replicas only assign each entry its index. Clients decide how a reaction or an edit affects a
//! message, in [`crate::view::Timeline`].

use super::{LoadedRoom, Result, edit, erase_text, polls, sealing, withdraw};
use crate::formats::{
    ChatAnswer, Content, EditTag, EncryptedMessage, FIRST_NOTE, MAX_TEXT_BYTES, PollTag, Refusal, Rules,
};
use crate::state::Writer;
use outvote_sdk::{Context, PublicKey};

/// Applies `Post`, which posts a plain text without mentions.
pub(super) fn text(
    context: &Context,
    rules: Rules,
    typed: &str,
    text: String,
    state: &mut Writer<'_, '_>,
) -> Result {
    if text.is_empty() {
        return Err(Refusal::TextEmpty);
    }
    if text.len() > MAX_TEXT_BYTES {
        return Err(Refusal::TextTooLong(text.len()));
    }
    let room = state.read().load_room(typed)?;
    append(context, rules, room, Vec::new(), Content::text(text).encode(), state)
}

/// G14: appends the content unchanged as the room's next entry, unless it is a system notice.
pub(super) fn content(
    context: &Context,
    rules: Rules,
    typed: &str,
    notify: Vec<PublicKey>,
    content: Vec<u8>,
    state: &mut Writer<'_, '_>,
) -> Result {
    match content.first() {
        None => return Err(Refusal::TextEmpty),
        // Only replicas may write system notices.
        Some(kind) if *kind >= FIRST_NOTE => {
            return Err(Refusal::BadOperation("content"));
        }
        // G61: a message that announces a blob must come with the blob's approvals.
        Some(_) if rules.has_blobs() && Content::is_blob(&content) => {
            return Err(Refusal::BadOperation("content"));
        }
        Some(_) => {}
    }
    let room = state.read().load_room(typed)?;
    let edited = Content::edited_index(&content);
    let is_tagged = PollTag::of(&notify, &content).is_some();
    let answer = append(context, rules, room, notify, content, state)?;
    // These checks come last, so that their errors tell an outsider nothing about the room.
    if let ChatAnswer::Posted { room, index, .. } = &answer
        && rules.has_polls_and_profiles()
    {
        if let Some(edited) = edited {
            polls::check_edit(room, edited, state.read())?;
            if rules.erases_edited_text() {
                erase_text::unencrypted(room, edited, *index, state)?;
            }
        }
        if is_tagged {
            polls::on_posted(context, room, *index, state)?;
        }
    }
    Ok(answer)
}

/// Appends a user's entry, if the author may write this content in the room.
pub(super) fn append(
    context: &Context,
    rules: Rules,
    mut room: LoadedRoom,
    notify: Vec<PublicKey>,
    content: Vec<u8>,
    state: &mut Writer<'_, '_>,
) -> Result {
    // G93: only replicas may mark a message as erased.
    if rules.erases_edited_text() && notify.iter().any(EditTag::is_tag) {
        return Err(Refusal::BadOperation("content"));
    }
    room.admit_writer(context, state)?;
    // G77: an encrypted vote uses its poll's key, however old that is, which `polls` checks.
    let uses_poll_key = rules.binds_votes_to_poll_key()
        && matches!(PollTag::of(&notify, &content), Some(PollTag::Vote { .. }))
        && EncryptedMessage::read(&content).is_some();
    if !uses_poll_key {
        sealing::check_content(context, rules, &room, &content, state.read())?;
    }
    if rules.deletes_edits()
        && let Some(message) = Content::edited_index(&content)
    {
        edit::list(context, &room, message, state)?;
    }
    if rules.executes_withdrawals()
        && let Some(key) = withdraw::key(&room.name, &context.author, &notify, &content)
    {
        state.save(&key, &room.record.next_index);
    }
    let index = room.append(context, notify, content, state)?;
    let Context { time, sequence, position, .. } = *context;
    Ok(ChatAnswer::Posted { room: room.name, index, sequence: sequence.0, position, time_us: time.0 })
}
