//! Lists the votes of each poll, and protects them from being changed. Clients count them.

use super::{LoadedRoom, Outcome};
use crate::formats::{
    ChatAnswer, Content, EncryptedMessage, EntryView, LOBBY, OLD_POLL_ENDING, PollContent, PollTag, Refusal,
    Rules, Vote, poll_digest,
};
use crate::keys::users as keys;
use crate::state::{Records, RoomEntry, StoredPoll, Writer, record};
use outvote_sdk::protocol::WallTime;
use outvote_sdk::{Context, PublicKey};

/// Votes cannot be deleted, and every reader fetches all of them.
const VOTES_PER_USER_MAX: u8 = 50;
/// G82: a departure frees places in at most this many polls, starting with the newest.
const POLLS_PER_DEPARTURE_MAX: usize = 200;

/// Applies the rules for polls to a user's entry, which has just been appended at `index`.
pub(super) fn on_posted(
    context: &Context,
    room: &str,
    index: u64,
    state: &mut Writer<'_, '_>,
) -> Outcome<()> {
    let records = state.read();
    let entry = records.entry_view(room, index, |author| records.name_of(author))?;
    let is_encrypted = EncryptedMessage::is_kind_of(&entry.content) && records.head(room)?.is_some();
    let plain = (!is_encrypted).then_some(&entry.content[..]);
    match PollTag::of(&entry.notify, &entry.content) {
        Some(PollTag::Poll { deadline }) => {
            let choices = check_poll(context, records.rules()?, deadline, &entry.notify, plain)?;
            check_not_repeated(room, &entry, records)?;
            let stored = StoredPoll { deadline, choices, votes: 0, digest: poll_digest(None, &entry) };
            state.save(&keys::poll(room, index), &stored);
        }
        Some(PollTag::Vote { poll }) => {
            let stored = records.poll(room, poll)?;
            check_vote(context, &stored, &entry.notify, &entry.content, is_encrypted)?;
            if is_encrypted && records.rules()?.binds_votes_to_poll_key() {
                check_key(&entry, &records.entry(room, poll)?)?;
            }
            count_vote(context, room, poll, state)?;
            list(room, poll, stored, &entry, state);
        }
        None => {}
    }
    Ok(())
}

/// G91: rejects a copy of the first poll in the demo's lobby, which several visitors post at once.
fn check_not_repeated(room: &str, entry: &EntryView, state: Records<'_>) -> Outcome<()> {
    if room != LOBBY || !state.rules()?.refuses_repeated_demo_poll() || state.is_by_invitation()? {
        return Ok(());
    }
    let Some((row, _)) = state.0.prefix(&keys::polls_of(room), 1).pop() else { return Ok(()) };
    let (_, index, _) = keys::poll_row(&row).ok_or(Refusal::StateDamaged)?;
    let first = state.entry(room, index)?.body;
    let first = PollContent::read(&first.notify, &first.content);
    if first.is_some() && first == PollContent::read(&entry.notify, &entry.content) {
        return Err(Refusal::PollExists);
    }
    Ok(())
}

/// G77: checks that a vote has its poll's room key. With a key of their own choice, a voter could
/// keep the vote unreadable, and decide after the deadline whether to reveal it.
fn check_key(vote: &EntryView, poll: &RoomEntry) -> Outcome<()> {
    let rotation = |content: &[u8]| EncryptedMessage::read(content).map(|message| message.rotation);
    if rotation(&vote.content) == rotation(&poll.body.content) {
        Ok(())
    } else {
        Err(Refusal::VoteUnderOtherKey)
    }
}

/// G76: checks a new poll, and returns the number of its choices if it is unencrypted.
fn check_poll(
    context: &Context,
    rules: Rules,
    deadline: WallTime,
    notify: &[PublicKey],
    plain: Option<&[u8]>,
) -> Outcome<Option<u8>> {
    PollContent::check_deadline(deadline, context.time).map_err(Refusal::InvalidPoll)?;
    let Some(content) = plain else { return Ok(None) };
    let poll = PollContent::read(notify, content).ok_or(Refusal::NotAPoll)?;
    if !rules.accepts_short_poll_text() && !Content::as_text(content).ends_with(OLD_POLL_ENDING) {
        return Err(Refusal::NotAPoll);
    }
    Ok(u8::try_from(poll.choices().len()).ok())
}

/// G77: a vote must be in time. It cannot be deleted, so its content is limited.
fn check_vote(
    context: &Context,
    poll: &StoredPoll,
    notify: &[PublicKey],
    content: &[u8],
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

/// G77: counts the author's votes in this poll, and records where the author has voted.
fn count_vote(context: &Context, room: &str, poll: u64, state: &mut Writer<'_, '_>) -> Outcome<()> {
    let voter = keys::voter(room, poll, &context.author);
    let count: u8 = state.read().load(&voter)?.unwrap_or(0);
    if count >= VOTES_PER_USER_MAX {
        return Err(Refusal::TooMany("votes of yours in this poll, so the last one stands"));
    }
    state.save(&voter, &(count + 1));
    if state.read().rules()?.lists_departures() {
        state.save(&keys::voted_in(room, &context.author, poll), &poll);
    }
    Ok(())
}

/// Adds an entry to a poll's list of votes, and to its digest.
fn list(room: &str, poll: u64, stored: StoredPoll, entry: &EntryView, state: &mut Writer<'_, '_>) {
    state.save(&keys::vote(room, poll, entry.index), &entry.index);
    let digest = poll_digest(Some(stored.digest), entry);
    state.save(
        &keys::poll(room, poll),
        &StoredPoll { votes: stored.votes.saturating_add(1), digest, ..stored },
    );
}

/// Returns the room's open polls in which a user has voted since their last departure.
pub(super) fn open_polls_of(
    context: &Context,
    room: &str,
    person: &PublicKey,
    state: Records<'_>,
) -> Outcome<Vec<(u64, StoredPoll)>> {
    let mut open = Vec::new();
    if state.rules()?.lists_departures() {
        for (_, index) in state.0.prefix(&keys::all_voted_in(room, person), POLLS_PER_DEPARTURE_MAX) {
            let index = record(&index)?;
            let stored = state.find_poll(room, index)?.filter(|stored| !stored.is_closed(context.time));
            open.extend(stored.map(|stored| (index, stored)));
        }
    }
    Ok(open)
}

/// G82: lists the notice of a user's departure among the votes of that user's open polls.
pub(super) fn on_departure(
    context: &Context,
    room: &str,
    notice: u64,
    person: &PublicKey,
    state: &mut Writer<'_, '_>,
) -> Outcome<()> {
    for (poll, stored) in open_polls_of(context, room, person, state.read())? {
        let records = state.read();
        let entry = records.entry_view(room, notice, |author| records.name_of(author))?;
        list(room, poll, stored, &entry, state);
        state.0.delete(&keys::voted_in(room, person, poll));
    }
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
