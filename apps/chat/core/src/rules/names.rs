//! G89, G94: keeps new names from being invisible, or from looking like others.

use super::Outcome;
use crate::formats::{Refusal, is_visible_name};
use crate::keys::users as keys;
use crate::state::{Records, Writer, name_forms, room_forms};
use outvote_sdk::PublicKey;

/// Returns true if a valid name or title must be refused, because it shows nothing.
pub(super) fn is_invisible(name: &str, state: Records<'_>) -> Outcome<bool> {
    Ok(state.rules()?.checks_new_names() && !is_visible_name(name))
}

/// Reserves the confusable forms of a new public room's name. Private rooms take no part, because a
/// refusal would reveal their names.
pub(super) fn reserve_for_room(name: &str, state: &mut Writer<'_, '_>) -> Outcome<()> {
    if !state.read().rules()?.checks_new_names() {
        return Ok(());
    }
    for form in room_forms(name) {
        if state.0.get(&form).is_some() {
            return Err(Refusal::RoomTooSimilar);
        }
        state.0.put(&form, &[]);
    }
    Ok(())
}

/// Reserves the confusable forms of a user's new name or display name. Fails if another user has
/// one of them.
pub(super) fn reserve(person: &PublicKey, name: &str, state: &mut Writer<'_, '_>) -> Outcome<()> {
    if !state.read().rules()?.refuses_similar_names() {
        return Ok(());
    }
    for form in name_forms(name) {
        let own = keys::name_form_of(&form, person);
        // A user has one row per form, so two rows show whether anybody else has it.
        if state.0.prefix(&form, 2).iter().any(|(row, _)| *row != own) {
            return Err(Refusal::NameTooSimilar);
        }
        state.0.put(&own, &[]);
    }
    Ok(())
}

/// Frees the forms of a user's former display name, except those of the user's unique name.
pub(super) fn release(person: &PublicKey, display_name: &str, state: &mut Writer<'_, '_>) -> Outcome<()> {
    if !state.read().rules()?.refuses_similar_names() {
        return Ok(());
    }
    let kept = name_forms(&state.read().name_of(person)?);
    for form in name_forms(display_name).difference(&kept) {
        state.0.delete(&keys::name_form_of(form, person));
    }
    Ok(())
}
