//! Finds the users that a text mentions with `@`.

use crate::e2ee::Device;
use crate::session::ChatSession;
use outvote_chat_core::view::{after_mention_marks, name_at, split_tag};
use outvote_chat_core::{Invitation, MAX_NOTIFIED, PersonInRoom, composed, is_name};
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
    // If the member list is unavailable, exact names still match in an unencrypted room.
    let (members, _) = reader.members(&room).await.unwrap_or_default();
    // A lookup shows the words after the `@` to the replicas, so an error here forbids it too.
    let may_look_up = matches!(device.requires_encryption(&room).await, Ok(false));
    let mut found = Vec::new();
    for rest in marked {
        let exact =
            if may_look_up { exact_user_at(session, rest).await } else { exact_member_at(rest, &members) };
        let named = [member_at(rest, &members), exact];
        // On a tie `max_by_key` returns the last element, so the exact match wins.
        found.extend(named.into_iter().flatten().max_by_key(|(length, _)| *length).and_then(|(_, key)| key));
    }
    found.sort_unstable();
    found.dedup();
    found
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
    for name in names_at(rest) {
        match session.find_person(name).await {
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
