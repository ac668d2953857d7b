//! Taking a name.

use super::{LOBBY, Outcome, Result, presence};
use crate::answer::ChatAnswer;
use crate::keys::Named;
use crate::names::{composed, is_name};
use crate::operation::Role;
use crate::records::Identity;
use crate::refusal::Refusal;
use crate::store::Writer;
use outvote_ledger::Context;

/// G31: outside demonstrations it takes a link.
pub(super) fn apply(context: &Context, typed: &str, state: &mut Writer<'_, '_>) -> Result {
    if state.read().is_by_invitation()? {
        return Err(Refusal::InvitationNeeded);
    }
    take_name(context, typed, state)
}

/// G4: a name is unique, first come, and for ever. Its composed and decomposed forms are one.
pub(super) fn take_name(context: &Context, typed: &str, state: &mut Writer<'_, '_>) -> Result {
    let name = composed(typed);
    if !is_name(typed) || !is_name(&name) {
        return Err(Refusal::BadName(typed.into()));
    }
    if let Some(identity) = state.read().identity(&context.author)? {
        return Err(Refusal::AlreadyRegistered(identity.name));
    }
    if state.read().stored_name(Named::Person, &name)?.is_some() {
        return Err(Refusal::NameTaken(name));
    }
    found_lobby(context, state)?;
    state.save_identity(&context.author, &Identity { name: name.clone(), since: context.time });
    presence::note(context, state)?;
    Ok(ChatAnswer::Registered { name })
}

/// G6: the first person of a chat owns its lobby.
fn found_lobby(context: &Context, state: &mut Writer<'_, '_>) -> Outcome<()> {
    let mut lobby = state.read().load_room(LOBBY)?;
    if lobby.staff.owners.is_empty() {
        lobby.staff.set(&context.author, Role::Owner);
        lobby.save_staff(state);
    }
    Ok(())
}
