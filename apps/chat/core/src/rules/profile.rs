//! Changes a user's display name, picture or switch for read marks.

use super::quota;
use crate::formats::{
    MAX_PROFILE_PICTURE_BYTES, ProfileView, Refusal, Rejection, UserAnswer, composed, is_display_name,
    is_profile_picture,
};
use crate::keys::{NameKind, QuotaKind, users as keys};
use crate::state::{Records, Writer};
use outvote_ledger::Context;
use outvote_types::Digest;

/// Every client downloads each new picture.
const CHANGES_A_DAY: u64 = 20;

/// The fields of `SetProfile`.
pub(super) struct Change<'a> {
    pub(super) display_name: Option<&'a str>,
    pub(super) picture: Option<&'a [u8]>,
    pub(super) shares_reading: Option<bool>,
}

/// G83, G84: applies the change, and moves the profile to the next revision.
pub(super) fn apply(
    context: &Context,
    change: &Change<'_>,
    state: &mut Writer<'_, '_>,
) -> Result<UserAnswer, Rejection> {
    let key = context.author;
    let name = state.read().name_of(&key)?;
    let mut profile = state.read().profile(&key)?.unwrap_or(ProfileView {
        revision: 0,
        key,
        name,
        display_name: String::new(),
        picture: None,
        shares_reading: true,
    });
    if let Some(typed) = change.display_name {
        profile.display_name = checked_name(typed, &profile.name, state.read())?;
    }
    match change.picture {
        None => {}
        Some([]) => {
            profile.picture = None;
            state.0.delete(&keys::picture(&key));
        }
        Some(bytes) if bytes.len() <= MAX_PROFILE_PICTURE_BYTES && is_profile_picture(bytes) => {
            profile.picture = Some(Digest::of(bytes));
            state.0.put(&keys::picture(&key), bytes);
        }
        Some(_) => return Err(Rejection::BadPicture),
    }
    profile.shares_reading = change.shares_reading.unwrap_or(profile.shares_reading);
    // A user can always take something back.
    if change.display_name.is_some_and(|name| !name.is_empty())
        || change.picture.is_some_and(|bytes| !bytes.is_empty())
    {
        quota::count(context, (QuotaKind::ProfileChanges, &key.0), (1, CHANGES_A_DAY), state)?;
    }
    state.0.delete(&keys::profile(profile.revision));
    profile.revision = state.read().newest_revision()?.checked_add(1).ok_or(Refusal::StateDamaged)?;
    state.save(&keys::newest_revision(), &profile.revision);
    state.save(&keys::revision_of(&key), &profile.revision);
    state.save(&keys::profile(profile.revision), &profile);
    Ok(UserAnswer::ProfileSet)
}

/// Returns the display name as it is stored.
fn checked_name(typed: &str, own_name: &str, state: Records<'_>) -> Result<String, Rejection> {
    if typed.is_empty() {
        return Ok(String::new());
    }
    let name = is_display_name(typed).then(|| composed(typed));
    let name = name.filter(|name| is_display_name(name)).ok_or(Rejection::BadDisplayName)?;
    match state.stored_name(NameKind::Person, &name)? {
        Some(taken) if taken != own_name => Err(Rejection::DisplayNameTaken),
        _ => Ok(name),
    }
}
