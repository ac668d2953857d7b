//! Permission checks for actions in a room.

use super::{LoadedRoom, Outcome};
use crate::formats::{Access, ChatOperation, LOBBY, Refusal, Role, direct_name};
use crate::keys;
use crate::state::{Records, Writer};
use outvote_sdk::{Context, PublicKey};

/// G87, G88: checks that the author of an operation may use the public room that it names, and that
/// a user who is banned from the lobby creates no link and starts no conversation. The operation's
/// own rule reports a missing or private room.
pub(super) fn check_standing(
    context: &Context,
    operation: &ChatOperation,
    state: Records<'_>,
) -> Outcome<()> {
    if !state.guards_public_rooms()? {
        return Ok(());
    }
    let author = &context.author;
    match operation {
        ChatOperation::CreateRoom { access: Access::Public, .. } => return state.check_lobby_member(author),
        // A user needs no access to leave a room, or to cancel an upload to it (G71).
        ChatOperation::CreateRoom { .. } | ChatOperation::Leave { .. } | ChatOperation::DropFile { .. } => {
            return Ok(());
        }
        ChatOperation::CreateTicket { .. } => state.check_ban(LOBBY, author)?,
        _ if state.rules()?.ends_derived_rights() && starts_conversation(author, operation, state)? => {
            state.check_ban(LOBBY, author)?;
        }
        _ => {}
    }
    let Some(typed) = operation.room() else { return Ok(()) };
    let Some(name) = state.stored_name(keys::NameKind::Room, typed)? else { return Ok(()) };
    match state.find_room(&name)? {
        Some(room) if room.access == Access::Public => state.check_access(&name, &room, Some(author)),
        _ => Ok(()),
    }
}

/// Returns true if the operation would put another user into a room with its author.
fn starts_conversation(author: &PublicKey, operation: &ChatOperation, state: Records<'_>) -> Outcome<bool> {
    Ok(match operation {
        ChatOperation::Invite { .. } | ChatOperation::Admit { .. } => true,
        ChatOperation::OpenDirect { person } => {
            person != author && state.find_room(&direct_name(author, person))?.is_none()
        }
        _ => false,
    })
}

impl LoadedRoom {
    /// G28: records that the user's place in a public room does not depend on the lobby.
    pub(super) fn record_invitation(&self, person: &PublicKey, state: &mut Writer<'_, '_>) -> Outcome<()> {
        if self.name != LOBBY
            && state.read().rules()?.ends_derived_rights()
            && self.is_guarded(state.read())?
        {
            state.0.put(&keys::invited(&self.name, person), &[]);
        }
        Ok(())
    }

    /// G28, G88: returns true if this public room is closed to the user, who may still be listed as
    /// one of its members or owners.
    pub(super) fn is_closed_to(&self, person: &PublicKey, state: Records<'_>) -> Outcome<bool> {
        Ok(state.rules()?.ends_derived_rights() && !state.is_open_to(&self.name, &self.record, person)?)
    }

    /// G29, G88: fails while the user is banned from this room, or from all public rooms.
    pub(crate) fn check_not_banned(
        &self,
        context: &Context,
        person: &PublicKey,
        state: Records<'_>,
    ) -> Outcome<()> {
        if self.is_guarded(state)? {
            state.check_ban(LOBBY, person)?;
        }
        let until = state.limits(&self.name, person)?.banned_until;
        if until > context.time { Err(Refusal::Banned(self.name.clone(), until)) } else { Ok(()) }
    }

    /// G13: checks that the author may write in the room. Writing in a public room makes the author
    /// a member.
    pub(super) fn admit_writer(&mut self, context: &Context, state: &mut Writer<'_, '_>) -> Outcome<()> {
        let author = &context.author;
        self.check_not_banned(context, author, state.read())?;
        let muted_until = state.read().limits(&self.name, author)?.muted_until;
        if muted_until > context.time {
            return Err(Refusal::Muted(self.name.clone(), muted_until));
        }
        if state.read().member(&self.name, author)?.is_some() {
            if self.record.access == Access::InviteOnly && state.read().was_moved_from(&self.name, author)? {
                return Err(Refusal::RoomReplaced(self.name.clone()));
            }
            // Repair the user-to-room index, since the migration to rules version 2 may have hit
            // its limit before this membership.
            let listed = keys::room_of(author, &self.name);
            if state.0.get(&listed).is_none() {
                state.0.put(&listed, &[]);
            }
            return Ok(());
        }
        // G12: as with reading, only members may write in a private room.
        if self.record.access == Access::InviteOnly {
            return Err(Refusal::NotAMember(self.name.clone()));
        }
        self.admit_member(context, author, state);
        Ok(())
    }

    /// G20, G21: checks that the author may invite users to this private room, directly or with a
    /// link.
    pub(crate) fn check_inviter(&self, context: &Context) -> Outcome<()> {
        if self.is_direct() {
            return Err(Refusal::RoomIsDirect);
        }
        if self.record.access == Access::Public {
            return Err(Refusal::RoomIsPublic(self.name.clone()));
        }
        self.check_role(context, Role::Moderator)
    }

    /// Returns true for a public room that guests can use only if they are invited to it.
    pub(super) fn is_guarded(&self, state: Records<'_>) -> Outcome<bool> {
        Ok(self.record.access == Access::Public && state.guards_public_rooms()?)
    }

    /// Checks that the author has at least the role `needed`.
    pub(crate) fn check_role(&self, context: &Context, needed: Role) -> Outcome<()> {
        if self.staff.role(&context.author) >= needed {
            return Ok(());
        }
        Err(Refusal::NotAllowed(self.name.clone(), needed))
    }

    /// G26: checks that the author may mute, remove or ban `person`, who must have a lower role.
    pub(super) fn check_outranks(&self, context: &Context, person: &PublicKey) -> Outcome<()> {
        self.check_role(context, Role::Moderator)?;
        if self.staff.role(&context.author) > self.staff.role(person) {
            return Ok(());
        }
        Err(Refusal::NotAllowed(self.name.clone(), Role::Owner))
    }
}
