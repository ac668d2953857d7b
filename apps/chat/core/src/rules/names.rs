//! G89: keeps users' names and display names from looking alike.

use super::Outcome;
use crate::formats::Refusal;
use crate::keys::users as keys;
use crate::state::{Writer, name_forms};
use outvote_sdk::PublicKey;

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
