//! Finds the users that a text mentions with `@`.

use crate::e2ee::{Device, status_query};
use crate::session::ChatSession;
use crate::store::Keyring;
use futures_util::future::join_all;
use outvote_chat_core::view::{after_mention_marks, name_at, split_tag};
use outvote_chat_core::{ChatQuestion, Invitation, MAX_NOTIFIED, MAX_PAGE, PersonInRoom, composed, is_name};
use outvote_sdk::PublicKey;

/// The maximum number of words in a name that is looked up.
const NAME_WORDS: usize = 3;
/// The number of words in the tag that may follow a name: a dot, and digits of the key.
const TAG_WORDS: usize = 2;

/// Returns the users that a text mentions. Room members match even in a different case, or without
/// a space after the name. In an unencrypted room, any other user matches by exact name. The
/// longest match wins.
pub(crate) async fn mentioned_in(session: &ChatSession, room: &str, text: &str) -> Vec<PublicKey> {
    let marked: Vec<&str> = after_mention_marks(text).take(MAX_NOTIFIED).collect();
    if marked.is_empty() {
        return Vec::new();
    }
    let Ok(reader) = session.reader().await else { return Vec::new() };
    let Some(device) = Device::of(&reader) else { return Vec::new() };
    let Ok(room) = session.confirm_room(room).await else { return Vec::new() };
    let exact_users = async {
        // A lookup shows the words after the `@` to the replicas, so an error here forbids it too.
        // In a public room they see the whole text anyway.
        let may_look_up = device.keyring.is_public(&room)
            || !device.keyring.is_encrypted(&room)
                && matches!(device.requires_encryption(&room).await, Ok(false));
        let lookups: Vec<_> = marked.iter().map(|rest| exact_user_at(session, rest)).collect();
        if may_look_up { Some(join_all(lookups).await) } else { None }
    };
    let (members, exact_users) = tokio::join!(reader.members(&room), exact_users);
    // If the member list is unavailable, exact names still match in an unencrypted room.
    let (members, _) = members.unwrap_or_default();
    let mut found = Vec::new();
    for (at, rest) in marked.iter().enumerate() {
        let exact = exact_users.as_ref().map_or_else(|| exact_member_at(rest, &members), |users| users[at]);
        let named = [member_at(rest, &members), exact];
        // On a tie `max_by_key` returns the last element, so the exact match wins.
        found.extend(named.into_iter().flatten().max_by_key(|(length, _)| *length).and_then(|(_, key)| key));
    }
    found.sort_unstable();
    found.dedup();
    found
}

/// Returns the queries with which [`mentioned_in`] begins in a room that this device knows.
pub(super) fn mention_queries(keyring: &Keyring, room: &str, text: &str) -> Vec<ChatQuestion> {
    let marked: Vec<&str> = after_mention_marks(text).take(MAX_NOTIFIED).collect();
    if marked.is_empty() {
        return Vec::new();
    }
    let mut queries = vec![ChatQuestion::People { room: room.into(), after: None, limit: MAX_PAGE }];
    if keyring.is_public(room) {
        let verified = keyring.verified_names();
        let names =
            marked.into_iter().flat_map(names_at).map(|name| split_tag(name).map_or(name, |(name, _)| name));
        let unknown = names.filter(|name| verified.key_of(name).is_none());
        queries.extend(unknown.map(|name| ChatQuestion::IdentityByName { name: name.into() }));
        if queries.len() > 1 {
            // K13: the rosters are brought up to date before the replicas' word on a name counts.
            queries.push(status_query(&[]));
        }
    }
    queries
}

/// The length of a matched name in characters, and its user's key. The key is `None` if the tag
/// belongs to another key.
type Named = (usize, Option<PublicKey>);

fn member_at(rest: &str, members: &[PersonInRoom]) -> Option<Named> {
    let name = name_at(&composed(rest), members.iter().map(|member| &*member.name))?;
    let member = members.iter().find(|member| member.name == name)?;
    Some((name.chars().count(), Some(member.key)))
}

/// Finds a member by key, or by exact name with an optional tag, without asking the replicas.
fn exact_member_at(rest: &str, members: &[PersonInRoom]) -> Option<Named> {
    names_at(&composed(rest)).find_map(|typed| {
        let (name, tag) = split_tag(typed).unwrap_or((typed, ""));
        let key = PublicKey::from_hex(typed);
        let member =
            members.iter().find(|member| Some(member.key) == key || composed(&member.name) == name)?;
        Some((typed.chars().count(), member.key.to_hex().starts_with(tag).then_some(member.key)))
    })
}

async fn exact_user_at(session: &ChatSession, rest: &str) -> Option<Named> {
    let lookups = names_at(rest).map(|name| async move { (name, session.find_person(name).await) });
    for (name, found) in join_all(lookups.collect::<Vec<_>>()).await {
        match found {
            Err(unknown) if unknown.is_rejection() => {}
            found => return Some((name.chars().count(), found.ok())),
        }
    }
    None
}

/// Returns the prefixes of `text` that could be names, longest first.
fn names_at(text: &str) -> impl Iterator<Item = &str> {
    let line = text.lines().next().unwrap_or_default();
    let ends = line.match_indices(' ').map(|(end, _)| end).chain([line.len()]).take(NAME_WORDS + TAG_WORDS);
    let names = ends.map(|end| line[..end].trim_end_matches(|one: char| one.is_ascii_punctuation()));
    let names = names.enumerate().filter(|(at, name)| *at < NAME_WORDS || split_tag(name).is_some());
    let names = names.map(|(_, name)| name).filter(|name| is_name(name) && !Invitation::is_part(name));
    let mut names: Vec<&str> = names.collect();
    names.dedup();
    names.into_iter().rev()
}
