//! A room that an operation or a question works on, with its owners and moderators.

use super::{Outcome, sealing};
use crate::content::{Change, Content};
use crate::keys::{self, Named};
use crate::names::composed;
use crate::operation::Role;
use crate::records::{Member, Message, Room, RoomEntry, Said, Staff};
use crate::refusal::Refusal;
use crate::store::{Records, Writer};
use outvote_ledger::Context;
use outvote_types::{PublicKey, WallTime};

/// A room, read. What changes is written back by [`LoadedRoom::save`], and by what adds people and
/// entries.
pub(crate) struct LoadedRoom {
    /// Its name as it stands in the state.
    pub(crate) name: String,
    pub(crate) record: Room,
    pub(crate) staff: Staff,
}

impl Records<'_> {
    /// The room of this name, however it was typed.
    pub(crate) fn load_room(&self, typed: &str) -> Outcome<LoadedRoom> {
        let name = self.stored_name(Named::Room, typed)?.ok_or_else(|| Refusal::NoSuchRoom(typed.into()))?;
        let record = self.room(&name)?;
        let staff = self.staff(&name, &record)?;
        Ok(LoadedRoom { name, record, staff })
    }

    pub(crate) fn staff(&self, name: &str, room: &Room) -> Outcome<Staff> {
        let opener = || Staff { owners: vec![room.owner], ..Staff::default() };
        Ok(self.load(&keys::staff(name))?.unwrap_or_else(opener))
    }

    /// The name under which something stands that was typed like this: as it is, composed, or as
    /// somebody took it long ago.
    pub(crate) fn stored_name(&self, named: Named, typed: &str) -> Outcome<Option<String>> {
        if self.get(&named.key(typed)).is_some() {
            return Ok(Some(typed.into()));
        }
        let composed = composed(typed);
        if composed != typed && self.0.get(&named.key(&composed)).is_some() {
            return Ok(Some(composed));
        }
        self.load(&named.alias(&composed))
    }
}

impl LoadedRoom {
    pub(crate) fn is_direct(&self) -> bool {
        self.staff.direct.is_some()
    }

    pub(super) fn save(&self, state: &mut Writer<'_, '_>) {
        state.save_room(&self.name, &self.record);
    }

    /// Writes who looks after it, too. The first owner is the one whom older programs name.
    pub(super) fn save_staff(&mut self, state: &mut Writer<'_, '_>) {
        self.record.owner = self.staff.owners.first().copied().unwrap_or(self.record.owner);
        state.save(&keys::staff(&self.name), &self.staff);
        self.save(state);
    }

    /// Lets somebody in who is not in.
    pub(super) fn let_in(&mut self, context: &Context, person: &PublicKey, state: &mut Writer<'_, '_>) {
        state.add_member(&self.name, &mut self.record, person, &Member { since: context.time });
        state.0.put(&keys::room_of(person, &self.name), &[]);
    }

    /// Puts somebody out who is in. A role ends with it, but for the last owner's.
    pub(super) fn put_out(&mut self, person: &PublicKey, state: &mut Writer<'_, '_>) -> Outcome<()> {
        state.drop_member(&self.name, &mut self.record, person);
        state.0.delete(&keys::room_of(person, &self.name));
        if self.staff.role(person) != Role::Member && self.staff.owners != [*person] {
            self.staff.set(person, Role::Member);
            self.save_staff(state);
        }
        sealing::went(&self.name, person, state)
    }

    /// Adds an entry by the author and gives its index.
    pub(super) fn append(
        &mut self,
        context: &Context,
        notify: Vec<PublicKey>,
        content: Vec<u8>,
        state: &mut Writer<'_, '_>,
    ) -> Outcome<u64> {
        let index = self.record.next_index;
        // 2^64 entries never come; a room that claims to have them is damaged.
        self.record.next_index = index.checked_add(1).ok_or(Refusal::StateDamaged)?;
        let Context { time, sequence, position, author, .. } = *context;
        let text = String::new();
        let message = Message { author, sequence, position, time, text, edited: false, deleted: false };
        let entry = RoomEntry { message, said: Said { notify, content } };
        state.0.put(&keys::message(&self.name, index), &entry.encode());
        self.save(state);
        Ok(index)
    }

    /// Notes for all who read the room what the author did to somebody.
    pub(super) fn note(
        &mut self,
        context: &Context,
        person: PublicKey,
        (change, until): (Change, WallTime),
        state: &mut Writer<'_, '_>,
    ) -> Outcome<()> {
        let name = state.read().name_of(&person)?;
        let content = Content::Changed { person, name, change, until }.encode();
        self.append(context, Vec::new(), content, state).map(drop)
    }
}
