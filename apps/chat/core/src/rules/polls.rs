//! Lists the votes of each poll, and protects them from being changed. Clients count them.

use super::{LoadedRoom, Outcome};
use crate::formats::{ChatAnswer, EncryptedMessage, PollContent, PollTag, Refusal, Vote, poll_digest};
use crate::keys::users as keys;
use crate::state::{Records, RoomEntry, StoredPoll, Writer};
use outvote_ledger::Context;
use outvote_types::{PublicKey, WallTime};

/// Votes cannot be deleted, and every reader fetches all of them.
const VOTES_PER_USER_MAX: u8 = 50;

/// Applies the rules for polls to a user's entry, which has just been appended at `index`.
pub(super) fn on_posted(
    context: &Context,
    room: &str,
    index: u64,
    state: &mut Writer<'_, '_>,
) -> Outcome<()> {
    let records = state.read();
    let entry = records.entry_view((room, index), |author| records.name_of(author))?;
    let is_encrypted = EncryptedMessage::is_kind_of(&entry.content) && records.head(room)?.is_some();
    let plain = (!is_encrypted).then_some(&entry.content[..]);
    let (poll, record) = match PollTag::of(&entry.notify, &entry.content) {
        Some(PollTag::Poll { deadline }) => {
            let choices = check_poll(context, deadline, &entry.notify, plain)?;
            (index, StoredPoll { deadline, choices, votes: 0, digest: poll_digest(None, &entry) })
        }
        Some(PollTag::Vote { poll }) => {
            let record = records.poll(room, poll)?;
            check_vote(context, &record, (&entry.notify, &entry.content), is_encrypted)?;
            list_vote(context, (room, poll), index, state)?;
            let digest = poll_digest(Some(record.digest), &entry);
            (poll, StoredPoll { votes: record.votes.saturating_add(1), digest, ..record })
        }
        None => return Ok(()),
    };
    state.save(&keys::poll(room, poll), &record);
    Ok(())
}

/// G76: checks a new poll, and returns the number of its choices if it is unencrypted.
fn check_poll(
    context: &Context,
    deadline: WallTime,
    notify: &[PublicKey],
    plain: Option<&[u8]>,
) -> Outcome<Option<u8>> {
    PollContent::check_deadline(deadline, context.time).map_err(Refusal::InvalidPoll)?;
    let Some(content) = plain else { return Ok(None) };
    let poll = PollContent::read(notify, content).ok_or(Refusal::NotAPoll)?;
    Ok(u8::try_from(poll.choices().len()).ok())
}

/// G77: a vote must be in time. It cannot be deleted, so its content is limited.
fn check_vote(
    context: &Context,
    poll: &StoredPoll,
    (notify, content): (&[PublicKey], &[u8]),
    is_encrypted: bool,
) -> Outcome<()> {
    if poll.is_closed(context.time) {
        return Err(Refusal::PollClosed);
    }
    let is_choice = |choice| poll.choices.is_some_and(|choices| choice < choices);
    let is_vote = if is_encrypted {
        content.len() <= Vote::ENCRYPTED_BYTES
    } else {
        Vote::read(notify, content).is_some_and(|vote| vote.choice.is_none_or(is_choice))
    };
    if is_vote && notify.len() == 1 { Ok(()) } else { Err(Refusal::BadVote) }
}

fn list_vote(
    context: &Context,
    (room, poll): (&str, u64),
    index: u64,
    state: &mut Writer<'_, '_>,
) -> Outcome<()> {
    let voter = keys::voter(room, poll, &context.author);
    let count: u8 = state.read().load(&voter)?.unwrap_or(0);
    if count >= VOTES_PER_USER_MAX {
        return Err(Refusal::TooMany("votes of yours in this poll, so the last one stands"));
    }
    state.save(&voter, &(count + 1));
    state.save(&keys::vote(room, poll, index), &index);
    Ok(())
}

/// G78: rejects an unencrypted edit of a poll.
pub(super) fn check_edit(room: &str, edited: u64, state: Records<'_>) -> Outcome<()> {
    if state.find_poll(room, edited)?.is_some() { Err(Refusal::PollIsFinal) } else { Ok(()) }
}

/// G78: rejects the deletion of an existing poll's vote, and ends a poll that is being deleted.
pub(super) fn on_deleting(
    room: &str,
    index: u64,
    entry: &RoomEntry,
    state: &mut Writer<'_, '_>,
) -> Outcome<()> {
    match PollTag::of(&entry.body.notify, &entry.body.content) {
        // An entry from before rules version 10 may have a tag, but is not listed.
        Some(PollTag::Vote { poll })
            if state.read().find_poll(room, poll)?.is_some()
                && state.0.get(&keys::vote(room, poll, index)).is_some() =>
        {
            return Err(Refusal::VoteIsFinal);
        }
        Some(PollTag::Poll { .. }) => state.0.delete(&keys::poll(room, index)),
        _ => {}
    }
    Ok(())
}

/// G79: returns the digest of a closed poll.
pub(super) fn certify(
    context: &Context,
    room: &LoadedRoom,
    index: u64,
    state: Records<'_>,
) -> Outcome<ChatAnswer> {
    state.check_access(&room.name, &room.record, Some(&context.author))?;
    let poll = state.poll(&room.name, index)?;
    if poll.is_closed(context.time) {
        Ok(ChatAnswer::PollCertified { digest: poll.digest })
    } else {
        Err(Refusal::PollOpen)
    }
}
