//! Changes a user's display name, picture or switch for read marks.

use super::{Outcome, names, quota};
use crate::formats::{
    ChatAnswer, LOBBY, MAX_PROFILE_PICTURE_BYTES, ProfileView, Refusal, composed, is_display_name,
    is_profile_picture,
};
use crate::keys::{NameKind, QuotaKind, users as keys};
use crate::state::{Records, Writer};
use outvote_sdk::{Context, Digest, PublicKey};

/// Every client downloads each new picture.
const CHANGES_A_DAY: u64 = 20;

/// The fields of `SetProfile`.
pub(super) struct Change<'a> {
    pub(super) display_name: Option<&'a str>,
    pub(super) picture: Option<&'a [u8]>,
    pub(super) shares_reading: Option<bool>,
}

/// Returns true if a change with these fields sets a display name or a picture.
pub(super) fn adds_content(display_name: Option<&str>, picture: Option<&[u8]>) -> bool {
    display_name.is_some_and(|name| !name.is_empty()) || picture.is_some_and(|bytes| !bytes.is_empty())
}

/// G83: applies a user's own change. A user can always take something back, so only a change that
/// shows others more is limited. An unchanged profile keeps its revision.
pub(super) fn apply(
    context: &Context,
    change: &Change<'_>,
    state: &mut Writer<'_, '_>,
) -> Outcome<ChatAnswer> {
    let key = context.author;
    let before = load(&key, state.read())?;
    let mut profile = before.clone();
    let shows_more = adds_content(change.display_name, change.picture);
    let banned_until = state.read().limits(LOBBY, &key)?.banned_until;
    if shows_more && banned_until > context.time {
        return Err(Refusal::Banned(LOBBY.into(), banned_until));
    }
    if let Some(typed) = change.display_name {
        profile.display_name = checked_name(typed, &profile.name, state.read())?;
    }
    match change.picture {
        None => {}
        Some([]) => profile.picture = None,
        Some(bytes) if bytes.len() <= MAX_PROFILE_PICTURE_BYTES && is_profile_picture(bytes) => {
            profile.picture = Some(Digest::of(bytes));
            state.0.put(&keys::picture(&key), bytes);
        }
        Some(_) => return Err(Refusal::BadPicture),
    }
    profile.shares_reading = change.shares_reading.unwrap_or(profile.shares_reading);
    if shows_more || (profile.shares_reading && !before.shares_reading) {
        quota::count(context, QuotaKind::ProfileChanges, &key.0, 1, CHANGES_A_DAY, state)?;
    }
    store(&before, profile, state)?;
    Ok(ChatAnswer::ProfileSet {})
}

/// G83: removes the display name and the picture of a user who is banned from the lobby.
pub(super) fn clear(person: &PublicKey, state: &mut Writer<'_, '_>) -> Outcome<()> {
    let before = load(person, state.read())?;
    store(&before, ProfileView { display_name: String::new(), picture: None, ..before.clone() }, state)
}

fn load(person: &PublicKey, state: Records<'_>) -> Outcome<ProfileView> {
    let name = state.name_of(person)?;
    Ok(state.profile(person)?.unwrap_or(ProfileView {
        revision: 0,
        key: *person,
        name,
        display_name: String::new(),
        picture: None,
        shares_reading: true,
    }))
}

/// G84: moves a profile that has changed to the next revision.
fn store(before: &ProfileView, mut profile: ProfileView, state: &mut Writer<'_, '_>) -> Outcome<()> {
    if profile == *before {
        return Ok(());
    }
    if profile.display_name != before.display_name {
        names::release(&profile.key, &before.display_name, state)?;
        names::reserve(&profile.key, &profile.display_name, state)?;
    }
    if profile.picture.is_none() {
        state.0.delete(&keys::picture(&profile.key));
    }
    state.0.delete(&keys::profile(before.revision));
    profile.revision = state.read().newest_revision()?.checked_add(1).ok_or(Refusal::StateDamaged)?;
    state.save(&keys::newest_revision(), &profile.revision);
    state.save(&keys::revision_of(&profile.key), &profile.revision);
    state.save(&keys::profile(profile.revision), &profile);
    Ok(())
}

/// Returns the display name as it is stored.
fn checked_name(typed: &str, own_name: &str, state: Records<'_>) -> Outcome<String> {
    if typed.is_empty() {
        return Ok(String::new());
    }
    let name = is_display_name(typed).then(|| composed(typed));
    let name = name.filter(|name| is_display_name(name)).ok_or(Refusal::BadDisplayName)?;
    if names::is_invisible(&name, state)? {
        return Err(Refusal::BadDisplayName);
    }
    match state.stored_name(NameKind::Person, &name)? {
        Some(taken) if taken != own_name => Err(Refusal::DisplayNameTaken),
        _ => Ok(name),
    }
}
