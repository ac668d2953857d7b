//! Registers a user's name.

use super::{Outcome, Result, names, presence};
use crate::formats::{ChatAnswer, LOBBY, Refusal, Role, composed, is_name};
use crate::keys::NameKind;
use crate::state::{Identity, Writer};
use outvote_sdk::Context;

/// G31: registers a name without an invitation link, which is allowed only in a chat that needs no
/// invitations, such as the demo.
pub(super) fn apply(context: &Context, typed: &str, state: &mut Writer<'_, '_>) -> Result {
    if state.read().is_by_invitation()? {
        return Err(Refusal::InvitationNeeded);
    }
    take_name(context, typed, state)
}

/// G4: registers a unique name permanently for the first key that requests it. Composed and
/// decomposed Unicode forms count as the same name.
pub(super) fn take_name(context: &Context, typed: &str, state: &mut Writer<'_, '_>) -> Result {
    let name = composed(typed);
    if !is_name(typed) || !is_name(&name) || names::is_invisible(&name, state.read())? {
        return Err(Refusal::BadName(typed.into()));
    }
    if let Some(identity) = state.read().identity(&context.author)? {
        return Err(Refusal::AlreadyRegistered(identity.name));
    }
    if state.read().stored_name(NameKind::Person, &name)?.is_some() {
        return Err(Refusal::NameTaken(name));
    }
    names::reserve(&context.author, &name, state)?;
    claim_lobby(context, state)?;
    state.save_identity(&context.author, &Identity { name: name.clone(), since: context.time });
    presence::note(context, state)?;
    Ok(ChatAnswer::Registered { name })
}

/// G6: makes the chat's first user the owner of the lobby.
fn claim_lobby(context: &Context, state: &mut Writer<'_, '_>) -> Outcome<()> {
    let mut lobby = state.read().load_room(LOBBY)?;
    if lobby.staff.owners.is_empty() {
        lobby.staff.set(&context.author, Role::Owner);
        lobby.save_staff(state);
    }
    Ok(())
}
