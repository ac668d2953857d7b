//! Registers a unique name, which belongs permanently to the first key that registers it.

use super::Result;
use crate::formats::{ChatAnswer, Refusal, is_name};
use crate::state::{Identity, Writer};
use outvote_sdk::Context;

pub(super) fn apply(context: &Context, name: String, state: &mut Writer<'_, '_>) -> Result {
    if !is_name(&name) {
        return Err(Refusal::BadName(name));
    }
    if let Some(identity) = state.read().identity(&context.author)? {
        return Err(Refusal::AlreadyRegistered(identity.name));
    }
    if state.read().key_of(&name)?.is_some() {
        return Err(Refusal::NameTaken(name));
    }
    state.save_identity(&context.author, &Identity { name: name.clone(), since: context.time });
    Ok(ChatAnswer::Registered { name })
}
