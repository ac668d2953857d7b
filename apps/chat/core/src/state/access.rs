//! Decides who may read a room, and who may invite others to a public one.
//!
//! A ban or a removal from the lobby closes public rooms, and ends links. Both are checked on read,
//! because the operation cannot afford to visit all of a user's rooms.

use super::{Limits, Records, Room, Staff, StoredInvitation};
use crate::formats::{Access, LOBBY, Opens, Refusal, Role};
use crate::keys;
use outvote_sdk::PublicKey;
use outvote_sdk::protocol::WallTime;

type Outcome<T> = Result<T, Refusal>;

impl Records<'_> {
    pub(crate) fn limits(&self, room: &str, person: &PublicKey) -> Outcome<Limits> {
        Ok(self.load(&keys::limits(room, person))?.unwrap_or_default())
    }

    pub(crate) fn staff(&self, name: &str, room: &Room) -> Outcome<Staff> {
        let opener = || Staff { owners: vec![room.owner], ..Staff::default() };
        Ok(self.load(&keys::staff(name))?.unwrap_or_else(opener))
    }

    /// Returns true if a name alone does not open the public rooms. In the demo, it does.
    pub(crate) fn guards_public_rooms(&self) -> Outcome<bool> {
        Ok(self.rules()?.guards_public_rooms() && self.is_by_invitation()?)
    }

    /// G12: checks that `key` may read the room. The same check guards posting. Without a key, the
    /// caller is a replica, or a visitor of a chat that needs no invitation.
    pub(crate) fn check_access(&self, name: &str, room: &Room, key: Option<&PublicKey>) -> Outcome<()> {
        match (room.access, key) {
            (Access::Public, Some(key)) => self.check_public_access(name, key),
            (Access::Public, None) => Ok(()),
            (Access::InviteOnly, Some(key)) if self.member(name, key)?.is_some() => Ok(()),
            (Access::InviteOnly, _) => Err(Refusal::NotAMember(name.into())),
        }
    }

    /// Returns true unless the room is public and closed to this user.
    pub(crate) fn is_open_to(&self, name: &str, room: &Room, person: &PublicKey) -> Outcome<bool> {
        Ok(room.access != Access::Public || is_allowed(self.check_public_access(name, person))?)
    }

    /// G87: checks that the user may use all public rooms.
    pub(crate) fn check_lobby_member(&self, person: &PublicKey) -> Outcome<()> {
        self.check_public_access(LOBBY, person)
    }

    pub(crate) fn is_lobby_member(&self, person: &PublicKey) -> Outcome<bool> {
        is_allowed(self.check_lobby_member(person))
    }

    /// G29, G87: checks that the user may use the public room with this name.
    fn check_public_access(&self, room: &str, person: &PublicKey) -> Outcome<()> {
        if !self.guards_public_rooms()? {
            return Ok(());
        }
        self.check_ban(LOBBY, person)?;
        self.check_ban(room, person)?;
        if (self.is_admitted(room, person)? && !self.has_lapsed(room, person)?)
            || self.is_admitted(LOBBY, person)?
        {
            Ok(())
        } else {
            Err(Refusal::LobbyMembersOnly)
        }
    }

    /// G28: returns true if the user's place in this public room depended on the lobby, from which
    /// the user has been removed. A user who never was in the lobby can only have been invited.
    fn has_lapsed(&self, room: &str, person: &PublicKey) -> Outcome<bool> {
        Ok(self.rules()?.ends_derived_rights()
            && self.load(&keys::may_return(LOBBY, person))? == Some(false)
            && self.0.get(&keys::invited(room, person)).is_none())
    }

    /// Fails while the user is banned from the room.
    pub(crate) fn check_ban(&self, room: &str, person: &PublicKey) -> Outcome<()> {
        let until = self.limits(room, person)?.banned_until;
        // A query that reads the time is repeated after every block, so read it only if necessary.
        if until.0 > 0 && until > self.0.time() { Err(Refusal::Banned(room.into(), until)) } else { Ok(()) }
    }

    /// G87: returns true if the user is a member of this public room, or may return to it.
    pub(crate) fn is_admitted(&self, room: &str, person: &PublicKey) -> Outcome<bool> {
        if self.member(room, person)?.is_some() {
            return Ok(true);
        }
        let may_return = match self.load(&keys::may_return(room, person))? {
            Some(may_return) => may_return,
            // A user without sponsors came through an owner link, or needed no link at all.
            None => room == LOBBY && self.identity(person)?.is_some() && self.sponsors(person)?.is_none(),
        };
        Ok(may_return || (room == LOBBY && self.owns_replica(person)?))
    }

    /// G21: checks that the user may invite others to this guarded public room.
    pub(crate) fn check_public_inviter(&self, room: &str, staff: &Staff, person: &PublicKey) -> Outcome<()> {
        self.check_lobby_member(person)?;
        if staff.role(person) >= Role::Moderator || (room == LOBBY && self.owns_replica(person)?) {
            Ok(())
        } else {
            Err(Refusal::NotAllowed(room.into(), Role::Moderator))
        }
    }

    /// G23, G88: returns true if an event outside a link's room has ended the link.
    pub(super) fn is_ended_elsewhere(&self, link: &StoredInvitation) -> Outcome<bool> {
        if !self.guards_public_rooms()? {
            return Ok(false);
        }
        let is_ended_by = |key: &[u8]| -> Outcome<bool> {
            Ok(self.load::<WallTime>(key)?.is_some_and(|ended| link.created <= ended))
        };
        if is_ended_by(&keys::links_ended(&link.by))? {
            return Ok(true);
        }
        let Opens::Room { room: name, .. } = &link.opens;
        let room = self.room(name)?;
        Ok(room.access == Access::Public
            && (is_ended_by(&keys::public_links_ended())?
                || !is_allowed(self.check_public_inviter(name, &self.staff(name, &room)?, &link.by))?))
    }
}

/// Turns the result of a check into a value, but does not hide a corrupt state.
fn is_allowed(check: Outcome<()>) -> Outcome<bool> {
    match check {
        Err(Refusal::StateDamaged) => Err(Refusal::StateDamaged),
        check => Ok(check.is_ok()),
    }
}
