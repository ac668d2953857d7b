//! Checks a chat's history: all users see the same order, no message is lost or duplicated, and a
//! removed user cannot post.

use std::collections::{BTreeMap, BTreeSet};

/// The cluster's response to a post.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PostOutcome {
    /// The message was committed at this index in the room.
    Committed(u64),
    /// Refused, with this code.
    Refused(String),
    /// The outcome is unknown.
    Nothing,
}

/// A message that a user submitted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PostedMessage {
    /// The author.
    pub person: u32,
    /// The room.
    pub room: String,
    /// The author's message counter.
    pub number: u64,
    /// The submission time, in nanoseconds since the load started.
    pub invoked: u64,
    /// The outcome.
    pub post_outcome: PostOutcome,
}

/// Returns the text of a user's message.
#[must_use]
pub fn message_text(person: u32, number: u64) -> String {
    format!("{person}-{number}")
}

/// A room's messages in their order, as one replica shows them.
pub type RoomView = Vec<String>;

/// The removal of a user from a room.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Removal {
    /// The removed user.
    pub person: u32,
    /// The room.
    pub room: String,
    /// The acknowledgement time, in nanoseconds since the load started.
    pub at: u64,
}

/// Checks a room against each replica's view of it, and returns all problems.
#[must_use]
pub fn check_room(
    room: &str,
    posted: &[PostedMessage],
    shown: &[RoomView],
    removal: Option<&Removal>,
) -> Vec<String> {
    let mut wrong = Vec::new();
    let Some(first) = shown.first() else { return vec![format!("nobody shows {room}")] };
    for (id, other) in shown.iter().enumerate().filter(|(_, other)| *other != first) {
        let at =
            first.iter().zip(other).position(|(one, two)| one != two).unwrap_or(first.len().min(other.len()));
        wrong.push(format!("{room}: replica {id} shows another order than replica 0 from message {at} on"));
    }
    let mut places: BTreeMap<&str, u64> = BTreeMap::new();
    for (place, text) in (0..).zip(first) {
        if let Some(earlier) = places.insert(text, place) {
            wrong.push(format!("{room}: {text} stands twice, at {earlier} and {place}"));
        }
    }
    let own: Vec<&PostedMessage> = posted.iter().filter(|one| one.room == room).collect();
    let removal = removal.filter(|removal| removal.room == room);
    let stands = |one: &&PostedMessage| matches!(one.post_outcome, PostOutcome::Committed(_));
    // The removal check is vacuous if the user never managed to post.
    if removal.is_some_and(|removal| !own.iter().any(|one| one.person == removal.person && stands(one))) {
        wrong.push(format!("{room}: whoever was removed had never been heard there"));
    }
    let mut known = BTreeSet::new();
    let mut last: BTreeMap<u32, (u64, u64)> = BTreeMap::new();
    for one in own {
        let text = message_text(one.person, one.number);
        let place = places.get(text.as_str()).copied();
        match (&one.post_outcome, place) {
            (PostOutcome::Committed(at), Some(place)) if *at != place => {
                wrong.push(format!("{room}: {text} was said to stand at {at} and stands at {place}"));
            }
            (PostOutcome::Committed(at), None) => {
                wrong.push(format!("{room}: {text} was said to stand at {at} and is lost"))
            }
            (PostOutcome::Refused(code), Some(place)) => {
                wrong.push(format!("{room}: {text} was refused ({code}) and stands at {place}"));
            }
            _ => {}
        }
        if let Some(removal) = removal.filter(|removal| removal.person == one.person)
            && one.invoked > removal.at
            && place.is_some()
        {
            wrong.push(format!("{room}: {text} stands, though its author had been removed"));
        }
        if let Some(place) = place {
            let before = last.insert(one.person, (one.number, place));
            if before.is_some_and(|(number, earlier)| number < one.number && earlier > place) {
                wrong.push(format!("{room}: {text} stands before what the same person said before"));
            }
        }
        known.insert(text);
    }
    // System messages, such as removal notices, are in parentheses.
    let foreign = first.iter().filter(|text| !known.contains(*text) && !text.starts_with('('));
    wrong.extend(foreign.map(|text| format!("{room}: nobody said {text}")));
    wrong
}
